/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs receive and await: the target of a live migration. Its guest stays paused. */
#include "mirror.h"
#include "psk.h"
#include "stale.h"
#include "targets.h"
#include "verbs.h"

#include <inttypes.h>
#include <stdio.h>

struct receive {
	struct disks disks;
	struct endpoint endpoint;
};

/* Returns whether QEMU listens for the memory. */
static bool find_port(const json_t *migration, struct endpoint *endpoint)
{
	const json_t *first = json_array_get(json_object_get(migration, "socket-address"), 0);

	return sscanf(text_of(first, "port"), "%5[0-9]", endpoint->port) == 1;
}

/* QEMU accepts "migrate-incoming" once, and an earlier helper may have sent it. */
static int listen_for_memory(struct qemu *qemu, struct endpoint *endpoint)
{
	char uri[ENDPOINT_TEXT_SIZE];
	int rv;

	if (find_port(qemu->migration, endpoint)) {
		return 0;
	}
	endpoint_uri(endpoint, uri);
	rv = qemu_set_capabilities(qemu, false, false);
	if (rv == 0) {
		rv = qmp_call(&qemu->qmp, "migrate-incoming", "{s:s}", "uri", uri);
	}
	if (rv == BLX_EFAILED && endpoint->last_port != 0) {
		blx_error cause = qemu->vm->request->error;

		return request_fail(qemu->vm->request, rv, "%.140s; see migration-ports (%u-%u)",
			cause.message, endpoint->first_port, endpoint->last_port);
	}
	if (rv == 0) {
		rv = qmp_call(&qemu->qmp, "query-migrate", NULL);
	}
	if (rv == 0 && !find_port(qemu->qmp.result, endpoint)) {
		rv = request_fail(qemu->vm->request, BLX_EFAILED,
			"receive %s: QEMU does not tell its port; upgrade it", qemu->vm->name);
	}
	return rv;
}

/* The role comes first, so no memory arrives without it. The address comes last, so no source
 * knows of a target that is half set up. */
static int set_up(struct qemu *qemu, struct receive *receive)
{
	char address[ENDPOINT_TEXT_SIZE];
	struct drives drives;
	int rv = drives_find(&qemu->qmp, &receive->disks, &drives);

	if (rv == 0) {
		rv = targets_check(qemu->vm, &receive->disks);
	}
	if (rv == 0) {
		rv = stale_set_local(qemu->vm, &receive->disks, STALE_PARTIAL);
	}
	if (rv == 0) {
		rv = qemu_set_role(qemu, ROLE_RECEIVING, "");
	}
	if (rv == 0) {
		rv = mirror_unexport(qemu);
	}
	if (rv == 0) {
		rv = psk_install(qemu, true);
	}
	if (rv == 0) {
		rv = mirror_export(qemu, &drives, &receive->endpoint);
	}
	if (rv == 0) {
		rv = listen_for_memory(qemu, &receive->endpoint);
	}
	endpoint_format(&receive->endpoint, address);
	return rv != 0 ? rv : qemu_set_role(qemu, ROLE_RECEIVING, address);
}

static int refuse(struct qemu *qemu)
{
	int rv = qemu_quit(qemu);

	if (rv != 0) {
		return rv;
	}
	return request_fail(qemu->vm->request, BLX_EFAILED, "receive %s: QEMU was ended: %s",
		qemu->vm->name,
		qemu->role == ROLE_RECEIVING ? "it belonged to another migration; migrate again"
					     : "it did not wait for a migration; its runner must "
					       "honour BLIXARD_INCOMING");
}

static int receive_step(struct qemu *qemu, void *data)
{
	bool is_this_epoch = qemu->role_epoch == qemu->epoch;
	int rv = 0;

	if (qemu->role == ROLE_ARRIVED && is_this_epoch) {
		return request_fail(qemu->vm->request, BLX_ECONFLICT,
			"receive %s: it has arrived already", qemu->vm->name);
	}
	if (qemu->role == ROLE_RECEIVING ? !is_this_epoch : !qemu_is(qemu, "inmigrate")) {
		return refuse(qemu);
	}
	if (qemu->role_address[0] == 0) {
		rv = set_up(qemu, data);
	}
	if (rv != 0) {
		return rv;
	}
	return request_result(qemu->vm->request, "address", json_string(qemu->role_address));
}

int vm_receive(struct vm *vm)
{
	struct receive receive;
	struct qemu qemu;
	int rv = qemu_init(&qemu, vm);

	if (rv == 0) {
		rv = mirror_read_disks(&qemu, &receive.disks);
	}
	if (rv == 0) {
		rv = endpoint_resolve(vm->request, &receive.endpoint);
	}
	if (rv == 0) {
		qemu.is_awaited = true;
		rv = qemu_repeat(&qemu, receive_step, &receive);
	}
	qemu_finish(&qemu);
	return rv == BLX_ECONNECT ? BLX_EFAILED : rv;
}

static int await_step(struct qemu *qemu, void *data)
{
	bool is_this_epoch = qemu->role_epoch == qemu->epoch;
	char process[QEMU_PROCESS_SIZE];

	if (qemu_has_received(qemu) || (qemu->role == ROLE_ARRIVED && is_this_epoch)) {
		int rv = qemu_identify(qemu, process);

		return rv != 0 ? rv
			       : request_result(qemu->vm->request, "process", json_string(process));
	}
	if (qemu->role == ROLE_RECEIVING && is_this_epoch && !qemu_migration_is(qemu, "failed")) {
		return QEMU_AGAIN;
	}
	return request_fail(qemu->vm->request, BLX_EFAILED,
		"await %s: QEMU does not receive the migration of epoch %" PRId64
		"; see the unit's journal",
		qemu->vm->name, qemu->epoch);
}

int vm_await(struct vm *vm)
{
	struct qemu qemu;
	int rv = qemu_init(&qemu, vm);

	if (rv == 0) {
		rv = qemu_repeat(&qemu, await_step, NULL);
	}
	qemu_finish(&qemu);
	return rv == BLX_ECONNECT ? BLX_EFAILED : rv;
}
