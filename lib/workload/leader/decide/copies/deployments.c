/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the deployments that need a decision, and the copies of each. */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/mem.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/place/vip.h"
#include "workload/leader/decide/scene/scene_index.h"
#include "workload/leader/decide/service/situation.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/table/defined.h"
#include "store/record/input/inputs.h"
#include "store/record/input/secret.h"

#include <string.h>

/* The most deployments that one look decodes. The next look continues behind them. */
#define DECIDED_MAX 64

/* A deployment at rest is still checked this often: other services may have freed capacity. */
#define RECHECK_NS (5 * BLX__NS_PER_S)
/* The same while a host lacks something for a copy. No record that the digests cover changes when
 * that host is mended. */
#define RECHECK_FAULT_NS BLX__NS_PER_S

/* The services whose names begin like those of a deployment's copies. */
struct range {
	const struct blx__scene_service *const *first;
	size_t count;
};

static struct range range_of(const struct blx__scene *scene, const char *name)
{
	size_t first;
	size_t count = blx__scene_find_copies(scene, name, &first);

	return (struct range){count > 0 ? &scene->services[first] : NULL, count};
}

static uint64_t mix(uint64_t digest, uint64_t number)
{
	digest = (digest ^ number) * UINT64_C(0x9e3779b97f4a7c15);
	return digest ^ digest >> 29;
}

static uint64_t digest_of_nodes(const struct blx__scene *scene)
{
	uint64_t digest = 1;

	for (size_t i = 0; i < scene->nodes_count; i++) {
		const struct blx__scene_node *node = scene->nodes[i];

		digest = mix(digest, 2 * node->revision + blx__scene_node_is_lost(scene, node));
	}
	return digest;
}

static uint64_t digest_of_sources(const struct blx__tree *tree)
{
	return mix(blx__tree_hash_below(tree, BLX__FILES_DIR),
		blx__tree_hash_below(tree, BLX__SECRETS_DIR));
}

/* Starts the clock of each copy whose record is new. Returns a digest of the copies. */
static uint64_t note_copies(const struct blx__scene *scene, struct range range)
{
	uint64_t digest = 1;

	for (size_t i = 0; i < range.count; i++) {
		const struct blx__scene_service *service = range.first[i];

		if (blx__scene_has_deployment(service)) {
			(void)blx__scene_waited_ns(scene, BLX__WAIT_COPY, service);
			digest = mix(digest, service->revision);
		}
	}
	return digest;
}

/* ---- one deployment ------------------------------------------------------------- */

static bool read_record(struct blx__copies *copies)
{
	struct blx__deployment *record = &copies->record;
	const struct blx__item *item = NULL;
	const struct blx__version *stable;
	struct blx__key key;

	if (blx__key_child("a deployment", BLX__DEPLOYMENTS_DIR, copies->name, &key, NULL) == 0) {
		item = blx__tree_get(copies->scene->tree, key.bytes, key.len);
	}
	if (item == NULL ||
		blx__deployment_decode(blx__item_value(item), item->value_len, record, NULL) != 0) {
		return false;
	}
	if (!blx__deployment_is_idle(record)) {
		stable = blx__deployment_stable(record, 0);
		copies->versions[BLX__TARGET] = blx__deployment_target(record);
		if (stable != NULL && stable->digest != copies->versions[BLX__TARGET]->digest) {
			copies->versions[BLX__STABLE] = stable;
		}
	}
	for (int role = 0; role < BLX__TEMPLATE_ROLES; role++) {
		if (copies->versions[role] != NULL &&
			blx__deployment_template(copies->name, copies->versions[role],
				&copies->templates[role], NULL) != 0) {
			return false;
		}
	}
	return true;
}

/* The store may refuse for good what the inputs need. The copies then go on by the stored record.
 * False: out of memory. */
static bool decide_counted(struct blx__copies *copies)
{
	bool is_held = blx__copies_bind_inputs(copies);

	if (!is_held && copies->is_written) {
		blx__deployment_finish(&copies->record);
		copies->is_written = false;
		copies->has_input_notes = false;
		if (!read_record(copies)) {
			return false;
		}
	}
	if (!is_held) {
		blx__copies_decide(copies);
	}
	blx__rollout_check(copies);
	return true;
}

/* Returns how long only a change of some record can give the decider something to do. */
static int64_t rest_ns(const struct blx__copies *copies)
{
	int64_t ns = RECHECK_NS;

	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (blx__copy_is_active(copy) ? !copy->is_healthy
					      : copy->service->wanted != BLX_SERVICE_STOPPED) {
			return 0;
		}
		ns = copy->fault != BLX__UNIT_FAULT_NONE ? RECHECK_FAULT_NS : ns;
	}
	return copies->is_blocked || copies->is_held || copies->awaits_dependent ? 0 : ns;
}

static void note_figures(const struct blx__copies *copies)
{
	const struct blx__deployment *record = &copies->record;
	const struct blx__version *target = copies->versions[BLX__TARGET];
	size_t wanted =
		record->is_on_each_node ? copies->staying + copies->ending : (size_t)record->copies;

	copies->entry->notes->wanted = target != NULL ? wanted : 0;
	copies->entry->notes->is_waiting = copies->waits_for != BLX__WAITS_FOR_NOTHING;
	copies->entry->notes->has_failed =
		target != NULL &&
		(target->state == BLX__VERSION_FAILED || target->cause == BLX__CAUSE_REVERT);
}

/* The deadline restarts with another version or deadline, a promotion, a pause, a stop, and a try
 * on a further node. */
uint64_t blx__rollout_cause_of(const struct blx__deployment *record)
{
	const struct blx__version *target;
	uint64_t digest = 1;

	if (blx__deployment_is_idle(record)) {
		return digest;
	}
	target = blx__deployment_target(record);
	digest = mix(mix(digest, (uint64_t)target->version), (uint64_t)target->created_at);
	digest = mix(mix(digest, target->promoted != 0), record->paused != 0);
	digest = mix(digest, (uint64_t)record->update.deadline);
	return mix(digest, json_object_size(json_object_get(target->json, "failed_on")));
}

/* Nobody asks for the wait during a pause, after which the cause is the old one again. Nor does
 * anybody after the rollout, when the wait would only get checkpoints. */
static void note_rollout_cause(struct blx__copies *copies)
{
	struct blx__waits *waits = copies->scene->waits;
	const struct blx__leader_wait *wait =
		blx__waits_find(waits, BLX__WAIT_ROLLOUT, copies->name);

	copies->rollout_cause = blx__rollout_cause_of(&copies->record);
	if (wait != NULL &&
		(wait->cause != copies->rollout_cause ||
			blx__deployment_target(&copies->record)->state != BLX__VERSION_PENDING)) {
		blx__waits_end(waits, BLX__WAIT_ROLLOUT, copies->name);
	}
}

static bool begin_decision(struct blx__copies *copies)
{
	if (copies->entry != NULL) {
		if (!read_record(copies)) {
			return false;
		}
		note_rollout_cause(copies);
		copies->bar = blx__rollout_bar_of(copies);
	}
	return blx__copies_take_census(copies);
}

/* entry NULL: the deployment was removed. Returns how long it may rest. An unreadable record
 * leaves the copies as they are. */
static int64_t decide(const struct blx__scene *scene, struct blx__moves *moves, const char *name,
	const struct blx__scene_deployment *entry, blx__will_leave *will_leave)
{
	BLX__CLEANUP_FREE struct blx__copies *copies = blx__calloc(1, sizeof *copies);
	struct range range = range_of(scene, name);
	size_t before = moves->count;
	int64_t quiet_ns = 0;

	if (copies == NULL) {
		return 0;
	}
	copies->scene = scene;
	copies->moves = moves;
	copies->will_leave = will_leave;
	copies->name = name;
	copies->entry = entry;
	copies->vip = blx__vip_of(scene, name);
	blx__defined_init(&blx__update_record, &copies->record.update);
	copies->list = blx__calloc(range.count + 1, sizeof *copies->list);
	for (size_t i = 0; copies->list != NULL && i < range.count; i++) {
		if (range.first[i]->copy_digest != 0) {
			copies->list[copies->count++].service = range.first[i];
		}
	}
	if (copies->list != NULL && begin_decision(copies) && decide_counted(copies)) {
		if (entry != NULL) {
			note_figures(copies);
		}
		quiet_ns = moves->count == before ? rest_ns(copies) : 0;
	}
	blx__deployment_finish(&copies->record);
	blx__free(copies->nodes);
	blx__free(copies->list);
	return quiet_ns;
}

/* ---- all deployments ------------------------------------------------------------ */

static void end_orphans(const struct blx__scene *scene, struct blx__moves *moves)
{
	const struct blx__scene_service *service;
	char name[BLX_NAME_SIZE] = "";

	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, !blx__moves_full(moves)) {
		if (!blx__service_has_upkeep(service, BLX__UPKEEP_ORPHAN) ||
			!blx__scene_has_deployment(service) ||
			blx__copy_name_is_of(service->name, name)) {
			continue;
		}
		memcpy(name, service->name, sizeof name);
		name[strcspn(name, ".")] = '\0';
		if (blx__scene_deployment_of(scene, service) == NULL) {
			(void)note_copies(scene, range_of(scene, name));
			(void)decide(scene, moves, name, NULL, NULL);
		}
	}
}

static bool has_rested(const struct blx__scene *scene, const struct blx__scene_deployment *entry)
{
	return blx__waits_elapsed(scene->waits, BLX__WAIT_RECHECK, entry->name, entry->revision) >=
	       entry->notes->rest_ns;
}

void blx__plan_deployments(
	const struct blx__scene *scene, blx__will_leave *will_leave, struct blx__moves *moves)
{
	size_t first = scene->notes->next_deployment;
	size_t left = DECIDED_MAX;
	uint64_t sources;
	uint64_t nodes;

	if (scene->deployments_count + scene->copies_count == 0 ||
		!blx__deployments_are_allowed(scene->tree)) {
		return;
	}
	nodes = digest_of_nodes(scene);
	sources = digest_of_sources(scene->tree);
	for (size_t i = 0; i < scene->deployments_count; i++) {
		size_t at = (first + i) % scene->deployments_count;
		const struct blx__scene_deployment *entry = scene->deployments[at];
		uint64_t digest;

		if (entry->notes->copies_digest == 0) {
			entry->notes->copies_digest =
				note_copies(scene, range_of(scene, entry->name));
		}
		digest = mix(entry->notes->has_sources ? nodes ^ sources : nodes,
			entry->notes->copies_digest);
		if (left > 0 && !blx__moves_full(moves) &&
			(digest != entry->notes->digest || has_rested(scene, entry))) {
			left--;
			scene->notes->next_deployment = at + 1;
			entry->notes->digest = digest;
			entry->notes->rest_ns =
				decide(scene, moves, entry->name, entry, will_leave);
			(void)blx__waits_begin(
				scene->waits, BLX__WAIT_RECHECK, entry->name, entry->revision, 0);
		}
	}
	end_orphans(scene, moves);
}
