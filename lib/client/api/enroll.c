/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Enrolling a client of another host. Its key is on disk before the token is used, in a file of its
 * own. An interrupted call can therefore be repeated: the cluster recognizes the client by its key.
 */
#include <blixard/client.h>
#include <blixard/record.h>

#include "client/handle/enrolled.h"
#include "client/handle/join.h"
#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/files.h"
#include "store/request/invite.h"
#include "store/request/join.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

void blx_enroll_opts_init(blx_enroll_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_enroll_opts)BLX_ENROLL_OPTS_INIT;
	}
}

struct enrolling {
	const char *path; /* of the credentials */
	char *next;       /* owned; has the key until the client is enrolled */
	bool is_new;      /* this call has made the key */
	uint32_t timeout_ms;
	struct blx__invite invite;
	struct blx__enrolled client;
};

static int invite_check(const char *token, struct blx__invite *ret_invite, blx_error *error)
{
	int rv = token != NULL ? blx__invite_parse(token, ret_invite) : BLX_EINVAL;

	if (rv != 0) {
		return blx__error_set(error, rv, "enroll: %s",
			rv == BLX_EVERSION ? "the token is from a newer version: upgrade this host"
					   : "not the whole text of a token: copy all that "
					     "\"blixard token create\" printed");
	}
	if (ret_invite->role != BLX_TOKEN_CLIENT) {
		return blx__error_set(error, BLX_EINVAL, "enroll: this token is for %s",
			ret_invite->role == BLX_TOKEN_REGION
				? "a cluster; use \"blixard region follow\""
				: "a member; use \"blixard cluster join\"");
	}
	if (ret_invite->hosts[0].pins.count == 0) {
		return blx__error_set(error, BLX_EINVAL,
			"enroll: the members do not encrypt, so they accept no clients on other "
			"hosts");
	}
	return 0;
}

/* ---- the key ------------------------------------------------------------------------- */

/* Returns whether the credentials in the file belong to the client that the token names. */
static bool is_invited(const struct enrolling *enrolling)
{
	const struct blx__enrolled *client = &enrolling->client;

	return strcmp(client->name, enrolling->invite.name) == 0 &&
	       memcmp(client->cluster_id, enrolling->invite.cluster_id,
		       sizeof client->cluster_id) == 0;
}

static int key_make(struct enrolling *enrolling, blx_error *error)
{
	struct blx__enrolled *client = &enrolling->client;
	int rv;

	blx__enrolled_finish(client);
	*client = (struct blx__enrolled){.cluster = ""};
	memcpy(client->name, enrolling->invite.name, sizeof client->name);
	memcpy(client->cluster_id, enrolling->invite.cluster_id, sizeof client->cluster_id);
	enrolling->is_new = true;
	rv = blx__keypair_make(&client->key, error);
	return rv == 0 ? blx__enrolled_write(enrolling->next, client, error) : rv;
}

/* Takes the key of an earlier call, or makes one. */
static int key_take(struct enrolling *enrolling, blx_error *error)
{
	const struct blx__enrolled *client = &enrolling->client;
	int rv = blx__enrolled_read(enrolling->path, &enrolling->client, error);

	if (rv == 0 && !is_invited(enrolling)) {
		return blx__error_set(error, BLX_EEXIST,
			"enroll: %.120s has the credentials of %s for the cluster %s; remove it, "
			"or choose another file",
			enrolling->path, client->name, client->cluster);
	}
	if (rv != BLX_ENOENT) {
		return rv;
	}
	if (blx__enrolled_read(enrolling->next, &enrolling->client, NULL) == 0 &&
		is_invited(enrolling)) {
		return blx__error_leave(0, error);
	}
	return blx__error_leave(key_make(enrolling, error), error);
}

/* ---- the cluster --------------------------------------------------------------------- */

static int answer_take(struct enrolling *enrolling, const struct blx__buf *answer, blx_error *error)
{
	struct blx__enrolled *client = &enrolling->client;
	struct blx__joined joined;
	struct blx__reader hosts;

	if (blx__joined_get(answer->data, answer->len, &joined) != 0 ||
		memcmp(joined.cluster_id, client->cluster_id, sizeof joined.cluster_id) != 0) {
		return blx__error_set(error, BLX_EPROTO,
			"enroll: the answer is malformed, or belongs to another cluster than the "
			"token");
	}
	hosts = blx__reader_of(joined.rest, joined.rest_len);
	memcpy(client->cluster, joined.cluster, sizeof client->cluster);
	if (!blx__hosts_get(&hosts, &client->hosts) || client->hosts.count == 0) {
		return blx__error_set(
			error, BLX_EPROTO, "enroll: the answer names no members that encrypt");
	}
	return 0;
}

static int ask(struct enrolling *enrolling, blx_error *error)
{
	struct blx__join_opts opts = {.invite = &enrolling->invite,
		.key = &enrolling->client.key,
		.address = "",
		.timeout_ms = enrolling->timeout_ms};
	struct blx__buf answer;
	int rv;

	blx__buf_init(&answer);
	rv = blx__join(&opts, &answer, error);
	if (rv == 0) {
		rv = answer_take(enrolling, &answer, error);
	}
	blx__buf_finish(&answer);
	return rv;
}

static void next_remove(const struct enrolling *enrolling)
{
	(void)blx__files_posix.ops->remove(&blx__files_posix, enrolling->next, NULL);
}

static int enroll(struct enrolling *enrolling, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv = key_take(enrolling, error);

	if (rv != 0) {
		return rv;
	}
	rv = ask(enrolling, &why);
	if (rv != 0) {
		/* After an unknown outcome or an earlier call, the cluster may know the key. */
		if (why.outcome != BLX_OUTCOME_UNKNOWN && (enrolling->is_new || rv == BLX_EPERM)) {
			next_remove(enrolling);
		}
		blx__error_copy(error, &why);
		return rv;
	}
	rv = blx__enrolled_write(enrolling->path, &enrolling->client, error);
	if (rv == 0) {
		next_remove(enrolling);
	}
	return rv;
}

int blx_client_enroll(const blx_enroll_opts *user_opts, blx_error *error)
{
	BLX__ENTER(error);

	struct enrolling enrolling = {.path = NULL};
	blx_enroll_opts opts;
	size_t size;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_ENROLL_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (opts.credentials == NULL || opts.credentials[0] == '\0') {
		return blx__error_set(
			error, BLX_EINVAL, "enroll: needs a path for the credentials");
	}
	rv = invite_check(opts.token, &enrolling.invite, error);
	if (rv != 0) {
		return rv;
	}
	size = strlen(opts.credentials) + sizeof ".next";
	enrolling.next = blx__malloc(size);
	if (enrolling.next == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "enroll: out of memory");
	}
	(void)snprintf(enrolling.next, size, "%s.next", opts.credentials);
	enrolling.path = opts.credentials;
	enrolling.timeout_ms = opts.timeout_ms != 0 ? opts.timeout_ms : BLX_TIMEOUT_DEFAULT_MS;
	rv = enroll(&enrolling, error);
	blx__enrolled_finish(&enrolling.client);
	blx__wipe(&enrolling.invite, sizeof enrolling.invite);
	blx__free(enrolling.next);
	return rv;
}
