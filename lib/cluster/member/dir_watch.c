/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/dir_watch.h"

#include "cluster/member/impl.h"
#include "cluster/snapshot/set_aside.h"
#include "cluster/wal/mark.h"
#include "cluster/wal/segment.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <string.h>

#define CHECK_NS BLX__NS_PER_S

/* It stays open while the member runs, so no other file gets its number. */
struct open_file {
	struct blx__file_id id;
	bool is_known;
	bool is_lost;
};

struct snapshot_file {
	char *path; /* owned; NULL: the group has none here */
	bool is_missing;
};

struct dir_watch {
	struct blx__module module;
	struct blx__node *node; /* borrowed */
	uint64_t due_ns;
	uint64_t saved_indices; /* their sum over the replicas that were last set aside */
	bool is_busy;           /* a worker has the following */
	struct blx__work work;
	struct open_file lock;
	struct open_file mark;
	uint64_t first_segment;
	uint64_t last_segment;
	uint64_t missing_segment; /* the newest one; 0: none */
	struct snapshot_file snapshots[BLX__GROUPS_MAX];
	struct blx__image *images[BLX__GROUPS_MAX]; /* owned */
	blx_error error;
};

static struct dir_watch *watch_of(struct blx__module *module)
{
	return blx__container_of(module, struct dir_watch, module);
}

/* NULL: the member has no replica of that group. */
static struct blx__group *group_of(const struct dir_watch *watch, unsigned number)
{
	const struct blx__replica *replica = blx__shards_replica(&watch->node->shards, number);

	return replica != NULL && blx__group_info(replica->group)->raft_started ? replica->group
										: NULL;
}

static struct blx__wal_stats log_stats(const struct dir_watch *watch)
{
	struct blx__wal_stats stats;

	blx__wal_stats_get(blx__group_info(watch->node->group)->wal, &stats);
	return stats;
}

static void submit(
	struct dir_watch *watch, void (*run)(struct blx__work *), void (*done)(struct blx__work *))
{
	PRE(!watch->is_busy);

	watch->is_busy = true;
	watch->work = (struct blx__work){.run = run, .done = done, .data = watch};
	blx__list_init(&watch->work.link);
	blx__env_submit(watch->node->env, BLX__QUEUE_WORK, &watch->work);
}

/* ---- saving the replicas ----------------------------------------------------------- */

static void save_run(struct blx__work *work)
{
	struct dir_watch *watch = work->data;

	blx_error_init(&watch->error);
	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		if (watch->images[i] != NULL) {
			(void)blx__set_aside_write(watch->node->env->files, watch->node->data_dir,
				i, watch->images[i], &watch->error);
			blx__image_unref(watch->images[i]);
			watch->images[i] = NULL;
		}
	}
}

static void on_saved(struct blx__work *work)
{
	struct dir_watch *watch = work->data;
	const struct blx__node *node = watch->node;

	watch->is_busy = false;
	if (watch->error.code != 0) {
		blx__log(BLX__LOG_ERROR, "node", "%s cannot save its replicas from memory: %s",
			node->identity.name, watch->error.message);
	} else {
		blx__log(BLX__LOG_WARN, "node",
			"%s has saved its replicas from memory in %.200s; if no other member has "
			"them, run \"blixard recover\"",
			node->identity.name, node->data_dir);
	}
}

/* A sole voter keeps running, and saves again after writes that were in flight. */
static void save(struct dir_watch *watch)
{
	uint64_t indices = 0;

	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		const struct blx__group *group = group_of(watch, i);

		indices += group != NULL ? blx__group_inside(group).meta->index : 0;
	}
	if (indices == watch->saved_indices) {
		return;
	}
	watch->saved_indices = indices;
	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		struct blx__group *group = group_of(watch, i);

		if (group != NULL && blx__group_inside(group).meta->index != 0) {
			watch->images[i] = blx__machine_pin(blx__group_machine(group));
		}
	}
	submit(watch, save_run, on_saved);
}

/* ---- checking the files ------------------------------------------------------------ */

static int identify(const struct dir_watch *watch, const char *between, const char *name,
	struct blx__file_id *ret_id)
{
	const struct blx__files *files = watch->node->env->files;
	BLX__CLEANUP_FREE char *path = blx__strjoin(watch->node->data_dir, between, name);

	return path != NULL ? files->ops->identify(files, path, ret_id) : BLX_ENOMEM;
}

static void check_open(const struct dir_watch *watch, const char *name, struct open_file *file)
{
	struct blx__file_id id = {0};
	int rv = identify(watch, "/", name, &id);

	if (rv == 0 && !file->is_known) {
		file->id = id;
		file->is_known = true;
	}
	file->is_lost = rv == BLX_ENOENT ||
			(rv == 0 && (id.device != file->id.device || id.inode != file->id.inode));
}

/* The lock comes last: a directory that goes meanwhile must not seem to lack single files. */
static void check_run(struct blx__work *work)
{
	struct dir_watch *watch = work->data;
	const struct blx__files *files = watch->node->env->files;
	char name[BLX__WAL_NAME_SIZE];
	struct blx__file_id id;

	watch->missing_segment = 0;
	for (uint64_t seq = watch->first_segment; seq <= watch->last_segment; seq++) {
		blx__wal_segment_name(seq, name);
		if (identify(watch, "/wal/", name, &id) == BLX_ENOENT) {
			watch->missing_segment = seq;
		}
	}
	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		struct snapshot_file *file = &watch->snapshots[i];

		file->is_missing = file->path != NULL &&
				   files->ops->identify(files, file->path, &id) == BLX_ENOENT;
	}
	check_open(watch, "wal/" BLX__WAL_MARK_NAME, &watch->mark);
	check_open(watch, "LOCK", &watch->lock);
}

/* NULL: it has none, or memory is lacking. */
static char *snapshot_path(const struct dir_watch *watch, unsigned number)
{
	const struct blx__group *group = group_of(watch, number);

	return group != NULL ? blx__group_snapshot_path(group) : NULL;
}

/* The member itself removes what it no longer needs, so a file counts only if it is needed both
 * before and after the check. Returns NULL if none is missing. */
static const char *find_loss(const struct dir_watch *watch)
{
	if (watch->lock.is_lost) {
		return "the data directory";
	}
	if (watch->mark.is_lost ||
		(watch->missing_segment != 0 &&
			watch->missing_segment >= log_stats(watch).first_needed)) {
		return "a file of the log in the data directory";
	}
	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		const struct snapshot_file *file = &watch->snapshots[i];
		BLX__CLEANUP_FREE char *path = file->is_missing ? snapshot_path(watch, i) : NULL;

		if (path != NULL && strcmp(path, file->path) == 0) {
			return "a snapshot in the data directory";
		}
	}
	return NULL;
}

static void on_checked(struct blx__work *work)
{
	struct dir_watch *watch = work->data;
	const char *loss;

	watch->is_busy = false;
	if (blx__group_is_ending(watch->node->group)) {
		return;
	}
	loss = find_loss(watch);
	if (loss != NULL && !watch->lock.is_lost) {
		save(watch);
	}
	blx__group_note_loss(watch->node->group, loss);
}

static void on_tick(struct blx__module *module)
{
	struct dir_watch *watch = watch_of(module);
	uint64_t now = blx__mono_ns(watch->node->env);
	struct blx__wal_stats log;

	if (watch->is_busy || now < watch->due_ns || blx__group_is_ending(watch->node->group)) {
		return;
	}
	log = log_stats(watch);
	watch->due_ns = now + CHECK_NS;
	watch->first_segment = log.first_needed;
	watch->last_segment = log.current;
	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__free(watch->snapshots[i].path);
		watch->snapshots[i].path = snapshot_path(watch, i);
	}
	submit(watch, check_run, on_checked);
}

static bool is_idle(struct blx__module *module)
{
	return !watch_of(module)->is_busy;
}

static void watch_free(struct blx__module *module)
{
	struct dir_watch *watch = watch_of(module);

	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__free(watch->snapshots[i].path);
	}
	blx__free(watch);
}

/* Programs do not choose this module, so the empty name keeps it out of the status. */
static const struct blx__module_ops watch_ops = {
	.name = "", .tick = on_tick, .is_idle = is_idle, .free = watch_free};

int blx__dir_watch_open(struct blx__node *node, blx_error *error)
{
	struct dir_watch *watch;

	if (node->env->files->ops->identify == NULL) {
		return 0;
	}
	watch = blx__calloc(1, sizeof *watch);
	if (watch == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", node->data_dir);
	}
	watch->module.ops = &watch_ops;
	watch->node = node;
	blx__node_add_module(node, &watch->module);
	return 0;
}
