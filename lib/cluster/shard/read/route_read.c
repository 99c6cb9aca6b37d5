/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/read/route_read.h"

#include "cluster/serve/permit.h"
#include "cluster/shard/read/gather.h"
#include "cluster/shard/read/gather_view.h"
#include "cluster/shard/replica.h"

#define SEVERAL BLX__GROUPS_MAX

/* The groups of the keys so far. */
struct choice {
	const struct blx__shard_map *map;
	bool is_ahead;
	bool has_key;
	unsigned group;
	struct blx__group_set groups;
};

static void add_key(struct choice *choice, const uint8_t *key, size_t len)
{
	unsigned group = blx__shard_map_spans(choice->map, key, len)
				 ? SEVERAL
				 : blx__shard_map_group(choice->map, key, len, choice->is_ahead);

	choice->group = !choice->has_key || choice->group == group ? group : SEVERAL;
	choice->has_key = true;
	blx__shard_map_groups(choice->map, key, len, &choice->groups);
}

/* Without a value, a get says whether the key has children. */
static unsigned route_get(
	struct blx__shards *shards, struct blx__request *request, struct choice *choice)
{
	const struct blx__tree *tree = blx__group_inside(shards->system).tree;
	struct blx__get get;

	if (blx__get_get(request->body, request->body_len, &get) != 0) {
		return BLX__SYSTEM_GROUP;
	}
	if (!blx__shard_map_spans(choice->map, get.key, get.key_len) ||
		blx__tree_get(tree, get.key, get.key_len) != NULL) {
		return blx__shard_map_group(choice->map, get.key, get.key_len, choice->is_ahead);
	}
	add_key(choice, get.key, get.key_len);
	if (blx__request_permitted(shards->system, request)) {
		blx__gather_begin(shards, request,
			&(struct blx__list_spec){
				.fresh = get.fresh, .key = get.key, .key_len = get.key_len},
			&choice->groups);
	}
	return SEVERAL;
}

static unsigned route_page(
	struct blx__shards *shards, struct blx__request *request, const struct blx__list_spec *spec)
{
	unsigned group = blx__list_cursor_group(spec->cursor);

	if (group == BLX__LIST_CURSOR_MERGED) {
		blx__gather_continue(shards, request, spec);
		return SEVERAL;
	}
	return blx__shard_map_has(shards->map, group) ? group : BLX__SYSTEM_GROUP;
}

static unsigned route_list(
	struct blx__shards *shards, struct blx__request *request, struct choice *choice)
{
	struct blx__list_spec spec;
	struct blx__reader keys;

	if (blx__list_spec_get(request->body, request->body_len, &spec) != 0 ||
		(spec.flags & BLX__LIST_PART) != 0) {
		return BLX__SYSTEM_GROUP;
	}
	if (spec.cursor != 0) {
		return route_page(shards, request, &spec);
	}
	if ((spec.flags & BLX__LIST_KEYS) == 0) {
		add_key(choice, spec.key, spec.key_len);
	}
	keys = blx__reader_of(spec.keys, spec.keys_len);
	while (blx__reader_left(&keys) > 0) {
		size_t len;
		const uint8_t *key = blx__get_bytes(&keys, BLX__KEY_LEN_MAX, &len);

		add_key(choice, key, len);
	}
	if (choice->group == SEVERAL) {
		blx__gather_begin(shards, request, &spec, &choice->groups);
	}
	return choice->group;
}

/* The system group always takes part, because it has the declaration. */
static unsigned route_view(
	struct blx__shards *shards, struct blx__request *request, struct choice *choice)
{
	struct blx__views *views = shards->replicas[BLX__SYSTEM_GROUP]->refresh.views;
	struct blx__views_scope scope;
	struct blx__views_spec spec;

	if (blx__views_spec_get(request->body, request->body_len, &spec) != 0 ||
		(spec.flags & BLX__VIEWS_PART) != 0 || !blx__views_scope(views, &spec, &scope)) {
		return BLX__SYSTEM_GROUP;
	}
	add_key(choice, scope.dir.bytes, scope.dir.len);
	if (choice->group == BLX__SYSTEM_GROUP) {
		return BLX__SYSTEM_GROUP;
	}
	blx__group_set_add(&choice->groups, BLX__SYSTEM_GROUP);
	blx__gather_view(shards, request, &scope, &choice->groups);
	return SEVERAL;
}

unsigned blx__route_read(struct blx__shards *shards, struct blx__request *request, bool is_ahead)
{
	struct choice choice = {.map = shards->map, .is_ahead = is_ahead};

	switch (request->op) {
	case BLX__OP_GET:
		return route_get(shards, request, &choice);
	case BLX__OP_LIST:
		return route_list(shards, request, &choice);
	default:
		return route_view(shards, request, &choice);
	}
}

int blx__route_pin(struct blx__shards *shards, const struct blx__list_spec *spec,
	struct blx__pinned_here *ret_pinned)
{
	struct blx__rwlock_slot *slot = blx__rwlock_read_begin(&shards->lock);
	struct blx__replica *replica = NULL;
	struct blx__pinned_here pinned;

	if (shards->map != NULL && blx__fresh_is_any(&spec->fresh)) {
		replica = shards->replicas[blx__shard_map_group(
			shards->map, spec->key, spec->key_len, false)];
	}
	if (replica == NULL || !atomic_load(&replica->is_readable)) {
		replica = shards->replicas[BLX__SYSTEM_GROUP];
	}
	pinned = (struct blx__pinned_here){
		.image = blx__machine_pin(blx__group_machine(replica->group)),
		.group = replica->number,
		.age_ms = blx__group_age_ms(replica->group)};
	blx__rwlock_read_end(slot);
	if (pinned.image == NULL) {
		return BLX_ENOMEM;
	}
	*ret_pinned = pinned;
	return 0;
}
