/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/trace.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/log_event.h"
#include "core/base/time.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define FOLLOW_NS (BLX__REQUEST_TIMEOUT_MS * BLX__NS_PER_MS)

static struct blx__trace trace_of(const struct blx__command *command)
{
	struct blx__trace trace = {.is_asked = blx__command_is_traced(command)};

	blx__command_id(command->session, command->seq, trace.id);
	return trace;
}

/* A member's own writes have no id, and are not logged. */
__attribute__((format(printf, 4, 5))) static void log_step(const struct blx__group *group,
	const struct blx__trace *trace, const char *step, const char *format, ...)
{
	struct blx__log_field field = {"BLX_STEP", step};
	struct blx__log_event event = {
		.kind = trace->is_asked ? BLX__LOGGED_TRACE : BLX__LOGGED_STEP,
		.member = group->info.identity->name,
		.request = trace->id,
		.group = group->info.number,
		.more = &field,
		.more_count = 1};
	char text[256];
	va_list args;

	if (trace->id[0] != '\0') {
		va_start(args, format);
		(void)vsnprintf(text, sizeof text, format, args);
		va_end(args);
		blx__log_event(&event, "%s: write %s: %s", event.member, trace->id, text);
	}
}

/* Others could fill the logs of all members. */
static bool may_trace(struct blx__group *group, const struct blx__subject *subject)
{
	return blx__machine_is_admin(group->info.machine, subject);
}

int blx__trace_receive(struct blx__group *group, const struct blx__request *request,
	const struct blx__command *command, blx_error *error)
{
	struct blx__trace trace = trace_of(command);
	bool is_forwarded = (request->flags & BLX__CALL_FORWARDED) != 0;
	char who[BLX__SUBJECT_TEXT_SIZE];

	if (trace.is_asked && !may_trace(group, &request->subject)) {
		return blx__error_set(error, BLX_EPERM, "a trace needs the right admin");
	}
	group->traces.is_due = true;
	log_step(group, &trace, "receive", "the leader receives it from %s%s%s",
		blx__subject_text(&request->subject, who), is_forwarded ? ", forwarded by " : "",
		is_forwarded ? request->subject.member : "");
	return 0;
}

static void follow(struct blx__group *group, const struct blx__command *command)
{
	struct blx__traces *traces = &group->traces;
	struct blx__trace *trace = &traces->list[traces->next++ % BLX__TRACES_MAX];

	traces->count += trace->index == 0;
	INVARIANT(traces->count <= BLX__TRACES_MAX);
	*trace = trace_of(command);
	trace->index = blx__raft_last(group->info.raft) + 1;
	trace->term = blx__group_term(group);
	trace->until_ns = blx__group_now_ns(group) + FOLLOW_NS;
	log_step(group, trace, "append", "appends it to its log as entry %" PRIu64, trace->index);
}

void blx__trace_append(struct blx__group *group, const struct blx__list *queued, unsigned count)
{
	const struct blx__list *link = queued;

	group->traces.is_due = count < group->proposals.queued_count;
	while (count-- > 0) {
		const struct blx__request *request;
		struct blx__command command;

		link = link->next;
		request = blx__container_of(link, struct blx__request, link);
		if (blx__command_decode(request->body, request->body_len, &command) == 0 &&
			blx__trace_is_wanted(&command)) {
			follow(group, &command);
		}
	}
}

/* raft is in the middle of a step, so the name comes from the members as they were last read. */
static void log_news(const struct blx__group *group, const struct blx__trace *trace,
	enum blx__trace_news news, uint64_t id)
{
	const struct blx__member *member = blx__members_find(&group->members, id);
	const char *name = member != NULL ? member->name : "a new member";

	if (news == BLX__TRACE_SENT) {
		log_step(group, trace, "replicate", "sends the entry to %s", name);
	} else if (news == BLX__TRACE_COMMITTED) {
		log_step(group, trace, "commit", "a majority has the entry: it is committed");
	} else if (id == group->info.identity->id) {
		log_step(group, trace, "append", "has the entry on its own disk");
	} else {
		log_step(group, trace, "replicate", "%s has the entry on its disk", name);
	}
}

void blx__trace_entries(struct blx__group *group, enum blx__trace_news news, uint64_t member,
	uint64_t first, uint64_t last)
{
	struct blx__traces *traces = &group->traces;
	uint64_t now = blx__group_now_ns(group);
	unsigned i;

	for (i = 0; i < BLX__TRACES_MAX; i++) {
		struct blx__trace *trace = &traces->list[(traces->next + i) % BLX__TRACES_MAX];
		bool is_meant = first <= trace->index && trace->index <= last;

		if (trace->index == 0) {
			continue;
		}
		if (now > trace->until_ns || trace->term != blx__group_term(group) ||
			(is_meant && news == BLX__TRACE_REFUSED)) {
			trace->index = 0;
			traces->count--;
			traces->is_due = true;
		} else if (is_meant) {
			log_news(group, trace, news, member);
		}
	}
}

void blx__trace_apply(struct blx__group *group, const struct blx__reply *reply)
{
	struct blx__trace trace = trace_of(reply->command);

	if (!group->info.caught_up) {
		return; /* a start applies old entries again */
	}
	if (reply->code == 0) {
		log_step(group, &trace, "apply", "applies it: revision %" PRIu64, reply->revision);
	} else {
		log_step(group, &trace, "apply", "refuses it: %s", blx_strerror(reply->code));
	}
}
