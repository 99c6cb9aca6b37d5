/* SPDX-License-Identifier: Apache-2.0 */
/* The verb status: which process has the guest, and why the guest does not run. */
#include "engine.h"
#include "vcpus.h"
#include "verbs.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#define POLL_MS    1000
#define ANSWER_MS  5000
#define CAUSE_SIZE (REQUEST_MESSAGE_MAX + 1)

struct status {
	bool may_resume;
	struct vcpus vcpus;              /* pid 0: they are not watched */
	char process[QEMU_PROCESS_SIZE]; /* "": none is known to run */
	char paused[CAUSE_SIZE];         /* "": it runs, or a migration has paused it */
	bool is_down;                    /* the hypervisor has not paused it; see vcpus.h */
};

static void poll_vcpus(struct status *status, const json_t *cpus)
{
	(void)snprintf(
		status->paused, CAUSE_SIZE, "%s", vcpus_poll(&status->vcpus, cpus, now_ms()));
	status->is_down = status->paused[0] != '\0';
}

static int poll_qemu_vcpus(struct qemu *qemu, struct status *status)
{
	int rv = qmp_call(&qemu->qmp, "query-cpus-fast", NULL);

	if (rv == 0) {
		poll_vcpus(status, qemu->qmp.result);
	}
	return qmp_optional(rv);
}

static int describe_io_error(struct qemu *qemu, char ret_cause[CAUSE_SIZE])
{
	int rv = qmp_call(&qemu->qmp, "query-block", NULL);

	(void)snprintf(ret_cause, CAUSE_SIZE, "a disk has an I/O error");
	for (size_t i = 0; rv == 0 && i < json_array_size(qemu->qmp.result); i++) {
		const json_t *drive = json_array_get(qemu->qmp.result, i);
		const char *file = text_of(json_object_get(drive, "inserted"), "file");

		if (strcmp(text_of(drive, "io-status"), "nospace") == 0) {
			(void)snprintf(ret_cause, CAUSE_SIZE,
				"no space is left for its disk %.120s", file);
		} else if (strcmp(text_of(drive, "io-status"), "failed") == 0) {
			(void)snprintf(
				ret_cause, CAUSE_SIZE, "its disk %.120s has an I/O error", file);
		}
	}
	make_printable(ret_cause);
	return rv;
}

/* After "cont", QEMU repeats the request that has failed, and pauses again if it still fails. That
 * also notices the end of a quota or of a full thin pool, which no free space of a file system
 * would tell. */
static int status_step(struct qemu *qemu, void *data)
{
	struct status *status = data;
	bool is_moving = qemu_is_migrating(qemu) || qemu_is(qemu, "inmigrate") ||
			 (qemu->role != ROLE_NONE && qemu->role != ROLE_ARRIVED);
	int rv = qemu_identify(qemu, status->process);

	status->paused[0] = '\0';
	status->is_down = false;
	if (rv != 0 || is_moving) {
		return rv;
	}
	if (qemu_is(qemu, "running")) {
		return status->vcpus.pid != 0 ? poll_qemu_vcpus(qemu, status) : 0;
	}
	if (!qemu_is(qemu, "io-error")) {
		(void)snprintf(status->paused, CAUSE_SIZE, "its run state is %s", qemu->status);
		return 0;
	}
	rv = describe_io_error(qemu, status->paused);
	return rv != 0 || !status->may_resume ? rv
					      : qmp_optional(qmp_call(&qemu->qmp, "cont", NULL));
}

static int read_status(struct qemu *qemu, struct status *status)
{
	int rv;

	if (qemu->runner.qmp[0] == 0 && status->vcpus.pid != 0 && kill(status->vcpus.pid, 0) == 0) {
		(void)snprintf(status->process, sizeof status->process, "%d", status->vcpus.pid);
		poll_vcpus(status, NULL);
		return 0;
	}
	qemu->deadline_ms = now_ms() + ANSWER_MS;
	rv = qemu_repeat(qemu, status_step, status);
	if (rv == BLX_ECONNECT || rv == BLX_ENOSYS) {
		*status = (struct status){.may_resume = false};
		return 0;
	}
	return rv;
}

/* With "paused", waits until the cause is another one. A guest is resumed only by a request that
 * knows of the pause, so that no pause goes unreported. */
static int await_change(struct qemu *qemu, struct status *status)
{
	struct request *request = qemu->vm->request;
	const char *known = request_text(request, "paused");
	int64_t until_ms = qemu->deadline_ms;
	int64_t pid = 0;
	int rv = request_number(request, "pid", INT32_MAX, &pid);

	if (rv != 0) {
		return rv;
	}
	vcpus_init(&status->vcpus, (pid_t)pid, known != NULL ? known : "", now_ms());
	status->may_resume = known != NULL && known[0] != '\0';
	rv = read_status(qemu, status);
	while (rv == 0 && known != NULL && strcmp(known, status->paused) == 0 &&
		status->process[0] != '\0' && now_ms() + POLL_MS < until_ms) {
		rv = request_wait(request, POLL_MS);
		if (rv == 0) {
			rv = read_status(qemu, status);
		}
	}
	return rv;
}

static int kvm_step(struct qemu *qemu, void *data)
{
	enum engine_seen *seen = data;
	int rv = qmp_call(&qemu->qmp, "query-kvm", NULL);

	if (rv == 0) {
		*seen = json_is_true(json_object_get(qemu->qmp.result, "enabled"))
				? ENGINE_SEEN_KVM
				: ENGINE_SEEN_EMULATION;
	}
	return rv;
}

/* /dev/kvm may have come or gone since the boot, so QEMU is asked if it can be. */
static int add_engine(struct qemu *qemu, const struct status *status)
{
	enum engine_seen seen = ENGINE_NOT_SEEN;

	if (status->process[0] != '\0' && qemu->runner.qmp[0] != '\0') {
		qemu->deadline_ms = now_ms() + ANSWER_MS;
		(void)qemu_repeat(qemu, kvm_step, &seen);
	}
	return engine_describe(qemu->vm->request, &qemu->runner, seen);
}

int vm_status(struct vm *vm)
{
	struct status status = {.may_resume = false};
	struct qemu qemu;
	int rv = qemu_init(&qemu, vm);

	if (rv == 0) {
		rv = await_change(&qemu, &status);
	}
	if (rv == 0 && request_text(vm->request, "paused") == NULL) {
		rv = add_engine(&qemu, &status);
	}
	qemu_finish(&qemu);
	return rv != 0 ? rv
		       : request_results(vm->request,
				 json_pack("{s:s,s:s,s:b}", "process", status.process, "paused",
					 status.paused, "down", status.is_down));
}
