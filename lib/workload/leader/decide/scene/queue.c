/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/scene/queue.h"

#include "store/record/deployment/vip.h"
#include "workload/leader/decide/scene/scene_entries.h"
#include "workload/leader/decide/scene/settled.h"
#include "workload/leader/decide/service/situation.h"
#include "workload/leader/decide/recovery.h"

/* ---- what depends on a record ---------------------------------------------------- */

/* An entry enters its roll, or leaves it. */
struct change {
	struct blx__scene *scene;
	enum blx__scene_roll roll;
	void *entry;
	bool enters;
	int code;
};

static void index_by_key(struct change *change, enum blx__scene_index index, uint64_t key)
{
	struct blx__table *table = &change->scene->indexes[index];
	struct blx__table_link *link = blx__index_link(index, change->entry);

	if (change->enters && change->code == 0) {
		change->code = blx__table_add(table, link, key);
	} else if (link->at != NULL) {
		blx__table_remove(table, link);
	}
}

static void index_by_name(struct change *change, enum blx__scene_index index, const char *name)
{
	if (name[0] != '\0') {
		index_by_key(change, index, blx__index_key(name));
	}
}

/* Returns the entry; NULL: there is none. */
static void *wake_named(struct blx__scene *scene, enum blx__scene_roll roll, const char *name)
{
	void *entry = blx__roll_edit(&scene->rolls[roll], name);

	blx__roll_wake(&scene->rolls[roll], entry);
	return entry;
}

static void wake_indexed(struct blx__scene *scene, enum blx__scene_roll roll,
	enum blx__scene_index index, const char *name)
{
	for (struct blx__table_link *link =
			blx__table_find(&scene->indexes[index], blx__index_key(name));
		link != NULL; link = blx__table_find_next(link)) {
		blx__roll_wake(&scene->rolls[roll], blx__index_entry(index, link));
	}
}

static void follow_service(struct change *change)
{
	struct blx__scene *scene = change->scene;
	struct blx__scene_service *service = change->entry;
	const struct blx__scene_deployment *deployment =
		blx__scene_has_deployment(service) ? blx__scene_deployment_of(scene, service)
						   : NULL;

	index_by_name(change, BLX__SERVICES_BY_OWNER, service->owner);
	index_by_name(change, BLX__SERVICES_BY_PARTNER, service->partner);
	index_by_name(change, BLX__SERVICES_BY_COLOCATION, service->colocation);
	index_by_key(change, BLX__SERVICES_BY_UNIT, service->unit_hash);
	service->placement = wake_named(scene, BLX__SCENE_PLACEMENTS, service->name);
	service->use = wake_named(scene, BLX__SCENE_USES, service->name);
	(void)wake_named(scene, BLX__SCENE_VMS, service->name);
	(void)wake_named(scene, BLX__SCENE_RESERVATIONS, service->name);
	(void)wake_named(scene, BLX__SCENE_JOBS, service->name);
	wake_indexed(scene, BLX__SCENE_SERVICES, BLX__SERVICES_BY_PARTNER, service->name);
	if (deployment != NULL) {
		deployment->notes->copies_digest = 0;
	}
	if (service->copy_digest != 0) {
		char vip[BLX_NAME_SIZE];

		blx__vip_name(service->name, vip);
		(void)wake_named(scene, BLX__SCENE_SERVICES, vip);
	}
}

static void follow_placement(struct change *change)
{
	const struct blx__scene_placement *placement = change->entry;
	struct blx__scene_service *service =
		wake_named(change->scene, BLX__SCENE_SERVICES, placement->name);

	if (service != NULL) {
		service->placement = change->enters ? placement : NULL;
	}
}

static void follow_use(struct change *change)
{
	const struct blx__scene_use *use = change->entry;
	struct blx__scene_service *service =
		wake_named(change->scene, BLX__SCENE_SERVICES, use->name);

	index_by_key(change, BLX__USES_BY_UNIT, use->unit_hash);
	if (service != NULL) {
		service->use = change->enters ? use : NULL;
	}
}

/* The services of a node that is not steady are due already. */
static void follow_node(struct change *change)
{
	struct blx__scene_node *node = change->entry;

	if (node->claimed) {
		const uint64_t pair[] = {blx__index_key(node->name), (uint64_t)node->facts.member};

		change->scene->members_digest ^= blx__table_hash(pair, sizeof pair);
	}
	if (node->is_steady) {
		wake_indexed(
			change->scene, BLX__SCENE_SERVICES, BLX__SERVICES_BY_OWNER, node->name);
	}
}

static void follow_vm(struct change *change)
{
	const struct blx__scene_vm *vm = change->entry;

	(void)wake_named(change->scene, BLX__SCENE_SERVICES, vm->name);
	wake_indexed(change->scene, BLX__SCENE_CLAIMS, BLX__CLAIMS_BY_VM, vm->name);
}

static void follow_reservation(struct change *change)
{
	const struct blx__scene_reservation *reservation = change->entry;

	(void)wake_named(change->scene, BLX__SCENE_VMS, reservation->name);
}

static void follow_claim(struct change *change)
{
	const struct blx__scene_claim *claim = change->entry;

	index_by_name(change, BLX__CLAIMS_BY_VM, claim->vm);
}

static void follow_deployment(struct change *change)
{
	const struct blx__scene_deployment *deployment = change->entry;
	struct blx__roll *services = &change->scene->rolls[BLX__SCENE_SERVICES];
	size_t first;
	size_t count = blx__scene_find_copies(change->scene, deployment->name, &first);

	for (size_t i = 0; i < count; i++) {
		blx__roll_wake(services, services->list[first + i]);
	}
}

static void follow(struct change *change, void *entry, bool enters)
{
	static void (*const followers[BLX__SCENE_ROLLS])(struct change *) = {
		[BLX__SCENE_SERVICES] = follow_service,
		[BLX__SCENE_PLACEMENTS] = follow_placement,
		[BLX__SCENE_USES] = follow_use,
		[BLX__SCENE_NODES] = follow_node,
		[BLX__SCENE_VMS] = follow_vm,
		[BLX__SCENE_RESERVATIONS] = follow_reservation,
		[BLX__SCENE_CLAIMS] = follow_claim,
		[BLX__SCENE_DEPLOYMENTS] = follow_deployment,
	};

	change->entry = entry;
	change->enters = enters;
	if (followers[change->roll] != NULL) {
		followers[change->roll](change);
	}
}

static int on_enter(void *entry, void *data)
{
	struct change *change = data;

	follow(change, entry, true);
	return change->code;
}

static void on_leave(void *entry, void *data)
{
	follow(data, entry, false);
}

/* Their notes are outdated now, and the moves may have failed. */
static void wake_noted(struct blx__scene *scene)
{
	while (scene->notes->services != NULL) {
		struct blx__service_notes *notes = scene->notes->services;

		scene->notes->services = notes->next;
		notes->is_listed = false;
		blx__roll_wake(&scene->rolls[BLX__SCENE_SERVICES],
			blx__container_of(notes, struct blx__scene_service, own_notes));
	}
}

int blx__queue_take_changes(struct blx__scene *scene, const struct blx__tree *tree, uint64_t more)
{
	struct change change = {.scene = scene};
	struct blx__roll_observer observer = {on_enter, on_leave, &change};
	int rv = 0;

	wake_noted(scene); /* before any entry is replaced */
	for (; rv == 0 && change.roll < BLX__SCENE_ROLLS; change.roll++) {
		rv = blx__roll_grow(&scene->rolls[change.roll], &blx__scene_kinds[change.roll],
			tree, more, &observer);
	}
	return rv;
}

/* ---- what becomes due without a change of a roll --------------------------------- */

static void wake_for_share(struct blx__scene *scene)
{
	uint64_t now = (uint64_t)scene->share.version << 4 | (uint64_t)scene->has_waivers << 3 |
		       (uint64_t)scene->has_outcomes << 2 | (uint64_t)scene->has_use_ports << 1 |
		       scene->has_unit_reports;

	for (size_t i = 0; now != scene->settled_under && i < BLX__SCENE_ROLLS; i++) {
		blx__roll_wake_all(&scene->rolls[i]);
	}
	scene->settled_under = now;
}

/* Any service may have a host that the new member of a node has replaced. */
static void wake_for_members(struct blx__scene *scene)
{
	if (scene->settled_members != scene->members_digest) {
		scene->settled_members = scene->members_digest;
		blx__roll_wake_all(&scene->rolls[BLX__SCENE_SERVICES]);
	}
}

static void wake_for_nodes(struct blx__scene *scene)
{
	for (size_t i = 0; scene->services_count > 0 && i < scene->nodes_count; i++) {
		struct blx__scene_node *node = scene->rolls[BLX__SCENE_NODES].list[i];
		bool was_steady = node->is_steady;

		node->index = i;
		node->is_lost = blx__scene_node_is_lost(scene, node);
		node->is_steady = blx__scene_node_is_steady(scene, node);
		if (was_steady && !node->is_steady) {
			wake_indexed(
				scene, BLX__SCENE_SERVICES, BLX__SERVICES_BY_OWNER, node->name);
		}
	}
}

static void note_due_time(struct blx__scene *scene, const struct blx__scene_job *job)
{
	if (job->next_at > scene->time_ns && job->next_at < scene->jobs_due_at) {
		scene->jobs_due_at = job->next_at;
	}
}

static void wake_for_calendars(struct blx__scene *scene)
{
	if (scene->time_ns < scene->jobs_due_at) {
		return;
	}
	scene->jobs_due_at = INT64_MAX;
	for (size_t i = 0; i < scene->jobs_count; i++) {
		struct blx__scene_job *job = scene->rolls[BLX__SCENE_JOBS].list[i];

		note_due_time(scene, job);
		if (job->next_at != 0 && job->next_at <= scene->time_ns) {
			blx__roll_wake(&scene->rolls[BLX__SCENE_JOBS], job);
		}
	}
}

static void wake_reported(struct blx__scene *scene, const char *name)
{
	struct blx__scene_service *service = wake_named(scene, BLX__SCENE_SERVICES, name);

	if (service != NULL && service->owner[0] == '\0' && service->migration[0] == '\0' &&
		service->wanted == BLX_SERVICE_STOPPED) {
		service->upkeep |= 1U << BLX__UPKEEP_GATES;
	}
}

/* A service is due for as long as some host reports that it runs the unit without having the
 * service (gates.h). Updating the model in each pass also spares a later pass a backlog. */
static void add_reported(struct blx__scene *scene)
{
	const blx_place_model *model = scene->services_count > 0 ? blx__scene_model(scene) : NULL;

	if (model == NULL || model->active_reports == 0) {
		return;
	}
	for (size_t i = 0; i < model->nodes_count; i++) {
		const struct blx__plan_units *units = blx__model_units(model, &model->nodes[i]);

		for (size_t k = 0; units != NULL && k < units->count; k++) {
			if (units->rows[k].active) {
				wake_reported(scene, units->rows[k].service);
			}
		}
	}
	blx__roll_settle(&scene->rolls[BLX__SCENE_SERVICES], NULL, NULL);
}

/* ---- a pass ---------------------------------------------------------------------- */

/* Forgets the moves of the last pass, which may have failed. */
static void reset_service(struct blx__scene *scene, struct blx__scene_service *service)
{
	blx__scene_find_nodes(scene, service);
	if (service->share_version != scene->share.version) {
		service->share_version = scene->share.version;
		service->is_foreign = !blx__scene_holds(scene, service->name);
	}
	if (service->checked_members != scene->members_digest) {
		blx__scene_check_hosts(scene, service);
	}
	service->notes->moved = service->is_foreign;
	service->notes->is_planned = false;
	blx__service_classify(scene, service);
}

static bool try_settle(void *entry, bool was_woken, void *data)
{
	const struct change *change = data;

	if (change->roll == BLX__SCENE_SERVICES) {
		struct blx__scene_service *service = entry;

		if (was_woken || !service->is_timeless || blx__recovery_is_open(change->scene)) {
			reset_service(change->scene, service);
		}
	} else if (change->roll == BLX__SCENE_JOBS) {
		note_due_time(change->scene, entry);
	}
	return blx__scene_is_settled(change->scene, change->roll, entry);
}

void blx__queue_refresh(struct blx__scene *scene)
{
	struct change change = {.scene = scene};

	wake_for_share(scene);
	wake_for_members(scene);
	wake_for_nodes(scene);
	wake_for_calendars(scene);
	for (; change.roll < BLX__SCENE_ROLLS; change.roll++) {
		blx__roll_settle(&scene->rolls[change.roll], try_settle, &change);
	}
	add_reported(scene);
}

void blx__queue_fill(struct blx__scene *scene)
{
	for (size_t i = 0; i < BLX__SCENE_ROLLS; i++) {
		blx__roll_wake_all(&scene->rolls[i]);
		blx__roll_settle(&scene->rolls[i], NULL, NULL);
	}
	for (size_t i = 0; i < scene->services_count; i++) {
		blx__service_classify(scene, scene->rolls[BLX__SCENE_SERVICES].list[i]);
	}
	add_reported(scene);
	for (size_t i = 0; i < scene->deployments_count; i++) {
		scene->deployments[i]->notes->copies_digest = 0;
	}
}
