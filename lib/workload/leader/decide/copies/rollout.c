/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/mem.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* How long a new version waits for a missing secret or file, which a script may be about to put. */
#define INPUTS_DEADLINE_MS INT64_C(5000)

/* Likewise for a program that a host has failed to get, which it tries again, and for what else
 * the hosts lack. */
#define PROGRAM_DEADLINE_MS INT64_C(3000)

/* A host has this time for its check, even with a shorter deadline. */
#define PREFLIGHT_DEADLINE_MS INT64_C(5000)

/* ---- replacing ------------------------------------------------------------------ */

/* The outdated copies that have had their turn, and stay all the same. */
struct spared {
	const struct blx__copy *by_minimum; /* NULL: none */
	bool is_last_good;                  /* one is the last good copy beside the canaries */
};

/* Each ending copy will be replaced by one of the target, unless there are too many. */
static bool has_turn(const struct blx__copies *copies)
{
	return copies->ending + copies->unproven < (size_t)copies->record.update.parallel &&
	       copies->ending < blx__rollout_share_left(copies) &&
	       (copies->record.is_on_each_node || copies->staying <= (size_t)copies->record.copies);
}

/* With a copy on each node, the target's constraints may exclude a node on purpose. Its copy goes
 * only after the target has succeeded elsewhere. */
static bool is_replaceable(struct blx__copies *copies, const struct blx__copy *copy)
{
	if (blx__rollout_lacks_inputs(copies, NULL)) {
		return false;
	}
	return blx__copies_find_node(copies, BLX__TARGET, copy) != BLX__NO_NODE ||
	       (copies->record.is_on_each_node && copies->proven > 0 &&
		       copies->state != BLX__ROLLOUT_CANARY &&
		       blx__copies_is_excluded(copies, copy, BLX__TARGET));
}

/* Returns the index at which a round begins. The copy with the floating address comes last, so that
 * a rollout moves the address once. */
static size_t first_to_replace(const struct blx__copies *copies)
{
	size_t end = copies->count;

	while (end > 0 && !blx__copies_has_vip(copies, &copies->list[end - 1])) {
		end--;
	}
	return end;
}

/* The copy serves throughout, so neither the minimum nor "after" keeps it from that. */
static void reload(struct blx__copies *copies, struct blx__copy *copy, struct spared *spared)
{
	if (blx__rollout_lacks_inputs(copies, NULL)) {
		copies->is_blocked = true;
	} else if (copies->state == BLX__ROLLOUT_CANARY && blx__copies_is_last_good(copies, copy)) {
		spared->is_last_good = true;
	} else {
		blx__copies_reload(copies, copy);
	}
}

/* Returns whether the host that would get the copy's replacement has yet to check the target. */
static bool awaits_preflight(struct blx__copies *copies, const struct blx__copy *copy)
{
	size_t node = copies->has_unchecked ? blx__copies_find_node(copies, BLX__TARGET, copy)
					    : BLX__NO_NODE;

	return node != BLX__NO_NODE && copies->nodes[node].is_unchecked;
}

/* Replaces the copies with that template that are ready, or those that are not. */
static void replace(struct blx__copies *copies, int role, bool are_ready, struct spared *spared)
{
	/* A revert does not wait to replace what serves nobody. */
	bool is_urgent = !are_ready && copies->state == BLX__ROLLOUT_STEADY;
	size_t first = first_to_replace(copies);

	for (size_t i = 0; i < copies->count; i++) {
		struct blx__copy *copy = &copies->list[(first + i) % copies->count];

		if (copy->phase != BLX__COPY_STAYING || copy->role != role ||
			copy->is_ready != are_ready || !(is_urgent || has_turn(copies))) {
			continue;
		}
		if (blx__copies_can_reload(copies, copy)) {
			reload(copies, copy, spared);
		} else if (!blx__copies_can_spare(copies, copy, copies->minimum)) {
			spared->by_minimum = copy;
		} else if (!is_urgent && !is_replaceable(copies, copy)) {
			copies->is_blocked = true;
		} else if (copies->state == BLX__ROLLOUT_CANARY &&
			   blx__copies_is_last_good(copies, copy)) {
			spared->is_last_good = true;
		} else if (are_ready && blx__rollout_awaits_after(copies, NULL)) {
			copies->is_held = true;
			return;
		} else if (are_ready && awaits_preflight(copies, copy)) {
			copies->is_held = copies->awaits_host = true;
			return;
		} else {
			blx__copies_choose(copies, copy);
		}
	}
}

/* Starts a new copy before an old one stops. False: no node fits. */
static bool surge(struct blx__copies *copies)
{
	size_t node = blx__copies_find_node(copies, BLX__TARGET, NULL);

	if (node != BLX__NO_NODE) {
		(void)blx__copies_create(copies, BLX__TARGET, node);
	}
	return node != BLX__NO_NODE;
}

/* for_surge: an old copy would make room, but the minimum cannot spare it. */
static void wait_while_blocked(struct blx__copies *copies, bool for_surge)
{
	struct blx__why *why = &copies->why;
	size_t len;

	if (blx__rollout_lacks_inputs(copies, why)) {
		copies->waits_for = BLX__WAITS_FOR_CAPACITY;
		return;
	}
	blx__copies_wait_for_capacity(copies, BLX__TARGET);
	len = strlen(why->text);
	if (for_surge && !copies->is_held && !copies->lacks_program) {
		(void)snprintf(why->text + len, sizeof why->text - len,
			"; min_healthy lets no old copy stop first");
	}
}

static void explain_hold(struct blx__copies *copies)
{
	if (!blx__rollout_awaits_after(copies, &copies->why) && copies->awaits_host) {
		(void)snprintf(copies->why.text, sizeof copies->why.text,
			"the hosts are checking the new version");
	}
}

static bool is_in_flight(const struct blx__copies *copies)
{
	return copies->ending + copies->starting + copies->unproven > 0;
}

/* Returns true if the target has all the copies that it can get before its promotion. */
static bool replace_next(struct blx__copies *copies)
{
	bool may_surge =
		!copies->record.is_on_each_node && copies->staying == (size_t)copies->record.copies;
	struct spared spared = {0};

	if (copies->bar != BLX__JOB_BAR_NONE) {
		copies->is_held = true;
		if (copies->waits_for == BLX__WAITS_FOR_NOTHING) {
			explain_hold(copies);
		}
		return false;
	}
	replace(copies, BLX__TEMPLATE_ROLES, false, &spared);
	replace(copies, BLX__STABLE, false, &spared);
	replace(copies, BLX__TEMPLATE_ROLES, true, &spared);
	replace(copies, BLX__STABLE, true, &spared);
	if (is_in_flight(copies)) {
		copies->is_blocked = false;
		copies->is_held = false;
		return false;
	}
	if (spared.by_minimum != NULL && may_surge && copies->minimum == copies->staying) {
		copies->is_blocked = !surge(copies);
	} else if (spared.by_minimum != NULL) {
		blx__copies_wait_for_minimum(copies, spared.by_minimum, copies->minimum);
	}
	if (copies->is_blocked) {
		wait_while_blocked(copies, spared.by_minimum != NULL);
	}
	if (copies->is_held && copies->waits_for == BLX__WAITS_FOR_NOTHING) {
		explain_hold(copies);
	}
	if (copies->is_blocked || copies->is_held || spared.by_minimum != NULL) {
		return false;
	}
	return spared.is_last_good ? !(may_surge && surge(copies)) : copies->updated > 0;
}

void blx__rollout_continue(struct blx__copies *copies)
{
	size_t left = blx__rollout_share_left(copies);
	bool has_all = left == 0 || replace_next(copies);

	copies->is_promotable = copies->state == BLX__ROLLOUT_CANARY &&
				(copies->proven >= blx__rollout_canaries(copies) ||
					(has_all && copies->proven == copies->updated));
	if (copies->is_promotable && !copies->record.update.auto_promote) {
		copies->waits_for = BLX__WAITS_FOR_PROMOTION;
		(void)snprintf(copies->why.text, sizeof copies->why.text,
			"%s for \"blixard deploy promote %.63s\"",
			copies->proven > 0 ? "the canaries are healthy, and wait"
					   : "no node fits a canary beside the last old copy, so "
					     "the version waits",
			copies->name);
	}
}

/* ---- success and failure -------------------------------------------------------- */

static bool lacks_copies(const struct blx__copies *copies)
{
	for (size_t i = 0; copies->record.is_on_each_node && i < copies->model->nodes_count; i++) {
		if (copies->model->nodes[i].lost || copies->model->nodes[i].draining) {
			return true;
		}
	}
	return copies->proven < copies->staying || copies->proven < (size_t)copies->record.copies;
}

/* A paused or failed version must not become the stable one because the old copies are lost. */
static bool is_complete(const struct blx__copies *copies)
{
	if (copies->outdated + copies->unproven + copies->ending > 0 ||
		blx__rollout_lacks_promotion(copies)) {
		return false;
	}
	if (blx__rollout_is_halted(copies) && lacks_copies(copies)) {
		return false;
	}
	return copies->proven > 0 && copies->proven >= copies->minimum;
}

/* Returns whether the version cannot be tried on a further node. */
static bool is_stuck(const struct blx__copies *copies)
{
	return !is_in_flight(copies) && !copies->is_held && !copies->is_promotable;
}

/* The revert deletes the copy's record, so the version keeps what that says. */
static void add_detail(
	const struct blx__copies *copies, const struct blx__copy *copy, char why[BLX__DETAIL_MAX])
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	size_t len = strlen(why);
	uint64_t revision;

	if (service == NULL || blx__scene_read(copies->scene, BLX_RECORD_SERVICE,
				       copy->service->name, service, &revision) != 0) {
		return;
	}
	if (service->detail[0] != '\0' && len + sizeof ": " < BLX__DETAIL_MAX) {
		(void)snprintf(why + len, BLX__DETAIL_MAX - len, ": %.*s",
			(int)(BLX__DETAIL_MAX - len - sizeof ": "), service->detail);
	}
	blx__free(service->extra);
}

static size_t count_nodes_with(const struct blx__copies *copies, int fault)
{
	size_t count = 0;

	for (size_t i = 0; i < copies->model->nodes_count; i++) {
		count += copies->nodes[i].lacks_unit[BLX__TARGET] == fault;
	}
	return count;
}

/* A host that lacks the program, the user, a port or a carrier says nothing about the version,
 * unless all do. Any other fault counts like failures. */
static bool fault_fails_version(struct blx__copies *copies, int fault)
{
	if (fault != BLX__UNIT_FAULT_NO_PROGRAM && fault != BLX__UNIT_FAULT_NO_USER &&
		fault != BLX__UNIT_FAULT_NO_GUARD && fault != BLX__UNIT_FAULT_NO_PORT &&
		fault != BLX__UNIT_FAULT_NO_CARRIER) {
		return fault != BLX__UNIT_FAULT_NONE &&
		       (count_nodes_with(copies, fault) > 1 || is_stuck(copies));
	}
	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (copy->phase == BLX__COPY_STAYING &&
			copies->nodes[copy->node].lacks_unit[BLX__TARGET] == BLX__UNIT_FAULT_NONE) {
			return false;
		}
	}
	return copies->updated == 0 &&
	       blx__copies_find_node(copies, BLX__TARGET, NULL) == BLX__NO_NODE;
}

/* Failures on one node may be the host's fault, so they count only if no other node can tell. */
static bool failures_fail_version(const struct blx__copies *copies)
{
	return copies->failed_nodes[BLX__TARGET] > 1 || is_stuck(copies) ||
	       !blx__failures_are_kept(copies);
}

/* The copy will be removed, and its logs are asked for by its name and node. Without memory, the
 * version only lacks these. */
static void note_failed_copy(const struct blx__copies *copies, const struct blx__copy *copy)
{
	json_t *version = copies->versions[BLX__TARGET]->json;

	(void)json_object_set_new(version, "failed_copy", json_string(copy->service->name));
	(void)json_object_set_new(version, "failed_node", json_string(copy->service->copy_node));
}

static bool has_failed_reload(const struct blx__copies *copies, char ret_why[BLX__DETAIL_MAX])
{
	const struct blx__copy *copy = blx__rollout_find_failed_reload(copies, ret_why);

	if (copy != NULL) {
		note_failed_copy(copies, copy);
	}
	return copy != NULL;
}

static bool has_crashed(struct blx__copies *copies, char ret_why[BLX__DETAIL_MAX])
{
	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];
		const struct blx__scene_service *service = copy->service;

		if (copy->role != BLX__TARGET || copy->is_ready) {
			continue;
		}
		if (blx__rollout_is_on_trial(copies) && fault_fails_version(copies, copy->fault)) {
			struct blx__unit_row row = blx__model_unit_row(
				copies->model, &copies->model->nodes[copy->node], service->name);
			char text[BLX__DETAIL_MAX / 2];

			blx__unit_row_explain(&row, text, sizeof text);
			(void)snprintf(
				ret_why, BLX__DETAIL_MAX, "%.63s %s", service->copy_node, text);
			return true;
		}
		if (copy->is_failing && !copy->is_chosen && failures_fail_version(copies)) {
			(void)snprintf(ret_why, BLX__DETAIL_MAX,
				"%s has failed %" PRId64 " times on %s%s", service->name,
				service->failures, service->copy_node,
				copies->failed_nodes[BLX__TARGET] > 1
					? ", as a copy has on another node"
					: "");
			add_detail(copies, copy, ret_why);
			note_failed_copy(copies, copy);
			return true;
		}
	}
	return false;
}

static void explain_overdue(const struct blx__copies *copies, char ret_why[BLX__DETAIL_MAX])
{
	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];
		const char *port = blx__copies_lost_port(copies, copy);

		if (copy->phase == BLX__COPY_STAYING && port != NULL) {
			(void)snprintf(ret_why, BLX__DETAIL_MAX,
				"%.63s does not listen on its port %.15s at the address of %.63s, "
				"unlike "
				"the last version: is it bound to loopback?",
				copy->service->name, port, copy->service->copy_node);
			return;
		}
		if (copy->phase == BLX__COPY_STAYING && copy->role == BLX__TARGET &&
			!copy->is_healthy) {
			(void)snprintf(ret_why, BLX__DETAIL_MAX,
				"%s did not get healthy on %s within the deadline",
				copy->service->name, copy->service->copy_node);
			add_detail(copies, copy, ret_why);
			note_failed_copy(copies, copy);
			return;
		}
	}
	(void)snprintf(ret_why, BLX__DETAIL_MAX,
		"no further copy got healthy within the deadline%s%.190s",
		copies->why.text[0] != '\0' ? ": " : "", copies->why.text);
}

/* The entry still describes the previous decision, and a wait for a download is no wait there. */
static bool has_download_just_failed(const struct blx__copies *copies)
{
	return copies->lacks_program && copies->waits_for != BLX__WAITS_FOR_NOTHING &&
	       !copies->entry->notes->is_waiting;
}

static bool has_stalled_for(const struct blx__copies *copies, int64_t ms)
{
	return blx__waits_is_over(copies->scene->waits, BLX__WAIT_ROLLOUT, copies->name,
		copies->rollout_cause, ms * BLX__NS_PER_MS);
}

/* The deadline counts from the last copy that became healthy, or from a failed download. It does
 * not count while the rollout waits for an operator or for old copies, which says nothing about the
 * new version. */
static bool is_overdue(struct blx__copies *copies, char ret_why[BLX__DETAIL_MAX])
{
	struct blx__waits *waits = copies->scene->waits;
	uint64_t cause = copies->rollout_cause;
	bool lacks_node = (copies->waits_for == BLX__WAITS_FOR_CAPACITY ||
				  copies->waits_for == BLX__WAITS_FOR_PROGRAM) &&
			  (copies->is_blocked || copies->outdated == 0);

	if (copies->updated == copies->proven && !lacks_node && !copies->is_held) {
		blx__waits_end(waits, BLX__WAIT_ROLLOUT, copies->name);
		return false;
	}
	if (has_download_just_failed(copies)) {
		(void)blx__waits_begin(waits, BLX__WAIT_ROLLOUT, copies->name, cause, 0);
	}
	blx__waits_note_progress(waits, BLX__WAIT_ROLLOUT, copies->name, cause, copies->proven);
	if ((copies->is_blocked && blx__rollout_is_on_trial(copies) &&
		    has_stalled_for(copies, INPUTS_DEADLINE_MS) &&
		    blx__rollout_lacks_inputs(copies, NULL)) ||
		(has_stalled_for(copies, PROGRAM_DEADLINE_MS) && is_stuck(copies) &&
			(copies->lacks_program || blx__rollout_is_refused(copies)))) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s", copies->why.text);
		return true;
	}
	if (!has_stalled_for(copies, copies->record.update.deadline) ||
		(copies->awaits_host && !has_stalled_for(copies, PREFLIGHT_DEADLINE_MS))) {
		return false;
	}
	explain_overdue(copies, ret_why);
	return true;
}

static int fail_target(struct blx__copies *copies, const char *why)
{
	const struct blx__version *stable = copies->versions[BLX__STABLE];
	int rv = blx__version_set_state(copies->versions[BLX__TARGET], BLX__VERSION_FAILED, why);

	if (rv != 0 || stable == NULL || !copies->record.update.revert) {
		return rv;
	}
	return blx__deployment_add_version(
		copies->record.root, &(struct blx__version){.cause = BLX__CAUSE_REVERT,
					     .from = stable->version,
					     .created_at = copies->scene->time_ns,
					     .template = stable->template});
}

bool blx__rollout_judge(struct blx__copies *copies)
{
	const struct blx__version *target = copies->versions[BLX__TARGET];
	char why[BLX__DETAIL_MAX];

	if (target->state != BLX__VERSION_COMPLETE && is_complete(copies)) {
		return blx__version_set_state(target, BLX__VERSION_COMPLETE, NULL) == 0;
	}
	if (copies->is_promotable && copies->record.update.auto_promote) {
		return json_object_set_new(target->json, "promoted", json_true()) == 0;
	}
	return target->state == BLX__VERSION_PENDING && !copies->record.paused &&
	       (has_failed_reload(copies, why) || has_crashed(copies, why) ||
		       is_overdue(copies, why)) &&
	       fail_target(copies, why) == 0;
}
