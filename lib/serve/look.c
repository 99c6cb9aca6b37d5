/* SPDX-License-Identifier: Apache-2.0 */
#include "serve/look.h"

#include "base/assert.h"
#include "group/group.h"
#include "machine/access.h"
#include "machine/rights_log.h"
#include "serve/watches.h"
#include "watch/stream.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The cost of comparing a watch with a changed rule, and what each rule of the subject adds, in the
 * unit of blx__watch_fill(). */
#define CHANGE_WORK 512
#define RULE_WORK   16

/* A subject with the right to an audit may see everything, including older changes. */
static bool is_audit(const struct blx__look *look)
{
	return (look->flags & BLX__WATCH_AUDIT) != 0;
}

/* ---- answers ------------------------------------------------------------------- */

/* Returns whether the request stays open after an answer of this length: the watch has seen all
 * changes, and the client has room for more answers. */
static bool goes_on(const struct blx__request *request, const struct blx__look *look, size_t len)
{
	return request->part != NULL && look->wait_ms > 0 && !is_audit(look) &&
	       look->at.revision > blx__history_last(look->watches->history) &&
	       len < request->part_bytes;
}

/* Returns false if the asker wants no more, and the request has ended. */
static bool answer_part(struct blx__request *request, const struct blx__response *response)
{
	bool is_wanted;

	request->part_bytes -= (uint32_t)response->body_len;
	is_wanted = request->part(request, response);
	INVARIANT(request->state != BLX__REQUEST_DONE);
	if (!is_wanted) {
		blx__request_fail(request, BLX_ECANCELED, "the watch was closed");
	}
	return is_wanted;
}

/* Answers with the events in the scratch buffer. Returns whether the request has ended. */
static bool answer_events(
	struct blx__request *request, const struct blx__look *look, uint32_t count)
{
	struct blx__watches *watches = look->watches;
	struct blx__watch_head head = {
		.next = look->at, .revision = blx__history_last(watches->history), .count = count};
	struct blx__response response = {.revision = head.revision};
	struct blx__buf *body = &watches->events;

	if (!blx__buf_ok(body)) {
		blx__request_fail(request, BLX_ENOMEM, "watch: out of memory");
		return true;
	}
	blx__watch_head_set(body, &head);
	watches->events_told += count;
	response.body = body->data;
	response.body_len = body->len;
	if (goes_on(request, look, body->len)) {
		return !answer_part(request, &response);
	}
	blx__request_finish(request, &response);
	return true;
}

static void answer_compacted(struct blx__request *request, const struct blx__look *look)
{
	struct blx__watches *watches = look->watches;
	char text[BLX_ERROR_MESSAGE_SIZE];
	struct blx__response response = {.code = BLX_ECOMPACTED,
		.revision = blx__history_last(watches->history),
		.message = text};

	(void)snprintf(text, sizeof text,
		"watch from revision %" PRIu64 ": changes up to %" PRIu64
		" are no longer kept; read the current state, at revision %" PRIu64
		" or later, and watch from the revision after it",
		look->at.revision, blx__history_floor(watches->history), response.revision);
	response.message_len = strlen(text);
	watches->compacted_told++;
	blx__request_finish(request, &response);
}

/* Ends the watch if its subject may have lost rights to the watched paths since its position,
 * because it could miss changes without an error. Returns whether it did. */
static bool has_lost_rights(struct blx__request *request, const struct blx__look *look,
	const struct blx__pass *pass, uint64_t *work)
{
	unsigned compared = 0;
	struct blx__rights_look change = {.subject = &request->subject,
		.pass = pass,
		.pattern = &look->pattern,
		.rights = BLX__RIGHT_LIST | blx__watch_rights(look->flags),
		.from = look->at.revision,
		.compared = &compared};
	uint64_t lost = change.from != 0
				? blx__machine_rights_lost(look->watches->group->machine, &change)
				: 0;

	*work += compared * (CHANGE_WORK + RULE_WORK * blx__pass_rules(pass));
	if (lost != 0) {
		blx__request_fail(request, BLX_EPERM,
			"watch from revision %" PRIu64
			": the access rules for this client changed at revision %" PRIu64
			"; read the current state, and watch from the revision after it",
			change.from, lost);
	}
	return lost != 0;
}

/* Ends the watch if its subject may not see anything, or with an audit, not everything. Returns
 * whether the watch continues. */
static bool may_watch(
	struct blx__request *request, const struct blx__look *look, const struct blx__pass *pass)
{
	bool audit = is_audit(look);
	blx_error why = BLX_ERROR_INIT;

	if (audit ? blx__pass_allows_below(pass, BLX__RIGHT_ADMIN, NULL, 0)
		  : blx__pass_reaches(pass, BLX__RIGHT_WATCH, NULL, 0)) {
		return true;
	}
	(void)blx__access_refuse(&request->subject, audit ? BLX__RIGHT_ADMIN : BLX__RIGHT_WATCH,
		look->pattern.key, look->pattern.fixed_len, &why);
	blx__request_fail(request, BLX_EPERM, "%s", why.message);
	return false;
}

static int fill(
	struct blx__look *look, const struct blx__pass *pass, uint32_t *ret_count, uint64_t *work)
{
	struct blx__watches *watches = look->watches;
	struct blx__watch_look what = {.pattern = &look->pattern,
		.flags = look->flags,
		.denials = &watches->denials,
		.denial = look->denial,
		.pass = pass->is_bound && !is_audit(look) ? pass : NULL};

	blx__watch_head_begin(&watches->events);
	return blx__watch_fill(
		watches->history, &what, &look->at, &watches->events, ret_count, work);
}

bool blx__look_on(struct blx__request *request, struct blx__look *look, uint64_t *work)
{
	struct blx__watches *watches = look->watches;
	uint64_t from = look->at.revision;
	struct blx__permit permit;
	uint32_t count = 0;
	int rv;

	blx__permit_begin(blx__group_system(watches->group)->machine, &request->subject, &permit);
	if (permit.pass.is_bound &&
		((!is_audit(look) && has_lost_rights(request, look, &permit.pass, work)) ||
			!may_watch(request, look, &permit.pass))) {
		blx__permit_end(&permit);
		return true;
	}
	rv = fill(look, &permit.pass, &count, work);
	blx__permit_end(&permit);
	INVARIANT(look->at.revision >= from); /* or it would report changes twice */
	if (rv == BLX_ECOMPACTED) {
		answer_compacted(request, look);
	} else if (rv != 0) {
		blx__request_fail(request, rv, "watch: out of memory");
	} else if (count > 0 || look->at.revision <= blx__history_last(watches->history)) {
		return answer_events(request, look, count);
	} else {
		return false;
	}
	return true;
}

bool blx__look_get(
	struct blx__watches *watches, struct blx__request *request, struct blx__look *ret_look)
{
	blx_error error = BLX_ERROR_INIT;
	struct blx__watch_spec spec;
	int rv;

	if (blx__watch_spec_get(request->body, request->body_len, &spec) != 0) {
		blx__request_fail(request, BLX_EPROTO, "watch: the request is malformed");
		return false;
	}
	rv = blx__pattern_parse(spec.text, spec.text_len, &ret_look->pattern, &error);
	if (rv != 0) {
		blx__request_fail(request, rv, "watch: %s", error.message);
		return false;
	}
	ret_look->watches = watches;
	ret_look->flags = spec.flags;
	ret_look->wait_ms = spec.wait_ms;
	ret_look->denial = spec.denial;
	ret_look->at = spec.from;
	return true;
}

void blx__look_end(
	struct blx__request *request, struct blx__watches *watches, const struct blx__watch_at *at)
{
	struct blx__look look = {.watches = watches, .at = *at};

	blx__watch_head_begin(&watches->events);
	(void)answer_events(request, &look, 0);
}
