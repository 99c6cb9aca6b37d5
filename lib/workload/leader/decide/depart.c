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
#include "placement/reserve.h"
#include "store/kv/path.h"
#include "store/record/service/data.h"
#include "store/record/service/data_dir.h"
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

static int delete_below(struct blx__txn *txn, const char *dir, const char *name)
{
	struct blx__key key;
	int rv = blx__key_child("depart", dir, name, &key, NULL);
	struct blx__txn_line line = {.kind = BLX__TXN_DELETE, .key = key.bytes, .key_len = key.len};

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
static bool is_abandoned(struct blx__scene *scene, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	return (node != NULL && node->gone) || blx__scene_awaits_member(scene, name);
}

/* Marks services as stopped that had their last place on such a node, once their fence has passed.
 * The service's own record must say it, because the node's record, which has the length of the
 * fence, is about to be deleted or replaced. */
static void settle(struct blx__scene *scene, struct blx__moves *moves)
{
	struct blx__hand hand;
	const struct blx__scene_service *service;

	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, !blx__moves_full(moves)) {
		const char *node = service->seen_node;

		if (!service->moved && !service->shared && service->migration[0] == '\0' &&
			service->owner[0] == '\0' && !blx__scene_has_ended(service) &&
			node[0] != '\0' && is_abandoned(scene, node) &&
			blx__scene_is_fenced(scene, service, node) &&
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
static bool is_needed(struct blx__scene *scene, const char *node)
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

/* True if the service has run on the node, which would get to write the first stamp. */
static bool has_left_unstamped(const struct blx__service *service, const char *node)
{
	struct blx__data_tie tie = blx__data_tie_of(service);

	return tie.cause == BLX__TIE_FIRST && blx__data_tie_allows(&tie, node) &&
	       strcmp(service->seen_node, node) == 0;
}

/* Another host may get the node's name. The check of a directory would not notice that, because a
 * replica, an accepted copy and a directory that was empty at the last start need no stamp. Returns
 * whether the record has changed. */
static bool forget_copy(struct blx__service *service, const char *node)
{
	bool is_unstamped = has_left_unstamped(service, node);
	bool is_unchecked = blx__data_is_current(service, node) &&
			    (blx__data_kind(&service->data) != BLX__DATA_LOCAL ||
				    blx__data_stamp_is_blank(&service->data_stamp));
	/* Before the first stamp, the last node would get the first start instead. */
	bool is_accepted = strcmp(service->data_accepted, node) == 0 &&
			   (service->data_stamp.id != 0 || service->seen_node[0] == '\0');

	if (is_unchecked) {
		blx__data_remove_node(service, node);
	}
	if (is_accepted) {
		memset(service->data_accepted, 0, sizeof service->data_accepted);
	}
	if (is_unstamped) {
		service->data_stamp = blx__data_stamp_of_lost(node);
	}
	return is_unstamped || is_unchecked || is_accepted;
}

/* Returns false while a service may still count on a copy of its data on the node. */
static bool forget_copies(struct blx__scene *scene, const char *node, struct blx__moves *moves)
{
	bool is_done = true;

	for (size_t i = 0; i < scene->services_count; i++) {
		const struct blx__scene_service *service = scene->services[i];
		struct blx__hand hand;
		bool has_changed;

		if (!service->has_data) {
			continue;
		}
		if (!blx__hand_begin(&hand, scene, service->name)) {
			return false;
		}
		has_changed = forget_copy(hand.service, node);
		if (has_changed && !service->moved && !blx__moves_full(moves)) {
			blx__hand_end(&hand, moves, NULL);
		} else {
			blx__hand_drop(&hand);
		}
		is_done = is_done && !has_changed;
	}
	return is_done;
}

/* Another member has the node's name. Gives it the record, including the operator's settings. */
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
	info->evicted = 0;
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
	return rv != 0 ? rv : delete_below(txn, BLX__CAPACITY_DIR, node->name);
}

static void look_at(struct blx__scene *scene, const struct blx__scene_node *node, bool is_free,
	struct blx__moves *moves)
{
	struct blx__hand hand;
	size_t ended;

	PRE(node->gone); /* all that is on it ends */

	blx__hand_begin_bare(&hand, scene);
	hand.code = end_reservations(scene, node->name, &hand.txn, &ended);
	if (ended == 0 && !is_free) {
		blx__hand_drop(&hand);
		return;
	}
	if (ended == 0 && scene->has_unit_reports) { /* it must not count for another host */
		blx__hand_note(&hand, delete_below(&hand.txn, BLX__UNITS_DIR, node->name));
	}
	if (ended == 0 && hand.code == 0 && scene->has_member != NULL &&
		scene->has_member(node->name, scene->data)) {
		hand_over(&hand, node);
	} else if (ended == 0 && hand.code == 0) {
		hand.code = end_node(node, &hand.txn);
	}
	blx__hand_end(&hand, moves, NULL);
}

void blx__plan_departed(struct blx__scene *scene, struct blx__moves *moves)
{
	size_t i;

	settle(scene, moves);
	for (i = 0; scene->has_leavers && i < scene->nodes_count && !blx__moves_full(moves); i++) {
		const struct blx__scene_node *node = scene->nodes[i];
		bool is_free = node->gone && !is_needed(scene, node->name) &&
			       forget_copies(scene, node->name, moves);

		if (node->gone && !scene->share.is_remote && !blx__moves_full(moves)) {
			look_at(scene, node, is_free, moves);
		}
	}
}
