/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/vm/origin.h"

#include "store/record/vm/volume_id.h"

/* The leader also writes the record of a new VM. */
#define WRITE_TRIES 8

#define ASK_MS      5000

/* ---- what the hosts say ----------------------------------------------------------- */

/* Returns false without memory. */
static bool ask_node(struct vm_call call, const blx_list_entry *entry, json_t *answers)
{
	json_t *node = json_loadb(entry->value, entry->value_len, 0, NULL);
	json_t *runner = json_null();
	int rv = 0;

	call.deadline_ms = blx__timeout_begin(ASK_MS);
	if (!blx__field_is(node, "status", "Failed")) {
		rv = blx__vm_ask_runner(&call, entry->name, &runner, NULL);
	}
	json_decref(node);
	return rv == BLX_ENOENT ||
	       (rv != BLX_ENOMEM && json_object_set_new(answers, entry->name, runner) == 0);
}

int blx__vm_origin_ask(struct vm_call *call, json_t *answers, blx_error *error)
{
	uint32_t left_ms = blx__vm_left_ms(call);
	blx_list_opts opts = {.size = sizeof opts, .timeout_ms = left_ms};
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *nodes = NULL;
	int rv = blx_list_children(call->client, "/:nodes", &opts, &nodes, error);

	if (rv == BLX_EPERM) { /* an import needs only the rights at the VM */
		blx__vm_notice(call, "warning: without the right to read /:nodes, other nodes are "
				     "not asked for newer disks");
		return 0;
	}
	for (size_t i = 0; rv == 0 && blx_list_at(nodes, i, &entry) == 0; i++) {
		if (entry.has_value && json_object_get(answers, entry.name) == NULL &&
			!ask_node(*call, &entry, answers)) {
			rv = blx__vm_no_memory(error);
		}
	}
	blx_list_free(nodes);
	call->deadline_ms = blx__timeout_begin(left_ms);
	return rv == BLX_ENOENT ? 0 : rv;
}

/* "": no node that has disks has run the guest. */
static const char *find_last(json_t *answers)
{
	const char *last = "";
	double last_ms = 0;
	const char *node;
	json_t *runner;

	json_object_foreach(answers, node, runner)
	{
		if (blx__field_number(runner, "last_run_ms") > last_ms &&
			json_array_size(json_object_get(runner, "ids")) > 0) {
			last_ms = blx__field_number(runner, "last_run_ms");
			last = node;
		}
	}
	return last;
}

static bool is_stale(const json_t *runner)
{
	return json_is_true(json_object_get(runner, "stale"));
}

const char *blx__vm_origin_home(json_t *answers)
{
	const char *last = find_last(answers);

	return is_stale(json_object_get(answers, last)) ? "" : last;
}

/* ---- the record ------------------------------------------------------------------- */

static int write_storage(const struct vm_call *call, const json_t *storage, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_record *vm = NULL;
	int rv = blx__vm_read(call, BLX_RECORD_VM, &vm, error);

	opts.timeout_ms = blx__vm_left_ms(call);
	if (rv == 0 && blx__vm_is_stopped(vm)) { /* otherwise its host records the disks */
		rv = blx__vm_set_json(vm, "storage", storage, error);
		rv = rv != 0 ? rv
			     : blx_record_cas(call->client, call->name, NULL, vm, &opts, error);
	}
	blx_record_free(vm);
	return rv;
}

static void warn_absent(const struct vm_call *call, const char *node, const json_t *runner)
{
	const json_t *absent = json_object_get(runner, "to_create");

	for (size_t i = 0; i < json_array_size(absent); i++) {
		blx__vm_notice(call, "%s does not exist on %s: the next start creates it, empty",
			json_string_value(json_array_get(absent, i)), node);
	}
}

void blx__vm_origin_warn_empty(const struct vm_call *call, const char *node)
{
	struct vm_call brief = *call;
	json_t *runner = NULL;

	brief.deadline_ms = blx__timeout_begin(ASK_MS);
	if (blx__vm_ask_runner(&brief, node, &runner, NULL) != 0) {
		blx__vm_notice(call, "warning: the disks on %s could not be checked", node);
	} else if (!blx__field_is(runner, "missing", "")) {
		blx__vm_notice(call, "warning: %s does not exist on %s",
			blx__field_string(runner, "missing"), node);
	} else {
		warn_absent(call, node, runner);
	}
	json_decref(runner);
}

/* Without is_last, the record says that these disks exist, and that a node has newer ones. */
static int record_disks(const struct vm_call *call, const char *node, const json_t *runner,
	bool is_last, blx_error *error)
{
	json_t *ids = json_object_get(runner, "ids");
	json_t *storage = json_pack("{s:b, s:s, s:O*}", "tracked", 1, "node",
		is_last && json_array_size(ids) > 0 ? node : "", "ids", ids);
	int rv = BLX_ECONFLICT;

	for (int i = 0; i < WRITE_TRIES && rv == BLX_ECONFLICT; i++) {
		rv = write_storage(call, storage, error);
	}
	json_decref(storage);
	if (rv == 0) {
		warn_absent(call, node, runner);
	}
	return rv;
}

int blx__vm_origin_accept(
	const struct vm_call *call, const char *node, const json_t *runner, blx_error *error)
{
	return record_disks(call, node, runner, true, error);
}

static void warn_silent(const struct vm_call *call, json_t *answers)
{
	const char *node;
	json_t *runner;

	json_object_foreach(answers, node, runner)
	{
		if (json_is_null(runner)) {
			blx__vm_notice(call,
				"warning: %s does not answer; if %s ran there last: blixard vm "
				"import %s --home %s",
				node, call->name, call->name, node);
		}
	}
}

int blx__vm_origin_record(const struct vm_call *call, json_t *answers, const char *node,
	const json_t *stored, blx_error *error)
{
	const char *known = blx__field_string(stored, "node");
	const char *last = find_last(answers);
	bool is_accepted = strcmp(known, node) == 0; /* by an earlier import */
	const char *from = is_accepted || last[0] == '\0' ? node : last;
	const json_t *runner = json_object_get(answers, from);
	bool is_last = is_accepted || !is_stale(runner);
	bool knows_less =
		known[0] != '\0'
			? json_is_null(json_object_get(answers, known))
			: last[0] == '\0' && json_array_size(json_object_get(stored, "ids")) > 0;

	if (!json_is_object(runner) || knows_less) {
		return 0;
	}
	if (!is_last) {
		blx__vm_notice(call,
			"warning: a move has left the disks of %s on %s behind, and it does not "
			"boot on those; "
			"--home must name the node that has its disks",
			call->name, from);
	} else if (!is_accepted && last[0] != '\0') {
		blx__vm_notice(call,
			"%s ran last on %s, and boots only on those disks or a copy of them",
			call->name, last);
	}
	if (!is_accepted && (last[0] != '\0' || !is_last)) {
		warn_silent(call, answers);
	}
	return record_disks(call, from, runner, is_last, error);
}

/* ---- images that the cluster has never used --------------------------------------- */

static bool image_of(const json_t *id, struct blx__volume_id *ret_image)
{
	return blx__volume_id_decode(json_string_value(id), ret_image) && ret_image->kind == 'f';
}

static bool has_newer_image(const json_t *runner, const json_t *than)
{
	const json_t *ids = json_object_get(runner, "ids");
	const json_t *known = json_object_get(than, "ids");

	for (size_t i = 0; i < json_array_size(ids); i++) {
		struct blx__volume_id image;
		struct blx__volume_id other;
		bool is_newer = image_of(json_array_get(ids, i), &image);

		for (size_t k = 0; is_newer && k < json_array_size(known); k++) {
			is_newer =
				!image_of(json_array_get(known, k), &other) ||
				other.key != image.key ||
				(other.inode != image.inode && other.changed_ns < image.changed_ns);
		}
		if (is_newer) {
			return true;
		}
	}
	return false;
}

void blx__vm_origin_warn_newer(const struct vm_call *call, json_t *answers, const char *home)
{
	const json_t *at_home = json_object_get(answers, home);
	const char *node;
	json_t *runner;

	if (!json_is_object(at_home) || find_last(answers)[0] != '\0') {
		return;
	}
	json_object_foreach(answers, node, runner)
	{
		if (has_newer_image(runner, at_home)) {
			blx__vm_notice(call,
				"warning: %s has a newer image of %s than %s; if the guest ran "
				"there last: blixard vm import %s --home %s",
				node, call->name, home, call->name, node);
		}
	}
}
