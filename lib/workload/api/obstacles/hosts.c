/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the hosts of the allowed nodes what they lack. A host that does not answer lacks nothing. */
#include "workload/api/obstacles/inquiry.h"

#include "client/handle/client.h"
#include "client/kit/deadline.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/os/cancel.h"
#include "store/kv/json.h"
#include "systemd/units/allow_needs.h"
#include "systemd/units/list_keys.h"
#include "workload/api/allow_ask.h"
#include "workload/api/deployment_skipped.h"

#include <blixard/channel.h>
#include <stdio.h>

/* A host that has just died must not hold up the caller for long. */
#define ASK_MS 3000

/* After one such host, so that several do not add up. */
#define ASK_AGAIN_MS 300

#define POLL_MS      10

static uint32_t ask_ms(const struct inquiry *inquiry)
{
	uint32_t ms = inquiry->silent > 0 ? ASK_AGAIN_MS : ASK_MS;

	return inquiry->timeout_ms != 0 && inquiry->timeout_ms < ms ? inquiry->timeout_ms : ms;
}

static bool is_allowed(const struct subject *subject, size_t node)
{
	return subject->standings != NULL && (subject->standings[node] & STANDING_ALLOWED) != 0;
}

static bool is_source(const struct inquiry *inquiry, const struct subject *subject, size_t node)
{
	return subject->standings != NULL && subject->target != NULL &&
	       strcmp(subject->owner, blx__inquiry_node(inquiry, node)) == 0;
}

/* Takes the obstacle. What keeps the source of a move from sending keeps the target from fitting.
 */
static void add_lack(
	struct inquiry *inquiry, struct subject *subject, size_t node, json_t *obstacle)
{
	for (size_t i = 0; subject->target != NULL && i < inquiry->model->nodes_count; i++) {
		subject->standings[i] |= STANDING_UNFIT;
	}
	subject->standings[node] |= STANDING_UNFIT;
	blx__inquiry_add_on(
		inquiry, &subject->of_hosts, blx__inquiry_node(inquiry, node), obstacle);
}

/* ---- the list and the keys ------------------------------------------------------ */

static void add_line(
	struct inquiry *inquiry, struct subject *subject, size_t node, const char *line)
{
	json_t *obstacle = blx__obstacle_create(
		subject->name, "list", "lacks a line in its list of allowed units: %s", line);

	blx__inquiry_note_json(inquiry, json_object_set_new(obstacle, "line", json_string(line)));
	subject->standings[node] |= STANDING_UNLISTED;
	add_lack(inquiry, subject, node, obstacle);
}

static void judge_copy(struct inquiry *inquiry, struct subject *subject, size_t node,
	const struct blx__allow_rules *rules)
{
	const char *path = blx__string_at(json_object_get(subject->definition, "data"), "path");
	const struct blx__allow_rule *rule;
	char line[BLX_ERROR_MESSAGE_SIZE];
	size_t len;

	if (path[0] == '\0' || subject->run == NULL ||
		blx__allow_rules_find_copy(rules, path, subject->run->unit) != NULL) {
		return;
	}
	rule = blx__allow_rules_find_data(rules, path, NULL, subject->run->unit);
	blx__allow_data_line(path, NULL, line, sizeof line);
	len = strlen(line);
	(void)snprintf(line + len, sizeof line - len, " copy=yes%s%.100s",
		rule != NULL && rule->scope[0] != '\0' ? " unit=" : "",
		rule != NULL ? rule->scope : "");
	add_line(inquiry, subject, node, line);
}

static void judge_keys(
	struct inquiry *inquiry, struct subject *subject, size_t node, const char *rules)
{
	const char *key;
	json_t *secret;

	json_object_foreach(subject->keys, key, secret)
	{
		if (blx__list_lacks_key(rules, key)) {
			add_lack(inquiry, subject, node,
				blx__obstacle_create(subject->name, "key",
					"does not have the key of the secret %s",
					json_string_value(secret)));
		}
	}
}

static void judge_list(struct inquiry *inquiry, size_t node, const struct blx__host_list *list)
{
	json_t *definitions = json_object();
	json_t *forbidden = json_array();
	json_t *faults = NULL;

	for (struct subject *at = inquiry->subjects; at < inquiry->subjects + inquiry->count;
		at++) {
		if (is_allowed(at, node)) {
			blx__inquiry_note_json(
				inquiry, json_object_set(definitions, at->name, at->definition));
			judge_keys(inquiry, at, node, list->text);
		}
		if (at->target != NULL && (is_allowed(at, node) || is_source(inquiry, at, node))) {
			judge_copy(inquiry, at, node, &list->rules);
		}
	}
	blx__inquiry_note(inquiry, blx__allow_needs_find(&list->rules, definitions, forbidden));
	for (size_t i = 0; i < json_array_size(forbidden); i++) {
		const json_t *item = json_array_get(forbidden, i);

		add_line(inquiry, blx__subject_find(inquiry, blx__string_at(item, "service")), node,
			blx__string_at(item, "line"));
	}
	if (list->fault[0] != '\0') {
		blx__inquiry_add_on(inquiry, &faults, blx__inquiry_node(inquiry, node),
			blx__obstacle_create("", "list", "%s", list->fault));
		blx__inquiry_note_json(inquiry, json_array_extend(inquiry->obstacles, faults));
	}
	json_decref(faults);
	json_decref(forbidden);
	json_decref(definitions);
}

/* Returns false if the host does not answer. */
static bool ask_list(struct inquiry *inquiry, size_t node)
{
	struct blx__host_list list;
	int rv = inquiry->model->nodes[node].health == BLX_HEALTH_FAILED
			 ? BLX_ECONNECT
			 : blx__host_list_read(inquiry->client, blx__inquiry_node(inquiry, node),
				   ask_ms(inquiry), &list, NULL);

	inquiry->silent += rv == BLX_ETIMEOUT;
	if (rv == 0) {
		judge_list(inquiry, node, &list);
		blx__host_list_finish(&list);
	} else if (rv == BLX_ECANCELED || rv == BLX_ENOMEM) {
		blx__inquiry_note(inquiry, rv);
	} else if (rv != BLX_ENOSYS && rv != BLX_ENOTMEMBER && rv != BLX_EPERM) {
		blx__inquiry_note_json(
			inquiry, json_array_append_new(inquiry->unasked,
					 json_string(blx__inquiry_node(inquiry, node))));
	}
	return rv == 0 || rv == BLX_ENOSYS;
}

/* ---- units, programs and users ---------------------------------------------------- */

/* The line of the list says more than the refusal that follows from it. */
static void add_fault(
	struct inquiry *inquiry, struct subject *subject, size_t node, int fault, const char *text)
{
	bool is_unlisted = (subject->standings[node] & STANDING_UNLISTED) != 0;

	if (fault != BLX__UNIT_FAULT_NONE && !(fault == BLX__UNIT_FAULT_FORBIDDEN && is_unlisted)) {
		add_lack(inquiry, subject, node,
			blx__obstacle_create(subject->name, "host", "%s%s", text,
				subject->is_script && fault == BLX__UNIT_FAULT_NO_PROGRAM
					? "; the #! of the command names it as its interpreter"
					: ""));
	}
}

/* Hosts report on stored definitions by themselves. A port, a link or data is a matter of the
 * moment, which the status names. */
static void judge_report(struct inquiry *inquiry, struct subject *subject, size_t index)
{
	const struct blx__plan_node *node = &inquiry->model->nodes[index];
	const struct blx__plan_units *units = blx__model_units(inquiry->model, node);
	const struct blx__unit_row *row =
		units == NULL ? NULL
		: blx__definition_has_copies(subject->definition)
			? blx__deployment_fault_on(inquiry->model, node, subject->name)
			: blx__unit_rows_find(units->rows, units->count, subject->name);
	char text[BLX__DETAIL_MAX];

	if (row != NULL && row->fault != BLX__UNIT_FAULT_NONE &&
		row->fault <= BLX__UNIT_FAULT_NO_USER) {
		blx__unit_row_explain(row, text, sizeof text);
		add_fault(inquiry, subject, index, row->fault, text);
	}
}

int blx__inquiry_ask(
	struct inquiry *inquiry, const char *node, json_t *question, json_t **ret_answer)
{
	BLX__CLEANUP_FREE char *text = blx__json_text(question, JSON_COMPACT);
	struct blx__buf body;
	struct blx__ask ask = {
		.op = BLX__OP_PREFLIGHT, .timeout_ms = ask_ms(inquiry), .encoded = &body};
	blx_error why = BLX_ERROR_INIT;
	struct blx__answer answer;
	int rv;

	json_decref(question);
	*ret_answer = NULL;
	if (inquiry->version < BLX__FORMAT_PREFLIGHT || inquiry->error.code != 0 || text == NULL) {
		blx__inquiry_note(inquiry, text == NULL ? BLX_ENOMEM : 0);
		return BLX_EVERSION;
	}
	blx__buf_init(&body);
	blx__put_text(&body, node);
	blx__put_bytes(&body, text, strlen(text));
	rv = blx__client_call(inquiry->client, &ask, &answer, &why);
	if (rv == 0) {
		*ret_answer = blx__json_loadb(answer.body, answer.body_len, 0);
	}
	blx__answer_finish(&answer);
	inquiry->silent += rv == BLX_ETIMEOUT;
	blx__inquiry_note(inquiry, rv == BLX_ECANCELED ? rv : 0);
	return rv;
}

/* Asks about the first subjects only. Returns false if the host has to be asked again. */
static bool ask_runs(struct inquiry *inquiry, size_t node)
{
	struct subject *asked[BLX__PREFLIGHTS_MAX];
	json_t *runs = json_array();
	json_t *answer = NULL;
	size_t count = 0;
	int rv = 0;

	for (size_t i = 0; i < inquiry->count; i++) {
		struct subject *subject = &inquiry->subjects[i];

		if (subject->run == NULL || !is_allowed(subject, node)) {
			continue;
		}
		if (count == BLX__PREFLIGHTS_MAX) {
			subject->is_unchecked = inquiry->version >= BLX__FORMAT_PREFLIGHT;
		} else if (json_array_append_new(runs, blx__preflight_run_encode(subject->run)) ==
			   0) {
			asked[count++] = subject;
		}
	}
	if (count > 0) {
		rv = blx__inquiry_ask(inquiry, blx__inquiry_node(inquiry, node),
			json_pack("{s:O}", "runs", runs), &answer);
	}
	for (size_t i = 0; i < count; i++) {
		const json_t *one = json_array_get(json_object_get(answer, "runs"), i);

		add_fault(inquiry, asked[i], node,
			(int)json_integer_value(json_object_get(one, "fault")),
			blx__string_at(one, "text"));
	}
	json_decref(answer);
	json_decref(runs);
	return rv != BLX_EBUSY;
}

/* ---- the directory of a move ------------------------------------------------------ */

/* As blx__data_is_dispensable() decides on the host. */
static void judge_directory(struct inquiry *inquiry, struct subject *subject, size_t node)
{
	const char *path = blx__string_at(json_object_get(subject->definition, "data"), "path");
	const json_t *id =
		json_object_get(json_object_get(subject->definition, "data_stamp"), "id");
	BLX__CLEANUP_FREE char *text = NULL;
	int rv = path[0] != '\0' ? blx_service_inspect_data(inquiry->client, subject->name,
					   subject->target, ask_ms(inquiry), &text, NULL)
				 : BLX_ENOENT;
	json_t *found = rv == 0 ? blx__json_loads(text, 0) : NULL;
	const json_t *stamp = json_object_get(found, "stamp");

	blx__inquiry_note(inquiry, rv == BLX_ECANCELED ? rv : 0);
	if (blx__string_is(found, "content", "unmounted")) {
		add_lack(inquiry, subject, node,
			blx__obstacle_create(subject->name, "host", "has not mounted %s", path));
	} else if (blx__string_is(found, "content", "files") &&
		   !(blx__string_is(stamp, "state", "sent") &&
			   json_equal(json_object_get(stamp, "id"), id))) {
		add_lack(inquiry, subject, node,
			blx__obstacle_create(subject->name, "files",
				"has other files in %s; move them away, or let --replace delete "
				"them",
				path));
	}
	json_decref(found);
}

/* ---- all hosts ------------------------------------------------------------------ */

/* Returns whether the host is to be asked about runs. */
static bool judge_host(struct inquiry *inquiry, size_t node)
{
	struct subject *end = inquiry->subjects + inquiry->count;
	bool is_needed = false;
	bool answers;

	for (const struct subject *at = inquiry->subjects; !is_needed && at < end; at++) {
		is_needed = is_allowed(at, node) || is_source(inquiry, at, node);
	}
	answers = is_needed && inquiry->version >= BLX__FORMAT_FITNESS && ask_list(inquiry, node);
	for (struct subject *at = inquiry->subjects; at < end; at++) {
		if (at->is_kept && is_allowed(at, node)) {
			judge_report(inquiry, at, node);
		} else if (answers && at->target != NULL && is_allowed(at, node)) {
			judge_directory(inquiry, at, node);
		}
	}
	return answers;
}

/* The hosts check side by side, so all are asked before the first pause. */
void blx__obstacles_of_hosts(struct inquiry *inquiry)
{
	size_t count =
		inquiry->model != NULL && inquiry->count > 0 ? inquiry->model->nodes_count : 0;
	BLX__CLEANUP_FREE bool *is_pending = blx__calloc(count + 1, sizeof *is_pending);
	bool has_pending = false;
	uint64_t until_ns;

	blx__inquiry_note(inquiry, is_pending == NULL ? BLX_ENOMEM : 0);
	for (size_t i = 0; is_pending != NULL && inquiry->error.code == 0 && i < count; i++) {
		is_pending[i] = judge_host(inquiry, i) && !ask_runs(inquiry, i);
		has_pending = has_pending || is_pending[i];
	}
	until_ns = blx__until_ns(inquiry->timeout_ms != 0 && inquiry->timeout_ms < ASK_MS
					 ? inquiry->timeout_ms
					 : ASK_MS);
	while (has_pending && inquiry->error.code == 0 && blx__left_ms(until_ns) > POLL_MS) {
		blx__inquiry_note(inquiry, blx__pause(POLL_MS, NULL));
		has_pending = false;
		for (size_t i = 0; i < count; i++) {
			is_pending[i] = is_pending[i] && !ask_runs(inquiry, i);
			has_pending = has_pending || is_pending[i];
		}
	}
}
