/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers decoded records. All members of a run decode the same bytes, each of them several
 * times, which took half the time of a run with VMs. The function is pure, so no run changes.
 * mutate.h says how its calls come here.
 */
#include "core/base/crc32c.h"
#include "sim/world/memory.h"
#include "store/record/table/fields.h"

#include <string.h>

#define SLOTS    2048
#define PART_LEN 128
#define SKIP_LEN 1024

/* A record has room for its limits, and is nearly all zeros. Only its other parts are kept. */
struct part {
	size_t at;
	size_t len;
	uint8_t bytes[PART_LEN];
};

struct slot {
	const struct blx__record *record; /* NULL: empty */
	size_t len;
	char *text;         /* owned until the process ends */
	struct part *parts; /* owned until the process ends */
	size_t count;
	size_t room;
};

static void slot_store(struct slot *slot, const uint8_t *decoded)
{
	static const uint8_t zeros[SKIP_LEN];
	size_t size = slot->record->size;
	size_t at;

	slot->count = 0;
	for (at = 0; at < size; at += PART_LEN) {
		size_t len = size - at < PART_LEN ? size - at : PART_LEN;

		if (at % SKIP_LEN == 0 && size - at >= SKIP_LEN &&
			memcmp(decoded + at, zeros, SKIP_LEN) == 0) {
			at += SKIP_LEN - PART_LEN;
			continue;
		}
		if (memcmp(decoded + at, zeros, len) == 0) {
			continue;
		}
		if (slot->count == slot->room) {
			slot->room = 2 * slot->room + 8;
			slot->parts = sim_resize(slot->parts, slot->room * sizeof *slot->parts);
		}
		slot->parts[slot->count].at = at;
		slot->parts[slot->count].len = len;
		memcpy(slot->parts[slot->count++].bytes, decoded + at, len);
	}
}

static void slot_load(const struct slot *slot, uint8_t *to)
{
	size_t i;

	memset(to, 0, slot->record->size);
	for (i = 0; i < slot->count; i++) {
		memcpy(to + slot->parts[i].at, slot->parts[i].bytes, slot->parts[i].len);
	}
}

int __real_blx__record_decode(
	const struct blx__record *record, const void *text, size_t len, void *to, blx_error *error);
int __wrap_blx__record_decode(
	const struct blx__record *record, const void *text, size_t len, void *to, blx_error *error);

int __wrap_blx__record_decode(
	const struct blx__record *record, const void *text, size_t len, void *to, blx_error *error)
{
	static struct slot slots[SLOTS];
	struct slot *slot = &slots[blx__crc32c(0, text, len) % SLOTS];
	int rv;

	if (slot->record == record && slot->len == len && memcmp(slot->text, text, len) == 0) {
		slot_load(slot, to);
		return 0;
	}
	rv = __real_blx__record_decode(record, text, len, to, error);
	/* Unknown fields are in memory that the caller owns. */
	if (rv == 0 && *(char **)((char *)to + record->extra_at) == NULL) {
		slot->record = record;
		slot->len = len;
		slot->text = memcpy(sim_resize(slot->text, len), text, len);
		slot_store(slot, to);
	}
	return rv;
}
