/* SPDX-License-Identifier: Apache-2.0 */
#include "qemu.h"

#include "pidfd.h"

#include "core/base/assert.h"

#include <errno.h>
#include <inttypes.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define TIMEOUT_MS 30000
#define PAUSE_MS   20   /* between two steps; adds to the downtime of a migration with mirrors */
#define STEP_MS    2000 /* what a step gets even at the deadline */

/* An authz-simple object is the simplest one with a text that QMP can read and write. */
#define ROLE_ID    "blixard-role"
#define ROLE_PATH  "/objects/" ROLE_ID
#define PROCESS_ID "blixard-process"

/* A QEMU may outlive an upgrade of the helper, so these names never change. */
static const char *const role_names[] = {
	"none", "receiving", "arrived", "copying", "sending", "recalled"};

int qemu_init(struct qemu *qemu, struct vm *vm)
{
	int64_t timeout_ms = 0;
	int rv;

	*qemu = (struct qemu){.vm = vm, .process = -1};
	rv = request_number(vm->request, "epoch", INT64_MAX, &qemu->epoch);
	if (rv == 0) {
		rv = request_number(vm->request, "timeout_ms", UINT32_MAX, &timeout_ms);
	}
	timeout_ms = timeout_ms > INT32_MAX ? INT32_MAX : timeout_ms;
	qemu->deadline_ms = now_ms() + (timeout_ms != 0 ? timeout_ms : TIMEOUT_MS);
	return rv != 0 ? rv : runner_read_running(vm, &qemu->runner);
}

void qemu_finish(struct qemu *qemu)
{
	if (qemu->process >= 0) {
		(void)close(qemu->process);
	}
	runner_finish(&qemu->runner);
}

/* ---- state ---------------------------------------------------------------------- */

bool qemu_is(const struct qemu *qemu, const char *status)
{
	return strcmp(qemu->status, status) == 0;
}

bool qemu_migration_is(const struct qemu *qemu, const char *status)
{
	return strcmp(text_of(qemu->migration, "status"), status) == 0;
}

bool qemu_is_migrating(const struct qemu *qemu)
{
	return qemu_is(qemu, "finish-migrate") ||
	       !(qemu_migration_is(qemu, "") || qemu_migration_is(qemu, "none") ||
		       qemu_migration_is(qemu, "completed") || qemu_migration_is(qemu, "failed") ||
		       qemu_migration_is(qemu, "cancelled"));
}

bool qemu_has_received(const struct qemu *qemu)
{
	return qemu->role == ROLE_RECEIVING && qemu->role_epoch == qemu->epoch &&
	       qemu_migration_is(qemu, "completed") && !qemu_is(qemu, "inmigrate");
}

static int read_role(struct qemu *qemu)
{
	int rv = qmp_call(
		&qemu->qmp, "qom-get", "{s:s,s:s}", "path", ROLE_PATH, "property", "identity");
	const char *text = json_string_value(qemu->qmp.result);
	char name[16] = "";

	qemu->role = ROLE_NONE;
	qemu->role_epoch = 0;
	qemu->role_address[0] = 0;
	if (rv != 0 || text == NULL) {
		return qmp_optional(rv);
	}
	(void)sscanf(
		text, "%15s %" SCNd64 " %200[^\n]", name, &qemu->role_epoch, qemu->role_address);
	for (size_t i = 0; i < sizeof role_names / sizeof role_names[0]; i++) {
		if (strcmp(name, role_names[i]) == 0) {
			qemu->role = (enum role)i;
		}
	}
	return 0;
}

int qemu_set_role(struct qemu *qemu, enum role role, const char *address)
{
	char text[QEMU_ADDRESS_MAX + 48];
	int rv;

	PRE(strlen(address) <= QEMU_ADDRESS_MAX);
	(void)snprintf(
		text, sizeof text, "%s %" PRId64 " %s", role_names[role], qemu->epoch, address);
	rv = qmp_call(&qemu->qmp, "qom-set", "{s:s,s:s,s:s}", "path", ROLE_PATH, "property",
		"identity", "value", text);
	if (rv == BLX_EFAILED) {
		rv = qmp_call(&qemu->qmp, "object-add", "{s:s,s:s,s:s}", "qom-type", "authz-simple",
			"id", ROLE_ID, "identity", text);
	}
	return rv != 0 ? rv : read_role(qemu);
}

int qemu_identify(struct qemu *qemu, char ret_process[QEMU_PROCESS_SIZE])
{
	uint64_t number;
	int rv = qmp_call(&qemu->qmp, "qom-get", "{s:s,s:s}", "path", "/objects/" PROCESS_ID,
		"property", "identity");
	const char *text = json_string_value(qemu->qmp.result);

	if (rv != BLX_EFAILED) {
		(void)snprintf(ret_process, QEMU_PROCESS_SIZE, "%s", text != NULL ? text : "");
		return rv;
	}
	if (RAND_bytes((unsigned char *)&number, sizeof number) != 1) {
		return request_fail(qemu->vm->request, BLX_EFAILED, "identify %s: no random bytes",
			qemu->vm->name);
	}
	(void)snprintf(ret_process, QEMU_PROCESS_SIZE, "%016" PRIx64, number);
	return qmp_call(&qemu->qmp, "object-add", "{s:s,s:s,s:s}", "qom-type", "authz-simple", "id",
		PROCESS_ID, "identity", ret_process);
}

/* The migration is read first. If it has ended, the run state cannot change behind our back. */
static int read_state(struct qemu *qemu)
{
	int rv = qmp_call(&qemu->qmp, "query-migrate", NULL);

	if (rv != 0) {
		return rv;
	}
	qemu->migration = json_incref(qemu->qmp.result);
	rv = qmp_call(&qemu->qmp, "query-status", NULL);
	if (rv != 0) {
		return rv;
	}
	(void)snprintf(
		qemu->status, sizeof qemu->status, "%s", text_of(qemu->qmp.result, "status"));
	return read_role(qemu);
}

/* With the return path, the source completes only when the target has loaded everything. With
 * late activation, the target locks no shared image before it runs. */
int qemu_set_capabilities(struct qemu *qemu, bool is_source, bool has_mirror)
{
	return qmp_call(&qemu->qmp, "migrate-set-capabilities",
		"{s:[{s:s,s:b},{s:s,s:b},{s:s,s:b},{s:s,s:b},{s:s,s:b}]}", "capabilities",
		"capability", "return-path", "state", true, "capability", "postcopy-ram", "state",
		false, "capability", "late-block-activate", "state", !is_source, "capability",
		"auto-converge", "state", is_source, "capability", "pause-before-switchover",
		"state", is_source && has_mirror);
}

/* ---- the process ---------------------------------------------------------------- */

int qemu_watch(struct qemu *qemu)
{
	if (qemu->process < 0) {
		qemu->process = pidfd_of_peer(qemu->qmp.fd);
	}
	if (qemu->process < 0) {
		return request_fail(qemu->vm->request, errno == ESRCH ? BLX_ECONNECT : BLX_EFAILED,
			"watch the process of %s: %s", qemu->vm->name, strerror(errno));
	}
	return 0;
}

static bool has_ended(const struct qemu *qemu)
{
	return pidfd_wait(qemu->process, -1, 0);
}

int qemu_quit(struct qemu *qemu)
{
	int rv = qemu_watch(qemu);

	if (rv == 0) {
		rv = qmp_call(&qemu->qmp, "quit", NULL);
	}
	if (rv != 0 && (rv != BLX_ECONNECT || qemu->process < 0)) {
		return rv;
	}
	for (rv = 0; rv == 0 && !has_ended(qemu); rv = request_wait(qemu->vm->request, PAUSE_MS)) {
		if (now_ms() >= qemu->qmp.deadline_ms) {
			return request_fail(qemu->vm->request, BLX_ETIMEOUT,
				"quit the QEMU of %s: it does not end; kill its unit",
				qemu->vm->name);
		}
	}
	return rv;
}

/* ---- steps ---------------------------------------------------------------------- */

static int step_once(struct qemu *qemu, qemu_step *step, void *data)
{
	int64_t least_ms = now_ms() + STEP_MS;
	int lock;
	int rv = vm_try_lock(qemu->vm, &lock);

	if (rv != 0) {
		return rv == BLX_EBUSY ? QEMU_AGAIN : rv;
	}
	/* qmp_call() checks before each command that the member is still there. */
	rv = qmp_open(&qemu->qmp, qemu->vm->request, qemu->runner.qmp,
		qemu->deadline_ms > least_ms ? qemu->deadline_ms : least_ms);
	if (rv == BLX_ECONNECT && qemu->is_awaited) {
		rv = QEMU_AGAIN;
	} else if (rv == 0 && (rv = read_state(qemu)) == 0) {
		qemu->is_awaited = false;
		rv = has_ended(qemu) ? 0 : step(qemu, data); /* never a step on its successor */
	}
	json_decref(qemu->migration);
	qemu->migration = NULL;
	qmp_close(&qemu->qmp);
	(void)close(lock);
	return rv == BLX_ECONNECT && qemu->process >= 0 ? QEMU_AGAIN : rv;
}

static int await_next_step(const struct qemu *qemu)
{
	struct request *request = qemu->vm->request;
	int64_t until_ms = qemu->next_ms < qemu->deadline_ms ? qemu->next_ms : qemu->deadline_ms;
	int64_t left_ms = until_ms - now_ms();

	(void)pidfd_wait(qemu->process, request->in, left_ms > PAUSE_MS ? (int)left_ms : PAUSE_MS);
	return request_wait(request, 0);
}

int qemu_repeat(struct qemu *qemu, qemu_step *step, void *data)
{
	struct request *request = qemu->vm->request;
	int rv;

	if (qemu->runner.qmp[0] == 0) {
		return request_fail(request, BLX_ENOSYS, "%s %s: its runner is not QEMU with QMP",
			request_text(request, "verb"), qemu->vm->name);
	}
	while ((rv = step_once(qemu, step, data)) == QEMU_AGAIN) {
		rv = await_next_step(qemu);
		if (rv != 0 || has_ended(qemu)) {
			return rv;
		}
		if (now_ms() >= qemu->deadline_ms) {
			return request_fail(request, BLX_ETIMEOUT,
				"%s %s: not done in time (QEMU: %s); see the unit's journal",
				request_text(request, "verb"), qemu->vm->name,
				qemu->status[0] != 0 ? qemu->status : "no answer");
		}
	}
	return rv;
}
