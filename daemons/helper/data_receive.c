/* SPDX-License-Identifier: Apache-2.0 */
/* The target of a copy of local data (data_copy.h). It has the lock while a source is connected. */
#include "data_copy.h"

#include "data_owners.h"
#include "endpoint.h"
#include "rsync.h"
#include "tree_survey.h"

#include "store/record/service/data_move.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

struct receive {
	struct data_copy copy;
	json_t *question; /* owned; the last one of the source */
	bool is_same;     /* the last step has compared the digests, and found no difference */
	bool is_sealed;
};

/* ---- the directory -------------------------------------------------------------- */

static int open_target(struct data *data)
{
	int rv = data_lock(data);

	rv = rv != 0 ? rv : data_open(data);
	if (rv == 0 && data->dir.is_unmounted) {
		return request_fail(data->request, BLX_ECONFLICT,
			"%.100s is not mounted; mount it there", data->claim.path);
	}
	if (rv == 0 && !blx__data_is_dispensable(&data->claim, &data->dir) &&
		!json_is_true(json_object_get(data->request->body, "replace"))) {
		return request_fail(data->request, BLX_ECONFLICT,
			"%.40s has other files; move them away, or delete them: blixard svc "
			"migrate %s --to %s --copy-data --replace",
			data->claim.path, data->claim.service, data->claim.node);
	}
	return rv;
}

int data_can_receive(struct data *data)
{
	int rv = data_copy_offer(data);

	return rv != 0 ? rv : open_target(data);
}

/* Its parent gets no owner from the copy, so it must exist. */
static int make_dir(struct data *data)
{
	const char *path = data->claim.path;
	struct data parent = *data;
	char above[BLX__DETAIL_MAX];
	const char *name = strrchr(path, '/') + 1;
	int rv;

	(void)snprintf(above, sizeof above, "%.*s", (int)(name - 1 - path), path);
	parent.claim.path = above;
	rv = data_open(&parent);
	if (rv == 0 && parent.fd < 0) {
		rv = request_fail(
			data->request, BLX_ENOENT, "%.100s does not exist; create it", above);
	} else if (rv == 0 && (mkdirat(parent.fd, name, 0700) != 0 || fsync(parent.fd) != 0)) {
		rv = request_fail(
			data->request, BLX_EIO, "create %.100s: %s", path, strerror(errno));
	}
	data_close(&parent);
	return rv != 0 ? rv : data_open(data);
}

/* The survey also finds a mount inside the directory. */
static int check_space(struct data_copy *copy, int64_t needed)
{
	struct data *data = copy->data;
	struct tree_survey own;
	struct statvfs system;
	int64_t room;
	int rv = tree_survey(&copy->walk, data->fd, &own);

	json_decref(own.owners);
	if (rv != 0 || fstatvfs(data->fd, &system) != 0 || system.f_blocks == 0) {
		return rv;
	}
	room = own.used + (int64_t)(system.f_bavail * system.f_frsize);
	return room >= needed
		       ? 0
		       : request_fail(data->request, BLX_EIO,
				 "the data takes %" PRId64 " MiB, and %.80s has space for %" PRId64
				 " MiB; free some there",
				 (needed >> 20) + 1, data->claim.path, room >> 20);
}

/* rsync would drop them without a word, and only the last pass could fail for it. */
static int check_acls(const struct data *data)
{
	return fgetxattr(data->fd, "system.posix_acl_access", NULL, 0) >= 0 || errno != ENOTSUP
		       ? 0
		       : request_fail(data->request, BLX_ENOSYS,
				 "the data has ACLs, which are not supported in %.80s; mount it "
				 "with them",
				 data->claim.path);
}

/* Likewise. key stands for all attributes of its namespace. */
static int check_xattrs(const struct data *data, const char *key)
{
	if (fsetxattr(data->fd, key, "", 0, 0) == 0) {
		(void)fremovexattr(data->fd, key);
		return 0;
	}
	if (errno == ENOTSUP) {
		return request_fail(data->request, BLX_ENOSYS,
			"the data has attributes named %.*s*, which are not supported in %.80s",
			(int)strcspn(key, ".") + 1, key, data->claim.path);
	}
	return errno == EPERM && key[0] == 's'
		       ? request_fail(data->request, BLX_EPERM,
				 "the data has attributes named security.*; give "
				 "blixard-data@.service "
				 "a drop-in with CapabilityBoundingSet=CAP_SYS_ADMIN there")
		       : 0;
}

static int check_attributes(const struct data *data, const json_t *question)
{
	int rv = json_is_true(json_object_get(question, "has_acls")) ? check_acls(data) : 0;

	if (rv == 0 && json_is_true(json_object_get(question, "has_user_xattrs"))) {
		rv = check_xattrs(data, "user.blixard");
	}
	if (rv == 0 && json_is_true(json_object_get(question, "has_security_xattrs"))) {
		rv = check_xattrs(data, "security.blixard");
	}
	return rv;
}

/* ---- the steps ------------------------------------------------------------------ */

static int hear(struct receive *receive)
{
	json_decref(receive->question);
	receive->question = NULL;
	return tunnel_receive(&receive->copy.tunnel, &receive->question);
}

/* A source that sees the probe has this very directory, by whichever path or file server. */
static int greet(struct receive *receive)
{
	struct data_copy *copy = &receive->copy;
	struct data *data = copy->data;
	int rv = 0;

	data_act_as_owner(data);
	if (mknodat(data->fd, copy->probe, S_IFREG | 0644, 0) != 0 && errno != EEXIST) {
		rv = request_fail(data->request, BLX_EIO, "write to %.100s: %s", data->claim.path,
			strerror(errno));
	}
	data_act_as_root();
	rv = rv != 0 ? rv : tunnel_send(&copy->tunnel, json_object());
	rv = rv != 0 ? rv : hear(receive);
	data_act_as_owner(data);
	(void)unlinkat(data->fd, copy->probe, 0);
	data_act_as_root();
	if (rv == 0 && !json_is_false(json_object_get(receive->question, "has_probe"))) {
		return request_fail(data->request, BLX_ECONFLICT,
			"%.60s is the same directory on both hosts; stop the service, and declare "
			"its data as shared",
			data->claim.path);
	}
	return rv;
}

static int begin(struct receive *receive)
{
	struct data_copy *copy = &receive->copy;
	struct data *data = copy->data;
	json_t *numbers = NULL;
	int64_t used;
	int rv = open_target(data);

	rv = rv != 0 || data->dir.exists ? rv : make_dir(data);
	rv = rv != 0 ? rv : greet(receive);
	used = json_integer_value(json_object_get(receive->question, "used"));
	rv = rv != 0 || used <= 0 ? rv : check_space(copy, used);
	rv = rv != 0 ? rv : check_attributes(data, receive->question);
	if (rv == 0) {
		rv = owners_decide(data,
			json_string_value(json_object_get(receive->question, "owners_by")),
			json_object_get(receive->question, "owners"), &numbers);
	}
	copy->keeps_numbers = numbers == NULL;
	rv = rv != 0 ? rv : data_copy_flag(data, BLX__STAMP_PARTIAL, 0);
	if (rv == 0) {
		rv = tunnel_send(&copy->tunnel, json_pack("{s:O*, s:b}", "numbers", numbers,
							"keeps_numbers", copy->keeps_numbers));
	}
	json_decref(numbers);
	return rv;
}

/* The source decides whether a failure of rsync matters. */
static int pass(struct receive *receive)
{
	struct data_copy *copy = &receive->copy;
	struct rsync_outcome outcome;
	int rv = rsync_receive(&copy->tunnel, copy->data->fd, copy->keeps_numbers, &outcome);

	return rv != 0 ? rv
		       : tunnel_send(&copy->tunnel, json_pack("{s:s}", "cause", outcome.cause));
}

static int compare(struct receive *receive)
{
	struct data_copy *copy = &receive->copy;
	char path[BLX_NAME_SIZE] = "";
	struct blx__buf list;
	int rv = tree_digest_scan(&copy->digest, &copy->walk, copy->data->fd);

	blx__buf_init(&list);
	rv = rv != 0 ? rv : tunnel_send(&copy->tunnel, json_object());
	rv = rv != 0 ? rv : tunnel_read(&copy->tunnel, &list);
	if (rv == 0) {
		rv = tree_digest_compare(
			&copy->digest, &copy->walk, copy->data->fd, &list, &receive->is_same, path);
	}
	blx__buf_finish(&list);
	return rv != 0 ? rv
		       : tunnel_send(&copy->tunnel, json_pack("{s:b, s:s}", "is_same",
							    receive->is_same, "path", path));
}

/* The scan has synced the data. The directory may have another owner by now. */
static int seal(struct receive *receive)
{
	struct data *data = receive->copy.data;
	int64_t serial = json_integer_value(json_object_get(receive->question, "serial"));
	uint64_t inode = data->dir.inode;
	int rv = data_open(data);

	if (rv == 0 && (data->dir.file.state != BLX__STAMP_PARTIAL || data->dir.inode != inode ||
			       serial <= 0 || serial > BLX__STAMP_NUMBER_MAX)) {
		rv = request_fail(data->request, BLX_ECONFLICT,
			"%.100s was stamped or replaced during the copy; migrate again",
			data->claim.path);
	}
	if (rv == 0) {
		rv = data_copy_flag(
			data, data->dir.is_empty ? BLX__STAMP_ABSENT : BLX__STAMP_SENT, serial);
	}
	receive->is_sealed = rv == 0;
	return rv != 0 ? rv : tunnel_send(&receive->copy.tunnel, json_object());
}

static int step(struct receive *receive)
{
	const char *name = text_of(receive->question, "step");
	bool was_same = receive->is_same;

	receive->is_same = false;
	if (strcmp(name, "pass") == 0) {
		return pass(receive);
	}
	if (strcmp(name, "scan") == 0) {
		return compare(receive);
	}
	if (strcmp(name, "seal") == 0 && was_same) {
		return seal(receive);
	}
	return request_fail(receive->copy.data->request, BLX_EPROTO,
		"the source has asked for an unknown step; install the same release on both hosts");
}

/* ---- the verb ------------------------------------------------------------------- */

/* Waits until the source has read the cause: a close with unread bytes would discard it. */
static void give_up(struct receive *receive, int code)
{
	struct request *request = receive->copy.data->request;
	blx_error cause = request->error;
	char text[BLX_NAME_SIZE + 2 + sizeof cause.message];

	(void)snprintf(text, sizeof text, "%.63s: %s", receive->copy.data->claim.node,
		cause.message[0] != '\0' ? cause.message : blx_strerror(code));
	make_printable(text);
	if (tunnel_send(&receive->copy.tunnel, json_pack("{s:s}", "error", text)) == 0) {
		(void)hear(receive);
	}
	request->error = cause;
}

/* Returns 0 also if the peer has gone, or is a stranger. */
static int serve(struct receive *receive, int fd)
{
	struct data_copy *copy = &receive->copy;
	int rv = tunnel_open(&copy->tunnel, copy->data->request, fd, copy->psk, true);

	receive->is_same = false;
	rv = rv != 0 ? rv : begin(receive);
	while (rv == 0 && !receive->is_sealed) {
		rv = hear(receive);
		rv = rv != 0 ? rv : step(receive);
	}
	data_close(copy->data);
	data_unlock(copy->data);
	if (rv != 0 && rv != BLX_ECONNECT && rv != BLX_ECANCELED) {
		give_up(receive, rv);
	}
	tunnel_close(&copy->tunnel);
	return rv == BLX_ECONNECT ? 0 : rv;
}

static int listen_and_serve(struct receive *receive, struct endpoint *endpoint)
{
	struct request *request = receive->copy.data->request;
	struct pollfd fds[] = {
		{.fd = -1, .events = POLLIN}, {.fd = request->in, .events = POLLRDHUP}};
	char address[ENDPOINT_TEXT_SIZE];
	int rv = endpoint_listen(request, endpoint, &fds[0].fd);

	if (rv != 0) {
		return rv;
	}
	(void)fcntl(fds[0].fd, F_SETFL, O_NONBLOCK);
	endpoint_format(endpoint, address);
	rv = request_progress(request, json_pack("{s:s}", "address", address));
	while (rv == 0 && !receive->is_sealed) {
		int fd = poll(fds, 2, -1) > 0 ? accept4(fds[0].fd, NULL, NULL, SOCK_CLOEXEC) : -1;

		rv = fd >= 0 ? serve(receive, fd) : request_wait(request, 10);
	}
	(void)close(fds[0].fd);
	return rv;
}

int data_receive(struct data *data)
{
	struct receive receive = {.question = NULL};
	struct endpoint endpoint;
	int rv = data_copy_init(&receive.copy, data, false);

	rv = rv != 0 ? rv : endpoint_resolve(data->request, &endpoint);
	rv = rv != 0 ? rv : listen_and_serve(&receive, &endpoint);
	json_decref(receive.question);
	data_copy_finish(&receive.copy);
	return rv;
}
