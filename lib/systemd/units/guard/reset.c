/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/reset.h"

#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "systemd/units/unit_impl.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/capability.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/reboot.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* PROC_PID_INIT_INO of Linux. */
#define INITIAL_PID_NAMESPACE 0xEFFFFFFCU

enum blx__reset_means blx__reset_choose(const struct blx__reset_facts *facts)
{
	if (!facts->is_guard) {
		return BLX__RESET_NONE;
	}
	if (facts->setting == NULL || facts->setting[0] == '\0') {
		return facts->is_machine ? BLX__RESET_KERNEL : BLX__RESET_NONE;
	}
	return strcmp(facts->setting, "namespace") == 0 && facts->is_container && facts->may_boot
		       ? BLX__RESET_NAMESPACE
		       : BLX__RESET_NONE;
}

/* ---- the facts ------------------------------------------------------------------ */

/* The system's manager publishes the id of each running unit, and gives it to its processes. */
static bool is_system_guard(void)
{
	const char *own = getenv("INVOCATION_ID");
	char id[40] = "";
	char init[16];

	blx__kernel_file_read("/proc/1/comm", init, sizeof init);
	return geteuid() == 0 && own != NULL && strcmp(init, "systemd\n") == 0 &&
	       readlink("/run/systemd/units/invocation:" BLX__GUARD_UNIT, id, sizeof id - 1) > 0 &&
	       strcmp(id, own) == 0;
}

static enum blx__reset_means means_find(void)
{
	struct stat namespace;
	bool is_known = stat("/proc/self/ns/pid", &namespace) == 0;
	struct blx__reset_facts facts = {.is_guard = is_system_guard(),
		.is_machine = is_known && namespace.st_ino == INITIAL_PID_NAMESPACE,
		.is_container = is_known && namespace.st_ino != INITIAL_PID_NAMESPACE,
		.may_boot = prctl(PR_CAPBSET_READ, CAP_SYS_BOOT) == 1,
		.setting = getenv("BLIXARD_RESET")};

	return blx__reset_choose(&facts);
}

/* ---- the means ------------------------------------------------------------------ */

static void reset_kernel(const struct blx__reset *reset)
{
	(void)!write(reset->trigger_fd, "b", 1);
}

/* Outside the initial PID namespace this kills process 1, and with it all others. */
static void reset_namespace(const struct blx__reset *reset)
{
	(void)reboot(RB_AUTOBOOT);
}

/* The journal syncs its file at once for a critical message. */
static void log_critical(const struct blx__reset *reset, const char *text)
{
	char line[512];
	int len = snprintf(line, sizeof line, "<2>blixard-killer: %.480s\n", text);

	if (reset->kmsg_fd >= 0) {
		(void)!write(reset->kmsg_fd, line, (size_t)len);
	}
	(void)send(STDERR_FILENO, line, (size_t)len, MSG_DONTWAIT | MSG_NOSIGNAL);
}

void blx__reset_open(struct blx__reset *reset)
{
	const int flags = O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
	enum blx__reset_means means = means_find();

	*reset = (struct blx__reset){.log = log_critical, .trigger_fd = -1, .kmsg_fd = -1};
	if (means == BLX__RESET_KERNEL) {
		reset->kmsg_fd = blx__fd_open("/dev/kmsg", flags, 0);
		reset->trigger_fd = blx__fd_open("/proc/sysrq-trigger", flags, 0);
		reset->now = reset->trigger_fd >= 0 ? reset_kernel : NULL;
	} else if (means == BLX__RESET_NAMESPACE) {
		reset->now = reset_namespace;
	}
}

/* ---- the state ------------------------------------------------------------------ */

/* The target of the symbolic link RUN_DIR/reset. */
static const char *const states[] = {[BLX__RESET_UNKNOWN] = "unknown",
	[BLX__RESET_ARMED] = "armed",
	[BLX__RESET_UNABLE] = "unable",
	[BLX__RESET_ENDED] = "ended"};

void blx__reset_state_set(const char *run_dir, enum blx__reset_state state)
{
	char path[PATH_MAX];
	char tmp[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/reset", run_dir);
	(void)snprintf(tmp, sizeof tmp, "%s/.reset", run_dir);
	(void)unlink(tmp);
	if (symlink(states[state], tmp) != 0 || rename(tmp, path) != 0) {
		(void)unlink(path); /* it must not stay armed */
	}
}

enum blx__reset_state blx__reset_state_get(const char *run_dir)
{
	char path[PATH_MAX];
	char target[16] = "";

	(void)snprintf(path, sizeof path, "%s/reset", run_dir);
	(void)!readlink(path, target, sizeof target - 1);
	for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
		if (strcmp(target, states[i]) == 0) {
			return (enum blx__reset_state)i;
		}
	}
	return BLX__RESET_UNKNOWN;
}
