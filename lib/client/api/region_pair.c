/* SPDX-License-Identifier: Apache-2.0 */
/* This process carries the voters of each cluster to the other one. The secret of the token stays
 * here, and the key for the connection is used once. */
#include "client/api/region_pair.h"

#include "client/handle/client.h"
#include "client/handle/join.h"
#include "core/base/mem.h"
#include "core/rpc/frame.h"

#include <blixard/record.h>
#include <stdio.h>
#include <string.h>

/* The rest of a joiner's frame is for the other parts of its request. */
#define PAIR_LEN_MAX (BLX__FRAME_LEN_HELLO_MAX - 512)

static int invite_of(const char *token, struct blx__invite *ret_invite, blx_error *error)
{
	int rv = blx__invite_parse(token, ret_invite);

	if (rv != 0) {
		return blx__error_set(error, rv, "pair: %s",
			rv == BLX_EVERSION ? "the token is from a newer version: upgrade this host"
					   : "not the whole text of a token: copy all that "
					     "\"blixard region token\" printed");
	}
	if (ret_invite->role != BLX_TOKEN_REGION) {
		return blx__error_set(error, BLX_EINVAL,
			"pair: this token is for a member or a client; make one with \"blixard "
			"region token\"");
	}
	if (ret_invite->hosts[0].pins.count == 0) {
		return blx__error_set(
			error, BLX_EINVAL, "pair: the members of the other cluster have no keys");
	}
	return 0;
}

static void path_of(const uint8_t id[BLX__CLUSTER_ID_LEN], char ret_path[BLX__PAIR_KEY_LEN + 2])
{
	char text[BLX__CLUSTER_ID_TEXT];

	blx__cluster_id_text(id, text);
	(void)snprintf(ret_path, BLX__PAIR_KEY_LEN + 2, "/" BLX__PAIRS_DIR "/%s", text);
}

/* Returns the text of the handle's cluster; free it. */
static int own_of(blx_client *client, uint32_t timeout_ms, char **ret_text, blx_error *error)
{
	struct blx__pair own;
	char *status = NULL;
	int rv = blx_status(client, timeout_ms, &status, error);

	if (rv == 0 && !blx__pair_of_status(status, &own)) {
		rv = blx__error_set(error, BLX_EINVAL,
			"pair: the voters of this cluster have no keys; see \"blixard node "
			"rotate-key\"");
	}
	blx_free(status);
	if (rv != 0) {
		return rv;
	}
	/* The voters that fit introduce the others. */
	while ((*ret_text = blx__pair_text(&own)) != NULL && strlen(*ret_text) > PAIR_LEN_MAX) {
		blx__free(*ret_text);
		own.count--;
	}
	return *ret_text != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "pair: out of memory");
}

static int ask(const struct blx__invite *invite, const char *own, uint32_t timeout_ms,
	struct blx__pair *ret_other, blx_error *error)
{
	struct blx__keypair key = {0};
	struct blx__join_opts opts = {.invite = invite,
		.key = &key,
		.address = "",
		.pair = own,
		.timeout_ms = timeout_ms != 0 ? timeout_ms : BLX_TIMEOUT_DEFAULT_MS};
	struct blx__buf answer = {0};
	int rv = blx__keypair_make(&key, error);

	rv = rv != 0 ? rv : blx__join(&opts, &answer, error);
	if (rv == 0 &&
		(!blx__pair_parse(answer.data, answer.len, ret_other) ||
			memcmp(ret_other->id, invite->cluster_id, sizeof ret_other->id) != 0)) {
		rv = blx__error_set(error, BLX_EPROTO,
			"pair: the answer is malformed, or belongs to another cluster than the "
			"token");
	}
	if (rv == 0 && blx__sign_public(invite->seed, ret_other->token.bytes) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "pair: out of memory");
	}
	blx__keypair_finish(&key);
	blx__buf_finish(&answer);
	return rv;
}

static int store(
	blx_client *client, const struct blx__pair *other, uint32_t timeout_ms, blx_error *error)
{
	BLX__CLEANUP_FREE char *text = blx__pair_text(other);
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BLX__PAIR_KEY_LEN + 2];

	if (text == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "pair: out of memory");
	}
	path_of(other->id, path);
	opts.timeout_ms = timeout_ms;
	return blx_put(client, path, text, strlen(text), &opts, NULL, error);
}

int blx__region_pair(blx_client *client, const char *token, uint32_t timeout_ms,
	char ret_source[BLX__PAIR_SOURCE_SIZE], blx_error *error)
{
	BLX__CLEANUP_FREE char *own = NULL;
	struct blx__invite invite;
	struct blx__pair other;
	int rv = invite_of(token, &invite, error);

	rv = rv != 0 ? rv : own_of(client, timeout_ms, &own, error);
	rv = rv != 0 ? rv : ask(&invite, own, timeout_ms, &other, error);
	rv = rv != 0 ? rv : store(client, &other, timeout_ms, error);
	if (rv == 0) {
		strcpy(ret_source, BLX__PAIR_SOURCE);
		blx__cluster_id_text(other.id, ret_source + strlen(ret_source));
	}
	blx__wipe(&invite, sizeof invite);
	return rv;
}
