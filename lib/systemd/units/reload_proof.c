/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/reload_proof.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* ---- /proc ---------------------------------------------------------------------- */

#define STAT_STATE         3 /* numbers of fields, as in proc(5) */
#define STAT_START         22

#define SIGNAL_BIT(signal) (UINT64_C(1) << ((signal)-1))

struct stat_line {
	char name[16]; /* empty: there is no such process */
	char state;
	uint64_t start;
};

static struct stat_line stat_read(uint32_t pid)
{
	struct stat_line line = {.start = 0};
	char text[1024];
	char path[32];
	const char *name;
	const char *at;

	(void)snprintf(path, sizeof path, "/proc/%u/stat", (unsigned)pid);
	blx__kernel_file_read(path, text, sizeof text);
	name = strchr(text, '(');
	at = strrchr(text, ')');
	if (name == NULL || at == NULL || at < name || at[1] != ' ') {
		return line;
	}
	(void)snprintf(line.name, sizeof line.name, "%.*s", (int)(at - name - 1), name + 1);
	line.state = at[2];
	for (int field = STAT_STATE; at != NULL && field <= STAT_START; field++) {
		at = strchr(at + 1, ' ');
	}
	line.start = at != NULL ? strtoull(at, NULL, 10) : 0;
	return line;
}

/* The kernel lists the children in the order of their creation. Returns 0 if there is none. */
static uint32_t last_child(uint32_t pid)
{
	char text[4096];
	uint32_t number = 0;
	uint32_t last = 0;
	ssize_t len;
	int fd;

	(void)snprintf(
		text, sizeof text, "/proc/%u/task/%u/children", (unsigned)pid, (unsigned)pid);
	fd = blx__fd_open(text, O_RDONLY | O_CLOEXEC, 0);
	if (fd < 0) {
		return 0;
	}
	while ((len = read(fd, text, sizeof text)) > 0) {
		for (ssize_t i = 0; i < len; i++) {
			number = text[i] != ' ' ? 10 * number + (uint32_t)(text[i] - '0') : 0;
			last = number != 0 ? number : last;
		}
	}
	(void)close(fd);
	return last;
}

static uint64_t mask_of(const char *status, const char *field)
{
	const char *line = strstr(status, field);

	return line != NULL ? strtoull(line + strlen(field), NULL, 16) : 0;
}

/* The order matters. A signal wakes the process, so one that is asleep has begun to load. If it
 * then has SIGHUP unblocked, it is done, and the workers that are listed afterwards are final. */
void blx__reload_process_read(uint32_t pid, struct blx__reload_process *ret_process)
{
	struct stat_line master = stat_read(pid);
	struct stat_line worker;
	char status[4096];
	char path[32];

	(void)snprintf(path, sizeof path, "/proc/%u/status", (unsigned)pid);
	blx__kernel_file_read(path, status, sizeof status);
	worker = stat_read(last_child(pid));
	*ret_process = (struct blx__reload_process){.is_asleep = master.state == 'S',
		.is_loading = (mask_of(status, "\nSigBlk:") & SIGNAL_BIT(SIGHUP)) != 0 ||
			      (mask_of(status, "\nShdPnd:") &
				      (SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGUSR2))) != 0,
		.newest_start = strcmp(worker.name, master.name) == 0 ? worker.start : 0};
	memcpy(ret_process->name, master.name, sizeof master.name);
}

/* ---- the proof ------------------------------------------------------------------ */

void blx__reload_proof_init(struct blx__reload_proof *proof, const blx_unit_status *status,
	const struct blx__unit_facts *facts, const char *signal, bool follows_failure)
{
	bool is_notify_reload = strcmp(facts->type, "notify-reload") == 0;

	*proof = (struct blx__reload_proof){.main_pid = status->main_pid,
		.restarts = status->restarts,
		.notifies = is_notify_reload || strcmp(facts->type, "notify") == 0,
		.job_waits = is_notify_reload && signal[0] == '\0',
		.known_errno = follows_failure ? 0 : facts->status_errno};
}

/* Without workers it has no master process, or the kernel does not list children. */
bool blx__reload_proof_begin(struct blx__reload_proof *proof,
	const struct blx__reload_process *process, const char *signal, bool is_young)
{
	const struct blx__reload_daemon *daemon =
		blx__reload_daemon_find(process->name, strlen(process->name), signal);

	if (daemon == NULL || process->newest_start == 0) {
		return daemon == NULL || !is_young;
	}
	proof->daemon = daemon;
	proof->newest_start = process->newest_start;
	return !process->is_loading;
}

bool blx__reload_proof_is_possible(const struct blx__reload_proof *proof)
{
	return proof->daemon != NULL || proof->notifies;
}

/* The list of children can skip one while another exits, so a rejection takes two polls. A master
 * that fails need not send READY=1. */
static int judge_workers(struct blx__reload_proof *proof, const struct blx__reload_process *process,
	bool is_reloading, blx_error *error)
{
	bool is_done = process->is_asleep && !process->is_loading;
	bool has_workers = process->newest_start > proof->newest_start;
	bool is_confirmed = proof->was_without_workers;

	proof->was_without_workers = is_done && !has_workers;
	if (proof->was_without_workers && is_confirmed) {
		return blx__error_set(error, BLX_EFAILED, "%s has rejected the files; see %s",
			proof->daemon->name, proof->daemon->log);
	}
	return is_done && has_workers && !is_reloading ? 0 : BLX__RELOAD_PENDING;
}

static int judge_notices(const struct blx__reload_proof *proof, const blx_unit_status *status,
	int errnum, uint64_t elapsed_ms, blx_error *error)
{
	bool is_done =
		proof->job_waits || proof->was_reloading || elapsed_ms >= BLX__RELOAD_NOTICE_MS;

	if (status->active == BLX_UNIT_RELOADING || !is_done) {
		return BLX__RELOAD_PENDING;
	}
	return errnum == 0 || errnum == proof->known_errno
		       ? 0
		       : blx__error_set(error, BLX_EFAILED,
				 "it has rejected the files with ERRNO=%d: %.100s", errnum,
				 status->text[0] != '\0' ? status->text : strerror(errnum));
}

int blx__reload_proof_poll(struct blx__reload_proof *proof,
	const struct blx__reload_process *process, const blx_unit_status *status,
	const struct blx__unit_facts *facts, uint64_t elapsed_ms, blx_error *error)
{
	bool is_reloading = status->active == BLX_UNIT_RELOADING;
	bool is_up = is_reloading || status->active == BLX_UNIT_ACTIVE;

	PRE(blx__reload_proof_is_possible(proof));

	if (status->restarts > proof->restarts ||
		(!is_up && strcmp(status->result, "success") != 0)) {
		return blx__error_set(
			error, BLX_EFAILED, "it has crashed at the reload; see its log");
	}
	if (!is_up) {
		return blx__error_set(error, BLX_ECANCELED, "it has stopped during the reload");
	}
	proof->was_reloading |= is_reloading;
	if (proof->daemon != NULL && status->main_pid == proof->main_pid) {
		return judge_workers(proof, process, is_reloading, error);
	}
	return judge_notices(proof, status, facts->status_errno, elapsed_ms, error);
}
