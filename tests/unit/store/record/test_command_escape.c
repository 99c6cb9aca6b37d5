/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/command_escape.h"
#include "support/test.h"

#include <string.h>

#define ESCAPE(...) blx__command_escape((const char *const[]){__VA_ARGS__, NULL})

Test(command_escape, podman_escapes_unless_it_splits_the_control_group)
{
	cr_assert_not_null(strstr(ESCAPE("/usr/bin/podman", "run", "nginx"), "--cgroups=split"));
	cr_assert_not_null(ESCAPE("/usr/bin/podman", "run", "--cgroups=no-conmon", "nginx"));
	cr_assert_not_null(
		ESCAPE("/usr/bin/podman", "--log-level", "info", "container", "run", "x"));
	cr_assert_not_null(ESCAPE("/usr/bin/podman", "start", "web"));
	cr_assert_not_null(ESCAPE("/usr/bin/podman", "run", "--name", "split", "x"));
	cr_assert_null(ESCAPE("/usr/bin/podman", "run", "--cgroups=split", "nginx"));
	cr_assert_null(ESCAPE("/usr/bin/podman", "run", "--cgroups", "split", "library/docker"));
	cr_assert_null(ESCAPE("/usr/bin/podman", "system", "service"));
}

Test(command_escape, clients_of_daemons_escape)
{
	cr_assert_not_null(ESCAPE("/usr/bin/docker", "run", "--cgroups=split", "nginx"));
	cr_assert_not_null(ESCAPE("/usr/bin/docker", "compose", "up"));
	cr_assert_not_null(ESCAPE("/usr/bin/virsh", "start", "guest"));
	cr_assert_not_null(ESCAPE("/usr/bin/systemd-run", "--scope", "/bin/server"));
}

Test(command_escape, scripts_and_wrappers_are_searched)
{
	cr_assert_not_null(ESCAPE("/bin/sh", "-c", "podman rm -f web;exec podman run web"));
	cr_assert_not_null(ESCAPE("/usr/bin/env", "A=b", "/usr/bin/docker", "run", "web"));
	cr_assert_null(ESCAPE("/bin/sh", "-c", "podman pull x && podman run --cgroups=split x"));
}

Test(command_escape, other_programs_may_have_such_words)
{
	cr_assert_null(ESCAPE("/usr/bin/runner", "--executor", "docker", "run"));
	cr_assert_null(ESCAPE("/usr/bin/dockerd", "start"));
	cr_assert_null(ESCAPE("/bin/sh", "-c", ""));
	cr_assert_null(ESCAPE("/"));
	cr_assert_null(blx__command_escape((const char *const[]){NULL}));
}
