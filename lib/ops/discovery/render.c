/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a file in step with endpoints, and has its reader reload it. */
#include "core/base/opts.h"
#include "core/base/template.h"
#include "ops/base/timeout.h"
#include "ops/command/child_limit.h"
#include "ops/discovery/draft.h"
#include "ops/discovery/endpoints.h"
#include "ops/discovery/follow.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define TEMPLATE_MAX ((size_t)1024 * 1024)

/* The default limits. A command that hangs keeps a watch from the next update, so a watch begins
 * with the short one. A command that is only slow must succeed in the end. */
#define LIMIT_SHORT_MS 30000
#define LIMIT_LONG_MS  600000

/* Steady change delays the file by SETTLE_TIMES * SETTLE_MS. That leaves the reload over half of a
 * deployment's default shutdown delay of 1 s. */
#define SETTLE_MS    100
#define SETTLE_TIMES 4
#define SAMPLE_MS    50

struct renderer {
	blx_render_opts opts;
	int stop_fd;
	struct resolver resolver;
	struct blx__template template;
	FILE *to;         /* while the template is filled */
	json_t *warned;   /* owned; the set of warnings of the last whole fill */
	json_t *warnings; /* owned; the same of this fill */
	uint32_t test_limit_ms;
	uint32_t reload_limit_ms;
	bool is_reload_due;
	bool has_written; /* the file was right after some pass */
	bool can_write;   /* some pass got that far, or as far as the test */
};

struct content {
	char *text; /* owned */
	size_t len;
};

static bool watches(const struct renderer *renderer)
{
	return (renderer->opts.flags & BLX_RENDER_WATCH) != 0;
}

/* ---- the content ---------------------------------------------------------------- */

static void warn(void *data, const char *text)
{
	struct renderer *renderer = data;

	(void)json_object_set_new_nocheck(renderer->warnings, text, json_null());
}

static void write_content(void *data, const char *text, size_t len)
{
	(void)fwrite(text, 1, len, ((struct renderer *)data)->to);
}

static int resolve(void *data, const char *name, const char *port_name,
	struct blx__template_range *range, blx_error *error)
{
	static const blx_read_opts local = BLX_READ_OPTS_INIT;
	struct renderer *renderer = data;
	blx_endpoints *all = NULL;
	int rv = blx__resolve(&renderer->resolver, name, port_name, &local, &all, error);

	if (renderer->resolver.staleness.is_stale) {
		warn(renderer, "the member's replica is outdated, so the endpoints may be too");
	}
	for (size_t i = 0; i < blx_endpoints_count(all); i++) {
		blx_endpoint one = blx__endpoint_at(all, i);

		blx__template_repeat(
			range, &(struct blx__template_endpoint){one.service, one.instance, one.node,
				       one.address, one.port_name, one.port});
	}
	blx_endpoints_free(all);
	return rv;
}

/* A warning is repeated only if its cause has gone and come back. */
static void warnings_report(struct renderer *renderer)
{
	const blx_render_opts *opts = &renderer->opts;

	for (void *at = json_object_iter(renderer->warnings); at != NULL;
		at = json_object_iter_next(renderer->warnings, at)) {
		const char *text = json_object_iter_key(at);

		if (opts->on_notice != NULL && json_object_get(renderer->warned, text) == NULL) {
			opts->on_notice(text, opts->data);
		}
	}
	json_decref(renderer->warned);
	renderer->warned = json_incref(renderer->warnings);
}

/* Free content->text also after a failure. */
static int content_fill(struct renderer *renderer, struct content *content, blx_error *error)
{
	FILE *to = open_memstream(&content->text, &content->len);
	bool is_whole;
	int rv;

	json_decref(renderer->warnings);
	renderer->warnings = json_object();
	renderer->to = to;
	rv = to != NULL ? blx__template_fill(&renderer->template, error) : 0;
	is_whole = to != NULL && !ferror(to);
	is_whole = to != NULL && fclose(to) == 0 && is_whole;
	if (rv == 0 && !is_whole) {
		(void)blx__error_set(
			error, BLX_ENOMEM, "render %.200s: out of memory", renderer->opts.file);
		return BLX_ENOMEM;
	}
	if (rv == 0) {
		warnings_report(renderer);
	}
	return rv;
}

/* Fills the content again and again, until it stays the same. Only changes of the content count, so
 * other services cannot delay the file. */
static int content_settle(struct renderer *renderer, struct content *content, blx_error *error)
{
	struct pollfd stop = {.fd = renderer->stop_fd, .events = POLLIN};
	int64_t settle_ms = renderer->opts.settle_ms;
	int64_t latest_ms = blx__timeout_clock_ms() + SETTLE_TIMES * settle_ms;
	int64_t quiet_ms = blx__timeout_clock_ms() + settle_ms;
	int rv = 0;

	while (rv == 0 && blx__timeout_clock_ms() < quiet_ms) {
		uint32_t left_ms = blx__timeout_left(quiet_ms);
		struct content next = {.text = NULL};

		if (poll(&stop, 1, left_ms < SAMPLE_MS ? (int)left_ms : SAMPLE_MS) > 0) {
			break;
		}
		rv = content_fill(renderer, &next, error);
		if (rv == 0 && (next.len != content->len ||
				       memcmp(next.text, content->text, next.len) != 0)) {
			quiet_ms = blx__timeout_clock_ms() + settle_ms;
			quiet_ms = quiet_ms < latest_ms ? quiet_ms : latest_ms;
		}
		free(content->text);
		*content = next;
	}
	return rv;
}

/* ---- commands ------------------------------------------------------------------- */

static void limits_init(struct renderer *renderer)
{
	uint32_t given_ms = renderer->opts.command_timeout_ms;

	renderer->test_limit_ms = given_ms != 0 ? given_ms : LIMIT_SHORT_MS;
	renderer->reload_limit_ms =
		given_ms != 0 || watches(renderer) ? renderer->test_limit_ms : LIMIT_LONG_MS;
}

/* A failure reads "FILE STATE SUBJECT has ...". BLX_ETIMEOUT: the command was killed at the limit.
 * The error has BLX_EIO then, too. */
static int command_run(const struct renderer *renderer, const char *const *argv, uint32_t limit_ms,
	const char *state, const char *subject, blx_error *error)
{
	char outcome[BLX_ERROR_MESSAGE_SIZE / 2];
	int status = 0;
	int rv = blx__child_run_limited(argv, limit_ms, renderer->stop_fd, &status);

	if (rv == 0 && status == 0) {
		return 0;
	}
	if (rv == 0) {
		(void)snprintf(outcome, sizeof outcome, "has ended with status %d", status);
	} else if (rv == -ETIMEDOUT) {
		(void)snprintf(outcome, sizeof outcome,
			"has not ended within its timeout of %u %s, and was killed; "
			"--command-timeout sets another",
			limit_ms % 1000 == 0 ? limit_ms / 1000 : limit_ms,
			limit_ms % 1000 == 0 ? "s" : "ms");
	} else if (rv == -ECANCELED) {
		(void)snprintf(
			outcome, sizeof outcome, "was killed, because the rendering was stopped");
	} else {
		(void)snprintf(outcome, sizeof outcome, "cannot be run: %s", strerror(-rv));
	}
	(void)blx__error_set(error, BLX_EIO, "%.100s %s %.100s %s", renderer->opts.file, state,
		subject, outcome);
	return rv == -ETIMEDOUT ? BLX_ETIMEOUT : BLX_EIO;
}

static int draft_test(const struct renderer *renderer, const struct draft *draft, blx_error *error)
{
	const char *const *test = renderer->opts.test_argv;
	const char **argv;
	size_t count = 0;
	int rv;

	if (test == NULL) {
		return 0;
	}
	while (test[count] != NULL) {
		count++;
	}
	argv = (const char **)calloc(count + 2, sizeof *argv);
	if (argv == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "test %.200s: out of memory", draft->given);
	}
	memcpy((void *)argv, (const void *)test, count * sizeof *argv);
	argv[count] = draft->path;
	rv = command_run(renderer, argv, renderer->test_limit_ms, "stays as it is, because",
		"the test of the new file", error);
	free((void *)argv);
	return rv != 0 ? BLX_EIO : 0;
}

static int reload(struct renderer *renderer, const char *state, blx_error *error)
{
	const char *const *argv = renderer->opts.argv;
	uint32_t limit_ms = renderer->reload_limit_ms;
	int rv = argv != NULL ? command_run(renderer, argv, limit_ms, state, argv[0], error) : 0;

	if (rv == BLX_ETIMEOUT && renderer->opts.command_timeout_ms == 0) {
		renderer->reload_limit_ms =
			limit_ms < LIMIT_LONG_MS / 2 ? 2 * limit_ms : LIMIT_LONG_MS;
	}
	renderer->is_reload_due = rv != 0;
	return rv != 0 ? BLX_EIO : 0;
}

/* ---- a pass --------------------------------------------------------------------- */

static int replace(struct renderer *renderer, const struct content *content, blx_error *error)
{
	struct draft draft;
	int rv = blx__draft_write(&draft, renderer->opts.file, content->text, content->len, error);

	if (rv != 0) {
		return rv;
	}
	rv = draft_test(renderer, &draft, error);
	if (rv != 0) {
		blx__draft_discard(&draft);
		renderer->can_write = true; /* other endpoints may pass the test */
		return rv;
	}
	return blx__draft_commit(&draft, error);
}

static void report(const struct renderer *renderer, const blx_error *result)
{
	if (renderer->opts.on_render != NULL) {
		renderer->opts.on_render(result, renderer->opts.data);
	}
}

static int update(struct renderer *renderer, const struct content *content, blx_error *error)
{
	bool is_changed = !blx__file_has(renderer->opts.file, content->text, content->len);
	blx_error why = BLX_ERROR_INIT;
	int rv = is_changed ? replace(renderer, content, &why) : 0;

	if (!is_changed && !renderer->is_reload_due) {
		return 0;
	}
	if (rv == 0) {
		renderer->has_written = renderer->can_write = true;
		rv = reload(renderer, "is up to date, but", &why);
	} else if (renderer->has_written && renderer->is_reload_due) {
		/* The reader still lacks the last good file. */
		blx_error again = BLX_ERROR_INIT;

		if (reload(renderer, "is outdated, and", &again) != 0) {
			report(renderer, &again);
		}
	}
	if (rv != 0 && (!renderer->can_write || !watches(renderer))) {
		blx__error_copy(error, &why);
		return rv;
	}
	report(renderer, &why);
	return 0;
}

/* The first file is written at once, because its reader may wait for it. */
static int render(void *data, blx_error *error)
{
	struct renderer *renderer = data;
	struct content content = {.text = NULL};
	int rv = content_fill(renderer, &content, error);

	if (rv == 0 && renderer->has_written &&
		!blx__file_has(renderer->opts.file, content.text, content.len)) {
		rv = content_settle(renderer, &content, error);
	}
	rv = rv != 0 ? rv : update(renderer, &content, error);
	free(content.text);
	return rv;
}

/* ---- the call ------------------------------------------------------------------- */

static int check_file(const blx_render_opts *opts, blx_error *error)
{
	struct stat template;
	struct stat file;

	if (stat(opts->file, &file) != 0) {
		return 0;
	}
	if (!S_ISREG(file.st_mode)) {
		return blx__error_set(
			error, BLX_EINVAL, "render %.200s: it is not a regular file", opts->file);
	}
	return stat(opts->template_file, &template) == 0 && template.st_dev == file.st_dev &&
			       template.st_ino == file.st_ino
		       ? blx__error_set(error, BLX_EINVAL,
				 "render %.200s: it is the template itself", opts->file)
		       : 0;
}

/* Returns the text with a line feed after each line. Free it. */
static int template_read(blx_reader *reader, char **ret_text, blx_error *error)
{
	const char *text;
	size_t len;
	int rv = blx_reader_all(reader, &text, &len, error);

	if (rv != 0) {
		return rv;
	}
	if (asprintf(ret_text, len > 0 && text[len - 1] != '\n' ? "%s\n" : "%s", text) < 0) {
		*ret_text = NULL;
		return blx__error_set(error, BLX_ENOMEM, "a template: out of memory");
	}
	return 0;
}

int blx_endpoints_render(
	blx_client *client, const blx_render_opts *opts, int stop_fd, blx_error *error)
{
	struct renderer renderer = {.stop_fd = stop_fd, .resolver = {.client = client}};
	blx_render_opts *how = &renderer.opts;
	blx_reader *reader = NULL;
	char *text = NULL;
	int rv;

	BLX__ENTER(error);
	if (BLX__OPTS(&renderer.opts, opts, BLX_RENDER_OPTS_INIT, error) != 0 ||
		blx__flags_check(how->flags, BLX_RENDER_WATCH, "blx_render_opts", BLX_OUTCOME_NONE,
			error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || how->template_file == NULL || how->file == NULL ||
		(how->argv != NULL && how->argv[0] == NULL) ||
		(how->test_argv != NULL && how->test_argv[0] == NULL)) {
		return blx__error_set(error, BLX_EINVAL,
			"render a file: client, template_file, file or the program is NULL");
	}
	limits_init(&renderer);
	how->settle_ms = how->settle_ms != 0 ? how->settle_ms : SETTLE_MS;
	rv = check_file(how, error);
	rv = rv != 0 ? rv : blx_reader_load(how->template_file, TEMPLATE_MAX, &reader, error);
	rv = rv != 0 ? rv : template_read(reader, &text, error);
	renderer.template = (struct blx__template){.reader = reader,
		.text = text,
		.write = write_content,
		.resolve = resolve,
		.warn = warn,
		.data = &renderer};
	if (rv == 0 && watches(&renderer)) {
		renderer.is_reload_due = true;
		rv = blx__endpoints_follow(client, NULL, stop_fd, render, &renderer, error);
	} else if (rv == 0) {
		rv = render(&renderer, error);
	}
	free(text);
	json_decref(renderer.warned);
	json_decref(renderer.warnings);
	blx_reader_free(reader);
	blx__resolver_finish(&renderer.resolver);
	return rv;
}

void(blx_render_opts_init)(blx_render_opts *opts)
{
	blx__opts_init_first(opts, offsetof(blx_render_opts, test_argv));
}
