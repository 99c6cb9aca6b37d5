/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/guard/watchdog.h"

#include "core/base/time.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/major.h>
#include <linux/watchdog.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* The default stop timeout of a service. */
#define TIMEOUT_DEFAULT_S 5
#define TIMEOUT_MAX_S     3600

/* /dev/watchdog, which is another name of /dev/watchdog0. */
#define FIRST_WATCHDOG makedev(MISC_MAJOR, 130)

static int read_timeout(int *ret_seconds, blx_error *error)
{
	const char *text = getenv("BLIXARD_WATCHDOG_SEC");
	char *end = NULL;
	long seconds = text != NULL ? strtol(text, &end, 10) : TIMEOUT_DEFAULT_S;

	if (seconds < 1 || seconds > TIMEOUT_MAX_S || (end != NULL && *end != '\0')) {
		return blx__error_set(error, BLX_EINVAL,
			"guard: BLIXARD_WATCHDOG_SEC=%.40s: must be a number of seconds from 1 to "
			"%d",
			text, TIMEOUT_MAX_S);
	}
	*ret_seconds = (int)seconds;
	return 0;
}

/* The IPMI driver is not part of the kernel's watchdog core, so only its parameters describe it. */
#define IPMI_PARAMETERS "/sys/module/ipmi_watchdog/parameters/"

#define ATTRIBUTE_SIZE  16

/* Returns whether an attribute in sysfs begins with that value. */
static bool attribute_is(const char *path, const char *value)
{
	char text[ATTRIBUTE_SIZE];

	blx__kernel_file_read(path, text, sizeof text);
	return strncmp(text, value, strlen(value)) == 0;
}

/* Returns false if the kernel does not tell. The IPMI driver can only be /dev/watchdog. If another
 * driver has that device, this one cannot register, and refusing is the safe error. */
static bool has_no_way_out(dev_t device)
{
	char path[64];

	if (device == FIRST_WATCHDOG) {
		return attribute_is("/sys/class/watchdog/watchdog0/nowayout", "1") ||
		       attribute_is(IPMI_PARAMETERS "nowayout", "Y");
	}
	(void)snprintf(
		path, sizeof path, "/sys/dev/char/%u:%u/nowayout", major(device), minor(device));
	return attribute_is(path, "1");
}

static int refuse(const char *path, const char *why, blx_error *error)
{
	return blx__error_set(error, BLX_EINVAL, "guard: use the watchdog %.200s: %s", path, why);
}

/* Opening a watchdog starts it, so this comes first. */
static int check_device(const char *path, blx_error *error)
{
	struct stat status;

	if (stat(path, &status) != 0) {
		return blx__error_set(error, blx__code_of_errno(errno),
			"guard: use the watchdog %.200s: %s; load its driver, or unset "
			"BLIXARD_WATCHDOG",
			path, strerror(errno));
	}
	if (!S_ISCHR(status.st_mode)) {
		return refuse(path, "not a device; correct BLIXARD_WATCHDOG", error);
	}
	if (has_no_way_out(status.st_rdev)) {
		return refuse(path,
			"it cannot be stopped, so each end of the guard would reset the host; load "
			"its driver with nowayout=0",
			error);
	}
	return 0;
}

static int configure(struct blx__watchdog *watchdog, const char *path, int wanted, blx_error *error)
{
	struct watchdog_info info;
	int seconds = wanted;
	bool is_ipmi;

	if (ioctl(watchdog->fd, WDIOC_GETSUPPORT, &info) != 0) {
		blx__watchdog_close(watchdog); /* nothing is written to an unknown device */
		return refuse(path, "not a watchdog; correct BLIXARD_WATCHDOG", error);
	}
	/* Linux's drivers/char/ipmi/ipmi_watchdog.c has the magic close, but may not report it. */
	is_ipmi = strncmp((const char *)info.identity, "IPMI", sizeof info.identity) == 0;
	if (is_ipmi && attribute_is(IPMI_PARAMETERS "action", "none")) {
		return refuse(path,
			"it would not reset the host; load ipmi_watchdog with action=reset", error);
	}
	if (!is_ipmi && (info.options & WDIOF_MAGICCLOSE) == 0) {
		return refuse(path, "it would stop when the guard dies; use another device", error);
	}
	/* The driver returns the timeout that it has chosen. */
	if (ioctl(watchdog->fd, WDIOC_SETTIMEOUT, &seconds) != 0 || seconds < 1 ||
		seconds > wanted) {
		return blx__error_set(error, BLX_EINVAL,
			"guard: use the watchdog %.200s: it does not support a timeout of %d s; "
			"change BLIXARD_WATCHDOG_SEC",
			path, wanted);
	}
	/* The IPMI driver starts its timer at the first heartbeat, and not when it is opened. */
	if (is_ipmi && ioctl(watchdog->fd, WDIOC_KEEPALIVE, 0) != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"guard: start the watchdog %.200s: %s; see the kernel's log", path,
			strerror(errno));
	}
	watchdog->timeout_ns = (uint64_t)seconds * BLX__NS_PER_S;
	return 0;
}

int blx__watchdog_open(struct blx__watchdog *watchdog, blx_error *error)
{
	const char *path = getenv("BLIXARD_WATCHDOG");
	int seconds = 0;
	int rv;

	*watchdog = (struct blx__watchdog){.fd = -1};
	if (path == NULL || path[0] == '\0') {
		return 0;
	}
	rv = read_timeout(&seconds, error);
	rv = rv != 0 ? rv : check_device(path, error);
	if (rv != 0) {
		return rv;
	}
	watchdog->fd = blx__fd_open(path, O_WRONLY | O_NOCTTY | O_CLOEXEC, 0);
	if (watchdog->fd < 0) {
		return blx__error_set(error, blx__code_of_errno(errno),
			"guard: open the watchdog %.200s: %s%s", path, strerror(errno),
			errno == EBUSY
				? "; stop its other user, such as RuntimeWatchdogSec= of systemd"
				: "");
	}
	rv = configure(watchdog, path, seconds, error);
	if (rv != 0) {
		blx__watchdog_disarm(watchdog);
		blx__watchdog_close(watchdog);
	}
	return rv;
}

void blx__watchdog_feed(const struct blx__watchdog *watchdog)
{
	if (watchdog->fd >= 0) {
		(void)ioctl(watchdog->fd, WDIOC_KEEPALIVE, 0);
	}
}

void blx__watchdog_disarm(const struct blx__watchdog *watchdog)
{
	while (watchdog->fd >= 0 && write(watchdog->fd, "V", 1) < 0 && errno == EINTR) {
	}
}

void blx__watchdog_close(struct blx__watchdog *watchdog)
{
	if (watchdog->fd >= 0) {
		(void)close(watchdog->fd);
	}
	*watchdog = (struct blx__watchdog){.fd = -1};
}
