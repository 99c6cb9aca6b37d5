/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/hand.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "placement/place.h"
#include "placement/reserve.h"
#include "store/kv/path.h"
#include "store/record/rule/invariants.h"
#include "store/record/table/fields.h"
#include "store/record/input/inputs.h"
#include "store/record/cluster/recover.h"
#include "store/record/table/replace.h"
#include "workload/leader/decide/place/chain.h"
#include "workload/leader/decide/recovery.h"
#include "store/record/service/outcome.h"
#include "store/record/service/explanation.h"
#include "store/record/rule/foreign_keys.h"
#include "store/record/rule/writers.h"

#include <string.h>

void blx__moves_finish(struct blx__moves *moves)
{
	size_t i;

	for (i = 0; i < moves->count; i++) {
		blx__txn_finish(&moves->list[i].txn);
	}
	moves->count = 0;
}

void blx__hand_note(struct blx__hand *hand, int code)
{
	hand->code = hand->code != 0 ? hand->code : code;
}

void blx__hand_begin_bare(struct blx__hand *hand, const struct blx__scene *scene)
{
	*hand = (struct blx__hand){.scene = scene};
	blx__txn_init(&hand->txn);
}

void blx__hand_begin_for(struct blx__hand *hand, const struct blx__scene *scene, const char *name)
{
	blx__hand_begin_bare(hand, scene);
	blx__name_set(hand->name, name);
}

uint64_t blx__hand_revision(const struct blx__hand *hand)
{
	return blx__scene_revision_of(hand->scene, hand->name);
}

void blx__hand_stamp(struct blx__hand *hand)
{
	const struct blx__scene_node *node = blx__scene_node_of(hand->scene, hand->service->owner);

	hand->service->lease_epoch = node != NULL ? node->lease_epoch : 0;
	hand->service->started_with = 0;
	hand->service->inputs_digest = 0;
	hand->service->inputs_changed = 0;
	hand->service->reload_failed = 0;
	memset(hand->service->reload_error, 0, sizeof hand->service->reload_error);
	if ((hand->service->command_count > 0 || blx__service_has_inputs(hand->service)) &&
		blx__setting_of(hand->scene->tree, BLX__SETTING_VERSION) >=
			BLX__FORMAT_HOST_REPORTS) {
		hand->service->started_with = blx__service_command_digest(hand->service);
	}
}

bool blx__hand_begin(struct blx__hand *hand, const struct blx__scene *scene, const char *name)
{
	*hand = (struct blx__hand){.scene = scene};
	blx__name_set(hand->name, name);
	hand->service = blx__malloc(sizeof *hand->service);
	if (hand->service == NULL) {
		return false;
	}
	if (blx__scene_read(scene, BLX_RECORD_SERVICE, name, hand->service, &hand->revision) != 0 ||
		hand->revision == 0) {
		blx__free(hand->service);
		return false;
	}
	blx__txn_init(&hand->txn);
	return true;
}

void blx__hand_add_use(struct blx__hand *hand, const char *node)
{
	blx_place_model *model = blx__scene_model(hand->scene);
	struct blx__place_request request = blx__place_request_of(hand->name, hand->service);

	blx__hand_note(
		hand, model != NULL ? blx__model_add_request(model, node, &request) : BLX_ENOMEM);
}

/* The node stays taken unless the step becomes a move, because the model would be wrong then. */
void blx__hand_occupy(struct blx__hand *hand, const char *name)
{
	hand->occupied = blx__scene_node_of(hand->scene, name);
	if (hand->occupied == NULL) {
		blx__hand_note(hand, BLX_ENOMEM);
		return;
	}
	PRE(!hand->occupied->notes->taken);
	hand->occupied->notes->taken = true;
	hand->scene->notes->has_taken = true;
}

void blx__hand_rely_on(struct blx__hand *hand, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(hand->scene, name);

	PRE(node != NULL);

	blx__hand_note(hand, blx__reserve_guard_node(name, node->revision, &hand->txn));
}

void blx__hand_rely_on_view(struct blx__hand *hand, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(hand->scene, name);

	if (hand->scene->share.is_sharded) {
		blx__hand_note(hand, blx__reserve_guard_node(
					     name, node != NULL ? node->revision : 0, &hand->txn));
	}
}

void blx__hand_rely_on_no_recovery(struct blx__hand *hand)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_ABSENT,
		.key = (const uint8_t *)BLX__RECOVER_FENCE_KEY,
		.key_len = BLX__RECOVER_FENCE_LEN};

	if (hand->scene->share.is_sharded && !blx__recovery_is_open(hand->scene)) {
		blx__hand_note(hand, blx__txn_add(&hand->txn, &line));
	}
}

void blx__hand_rely_on_record(struct blx__hand *hand, int kind, const char *name, uint64_t revision)
{
	const struct blx__record *of = blx__record_of(kind);
	struct blx__key key;
	int rv = blx__key_child(of->what, of->dir, name, &key, NULL);
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = key.bytes,
		.key_len = key.len,
		.revision = revision};

	blx__hand_note(hand, rv != 0 ? rv : blx__txn_add(&hand->txn, &line));
}

/* These steps follow from the record, which a client may have written. But each step that resets a
 * host's field ends the run itself, or has found that there is none. So no input can break this. */
static void assert_writer(const struct blx__hand *hand, const struct blx__service *before,
	const struct blx__service *after)
{
	const char *field = hand->forgets_host ? NULL : blx__leader_foreign_field(before, after);

	if (field != NULL && blx__service_broken_invariant(NULL, before) == NULL) {
		IMPOSSIBLE(field);
	}
}

/* Checks a step against the stored record, and fits it to the cluster version. A transaction for
 * another revision than the stored one will fail. */
static void check_service(
	struct blx__hand *hand, const char *name, struct blx__service *after, uint64_t revision)
{
	BLX__CLEANUP_FREE struct blx__service *before = blx__malloc(sizeof *before);
	uint64_t stored;
	int rv = before != NULL
			 ? blx__scene_read(hand->scene, BLX_RECORD_SERVICE, name, before, &stored)
			 : BLX_ENOMEM;

	if (rv != 0) {
		blx__hand_note(hand, rv == BLX_ENOMEM ? rv : 0);
		return;
	}
	if (stored == revision) {
		blx__service_assert_step(revision != 0 ? before : NULL, after);
	}
	if (!hand->scene->has_outcomes) {
		(void)blx__explanations_strip_v5(before, after);
	} else if (stored == revision) {
		assert_writer(hand, before, after);
	}
	blx__free(before->extra);
}

static void check_node(
	struct blx__hand *hand, const char *name, const struct blx__host *after, uint64_t revision)
{
	BLX__CLEANUP_FREE struct blx__host *before = blx__malloc(sizeof *before);
	uint64_t stored;

	if (before != NULL &&
		blx__scene_read(hand->scene, BLX_RECORD_HOST, name, before, &stored) == 0) {
		POST(stored != revision || blx__leader_foreign_node_field(before, after) == NULL);
		blx__free(before->extra);
	}
}

static void put_record(
	struct blx__hand *hand, int kind, const char *name, const void *record, uint64_t revision)
{
	const struct blx__record *of = blx__record_of(kind);
	struct blx__key key;
	int rv = blx__key_child(of->what, of->dir, name, &key, NULL);

	blx__hand_note(hand, rv != 0 ? rv
				     : blx__record_replace(&hand->txn, of, record, key.bytes,
					       key.len, revision));
}

/* Each write of a service adds what is due. */
static void put_service(struct blx__hand *hand, const char *name, const struct blx__service *record,
	uint64_t revision)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__memdup(record, sizeof *service);
	BLX__CLEANUP_FREE char *renamed = NULL;

	if (service == NULL) {
		blx__hand_note(hand, BLX_ENOMEM);
		return;
	}
	if (hand->scene->has_outcomes &&
		blx__recovery_doubts_stop(hand->scene, service->wanted, service->shared)) {
		(void)blx__requests_overrule(&service->requests);
	} else if (hand->scene->has_outcomes) {
		blx__service_end_requests(service, false);
	}
	if (hand->scene->has_outcomes && blx__foreign_keys_block_host(service)) {
		service->extra = renamed = blx__foreign_keys_rename(service);
		blx__hand_note(hand, renamed == NULL ? BLX_ENOMEM : 0);
	}
	check_service(hand, name, service, revision);
	blx__hand_identify_hosts(hand, name, service);
	put_record(hand, BLX_RECORD_SERVICE, name, service, revision);
}

void blx__hand_put(
	struct blx__hand *hand, int kind, const char *name, const void *record, uint64_t revision)
{
	if (kind == BLX_RECORD_SERVICE) {
		put_service(hand, name, record, revision);
		return;
	}
	if (kind == BLX_RECORD_HOST) {
		check_node(hand, name, record, revision);
	}
	put_record(hand, kind, name, record, revision);
}

void blx__hand_delete(struct blx__hand *hand, int kind, const char *name)
{
	const struct blx__record *of = blx__record_of(kind);
	struct blx__key key;
	int rv = blx__key_child(of->what, of->dir, name, &key, NULL);
	struct blx__txn_line line = {.kind = BLX__TXN_DELETE, .key = key.bytes, .key_len = key.len};

	blx__hand_note(hand, rv != 0 ? rv : blx__txn_add(&hand->txn, &line));
}

void blx__hand_place(struct blx__hand *hand)
{
	const struct blx__service *service = hand->service;
	struct blx__placement placement;
	uint64_t revision;

	/* A refused adoption leaves a node, but no token. Such a placement would pass for a
	 * client's own, and outlast its service. */
	if (service->node[0] == '\0' || service->epoch == 0) {
		blx__hand_delete(hand, BLX_RECORD_PLACEMENT, hand->name);
		return;
	}
	/* An operator may have put a value there that is not a record. It is overwritten. */
	if (blx__scene_read(hand->scene, BLX_RECORD_PLACEMENT, hand->name, &placement, &revision) !=
		0) {
		memset(&placement, 0, sizeof placement);
	}
	if (strcmp(placement.node, service->node) != 0 || placement.epoch != service->epoch) {
		placement.timestamp = hand->scene->time_ns;
	}
	blx__name_set(placement.node, service->node);
	blx__name_set(placement.migration, service->migration);
	placement.epoch = service->epoch;
	blx__hand_put(hand, BLX_RECORD_PLACEMENT, hand->name, &placement, revision);
	blx__free(placement.extra);
}

void blx__hand_remember(struct blx__hand *hand, const char *id, const struct blx__migration *record)
{
	const struct blx__scene *scene = hand->scene;
	struct blx__migration there;
	uint64_t revision;

	/* A client may have put something under this id. It is overwritten. */
	(void)blx__scene_read(scene, BLX_RECORD_MIGRATED, id, &there, &revision);
	blx__free(there.extra);
	blx__hand_put(hand, BLX_RECORD_MIGRATED, id, record, revision);
	INVARIANT(scene->notes->migrated_gone <= scene->migrated_count);
	scene->notes->migrated_new++;
	while (scene->notes->migrated_gone < scene->migrated_count &&
		scene->migrated_count - scene->notes->migrated_gone + scene->notes->migrated_new >
			BLX__MIGRATED_MAX) {
		blx__hand_delete(hand, BLX_RECORD_MIGRATED,
			scene->migrated[scene->notes->migrated_gone]->id);
		scene->notes->migrated_gone++;
	}
}

void blx__hand_drop(struct blx__hand *hand)
{
	blx__txn_finish(&hand->txn);
	if (hand->service != NULL) {
		blx__free(hand->service->extra);
		blx__free(hand->service);
	}
}

void blx__hand_move(struct blx__hand *hand, struct blx__moves *moves, const char *from)
{
	bool is_routed = hand->scene->share.is_sharded && hand->name[0] != '\0';
	struct blx__move *move;

	/* Such a step takes nothing itself. It relies on a fence in the node's record. */
	if (is_routed && from != NULL && from[0] != '\0') {
		blx__hand_rely_on_view(hand, from);
	}
	if (hand->code == 0 && !blx__moves_full(moves) &&
		(hand->occupied == NULL || blx__chain_extend(hand, moves))) {
		move = &moves->list[moves->count++];
		move->txn = hand->txn;
		blx__txn_init(&hand->txn);
		blx__name_set(move->from, from != NULL && !is_routed ? from : "");
		move->is_routed = is_routed;
	}
}

void blx__hand_write(struct blx__hand *hand)
{
	PRE(hand->revision > 0); /* the step depends on the record as it was read */

	blx__hand_put(hand, BLX_RECORD_SERVICE, hand->name, hand->service, hand->revision);
	blx__hand_use(hand);
	blx__scene_moved(hand->scene, hand->name);
}

static int add_line(void *data, const struct blx__txn_line *line)
{
	return blx__txn_add(data, line);
}

void blx__hand_join(struct blx__hand *hand, struct blx__hand *other)
{
	struct blx__buf bytes;

	PRE(other->occupied == NULL);

	blx__buf_init(&bytes);
	blx__hand_note(hand, other->code);
	if (hand->code == 0) {
		blx__txn_encode(&other->txn, &bytes);
		blx__hand_note(hand, blx__buf_ok(&bytes) ? blx__txn_each_line(bytes.data, bytes.len,
								   add_line, &hand->txn)
							 : BLX_ENOMEM);
	}
	blx__buf_finish(&bytes);
	blx__hand_drop(other);
}

void blx__hand_end(struct blx__hand *hand, struct blx__moves *moves, const char *from)
{
	if (hand->service != NULL) {
		blx__hand_write(hand);
	}
	blx__hand_move(hand, moves, from);
	blx__hand_drop(hand);
}
