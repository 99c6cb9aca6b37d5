/* SPDX-License-Identifier: Apache-2.0 */
/* The source of a copy of local data (data_copy.h). */
#include "data_copy.h"

#include "data_owners.h"
#include "endpoint.h"
#include "identity.h"
#include "rsync.h"
#include "tree_survey.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ROUNDS_MAX    4
#define BANDWIDTH_MAX (INT64_C(1) << 40)

/* After a round this short, another one would not shorten the outage. */
#define SHORT_ROUND_MS 2000

struct send {
	struct data_copy copy;
	struct endpoint endpoint;
	int64_t bandwidth;
	bool is_last; /* the service has stopped */
	struct tree_survey survey;
	json_t *numbers; /* owned; the target's, of the owners */
	json_t *answer;  /* owned; the last one of the target */
	/* Of the last round. */
	struct rsync_outcome outcome;
	bool is_same;
};

/* Opens the directory, and checks it as before a start. The caller has the lock. */
static int open_checked(struct data *data)
{
	char why[BLX__DETAIL_MAX];
	enum blx__data_refusal refusal;
	int rv = data_open(data);

	if (rv != 0) {
		return rv;
	}
	refusal = blx__data_judge(&data->claim, &data->dir);
	if (refusal == BLX__DATA_PASSES && !data->dir.exists) {
		return request_fail(data->request, BLX_ENOENT,
			"%.100s does not exist, so there is nothing to copy; correct the path by "
			"--data",
			data->claim.path);
	}
	if (refusal != BLX__DATA_PASSES) {
		blx__data_explain(&data->claim, &data->dir, refusal, why);
		return request_fail(data->request, BLX_ECONFLICT, "%s", why);
	}
	return 0;
}

/* A stamp of release 0.4 lacks the identity that the last pass needs, and the stop may not write
 * another stamp. The directory has passed the check. */
static int bind_stamp(struct data *data)
{
	struct blx__stamp_file file = data->dir.file;

	if (file.state != BLX__STAMP_CURRENT || file.identity[0] != '\0') {
		return 0;
	}
	blx__stamp_file_bind(&file, &data->dir);
	return data_write_stamp(data, &file);
}

/* The lock is not kept, because the stop of the service needs it. */
static int open_source(struct data *data)
{
	int rv = data_lock(data);

	rv = rv != 0 ? rv : open_checked(data);
	rv = rv != 0 ? rv : bind_stamp(data);
	data_unlock(data);
	return rv;
}

int data_can_send(struct data *data)
{
	int rv = data_copy_offer(data);

	return rv != 0 ? rv : open_source(data);
}

/* ---- questions to the target ---------------------------------------------------- */

static int hear(struct send *send)
{
	const char *error;
	int rv;

	json_decref(send->answer);
	send->answer = NULL;
	rv = tunnel_receive(&send->copy.tunnel, &send->answer);
	error = json_string_value(json_object_get(send->answer, "error"));
	return error != NULL ? request_fail(send->copy.data->request, BLX_EFAILED, "%s", error)
			     : rv;
}

static int tell(struct send *send, const char *step)
{
	return tunnel_send(&send->copy.tunnel, json_pack("{s:s}", "step", step));
}

static int begin(struct send *send)
{
	struct data_copy *copy = &send->copy;
	const char *proposal = owners_propose(copy->data);
	struct stat probe;
	int rv = hear(send);

	if (rv == 0) {
		rv = tunnel_send(&copy->tunnel,
			json_pack("{s:s, s:s, s:b, s:b, s:b, s:b, s:O, s:I}", "step", "begin",
				"owners_by", proposal, "has_user_xattrs",
				send->survey.has_user_xattrs, "has_security_xattrs",
				send->survey.has_security_xattrs, "has_acls", send->survey.has_acls,
				"has_probe",
				fstatat(copy->data->fd, copy->probe, &probe, AT_SYMLINK_NOFOLLOW) ==
					0,
				"owners", send->survey.owners, "used",
				(json_int_t)(send->is_last ? 0 : send->survey.used)));
	}
	rv = rv != 0 ? rv : hear(send);
	send->numbers = json_incref(json_object_get(send->answer, "numbers"));
	copy->digest.numbers = send->numbers;
	copy->keeps_numbers = json_is_true(json_object_get(send->answer, "keeps_numbers"));
	if (rv == 0 && !copy->keeps_numbers && strcmp(proposal, "numbers") == 0) {
		return request_fail(copy->data->request, BLX_ECONFLICT,
			"owners=numbers needs a newer release on the target");
	}
	return rv;
}

static int fail_with_rsync(const struct send *send)
{
	return request_fail(send->copy.data->request, BLX_EFAILED, "%s (exit status %d of rsync)",
		send->outcome.cause, send->outcome.status);
}

static int pass(struct send *send, bool reports)
{
	struct data_copy *copy = &send->copy;
	const char *cause;
	int status;
	int rv = tell(send, "pass");

	if (rv == 0) {
		rv = rsync_send(&copy->tunnel, copy->data->fd, copy->keeps_numbers, send->bandwidth,
			reports ? send->survey.size : 0, &send->outcome);
	}
	rv = rv != 0 ? rv : hear(send);
	if (rv != 0) {
		return rv;
	}
	status = send->outcome.status;
	cause = json_string_value(json_object_get(send->answer, "cause"));
	/* If the receiver fails, the sender only finds that its peer has gone. */
	if (cause != NULL && cause[0] != '\0' && status < RSYNC_SIGNALED) {
		(void)snprintf(send->outcome.cause, sizeof send->outcome.cause, "%s", cause);
	}
	return status == 0 || (!send->is_last &&
				      (status == RSYNC_PARTIAL || status == RSYNC_VANISHED))
		       ? 0
		       : fail_with_rsync(send);
}

static int compare(struct send *send)
{
	struct data_copy *copy = &send->copy;
	struct blx__buf list;
	int rv = tell(send, "scan");

	rv = rv != 0 ? rv : tree_digest_scan(&copy->digest, &copy->walk, copy->data->fd);
	rv = rv != 0 ? rv : hear(send);
	if (rv != 0) {
		return rv;
	}
	blx__buf_init(&list);
	tree_digest_list(&copy->digest, &list);
	rv = blx__buf_ok(&list) ? tunnel_write(&copy->tunnel, list.data, list.len) : BLX_ENOMEM;
	blx__buf_finish(&list);
	rv = rv != 0 ? rv : hear(send);
	send->is_same = rv == 0 && json_is_true(json_object_get(send->answer, "is_same"));
	return rv;
}

/* ---- while the service runs ----------------------------------------------------- */

/* A file that shrinks while it is read is an error to rsync, but not in every round. */
static int send_most(struct send *send)
{
	bool was_clean = false;

	for (unsigned round = 0; round < ROUNDS_MAX; round++) {
		int64_t began_ms = now_ms();
		int rv = pass(send, round == 0);

		rv = rv != 0 ? rv : compare(send);
		if (rv != 0) {
			return rv;
		}
		was_clean = was_clean || send->outcome.status != RSYNC_PARTIAL;
		/* The second round sends what only the digests have shown. It also remembers the
		 * files that were too new for the first. */
		if (was_clean && now_ms() - began_ms < SHORT_ROUND_MS &&
			(send->is_same || round > 0)) {
			return 0;
		}
	}
	return was_clean ? 0 : fail_with_rsync(send);
}

/* ---- after its stop ------------------------------------------------------------- */

/* A start that has come between has changed the stamp. An empty directory must stay empty. */
static int seal(struct send *send)
{
	struct data *data = send->copy.data;
	const struct blx__data_dir before = data->dir;
	int64_t serial = before.file.serial > data->claim.stamp.serial ? before.file.serial
								       : data->claim.stamp.serial;
	int rv = data_lock(data);

	rv = rv != 0 ? rv : open_checked(data);
	if (rv == 0 &&
		(data->dir.file.serial != before.file.serial || data->dir.inode != before.inode)) {
		rv = request_fail(data->request, BLX_ECONFLICT,
			"%.100s was stamped or replaced during the copy; migrate again",
			data->claim.path);
	}
	if (rv == 0 && !data->dir.is_empty) {
		rv = data_copy_flag(data, BLX__STAMP_SENT, serial);
	}
	data_unlock(data);
	if (rv == 0) {
		rv = tunnel_send(&send->copy.tunnel,
			json_pack("{s:s, s:I}", "step", "seal", "serial", (json_int_t)serial));
	}
	return rv != 0 ? rv : hear(send);
}

static int send_rest(struct send *send)
{
	const char *path;

	for (unsigned round = 0; round < ROUNDS_MAX; round++) {
		int rv = pass(send, false);

		rv = rv != 0 ? rv : compare(send);
		if (rv != 0 || send->is_same) {
			return rv != 0 ? rv : seal(send);
		}
	}
	path = json_string_value(json_object_get(send->answer, "path"));
	return request_fail(send->copy.data->request, BLX_ECORRUPT,
		"the copy of %.50s%.60s differs after %d passes; does another program write there?",
		send->copy.data->claim.path, path != NULL ? path : "", ROUNDS_MAX);
}

/* ---- the verb ------------------------------------------------------------------- */

static int send_by(struct send *send, int run_fd)
{
	struct data_copy *copy = &send->copy;
	char name[32];
	int rv = begin(send);

	(void)snprintf(
		name, sizeof name, "%08" PRIx32 ".digests", identity_key(copy->data->claim.path));
	if (rv == 0 && send->is_last) {
		tree_digest_load(&copy->digest, run_fd, name);
		rv = send_rest(send);
	} else if (rv == 0) {
		rv = send_most(send);
		tree_digest_save(&copy->digest, run_fd, name);
	}
	return rv != 0 ? rv
		       : request_results(copy->data->request,
				 json_pack("{s:I, s:I}", "total", (json_int_t)send->survey.size,
					 "read", (json_int_t)copy->digest.read));
}

static int connect_and_send(struct send *send, int run_fd)
{
	struct data_copy *copy = &send->copy;
	struct tree_walk walk = {.request = copy->data->request, .root = copy->walk.root};
	char ip[ENDPOINT_IP_SIZE];
	int fd = -1;
	int rv = tree_survey(&walk, copy->data->fd, &send->survey);

	if (rv == 0) {
		rv = endpoint_connect(
			walk.request, &send->endpoint, send->endpoint.nbd_port, &fd, ip);
	}
	if (rv != 0) {
		return rv;
	}
	rv = tunnel_open(&copy->tunnel, walk.request, fd, copy->psk, false);
	rv = rv != 0 ? rv : send_by(send, run_fd);
	tunnel_close(&copy->tunnel);
	return rv;
}

int data_send(struct data *data)
{
	struct send send = {.is_last = json_is_true(json_object_get(data->request->body, "last"))};
	int rv = data_copy_init(&send.copy, data, true);
	int run_fd = open(data_run_dir(data), O_PATH | O_DIRECTORY | O_CLOEXEC);

	rv = rv != 0 ? rv : endpoint_parse(data->request, &send.endpoint);
	rv = rv != 0 ? rv
		     : request_number(data->request, "bandwidth", BANDWIDTH_MAX, &send.bandwidth);
	rv = rv != 0 ? rv : open_source(data);
	rv = rv != 0 ? rv : connect_and_send(&send, run_fd);
	if (run_fd >= 0) {
		(void)close(run_fd);
	}
	json_decref(send.survey.owners);
	json_decref(send.numbers);
	json_decref(send.answer);
	data_copy_finish(&send.copy);
	return rv;
}
