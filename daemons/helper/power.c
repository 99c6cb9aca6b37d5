/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs wake and shutdown. Only wake resumes a guest that a migration has paused. */
#include "api.h"
#include "mirror.h"
#include "stale.h"
#include "verbs.h"

#include "core/base/assert.h"

/* Ends a step early, and is no failure. */
#define DISCARDED (QEMU_AGAIN + 1)

static int discard(struct qemu *qemu)
{
	int rv = qemu_quit(qemu);

	return rv != 0 ? rv : request_result(qemu->vm->request, "discarded", json_true());
}

/* QEMU refuses "cont" if another process has locked a disk. That one has run since, so this memory
 * is stale, also after the lock is gone. */
static int resume(struct qemu *qemu)
{
	int rv = qmp_call(&qemu->qmp, "cont", NULL);

	if (rv != BLX_EFAILED) {
		return rv;
	}
	rv = discard(qemu);
	return rv != 0 ? rv : DISCARDED;
}

/* The role changes after "cont". The other order could leave the guest paused for ever. */
static int resume_received(struct qemu *qemu)
{
	int rv = mirror_unexport(qemu);

	PRE(qemu_has_received(qemu));
	if (rv == 0) {
		rv = mirror_release(qemu);
	}
	if (rv == 0) {
		rv = resume(qemu);
	}
	if (rv == 0) { /* switches learn where the guest is now */
		rv = qmp_optional(qmp_call(&qemu->qmp, "announce-self", "{s:i,s:i,s:i,s:i}",
			"initial", 50, "max", 550, "rounds", 5, "step", 100));
	}
	if (rv == 0) {
		rv = qemu_set_role(qemu, ROLE_ARRIVED, "");
	}
	return rv != 0 ? rv : request_result(qemu->vm->request, "resumed", json_true());
}

static int resume_sent(struct qemu *qemu)
{
	int rv = send_recall(qemu);

	if (rv == 0 && qemu_is(qemu, "postmigrate")) {
		rv = resume(qemu);
	}
	return rv != 0 ? rv : qemu_set_role(qemu, ROLE_NONE, "");
}

static int wake_step(struct qemu *qemu, void *data)
{
	if (qemu_has_received(qemu)) {
		return resume_received(qemu);
	}
	if (qemu->role == ROLE_RECEIVING && qemu_is(qemu, "running")) {
		return qemu_set_role(qemu, ROLE_ARRIVED, ""); /* a wake was cut off after "cont" */
	}
	if (qemu->role == ROLE_RECEIVING || qemu_is(qemu, "inmigrate")) {
		return discard(qemu);
	}
	if (qemu->role == ROLE_COPYING || qemu->role == ROLE_SENDING ||
		qemu->role == ROLE_RECALLED) {
		return resume_sent(qemu);
	}
	if (qemu_is(qemu, "postmigrate")) {
		return request_fail(qemu->vm->request, BLX_ECONFLICT,
			"wake %s: it was migrated by hand and may run elsewhere; restart it",
			qemu->vm->name);
	}
	return mirror_release(qemu); /* the guest may have booted without prepare */
}

int vm_wake(struct vm *vm)
{
	struct qemu qemu;
	int rv = qemu_init(&qemu, vm);

	if (rv == 0 && qemu.runner.qmp[0] != 0) {
		qemu.is_awaited = true;
		rv = qemu_repeat(&qemu, wake_step, NULL);
	} else if (rv == 0) {
		rv = request_result(vm->request, "unconfirmed", json_true());
	}
	for (size_t i = 0; rv == 0 && i < qemu.runner.facts.volumes_count; i++) {
		(void)stale_clear(
			vm, qemu.runner.facts.volumes[i].path); /* the guest runs anyway */
	}
	qemu_finish(&qemu);
	return rv == DISCARDED ? 0 : rv;
}

/* A machine has ACPI, or a keyboard, or both. */
static int press_buttons(struct qemu *qemu)
{
	int rv = qmp_call(&qemu->qmp, "system_powerdown", NULL);

	if (rv != 0) {
		return rv;
	}
	return qmp_optional(qmp_call(&qemu->qmp, "send-key", "{s:[{s:s,s:s},{s:s,s:s},{s:s,s:s}]}",
		"keys", "type", "qcode", "data", "ctrl", "type", "qcode", "data", "alt", "type",
		"qcode", "data", "delete"));
}

/* QEMU 7.2 can hang for good if a command arrives while it exits, so the steps are rare. */
static int shutdown_step(struct qemu *qemu, void *data)
{
	int rv;

	if (!qemu_is(qemu, "running")) {
		rv = qemu_quit(qemu);
		if (rv == 0 && qemu->role == ROLE_SENDING && qemu_is(qemu, "postmigrate") &&
			qemu_migration_is(qemu, "completed")) {
			rv = request_result(
				qemu->vm->request, "sent", json_integer(qemu->role_epoch));
		}
		return rv;
	}
	rv = qemu_watch(qemu);
	if (rv == 0) {
		qemu->next_ms = now_ms() + PRESS_AGAIN_MS;
		rv = press_buttons(qemu);
	}
	return rv != 0 ? rv : QEMU_AGAIN;
}

int vm_shutdown(struct vm *vm)
{
	struct qemu qemu;
	int rv = qemu_init(&qemu, vm);

	if (rv == 0 && qemu.runner.qmp[0] != 0) {
		rv = qemu_repeat(&qemu, shutdown_step, NULL);
	} else if (rv == 0 && api_is_offered(&qemu.runner)) {
		rv = api_shutdown(vm, &qemu.runner, qemu.deadline_ms);
	}
	qemu_finish(&qemu);
	return rv == BLX_ECONNECT || rv == BLX_ENOENT ? 0 : rv;
}
