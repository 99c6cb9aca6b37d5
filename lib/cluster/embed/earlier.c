/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/embed/earlier.h"

#include "cluster/embed/lookout.h"
#include "cluster/offline/cut_off.h"
#include "core/base/error.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/data_dir.h"
#include "core/os/small_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* More than twice the longest pause between two dials of a member. */
#define LISTEN_MS 2500

static const struct blx__files *const files = &blx__files_posix;

static int out_of_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
}

/* The first two remedies leave each sign in place, so a supervisor may repeat the start meanwhile.
 * The last removes all signs at once. */
#define REMEDIES                                                                                   \
	"Mount its directory, or remove the member and start it with a token. "                    \
	"For a new cluster, stop all members and delete their directories, watermarks and sockets"

/* Leaves the directory out if the remedies would not fit. */
static int refuse(const blx_node_opts *opts, const char *sign, blx_error *error)
{
	if (strlen(opts->data_dir) + strlen(sign) + sizeof "bootstrap in : . " REMEDIES >
		BLX_ERROR_MESSAGE_SIZE) {
		return blx__error_set(error, BLX_ECLUSTER, "bootstrap: %s. " REMEDIES, sign);
	}
	return blx__error_set(
		error, BLX_ECLUSTER, "bootstrap in %s: %s. " REMEDIES, opts->data_dir, sign);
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
	(void)snprintf(sign, sizeof sign, "%.60s shows an earlier member", shown);
	return refuse(opts, sign, error);
}

/* Both directories must exist. */
static bool is_inside(const char *dir, const char *outer_dir)
{
	BLX__CLEANUP_FREE char *inner = blx__malloc(PATH_MAX);
	BLX__CLEANUP_FREE char *outer = blx__malloc(PATH_MAX);

	if (inner == NULL || outer == NULL || realpath(dir, inner) == NULL ||
		realpath(outer_dir, outer) == NULL) {
		return false;
	}
	return strncmp(inner, outer, strlen(outer)) == 0 &&
	       (inner[strlen(outer)] == '\0' || inner[strlen(outer)] == '/');
}

static bool make_watermark(const char *path, struct blx__owner owner)
{
	bool is_made = blx__small_file_make(files, path, "", NULL) == 0;

	if (!blx__owner_give(owner, (struct blx__at){AT_FDCWD, path}, S_IFREG) && is_made &&
		files->ops->remove(files, path, NULL) == 0) {
		is_made = blx__small_file_make(files, path, "", NULL) == 0;
	}
	return is_made;
}

void blx__earlier_leave_sign(const blx_node_opts *opts, const struct blx__data_dir *data)
{
	const char *path = opts->watermark_path;
	const char *slash = path != NULL ? strrchr(path, '/') : NULL;
	BLX__CLEANUP_FREE char *dir =
		slash != NULL ? blx__strndup(path, (size_t)(slash - path) + 1) : blx__strdup(".");

	if (path == NULL || dir == NULL) {
		return;
	}
	if (make_watermark(path, data->owner)) {
		(void)files->ops->sync_dir(files, dir, NULL);
	}
	if (is_inside(dir, opts->data_dir)) {
		blx__log(BLX__LOG_WARN, "node",
			"the watermark %s is inside the data directory, and is lost or restored "
			"with it: set watermark_path to a file outside",
			path);
	}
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
		(void)snprintf(sign, sizeof sign, "the socket %.49s shows an earlier member",
			opts->socket_path);
		return refuse_for_good(opts, note, sign, error);
	}
	rv = blx__lookout_listen(opts, LISTEN_MS, &caller, error);
	if (!caller.has_called) {
		return rv;
	}
	(void)snprintf(sign, sizeof sign, "%.38s has connected, so a cluster knows this address",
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
