/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/data_index.h"

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "store/record/table/structs.h"

#include <string.h>

#define SLOTS_MIN 256

/* What an entry says of its string. */
enum role { DIRECTORY = 1, ANCESTOR, RESOURCE };

/* Besides the names of nodes, an entry has one of these scopes. A name has no "/". */
#define ANY_NODE   "/any"  /* its service names no nodes */
#define SOME_NODES "/some" /* it names some, and has an entry for each too */

/* Entries with the same hash are merged, which only costs a walk. */
struct slot {
	uint64_t hash;               /* of the role, the string and the scope; 0: free */
	char service[BLX_NAME_SIZE]; /* empty: several */
};

struct blx__data_index {
	struct slot *slots; /* owned; open addressing, at most half full */
	size_t size;        /* a power of two */
	size_t count;
	bool has_gap; /* an entry is missing */
};

struct blx__data_index *blx__data_index_create(void)
{
	return blx__calloc(1, sizeof(struct blx__data_index));
}

void blx__data_index_destroy(struct blx__data_index *index)
{
	if (index != NULL) {
		blx__free(index->slots);
		blx__free(index);
	}
}

size_t blx__data_index_count(const struct blx__data_index *index)
{
	return index->count;
}

/* ---- the table -------------------------------------------------------------------- */

static uint64_t hash_of(const char *string, size_t len)
{
	static const struct blx__hash_key key;

	return blx__hash(&key, string, len);
}

static uint64_t entry_hash(enum role role, uint64_t string_hash, const char *scope)
{
	return ((string_hash + (uint64_t)role * UINT64_C(0x9e3779b97f4a7c15)) * 3 +
		       hash_of(scope, strlen(scope))) |
	       UINT64_C(1) << 63;
}

/* Returns the slot with that hash, or the free one where it belongs. */
static struct slot *slot_find(struct slot *slots, size_t size, uint64_t hash)
{
	size_t at = (size_t)(hash & (size - 1));

	while (slots[at].hash != 0 && slots[at].hash != hash) {
		at = (at + 1) & (size - 1);
	}
	return &slots[at];
}

static bool index_grow(struct blx__data_index *index)
{
	size_t size = index->size > 0 ? 2 * index->size : SLOTS_MIN;
	struct slot *slots = blx__calloc(size, sizeof *slots);

	if (slots == NULL) {
		return false;
	}
	for (size_t i = 0; i < index->size; i++) {
		if (index->slots[i].hash != 0) {
			*slot_find(slots, size, index->slots[i].hash) = index->slots[i];
		}
	}
	blx__free(index->slots);
	index->slots = slots;
	index->size = size;
	return true;
}

static void index_add(struct blx__data_index *index, uint64_t hash, const char *name)
{
	struct slot *slot;

	if (2 * index->count >= index->size && !index_grow(index)) {
		index->has_gap = true;
		return;
	}
	slot = slot_find(index->slots, index->size, hash);
	if (slot->hash == 0) {
		slot->hash = hash;
		memcpy(slot->service, name, strlen(name) < BLX_NAME_SIZE ? strlen(name) : 0);
		index->count++;
	} else if (strcmp(slot->service, name) != 0) {
		slot->service[0] = '\0';
	}
}

static bool index_has_other(const struct blx__data_index *index, uint64_t hash, const char *name)
{
	const struct slot *slot =
		index->size > 0 ? slot_find(index->slots, index->size, hash) : NULL;

	return slot != NULL && slot->hash != 0 && strcmp(slot->service, name) != 0;
}

/* ---- claims ----------------------------------------------------------------------- */

struct claim {
	struct blx__data_index *index;
	const char *name;
	/* Two services that may meet have a common node in their first lists. NULL: it has none. */
	const struct blx__constraint *nodes;
	bool may_clash;
};

static void claim_check(struct claim *claim, enum role role, uint64_t hash, const char *scope)
{
	claim->may_clash = claim->may_clash || index_has_other(claim->index,
						       entry_hash(role, hash, scope), claim->name);
}

/* Checks for other services that have the string in that role, and may meet this one. */
static void claim_check_rivals(struct claim *claim, enum role role, uint64_t hash)
{
	claim_check(claim, role, hash, ANY_NODE);
	if (claim->nodes == NULL) {
		claim_check(claim, role, hash, SOME_NODES);
	}
	for (size_t i = 0; claim->nodes != NULL && i < claim->nodes->values_count; i++) {
		claim_check(claim, role, hash, claim->nodes->values[i]);
	}
}

static void claim_string(struct claim *claim, enum role role, const char *string, size_t len)
{
	const struct blx__constraint *nodes = claim->nodes;
	uint64_t hash = hash_of(string, len);

	claim_check_rivals(claim, role == RESOURCE ? RESOURCE : DIRECTORY, hash);
	if (role == DIRECTORY) {
		claim_check_rivals(claim, ANCESTOR, hash);
	}
	index_add(claim->index, entry_hash(role, hash, nodes != NULL ? SOME_NODES : ANY_NODE),
		claim->name);
	for (size_t i = 0; nodes != NULL && i < nodes->values_count; i++) {
		index_add(claim->index, entry_hash(role, hash, nodes->values[i]), claim->name);
	}
}

bool blx__data_index_claim(
	struct blx__data_index *index, const char *name, const struct blx__service *service)
{
	struct claim claim = {.index = index, .name = name};
	const char *path = service->data.path;

	if (path[0] == '\0') {
		return false;
	}
	for (size_t i = service->constraints_count; i-- > 0;) {
		if (service->constraints[i].kind == BLX__CONSTRAINT_ON_NODE) {
			claim.nodes = &service->constraints[i];
		}
	}
	for (size_t len = 1; path[len] != '\0'; len++) {
		if (path[len] == '/') {
			claim_string(&claim, ANCESTOR, path, len);
		}
	}
	claim_string(&claim, DIRECTORY, path, strlen(path));
	if (service->data.drbd[0] != '\0') {
		claim_string(&claim, RESOURCE, service->data.drbd, strlen(service->data.drbd));
	}
	return claim.may_clash || index->has_gap;
}
