/* SPDX-License-Identifier: Apache-2.0 */
/* cluster init, cluster join, node key, recover: they create a data directory, and need no running
 * member. */
#include "cli.h"
#include "tokens.h"

#include <sys/stat.h>
#include <unistd.h>

#define CLUSTER_NAME "blixard"

static const char *cluster_name(const struct ctx *ctx)
{
	const char *name = opt_text(&ctx->args, "cluster");

	return name != NULL ? name : CLUSTER_NAME;
}

/* Returns the value of an option that must be given. */
static const char *need(const struct ctx *ctx, const char *option)
{
	REFUSE_IF(ctx, !opt_flag(&ctx->args, option), "needs --%s", option);
	return opt_text(&ctx->args, option);
}

static uint32_t transport_flags(const struct ctx *ctx)
{
	return opt_flag(&ctx->args, "insecure-transport") ? (uint32_t)BLX_NODE_INSECURE_TRANSPORT
							  : 0;
}

/* The members of a new cluster, from --member and the arguments. */
struct members {
	blx_member *members; /* of the run, with their texts */
	size_t count;
};

/* The name holds a copy of the whole text, split at '=' and '#'. */
static blx_member member_of(const struct ctx *ctx, const char *text)
{
	char *rest = ctx_format(ctx, "%s", text);
	blx_member member = {.name = strsep(&rest, "=")};

	REFUSE_IF(ctx, rest == NULL || member.name[0] == '\0' || rest[0] == '\0',
		"member \"%s\": must be NAME=HOST:PORT[#PIN]", text);
	member.address = strsep(&rest, "#");
	member.pin = rest;
	return member;
}

static struct members members_read(const struct ctx *ctx)
{
	size_t max = ctx->args.given_count + ctx->args.words_count + 1;
	struct members all = {ctx_alloc(ctx, max * sizeof(blx_member))};

	FOREACH_VALUE (text, ctx, "member") {
		all.members[all.count++] = member_of(ctx, text);
	}
	for (size_t i = 0; i < ctx->args.words_count; i++) {
		all.members[all.count++] = member_of(ctx, ctx->args.words[i]);
	}
	REFUSE_IF(ctx, all.count == 0, "needs --member NAME=HOST:PORT, once for each voter");
	return all;
}

/* An operator who forgets runuser leaves files that the member's user cannot read. */
static void hint_owner(const struct ctx *ctx, const char *data_dir)
{
	struct stat status;

	if (geteuid() == 0 && stat(data_dir, &status) == 0 && status.st_uid != 0) {
		hint(ctx,
			"blixard: the new files belong to root, but their directory to user %u; if "
			"the member runs as that user, run: chown -R %u:%u %s",
			(unsigned)status.st_uid, (unsigned)status.st_uid, (unsigned)status.st_gid,
			data_dir);
	}
}

/* ---- init --------------------------------------------------------------------- */

static int print_init(const struct ctx *ctx, const blx_init_opts *opts)
{
	if (ctx->json) {
		return out_json(
			ctx, json_pack("{s:s?, s:s?, s:o}", "name", opts->name, "cluster",
				     opts->cluster, "data_dir", out_json_text(opts->data_dir)));
	}
	out_printf("initialised %s", opts->data_dir);
	if (opts->name != NULL) {
		out_printf(" as %s", opts->name);
	}
	if (opts->cluster != NULL) {
		out_printf(" of %zu in cluster %s", opts->members_count, opts->cluster);
	}
	printf("\n");
	hint_owner(ctx, opts->data_dir);
	return EXIT_OK;
}

static int init_bundles(struct ctx *ctx)
{
	blx_bundle_opts opts = BLX_BUNDLE_OPTS_INIT;
	struct members all = members_read(ctx);
	int rv;

	opts.dir = opt_text(&ctx->args, "bundle");
	opts.cluster = cluster_name(ctx);
	opts.members = all.members;
	opts.members_count = all.count;
	opts.flags = transport_flags(ctx);
	must(ctx, blx_cluster_bundle(&opts, ctx->error));
	rv = out_result(ctx,
		json_pack("{s:n, s:s, s:o}", "name", "cluster", opts.cluster, "data_dir",
			out_json_text(opts.dir)),
		"wrote a bundle for each of %zu members to %s\n", all.count, opts.dir);
	hint(ctx, "next, on each host: blixard cluster init --from NAME.bundle; keep the files "
		  "secret, because with one anybody can pose as a member");
	return rv;
}

static int init_one(struct ctx *ctx)
{
	blx_init_opts opts = BLX_INIT_OPTS_INIT;

	opts.data_dir = ctx_data_dir(ctx);
	opts.name = opt_text(&ctx->args, "name");
	opts.from = opt_text(&ctx->args, "from");
	opts.flags = transport_flags(ctx);
	if (opts.from == NULL) {
		struct members all = members_read(ctx);

		opts.name = opts.name != NULL || all.count > 1 ? need(ctx, "name")
							       : all.members[0].name;
		opts.cluster = cluster_name(ctx);
		opts.members = all.members;
		opts.members_count = all.count;
	}
	must(ctx, blx_cluster_init(&opts, ctx->error));
	return print_init(ctx, &opts);
}

VERB(cluster_init, 0)
{
	bool bundles = opt_flag(&ctx->args, "bundle");
	bool has_members = ctx->args.words_count > 0 || opt_flag(&ctx->args, "member");

	REFUSE_IF(ctx,
		bundles && (opt_flag(&ctx->args, "name") || opt_flag(&ctx->args, "data-dir")),
		"--bundle DIR writes a file for each member, and makes no data directory: leave "
		"out --name and --data-dir");
	REFUSE_IF(ctx, opt_flag(&ctx->args, "from") && (bundles || has_members),
		"--from FILE has the members; give no others");
	return bundles ? init_bundles(ctx) : init_one(ctx);
}

/* ---- the key of a member ---------------------------------------------------------- */

VERB(node_key, 0)
{
	const char *dir = ctx_data_dir(ctx);
	char pin[BLX_PIN_SIZE];

	must(ctx, blx_node_key(dir, pin, ctx->error));
	return out_result(ctx, json_pack("{s:s, s:o}", "pin", pin, "data_dir", out_json_text(dir)),
		"%s\n", pin);
}

VERB(cluster_set_addresses, 0)
{
	const char *dir = ctx_data_dir(ctx);
	struct members all = members_read(ctx);
	int rv;

	must(ctx, blx_cluster_set_addresses(dir, all.members, all.count, ctx->error));
	rv = out_result(
		ctx, json_pack("{s:o}", "data_dir", out_json_text(dir)), "done: set-addresses\n");
	hint(ctx, "do the same on the other hosts, adapt any \"listen\" option, and start the "
		  "members");
	return rv;
}

/* ---- join --------------------------------------------------------------------- */

/* A cluster sends its secret only over an encrypted connection. */
static void hint_secret(const struct ctx *ctx, const char *data_dir)
{
	if (access(ctx_format(ctx, "%s/key.pem", data_dir), F_OK) != 0) {
		hint(ctx,
			"this member does not encrypt: copy the file \"secret\" from another "
			"member to %s",
			data_dir);
	}
}

/* Returns the name that the token has given the member. NULL: the directory cannot be read. */
static json_t *joined_name(const struct ctx *ctx, const char *data_dir)
{
	json_t *identity = json_load_file(ctx_format(ctx, "%s/member.json", data_dir), 0, NULL);

	return json_incref(json_object_get(KEEP(ctx, identity), "name"));
}

static int print_join(const struct ctx *ctx, const blx_join_opts *opts)
{
	if (ctx->json) {
		return out_json(
			ctx, json_pack("{s:o*, s:s, s:o}", "name", joined_name(ctx, opts->data_dir),
				     "role", "learner", "data_dir", out_json_text(opts->data_dir)));
	}
	out_printf("joined, in %s\n", opts->data_dir);
	hint_owner(ctx, opts->data_dir);
	hint_secret(ctx, opts->data_dir);
	hint(ctx, "next: blixard node run --data-dir %s", opts->data_dir);
	return EXIT_OK;
}

VERB(cluster_join, VERB_TIMEOUT)
{
	const char *name = opt_text(&ctx->args, "name");
	blx_join_opts opts = BLX_JOIN_OPTS_INIT;

	/* With these options, anybody who reached a member of release 2efc159 could join it. */
	REFUSE_IF(ctx, name != NULL || opt_flag(&ctx->args, "via"),
		"a token replaces --name and --via; run \"blixard token create --name %.64s --role "
		"learner\" at a member, and give its output to --token",
		name != NULL ? name : "NAME");
	opts.data_dir = ctx_data_dir(ctx);
	opts.address = need(ctx, "address");
	opts.token = token_take(ctx);
	opts.timeout_ms = ctx_left_ms(ctx);
	must(ctx, blx_cluster_join(&opts, ctx->error));
	return print_join(ctx, &opts);
}

/* ---- recover ------------------------------------------------------------------- */

static int print_plan(const struct ctx *ctx, const char *plan, bool done)
{
	if (ctx->json) {
		int rv = out_json(
			ctx, json_pack("{s:o, s:b}", "plan", out_json_text(plan), "done", done));

		return rv == EXIT_OK && !done ? EXIT_FAILED : rv;
	}
	out_lines(stdout, plan);
	if (done) {
		hint_owner(ctx, ctx_data_dir(ctx));
		return EXIT_OK;
	}
	fprintf(stderr, "blixard: recover: nothing was changed; to recover, add --i-understand\n");
	return EXIT_FAILED;
}

static int recover_cluster(struct ctx *ctx)
{
	blx_recover_opts opts = BLX_RECOVER_OPTS_INIT;
	const char *from[BLX_RECOVER_MORE_MAX + 2]; /* one too many, for the error of the library */
	struct members all;
	char *plan = NULL;
	int code;

	(void)need(ctx, "from");
	opts.more_count = (uint32_t)opt_values(&ctx->args, "from", from, COUNT(from)) - 1;
	opts.from = from[0];
	opts.more = from + 1;
	opts.accept_loss = opt_flag(&ctx->args, "accept-loss");
	opts.data_dir = ctx_data_dir(ctx);
	opts.name = need(ctx, "name");
	opts.cluster = cluster_name(ctx);
	all = members_read(ctx);
	opts.members = all.members;
	opts.members_count = all.count;
	opts.confirmed = opt_flag(&ctx->args, "i-understand");
	opts.flags = transport_flags(ctx) |
		     (opt_flag(&ctx->args, "skip-damage") ? BLX_RECOVER_SKIP_DAMAGE : 0);
	code = blx_cluster_recover(&opts, &plan, ctx->error);
	/* A directory in place of a file also gives BLX_EIO, and is no "disk error". */
	(code == BLX_EIO ? must_locally : must)(ctx, code);
	return print_plan(ctx, plan != NULL ? KEEP(ctx, plan) : "", opts.confirmed != 0);
}

static int recover_group(struct ctx *ctx)
{
	static const char *const others[] = {"from", "name", "member", "cluster"};
	bool is_confirmed = opt_flag(&ctx->args, "i-understand");
	char *plan = NULL;
	uint32_t group;

	for (size_t i = 0; i < COUNT(others); i++) {
		REFUSE_IF(ctx, opt_flag(&ctx->args, others[i]),
			"--group changes the member in --data-dir, and takes no --%s", others[i]);
	}
	group = (uint32_t)arg_number(ctx, "group", 0, UINT32_MAX, 0);
	must(ctx, blx_shard_recover(ctx_data_dir(ctx), group, is_confirmed, &plan, ctx->error));
	return print_plan(ctx, KEEP(ctx, plan), is_confirmed);
}

VERB(recover, 0)
{
	return opt_text(&ctx->args, "group") != NULL ? recover_group(ctx) : recover_cluster(ctx);
}
