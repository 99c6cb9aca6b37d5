/* SPDX-License-Identifier: Apache-2.0 */
#include "data.h"

#include "data_copy.h"
#include "identity.h"

#include "core/base/error.h"
#include "core/os/text_file.h"
#include "store/record/table/names.h"
#include "systemd/units/allow_list.h"
#include "systemd/units/data_gate.h"
#include "systemd/units/unit_list.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- the lock -------------------------------------------------------------------- */

const char *data_run_dir(const struct data *data)
{
	const char *dir = strcmp(data->etc, "/etc") == 0 ? BLX__DATA_RUN_DIR : data->etc;

	(void)mkdir(dir, 0700);
	return dir;
}

/* The directory itself cannot be the lock: it may hang, and its program may lock it. */
int data_lock(struct data *data)
{
	const char *dir = data_run_dir(data);
	char path[PATH_MAX];
	int rv;

	(void)snprintf(
		path, sizeof path, "%s/%08" PRIx32 ".lock", dir, identity_key(data->claim.path));
	data->lock_fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (data->lock_fd < 0) {
		return request_fail(data->request, BLX_EIO, "lock %s: %s", path, strerror(errno));
	}
	rv = request_lock(data->request, data->lock_fd, path, -1);
	return rv != 0 ? rv : request_wait(data->request, 0);
}

void data_unlock(struct data *data)
{
	if (data->lock_fd >= 0) {
		(void)close(data->lock_fd);
		data->lock_fd = -1;
	}
}

/* ---- the verbs ------------------------------------------------------------------- */

/* Answers with the verdict, so a refusal is no failure of the request. */
static int data_survey(struct data *data)
{
	char why[BLX__DETAIL_MAX] = "";
	enum blx__data_refusal refusal;
	int rv = data_lock(data);

	rv = rv != 0 ? rv : data_open(data);
	if (rv != 0) {
		return rv;
	}
	refusal = blx__data_judge(&data->claim, &data->dir);
	if (refusal != BLX__DATA_PASSES) {
		blx__data_explain(&data->claim, &data->dir, refusal, why);
		make_printable(why);
	}
	return request_results(data->request,
		json_pack("{s:i, s:s, s:i, s:b}", "refusal", (int)refusal, "why", why, "content",
			(int)blx__data_content(&data->dir), "noauto", data->dir.is_noauto));
}

/* See units/data_gate.h. A request with a former id would refuse each start, so it must not stay.
 * stamp NULL: the gate judges as for a first start. */
static void leave_request(const struct data *data, json_t *stamp)
{
	const struct blx__data_claim *claim = &data->claim;
	const char *unit = request_text(data->request, "unit");
	json_t *request = json_pack("{s:s, s:s, s:s, s:s, s:s, s:i, s:s*, s:O*}", "verb", "survey",
		"service", claim->service, "node", claim->node, "unit", unit, "path", claim->path,
		"kind", (int)claim->kind, "drbd", request_text(data->request, "drbd"), "stamp",
		stamp);
	char line[REQUEST_LINE_MAX];
	size_t len = request != NULL ? json_dumpb(request, line, sizeof line - 1, JSON_COMPACT) : 0;
	char path[PATH_MAX];

	json_decref(request);
	(void)snprintf(path, sizeof path, "%s/%s", data_run_dir(data), unit);
	len = len < sizeof line ? len : 0;
	line[len] = '\n';
	if (len == 0 || blx__file_replace(path, line, len + 1, NULL) != 0) {
		(void)unlink(path);
	}
}

static int stamp_if_passed(struct data *data, bool syncs)
{
	struct blx__data_stamp stamp;
	struct blx__stamp_file file;
	uint64_t id;
	int rv = data_survey(data);

	if (rv != 0 || blx__data_judge(&data->claim, &data->dir) != BLX__DATA_PASSES) {
		return rv;
	}
	/* The unit may run on without a stamp, and systemd may restart it. */
	if (syncs && data->claim.stamp.id == 0) {
		leave_request(data, NULL);
	}
	if (getrandom(&id, sizeof id, 0) != (ssize_t)sizeof id ||
		(syncs && data->fd >= 0 && syncfs(data->fd) != 0)) {
		return request_fail(data->request, BLX_EIO, "sync %.120s: %s", data->claim.path,
			strerror(errno));
	}
	blx__data_next_stamp(&data->claim, &data->dir, id, &stamp, &file);
	rv = data_write_stamp(data, &file);
	rv = rv != 0 ? rv
		     : request_result(data->request, "stamp",
			       json_pack("{s:I, s:I, s:s, s:s}", "id", (json_int_t)stamp.id,
				       "serial", (json_int_t)stamp.serial, "node", stamp.node,
				       "identity", stamp.identity));
	if (rv == 0) {
		leave_request(data, json_object_get(data->request->results, "stamp"));
		data_keep_stamp(data, stamp.id);
	}
	return rv;
}

static int data_stamp(struct data *data)
{
	return stamp_if_passed(data, false);
}

/* The stamp must not reach the disk before the data that it vouches for. */
static int data_sync_and_stamp(struct data *data)
{
	return stamp_if_passed(data, true);
}

/* A verb returns the code of its answer. */
static const struct verb {
	const char *name;
	int (*perform)(struct data *data);
	bool copies; /* it needs copy=yes in the host's list */
} verbs[] = {
	{"survey", data_survey, false},
	{"inspect", data_inspect, false},
	{"stamp", data_stamp, false},
	{"close", data_sync_and_stamp, false},
	{"can-send", data_can_send, true},
	{"can-receive", data_can_receive, true},
	{"send", data_send, true},
	{"receive", data_receive, true},
	{NULL, NULL, false},
};

/* ---- the request ----------------------------------------------------------------- */

static bool is_name(const char *text)
{
	return text != NULL && text[0] != '\0' && strlen(text) < BLX_NAME_SIZE;
}

static bool read_stamp(json_t *object, struct blx__data_stamp *ret_stamp)
{
	json_int_t id = 0;
	json_int_t serial = 0;
	const char *node = "";
	const char *identity = "";

	if (object != NULL && json_unpack(object, "{s?I, s?I, s?s, s?s}", "id", &id, "serial",
				      &serial, "node", &node, "identity", &identity) != 0) {
		return false;
	}
	*ret_stamp = (struct blx__data_stamp){.id = id, .serial = serial};
	(void)snprintf(ret_stamp->node, sizeof ret_stamp->node, "%s", node);
	(void)snprintf(ret_stamp->identity, sizeof ret_stamp->identity, "%s", identity);
	return id >= 0 && id <= BLX__STAMP_NUMBER_MAX && serial >= 0 &&
	       serial <= BLX__STAMP_NUMBER_MAX;
}

static int read_claim(struct request *request, struct blx__data_claim *ret_claim)
{
	struct blx__data_claim claim = {.service = request_text(request, "service"),
		.node = request_text(request, "node"),
		.cluster = request_text(request, "cluster"),
		.path = request_text(request, "path"),
		.is_accepted = json_is_true(json_object_get(request->body, "accepted")),
		.has_run = json_is_true(json_object_get(request->body, "has_run"))};
	int64_t kind = 0;
	int rv = request_number(request, "kind", BLX__DATA_REPLICATED, &kind);

	rv = rv != 0 ? rv : request_number(request, "epoch", BLX__STAMP_NUMBER_MAX, &claim.epoch);
	if (rv == 0 &&
		(kind == BLX__DATA_NONE || !is_name(claim.service) || !is_name(claim.node) ||
			(claim.cluster != NULL && strspn(claim.cluster, "0123456789abcdef") !=
							  strlen(claim.cluster)) ||
			claim.path == NULL || strlen(claim.path) >= BLX__DETAIL_MAX ||
			request_text(request, "unit") == NULL ||
			!blx__unit_name_ok(request_text(request, "unit")) ||
			!read_stamp(json_object_get(request->body, "stamp"), &claim.stamp))) {
		return request_fail(request, BLX_EINVAL,
			"read request: it needs a service, a node, a unit, a path and a kind, and "
			"may have a stamp; see blixard-helper(8)");
	}
	claim.kind = (enum blx__data_kind)kind;
	*ret_claim = claim;
	return rv;
}

static int check_list(struct data *data, bool copies)
{
	blx_error why = BLX_ERROR_INIT;
	const char *drbd = request_text(data->request, "drbd");
	const char *unit = request_text(data->request, "unit");
	struct blx__allow_list *list;
	char line[BLX__DETAIL_MAX];
	char path[PATH_MAX];
	int rv;

	(void)snprintf(path, sizeof path, "%s/blixard.units", data->etc);
	list = blx__allow_list_create(path, strcmp(data->etc, "/etc") == 0 ? BLX__KEPT_LIST : NULL);
	if (list == NULL) {
		return BLX_ENOMEM;
	}
	rv = blx__allow_list_update(list, &why);
	if (rv == 0) {
		rv = copies ? blx__allow_list_check_copy(list, data->claim.path, unit, &why)
			    : blx__allow_list_check_data(list, data->claim.path, drbd, unit, &why);
	} else if (access(path, F_OK) != 0) { /* a member that is root needs no list otherwise */
		blx__allow_data_line(data->claim.path, drbd, line, sizeof line);
		(void)blx__error_set(&why, rv, "%.100s is missing; it needs the line \"%s%s\"",
			path, line, copies ? " copy=yes" : "");
	}
	if (rv == 0 && copies) {
		data->owners = blx__allow_list_find_copy(list, data->claim.path, unit)->owners;
	}
	blx__allow_list_destroy(list);
	return rv != 0 ? request_fail(data->request, rv, "%s", why.message) : 0;
}

int data_serve(struct request *request, const char *etc)
{
	struct data data = {.request = request, .etc = etc, .lock_fd = -1, .fd = -1};
	const char *name = request_text(request, "verb");
	const struct verb *verb = verbs;
	int rv;

	while (verb->name != NULL && (name == NULL || strcmp(verb->name, name) != 0)) {
		verb++;
	}
	if (verb->name == NULL) {
		return request_fail(request, BLX_ENOSYS,
			"blixard-helper does not know the verb; upgrade it on this host");
	}
	rv = read_claim(request, &data.claim);
	rv = rv != 0 ? rv : check_list(&data, verb->copies);
	rv = rv != 0 ? rv : verb->perform(&data);
	data_close(&data); /* before the answer, because an unmount may follow it at once */
	data_unlock(&data);
	return rv;
}
