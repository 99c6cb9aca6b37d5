/* SPDX-License-Identifier: Apache-2.0 */
/* The table of verbs, and those that list, send and remove programs. */
#include "programs.h"

#include "../files.h"
#include "core/base/buf.h"
#include "program.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* An upload comes before the definition that names it. */
#define UPLOAD_SPARED_S 3600

/* ---- list -------------------------------------------------------------------------- */

static int list_entry(struct request *request, const char *name)
{
	char digest[BLX__DIGEST_SIZE];
	uint64_t size = 0;
	json_t *entry;
	bool is_whole;

	(void)snprintf(digest, sizeof digest, "%.64s", name);
	if (!blx__digest_is_valid(digest) ||
		(name[strlen(digest)] != '\0' &&
			strcmp(name + strlen(digest), PROGRAM_PART) != 0)) {
		return 0;
	}
	is_whole = program_is_whole(digest, &size);
	entry = json_pack(
		"{s:s, s:b, s:I}", "sha256", digest, "whole", is_whole, "size", (json_int_t)size);
	if (is_whole) {
		json_t *forms = program_describe_forms(digest);
		int rv = json_object_update(entry, forms);

		json_decref(forms);
		if (rv != 0) {
			json_decref(entry);
			return BLX_ENOMEM;
		}
	}
	return request_progress(request, entry);
}

static int list_programs(struct request *request)
{
	DIR *dir = opendir(".");
	const struct dirent *entry;
	int rv = 0;

	if (dir == NULL) {
		return request_fail(
			request, BLX_EIO, "read " BLX__PROGRAMS_DIR ": %s", strerror(errno));
	}
	(void)fsync(dirfd(dir)); /* for a process that has died behind its rename() */
	while (rv == 0 && (entry = readdir(dir)) != NULL) {
		rv = list_entry(request, entry->d_name);
	}
	(void)closedir(dir);
	return rv;
}

/* ---- send -------------------------------------------------------------------------- */

/* The receiver knows the size, and so notices a stream that ends early. */
static int send_program(struct program *program)
{
	struct request *request = program->request;
	char path[PROGRAM_PATH_SIZE];
	char bytes[PROGRAM_CHUNK];
	struct stat status;
	int64_t offset = 0;
	ssize_t count;
	int rv = request_number(request, "offset", INT64_MAX, &offset);

	if (rv != 0) {
		return rv;
	}
	(void)snprintf(path, sizeof path, "%s/" PROGRAM_PACKAGE, program->digest);
	program->package_fd = open(path, O_RDONLY | O_CLOEXEC);
	if (program->package_fd < 0 || fstat(program->package_fd, &status) != 0) {
		return errno == ENOENT
			       ? request_fail(request, BLX_ENOENT, "the host lacks the program")
			       : program_fail(program, "open", path);
	}
	rv = request_result(request, "size", json_integer(status.st_size));
	rv = rv != 0 ? rv : request_answer(request, 0);
	while (rv == 0 && (count = pread(program->package_fd, bytes, sizeof bytes, offset)) > 0) {
		rv = write_all(request->out, bytes, (size_t)count) ? 0 : BLX_ECANCELED;
		offset += count;
	}
	return rv;
}

/* ---- remove ------------------------------------------------------------------------ */

/* The clock may have been set back. */
static bool is_recent_upload(const char *dir)
{
	char path[PROGRAM_PATH_SIZE + sizeof PROGRAM_UPLOADED];
	struct stat status;

	(void)snprintf(path, sizeof path, "%s/" PROGRAM_UPLOADED, dir);
	return stat(path, &status) == 0 && llabs(time(NULL) - status.st_mtime) < UPLOAD_SPARED_S;
}

/* The unit of a delivered program is transient, and its file names the directory until systemd
 * unloads it. So this also finds a unit that no record knows. */
static int check_units(const struct program *program)
{
	const struct dirent *entry;
	char path[PATH_MAX];
	int rv = 0;
	DIR *dir;

	(void)snprintf(path, sizeof path, "%s/run/systemd/transient", program->root);
	dir = opendir(path);
	if (dir == NULL) {
		return errno == ENOENT ? 0
				       : request_fail(program->request, BLX_EIO, "read %.100s: %s",
						 path, strerror(errno));
	}
	while (rv == 0 && (entry = readdir(dir)) != NULL) {
		BLX__CLEANUP_FREE char *text = file_read(path, entry->d_name);

		if (text != NULL && strstr(text, program->digest) != NULL) {
			rv = request_fail(program->request, BLX_EINUSE, "%.150s uses the program",
				entry->d_name);
		}
	}
	(void)closedir(dir);
	return rv;
}

static int remove_program(struct program *program)
{
	int rv = program_lock(program);

	if (rv == 0 && (is_recent_upload(program->digest) || is_recent_upload(program->part))) {
		rv = request_fail(program->request, BLX_EINUSE,
			"the program was uploaded less than an hour ago");
	}
	rv = rv != 0 ? rv : check_units(program);
	rv = rv != 0 ? rv : program_remove_tree(program, program->part);
	if (rv != 0) {
		return rv;
	}
	if (rename(program->digest, program->part) != 0) {
		return errno == ENOENT ? 0 : program_fail(program, "rename", program->digest);
	}
	rv = program_sync_dir(program, "."); /* or a crash could bring half of it back */
	return rv != 0 ? rv : program_remove_tree(program, program->part);
}

/* ---- the table --------------------------------------------------------------------- */

static const struct verb {
	const char *name;
	int (*serve)(struct program *program);
} verbs[] = {
	{"send", send_program},
	{"receive", program_receive},
	{"download", program_download},
	{"remove", remove_program},
};

static int serve_verb(struct request *request, const char *name, const char *root)
{
	struct program program;

	if (strcmp(name, "list") == 0) {
		return list_programs(request);
	}
	for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
		if (strcmp(name, verbs[i].name) == 0) {
			int rv = program_init(&program, request, root);

			rv = rv != 0 ? rv : verbs[i].serve(&program);
			program_finish(&program);
			return rv;
		}
	}
	return request_fail(
		request, BLX_ENOSYS, "this helper does not know the verb \"%.40s\"", name);
}

int programs_serve(struct request *request, const char *root)
{
	const char *verb = request_text(request, "verb");
	char absolute[PATH_MAX];
	char store[PATH_MAX];

	(void)umask(022);
	if (realpath(root, absolute) == NULL) {
		return request_fail(request, BLX_EIO, "find %.100s: %s", root, strerror(errno));
	}
	root = strcmp(absolute, "/") == 0 ? "" : absolute;
	(void)snprintf(store, sizeof store, "%s" BLX__PROGRAMS_DIR, root);
	if (chdir(store) != 0) {
		return request_fail(request, BLX_EIO, "open %.100s: %s", store, strerror(errno));
	}
	return serve_verb(request, verb != NULL ? verb : "", root);
}
