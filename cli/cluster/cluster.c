/* SPDX-License-Identifier: Apache-2.0 */
/* cluster status, members, transfer, promote, demote, remove, leave; node set-address,
 * rotate-key. */
#include "cli.h"
#include "regions.h"
#include "shards.h"

static void print_verdict(const json_t *member)
{
	out_printf("  %s %s", status_text(member, "name"), status_text(member, "text"));
	if (json_is_string(json_object_get(member, "next"))) {
		out_printf("; due to %s in %lld s", status_text(member, "next"),
			((long long)status_number(member, "due_in_ms") + 999) / 1000);
	}
	printf("\n");
}

static void print_autopilot(const json_t *status)
{
	const json_t *pilot = json_object_get(status, "autopilot");
	const json_t *members = json_object_get(pilot, "members");

	if (pilot == NULL) {
		return;
	}
	printf("\nautopilot: wants %lld voters%s\n", status_integer(pilot, "voters"),
		json_is_array(members) ? "" : "; the status of the leader has its decisions");
	FOREACH_ITEM (member, members) {
		print_verdict(member);
	}
}

static void print_status(const struct ctx *ctx, const json_t *status)
{
	status_print_fields(status);
	printf("\n");
	status_print_members(ctx, status);
	shards_print_summary(status);
	regions_print_summary(ctx, status);
	print_autopilot(status);
	status_print_stalls(ctx, status);
}

static int cluster_status(struct ctx *ctx)
{
	return out_show(ctx, json_incref(status_get(ctx)), print_status);
}

const struct verb verb_cluster_status = {"cluster", "status", "", 0, 0, VERB_CONNECTED,
	.summary = "show the state of the member and its cluster",
	.notes = "Works without a quorum.\n", .run = cluster_status};

static int cluster_members(struct ctx *ctx)
{
	const json_t *status = status_get(ctx);

	return out_show(ctx,
		json_pack("{s:O?, s:O}", "leader", json_object_get(status, "leader"), "members",
			json_object_get(status, "members")),
		status_print_members);
}

const struct verb verb_cluster_members = {"cluster", "members", "", 0, 0, VERB_CONNECTED,
	.summary = "list the members", .run = cluster_members};

static int cluster_wait(struct ctx *ctx)
{
	return out_result(ctx, json_pack("{s:b}", "ready", 1), "ready\n");
}

const struct verb verb_cluster_wait = {"cluster", "wait", "", 0, 0,
	VERB_CONNECTED | VERB_LONG | VERB_READY,
	.summary = "wait until the member can read and write",
	.notes = "Waits, for at most --timeout, for the member's socket and for a leader that a\n"
		 "majority confirms.\n",
	.run = cluster_wait};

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
	return opt_flag(&ctx->args, "force");
}

const struct verb verb_cluster_transfer = {"cluster", "transfer", "[NAME]", 0, 1, VERB_CONNECTED,
	.summary = "transfer leadership to a voter, or to the best one",
	.notes = "If leader.prefer puts another zone first, leadership returns there after\n"
		 "leader.stable_after.\n",
	.call = blx_leader_transfer, .run = print_changed};

const struct verb verb_cluster_promote = {"cluster", "promote", "NAME", 1, 1, VERB_MEMBER,
	.summary = "make a learner a voter", .notes = "Waits until the learner has caught up.\n",
	.call = blx_member_promote, .run = print_changed};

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

static int cluster_demote(struct ctx *ctx)
{
	int rv;

	ctx_call(ctx, is_forced(ctx) ? blx_member_force_demote : blx_member_demote);
	rv = print_changed(ctx);
	if (!ctx->json) {
		hint_replicas(ctx);
	}
	return rv;
}

static const struct opt opts_unvote[] = {
	{"force", 0, NULL, "even if no majority of the remaining voters is available"},
	{0},
};

const struct verb verb_cluster_demote = {"cluster", "demote", "NAME", 1, 1, VERB_MEMBER,
	.summary = "make a voter a learner",
	.notes =
		"Its replicas of shards then move to other members, unless groups.learners is 1.\n",
	.opts = opts_unvote, .run = cluster_demote};

static int cluster_remove(struct ctx *ctx)
{
	ctx_call(ctx, is_forced(ctx) ? blx_member_force_remove : blx_member_remove);
	return print_changed(ctx);
}

const struct verb verb_cluster_remove = {"cluster", "remove", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a member permanently",
	.notes = "If the member still runs, use \"cluster leave\" instead. Its replicas of shards\n"
		 "move away first. Exit 5: that takes longer than --timeout; repeat the command.\n",
	.opts = opts_unvote, .run = cluster_remove};

static int node_set_address(struct ctx *ctx)
{
	must(ctx, blx_member_set_address(ctx->client, ctx->args.words[0], ctx->args.words[1],
			  ctx_left_ms(ctx), ctx->error));
	return print_changed(ctx);
}

const struct verb verb_node_set_address = {"node", "set-address", "NAME HOST:PORT", 2, 2,
	VERB_CONNECTED, .summary = "change the address at which the others reach a member",
	.notes =
		"The member itself listens where its own options say: see \"node run --listen\".\n",
	.run = node_set_address};

static int node_rotate_key(struct ctx *ctx)
{
	char pin[BLX_PIN_SIZE];

	must(ctx, blx_member_rotate_key(ctx->client, pin, ctx_left_or(ctx, 0), ctx->error));
	if (ctx->json) {
		return out_json(ctx, json_pack("{s:s}", "pin", pin));
	}
	printf("%s\n", pin);
	hint(ctx, "the member uses this key now, and the previous one is refused");
	return EXIT_OK;
}

const struct verb verb_node_rotate_key = {"node", "rotate-key", "", 0, 0,
	VERB_CONNECTED | VERB_HERE, .summary = "replace the key of this member while it runs",
	.notes = "Prints the pin of the new key when the previous one is no longer accepted. All\n"
		 "members must be connected. Waits up to 30s unless --timeout says otherwise; the\n"
		 "rotation continues after that, and the same command waits for its end.\n",
	.run = node_rotate_key};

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

static int cluster_leave(struct ctx *ctx)
{
	struct leaving leaving = {.step = -1};
	blx_leave_opts opts = {sizeof opts, 0, ctx_left_ms(ctx), is_forced(ctx), on_step, &leaving};
	int rv;

	opts.drain_ms = opts.force ? 0 : arg_duration(ctx, "deadline", 1, 0);
	progress_begin(ctx);
	rv = blx_member_leave(ctx->client, &opts, ctx->error);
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

static const struct opt opts_leave[] = {
	{"deadline", 0, "DURATION", "time for its services to move (1m)"},
	{"force", 0, NULL, "leave without a drain, and even if the majority is lost"},
	{0},
};

const struct verb verb_cluster_leave = {"cluster", "leave", "", 0, 0, VERB_CONNECTED | VERB_HERE,
	.summary = "remove the member at --socket permanently",
	.notes = "Its services first move to other nodes. If some cannot, the member stays in the\n"
		 "cluster.\n",
	.opts = opts_leave, .run = cluster_leave};
