/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/keeper.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/time.h"
#include "store/record/cluster/lease_record.h"
#include "store/machine/region/region.h"
#include "cluster/group/checkpoints.h"
#include "cluster/group/group.h"
#include "cluster/group/io/disk.h"
#include "cluster/group/leader_time.h"
#include "cluster/group/own_write.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* With more changes than this, leases are noted before the next tick. */
#define FOLLOW_AT 256

/* The most leases that get a checkpoint in one turn of the loop. */
#define RECORDS_MAX 4096

/* The key of a checkpoint: the lease's id, and the revision of its value. */
#define KEY_SIZE 40

static void on_ended_all(struct blx__post *post);
static void on_forget(uint64_t id, uint64_t revision, void *data);

void blx__keeper_init(
	struct blx__keeper *keeper, struct blx__group *group, struct blx__watches *watches)
{
	*keeper = (struct blx__keeper){.group = group,
		.watches = watches,
		.leases = {.hash_key = blx__group_env(group)->hash_key,
			.forget = on_forget,
			.data = keeper},
		.checkpoints_v6 = {.group = group, .leases = &keeper->leases}};
	blx__post_init(&keeper->post, on_ended_all, keeper);
}

void blx__keeper_finish(struct blx__keeper *keeper)
{
	PRE(keeper->ending == 0);

	blx__leases_finish(&keeper->leases);
}

/* ---- checkpoints ----------------------------------------------------------------- */

static const char *key_of(uint64_t id, uint64_t revision, char ret_key[KEY_SIZE])
{
	(void)snprintf(ret_key, KEY_SIZE, "%016" PRIx64 " %" PRIu64, id, revision);
	return ret_key;
}

static void on_forget(uint64_t id, uint64_t revision, void *data)
{
	struct blx__keeper *keeper = data;
	char key[KEY_SIZE];

	blx__checkpoints_end(keeper->group, BLX__CHECKPOINT_LEASE, key_of(id, revision, key));
}

static bool resume_one(const char *key, struct blx__checkpoint *checkpoint, void *data)
{
	struct blx__keeper *keeper = data;
	char *rest;
	struct blx__lease_wait wait = {.id = strtoull(key, &rest, 16)};

	wait.revision = strtoull(rest, NULL, 10);
	if (keeper->ticked_ns > checkpoint->since_ns) {
		wait.spent_ns = keeper->ticked_ns - checkpoint->since_ns;
	}
	if (!blx__leases_resume(&keeper->leases, &wait)) {
		return false;
	}
	checkpoint->length_ns = wait.length_ns;
	return true;
}

/* If the previous leader had too little time to find a lease overdue, this one may have too. It
 * then writes the checkpoint early, at the price of a write for the next renewal. That is too much
 * if the first commit of the term was slow. */
static void resume(struct blx__keeper *keeper)
{
	struct blx__group *group = keeper->group;
	uint64_t loads = blx__checkpoints_loads(group);

	if (loads == keeper->loads || loads == 0) {
		return;
	}
	keeper->loads = loads;
	blx__checkpoints_retain(group, BLX__CHECKPOINT_LEASE, resume_one, keeper);
	if (keeper->leases.clock_ns < blx__group_timeout_ns(group)) {
		blx__leases_hasten(&keeper->leases, blx__leader_time_prior_term_ns(group));
	}
}

/* The holder of a short lease may be late only because of a slow disk, and would lose the lease
 * while it waits for that disk again. */
static void record_overdue(struct blx__keeper *keeper)
{
	struct blx__lease_wait wait;
	char key[KEY_SIZE];

	for (unsigned i = 0; i < RECORDS_MAX && keeper->loads != 0 &&
			     blx__leases_overdue(&keeper->leases, &wait);
		i++) {
		if (!wait.is_long && !blx__checkpoints_are_cheap(
					     keeper->group, wait.length_ns - wait.spent_ns)) {
			blx__leases_postpone(
				&keeper->leases, wait.id, blx__group_timeout_ns(keeper->group) / 4);
			continue;
		}
		blx__checkpoints_record(keeper->group, BLX__CHECKPOINT_LEASE,
			key_of(wait.id, wait.revision, key),
			(struct blx__checkpoint){.since_ns = keeper->ticked_ns - wait.spent_ns,
				.length_ns = wait.length_ns});
	}
}

/* Returns whether no later leader can continue the wait for the lease. */
static bool clear(struct blx__keeper *keeper, uint64_t id)
{
	char key[KEY_SIZE];

	return blx__checkpoints_v6_clear(&keeper->checkpoints_v6, id) &&
	       (blx__checkpoints_are_none(keeper->group) ||
		       blx__checkpoints_clear(keeper->group, BLX__CHECKPOINT_LEASE,
			       key_of(id, blx__leases_revision(&keeper->leases, id), key)));
}

/* ---- following the leases -------------------------------------------------------- */

static int begin(struct blx__keeper *keeper)
{
	struct blx__image *image = blx__machine_pin(blx__group_machine(keeper->group));
	int rv = BLX_ENOMEM;

	keeper->leases.era = blx__checkpoints_era(keeper->group);
	keeper->loads = 0;
	if (image != NULL) {
		rv = blx__leases_begin(
			&keeper->leases, blx__image_tree(image), blx__image_meta(image)->revision);
		blx__image_unref(image);
	}
	blx__checkpoints_v6_on_reload(&keeper->checkpoints_v6);
	return rv;
}

/* A time to live may be as short as a few ticks, so even a short delay of the loop must not use it
 * up while the renewal waits in a socket. */
static void advance(struct blx__keeper *keeper)
{
	uint64_t now_ns = blx__leader_time_ns(keeper->group);
	uint64_t step_ns = now_ns - keeper->ticked_ns;
	uint64_t step_max_ns =
		2 * (uint64_t)blx__group_info(keeper->group)->opts.heartbeat_ms * BLX__NS_PER_MS;

	blx__leases_pass(&keeper->leases, step_ns < step_max_ns ? step_ns : step_max_ns);
	keeper->ticked_ns = now_ns;
}

/* Brings the leases up to date with the applied changes and the time. Returns false if this
 * member does not lead a primary, or is not ready yet. */
static bool follow(struct blx__keeper *keeper)
{
	struct blx__group *group = keeper->group;
	bool is_same_leadership;
	int rv = 0;

	if (!blx__group_is_leader(group) || !blx__machine_is_primary(blx__group_machine(group))) {
		if (keeper->term != 0) {
			blx__leases_finish(&keeper->leases);
			keeper->term = 0;
		}
		return false;
	}
	is_same_leadership = keeper->term == blx__group_term(group) &&
			     keeper->leases.era == blx__checkpoints_era(group);
	keeper->leases.patience_ns =
		BLX__CHECKPOINTS_PATIENCE_TIMEOUTS * blx__group_timeout_ns(group);
	if (is_same_leadership) {
		advance(keeper);
		rv = blx__leases_follow(&keeper->leases, keeper->watches->history);
	}
	if (!is_same_leadership || rv != 0) {
		rv = begin(keeper);
		keeper->term = rv == 0 ? blx__group_term(group) : 0;
		keeper->ticked_ns = blx__leader_time_ns(group);
	}
	if (rv == 0) {
		resume(keeper);
	}
	return rv == 0;
}

/* ---- revoking expired leases ----------------------------------------------------- */

static void on_ended(int code, void *data, uint64_t id)
{
	struct blx__keeper *keeper = data;

	INVARIANT(keeper->ending > 0);
	keeper->ending--;
	if (code == 0) {
		keeper->ended++;
		blx__log(BLX__LOG_INFO, "lease", "%s: lease %016" PRIx64 " has ended",
			blx__group_own_name(keeper->group), id);
		if (keeper->ending == 0) {
			blx__env_post(blx__group_env(keeper->group), &keeper->post);
		}
	} else {
		blx__leases_again(&keeper->leases, id);
	}
}

/* Revokes the lease if it is unchanged. */
static void end_one(struct blx__keeper *keeper, const struct blx__lease_due *due)
{
	struct blx__own_write_opts opts = {
		.here_only = true, .cb = on_ended, .data = keeper, .number = due->id};
	uint8_t key[BLX__LEASE_KEY_LEN];
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = key,
		.key_len = sizeof key,
		.revision = due->revision};
	struct blx__txn txn;
	int rv;

	PRE(due->revision != 0); /* which would mean: if there is no such lease */
	PRE(keeper->ending < BLX__KEEPER_ENDING_MAX);

	blx__lease_key(due->id, key);
	blx__txn_init(&txn);
	rv = blx__txn_add(&txn, &line);
	line.kind = BLX__TXN_DELETE;
	if (rv == 0) {
		rv = blx__txn_add(&txn, &line);
	}
	if (rv == 0) {
		rv = blx__own_write(keeper->group, &txn, &opts);
	}
	if (rv == 0) {
		keeper->ending++;
	} else {
		blx__leases_again(&keeper->leases, due->id);
	}
	blx__txn_finish(&txn);
}

/* get: blx__leases_due() or blx__leases_more() */
static void end_some(struct blx__keeper *keeper,
	size_t (*get)(struct blx__leases *leases, struct blx__lease_due *ret_due, size_t max))
{
	struct blx__lease_due due[BLX__KEEPER_ENDING_MAX];
	const char *before;
	size_t count;
	size_t i;

	if (blx__group_info(keeper->group)->stopping || !follow(keeper) ||
		!blx__group_has_contact(keeper->group)) {
		return;
	}
	INVARIANT(keeper->ending <= BLX__KEEPER_ENDING_MAX);
	before = blx__env_does(blx__group_env(keeper->group), "lease");
	count = get(&keeper->leases, due, BLX__KEEPER_ENDING_MAX - keeper->ending);
	for (i = 0; i < count; i++) {
		end_one(keeper, &due[i]);
	}
	record_overdue(keeper);
	blx__checkpoints_v6_tick(&keeper->checkpoints_v6);
	(void)blx__env_does(blx__group_env(keeper->group), before);
}

/* Thousands of leases may expire together, and the next tick is far away. */
static void on_ended_all(struct blx__post *post)
{
	end_some(post->data, blx__leases_more);
}

void blx__keeper_poll(struct blx__keeper *keeper)
{
	if (keeper->term != 0 &&
		blx__history_last(keeper->watches->history) - keeper->leases.seen >= FOLLOW_AT) {
		(void)follow(keeper);
	}
}

void blx__keeper_tick(struct blx__keeper *keeper)
{
	end_some(keeper, blx__leases_due);
}

/* ---- renewals -------------------------------------------------------------------- */

static bool id_of(const struct blx__request *request, uint64_t *ret_id)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);

	*ret_id = blx__get_u64(&reader);
	return blx__reader_done(&reader);
}

void blx__keeper_hear(struct blx__keeper *keeper, struct blx__request *request)
{
	uint64_t id;

	if (!id_of(request, &id)) {
		blx__request_fail(request, BLX_EPROTO, "renew a lease: the request is malformed");
		return;
	}
	if (follow(keeper)) {
		(void)blx__leases_keep(&keeper->leases, id);
	}
	blx__group_read(keeper->group, request);
}

void blx__keeper_answer(struct blx__keeper *keeper, struct blx__request *request)
{
	struct blx__response response = {
		.revision = blx__machine_revision(blx__group_machine(keeper->group))};
	char full[256];
	uint64_t id;

	if (!blx__machine_is_primary(blx__group_machine(keeper->group))) {
		blx__request_fail(request, BLX_EREADONLY,
			"renew a lease: this cluster is not the primary; renew it there");
	} else if (!blx__group_is_leader(keeper->group)) {
		blx__request_fail(request, BLX_ENOTLEADER,
			"renew a lease: %s is no longer the leader",
			blx__group_own_name(keeper->group));
	} else if (!id_of(request, &id) || !follow(keeper)) {
		blx__request_fail(request, BLX_ENOMEM, "renew a lease: out of memory");
	} else if (!blx__leases_keep(&keeper->leases, id)) {
		blx__request_fail(request, BLX_ENOENT, "lease %016" PRIx64 " has ended", id);
	} else if (clear(keeper, id)) {
		keeper->kept++;
		blx__request_finish(request, &response);
	} else if (blx__disk_majority_is_full(keeper->group, full, sizeof full)) {
		blx__request_fail(request, BLX_ENOSPC,
			"renew lease %016" PRIx64 ": its checkpoint must be removed, but the disks "
			"of %s are full; delete keys, or free some space there",
			id, full);
	} else {
		blx__group_defer(keeper->group, request);
	}
}
