/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a file in step with endpoints, and has its reader reload it. */
#include "core/base/opts.h"
#include "ops/command/child.h"
#include "ops/discovery/endpoints.h"
#include "ops/discovery/follow.h"
#include "ops/discovery/template.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEMPLATE_MAX ((size_t)1024 * 1024)

struct renderer {
	blx_render_opts opts;
	struct resolver resolver;
	struct template template;
	bool is_reload_due;
	bool has_written; /* the file was right after some pass */
};

/* ---- the file ------------------------------------------------------------------- */

static bool file_has(const char *path, const char *text, size_t len)
{
	FILE *file = fopen(path, "re");
	size_t at = 0;
	int byte;

	if (file == NULL) {
		return false;
	}
	while ((byte = getc(file)) != EOF && at < len && byte == (unsigned char)text[at]) {
		at++;
	}
	(void)fclose(file);
	return byte == EOF && at == len;
}

/* old is NULL for a new file. Returns whether it has succeeded. */
static bool file_write(const char *path, const struct stat *old, const char *text, size_t len)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, old != NULL ? 0600 : 0666);
	FILE *file = fd >= 0 ? fdopen(fd, "w") : NULL;
	bool ok = file != NULL;

	if (ok && old != NULL) {
		/* Only root can keep the owner. */
		ok = (fchown(fd, old->st_uid, old->st_gid) == 0 ||
			     fchown(fd, (uid_t)-1, old->st_gid) == 0 || errno == EPERM) &&
		     fchmod(fd, old->st_mode & 0777) == 0;
	}
	ok = ok && fwrite(text, 1, len, file) == len && fflush(file) == 0 && fsync(fd) == 0;
	if (file != NULL) {
		(void)fclose(file);
	} else if (fd >= 0) {
		(void)close(fd);
	}
	return ok;
}

/* A link stays, and its target is replaced. The temporary file is hidden, so that a pattern which
 * includes all files of the directory does not match it. */
static int file_replace(const char *given, const char *text, size_t len, blx_error *error)
{
	char real[PATH_MAX];
	const char *path = realpath(given, real) != NULL ? real : given;
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;
	char temporary[PATH_MAX + 32];
	struct stat old;
	bool exists = stat(path, &old) == 0;
	int errnum;

	(void)snprintf(temporary, sizeof temporary, "%.*s.%s.%ld", (int)(name - path), path, name,
		(long)getpid());
	(void)unlink(temporary);
	if (file_write(temporary, exists ? &old : NULL, text, len) &&
		rename(temporary, path) == 0) {
		return 0;
	}
	errnum = errno;
	(void)unlink(temporary);
	return blx__error_set(
		error, blx__code_of_errno(errnum), "write %.200s: %s", given, strerror(errnum));
}

/* ---- a pass --------------------------------------------------------------------- */

static int reload(const struct renderer *renderer, blx_error *error)
{
	static const char *const vars[] = {NULL};
	struct child_spec spec = {.argv = renderer->opts.argv, .vars = vars};
	int status = 0;
	int rv = spec.argv != NULL ? blx__child_run(&spec, &status) : 0;

	if (rv != 0) {
		return blx__error_set(
			error, BLX_EIO, "run %.200s: %s", spec.argv[0], strerror(-rv));
	}
	return status == 0 ? 0
			   : blx__error_set(error, BLX_EIO,
				     "%.100s is up to date, but %.100s has ended with status %d",
				     renderer->opts.file, spec.argv[0], status);
}

static int update(struct renderer *renderer, const char *text, size_t len, blx_error *error)
{
	const blx_render_opts *opts = &renderer->opts;
	bool is_changed = !file_has(opts->file, text, len);
	blx_error why = BLX_ERROR_INIT;
	int rv = is_changed ? file_replace(opts->file, text, len, &why) : 0;

	if (!is_changed && !renderer->is_reload_due) {
		return 0;
	}
	if (rv == 0) {
		renderer->has_written = true;
		rv = reload(renderer, &why);
		renderer->is_reload_due = rv != 0;
	}
	if (rv != 0 && (!renderer->has_written || (opts->flags & BLX_RENDER_WATCH) == 0)) {
		blx__error_copy(error, &why);
		return rv;
	}
	if (opts->on_render != NULL) {
		opts->on_render(&why, opts->data);
	}
	return 0;
}

static int render(void *data, blx_error *error)
{
	struct renderer *renderer = data;
	char *text = NULL;
	size_t len = 0;
	FILE *to = open_memstream(&text, &len);
	int rv = to != NULL ? blx__template_fill(&renderer->template, to, error) : 0;
	bool is_whole = to != NULL && !ferror(to);

	is_whole = to != NULL && fclose(to) == 0 && is_whole;
	if (rv == 0 && !is_whole) {
		rv = blx__error_set(
			error, BLX_ENOMEM, "render %.200s: out of memory", renderer->opts.file);
	}
	rv = rv != 0 ? rv : update(renderer, text, len, error);
	free(text);
	return rv;
}

static int resolve(void *data, const char *name, const char *port_name,
	blx_endpoints **ret_endpoints, blx_error *error)
{
	return blx__resolve_any(data, name, port_name, ret_endpoints, error);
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
	size_t len;
	FILE *to = open_memstream(ret_text, &len);
	bool is_whole = to != NULL;
	const char *line;
	int rv = 0;

	while (is_whole && (rv = blx_reader_line(reader, &line, NULL, error)) == 0 &&
		line != NULL) {
		is_whole = fwrite(line, 1, strlen(line), to) == strlen(line) &&
			   fwrite("\n", 1, 1, to) == 1;
	}
	is_whole = to != NULL && fclose(to) == 0 && is_whole;
	return rv != 0 || is_whole ? rv
				   : blx__error_set(error, BLX_ENOMEM, "a template: out of memory");
}

int blx_endpoints_render(
	blx_client *client, const blx_render_opts *opts, int stop_fd, blx_error *error)
{
	struct renderer renderer = {.resolver = {.client = client}};
	const blx_render_opts *how = &renderer.opts;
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
		(how->argv != NULL && how->argv[0] == NULL)) {
		return blx__error_set(error, BLX_EINVAL,
			"render a file: client, template_file, file or the program is NULL");
	}
	rv = check_file(how, error);
	rv = rv != 0 ? rv : blx_reader_load(how->template_file, TEMPLATE_MAX, &reader, error);
	rv = rv != 0 ? rv : template_read(reader, &text, error);
	renderer.template = (struct template){reader, text, resolve, &renderer.resolver};
	if (rv == 0 && (how->flags & BLX_RENDER_WATCH) != 0) {
		renderer.is_reload_due = true;
		rv = blx__endpoints_follow(client, NULL, stop_fd, render, &renderer, error);
	} else if (rv == 0) {
		rv = render(&renderer, error);
	}
	free(text);
	blx_reader_free(reader);
	blx__resolver_finish(&renderer.resolver);
	return rv;
}

void blx_render_opts_init(blx_render_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_render_opts)BLX_RENDER_OPTS_INIT;
	}
}
