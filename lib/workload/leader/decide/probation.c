/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/probation.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/hand.h"
#include "workload/leader/decide/scene/scene_index.h"
#include "workload/leader/decide/stay.h"

#include <string.h>

/* ---- services -------------------------------------------------------------------- */

bool blx__scene_is_on_probation(const struct blx__scene *scene, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	return node != NULL && blx__is_on_probation(node->facts.probation);
}

/* A deployment replaces its copies itself (copies/flapping.c). */
static bool may_move(const struct blx__scene_service *service)
{
	return !service->is_job && service->copy_digest == 0 && !service->is_suspended &&
	       !service->is_unfenced && !blx__stay_awaits_host(service);
}

static bool is_fixed(const struct blx__scene_service *service)
{
	return !may_move(service);
}

static bool has_replicas(const struct blx__scene_service *service)
{
	return service->has_replicas;
}

/* Returns whether the test holds for a service of its colocation on its owner. */
static bool has_partner(const struct blx__scene *scene, const struct blx__scene_service *service,
	bool (*test)(const struct blx__scene_service *))
{
	const struct blx__scene_service *other;

	if (!blx__scene_is_colocated(scene, service)) {
		return false;
	}
	BLX__FOREACH_INDEXED (
		other, scene, BLX__SERVICES_BY_COLOCATION, blx__index_key(service->colocation)) {
		if (strcmp(other->colocation, service->colocation) == 0 &&
			strcmp(other->owner, service->owner) == 0 && test(other)) {
			return true;
		}
	}
	return false;
}

static bool is_tied_to_owner(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return has_partner(scene, service, is_fixed);
}

bool blx__probation_wants_move(const struct blx__scene *scene, const struct blx__scene_node *owner,
	const struct blx__scene_service *service)
{
	if (owner->facts.probation == BLX__PROBATION_RESYNCING) {
		return may_move(service) &&
		       (service->has_replicas || has_partner(scene, service, has_replicas));
	}
	return blx__is_flapping(owner->facts.probation) && may_move(service);
}

/* Placement ranks the nodes on probation last, so the best node tells. */
bool blx__probation_has_target(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	char node[BLX_NAME_SIZE];

	return !is_tied_to_owner(scene, service) && blx__choose_other(scene, service, node) &&
	       !blx__scene_is_on_probation(scene, node);
}

/* Returns whether a renewal would restart the fence of a service that has lost the node. A service
 * that this pass has moved counts too, since its transaction may fail and others may follow it. */
static bool holds_up_service(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	const struct blx__scene_service *service;

	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, true) {
		if (service->owner[0] == '\0' && !service->shared &&
			service->wanted == BLX_SERVICE_RUNNING && !blx__scene_has_ended(service) &&
			strcmp(service->seen_node, node->name) == 0 &&
			!blx__stay_awaits_host(service) &&
			((service->notes->moved && !service->is_foreign) ||
				!blx__scene_is_fenced(scene, service, node->name))) {
			return true;
		}
	}
	return false;
}

/* Returns whether the next current copy of its data would be a better place. A copy on another host
 * on probation is none, even if that probation ends first. True if the record cannot be read, since
 * the next pass asks again. */
static bool may_get_better_copy(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *host)
{
	struct blx__hand hand;
	bool has_doubtful_copy = false;

	if (!blx__hand_begin(&hand, scene, service->name)) {
		return true;
	}
	for (size_t i = 0; i < hand.service->data_nodes_count; i++) {
		const char *other = hand.service->data_nodes[i];

		has_doubtful_copy |=
			strcmp(other, host) != 0 && blx__scene_is_on_probation(scene, other);
	}
	blx__hand_drop(&hand);
	return !has_doubtful_copy;
}

static bool has_sound_node(const struct blx__scene *scene)
{
	for (size_t i = 0; i < scene->nodes_count; i++) {
		const struct blx__scene_node *node = scene->nodes[i];

		if (!blx__is_on_probation(node->facts.probation) && !node->gone) {
			return true;
		}
	}
	return false;
}

/* A fault that costs the host its lease also outdates the other copies of replicated data. They
 * catch up only after the lapse, so only then can such a service leave. */
static bool awaits_replica(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	for (size_t i = 0; i < scene->services_count; i++) {
		const struct blx__scene_service *service = scene->services[i];
		const char *host = service->owner[0] != '\0' ? service->owner : service->seen_node;

		if (service->has_replicas && service->wanted == BLX_SERVICE_RUNNING &&
			strcmp(host, node->name) == 0 && may_move(service) &&
			!is_tied_to_owner(scene, service) &&
			may_get_better_copy(scene, service, host)) {
			return has_sound_node(scene);
		}
	}
	return false;
}

/* ---- the waits -------------------------------------------------------------------- */

static int64_t lease_ns_of(const struct blx__scene_node *node)
{
	return node->lease_ms * BLX__NS_PER_MS;
}

/* Its host lacks a lease on purpose. */
static bool is_excused(const struct blx__scene_node *node)
{
	return node->shutting_down || node->maintenance || node->evicted || node->gone ||
	       node->lease_ms == 0;
}

/* The write that counts a lapse makes the node Degraded, unless the lapse has ended. So the record
 * tells of a return that this leader has not seen, and whose stable time has no checkpoint yet. */
static bool has_returned_by_record(
	const struct blx__waits *waits, const struct blx__scene_node *node)
{
	return node->facts.health == BLX_HEALTH_HEALTHY &&
	       blx__waits_find(waits, BLX__WAIT_RETURN, node->name) == NULL;
}

/* The renewal that has told of a counted lapse has also got the next lease. */
static bool is_back(const struct blx__scene_node *node, const struct blx__lease_history *history,
	const struct blx__leader_wait *absence)
{
	return history->renewed_ns > absence->since_ns ||
	       (node->facts.probation != BLX__PROBATION_NONE && history->fault == NULL &&
		       history->lapsed_ns != 0 &&
		       absence->since_ns - history->lapsed_ns < lease_ns_of(node));
}

/* After a counted or excused lapse, BLX__WAIT_RETURN lasts until the host has a lease again, and
 * BLX__WAIT_STABLE from then on. Returns the latter. NULL: it has not begun, or is not needed. */
static const struct blx__leader_wait *follow_waits(struct blx__waits *waits,
	const struct blx__scene_node *node, const struct blx__lease_history *history)
{
	uint64_t lapses = (uint64_t)node->facts.lease_lapses;
	const struct blx__leader_wait *stable =
		blx__waits_find(waits, BLX__WAIT_STABLE, node->name);
	const struct blx__leader_wait *absence;
	bool is_clean = node->facts.probation == BLX__PROBATION_NONE;

	if (stable != NULL &&
		(stable->cause != lapses || is_excused(node) ||
			(is_clean && waits->now_ns - stable->since_ns >= 2 * lease_ns_of(node)))) {
		blx__waits_end(waits, BLX__WAIT_STABLE, node->name);
		stable = NULL;
	}
	if (is_excused(node) && node->lease_ms != 0) {
		(void)blx__waits_begin(waits, BLX__WAIT_RETURN, node->name, lapses, 0);
	} else if (stable == NULL && !is_clean && has_returned_by_record(waits, node)) {
		stable = blx__waits_begin(waits, BLX__WAIT_STABLE, node->name, lapses, 0);
	} else if (stable == NULL && !is_clean) {
		(void)blx__waits_elapsed(waits, BLX__WAIT_RETURN, node->name, lapses);
	}
	absence = blx__waits_find(waits, BLX__WAIT_RETURN, node->name);
	if (absence != NULL && !is_excused(node) && is_back(node, history, absence)) {
		blx__waits_end(waits, BLX__WAIT_RETURN, node->name);
		(void)blx__waits_elapsed(waits, BLX__WAIT_STABLE, node->name, lapses);
		stable = blx__waits_find(waits, BLX__WAIT_STABLE, node->name);
	}
	return stable;
}

static bool is_stable(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	int64_t unit_ns = scene->limits.failed_ns > lease_ns_of(node) ? scene->limits.failed_ns
								      : lease_ns_of(node);

	return blx__waits_is_over(scene->waits, BLX__WAIT_STABLE, node->name,
		(uint64_t)node->facts.lease_lapses, BLX__PROBATION_STABLE_FACTOR * unit_ns);
}

/* ---- lapses ----------------------------------------------------------------------- */

/* Returns the cause of a lapse that is yet to be counted; NULL: there is none. One outage has many
 * signs, so the next lapse is that of a lease that was granted after the last one. */
static const char *find_new_lapse(const struct blx__waits *waits,
	const struct blx__scene_node *node, const struct blx__lease_history *history,
	const struct blx__leader_wait *stable)
{
	int64_t from_ns = history->grace_ns;

	if (stable == NULL && (node->facts.probation != BLX__PROBATION_NONE ||
				      blx__waits_find(waits, BLX__WAIT_RETURN, node->name))) {
		return NULL;
	}
	if (stable != NULL && stable->since_ns + lease_ns_of(node) > from_ns) {
		from_ns = stable->since_ns + lease_ns_of(node);
	}
	if (history->fault != NULL && waits->now_ns >= from_ns) {
		return history->fault;
	}
	return history->lapsed_ns >= from_ns && history->lapsed_ns != 0 &&
			       waits->now_ns - history->lapsed_ns < lease_ns_of(node)
		       ? BLX__LEASE_RENEWED_LATE
		       : NULL;
}

/* The host has had a whole lease to report the stops of the services that it has lost. A refusal
 * would end a lease that it has, and with it the services that cannot leave. */
static int escalate(const struct blx__scene *scene, const struct blx__scene_node *node,
	const struct blx__lease_history *history)
{
	if (node->facts.probation == BLX__PROBATION_NONE) {
		return BLX__PROBATION_WARNED;
	}
	return blx__is_on_probation(node->facts.probation) && history->fault != NULL &&
			       holds_up_service(scene, node)
		       ? BLX__PROBATION_FENCING
		       : BLX__PROBATION_FLAPPING;
}

static int relax(const struct blx__scene *scene, const struct blx__scene_node *node,
	const struct blx__lease_history *history, bool has_returned)
{
	int state = node->facts.probation;
	bool has_lease = has_returned && history->fault == NULL && history->renewed_ns != 0;

	if (state == BLX__PROBATION_NONE) {
		return state;
	}
	if (state == BLX__PROBATION_FENCING) {
		return holds_up_service(scene, node) ? state : BLX__PROBATION_FLAPPING;
	}
	if (has_returned && is_stable(scene, node) && has_lease) {
		return BLX__PROBATION_NONE;
	}
	if (!has_lease || (state != BLX__PROBATION_FLAPPING && state != BLX__PROBATION_RESYNCING)) {
		return state;
	}
	return awaits_replica(scene, node) ? BLX__PROBATION_RESYNCING : BLX__PROBATION_RECOVERING;
}

struct blx__probation_step blx__probation_judge(const struct blx__scene *scene,
	const struct blx__scene_node *node, const struct blx__lease_history *history)
{
	const struct blx__leader_wait *stable = follow_waits(scene->waits, node, history);
	struct blx__probation_step step = {.state = node->facts.probation};

	PRE(!scene->share.is_remote); /* only the leader of the system group hears renewals */

	if (node->gone || node->lease_ms == 0) {
		step.state = BLX__PROBATION_NONE;
	} else if (is_excused(node)) {
		step.state =
			blx__is_on_probation(step.state) ? BLX__PROBATION_RECOVERING : step.state;
	} else {
		step.lapse = find_new_lapse(scene->waits, node, history, stable);
		step.state = step.lapse != NULL ? escalate(scene, node, history)
						: relax(scene, node, history, stable != NULL);
	}
	step.is_due = step.lapse != NULL || step.state != node->facts.probation;
	/* A single lapse costs nothing. */
	POST(node->facts.probation != BLX__PROBATION_NONE || !blx__is_on_probation(step.state));
	return step;
}
