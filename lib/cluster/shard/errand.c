/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/errand.h"

#include "cluster/group/group.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

struct errand {
	struct blx__request request;
	struct blx__group *owner;
	blx__errand_cb cb;
	void *data;
	uint64_t tag;
	struct blx__buf body;
};

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct errand *errand = request->data;

	blx__group_submit_done(errand->owner);
	if (errand->cb != NULL) {
		errand->cb(response, errand->data, errand->tag);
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
	struct blx__group *system = blx__group_system(opts->owner);
	bool may = blx__buf_ok(body) && !blx__group_is_ending(system) &&
		   !blx__group_info(opts->owner)->closing;
	struct errand *errand = may ? blx__malloc(sizeof *errand) : NULL;

	PRE(opts->group < BLX__GROUPS_MAX);

	if (errand == NULL) {
		blx__buf_finish(body);
		return false;
	}
	*errand = (struct errand){.owner = opts->owner,
		.cb = opts->cb,
		.data = opts->data,
		.tag = opts->tag,
		.body = *body};
	blx__buf_init(body);
	errand->request = (struct blx__request){.op = op,
		.flags = opts->here_only ? BLX__CALL_FORWARDED : 0,
		.group = (uint8_t)opts->group,
		.is_direct = true,
		.timeout_ms = opts->timeout_ms,
		.body = errand->body.data,
		.body_len = errand->body.len,
		.done = on_done,
		.data = errand,
		.subject = subject_of(opts)};
	blx__group_submit(opts->owner, &errand->request);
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
