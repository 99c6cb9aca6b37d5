/* SPDX-License-Identifier: Apache-2.0 */
/* The verb balloon. Its size is the memory that the guest is to have. For QEMU it uses QMP, because
 * the script of microvm.nix hangs up before a busy QEMU answers. */
#include "verbs.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SCRIPT    "bin/microvm-balloon"
#define MIB       (1 << 20)
#define SETTLE_MS 2000 /* for the guest, which may never reach the size */
#define PAUSE_MS  20

struct balloon {
	int64_t size;
	int64_t settled_at_ms; /* 0: not asked yet */
};

static int balloon_step(struct qemu *qemu, void *data)
{
	struct balloon *balloon = data;
	json_int_t actual;
	int rv = 0;

	if (balloon->settled_at_ms == 0) {
		balloon->settled_at_ms = now_ms() + SETTLE_MS;
		rv = qmp_call(
			&qemu->qmp, "balloon", "{s:I}", "value", (json_int_t)balloon->size * MIB);
	}
	if (rv == 0) {
		rv = qmp_call(&qemu->qmp, "query-balloon", NULL);
	}
	if (rv != 0) {
		return rv;
	}
	actual = json_integer_value(json_object_get(qemu->qmp.result, "actual")) / MIB;
	if (actual != balloon->size && now_ms() < balloon->settled_at_ms &&
		now_ms() + 2 * PAUSE_MS < qemu->deadline_ms) {
		return QEMU_AGAIN;
	}
	return request_result(qemu->vm->request, "size", json_integer(actual));
}

/* The script gets neither end of the connection. Its output goes to the journal. */
static bool spawn_script(const struct qemu *qemu, int64_t size, pid_t *ret_pid)
{
	char path[64];
	char word[24];
	char *argv[] = {path, word, NULL};
	posix_spawn_file_actions_t files;
	bool is_spawned;

	(void)snprintf(path, sizeof path, "%s/" SCRIPT, qemu->runner.link);
	(void)snprintf(word, sizeof word, "%" PRId64, size);
	if (posix_spawn_file_actions_init(&files) != 0) {
		return false;
	}
	is_spawned = posix_spawn_file_actions_addopen(
			     &files, STDIN_FILENO, "/dev/null", O_RDONLY, 0) == 0 &&
		     posix_spawn_file_actions_adddup2(&files, STDERR_FILENO, STDOUT_FILENO) == 0 &&
		     posix_spawn(ret_pid, path, &files, NULL, argv, environ) == 0;
	(void)posix_spawn_file_actions_destroy(&files);
	return is_spawned;
}

static int run_script(struct qemu *qemu, int64_t argument)
{
	struct request *request = qemu->vm->request;
	int status = -1;
	pid_t pid;

	if (spawn_script(qemu, argument, &pid)) {
		while (waitpid(pid, &status, WNOHANG) == 0) {
			if (request_wait(request, PAUSE_MS) != 0 || now_ms() >= qemu->deadline_ms) {
				(void)kill(pid, SIGKILL);
				(void)waitpid(pid, &status, 0);
			}
		}
	}
	if (status != 0) {
		return request_fail(request, BLX_EFAILED,
			"balloon %s: " SCRIPT " has failed; see the journal of blixard-vm@*",
			qemu->vm->name);
	}
	return 0;
}

/* Their scripts take the size of the balloon, which is what the guest gives up. */
static bool takes_balloon_size(const struct runner *runner)
{
	return strcmp(runner->facts.hypervisor, "cloud-hypervisor") == 0 ||
	       strcmp(runner->facts.hypervisor, "crosvm") == 0;
}

static int resize_by_script(struct qemu *qemu, int64_t size)
{
	struct request *request = qemu->vm->request;
	int64_t memory = qemu->runner.facts.memory_mib;
	int64_t argument = size;
	int rv;

	if (takes_balloon_size(&qemu->runner)) {
		if (memory == 0 || runner_mentions(&qemu->runner, "hotplug_size=")) {
			return request_fail(request, BLX_ENOSYS,
				"balloon %s: the guest's memory is unknown or hotplugged; "
				"run " SCRIPT " with the size of the balloon",
				qemu->vm->name);
		}
		size = size < memory ? size : memory;
		argument = memory - size;
	}
	if (size == 0) {
		return request_fail(request, BLX_EINVAL,
			"balloon %s: the size is the memory that the guest keeps, and cannot be 0",
			qemu->vm->name);
	}
	rv = run_script(qemu, argument);
	return rv != 0 ? rv : request_result(request, "size", json_integer(size));
}

int vm_balloon(struct vm *vm)
{
	struct balloon balloon = {0};
	struct qemu qemu;
	int rv = qemu_init(&qemu, vm);

	if (rv == 0) {
		rv = request_number(vm->request, "size", INT32_MAX, &balloon.size);
	}
	if (rv == 0 && !runner_has_balloon(&qemu.runner)) {
		rv = request_fail(vm->request, BLX_ENOSYS, "balloon %s: %s", vm->name,
			strcmp(qemu.runner.facts.hypervisor, "kvmtool") == 0
				? "the runner for kvmtool can only take memory away, not set a size"
				: "its runner has no balloon; set microvm.balloon");
	}
	if (rv == 0) {
		rv = qemu.runner.qmp[0] != 0 ? qemu_repeat(&qemu, balloon_step, &balloon)
					     : resize_by_script(&qemu, balloon.size);
	}
	qemu_finish(&qemu);
	return rv;
}
