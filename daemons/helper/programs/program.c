/* SPDX-License-Identifier: Apache-2.0 */
#include "program.h"

#include "core/base/clock.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/hex.h"
#include "systemd/units/allow_list.h"
#include "systemd/units/unit_list.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define TELL_MS      500
#define LOCK_POLL_MS 20

int program_init(struct program *program, struct request *request, const char *root)
{
	*program = (struct program){.request = request,
		.root = root,
		.digest = request_text(request, "sha256"),
		.lock_fd = -1,
		.part_fd = -1,
		.package_fd = -1,
		.told_ms = blx__read_clock_ms(CLOCK_MONOTONIC)};
	if (program->digest == NULL || !blx__digest_is_valid(program->digest)) {
		return request_fail(request, BLX_EINVAL,
			"read request: \"sha256\" must be 64 hex digits in lower case");
	}
	(void)snprintf(program->part, sizeof program->part, "%s" PROGRAM_PART, program->digest);
	return 0;
}

void program_finish(struct program *program)
{
	const int fds[] = {program->package_fd, program->part_fd, program->lock_fd};

	for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++) {
		if (fds[i] >= 0) {
			(void)close(fds[i]);
		}
	}
}

int program_fail(const struct program *program, const char *verb, const char *path)
{
	int code = blx__code_of_errno(errno);

	/* The other codes have meanings in the protocol. */
	return request_fail(program->request, code == BLX_ENOSPC ? code : BLX_EIO,
		"%s %.100s in " BLX__PROGRAMS_DIR ": %s", verb, path, strerror(errno));
}

int program_tell(struct program *program)
{
	int64_t now_ms = blx__read_clock_ms(CLOCK_MONOTONIC);

	if (now_ms - program->told_ms < TELL_MS) {
		return 0;
	}
	program->told_ms = now_ms;
	return request_progress(
		program->request, json_pack("{s:I, s:I}", "done", (json_int_t)program->done, "size",
					  (json_int_t)program->size));
}

int program_lock(struct program *program)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_len = 1};
	uint8_t bytes[sizeof(uint64_t)] = {0};
	int rv = 0;

	(void)blx__hex_decode(program->digest, bytes, sizeof bytes);
	lock.l_start = (off_t)(blx__load_u64(bytes) >> 2);
	program->lock_fd = open(".lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (program->lock_fd < 0) {
		return program_fail(program, "create", ".lock");
	}
	while (rv == 0 && fcntl(program->lock_fd, F_SETLK, &lock) != 0) {
		if (errno != EAGAIN && errno != EACCES) {
			return program_fail(program, "lock", ".lock");
		}
		rv = request_wait(program->request, LOCK_POLL_MS);
		rv = rv != 0 ? rv : program_tell(program);
	}
	return rv;
}

bool program_is_whole(const char *digest, uint64_t *ret_size)
{
	char files[PROGRAM_PATH_SIZE];
	char package[PROGRAM_PATH_SIZE];
	struct stat status;

	(void)snprintf(files, sizeof files, "%.64s/" PROGRAM_FILES, digest);
	(void)snprintf(package, sizeof package, "%.64s/" PROGRAM_PACKAGE, digest);
	if (stat(files, &status) != 0 || stat(package, &status) != 0) {
		return false;
	}
	*ret_size = (uint64_t)status.st_size;
	return true;
}

int program_read_list(const struct program *program, struct blx__allow_list **ret_list)
{
	struct blx__allow_list *list;
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/etc/blixard.units", program->root);
	list = blx__allow_list_create(path, program->root[0] == '\0' ? BLX__KEPT_LIST : NULL);
	if (list == NULL) {
		return BLX_ENOMEM;
	}
	if (blx__allow_list_update(list, NULL) != 0 || !blx__allow_list_has_programs(list)) {
		blx__allow_list_destroy(list);
		return request_fail(program->request, BLX_EPERM,
			"/etc/blixard.units allows no delivered programs; add a line \"program\", "
			"for example by \"blixard node allow\"");
	}
	*ret_list = list;
	return 0;
}
