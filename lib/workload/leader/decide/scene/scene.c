/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/scene/scene.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "workload/leader/decide/health.h"
#include "workload/leader/decide/place/newer_data.h"
#include "workload/leader/decide/scene/scene_entries.h"
#include "workload/leader/decide/stay.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/host_id.h"
#include "workload/leader/decide/recovery.h"

#include <string.h>

void blx__scene_init(struct blx__scene *scene, struct blx__waits *waits)
{
	*scene = (struct blx__scene){.waits = waits, .notes = &scene->own_notes};
	blx__rule_index_init(&scene->rule_index);
}

void blx__scene_finish(struct blx__scene *scene)
{
	size_t i;

	blx_place_model_free(scene->notes->model);
	blx__scene_reports_finish(&scene->notes->reports);
	for (i = 0; i < BLX__SCENE_INDEXES; i++) {
		blx__table_finish(&scene->indexes[i]);
	}
	for (i = 0; i < BLX__SCENE_ROLLS; i++) {
		blx__roll_finish(&scene->rolls[i]);
	}
	blx__scene_init(scene, scene->waits);
}

/* ---- lookups -------------------------------------------------------------------- */

const struct blx__scene_service *blx__scene_service_of(
	const struct blx__scene *scene, const char *name)
{
	return blx__roll_find(&scene->rolls[BLX__SCENE_SERVICES], name);
}

struct blx__service_notes *blx__scene_note_service(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	struct blx__service_notes *notes = service->notes;

	if (!notes->is_listed) {
		notes->is_listed = true;
		notes->next = scene->notes->services;
		scene->notes->services = notes;
	}
	return notes;
}

void blx__scene_moved(const struct blx__scene *scene, const char *name)
{
	const struct blx__scene_service *service = blx__scene_service_of(scene, name);

	if (service != NULL) {
		blx__scene_note_service(scene, service)->moved = true;
	}
}

const struct blx__scene_node *blx__scene_node_of(const struct blx__scene *scene, const char *name)
{
	return blx__roll_find(&scene->rolls[BLX__SCENE_NODES], name);
}

const struct blx__scene_vm *blx__scene_vm_of(const struct blx__scene *scene, const char *name)
{
	const struct blx__scene_vm *vm = blx__roll_find(&scene->rolls[BLX__SCENE_VMS], name);

	return vm != NULL && vm->is_managed ? vm : NULL;
}

/* Tries the index of the hint before it searches. */
static const struct blx__scene_node *find_again(
	const struct blx__scene *scene, const char *name, size_t hint)
{
	return hint < scene->nodes_count && strcmp(scene->nodes[hint]->name, name) == 0
		       ? scene->nodes[hint]
		       : blx__roll_find(&scene->rolls[BLX__SCENE_NODES], name);
}

const struct blx__scene_node *blx__scene_owner_of(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return service->owner[0] != '\0' ? find_again(scene, service->owner, service->owner_hint)
					 : NULL;
}

const struct blx__scene_node *blx__scene_last_node_of(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return service->seen_node[0] != '\0'
		       ? find_again(scene, service->seen_node, service->last_hint)
		       : NULL;
}

void blx__scene_find_nodes(const struct blx__scene *scene, struct blx__scene_service *service)
{
	const struct blx__scene_node *owner = blx__scene_owner_of(scene, service);
	const struct blx__scene_node *last;

	service->owner_hint = owner != NULL ? owner->index : 0;
	service->last_hint = owner != NULL ? owner->index : service->last_hint;
	last = blx__scene_last_node_of(scene, service);
	service->last_hint = last != NULL ? last->index : 0;
}

bool blx__scene_has_migration(const struct blx__scene *scene, const char *id)
{
	return blx__roll_find(&scene->rolls[BLX__SCENE_MIGRATIONS], id) != NULL;
}

int blx__scene_read(const struct blx__scene *scene, int kind, const char *name, void *ret_record,
	uint64_t *ret_revision)
{
	return blx__scene_read_as(scene, blx__record_of(kind), name, ret_record, ret_revision);
}

int blx__scene_read_as(const struct blx__scene *scene, const struct blx__record *of,
	const char *name, void *ret_record, uint64_t *ret_revision)
{
	struct blx__key key;
	int rv = blx__key_child(of->what, of->dir, name, &key, NULL) == 0 ? 0 : BLX_EINVAL;
	const struct blx__item *item =
		rv == 0 ? blx__tree_get(scene->tree, key.bytes, key.len) : NULL;

	*ret_revision = item != NULL ? item->mod_revision : 0;
	if (item == NULL) {
		memset(ret_record, 0, of->size);
		return rv;
	}
	return blx__record_decode(of, blx__item_value(item), item->value_len, ret_record, NULL);
}

bool blx__scene_holds(const struct blx__scene *scene, const char *name)
{
	uint64_t revision;

	return !scene->share.is_sharded || scene->share.holds(name, &revision, scene->share.data);
}

uint64_t blx__scene_revision_of(const struct blx__scene *scene, const char *name)
{
	uint64_t revision = scene->revision;

	if (scene->share.is_sharded) {
		(void)scene->share.holds(name, &revision, scene->share.data);
	}
	return revision;
}

/* ---- when a service can be given away ------------------------------------------- */

int64_t blx__scene_fence_ns(const struct blx__scene *scene,
	const struct blx__scene_service *service, const struct blx__scene_node *node)
{
	/* No lease is confirmed for a node without a record, but an earlier lease may still run. */
	int64_t lease_ms = node != NULL && node->lease_ms > 0 ? node->lease_ms : BLX__LEASE_MAX_MS;

	return blx__fence_ns(lease_ms, service->fence_ms, scene->margin_ns);
}

bool blx__scene_is_fenced(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	PRE(service->fence_ms > 0 && service->fence_ms <= service->stop_agreed);

	if (service->shared) {
		/* The record has room to remember the node. */
		return service->left_count < BLX__VALUES_MAX;
	}
	if (blx__stay_awaits_host(service)) {
		return false;
	}
	if (blx__host_is_former(name)) { /* only a recovery leaves a run on such a host */
		return !blx__recovery_holds(scene, service);
	}
	if (blx__recovery_left_ns(scene, service->stop_agreed) > 0) {
		return false;
	}
	if (scene->share.is_sharded && node != NULL) {
		return blx__scene_has_lapsed(service, node);
	}
	return scene->kept_ago(name, scene->data) >= blx__scene_fence_ns(scene, service, node);
}

bool blx__scene_is_clear(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	if (service->owner[0] != '\0' || blx__stay_is_untraced(service) ||
		blx__recovery_holds(scene, service)) {
		return false;
	}
	return service->seen_node[0] == '\0' || service->seen == BLX_SERVICE_STOPPED ||
	       service->seen == BLX_SERVICE_FAILED ||
	       blx__scene_is_fenced(scene, service, service->seen_node);
}

bool blx__scene_node_is_lost(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	if (node == NULL || node->evicted || node->gone || node->health == BLX_HEALTH_FAILED) {
		return true;
	}
	return scene->share.is_remote ? node->facts.status == BLX_HOST_FAILED
				      : blx__health_unkept(&scene->limits, node->lease_ms,
						scene->kept_ago(node->name, scene->data));
}

/* A new leader counts from its election, so only the record tells it of an earlier failure. */
bool blx__scene_node_only_lacks_lease(
	const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return node != NULL && !node->evicted && !node->gone && !node->shutting_down &&
	       node->health == BLX_HEALTH_DEGRADED &&
	       (node->facts.status == BLX_HOST_FAILED || blx__scene_node_is_lost(scene, node));
}

static bool awaits_member(
	const struct blx__scene *scene, const struct blx__scene_node *node, const char *name)
{
	return (node == NULL || !node->claimed) && scene->has_member != NULL &&
	       scene->has_member(name, scene->data);
}

static bool can_get(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return !blx__scene_node_is_lost(scene, node) && !node->shutting_down &&
	       !awaits_member(scene, node, node->name);
}

bool blx__scene_is_lost(const struct blx__scene *scene, const char *name)
{
	return blx__scene_node_is_lost(scene, blx__scene_node_of(scene, name));
}

bool blx__scene_is_leaving(const struct blx__scene *scene, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	return blx__scene_node_is_lost(scene, node) || node->shutting_down;
}

bool blx__scene_awaits_member(const struct blx__scene *scene, const char *name)
{
	return awaits_member(scene, blx__scene_node_of(scene, name), name);
}

bool blx__scene_can_get(const struct blx__scene *scene, const char *name)
{
	return can_get(scene, blx__scene_node_of(scene, name));
}

/* Only the leader of the system group hears renewals. */
bool blx__scene_is_ailing(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return (scene->has_slow_disk != NULL &&
		       scene->has_slow_disk((uint64_t)node->facts.member, scene->data)) ||
	       (!scene->share.is_remote && node->lease_ms > 0 &&
		       scene->kept_ago(node->name, scene->data) >
			       node->lease_ms * BLX__NS_PER_MS / 2);
}

/* ---- the model ------------------------------------------------------------------ */

/* Time alone makes a node lost or ailing, so each look asks again. */
static void note_lost(const struct blx__scene *scene, blx_place_model *model)
{
	size_t i;

	for (i = 0; i < model->nodes_count; i++) {
		const char *name = blx__word_text(&model->words, model->nodes[i].name);
		/* Both lists are read from one tree, and sorted by name. But jansson can report a
		 * lack of memory as invalid text, and one list then lacks a node. */
		bool is_same = i < scene->nodes_count && strcmp(scene->nodes[i]->name, name) == 0;

		model->nodes[i].lost = is_same ? !can_get(scene, scene->nodes[i])
					       : !blx__scene_can_get(scene, name);
		model->nodes[i].is_ailing = is_same && blx__scene_is_ailing(scene, scene->nodes[i]);
	}
}

blx_place_model *blx__scene_model(const struct blx__scene *scene)
{
	if (scene->notes->has_model) {
		return scene->notes->model;
	}
	if (scene->notes->model == NULL && blx_place_model_create(&scene->notes->model) != 0) {
		return NULL;
	}
	scene->notes->model->gives_services = true;
	if (blx__model_follow(scene->notes->model, scene->tree, scene->revision) != 0) {
		return NULL;
	}
	note_lost(scene, scene->notes->model);
	scene->notes->has_model = true;
	return scene->notes->model;
}
