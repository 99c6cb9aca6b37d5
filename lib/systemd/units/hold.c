/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file has these lines. Readers of release 0.1 skip the second one, and writers of that
 * release omit it. The same holds for the last line up to release 0.3.
 *
 *	until NS				by CLOCK_MONOTONIC
 *	clock ASKED TRUSTED SEEN DOUBTS SINCE	struct head
 *	EPOCH MANAGER UNIT			for each unit
 *	holder ID TAKEN				struct holder
 */
#include "systemd/units/hold.h"

#include "core/base/buf.h"
#include "core/base/clock.h"
#include "core/base/mem.h"
#include "core/base/suspension_rule.h"
#include "core/base/time.h"
#include "core/os/fd.h"
#include "core/os/suspension.h"
#include "core/os/text_file.h"
#include "store/record/table/names.h"
#include "systemd/units/stay.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HOLD "hold"

/* Large enough for a file of BLX__AGENT_UNITS_MAX lines. */
#define FILE_MAX (8 * 1024 * 1024)

/* Large enough for the first two lines, or for the last one. */
#define HEAD_SIZE 192

/* Three polls of a guard. */
#define NOTICE_NS ((uint64_t)(300 * BLX__NS_PER_MS))

struct head {
	uint64_t asked_ns; /* the end of the lease as the member counts, by CLOCK_MONOTONIC */
	struct blx__offsets offsets;
	int64_t since_ns; /* as in struct blx__hold_term */
};

struct holder {
	uint64_t id;       /* as in struct blx__hold */
	uint64_t taken_ns; /* when it ended the hold of another one, by CLOCK_BOOTTIME; 0: never */
};

/* ---- clocks --------------------------------------------------------------------- */

uint64_t blx__hold_now_ns(void)
{
	return (uint64_t)blx__read_clock_ns(CLOCK_MONOTONIC);
}

uint64_t blx__hold_boot_ns(void)
{
	return (uint64_t)blx__read_clock_ns(CLOCK_BOOTTIME);
}

/* Adds without wrapping. 0 means that nothing is held, and stays 0. */
static uint64_t shift(uint64_t time_ns, int64_t by_ns)
{
	uint64_t sum = time_ns + (uint64_t)by_ns;

	if (time_ns == 0) {
		return 0;
	}
	if (by_ns < 0) {
		return sum < time_ns && sum != 0 ? sum : 1;
	}
	return sum >= time_ns ? sum : UINT64_MAX;
}

static uint64_t head_boot_until(const struct head *head)
{
	return shift(head->asked_ns, head->offsets.trusted_ns);
}

static uint64_t head_mono_until(const struct head *head)
{
	int64_t offset = blx__boot_offset_ns();

	return blx__offsets_differ(head->offsets.trusted_ns, offset)
		       ? shift(head_boot_until(head), -offset)
		       : head->asked_ns;
}

/* ---- reading -------------------------------------------------------------------- */

static bool path_of(const char *run_dir, char *ret_path, size_t size)
{
	return (size_t)snprintf(ret_path, size, "%s/" HOLD, run_dir) < size;
}

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/* Both parse a number that ends with the character last, and move *at behind that. */
static bool parse_unsigned(const char **at, char last, uint64_t *ret_number)
{
	const char *begin = *at;
	char *end;

	errno = 0;
	*ret_number = strtoull(begin, &end, 10);
	*at = end + 1;
	return is_digit(begin[0]) && errno == 0 && *end == last;
}

static bool parse_signed(const char **at, char last, int64_t *ret_number)
{
	bool is_negative = **at == '-';
	uint64_t number;

	*at += is_negative;
	if (!parse_unsigned(at, last, &number) || number > INT64_MAX) {
		return false;
	}
	*ret_number = is_negative ? -(int64_t)number : (int64_t)number;
	return true;
}

/* *ret_rest is the line of the first unit. */
static bool head_parse(const char *text, struct head *head, const char **ret_rest)
{
	const char *at;

	*head = (struct head){0};
	if (strncmp(text, "until ", 6) != 0) {
		return false;
	}
	at = text + 6;
	if (!parse_unsigned(&at, '\n', &head->asked_ns)) {
		return false;
	}
	if (strncmp(at, "clock ", 6) != 0) {
		head->offsets.trusted_ns = head->offsets.seen_ns = blx__boot_offset_ns();
		*ret_rest = at;
		return true;
	}
	*ret_rest = at + 6;
	return parse_unsigned(ret_rest, ' ', &head->asked_ns) &&
	       parse_signed(ret_rest, ' ', &head->offsets.trusted_ns) &&
	       parse_signed(ret_rest, ' ', &head->offsets.seen_ns) &&
	       parse_signed(ret_rest, ' ', &head->offsets.doubts) &&
	       parse_signed(ret_rest, '\n', &head->since_ns);
}

/* Returns 0 or a negative errno. A file without the line has the holder 0. */
static int holder_read(int fd, struct holder *holder)
{
	static const char word[] = "\nholder ";
	char text[HEAD_SIZE];
	struct stat status;
	const char *at;
	ssize_t len;

	if (fstat(fd, &status) != 0) {
		return -errno;
	}
	len = pread(fd, text, HEAD_SIZE - 1,
		status.st_size >= HEAD_SIZE ? status.st_size - (HEAD_SIZE - 1) : 0);
	if (len < 0) {
		return -errno;
	}
	text[len] = '\0';
	at = strstr(text, word);
	at = at != NULL ? at + strlen(word) : "";
	if (!parse_unsigned(&at, ' ', &holder->id) ||
		!parse_unsigned(&at, '\n', &holder->taken_ns)) {
		*holder = (struct holder){0};
	}
	return 0;
}

/* Returns 0 or a negative errno. holder may be NULL. Allocates nothing. */
static int head_read(const char *run_dir, struct head *head, struct holder *holder)
{
	char text[HEAD_SIZE];
	char path[4096];
	const char *rest;
	ssize_t len;
	int fd;
	int rv;

	if (!path_of(run_dir, path, sizeof path)) {
		return -ENAMETOOLONG;
	}
	fd = blx__fd_open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC, 0);
	if (fd < 0) {
		return -errno;
	}
	len = pread(fd, text, sizeof text - 1, 0);
	rv = len < 0 ? -errno : holder != NULL ? holder_read(fd, holder) : 0;
	(void)close(fd);
	if (len < 0 || rv != 0) {
		return rv != 0 ? rv : -EIO;
	}
	text[len] = '\0';
	return head_parse(text, head, &rest) ? 0 : -EINVAL;
}

uint64_t blx__hold_until(const char *run_dir)
{
	struct head head;

	return head_read(run_dir, &head, NULL) == 0 ? head_mono_until(&head) : 0;
}

bool blx__hold_follow(const char *run_dir, struct blx__hold_term *term)
{
	uint64_t now = blx__hold_boot_ns();
	struct head head = {0};
	int rv = head_read(run_dir, &head, NULL);

	if (rv == -ENOMEM || rv == -ENFILE || rv == -EMFILE) {
		return term->until_ns > now;
	}
	if (rv != 0 || head.asked_ns == 0 ||
		(term->since_ns != 0 && head.since_ns != 0 && head.since_ns != term->since_ns)) {
		term->until_ns = term->until_ns != 0 && term->until_ns < now ? term->until_ns : now;
		return false;
	}
	term->until_ns = head_boot_until(&head);
	term->since_ns = head.since_ns;
	return term->until_ns > now;
}

static bool line_is(
	const char *line, size_t len, const char *manager, const char *unit, uint64_t *ret_epoch)
{
	char rest[BLX_UNIT_NAME_SIZE + BLX__MANAGER_SIZE + 8];
	char *end;

	errno = 0;
	*ret_epoch = strtoull(line, &end, 10);
	(void)snprintf(rest, sizeof rest, " %s %s", manager[0] != '\0' ? manager : "-", unit);
	return errno == 0 && end > line && (size_t)(end - line) + strlen(rest) == len &&
	       memcmp(end, rest, strlen(rest)) == 0;
}

bool blx__hold_has(const char *run_dir, const char *manager, const char *unit, uint64_t *ret_epoch)
{
	BLX__CLEANUP_FREE char *text = NULL;
	struct head head;
	const char *line;
	char path[4096];

	if (!path_of(run_dir, path, sizeof path)) {
		return false;
	}
	text = blx__file_read(path, O_NOFOLLOW, FILE_MAX);
	if (text == NULL || !head_parse(text, &head, &line)) {
		return false;
	}
	for (; *line != '\0'; line += strcspn(line, "\n") + 1) {
		size_t len = strcspn(line, "\n");

		if (line[len] != '\n') {
			return false;
		}
		if (line_is(line, len, manager, unit, ret_epoch)) {
			return head_boot_until(&head) > blx__hold_boot_ns() ||
			       (*ret_epoch != 0 &&
				       blx__stay_get(run_dir, manager, unit) == *ret_epoch);
		}
	}
	return false;
}

int blx__hold_each(const char *run_dir, blx__hold_unit_cb *cb, blx_error *error)
{
	BLX__CLEANUP_FREE char *text = NULL;
	struct head head;
	const char *first;
	char path[4096];
	char *rest;
	int rv = 0;

	text = path_of(run_dir, path, sizeof path) ? blx__file_read(path, O_NOFOLLOW, FILE_MAX)
						   : NULL;
	if (text == NULL || !head_parse(text, &head, &first)) {
		return 0;
	}
	rest = text + (first - text);
	while (rv == 0 && strsep(&rest, " ") != NULL) { /* skips the epoch */
		const char *manager = strsep(&rest, " ");
		const char *unit = strsep(&rest, "\n");

		if (rest == NULL || !blx__unit_name_ok(unit)) {
			break;
		}
		rv = cb(run_dir, blx__manager_name_ok(manager) ? manager : "", unit, error);
	}
	return rv;
}

/* ---- writing -------------------------------------------------------------------- */

/* Makes the head of the previous file that of the next one. */
static void head_advance(struct head *head, uint64_t asked_ns)
{
	uint64_t now = blx__hold_boot_ns();
	int64_t offset = blx__boot_offset_ns();

	if (head_boot_until(head) <= now || head->since_ns == 0) {
		head->since_ns = (int64_t)now;
	}
	blx__offsets_note(&head->offsets, offset,
		asked_ns != head->asked_ns && asked_ns > blx__hold_now_ns());
	head->asked_ns = asked_ns;
}

/* A new term ends the guard, and no later hold cancels its countdown. */
static void holder_advance(struct holder *holder, struct head *head, const struct blx__hold *hold)
{
	if (blx__hold_displaces(hold, holder->id)) {
		holder->taken_ns = blx__hold_boot_ns();
		head->since_ns = (int64_t)holder->taken_ns;
	}
	holder->id = hold->holder;
}

/* A guard of release 0.1 knows no terms, so it must find the first line expired. */
static uint64_t first_line_until(const struct head *head, const struct holder *holder)
{
	return holder->taken_ns != 0 && blx__hold_boot_ns() < holder->taken_ns + NOTICE_NS
		       ? blx__hold_now_ns()
		       : head_mono_until(head);
}

static int write_file(const char *path, const struct head *head, const struct holder *holder,
	const struct blx__hold *hold, blx_error *error)
{
	char line[BLX_UNIT_NAME_SIZE + 64];
	struct blx__buf text;
	size_t i;
	int rv;

	blx__buf_init(&text);
	(void)snprintf(line, sizeof line,
		"until %" PRIu64 "\nclock %" PRIu64 " %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64
		"\n",
		first_line_until(head, holder), head->asked_ns, head->offsets.trusted_ns,
		head->offsets.seen_ns, head->offsets.doubts, head->since_ns);
	blx__buf_append(&text, line, strlen(line));
	for (i = 0; i < hold->count; i++) {
		const struct blx__hold_unit *unit = &hold->units[i];

		(void)snprintf(line, sizeof line, "%" PRIu64 " %s %s\n", unit->epoch,
			unit->manager[0] != '\0' ? unit->manager : "-", unit->unit);
		blx__buf_append(&text, line, strlen(line));
	}
	if (holder->id != 0) {
		(void)snprintf(line, sizeof line, "holder %" PRIu64 " %" PRIu64 "\n", holder->id,
			holder->taken_ns);
		blx__buf_append(&text, line, strlen(line));
	}
	rv = blx__buf_ok(&text)
		     ? blx__file_replace(path, (const char *)text.data, text.len, error)
		     : blx__error_set(error, BLX_ENOMEM, "write %s: out of memory", path);
	blx__buf_finish(&text);
	return rv;
}

int blx__hold_write(const char *run_dir, const struct blx__hold *hold, blx_error *error)
{
	struct holder holder = {0};
	struct head head = {0};
	char path[4096];
	int rv;

	if (!path_of(run_dir, path, sizeof path)) {
		return blx__error_set(error, BLX_EINVAL, "%.200s: too long", run_dir);
	}
	rv = head_read(run_dir, &head, &holder);
	if (rv == -ENOMEM || rv == -ENFILE || rv == -EMFILE) {
		return blx__error_set(
			error, blx__code_of_errno(-rv), "read %s: %s", path, strerror(-rv));
	}
	if (rv != 0) {
		head = (struct head){0};
		head.offsets.trusted_ns = head.offsets.seen_ns = blx__boot_offset_ns();
	}
	head_advance(&head, hold->until_ns);
	holder_advance(&holder, &head, hold);
	rv = write_file(path, &head, &holder, hold, error);
	if (rv == 0 && head.offsets.doubts > 0 && head.asked_ns > blx__hold_now_ns() &&
		head_boot_until(&head) <= blx__hold_boot_ns()) {
		return blx__error_set(error, BLX_EBUSY,
			"hold: the host was suspended, and its lease may have expired meanwhile; "
			"wait for the next renewals");
	}
	return rv;
}

int blx__hold_prepare(const char *run_dir, blx_error *error)
{
	struct blx__hold none = {.until_ns = 0};
	struct head head;

	return head_read(run_dir, &head, NULL) == -ENOENT ? blx__hold_write(run_dir, &none, error)
							  : 0;
}
