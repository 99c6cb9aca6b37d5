/* SPDX-License-Identifier: Apache-2.0 */
/* What the output of a fence agent adds to its exit status. The lines are of fence-agents 4.12. */
#include "systemd/units/unit_fence_agent.h"

#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define ALREADY "Success: Already OFF\n"

static blx_error error;

/* The output begins with many blanks, as after a long warning. */
static int judge(const char *agent, const char *output, bool has_failed)
{
	const char *argv[] = {agent, NULL};
	struct blx__unit_setup setup = {.argv = argv};
	int fd = memfd_create("output", MFD_CLOEXEC);
	int rv;

	cr_assert_gt(dprintf(fd, "%10000s%s", "", output), 0);
	blx__error_clear(&error);
	rv = blx__unit_fence_agent_judge(&setup, fd, has_failed, &error);
	(void)close(fd);
	return rv;
}

Test(unit_fence_agent, a_host_that_was_off_already_counts_only_if_it_cannot_be_saved)
{
	cr_assert_eq(judge("/usr/sbin/fence_virsh", "Success: Powered OFF\n", false), 0);
	cr_assert_eq(judge("/usr/sbin/fence_virsh", ALREADY, false), BLX_ECONFLICT);
	cr_assert_eq(judge("/opt/wrapper", ALREADY, false), BLX_ECONFLICT);
	cr_assert_eq(judge("/usr/sbin/fence_ipmilan", ALREADY, false), 0);
	cr_assert_eq(judge("/usr/sbin/fence_xenapi", ALREADY, false), 0);
	cr_assert_eq(judge("/usr/sbin/fence_openstack", ALREADY, false), 0);
	cr_assert_eq(judge("/usr/sbin/fence_amt", ALREADY, false), BLX_ECONFLICT);
	cr_assert_eq(judge("/usr/sbin/fence_amt", "Success: Powered OFF\n", false), 0);
	cr_assert_eq(judge("/usr/sbin/fence_cisco_ucs", ALREADY, false), BLX_ECONFLICT);
	cr_assert_eq(judge("/usr/sbin/fence_ipmi", ALREADY, false), BLX_ECONFLICT);
	cr_assert_eq(judge("/usr/sbin/fence_pve", ALREADY, false), BLX_ECONFLICT);
	cr_assert_eq(judge("/usr/sbin/fence_vmware_rest", ALREADY, false), BLX_ECONFLICT);
}

Test(unit_fence_agent, a_missing_tool_is_named_and_no_other_line)
{
	cr_assert_eq(judge("/usr/sbin/fence_ipmilan",
			     "WARNING: unknown option 'password=hunter2'\n"
			     "ERROR: Ipmitool not found or not accessible\n",
			     true),
		BLX_EDEPENDENCY);
	cr_assert_not_null(strstr(error.message, "install the package ipmitool"));
	cr_assert_null(strstr(error.message, "hunter2"));
	cr_assert_eq(
		judge("/usr/sbin/fence_amt", "ERROR: Amttool not found or not accessible\n", true),
		BLX_EDEPENDENCY);
	cr_assert_eq(judge("/usr/sbin/fence_ipmilan", "ERROR: Connection timed out\n", true), 0);
}
