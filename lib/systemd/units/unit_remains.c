/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_remains.h"

#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "store/record/table/names.h"
#include "systemd/units/guard/cgroup.h"
#include "systemd/units/unit_note.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A large process takes a moment to die, and a disk to be unmounted. */
#define PATIENCE_MS 3000

#define NAMED_MAX   3
#define READ_MAX    256

/* Fields of /proc/PID/stat as proc(5) counts them, and PF_EXITING among the flags. */
#define STATE_FIELD   3
#define FLAGS_FIELD   9
#define PENDING_FIELD 31
#define FLAG_EXITING  4U

static unsigned long long field_of(const char *state, int field)
{
	for (int i = STATE_FIELD; i < field && state != NULL; i++) {
		state = strchr(state + 1, ' ');
	}
	return state != NULL ? strtoull(state, NULL, 10) : 0;
}

bool blx__survivor_describe(const char *stat, char *ret_text, size_t size)
{
	const char *begin = strchr(stat, '(');
	const char *end = strrchr(stat, ')');
	char name[16] = "";

	if (begin == NULL || end == NULL || end < begin || strlen(end) < strlen(") D ") ||
		((field_of(end + 2, FLAGS_FIELD) & FLAG_EXITING) == 0 &&
			(field_of(end + 2, PENDING_FIELD) & 1U << (SIGKILL - 1)) == 0)) {
		return false;
	}
	for (size_t i = 0; i < sizeof name - 1 && ++begin < end; i++) { /* the process chooses it */
		name[i] = (char)(*begin >= ' ' && *begin <= '~' ? *begin : '?');
	}
	(void)snprintf(ret_text, size, "%ld (%s, state %c)", strtol(stat, NULL, 10), name, end[2]);
	return true;
}

struct survivors {
	size_t seen;
	size_t count;
	char names[NAMED_MAX * 44];
};

static void survivors_visit(void *data, pid_t pid)
{
	struct survivors *survivors = data;
	size_t len = strlen(survivors->names);
	char stat[1024];
	char text[42];

	if (survivors->seen++ >= READ_MAX) {
		return;
	}
	(void)snprintf(text, sizeof text, "/proc/%ld/stat", (long)pid);
	blx__kernel_file_read(text, stat, sizeof stat);
	if (blx__survivor_describe(stat, text, sizeof text) && survivors->count++ < NAMED_MAX) {
		(void)snprintf(survivors->names + len, sizeof survivors->names - len, "%s%s",
			len > 0 ? ", " : "", text);
	}
}

/* Tries the places of systemd's hierarchy: cgroup v2, hybrid and v1. */
static void survivors_find(const char *cgroup, struct survivors *survivors)
{
	static const char *const layouts[] = {"", "/unified", "/systemd"};
	char path[PATH_MAX];
	int fd = -1;

	for (size_t i = 0; fd < 0 && i < sizeof layouts / sizeof layouts[0]; i++) {
		(void)snprintf(path, sizeof path, "/sys/fs/cgroup%s%s", layouts[i], cgroup);
		fd = blx__fd_open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0);
	}
	if (fd >= 0) {
		blx__cgroup_each_process(fd, survivors_visit, survivors);
		(void)close(fd);
	}
}

bool blx__unit_remains_follow(struct blx__unit_remains *remains,
	const struct blx__unit_manager *manager, const char *unit,
	const struct blx__unit_read *read)
{
	int active = read->status.active;
	bool is_ending = active == BLX_UNIT_DEACTIVATING;
	bool is_down = active == BLX_UNIT_INACTIVE || active == BLX_UNIT_HAS_FAILED;
	uint64_t now_ms = blx__mono_ms(manager->owner->env);
	struct survivors survivors = {.count = 0};
	char cause[BLX__NOTE_CAUSE_SIZE] = "";

	if ((is_ending || is_down) && read->facts.has_cgroup) {
		survivors_find(read->facts.cgroup, &survivors);
	}
	if (is_down) {
		blx__unit_note_cause(manager, unit, cause);
	}
	remains->text[0] = '\0';
	if (survivors.count == 0 && cause[0] == '\0') {
		remains->since_ms = 0;
		return is_ending || (is_down && blx__unit_has_note(manager, unit));
	}
	remains->since_ms = remains->since_ms != 0 ? remains->since_ms : now_ms;
	if (now_ms - remains->since_ms < PATIENCE_MS) {
		return true;
	}
	if (survivors.count > 0) {
		(void)snprintf(remains->text, sizeof remains->text,
			"SIGKILL has not ended %zu of the processes of %.56s: %s", survivors.count,
			unit, survivors.names);
	} else {
		(void)snprintf(remains->text, sizeof remains->text,
			"%.60s is down, but the host may still write: %s", unit, cause);
	}
	blx__text_cut_whole(remains->text);
	return true;
}
