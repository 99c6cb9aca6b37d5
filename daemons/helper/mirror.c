/* SPDX-License-Identifier: Apache-2.0 */
#include "mirror.h"

#include "psk.h"
#include "targets.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Followed by a number, it names an export, the source's node for it, and the job. */
#define PREFIX    "blixard-disk"
#define NAME_SIZE 40

static void name_of(size_t i, char ret_name[NAME_SIZE])
{
	(void)snprintf(ret_name, NAME_SIZE, PREFIX "%zu", i);
}

int mirror_read_disks(struct qemu *qemu, struct disks *ret_disks)
{
	struct request *request = qemu->vm->request;
	int rv = disks_read(qemu->vm, &qemu->runner, ret_disks);

	if (rv == 0 && ret_disks->local_count > 0 &&
		!json_is_true(json_object_get(request->body, "mirror"))) {
		return request_fail(request, BLX_EINVAL,
			"migrate %s: its local disks would stay behind; ask for a mirror",
			qemu->vm->name);
	}
	return rv;
}

/* Returns the medium of a drive of query-block if the guest can write to it. */
static const json_t *writable_medium(const json_t *blocks, size_t i)
{
	const json_t *medium = json_object_get(json_array_get(blocks, i), "inserted");

	return json_is_true(json_object_get(medium, "ro")) ? NULL : medium;
}

static const json_t *medium_of(const json_t *blocks, const struct disk *disk)
{
	for (size_t i = 0; i < json_array_size(blocks); i++) {
		const json_t *medium = writable_medium(blocks, i);

		if (medium != NULL && disk_is(disk, text_of(medium, "file"))) {
			return medium;
		}
	}
	return NULL;
}

int drives_find(struct qmp *qmp, const struct disks *disks, struct drives *ret_drives)
{
	struct drives drives = {.count = 0};
	int rv = qmp_call(qmp, "query-block", NULL);

	for (size_t i = 0; rv == 0 && i < json_array_size(qmp->result); i++) {
		const json_t *medium = writable_medium(qmp->result, i);

		if (medium != NULL && !disks_have(disks, text_of(medium, "file"))) {
			rv = request_fail(qmp->request, BLX_ECONFLICT,
				"the drive %.100s is not declared; define it with --disk",
				text_of(medium, "file"));
		}
	}
	for (size_t i = 0; rv == 0 && i < disks->count; i++) {
		const json_t *medium = medium_of(qmp->result, &disks->at[i]);

		if (disks->at[i].is_shared) {
			continue;
		}
		if (strcmp(text_of(medium, "drv"), "raw") != 0) {
			rv = request_fail(qmp->request, BLX_ECONFLICT,
				"the local disk %.100s is not a writable raw drive, so it cannot "
				"be "
				"mirrored",
				disks->at[i].path);
		}
		(void)snprintf(drives.nodes[drives.count++], sizeof drives.nodes[0], "%s",
			text_of(medium, "node-name"));
	}
	if (rv == 0) {
		*ret_drives = drives;
	}
	return rv;
}

/* ---- target --------------------------------------------------------------------- */

/* QEMU cannot tell the port of its NBD server, so it gets a socket that listens already. */
static int start_server(struct qemu *qemu, struct endpoint *endpoint)
{
	int fd = -1;
	int rv = endpoint_listen(qemu->vm->request, endpoint, &fd);

	if (rv == 0) {
		rv = qmp_give_fd(&qemu->qmp, PREFIX, fd);
	}
	if (rv != 0) {
		return rv;
	}
	return qmp_call(&qemu->qmp, "nbd-server-start", "{s:{s:s,s:{s:s}},s:s}", "addr", "type",
		"fd", "data", "str", PREFIX, "tls-creds", PSK_ID);
}

int mirror_export(struct qemu *qemu, const struct drives *drives, struct endpoint *endpoint)
{
	int rv = drives->count > 0 ? start_server(qemu, endpoint) : 0;
	char name[NAME_SIZE];

	for (size_t i = 0; rv == 0 && i < drives->count; i++) {
		name_of(i, name);
		rv = qmp_call(&qemu->qmp, "block-export-add", "{s:s,s:s,s:s,s:s,s:b}", "type",
			"nbd", "id", name, "name", name, "node-name", drives->nodes[i], "writable",
			true);
	}
	return rv;
}

int mirror_unexport(struct qemu *qemu)
{
	return qmp_optional(qmp_call(&qemu->qmp, "nbd-server-stop", NULL));
}

int mirror_release(struct qemu *qemu)
{
	int rv = qmp_call(&qemu->qmp, "query-block", NULL);

	for (size_t i = 0; rv == 0 && i < json_array_size(qemu->qmp.result); i++) {
		struct disk drive = {.path = text_of(writable_medium(qemu->qmp.result, i), "file")};

		rv = target_release(qemu->vm, &drive);
	}
	return rv;
}

/* ---- source --------------------------------------------------------------------- */

/* QEMU connects in its main loop, so a port that does not answer would block its monitor. */
static int reach_server(
	struct qemu *qemu, const struct endpoint *endpoint, char ret_ip[ENDPOINT_IP_SIZE])
{
	int fd = -1;
	int rv = endpoint_connect(qemu->vm->request, endpoint, endpoint->nbd_port, &fd, ret_ip);

	if (rv == 0) {
		(void)close(fd);
	}
	return rv;
}

/* A write of the guest waits for both copies, so a busy guest cannot outrun the mirror. A job
 * stays after its end, so that a later step can read its result. */
int mirror_start(struct qemu *qemu, const struct drives *drives, const struct endpoint *endpoint,
	int64_t bandwidth)
{
	char ip[ENDPOINT_IP_SIZE] = "";
	char name[NAME_SIZE];
	int rv = drives->count > 0 ? reach_server(qemu, endpoint, ip) : 0;

	for (size_t i = 0; rv == 0 && i < drives->count; i++) {
		json_int_t speed =
			(bandwidth + (int64_t)drives->count - 1) / (int64_t)drives->count;

		name_of(i, name);
		rv = qmp_call(&qemu->qmp, "blockdev-add", "{s:s,s:s,s:s,s:s,s:s,s:{s:s,s:s,s:s}}",
			"driver", "nbd", "node-name", name, "export", name, "tls-creds", PSK_ID,
			"discard", "unmap", "server", "type", "inet", "host", ip, "port",
			endpoint->nbd_port);
		if (rv == 0) {
			rv = qmp_call(&qemu->qmp, "blockdev-mirror",
				"{s:s,s:s,s:s,s:s,s:s,s:I,s:b}", "job-id", name, "device",
				drives->nodes[i], "target", name, "sync", "full", "copy-mode",
				"write-blocking", "speed", speed, "auto-dismiss", false);
		}
	}
	return rv;
}

static bool is_ours(const char *name)
{
	return strncmp(name, PREFIX, strlen(PREFIX)) == 0;
}

static int look_at_job(struct qemu *qemu, const json_t *job, bool is_ending, struct mirrors *sum)
{
	bool is_ready = strcmp(text_of(job, "status"), "ready") == 0;

	if (json_object_get(job, "error") != NULL) {
		return request_fail(qemu->vm->request, BLX_EFAILED,
			"copy a disk of %s: %s; see the unit's journal on the target",
			qemu->vm->name, text_of(job, "error"));
	}
	sum->ready += is_ready;
	sum->complete += strcmp(text_of(job, "status"), "concluded") == 0;
	sum->copied += json_integer_value(json_object_get(job, "current-progress"));
	sum->total += json_integer_value(json_object_get(job, "total-progress"));
	if (!is_ready || !is_ending) {
		return 0;
	}
	/* Without "force", a ready mirror completes, and the guest keeps its own disk. */
	return qmp_optional(
		qmp_call(&qemu->qmp, "block-job-cancel", "{s:s}", "device", text_of(job, "id")));
}

int mirror_look(struct qemu *qemu, bool is_ending, struct mirrors *ret_mirrors)
{
	struct mirrors sum = {0};
	int rv = qmp_call(&qemu->qmp, "query-jobs", NULL);
	json_t *jobs = json_incref(qemu->qmp.result);

	for (size_t i = 0; rv == 0 && i < json_array_size(jobs); i++) {
		if (is_ours(text_of(json_array_get(jobs, i), "id"))) {
			rv = look_at_job(qemu, json_array_get(jobs, i), is_ending, &sum);
		}
	}
	json_decref(jobs);
	if (rv == 0) {
		*ret_mirrors = sum;
	}
	return rv;
}

/* "yank" ends the writes that wait for a target which has vanished. */
static int drop_job(struct qemu *qemu, const json_t *job)
{
	const char *id = text_of(job, "id");
	int rv;

	if (strcmp(text_of(job, "status"), "concluded") == 0) {
		return qmp_call(&qemu->qmp, "job-dismiss", "{s:s}", "id", id);
	}
	rv = qmp_optional(qmp_call(&qemu->qmp, "yank", "{s:[{s:s,s:s}]}", "instances", "type",
		"block-node", "node-name", id));
	if (rv == 0) {
		rv = qmp_optional(qmp_call(&qemu->qmp, "job-cancel", "{s:s}", "id", id));
	}
	return rv != 0 ? rv : QEMU_AGAIN;
}

static int drop_node(struct qemu *qemu, const json_t *node)
{
	return qmp_call(
		&qemu->qmp, "blockdev-del", "{s:s}", "node-name", text_of(node, "node-name"));
}

/* Calls drop() for each item of a query whose field has one of our names. */
static int drop_each(struct qemu *qemu, const char *query, const char *field,
	int (*drop)(struct qemu *qemu, const json_t *item))
{
	int rv = qmp_call(&qemu->qmp, query, NULL);
	json_t *items = json_incref(qemu->qmp.result);

	for (size_t i = 0; rv >= 0 && i < json_array_size(items); i++) {
		const json_t *item = json_array_get(items, i);
		int dropped = is_ours(text_of(item, field)) ? drop(qemu, item) : 0;

		rv = dropped != 0 ? dropped : rv;
	}
	json_decref(items);
	return rv;
}

int mirror_drop(struct qemu *qemu)
{
	int rv = drop_each(qemu, "query-jobs", "id", drop_job);

	return rv != 0 ? rv : drop_each(qemu, "query-named-block-nodes", "node-name", drop_node);
}
