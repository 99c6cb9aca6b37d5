/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/life.h"

#include "cluster/raft/raft.h"
#include "cluster/shard/beat.h"
#include "cluster/shard/calm.h"
#include "cluster/shard/run.h"
#include "cluster/snapshot/dir.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/remedy.h"

#include <stddef.h>
#include <string.h>

/* After a replica could not be opened, in election timeouts. */
#define RETRY_TIMEOUTS 5

/* The term of a group's first entry. */
#define FIRST_TERM 1

/* ---- creating --------------------------------------------------------------------- */

static void publish(struct blx__shards *shards, unsigned number, struct blx__replica *replica)
{
	blx__rwlock_write_begin(&shards->lock);
	shards->replicas[number] = replica;
	blx__rwlock_write_end(&shards->lock);
	atomic_store(&shards->is_on, true);
}

static void replica_free(struct blx__replica *replica)
{
	publish(replica->shards, replica->number, NULL);
	blx__catalog_remove(&replica->shards->catalog, replica->number);
	blx__replica_finish(replica);
	blx__group_destroy(replica->group);
	blx__free(replica);
}

/* Returns NULL if out of memory. */
static struct blx__replica *replica_create(struct blx__shards *shards, unsigned number)
{
	struct blx__replica *replica = blx__calloc(1, sizeof *replica);
	struct blx__group *system = shards->system;
	const struct blx__desk *desk = &shards->replicas[BLX__SYSTEM_GROUP]->desk;
	struct blx__group *group = NULL;

	if (replica != NULL) {
		group = blx__group_create_shard(system, number, &replica->desk, &replica->stored,
			shards->remains[number].floor, replica);
	}
	if (group == NULL) {
		blx__free(replica);
		return NULL;
	}
	blx__desk_init(&replica->desk, desk->ops, blx__group_env(system), desk->name);
	blx__replica_init(replica, shards, group);
	replica->load_ns = blx__group_now_ns(system);
	publish(shards, number, replica);
	if (blx__replica_begin_machine(replica) != 0) {
		replica_free(replica);
		return NULL;
	}
	return replica;
}

static int replica_start(struct blx__replica *replica, blx_error *error)
{
	struct blx__group *group = replica->group;
	int rv = blx__group_open(group, error);

	replica->phase = BLX__REPLICA_RUNNING;
	rv = rv != 0 ? rv : blx__group_begin(group, error);
	if (rv == 0) {
		blx__replica_poll(replica);
		blx__beat_soon(replica->shards);
	}
	return rv;
}

/* ---- the directory ---------------------------------------------------------------- */

struct emptying {
	const struct blx__files *files;
	const char *dir;
};

/* A file that stays does no harm: a snapshot counts only by its record in the log. */
static void remove_file(const char *name, void *data)
{
	const struct emptying *emptying = data;
	BLX__CLEANUP_FREE char *path = blx__strjoin(emptying->dir, "/", name);

	if (path != NULL) {
		(void)emptying->files->ops->remove(emptying->files, path, NULL);
	}
}

static void empty_run(struct blx__work *work)
{
	const struct blx__group *group = ((struct blx__replica *)work->data)->group;
	BLX__CLEANUP_FREE char *dir = blx__group_snapshots(group);
	struct emptying emptying = {.files = blx__group_env(group)->files, .dir = dir};

	if (dir != NULL) {
		(void)emptying.files->ops->list(emptying.files, dir, remove_file, &emptying, NULL);
	}
}

static int make_dirs(const struct blx__group *group, blx_error *error)
{
	const struct blx__files *files = blx__group_env(group)->files;
	BLX__CLEANUP_FREE char *above =
		blx__strjoin(blx__group_info(group)->data_dir, "/", BLX__SNAPSHOT_GROUPS_DIR);
	BLX__CLEANUP_FREE char *dir = blx__group_snapshots(group);
	int rv;

	if (above == NULL || dir == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	rv = files->ops->make_dir(files, above, error);
	rv = rv != 0 ? rv : files->ops->make_dir(files, dir, error);
	rv = rv != 0 ? rv : files->ops->sync_dir(files, above, error);
	rv = rv != 0 ? rv : files->ops->sync_dir(files, blx__group_info(group)->data_dir, error);
	return rv != 0 ? rv : blx__snapshot_dir_clean(files, dir, error);
}

static void make_run(struct blx__work *work)
{
	struct blx__replica *replica = work->data;

	if (make_dirs(replica->group, &replica->error) == 0) {
		empty_run(work);
	}
}

static void submit(struct blx__replica *replica, void (*run)(struct blx__work *work),
	void (*done)(struct blx__work *work))
{
	replica->is_busy = true;
	replica->work = (struct blx__work){.run = run, .done = done, .data = replica};
	blx__list_init(&replica->work.link);
	blx__env_submit(blx__group_env(replica->group), BLX__QUEUE_WORK, &replica->work);
}

/* ---- a new replica ---------------------------------------------------------------- */

static bool may_go_on(const struct blx__replica *replica)
{
	return !blx__group_is_ending(replica->shards->system);
}

static void start_or_fail(struct blx__replica *replica)
{
	replica->is_busy = false;
	if (may_go_on(replica) && replica_start(replica, &replica->error) != 0) {
		blx__group_fail(replica->group, &replica->error);
	}
}

/* The log reports its failure to the member itself. */
static void on_term_written(struct blx__wal_req *req, int status)
{
	(void)req;
	(void)status;
}

static void on_founded(struct blx__wal_req *req, int status)
{
	struct blx__replica *replica = req->data;

	replica->is_busy = false;
	if (status == 0) {
		start_or_fail(replica);
	}
}

/* Gives the replica the first entry of the group: the configuration of its founders. BLX_ENOMEM. */
static int first_entry(struct blx__replica *replica, const struct blx__replicas *founders)
{
	BLX__CLEANUP_FREE struct blx__members *members = blx__calloc(1, sizeof *members);
	struct blx__wal_entry *entry = blx__calloc(1, sizeof *entry);
	void *data = NULL;

	while (members != NULL && members->count < founders->count) {
		members->list[members->count] = blx__tend_member(founders->ids[members->count]);
		members->count++;
	}
	if (members == NULL || entry == NULL ||
		blx__members_encode(members, &data, &entry->len) != 0) {
		blx__free(entry);
		return BLX_ENOMEM;
	}
	entry->index = 1;
	entry->term = FIRST_TERM;
	entry->type = BLX__RAFT_ENTRY_CHANGE;
	entry->data = data;
	replica->stored.entries = entry;
	replica->stored.count = 1;
	return 0;
}

/* The term goes first, so that the log never has an entry of a later term than its own. */
static void found(struct blx__replica *replica)
{
	struct blx__wal_state *stored = &replica->stored;
	struct blx__group *group = replica->group;

	stored->term = stored->term > FIRST_TERM ? stored->term : FIRST_TERM;
	replica->reqs[0] = (struct blx__wal_req){.cb = on_term_written};
	replica->reqs[1] = (struct blx__wal_req){.cb = on_founded, .data = replica};
	blx__wal_set_hard_state(blx__group_info(group)->wal, &replica->reqs[0], replica->number,
		stored->term, stored->vote);
	blx__wal_append(blx__group_info(group)->wal, &replica->reqs[1], replica->number,
		stored->entries, 1);
}

static void on_made(struct blx__work *work)
{
	struct blx__replica *replica = work->data;
	struct blx__shards *shards = replica->shards;
	struct blx__group *group = replica->group;

	if (replica->error.code != 0) {
		blx__log(BLX__LOG_WARN, "group",
			"%s: cannot open a replica of group %u, and tries again: %s",
			blx__group_own_name(group), replica->number, replica->error.message);
		shards->remains[replica->number].retry_ns =
			blx__group_now_ns(group) + RETRY_TIMEOUTS * blx__shards_timeout_ns(shards);
		replica_free(replica);
	} else if (replica->stored.count > 0 && may_go_on(replica)) {
		found(replica);
	} else {
		start_or_fail(replica);
	}
}

static void open_new(struct blx__shards *shards, unsigned number)
{
	const struct blx__map_group *planned = &shards->map->groups[number];
	const struct blx__remains *remains = &shards->remains[number];
	struct blx__replica *replica = replica_create(shards, number);

	if (replica == NULL) {
		return;
	}
	replica->stored = (struct blx__wal_state){
		.term = remains->term, .vote = remains->vote, .first_index = 1};
	blx_error_init(&replica->error);
	if (!planned->is_founded && remains->floor.index == 0 &&
		first_entry(replica, &planned->wanted) != 0) {
		replica_free(replica);
		return;
	}
	submit(replica, make_run, on_made);
}

/* ---- dropping --------------------------------------------------------------------- */

static void on_emptied(struct blx__work *work)
{
	struct blx__replica *replica = work->data;

	replica->is_busy = false;
}

static void on_wiped(struct blx__wal_req *req, int status)
{
	struct blx__replica *replica = req->data;

	replica->is_busy = false;
	if (status == 0) {
		submit(replica, empty_run, on_emptied);
	}
}

/* A snapshot at index 0 empties the group's log, and has only the floor. Without memory for that,
 * the next tick tries again. */
static void wipe(struct blx__replica *replica)
{
	struct blx__io_snapshot_meta meta = {
		.floor = replica->shards->remains[replica->number].floor};
	struct blx__buf bytes;

	blx__buf_init(&bytes);
	blx__io_snapshot_meta_put(&bytes, &meta);
	if (blx__buf_ok(&bytes)) {
		replica->phase = BLX__REPLICA_WIPING;
		replica->is_busy = true;
		replica->reqs[0] = (struct blx__wal_req){.cb = on_wiped, .data = replica};
		blx__wal_snapshot(blx__group_info(replica->group)->wal, &replica->reqs[0],
			replica->number,
			&(struct blx__wal_snapshot){
				.meta = bytes.data, .meta_len = bytes.len, .keep_from = 1});
	}
	blx__buf_finish(&bytes);
}

static void on_raft_closed(void *data)
{
	struct blx__replica *replica = data;

	replica->is_busy = false;
}

static void note_remains(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;
	struct blx__remains *remains = &replica->shards->remains[replica->number];
	struct blx__io_floor last = blx__group_last_entry(group);

	blx__group_hard_state(group, &remains->term, &remains->vote);
	if (last.index != 0 && !blx__group_is_below_floor(group)) {
		remains->floor = last;
	}
}

/* Takes the next step of a replica that does not run. */
static void go_on(struct blx__replica *replica)
{
	struct blx__group *group = replica->group;

	if (replica->is_busy) {
		return;
	}
	if (replica->phase == BLX__REPLICA_DRAINING && blx__replica_is_idle(replica)) {
		if (replica->is_dropped) {
			note_remains(replica);
		}
		replica->phase = BLX__REPLICA_CLOSING;
		replica->is_busy = true;
		blx__group_close(group, on_raft_closed, replica);
	} else if (replica->phase == BLX__REPLICA_CLOSING && replica->is_dropped &&
		   may_go_on(replica)) {
		wipe(replica);
	} else if (replica->phase == BLX__REPLICA_WIPING &&
		   blx__group_pending(group, BLX__GROUP_WORK_CALLS) == 0) {
		replica_free(replica);
	} else if (replica->phase != BLX__REPLICA_DRAINING && !may_go_on(replica)) {
		replica->phase = BLX__REPLICA_CLOSED;
	}
}

static void drain(struct blx__replica *replica, int code, const char *text)
{
	struct blx__group *group = replica->group;
	struct blx__group_report *report = &replica->shards->reports[replica->number];

	PRE(replica->phase == BLX__REPLICA_RUNNING);

	blx__group_refuse_all(group);
	replica->phase = blx__group_was_opened(group) ? BLX__REPLICA_DRAINING : BLX__REPLICA_CLOSED;
	if (report->leader == blx__group_own_id(group)) {
		report->leader = 0;
	}
	if (blx__group_was_opened(group)) {
		blx__replica_fail_requests(replica, code, text);
		blx__replica_stop(replica);
		blx__group_cancel_snapshot(group);
	}
}

/* Returns whether the group has done without this replica for a while. A removed replica may stand
 * for election for ever, so its own term says nothing. */
static bool is_unwanted(const struct blx__replica *replica)
{
	const struct blx__shards *shards = replica->shards;
	const struct blx__group *group = replica->group;
	const struct blx__group_report *report = &shards->reports[replica->number];
	uint64_t own = blx__group_own_id(group);

	return blx__shards_map_is_current(shards) &&
	       blx__shard_map_has(shards->map, replica->number) &&
	       !blx__replicas_have(&shards->map->groups[replica->number].wanted, own) &&
	       !blx__shards_is_listener(shards, own, replica->number) && report->leader != 0 &&
	       report->is_settled && !blx__group_report_has(report, own) &&
	       report->term >= blx__group_last_entry(group).term &&
	       blx__group_silence_ns(group, blx__group_now_ns(group)) >
		       blx__shards_timeout_ns(shards);
}

static bool is_wanted(const struct blx__shards *shards, unsigned number)
{
	uint64_t own = blx__group_own_id(shards->system);

	return blx__shards_map_is_current(shards) && !blx__group_info(shards->system)->stopping &&
	       !blx__group_info(shards->system)->removed &&
	       (blx__replicas_have(&shards->map->groups[number].wanted, own) ||
		       blx__shards_is_listener(shards, own, number) ||
		       shards->remains[number].is_called) &&
	       blx__group_now_ns(shards->system) >= shards->remains[number].retry_ns;
}

/* A founder that was down may still be a voter when the map no longer wants it. If another voter is
 * then lost, only its vote can give the group a leader. */
void blx__life_called(struct blx__shards *shards, uint64_t number)
{
	if (shards->map != NULL && number < BLX__GROUPS_MAX &&
		shards->map->groups[number].is_founded &&
		blx__shard_map_has(shards->map, (unsigned)number) &&
		shards->reports[number].leader == 0) {
		shards->remains[number].is_called = true;
		blx__calm_end(shards);
	}
}

void blx__life_follow(struct blx__shards *shards)
{
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica = shards->replicas[i];

		if (replica == NULL && is_wanted(shards, i)) {
			shards->remains[i].is_called = false;
			open_new(shards, i);
		} else if (replica != NULL && replica->phase != BLX__REPLICA_RUNNING) {
			go_on(replica);
		} else if (replica != NULL && is_unwanted(replica)) {
			blx__log(BLX__LOG_INFO, "group", "%s: drops its replica of group %u",
				blx__group_own_name(shards->system), i);
			replica->is_dropped = true;
			drain(replica, BLX__EMOVED, "the replica was dropped");
			blx__beat_soon(shards);
		}
	}
}

/* ---- the start of the member ------------------------------------------------------ */

static int remains_of(const struct blx__wal_state *state, struct blx__remains *ret_remains)
{
	struct blx__io_snapshot_meta meta = {.conf_index = 0};
	int rv = state->has_snapshot ? blx__io_snapshot_meta_get(state->snapshot_meta,
					       state->snapshot_meta_len, &meta)
				     : 0;

	*ret_remains = (struct blx__remains){
		.term = state->term, .vote = state->vote, .floor = meta.floor};
	return rv;
}

/* Takes over the state if the member has a replica. */
static int open_stored(
	struct blx__shards *shards, unsigned number, struct blx__wal_state *state, blx_error *error)
{
	struct blx__replica *replica;
	int code = remains_of(state, &shards->remains[number]);

	if (code == BLX_EVERSION) {
		return blx__io_snapshot_meta_newer(
			blx__group_info(shards->system)->data_dir, error);
	}
	if (code != 0) {
		return blx__error_set(error, BLX_ECORRUPT,
			"open %s: the log's record of the snapshot of group %u is "
			"malformed; " BLX__REMEDY_DAMAGE,
			blx__group_info(shards->system)->data_dir, number);
	}
	state->has_snapshot = state->has_snapshot && state->snapshot_index != 0;
	if (!state->has_snapshot && state->count == 0) {
		return 0;
	}
	replica = replica_create(shards, number);
	if (replica == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory",
			blx__group_info(shards->system)->data_dir);
	}
	replica->stored = *state;
	*state = (struct blx__wal_state){0};
	return make_dirs(replica->group, error);
}

int blx__life_open(struct blx__shards *shards, blx_error *error)
{
	unsigned i;
	int rv = 0;

	for (i = 1; rv == 0 && i < BLX__GROUPS_MAX; i++) {
		struct blx__wal_state state;

		if (blx__wal_state_take(blx__group_info(shards->system)->wal, i, &state) != 0) {
			return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory",
				blx__group_info(shards->system)->data_dir);
		}
		rv = open_stored(shards, i, &state, error);
		blx__wal_state_finish(&state);
	}
	return rv;
}

static bool is_below_floor(const struct blx__replica *replica)
{
	struct blx__io_floor floor = replica->shards->remains[replica->number].floor;
	const struct blx__wal_state *state = &replica->stored;
	const struct blx__wal_entry *last =
		state->count > 0 ? &state->entries[state->count - 1] : NULL;

	return last != NULL && last->index > state->snapshot_index
		       ? blx__io_floor_is_above(floor, last->term, last->index)
		       : blx__io_floor_is_above(floor, state->snapshot_term, state->snapshot_index);
}

int blx__life_begin(struct blx__shards *shards, blx_error *error)
{
	unsigned i;
	int rv = 0;

	for (i = 1; rv == 0 && i < BLX__GROUPS_MAX; i++) {
		struct blx__replica *replica = shards->replicas[i];

		/* libraft would let it lead at once, if it were the only voter of an old
		 * configuration. */
		if (replica != NULL && is_below_floor(replica)) {
			replica->is_dropped = true;
			replica->phase = BLX__REPLICA_CLOSING;
		} else if (replica != NULL) {
			rv = replica_start(replica, error);
		}
	}
	return rv;
}

/* ---- its end ---------------------------------------------------------------------- */

void blx__life_stop(struct blx__shards *shards)
{
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		if (blx__shards_replica(shards, i) != NULL) {
			drain(shards->replicas[i], BLX_ECANCELED, "the member is stopping");
		}
	}
}

bool blx__life_close(struct blx__shards *shards)
{
	bool is_closed = true;
	unsigned i;

	PRE(blx__group_info(shards->system)->closing);

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		if (shards->replicas[i] != NULL) {
			go_on(shards->replicas[i]);
		}
		is_closed = is_closed && (shards->replicas[i] == NULL ||
						 shards->replicas[i]->phase == BLX__REPLICA_CLOSED);
	}
	return is_closed;
}

void blx__life_free(struct blx__shards *shards)
{
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		if (shards->replicas[i] != NULL) {
			replica_free(shards->replicas[i]);
		}
	}
}
