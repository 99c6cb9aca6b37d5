/* SPDX-License-Identifier: Apache-2.0 */
/* The log before the loop runs: made or recovered, and written by calls that block. */
#include "cluster/wal/recover.h"
#include "cluster/wal/wal_impl.h"
#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/remedy.h"

#include <string.h>

/* Smaller segments would have to be changed all the time. */
#define SEGMENT_SIZE_MIN 65536

/* ---- the directory ------------------------------------------------------- */

struct names {
	uint64_t *seqs;  /* owned */
	uint64_t *sizes; /* owned, one for each segment; recovery fills them */
	size_t count;
	size_t cap;
	bool has_mark;
	bool has_tmp;
	bool failed; /* out of memory */
};

static void on_name(const char *name, void *data)
{
	struct names *names = data;
	uint64_t seq;

	names->has_mark = names->has_mark || strcmp(name, BLX__WAL_MARK_NAME) == 0;
	names->has_tmp = names->has_tmp || strcmp(name, BLX__WAL_TMP_NAME) == 0;
	if (names->failed || !blx__wal_segment_parse(name, &seq)) {
		return;
	}
	if (!BLX__ARRAY_RESERVE(names->seqs, names->count, names->cap, 64)) {
		names->failed = true;
		return;
	}
	names->seqs[names->count++] = seq; /* names come in order, so the numbers do too */
}

static int no_memory(const char *dir, blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "open the log %s: out of memory", dir);
}

static int no_log(const struct blx__wal *wal, blx_error *error)
{
	return blx__error_set(
		error, BLX_ENOENT, "open the log %s: there is none; " BLX__REMEDY_DAMAGE, wal->dir);
}

static int list_names(struct blx__wal *wal, struct names *names, blx_error *error)
{
	const struct blx__files *files = wal->env->files;
	int rv = files->ops->list(files, wal->dir, on_name, names, error);

	if (rv == BLX_ENOENT) {
		return no_log(wal, error);
	}
	return rv == 0 && names->failed ? no_memory(wal->dir, error) : rv;
}

static int remove_name(struct blx__wal *wal, const char *name, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(wal->dir, "/", name);

	if (path == NULL) {
		return no_memory(wal->dir, error);
	}
	return wal->env->files->ops->remove(wal->env->files, path, error);
}

/* ---- blocking forms ------------------------------------------------------ */

/* Runs the recycler until it has no step left. If it finds no space for another segment, the
 * write before it has still succeeded. */
static int keep_settle(struct blx__wal *wal, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv = 0;

	while (rv == 0 && blx__wal_keep_plan(wal)) {
		rv = blx__wal_keeper_run(&wal->keeper, &why);
		blx__wal_space_kept(wal, rv, &why);
		rv = rv == BLX_ENOSPC ? 0 : rv;
		wal->stats.segments_recycled = wal->keeper.recycled;
	}
	wal->stats.syncs += wal->keeper.syncs;
	wal->keeper.syncs = 0;
	if (rv != 0) {
		blx__error_copy(error, &why);
	}
	return rv;
}

/* Runs the recycler until the op has a place or the disk is full. No timer retries before the
 * loop runs, and space may have been freed since the recycler found the disk full: a member that
 * starts removes its unfinished snapshots. An op that has a place leaves that space to the next
 * snapshot. */
static int find_place(struct blx__wal *wal, size_t size, bool *ret_change, blx_error *error)
{
	if (blx__wal_place(wal, size, ret_change)) {
		return 0;
	}
	blx__wal_space_retry(wal);
	while (!blx__wal_place(wal, size, ret_change)) {
		int rv;

		if (wal->blocked) {
			blx__error_copy(error, &wal->full_error);
			return BLX_ENOSPC;
		}
		rv = keep_settle(wal, error);
		if (rv != 0) {
			return rv;
		}
	}
	return 0;
}

static int write_sync(struct blx__wal *wal, struct blx__wal_op *op, blx_error *error)
{
	size_t size = op != NULL ? op->size : 0;
	size_t need;
	bool change;
	int rv;

	blx__wal_batch_init(&wal->batch);
	if (op != NULL) {
		blx__wal_batch_add(&wal->batch, op);
	}
	rv = find_place(wal, size, &change, error);
	if (rv != 0) {
		return rv;
	}
	need = blx__wal_writer_need(&wal->writer, size, change);
	if (change && blx__wal_change(wal) != 0) {
		return no_memory(wal->dir, error);
	}
	blx__wal_space_take(wal, need, change);
	blx__wal_writer_write(&wal->writer, &wal->batch);
	blx__wal_note_places(wal);
	if (wal->batch.code != 0) {
		blx__error_copy(error, &wal->batch.error);
		return wal->batch.code;
	}
	blx__wal_account(wal);
	return keep_settle(wal, error);
}

/* Runs the op and frees it. A failure is final, as it is while the loop runs. */
static int run_sync(struct blx__wal *wal, struct blx__wal_op *op, blx_error *error)
{
	int rv;

	PRE(!wal->batch_job.busy && !wal->keep_job.busy && !wal->mark_job.busy);
	PRE(blx__list_empty(&wal->pending));

	if (op == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "write to the log %s: out of memory", wal->dir);
	}
	if (wal->code != 0) {
		blx__free(op);
		return blx__error_set(error, wal->code, "write to the log %s: it failed before: %s",
			wal->dir, blx_strerror(wal->code));
	}
	blx__wal_tail_move(wal, op);
	rv = write_sync(wal, op, error);
	blx__free(op);
	if (rv != 0) {
		wal->code = rv;
		wal->dead = true;
	}
	return rv;
}

int blx__wal_find_block_sync(struct blx__wal *wal, blx_error *error)
{
	bool change;

	PRE(!wal->batch_job.busy && !wal->keep_job.busy && !wal->mark_job.busy);
	PRE(blx__list_empty(&wal->pending));

	return find_place(wal, BLX__WAL_BLOCK / 2, &change, error);
}

int blx__wal_append_sync(struct blx__wal *wal, unsigned group, const struct blx__wal_entry *entries,
	size_t n, blx_error *error)
{
	PRE(n > 0);
	PRE(group < wal->writer.groups_max);
	return run_sync(wal, blx__wal_op_append(group, entries, n), error);
}

int blx__wal_write_hard_state_sync(
	struct blx__wal *wal, unsigned group, uint64_t term, uint64_t vote, blx_error *error)
{
	PRE(group < wal->writer.groups_max);
	return run_sync(wal, blx__wal_op_hard_state(group, term, vote), error);
}

int blx__wal_snapshot_sync(struct blx__wal *wal, unsigned group,
	const struct blx__wal_snapshot *snapshot, blx_error *error)
{
	PRE(group < wal->writer.groups_max);
	return run_sync(wal, blx__wal_op_snapshot(group, snapshot), error);
}

/* ---- making a log -------------------------------------------------------- */

static int is_begun(struct blx__wal *wal, uint64_t seq, bool *ret_begun, blx_error *error)
{
	const struct blx__files *files = wal->env->files;
	BLX__CLEANUP_FREE char *path = blx__wal_segment_path(wal->dir, seq);
	struct blx__wal_header header;
	struct blx__file *file;
	uint32_t chain;
	size_t len;
	int rv;

	if (path == NULL || blx__wal_mem_reserve(&wal->writer.mem, BLX__WAL_BLOCK) != 0) {
		return no_memory(wal->dir, error);
	}
	rv = files->ops->open(files, path, BLX__OPEN_READ | BLX__OPEN_DIRECT, &file, error);
	if (rv != 0) {
		return rv;
	}
	rv = files->ops->read(file, wal->writer.mem.data, BLX__WAL_BLOCK, 0, &len, error);
	files->ops->close(file);
	if (rv == 0) {
		*ret_begun = len == BLX__WAL_BLOCK && blx__wal_header_get(wal->writer.mem.data,
							      &header, &chain) != BLX_ECORRUPT;
	}
	return rv;
}

/* Fails if there is a log already. Removes the segments of a log that was never finished. */
static int clear_unfinished(struct blx__wal *wal, const struct names *names, blx_error *error)
{
	size_t i;

	for (i = 0; i < names->count; i++) {
		char name[BLX__WAL_NAME_SIZE];
		bool begun = false;
		int rv = is_begun(wal, names->seqs[i], &begun, error);

		if (rv == 0 && begun) {
			rv = blx__error_set(error, BLX_EINUSE,
				"make the log %s: there is one already; use another "
				"directory",
				wal->dir);
		}
		if (rv == 0) {
			blx__wal_segment_name(names->seqs[i], name);
			rv = remove_name(wal, name, error);
		}
		if (rv != 0) {
			return rv;
		}
	}
	return 0;
}

/* Removes the files of a log that could not be made, so that the caller can try again. */
static void unmake(struct blx__wal *wal)
{
	char name[BLX__WAL_NAME_SIZE];
	uint64_t seq;

	PRE(wal->current <= 1); /* no log that was in use */

	blx__wal_segment_close(&wal->writer.current);
	blx__wal_segment_close(&wal->batch_next);
	blx__wal_keeper_finish(&wal->keeper);
	blx__wal_mark_finish(&wal->mark);
	for (seq = 1; seq <= 2; seq++) {
		blx__wal_segment_name(seq, name);
		(void)remove_name(wal, name, NULL); /* the file may not exist */
	}
	(void)remove_name(wal, BLX__WAL_MARK_NAME, NULL);
}

/* A mark that counts records proves that a log existed here, even if its segments are gone.
 * An unreadable mark was left by a log that was never finished. */
static int check_unmarked(struct blx__wal *wal, const struct names *names, blx_error *error)
{
	int rv = names->has_mark
			 ? blx__wal_mark_open(&wal->mark, wal->env->files, wal->dir, false, error)
			 : 0;

	if (rv == 0 && wal->mark.lsn > 0) {
		rv = blx__error_set(error, BLX_EINUSE,
			"make the log %s: a log of %llu records was here before; use another "
			"directory",
			wal->dir, (unsigned long long)wal->mark.lsn);
	}
	if (wal->mark.file != NULL) {
		wal->env->files->ops->close(wal->mark.file);
		wal->mark.file = NULL;
	}
	return rv == BLX_ECORRUPT ? 0 : rv;
}

/* Makes the mark before it begins the first segment, because a begun segment makes it a log. */
static int create(struct blx__wal *wal, const struct names *names, blx_error *error)
{
	int rv = check_unmarked(wal, names, error);

	if (rv == 0) {
		rv = clear_unfinished(wal, names, error);
	}
	if (rv != 0) {
		return rv;
	}
	wal->mark.generation = 0;
	rv = blx__wal_mark_open(&wal->mark, wal->env->files, wal->dir, true, error);
	wal->current = 0;
	wal->needed = 1;
	wal->oldest = 1;
	wal->keeper.oldest = 1;
	wal->extents.first = 1;
	wal->want = blx__wal_next_size(wal);
	if (rv == 0) {
		rv = write_sync(wal, NULL, error);
	}
	if (rv == 0 && wal->full) { /* a new log needs both of its two segments */
		blx__error_copy(error, &wal->full_error);
		rv = BLX_ENOSPC;
	}
	if (rv == 0) {
		wal->mark_lsn = wal->confirmed_lsn;
		rv = blx__wal_mark_write(&wal->mark, wal->mark_lsn, error);
	}
	if (rv != 0) {
		unmake(wal);
	}
	return rv;
}

/* ---- recovering a log ---------------------------------------------------- */

static int open_mark(struct blx__wal *wal, const struct names *names, blx_error *error)
{
	if (names->has_mark) {
		return blx__wal_mark_open(&wal->mark, wal->env->files, wal->dir, false, error);
	}
	if (names->count == 0) {
		return no_log(wal, error);
	}
	return blx__error_set(error, BLX_ECORRUPT,
		"open the log %s: " BLX__WAL_MARK_NAME
		" is missing, so a lost end would not show; " BLX__REMEDY_DAMAGE,
		wal->dir);
}

static int not_found(const struct blx__wal *wal, blx_error *error)
{
	if (wal->mark.lsn == 0) {
		return no_log(wal, error);
	}
	return blx__error_set(error, BLX_ECORRUPT,
		"open the log %s: its segments are missing, and the disk had confirmed %llu "
		"records; " BLX__REMEDY_DAMAGE,
		wal->dir, (unsigned long long)wal->mark.lsn);
}

static int take_next(struct blx__wal *wal, blx_error *error)
{
	int rv = blx__wal_segment_open(
		wal->env->files, wal->dir, wal->current + 1, &wal->keeper.next, error);

	wal->keeper.ready = rv == 0;
	wal->reserved = rv == 0 ? wal->keeper.next.size : 0;
	/* In a copy of the directory, zeros may have become holes. */
	return rv == 0 ? wal->env->files->ops->allocate(
				 wal->keeper.next.file, wal->keeper.next.size, error)
		       : rv;
}

/* Takes the sizes of the segments that were begun. */
static int take_sizes(struct blx__wal *wal, const struct blx__wal_recovery *recovery)
{
	uint64_t seq;
	int rv = 0;

	PRE(recovery->found);
	PRE(wal->extents.count == 0);

	wal->extents.first = recovery->seqs[0];
	for (seq = recovery->seqs[0]; rv == 0 && seq <= wal->current; seq++) {
		rv = blx__wal_extents_push(&wal->extents, recovery->sizes[seq - recovery->seqs[0]]);
	}
	wal->used = wal->writer.offset;
	wal->checkpoint = blx__wal_writer_need(&wal->writer, 0, true);
	return rv;
}

/* The commit indices of the mark hold only for the log as it was closed. Any later record may be
 * of a tool that has replaced a replica. */
static void take_commits(struct blx__wal *wal)
{
	for (unsigned i = 0; i < wal->writer.groups_max && i < BLX__GROUPS_MAX; i++) {
		if (wal->mark.lsn == wal->confirmed_lsn) {
			blx__wal_loaded_commit(&wal->loaded[i], wal->mark.commits[i].index,
				wal->mark.commits[i].term);
		}
	}
	memset(wal->mark.commits, 0, sizeof wal->mark.commits);
}

static int recover(struct blx__wal *wal, const struct names *names, blx_error *error)
{
	struct blx__wal_recovery recovery = {.writer = &wal->writer,
		.loaded = wal->loaded,
		.places = wal->places,
		.loaded_max = wal->loaded_max,
		.lazy_type = wal->lazy_type,
		.seqs = names->seqs,
		.sizes = names->sizes,
		.count = names->count};
	unsigned i;
	int rv = open_mark(wal, names, error);

	if (rv != 0) {
		return rv;
	}
	recovery.mark = wal->mark.lsn;
	rv = blx__wal_recover(&recovery, error);
	if (rv != 0 || !recovery.found) {
		return rv != 0 ? rv : not_found(wal, error);
	}
	for (i = 0; i < wal->writer.groups_max; i++) {
		wal->tails[i] = wal->writer.groups[i].next;
		blx__wal_places_limit(&wal->places[i], wal->writer.groups[i].first, wal->tails[i]);
	}
	wal->confirmed_lsn = wal->writer.lsn - 1;
	wal->mark_lsn = wal->mark.lsn;
	take_commits(wal);
	wal->current = wal->writer.current.seq;
	wal->needed = blx__wal_writer_needed(&wal->writer);
	wal->oldest = names->seqs[0];
	wal->keeper.oldest = names->seqs[0];
	if (take_sizes(wal, &recovery) != 0) {
		return no_memory(wal->dir, error);
	}
	rv = recovery.has_next ? take_next(wal, error) : 0;
	if (rv == 0) {
		blx__wal_space_count(wal);
		wal->want = blx__wal_next_size(wal);
		rv = keep_settle(wal, error);
	}
	return rv;
}

/* ---- life ---------------------------------------------------------------- */

static int prepare(struct blx__wal *wal, const struct blx__wal_opts *opts)
{
	size_t size = blx__wal_round(opts->segment_size);
	unsigned i;

	wal->env = opts->env;
	wal->on_fatal = opts->on_fatal;
	wal->on_space = opts->on_space;
	wal->data = opts->data;
	wal->limit = opts->limit;
	blx_error_init(&wal->fatal);
	blx_error_init(&wal->full_error);
	blx__list_init(&wal->pending);
	blx__list_init(&wal->refused);
	blx__wal_posts_init(wal);
	blx__wal_batch_init(&wal->batch);
	blx__timer_init(&wal->mark_timer, NULL, wal);
	blx__timer_init(&wal->space_timer, NULL, wal);
	wal->dir = blx__strdup(opts->dir);
	wal->tails = blx__calloc(opts->groups_max, sizeof *wal->tails);
	wal->loaded = blx__calloc(opts->groups_max, sizeof *wal->loaded);
	wal->places = blx__calloc(opts->groups_max, sizeof *wal->places);
	wal->loaded_max = opts->loaded_max;
	wal->lazy_type = opts->lazy_type;
	wal->writer = (struct blx__wal_writer){.env = opts->env,
		.dir = wal->dir,
		.member_id = opts->member_id,
		.groups = blx__calloc(opts->groups_max, sizeof *wal->writer.groups),
		.groups_max = opts->groups_max,
		.groups_used = 1,
		.lsn = 1};
	memcpy(wal->writer.cluster_id, opts->cluster_id, sizeof wal->writer.cluster_id);
	memcpy(wal->mark.cluster_id, opts->cluster_id, sizeof wal->mark.cluster_id);
	wal->mark.member_id = opts->member_id;
	wal->segment_max = size > SEGMENT_SIZE_MIN ? size : SEGMENT_SIZE_MIN;
	wal->keeper = (struct blx__wal_keeper){.files = opts->env->files,
		.dir = wal->dir,
		.segment_size = wal->segment_max < BLX__WAL_FIRST_SIZE ? wal->segment_max
								       : BLX__WAL_FIRST_SIZE};
	wal->want = wal->keeper.segment_size;
	if (wal->dir == NULL || wal->tails == NULL || wal->loaded == NULL || wal->places == NULL ||
		wal->writer.groups == NULL) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < opts->groups_max; i++) {
		blx__wal_group_init(&wal->writer.groups[i]);
		blx__wal_loaded_restart(&wal->loaded[i], 1);
		wal->tails[i] = 1;
	}
	return 0;
}

void blx__wal_destroy(struct blx__wal *wal)
{
	unsigned i;

	for (i = 0; wal->loaded != NULL && i < wal->writer.groups_max; i++) {
		blx__wal_loaded_finish(&wal->loaded[i]);
	}
	for (i = 0; wal->places != NULL && i < wal->writer.groups_max; i++) {
		blx__wal_places_finish(&wal->places[i]);
	}
	blx__free(wal->loaded);
	blx__free(wal->places);
	blx__free(wal->tails);
	blx__wal_extents_finish(&wal->extents);
	blx__wal_writer_finish(&wal->writer);
	blx__wal_segment_close(&wal->batch_next);
	blx__wal_keeper_finish(&wal->keeper);
	blx__wal_mark_finish(&wal->mark);
	blx__free(wal->dir);
	blx__free(wal);
}

static int open_dir(struct blx__wal *wal, bool creates, blx_error *error)
{
	struct names names = {0};
	int rv = 0;

	if (creates) {
		rv = wal->env->files->ops->make_dir(wal->env->files, wal->dir, error);
	}
	if (rv == 0) {
		rv = list_names(wal, &names, error);
	}
	if (rv == 0 && names.has_tmp) {
		rv = remove_name(wal, BLX__WAL_TMP_NAME, error);
	}
	if (rv == 0) {
		names.sizes = blx__calloc(names.count + 1, sizeof *names.sizes);
		rv = names.sizes == NULL ? no_memory(wal->dir, error) : 0;
	}
	if (rv == 0) {
		(void)wal->env->files->ops->free_space(
			wal->env->files, wal->dir, &wal->free_bytes, NULL);
		rv = creates ? create(wal, &names, error) : recover(wal, &names, error);
	}
	blx__free(names.sizes);
	blx__free(names.seqs);
	return rv;
}

int blx__wal_open(const struct blx__wal_opts *opts, struct blx__wal **ret_wal, blx_error *error)
{
	struct blx__wal *wal = blx__calloc(1, sizeof *wal);
	int rv;

	PRE(opts->groups_max > 0 && opts->groups_max <= UINT16_MAX);

	if (wal == NULL || prepare(wal, opts) != 0) {
		rv = no_memory(opts->dir, error);
	} else {
		rv = open_dir(wal, opts->create, error);
	}
	if (rv != 0) {
		if (wal != NULL) {
			blx__wal_destroy(wal);
		}
		return rv;
	}
	POST(wal->oldest <= wal->needed);
	POST(wal->needed <= wal->current);
	POST(wal->confirmed_lsn == wal->writer.lsn - 1);
	blx__log(BLX__LOG_INFO, "wal", "%s: open at record %llu in segment %llu", wal->dir,
		(unsigned long long)wal->writer.lsn, (unsigned long long)wal->current);
	*ret_wal = wal;
	return 0;
}

void blx__wal_close_sync(struct blx__wal *wal)
{
	if (wal == NULL) {
		return;
	}
	PRE(!wal->batch_job.busy && !wal->keep_job.busy && !wal->mark_job.busy);
	PRE(blx__list_empty(&wal->pending) && blx__list_empty(&wal->refused));

	if (wal->mark_armed) {
		blx__timer_stop(wal->env, &wal->mark_timer);
	}
	if (wal->space_armed) {
		blx__timer_stop(wal->env, &wal->space_timer);
	}
	if (!wal->dead && wal->mark.lsn != wal->confirmed_lsn) {
		(void)blx__wal_mark_write(&wal->mark, wal->confirmed_lsn, NULL); /* may lag */
	}
	blx__wal_destroy(wal);
}
