/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/vm/addresses.h"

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
	return blx__field_string(network, value->pool)[0] != '\0' ||
	       blx__field_string(network, value->key)[0] != '\0' ||
	       json_integer_value(json_object_get(network, value->key)) != 0;
}

/* Returns whether the record asks for a value of interface i that the guest does not get. */
static bool is_ignored(
	const json_t *runner, const json_t *network, size_t i, const struct value *value)
{
	bool takes = json_is_true(json_object_get(runner, "addresses"));
	const char *mac = blx__field_string(network, "mac");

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
			 : blx__field_string(vm, "cid_pool")[0] != '\0');
}

/* What a stored definition has already is no reason to refuse its new runner. Nor is an interface
 * too many for a runner that reads the record, which scripts for earlier releases may pass. */
static int check_networks(const struct vm_call *call, const json_t *fields, const json_t *runner,
	const json_t *networks, blx_error *error)
{
	bool is_refused = json_object_get(fields, "networks") != NULL && !may_read_all(runner);

	for (size_t i = 0; i < json_array_size(networks); i++) {
		for (const struct value *value = values; value < values + VALUES_COUNT; value++) {
			const char *remedy = i < json_array_size(json_object_get(runner, "macs"))
						     ? value->remedy
						     : "the runner has no such interface";

			if (!is_ignored(runner, json_array_get(networks, i), i, value)) {
				continue;
			}
			if (is_refused) {
				return blx__error_set(error, BLX_EINVAL,
					"--interface: the %s of interface %zu has no effect with "
					"this runner: %s",
					value->key, i, remedy);
			}
			blx__vm_notice(call,
				"the %s of interface %zu has no effect with this runner: %s",
				value->key, i, remedy);
		}
	}
	return 0;
}

int blx__vm_addresses_check(const struct vm_call *call, const json_t *fields, const json_t *runner,
	const blx_record *record, blx_error *error)
{
	json_t *vm = blx__vm_get_json(record, NULL);
	int rv;

	if (vm == NULL) {
		return blx__vm_no_memory(error);
	}
	rv = check_networks(call, fields, runner, json_object_get(vm, "networks"), error);
	if (rv == 0 && is_cid_ignored(runner, vm) &&
		(json_object_get(fields, "vsock_cid") != NULL ||
			json_object_get(fields, "cid_pool") != NULL)) {
		rv = blx__error_set(error, BLX_EINVAL,
			"--vsock-cid and --cid-pool have no effect with this runner: "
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

void blx__vm_addresses_correct(json_t *vm)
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
