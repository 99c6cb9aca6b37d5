/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/ancestry.h"

#include "core/base/codec.h"
#include "core/base/hex.h"
#include "core/base/mem.h"
#include "store/kv/json.h"

#include <string.h>

#define SECRET_DIGITS (2 * (size_t)BLX__SECRET_LEN)

/* ---- the secret ------------------------------------------------------------------ */

static const struct blx__item *secret_item(const struct blx__tree *tree)
{
	return blx__tree_get(tree, (const uint8_t *)BLX__ANCESTRY_KEY, BLX__ANCESTRY_KEY_LEN);
}

bool blx__ancestry_secret(const struct blx__tree *tree, uint8_t ret_secret[BLX__SECRET_LEN])
{
	const struct blx__item *item = secret_item(tree);

	return item != NULL && blx__item_value_len(item) == SECRET_DIGITS &&
	       blx__hex_decode((const char *)blx__item_value(item), ret_secret, BLX__SECRET_LEN);
}

int blx__ancestry_renew(struct blx__txn *txn, const struct blx__tree *tree, struct blx__env *env)
{
	const struct blx__item *item = secret_item(tree);
	char text[SECRET_DIGITS + 1];
	struct blx__txn_line guard = {.kind = BLX__TXN_IF_REVISION,
		.key = (const uint8_t *)BLX__ANCESTRY_KEY,
		.key_len = BLX__ANCESTRY_KEY_LEN,
		.revision = item != NULL ? item->mod_revision : 0};
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = guard.key,
		.key_len = guard.key_len,
		.value = (const uint8_t *)text,
		.value_len = SECRET_DIGITS};
	uint8_t secret[BLX__SECRET_LEN];
	int rv;

	for (size_t at = 0; at < sizeof secret; at += sizeof(uint64_t)) {
		blx__store_u64(secret + at, blx__random_u64(env));
	}
	blx__hex_encode(secret, sizeof secret, text);
	rv = blx__txn_add(txn, &guard);
	return rv != 0 ? rv : blx__txn_add(txn, &put);
}

/* ---- the former members ---------------------------------------------------------- */

static bool member_decode(json_t *row, struct blx__former_member *ret_member)
{
	const char *cluster = json_string_value(json_object_get(row, "cluster"));
	const char *server = json_string_value(json_object_get(row, "member"));
	json_int_t voters = json_integer_value(json_object_get(row, "voters"));

	*ret_member = (struct blx__former_member){.voters = (unsigned)voters,
		.has_secret = json_is_true(json_object_get(row, "has_secret"))};
	return cluster != NULL && server != NULL && voters >= 0 && voters <= BLX__MEMBERS_MAX &&
	       blx__cluster_id_parse(cluster, ret_member->cluster_id) &&
	       blx__server_parse(server, &ret_member->server) == 0;
}

int blx__former_decode(const void *value, size_t len, struct blx__former *former)
{
	bool nomem = false;
	json_t *rows = blx__json_parse(value, len, 0, &nomem);

	for (size_t i = 0; i < json_array_size(rows) && former->count < BLX__FORMER_MAX; i++) {
		if (member_decode(json_array_get(rows, i), &former->list[former->count])) {
			former->count++;
		}
	}
	json_decref(rows);
	return nomem ? BLX_ENOMEM : 0;
}

/* NULL: out of memory. */
static json_t *member_encode(const struct blx__former_member *member)
{
	char cluster[BLX__CLUSTER_ID_TEXT];
	char server[BLX__SERVER_TEXT_SIZE];
	int rv = blx__server_text(&member->server, server, sizeof server);

	POST(rv == 0);
	blx__cluster_id_text(member->cluster_id, cluster);
	return json_pack("{s:s, s:s, s:i, s:b}", "cluster", cluster, "member", server, "voters",
		(int)member->voters, "has_secret", member->has_secret);
}

static char *former_encode(const struct blx__former *former)
{
	json_t *rows = json_array();
	char *text;
	int rv = 0;

	for (unsigned i = 0; rv == 0 && i < former->count; i++) {
		rv = json_array_append_new(rows, member_encode(&former->list[i]));
	}
	text = rv == 0 ? blx__json_text(rows, JSON_COMPACT) : NULL;
	json_decref(rows);
	return text;
}

/* like has the fields that all of them share. It is a voter if the voters are to be added. */
static void add_members(struct blx__former *former, const struct blx__members *members,
	struct blx__former_member like)
{
	for (unsigned i = 0; i < members->count && former->count < BLX__FORMER_MAX; i++) {
		const struct blx__member *member = &members->list[i];

		if ((member->role == BLX__VOTER) == (like.voters > 0) &&
			blx__name_valid(member->name) && blx__address_valid(member->address)) {
			like.server = blx__server_name_of(member->name, member->address);
			like.server.pins = member->pins;
			former->list[former->count++] = like;
		}
	}
}

char *blx__former_of_successor(const struct blx__tree *tree,
	const uint8_t cluster_id[BLX__CLUSTER_ID_LEN], const struct blx__members *members)
{
	BLX__CLEANUP_FREE struct blx__former *former = blx__calloc(1, sizeof *former);
	const struct blx__item *earlier =
		blx__tree_get(tree, (const uint8_t *)BLX__FORMER_KEY, BLX__FORMER_KEY_LEN);
	uint8_t secret[BLX__SECRET_LEN];
	struct blx__former_member like = {.voters = blx__members_voters(members),
		.has_secret = blx__ancestry_secret(tree, secret)};

	if (former == NULL) {
		return NULL;
	}
	memcpy(like.cluster_id, cluster_id, sizeof like.cluster_id);
	if (like.voters > 0) {
		add_members(former, members, like);
	}
	like.voters = 0;
	add_members(former, members, like);
	if (earlier != NULL && blx__former_decode(blx__item_value(earlier),
				       blx__item_value_len(earlier), former) != 0) {
		return NULL;
	}
	return former_encode(former);
}
