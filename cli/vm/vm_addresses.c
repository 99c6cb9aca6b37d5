/* SPDX-License-Identifier: Apache-2.0 */
/* Which values of a VM's record reach the guest. That depends on the runner. */
#include "cli.h"
#include "vms.h"

#include <strings.h>

static const struct value {
	const char *key;
	const char *pool;
	const char *remedy;
} values[] = {
	{"address", "address_pool", "a guest of QEMU needs the NixOS module for guests"},
	{"mac", "mac_pool", "set it in microvm.interfaces"},
	{"vlan", "vlan_pool", "set it on the host's bridge"},
};

#define VALUES_COUNT (sizeof values / sizeof values[0])

/* An older helper does not tell. */
static bool may_read_all(const json_t *runner)
{
	return !json_is_false(json_object_get(runner, "reads_record"));
}

static const char *own_mac(const json_t *runner, size_t i)
{
	const char *mac = json_string_value(json_array_get(json_object_get(runner, "macs"), i));

	return mac != NULL ? mac : "";
}

static bool is_wanted(const json_t *network, const struct value *value)
{
	return status_text(network, value->pool)[0] != '\0' ||
	       status_text(network, value->key)[0] != '\0' ||
	       json_integer_value(json_object_get(network, value->key)) != 0;
}

/* Returns whether the record asks for a value of interface i that the guest does not get. */
static bool is_ignored(
	const json_t *runner, const json_t *network, size_t i, const struct value *value)
{
	bool takes = status_flag(runner, "addresses");
	const char *mac = status_text(network, "mac");

	if (!is_wanted(network, value)) {
		return false;
	}
	if (takes && i >= json_array_size(json_object_get(runner, "macs"))) {
		return true;
	}
	if (may_read_all(runner)) {
		return false;
	}
	if (strcmp(value->key, "mac") != 0) {
		return !takes || strcmp(value->key, "vlan") == 0;
	}
	/* A macvtap passes only frames for the MAC that it has on the host. */
	return (!takes || json_array_size(json_object_get(runner, "macvtaps")) > 0) &&
	       (mac[0] == '\0' || strcasecmp(mac, own_mac(runner, i)) != 0);
}

static bool is_cid_ignored(const json_t *runner, const json_t *vm)
{
	json_int_t cid = json_integer_value(json_object_get(vm, "vsock_cid"));

	return !may_read_all(runner) &&
	       (cid != 0 ? cid != json_integer_value(json_object_get(runner, "vsock_cid"))
			 : status_text(vm, "cid_pool")[0] != '\0');
}

/* What a stored definition has already is no reason to refuse its new runner. Nor is an interface
 * too many for a runner that reads the record, which scripts for earlier releases may pass. */
static int check_networks(const struct ctx *ctx, const json_t *runner, const json_t *networks)
{
	bool is_refused = opt_text(&ctx->args, "interface") != NULL && !may_read_all(runner);

	for (size_t i = 0; i < json_array_size(networks); i++) {
		for (const struct value *value = values; value < values + VALUES_COUNT; value++) {
			const char *remedy = i < json_array_size(json_object_get(runner, "macs"))
						     ? value->remedy
						     : "the runner has no such interface";

			if (!is_ignored(runner, json_array_get(networks, i), i, value)) {
				continue;
			}
			if (is_refused) {
				return fail_usage(ctx,
					"--interface: the %s of interface %zu has no effect with "
					"this runner: %s",
					value->key, i, remedy);
			}
			hint(ctx, "the %s of interface %zu has no effect with this runner: %s",
				value->key, i, remedy);
		}
	}
	return EXIT_OK;
}

int vm_addresses_check(const struct ctx *ctx, const json_t *runner, const blx_record *record)
{
	json_t *vm = record_whole(record);
	int rv;

	if (vm == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "check the addresses");
	}
	rv = check_networks(ctx, runner, json_object_get(vm, "networks"));
	if (rv == EXIT_OK && is_cid_ignored(runner, vm) &&
		(opt_text(&ctx->args, "vsock-cid") != NULL ||
			opt_text(&ctx->args, "cid-pool") != NULL)) {
		rv = fail_usage(ctx, "--vsock-cid and --cid-pool have no effect with this runner: "
				     "set microvm.vsock.cid");
	}
	json_decref(vm);
	return rv;
}

static void correct_network(const json_t *runner, json_t *network, size_t i, json_t *ignored)
{
	for (const struct value *value = values; value < values + VALUES_COUNT; value++) {
		if (is_ignored(runner, network, i, value)) {
			(void)json_array_append_new(
				ignored, json_sprintf("networks.%zu.%s", i, value->key));
			(void)json_object_set_new(network, value->key,
				strcmp(value->key, "vlan") == 0  ? json_integer(0)
				: strcmp(value->key, "mac") == 0 ? json_string(own_mac(runner, i))
								 : json_string(""));
		}
	}
}

void vm_addresses_correct(json_t *vm)
{
	const json_t *runner = json_object_get(vm, "runner");
	const json_t *networks = json_object_get(vm, "networks");
	json_t *ignored = json_array();

	for (size_t i = 0; i < json_array_size(networks); i++) {
		correct_network(runner, json_array_get(networks, i), i, ignored);
	}
	if (is_cid_ignored(runner, vm)) {
		(void)json_array_append_new(ignored, json_string("vsock_cid"));
		(void)json_object_set(vm, "vsock_cid", json_object_get(runner, "vsock_cid"));
	}
	if (json_array_size(ignored) > 0) {
		(void)json_object_set(vm, "ignored", ignored);
	}
	json_decref(ignored);
}
