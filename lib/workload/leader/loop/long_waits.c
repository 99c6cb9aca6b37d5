/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/loop/long_waits.h"

#include "cluster/group/checkpoints.h"
#include "cluster/group/checkpoints_read.h"
#include "cluster/group/group.h"
#include "cluster/group/leader_time.h"
#include "cluster/group/silences.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/cluster/checkpoint_record.h"
#include "store/request/protocol.h"
#include "workload/leader/loop/hosts.h"
#include "workload/leader/decide/recovery.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A leader that lags in a shard group hands over well within this many election timeouts. */
#define CATCH_UP_TIMEOUTS 30

static int64_t patience_ns_of(const struct blx__long_waits *long_waits)
{
	return BLX__CHECKPOINTS_PATIENCE_TIMEOUTS *
	       (int64_t)blx__group_timeout_ns(long_waits->group);
}

/* ---- hosts ----------------------------------------------------------------------- */

/* Returns the longest silence that anything waits for. node NULL: after a recovery. */
static int64_t length_ns_of(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	int64_t stop_ms = BLX__STOP_TIMEOUT_MS;
	int64_t fence_ns;

	for (size_t i = 0; i < scene->services_count; i++) {
		const struct blx__scene_service *service = scene->services[i];

		if (!service->shared && service->stop_agreed > stop_ms &&
			(node == NULL || strcmp(service->seen_node, node->name) == 0)) {
			stop_ms = service->stop_agreed;
		}
	}
	fence_ns = blx__fence_ns(
		node != NULL ? node->lease_ms : BLX__LEASE_MAX_MS, stop_ms, scene->margin_ns);
	return fence_ns > scene->limits.failed_ns ? fence_ns : scene->limits.failed_ns;
}

static void record_silence(struct blx__long_waits *long_waits, const struct blx__scene_node *node)
{
	struct blx__reconcile *reconcile = long_waits->reconcile;
	const char *name = node != NULL ? node->name : BLX__RECONCILE_FORMER_HOSTS;
	struct blx__checkpoint span =
		blx__checkpoints_get(long_waits->group, BLX__CHECKPOINT_HOST, name);

	if (span.length_ns != 0) {
		return;
	}
	/* What a handover adds to an inherited checkpoint is not worth a write. */
	if (span.since_ns == 0) {
		span.since_ns = blx__reconcile_unrenewed_since(reconcile, name);
	}
	span.length_ns = (uint64_t)length_ns_of(&reconcile->scene, node);
	blx__checkpoints_record(long_waits->group, BLX__CHECKPOINT_HOST, name, span);
}

/* A change of its record restarts the wait for a host's first renewal, which matters only while
 * the node is healthy. */
static bool has_expired(struct blx__reconcile *reconcile, const struct blx__scene_node *node)
{
	int64_t silent_ns =
		node->facts.health == BLX_HEALTH_HEALTHY
			? blx__reconcile_awaited_ns(reconcile, node)
			: reconcile->waits.now_ns -
				  (int64_t)blx__reconcile_unrenewed_since(reconcile, node->name);

	return silent_ns >= node->lease_ms * BLX__NS_PER_MS;
}

/* The next renewal needs a write. So the host must have missed a renewal, or its member be silent.
 * While its services still run, that write must be quick too. */
static bool is_overdue(struct blx__long_waits *long_waits, const struct blx__scene_node *node)
{
	struct blx__group *group = long_waits->group;
	int64_t awaited_ns = blx__reconcile_awaited_ns(long_waits->reconcile, node);
	int64_t patience_ns = patience_ns_of(long_waits);
	int64_t lease_ns = node->lease_ms * BLX__NS_PER_MS;
	bool is_late = awaited_ns >= lease_ns / 2 ||
		       (awaited_ns >= patience_ns &&
			       blx__silence_ns(group, (uint64_t)node->facts.member) >=
				       (uint64_t)patience_ns);

	if (!is_late && node->facts.health == BLX_HEALTH_HEALTHY) {
		return false;
	}
	/* A checkpoint that exists costs nothing more, and needs its length. */
	if (has_expired(long_waits->reconcile, node) ||
		blx__checkpoints_get(group, BLX__CHECKPOINT_HOST, node->name).since_ns != 0) {
		return true;
	}
	INVARIANT(awaited_ns < lease_ns);
	return is_late && blx__checkpoints_are_cheap(group, (uint64_t)(lease_ns - awaited_ns));
}

static bool is_awaited(const char *name, struct blx__checkpoint *checkpoint, void *data)
{
	struct blx__scene *scene = data;

	(void)checkpoint;
	return strcmp(name, BLX__RECONCILE_FORMER_HOSTS) == 0
		       ? blx__recovery_is_open(scene)
		       : blx__scene_node_of(scene, name) != NULL;
}

static void record_hosts(struct blx__long_waits *long_waits)
{
	struct blx__scene *scene = &long_waits->reconcile->scene;

	blx__checkpoints_retain(long_waits->group, BLX__CHECKPOINT_HOST, is_awaited, scene);
	if (blx__recovery_is_open(scene)) {
		record_silence(long_waits, NULL);
	}
	for (size_t i = 0; i < scene->nodes_count; i++) {
		const struct blx__scene_node *node = scene->nodes[i];

		if (node->claimed && node->lease_ms > 0 && is_overdue(long_waits, node)) {
			record_silence(long_waits, node);
		}
	}
}

/* ---- the handover ---------------------------------------------------------------- */

void blx__long_waits_finish(struct blx__long_waits *long_waits)
{
	blx__free(long_waits->handover);
	long_waits->handover = NULL;
}

struct blx__recorded_silence blx__long_waits_silence(
	const struct blx__long_waits *long_waits, const char *name)
{
	const struct blx__handover_silence *handed =
		blx__handover_find(long_waits->handover, long_waits->leadership, name);
	struct blx__recorded_silence silence = {.unrenewed_ns = 0};
	struct blx__group *group = long_waits->group;

	if (!blx__checkpoints_are_none(group)) {
		silence.unrenewed_ns =
			blx__checkpoints_get(group, BLX__CHECKPOINT_HOST, name).since_ns;
		silence.unheard_ns =
			blx__silence_of(group, blx__group_member_id(group, name)).inherited_ns;
	}
	if (handed != NULL) {
		silence.handed_unrenewed_ns =
			long_waits->handover->received_ns - handed->unrenewed_ns;
		silence.handed_unheard_ns = long_waits->handover->received_ns - handed->unheard_ns;
	}
	return silence;
}

static void silence_encode(
	struct blx__long_waits *long_waits, const char *name, struct blx__buf *bytes)
{
	uint64_t unrenewed_ns = blx__reconcile_unrenewed_since(long_waits->reconcile, name);
	uint64_t unheard_ns = blx__reconcile_unheard_since(long_waits->reconcile, name);
	uint64_t now_ns = blx__leader_time_ns(long_waits->group);
	struct blx__handover_silence silence = {
		.unrenewed_ns = now_ns - unrenewed_ns, .unheard_ns = now_ns - unheard_ns};

	INVARIANT(unrenewed_ns <= now_ns && unheard_ns <= now_ns);
	if (snprintf(silence.name, sizeof silence.name, "%s", name) < (int)sizeof silence.name) {
		blx__handover_encode_silence(bytes, &silence);
	}
}

static void send_silences(struct blx__long_waits *long_waits)
{
	const struct blx__members *members = blx__group_members(long_waits->group);
	struct blx__buf bytes;

	blx__buf_init(&bytes);
	blx__handover_encode_head(&bytes, long_waits->leadership);
	for (unsigned i = 0; i < members->count; i++) {
		silence_encode(long_waits, members->list[i].name, &bytes);
	}
	if (members->count < BLX__MEMBERS_MAX) {
		silence_encode(long_waits, BLX__RECONCILE_FORMER_HOSTS, &bytes);
	}
	for (unsigned i = 0; blx__buf_ok(&bytes) && i < members->count; i++) {
		if (members->list[i].role == BLX__VOTER) {
			/* Without it, the successor only waits longer. */
			(void)blx__peers_send(blx__group_info(long_waits->group)->peers,
				members->list[i].id, BLX__KIND_HANDOVER, bytes.data, bytes.len);
		}
	}
	blx__buf_finish(&bytes);
}

void blx__long_waits_hand_over(struct blx__long_waits *long_waits)
{
	if (long_waits->leadership.term == 0 || blx__group_is_leader(long_waits->group)) {
		return;
	}
	/* In a later term the list has forgotten the renewals of this one. */
	if (long_waits->hosts->term == long_waits->leadership.term) {
		send_silences(long_waits);
	}
	long_waits->leadership.term = 0;
}

/* Only a voter is believed, because it could lead and decide by itself. */
void blx__long_waits_inherit(
	struct blx__long_waits *long_waits, uint64_t from, struct blx__reader *reader)
{
	const struct blx__member *sender = blx__group_member(long_waits->group, from);
	struct blx__handover *handover =
		sender != NULL && sender->role == BLX__VOTER
			? blx__handover_decode(reader, blx__leader_time_ns(long_waits->group))
			: NULL;

	if (handover == NULL || (long_waits->handover != NULL &&
					long_waits->handover->ended.term >= handover->ended.term)) {
		blx__free(handover);
		return;
	}
	blx__free(long_waits->handover);
	long_waits->handover = handover;
	blx__reconcile_stir(long_waits->reconcile);
}

/* ---- the table of waits ---------------------------------------------------------- */

/* The waits of copies may fill a record, and must leave space for the others. */
static enum blx__checkpoint_kind checkpoint_kind_of(enum blx__wait_kind kind)
{
	return kind == BLX__WAIT_COPY ? BLX__CHECKPOINT_COPY : BLX__CHECKPOINT_DECISION;
}

/* A key is the kind, the cause, the progress and the name. So no change of a wait leaves its
 * checkpoint in force. */
static void key_encode(const struct blx__leader_wait *wait, char ret_key[BLX__CHECKPOINT_KEY_SIZE])
{
	(void)snprintf(ret_key, BLX__CHECKPOINT_KEY_SIZE, "%s %" PRIu64 " %" PRIu64 " %s",
		blx__wait_kind_word(wait->kind), wait->cause, wait->progress, wait->name);
}

static bool key_decode(const char *key, struct blx__leader_wait *ret_wait)
{
	size_t len = strcspn(key, " ");
	char *rest;

	*ret_wait = (struct blx__leader_wait){.kind = BLX__WAIT_KINDS};
	for (enum blx__wait_kind kind = 0; kind < BLX__WAIT_KINDS; kind++) {
		const char *word = blx__wait_kind_word(kind);

		if (word != NULL && strlen(word) == len && memcmp(word, key, len) == 0) {
			ret_wait->kind = kind;
		}
	}
	ret_wait->cause = strtoull(key + len, &rest, 10);
	ret_wait->progress = strtoull(rest, &rest, 10);
	if (ret_wait->kind == BLX__WAIT_KINDS || rest[0] != ' ' ||
		strlen(rest + 1) >= sizeof ret_wait->name) {
		return false;
	}
	memcpy(ret_wait->name, rest + 1, strlen(rest));
	return true;
}

/* The table may have the wait already: from a pass of this term, or, if its cause is a revision,
 * because this member has led before. */
static bool is_superseded(
	const struct blx__leader_wait *recorded, const struct blx__leader_wait *wait)
{
	if (wait->cause != recorded->cause) {
		return !blx__wait_kind_has_revision(wait->kind) || wait->cause > recorded->cause;
	}
	return wait->progress > recorded->progress || wait->since_ns <= recorded->since_ns;
}

static void resume(struct blx__waits *waits, const struct blx__leader_wait *recorded)
{
	struct blx__leader_wait *wait = blx__waits_find(waits, recorded->kind, recorded->name);
	int64_t elapsed_ns = waits->now_ns - recorded->since_ns;

	if (wait != NULL && is_superseded(recorded, wait)) {
		return;
	}
	wait = blx__waits_begin(waits, recorded->kind, recorded->name, recorded->cause,
		elapsed_ns > 0 ? elapsed_ns : 0);
	if (wait != NULL) {
		wait->progress = recorded->progress;
	}
}

static bool resume_one(const char *key, struct blx__checkpoint *checkpoint, void *data)
{
	struct blx__leader_wait recorded;

	if (!key_decode(key, &recorded)) {
		return false;
	}
	recorded.since_ns = (int64_t)checkpoint->since_ns;
	resume(data, &recorded);
	return true;
}

/* The checkpoint may be outdated. It counts only while the migration has the revision in its key,
 * which proves that the wait has gone on. */
static void resume_preparing(const char *key, uint64_t since_ns, void *data)
{
	struct blx__leader_wait recorded;

	if (key_decode(key, &recorded) && recorded.kind == BLX__WAIT_PREPARING) {
		INVARIANT(blx__wait_kind_has_revision(recorded.kind));
		recorded.since_ns = (int64_t)since_ns;
		resume(data, &recorded);
	}
}

void blx__long_waits_resume(struct blx__long_waits *long_waits)
{
	struct blx__waits *waits = &long_waits->reconcile->waits;
	uint64_t loads = blx__checkpoints_loads(long_waits->group);

	if (long_waits->reconcile->term == BLX__RECONCILE_REMOTE) {
		blx__checkpoints_read(
			long_waits->group, BLX__CHECKPOINT_DECISION, resume_preparing, waits);
	} else if (loads != 0 && loads != long_waits->loads) {
		long_waits->loads = loads;
		blx__checkpoints_retain(
			long_waits->group, BLX__CHECKPOINT_DECISION, resume_one, waits);
		blx__checkpoints_retain(long_waits->group, BLX__CHECKPOINT_COPY, resume_one, waits);
	}
}

/* A new leader's replica of a shard group may still lack the record of an inherited wait. If that
 * record is gone indeed, its checkpoint matches no revision, and does no harm meanwhile. */
static bool may_lack_record(
	const struct blx__long_waits *long_waits, const struct blx__leader_wait *wait)
{
	const struct blx__reconcile *reconcile = long_waits->reconcile;

	return reconcile->scene.share.is_sharded && blx__wait_kind_has_revision(wait->kind) &&
	       wait->length_ns == 0 &&
	       (uint64_t)reconcile->waits.now_ns <
		       reconcile->elected_ns +
			       CATCH_UP_TIMEOUTS * blx__group_timeout_ns(long_waits->group);
}

/* A wait that is over keeps its checkpoint, or the next leader would begin it again. */
static bool goes_on(const char *key, struct blx__checkpoint *checkpoint, void *data)
{
	struct blx__long_waits *long_waits = data;
	const struct blx__reconcile *reconcile = long_waits->reconcile;
	const struct blx__leader_wait *wait;
	struct blx__leader_wait recorded;

	wait = key_decode(key, &recorded)
		       ? blx__waits_find(&reconcile->waits, recorded.kind, recorded.name)
		       : NULL;
	if (wait == NULL || wait->cause != recorded.cause || wait->progress != recorded.progress ||
		wait->since_ns > (int64_t)checkpoint->since_ns) {
		return false;
	}
	if (!blx__wait_has_lost_record(wait, &reconcile->scene)) {
		return true;
	}
	if (!may_lack_record(long_waits, wait)) {
		return false;
	}
	long_waits->has_young = true;
	return true;
}

static void record_wait(struct blx__long_waits *long_waits, const struct blx__leader_wait *wait)
{
	struct blx__reconcile *reconcile = long_waits->reconcile;
	char key[BLX__CHECKPOINT_KEY_SIZE];

	if (blx__wait_kind_word(wait->kind) == NULL ||
		wait->length_ns <= patience_ns_of(long_waits) ||
		blx__wait_has_lost_record(wait, &reconcile->scene)) {
		return;
	}
	if (reconcile->waits.now_ns - wait->since_ns <
		(int64_t)blx__group_timeout_ns(long_waits->group)) {
		long_waits->has_young = true;
		return;
	}
	key_encode(wait, key);
	blx__checkpoints_record(long_waits->group, checkpoint_kind_of(wait->kind), key,
		(struct blx__checkpoint){.since_ns = (uint64_t)wait->since_ns,
			.length_ns = (uint64_t)wait->length_ns});
}

/* It visits all waits, so it runs only after a change, and at most twice in an election timeout. */
static void record_table(struct blx__long_waits *long_waits)
{
	struct blx__reconcile *reconcile = long_waits->reconcile;
	const struct blx__waits *waits = &reconcile->waits;
	const struct blx__leader_wait *wait = NULL;
	size_t bucket = 0;

	if ((!long_waits->has_young && long_waits->changes == waits->changes &&
		    long_waits->revision == reconcile->scene.revision) ||
		waits->now_ns - long_waits->compared_ns <
			(int64_t)blx__group_timeout_ns(long_waits->group) / 2) {
		return;
	}
	long_waits->compared_ns = waits->now_ns;
	long_waits->revision = reconcile->scene.revision;
	long_waits->changes = waits->changes;
	long_waits->has_young = false;
	blx__checkpoints_retain(long_waits->group, BLX__CHECKPOINT_DECISION, goes_on, long_waits);
	blx__checkpoints_retain(long_waits->group, BLX__CHECKPOINT_COPY, goes_on, long_waits);
	while ((wait = blx__waits_next(waits, wait, &bucket)) != NULL) {
		record_wait(long_waits, wait);
	}
}

void blx__long_waits_record(struct blx__long_waits *long_waits)
{
	if (long_waits->loads != 0 &&
		long_waits->loads == blx__checkpoints_loads(long_waits->group)) {
		record_hosts(long_waits);
		record_table(long_waits);
	}
}
