/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/files_dir.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "core/os/tls/seal.h"
#include "store/kv/slots.h"
#include "store/record/input/delivery_parts.h"
#include "store/record/input/file_options.h"
#include "systemd/units/input_secret.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef RENAME_EXCHANGE
#define RENAME_EXCHANGE 2
#endif

#define FILES_DIR  "files"
#define DRAFTS_DIR ".drafts" /* no unit or manager has such a name */

/* No file of a unit has such a name. */
#define SUM_FILE   ".sum"
#define TRIAL_FILE ".trial"

/* Of all files. A template may name a secret many times. */
#define BYTES_MAX (2 * BLX__DELIVERY_SOURCES_BYTES_MAX)

void blx__files_dir_init(
	struct blx__files_dir *dir, const char *run_dir, const char *manager, const char *unit)
{
	const char *slash = manager[0] != '\0' ? "/" : "";

	(void)snprintf(dir->path, sizeof dir->path, "%s/" FILES_DIR "/%s%s%s", run_dir, manager,
		slash, unit);
	(void)snprintf(dir->draft, sizeof dir->draft, "%s/" FILES_DIR "/" DRAFTS_DIR "/%s%s%s",
		run_dir, manager, slash, unit);
}

static void remove_dir(const char *path)
{
	DIR *dir = blx__fd_opendir(AT_FDCWD, path, O_NOFOLLOW);
	const struct dirent *at;

	if (dir == NULL) {
		return;
	}
	while ((at = readdir(dir)) != NULL) {
		(void)unlinkat(dirfd(dir), at->d_name, 0);
	}
	(void)closedir(dir);
	(void)rmdir(path);
}

static int fail_write(const char *path, int errnum, blx_error *error)
{
	return blx__error_set(
		error, blx__code_of_errno(errnum), "write %.120s: %s", path, strerror(errnum));
}

/* Secrets count as they are encrypted. */
static uint64_t sum_of(const struct blx__delivery *delivery)
{
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;
	uint64_t sum = 0;

	while (blx__delivery_next(&inputs, &input)) {
		const char *options = input.options != NULL ? input.options : "";
		uint64_t parts[] = {sum, blx__shard_hash(input.name, strlen(input.name)),
			blx__shard_hash(options, strlen(options)),
			blx__shard_hash(input.data, input.len)};

		sum = input.kind != BLX__INPUT_ENV ? blx__shard_hash(parts, sizeof parts) : sum;
	}
	return sum;
}

bool blx__files_dir_exists(const struct blx__files_dir *dir)
{
	return access(dir->path, F_OK) == 0;
}

bool blx__files_dir_has(const struct blx__files_dir *dir, const struct blx__delivery *delivery)
{
	int fd = blx__fd_open(dir->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC, 0);
	uint64_t sum = sum_of(delivery);
	bool has = fd >= 0 && blx__file_is_at(fd, SUM_FILE, (const char *)&sum, sizeof sum);

	if (fd >= 0) {
		(void)close(fd);
	}
	return has;
}

/* ---- the draft ------------------------------------------------------------------ */

/* Makes the directory above path with that mode, whatever the umask is. False: see errno. */
static bool make_parent(const char *path, mode_t mode)
{
	char parent[PATH_MAX];

	(void)snprintf(parent, sizeof parent, "%.*s", (int)(strrchr(path, '/') - path), path);
	return blx__dir_make(parent, NULL) == 0 && chmod(parent, mode) == 0;
}

/* Returns a descriptor of an empty draft; -1: see errno. */
static int draft_open(const struct blx__files_dir *dir)
{
	remove_dir(dir->draft);
	if (!make_parent(dir->path, 0755) || !make_parent(dir->draft, 0700) ||
		mkdir(dir->draft, 0700) != 0 || chmod(dir->draft, 0755) != 0) {
		return -1;
	}
	return blx__fd_open(dir->draft, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC, 0);
}

struct draft {
	const struct blx__files_dir *dir;
	const struct blx__delivery *delivery;
	int dir_fd;
	int fd;       /* of the file that is being written */
	size_t bytes; /* of all files */
	struct plain {
		const char *name;
		uint8_t *value; /* owned */
		size_t len;
	} secrets[BLX__SOURCES_MAX]; /* that were needed so far */
	size_t secrets_count;
	blx_error *error;
};

static int draft_create(struct draft *draft, const char *name)
{
	draft->fd = blx__fd_openat(
		draft->dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	return draft->fd >= 0 ? 0 : fail_write(draft->dir->path, errno, draft->error);
}

static int draft_add(struct draft *draft, const uint8_t *bytes, size_t len)
{
	draft->bytes += len;
	if (draft->bytes > BYTES_MAX) {
		return blx__error_set(draft->error, BLX_ETOOBIG,
			"its files have more than %zu bytes with their secrets", BYTES_MAX);
	}
	while (len > 0) {
		ssize_t written = write(draft->fd, bytes, len);

		if (written < 0 && errno != EINTR) {
			return fail_write(draft->dir->path, errno, draft->error);
		}
		bytes += written > 0 ? written : 0;
		len -= written > 0 ? (size_t)written : 0;
	}
	return 0;
}

static int draft_add_secret(struct draft *draft, const struct blx__input *secret)
{
	struct plain *end = draft->secrets + draft->secrets_count;
	struct plain *plain = draft->secrets;
	int rv = 0;

	while (plain < end && plain->name != secret->name) {
		plain++;
	}
	if (plain == end) {
		INVARIANT(draft->secrets_count < BLX__SOURCES_MAX);
		plain->name = secret->name;
		rv = blx__secret_dir_check(draft->dir_fd, draft->dir->path, draft->error);
		rv = rv != 0 ? rv
			     : blx__unit_input_decrypt(
				       secret, &plain->value, &plain->len, draft->error);
		draft->secrets_count += rv == 0;
	}
	return rv != 0 ? rv : draft_add(draft, plain->value, plain->len);
}

/* Inserts the secrets that input/render.h has left between NULs. */
static int draft_add_template(struct draft *draft, const struct blx__input *template)
{
	const uint8_t *end = template->data + template->len;
	const uint8_t *at = template->data;
	const uint8_t *mark;
	int rv = 0;

	while (rv == 0 && (mark = memchr(at, '\0', (size_t)(end - at))) != NULL) {
		const uint8_t *last = memchr(mark + 1, '\0', (size_t)(end - mark - 1));
		struct blx__input secret;

		if (last == NULL ||
			!blx__delivery_find(draft->delivery, (const char *)mark + 1, &secret) ||
			secret.kind != BLX__INPUT_SECRET) {
			return blx__error_set(draft->error, BLX_EPROTO,
				"the filled template %.64s is malformed", template->name);
		}
		rv = draft_add(draft, at, (size_t)(mark - at));
		rv = rv != 0 ? rv : draft_add_secret(draft, &secret);
		at = last + 1;
	}
	return rv != 0 ? rv : draft_add(draft, at, (size_t)(end - at));
}

/* The mode comes first, because this process may lack the right to change that of another's file.
 */
static int draft_write(
	struct draft *draft, const struct blx__input *input, struct blx__file_owner owner)
{
	struct blx__file_form form;
	int rv = draft_create(draft, input->name);

	if (rv != 0) {
		return rv;
	}
	if (blx__file_form_parse(input->options, &form) != NULL) {
		IMPOSSIBLE("the decoder has checked the options");
	}
	if (input->kind == BLX__INPUT_SECRET) {
		rv = draft_add_secret(draft, input);
	} else {
		rv = form.is_template ? draft_add_template(draft, input)
				      : draft_add(draft, input->data, input->len);
	}
	if (rv == 0 && (fchmod(draft->fd, blx__file_form_mode(&form)) != 0 ||
			       fchown(draft->fd, owner.uid, owner.gid) != 0)) {
		rv = blx__error_set(draft->error, blx__code_of_errno(errno),
			"give the file %.64s to its owner: %s", input->name, strerror(errno));
	}
	(void)close(draft->fd);
	return rv;
}

static int draft_write_sum(struct draft *draft)
{
	uint64_t sum = sum_of(draft->delivery);
	int rv = draft_create(draft, SUM_FILE);

	if (rv == 0) {
		rv = draft_add(draft, (const uint8_t *)&sum, sizeof sum);
		(void)close(draft->fd);
	}
	return rv;
}

int blx__files_dir_draft(const struct blx__files_dir *dir, const struct blx__delivery *delivery,
	const struct blx__file_owner *owners, blx_error *error)
{
	struct draft draft = {
		.dir = dir, .delivery = delivery, .dir_fd = draft_open(dir), .error = error};
	struct blx__reader inputs = delivery->inputs;
	struct blx__input input;
	int rv;

	if (draft.dir_fd < 0) {
		return fail_write(dir->path, errno, error);
	}
	rv = draft_write_sum(&draft);
	while (rv == 0 && blx__delivery_next(&inputs, &input)) {
		rv = input.options != NULL ? draft_write(&draft, &input, *owners++) : 0;
	}
	for (size_t i = 0; i < draft.secrets_count; i++) {
		blx__unsealed_free(draft.secrets[i].value, draft.secrets[i].len);
	}
	(void)close(draft.dir_fd);
	if (rv != 0) {
		remove_dir(dir->draft);
	}
	return rv;
}

/* ---- in place ------------------------------------------------------------------- */

/* musl has no renameat2(). */
static long exchange(const char *a, const char *b)
{
	return syscall(SYS_renameat2, AT_FDCWD, a, AT_FDCWD, b, RENAME_EXCHANGE);
}

int blx__files_dir_swap(const struct blx__files_dir *dir, blx_error *error)
{
	return exchange(dir->draft, dir->path) == 0 ||
			       (errno == ENOENT && rename(dir->draft, dir->path) == 0)
		       ? 0
		       : fail_write(dir->path, errno, error);
}

/* The mark moves with the files, so it is in place exactly while they are. */
int blx__files_dir_try(const struct blx__files_dir *dir, blx_error *error)
{
	char mark[sizeof dir->draft + sizeof "/" TRIAL_FILE];
	int fd;

	(void)snprintf(mark, sizeof mark, "%s/" TRIAL_FILE, dir->draft);
	fd = blx__fd_open(mark, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0) {
		return fail_write(dir->path, errno, error);
	}
	(void)close(fd);
	return blx__files_dir_swap(dir, error);
}

void blx__files_dir_settle(const struct blx__files_dir *dir)
{
	char mark[sizeof dir->path + sizeof "/" TRIAL_FILE];

	(void)snprintf(mark, sizeof mark, "%s/" TRIAL_FILE, dir->path);
	(void)unlink(mark);
	remove_dir(dir->draft);
}

/* The unit may have read some of the files on trial. Without the sum, the next update reloads. */
void blx__files_dir_restore(const struct blx__files_dir *dir)
{
	char path[sizeof dir->path + sizeof "/" TRIAL_FILE];

	(void)snprintf(path, sizeof path, "%s/" TRIAL_FILE, dir->path);
	if (access(path, F_OK) == 0) {
		(void)snprintf(path, sizeof path, "%s/" SUM_FILE, dir->draft);
		(void)unlink(path);
		(void)blx__files_dir_swap(dir, NULL);
	}
	remove_dir(dir->draft);
}

bool blx__files_dir_was_restored(const struct blx__files_dir *dir)
{
	char path[sizeof dir->path + sizeof "/" SUM_FILE];

	(void)snprintf(path, sizeof path, "%s/" SUM_FILE, dir->path);
	return access(path, F_OK) != 0;
}

void blx__files_dir_remove(const struct blx__files_dir *dir)
{
	remove_dir(dir->path);
	remove_dir(dir->draft);
}

char *blx__files_dir_expand(const struct blx__files_dir *dir, const char *text)
{
	static const char word[] = "${" BLX__FILES_VARIABLE "}";
	struct blx__buf result;
	const char *at;
	size_t len;

	blx__buf_init(&result);
	for (; (at = strstr(text, word)) != NULL; text = at + strlen(word)) {
		blx__buf_append(&result, text, (size_t)(at - text));
		blx__buf_append(&result, dir->path, strlen(dir->path));
	}
	blx__buf_append(&result, text, strlen(text) + 1);
	if (!blx__buf_ok(&result)) {
		blx__buf_finish(&result);
		return NULL;
	}
	return (char *)blx__buf_take(&result, &len);
}
