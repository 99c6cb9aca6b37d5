/* SPDX-License-Identifier: Apache-2.0 */
/* node allow: adds to a host's list of allowed units the lines that definitions need. */
#include "cli.h"
#include "replace.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#define LIST_LEN_MAX ((size_t)1024 * 1024 - 1)

/* The run owns all pointers. */
struct change {
	const char *path;     /* of the list, behind all links */
	const char *base;     /* the file with the lines so far; NULL: there are none */
	const char *text;     /* of that file */
	const char *services; /* as blx_allow_list_check() takes them */
	struct stat at;       /* of the list before it was read; zeroed: it is missing */
	json_t *lines;
};

/* ---- the definitions ------------------------------------------------------------ */

/* The lines depend on no content and no program, so the host need not have those. Each other
 * error fails the check with another code, or else blx_apply_format(). */
static void add_files(const struct ctx *ctx, blx_apply *apply)
{
	int rv;

	for (size_t i = 0; i < ctx->args.words_count; i++) {
		input_check(ctx, ctx->args.words[i]);
		(void)blx_apply_add_path(apply, ctx->args.words[i], NULL);
	}
	rv = blx_apply_check(apply, ctx->error);
	must_locally(ctx, rv == BLX_ENOENT ? 0 : rv);
}

static const char *read_services(struct ctx *ctx)
{
	static const char *const sections[] = {"services", "vms", "jobs"};
	json_t *services = KEEP(ctx, json_object());
	blx_apply *apply = NULL;
	const char *text = NULL;
	json_t *document;

	must(ctx, blx_apply_create("{}", 2, &apply, ctx->error));
	KEEP(ctx, apply);
	if (ctx->args.words_count > 0) {
		add_files(ctx, apply);
	} else {
		ctx_connect(ctx);
		must(ctx, blx_apply_add_cluster(apply, ctx->client, ctx_left_ms(ctx), ctx->error));
	}
	must_locally(ctx, blx_apply_format(apply, BLX_APPLY_JSON, &text, ctx->error));
	document = KEEP(ctx, json_loads(text, 0, NULL));
	must_have_memory(ctx, document != NULL, "read the definitions");
	for (size_t i = 0; i < sizeof sections / sizeof sections[0]; i++) {
		FOREACH_FIELD (name, definition, json_object_get(document, sections[i])) {
			if (strcmp(sections[i], "vms") == 0) {
				ctx_set(ctx, definition, "vm", json_true());
			}
			ctx_set(ctx, services, name, definition);
		}
	}
	return ctx_dump(ctx, services);
}

/* ---- the list as it is ---------------------------------------------------------- */

/* Returns whether the text ends within a line of the last good list. With a line end after it,
 * the rest of "command /opt/db user=db" would be valid, and mean root. */
static bool is_cut(const char *text, const char *kept)
{
	const char *last = strrchr(text, '\n') != NULL ? strrchr(text, '\n') + 1 : text;
	size_t len = strlen(last);

	for (const char *at = kept; len > 0 && *at != '\0'; at += strspn(at, "\n")) {
		if (strncmp(at, last, len) == 0 && strcspn(at, "\n") > len) {
			return true;
		}
		at += strcspn(at, "\n");
	}
	return false;
}

static const char *list_text(const struct ctx *ctx, const char *path)
{
	return access(path, R_OK) == 0 ? input_text(ctx, path, LIST_LEN_MAX).bytes : "";
}

const char *list_kept_instead(const struct ctx *ctx)
{
	const char *text = list_text(ctx, LIST_INSTALLED);
	const char *kept = list_text(ctx, LIST_KEPT);

	if (is_cut(text, kept)) {
		quit(ctx, fail_with(ctx, BLX_EINVAL,
				  LIST_INSTALLED
				  " ends in the middle of a line; compare it with " LIST_KEPT));
	}
	return kept[0] != '\0' && text[strspn(text, " \t\n")] == '\0' ? kept : NULL;
}

static void change_read(const struct ctx *ctx, struct change *change, const char *name)
{
	char resolved[PATH_MAX];
	bool exists = realpath(name, resolved) != NULL && stat(resolved, &change->at) == 0;
	struct stat link;
	const char *kept;

	if (exists ? !S_ISREG(change->at.st_mode) : errno != ENOENT) {
		quit(ctx, fail_with(ctx, BLX_EIO, "read %s: %s", name,
				  exists ? "it must be a regular file" : strerror(errno)));
	}
	if (!exists && lstat(name, &link) == 0) {
		quit(ctx, fail_with(ctx, BLX_EIO, "read %s: it is a link to a missing file", name));
	}
	change->path = exists ? ctx_format(ctx, "%s", resolved) : name;
	change->base = exists ? name : NULL;
	change->text = exists ? input_text(ctx, change->path, LIST_LEN_MAX).bytes : "";
	kept = strcmp(name, LIST_INSTALLED) == 0 ? list_kept_instead(ctx) : NULL;
	if (kept != NULL) {
		hint(ctx, "%s is %s, so it begins with the last good list, " LIST_KEPT, name,
			exists ? "empty" : "missing");
		change->base = LIST_KEPT;
		change->text = kept;
	}
}

static void change_find_lines(const struct ctx *ctx, struct change *change)
{
	const char *base = change->base != NULL ? change->base : "/dev/null";
	json_t *result = KEEP(ctx, must_answer(ctx, blx_allow_list_check(base, change->services,
							    ctx->answer, ctx->error)));
	json_t *seen = KEEP(ctx, json_object());

	FOREACH_ITEM (problem, json_object_get(result, "problems")) {
		if (status_is(problem, "severity", "error")) {
			quit(ctx, fail_with(ctx, BLX_EINVAL, "correct the list first: %s",
					  status_text(problem, "message")));
		}
	}
	change->lines = KEEP(ctx, json_array());
	FOREACH_ITEM (item, json_object_get(result, "forbidden")) {
		const char *line = status_text(item, "line");

		if (status_flag(item, "impossible")) {
			quit(ctx,
				fail_with(ctx, BLX_EINVAL,
					"%s needs a line that no list can have: %s; a path must be "
					"absolute, without \"//\", \".\" or \"..\"",
					status_text(item, "service"), line));
		}
		if (status_has(item, "hidden_by")) {
			quit(ctx,
				fail_with(ctx, BLX_EINVAL,
					"%s needs the line \"%s\", but an earlier line decides the "
					"user: \"%s\"; add the user there, after a comma",
					status_text(item, "service"), line,
					status_text(item, "hidden_by")));
		}
		if (json_object_get(seen, line) == NULL) {
			ctx_set(ctx, seen, line, json_true());
			ctx_append_new(ctx, change->lines, json_string(line));
		}
	}
}

/* ---- the next list -------------------------------------------------------------- */

static const char *change_text(const struct ctx *ctx, const struct change *change)
{
	size_t len = strlen(change->text);
	size_t size = len + 2;
	char *text;
	char *end;

	FOREACH_ITEM (line, change->lines) {
		size += json_string_length(line) + 1;
	}
	text = ctx_alloc(ctx, size);
	end = stpcpy(
		stpcpy(text, change->text), len > 0 && change->text[len - 1] != '\n' ? "\n" : "");
	FOREACH_ITEM (line, change->lines) {
		end = stpcpy(stpcpy(end, json_string_value(line)), "\n");
	}
	return text;
}

/* Returns 0 or an errno, like the next. */
static int change_verify(const struct change *change, const char *draft)
{
	char *text = NULL;
	json_t *result = blx_allow_list_check(draft, change->services, &text, NULL) == 0
				 ? json_loads(text, 0, NULL)
				 : NULL;
	bool is_good = status_flag(result, "valid") && status_count(result, "forbidden") == 0;

	json_decref(result);
	blx_free(text);
	return is_good ? 0 : EBADMSG;
}

/* The lock on the directory orders two runs of this verb. An editor takes none, but is noticed
 * unless it saves just between the stat() and the rename(). */
static int change_approve(const char *draft, int dir_fd, const void *data)
{
	const struct change *change = data;
	const struct stat *before = &change->at;
	struct stat now = {.st_nlink = 0};
	int errnum = change_verify(change, draft);

	if (errnum != 0) {
		return errnum;
	}
	if (flock(dir_fd, LOCK_EX) != 0 || (stat(change->path, &now) != 0 && errno != ENOENT)) {
		return errno;
	}
	if (now.st_ino != before->st_ino || now.st_ctim.tv_sec != before->st_ctim.tv_sec ||
		now.st_ctim.tv_nsec != before->st_ctim.tv_nsec) {
		return ESTALE;
	}
	return 0;
}

static void change_commit(const struct ctx *ctx, const struct change *change)
{
	static const struct stat fresh = {
		.st_uid = (uid_t)-1, .st_gid = (gid_t)-1, .st_mode = 0644};
	int errnum = replace_file(&(struct replacement){.path = change->path,
		.draft = ctx_format(ctx, "%s.XXXXXX", change->path),
		.text = change_text(ctx, change),
		.like = change->at.st_nlink > 0 ? &change->at : &fresh,
		.approve = change_approve,
		.data = change});

	if (errnum == ESTALE) {
		quit(ctx, fail_with(ctx, BLX_ECONFLICT,
				  "%s has changed meanwhile; run the command again", change->path));
	}
	if (errnum != 0) {
		bool is_denied = errnum == EACCES || errnum == EPERM;

		quit(ctx, fail_with(ctx, is_denied ? BLX_EPERM : BLX_EIO, "write %s: %s%s",
				  change->path,
				  errnum == EBADMSG ? "a host would not accept the result, which "
						      "must have less than 1 MiB"
						    : strerror(errnum),
				  is_denied ? "; run the command as root" : ""));
	}
}

/* ---- the verb ------------------------------------------------------------------- */

static void print_lines(const json_t *lines)
{
	FOREACH_ITEM (line, lines) {
		colour_set(stdout, COLOUR_GOOD);
		out_printf("+ %s", json_string_value(line));
		colour_set(stdout, COLOUR_NONE);
		printf("\n");
	}
	(void)fflush(stdout);
}

static void warn_of_root(const struct ctx *ctx, const json_t *lines)
{
	FOREACH_ITEM (item, lines) {
		const char *line = json_string_value(item);

		if (strncmp(line, "command ", strlen("command ")) == 0 &&
			!out_says(line, " user=")) {
			hint(ctx, "a service's command runs as root, unless its definition has a "
				  "user, or "
				  "you add user=NAME to its line");
			return;
		}
	}
}

/* The list exists to limit the cluster, so the cluster alone must not extend it. What is written is
 * what was shown, whatever the cluster has by then. */
static void confirm(const struct ctx *ctx, const char *name)
{
	char answer[8] = "";

	if (ctx->json || !isatty(STDIN_FILENO)) {
		quit(ctx,
			fail_with(ctx, BLX_EINVAL,
				"nothing was added: anyone who may write services can choose these "
				"lines; give the site file, or confirm them with --yes"));
	}
	(void)fprintf(stderr,
		"Anyone who may write services can choose these lines. Add them to %s? [y/N] ",
		name);
	if (fgets(answer, sizeof answer, stdin) == NULL ||
		(strcasecmp(answer, "y\n") != 0 && strcasecmp(answer, "yes\n") != 0)) {
		hint(ctx, "nothing was added");
		quit(ctx, EXIT_FAILED);
	}
}

static void print_result(const struct ctx *ctx, const json_t *root)
{
	size_t count = status_count(root, "lines");
	const char *file = status_text(root, "file");

	if (count == 0) {
		out_printf("%s lacks no line\n", file);
	} else {
		out_printf("%s %zu line%s to %s\n",
			status_flag(root, "written") ? "added" : "would add", count,
			count == 1 ? "" : "s", file);
	}
}

VERB(node_allow, VERB_MEMBER | VERB_LONG)
{
	const char *option = opt_text(&ctx->args, OPT_ALLOW_UNITS);
	const char *name = option != NULL ? option : LIST_INSTALLED;
	struct change change = {.services = read_services(ctx)};
	bool is_confirmed = ctx->args.words_count > 0 || opt_flag(&ctx->args, OPT_YES);
	bool has_lines;
	bool writes;

	change_read(ctx, &change, name);
	change_find_lines(ctx, &change);
	has_lines = json_array_size(change.lines) > 0;
	writes = !opt_flag(&ctx->args, OPT_DRY_RUN) &&
		 (has_lines || (change.base != NULL && change.base != name));
	if (!ctx->json) {
		print_lines(change.lines);
	}
	warn_of_root(ctx, change.lines);
	if (writes && has_lines && !is_confirmed) {
		confirm(ctx, name);
	}
	if (writes) {
		change_commit(ctx, &change);
	}
	return out_show(ctx,
		json_pack("{s:o, s:O, s:b}", "file", out_json_text(name), "lines", change.lines,
			"written", writes),
		print_result);
}
