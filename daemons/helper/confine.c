/* SPDX-License-Identifier: Apache-2.0 */
#include "confine.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/landlock.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Linux 5.19. The first version of Landlock would forbid hard links between directories, and
 * refuses a set of rights with this one. */
#define REFER (UINT64_C(1) << 13)

#define READS ((uint64_t)LANDLOCK_ACCESS_FS_READ_FILE)
#define WRITES                                                                                     \
	((REFER | (REFER - 1)) &                                                                   \
		~(READS | LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_READ_DIR))

/* Programs, libraries, and the names of owners. Landlock keeps the memory and the environment of
 * other processes in /proc closed; a sanitizer reads its own there. */
static const char *const system_files[] = {"/bin", "/lib", "/lib64", "/usr/bin", "/usr/lib",
	"/usr/lib64", "/usr/local/lib", "/usr/local/lib64", "/nix/store", "/proc",
	"/etc/ld.so.cache", "/etc/nsswitch.conf", "/etc/passwd", "/etc/group",
	"/var/lib/extrausers/passwd", "/var/lib/extrausers/group"};

/* A path that is missing needs no rule. */
static void allow(long rules, const char *path, uint64_t rights)
{
	struct landlock_path_beneath_attr beneath = {
		.allowed_access = rights, .parent_fd = open(path, O_PATH | O_CLOEXEC)};

	if (beneath.parent_fd >= 0) {
		(void)syscall(
			SYS_landlock_add_rule, rules, LANDLOCK_RULE_PATH_BENEATH, &beneath, 0);
		(void)close(beneath.parent_fd);
	}
}

/* A program with a prefix of its own has its libraries there. */
static void allow_program(long rules, const char *program)
{
	const char *name = strrchr(program, '/');
	char libraries[PATH_MAX + sizeof "/../lib"];

	if (name != NULL) {
		allow(rules, program, READS);
		(void)snprintf(
			libraries, sizeof libraries, "%.*s/../lib", (int)(name - program), program);
		allow(rules, libraries, READS);
	}
}

void confine(const char *program, const char *helper, bool writes)
{
	struct landlock_ruleset_attr handled = {.handled_access_fs = READS | WRITES};
	long rules = syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);

	if (rules < 0) {
		return;
	}
	allow(rules, ".", writes ? READS | WRITES : READS);
	for (size_t i = 0; i < sizeof system_files / sizeof system_files[0]; i++) {
		allow(rules, system_files[i], READS);
	}
	allow_program(rules, helper);
	allow_program(rules, program);
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0) {
		(void)syscall(SYS_landlock_restrict_self, rules, 0);
	}
	(void)close((int)rules);
}
