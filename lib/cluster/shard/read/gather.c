/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/read/gather.h"

#include "cluster/group/group.h"
#include "cluster/serve/list.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/read/list_merge.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <string.h>

struct gather {
	struct blx__list_merge merge;
	struct blx__list link; /* between two pages: in shards->gathers, the oldest first */
	uint64_t cursor;       /* 0: the first page is being made */
	uint64_t used_ns;
	uint64_t age_ms;
	bool is_settled;
	struct blx__buf keys; /* owned; of a get */
};

static struct gather *gather_of(struct blx__fan *fan)
{
	return blx__container_of(fan, struct gather, merge.fan);
}

static struct gather *parked_of(struct blx__list *link)
{
	return blx__container_of(link, struct gather, link);
}

static void gather_free(struct gather *gather)
{
	blx__list_remove(&gather->link);
	blx__fan_finish(&gather->merge.fan);
	blx__buf_finish(&gather->merge.entries);
	blx__buf_finish(&gather->keys);
	blx__free(gather->merge.strands);
	blx__free(gather);
}

/* A group releases its image after the last page. A list of no keys is one. */
static void gather_end(struct gather *gather)
{
	struct blx__fan *fan = &gather->merge.fan;
	unsigned i;

	(void)blx__list_merge_take(&gather->merge);
	for (i = 0; i < fan->count; i++) {
		struct blx__list_spec spec = {.flags = BLX__LIST_KEYS | BLX__LIST_PART,
			.cursor = gather->merge.strands[i].head.cursor};
		struct blx__errand_opts opts = {.owner = fan->shards->system,
			.group = fan->parts[i].group,
			.subject = &fan->subject};
		struct blx__buf body = {0};

		if (spec.cursor != 0) {
			blx__list_spec_put(&body, &spec);
			(void)blx__errand_start(&opts, BLX__OP_LIST, &body); /* or it expires */
		}
	}
	gather_free(gather);
}

static void refuse(struct gather *gather, int code)
{
	struct blx__request *request = blx__fan_release(&gather->merge.fan);

	gather_end(gather);
	blx__list_refuse(request, code);
}

/* ---- between two pages ------------------------------------------------------------ */

/* The limits are those of the cursors of a group (serve/list.h). */
static bool make_room(struct blx__shards *shards, const struct blx__subject *reader)
{
	struct gather *oldest = NULL;
	struct blx__list *link;
	unsigned count = 0;
	unsigned own = 0;

	blx__list_foreach (link, &shards->gathers) {
		count++;
		if (blx__subject_number(&parked_of(link)->merge.fan.subject) ==
				blx__subject_number(reader) &&
			own++ == 0) {
			oldest = parked_of(link);
		}
	}
	if (reader->is_admin || own < BLX__LIST_CURSORS_OF_ONE) {
		oldest = count >= BLX__LIST_CURSORS_MAX ? parked_of(shards->gathers.next) : NULL;
	}
	if (oldest == NULL) {
		return true;
	}
	if (!reader->is_admin && blx__group_now_ns(shards->system) - oldest->used_ns <
					 BLX__LIST_CURSOR_STEAL_MS * BLX__NS_PER_MS) {
		return false;
	}
	gather_end(oldest);
	return true;
}

static void park(struct gather *gather)
{
	struct blx__shards *shards = gather->merge.fan.shards;
	struct blx__env *env = blx__group_env(shards->system);

	gather->cursor = blx__list_cursor_of(blx__random_u64(env), BLX__LIST_CURSOR_MERGED);
	gather->used_ns = blx__mono_ns(env);
	blx__list_push_back(&shards->gathers, &gather->link);
}

void blx__gathers_tick(struct blx__shards *shards)
{
	uint64_t now = blx__group_now_ns(shards->system);

	while (!blx__list_empty(&shards->gathers) &&
		now - parked_of(shards->gathers.next)->used_ns >
			BLX__LIST_CURSOR_MS * BLX__NS_PER_MS) {
		gather_end(parked_of(shards->gathers.next));
	}
}

void blx__gathers_finish(struct blx__shards *shards)
{
	while (!blx__list_empty(&shards->gathers)) {
		gather_free(parked_of(shards->gathers.next));
	}
}

/* ---- answers ---------------------------------------------------------------------- */

static struct blx__list_head head_of(const struct gather *gather)
{
	const struct blx__list_merge *merge = &gather->merge;
	bool has_system = merge->fan.parts[0].group == BLX__SYSTEM_GROUP;

	return (struct blx__list_head){.revision = has_system ? merge->strands[0].head.revision : 0,
		.age_ms = gather->age_ms,
		.count = merge->count};
}

static void answer_get(struct gather *gather)
{
	struct blx__buf *entries = &gather->merge.entries;
	struct blx__reader reader = blx__reader_of(entries->data, entries->len);
	struct blx__list_head head = head_of(gather);
	struct blx__request *request;
	struct blx__list_entry entry;
	struct blx__buf body = {0};

	if (blx__list_entry_get(&reader, &entry) != 0) {
		refuse(gather, BLX_EPROTO);
		return;
	}
	blx__got_put(&body, &(struct blx__got){.revision = head.revision,
				    .age_ms = head.age_ms,
				    .create_revision = entry.create_revision,
				    .mod_revision = entry.mod_revision,
				    .version = entry.version,
				    .value = entry.value,
				    .value_len = entry.value_len});
	request = blx__fan_release(&gather->merge.fan);
	gather_end(gather);
	blx__request_finish_buf(request,
		entry.has_value ? 0 : (entry.has_children ? BLX_ENOVALUE : BLX_ENOENT), &body);
}

static void answer_page(struct gather *gather, bool more)
{
	struct blx__list_merge *merge = &gather->merge;
	struct blx__list_head head = head_of(gather);
	bool goes_on = more && (merge->limit == 0 || merge->count < merge->limit);
	struct blx__request *request;
	struct blx__buf body = {0};
	unsigned i;

	if (goes_on && gather->cursor == 0 && !make_room(merge->fan.shards, &merge->fan.subject)) {
		refuse(gather, BLX_EBUSY);
		return;
	}
	request = blx__fan_release(&merge->fan);
	if (goes_on) {
		park(gather);
	}
	head.more = more;
	head.cursor = goes_on ? gather->cursor : 0;
	blx__list_head_put(&body, &head);
	blx__buf_append(&body, merge->entries.data, merge->entries.len);
	blx__buf_finish(&merge->entries);
	blx__put_u8(&body, (uint8_t)merge->fan.count);
	for (i = 0; i < merge->fan.count; i++) {
		blx__put_u8(&body, (uint8_t)merge->fan.parts[i].group);
		blx__put_u64(&body, merge->strands[i].head.revision);
	}
	if (!goes_on) {
		gather_end(gather);
	}
	blx__request_finish_buf(request, 0, &body);
}

/* ---- making a page ---------------------------------------------------------------- */

static void ask(struct gather *gather, unsigned i, struct blx__list_spec spec)
{
	struct blx__list_merge *merge = &gather->merge;
	struct blx__buf body = {0};

	if (merge->fan.request == NULL) {
		return; /* it has just failed, and its keys are gone */
	}
	spec.flags = merge->flags | BLX__LIST_PART;
	spec.parts = (uint8_t)merge->fan.count;
	spec.key = merge->dir.bytes;
	spec.key_len = merge->dir.len;
	spec.keys_len = blx__reader_left(&merge->keys);
	spec.keys = spec.keys_len > 0 ? merge->keys.data + merge->keys.at : NULL;
	blx__list_spec_put(&body, &spec);
	blx__fan_ask(&merge->fan, i, BLX__OP_LIST, &body);
}

/* Only the first page of a group has the limit, because entries that the group has yielded do not
 * count. If that page has reached the limit, the group has no cursor. The list then begins again.
 */
static void refill(struct gather *gather)
{
	struct blx__list_merge *merge = &gather->merge;
	unsigned i;

	for (i = 0; i < merge->fan.count; i++) {
		if (blx__strand_is_dry(&merge->strands[i]) && merge->strands[i].head.cursor == 0) {
			refuse(gather, gather->cursor == 0 ? BLX__EMOVED : BLX_ESESSION);
			return;
		}
	}
	for (i = 0; i < merge->fan.count; i++) {
		const struct blx__strand *strand = &merge->strands[i];

		if (blx__strand_is_dry(strand)) {
			ask(gather, i,
				(struct blx__list_spec){.cursor = strand->head.cursor,
					.after = strand->entry.name,
					.after_len = strand->entry.name_len});
		}
	}
	blx__fan_wait(&merge->fan);
}

static int settle(struct gather *gather)
{
	unsigned i;

	for (i = 0; i < gather->merge.fan.count; i++) {
		uint64_t age_ms = gather->merge.strands[i].head.age_ms;

		gather->age_ms = age_ms > gather->age_ms ? age_ms : gather->age_ms;
	}
	gather->is_settled = true;
	return blx__list_merge_settle(&gather->merge) ? 0 : BLX__EMOVED;
}

static void on_answered(struct blx__fan *fan)
{
	struct gather *gather = gather_of(fan);
	int rv = blx__list_merge_take(&gather->merge);

	if (rv == 0 && !gather->is_settled) {
		rv = settle(gather);
	}
	if (rv == 0) {
		rv = blx__list_merge_run(&gather->merge);
	}
	if (rv < 0 || !blx__buf_ok(&gather->merge.entries)) {
		refuse(gather, rv < 0 ? rv : BLX_ENOMEM);
	} else if (rv == BLX__LIST_MERGE_DRY) {
		refill(gather);
	} else if (fan->request->op == BLX__OP_GET) {
		answer_get(gather);
	} else {
		answer_page(gather, rv == BLX__LIST_MERGE_FULL);
	}
}

static void on_abandoned(struct blx__fan *fan)
{
	gather_end(gather_of(fan));
}

static const struct blx__fan_ops ops = {
	.answered = on_answered, .abandoned = on_abandoned, .has_claims = true};

static void page_begin(
	struct gather *gather, struct blx__request *request, const struct blx__list_spec *spec)
{
	struct blx__list_merge *merge = &gather->merge;

	merge->limit = spec->limit;
	merge->keys = blx__reader_of(spec->keys, spec->keys_len);
	merge->count = 0;
	blx__buf_init(&merge->entries);
	blx__fan_take(&merge->fan, request);
}

static struct gather *gather_create(struct blx__shards *shards, const struct blx__group_set *groups)
{
	struct gather *gather = blx__calloc(1, sizeof *gather);

	if (gather == NULL) {
		return NULL;
	}
	blx__list_init(&gather->link);
	gather->merge.strands =
		blx__calloc(blx__group_set_count(groups), sizeof *gather->merge.strands);
	if (blx__fan_init(&gather->merge.fan, &ops, shards, groups) != 0 ||
		gather->merge.strands == NULL) {
		gather_free(gather);
		return NULL;
	}
	return gather;
}

void blx__gather_begin(struct blx__shards *shards, struct blx__request *request,
	const struct blx__list_spec *spec, const struct blx__group_set *groups)
{
	struct gather *gather = gather_create(shards, groups);
	struct blx__list_spec first = *spec;
	unsigned i;

	PRE(spec->cursor == 0);

	if (gather == NULL) {
		blx__list_refuse(request, BLX_ENOMEM);
		return;
	}
	if (request->op == BLX__OP_GET) {
		blx__put_bytes(&gather->keys, spec->key, spec->key_len);
		first.flags = BLX__LIST_KEYS;
		first.keys = gather->keys.data;
		first.keys_len = gather->keys.len;
	}
	gather->merge.flags = first.flags;
	gather->merge.dir.len = first.key_len;
	if (first.key_len > 0) {
		memcpy(gather->merge.dir.bytes, first.key, first.key_len);
	}
	page_begin(gather, request, &first);
	if (!blx__buf_ok(&gather->keys)) {
		refuse(gather, BLX_ENOMEM);
		return;
	}
	for (i = 0; i < gather->merge.fan.count; i++) {
		ask(gather, i, first);
	}
	blx__fan_wait(&gather->merge.fan);
}

void blx__gather_continue(
	struct blx__shards *shards, struct blx__request *request, const struct blx__list_spec *spec)
{
	struct blx__list *link;

	blx__list_foreach (link, &shards->gathers) {
		struct gather *gather = parked_of(link);

		/* The groups have chosen its entries by the rights of that subject. */
		if (gather->cursor == spec->cursor &&
			blx__subject_number(&gather->merge.fan.subject) ==
				blx__subject_number(&request->subject)) {
			blx__list_remove(&gather->link);
			page_begin(gather, request, spec);
			on_answered(&gather->merge.fan);
			return;
		}
	}
	blx__list_refuse(request, BLX_ESESSION);
}
