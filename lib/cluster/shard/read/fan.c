/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/read/fan.h"

#include "cluster/group/group.h"
#include "cluster/shard/errand.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

int blx__fan_init(struct blx__fan *fan, const struct blx__fan_ops *ops, struct blx__shards *shards,
	const struct blx__group_set *groups)
{
	unsigned count = blx__group_set_count(groups);
	unsigned group;

	PRE(count > 0);

	*fan = (struct blx__fan){.ops = ops, .shards = shards};
	fan->parts = blx__calloc(count, sizeof *fan->parts);
	fan->claims = ops->has_claims ? blx__calloc(count, sizeof *fan->claims) : NULL;
	if (fan->parts == NULL || (ops->has_claims && fan->claims == NULL)) {
		return BLX_ENOMEM;
	}
	for (group = 0; group < BLX__GROUPS_MAX; group++) {
		if (blx__group_set_has(groups, group)) {
			fan->parts[fan->count++].group = group;
		}
	}
	for (count = 0; ops->has_claims && count < fan->count; count++) {
		fan->claims[count].group = fan->parts[count].group;
	}
	return 0;
}

void blx__fan_finish(struct blx__fan *fan)
{
	unsigned i;

	PRE(fan->request == NULL && fan->waiting == 0);

	for (i = 0; i < fan->count; i++) {
		blx__buf_finish(&fan->parts[i].answer);
	}
	blx__free(fan->parts);
	blx__free(fan->claims);
}

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct blx__fan *fan = request->place;

	(void)holder;
	fan->request = NULL;
}

static const struct blx__holder holder = {.forget = forget};

void blx__fan_take(struct blx__fan *fan, struct blx__request *request)
{
	PRE(fan->request == NULL);

	fan->request = request;
	fan->subject = request->subject;
	blx__request_hold(request, BLX__REQUEST_WORKING, &request->desk->working, &holder, fan);
}

struct blx__request *blx__fan_release(struct blx__fan *fan)
{
	struct blx__request *request = fan->request;

	PRE(request != NULL && fan->waiting == 0);

	fan->request = NULL;
	blx__request_release(request);
	return request;
}

/* Keeps the answer also if the request has ended: it may name a cursor that has to be released. */
static int keep(struct blx__fan *fan, unsigned i, const struct blx__response *response)
{
	struct blx__fan_part *part = &fan->parts[i];

	blx__buf_reset(&part->answer);
	blx__buf_append(&part->answer, response->body, response->body_len);
	part->reader = blx__reader_of(part->answer.data, part->answer.len);
	part->is_new = true;
	if (!blx__buf_ok(&part->answer)) {
		return BLX_ENOMEM;
	}
	if (fan->claims != NULL) {
		blx__claim_get(&part->reader, &fan->claims[i]);
	}
	return blx__reader_ok(&part->reader) ? 0 : BLX_EPROTO;
}

static void on_answer(const struct blx__response *response, void *data, uint64_t i)
{
	struct blx__fan *fan = data;
	int rv = response->code == 0 ? keep(fan, (unsigned)i, response) : 0;

	fan->parts[i].is_awaited = false;
	if (fan->request != NULL && response->code != 0) {
		blx__request_finish(fan->request, response);
	} else if (fan->request != NULL && rv != 0) {
		blx__request_fail(fan->request, rv, "the answer of group %u: %s",
			fan->parts[i].group, blx_strerror(rv));
	}
	fan->waiting--;
	blx__fan_wait(fan);
}

void blx__fan_ask(struct blx__fan *fan, unsigned i, uint8_t op, struct blx__buf *body)
{
	struct blx__errand_opts opts = {.owner = fan->shards->system,
		.group = fan->parts[i].group,
		.subject = &fan->subject,
		.cb = on_answer,
		.data = fan,
		.tag = i};

	if (fan->request == NULL) {
		blx__buf_finish(body);
		return;
	}
	opts.timeout_ms = blx__request_left_ms(fan->request) + 1;
	if (blx__errand_start(&opts, op, body)) {
		fan->parts[i].is_awaited = true;
		fan->waiting++;
	} else if (blx__group_is_ending(fan->shards->system)) {
		blx__request_fail(fan->request, BLX_ECANCELED, "the member is stopping");
	} else {
		blx__request_fail(fan->request, BLX_ENOMEM, "out of memory");
	}
}

void blx__fan_wait(struct blx__fan *fan)
{
	unsigned i = 0;

	if (fan->waiting == 0) {
		(fan->request != NULL ? fan->ops->answered : fan->ops->abandoned)(fan);
	} else if (fan->request != NULL) {
		while (!fan->parts[i].is_awaited) {
			i++;
		}
		fan->request->group = (uint8_t)fan->parts[i].group; /* named if it times out */
	}
}
