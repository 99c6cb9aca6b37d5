/* SPDX-License-Identifier: Apache-2.0 */
/* The disks of a VM's definition: from options, from its runner, and what they mean for moves. */
#include "cli.h"
#include "vms.h"

/* As a path, it stands for whatever a runner that is not understood may keep. */
#define REST "."

/* The leader also writes the record of a new VM. */
#define WRITE_TRIES 8

/* For a node whose answer can only add a warning. */
#define ASK_MS 5000

static bool has_suffix(const char *path, const char *name, const char *rest)
{
	char suffix[BLX_NAME_SIZE + BLX_PATH_LEN_MAX];
	size_t len = (size_t)snprintf(suffix, sizeof suffix, "/%s/%s", name, rest);

	return path[0] == '/' && strlen(path) >= len &&
	       strcmp(path + strlen(path) - len, suffix) == 0;
}

/* Finds a path in a list of paths or of disks, also with or without the VM's directory. Returns the
 * size of the list if the path is not there. */
static size_t find(const struct ctx *ctx, const json_t *list, const char *path)
{
	const char *name = ctx->args.words[0];
	size_t i;

	for (i = 0; i < json_array_size(list); i++) {
		const json_t *item = json_array_get(list, i);
		const char *other =
			json_is_string(item) ? json_string_value(item) : status_text(item, "path");

		if (strcmp(other, path) == 0 || has_suffix(other, name, path) ||
			has_suffix(path, name, other)) {
			break;
		}
	}
	return i;
}

static bool has(const struct ctx *ctx, const json_t *list, const char *path)
{
	return find(ctx, list, path) < json_array_size(list);
}

/* ---- the definition --------------------------------------------------------------- */

struct lists {
	json_t *disks; /* owned, like the others */
	json_t *scratch;
	json_t *stored; /* the disks before the options */
	bool is_fixed;  /* the VM runs, so it gets no further disk */
	bool failed;    /* for want of memory */
};

static json_t *list_of(const blx_record *vm, const char *field)
{
	char *text = NULL;

	return blx_record_json(vm, field, &text, NULL) == 0 ? status_take(text) : NULL;
}

static void append(struct lists *lists, json_t *list, json_t *item)
{
	lists->failed = json_array_append_new(list, item) != 0 || lists->failed;
}

/* The first disk among the options replaces the stored ones. */
static int take_option(const struct ctx *ctx, const char *text, struct lists *lists, size_t *given)
{
	static const char *const kinds[] = {"local", "shared", "scratch", NULL};
	const char *comma = strrchr(text, ',');
	json_t *path = json_stringn(text, comma != NULL ? (size_t)(comma - text) : strlen(text));
	size_t kind = 0;

	if (json_string_length(path) == 0 ||
		(comma != NULL && blx_parse_name(comma + 1, kinds, &kind, NULL) != 0)) {
		json_decref(path);
		return fail_usage(
			ctx, "--disk \"%.80s\": must be PATH[,shared|local|scratch]", text);
	}
	(void)json_array_remove(lists->scratch, find(ctx, lists->scratch, json_string_value(path)));
	if (strcmp(kinds[kind], "scratch") == 0) {
		(void)json_array_remove(
			lists->disks, find(ctx, lists->disks, json_string_value(path)));
		append(lists, lists->scratch, path);
		return EXIT_OK;
	}
	if ((*given)++ == 0) {
		(void)json_array_clear(lists->disks);
	}
	append(lists, lists->disks, json_pack("{s:o, s:b}", "path", path, "shared", kind == 1));
	return EXIT_OK;
}

/* Nothing says that other hosts reach a volume, so a new one counts as local. */
static void add_volume(const struct ctx *ctx, struct lists *lists, const char *path)
{
	json_t *stored = json_array_get(lists->stored, find(ctx, lists->stored, path));

	if (!has(ctx, lists->disks, path) && !has(ctx, lists->scratch, path) &&
		(stored != NULL || !lists->is_fixed)) {
		append(lists, lists->disks,
			stored != NULL ? json_incref(stored) : json_pack("{s:s}", "path", path));
	}
}

static void add_runner(const struct ctx *ctx, struct lists *lists, const json_t *runner)
{
	static const char *const keys[] = {"runner_disks", "runner_shares"};

	for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
		const json_t *paths = json_object_get(runner, keys[k]);

		for (size_t i = 0; i < json_array_size(paths); i++) {
			const char *path = json_string_value(json_array_get(paths, i));

			add_volume(ctx, lists, path != NULL ? path : "");
		}
	}
	if (status_text(runner, "unknown")[0] != '\0' || lists->is_fixed) {
		add_volume(ctx, lists, REST);
	} else if (!has(ctx, json_object_get(runner, "runner_shares"), REST)) {
		(void)json_array_remove(lists->disks, find(ctx, lists->disks, REST));
	}
}

bool vm_is_at_rest(const blx_record *vm)
{
	return blx_record_integer(vm, "wanted") != BLX_SERVICE_RUNNING &&
	       strcmp(blx_record_text(vm, "phase"), "Idle") == 0;
}

static int set_json(const struct ctx *ctx, blx_record *vm, const char *field, const json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT);
	blx_error error = BLX_ERROR_INIT;
	int rv = text == NULL ? fail_with(ctx, BLX_ENOMEM, "%s", field)
		 : blx_record_set_json(vm, field, text, &error) != 0 ? fail(ctx, &error)
								     : EXIT_OK;

	free(text);
	return rv;
}

int vm_set_disks(const struct ctx *ctx, blx_record *vm, const json_t *runner)
{
	struct lists lists = {.disks = list_of(vm, "disks"),
		.scratch = list_of(vm, "scratch"),
		.stored = list_of(vm, "disks"),
		.is_fixed = !vm_is_at_rest(vm)};
	size_t given = 0;
	int rv = EXIT_OK;

	for (size_t i = 0; rv == EXIT_OK && i < ctx->args.given_count; i++) {
		if (strcmp(ctx->args.given[i].opt->name, "disk") == 0) {
			rv = take_option(ctx, ctx->args.given[i].value, &lists, &given);
		}
	}
	if (runner != NULL) {
		add_runner(ctx, &lists, runner);
	}
	if (rv == EXIT_OK && (lists.failed || lists.stored == NULL)) {
		rv = fail_with(ctx, BLX_ENOMEM, "disks");
	}
	rv = rv != EXIT_OK ? rv : set_json(ctx, vm, "disks", lists.disks);
	rv = rv != EXIT_OK ? rv : set_json(ctx, vm, "scratch", lists.scratch);
	json_decref(lists.disks);
	json_decref(lists.scratch);
	json_decref(lists.stored);
	return rv;
}

bool vm_has_local_disks(const blx_record *vm)
{
	json_t *disks = list_of(vm, "disks");
	bool has_one = false;

	for (size_t i = 0; i < json_array_size(disks); i++) {
		has_one = has_one || !status_flag(json_array_get(disks, i), "shared");
	}
	json_decref(disks);
	return has_one;
}

/* ---- what the cluster has recorded ------------------------------------------------ */

static int read_record(struct ctx *ctx, int kind, blx_record **ret_record, blx_error *error)
{
	blx_read_opts opts = ctx_read_opts(ctx);

	opts.consistency = BLX_READ_LINEARIZABLE;
	return blx_record_get(ctx->client, kind, ctx->args.words[0], &opts, ret_record, error);
}

/* An earlier release has recorded that only in the VM's service. */
void vm_last_node(struct ctx *ctx, const blx_record *vm, char ret_node[BLX_NAME_SIZE])
{
	json_t *storage = list_of(vm, "storage");
	blx_record *service = NULL;

	(void)snprintf(ret_node, BLX_NAME_SIZE, "%s", status_text(storage, "node"));
	if (ret_node[0] == '\0' && !status_flag(storage, "tracked") &&
		read_record(ctx, BLX_RECORD_SERVICE, &service, NULL) == 0) {
		(void)snprintf(
			ret_node, BLX_NAME_SIZE, "%s", blx_record_text(service, "seen_node"));
	}
	blx_record_free(service);
	json_decref(storage);
}

static int write_storage(struct ctx *ctx, const char *storage, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_record *vm = NULL;
	int code = read_record(ctx, BLX_RECORD_VM, &vm, error);

	opts.timeout_ms = ctx_left_ms(ctx);
	if (code == 0 && vm_is_at_rest(vm)) { /* otherwise its host records the disks */
		code = blx_record_set_json(vm, "storage", storage, error);
		code = code != 0 ? code
				 : blx_record_cas(
					   ctx->client, ctx->args.words[0], NULL, vm, &opts, error);
	}
	blx_record_free(vm);
	return code;
}

int vm_accept_disks(struct ctx *ctx, const char *node, const json_t *runner)
{
	const json_t *absent = json_object_get(runner, "to_create");
	json_t *ids = json_object_get(runner, "ids");
	json_t *storage = json_array_size(ids) > 0 ? json_pack("{s:b, s:s, s:O}", "tracked", 1,
							     "node", node, "ids", ids)
						   : json_pack("{s:b}", "tracked", 1);
	char *text = json_dumps(storage, JSON_COMPACT);
	blx_error error = BLX_ERROR_INIT;
	int code = BLX_ECONFLICT;

	json_decref(storage);
	if (text == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "storage");
	}
	for (int i = 0; i < WRITE_TRIES && code == BLX_ECONFLICT; i++) {
		code = write_storage(ctx, text, &error);
	}
	free(text);
	for (size_t i = 0; code == 0 && i < json_array_size(absent); i++) {
		hint(ctx, "%s does not exist on %s: the next start creates it, empty",
			json_string_value(json_array_get(absent, i)), node);
	}
	return code == 0 || (code == BLX_EVERSION && !opt_flag(&ctx->args, "accept-disks"))
		       ? EXIT_OK
		       : fail(ctx, &error);
}

/* The identity of a volume, as daemons/helper/identity.c writes it. */
struct image {
	uint64_t key; /* of its path */
	uint64_t inode;
	uint64_t changed_ns;
};

static bool image_of(const json_t *id, struct image *ret_image)
{
	const char *text = json_string_value(id);
	char *at;

	if (text == NULL) {
		return false;
	}
	ret_image->key = strtoull(text, &at, 16);
	if (strncmp(at, ":f:", 3) != 0) {
		return false;
	}
	ret_image->inode = strtoull(at + 3, NULL, 16);
	ret_image->changed_ns = strtoull(strrchr(at, ':') + 1, NULL, 16);
	return true;
}

static bool has_newer_image(const json_t *runner, const json_t *than)
{
	const json_t *ids = json_object_get(runner, "ids");
	const json_t *known = json_object_get(than, "ids");

	for (size_t i = 0; i < json_array_size(ids); i++) {
		struct image image;
		struct image other;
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

void vm_hint_newer_images(struct ctx *ctx, const char *home, const json_t *at_home)
{
	const char *name = ctx->args.words[0];
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *nodes = NULL;

	if (blx_list_children(ctx->client, "/:nodes", NULL, &nodes, NULL) != 0) {
		return;
	}
	for (size_t i = 0; blx_list_at(nodes, i, &entry) == 0; i++) {
		json_t *node =
			entry.has_value ? json_loadb(entry.value, entry.value_len, 0, NULL) : NULL;
		json_t *runner = NULL;
		char *text = NULL;

		if (strcmp(entry.name, home) != 0 && !status_is(node, "status", "Failed") &&
			blx_vm_inspect(ctx->client, name, entry.name, ASK_MS, &text, NULL) == 0) {
			runner = status_take(text);
		}
		if (has_newer_image(runner, at_home)) {
			hint(ctx,
				"warning: %s has a newer image of %s than %s; if the guest ran "
				"there last: blixard vm import %s --home %s",
				entry.name, name, home, name, entry.name);
		}
		json_decref(runner);
		json_decref(node);
	}
	blx_list_free(nodes);
}

/* ---- ties ------------------------------------------------------------------------- */

bool vm_tie_of(const json_t *vm, struct vm_tie *ret_tie)
{
	const json_t *storage = json_object_get(vm, "storage");
	const json_t *disks = json_object_get(vm, "disks");
	struct vm_tie tie = {.node = status_text(vm, "home")};
	const char *local = "";

	for (size_t i = json_array_size(disks); i-- > 0 && strcmp(local, REST) != 0;) {
		const json_t *disk = json_array_get(disks, i);

		local = status_flag(disk, "shared") ? local : status_text(disk, "path");
	}
	if (status_text(storage, "tie")[0] != '\0') {
		tie.node = tie.node[0] != '\0' ? tie.node : status_text(storage, "node");
		(void)snprintf(tie.why, sizeof tie.why, "%s", status_text(storage, "tie"));
		tie.remedy = "stop it, and declare its disks: \"vm import\"";
	} else if (strcmp(local, REST) == 0) {
		(void)snprintf(tie.why, sizeof tie.why,
			"its runner is not understood (\"vm show\" says why), and may keep state "
			"there");
		tie.remedy = "if the other disks are all its state: \"vm import --disk .,scratch\"";
	} else {
		(void)snprintf(tie.why, sizeof tie.why, "its disk %s is local", local);
		tie.remedy = "move its disks (\"vm copy-disks\", \"vm migrate --copy-disks\"), or "
			     "declare them as shared or scratch (\"vm import --disk\")";
	}
	*ret_tie = tie;
	return tie.node[0] != '\0';
}

static void hint_tie(const struct ctx *ctx, const char *name, const struct vm_tie *tie)
{
	hint(ctx, "%s runs only on %s: %s", name, tie->node, tie->why);
	hint(ctx, "to free it, %s", tie->remedy);
}

void vm_hint_tie(struct ctx *ctx, const char *asked)
{
	blx_record *record = NULL;
	json_t *vm =
		read_record(ctx, BLX_RECORD_VM, &record, NULL) == 0 ? record_whole(record) : NULL;
	struct vm_tie tie;

	if (vm_tie_of(vm, &tie) && strcmp(tie.node, asked) != 0) {
		hint_tie(ctx, ctx->args.words[0], &tie);
	}
	json_decref(vm);
	blx_record_free(record);
}

void vm_hint_ties_at(struct ctx *ctx, const char *node)
{
	blx_list_entry entry = {.size = sizeof entry};
	blx_list *list = NULL;

	if (blx_list_children(ctx->client, "/:vms", NULL, &list, NULL) != 0) {
		return;
	}
	for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		json_t *vm =
			entry.has_value ? json_loadb(entry.value, entry.value_len, 0, NULL) : NULL;
		struct vm_tie tie;

		if (status_is(vm, "host_node", node) && vm_tie_of(vm, &tie)) {
			hint_tie(ctx, entry.name, &tie);
		}
		json_decref(vm);
	}
	blx_list_free(list);
}
