/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers decoded deployments, as decoded.c does for other records. Callers change the JSON of a
 * deployment, so each gets a copy.
 */
#include "core/base/crc32c.h"
#include "sim/world/memory.h"
#include "store/record/deployment/deployment.h"

#include <string.h>

#define SLOTS 16

struct slot {
	size_t len;
	char *text;                    /* owned until the process ends; NULL: empty */
	struct blx__deployment record; /* in the simulator's memory */
};

/* json_deep_copy() spends most of its time on the search for cycles. */
/* NOLINTNEXTLINE(misc-no-recursion): the parser has bounded the depth */
static json_t *copy_json(json_t *from)
{
	const char *key;
	json_t *value;
	json_t *to;

	if (json_is_object(from)) {
		to = json_object();
		json_object_foreach(from, key, value)
		{
			(void)json_object_set_new_nocheck(to, key, copy_json(value));
		}
	} else if (json_is_array(from)) {
		to = json_array();
		for (size_t i = 0; i < json_array_size(from); i++) {
			(void)json_array_append_new(to, copy_json(json_array_get(from, i)));
		}
	} else {
		to = json_copy(from);
	}
	return to;
}

static void copy_record(const struct blx__deployment *from, struct blx__deployment *to)
{
	*to = *from;
	to->root = copy_json(from->root);
	for (size_t i = 0; i < to->versions_count; i++) {
		to->versions[i].json = json_array_get(json_object_get(to->root, "versions"), i);
		to->versions[i].template = json_object_get(to->versions[i].json, "template");
	}
}

static void slot_store(
	struct slot *slot, const void *text, size_t len, const struct blx__deployment *record)
{
	struct sim_owner *was = sim_memory_enter(NULL);

	slot->len = len;
	slot->text = memcpy(sim_resize(slot->text, len), text, len);
	blx__deployment_finish(&slot->record);
	copy_record(record, &slot->record);
	(void)sim_memory_enter(was);
}

int __real_blx__deployment_decode(
	const void *text, size_t len, struct blx__deployment *to, blx_error *error);
int __wrap_blx__deployment_decode(
	const void *text, size_t len, struct blx__deployment *to, blx_error *error);

int __wrap_blx__deployment_decode(
	const void *text, size_t len, struct blx__deployment *to, blx_error *error)
{
	static struct slot slots[SLOTS];
	struct slot *slot = &slots[blx__crc32c(0, text, len) % SLOTS];
	int rv;

	if (slot->text != NULL && slot->len == len && memcmp(slot->text, text, len) == 0) {
		copy_record(&slot->record, to);
		return 0;
	}
	rv = __real_blx__deployment_decode(text, len, to, error);
	if (rv == 0) {
		slot_store(slot, text, len, to);
	}
	return rv;
}
