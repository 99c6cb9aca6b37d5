/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/keyring.h"

#include "core/base/assert.h"

#include <string.h>

static void add_all(struct blx__keyring *keyring, const struct blx__members *members)
{
	unsigned i;

	PRE(members->count <= BLX__MEMBERS_MAX);

	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		if (member->pins.count > 0) {
			keyring->list[keyring->count++] =
				(struct blx__key_owner){.id = member->id, .pins = member->pins};
		}
	}
	POST(keyring->count <= sizeof keyring->list / sizeof keyring->list[0]);
}

static void remove_newer(struct blx__keyring *keyring, unsigned at)
{
	PRE(at < keyring->newer_count);

	keyring->newer_count--;
	memmove(&keyring->newer[at], &keyring->newer[at + 1],
		(keyring->newer_count - at) * sizeof keyring->newer[0]);
}

void blx__keyring_configure(struct blx__keyring *keyring, const struct blx__members *latest,
	const struct blx__members *committed, uint64_t id_max)
{
	keyring->count = 0;
	add_all(keyring, latest);
	add_all(keyring, committed);
	blx__keyring_forget(keyring, id_max);
}

void blx__keyring_forget(struct blx__keyring *keyring, uint64_t id_max)
{
	unsigned i = 0;

	while (i < keyring->newer_count) {
		if (keyring->newer[i].id <= id_max) {
			remove_newer(keyring, i);
		} else {
			i++;
		}
	}
}

/* Returns the place of the oldest rumor. newer_count: there is none. */
static unsigned first_rumor(const struct blx__keyring *keyring)
{
	unsigned i = 0;

	while (i < keyring->newer_count && !keyring->newer[i].is_rumor) {
		i++;
	}
	return i;
}

void blx__keyring_add(struct blx__keyring *keyring, uint64_t id, const struct blx__pins *pins)
{
	unsigned i;

	PRE(pins->count <= BLX__PINS_MAX);

	for (i = 0; i < keyring->newer_count && keyring->newer[i].id != id; i++) {
	}
	if (i < keyring->newer_count) {
		remove_newer(keyring, i);
	} else if (keyring->newer_count == BLX__KEYRING_NEWER_MAX) {
		remove_newer(
			keyring, first_rumor(keyring) % BLX__KEYRING_NEWER_MAX); /* or the oldest */
	}
	keyring->newer[keyring->newer_count++] = (struct blx__key_owner){.id = id, .pins = *pins};
	POST(keyring->newer_count <= BLX__KEYRING_NEWER_MAX);
}

/* Returns the next entry of the member from *at on, and moves *at behind it. NULL: none. */
static const struct blx__key_owner *next_of(
	const struct blx__keyring *keyring, uint64_t id, unsigned *at)
{
	while (*at < keyring->count + keyring->newer_count) {
		unsigned i = (*at)++;
		const struct blx__key_owner *owner = i < keyring->count
							     ? &keyring->list[i]
							     : &keyring->newer[i - keyring->count];

		if (owner->id == id) {
			return owner;
		}
	}
	return NULL;
}

bool blx__keyring_has(const struct blx__keyring *keyring, uint64_t id, const struct blx__pin *pin)
{
	const struct blx__key_owner *owner;
	unsigned at = 0;

	while ((owner = next_of(keyring, id, &at)) != NULL) {
		if (blx__pins_have(&owner->pins, pin)) {
			return true;
		}
	}
	return false;
}

bool blx__keyring_knows(const struct blx__keyring *keyring, const struct blx__pin *pin)
{
	unsigned i;

	for (i = 0; i < keyring->count; i++) {
		if (blx__pins_have(&keyring->list[i].pins, pin)) {
			return true;
		}
	}
	for (i = 0; i < keyring->newer_count; i++) {
		if (blx__pins_have(&keyring->newer[i].pins, pin)) {
			return true;
		}
	}
	return false;
}

struct blx__pins blx__keyring_of(const struct blx__keyring *keyring, uint64_t id)
{
	const struct blx__key_owner *owner;
	struct blx__pins pins = {.count = 0};
	unsigned at = 0;
	unsigned i;

	while ((owner = next_of(keyring, id, &at)) != NULL) {
		for (i = 0; i < owner->pins.count && pins.count < BLX__PINS_MAX; i++) {
			if (!blx__pins_have(&pins, &owner->pins.list[i])) {
				pins.list[pins.count++] = owner->pins.list[i];
			}
		}
	}
	return pins;
}

/* ---- for other members ---- */

void blx__keyring_put(struct blx__buf *buf, const struct blx__keyring *keyring)
{
	unsigned i;
	unsigned k;

	blx__put_u32(buf, keyring->count);
	for (i = keyring->count; i > 0; i--) { /* of two entries, readers take the last */
		const struct blx__key_owner *owner = &keyring->list[i - 1];

		INVARIANT(owner->pins.count > 0); /* owner_get() stops at an entry without pins */
		blx__put_u64(buf, owner->id);
		blx__put_u8(buf, (uint8_t)owner->pins.count);
		for (k = 0; k < owner->pins.count; k++) {
			blx__buf_append(buf, owner->pins.list[k].bytes, BLX__PIN_LEN);
		}
	}
}

/* Returns false at the end, and if the rest is malformed or from a later version. */
static bool owner_get(struct blx__reader *reader, uint32_t *count, struct blx__key_owner *ret_owner)
{
	struct blx__key_owner owner = {.is_rumor = false};
	const uint8_t *bytes;

	if (*count == 0) {
		return false;
	}
	(*count)--;
	owner.id = blx__get_u64(reader);
	owner.pins.count = blx__get_u8(reader);
	if (owner.pins.count == 0 || owner.pins.count > BLX__PINS_MAX) {
		return false;
	}
	bytes = blx__get_raw(reader, owner.pins.count * BLX__PIN_LEN);
	if (bytes == NULL) {
		return false;
	}
	memcpy(owner.pins.list, bytes, owner.pins.count * BLX__PIN_LEN);
	*ret_owner = owner;
	return true;
}

void blx__keyring_hear(struct blx__keyring *keyring, struct blx__reader *reader, uint64_t id_max)
{
	uint32_t count = blx__get_u32(reader);
	struct blx__key_owner owner;

	while (owner_get(reader, &count, &owner)) {
		if (owner.id > id_max) {
			blx__keyring_add(keyring, owner.id, &owner.pins);
		}
	}
}

static bool takes_rumor(const struct blx__keyring *keyring, uint64_t id)
{
	unsigned at = 0;
	const struct blx__key_owner *known = next_of(keyring, id, &at);

	return known != NULL ? known->is_rumor : first_rumor(keyring) < BLX__KEYRING_NEWER_MAX;
}

void blx__keyring_hear_rumors(
	struct blx__keyring *keyring, struct blx__reader *reader, uint64_t id_max)
{
	uint32_t count = blx__get_u32(reader);
	struct blx__key_owner owner;

	while (owner_get(reader, &count, &owner)) {
		if (owner.id > id_max && takes_rumor(keyring, owner.id)) {
			blx__keyring_add(keyring, owner.id, &owner.pins);
			keyring->newer[keyring->newer_count - 1].is_rumor = true;
		}
	}
}

struct blx__pins blx__keyring_told(struct blx__reader *reader, uint64_t id)
{
	uint32_t count = blx__get_u32(reader);
	struct blx__pins told = {.count = 0};
	struct blx__key_owner owner;
	bool is_first = true;

	while (owner_get(reader, &count, &owner)) {
		unsigned i = 0;

		if (owner.id != id) {
			continue;
		}
		if (is_first) {
			told = owner.pins;
			is_first = false;
		}
		while (i < told.count) {
			if (blx__pins_have(&owner.pins, &told.list[i])) {
				i++;
			} else {
				told.list[i] = told.list[--told.count];
			}
		}
	}
	return told;
}
