/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/vm/addresses.h"
#include "ops/vm/moves.h"

/* Asks the node that has the VM or its disks, otherwise the client's member. */
static int ask_host(
	const struct vm_call *call, const blx_record *vm, json_t **ret_runner, blx_error *error)
{
	const char *node = blx_record_text(vm, "host_node");
	blx_vm_site tie = BLX_VM_SITE_INIT;
	int rv = blx_vm_find_tie(vm, &tie, error);

	return rv != 0 ? rv
		       : blx__vm_ask_runner(
				 call, node[0] != '\0' ? node : tie.node, ret_runner, error);
}

/* Returns the fields that the record gains; NULL: out of memory. */
static json_t *runner_fields(const struct vm_call *call, const blx_record *vm)
{
	static const char *const internal[] = {
		"code", "message", "key", "sizes", "ids", "stale", "last_run_ms"};
	blx_error cause = BLX_ERROR_INIT;
	json_t *runner = NULL;
	const char *booted;

	if (blx_record_integer(vm, "wanted") == BLX_SERVICE_UNKNOWN) {
		return json_object(); /* the cluster does not run it */
	}
	if (ask_host(call, vm, &runner, &cause) != 0) {
		return json_pack("{s:o}", "runner_error", blx__json_escaped(cause.message));
	}
	for (size_t i = 0; i < sizeof internal / sizeof internal[0]; i++) {
		(void)json_object_del(runner, internal[i]);
	}
	booted = blx_record_text(vm, "host_node")[0] != '\0' ? blx__field_string(runner, "booted")
							     : "";
	return json_pack("{s:b, s:o, s:o*}", "restart_pending",
		booted[0] != '\0' && !blx__field_is(runner, "hash", booted), "runner", runner,
		"targets", blx__vm_predict_moves(call, vm, runner));
}

int blx_vm_describe(blx_client *client, const char *name, const blx_record *vm, uint32_t timeout_ms,
	char **ret_json, blx_error *error)
{
	struct vm_call call = {
		.client = client, .name = name, .deadline_ms = blx__timeout_begin(timeout_ms)};
	char *text = NULL;
	json_t *whole;

	BLX__ENTER(error);
	if (client == NULL || name == NULL || vm == NULL ||
		blx_record_kind_of(vm) != BLX_RECORD_VM || ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"describe a VM: needs client, name, the record of a VM, and ret_json");
	}
	whole = blx__vm_get_json(vm, NULL);
	if (json_object_update_new(whole, runner_fields(&call, vm)) == 0) {
		blx__vm_addresses_correct(whole);
		text = blx__json_text_result(whole);
	}
	json_decref(whole);
	if (text == NULL) {
		return blx__vm_no_memory(error);
	}
	*ret_json = text;
	return 0;
}
