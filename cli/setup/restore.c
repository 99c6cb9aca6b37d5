/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the host's member the first one of a new cluster, from a backup or from directories. */
#include "setup.h"

#include <poll.h>
#include <sys/stat.h>

/* Names the sources of an unfinished restore, and the cluster that it has made of them. */
#define REQUEST_FILE SETUP_WORK_DIR "/request"

#define REPORT_MS    5000
#define POLL_MS      200

/* ---- a repeated command ----------------------------------------------------------- */

static const json_t *identity_in(struct setup *setup, const char *dir)
{
	return KEEP(
		setup->ctx, json_load_file(ctx_format(setup->ctx, "%s/member.json", dir), 0, NULL));
}

/* A backup counts by its content. Other sources count by their paths, because the data directory
 * and its watermark change with the restore. */
static const char *request_for(struct setup *setup, const char *member_dir)
{
	struct ctx *ctx = setup->ctx;
	const char *text = status_text(identity_in(setup, member_dir), "cluster_id");
	const char *path;
	size_t at = 0;

	while ((path = opt_next(&ctx->args, OPT_RESTORE, &at)) != NULL) {
		char real[PATH_MAX];
		char *info = NULL;

		if (blx_snapshot_inspect(path, &info, NULL) == 0) {
			path = KEEP(ctx, info);
		} else if (realpath(path, real) != NULL) {
			path = real;
		}
		text = ctx_format(ctx, "%s\n%s", text, path);
	}
	return text;
}

bool restore_is_resumed(struct setup *setup)
{
	return setup->had_member &&
	       setup_is(file_read(setup, REQUEST_FILE), request_for(setup, setup->data_dir));
}

static bool is_restored_from(struct setup *setup, const json_t *facts)
{
	struct ctx *ctx = setup->ctx;
	blx_value *value = NULL;
	const json_t *note;

	if (ctx->client == NULL || blx_get(ctx->client, "/:config/recovered",
					   READ_AS(ctx, BLX_READ_LOCAL), &value, NULL, NULL) != 0) {
		return false;
	}
	(void)KEEP(ctx, value);
	note = KEEP(ctx, json_loadb(blx_value_data(value), blx_value_len(value), 0, NULL));
	return status_is(note, "from_cluster", status_text(facts, "cluster_id")) &&
	       status_integer(note, "from_index") == status_integer(facts, "index");
}

/* ---- the sources ------------------------------------------------------------------ */

/* Returns the facts (BLX_RECOVER_JSON). NULL: ctx.error says why not. Only a confirmed call writes.
 */
static const json_t *recover(struct setup *setup, bool is_confirmed)
{
	struct ctx *ctx = setup->ctx;
	const char *cluster = status_text(identity_in(setup, setup->data_dir), "cluster");
	const char *from[BLX_RECOVER_MORE_MAX + 2]; /* one too many, for the library's error */
	const char *watermark = config_get(setup, "watermark");
	size_t count = sources_add_watermark(from,
		opt_values(&ctx->args, OPT_RESTORE, from, COUNT(from)),
		watermark != NULL ? watermark : ctx_format(ctx, "%s.watermark", ctx->socket));
	blx_member self = {.name = setup->name, .address = setup->address};
	blx_recover_opts opts = {sizeof opts, from[0],
		is_confirmed ? SETUP_NEW_DIR : SETUP_WORK_DIR "/none", setup->name,
		name_is_plain(cluster) ? cluster : NULL, &self, 1, is_confirmed, BLX_RECOVER_JSON,
		from + 1, (uint32_t)count - 1, opt_flag(&ctx->args, OPT_ACCEPT_LOSS)};
	char *text = NULL;

	return blx_cluster_recover(&opts, &text, ctx->error) == 0 ? KEEP(ctx, status_take(text))
								  : NULL;
}

static bool reads_data_dir(struct setup *setup)
{
	const char *path;
	struct stat source;
	struct stat own;
	size_t at = 0;

	while ((path = opt_next(&setup->ctx->args, OPT_RESTORE, &at)) != NULL) {
		if (stat(path, &source) == 0 && stat(setup->data_dir, &own) == 0 &&
			source.st_dev == own.st_dev && source.st_ino == own.st_ino) {
			return true;
		}
	}
	return false;
}

static void show_plan(struct setup *setup, const json_t *facts)
{
	setup->plan = status_text(facts, "plan");
	if (!setup->ctx->json) {
		out_lines(stdout, setup->plan);
		printf("\n");
		(void)fflush(stdout);
	}
}

static void check_name(struct setup *setup, const json_t *nodes)
{
	FOREACH_ITEM (node, nodes) {
		if (setup_is(json_string_value(node), setup->name)) {
			return;
		}
	}
	if (json_array_size(nodes) > 0) {
		setup_note(setup,
			"%s is NOT one of the source's nodes (%s). A host takes the place of a "
			"node "
			"only under its name, which --name sets.",
			setup->name, ctx_fill(setup->ctx, nodes, "{:list}"));
	}
}

/* Prints why the sources cannot be restored, and returns the exit code. EXIT_OK: they can. */
static int check_sources(struct setup *setup, const json_t *keys, const json_t *facts)
{
	struct ctx *ctx = setup->ctx;
	const char *refusal;

	if (facts == NULL) {
		/* A directory in place of a file also gives BLX_EIO, and is no "disk error". */
		return fail_with(ctx, ctx->error->code, "%s", ctx->error->message);
	}
	refusal = status_flag(facts, "lacks_data") && !opt_flag(&ctx->args, OPT_ACCEPT_LOSS)
			  ? "the plan lists missing data; add --restore for the directory of each "
			    "member that is left, or --accept-loss"
			  : key_compare(setup, keys, facts);
	if (refusal == NULL) {
		check_name(setup, json_object_get(facts, "nodes"));
		return EXIT_OK;
	}
	show_plan(setup, facts);
	return fail_with(ctx, BLX_ECONFLICT, "%s. Nothing was restored", refusal);
}

/* ---- the member ------------------------------------------------------------------- */

/* A dry run is also a rehearsal beside the running cluster, so these do not fail it. */
static void check_replacement(struct setup *setup)
{
	const char *refusal = replace_obstacle(setup);

	if (refusal == NULL && !opt_flag(&setup->ctx->args, OPT_REPLACE)) {
		refusal = ctx_format(setup->ctx,
			"%s has a member, or the remains of one; add --replace, which keeps them "
			"in %s",
			setup->data_dir, undo_kept_dir(setup));
	}
	if (refusal != NULL && !setup->is_dry) {
		SETUP_FAIL(setup, BLX_EINUSE, "%s", refusal);
	}
	if (refusal != NULL) {
		setup_note(setup, "A real restore would be refused now: %s.", refusal);
	}
}

/* The directory of a running member cannot be read. */
static const json_t *read_sources(struct setup *setup)
{
	const json_t *keys = key_words(setup);
	bool pauses = !setup->is_dry && reads_data_dir(setup) &&
		      unit_main_pid(setup, SETUP_UNIT) != 0 &&
		      setup_change(setup, "stop " SETUP_UNIT ", to read its directory");
	const json_t *facts;
	int code;

	if (pauses) {
		member_disconnect(setup);
		SETUP_RUN(setup, "systemctl", "stop", SETUP_UNIT);
	}
	facts = recover(setup, false);
	code = check_sources(setup, keys, facts);
	if (code != EXIT_OK && pauses && setup_change(setup, "start " SETUP_UNIT " again")) {
		unit_restart(setup, SETUP_UNIT);
	}
	if (code != EXIT_OK) {
		quit(setup->ctx, code);
	}
	return facts;
}

/* Returns the facts again, with the id that the new cluster has got. */
static const json_t *make_member(struct setup *setup)
{
	const json_t *facts;

	replace_begin(setup);
	SETUP_RUN(setup, "rm", "-rf", SETUP_NEW_DIR);
	facts = recover(setup, true);
	must_locally(setup->ctx, facts != NULL ? 0 : setup->ctx->error->code);
	file_write(setup, REQUEST_FILE, request_for(setup, SETUP_NEW_DIR), FILE_FOR_ROOT);
	return facts;
}

void restore_ensure(struct setup *setup)
{
	const json_t *facts;

	if (restore_is_resumed(setup)) {
		setup_note(setup, "This run completes the restore of an earlier one.");
		return;
	}
	if (setup->ctx->client != NULL && !opt_flag(&setup->ctx->args, OPT_REPLACE) &&
		!setup->is_dry && is_restored_from(setup, recover(setup, false))) {
		setup->restores = setup->replaces = false;
		setup_note(setup, "This host's cluster was restored from that source already, so "
				  "NOTHING was restored now.");
		return;
	}
	if (setup->replaces) {
		check_replacement(setup);
	}
	facts = read_sources(setup);
	show_plan(setup, setup->is_dry ? facts : make_member(setup));
	(void)setup_change(setup, "restore the cluster, as %s at %s, in %s", setup->name,
		setup->address, setup->data_dir);
	replace_commit(setup);
}

/* ---- what is left to do ----------------------------------------------------------- */

/* Returns the list of "blixard status". NULL: it is empty, or not known. */
static const json_t *awaited_by_cluster(struct ctx *ctx)
{
	blx_doctor_opts opts = {.size = sizeof opts,
		.timeout_ms = ctx_left_ms(ctx),
		.flags = BLX_DOCTOR_UNIT_FILES};
	blx_report *report = NULL;

	if (blx_doctor_run(ctx->client, &opts, &report, NULL) != 0) {
		return NULL;
	}
	(void)KEEP(ctx, report);
	return json_object_get(status_parse(ctx, blx_report_json(report)), "recovery");
}

static bool awaits_this_host(struct setup *setup, const json_t *awaited)
{
	FOREACH_ITEM (item, awaited) {
		if (status_is(item, "kind", "host") && status_is(item, "name", setup->name)) {
			return true;
		}
	}
	return false;
}

/* The member has just started, so the cluster may yet lack this host's report. */
void restore_advise(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	int64_t end_ms = ctx_now_ms() + REPORT_MS;
	const json_t *awaited;

	if (ctx_probe(ctx, "/:config/recovered", READ_AS(ctx, BLX_READ_LOCAL)) != 0) {
		return;
	}
	awaited = awaited_by_cluster(ctx);
	while (setup->runs_services && awaits_this_host(setup, awaited) && ctx_now_ms() < end_ms) {
		(void)poll(NULL, 0, POLL_MS);
		awaited = awaited_by_cluster(ctx);
	}
	if (json_array_size(awaited) > 0) {
		setup_note(setup,
			"Left to do after the restore (\"blixard status\" keeps this list):");
	}
	FOREACH_ITEM (item, awaited) {
		setup_note(
			setup, "  %-8s  %s", status_text(item, "kind"), status_text(item, "text"));
		setup_note(setup, "  %-8s  %s", "", status_text(item, "remedy"));
	}
	ctx_restart(ctx);
}
