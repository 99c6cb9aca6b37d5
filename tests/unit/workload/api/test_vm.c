/* SPDX-License-Identifier: Apache-2.0 */
/* VMs by the client's calls, and what the store refuses. The member leads, but is no host: a VM
 * that is given to the node stays Starting. */
#include "one.h"
#include "support/test.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#define STARTERS 20

static struct one one;
static blx_vm_opts opts;

static void begin(void)
{
	one_init(&one, true);
	opts = (blx_vm_opts)BLX_VM_OPTS_INIT;
	opts.timeout_ms = ONE_LONG_MS;
	one_add_node(&one, "a",
		"\"status\":\"Active\",\"health\":\"Healthy\",\"cpu\":9,\"memory\":9,\"member\":1");
	(void)one_put(&one, "/:pools/lan",
		"{\"kind\":\"ip\",\"first\":\"fd00::1/64\",\"last\":\"fd00::2\"}");
}

static void end(void)
{
	one_finish(&one);
}

static void says(int rv, int code, const char *text)
{
	cr_assert_eq(rv, code, "%d: %s", rv, one.error.message);
	cr_assert_not_null(strstr(one.error.message, text), "%s", one.error.message);
}

static int define(const char *name, const char *json)
{
	blx_record *vm = NULL;
	int rv;

	cr_assert_eq(blx_record_create(BLX_RECORD_VM, json, strlen(json), &vm, &one.error), 0);
	rv = blx_vm_define(one.client, name, vm, ONE_LONG_MS, &one.error);
	blx_record_free(vm);
	return rv;
}

/* Sets fields of a record as any client may try to. */
static int change(int kind, const char *name, const char *json)
{
	int rv;

	do {
		blx_record *record = NULL;

		cr_assert_eq(blx_record_get(one.client, kind, name, NULL, &record, &one.error), 0);
		cr_assert_eq(blx_record_set_json(record, NULL, json, &one.error), 0);
		rv = blx_record_cas(one.client, name, NULL, record, NULL, &one.error);
		blx_record_free(record);
	} while (rv == BLX_ECONFLICT && strstr(one.error.message, "stop it") == NULL);
	return rv;
}

static bool has(const char *path, const char *text)
{
	blx_value *value = NULL;
	bool is_there =
		blx_get_consistent(one.client, path, NULL, &value, NULL, NULL) == 0 &&
		memmem(blx_value_data(value), blx_value_len(value), text, strlen(text)) != NULL;

	blx_value_free(value);
	return is_there;
}

#define FIRST_CLAIM "/:claims/ip-fd000000000000000000000000000001"
#define POOLED      "\"networks\":[{\"address_pool\":\"lan\"}]"

Test(vm, a_definition_is_checked, .init = begin, .fini = end)
{
	says(define("-a", "{}"), BLX_EINVAL, "the name of a VM");
	says(define("a@b", "{}"), BLX_EINVAL, "the name of a VM");
	says(define("a", "{\"vsock_cid\":2}"), BLX_EINVAL, "at least 3");
	says(define("a", "{\"disks\":[{\"shared\":true}]}"), BLX_EINVAL, "needs a path");
	says(define("a", "{\"disks\":[{\"path\":\"x\"}]}"), BLX_EINVAL, "\"home\" must name");
	says(define("a", "{\"disks\":[{\"path\":\"x\"}],\"home\":\"m\"}"), BLX_EINVAL, "no node m");
	says(blx_vm_start(one.client, "a", &opts, &one.error), BLX_ENOENT, "there is no VM a");
	cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
}

Test(vm, its_service_gets_its_check_and_the_address_of_its_ports, .init = begin, .fini = end)
{
	says(define("a", "{\"check\":{\"http\":\"/\"}}"), BLX_EINVAL,
		"VM a: check: it needs a port");
	cr_assert_eq(define("a", "{\"ports\":{\"ssh\":22},\"check\":{\"tcp\":\"ssh\"},"
				 "\"networks\":[{},{\"address\":\"fd00::9/64\"}]}"),
		0);
	one_wait_for(&one, "/:services/a", "\"guest_address\":\"fd00::9/64\"");
	cr_assert(has("/:services/a", "\"tcp\":\"ssh\""));
	says(change(BLX_RECORD_SERVICE, "a", "{\"check\":{}}"), BLX_EPERM, "from a VM");
}

Test(vm, a_cycle_in_the_start_order_is_refused, .init = begin, .fini = end)
{
	(void)one_put(&one, "/:services/s", "{\"after\":[\"a\"]}");
	cr_assert_eq(define("a", "{\"after\":[\"b\"]}"), 0);
	says(define("b", "{\"after\":[\"s\"]}"), BLX_EINVAL, "b after s after a after b");
	cr_assert_eq(define("a", "{}"), 0);
	cr_assert_eq(define("b", "{\"after\":[\"s\"]}"), 0, "%s", one.error.message);
}

Test(vm, a_start_without_room_returns_its_address, .init = begin, .fini = end)
{
	cr_assert_eq(define("a", "{\"memory\":10," POOLED "}"), 0);
	opts.wait = 1;
	opts.force = 1; /* the node has no agent to confirm a gate */

	says(blx_vm_start(one.client, "a", &opts, &one.error), BLX_ENOPLACE,
		"No suitable nodes available: a ");
	opts.node = "a";
	says(blx_vm_start(one.client, "a", &opts, &one.error), BLX_ENOPLACE,
		"No suitable nodes available: a ");

	cr_assert(has("/:vms/a", "\"state\":\"Failed\"") && !has("/:vms/a", "fd00"));
	cr_assert(!has(FIRST_CLAIM, ""));
}

Test(vm, a_start_without_a_pool_fails, .init = begin, .fini = end)
{
	cr_assert_eq(define("a", "{" POOLED ",\"cid_pool\":\"lan\"}"), 0);
	opts.wait = 1;

	says(blx_vm_start(one.client, "a", &opts, &one.error), BLX_EFAILED,
		"Failed to start VM: the cid pool lan does not exist");
}

Test(vm, an_address_is_claimed_as_long_as_a_definition_has_it, .init = begin, .fini = end)
{
	cr_assert_eq(define("a", "{\"networks\":[{\"address\":\"fd00::1/64\"}]}"), 0);
	one_wait_for(&one, FIRST_CLAIM, "a");
	cr_assert_eq(define("b", "{" POOLED "}"), 0);
	cr_assert_eq(blx_vm_start(one.client, "b", &opts, &one.error), 0);
	one_wait_for(&one, "/:vms/b", "fd00::2/64");

	cr_assert_eq(define("b", "{\"priority\":1," POOLED "}"), 0, "%s", one.error.message);
	cr_assert_eq(blx_vm_remove(one.client, "a", ONE_LONG_MS, &one.error), 0);

	cr_assert(has("/:vms/b", "fd00::2/64"));
	cr_assert(!has(FIRST_CLAIM, ""));
}

Test(vm, a_pool_skips_the_address_of_a_vm_that_is_only_described, .init = begin, .fini = end)
{
	(void)one_put(&one, "/:vms/old", "{\"networks\":[{\"address\":\"fd00::1/64\"}]}");
	cr_assert_eq(define("b", "{" POOLED "}"), 0);

	cr_assert_eq(blx_vm_start(one.client, "b", &opts, &one.error), 0);

	one_wait_for(&one, "/:vms/b", "fd00::2/64");
}

Test(vm, a_transaction_cannot_drop_the_list_of_claims_and_keep_them, .init = begin, .fini = end)
{
	static const char empty[] = "{\"wanted\":\"Stopped\"}";
	blx_txn *txn;

	cr_assert_eq(define("a", "{}"), 0);
	cr_assert_eq(blx_txn_create(&txn), 0);
	(void)blx_txn_delete(txn, "/:vms/a");
	(void)blx_txn_put(txn, "/:vms/a", empty, strlen(empty));

	says(blx_txn_commit(one.client, txn, NULL, NULL, &one.error), BLX_EINVAL, "use two");
	blx_txn_free(txn);
}

static void *start_a(void *data)
{
	blx_error *error = data;
	blx_record *vm = NULL;
	blx_vm_opts own = opts;

	(void)blx_record_create(BLX_RECORD_VM, NULL, 0, &vm, NULL);
	own.definition = vm;
	own.by = "the test";
	(void)blx_vm_start(one.client, "a", &own, error);
	blx_record_free(vm);
	return NULL;
}

Test(vm, of_simultaneous_starts_one_wins_and_the_others_learn_which, .init = begin, .fini = end)
{
	static blx_error errors[STARTERS];
	pthread_t threads[STARTERS];
	unsigned won = 0;
	size_t i;

	for (i = 0; i < STARTERS; i++) {
		blx_error_init(&errors[i]);
		cr_assert_eq(pthread_create(&threads[i], NULL, start_a, &errors[i]), 0);
	}
	for (i = 0; i < STARTERS; i++) {
		(void)pthread_join(threads[i], NULL);
		won += errors[i].code == 0;
		cr_assert(errors[i].code == 0 ||
				  strcmp(errors[i].message, "Resource reservation failed: a was "
							    "already started by the test") == 0,
			"%s", errors[i].message);
	}
	cr_assert_eq(won, 1);
}

Test(vm, a_client_cannot_change_what_a_host_relies_on, .init = begin, .fini = end)
{
	cr_assert_eq(define("a", "{" POOLED "}"), 0);
	opts.force = 1; /* the node has no agent to confirm a gate */
	cr_assert_eq(blx_vm_start(one.client, "a", &opts, &one.error), 0);
	one_wait_for(&one, "/:vms/a", "\"host_node\":\"a\"");

	says(define("a", "{}"), BLX_ECONFLICT, "stop it first");
	says(change(BLX_RECORD_VM, "a", "{\"networks\":[]}"), BLX_ECONFLICT, "stop it first");
	says(change(BLX_RECORD_VM, "a", "{\"cpu\":64000}"), BLX_ECONFLICT, "only be raised");
	says(change(BLX_RECORD_VM, "a", "{\"memory\":64000}"), BLX_ECONFLICT, "only be raised");
	says(change(BLX_RECORD_VM, "a", "{\"phase\":\"Idle\"}"), BLX_EPERM, "only members");
	says(change(BLX_RECORD_VM, "a", "{\"claims\":[]}"), BLX_EPERM, "only members");
	says(change(BLX_RECORD_VM, "a", "{\"wanted\":\"Unknown\"}"), BLX_EINVAL, "Running or");
	says(blx_vm_remove(one.client, "a", ONE_LONG_MS, &one.error), BLX_ECONFLICT, "stop it");
	says(change(BLX_RECORD_SERVICE, "a", "{\"receiver\":\"m\"}"), BLX_EPERM, "from a VM");
	says(change(BLX_RECORD_SERVICE, "a", "{\"vm\":false}"), BLX_EPERM, "from a VM");
	says(blx_service_stop(one.client, "a", NULL, &one.error), BLX_EPERM, "from a VM");

	cr_assert_eq(blx_vm_stop(one.client, "a", &opts, &one.error), 0);
	says(blx_vm_start(one.client, "a", &opts, &one.error), BLX_ECONFLICT, "not stopped yet");
	says(blx_vm_restart(one.client, "a", &opts, &one.error), BLX_ECONFLICT, "it is stopped");
	says(blx_vm_remove(one.client, "a", ONE_LONG_MS, &one.error), BLX_ECONFLICT, "stop it");
}

Test(vm, a_vm_and_a_service_do_not_share_a_name, .init = begin, .fini = end)
{
	static const char forged[] = "{\"vm\":true,\"unit\":\"sshd.service\"}";

	(void)one_put(&one, "/:services/a", "{\"wanted\":\"Stopped\"}");
	cr_assert_eq(define("b", "{}"), 0);
	one_wait_for(&one, "/:services/b", "microvm@b.service");

	says(define("a", "{}"), BLX_ECONFLICT, "a service has this name");
	says(blx_service_remove(one.client, "b", ONE_LONG_MS, &one.error), BLX_EPERM, "from a VM");
	says(blx_put(one.client, "/:services/c", forged, strlen(forged), NULL, NULL, &one.error),
		BLX_EPERM, "from a VM");
}

Test(vm, a_client_cannot_claim_that_a_copy_is_complete, .init = begin, .fini = end)
{
	static const char forged[] =
		"{\"service\":\"a\",\"from\":\"a\",\"to\":\"m\",\"sent\":true}";

	says(blx_put(one.client, "/:migrations/x", forged, strlen(forged), NULL, NULL, &one.error),
		BLX_EPERM, "members lead it");
}

Test(vm, an_address_must_be_that_of_a_host, .init = begin, .fini = end)
{
	says(define("a", "{\"networks\":[{\"address\":\"10.0.0.255/24\"}]}"), BLX_EINVAL,
		"broadcast");
	says(define("a", "{\"networks\":[{\"address\":\"10.0.0.0/24\"}]}"), BLX_EINVAL,
		"its network");
	cr_assert_eq(define("a", "{\"networks\":[{\"address\":\"10.0.0.255/16\"}]}"), 0);
	cr_assert_eq(define("a", "{\"networks\":[{\"address\":\"10.0.0.255/32\"}]}"), 0);
}

Test(vm, no_stop_is_done_while_a_former_cluster_may_run_it, .init = begin, .fini = end)
{
	one_own_put(&one, "/:config/recovered.fence", "true");
	cr_assert_eq(define("a", "{}"), 0);
	one_wait_for(&one, "/:services/a", "\"vm\":true");
	one_own_put(
		&one, "/:services/a", "{\"vm\":true,\"wanted\":\"Stopped\",\"state\":\"Unknown\"}");
	opts.wait = 1;
	opts.timeout_ms = 300;
	cr_assert_eq(blx_vm_stop(one.client, "a", &opts, &one.error), BLX_ETIMEOUT);
	cr_assert_eq(blx_delete(one.client, "/:config/recovered.fence", NULL, NULL, NULL), 0);
	opts.timeout_ms = ONE_LONG_MS;
	cr_assert_eq(blx_vm_stop(one.client, "a", &opts, &one.error), 0, "%s", one.error.message);
}
