/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A copy that keeps failing may have a bad host or a bad version. Another node tells which. The
 * version keeps the nodes on which it has failed, so that its copies do not return there:
 *
 *	"failed_on": {"n1": 1767225600000}, "failed_members": {"n1": 7}
 *
 * The values are the cluster's times in ms, and from cluster version 6 on the ids of the hosts.
 * Members of earlier versions keep the fields with any value, so what has another form counts as
 * absent.
 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/format.h"
#include "store/record/service/host_id.h"

#define FAILED_ON      "failed_on"
#define FAILED_MEMBERS "failed_members"

/* After this long a node is tried again: it may have been mended, or not have been the cause. */
#define KEPT_MS (INT64_C(15) * 60 * 1000)

/* Bounds the record. If a version fails on that many nodes, further copies stay where they are. */
#define NODES_MAX 8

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
	const json_t *member = json_object_get(json_object_get(version, FAILED_MEMBERS), name);
	json_t *time = json_object_get(json_object_get(version, FAILED_ON), name);

	return time != NULL && blx__host_is(host_of(copies, node), name, json_integer_value(member))
		       ? time
		       : NULL;
}

void blx__failures_read(struct blx__copies *copies, int role)
{
	int64_t now_ms = copies->scene->time_ns / BLX__NS_PER_MS;

	if (json_object_get(copies->versions[role]->json, FAILED_ON) == NULL ||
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

/* Writes the ids of the failed nodes, with the further one. Returns 0, or -1 if out of memory. */
static int write_members(const struct blx__copies *copies, int role, size_t further)
{
	json_t *members = json_object();
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < copies->model->nodes_count; i++) {
		if (i == further || copies->nodes[i].has_failed[role]) {
			rv = json_object_set_new(members, name_of(copies, i),
				json_integer(host_of(copies, i).member));
		}
	}
	rv = rv != 0 ? rv : json_object_set(copies->versions[role]->json, FAILED_MEMBERS, members);
	json_decref(members);
	return rv;
}

/* Drops the nodes whose time is over. Leaves the times as they are if out of memory. */
static bool add_node(struct blx__copies *copies, int role, size_t node)
{
	json_t *nodes = json_object();
	int rv = json_object_set_new(nodes, name_of(copies, node),
		json_integer(copies->scene->time_ns / BLX__NS_PER_MS));

	for (size_t i = 0; rv == 0 && i < copies->model->nodes_count; i++) {
		if (copies->nodes[i].has_failed[role]) {
			rv = json_object_set(nodes, name_of(copies, i), time_of(copies, role, i));
		}
	}
	if (rv == 0 && copies->scene->has_host_members) {
		rv = write_members(copies, role, node);
	}
	if (rv == 0) {
		rv = json_object_set(copies->versions[role]->json, FAILED_ON, nodes);
	}
	json_decref(nodes);
	if (rv == 0) {
		copies->nodes[node].has_failed[role] = true;
		copies->failed_nodes[role]++;
	}
	return rv == 0;
}

/* Returns whether the state lets a copy be replaced by one with the same template. */
static bool may_repeat(const struct blx__copies *copies, int role)
{
	return copies->state != BLX__ROLLOUT_PAUSED &&
	       !(copies->state == BLX__ROLLOUT_FAILED && role == BLX__TARGET);
}

bool blx__failures_note(struct blx__copies *copies)
{
	bool is_changed = false;

	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (copy->is_failing && !copy->is_chosen && may_repeat(copies, copy->role) &&
			!copies->nodes[copy->node].has_failed[copy->role] &&
			copies->failed_nodes[copy->role] < NODES_MAX &&
			blx__failures_are_kept(copies) &&
			add_node(copies, copy->role, copy->node)) {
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
