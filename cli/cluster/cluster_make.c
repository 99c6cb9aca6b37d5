/* SPDX-License-Identifier: Apache-2.0 */
/* cluster init, cluster join, node key, recover: they create a data directory, and need no running
 * member. */
#include "cli.h"

#include "../../lib/core/base/watermark_size.h"

#include <sys/stat.h>

#define CLUSTER_NAME "blixard"

static const char *cluster_name(const struct ctx *ctx)
{
	const char *name = opt_text(&ctx->args, OPT_CLUSTER);

	return name != NULL ? name : CLUSTER_NAME;
}

static uint32_t transport_flags(const struct ctx *ctx)
{
	return opt_flag(&ctx->args, OPT_INSECURE_TRANSPORT) ? (uint32_t)BLX_NODE_INSECURE_TRANSPORT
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

	FOREACH_VALUE (text, ctx, IF_DECLARED(OPT_MEMBER)) {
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
	json_t *root = json_pack("{s:s?, s:s?, s:o}", "name", opts->name, "cluster", opts->cluster,
		"data_dir", out_json_text(opts->data_dir));
	int rv = out_result(ctx, root, "initialised %s%s%s\n", opts->data_dir,
		opts->name != NULL ? ctx_format(ctx, " as %s", opts->name) : "",
		opts->cluster != NULL ? ctx_format(ctx, " of %zu in cluster %s",
						opts->members_count, opts->cluster)
				      : "");

	hint_owner(ctx, opts->data_dir);
	return rv;
}

static int init_bundles(struct ctx *ctx)
{
	struct members all = members_read(ctx);
	blx_bundle_opts opts = {sizeof opts, .dir = opt_text(&ctx->args, OPT_BUNDLE),
		.cluster = cluster_name(ctx), .members = all.members, .members_count = all.count,
		.flags = transport_flags(ctx)};
	int rv;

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
	blx_init_opts opts = {sizeof opts, .data_dir = ctx_data_dir(ctx),
		.name = opt_text(&ctx->args, OPT_NAME), .from = opt_text(&ctx->args, OPT_FROM),
		.flags = transport_flags(ctx)};

	if (opts.from == NULL) {
		struct members all = members_read(ctx);

		opts.name = opts.name != NULL || all.count > 1 ? arg_needed(ctx, OPT_NAME, "")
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
	bool bundles = opt_flag(&ctx->args, OPT_BUNDLE);
	bool has_members = ctx->args.words_count > 0 || opt_flag(&ctx->args, OPT_MEMBER);

	REFUSE_IF(ctx,
		bundles && (opt_flag(&ctx->args, OPT_NAME) || opt_flag(&ctx->args, OPT_DATA_DIR)),
		"--bundle DIR writes a file for each member, and makes no data directory: leave "
		"out --name and --data-dir");
	REFUSE_IF(ctx, opt_flag(&ctx->args, OPT_FROM) && (bundles || has_members),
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

/* Returns the name that the token has given the member. NULL: the directory cannot be read. */
static json_t *joined_name(const struct ctx *ctx, const char *data_dir)
{
	json_t *identity = json_load_file(ctx_format(ctx, "%s/member.json", data_dir), 0, NULL);

	return json_incref(json_object_get(KEEP(ctx, identity), "name"));
}

static int print_join(const struct ctx *ctx, const blx_join_opts *opts)
{
	int rv = out_result(ctx,
		json_pack("{s:o*, s:s, s:o}", "name", joined_name(ctx, opts->data_dir), "role",
			"learner", "data_dir", out_json_text(opts->data_dir)),
		"joined, in %s\n", opts->data_dir);

	hint_owner(ctx, opts->data_dir);
	/* A cluster sends its secret only over an encrypted connection. */
	if (access(ctx_format(ctx, "%s/key.pem", opts->data_dir), F_OK) != 0) {
		hint(ctx,
			"this member does not encrypt: copy the file \"secret\" from another "
			"member to %s",
			opts->data_dir);
	}
	hint(ctx, "next: blixard node run --data-dir %s", opts->data_dir);
	return rv;
}

/* Only the log tells that a successful join is not confirmed. */
static void print_warning(int level, const char *component, const char *message, void *ctx)
{
	hint(ctx, "warning: %s", message);
}

VERB(cluster_join, VERB_TIMEOUT)
{
	const char *name = opt_text(&ctx->args, OPT_NAME);
	blx_join_opts opts = {sizeof opts, .data_dir = ctx_data_dir(ctx)};
	int rv;

	/* With these options, anybody who reached a member of release 2efc159 could join it. */
	REFUSE_IF(ctx, name != NULL || opt_flag(&ctx->args, OPT_VIA),
		"a token replaces --name and --via; run \"blixard token create --name %.64s --role "
		"learner\" at a member, and give its output to --token",
		name != NULL ? name : "NAME");
	opts.address = arg_needed(ctx, OPT_ADDRESS, "");
	opts.token = token_take(ctx);
	opts.timeout_ms = ctx_left_ms(ctx);
	blx_log_set(BLX_LOG_WARN, print_warning, ctx);
	rv = blx_cluster_join(&opts, ctx->error);
	blx_log_set(BLX_LOG_WARN, NULL, NULL);
	must(ctx, rv);
	return print_join(ctx, &opts);
}

/* ---- recover ------------------------------------------------------------------- */

static int print_plan(const struct ctx *ctx, const char *plan, bool done)
{
	if (ctx->json) {
		return exit_unless(out_json(ctx, json_pack("{s:o, s:b}", "plan",
							 out_json_text(plan), "done", done)),
			done);
	}
	out_lines(stdout, plan);
	if (done) {
		hint_owner(ctx, ctx_data_dir(ctx));
		return EXIT_OK;
	}
	fprintf(stderr, "blixard: recover: nothing was changed; to recover, add --i-understand\n");
	return EXIT_FAILED;
}

size_t sources_add_watermark(const char **sources, size_t count, const char *path)
{
	struct stat file;

	for (size_t i = 0; i < count; i++) {
		if (strcmp(sources[i], path) == 0) {
			return count;
		}
	}
	if (count <= BLX_RECOVER_MORE_MAX && access(path, R_OK) == 0 && stat(path, &file) == 0 &&
		S_ISREG(file.st_mode) && blx__watermark_is_size((uint64_t)file.st_size)) {
		sources[count++] = path;
	}
	return count;
}

static int recover_cluster(struct ctx *ctx)
{
	const char *from[BLX_RECOVER_MORE_MAX + 2] = {arg_needed(ctx, OPT_FROM, "")};
	const char *name = arg_needed(ctx, OPT_NAME, "");
	struct members all = members_read(ctx);
	blx_recover_opts opts = {sizeof opts, .data_dir = ctx_data_dir(ctx), .name = name,
		.cluster = cluster_name(ctx), .members = all.members, .members_count = all.count,
		.more = from + 1, .accept_loss = opt_flag(&ctx->args, OPT_ACCEPT_LOSS),
		.confirmed = opt_flag(&ctx->args, OPT_I_UNDERSTAND), .flags = transport_flags(ctx)};
	char *plan = NULL;
	size_t count;
	int code;

	/* One too many, for the error of the library. */
	count = opt_values(&ctx->args, OPT_FROM, from, COUNT(from));
	count = sources_add_watermark(from, count, ctx_format(ctx, "%s.watermark", ctx->socket));
	opts.more_count = (uint32_t)count - 1;
	opts.from = from[0];
	opts.flags |= opt_flag(&ctx->args, OPT_SKIP_DAMAGE) ? BLX_RECOVER_SKIP_DAMAGE : 0;
	code = blx_cluster_recover(&opts, &plan, ctx->error);
	/* A directory in place of a file also gives BLX_EIO, and is no "disk error". */
	(code == BLX_EIO ? must_locally : must)(ctx, code);
	return print_plan(ctx, plan != NULL ? KEEP(ctx, plan) : "", opts.confirmed != 0);
}

static int recover_group(struct ctx *ctx)
{
	static const struct opt_name *const others[] = {
		OPT_FROM, OPT_NAME, OPT_MEMBER, OPT_CLUSTER};
	bool is_confirmed = opt_flag(&ctx->args, OPT_I_UNDERSTAND);
	char *plan = NULL;
	uint32_t group;

	for (size_t i = 0; i < COUNT(others); i++) {
		REFUSE_IF(ctx, opt_flag(&ctx->args, others[i]),
			"--group changes the member in --data-dir, and takes no --%s",
			others[i]->text);
	}
	group = (uint32_t)arg_number(ctx, OPT_GROUP, 0, UINT32_MAX, 0);
	must(ctx, blx_shard_recover(ctx_data_dir(ctx), group, is_confirmed, &plan, ctx->error));
	return print_plan(ctx, KEEP(ctx, plan), is_confirmed);
}

VERB(recover, 0)
{
	return opt_text(&ctx->args, OPT_GROUP) != NULL ? recover_group(ctx) : recover_cluster(ctx);
}
