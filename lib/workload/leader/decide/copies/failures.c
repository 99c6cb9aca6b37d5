/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A copy that keeps failing may have a bad host or a bad version. Another node tells which. The
 * version keeps the nodes on which it has failed (service/failed_nodes.h). For a time its copies do
 * not return there. The status names such a node until a copy gets healthy there.
 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/format.h"
#include "store/record/service/failed_nodes.h"
#include "store/record/service/host_id.h"
#include "store/record/table/owned.h"

/* After this long a node is tried again: it may have been mended, or not have been the cause. */
#define KEPT_MS (INT64_C(15) * 60 * 1000)

/* ---- the record ----------------------------------------------------------------- */

bool blx__failures_are_kept(const struct blx__copies *copies)
{
	return blx__setting_of(copies->scene->tree, BLX__SETTING_VERSION) >=
	       BLX__FORMAT_FAILED_NODES;
}

static const char *name_of(const struct blx__copies *copies, size_t node)
{
	return blx__word_text(&copies->model->words, copies->model->nodes[node].name);
}

static struct blx__host_id host_of(const struct blx__copies *copies, size_t node)
{
	const char *name = name_of(copies, node);
	const struct blx__scene_node *entry = blx__scene_node_of(copies->scene, name);

	return (struct blx__host_id){name, entry != NULL ? entry->facts.member : 0};
}

/* Returns NULL unless the version has failed on the node's present host. */
static json_t *time_of(const struct blx__copies *copies, int role, size_t node)
{
	const json_t *version = copies->versions[role]->json;
	const char *name = name_of(copies, node);
	const json_t *member = json_object_get(json_object_get(version, BLX__FAILED_MEMBERS), name);
	json_t *time = json_object_get(json_object_get(version, BLX__FAILED_ON), name);

	return time != NULL && blx__host_is(host_of(copies, node), name, json_integer_value(member))
		       ? time
		       : NULL;
}

void blx__failures_read(struct blx__copies *copies, int role)
{
	int64_t now_ms = copies->scene->time_ns / BLX__NS_PER_MS;

	if (json_object_get(copies->versions[role]->json, BLX__FAILED_ON) == NULL ||
		!blx__failures_are_kept(copies)) {
		return;
	}
	for (size_t i = 0; i < copies->model->nodes_count; i++) {
		const json_t *time = time_of(copies, role, i);

		if (json_is_integer(time) && json_integer_value(time) > now_ms - KEPT_MS &&
			json_integer_value(time) < now_ms + KEPT_MS) {
			copies->nodes[i].has_failed[role] = true;
			copies->failed_nodes[role]++;
		}
	}
}

static void remove_node(json_t *version, const char *name)
{
	(void)json_object_del(json_object_get(version, BLX__FAILED_MEMBERS), name);
	(void)json_object_del(json_object_get(version, BLX__FAILED_DETAILS), name);
	(void)json_object_del(json_object_get(version, BLX__FAILED_ON), name); /* may own name */
}

/* Takes value. Returns 0, or -1 if out of memory. */
static int set_entry(json_t *version, const char *field, const char *name, json_t *value)
{
	if (!json_is_object(json_object_get(version, field))) {
		(void)json_object_set_new(version, field, json_object());
	}
	return json_object_set_new(json_object_get(version, field), name, value);
}

/* Drops nodes whose time is over, until there is space for a further one. */
static void make_space(const struct blx__copies *copies, int role)
{
	json_t *version = copies->versions[role]->json;
	const json_t *nodes = json_object_get(version, BLX__FAILED_ON);

	for (size_t i = 0;
		json_object_size(nodes) >= BLX__FAILED_NODES_MAX && i < copies->model->nodes_count;
		i++) {
		if (!copies->nodes[i].has_failed[role]) {
			remove_node(version, name_of(copies, i));
		}
	}
}

/* Without memory, the version only lacks the cause. */
static void add_detail(const struct blx__copies *copies, const struct blx__copy *copy)
{
	BLX__CLEANUP_RECORD struct blx__service *service = NULL;
	const struct blx__record *table = blx__record_of(BLX_RECORD_SERVICE);
	const struct blx__tree *tree = copies->scene->tree;
	struct blx__failed_node failed;

	if (blx__setting_of(tree, BLX__SETTING_VERSION) < BLX__FORMAT_SERVICE_FAILURES ||
		blx__record_create(table, blx__tree_child(tree, table->dir, copy->service->name),
			&service) != 0) {
		return;
	}
	failed = blx__failed_node_of(name_of(copies, copy->node), 0, service->detail);
	(void)set_entry(copies->versions[copy->role]->json, BLX__FAILED_DETAILS, failed.node,
		json_string(failed.detail));
}

/* False: out of memory. */
static bool add_node(struct blx__copies *copies, const struct blx__copy *copy)
{
	json_t *version = copies->versions[copy->role]->json;
	struct blx__host_id host = host_of(copies, copy->node);

	remove_node(version, host.name);
	make_space(copies, copy->role);
	if ((copies->scene->has_host_members && set_entry(version, BLX__FAILED_MEMBERS, host.name,
							json_integer(host.member)) != 0) ||
		set_entry(version, BLX__FAILED_ON, host.name,
			json_integer(copies->scene->time_ns / BLX__NS_PER_MS)) != 0) {
		return false;
	}
	add_detail(copies, copy);
	copies->nodes[copy->node].has_failed[copy->role] = true;
	copies->failed_nodes[copy->role]++;
	return true;
}

static bool has_healthy_copy(const struct blx__copies *copies, int role, size_t node)
{
	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (copy->node == node && copy->role == role && copy->is_healthy) {
			return true;
		}
	}
	return false;
}

/* Returns whether the host is gone, or its time is over and the version works there. */
static bool is_outdated(const struct blx__copies *copies, int role, const char *name)
{
	const struct blx__plan_node *found = blx__model_node(copies->model, name);
	size_t node = found != NULL ? (size_t)(found - copies->model->nodes) : BLX__NO_NODE;

	return node == BLX__NO_NODE || time_of(copies, role, node) == NULL ||
	       (!copies->nodes[node].has_failed[role] && has_healthy_copy(copies, role, node));
}

static bool remove_outdated(const struct blx__copies *copies, int role)
{
	json_t *version = copies->versions[role]->json;
	json_t *nodes = json_object_get(version, BLX__FAILED_ON);
	size_t before = json_object_size(nodes);
	const char *name;
	json_t *time;
	void *next;

	json_object_foreach_safe(nodes, next, name, time)
	{
		if (is_outdated(copies, role, name)) {
			remove_node(version, name);
		}
	}
	return json_object_size(nodes) < before;
}

/* Returns whether the state lets a copy be replaced by one with the same template. */
static bool may_repeat(const struct blx__copies *copies, int role)
{
	return copies->state != BLX__ROLLOUT_PAUSED &&
	       !(copies->state == BLX__ROLLOUT_FAILED && role == BLX__TARGET);
}

/* If a version fails on BLX__FAILED_NODES_MAX nodes, further copies stay where they are. */
bool blx__failures_note(struct blx__copies *copies)
{
	bool is_changed = false;

	if (!blx__failures_are_kept(copies)) {
		return false;
	}
	for (int role = 0; role < BLX__TEMPLATE_ROLES; role++) {
		is_changed |= copies->versions[role] != NULL && remove_outdated(copies, role);
	}
	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (copy->is_failing && !copy->is_chosen && may_repeat(copies, copy->role) &&
			!copies->nodes[copy->node].has_failed[copy->role] &&
			copies->failed_nodes[copy->role] < BLX__FAILED_NODES_MAX &&
			add_node(copies, copy)) {
			is_changed = true;
		}
	}
	return is_changed;
}

/* ---- leaving a node ------------------------------------------------------------- */

static bool is_movable(const struct blx__copy *copy)
{
	return copy->phase == BLX__COPY_STAYING && copy->role != BLX__TEMPLATE_ROLES &&
	       !copy->service->is_suspended;
}

/* The replacement comes first, or it could get the same node. */
static void move(struct blx__copies *copies, struct blx__copy *copy, int role, size_t node)
{
	if (node != BLX__NO_NODE && blx__copies_create(copies, role, node)) {
		blx__copies_choose(copies, copy);
	}
}

/* A copy waits until the record has its node. If the record cannot keep that, copies would go from
 * node to node for ever, so they do only if failures_max asks for it. */
static bool is_due(const struct blx__copies *copies, const struct blx__copy *copy)
{
	if (blx__failures_are_kept(copies)) {
		return copies->nodes[copy->node].has_failed[copy->role];
	}
	return copies->templates[copy->role].failures_max > 0 &&
	       copies->versions[copy->role]->state != BLX__VERSION_PENDING;
}

static void leave_failing_node(struct blx__copies *copies, int role)
{
	for (size_t i = 0; i < copies->count; i++) {
		struct blx__copy *copy = &copies->list[i];
		size_t node;

		if (copy->role != role || !copy->is_failing || !is_movable(copy) ||
			!is_due(copies, copy)) {
			continue;
		}
		node = blx__copies_find_sound_node(copies, role);
		/* Without the record, the spread would bring a node's second copy back at once. */
		if (node != BLX__NO_NODE &&
			(copies->nodes[node].records == 0 || blx__failures_are_kept(copies))) {
			move(copies, copy, role, node);
		}
		return;
	}
}

/* If no other node fits, the copy runs on, and answers as soon as the link is back. */
static void leave_dead_link(struct blx__copies *copies)
{
	for (size_t i = 0; i < copies->count; i++) {
		struct blx__copy *copy = &copies->list[i];
		int role = copy->role;

		if (copy->fault != BLX__UNIT_FAULT_NO_CARRIER || copy->service->is_ready ||
			!is_movable(copy)) {
			continue;
		}
		if (blx__rollout_is_halted(copies)) {
			role = BLX__STABLE;
		}
		move(copies, copy, role, blx__copies_find_node(copies, role, NULL));
		return;
	}
}

void blx__failures_leave(struct blx__copies *copies)
{
	if (copies->record.is_on_each_node) {
		return;
	}
	for (int role = 0; role < BLX__TEMPLATE_ROLES; role++) {
		if (may_repeat(copies, role)) {
			leave_failing_node(copies, role);
		}
	}
	leave_dead_link(copies);
}
