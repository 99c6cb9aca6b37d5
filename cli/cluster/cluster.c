/* SPDX-License-Identifier: Apache-2.0 */
/* cluster status, members, transfer, promote, demote, remove, leave; node set-address,
 * rotate-key. */
#include "cli.h"
#include "svc/obstacles.h"

#include <poll.h>

#define WAIT_POLL_MS 200

static void print_shards(const json_t *shards)
{
	out_fill(shards, "\nshards: {groups:f0} groups, {leaderless:f0} without a leader; this "
			 "member holds {replicas:f0} and leads {led:f0}");
	printf("%s\n", status_flag(shards, "moving") ? "; slots are moving" : "");
}

static void print_autopilot(const json_t *autopilot)
{
	out_fill(autopilot, "\nautopilot: wants {voters:f0} voters");
	printf("%s\n", status_has(autopilot, "members")
			       ? ""
			       : "; the status of the leader has its decisions");
	FOREACH_ITEM (member, json_object_get(autopilot, "members")) {
		out_fill(member, "  {name} {text}");
		if (status_has(member, "next")) {
			out_fill(member, "; due to {next} in {due_in_ms:s} s");
		}
		printf("\n");
	}
}

static void print_times(json_t *times)
{
	const char *name;
	json_t *time;

	printf("\ntimes:\n");
	json_object_foreach(times, name, time)
	{
		printf("  %-22s", name);
		out_fill(time, "{ms:f0} ms ({source})\n");
	}
}

static void print_status(const struct ctx *ctx, const json_t *status)
{
	status_print_fields(status, NULL);
	printf("\n");
	status_print_members(ctx, status);
	if (status_has(status, "shards")) {
		print_shards(json_object_get(status, "shards"));
	}
	if (status_has(json_object_get(status, "times"), "failover.time")) {
		print_times(json_object_get(status, "times"));
	}
	regions_print_summary(ctx, status);
	if (status_has(status, "autopilot")) {
		print_autopilot(json_object_get(status, "autopilot"));
	}
	status_print_stalls(ctx, status);
}

VERB(cluster_status, VERB_CONNECTED)
{
	return out_show(ctx, json_incref(status_get(ctx)), print_status);
}

VERB(cluster_members, VERB_CONNECTED)
{
	const json_t *status = status_get(ctx);

	return out_show(ctx,
		json_pack("{s:O?, s:O, s:O*}", "leader", json_object_get(status, "leader"),
			"members", json_object_get(status, "members"), "link_faults",
			json_object_get(status, "link_faults")),
		status_print_members);
}

/* A leader confirms reads without a disk. Full disks do not count, because they take the deletes
 * that end their trouble. */
static bool do_hung_disks_stop_writes(const struct ctx *ctx)
{
	char *text = NULL;
	json_t *status = blx_status(ctx->client, ctx_left_ms(ctx), &text, NULL) == 0
				 ? status_take(text)
				 : NULL;
	const json_t *members = json_object_get(status, "members");
	bool is_waiting = json_integer_value(json_object_get(status, "commit_wait_ms")) > 0;
	bool has_hung = false;

	for (size_t i = 0; i < json_array_size(members); i++) {
		has_hung = has_hung || status_is(json_array_get(members, i), "disk_speed", "hung");
	}
	json_decref(status);
	return is_waiting && has_hung;
}

VERB(cluster_wait, VERB_CONNECTED | VERB_LONG | VERB_READY)
{
	while (do_hung_disks_stop_writes(ctx)) {
		if (ctx_left_ms(ctx) <= 2 * WAIT_POLL_MS) {
			return fail_with(ctx, BLX_ETIMEOUT,
				"the cluster cannot commit writes, because disks hang; see "
				"\"blixard doctor\"");
		}
		(void)poll(NULL, 0, WAIT_POLL_MS);
	}
	return out_say(ctx, json_pack("{s:b}", "ready", 1), "ready\n");
}

/* ---- changes -------------------------------------------------------------------- */

static int print_done(const struct ctx *ctx, const char *done, const char *name)
{
	return out_result(ctx,
		json_pack("{s:s, s:o}", "done", done, "name",
			name != NULL ? out_json_text(name) : json_null()),
		"done: %s%s%s\n", done, name != NULL ? " " : "", name != NULL ? name : "");
}

static int print_changed(struct ctx *ctx)
{
	return print_done(ctx, ctx->verb->name, ctx->args.words[0]);
}

static bool is_forced(const struct ctx *ctx)
{
	return opt_flag(&ctx->args, OPT_FORCE);
}

VERB_BY(cluster_transfer, print_changed, VERB_CONNECTED, .call = blx_leader_transfer);
VERB_BY(cluster_promote, print_changed, VERB_MEMBER, .call = blx_member_promote);

/* The groups of shards follow the change afterwards. */
static void hint_replicas(struct ctx *ctx)
{
	blx_config config = BLX_CONFIG_INIT;

	if (json_object_get(status_try(ctx), "shards") != NULL &&
		blx_config_get(ctx->client, NULL, &config, NULL) == 0 &&
		config.groups_learners == 0) {
		hint(ctx, "its replicas move to other members now; keep it running until \"blixard "
			  "shard status --wait\" returns");
	}
}

VERB(cluster_demote, VERB_MEMBER)
{
	int rv;

	ctx_call(ctx, is_forced(ctx) ? blx_member_force_demote : blx_member_demote);
	rv = print_changed(ctx);
	if (!ctx->json) {
		hint_replicas(ctx);
	}
	return rv;
}

VERB(cluster_remove, VERB_MEMBER)
{
	ctx_call(ctx, is_forced(ctx) ? blx_member_force_remove : blx_member_remove);
	return print_changed(ctx);
}

VERB(node_set_address, VERB_CONNECTED)
{
	obstacles_warn_of_node(ctx, "address", ctx->args.words[1]); /* while it can be asked */
	ctx_restart(ctx); /* a member that has moved is silent */
	CALL(ctx, blx_member_set_address, ctx->args.words[0], ctx->args.words[1], ctx_left_ms(ctx));
	return print_changed(ctx);
}

VERB(node_rotate_key, VERB_CONNECTED | VERB_HERE)
{
	char pin[BLX_PIN_SIZE];
	int rv;

	CALL(ctx, blx_member_rotate_key, pin, ctx_left_or(ctx, 0));
	rv = out_say(ctx, json_pack("{s:s}", "pin", pin), "{pin}\n");
	hint(ctx, "the member uses this key now, and the previous one is refused");
	return rv;
}

/* ---- leaving -------------------------------------------------------------------- */

struct leaving {
	int step; /* -1: none has begun */
	char name[BLX_NAME_SIZE];
};

static void on_step(int step, const char *name, void *data)
{
	struct leaving *leaving = data;

	leaving->step = step;
	(void)snprintf(leaving->name, sizeof leaving->name, "%s", name);
}

VERB(cluster_leave, VERB_CONNECTED | VERB_HERE)
{
	struct leaving leaving = {.step = -1};
	blx_leave_opts opts = {sizeof opts, 0, ctx_left_ms(ctx), is_forced(ctx), on_step, &leaving};
	int rv;

	opts.drain_ms = opts.force ? 0 : arg_duration(ctx, OPT_DEADLINE, 1, 0);
	progress_begin(ctx);
	rv = TRY(ctx, blx_member_leave, &opts);
	progress_end();
	if (rv == BLX_ETIMEOUT && leaving.step == BLX_LEAVE_DRAIN) {
		return fail_with(ctx, rv,
			"%s; %s is still a member and the drain continues. Try again, or end the "
			"drain with \"blixard node undrain %s\", or use --force: the remaining "
			"services then move when the host lease has expired",
			ctx->error->message, leaving.name, leaving.name);
	}
	return rv == 0 ? print_done(ctx, "leave", leaving.name) : fail(ctx, ctx->error);
}
