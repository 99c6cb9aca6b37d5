/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Cleans up after a node whose member left or was removed. The node's reservations end at once.
 * Its services move like those of any lost node. Its record says how long to wait until nothing
 * on the node can run any more, and is deleted only then. If a new member has joined under the
 * same name, that member gets the record instead.
 */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/recovery.h"
#include "workload/leader/decide/service/situation.h"
#include "placement/reserve.h"
#include "store/kv/path.h"
#include "store/kv/txn_child.h"
#include "store/record/service/data_define.h"
#include "store/record/service/host_id.h"
#include "store/record/table/fields.h"

#include <string.h>

/* The most reservations that one look ends. */
#define DEPART_MAX 256

/* Deletes the key, provided that it is unchanged since it was read. */
static int delete_read(struct blx__txn *txn, const struct blx__key *key, uint64_t revision)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = key->bytes,
		.key_len = key->len,
		.revision = revision};
	int rv;

	PRE(revision > 0); /* 0 means absent */

	rv = blx__txn_add(txn, &line);
	line.kind = BLX__TXN_DELETE;
	line.revision = 0;
	return rv != 0 ? rv : blx__txn_add(txn, &line);
}

static bool is_reserved_on(const struct blx__item *item, const char *node)
{
	struct blx__reservation record;
	bool is;

	if (blx__record_decode(blx__record_of(BLX_RECORD_RESERVATION), blx__item_value(item),
		    item->value_len, &record, NULL) != 0) {
		return false;
	}
	is = strcmp(record.node, node) == 0;
	blx__free(record.extra);
	return is;
}

/* Deletes the node's reservations, and sets *ret_count to their number. Fails with BLX_ENOMEM
 * or BLX_ETOOBIG. */
static int end_reservations(
	const struct blx__scene *scene, const char *node, struct blx__txn *txn, size_t *ret_count)
{
	static const char dir[] = ":reservations"; /* the NUL separates the components */
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, scene->tree, (const uint8_t *)dir, sizeof dir);
	int rv = 0;

	*ret_count = 0;
	for (; rv == 0 && *ret_count < DEPART_MAX && blx__item_begins(item, dir, sizeof dir);
		item = blx__cursor_next(&cursor)) {
		struct blx__key key = {.len = item->key_len};

		if (is_reserved_on(item, node)) {
			memcpy(key.bytes, blx__item_key(item), item->key_len);
			rv = delete_read(txn, &key, item->mod_revision);
			(*ret_count)++;
		}
	}
	POST(*ret_count <= DEPART_MAX);
	return rv;
}

/* True if no host will report what ran on the node: its member is gone, or a member of that name
 * waits to claim it (service/on_node.h). */
static bool is_abandoned(const struct blx__scene *scene, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	return blx__host_is_former(name) || (node != NULL && node->gone) ||
	       blx__scene_awaits_member(scene, name);
}

/* Marks services as stopped that had their last place on such a node, once their fence has passed.
 * The service's own record must say it, because the node's record, which has the length of the
 * fence, is about to be deleted or replaced. */
static void settle(const struct blx__scene *scene, struct blx__moves *moves)
{
	struct blx__hand hand;
	const struct blx__scene_service *service;

	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, !blx__moves_full(moves)) {
		const char *node = service->seen_node;

		if (blx__service_needs_upkeep(service, BLX__UPKEEP_UNREPORTED) &&
			is_abandoned(scene, node) && blx__scene_is_fenced(scene, service, node) &&
			blx__hand_begin(&hand, scene, service->name)) {
			hand.service->seen = BLX_SERVICE_STOPPED;
			hand.service->seen_at = scene->time_ns;
			blx__hand_end(&hand, moves, node);
		}
	}
}

/* A target that has not answered has got nothing. If it counted, a client that keeps asking for the
 * migration would keep the node from its new member. */
static bool is_needed_by(const struct blx__migration *migration, const char *node)
{
	bool is_unanswered = migration->state == BLX_MIGRATION_PREPARING &&
			     migration->answer_reason == BLX_REASON_NONE;

	return strcmp(migration->from, node) == 0 ||
	       (strcmp(migration->to, node) == 0 && !is_unanswered);
}

/* True if a service may still run on the node or is to return there. The record is then still
 * needed: its lease length tells when services have stopped that the host did not report as
 * stopped. Without it, the longest lease would count. */
static bool is_needed(const struct blx__scene *scene, const char *node)
{
	const struct blx__scene_service *service;
	size_t i;

	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, true) {
		if (strcmp(service->owner, node) == 0 ||
			(strcmp(service->seen_node, node) == 0 && service->owner[0] == '\0' &&
				!service->shared && !blx__scene_has_ended(service))) {
			return true;
		}
	}
	/* The scene may lack a step of another group, but it has the use that the step wrote. */
	for (i = 0; i < scene->uses_count; i++) {
		if (strcmp(scene->uses[i]->host, node) == 0) {
			return true;
		}
	}
	for (i = 0; i < scene->migrations_count; i++) {
		if (is_needed_by(&scene->migrations[i]->record, node)) {
			return true;
		}
	}
	return false;
}

/* Returns whether the record had the node by its name alone, and has changed. Below cluster version
 * 6 no record can have an id, so the data on the node is forgotten before another host gets it. */
static bool release(struct blx__hand *hand, const char *node)
{
	if (!hand->scene->has_host_members) {
		return blx__data_forget_node(hand->service, node);
	}
	if (blx__service_member_of(hand->service, node) != 0) {
		return false;
	}
	blx__hand_identify_hosts(hand, hand->name, hand->service);
	return blx__service_member_of(hand->service, node) != 0;
}

/* A record lacks the id if the leader has not written it since cluster version 6, or if a client
 * has put the name into it. Returns false while such a record is left. */
static bool release_all(const struct blx__scene *scene, const char *node, struct blx__moves *moves)
{
	bool is_done = true;

	for (size_t i = 0; i < scene->services_count; i++) {
		const struct blx__scene_service *service = scene->services[i];
		struct blx__hand hand;
		bool has_changed;

		if (!service->has_data && !service->vm &&
			(service->seen_member != 0 || strcmp(service->seen_node, node) != 0)) {
			continue;
		}
		if (!blx__hand_begin(&hand, scene, service->name)) {
			return false;
		}
		has_changed = release(&hand, node);
		is_done = is_done && !has_changed && hand.code != BLX_ENOMEM;
		if (has_changed && !service->notes->moved && !blx__moves_full(moves)) {
			blx__hand_end(&hand, moves, NULL);
		} else {
			blx__hand_drop(&hand);
		}
	}
	return is_done;
}

static bool has_successor(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return scene->has_member != NULL && scene->has_member(node->name, scene->data);
}

/* Another member has the node's name. Gives it the record, with the settings that go by name. */
static void hand_over(struct blx__hand *hand, const struct blx__scene_node *node)
{
	BLX__CLEANUP_FREE struct blx__host *info = blx__malloc(sizeof *info);
	uint64_t revision = 0;

	PRE(node->gone);

	if (info == NULL ||
		blx__scene_read(hand->scene, BLX_RECORD_HOST, node->name, info, &revision) != 0) {
		hand->code = BLX_ENOMEM;
		return;
	}
	info->lease = 0;
	info->member = 0;
	info->gone = 0;
	info->drivers_only = 0;
	info->drivers_count = 0;
	memset(info->drivers, 0, sizeof info->drivers);
	info->evicted = 0;
	info->former_units_off = 0;
	info->maintenance = 0;
	info->draining = 0;
	info->copy_data = 0;
	info->drain_deadline = 0;
	blx__hand_put(hand, BLX_RECORD_HOST, node->name, info, revision);
	blx__free(info->extra);
}

/* Deletes the node's record and its value in BLX__CAPACITY_DIR. */
static int end_node(const struct blx__scene_node *node, struct blx__txn *txn)
{
	struct blx__key key;
	int rv = blx__key_child("depart", ":nodes", node->name, &key, NULL);

	PRE(node->gone); /* the length of its lease must outlast its services */

	if (rv == 0) {
		rv = delete_read(txn, &key, node->revision);
	}
	return rv != 0 ? rv : blx__txn_delete_child(txn, BLX__CAPACITY_DIR, node->name);
}

/* Reservations are what clients have stored, so a recovery keeps those of a host that returns. */
static bool keeps_reservations(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return node->facts.member == BLX__MEMBER_RECOVERED &&
	       (blx__recovery_is_open(scene) || has_successor(scene, node));
}

static void look_at(const struct blx__scene *scene, const struct blx__scene_node *node,
	bool is_free, struct blx__moves *moves)
{
	struct blx__hand hand;
	size_t ended = 0;

	PRE(node->gone); /* all that is on it ends */

	blx__hand_begin_bare(&hand, scene);
	if (!keeps_reservations(scene, node)) {
		hand.code = end_reservations(scene, node->name, &hand.txn, &ended);
	}
	if (ended == 0 && !is_free) {
		blx__hand_drop(&hand);
		return;
	}
	if (ended == 0 && scene->has_unit_reports) { /* it must not count for another host */
		blx__hand_note(&hand, blx__txn_delete_child(&hand.txn, BLX__UNITS_DIR, node->name));
	}
	if (ended == 0 && hand.code == 0 && has_successor(scene, node)) {
		hand_over(&hand, node);
	} else if (ended == 0 && hand.code == 0) {
		hand.code = end_node(node, &hand.txn);
	}
	blx__hand_end(&hand, moves, NULL);
}

void blx__plan_departed(const struct blx__scene *scene, struct blx__moves *moves)
{
	size_t i;

	settle(scene, moves);
	for (i = 0; scene->has_leavers && i < scene->nodes_count && !blx__moves_full(moves); i++) {
		const struct blx__scene_node *node = scene->nodes[i];
		bool is_free = node->gone && !blx__recovery_keeps_node(scene, node) &&
			       !is_needed(scene, node->name) &&
			       release_all(scene, node->name, moves);

		if (node->gone && !scene->share.is_remote && !blx__moves_full(moves)) {
			look_at(scene, node, is_free, moves);
		}
	}
}
