/* SPDX-License-Identifier: Apache-2.0 */
/* The filter of system calls of a hardened host. */
#include "host.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#define LOAD(field)      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define IF(value, count) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, count)
#define RETURN(action)   BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_##action)
#define ALLOW_IF(value)  IF(value, 1), RETURN(ALLOW)
#define NO_EXECUTION(call)                                                                         \
	IF(call, 4), LOAD(args[2]), BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, PROT_EXEC, 0, 1),         \
		RETURN(KILL_PROCESS), RETURN(ALLOW)

void allow_only(char *numbers)
{
	struct sock_filter filter[512] = {LOAD(nr), NO_EXECUTION(SYS_mmap),
		NO_EXECUTION(SYS_mprotect), IF(SYS_socket, 8), LOAD(args[0]), ALLOW_IF(AF_UNIX),
		ALLOW_IF(AF_INET), ALLOW_IF(AF_INET6), RETURN(ERRNO | EAFNOSUPPORT)};
	struct sock_fprog program = {.len = 20, .filter = filter};

	CHECK(numbers != NULL && filter[program.len - 1].code != 0 &&
		filter[program.len].code == 0);
	for (char *word = strtok(numbers, " "); word != NULL; word = strtok(NULL, " ")) {
		struct sock_filter rule[] = {ALLOW_IF((unsigned)strtoul(word, NULL, 10))};

		CHECK(program.len + 3 <= 512);
		filter[program.len++] = rule[0];
		filter[program.len++] = rule[1];
	}
	filter[program.len++] = (struct sock_filter)RETURN(KILL_PROCESS);
	OK(prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL));
	OK(prctl(PR_SET_SECCOMP, (unsigned long)SECCOMP_MODE_FILTER, &program));
}
