/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/hand.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/texts.h"
#include "placement/place.h"
#include "placement/reserve.h"
#include "store/kv/path.h"
#include "store/record/rule/invariants.h"
#include "store/record/table/fields.h"
#include "store/record/input/inputs.h"
#include "store/record/service/ports.h"
#include "store/record/cluster/recover.h"
#include "store/record/table/replace.h"
#include "store/record/service/waiver.h"
#include "workload/leader/decide/place/chain.h"
#include "workload/leader/decide/place/vip.h"
#include "store/record/service/outcome.h"
#include "store/record/rule/writers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void blx__moves_finish(struct blx__moves *moves)
{
	size_t i;

	for (i = 0; i < moves->count; i++) {
		blx__txn_finish(&moves->list[i].txn);
	}
	moves->count = 0;
}

/* ---- steps on a record ---------------------------------------------------------- */

static void set_name(char to[BLX_NAME_SIZE], const char *from)
{
	size_t len = strlen(from);

	PRE(len < BLX_NAME_SIZE);

	memmove(to, from, len);
	memset(to + len, 0, BLX_NAME_SIZE - len);
}

bool blx__service_explain(struct blx__service *service, int reason, const char *text)
{
	char detail[BLX__DETAIL_MAX] = "";
	bool same;

	(void)snprintf(detail, sizeof detail, "%s", text);
	blx__text_cut_whole(detail);
	/* Compares bytes, not meanings, to find out whether a write would change anything. */
	same = service->reason == reason &&
	       memcmp(service->detail, detail, strlen(detail) + 1) == 0;
	service->reason = reason;
	memcpy(service->detail, detail, sizeof service->detail);
	return !same;
}

void blx__service_set(struct blx__service *service, int state, const char *node, int64_t time_ns)
{
	if (service->state != state || strcmp(service->node, node) != 0) {
		service->state = state;
		set_name(service->node, node);
		service->timestamp = time_ns;
	}
}

void blx__service_forgive(struct blx__service *service)
{
	service->failures = 0;
	service->failures_before = 0;
}

int64_t blx__service_next_epoch(const struct blx__service *service, uint64_t revision)
{
	/* The transaction that sets the token creates a revision of its own. Each token is
	 * therefore at most the revision that set it, and revisions never decrease. */
	int64_t next = (int64_t)revision + 1;

	next = next > service->epoch ? next : service->epoch + 1;
	POST(next > service->epoch); /* whatever an old owner writes is refused */
	return next;
}

bool blx__service_forget_left(struct blx__service *service, const char *node)
{
	size_t i;

	PRE(service->left_count <= BLX__VALUES_MAX);

	for (i = 0; i < service->left_count; i++) {
		if (strcmp(service->left[i], node) == 0) {
			service->left_count--;
			memmove(service->left[i], service->left[i + 1],
				(service->left_count - i) * sizeof service->left[0]);
			memset(service->left[service->left_count], 0, sizeof service->left[0]);
			return true;
		}
	}
	return false;
}

void blx__service_leave(struct blx__service *service, const char *to)
{
	const char *from = service->seen_node;
	/* An owner restarts a service that it reports as failed, so such a service has not
	 * ended. */
	bool ended = from[0] == '\0' ||
		     (service->owner[0] == '\0' && (service->seen == BLX_SERVICE_STOPPED ||
							   service->seen == BLX_SERVICE_FAILED));

	(void)blx__service_forget_left(service, to);
	if (service->shared && !ended && strcmp(from, to) != 0) {
		(void)blx__service_forget_left(service, from);
		/* blx__scene_is_fenced() has checked that there is room. */
		if (service->left_count < BLX__VALUES_MAX) {
			set_name(service->left[service->left_count++], from);
		}
	}
	POST(service->left_count <= BLX__VALUES_MAX);
}

void blx__service_give(struct blx__service *service, const char *node, uint64_t revision)
{
	bool had_left = service->left_count > 0;

	PRE(service->owner[0] == '\0' || strcmp(service->owner, node) != 0);

	blx__service_leave(service, node);
	set_name(service->owner, node);
	set_name(service->seen_node, node);
	set_name(service->prefer, "");
	service->start_reason = 0;
	set_name(service->start_from, "");
	blx__service_drop_copy(service);
	service->seen = BLX_SERVICE_UNKNOWN;
	service->readiness = BLX_READINESS_UNKNOWN;
	service->loopback_only = 0;
	blx__service_set_unreachable(service, 0);
	service->epoch = blx__service_next_epoch(service, revision);
	service->stop_agreed =
		service->stop_timeout > 0 ? service->stop_timeout : BLX__STOP_TIMEOUT_MS;
	service->fence_agreed = service->fence_epoch = 0;
	/* A shared service may come back to an old process, which the host would only bind. */
	if (!had_left && service->left_count == 0) {
		service->restarted = service->restart;
	}
	service->failures_before = service->failures;
	service->node_maintenance = 0;
	service->waiver = blx__waiver_is_asked(service) ? BLX_WAIVER_GRANTED : BLX_WAIVER_NONE;
	POST(service->stop_agreed > 0);
	(void)blx__service_explain(service, BLX_REASON_NONE, "");
	POST(service->epoch > 0);
}

void blx__service_allow_copy(struct blx__service *service, const char *node, uint64_t revision)
{
	PRE(service->vm);
	PRE(strcmp(service->owner, node) != 0);

	set_name(service->receiver, node);
	service->receiver_epoch = blx__service_next_epoch(service, revision);
}

void blx__service_drop_copy(struct blx__service *service)
{
	set_name(service->receiver, "");
	service->receiver_epoch = 0;
}

void blx__service_hand_over(struct blx__service *service, const char *node, uint64_t revision)
{
	int64_t epoch = strcmp(service->receiver, node) == 0 ? service->receiver_epoch : 0;
	int64_t last = service->epoch;
	int64_t restarted = service->restarted;

	blx__service_give(service, node, revision);
	if (epoch > last) {
		service->epoch = epoch;
		service->restarted = restarted; /* the guest continues, so a restart is still due */
	}
}

void blx__service_constrain(
	struct blx__service *service, const struct blx__vm *vm, const char *home)
{
	memcpy(service->constraints, vm->constraints, sizeof vm->constraints);
	service->constraints_count = vm->constraints_count;
	if (home[0] != '\0' && vm->constraints_count < BLX__CONSTRAINTS_MAX) { /* record/vm/vm.c */
		struct blx__constraint *pin = &service->constraints[service->constraints_count++];

		pin->kind = BLX__CONSTRAINT_ON_NODE;
		pin->values_count = 1;
		set_name(pin->values[0], home);
	}
}

void blx__service_return(struct blx__service *service)
{
	PRE(service->owner[0] == '\0');
	PRE(service->seen_node[0] != '\0');

	(void)blx__service_forget_left(service, service->seen_node);
	set_name(service->owner, service->seen_node);
	service->seen = BLX_SERVICE_UNKNOWN;
}

void blx__service_revoke(struct blx__service *service)
{
	set_name(service->owner, "");
	service->seen = BLX_SERVICE_UNKNOWN;
}

/* ---- a step as a transaction ---------------------------------------------------- */

void blx__hand_note(struct blx__hand *hand, int code)
{
	hand->code = hand->code != 0 ? hand->code : code;
}

void blx__hand_begin_bare(struct blx__hand *hand, struct blx__scene *scene)
{
	*hand = (struct blx__hand){.scene = scene};
	blx__txn_init(&hand->txn);
}

void blx__hand_begin_for(struct blx__hand *hand, struct blx__scene *scene, const char *name)
{
	blx__hand_begin_bare(hand, scene);
	set_name(hand->name, name);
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
	if ((hand->service->command_count > 0 || blx__service_has_inputs(hand->service)) &&
		blx__setting_of(hand->scene->tree, BLX__SETTING_VERSION) >=
			BLX__FORMAT_HOST_REPORTS) {
		hand->service->started_with = blx__service_command_digest(hand->service);
	}
}

bool blx__hand_begin(struct blx__hand *hand, struct blx__scene *scene, const char *name)
{
	*hand = (struct blx__hand){.scene = scene};
	set_name(hand->name, name);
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
	PRE(!hand->occupied->taken);
	hand->occupied->taken = true;
	hand->scene->has_taken = true;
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

	if (hand->scene->share.is_sharded && !hand->scene->recovered) {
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

/* A transaction for another revision than the stored one will fail. */
static void assert_step(struct blx__hand *hand, const char *name, const struct blx__service *after,
	uint64_t revision)
{
	BLX__CLEANUP_FREE struct blx__service *before = blx__malloc(sizeof *before);
	uint64_t stored;

	if (before == NULL) {
		blx__hand_note(hand, BLX_ENOMEM);
	} else if (blx__scene_read(hand->scene, BLX_RECORD_SERVICE, name, before, &stored) == 0) {
		if (stored == revision) {
			blx__service_assert_step(revision != 0 ? before : NULL, after);
		}
		/* No assertion: a client may have written any record, and each leader would abort.
		 */
		if (stored == revision && revision != 0 &&
			blx__leader_foreign_field(before, after) != NULL) {
			blx__hand_note(hand, BLX_EPERM);
		}
		blx__free(before->extra);
	}
}

void blx__hand_put(
	struct blx__hand *hand, int kind, const char *name, const void *record, uint64_t revision)
{
	BLX__CLEANUP_FREE struct blx__service *service = NULL;
	const struct blx__record *of = blx__record_of(kind);
	struct blx__key key;
	int rv = blx__key_child(of->what, of->dir, name, &key, NULL);

	if (kind == BLX_RECORD_SERVICE) {
		service = blx__memdup(record, sizeof *service);
		if (service == NULL) {
			blx__hand_note(hand, BLX_ENOMEM);
			return;
		}
		if (hand->scene->has_outcomes) {
			blx__service_end_requests(service, false);
		}
		assert_step(hand, name, service, revision);
		blx__hand_identify_hosts(hand, name, service);
		record = service;
	}
	blx__hand_note(hand, rv != 0 ? rv
				     : blx__record_replace(&hand->txn, of, record, key.bytes,
					       key.len, revision));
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
	set_name(placement.node, service->node);
	set_name(placement.migration, service->migration);
	placement.epoch = service->epoch;
	blx__hand_put(hand, BLX_RECORD_PLACEMENT, hand->name, &placement, revision);
	blx__free(placement.extra);
}

void blx__hand_remember(struct blx__hand *hand, const char *id, const struct blx__migration *record)
{
	struct blx__scene *scene = hand->scene;
	struct blx__migration there;
	uint64_t revision;

	/* A client may have put something under this id. It is overwritten. */
	(void)blx__scene_read(scene, BLX_RECORD_MIGRATED, id, &there, &revision);
	blx__free(there.extra);
	blx__hand_put(hand, BLX_RECORD_MIGRATED, id, record, revision);
	INVARIANT(scene->migrated_gone <= scene->migrated_count);
	scene->migrated_new++;
	while (scene->migrated_gone < scene->migrated_count &&
		scene->migrated_count - scene->migrated_gone + scene->migrated_new >
			BLX__MIGRATED_MAX) {
		blx__hand_delete(
			hand, BLX_RECORD_MIGRATED, scene->migrated[scene->migrated_gone]->id);
		scene->migrated_gone++;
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
		set_name(move->from, from != NULL && !is_routed ? from : "");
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

/* ---- a place -------------------------------------------------------------------- */

/* Plans a place from the service's record as it is in the hand. NULL: there is no plan, and
 * ret_why says why. */
static blx_place_plan *plan_of(
	const struct blx__hand *hand, bool ignores_units, struct blx__why *ret_why)
{
	const blx_place_model *model = blx__scene_model(hand->scene);
	struct blx__place_request request = blx__place_request_of(hand->name, hand->service);
	blx_place_plan *plan = NULL;
	blx_error error = BLX_ERROR_INIT;

	request.ignores_units = ignores_units;
	request.ignores_takers = hand->ignores_takers;
	request.ports.count = hand->ignores_ports ? 0 : request.ports.count;
	if (hand->ignores_data) {
		request.data.cause = BLX__TIE_NONE;
	}
	*ret_why = (struct blx__why){BLX_REASON_OUT_OF_MEMORY, "out of memory"};
	if (model != NULL && blx__place(model, &request, &plan, &error) == BLX_EINVAL) {
		ret_why->reason = BLX_REASON_NO_PLACE;
		(void)snprintf(ret_why->text, sizeof ret_why->text, "cannot %.240s", error.message);
	}
	return plan;
}

/* Appends all reasons, as far as there is room. */
static void reasons_of(const blx_place_plan *plan, size_t i, size_t count, char *ret_why, size_t at)
{
	char reason[BLX_PLACE_REASON_SIZE];
	size_t k;

	for (k = 0; k < count && at < BLX__DETAIL_MAX; k++) {
		if (blx_place_plan_reason(plan, i, k, reason) == 0) {
			at += (size_t)snprintf(ret_why + at, BLX__DETAIL_MAX - at, "%s%s",
				k > 0 ? "; " : "", reason);
		}
	}
}

static void why_nowhere(const blx_place_plan *plan, char ret_why[BLX__DETAIL_MAX])
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	int64_t nearest = blx_place_plan_nearest(plan);
	size_t at = (size_t)snprintf(ret_why, BLX__DETAIL_MAX, BLX__TEXT_NO_SUITABLE_NODES);

	if (blx_place_plan_node(plan) != NULL) {
		(void)snprintf(ret_why + at, BLX__DETAIL_MAX - at, ": only %s would do",
			blx_place_plan_node(plan));
	} else if (nearest >= 0 && blx_place_plan_at(plan, (size_t)nearest, &verdict) == 0) {
		at += (size_t)snprintf(ret_why + at, BLX__DETAIL_MAX - at, ": %s ", verdict.node);
		reasons_of(plan, (size_t)nearest, verdict.reasons, ret_why, at);
	}
}

/* Returns the best node except avoid; among equal nodes, the first. */
static bool best_of(const blx_place_plan *plan, const char *avoid, char ret_node[BLX_NAME_SIZE])
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	const char *best = blx_place_plan_node(plan);
	int64_t score = 0;
	bool found = false;
	size_t i;

	if (best == NULL) {
		return false;
	}
	if (avoid == NULL || strcmp(best, avoid) != 0) {
		set_name(ret_node, best);
		return true;
	}
	for (i = 0; blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (verdict.fits && (!found || verdict.score > score) &&
			strcmp(verdict.node, avoid) != 0) {
			set_name(ret_node, verdict.node);
			score = verdict.score;
			found = true;
		}
	}
	return found;
}

bool blx__hand_choose(const struct blx__hand *hand, const char *avoid, char ret_node[BLX_NAME_SIZE],
	struct blx__why *ret_why)
{
	const struct blx__scene_service *entry = blx__scene_service_of(hand->scene, hand->name);
	blx_place_plan *plan;
	bool found;

	if (entry != NULL && entry->is_vip) {
		return blx__vip_choose(hand->scene, entry, avoid, ret_node, ret_why);
	}
	if (hand->service->prefer[0] != '\0' &&
		strcmp(hand->service->prefer, hand->service->owner) != 0) {
		set_name(ret_node, hand->service->prefer);
		return blx__hand_fits(hand, ret_node, ret_why);
	}
	plan = plan_of(hand, hand->ignores_units, ret_why);
	if (plan == NULL) {
		return false;
	}
	found = best_of(plan, avoid, ret_node);
	if (!found) {
		ret_why->reason = BLX_REASON_NO_PLACE;
		why_nowhere(plan, ret_why->text);
	}
	blx_place_plan_free(plan);
	return found;
}

uint64_t blx__hand_reasons(const struct blx__hand *hand, const char *node)
{
	const blx_place_model *model = blx__scene_model(hand->scene);
	struct blx__place_request request = blx__place_request_of(hand->name, hand->service);

	return model != NULL ? blx__place_reasons(model, &request, node) : UINT64_MAX;
}

bool blx__hand_fits(const struct blx__hand *hand, const char *node, struct blx__why *ret_why)
{
	blx_place_plan *plan = plan_of(hand, true, ret_why);
	blx_place_verdict verdict = {.size = sizeof verdict};
	const struct blx__plan_node *found =
		plan != NULL ? blx__model_node(plan->model, node) : NULL;
	size_t i = found != NULL ? (size_t)(found - plan->model->nodes) : 0;

	if (plan == NULL) {
		return false;
	}
	ret_why->reason = BLX_REASON_NO_PLACE;
	(void)snprintf(ret_why->text, BLX__DETAIL_MAX, "there is no node %s", node);
	if (found != NULL && blx_place_plan_at(plan, i, &verdict) == 0 && !verdict.fits) {
		size_t at = (size_t)snprintf(ret_why->text, BLX__DETAIL_MAX, "%s ", node);

		reasons_of(plan, i, verdict.reasons, ret_why->text, at);
	}
	blx_place_plan_free(plan);
	return verdict.fits;
}
