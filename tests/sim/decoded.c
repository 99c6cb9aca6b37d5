/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers decoded records. All members of a run decode the same bytes, each of them several
 * times, which took half the time of a run with VMs. The function is pure, so no run changes.
 * mutate.h says how its calls come here.
 */
#include "base/crc32c.h"
#include "sim/memory.h"
#include "record/fields.h"

#include <string.h>

#define SLOTS    128
#define TEXT_MAX 2048

struct slot {
	const struct blx__record *record; /* NULL: empty */
	size_t len;
	char text[TEXT_MAX];
	void *decoded; /* owned until the process ends */
};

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
		memcpy(to, slot->decoded, record->size);
		return 0;
	}
	rv = __real_blx__record_decode(record, text, len, to, error);
	/* Unknown fields are in memory that the caller owns. */
	if (rv == 0 && len <= TEXT_MAX && *(char **)((char *)to + record->extra_at) == NULL) {
		slot->record = record;
		slot->len = len;
		slot->decoded = sim_resize(slot->decoded, record->size);
		memcpy(slot->text, text, len);
		memcpy(slot->decoded, to, record->size);
	}
	return rv;
}
