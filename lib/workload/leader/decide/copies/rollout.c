/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/mem.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* ---- how far it may go ---------------------------------------------------------- */

/* True if the target's template has yet to prove itself against an earlier one. */
static bool is_on_trial(const struct blx__copies *copies)
{
	return copies->versions[BLX__STABLE] != NULL;
}

static bool is_halted(const struct blx__copies *copies)
{
	return copies->record.paused ||
	       (is_on_trial(copies) && copies->versions[BLX__TARGET]->state == BLX__VERSION_FAILED);
}

static bool has_healthy_canaries(const struct blx__copies *copies)
{
	return copies->updated - copies->unproven >= (size_t)copies->record.update.canaries;
}

/* Returns how many more copies may get the target's template before its promotion. */
static size_t canaries_left(const struct blx__copies *copies)
{
	const struct blx__update *update = &copies->record.update;

	if (update->canaries == 0 || !is_on_trial(copies) ||
		copies->versions[BLX__TARGET]->promoted ||
		(update->auto_promote && has_healthy_canaries(copies))) {
		return SIZE_MAX;
	}
	return (size_t)update->canaries > copies->updated
		       ? (size_t)update->canaries - copies->updated
		       : 0;
}

bool blx__rollout_is_on(const struct blx__copies *copies)
{
	return copies->outdated > 0 && !is_halted(copies) &&
	       !(canaries_left(copies) == 0 && has_healthy_canaries(copies));
}

bool blx__rollout_admits(const struct blx__copies *copies)
{
	return !copies->has_stable ||
	       (!is_halted(copies) && canaries_left(copies) > 0 &&
		       copies->unproven < (size_t)copies->record.update.parallel);
}

/* ---- replacing ------------------------------------------------------------------ */

/* Each ending copy will be replaced by one of the target. */
static bool has_turn(const struct blx__copies *copies)
{
	return copies->ending + copies->unproven < (size_t)copies->record.update.parallel &&
	       copies->ending < canaries_left(copies);
}

/* With a copy on each node, the target's constraints may exclude a node on purpose. Its copy goes
 * only after the target has succeeded elsewhere. */
static bool is_replaceable(struct blx__copies *copies, const struct blx__copy *copy)
{
	return blx__copies_find_node(copies, BLX__TARGET, copy) != BLX__NO_NODE ||
	       (copies->record.is_on_each_node && copies->updated > copies->unproven &&
		       canaries_left(copies) == SIZE_MAX &&
		       blx__copies_is_excluded(copies, copy, BLX__TARGET));
}

/* Replaces the outdated copies that are ready, or those that are not. Returns one that the minimum
 * has spared, or NULL. */
static const struct blx__copy *replace(struct blx__copies *copies, bool are_ready)
{
	const struct blx__copy *spared = NULL;

	for (size_t i = 0; i < copies->count; i++) {
		struct blx__copy *copy = &copies->list[i];
		/* A revert does not wait to replace what serves nobody. */
		bool is_urgent = !are_ready && !is_on_trial(copies);

		if (copy->phase != BLX__COPY_STAYING || copy->role == BLX__TARGET ||
			copy->is_ready != are_ready || !(is_urgent || has_turn(copies))) {
			continue;
		}
		if (!blx__copies_can_spare(copies, copy, copies->minimum)) {
			spared = copy;
		} else if (is_urgent || is_replaceable(copies, copy)) {
			blx__copies_choose(copies, copy);
		} else {
			copies->is_blocked = true;
		}
	}
	return spared;
}

/* The minimum spares no copy at all, so a new one starts before an old one stops. */
static void surge(struct blx__copies *copies)
{
	size_t node = blx__copies_find_node(copies, BLX__TARGET, NULL);

	copies->is_blocked = node == BLX__NO_NODE;
	if (!copies->is_blocked) {
		(void)blx__copies_create(copies, BLX__TARGET, node);
	}
}

void blx__rollout_continue(struct blx__copies *copies)
{
	const struct blx__deployment *record = &copies->record;
	const struct blx__copy *spared;

	if (!blx__rollout_is_on(copies)) {
		if (copies->outdated > 0 && !is_halted(copies)) {
			copies->waits_for = BLX__WAITS_FOR_PROMOTION;
			(void)snprintf(copies->why.text, sizeof copies->why.text,
				"the canaries are healthy, and wait for \"blixard deploy "
				"promote\"");
		}
		return;
	}
	(void)replace(copies, false);
	spared = replace(copies, true);
	if (copies->ending + copies->starting + copies->unproven > 0) {
		copies->is_blocked = false;
	} else if (spared != NULL && !record->is_on_each_node &&
		   copies->staying == (size_t)record->copies &&
		   copies->minimum == copies->staying) {
		surge(copies);
	} else if (spared != NULL) {
		blx__copies_wait_for_minimum(copies, spared, copies->minimum);
	}
	if (copies->is_blocked) {
		blx__copies_wait_for_capacity(copies, BLX__TARGET);
	}
}

/* ---- success and failure -------------------------------------------------------- */

static bool is_complete(const struct blx__copies *copies)
{
	return copies->outdated == 0 && copies->unproven == 0 && copies->ending == 0 &&
	       copies->updated > 0 && copies->updated >= copies->minimum;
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

/* A host that lacks the program, the user, a port or a carrier says nothing about the version,
 * unless all do. */
static bool fault_fails_version(struct blx__copies *copies, int fault)
{
	if (fault != BLX__UNIT_FAULT_NO_PROGRAM && fault != BLX__UNIT_FAULT_NO_USER &&
		fault != BLX__UNIT_FAULT_NO_GUARD && fault != BLX__UNIT_FAULT_NO_PORT &&
		fault != BLX__UNIT_FAULT_NO_CARRIER) {
		return fault != BLX__UNIT_FAULT_NONE;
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

static bool has_crashed(struct blx__copies *copies, char ret_why[BLX__DETAIL_MAX])
{
	int64_t limit = copies->templates[BLX__TARGET].failures_max;

	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];
		const struct blx__scene_service *service = copy->service;

		if (copy->role != BLX__TARGET || copy->is_ready) {
			continue;
		}
		if (is_on_trial(copies) && fault_fails_version(copies, copy->fault)) {
			struct blx__unit_row row = blx__model_unit_row(
				copies->model, &copies->model->nodes[copy->node], service->name);
			char text[BLX__DETAIL_MAX / 2];

			blx__unit_row_explain(&row, text, sizeof text);
			(void)snprintf(
				ret_why, BLX__DETAIL_MAX, "%.63s %s", service->copy_node, text);
			return true;
		}
		if (copy->phase == BLX__COPY_STAYING &&
			service->failures >= (limit > 0 ? limit : BLX__COPY_FAILURES_MAX)) {
			(void)snprintf(ret_why, BLX__DETAIL_MAX,
				"%s has failed %" PRId64 " times on %s", service->name,
				service->failures, service->copy_node);
			add_detail(copies, copy, ret_why);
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
			return;
		}
	}
	(void)snprintf(ret_why, BLX__DETAIL_MAX,
		"no further copy got healthy within the deadline%s%.190s",
		copies->why.text[0] != '\0' ? ": " : "", copies->why.text);
}

/* The deadline counts from the last copy that became healthy. It does not count while the rollout
 * waits for an operator or for old copies, which says nothing about the new version. */
static bool is_overdue(struct blx__copies *copies, char ret_why[BLX__DETAIL_MAX])
{
	struct blx__scene_deployment *entry = copies->entry;
	const struct blx__scene *scene = copies->scene;
	size_t healthy = copies->updated - copies->unproven;
	bool lacks_node = copies->waits_for == BLX__WAITS_FOR_CAPACITY &&
			  (copies->is_blocked || copies->outdated == 0);

	if (copies->unproven == 0 && !lacks_node) {
		entry->progress_ns = 0;
		return false;
	}
	if (entry->progress_ns < scene->deployments_since_ns || healthy > entry->healthy_max) {
		entry->progress_ns = scene->mono_ns;
	}
	entry->healthy_max = healthy > entry->healthy_max ? healthy : entry->healthy_max;
	if (scene->mono_ns - entry->progress_ns < copies->record.update.deadline * BLX__NS_PER_MS) {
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
	return target->state == BLX__VERSION_PENDING && !copies->record.paused &&
	       (has_crashed(copies, why) || is_overdue(copies, why)) &&
	       fail_target(copies, why) == 0;
}
