/* SPDX-License-Identifier: Apache-2.0 */
/* The watchdog against a fake of Linux's drivers. The source is included with its system calls
 * replaced, so no device can be opened. */
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "support/test.h"

#include <errno.h>
#include <linux/major.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define FAKE_FD 1000

static struct {
	struct watchdog_info info;
	const char *nowayout; /* parameters of ipmi_watchdog; NULL: it is not loaded */
	const char *action;
	bool is_silent; /* the BMC does not answer a heartbeat */
	bool was_opened;
	bool runs;
	bool expects_close;
} fake = {.info = {.identity = "IPMI"}, .nowayout = "N\n", .action = "reset\n"};

static int fake_stat(struct stat *status)
{
	*status = (struct stat){.st_mode = S_IFCHR, .st_rdev = makedev(MISC_MAJOR, 130)};
	return 0;
}

static void fake_read(const char *path, char *ret_text, size_t size)
{
	const char *text = NULL;

	if (strcmp(path, "/sys/module/ipmi_watchdog/parameters/nowayout") == 0) {
		text = fake.nowayout;
	} else if (strcmp(path, "/sys/module/ipmi_watchdog/parameters/action") == 0) {
		text = fake.action;
	}
	(void)snprintf(ret_text, size, "%s", text != NULL ? text : "");
}

static int fake_open(void)
{
	fake.was_opened = true;
	return FAKE_FD;
}

static int fake_ioctl(unsigned long request, void *argument)
{
	if (request == WDIOC_GETSUPPORT) {
		*(struct watchdog_info *)argument = fake.info;
	} else if (request == WDIOC_KEEPALIVE) {
		fake.runs = !fake.is_silent;
		errno = EIO;
		return fake.is_silent ? -1 : 0;
	}
	return 0;
}

static ssize_t fake_write(const char *text)
{
	fake.expects_close = text[0] == 'V';
	return 1;
}

static int fake_close(void)
{
	fake.runs = fake.runs && !fake.expects_close;
	return 0;
}

#define stat(path, status)              fake_stat(status)
#define blx__kernel_file_read           fake_read
#define blx__fd_open(path, flags, mode) fake_open()
#define ioctl(fd, request, argument)    fake_ioctl(request, argument)
#define write(fd, text, len)            fake_write(text)
#define close(fd)                       fake_close()
/* NOLINTNEXTLINE(bugprone-suspicious-include): see above */
#include "systemd/units/guard/watchdog.c"

static struct blx__watchdog dog;
static blx_error why = BLX_ERROR_INIT;

static int dog_open(void)
{
	cr_assert_eq(setenv("BLIXARD_WATCHDOG", "/nonexistent/watchdog", 1), 0);
	cr_assert_eq(unsetenv("BLIXARD_WATCHDOG_SEC"), 0);
	return blx__watchdog_open(&dog, &why);
}

static void expect_refusal(const char *cause)
{
	cr_assert_eq(dog_open(), BLX_EINVAL);
	cr_assert_not_null(strstr(why.message, cause), "%s", why.message);
	cr_assert(!fake.runs);
	cr_assert_eq(dog.fd, -1);
}

Test(watchdog, the_ipmi_driver_is_accepted_and_runs_until_it_is_disarmed)
{
	cr_assert_eq(dog_open(), 0, "%s", why.message);
	cr_assert(fake.runs);
	cr_assert_eq(dog.timeout_ns, 5 * BLX__NS_PER_S);
	blx__watchdog_disarm(&dog);
	blx__watchdog_close(&dog);
	cr_assert(!fake.runs);
}

Test(watchdog, the_ipmi_driver_with_nowayout_is_never_opened)
{
	fake.nowayout = "Y\n";
	expect_refusal("nowayout=0");
	cr_assert(!fake.was_opened);
}

Test(watchdog, the_ipmi_driver_must_have_an_action)
{
	fake.action = "none\n";
	expect_refusal("action=reset");
}

Test(watchdog, a_silent_bmc_is_refused)
{
	fake.is_silent = true;
	expect_refusal("start the watchdog");
}

Test(watchdog, another_driver_must_report_the_magic_close)
{
	fake.info = (struct watchdog_info){.identity = "IPMI2"};
	fake.nowayout = fake.action = NULL;
	expect_refusal("it would stop when the guard dies");
	fake.info.options = WDIOF_MAGICCLOSE;
	cr_assert_eq(dog_open(), 0, "%s", why.message);
}
