/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/allow_list.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "core/os/trust.h"
#include "systemd/units/allow_user.h"
#include "systemd/units/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* ---- one version ---------------------------------------------------------------- */

static void version_finish(struct blx__allow_version *version)
{
	blx__free(version->text);
	blx__allow_rules_finish(&version->rules);
	*version = (struct blx__allow_version){.text = NULL};
}

static void on_problem(void *data, size_t line, bool is_error, const char *message)
{
	if (!is_error) {
		blx__log(BLX__LOG_WARN, "units", "%s", message);
	}
}

/* Returns 0 or an errno. A file that grows meanwhile has another ctime, and is read again. */
static int version_read(struct blx__allow_version *version, int fd, size_t size)
{
	ssize_t len = 1;

	version->text = blx__malloc(size + 1);
	if (version->text == NULL) {
		return ENOMEM;
	}
	while (version->len < size && len != 0) {
		len = read(fd, version->text + version->len, size - version->len);
		if (len < 0 && errno != EINTR) {
			return errno;
		}
		version->len += len > 0 ? (size_t)len : 0;
	}
	version->text[version->len] = '\0';
	return 0;
}

/* Only a regular file is read, so a fifo cannot block the loop. Returns 0 or a code. */
static int version_open(
	struct blx__allow_version *version, const char *path, struct stat *ret_at, blx_error *error)
{
	int fd = blx__fd_open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY, 0);
	int errnum;

	if (fd < 0 || fstat(fd, ret_at) != 0) {
		errnum = errno;
	} else {
		errnum = S_ISREG(ret_at->st_mode) && ret_at->st_size < (off_t)BLX__ALLOW_LEN_MAX
				 ? version_read(version, fd, (size_t)ret_at->st_size)
				 : EFBIG;
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	if (errnum == 0) {
		return 0;
	}
	return blx__error_set(error, BLX_EIO,
		"%.200s: the list of allowed units cannot be read: %s", path,
		errnum == EFBIG ? "it must be a regular file of less than 1 MiB"
				: strerror(errnum));
}

/* BLX_EINVAL: the content is wrong. After any failure there is no version. */
static int version_load(
	struct blx__allow_version *version, const char *path, struct stat *ret_at, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__path_trust(path, &why);

	PRE(version->text == NULL);

	if (rv == BLX_ENOENT) {
		return blx__error_set(
			error, rv, "%.200s: the list of allowed units is missing", path);
	}
	if (rv != 0) {
		return blx__error_set(error, BLX_EPERM,
			"%.200s: the list of allowed units is not used: %s", path, why.message);
	}
	rv = version_open(version, path, ret_at, error);
	rv = rv != 0 ? rv
		     : blx__allow_rules_parse(version->text, version->len, path, on_problem, NULL,
			       &version->rules, error);
	if (rv != 0) {
		version_finish(version);
	}
	return rv;
}

/* ---- the state of the file ------------------------------------------------------ */

/* Returns whether the file has nothing but blanks and byte order marks, in UTF-8 or UTF-16. */
static bool is_blank(const struct blx__allow_version *file)
{
	static const char blanks[] = " \t\r\n\xef\xbb\xbf\xfe\xff"; /* and the NUL */

	for (size_t i = 0; i < file->len; i++) {
		if (memchr(blanks, file->text[i], sizeof blanks) == NULL) {
			return false;
		}
	}
	return true;
}

/* Returns whether the last line has no end, and is a part of a line of the kept list. Cut like
 * that, "command /opt/run user=app" would run as root. The search stops at the first NUL, so it
 * finds nothing in UTF-16. */
static bool is_cut(const struct blx__allow_version *file, const struct blx__allow_version *kept)
{
	const char *last = file->text + file->len;
	size_t len;

	while (last > file->text && last[-1] != '\n' && last[-1] != '\r') {
		last--;
	}
	len = strlen(last);
	for (const char *at = kept->text; len > 0 && *at != '\0'; at += strspn(at, "\r\n")) {
		size_t whole = strcspn(at, "\r\n");

		if (whole > len && memcmp(at, last, len) == 0) {
			return true;
		}
		at += whole;
	}
	return false;
}

/* A clock that has jumped only makes a file settle earlier. */
static bool is_settled(const struct stat *at)
{
	struct timespec now;

	return clock_gettime(CLOCK_REALTIME, &now) != 0 ||
	       llabs(((long long)now.tv_sec - at->st_ctim.tv_sec) * 1000 +
		       (now.tv_nsec - at->st_ctim.tv_nsec) / 1000000) >= BLX__ALLOW_SETTLE_MS;
}

/* A file that drops no rule harms nothing, even if more is still to be written. */
static enum blx__list_state list_judge_file(const struct blx__allow_list *list, blx_error *why)
{
	if (list->kept_path == NULL ||
		blx__allow_rules_extend(&list->file.rules, &list->kept.rules)) {
		return BLX__LIST_GOOD;
	}
	if (is_blank(&list->file)) {
		(void)blx__error_set(why, BLX_EINVAL,
			"%.200s is empty (to allow nothing, leave a comment in it)", list->path);
		return BLX__LIST_TRUNCATED;
	}
	if (is_cut(&list->file, &list->kept)) {
		(void)blx__error_set(why, BLX_EINVAL,
			"%.200s ends in the middle of a line (if it is complete, add a line end)",
			list->path);
		return BLX__LIST_TRUNCATED;
	}
	return is_settled(&list->at) ? BLX__LIST_GOOD : BLX__LIST_FRESH;
}

/* ---- the list in force ---------------------------------------------------------- */

static void list_keep_file(struct blx__allow_list *list)
{
	bool is_same = list->kept.text != NULL && list->kept.len == list->file.len &&
		       memcmp(list->kept.text, list->file.text, list->file.len) == 0;

	PRE(list->file.text != NULL);

	list->is_unsaved = list->is_unsaved || (!is_same && list->kept_path != NULL);
	version_finish(&list->kept);
	list->kept = list->file;
	list->file = (struct blx__allow_version){.text = NULL};
}

static void list_choose(struct blx__allow_list *list, const blx_error *why)
{
	enum blx__list_choice before = list->choice;
	bool is_question = why->code != 0 && why->message[strlen(why->message) - 1] == '?';

	list->choice =
		blx__list_choose(list->state, list->kept_path != NULL && list->kept.text != NULL);
	list->generation += list->state != BLX__LIST_BROKEN || list->choice != before;
	list->fault = (blx_error)BLX_ERROR_INIT;
	if (list->choice == BLX__LIST_FILE) {
		list_keep_file(list);
	} else if (list->choice != BLX__LIST_BOTH) {
		(void)blx__error_set(&list->fault, BLX_EPERM, "%.400s%s %s", why->message,
			is_question ? " Until then," : ";",
			list->choice == BLX__LIST_KEPT ? "the last good list stays in force"
						       : "nothing is allowed");
	}
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_ino == b->st_ino && a->st_dev == b->st_dev && a->st_size == b->st_size &&
	       a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

int blx__allow_list_update(struct blx__allow_list *list, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	struct stat now;

	if (!list->is_cached || stat(list->path, &now) != 0 || !is_same_file(&now, &list->at) ||
		(list->state == BLX__LIST_FRESH && is_settled(&list->at))) {
		int rv;

		version_finish(&list->file);
		rv = version_load(&list->file, list->path, &list->at, &why);
		list->generation += list->is_missing != (rv == BLX_ENOENT);
		list->is_missing = rv == BLX_ENOENT;
		list->is_cached = rv == 0 || rv == BLX_EINVAL;
		list->state = rv == 0 ? list_judge_file(list, &why) : BLX__LIST_BROKEN;
		list_choose(list, &why);
	}
	if (list->choice != BLX__LIST_NONE) {
		return 0;
	}
	blx__error_copy(error, &list->fault);
	return BLX_EPERM;
}

const struct blx__allow_rule *blx__allow_list_find(const struct blx__allow_list *list,
	enum blx__allow_kind kind, const char *name, const char *wanted_by)
{
	const struct blx__allow_rule *rule =
		list->choice == BLX__LIST_BOTH
			? blx__allow_rules_find(&list->file.rules, kind, name, wanted_by)
			: NULL;

	return rule != NULL || list->choice == BLX__LIST_NONE
		       ? rule
		       : blx__allow_rules_find(&list->kept.rules, kind, name, wanted_by);
}

int blx__allow_list_check_data(const struct blx__allow_list *list, const char *path,
	const char *drbd, const char *unit, blx_error *error)
{
	char line[BLX_ERROR_MESSAGE_SIZE];

	if ((list->choice == BLX__LIST_BOTH &&
		    blx__allow_rules_find_data(&list->file.rules, path, drbd, unit) != NULL) ||
		(list->choice != BLX__LIST_NONE &&
			blx__allow_rules_find_data(&list->kept.rules, path, drbd, unit) != NULL)) {
		return 0;
	}
	blx__allow_data_line(path, drbd, line, sizeof line);
	return blx__error_set(error, BLX_EPERM,
		"%.100s does not allow the data of %.100s; add the line \"%.200s\"", list->path,
		unit, line);
}

const struct blx__allow_rule *blx__allow_list_find_copy(
	const struct blx__allow_list *list, const char *path, const char *unit)
{
	const struct blx__allow_rule *rule =
		list->choice == BLX__LIST_BOTH
			? blx__allow_rules_find_copy(&list->file.rules, path, unit)
			: NULL;

	return rule != NULL || list->choice == BLX__LIST_NONE
		       ? rule
		       : blx__allow_rules_find_copy(&list->kept.rules, path, unit);
}

/* The line that it advises keeps the scope of the line that allows the data. */
int blx__allow_list_check_copy(
	const struct blx__allow_list *list, const char *path, const char *unit, blx_error *error)
{
	const struct blx__allow_rule *rule =
		blx__allow_list_find(list, BLX__ALLOW_DATA, path, unit);
	const char *scope = rule != NULL ? rule->scope : "";
	char line[BLX_ERROR_MESSAGE_SIZE];

	if (blx__allow_list_find_copy(list, path, unit) != NULL) {
		return 0;
	}
	blx__allow_data_line(path, NULL, line, sizeof line);
	return blx__error_set(error, BLX_EPERM,
		"%.100s allows no copy; add the line \"%.200s copy=yes%s%.100s\"", list->path, line,
		scope[0] != '\0' ? " unit=" : "", scope);
}

static bool rules_have_programs(const struct blx__allow_rules *rules)
{
	for (size_t i = 0; i < rules->count; i++) {
		if (rules->list[i].kind == BLX__ALLOW_PROGRAM ||
			rules->list[i].kind == BLX__ALLOW_TRUST) {
			return true;
		}
	}
	return false;
}

bool blx__allow_list_has_programs(const struct blx__allow_list *list)
{
	return (list->choice == BLX__LIST_BOTH && rules_have_programs(&list->file.rules)) ||
	       (list->choice != BLX__LIST_NONE && rules_have_programs(&list->kept.rules));
}

static void rules_format(const struct blx__allow_rules *rules, struct blx__buf *buf)
{
	for (size_t i = 0; i < rules->count; i++) {
		blx__allow_rule_format(&rules->list[i], buf);
		blx__buf_append(buf, "\n", 1);
	}
}

static void rules_note_hidden(const struct blx__allow_rules *rules, struct blx__buf *buf)
{
	char text[BLX_ERROR_MESSAGE_SIZE];

	for (size_t i = 0; i < rules->count; i++) {
		const struct blx__allow_rule *hider = blx__allow_rules_find_hider(rules, i);

		if (hider != NULL) {
			blx__allow_hidden_explain(&rules->list[i], hider, text, sizeof text);
			blx__buf_append(buf, BLX__LIST_HIDDEN, strlen(BLX__LIST_HIDDEN));
			blx__buf_append(buf, text, strlen(text));
			blx__buf_append(buf, "\n", 1);
			return;
		}
	}
}

char *blx__allow_list_format(const struct blx__allow_list *list)
{
	struct blx__buf buf;
	size_t len;
	char *text;

	blx__buf_init(&buf);
	if (list->choice == BLX__LIST_FILE) { /* otherwise the file has other line numbers */
		rules_note_hidden(&list->kept.rules, &buf);
	}
	if (list->choice == BLX__LIST_BOTH) {
		rules_format(&list->file.rules, &buf);
	}
	if (list->choice != BLX__LIST_NONE) {
		rules_format(&list->kept.rules, &buf);
	}
	blx__buf_append(&buf, "", 1);
	text = blx__buf_ok(&buf) ? (char *)blx__buf_take(&buf, &len) : NULL;
	blx__buf_finish(&buf);
	return text;
}

struct blx__allow_list *blx__allow_list_create(const char *path, const char *kept_path)
{
	struct blx__allow_list *list = blx__calloc(1, sizeof *list);
	blx_error why = BLX_ERROR_INIT;
	struct stat at;

	if (list == NULL || (list->path = blx__strdup(path)) == NULL ||
		(kept_path != NULL && (list->kept_path = blx__strdup(kept_path)) == NULL)) {
		blx__allow_list_destroy(list);
		return NULL;
	}
	if (kept_path != NULL && version_load(&list->kept, kept_path, &at, &why) != 0 &&
		why.code != BLX_ENOENT) {
		blx__log(BLX__LOG_WARN, "units", "read the last good list: %s", why.message);
	}
	return list;
}

void blx__allow_list_destroy(struct blx__allow_list *list)
{
	if (list != NULL) {
		version_finish(&list->file);
		version_finish(&list->kept);
		blx__free(list->path);
		blx__free(list->kept_path);
		blx__free(list);
	}
}

/* ---- the copy ------------------------------------------------------------------- */

/* Returns 0 or a negative errno. The new file is synced before it gets its name, so that a crash
 * leaves either copy. */
static int copy_write(int dir_fd, const char *name, const char *text, size_t len, mode_t mode)
{
	char next[NAME_MAX + 8];
	int fd;
	int rv;

	(void)snprintf(next, sizeof next, "%s.next", name);
	rv = blx__file_put_at(dir_fd, next, text, len);
	fd = rv == 0 ? blx__fd_openat(dir_fd, next, O_RDONLY | O_NOFOLLOW | O_CLOEXEC, 0) : -1;
	if (rv == 0 && (fd < 0 || fchmod(fd, (mode & 0044) | 0600) != 0 || fsync(fd) != 0 ||
			       renameat(dir_fd, next, dir_fd, name) != 0 || fsync(dir_fd) != 0)) {
		rv = -errno;
		(void)unlinkat(dir_fd, next, 0);
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return rv;
}

int blx__allow_copy_save(
	const char *kept_path, const char *text, size_t len, mode_t mode, blx_error *error)
{
	const char *name = strrchr(kept_path, '/');
	char dir[PATH_MAX];
	int dir_fd;
	int rv;

	PRE(name != NULL);

	(void)snprintf(dir, sizeof dir, "%.*s", (int)(name - kept_path) + 1, kept_path);
	rv = blx__path_trust(dir, error);
	if (rv != 0) {
		return rv;
	}
	dir_fd = blx__fd_open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0);
	rv = dir_fd >= 0 ? copy_write(dir_fd, name + 1, text, len, mode) : -errno;
	if (dir_fd >= 0) {
		(void)close(dir_fd);
	}
	if (rv == 0) {
		return 0;
	}
	(void)unlink(kept_path);
	return blx__error_set(
		error, blx__code_of_errno(-rv), "write %.200s: %s", kept_path, strerror(-rv));
}
