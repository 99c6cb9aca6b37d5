/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/own_write.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/command.h"

#define TIMEOUT_MS 5000

struct own_write {
	struct blx__request request;
	struct blx__group *group;
	struct blx__own_write_opts opts;
	struct blx__buf body;
};

static void write_free(struct own_write *write)
{
	blx__buf_finish(&write->body);
	blx__free(write);
}

static void on_done(struct blx__request *request, const struct blx__response *response)
{
	struct own_write *write = request->data;

	blx__group_submit_done(write->group);
	write->opts.cb(response->code, write->opts.data, write->opts.number);
	write_free(write);
}

int blx__own_write(struct blx__group *group, const struct blx__txn *txn,
	const struct blx__own_write_opts *opts)
{
	struct own_write *write = blx__calloc(1, sizeof *write);
	bool is_routed =
		blx__machine_inside(blx__group_system(group)->info.machine).holdings->count > 0;
	bool is_here = opts->over_groups ? !is_routed : opts->here_only;

	PRE(opts->cb != NULL);

	if (write == NULL) {
		return BLX_ENOMEM;
	}
	blx__buf_init(&write->body);
	blx__command_of_own(txn, &write->body);
	if (!blx__buf_ok(&write->body)) {
		write_free(write);
		return BLX_ENOMEM;
	}
	write->group = group;
	write->opts = *opts;
	write->request = (struct blx__request){.op = BLX__OP_WRITE,
		.flags = is_here ? BLX__CALL_FORWARDED : 0,
		.group = is_here ? (uint8_t)group->info.number : BLX__SYSTEM_GROUP,
		.timeout_ms = TIMEOUT_MS,
		.body = write->body.data,
		.body_len = write->body.len,
		.done = on_done,
		.data = write};
	write->request.subject = opts->here_only || opts->over_groups
					 ? (struct blx__subject){.kind = BLX__SUBJECT_SYSTEM}
					 : blx__subject_of_member(group->info.identity->name);
	blx__group_submit(group, &write->request);
	return 0;
}

void blx__group_submit(struct blx__group *group, struct blx__request *request)
{
	blx__list_init(&request->link);
	group->own_writes++;
	blx__request_submit(blx__group_system(group)->info.desk, request);
}

void blx__group_submit_done(struct blx__group *group)
{
	INVARIANT(group->own_writes > 0);
	group->own_writes--;
}
