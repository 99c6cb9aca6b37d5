/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/errand.h"

#include "cluster/group/group.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

/* The pause before a request is repeated. A member that stops waits for its end. */
#define REPEAT_MS 100

struct errand {
	struct blx__request request;
	struct blx__errand_opts opts; /* without subject and write, which were only borrowed */
	struct blx__subject subject;
	uint8_t op;
	struct blx__buf body;
};

static void on_done(struct blx__request *request, const struct blx__response *response);

static void submit(struct errand *errand, uint32_t after_ms)
{
	const struct blx__errand_opts *opts = &errand->opts;

	errand->request = (struct blx__request){.op = errand->op,
		.flags = opts->here_only ? BLX__CALL_FORWARDED : 0,
		.group = (uint8_t)opts->group,
		.is_direct = true,
		.timeout_ms = opts->timeout_ms,
		.after_ms = after_ms,
		.body = errand->body.data,
		.body_len = errand->body.len,
		.done = on_done,
		.data = errand,
		.subject = errand->subject};
	blx__group_submit(opts->owner, &errand->request);
}

static bool may_send(struct blx__group *owner)
{
	return !blx__group_is_ending(blx__group_system(owner)) && !blx__group_info(owner)->closing;
}

static bool is_to_repeat(const struct blx__errand_opts *opts, int code)
{
	const struct blx__shard_map *map;

	if (!opts->repeats || !blx_err_is_temporary(code) || !may_send(opts->owner)) {
		return false;
	}
	map = blx__replica_of(opts->owner)->shards->map;
	return map != NULL && map->groups[opts->group].wanted.count > 0;
}

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct errand *errand = request->data;
	const struct blx__errand_opts *opts = &errand->opts;

	blx__group_submit_done(opts->owner);
	if (is_to_repeat(opts, response->code)) {
		submit(errand, REPEAT_MS);
		return;
	}
	if (opts->cb != NULL) {
		opts->cb(response, opts->data, opts->tag);
	}
	blx__buf_finish(&errand->body);
	blx__free(errand);
}

static struct blx__subject subject_of(const struct blx__errand_opts *opts)
{
	if (opts->subject != NULL) {
		return *opts->subject;
	}
	return opts->here_only ? (struct blx__subject){.kind = BLX__SUBJECT_SYSTEM}
			       : blx__subject_of_member(blx__group_own_name(opts->owner));
}

bool blx__errand_start(const struct blx__errand_opts *opts, uint8_t op, struct blx__buf *body)
{
	bool may = blx__buf_ok(body) && may_send(opts->owner);
	struct errand *errand = may ? blx__malloc(sizeof *errand) : NULL;

	PRE(opts->group < BLX__GROUPS_MAX);
	PRE(!opts->repeats || (opts->cb == NULL && opts->group != BLX__SYSTEM_GROUP));

	if (errand == NULL) {
		blx__buf_finish(body);
		return false;
	}
	*errand = (struct errand){
		.opts = *opts, .subject = subject_of(opts), .op = op, .body = *body};
	errand->opts.subject = NULL;
	errand->opts.write = NULL;
	blx__buf_init(body);
	submit(errand, 0);
	return true;
}

bool blx__errand_command(
	const struct blx__errand_opts *opts, const struct blx__ledger_command *command)
{
	struct blx__command outer = {.kind = BLX__COMMAND_LEDGER};
	struct blx__buf body;

	if (opts->write != NULL) {
		outer.session = opts->write->session;
		outer.session_born_ms = opts->write->session_born_ms;
		outer.seq = opts->write->seq;
		outer.acked = opts->write->acked;
	}
	blx__buf_init(&body);
	blx__command_encode(&outer, &body);
	blx__ledger_command_put(&body, command);
	return blx__errand_start(opts, BLX__OP_WRITE, &body);
}
