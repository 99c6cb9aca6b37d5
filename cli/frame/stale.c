/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

static const char *as_of(const blx_staleness *state, char text[UTC_SIZE])
{
	return state->age_ms != UINT64_MAX
		       ? blx__utc_text(blx__utc_now_ms() - (int64_t)state->age_ms, text)
		       : NULL;
}

static const char *stale_cause(const struct ctx *ctx, const blx_staleness *state)
{
	char *text = NULL;
	json_t *status = NULL;
	bool has_leader;

	if (state->has_leader) {
		return "this replica lags behind the leader";
	}
	if (blx_status(ctx->client, ctx_left_ms(ctx) / 2 + 1, &text, NULL) == 0) {
		status = json_loads(text, 0, NULL);
		blx_free(text);
	}
	has_leader = json_is_string(json_object_get(status, "leader")) &&
		     json_integer_value(json_object_get(status, "commit_wait_ms")) > 0;
	json_decref(status);
	return has_leader ? "the cluster cannot commit writes" : "no leader";
}

struct stale stale_check(const struct ctx *ctx, const char *path)
{
	struct stale stale = {.state = BLX_STALENESS_INIT};
	blx_staleness *state = &stale.state;
	char when[80] = "before the member started";
	char time[UTC_SIZE];

	if (opt_flag(&ctx->args, IF_DECLARED(OPT_CONSISTENT)) ||
		blx_staleness_get(ctx->client, path, ctx_left_ms(ctx) / 2 + 1, state, NULL) != 0 ||
		!state->is_stale) {
		return stale;
	}
	if (as_of(state, time) != NULL) {
		(void)snprintf(
			when, sizeof when, "%s (%" PRIu64 " s ago)", time, state->age_ms / 1000);
	}
	(void)snprintf(stale.text, sizeof stale.text, "%s, as of %s%s", stale_cause(ctx, state),
		when,
		state->host_lease_expired
			? "; this host's lease has expired, so it has stopped its "
			  "exclusive services, unless they stay"
			: "");
	return stale;
}

struct stale stale_report(const struct ctx *ctx, const char *path)
{
	struct stale stale = stale_check(ctx, path);

	stale_warn(ctx, &stale);
	return stale;
}

void stale_warn(const struct ctx *ctx, const struct stale *stale)
{
	if (stale->state.is_stale) {
		hint(ctx, "blixard: %s", stale->text);
	}
}

json_t *stale_add(const struct ctx *ctx, const struct stale *stale, json_t *record)
{
	const blx_staleness *state = &stale->state;
	char time[UTC_SIZE];

	if (ctx->json && state->is_stale && json_is_object(record)) {
		(void)json_object_set_new(record, "stale",
			json_pack("{s:b, s:s?, s:b}", "has_leader", state->has_leader, "as_of",
				as_of(state, time), "host_lease_expired",
				state->host_lease_expired));
	}
	return record;
}

int stale_exit_code(const struct stale *stale, int exit_code, bool is_well)
{
	return exit_code == EXIT_OK && stale->state.is_stale ? EXIT_NOQUORUM
							     : exit_unless(exit_code, is_well);
}
