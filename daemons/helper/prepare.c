/* SPDX-License-Identifier: Apache-2.0 */
/* The verb prepare: what must be in the directory of a VM before its unit starts. */
#include "files.h"
#include "formats.h"
#include "last_run.h"
#include "stale.h"
#include "storage.h"
#include "targets.h"
#include "verbs.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ADDRESSES_FILE "blixard-addresses"
#define NETWORKS_MAX   16
#define NETWORK_SIZE   160 /* of the lines for one */

struct network {
	const char *address;
	const char *mac;
	const char *tap;
	json_int_t vlan;
};

/* The prefix length may be missing. */
static bool is_address(const char *text)
{
	char ip[INET6_ADDRSTRLEN] = "";
	struct in6_addr bytes;
	unsigned bits = 0;
	int len = 0;

	(void)sscanf(text, "%45[0-9a-fA-F:.]%n/%3u%n", ip, &len, &bits, &len);
	if (text[len] != 0 || text[strspn(text, "0123456789abcdefABCDEF:./")] != 0) {
		return false;
	}
	return inet_pton(AF_INET, ip, &bytes) == 1
		       ? bits <= 32
		       : inet_pton(AF_INET6, ip, &bytes) == 1 && bits <= 128;
}

static bool is_mac(const char *text)
{
	for (size_t i = 0; i < 6; i++, text += 3) {
		if (strspn(text, "0123456789abcdefABCDEF") != 2 || text[2] != (i < 5 ? ':' : 0)) {
			return false;
		}
	}
	return true;
}

static bool has_tap(const struct runner *runner, const char *name)
{
	json_t *taps = runner_first_words(runner, "share/microvm/tap-interfaces");
	json_t *macvtaps = runner_first_words(runner, "share/microvm/macvtap-interfaces");
	bool has = list_has(taps, name) || list_has(macvtaps, name);

	json_decref(taps);
	json_decref(macvtaps);
	return has;
}

static int read_network(
	struct vm *vm, const struct runner *runner, json_t *json, struct network *ret_network)
{
	struct network network = {.address = "", .mac = "", .tap = ""};

	if (json_unpack(json, "{s?s,s?s,s?s,s?I}", "address", &network.address, "mac", &network.mac,
		    "tap", &network.tap, "vlan", &network.vlan) != 0 ||
		(network.address[0] != 0 && !is_address(network.address)) ||
		(network.mac[0] != 0 && !is_mac(network.mac)) || network.vlan < 0 ||
		network.vlan > 4094) {
		return request_fail(vm->request, BLX_EINVAL,
			"prepare %s: a network has an invalid address, MAC or VLAN", vm->name);
	}
	if (network.tap[0] != 0 && !has_tap(runner, network.tap)) {
		return request_fail(vm->request, BLX_EINVAL,
			"prepare %s: its runner has no tap \"%.20s\"; correct the VM's networks",
			vm->name, network.tap);
	}
	*ret_network = network;
	return 0;
}

static int store_addresses(struct vm *vm, const struct runner *runner)
{
	const json_t *list = json_object_get(vm->request->body, "networks");
	char text[(NETWORKS_MAX + 1) * NETWORK_SIZE];
	int64_t cid = 0;
	int rv = request_number(vm->request, "vsock_cid", UINT32_MAX - 1, &cid);
	int len = snprintf(text, NETWORK_SIZE, "vsock_cid=%" PRId64 "\n", cid);

	if ((list != NULL && !json_is_array(list)) || json_array_size(list) > NETWORKS_MAX) {
		return request_fail(vm->request, BLX_EINVAL,
			"read request: \"networks\" must be a list of at most %d", NETWORKS_MAX);
	}
	for (size_t i = 0; rv == 0 && i < json_array_size(list); i++) {
		struct network network = {.address = "", .mac = ""};

		rv = read_network(vm, runner, json_array_get(list, i), &network);
		len += snprintf(text + len, NETWORK_SIZE, "address%zu=%s\nmac%zu=%s\nvlan%zu=%d\n",
			i, network.address, i, network.mac, i, (int)network.vlan);
	}
	return rv != 0 ? rv : file_write(vm->request, ADDRESSES_FILE, text, false);
}

static int prepare(struct vm *vm, const struct runner *runner)
{
	bool is_mirror = json_is_true(json_object_get(vm->request->body, "mirror"));
	struct disks disks;
	int rv = disks_read(vm, runner, &disks);

	if (rv == 0) { /* a mirror overwrites its images, and the guest has the others already */
		rv = is_mirror ? targets_make(vm, runner, &disks) : formats_check(vm, runner);
	}
	if (rv == 0 && storage_missing(vm, &disks)[0] != 0) {
		rv = request_fail(vm->request, BLX_ENOENT,
			"prepare %.40s: the disk %.80s is not on this host; mount or copy it",
			vm->name, storage_missing(vm, &disks));
	}
	for (size_t i = 0; rv == 0 && !is_mirror && i < disks.count; i++) {
		rv = target_release(vm, &disks.at[i]);
		rv = rv != 0 ? rv : stale_clear(vm, disks.at[i].path);
	}
	rv = rv != 0 ? rv : store_addresses(vm, runner);
	return rv != 0 || storage_is_survey(vm) ? rv : last_run_write(vm, runner, &disks);
}

int vm_prepare(struct vm *vm)
{
	struct runner runner;
	int rv = runner_read(vm, "current", &runner);

	if (rv == 0) {
		rv = prepare(vm, &runner);
	}
	runner_finish(&runner);
	return rv;
}
