/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/vm/disks.h"

#include <stdio.h>

/* As a path, it stands for whatever a runner that is not understood may keep. */
#define REST "."

struct lists {
	const char *name; /* of the VM; borrowed */
	json_t *disks;    /* owned, like the others */
	json_t *scratch;
	json_t *stored; /* the disks before the change */
	bool is_fixed;  /* the VM runs, so it gets no further disk */
	bool failed;    /* for want of memory */
};

static const char *path_of(const json_t *item)
{
	return json_is_string(item) ? json_string_value(item) : blx__field_string(item, "path");
}

static bool has_suffix(const char *path, const char *name, const char *rest)
{
	char suffix[BLX_NAME_SIZE + BLX_PATH_LEN_MAX];
	size_t len = (size_t)snprintf(suffix, sizeof suffix, "/%s/%s", name, rest);

	return path[0] == '/' && strlen(path) >= len &&
	       strcmp(path + strlen(path) - len, suffix) == 0;
}

/* Finds a path in a list of paths or of disks, also with or without the VM's directory. Returns the
 * size of the list if the path is not there. */
static size_t find(const struct lists *lists, const json_t *list, const char *path)
{
	const char *name = lists->name;
	size_t i;

	for (i = 0; i < json_array_size(list); i++) {
		const char *other = path_of(json_array_get(list, i));

		if (strcmp(other, path) == 0 || has_suffix(other, name, path) ||
			has_suffix(path, name, other)) {
			break;
		}
	}
	return i;
}

static bool has(const struct lists *lists, const json_t *list, const char *path)
{
	return find(lists, list, path) < json_array_size(list);
}

static void append(struct lists *lists, json_t *list, json_t *item)
{
	lists->failed = json_array_append_new(list, item) != 0 || lists->failed;
}

/* Given disks replace the stored ones. A path that is given in both lists is no scratch disk. */
static void add_given(struct lists *lists, const json_t *fields)
{
	json_t *item;
	size_t i;

	json_array_foreach(json_object_get(fields, "scratch"), i, item)
	{
		(void)json_array_remove(lists->disks, find(lists, lists->disks, path_of(item)));
		(void)json_array_remove(lists->scratch, find(lists, lists->scratch, path_of(item)));
		append(lists, lists->scratch, json_incref(item));
	}
	if (json_object_get(fields, "disks") != NULL) {
		(void)json_array_clear(lists->disks);
	}
	json_array_foreach(json_object_get(fields, "disks"), i, item)
	{
		(void)json_array_remove(lists->scratch, find(lists, lists->scratch, path_of(item)));
		append(lists, lists->disks, json_incref(item));
	}
}

/* Nothing says that other hosts reach a volume, so a new one counts as local. */
static void add_volume(struct lists *lists, const char *path)
{
	json_t *stored = json_array_get(lists->stored, find(lists, lists->stored, path));

	if (!has(lists, lists->disks, path) && !has(lists, lists->scratch, path) &&
		(stored != NULL || !lists->is_fixed)) {
		append(lists, lists->disks,
			stored != NULL ? json_incref(stored) : json_pack("{s:s}", "path", path));
	}
}

static void add_runner(struct lists *lists, const json_t *runner)
{
	static const char *const keys[] = {"runner_disks", "runner_shares"};

	for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
		const json_t *paths = json_object_get(runner, keys[k]);

		for (size_t i = 0; i < json_array_size(paths); i++) {
			const char *path = json_string_value(json_array_get(paths, i));

			add_volume(lists, path != NULL ? path : "");
		}
	}
	if (blx__field_string(runner, "unknown")[0] != '\0' || lists->is_fixed) {
		add_volume(lists, REST);
	} else if (!has(lists, json_object_get(runner, "runner_shares"), REST)) {
		(void)json_array_remove(lists->disks, find(lists, lists->disks, REST));
	}
}

/* A runner that is not understood may use any path. */
static void warn_unused(const struct vm_call *call, const struct lists *lists, const json_t *runner)
{
	if (!blx__field_is(runner, "unknown", "")) {
		return;
	}
	for (size_t i = 0; i < json_array_size(lists->disks); i++) {
		const char *path = path_of(json_array_get(lists->disks, i));

		if (!has(lists, json_object_get(runner, "runner_disks"), path) &&
			!has(lists, json_object_get(runner, "runner_shares"), path)) {
			blx__vm_notice(call,
				"warning: the runner has no writable disk %s; to drop it, "
				"name the right disks with --disk",
				path);
		}
	}
}

int blx__vm_disks_merge(const struct vm_call *call, const json_t *fields, const json_t *runner,
	blx_record *vm, blx_error *error)
{
	struct lists lists = {.name = call->name,
		.disks = blx__vm_get_json(vm, "disks"),
		.scratch = blx__vm_get_json(vm, "scratch"),
		.stored = blx__vm_get_json(vm, "disks"),
		.is_fixed = !blx__vm_is_stopped(vm)};
	int rv;

	add_given(&lists, fields);
	if (runner != NULL) {
		add_runner(&lists, runner);
		warn_unused(call, &lists, runner);
	}
	rv = lists.failed || lists.stored == NULL ? blx__vm_no_memory(error) : 0;
	rv = rv != 0 ? rv : blx__vm_set_json(vm, "disks", lists.disks, error);
	rv = rv != 0 ? rv : blx__vm_set_json(vm, "scratch", lists.scratch, error);
	json_decref(lists.disks);
	json_decref(lists.scratch);
	json_decref(lists.stored);
	return rv;
}

/* ---- ties ------------------------------------------------------------------------- */

const char *blx__vm_local_disk(const json_t *disks)
{
	const char *local = "";

	for (size_t i = json_array_size(disks); i-- > 0 && strcmp(local, REST) != 0;) {
		const json_t *disk = json_array_get(disks, i);

		local = json_is_true(json_object_get(disk, "shared")) ? local : path_of(disk);
	}
	return local;
}

static void describe_tie(const json_t *vm, blx_vm_site *tie)
{
	const json_t *storage = json_object_get(vm, "storage");
	const char *local = blx__vm_local_disk(json_object_get(vm, "disks"));
	const char *node = blx__field_string(vm, "home");
	const char *remedy = "";

	if (!blx__field_is(storage, "tie", "")) {
		node = node[0] != '\0' ? node : blx__field_string(storage, "node");
		(void)snprintf(tie->why, sizeof tie->why, "%s", blx__field_string(storage, "tie"));
		remedy = "stop it, and declare its disks: \"vm import\"";
	} else if (strcmp(local, REST) == 0) {
		(void)snprintf(tie->why, sizeof tie->why,
			"its runner is not understood (\"vm show\" says why), and may keep state "
			"there");
		remedy = "if the other disks are all its state: \"vm import --disk .,scratch\"";
	} else if (node[0] != '\0') {
		(void)snprintf(tie->why, sizeof tie->why, "its disk %s is local", local);
		remedy = "move its disks (\"vm copy-disks\", \"vm migrate --copy-disks\"), or "
			 "declare them as shared or scratch (\"vm import --disk\")";
	}
	(void)snprintf(tie->node, sizeof tie->node, "%s", node);
	(void)snprintf(tie->hint, sizeof tie->hint, "%s", remedy);
}

int blx_vm_find_tie(const blx_record *vm, blx_vm_site *ret_site, blx_error *error)
{
	blx_vm_site tie = BLX_VM_SITE_INIT;
	json_t *whole;

	BLX__ENTER(error);
	if (vm == NULL || blx_record_kind_of(vm) != BLX_RECORD_VM || ret_site == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "find a tie: needs the record of a VM, and ret_site");
	}
	if (BLX__OUT_CHECK(ret_site, BLX_VM_SITE_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	whole = blx__vm_get_json(vm, NULL);
	if (whole == NULL) {
		return blx__vm_no_memory(error);
	}
	describe_tie(whole, &tie);
	json_decref(whole);
	BLX__OUT(ret_site, &tie);
	return 0;
}
