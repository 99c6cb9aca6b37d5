/* SPDX-License-Identifier: Apache-2.0 */
/* apply: applies the services, VMs and settings in files. release rollback: applies those of an
 * earlier release. dump: prints such a file. */
#include "cli.h"
#include "quote.h"
#include "svc/data.h"
#include "content.h"
#include "definition.h"

/* A poll searches this long for what a wait waits for. */
#define FIND_MS 200

/* A note names this many entries, and counts the others. */
#define NAMED_MAX 20

/* A wait quotes the logs of this many entries that are not ready. */
#define QUOTED_MAX  5

#define PLAIN_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./-"

/* Prints errors and warnings as compilers do. Returns the number of errors. */
static size_t print_problems(const struct ctx *ctx, const json_t *problems)
{
	size_t errors = 0;

	FOREACH_ITEM (problem, problems) {
		const char *file =
			status_has(problem, "file") ? status_text(problem, "file") : "blixard";
		char line[32] = "";

		if (status_integer(problem, "line") != 0) {
			(void)snprintf(line, sizeof line, ":%lld", status_integer(problem, "line"));
		}
		hint(ctx, "%s%s: %s: %s", file, line, status_text(problem, "severity"),
			status_text(problem, "message"));
		errors += status_is(problem, "severity", "error");
	}
	return errors;
}

/* Returns whether the change leaves a gated unit behind. */
static bool print_change(const json_t *change)
{
	bool adds = status_is(change, "action", "add");
	bool removes = status_is(change, "action", "remove");
	json_t *fields = json_object_get(change, "fields");

	colour_set(stdout, adds ? COLOUR_GOOD : (removes ? COLOUR_BAD : COLOUR_WARN));
	printf("%c", adds ? '+' : (removes ? '-' : '~'));
	out_fill(change, " {kind} {name}");
	colour_set(stdout, COLOUR_NONE);
	if (status_is(change, "kind", "setting")) {
		printf(": ");
		diff_print_field(stdout, json_object_get(fields, "value"), !adds && !removes);
		return false;
	}
	printf("\n");
	if (status_is(change, "kind", "file")) {
		content_print(fields);
		return false;
	}
	diff_print_fields(stdout, fields, !adds && !removes);
	return removes && !status_is(change, "kind", "deployment");
}

static void print_stopped(const json_t *changes, size_t applied, size_t unknown)
{
	const json_t *next = json_array_get(changes, applied);

	printf("applied %zu of %zu changes, which are listed above\n", applied,
		json_array_size(changes));
	if (unknown > 0) {
		out_printf("the next %zu, from %s %s on, are either all applied or none of them\n",
			unknown, status_text(next, "kind"), status_text(next, "name"));
	}
	printf("%zu are not applied; to apply the rest, run the command again without --plan\n",
		json_array_size(changes) - applied - unknown);
}

static void print_summary(const json_t *plan)
{
	long long transactions = status_integer(plan, "transactions");
	long long revision = status_integer(plan, "revision");
	size_t count = status_count(plan, "changes");
	const char *changes = count == 1 ? "change" : "changes";

	if (transactions > 1) {
		printf("%lld transactions: each service, VM and setting changes atomically, but "
		       "the whole does not\n",
			transactions);
	}
	if (count == 0) {
		printf("no changes\n");
	} else if (revision != 0) {
		printf("applied %zu %s ", count, changes);
		if (status_has(plan, "release")) {
			out_fill(plan, "as release {release} ");
		}
		printf("%s revision %lld\n", transactions == 1 ? "at" : "up to", revision);
	} else {
		out_printf("%zu %s, not applied; to apply exactly this, use --plan %s\n", count,
			changes, status_text(plan, "plan"));
	}
}

static void print_target(const json_t *plan)
{
	const json_t *rollback = json_object_get(plan, "rollback");

	out_fill(rollback, "rollback to release {to}");
	if (status_has_text(rollback, "label")) {
		out_fill(rollback, " ({label})");
	}
	if (status_count(rollback, "undone") > 0) {
		out_fill(rollback, ", which undoes {undone:list}");
	}
	printf("\n");
}

static void print_acts(const struct ctx *ctx, const json_t *plan, const char *key, const char *verb,
	const char *done)
{
	bool is_dry = opt_flag(&ctx->args, OPT_DRY_RUN);

	FOREACH_ITEM (entry, json_object_get(plan, key)) {
		out_printf("%s%s %s %s\n", is_dry ? "would " : "", is_dry ? verb : done,
			status_text(entry, "kind"), status_text(entry, "name"));
	}
}

static void print_note(
	const struct ctx *ctx, const json_t *entries, const char *what, const char *remedy)
{
	size_t count = json_array_size(entries);
	const char *names = "";

	for (size_t i = 0; i < count && i < NAMED_MAX; i++) {
		names = ctx_format(ctx, "%s%s%s", names, i > 0 ? ", " : "",
			status_text(json_array_get(entries, i), "name"));
	}
	if (count > NAMED_MAX) {
		names = ctx_format(ctx, "%s and %zu more", names, count - NAMED_MAX);
	}
	if (count > 0) {
		hint(ctx, "%s: %s; %s", what, names, remedy);
	}
}

/* Returns the file as a word for a shell. */
static const char *file_word(const struct ctx *ctx, const char *name)
{
	bool is_plain = name[0] != '-' && name[strspn(name, PLAIN_BYTES)] == '\0';

	if (is_plain) {
		return name;
	}
	return name[0] != '-' && strchr(name, '\'') == NULL ? ctx_format(ctx, "'%s'", name)
							    : "FILE";
}

static void print_unlisted(const struct ctx *ctx, const json_t *plan)
{
	const char *files = "";
	bool has_lines = false;

	FOREACH_ITEM (group, json_object_get(plan, "unlisted")) {
		if (status_count(group, "lines") > 0) {
			hint_fill(ctx, group, "the list of allowed units on {nodes:list} lacks:");
			has_lines = true;
		}
		FOREACH_ITEM (line, json_object_get(group, "lines")) {
			hint(ctx, "    %s", json_string_value(line));
		}
	}
	FOREACH_VALUE (name, ctx, IF_DECLARED(OPT_FILE)) {
		files = ctx_format(ctx, "%s %s", files, file_word(ctx, name));
	}
	for (size_t i = 0; !status_has(plan, "rollback") && i < ctx->args.words_count; i++) {
		files = ctx_format(ctx, "%s %s", files, file_word(ctx, ctx->args.words[i]));
	}
	if (has_lines) {
		hint(ctx,
			"to add the lines, run as root on each of these hosts: blixard node "
			"allow%s",
			files);
	}
	if (has_lines && !opt_flag(&ctx->args, OPT_DRY_RUN)) {
		hint(ctx, "on a host without the files, \"blixard node allow\" takes them from the "
			  "cluster");
	}
	if (status_count(plan, "unasked") > 0) {
		hint_fill(ctx, plan, "not checked: the list of allowed units on {unasked:list}");
	}
}

/* A dry run of a new program knows no nodes yet. */
static void print_programs(const struct ctx *ctx, const json_t *plan)
{
	bool is_dry = opt_flag(&ctx->args, OPT_DRY_RUN);

	FOREACH_ITEM (program, json_object_get(plan, "programs")) {
		if (json_is_true(json_object_get(program, "sent"))) {
			double kb = (double)status_integer(program, "bytes") / 1e3;

			out_printf("%s %s (%.1f %s)\n", is_dry ? "would send" : "sent",
				status_text(program, "path"), kb < 1e3 ? kb : kb / 1e3,
				kb < 1e3 ? "kB" : "MB");
		}
		if (status_count(program, "nodes") > 0) {
			out_fill(program, "the program of {services:list} is on {nodes:list}\n");
		}
		FOREACH_ITEM (lack, json_object_get(program, "lacking")) {
			if (!is_dry || json_is_true(json_object_get(lack, "failed"))) {
				out_fill(lack, "{node} lacks the program of ");
				out_fill(program, "{services:list}: ");
				out_fill(lack, "{cause}\n");
			}
		}
	}
}

static void print_notes_from(const struct ctx *ctx, const json_t *plan, size_t first)
{
	const json_t *notes = json_object_get(plan, "notes");

	for (size_t i = first; i < json_array_size(notes); i++) {
		hint(ctx, "note: %s", json_string_value(json_array_get(notes, i)));
	}
}

/* A wait reports the pending restarts itself. */
static void print_notes(const struct ctx *ctx, const json_t *plan)
{
	print_note(ctx, json_object_get(plan, "left_stopped"), "left stopped",
		"give each \"wanted: running\", or \"wanted: stopped\"");
	if (!opt_flag(&ctx->args, OPT_WAIT) || opt_flag(&ctx->args, OPT_DRY_RUN)) {
		print_note(ctx, json_object_get(plan, "restart_pending"), "restart pending",
			"the change applies from the next start, or with --restart");
	}
	print_notes_from(ctx, plan, 0);
	print_unlisted(ctx, plan);
}

static void print_plan(const struct ctx *ctx, const json_t *plan)
{
	const json_t *changes = json_object_get(plan, "changes");
	size_t applied = (size_t)status_integer(plan, "changes_applied");
	size_t count = json_array_size(changes);
	size_t unknown = (size_t)status_integer(plan, "changes_unknown");
	bool has_stopped = applied < count && applied + unknown > 0;
	/* A rollback has printed its plan before. */
	bool is_shown = status_has(plan, "rollback") && applied == count &&
			!opt_flag(&ctx->args, OPT_DRY_RUN);
	bool leaves_gates = false;

	if (status_has(plan, "rollback") && !is_shown) {
		print_target(plan);
	}
	print_acts(ctx, plan, "stopped", "stop", "stopped");
	for (size_t i = 0; !is_shown && i < (has_stopped ? applied : count); i++) {
		leaves_gates |= print_change(json_array_get(changes, i));
	}
	print_acts(ctx, plan, "retried", "retry", "retried");
	print_acts(
		ctx, plan, "restarted", "restart", "asked to restart"); /* a job may hold it back */
	if (has_stopped) {
		print_stopped(changes, applied, unknown);
	} else {
		print_summary(plan);
	}
	print_programs(ctx, plan);
	(void)fflush(stdout); /* the notes follow the difference, also in a pipe */
	print_notes(ctx, plan);
	if (!has_stopped) {
		data_warn_of_changes(ctx, changes);
	}
	if (applied > 0 && leaves_gates) {
		hint(ctx, "the units of pruned services and VMs stay gated; to give one back to "
			  "the hosts: blixard svc release UNIT");
	}
}

static void print_checked(const struct ctx *ctx, const json_t *plan)
{
	size_t count = status_count(plan, "changes");

	printf("no errors in %zu definition%s\n", count, count == 1 ? "" : "s");
}

/* Turns the refusal of a dry run into warnings. Returns false if out of memory. */
static bool excuse(json_t *problems, const blx_error *error)
{
	int rv = error->code == BLX_EREADONLY
			 ? json_array_append_new(
				   problems, json_pack("{s:s, s:n, s:n, s:s}", "severity", "error",
						     "file", "line", "message", error->message))
			 : 0;

	for (size_t i = 0; rv == 0 && i < json_array_size(problems); i++) {
		json_t *problem = json_array_get(problems, i);

		if (status_is(problem, "severity", "error")) {
			rv = json_object_update_new(
				problem, json_pack("{s:s, s:s+}", "severity", "warning", "message",
						 "the real run would be refused: ",
						 status_text(problem, "message")));
		}
	}
	return rv == 0;
}

static bool has_error_without_line(const json_t *problems)
{
	FOREACH_ITEM (problem, problems) {
		if (status_is(problem, "severity", "error") &&
			status_integer(problem, "line") == 0) {
			return true;
		}
	}
	return false;
}

static bool has_strict_warning(const json_t *problems)
{
	FOREACH_ITEM (problem, problems) {
		if (status_is(problem, "severity", "warning") &&
			!json_is_true(json_object_get(problem, "advisory"))) {
			return true;
		}
	}
	return false;
}

/* Prints the problems, the result if there is one, and the error if it has a code. */
static int plan_print(const struct ctx *ctx, blx_apply *apply, const blx_error *error)
{
	bool is_check = opt_flag(&ctx->args, IF_DECLARED(OPT_CHECK));
	bool is_strict = opt_flag(&ctx->args, IF_DECLARED(OPT_STRICT));
	const char *text = blx_apply_result(apply);
	json_t *result = text != NULL ? json_loads(text, 0, NULL) : NULL;
	json_t *problems = result != NULL ? json_incref(json_object_get(result, "problems"))
					  : json_loads(blx_apply_problems(apply), 0, NULL);
	/* The reviewer of a plan often may only read, and someone else applies it. */
	bool is_excused = result != NULL && opt_flag(&ctx->args, OPT_DRY_RUN) && !is_strict &&
			  (error->code == BLX_EPERM || error->code == BLX_EREADONLY) &&
			  excuse(problems, error);
	size_t errors = print_problems(ctx, problems);
	bool fails_strict = is_strict && has_strict_warning(problems);
	bool lacks_argument = error->code == BLX_ENOENT && has_error_without_line(problems);
	int rv = EXIT_OK;

	json_decref(problems);
	if (text != NULL && (ctx->json || !is_check || error->code == 0)) {
		rv = out_show(ctx, result, is_check ? print_checked : print_plan);
	} else {
		json_decref(result);
	}
	if (error->code == 0 || is_excused) {
		return rv == EXIT_OK && fails_strict
			       ? fail_with(ctx, BLX_EINVAL, "--strict allows no warnings")
			       : rv;
	}
	if (errors == 0 || ctx->json) {
		return fail(ctx, error);
	}
	if (error->outcome != BLX_OUTCOME_NOT_APPLIED && !is_check) {
		hint(ctx, "blixard: apply: the run is not complete; repeat it once the errors are "
			  "gone");
		return exit_code_of(error->code, error->outcome);
	}
	hint(ctx, "blixard: apply: %s%s",
		is_check ? "the files have errors" : "nothing was applied",
		lacks_argument ? "; each argument and each --file must be a file, a directory or -"
			       : "");
	return exit_code_of(error->code, error->outcome);
}

/* Keeps the first error in *first, and goes on to find those of the other files. */
static void add_file(const struct ctx *ctx, blx_apply *apply, const char *name, blx_error *first)
{
	input_check(ctx, name);
	(void)blx_apply_add_path(apply, name, first->code == 0 ? first : NULL);
}

struct job {
	blx_apply *apply;
	blx_apply_opts opts;
};

static int job_run(blx_client *client, void *data, blx_error *error)
{
	struct job *job = data;

	return blx_apply_run(client, job->apply, &job->opts, error);
}

static void on_progress(const char *status, void *ctx)
{
	progress_line(ctx, "%s", status);
}

/* A signal cancels the run, so that the command can still say which changes are applied. */
static void run_stoppable(struct ctx *ctx, blx_apply *apply, blx_apply_opts opts, blx_error *error)
{
	struct job job = {apply, opts};

	job.opts.progress = ctx->json ? NULL : on_progress;
	job.opts.data = ctx;
	job.opts.timeout_ms = ctx_left_ms(ctx);
	if ((opts.flags & BLX_APPLY_STOP) != 0) {
		progress_begin(ctx);
	}
	(void)stopper_run(ctx->client, job_run, &job, error);
	progress_end();
}

struct awaited {
	blx_apply *apply;
	json_t *names; /* of all in the files that may be awaited */
	size_t at;     /* those before were as wanted */
};

static int await_all(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	return blx_apply_wait(client, ((struct awaited *)wait->data)->apply, timeout_ms, error);
}

/* Names the first that is not as wanted. A large file takes several polls. */
static enum patience judge_first(
	const struct ctx *ctx, const struct wait *wait, char cause[BLX_ERROR_MESSAGE_SIZE])
{
	struct awaited *awaited = wait->data;
	int64_t until_ms = ctx_now_ms() + FIND_MS;

	awaited->at = awaited->at < json_array_size(awaited->names) ? awaited->at : 0;
	for (; awaited->at < json_array_size(awaited->names) && ctx_now_ms() < until_ms;
		awaited->at++) {
		wait_find_cause(
			ctx, json_string_value(json_array_get(awaited->names, awaited->at)), cause);
		if (cause[0] != '\0') {
			break;
		}
	}
	return PATIENCE_ALL;
}

static json_t *awaited_names(const struct ctx *ctx, blx_apply *apply)
{
	static const char *const sections[] = {"jobs", "services", "vms"};
	json_t *names = KEEP(ctx, json_array());
	const char *text = NULL;
	const json_t *files = blx_apply_format(apply, BLX_APPLY_JSON, &text, NULL) == 0
				      ? KEEP(ctx, json_loads(text, 0, NULL))
				      : NULL;

	for (size_t i = 0; i < COUNT(sections); i++) {
		FOREACH_FIELD (name, entry, json_object_get(files, sections[i])) {
			if (!status_has_text(entry, "calendar")) {
				ctx_append_new(ctx, names, json_string(name));
			}
		}
	}
	return names;
}

/* The text shows the difference before the wait. The JSON is one object, so it comes afterwards. */
static int wait_print(struct ctx *ctx, blx_apply *apply, blx_error *error)
{
	int rv = ctx->json ? EXIT_OK : plan_print(ctx, apply, error);
	struct awaited awaited = {apply, ctx->json ? NULL : awaited_names(ctx, apply)};
	struct wait wait = {await_all, .data = &awaited, .limit_ms = WAIT_MS, .judge = judge_first,
		.ends_by_itself = true};
	const json_t *result = KEEP(ctx, json_loads(blx_apply_result(apply), 0, NULL));
	size_t noted = status_count(result, "notes");
	size_t quoted = 0;

	(void)wait_run(ctx, &wait, error);
	if (ctx->json) {
		return plan_print(ctx, apply, error);
	}
	result = KEEP(ctx, json_loads(blx_apply_result(apply), 0, NULL));
	FOREACH_ITEM (entry, json_object_get(result, "not_ready")) {
		hint(ctx, "%s %s is not ready: %s", status_text(entry, "kind"),
			status_text(entry, "name"), status_text(entry, "cause"));
		if (quoted++ < QUOTED_MAX) {
			quote_failure(ctx, status_text(entry, "name"));
		}
	}
	print_notes_from(ctx, result, noted);
	if (error->code == BLX_EFAILED) {
		hint(ctx, "blixard: %s applied, but not all is ready",
			status_has(result, "rollback") ? "release rollback: it is"
						       : "apply: the files are");
		if (status_integer(result, "release") > 1 && !status_has(result, "rollback")) {
			hint_fill(ctx, result,
				"to undo release {release}: blixard release rollback --wait");
		}
		return EXIT_FAILED;
	}
	if (error->code == BLX_ECANCELED) {
		hint(ctx, "blixard: only the wait has ended; the changes are applied, and their "
			  "rollout "
			  "continues");
	}
	if (error->code == 0 && progress_has_cause()) {
		hint(ctx, "all is ready");
	}
	return error->code != 0 ? fail(ctx, error) : rv;
}

/* Prints the result of a run or a check, waits if that is asked for, and returns the exit code. */
static int conclude(struct ctx *ctx, blx_apply *apply, blx_error *error)
{
	bool waits = error->code == 0 && opt_flag(&ctx->args, OPT_WAIT) &&
		     !opt_flag(&ctx->args, IF_DECLARED(OPT_CHECK)) &&
		     !opt_flag(&ctx->args, OPT_DRY_RUN);
	int rv = waits ? wait_print(ctx, apply, error) : plan_print(ctx, apply, error);

	return error->code == BLX_ECANCELED && stopper_signal() != 0
		       ? EXIT_BY_SIGNAL + stopper_signal()
		       : rv;
}

static const char *arg_plan(const struct ctx *ctx)
{
	const char *plan = opt_text(&ctx->args, OPT_PLAN);

	REFUSE_IF(ctx, plan != NULL && strlen(plan) != BLX_APPLY_PLAN_SIZE - 1,
		"--plan \"%.40s\": must be an id that --dry-run prints", plan);
	return plan;
}

static blx_apply_opts opts_of_files(const struct ctx *ctx)
{
	return (blx_apply_opts){sizeof(blx_apply_opts),
		.dry_run = opt_flag(&ctx->args, OPT_DRY_RUN),
		.prune = opt_flag(&ctx->args, OPT_PRUNE), .plan = arg_plan(ctx),
		.atomic = opt_flag(&ctx->args, OPT_ATOMIC),
		.flags = (opt_flag(&ctx->args, OPT_RESTART) ? BLX_APPLY_RESTART : 0) |
			 (opt_flag(&ctx->args, OPT_STOP) ? BLX_APPLY_STOP : 0) |
			 (opt_flag(&ctx->args, OPT_RETRY) ? BLX_APPLY_RETRY : 0) |
			 (opt_flag(&ctx->args, OPT_JOBS_DONE) ? BLX_APPLY_JOBS_DONE : 0),
		.label = opt_text(&ctx->args, OPT_LABEL)};
}

static void check_usage(const struct ctx *ctx)
{
	const char *plan = arg_plan(ctx);
	bool is_check = opt_flag(&ctx->args, OPT_CHECK);

	REFUSE_IF(ctx, !opt_flag(&ctx->args, OPT_FILE) && ctx->args.words_count == 0,
		"needs a FILE or a directory, or - for standard input");
	REFUSE_IF(ctx, plan != NULL && is_check,
		"--plan needs the cluster, and --check does not ask it");
	REFUSE_IF(ctx,
		opt_flag(&ctx->args, OPT_STRICT) && !is_check && !opt_flag(&ctx->args, OPT_DRY_RUN),
		"--strict needs --check or --dry-run");
	REFUSE_IF(ctx, opt_flag(&ctx->args, OPT_STOP) && !opt_flag(&ctx->args, OPT_PRUNE),
		"--stop needs --prune");
}

VERB(apply, VERB_MEMBER | VERB_LONG)
{
	blx_error error = BLX_ERROR_INIT;
	blx_apply *apply = NULL;

	check_usage(ctx);
	must(ctx, blx_apply_create("{}", 2, &apply, ctx->error));
	KEEP(ctx, apply);
	FOREACH_VALUE (name, ctx, OPT_FILE) {
		add_file(ctx, apply, name, &error);
	}
	for (size_t i = 0; i < ctx->args.words_count; i++) {
		add_file(ctx, apply, ctx->args.words[i], &error);
	}
	if (opt_flag(&ctx->args, OPT_CHECK)) {
		(void)blx_apply_check(apply, &error);
	} else if (error.code == 0) {
		ctx_restart(ctx);
		ctx_connect_stoppable(ctx);
		run_stoppable(ctx, apply, opts_of_files(ctx), &error);
	}
	return conclude(ctx, apply, &error);
}

/* Prints the plan of a rollback before anything changes. Returns its id; NULL: see error. */
static const char *preview(struct ctx *ctx, blx_apply *apply, blx_apply_opts opts, blx_error *error)
{
	const json_t *plan;

	opts.dry_run = 1;
	run_stoppable(ctx, apply, opts, error);
	if (error->code != 0) {
		return NULL;
	}
	plan = KEEP(ctx, json_loads(blx_apply_result(apply), 0, NULL));
	must_have_memory(ctx, plan != NULL, "roll back");
	print_target(plan);
	FOREACH_ITEM (change, json_object_get(plan, "changes")) {
		(void)print_change(change);
	}
	(void)fflush(stdout);
	return status_text(plan, "plan");
}

VERB(release_rollback, VERB_MEMBER | VERB_LONG)
{
	blx_apply_opts opts = {sizeof opts, .dry_run = opt_flag(&ctx->args, OPT_DRY_RUN),
		.plan = arg_plan(ctx), .flags = BLX_APPLY_RESTART | BLX_APPLY_STOP};
	int64_t to = opt_flag(&ctx->args, OPT_TO)
			     ? (int64_t)arg_number(ctx, OPT_TO, 0, INT64_MAX, 0)
			     : BLX_RELEASE_PREVIOUS;
	blx_error error = BLX_ERROR_INIT;
	blx_apply *apply = NULL;

	must(ctx, blx_apply_create("{}", 2, &apply, ctx->error));
	KEEP(ctx, apply);
	ctx_connect_stoppable(ctx);
	must(ctx, blx_apply_add_rollback(apply, ctx->client, arg_word(ctx, 0, NULL), to,
			  ctx_left_ms(ctx), ctx->error));
	if (!opts.dry_run && !ctx->json) {
		opts.plan = preview(ctx, apply, opts, &error);
	}
	if (error.code == 0) {
		run_stoppable(ctx, apply, opts, &error);
	}
	return conclude(ctx, apply, &error);
}

VERB(dump, VERB_CONNECTED)
{
	blx_apply *apply = NULL;
	const char *text = NULL;

	must(ctx, blx_apply_create("{}", 2, &apply, ctx->error));
	must(ctx,
		blx_apply_add_cluster(KEEP(ctx, apply), ctx->client, ctx_left_ms(ctx), ctx->error));
	must(ctx, blx_apply_format(
			  apply, ctx->json ? BLX_APPLY_JSON : BLX_APPLY_YAML, &text, ctx->error));
	(void)print_problems(ctx, KEEP(ctx, json_loads(blx_apply_problems(apply), 0, NULL)));
	return ctx->json ? out_json(ctx, json_loads(text, 0, NULL)) : fputs(text, stdout) < 0;
}
