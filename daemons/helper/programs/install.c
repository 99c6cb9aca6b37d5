/* SPDX-License-Identifier: Apache-2.0 */
/* Brings a program into the store: gets its package, verifies it, unpacks it and renames it. */
#include "child.h"

#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/os/tls/sha256.h"
#include "core/base/package.h"
#include "systemd/units/allow_list.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* A member that asks one source after the other is silent for some seconds each. */
#define SILENCE_MAX_MS 120000

/* After a failure: the sender must be able to read the answer before its writes fail. */
#define LINGER_MS 2000

/* ---- before the transfer ----------------------------------------------------------- */

static int check_list(const struct program *program)
{
	struct blx__allow_list *list = NULL;
	int rv = program_read_list(program, &list);

	blx__allow_list_destroy(list);
	return rv;
}

static int note_upload(const struct program *program, const char *dir)
{
	char path[PROGRAM_PATH_SIZE + sizeof PROGRAM_UPLOADED];
	int rv;
	int fd;

	if (!json_is_true(json_object_get(program->request->body, "upload"))) {
		return 0;
	}
	(void)snprintf(path, sizeof path, "%s/" PROGRAM_UPLOADED, dir);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	rv = fd >= 0 && futimens(fd, NULL) == 0 ? 0 : program_fail(program, "create", path);
	if (fd >= 0) {
		(void)close(fd);
	}
	return rv;
}

/* The sync is for a process that has died behind its rename(). */
static int confirm(struct program *program)
{
	int rv = program_add_forms(program);

	rv = rv != 0 ? rv : note_upload(program, program->digest);
	rv = rv != 0 ? rv : program_sync_dir(program, ".");
	return rv != 0 ? rv
		       : request_fail(program->request, BLX_EEXIST, "the host has the program");
}

/* Keeps the bytes of an earlier attempt, and those of a program that has lost its files. */
static int open_part(struct program *program)
{
	char files[PROGRAM_PATH_SIZE + sizeof PROGRAM_FILES];
	struct stat status;
	int rv = 0;

	if (access(program->digest, F_OK) == 0) {
		rv = program_remove_tree(program, program->part);
		if (rv == 0 && rename(program->digest, program->part) != 0) {
			rv = program_fail(program, "rename", program->digest);
		}
	}
	(void)snprintf(files, sizeof files, "%s/" PROGRAM_FILES, program->part);
	rv = rv != 0 ? rv : program_remove_tree(program, files);
	if (rv != 0) {
		return rv;
	}
	if (mkdir(program->part, 0700) != 0 &&
		(errno != EEXIST || chmod(program->part, 0700) != 0)) {
		return program_fail(program, "create", program->part);
	}
	program->part_fd = open(program->part, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	(void)unlinkat(program->part_fd, PROGRAM_UNPACKED, 0);
	(void)fchmodat(program->part_fd, PROGRAM_PACKAGE, 0600, 0);
	program->package_fd = openat(
		program->part_fd, PROGRAM_PACKAGE, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	if (program->package_fd < 0 || fstat(program->package_fd, &status) != 0) {
		return program_fail(program, "create", PROGRAM_PACKAGE);
	}
	program->done = (uint64_t)status.st_size;
	return note_upload(program, program->part);
}

/* BLX_EEXIST: the program is there. */
static int begin(struct program *program)
{
	int rv = program_lock(program);

	if (rv == 0 && program_is_whole(program->digest, &program->size)) {
		return confirm(program);
	}
	rv = rv != 0 ? rv : check_list(program);
	return rv != 0 ? rv : open_part(program);
}

/* ---- after the transfer ------------------------------------------------------------ */

/* The usual causes of a download with other bytes. */
static const char *hint_of_package(const struct program *program)
{
	char head[BLX__PACKAGE_HEAD_SIZE];
	ssize_t len = pread(program->package_fd, head, sizeof head, 0);

	switch (blx__package_kind_of(head, len > 0 ? (size_t)len : 0)) {
	case BLX__PACKAGE_PAGE:
		return ", a web page such as that of a login";
	case BLX__PACKAGE_LFS:
		return ", a pointer of Git LFS";
	case BLX__PACKAGE_COMPRESSED:
		return ", a compressed file";
	default:
		return "";
	}
}

/* Hashes the file, and not the stream, because several sources may have written it. */
static int hash_package(struct program *program, char ret_digest[BLX__DIGEST_SIZE])
{
	char bytes[PROGRAM_CHUNK];
	struct blx__sha256 hash;
	ssize_t count = 1;
	int rv = 0;

	blx__sha256_init(&hash);
	for (off_t at = 0; rv == 0 && count > 0; at += count) {
		count = pread(program->package_fd, bytes, sizeof bytes, at);
		blx__sha256_add(&hash, bytes, count > 0 ? (size_t)count : 0);
		rv = count < 0 ? program_fail(program, "read", PROGRAM_PACKAGE)
			       : program_tell(program);
	}
	return blx__sha256_finish(&hash, ret_digest) != 0 ? BLX_ENOMEM : rv;
}

static int verify(struct program *program)
{
	char found[BLX__DIGEST_SIZE];
	int rv = hash_package(program, found);

	if (rv == 0 && strcmp(found, program->digest) != 0) {
		rv = request_fail(program->request, BLX_ECORRUPT,
			"wrong SHA-256: expected %s, got %s%s", program->digest, found,
			hint_of_package(program));
	}
	return rv;
}

static int publish(struct program *program)
{
	int rv = verify(program);

	rv = rv != 0 ? rv : program_create_forms(program);
	rv = rv != 0 ? rv : note_upload(program, program->part);
	if (rv == 0 && fchmod(program->part_fd, 0755) != 0) {
		rv = program_fail(program, "change", program->part);
	}
	rv = rv != 0 ? rv : program_sync_part(program);
	if (rv == 0 && rename(program->part, program->digest) != 0) {
		rv = program_fail(program, "rename", program->part);
	}
	return rv != 0 ? rv : program_sync_dir(program, ".");
}

/* rv: of the transfer. After a cut, the bytes stay for the next source. */
static int end(struct program *program, int rv)
{
	rv = rv != 0 ? rv : publish(program);
	if (rv == 0 || rv == BLX_EEXIST) {
		return request_result(program->request, "size",
			       json_integer((json_int_t)program->size)) == 0
			       ? rv
			       : BLX_ENOMEM;
	}
	if (program->part_fd >= 0 &&
		(program->done == 0 || (rv != BLX_ECANCELED && rv != BLX_EFAILED))) {
		blx_error why = program->request->error;

		(void)program_remove_tree(program, program->part);
		program->request->error = why;
	}
	return rv;
}

static int set_size(struct program *program, uint64_t size)
{
	int rv = blx__package_check_size(size, &program->request->error);

	if (rv == 0 && size < program->done) {
		rv = request_fail(program->request, BLX_ECORRUPT,
			"an earlier transfer has brought more bytes than the package has");
	}
	program->size = rv == 0 ? size : 0;
	return rv != 0 ? rv : program_check_space(program, size - program->done);
}

static int append(struct program *program, const void *bytes, size_t len)
{
	int rv = blx__package_check_size(program->done + len, &program->request->error);

	rv = rv != 0 ? rv
		     : program_write(program, program->package_fd, PROGRAM_PACKAGE, bytes, len);
	program->done += rv == 0 ? len : 0;
	return rv;
}

/* ---- from the member --------------------------------------------------------------- */

static int read_all(const struct program *program, void *ret_bytes, size_t len)
{
	struct pollfd in = {.fd = program->request->in, .events = POLLIN};

	for (size_t done = 0; done < len;) {
		ssize_t count = in.fd >= 0 && poll(&in, 1, SILENCE_MAX_MS) == 1
					? read(in.fd, (char *)ret_bytes + done, len - done)
					: 0;

		if (count <= 0) {
			return request_fail(program->request, BLX_ECANCELED,
				"the transfer was cut after %llu of %llu bytes",
				(unsigned long long)program->done,
				(unsigned long long)program->size);
		}
		done += (size_t)count;
	}
	return 0;
}

static int receive_package(struct program *program)
{
	struct request *request = program->request;
	uint8_t bytes[PROGRAM_CHUNK];
	int rv = request_result(request, "size", json_integer((json_int_t)program->done));

	rv = rv != 0 ? rv : request_answer(request, 0);
	request->is_answered = false;
	rv = rv != 0 ? rv : read_all(program, bytes, sizeof(uint64_t));
	rv = rv != 0 ? rv : set_size(program, blx__load_u64(bytes));
	while (rv == 0 && program->done < program->size) {
		uint64_t left = program->size - program->done;
		size_t len = left < sizeof bytes ? (size_t)left : sizeof bytes;

		rv = read_all(program, bytes, len);
		rv = rv != 0 ? rv : append(program, bytes, len);
	}
	return rv;
}

int program_receive(struct program *program)
{
	int rv = begin(program);
	bool is_cut_short = rv == 0;

	rv = rv != 0 ? rv : receive_package(program);
	is_cut_short = is_cut_short && rv != 0;
	rv = end(program, rv);
	if (is_cut_short && request_answer(program->request, rv) == 0) {
		(void)request_wait(program->request, LINGER_MS);
	}
	return rv;
}

/* ---- from a URL -------------------------------------------------------------------- */

/* The bytes of another source stay until the server has sent its first ones. */
static int take_download(
	struct program *program, struct child *child, struct record *record, bool *ret_is_encoded)
{
	int rv = child_receive(child, record);

	if (rv == 0 && ftruncate(program->package_fd, 0) != 0) {
		rv = program_fail(program, "truncate", PROGRAM_PACKAGE);
	}
	if (rv == 0) {
		*ret_is_encoded = record->head.mode != 0;
		program->done = 0;
		rv = set_size(program, record->head.size);
	}
	while (rv == 0 && record->head.type != RECORD_END) {
		rv = append(program, record->body, record->head.len);
		rv = rv != 0 ? rv : child_receive(child, record);
	}
	program->size = program->done;
	return rv;
}

static int download_package(
	struct program *program, const struct download *download, bool *ret_is_encoded)
{
	BLX__CLEANUP_FREE struct record *record = blx__calloc(1, sizeof *record);
	struct child child = {.program = program, .failure_code = BLX_EFAILED};
	int null_fd;
	int rv;

	if (record == NULL) {
		return BLX_ENOMEM;
	}
	null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	if (null_fd < 0) {
		return request_fail(
			program->request, BLX_EIO, "open /dev/null: %s", strerror(errno));
	}
	rv = child_start(&child, child_download, download, null_fd);
	(void)close(null_fd);
	rv = rv != 0 ? rv : take_download(program, &child, record, ret_is_encoded);
	child_finish(&child);
	return rv;
}

/* Servers send "Content-Encoding: gzip" both for a file that they have compressed unasked, and for
 * an archive that is compressed itself. Only the checksum tells which of these was meant. */
static int download_either_form(struct program *program, struct download *download)
{
	char found[BLX__DIGEST_SIZE];
	bool is_encoded = false;
	int rv = download_package(program, download, &is_encoded);

	if (rv != 0 || !is_encoded) {
		return rv;
	}
	rv = hash_package(program, found);
	if (rv != 0 || strcmp(found, program->digest) == 0) {
		return rv;
	}
	download->decodes = true;
	return download_package(program, download, &is_encoded);
}

int program_download(struct program *program)
{
	struct download download = {.url = NULL};
	int rv = request_text(program->request, "url") != NULL
			 ? begin(program)
			 : request_fail(program->request, BLX_EINVAL,
				   "read request: \"url\" must be a string");

	rv = rv != 0 ? rv : download_init(&download, program);
	rv = rv != 0 ? rv : download_either_form(program, &download);
	download_finish(&download);
	return end(program, rv);
}
