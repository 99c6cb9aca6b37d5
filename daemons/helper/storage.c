/* SPDX-License-Identifier: Apache-2.0 */
#include "storage.h"

#include "identity.h"
#include "stale.h"
#include "targets.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define TEXT_SIZE (REQUEST_MESSAGE_MAX + 1)
#define ACCEPT    "vm import --accept-disks"

/* The request's "storage". */
struct history {
	const char *node;      /* that had the VM last; "": none, or not known */
	const json_t *ids;     /* of the volumes, as that node saw them */
	const char *copied_to; /* has got the local disks from the cluster since; "": no node */
	bool is_last;          /* this is that node */
	bool is_home;
	bool is_copied;  /* the cluster has copied the local disks to this node since */
	bool may_create; /* a volume without an identity has never existed */
};

struct verdict {
	const struct vm *vm;
	struct history history;
	const char *undeclared;
	char tie[TEXT_SIZE];
	char refusal[TEXT_SIZE];
	bool is_stale;
	json_t *ids; /* owned, like the next */
	json_t *to_create;
};

static struct history history_of(const struct vm *vm)
{
	const json_t *storage = json_object_get(vm->request->body, "storage");
	const char *node = json_string_value(json_object_get(storage, "node"));
	const char *copied_to = json_string_value(json_object_get(storage, "copied_to"));

	return (struct history){.node = node != NULL ? node : "",
		.copied_to = copied_to != NULL ? copied_to : "",
		.ids = json_object_get(storage, "ids"),
		.is_last = json_is_true(json_object_get(storage, "is_last")),
		.is_home = json_is_true(json_object_get(storage, "is_home")),
		.is_copied = json_is_true(json_object_get(storage, "is_copied")),
		.may_create = json_is_true(json_object_get(storage, "may_create"))};
}

static const char *last_node(const struct history *history)
{
	return history->node[0] != 0 ? history->node : "another node";
}

bool storage_is_survey(const struct vm *vm)
{
	return json_is_true(json_object_get(vm->request->body, "survey"));
}

bool storage_is_scratch(const struct vm *vm, const char *path)
{
	const json_t *list = json_object_get(vm->request->body, "scratch");

	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *item = json_string_value(json_array_get(list, i));

		if (item != NULL &&
			strcmp(disk_short_path(vm, item), disk_short_path(vm, path)) == 0) {
			return true;
		}
	}
	return false;
}

/* virtiofsd runs as root, and may share a directory that is hidden from the helper. */
static bool exists(const char *path, const struct volume *volume)
{
	return access(path, F_OK) == 0 || (errno == EACCES && volume != NULL && volume->is_share);
}

const char *storage_missing(const struct vm *vm, const struct disks *disks)
{
	struct history history = history_of(vm);
	struct identity recorded;

	for (size_t i = 0; i < disks->count; i++) {
		const struct disk *disk = &disks->at[i];
		bool is_new =
			history.may_create && disk->volume != NULL &&
			disk->volume->is_auto_created &&
			!identity_find(history.ids, disk_short_path(vm, disk->path), &recorded);

		if (!is_new && !exists(disk->path, disk->volume)) {
			return disk->path;
		}
	}
	return "";
}

/* The first cause is the one to report. */
__attribute__((format(printf, 2, 3))) static void say(char text[TEXT_SIZE], const char *format, ...)
{
	va_list args;

	if (text[0] == 0) {
		va_start(args, format);
		(void)vsnprintf(text, TEXT_SIZE, format, args);
		va_end(args);
		make_printable(text);
	}
}

/* ---- state that the definition lacks ---------------------------------------------- */

static bool is_first_start(const struct history *history)
{
	return history->node[0] == 0 && history->may_create;
}

static void check_undeclared(struct verdict *verdict, const struct volume *volume)
{
	const struct history *history = &verdict->history;
	const char *noun = volume->is_share ? "share" : "disk";

	verdict->undeclared = verdict->undeclared[0] != 0 ? verdict->undeclared : volume->path;
	say(verdict->tie, "its %s %.100s is not declared", noun, volume->path);
	if (history->node[0] != 0 && !history->is_last) {
		say(verdict->refusal,
			"its %s %.60s is on %.30s, and is not declared: start it there, or stop it "
			"and "
			"declare that (vm import)",
			noun, volume->path, history->node);
	} else if (!exists(volume->path, volume) ||
		   !(history->is_last || (volume->is_share && is_first_start(history)))) {
		say(verdict->refusal,
			"its definition lacks the %s %.100s: add it (--disk), or run vm import",
			noun, volume->path);
	}
}

static void check_unknown(struct verdict *verdict, const char *why)
{
	const struct history *history = &verdict->history;

	say(verdict->tie, "its runner is not understood: %s", why);
	if (!history->is_last && !is_first_start(history)) {
		say(verdict->refusal,
			"it may have state on %.30s, as its runner is not understood: %s",
			last_node(history), why);
	}
}

/* ---- declared disks --------------------------------------------------------------- */

/* A chown changes an old disk, but only a copy gives it a new birth or new content. */
static bool is_older(const struct disk *disk, const struct identity *found,
	const struct identity *recorded, bool is_foreign)
{
	return found->changed_ns < recorded->changed_ns ||
	       (is_foreign && !identity_is_written_since(disk->path, recorded->changed_ns));
}

static bool is_partial(const struct vm *vm, const char *path)
{
	return target_is_marked(path) || stale_is(vm, path, STALE_PARTIAL);
}

/* An operator may restore a disk on its node, or copy a local one to a new home. The result is
 * younger than the recorded disk. A copy that an earlier move has left behind is older. */
static void compare(struct verdict *verdict, const struct disk *disk,
	const struct identity *recorded, const struct identity *found)
{
	const struct history *history = &verdict->history;
	bool is_same = identity_is_same_file(recorded, found);
	bool may_be_blank = history->is_last && !disk->is_shared && found->kind == 'f';

	if (!is_same && disk->is_shared && !history->is_last) {
		say(verdict->refusal,
			"its shared disk %.60s is another file than on %.30s: mount the same "
			"storage, or use " ACCEPT,
			disk->path, last_node(history));
	} else if (!is_same && found->is_empty && !may_be_blank) {
		say(verdict->refusal,
			"its disk %.60s is empty there, and is another file than on %.30s: mount "
			"or copy that, or use " ACCEPT,
			disk->path, last_node(history));
	} else if (is_older(disk, found, recorded, !is_same && !history->is_last) &&
		   !(is_same && history->is_last)) {
		say(verdict->refusal,
			"its disk %.60s is outdated there; it had a newer one on %.30s: mount or "
			"copy "
			"that, or use " ACCEPT,
			disk->path, last_node(history));
	} else if (is_same && !disk->is_shared && history->copied_to[0] != 0) {
		/* The guest may have run there, and have ended before that was recorded. */
		say(verdict->refusal,
			"its disk %.60s is outdated there; it was moved to %.30s: copy it back, or "
			"use " ACCEPT,
			disk->path, history->copied_to);
	}
}

/* A local disk is used only at the VM's home. Elsewhere a mirror is about to overwrite it. */
static void check_declared(struct verdict *verdict, const struct disk *disk)
{
	const struct history *history = &verdict->history;
	/* A move that has failed also leaves flags, so the record overrules them. Before cluster
	 * version 4, it cannot. */
	bool heeds_flags = !disk->is_shared && !history->is_last &&
			   (history->node[0] != 0 || history->may_create);
	struct identity recorded;
	struct identity found;

	if (!disk->is_shared && (!history->is_home || history->is_copied)) {
		return;
	}
	if (heeds_flags && is_partial(verdict->vm, disk->path)) {
		say(verdict->refusal,
			"its disk %.60s is left from a failed migration, and may be incomplete: "
			"copy it from %.30s (vm copy-disks --replace)",
			disk->path, last_node(history));
	} else if (heeds_flags && stale_is(verdict->vm, disk->path, STALE_SENT)) {
		say(verdict->refusal,
			"its disk %.60s is outdated there; a move has left it behind: name the "
			"node "
			"that has it (vm import --home), or use " ACCEPT,
			disk->path);
	} else if (identity_read(disk->path, &found)) {
		if (identity_find(
			    history->ids, disk_short_path(verdict->vm, disk->path), &recorded)) {
			compare(verdict, disk, &recorded, &found);
		}
	} else if (errno == EACCES && history->node[0] != 0 && !history->is_last) {
		say(verdict->refusal,
			"its disk %.80s cannot be identified: let the user microvm search the "
			"directories above it",
			disk->path);
	}
}

/* Without a recorded identity, the flag of an interrupted copy would refuse its repetition. */
int storage_check_source(struct vm *vm, const struct disk *disk)
{
	struct verdict verdict = {.vm = vm, .history = history_of(vm)};
	struct identity recorded;

	if (identity_find(verdict.history.ids, disk_short_path(vm, disk->path), &recorded)) {
		check_declared(&verdict, disk);
	}
	return verdict.refusal[0] == 0
		       ? 0
		       : request_fail(vm->request, BLX_ECONFLICT, "%s", verdict.refusal);
}

/* A volume that vanishes under its guest keeps its identity, so that the runner does not create it
 * again. */
static void add_id(struct verdict *verdict, const char *path, const struct volume *volume)
{
	const char *key = disk_short_path(verdict->vm, path);
	struct identity identity;

	verdict->is_stale = verdict->is_stale || is_partial(verdict->vm, path) ||
			    stale_is(verdict->vm, path, STALE_SENT);
	if (identity_read(path, &identity) ||
		(storage_is_survey(verdict->vm) &&
			identity_find(verdict->history.ids, key, &identity))) {
		(void)json_array_append_new(verdict->ids, identity_encode(key, &identity));
	} else if (volume != NULL && volume->is_auto_created) {
		(void)json_array_append_new(verdict->to_create, json_string(path));
	}
}

int storage_describe(struct vm *vm, const struct runner *runner, const struct disks *disks)
{
	const struct facts *facts = &runner->facts;
	struct verdict verdict = {.vm = vm,
		.history = history_of(vm),
		.undeclared = "",
		.ids = json_array(),
		.to_create = json_array()};
	bool has_rest = storage_is_scratch(vm, DISK_REST);

	if (disks->foreign != NULL) {
		say(verdict.refusal,
			"its runner has no disk %.90s: name the disks as the runner does "
			"(vm import --disk)",
			disks->foreign);
	}
	for (size_t i = 0; i < disks->count; i++) {
		const struct disk *disk = &disks->at[i];

		if (strcmp(disk->path, DISK_REST) == 0) {
			has_rest = true;
		} else if (disk->volume == NULL || !disk->volume->is_read_only) {
			check_declared(&verdict, disk);
			add_id(&verdict, disk->path, disk->volume);
		}
	}
	for (size_t i = 0; i < facts->volumes_count; i++) {
		const struct volume *volume = &facts->volumes[i];

		if (!volume->is_read_only && !storage_is_scratch(vm, volume->path) &&
			!disks_have_volume(disks, volume)) {
			check_undeclared(&verdict, volume);
			add_id(&verdict, volume->path, volume);
		}
	}
	if (facts->unknown[0] != 0 && !has_rest) {
		check_unknown(&verdict, facts->unknown);
	}
	return request_results(vm->request,
		json_pack("{s:s,s:s,s:s,s:o,s:o,s:b}", "undeclared", verdict.undeclared, "tie",
			verdict.tie, "refusal", verdict.refusal, "ids", verdict.ids, "to_create",
			verdict.to_create, "stale", verdict.is_stale));
}
