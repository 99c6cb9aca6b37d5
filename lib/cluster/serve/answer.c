/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/answer.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/shard/claims.h"

#include <string.h>

static void answer_body(struct blx__request *request, int code, const struct blx__buf *body)
{
	struct blx__response response = {.code = code};

	if (!blx__buf_ok(body)) {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
		return;
	}
	response.body = body->data;
	response.body_len = body->len;
	blx__request_finish(request, &response);
}

void blx__answer_get(struct blx__group *group, struct blx__request *request,
	const struct blx__get *get, uint64_t age_ms)
{
	struct blx__got got = {.age_ms = age_ms};
	struct blx__item *item = NULL;
	struct blx__buf body;
	int rv;

	rv = blx__machine_get(
		blx__group_machine(group), get->key, get->key_len, &item, &got.revision);
	if (rv == 0) {
		got.create_revision = item->create_revision;
		got.mod_revision = item->mod_revision;
		got.version = item->version;
		got.value = blx__item_value(item);
		got.value_len = blx__item_value_len(item);
	}
	blx__buf_init(&body);
	blx__got_put(&body, &got);
	answer_body(request, rv, &body);
	blx__buf_finish(&body);
	if (item != NULL) {
		blx__item_unref(item);
	}
}

void blx__answer_barrier(struct blx__group *group, struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	struct blx__buf body;

	(void)group;
	(void)blx__fresh_get(&reader); /* the caller has waited for it */
	if (blx__reader_left(&reader) > 0) {
		(void)blx__get_flags(&reader, BLX__BARRIER_WIDE);
	}
	if (!blx__reader_done(&reader)) {
		blx__request_fail(request, BLX_EPROTO, "barrier: the request is malformed");
		return;
	}
	blx__buf_init(&body);
	answer_body(request, 0, &body);
	blx__buf_finish(&body);
}

void blx__answer_read_index(struct blx__group *group, struct blx__request *request)
{
	struct blx__buf body;

	PRE(request->index != 0); /* with 0 the asker could read any old state */

	(void)group;
	blx__buf_init(&body);
	blx__put_u64(&body, request->index);
	answer_body(request, 0, &body);
	blx__buf_finish(&body);
}

/* Checks what the group holds, and appends what precedes the head of a part. BLX__EMOVED also if
 * this member has not applied the declaration that the system group answers by. */
static int view_begin(struct blx__group *group, struct blx__views *views,
	const struct blx__views_spec *spec, struct blx__buf *body)
{
	struct blx__machine_inside inside = blx__group_inside(group);
	struct blx__views_scope scope;

	if (!blx__views_scope(views, spec, &scope)) {
		return !blx__group_is_system(group) ? BLX__EMOVED : 0;
	}
	if ((spec->flags & BLX__VIEWS_PART) != 0) {
		blx__claim_put(body, inside.ledger);
		blx__put_u64(body, scope.declared);
		return 0;
	}
	return blx__holdings_have_tree(inside.holdings, blx__group_number(group), scope.dir.bytes,
		       scope.dir.len, blx__fresh_is_any(&spec->fresh))
		       ? 0
		       : BLX__EMOVED;
}

void blx__answer_view(
	struct blx__group *group, struct blx__views *views, struct blx__request *request)
{
	struct blx__views_spec spec;
	struct blx__views_head head = {0};
	struct blx__buf entries;
	struct blx__buf body;
	int rv;

	if (blx__views_spec_get(request->body, request->body_len, &spec) != 0 ||
		((spec.flags & BLX__VIEWS_PART) != 0 && !blx__request_is_direct(request))) {
		blx__request_fail(request, BLX_EPROTO, "view: the request is malformed");
		return;
	}
	blx__buf_init(&entries);
	blx__buf_init(&body);
	rv = view_begin(group, views, &spec, &body);
	if (rv == 0) {
		rv = blx__views_read(views, &spec, &head, &entries);
	}
	head.age_ms = blx__group_age_ms(group);
	blx__views_head_put(&body, &head);
	blx__buf_append(&body, entries.data, entries.len);
	answer_body(request, rv, &body);
	blx__buf_finish(&entries);
	blx__buf_finish(&body);
}
