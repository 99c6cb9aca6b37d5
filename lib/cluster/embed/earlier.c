/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/embed/earlier.h"

#include "cluster/embed/lookout.h"
#include "cluster/offline/cut_off.h"
#include "core/base/error.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/small_file.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* More than twice the longest pause between two dials of a member. */
#define LISTEN_MS 2500

static const struct blx__files *const files = &blx__files_posix;

static int out_of_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
}

/* The remedy leaves each sign in place, so a supervisor may repeat the start meanwhile. */
static int refuse(const blx_node_opts *opts, const char *sign, blx_error *error)
{
	return blx__error_set(error, BLX_ECLUSTER,
		"bootstrap in %.40s: %s. Mount the member's directory; or remove the member from "
		"its cluster, and start it with a token",
		opts->data_dir, sign);
}

/* ---- signs that last ------------------------------------------------------------- */

/* shown: the name of the file in the message. */
static int check_absent(
	const blx_node_opts *opts, const char *path, const char *shown, blx_error *error)
{
	struct blx__file *file;
	char sign[128];
	int rv = files->ops->open(files, path, BLX__OPEN_READ, &file, error);

	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	files->ops->close(file);
	(void)snprintf(sign, sizeof sign, "%.70s shows an earlier member", shown);
	return refuse(opts, sign, error);
}

/* Returns the directory of the file, which the caller frees. NULL: out of memory. */
static char *dir_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? blx__strndup(path, (size_t)(slash - path) + 1) : blx__strdup(".");
}

static int refuse_watermark(const blx_node_opts *opts, int code, blx_error *error)
{
	return blx__error_set(error, code,
		"bootstrap in %.40s: cannot write the watermark %.80s: %s; create its directory, "
		"or correct watermark_path",
		opts->data_dir, opts->watermark_path, blx_strerror(code));
}

/* The data directory must exist. */
static bool is_inside(const blx_node_opts *opts)
{
	BLX__CLEANUP_FREE char *dir = dir_of(opts->watermark_path);
	BLX__CLEANUP_FREE char *own = blx__malloc(PATH_MAX);
	BLX__CLEANUP_FREE char *data = blx__malloc(PATH_MAX);

	if (dir == NULL || own == NULL || data == NULL || realpath(dir, own) == NULL ||
		realpath(opts->data_dir, data) == NULL) {
		return false;
	}
	return strncmp(own, data, strlen(data)) == 0 &&
	       (own[strlen(data)] == '\0' || own[strlen(data)] == '/');
}

/* Tries a file beside the watermark, because a crash must not leave a sign without a member. */
static int check_writable(const blx_node_opts *opts, blx_error *error)
{
	BLX__CLEANUP_FREE char *trial = blx__strjoin(opts->watermark_path, ".", "new");
	bool is_dir_new;
	int rv;

	if (trial == NULL) {
		return out_of_memory(error);
	}
	is_dir_new = mkdir(opts->data_dir, 0700) == 0; /* the watermark may be in it */
	(void)files->ops->remove(files, trial, NULL);
	rv = blx__small_file_make(files, trial, "", NULL);
	(void)files->ops->remove(files, trial, NULL);
	if (rv == 0 && is_inside(opts)) {
		blx__log(BLX__LOG_WARN, "node",
			"the watermark %s is inside the data directory, and is lost or restored "
			"with it: set watermark_path to a file outside",
			opts->watermark_path);
	}
	if (is_dir_new) {
		(void)rmdir(opts->data_dir);
	}
	return rv != 0 ? refuse_watermark(opts, rv, error) : 0;
}

int blx__earlier_leave_sign(const blx_node_opts *opts, blx_error *error)
{
	BLX__CLEANUP_FREE char *dir = NULL;
	int rv;

	if (opts->watermark_path == NULL) {
		return 0;
	}
	dir = dir_of(opts->watermark_path);
	rv = dir != NULL ? blx__small_file_make(files, opts->watermark_path, "", NULL) : BLX_ENOMEM;
	if (rv == 0) {
		(void)files->ops->sync_dir(files, dir, NULL);
	}
	return rv != 0 && rv != BLX_EEXIST ? refuse_watermark(opts, rv, error) : 0;
}

/* ---- signs that pass ------------------------------------------------------------- */

/* Nobody dials a member after its removal, and a reboot may remove a socket. So the directory keeps
 * a note of such a sign. A directory that takes no note would take no member either. */
static int refuse_for_good(
	const blx_node_opts *opts, const char *note, const char *sign, blx_error *error)
{
	char line[160];

	(void)snprintf(line, sizeof line, "%s\n", sign);
	if (files->ops->make_dir(files, opts->data_dir, NULL) == 0 &&
		blx__small_file_make(files, note, line, NULL) == 0) {
		(void)files->ops->sync_dir(files, opts->data_dir, NULL);
	}
	return refuse(opts, sign, error);
}

/* A member removes its socket when it stops, but not when it crashes. */
static bool has_socket(const blx_node_opts *opts)
{
	struct stat status;

	return opts->socket_path != NULL && lstat(opts->socket_path, &status) == 0 &&
	       S_ISSOCK(status.st_mode);
}

static int check_passing(const blx_node_opts *opts, const char *note, blx_error *error)
{
	struct blx__caller caller = {.has_called = false};
	char sign[128];
	int rv;

	if (has_socket(opts)) {
		(void)snprintf(sign, sizeof sign, "the socket %.60s shows an earlier member",
			opts->socket_path);
		return refuse_for_good(opts, note, sign, error);
	}
	rv = blx__lookout_listen(opts, LISTEN_MS, &caller, error);
	if (!caller.has_called) {
		return rv;
	}
	(void)snprintf(sign, sizeof sign, "%.48s has connected, so a cluster knows this address",
		caller.far_end.address);
	return refuse_for_good(opts, note, sign, error);
}

/* ---- all signs ------------------------------------------------------------------- */

int blx__earlier_check(const blx_node_opts *opts, blx_error *error)
{
	BLX__CLEANUP_FREE char *note = blx__strjoin(opts->data_dir, "/", BLX__EARLIER_FILE);
	bool has_watermark = opts->watermark_path != NULL;
	int rv = note != NULL ? 0 : out_of_memory(error);

	/* The watermark comes first, because the next check advises another directory. */
	if (rv == 0 && has_watermark) {
		rv = check_absent(opts, opts->watermark_path, opts->watermark_path, error);
	}
	rv = rv != 0 ? rv : blx__cut_off_check(files, opts->data_dir, error);
	rv = rv != 0 ? rv : check_absent(opts, note, "its file " BLX__EARLIER_FILE, error);
	if (rv == 0 && has_watermark) {
		rv = check_writable(opts, error);
	}
	/* The other founders dial a member that has a bundle, also before its first start. */
	if (rv == 0 && opts->bundle == NULL) {
		rv = check_passing(opts, note, error);
	}
	if (rv == 0 && !has_watermark && opts->bundle == NULL) {
		blx__log(BLX__LOG_WARN, "node",
			"%s begins a new cluster without a watermark, and may begin another one if "
			"it loses its directory: set watermark_path",
			opts->name);
	}
	return rv;
}
