/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/vm/claims.h"

#include "core/base/assert.h"
#include "core/base/hex.h"
#include "core/base/mem.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/scene/settled.h"
#include "placement/reserve.h"
#include "store/kv/path.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIR ":claims"

static const char *const kinds[] = {"ip", "mac", "vlan", "cid"};

/* ---- the fields of a VM --------------------------------------------------------- */

/* A field that may have a pool. Its number is also its bit in "allocated". */
struct slot {
	int kind;
	const char *pool;
	char *text; /* the field is a text or a number */
	int64_t *number;
};

static struct slot slot_of(struct blx__vm *vm, size_t i)
{
	struct blx__network *network = &vm->networks[i > 0 ? (i - 1) / 3 : 0];

	PRE(i < BLX__CLAIMS_MAX);

	if (i == 0) {
		return (struct slot){BLX_POOL_CID, vm->cid_pool, NULL, &vm->vsock_cid};
	}
	if (i % 3 == 1) {
		return (struct slot){BLX_POOL_IP, network->address_pool, network->address, NULL};
	}
	if (i % 3 == 2) {
		return (struct slot){BLX_POOL_MAC, network->mac_pool, network->mac, NULL};
	}
	return (struct slot){BLX_POOL_VLAN, network->vlan_pool, NULL, &network->vlan};
}

static size_t slots_count(const struct blx__vm *vm)
{
	return 1 + 3 * vm->networks_count;
}

static void slot_text(const struct slot *slot, char ret_text[BLX_NAME_SIZE])
{
	if (slot->text != NULL) {
		memcpy(ret_text, slot->text, BLX_NAME_SIZE);
	} else {
		(void)snprintf(ret_text, BLX_NAME_SIZE, "%" PRId64, *slot->number);
	}
}

/* False: the field has no value that needs a claim. */
static bool slot_get(const struct slot *slot, struct blx__value *ret_value)
{
	char text[BLX_NAME_SIZE];

	slot_text(slot, text);
	return (slot->kind != BLX_POOL_VLAN || slot->pool[0] != '\0') &&
	       blx__value_parse(slot->kind, text, ret_value);
}

/* An empty text clears the field. Records are compared by their bytes. */
static void slot_set(const struct slot *slot, const char *text)
{
	if (slot->text != NULL) {
		memset(slot->text, 0, BLX_NAME_SIZE);
		(void)snprintf(slot->text, BLX_NAME_SIZE, "%s", text);
	} else {
		*slot->number = strtoll(text, NULL, 10);
	}
}

static bool is_same(const struct blx__value *a, const struct blx__value *b)
{
	return a->kind == b->kind && blx__value_compare(a, b) == 0;
}

/* Returns whether one of the first fields has the value. */
static bool has_value(struct blx__vm *vm, size_t count, const struct blx__value *value)
{
	struct blx__value own;
	size_t i;

	for (i = 0; i < count; i++) {
		struct slot slot = slot_of(vm, i);

		if (slot_get(&slot, &own) && is_same(&own, value)) {
			return true;
		}
	}
	return false;
}

/* ---- claims --------------------------------------------------------------------- */

static void name_of(const struct blx__value *value, char ret_name[BLX_NAME_SIZE])
{
	char *at = ret_name + strlen(kinds[value->kind]);

	memset(ret_name, 0, BLX_NAME_SIZE);
	memcpy(ret_name, kinds[value->kind], (size_t)(at - ret_name));
	*at++ = '-';
	blx__hex_encode(value->bytes, sizeof value->bytes, at);
}

static void key_of(const char *claim, struct blx__key *ret_key)
{
	memcpy(ret_key->bytes, DIR, sizeof DIR); /* the NUL separates the components */
	memcpy(ret_key->bytes + sizeof DIR, claim, strlen(claim));
	ret_key->len = sizeof DIR + strlen(claim);
}

static const struct blx__item *find(const struct blx__scene *scene, const char *claim)
{
	struct blx__key key;

	key_of(claim, &key);
	return blx__tree_get(scene->tree, key.bytes, key.len);
}

static bool is_of(const struct blx__item *claim, const char *vm)
{
	return claim != NULL && claim->value_len == strlen(vm) &&
	       memcmp(blx__item_value(claim), vm, claim->value_len) == 0;
}

static bool is_taken(const struct blx__claims *taken, const struct blx__value *value)
{
	size_t i = 0;

	while (i < taken->count && !is_same(&taken->list[i], value)) {
		i++;
	}
	return i < taken->count;
}

/* Returns whether blx__plan_claims() is about to delete the claim, which may be NULL. */
static bool is_ending(const struct blx__scene *scene, const struct blx__scene_claim *claim)
{
	return claim != NULL && !claim->has_condition &&
	       blx__roll_find(&scene->rolls[BLX__SCENE_VMS], claim->vm) == NULL;
}

static bool is_any_ending(const struct blx__scene *scene)
{
	size_t i = 0;

	while (i < scene->claims_count && !is_ending(scene, scene->claims[i])) {
		i++;
	}
	return i < scene->claims_count;
}

/* ---- pools ---------------------------------------------------------------------- */

/* Moves the cursor up to the claim of the value. Returns whether that exists. */
static bool reaches(
	struct blx__cursor *cursor, const struct blx__item **item, const struct blx__key *key)
{
	int order = -1;

	while (*item != NULL && (order = blx__key_compare(blx__item_key(*item), (*item)->key_len,
					 key->bytes, key->len)) < 0) {
		*item = blx__cursor_next(cursor);
	}
	return *item != NULL && order == 0;
}

/* A record that only describes a VM has no claims, but its guest uses its values. Returns 1 if
 * one has the value, 0 if none has, or BLX_ENOMEM. */
static int is_described(const struct blx__scene *scene, const struct blx__value *value)
{
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__malloc(sizeof *vm);
	int rv = vm != NULL ? 0 : BLX_ENOMEM;
	uint64_t revision;
	size_t i;

	for (i = 0; rv == 0 && i < scene->vms_count; i++) {
		if (!scene->vms[i]->is_managed && scene->vms[i]->has_values) {
			rv = blx__scene_read(
				scene, BLX_RECORD_VM, scene->vms[i]->name, vm, &revision);
			rv = rv != 0 ? BLX_ENOMEM : has_value(vm, slots_count(vm), value);
			blx__free(vm->extra);
		}
	}
	return rv;
}

/* Returns 0, BLX_ENOPLACE, BLX_EBUSY or BLX_ENOMEM. */
static int find_free(const struct blx__scene *scene, const struct blx__claims *taken,
	struct blx__vm *vm, const struct blx__range *range, struct blx__value *ret_value)
{
	char claim[BLX_NAME_SIZE];
	struct blx__cursor cursor;
	const struct blx__item *item;
	struct blx__key key;

	*ret_value = range->first;
	name_of(ret_value, claim);
	key_of(claim, &key);
	item = blx__cursor_seek(&cursor, scene->tree, key.bytes, key.len);
	for (;;) {
		int is_used = reaches(&cursor, &item, &key) || is_taken(taken, ret_value) ||
					      has_value(vm, slots_count(vm), ret_value)
				      ? 1
				      : is_described(scene, ret_value);

		if (is_used <= 0) {
			return is_used;
		}
		if (blx__value_compare(ret_value, &range->last) == 0) {
			return is_any_ending(scene) ? BLX_EBUSY : BLX_ENOPLACE;
		}
		blx__value_next(ret_value);
		name_of(ret_value, claim);
		key_of(claim, &key);
	}
}

static int refuse_pool(const struct slot *slot, const char *what, struct blx__why *ret_why)
{
	ret_why->reason = BLX_REASON_NO_ADDRESS;
	(void)snprintf(ret_why->text, sizeof ret_why->text,
		"the %s pool %s %s; see \"blixard pool ls\"", kinds[slot->kind], slot->pool, what);
	return BLX_ENOPLACE;
}

static int allocate(const struct blx__scene *scene, const struct blx__claims *taken,
	struct blx__vm *vm, const struct slot *slot, struct blx__why *ret_why)
{
	char text[BLX_NAME_SIZE];
	struct blx__range range;
	struct blx__value value;
	struct blx__pool pool;
	uint64_t revision;
	int rv = blx__scene_read(scene, BLX_RECORD_POOL, slot->pool, &pool, &revision);

	blx__free(pool.extra);
	if (rv == BLX_ENOMEM) {
		return rv;
	}
	if (rv != 0 || revision == 0 || pool.kind != slot->kind ||
		blx__pool_parse(&pool, &range, NULL) != 0) {
		return refuse_pool(slot, "does not exist", ret_why);
	}
	rv = find_free(scene, taken, vm, &range, &value);
	if (rv != 0) {
		return rv == BLX_ENOPLACE ? refuse_pool(slot, "has no free value", ret_why) : rv;
	}
	blx__value_format(&range, &value, text);
	slot_set(slot, text);
	return 0;
}

int blx__claims_allocate(const struct blx__scene *scene, const struct blx__claims *taken,
	struct blx__vm *vm, struct blx__why *ret_why)
{
	struct blx__value value;
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && i < slots_count(vm); i++) {
		struct slot slot = slot_of(vm, i);

		if (slot.pool[0] != '\0' && !slot_get(&slot, &value)) {
			rv = allocate(scene, taken, vm, &slot, ret_why);
			vm->allocated |= (int64_t)(rv == 0) << i;
		}
	}
	return rv;
}

void blx__claims_rely_on_pools(struct blx__hand *hand, struct blx__vm *vm)
{
	struct blx__pool pool;
	uint64_t revision;
	size_t i;

	for (i = 0; hand->scene->share.is_sharded && i < slots_count(vm); i++) {
		const char *name = slot_of(vm, i).pool;

		if (name[0] != '\0' && blx__scene_read(hand->scene, BLX_RECORD_POOL, name, &pool,
					       &revision) == 0) {
			blx__free(pool.extra);
			blx__hand_rely_on_record(hand, BLX_RECORD_POOL, name, revision);
		}
	}
}

void blx__claims_undo(struct blx__vm *vm)
{
	size_t i;

	PRE(vm->phase == BLX__VM_IDLE);

	for (i = 0; i < slots_count(vm); i++) {
		struct slot slot = slot_of(vm, i);

		if ((vm->allocated >> i & 1) != 0) {
			slot_set(&slot, "");
		}
	}
	vm->allocated = 0;
}

/* ---- the claims of a VM --------------------------------------------------------- */

static bool is_orphan(const struct blx__scene *scene, const char *name)
{
	return is_ending(scene, blx__roll_find(&scene->rolls[BLX__SCENE_CLAIMS], name));
}

static int check(const struct blx__scene *scene, const struct blx__claims *taken, const char *name,
	struct blx__vm *vm, struct blx__why *ret_why)
{
	char text[BLX_NAME_SIZE];
	struct blx__value value;
	size_t i;

	for (i = 0; i < slots_count(vm); i++) {
		struct slot slot = slot_of(vm, i);
		const struct blx__item *claim;

		if (!slot_get(&slot, &value)) {
			continue;
		}
		name_of(&value, text);
		claim = find(scene, text);
		if (claim != NULL && !is_of(claim, name) && !is_orphan(scene, text)) {
			slot_text(&slot, text);
			ret_why->reason = BLX_REASON_NO_ADDRESS;
			(void)snprintf(ret_why->text, sizeof ret_why->text,
				"the %s %s is in use by the VM %.*s", kinds[slot.kind], text,
				(int)strnlen((const char *)blx__item_value(claim),
					claim->value_len < BLX_NAME_SIZE ? claim->value_len : 0),
				(const char *)blx__item_value(claim));
			return BLX_ENOPLACE;
		}
		if (is_taken(taken, &value) || is_orphan(scene, text)) {
			return BLX_EBUSY;
		}
	}
	return 0;
}

static void add(struct blx__hand *hand, uint8_t kind, const char *claim, uint64_t revision)
{
	struct blx__txn_line line = {.kind = kind, .revision = revision};
	struct blx__key key;

	key_of(claim, &key);
	line.key = key.bytes;
	line.key_len = key.len;
	blx__hand_note(hand, blx__txn_add(&hand->txn, &line));
}

/* A plain put would keep the condition of an existing claim, so that one is put with none. */
static void put_unbound(struct blx__hand *hand, const char *claim, const char *name, bool exists)
{
	static const uint8_t no_guards[] = {0};
	struct blx__key key;
	struct blx__txn_line line = {.kind = exists ? BLX__TXN_PUT_WHILE : BLX__TXN_PUT,
		.key = key.bytes,
		.value = (const uint8_t *)name,
		.value_len = strlen(name),
		.keep = exists ? no_guards : NULL,
		.keep_len = exists ? sizeof no_guards : 0};

	key_of(claim, &key);
	line.key_len = key.len;
	blx__hand_note(hand, blx__txn_add(&hand->txn, &line));
}

static void put(struct blx__hand *hand, const char *claim, const char *name)
{
	struct blx__key key;
	struct blx__key vm;
	int rv = blx__key_child("a vm", ":vms", name, &vm, NULL);

	add(hand, BLX__TXN_IF_REVISION, claim, 0);
	if (hand->scene->share.is_sharded) {
		put_unbound(hand, claim, name, false);
		return;
	}
	key_of(claim, &key);
	blx__hand_note(hand, rv != 0 ? rv : blx__reserve_put_while(&hand->txn, &key, name, &vm));
}

static bool is_listed(char (*list)[BLX_NAME_SIZE], size_t count, const char *claim)
{
	size_t i = 0;

	while (i < count && strcmp(list[i], claim) != 0) {
		i++;
	}
	return i < count;
}

/* Deletes the VM's claims that the list does not have. */
static void release(struct blx__hand *hand, const char *name, const struct blx__vm *vm,
	char (*list)[BLX_NAME_SIZE], size_t count)
{
	size_t i;

	for (i = 0; i < vm->claims_count; i++) {
		const struct blx__item *claim = find(hand->scene, vm->claims[i]);

		if (is_of(claim, name) && !is_listed(list, count, vm->claims[i])) {
			add(hand, BLX__TXN_IF_REVISION, vm->claims[i], claim->mod_revision);
			add(hand, BLX__TXN_DELETE, vm->claims[i], 0);
		}
	}
}

int blx__claims_update(struct blx__hand *hand, struct blx__claims *taken, const char *name,
	struct blx__vm *vm, struct blx__why *ret_why)
{
	char list[BLX__CLAIMS_MAX][BLX_NAME_SIZE] = {""};
	struct blx__value value;
	size_t count = 0;
	size_t i;
	int rv = check(hand->scene, taken, name, vm, ret_why);

	if (rv == BLX_EBUSY) {
		return rv;
	}
	if (taken->count + BLX__CLAIMS_MAX > sizeof taken->list / sizeof taken->list[0]) {
		return BLX_EBUSY; /* moves that failed for lack of memory have left theirs */
	}
	for (i = 0; i < slots_count(vm); i++) {
		struct slot slot = slot_of(vm, i);

		if (slot_get(&slot, &value) && !has_value(vm, i, &value)) {
			const struct blx__item *item;
			char claim[BLX_NAME_SIZE];
			bool is_new;

			name_of(&value, claim);
			item = find(hand->scene, claim);
			is_new = item == NULL && rv == 0;
			if (is_new) {
				put(hand, claim, name);
				taken->list[taken->count++] = value;
			} else if (item != NULL &&
				   (item->keep_len == 0 || hand->scene->share.is_sharded)) {
				/* It may be gone, without a change of the VM's record. */
				add(hand, BLX__TXN_IF_REVISION, claim, item->mod_revision);
			}
			if (is_new || is_of(item, name)) {
				memcpy(list[count++], claim, sizeof claim);
			}
		}
	}
	release(hand, name, vm, list, count);
	memcpy(vm->claims, list, sizeof list);
	vm->claims_count = count;
	return rv;
}

/* ---- claims without a condition ------------------------------------------------- */

/* The VM cannot leave the system group before this is done. */
static void drop_condition(const struct blx__scene *scene, const struct blx__scene_claim *claim,
	struct blx__moves *moves)
{
	struct blx__hand hand;

	blx__hand_begin_bare(&hand, scene);
	add(&hand, BLX__TXN_IF_REVISION, claim->name, claim->revision);
	put_unbound(&hand, claim->name, claim->vm, true);
	blx__hand_end(&hand, moves, NULL);
}

static void free_unless_listed(const struct blx__scene *scene, const struct blx__scene_claim *claim,
	struct blx__moves *moves)
{
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__malloc(sizeof *vm);
	struct blx__hand hand;
	uint64_t revision;

	if (vm == NULL || blx__scene_read(scene, BLX_RECORD_VM, claim->vm, vm, &revision) != 0) {
		return;
	}
	blx__free(vm->extra);
	if (is_listed(vm->claims, vm->claims_count, claim->name)) {
		claim->notes->agrees_with = revision;
		return;
	}
	blx__hand_begin_for(&hand, scene, claim->vm);
	blx__hand_rely_on_record(&hand, BLX_RECORD_VM, claim->vm, revision);
	add(&hand, BLX__TXN_IF_REVISION, claim->name, claim->revision);
	add(&hand, BLX__TXN_DELETE, claim->name, 0);
	blx__hand_end(&hand, moves, NULL);
}

bool blx__claim_is_settled(const struct blx__scene *scene, const struct blx__scene_claim *claim)
{
	const struct blx__scene_vm *vm = blx__roll_find(&scene->rolls[BLX__SCENE_VMS], claim->vm);

	if (claim->has_condition) {
		return !scene->share.is_sharded;
	}
	return vm != NULL &&
	       (vm->revision == claim->notes->agrees_with || !blx__scene_holds(scene, claim->vm));
}

void blx__plan_claims(const struct blx__scene *scene, struct blx__moves *moves)
{
	const struct blx__scene_claim *claim;

	BLX__FOREACH_DUE (claim, scene, BLX__SCENE_CLAIMS, !blx__moves_full(moves)) {
		if (blx__claim_is_settled(scene, claim)) {
			continue;
		}
		if (claim->has_condition && !scene->share.is_remote) {
			drop_condition(scene, claim, moves);
		} else if (!claim->has_condition && blx__scene_holds(scene, claim->vm)) {
			free_unless_listed(scene, claim, moves);
		}
	}
}
