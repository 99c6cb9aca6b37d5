/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_check.h"

#include "core/base/crc32c.h"
#include "core/os/text_file.h"
#include "store/record/table/names.h"
#include "systemd/units/unit_ends.h"
#include "systemd/units/unit_watched.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <syslog.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

#define TAIL_BYTES 2048
#define TAIL_LINES 10

/* A program never waits for a reader. Its older output is freed this often. */
#define TRIM_MS 100

/* The same failure is logged again after this time, so that it hides no lines of the service. */
#define REPEAT_MS 60000

/* ---- the output ----------------------------------------------------------------- */

static off_t tail_offset(int fd)
{
	struct stat status;

	return fstat(fd, &status) == 0 && status.st_size > TAIL_BYTES ? status.st_size - TAIL_BYTES
								      : 0;
}

static void on_trim(struct blx__timer *timer)
{
	struct blx__check_run *run = timer->data;
	off_t offset = tail_offset(run->output_fd);

	if (offset > 0) {
		(void)fallocate(
			run->output_fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, offset);
	}
	(void)blx__timer_start_ms(run->manager->owner->env, timer, TRIM_MS);
}

/* The bus ends the connection of a process whose descriptor SELinux does not let it pass on. */
static bool can_pass_descriptors(const struct blx__unit_manager *manager)
{
	char mode[4];

	blx__kernel_file_read("/sys/fs/selinux/enforce", mode, sizeof mode);
	return mode[0] != '1' &&
	       sd_bus_can_send(blx__bus_get(manager->bus), SD_BUS_TYPE_UNIX_FD) > 0;
}

void blx__check_run_begin(struct blx__check_run *run, struct blx__unit_manager *manager)
{
	blx__check_run_drop(run);
	run->manager = manager;
	run->output_fd = can_pass_descriptors(manager) ? memfd_create("check", MFD_CLOEXEC) : -1;
	run->has_output = run->output_fd >= 0;
	if (run->has_output) {
		blx__timer_init(&run->trim, on_trim, run);
		(void)blx__timer_start_ms(manager->owner->env, &run->trim, TRIM_MS);
	}
}

void blx__check_run_drop(struct blx__check_run *run)
{
	if (run->has_output) {
		blx__timer_stop(run->manager->owner->env, &run->trim);
		(void)close(run->output_fd);
		run->has_output = false;
	}
}

/* Returns the last lines without the final newline, as a part of the buffer. */
static const char *tail_read(const struct blx__check_run *run, char buffer[TAIL_BYTES + 1])
{
	ssize_t len = run->has_output ? pread(run->output_fd, buffer, TAIL_BYTES,
						tail_offset(run->output_fd))
				      : 0;
	size_t end = 0;
	size_t begin;

	for (ssize_t i = 0; i < len; i++) {
		buffer[end] = buffer[i];
		end += buffer[i] != '\0';
	}
	while (end > 0 && buffer[end - 1] == '\n') {
		end--;
	}
	buffer[end] = '\0';
	begin = end;
	for (int lines = 1; begin > 0; begin--) {
		if (buffer[begin - 1] == '\n' && lines++ == TAIL_LINES) {
			break;
		}
	}
	return buffer + begin;
}

/* ---- a failure ------------------------------------------------------------------ */

/* A watch of the unit remembers what was logged last. */
static bool is_news(const struct blx__unit_manager *manager, const char *unit, const char *message)
{
	uint32_t period = (uint32_t)(blx__mono_ms(manager->owner->env) / REPEAT_MS);
	uint32_t sum = blx__crc32c(period, message, strlen(message));
	struct blx__list *at;

	blx__list_foreach (at, &manager->watches) {
		struct blx__watched *watched = blx__container_of(at, struct blx__watched, link);

		if (strcmp(watched->watch->unit, unit) == 0) {
			bool differs = watched->check_sum != sum;

			watched->check_sum = sum;
			return differs;
		}
	}
	return true;
}

/* journalctl shows an entry with OBJECT_SYSTEMD_UNIT= among those of that unit. */
void blx__unit_log(const struct blx__unit_manager *manager, const char *unit, const char *tag,
	const char *message)
{
	const char *name = manager->name[0] != '\0' ? manager->name : manager->owner->manager;
	bool is_system = name == NULL || strcmp(name, "system") == 0;
	long uid = is_system ? 0 : blx__manager_uid(name);

	(void)sd_journal_send("MESSAGE=%s", message, "PRIORITY=%d", LOG_WARNING,
		"SYSLOG_IDENTIFIER=%s", tag,
		is_system ? "OBJECT_SYSTEMD_UNIT=%s" : "OBJECT_SYSTEMD_USER_UNIT=%s", unit,
		"OBJECT_UID=%ld", uid >= 0 ? uid : (long)geteuid(), NULL);
}

/* systemd has unloaded the unit of the run, but has signalled its end before that of its job. */
static void describe_end(const struct blx__check_run *run, char ret_cause[BLX__CHECK_CAUSE_SIZE])
{
	struct blx__unit_facts facts = {.type = ""};
	char ended[96];

	blx__unit_ends_recall(run->manager->ends, run->unit, &facts);
	blx__unit_exit_text(&facts.main, ended, sizeof ended);
	if (strcmp(facts.result, "timeout") == 0) {
		(void)snprintf(ret_cause, BLX__CHECK_CAUSE_SIZE, "it has not succeeded in time");
	} else if (ended[0] == '\0') {
		(void)snprintf(ret_cause, BLX__CHECK_CAUSE_SIZE, "%s",
			facts.result[0] != '\0' ? facts.result : "its exit status is not known");
	} else {
		(void)snprintf(ret_cause, BLX__CHECK_CAUSE_SIZE, "%s%s", ended,
			run->has_temporary_user ? ", as a temporary user" : "");
	}
}

void blx__check_run_explain(const struct blx__check_run *run, const struct blx__unit_call *call,
	char ret_cause[BLX__CHECK_CAUSE_SIZE])
{
	char buffer[TAIL_BYTES + 1];
	char message[TAIL_BYTES + 2 * BLX__CHECK_CAUSE_SIZE + 32];
	const char *tail = tail_read(run, buffer);

	describe_end(run, ret_cause);
	(void)snprintf(message, sizeof message, "%.120s has failed: %s%s%s", call->setup->argv[0],
		ret_cause, tail[0] != '\0' ? "\n" : "", tail);
	if (is_news(run->manager, call->unit, message)) {
		blx__unit_log(run->manager, call->unit, BLX__CHECK_TAG, message);
	}
}
