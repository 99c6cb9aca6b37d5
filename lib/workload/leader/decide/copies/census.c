/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "placement/place.h"
#include "store/record/cluster/probation.h"
#include "store/record/input/kept_all.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/ports.h"

#include <string.h>

/* A new copy that is not ready for this long casts doubt on its version. */
#define LATE_MS 10000

/* ---- nodes ---------------------------------------------------------------------- */

static bool find_zones(struct blx__copies *copies)
{
	const blx_place_model *model = copies->model;
	BLX__CLEANUP_FREE size_t *firsts = blx__calloc(model->nodes_count + 1, sizeof *firsts);
	BLX__CLEANUP_FREE blx__word *zones = blx__calloc(model->nodes_count + 1, sizeof *zones);
	blx__word key = blx__word_find(&model->words, "zone");
	size_t count = 0;

	for (size_t i = 0; firsts != NULL && zones != NULL && i < model->nodes_count; i++) {
		size_t k = 0;

		zones[count] = blx__plan_label_of(&model->nodes[i], key);
		firsts[count] = i;
		while (zones[k] != zones[count]) {
			k++;
		}
		copies->nodes[i].zone = firsts[k];
		count += k == count;
	}
	return firsts != NULL && zones != NULL;
}

static int role_of(const struct blx__copies *copies, int64_t digest)
{
	int role = 0;

	while (role < BLX__TEMPLATE_ROLES &&
		(copies->versions[role] == NULL || copies->versions[role]->digest != digest)) {
		role++;
	}
	return role;
}

/* Hosts also report on the units of copies that are on other nodes. */
static void note_faults(struct blx__copies *copies, size_t node)
{
	const struct blx__plan_units *units =
		blx__model_units(copies->model, &copies->model->nodes[node]);
	int *lacks = copies->nodes[node].lacks_unit;

	for (size_t i = 0; units != NULL && i < units->count; i++) {
		const struct blx__unit_row *row = &units->rows[i];
		const struct blx__scene_service *service =
			row->fault != BLX__UNIT_FAULT_NONE &&
					blx__copy_name_is_of(row->service, copies->name)
				? blx__scene_service_of(copies->scene, row->service)
				: NULL;
		int role = service != NULL ? role_of(copies, service->copy_digest)
					   : BLX__TEMPLATE_ROLES;

		if (role != BLX__TEMPLATE_ROLES) {
			lacks[role] = row->fault;
			if (role == BLX__TARGET || copies->nodes[node].cause == NULL) {
				copies->nodes[node].cause = row;
			}
		}
	}
	if (copies->versions[BLX__STABLE] != NULL && lacks[BLX__TARGET] != lacks[BLX__STABLE] &&
		lacks[BLX__TARGET] != BLX__UNIT_FAULT_NO_PORT && /* their ports may differ */
		lacks[BLX__STABLE] != BLX__UNIT_FAULT_NO_PORT &&
		blx__template_runs_same(
			&copies->templates[BLX__TARGET], &copies->templates[BLX__STABLE])) {
		lacks[BLX__TARGET] =
			lacks[BLX__TARGET] != 0 ? lacks[BLX__TARGET] : lacks[BLX__STABLE];
		lacks[BLX__STABLE] = lacks[BLX__TARGET];
	}
}

/* A node on probation counts as failed for each version, so that it is chosen last. */
static void note_probation(struct blx__copies *copies)
{
	for (size_t i = 0; i < copies->model->nodes_count; i++) {
		for (int role = 0; role < BLX__TEMPLATE_ROLES; role++) {
			copies->nodes[i].has_failed[role] |=
				blx__is_on_probation(copies->model->nodes[i].probation);
		}
	}
}

void blx__copies_count_on(struct blx__copies *copies, size_t node, int change)
{
	struct blx__copies_node *at = &copies->nodes[node];

	at->copies += (unsigned)change;
	copies->nodes[at->zone].zone_copies += (unsigned)change;
}

/* ---- one copy ------------------------------------------------------------------- */

static uint64_t reasons_of(const struct blx__copies *copies, const struct blx__copy *copy, int role)
{
	struct blx__place_request request =
		blx__place_request_of(copy->service->name, &copies->templates[role]);
	uint64_t reasons;

	request.ignores_units = true;
	request.ports = copies->ports[role];
	reasons = blx__place_reasons(copies->model, &request, copy->service->copy_node);
	return reasons != UINT64_MAX ? reasons : 0; /* out of memory: the copy stays */
}

/* Limits on the number of copies hold when a copy is placed. Later, each of the copies that exceed
 * one together would seem to be at fault. */
bool blx__copies_is_excluded(
	const struct blx__copies *copies, const struct blx__copy *copy, int role)
{
	const struct blx__service *template = &copies->templates[role];
	uint64_t lasting = UINT64_C(1) << BLX__REASON_TAINT;

	for (size_t i = 0; i < template->constraints_count; i++) {
		int kind = template->constraints[i].kind;

		if (kind != BLX__CONSTRAINT_SPREAD && kind != BLX__CONSTRAINT_MAX_PER_NODE) {
			lasting |= UINT64_C(1) << (BLX__REASON_CONSTRAINT + i);
		}
	}
	return (reasons_of(copies, copy, role) & lasting) != 0;
}

/* True if the node can have only one copy, and an earlier staying one is there. */
static bool is_second(const struct blx__copies *copies, const struct blx__copy *copy)
{
	if (copies->nodes[copy->node].copies == 0) {
		return false;
	}
	for (const struct blx__copy *other = copies->list; other < copy; other++) {
		if (other->node == copy->node && other->phase == BLX__COPY_STAYING &&
			(copies->record.is_on_each_node ||
				other->service->unit_hash == copy->service->unit_hash)) {
			return true;
		}
	}
	return false;
}

/* A process that runs needs its program and its user no longer, also while its check fails. */
static bool is_at_fault(const struct blx__copy *copy)
{
	if (copy->fault == BLX__UNIT_FAULT_NO_PROGRAM || copy->fault == BLX__UNIT_FAULT_NO_USER) {
		return copy->service->seen != BLX_SERVICE_RUNNING;
	}
	if (copy->fault == BLX__UNIT_FAULT_NO_CARRIER) {
		return false; /* it goes only if another node fits: copies.c */
	}
	return copy->fault != BLX__UNIT_FAULT_NONE && !copy->service->is_ready;
}

static enum blx__copy_phase phase_of(const struct blx__copies *copies, const struct blx__copy *copy,
	const struct blx__scene_node *node)
{
	const struct blx__scene_service *service = copy->service;
	bool is_known = copy->role != BLX__TEMPLATE_ROLES;

	if (service->wanted != BLX_SERVICE_RUNNING || service->is_withdrawn) {
		return BLX__COPY_ENDING;
	}
	if (service->is_suspended && copy->node != BLX__NO_NODE) {
		return BLX__COPY_STAYING;
	}
	if (copy->lacks_lease) {
		return BLX__COPY_LEAVING;
	}
	if (node == NULL || is_at_fault(copy) || blx__copy_lacks_program(copies, copy)) {
		return BLX__COPY_DEAD;
	}
	if (service->owner[0] == '\0' && service->reason == BLX_REASON_NO_PLACE &&
		(!is_known || reasons_of(copies, copy, copy->role) != 0)) {
		return BLX__COPY_DEAD;
	}
	return node->draining || is_second(copies, copy) ||
			       (is_known && blx__copies_is_excluded(copies, copy, copy->role))
		       ? BLX__COPY_LEAVING
		       : BLX__COPY_STAYING;
}

/* Adds change, 1 or -1, to each count that has the active copy. */
static void count_active(struct blx__copies *copies, const struct blx__copy *copy, size_t change)
{
	bool is_staying = copy->phase == BLX__COPY_STAYING;
	bool is_updated = is_staying && copy->role == BLX__TARGET;
	bool is_unproven = is_updated && !copy->is_healthy && !copy->is_excused;
	bool is_late = is_unproven && copy->service != NULL && !copy->is_ready &&
		       (copy->service->failures > 0 || blx__copy_is_older(copies, copy, LATE_MS));
	bool is_starting =
		is_staying && !copy->is_healthy &&
		(copy->service == NULL || copy->is_ready ||
			(copy->service->failures == 0 &&
				!blx__copy_is_older(copies, copy, copies->record.update.deadline)));

	copies->staying += is_staying ? change : 0;
	copies->leaving += is_staying ? 0 : change;
	copies->updated += is_updated ? change : 0;
	copies->proven += is_updated && copy->is_healthy ? change : 0;
	copies->unproven += is_unproven ? change : 0;
	copies->late += is_late ? change : 0;
	copies->stable += is_staying && copy->role == BLX__STABLE ? change : 0;
	copies->outdated += copy->role != BLX__TARGET ? change : 0;
	copies->healthy += copy->is_healthy ? change : 0;
	copies->starting += is_starting ? change : 0;
}

static void note_failures(struct blx__copies *copies, struct blx__copy *copy)
{
	struct blx__copies_node *node = &copies->nodes[copy->node];
	int64_t limit = copies->templates[copy->role].failures_max;

	copy->is_failing = !copy->service->is_ready &&
			   copy->service->failures >= (limit > 0 ? limit : BLX__COPY_FAILURES_MAX);
	copy->is_excused = copy->is_failing && copy->role == BLX__TARGET &&
			   node->has_failed[BLX__TARGET] && copies->failed_nodes[BLX__TARGET] == 1;
	node->has_unhealthy[copy->role] |= !copy->is_healthy;
}

/* Its unit has yet to take the secrets and files of its template. */
static bool awaits_reload(const struct blx__copies *copies, const struct blx__copy *copy)
{
	return copy->role == BLX__TARGET && copies->reload_digest != 0 &&
	       copy->service->inputs_digest != copies->reload_digest;
}

static void classify(struct blx__copies *copies, struct blx__copy *copy)
{
	const struct blx__scene_service *service = copy->service;
	const struct blx__scene_node *node = blx__scene_node_of(copies->scene, service->copy_node);
	bool only_lacks_lease = blx__scene_node_only_lacks_lease(copies->scene, node);

	copy->lacks_lease = only_lacks_lease && copy->node != BLX__NO_NODE && service->shared &&
			    service->is_ready;
	if (copy->node == BLX__NO_NODE || only_lacks_lease ||
		blx__scene_is_leaving(copies->scene, service->copy_node)) {
		node = NULL;
	}
	copy->phase = phase_of(copies, copy, node);
	copy->is_ready = service->is_ready && (node != NULL || copy->lacks_lease) &&
			 blx__copies_lost_port(copies, copy) == NULL;
	/* The record of a silent host still says Running. */
	copy->is_healthy = copy->is_ready && node != NULL && node->health == BLX_HEALTH_HEALTHY &&
			   blx__copy_is_older(copies, copy, copies->record.update.healthy_for) &&
			   !awaits_reload(copies, copy);
	if (copy->phase == BLX__COPY_STAYING && copy->role != BLX__TEMPLATE_ROLES) {
		note_failures(copies, copy);
	}
	if (blx__copy_is_active(copy)) {
		count_active(copies, copy, 1);
		blx__copies_count_on(copies, copy->node, 1);
		copies->has_stable = copies->has_stable || copy->role == BLX__STABLE;
	} else if (node != NULL && !node->draining &&
		   (copy->fault == BLX__UNIT_FAULT_NONE || copy->role == BLX__TEMPLATE_ROLES)) {
		copies->ending++;
		blx__copies_count_on(copies, copy->node, 1);
	}
}

/* The model lacks a copy that no node has got yet. False: out of memory. */
static bool locate(struct blx__copies *copies, struct blx__copy *copy)
{
	const struct blx__scene_service *service = copy->service;
	const struct blx__plan_node *node = blx__model_node(copies->model, service->copy_node);
	struct blx__place_use use = {
		.name = service->name, .cpu = service->cpu, .memory = service->memory};

	copy->role = role_of(copies, service->copy_digest);
	/* There is no version to fail. The copy still has other contents, and so is replaced. */
	if (awaits_reload(copies, copy) && service->reload_failed == copies->reload_digest &&
		!blx__rollout_is_on_trial(copies)) {
		copy->role = BLX__TEMPLATE_ROLES;
	}
	copy->node = node != NULL ? (size_t)(node - copies->model->nodes) : BLX__NO_NODE;
	if (node == NULL) {
		return true;
	}
	copies->nodes[copy->node].records++;
	copy->fault = blx__model_unit_row(copies->model, node, service->name).fault;
	if (service->wanted != BLX_SERVICE_RUNNING || service->node[0] != '\0' ||
		copy->role == BLX__TEMPLATE_ROLES ||
		(service->notes->moved && !service->is_foreign)) {
		return true;
	}
	use.group = copies->templates[copy->role].group;
	use.ports = copies->ports[copy->role];
	return blx__model_add_use(copies->model, service->copy_node, &use) == 0;
}

/* ---- all copies ----------------------------------------------------------------- */

/* The template of a VM has no address yet, but its copies get one if it names a pool. False: out of
 * memory. */
static bool find_ports(struct blx__copies *copies, int role)
{
	BLX__CLEANUP_FREE struct blx__vm *vm = NULL;

	copies->ports[role] = blx__host_ports_of(&copies->templates[role]);
	if (!copies->templates[role].vm || copies->ports[role].count == 0) {
		return true;
	}
	vm = blx__malloc(sizeof *vm);
	if (vm == NULL || blx__deployment_vm(copies->versions[role], vm, NULL) != 0) {
		return false;
	}
	for (size_t i = 0; i < vm->networks_count; i++) {
		if (vm->networks[i].address_pool[0] != '\0') {
			copies->ports[role].count = 0;
		}
	}
	return true;
}

static int64_t reload_digest_of(const struct blx__copies *copies)
{
	const struct blx__service *template = &copies->templates[BLX__TARGET];
	struct blx__kept_id id;

	if (copies->versions[BLX__TARGET] == NULL || !template->reload) {
		return 0;
	}
	id = blx__kept_id_of(template);
	if (!blx__kept_has_all(copies->scene->tree, &id, template->secrets, template->files)) {
		return 0; /* its hosts reload nothing */
	}
	return blx__sources_digest(copies->scene->tree, &id, template->secrets, template->files);
}

bool blx__copies_take_census(struct blx__copies *copies)
{
	bool ok;

	copies->state = blx__rollout_state_of(copies);
	copies->reload_digest = reload_digest_of(copies);
	copies->model = blx__scene_model(copies->scene);
	if (copies->model == NULL) {
		return false;
	}
	copies->nodes = blx__calloc(copies->model->nodes_count + 1, sizeof *copies->nodes);
	ok = copies->nodes != NULL && find_zones(copies);
	for (int role = 0; ok && role < BLX__TEMPLATE_ROLES; role++) {
		if (copies->versions[role] != NULL) {
			blx__failures_read(copies, role);
			ok = find_ports(copies, role);
		}
	}
	for (size_t i = 0; ok && i < copies->model->nodes_count; i++) {
		note_faults(copies, i);
	}
	if (ok) {
		blx__preflights_read(copies);
		note_probation(copies);
	}
	for (size_t i = 0; ok && i < copies->count; i++) {
		ok = locate(copies, &copies->list[i]);
	}
	for (size_t i = 0; ok && i < copies->count; i++) {
		classify(copies, &copies->list[i]);
	}
	/* The record says so only after this look, which must give the version no further copy. */
	if (ok && copies->state != BLX__ROLLOUT_PAUSED &&
		blx__rollout_find_failed_reload(copies, NULL) != NULL) {
		copies->state = BLX__ROLLOUT_FAILED;
	}
	return ok;
}

void blx__copies_count_new(struct blx__copies *copies, int role, size_t node)
{
	count_active(copies, &(struct blx__copy){.phase = BLX__COPY_STAYING, .role = role}, 1);
	blx__copies_count_on(copies, node, 1);
	copies->nodes[node].records++;
	copies->nodes[node].has_unhealthy[role] = true;
	copies->created[role]++;
}

void blx__copies_count_reloaded(struct blx__copies *copies, struct blx__copy *copy)
{
	PRE(copy->phase == BLX__COPY_STAYING && copy->role != BLX__TARGET);

	count_active(copies, copy, (size_t)-1);
	copy->role = BLX__TARGET;
	copy->is_healthy = false;
	copy->is_reloaded = true;
	count_active(copies, copy, 1);
}

void blx__copies_choose(struct blx__copies *copies, struct blx__copy *copy)
{
	PRE(blx__copy_is_active(copy));

	count_active(copies, copy, (size_t)-1);
	blx__copies_count_on(copies, copy->node, -1);
	copy->was_staying = copy->phase == BLX__COPY_STAYING;
	copies->ending += copy->was_staying;
	copy->phase = BLX__COPY_ENDING;
	copy->is_chosen = true;
}

bool blx__copies_can_spare(
	const struct blx__copies *copies, const struct blx__copy *copy, size_t minimum)
{
	return !copy->service->is_suspended &&
	       (!copy->is_ready || copies->healthy - copy->is_healthy >= minimum);
}

bool blx__copies_is_last_good(const struct blx__copies *copies, const struct blx__copy *copy)
{
	for (size_t i = 0; copy->role == BLX__STABLE && i < copies->count; i++) {
		const struct blx__copy *other = &copies->list[i];

		if (other != copy && other->phase == BLX__COPY_STAYING &&
			other->role == BLX__STABLE && (other->is_ready || !copy->is_ready)) {
			return false;
		}
	}
	return copy->role == BLX__STABLE;
}
