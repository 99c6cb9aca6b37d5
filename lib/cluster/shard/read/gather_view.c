/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/read/gather_view.h"

#include "cluster/shard/read/fan.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/wide.h"

/* The answer of one group. */
struct strand {
	struct blx__views_head head; /* count is what is left */
	struct blx__views_entry entry;
	bool has_entry;
};

struct gather {
	struct blx__fan fan;
	struct blx__views_scope scope;
	struct blx__views_spec spec; /* points into the request */
	bool of_group;
	struct blx__views_head head;
	struct blx__buf entries; /* owned */
	struct strand strands[];
};

static struct gather *gather_of(struct blx__fan *fan)
{
	return blx__container_of(fan, struct gather, fan);
}

static void on_abandoned(struct blx__fan *fan)
{
	struct gather *gather = gather_of(fan);

	blx__fan_finish(fan);
	blx__buf_finish(&gather->entries);
	blx__free(gather);
}

/* ---- the heads -------------------------------------------------------------------- */

static int read_heads(struct gather *gather)
{
	struct blx__fan *fan = &gather->fan;
	const struct blx__key *dir = &gather->scope.dir;
	unsigned i;

	for (i = 0; i < fan->count; i++) {
		struct blx__views_head *head = &gather->strands[i].head;

		if (blx__get_u64(&fan->parts[i].reader) != gather->scope.declared) {
			return BLX__EMOVED;
		}
		if (blx__views_head_get(&fan->parts[i].reader, head) != 0) {
			return BLX_EPROTO;
		}
		if (head->more && !gather->of_group) {
			return BLX_ETOOBIG;
		}
	}
	blx__claims_settle(fan->claims, fan->count);
	return blx__claims_cover(fan->claims, fan->count, dir->bytes, dir->len) &&
			       !blx__claims_have_yielded(
				       fan->claims, fan->count, dir->bytes, dir->len)
		       ? 0
		       : BLX__EMOVED;
}

static void add_heads(struct gather *gather)
{
	struct blx__sum sums[BLX_VIEW_SUMS_MAX] = {{0}};
	struct blx__views_head *all = &gather->head;
	unsigned i;
	unsigned k;

	all->sums_count = gather->strands[0].head.sums_count;
	if (gather->fan.parts[0].group == BLX__SYSTEM_GROUP) {
		all->revision = gather->strands[0].head.revision;
	}
	for (i = 0; i < gather->fan.count; i++) {
		const struct blx__views_head *head = &gather->strands[i].head;

		all->age_ms = head->age_ms > all->age_ms ? head->age_ms : all->age_ms;
		all->total += gather->of_group ? head->total : 0;
		for (k = 0; k < all->sums_count; k++) {
			blx__sum_add(&sums[k], head->sums[k]);
			all->sums[k] = blx__sum_clamp(&sums[k]);
		}
	}
}

/* ---- the entries ------------------------------------------------------------------ */

static int compare(const struct blx__views_entry *a, const struct blx__views_entry *b)
{
	return blx__key_compare(a->name, a->name_len, b->name, b->name_len);
}

/* Sets *ret_least to NULL at the end, and if a group has not sent what comes next. */
static int find_least(struct gather *gather, const struct blx__views_entry **ret_least)
{
	const struct blx__views_entry *least = NULL;
	unsigned i;

	for (i = 0; i < gather->fan.count; i++) {
		struct strand *strand = &gather->strands[i];

		if (!strand->has_entry && strand->head.count > 0) {
			if (blx__views_entry_get(&gather->fan.parts[i].reader, &strand->head,
				    gather->of_group, &strand->entry) != 0) {
				return BLX_EPROTO;
			}
			strand->head.count--;
			strand->has_entry = true;
		}
		if (!strand->has_entry && strand->head.more) {
			gather->head.more = true;
			least = NULL;
			break;
		}
		if (strand->has_entry && (least == NULL || compare(&strand->entry, least) < 0)) {
			least = &strand->entry;
		}
	}
	*ret_least = least;
	return 0;
}

/* Takes the entries with this name, and adds up their totals. */
static struct blx__views_entry take(struct gather *gather, const struct blx__views_entry *least)
{
	struct blx__sum sums[BLX_VIEW_SUMS_MAX] = {{0}};
	struct blx__views_entry entry = *least;
	unsigned i;
	unsigned k;

	entry.totals.count = 0;
	for (i = 0; i < gather->fan.count; i++) {
		struct strand *strand = &gather->strands[i];

		if (!strand->has_entry || compare(&strand->entry, least) != 0) {
			continue;
		}
		strand->has_entry = false;
		entry.totals.count += strand->entry.totals.count;
		for (k = 0; k < gather->head.sums_count; k++) {
			blx__sum_add(&sums[k], strand->entry.totals.sums[k]);
			entry.totals.sums[k] = blx__sum_clamp(&sums[k]);
		}
	}
	return entry;
}

static void put(struct gather *gather, const struct blx__views_entry *entry)
{
	const struct blx__views_spec *spec = &gather->spec;
	struct blx__views_head *head = &gather->head;
	size_t len = gather->entries.len;

	if (head->more || (spec->after != NULL && blx__key_compare(entry->name, entry->name_len,
							  spec->after, spec->after_len) <= 0)) {
		return;
	}
	blx__views_entry_put(&gather->entries, head, gather->of_group, entry);
	head->more = (spec->limit != 0 && head->count == spec->limit) ||
		     head->count == BLX_VIEW_ENTRIES_MAX ||
		     gather->entries.len > BLX_VIEW_BYTES_MAX;
	if (head->more) {
		gather->entries.len = len;
	} else {
		head->count++;
	}
}

/* The total of a list of groups takes all their names, also beyond the limit. */
static int merge(struct gather *gather)
{
	const struct blx__views_entry *least;
	int rv = find_least(gather, &least);

	while (rv == 0 && least != NULL && !(gather->of_group && gather->head.more)) {
		struct blx__views_entry entry = take(gather, least);

		gather->head.total += !gather->of_group;
		put(gather, &entry);
		rv = find_least(gather, &least);
	}
	return rv == 0 && !blx__buf_ok(&gather->entries) ? BLX_ENOMEM : rv;
}

/* ---- the request ------------------------------------------------------------------ */

static void put_answer(const struct gather *gather, struct blx__buf *body)
{
	unsigned i;

	blx__views_head_put(body, &gather->head);
	blx__buf_append(body, gather->entries.data, gather->entries.len);
	blx__put_u8(body, (uint8_t)gather->fan.count);
	for (i = 0; i < gather->fan.count; i++) {
		blx__put_u8(body, (uint8_t)gather->fan.parts[i].group);
		blx__put_u64(body, gather->strands[i].head.revision);
	}
}

static void on_answered(struct blx__fan *fan)
{
	struct gather *gather = gather_of(fan);
	struct blx__request *request = blx__fan_release(fan);
	struct blx__buf body = {0};
	int rv = read_heads(gather);

	if (rv == 0) {
		add_heads(gather);
		rv = merge(gather);
	}
	if (rv == 0) {
		put_answer(gather, &body);
	}
	on_abandoned(fan);
	if (rv == 0) {
		blx__request_finish_buf(request, 0, &body);
	} else if (rv == BLX_ETOOBIG) {
		blx__request_fail(request, rv,
			"its values are sharded, so it can list at most %d groups and 4 MiB; read "
			"the values of single groups, or group by another field",
			BLX_VIEW_ENTRIES_MAX);
	} else {
		blx__request_fail(request, rv, "%s", blx_strerror(rv));
	}
}

static const struct blx__fan_ops ops = {
	.answered = on_answered, .abandoned = on_abandoned, .has_claims = true};

static void ask_all(struct gather *gather)
{
	struct blx__views_spec spec = gather->spec;
	unsigned i;

	spec.flags |= BLX__VIEWS_PART;
	if (!gather->of_group) {
		spec.limit = 0;
		spec.after = NULL;
		spec.after_len = 0;
	}
	/* If one cannot be sent, the request ends, and spec points nowhere. */
	for (i = 0; i < gather->fan.count && gather->fan.request != NULL; i++) {
		struct blx__buf body = {0};

		blx__views_spec_put(&body, &spec);
		blx__fan_ask(&gather->fan, i, BLX__OP_VIEW, &body);
	}
	blx__fan_wait(&gather->fan);
}

void blx__gather_view(struct blx__shards *shards, struct blx__request *request,
	const struct blx__views_scope *scope, const struct blx__group_set *groups)
{
	struct gather *gather = blx__calloc(
		1, sizeof *gather + blx__group_set_count(groups) * sizeof gather->strands[0]);

	if (gather != NULL && blx__fan_init(&gather->fan, &ops, shards, groups) != 0) {
		on_abandoned(&gather->fan);
		gather = NULL;
	}
	if (gather == NULL) {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
		return;
	}
	if (blx__views_spec_get(request->body, request->body_len, &gather->spec) != 0) {
		IMPOSSIBLE("the caller has read the name from it");
	}
	gather->scope = *scope;
	gather->of_group = (gather->spec.flags & BLX__VIEWS_GROUP) != 0;
	blx__fan_take(&gather->fan, request);
	ask_all(gather);
}
