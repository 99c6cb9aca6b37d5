/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The verb send: the source of a live migration.
 *
 * With mirrors, QEMU pauses the guest and waits before it sends the last of the memory. The
 * mirrors complete in that pause. So a target that has all the memory also has all the disks.
 */
#include "mirror.h"
#include "psk.h"
#include "stale.h"
#include "verbs.h"

#include <string.h>

#define MEMORY_FD     "blixard-memory"
#define PROGRESS_MS   500
#define DOWNTIME_MS   300
#define DOWNTIME_MAX  2000000            /* QEMU's limit */
#define BANDWIDTH_MAX (INT64_C(1) << 40) /* in place of no limit, for which QEMU has no value */

struct send {
	struct disks disks;
	struct endpoint endpoint;
	int64_t bandwidth;
	int64_t downtime_ms;
	bool has_begun;
	bool has_failed; /* the migration is this request's to recall */
	int64_t progress_at_ms;
};

int send_recall(struct qemu *qemu)
{
	int rv = qemu->role != ROLE_RECALLED ? qemu_set_role(qemu, ROLE_RECALLED, "") : 0;

	if (rv == 0 && qemu_is_migrating(qemu)) {
		rv = qmp_call(&qemu->qmp, "migrate_cancel", NULL);
		return rv != 0 ? rv : QEMU_AGAIN;
	}
	return rv != 0 ? rv : mirror_drop(qemu);
}

static bool is_ours(const struct qemu *qemu)
{
	return (qemu->role == ROLE_COPYING || qemu->role == ROLE_SENDING) &&
	       qemu->role_epoch == qemu->epoch;
}

static int set_up(struct qemu *qemu, const struct send *send, const struct drives *drives)
{
	int rv = psk_install(qemu, false);

	if (rv == 0) {
		rv = qemu_set_capabilities(qemu, true, drives->count > 0);
	}
	if (rv == 0) {
		rv = qmp_call(&qemu->qmp, "migrate-set-parameters", "{s:I,s:I}", "max-bandwidth",
			(json_int_t)(send->bandwidth != 0 ? send->bandwidth : BANDWIDTH_MAX),
			"downtime-limit",
			(json_int_t)(send->downtime_ms != 0 ? send->downtime_ms : DOWNTIME_MS));
	}
	if (rv == 0) {
		rv = stale_set_local(qemu->vm, &send->disks, STALE_SENT);
	}
	if (rv == 0) {
		rv = mirror_start(qemu, drives, &send->endpoint, send->bandwidth);
	}
	return rv != 0 ? rv : qemu_set_role(qemu, ROLE_COPYING, "");
}

static int check_process(struct qemu *qemu)
{
	const char *wanted = text_of(qemu->vm->request->body, "process");
	char process[QEMU_PROCESS_SIZE];
	int rv = qemu_identify(qemu, process);

	if (rv == 0 && wanted[0] != '\0' && strcmp(wanted, process) != 0) {
		return request_fail(qemu->vm->request, BLX_ECONFLICT,
			"send %s: its QEMU has restarted since the migration began",
			qemu->vm->name);
	}
	return rv;
}

/* The role is RECALLED during the setup, so wake removes what a crash leaves of it. */
static int begin(struct qemu *qemu, struct send *send)
{
	struct drives drives;
	int rv;

	if (qemu_is_migrating(qemu) ||
		!(qemu_is(qemu, "running") ||
			((qemu_is(qemu, "paused") || qemu_is(qemu, "io-error")) &&
				qemu->role != ROLE_RECEIVING))) {
		return request_fail(qemu->vm->request, BLX_ECONFLICT,
			"send %s: QEMU is in the state %s, or in another migration; try again "
			"later",
			qemu->vm->name, qemu->status);
	}
	rv = check_process(qemu);
	if (rv == 0) {
		rv = send_recall(qemu);
	}
	if (rv == 0) {
		rv = drives_find(&qemu->qmp, &send->disks, &drives);
	}
	return rv != 0 ? rv : set_up(qemu, send, &drives);
}

static int report(struct qemu *qemu, struct send *send, const struct mirrors *mirrors, bool is_done)
{
	const json_t *ram = json_object_get(qemu->migration, "ram");
	json_int_t total = json_integer_value(json_object_get(ram, "total"));
	json_int_t left = json_integer_value(json_object_get(ram, "remaining"));

	if (qemu->role != ROLE_SENDING) {
		total = left = 0; /* they are of an earlier migration */
	}
	if (!is_done && now_ms() < send->progress_at_ms) {
		return 0;
	}
	send->progress_at_ms = now_ms() + PROGRESS_MS;
	return request_progress(
		qemu->vm->request, json_pack("{s:I,s:I}", "copied", mirrors->copied + total - left,
					   "total", mirrors->total + total));
}

static int start_migration(struct qemu *qemu, const struct endpoint *endpoint)
{
	char ip[ENDPOINT_IP_SIZE];
	int fd = -1;
	int rv = endpoint_connect(qemu->vm->request, endpoint, endpoint->port, &fd, ip);

	if (rv == 0) {
		rv = qmp_give_fd(&qemu->qmp, MEMORY_FD, fd);
	}
	return rv != 0 ? rv : qmp_call(&qemu->qmp, "migrate", "{s:s}", "uri", "fd:" MEMORY_FD);
}

/* An earlier helper may have sent "migrate", and died before it set the role. */
static int send_memory(struct qemu *qemu, const struct send *send)
{
	bool is_started = qemu_is_migrating(qemu) || qemu_is(qemu, "postmigrate");
	int rv = is_started ? 0 : start_migration(qemu, &send->endpoint);

	return rv != 0 ? rv : qemu_set_role(qemu, ROLE_SENDING, "");
}

static int fail_with(struct qemu *qemu, const char *cause)
{
	return request_fail(qemu->vm->request, BLX_EFAILED,
		"send %.40s: %.110s; see the unit's journal on the target", qemu->vm->name,
		cause[0] != 0 ? cause : "the migration has ended early");
}

static int advance(struct qemu *qemu, struct send *send)
{
	size_t count = send->disks.local_count;
	bool is_switching = qemu_migration_is(qemu, "pre-switchover");
	bool is_done = qemu->role == ROLE_SENDING && qemu_is(qemu, "postmigrate") &&
		       qemu_migration_is(qemu, "completed");
	struct mirrors mirrors;
	int rv = mirror_look(qemu, is_switching, &mirrors);

	if (rv == 0) {
		rv = report(qemu, send, &mirrors, is_done);
	}
	if (rv != 0) {
		return rv;
	}
	if (is_done) {
		return mirrors.complete == count ? 0 : fail_with(qemu, "a disk was not copied");
	}
	if (qemu->role == ROLE_COPYING) {
		rv = mirrors.ready + mirrors.complete == count ? send_memory(qemu, send) : 0;
	} else if (!qemu_is_migrating(qemu)) {
		rv = fail_with(qemu, text_of(qemu->migration, "error-desc"));
	} else if (is_switching && mirrors.complete == count) {
		rv = qmp_optional(qmp_call(
			&qemu->qmp, "migrate-continue", "{s:s}", "state", "pre-switchover"));
	}
	return rv != 0 ? rv : QEMU_AGAIN;
}

static int send_step(struct qemu *qemu, void *data)
{
	struct send *send = data;
	int rv = 0;

	if (!is_ours(qemu) && send->has_begun) {
		return request_fail(qemu->vm->request, BLX_EFAILED,
			"send %s: the guest was resumed or restarted here meanwhile",
			qemu->vm->name);
	}
	if (!is_ours(qemu)) {
		rv = begin(qemu, send);
	}
	if (rv == 0) {
		send->has_begun = true;
		rv = advance(qemu, send);
	}
	send->has_failed = rv == BLX_EFAILED || rv == BLX_EUNAVAILABLE;
	return rv;
}

static int clean_step(struct qemu *qemu, void *data)
{
	int rv;

	if (!is_ours(qemu) && qemu->role != ROLE_RECALLED) {
		return 0;
	}
	rv = send_recall(qemu);
	return rv != 0 || qemu_is(qemu, "postmigrate") ? rv : qemu_set_role(qemu, ROLE_NONE, "");
}

static int read_request(struct qemu *qemu, struct send *send)
{
	struct request *request = qemu->vm->request;
	int rv = mirror_read_disks(qemu, &send->disks);

	if (rv == 0) {
		rv = endpoint_parse(request, &send->endpoint);
	}
	if (rv == 0) {
		rv = request_number(request, "bandwidth", BANDWIDTH_MAX, &send->bandwidth);
	}
	return rv != 0 ? rv : request_number(request, "downtime", DOWNTIME_MAX, &send->downtime_ms);
}

int vm_send(struct vm *vm)
{
	struct send send = {.has_begun = false};
	struct qemu qemu;
	int rv = qemu_init(&qemu, vm);

	if (rv == 0) {
		rv = read_request(&qemu, &send);
	}
	if (rv == 0) {
		rv = qemu_repeat(&qemu, send_step, &send);
	}
	if (send.has_failed) {
		blx_error cause = vm->request->error;

		(void)qemu_repeat(&qemu, clean_step, NULL); /* wake does what is left */
		vm->request->error = cause;
	}
	qemu_finish(&qemu);
	return rv == BLX_ECONNECT ? BLX_EFAILED : rv;
}
