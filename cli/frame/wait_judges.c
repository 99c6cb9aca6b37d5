/* SPDX-License-Identifier: Apache-2.0 */
/* What a wait waits for, and how long that may last. How it ends is the stored outcome, which the
 * call reads. What cannot be read ends no wait. */
#include "cli.h"

#include "../../lib/ops/base/prerequisites.h"

struct state {
	blx_record *record; /* owned: of a VM, or else of a service; NULL: there is none */
	struct verdict verdict;
};

static struct state read_state(const struct ctx *ctx, const char *name)
{
	struct verdicts verdicts = {.client = ctx->client, .opts = *READ_LATEST(ctx)};
	struct state state = {0};

	state.record = blx__verdicts_read(&verdicts, BLX_RECORD_VM, "/:vms", name);
	if (blx_record_integer(state.record, "wanted") != BLX_SERVICE_RUNNING &&
		blx_record_integer(state.record, "wanted") != BLX_SERVICE_STOPPED) {
		blx_record_free(state.record); /* it is only a program's note of a machine */
		state.record =
			blx__verdicts_read(&verdicts, BLX_RECORD_SERVICE, "/:services", name);
	}
	if (state.record != NULL) {
		blx__verdicts_ask(&verdicts, name, state.record, &state.verdict);
	}
	blx__verdicts_finish(&verdicts);
	return state;
}

/* NULL: there is no such deployment. */
static json_t *read_deployment(const struct ctx *ctx, const char *name)
{
	char *text = NULL;

	(void)blx_deployment_status(ctx->client, name, READ_LATEST(ctx), &text, NULL);
	return status_take(text);
}

static void set_cause(char cause[BLX_ERROR_MESSAGE_SIZE], const char *name, const char *text)
{
	if (text[0] != '\0') {
		(void)snprintf(cause, BLX_ERROR_MESSAGE_SIZE, "%s: %s", name, text);
	}
}

/* ---- silent hosts --------------------------------------------------------------- */

static bool names(const json_t *list, const char *node)
{
	FOREACH_ITEM (item, list) {
		if (json_is_string(item) && strcmp(json_string_value(item), node) == 0) {
			return true;
		}
	}
	return false;
}

static bool is_allowed_on(const json_t *definition, const char *node)
{
	FOREACH_ITEM (constraint, json_object_get(definition, "constraints")) {
		if (status_is(constraint, "kind",
			    names(json_object_get(constraint, "values"), node) ? "not-node"
									       : "node")) {
			return false;
		}
	}
	return true;
}

/* awaited is the status of a deployment, or the record of a service or a VM. */
static bool depends_on(const json_t *awaited, const char *node)
{
	FOREACH_ITEM (copy, json_object_get(awaited, "copies")) {
		if (status_is(copy, "node", node) &&
			!(status_flag(copy, "withdrawn") && status_is(copy, "state", "Stopped"))) {
			return true;
		}
	}
	if (status_is(awaited, "waits_for", "Capacity") ||
		status_is(awaited, "waits_for", "Program")) {
		return is_allowed_on(json_object_get(awaited, "definition"), node);
	}
	return status_is(awaited, "node", node) || status_is(awaited, "host_node", node) ||
	       (status_is(awaited, "reason", "NoPlace") && is_allowed_on(awaited, node));
}

/* Appends to a cause, unless it is empty, the hosts that the leader does not hear. A rollout that
 * lacks their copies or their capacity seldom names them itself. */
static void add_silent_nodes(
	const struct ctx *ctx, const json_t *awaited, char cause[BLX_ERROR_MESSAGE_SIZE])
{
	blx_list_opts opts = {sizeof opts, .timeout_ms = ctx_left_ms(ctx)};
	char first[BLX_NAME_SIZE] = "";
	char note[BLX_NAME_SIZE + 64] = "";
	blx_list *list = NULL;
	size_t count = 0;

	if (cause[0] == '\0' ||
		blx_list_children(ctx->client, "/:nodes", &opts, &list, NULL) != 0) {
		return;
	}
	FOREACH_ENTRY (entry, list) {
		blx_record *node = NULL;

		if (entry.has_value && depends_on(awaited, entry.name) &&
			blx_record_create(
				BLX_RECORD_HOST, entry.value, entry.value_len, &node, NULL) == 0 &&
			blx_record_integer(node, "health") != BLX_HEALTH_HEALTHY &&
			blx_record_integer(node, "gone") != 1 && count++ == 0) {
			(void)snprintf(first, sizeof first, "%.63s", entry.name);
		}
		blx_record_free(node);
	}
	blx_list_free(list);
	if (count > 1) {
		(void)snprintf(note, sizeof note, "; the host %s and %zu more do not answer", first,
			count - 1);
	} else if (count == 1) {
		(void)snprintf(note, sizeof note, "; the host %s does not answer", first);
	}
	/* The note matters more than the end of a long cause. */
	memcpy(cause + strnlen(cause, BLX_ERROR_MESSAGE_SIZE - 1 - strlen(note)), note,
		strlen(note) + 1);
}

/* ---- starts and rollouts -------------------------------------------------------- */

/* A job that has no run in progress may have succeeded, or may be due later. */
static enum patience judge_job(
	struct prerequisites *all, const char *name, const blx_record *service)
{
	struct verdict verdict;

	if (blx_record_integer(service, "wanted") != BLX_SERVICE_RUNNING) {
		return PATIENCE_ALL;
	}
	blx__verdicts_ask(all->verdicts, name, service, &verdict);
	return blx__patience_with_start(all, service, verdict.verdict);
}

/* Of a service or a VM if state is not NULL, and otherwise of a deployment. */
static enum patience judge(const struct ctx *ctx, const struct state *state, const json_t *status)
{
	struct verdicts verdicts = {.client = ctx->client, .opts = *READ_LATEST(ctx)};
	struct prerequisites all = {&verdicts, PATIENCE_LONG, judge_job};
	enum patience patience = state != NULL ? blx__patience_with_start(&all, state->record,
							 state->verdict.verdict)
					       : blx__patience_with_copies(&all, status);

	blx__prerequisites_finish(&all);
	blx__verdicts_finish(&verdicts);
	return patience;
}

enum patience wait_judge_start(
	const struct ctx *ctx, const struct wait *wait, char cause[BLX_ERROR_MESSAGE_SIZE])
{
	struct state state = read_state(ctx, wait->name);
	enum patience patience = state.record != NULL ? judge(ctx, &state, NULL) : PATIENCE_ALL;

	set_cause(cause, wait->name, state.verdict.cause);
	blx_record_free(state.record);
	return patience;
}

enum patience wait_judge_rollout(
	const struct ctx *ctx, const struct wait *wait, char cause[BLX_ERROR_MESSAGE_SIZE])
{
	json_t *status = read_deployment(ctx, wait->name);
	/* The call does not wait for a promotion, but for copies that start or stop meanwhile. */
	enum patience patience = status_is(status, "rollout", "AwaitingPromotion")
					 ? PATIENCE_ALL
					 : judge(ctx, NULL, status);

	if (cause[0] == '\0') { /* the call would fail now, but waits for a revert or a retry */
		set_cause(cause, wait->name,
			status_text(status, blx__is_retried(status) ? "cause" : "failure"));
	}
	add_silent_nodes(ctx, status, cause);
	json_decref(status);
	return patience;
}

void wait_find_cause(const struct ctx *ctx, const char *name, char cause[BLX_ERROR_MESSAGE_SIZE])
{
	struct state state = read_state(ctx, name);
	json_t *status = state.record == NULL ? read_deployment(ctx, name) : NULL;

	if (state.record != NULL && !blx__verdicts_is_well(state.verdict.verdict)) {
		set_cause(cause, name, state.verdict.cause);
	} else if (state.record != NULL && state.verdict.verdict == BLX_VERDICT_READY &&
		   blx_record_integer(state.record, "job_state") != 0) {
		set_cause(cause, name, "its run has not ended");
	} else if (status != NULL && !status_flag(status, "settled")) {
		(void)snprintf(cause, BLX_ERROR_MESSAGE_SIZE, "%s: %s, %lld ready%s%.300s", name,
			blx__is_retried(status) ? "trying again" : status_text(status, "rollout"),
			status_integer(status, "ready"),
			status_has_text(status, "cause") || status_has_text(status, "detail") ? "; "
											      : "",
			status_text(status, status_has_text(status, "cause") ? "cause" : "detail"));
	}
	if (state.record != NULL && cause[0] != '\0') {
		status = record_whole(state.record);
	}
	add_silent_nodes(ctx, status, cause);
	blx_record_free(state.record);
	json_decref(status);
}

/* ---- stops ---------------------------------------------------------------------- */

enum patience wait_judge_stop(
	const struct ctx *ctx, const struct wait *wait, char cause[BLX_ERROR_MESSAGE_SIZE])
{
	struct state state = read_state(ctx, wait->name);
	enum patience patience = PATIENCE_ALL;

	if (state.verdict.verdict != BLX_VERDICT_IDLE) {
		set_cause(cause, wait->name, state.verdict.cause);
		if (blx_record_integer(state.record, "reason") == BLX_REASON_MANAGER_SILENT) {
			patience = PATIENCE_LONG;
		}
	}
	blx_record_free(state.record);
	return patience;
}
