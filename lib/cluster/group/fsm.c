/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The raft_fsm: applies entries to the machine, and turns the machine into images for
 * snapshots.
 *
 * This file also decides when a snapshot is due. It considers the space that the log takes on
 * disk (disk.h) and the number of entries, in proportion to the size of the state. The bytes
 * written for a put therefore do not grow with the store.
 */
#include "core/base/assert.h"
#include "cluster/group/impl.h"
#include "cluster/group/io/io_fetchers.h"
#include "cluster/group/version.h"
#include "cluster/group/release.h"
#include "store/machine/access/access_change.h"
#include "cluster/raft/shed.h"

#include <string.h>

/* By count alone, a large store would be written out again and again for few changes. The log
 * must therefore also hold at least 1/COUNT_STATE_PART of the size of the state. */
#define COUNT_STATE_PART 8

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	struct blx__group *group = data;

	group->counters.applied_commands++;
	if (position == 0) {
		blx__group_time_note(group, header);
	}
	if (reply->command != NULL && blx__trace_is_wanted(reply->command)) {
		blx__trace_apply(group, reply);
	}
	if (header->origin == group->info.identity->id &&
		header->incarnation == group->info.incarnation) {
		blx__proposals_on_reply(&group->proposals, header->token, position, reply);
	}
}

static uint64_t entries_since_snapshot(const struct blx__group *group)
{
	uint64_t applied = blx__raft_applied(group->info.raft);
	uint64_t snapshot = blx__raft_snapshot_index(group->info.raft);

	INVARIANT(snapshot <= applied); /* a snapshot holds only what was applied */

	return applied - snapshot;
}

static bool snapshot_is_due(struct blx__group *group)
{
	uint64_t bytes = blx__tree_bytes(blx__machine_inside(group->info.machine).tree);

	if (blx__disk_snapshot_waits(&group->disk)) {
		return false;
	}
	if (group->snapshot_wanted ||
		(blx__disk_snapshot_due(&group->disk, bytes) && !blx__fetchers_postpone(group))) {
		return true;
	}
	return entries_since_snapshot(group) >= group->info.opts.snapshot_entries &&
	       group->log_bytes >= bytes / COUNT_STATE_PART && !blx__fetchers_postpone(group);
}

/* libraft applies entries as soon as it knows that they are committed. The first one therefore
 * shows when that was. */
static int apply_measured(
	struct blx__group *group, uint64_t index, uint64_t term, const struct raft_buffer *buf)
{
	struct blx__measures *measures = &group->measures;
	uint64_t began_ns = blx__group_now_ns(group);
	uint64_t ended_ns;
	int rv;

	if (index > measures->commit_index) {
		measures->commit_index = blx__raft_committed(group->info.raft);
		measures->commit_ns = began_ns;
	}
	rv = blx__machine_apply(
		group->info.machine, index, term, buf->base, buf->len, on_reply, group);
	ended_ns = blx__group_now_ns(group);
	blx__histogram_add(&measures->applies, ended_ns - began_ns);
	blx__histogram_add(&measures->apply_delays, ended_ns - measures->commit_ns);
	return rv;
}

static int apply_command(
	struct blx__group *group, uint64_t index, const struct raft_buffer *buf, blx_error *error)
{
	uint64_t term = blx__guard_term_of(group->guard, index);
	const char *before = blx__env_does(group->info.env, "apply");
	int rv;

	INVARIANT(term != 0); /* the entry is still in the log */

	blx__group_trace(group, BLX__TRACE_COMMITTED, 0, index, index);
	rv = apply_measured(group, index, term, buf);
	(void)blx__env_does(group->info.env, before);
	if (rv != 0) {
		return blx__error_set(error, rv, "apply entry %llu: %s", (unsigned long long)index,
			rv == BLX_EVERSION
				? "it needs a newer version, so this member stops: upgrade it"
				: blx_strerror(rv));
	}
	group->log_bytes += buf->len;
	blx__compare_applied(group);
	return 0;
}

/* The entries that follow a rise of the cluster version have its rules. A member that lacks them
 * applies none, or its next snapshot could differ from those of the others. */
static int apply_entry(struct blx__group *group, uint64_t index, const struct raft_buffer *buf)
{
	struct raft_buffer command;
	blx_error error;

	blx_error_init(&error);
	if (blx__io_command(group->io, index, buf, &command, &error) == 0 &&
		blx__group_version_check(group, &error) == 0 &&
		apply_command(group, index, &command, &error) == 0) {
		return 0;
	}
	if (!group->info.raft_started) {
		blx__io_load_failed(
			group->io, &error); /* a sole voter applies its log as it starts */
	}
	blx__group_fail(group, &error);
	return RAFT_SHUTDOWN;
}

static int fsm_apply(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result)
{
	struct blx__group *group = fsm->data;
	uint64_t index = blx__raft_applied(group->info.raft) + 1;
	int rv;

	*result = NULL;
	blx__io_applies(group->io, buf);
	rv = index > group->replayed ? apply_entry(group, index, buf) : 0;
	if (rv == 0) {
		blx__raft_set_snapshot_due(group->info.raft, snapshot_is_due(group));
	}
	blx__prepare_memory(group);
	return rv;
}

static bool changes_access_after(struct blx__group *group, uint64_t applied)
{
	uint64_t index;

	for (index = applied + 1; index <= blx__raft_last(group->info.raft); index++) {
		const struct raft_entry *entry =
			blx__shed_entry(blx__raft_inner(group->info.raft), index);

		if (entry != NULL && entry->type == RAFT_COMMAND &&
			blx__entry_changes_access(entry->buf.base, entry->buf.len)) {
			return true;
		}
	}
	return false;
}

void blx__fsm_replay(struct blx__group *group)
{
	uint64_t last = blx__io_known_commit(group->io);
	uint64_t index;

	for (index = blx__raft_applied(group->info.raft) + 1; index <= last && !group->info.failed;
		index++) {
		const struct raft_entry *entry =
			blx__shed_entry(blx__raft_inner(group->info.raft), index);

		INVARIANT(entry != NULL); /* an entry tells only of itself and earlier ones */
		if (entry->type == RAFT_COMMAND) {
			(void)apply_entry(group, index, &entry->buf); /* a failure ends the group */
		}
	}
	group->info.lacks_access =
		group->info.system == NULL &&
		(blx__io_is_below_floor(group->io) || changes_access_after(group, index - 1));
	group->replayed = last;
	blx__guard_know_commit(group->guard, last);
	blx__io_replayed(group->io);
}

/* raft calls this after the apply that made a snapshot due, then passes the buffer to
 * snapshot_put. The buffer is a dummy; snapshot_put uses the image given to
 * blx__io_image_give(). */
static int fsm_snapshot(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
	struct blx__group *group = fsm->data;
	struct blx__image *image;

	if (blx__group_is_ending(group) || !blx__guard_snapshot_ok(group->guard) ||
		blx__raft_applied(group->info.raft) < group->replayed ||
		blx__io_is_naming(group->io, blx__group_inside(group).meta->index)) {
		return RAFT_BUSY;
	}
	image = blx__machine_pin(group->info.machine);
	if (image == NULL) {
		return RAFT_BUSY;
	}
	*bufs = raft_malloc(sizeof **bufs);
	if (*bufs != NULL) {
		(*bufs)[0].len = 8;
		(*bufs)[0].base = raft_calloc(1, 8);
	}
	if (*bufs == NULL || (*bufs)[0].base == NULL) {
		raft_free(*bufs);
		blx__image_unref(image);
		return RAFT_BUSY;
	}
	*n_bufs = 1;
	blx__raft_set_trailing(
		group->info.raft, blx__disk_trailing(&group->disk, entries_since_snapshot(group)));
	blx__raft_set_snapshot_due(group->info.raft, false);
	group->log_bytes = 0;
	group->snapshot_wanted = false;
	blx__disk_snapshot_begun(&group->disk);
	blx__io_image_give(group->io, image);
	return 0;
}

static int restore_image(struct blx__group *group, struct blx__image *image, blx_error *error)
{
	const char *before = blx__env_does(group->info.env, "install");
	struct blx__image *old = blx__machine_pin(group->info.machine);
	int rv = blx__machine_restore(group->info.machine, image);

	blx__image_unref(image);
	blx__release_image_later(group, old);
	(void)blx__env_does(group->info.env, before);
	return rv != 0 ? blx__error_set(error, rv, "restore: %s", blx_strerror(rv)) : 0;
}

static int fsm_restore(struct raft_fsm *fsm, struct raft_buffer *buf)
{
	struct blx__group *group = fsm->data;
	struct blx__image *image;
	blx_error error = BLX_ERROR_INIT;
	int rv = blx__io_image_take(group->io, buf, &image, &error);

	if (rv == 0) {
		rv = restore_image(group, image, &error);
	}
	if (rv != 0) {
		if (group->info.raft_started) {
			blx__group_fail(group, &error);
		}
		return RAFT_CORRUPT;
	}
	raft_free(buf->base);
	group->log_bytes = 0;
	blx__budget_on_pinned(group);
	blx__budget_on_recorded(group);
	blx__compare_applied(group);
	return 0;
}

void blx__fsm_init(struct blx__group *group, struct raft_fsm *ret_fsm)
{
	*ret_fsm = (struct raft_fsm){.version = 1,
		.data = group,
		.apply = fsm_apply,
		.snapshot = fsm_snapshot,
		.restore = fsm_restore};
}
