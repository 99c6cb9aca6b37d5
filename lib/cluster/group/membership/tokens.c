/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/tokens.h"

#include "cluster/group/impl.h"
#include "cluster/group/membership/pairs.h"
#include "cluster/group/own_write.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/record/table/fields.h"
#include "store/record/table/replace.h"
#include "store/request/invite.h"

#include <stdio.h>
#include <string.h>

/* The key of a record in the store. */
struct key {
	uint8_t bytes[BLX_NAME_SIZE + 16];
	size_t len;
};

static struct key key_of(int kind, const char *name)
{
	struct key key;
	const char *dir = blx__record_of(kind)->dir;
	size_t dir_len = strlen(dir) + 1; /* the NUL separates the components */

	PRE(strlen(name) < BLX_NAME_SIZE);

	memcpy(key.bytes, dir, dir_len);
	memcpy(key.bytes + dir_len, name, strlen(name));
	key.len = dir_len + strlen(name);
	return key;
}

int64_t blx__joins_now_ns(const struct blx__joins *joins)
{
	return blx__group_time_ms(joins->group) * BLX__NS_PER_MS;
}

/* ---- what the store has ------------------------------------------------------------- */

struct found {
	int kind;
	const char *name;
	void *record;
	uint64_t revision; /* 0: there is none */
};

static void find_in(void *data, const struct blx__tree *tree)
{
	struct found *found = data;
	const struct blx__record *of = blx__record_of(found->kind);
	struct key key = key_of(found->kind, found->name);
	const struct blx__item *item = blx__tree_get(tree, key.bytes, key.len);

	if (item != NULL && blx__record_decode(of, blx__item_value(item), item->value_len,
				    found->record, NULL) == 0) {
		found->revision = item->mod_revision;
	}
}

uint64_t blx__joins_find(struct blx__joins *joins, int kind, const char *name, void *record)
{
	struct found found = {.kind = kind, .name = name, .record = record};

	memset(record, 0, blx__record_of(kind)->size);
	blx__machine_look(joins->group->info.machine, find_in, &found);
	return found.revision;
}

bool blx__joins_has_token(struct blx__group *system, const char *name)
{
	struct blx__token token;
	uint64_t revision = blx__joins_find(&system->joins, BLX_RECORD_TOKEN, name, &token);

	blx__free(token.extra);
	return revision != 0;
}

bool blx__token_has_signed(
	struct blx__joins *joins, const struct blx__token *token, const struct blx__join *join)
{
	struct blx__pin public; /* has the same form */

	return blx__pin_parse(token->key, &public) &&
	       blx__join_signed_by(join, joins->group->info.identity->cluster_id, public.bytes);
}

struct search {
	struct blx__joins *joins;
	const struct blx__join *join;
	int64_t now_ns;
	struct blx__reusable found; /* revision 0: none */
};

static bool admits(const struct search *search, const struct blx__token *token)
{
	return token->state == BLX_TOKEN_OPEN && search->now_ns <= token->expires_at &&
	       (token->role == BLX_TOKEN_VOTER || token->role == BLX_TOKEN_LEARNER) &&
	       blx__token_has_signed(search->joins, token, search->join);
}

static void find_reusable_in(void *data, const struct blx__tree *tree)
{
	struct search *search = data;
	struct blx__reusable *found = &search->found;
	const struct blx__record *of = blx__record_of(BLX_RECORD_TOKEN);
	struct key first = key_of(BLX_RECORD_TOKEN, (const char[]){BLX__INVITE_REUSABLE, '\0'});
	size_t dir_len = first.len - 1;
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, tree, first.bytes, first.len);

	for (; blx__item_begins(item, first.bytes, first.len); item = blx__cursor_next(&cursor)) {
		size_t len = item->key_len - dir_len;

		if (len >= sizeof found->name ||
			memchr(blx__item_key(item) + dir_len, '\0', len) != NULL ||
			blx__record_decode(of, blx__item_value(item), item->value_len,
				&found->token, NULL) != 0) {
			continue; /* below a token, or of a later version */
		}
		blx__free(found->token.extra);
		found->token.extra = NULL;
		if (admits(search, &found->token)) {
			memcpy(found->name, blx__item_key(item) + dir_len, len);
			found->revision = item->mod_revision;
			return;
		}
	}
}

bool blx__joins_find_reusable(
	struct blx__joins *joins, const struct blx__join *join, struct blx__reusable *ret_reusable)
{
	struct search search = {.joins = joins, .join = join, .now_ns = blx__joins_now_ns(joins)};

	blx__machine_look(joins->group->info.machine, find_reusable_in, &search);
	if (search.found.revision != 0) {
		*ret_reusable = search.found;
	}
	return search.found.revision != 0;
}

/* ---- writing ------------------------------------------------------------------------ */

static void on_written(int code, void *data, uint64_t number)
{
	struct blx__joins *joins = data;

	(void)code;
	(void)number;
	INVARIANT(joins->writing);
	joins->writing = false;
}

/* Submits the transaction, if it was made. Each one depends on the revision of a token. */
static void write(struct blx__joins *joins, int rv, struct blx__txn *txn)
{
	struct blx__own_write_opts opts = {.here_only = true, .cb = on_written, .data = joins};

	PRE(!joins->writing); /* each one reads what the last one has written */

	joins->writing = rv == 0 && blx__own_write(joins->group, txn, &opts) == 0;
	blx__txn_finish(txn);
}

void blx__token_put(struct blx__joins *joins, const char *name, const struct blx__token *token,
	uint64_t revision)
{
	struct key key = key_of(BLX_RECORD_TOKEN, name);
	struct blx__txn txn;

	blx__txn_init(&txn);
	write(joins,
		blx__record_replace(&txn, blx__record_of(BLX_RECORD_TOKEN), token, key.bytes,
			key.len, revision),
		&txn);
}

void blx__token_derive(struct blx__joins *joins, const char *name, const struct blx__token *token,
	const struct blx__reusable *from)
{
	struct key key = key_of(BLX_RECORD_TOKEN, name);
	struct key from_key = key_of(BLX_RECORD_TOKEN, from->name);
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = from_key.bytes,
		.key_len = from_key.len,
		.revision = from->revision};
	struct blx__txn txn;
	int rv;

	PRE(from->revision != 0 && token->state == BLX_TOKEN_JOINING);

	blx__txn_init(&txn);
	rv = blx__txn_add(&txn, &line);
	if (rv == 0) {
		rv = blx__record_replace(
			&txn, blx__record_of(BLX_RECORD_TOKEN), token, key.bytes, key.len, 0);
	}
	write(joins, rv, &txn);
}

/* Adds the removal of the token as it was read. */
static int token_remove(struct blx__txn *txn, const char *name, uint64_t revision)
{
	struct key key = key_of(BLX_RECORD_TOKEN, name);
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = key.bytes,
		.key_len = key.len,
		.revision = revision};
	int rv;

	PRE(revision != 0); /* 0 would also remove a token that was made meanwhile */

	rv = blx__txn_add(txn, &line);
	line.kind = BLX__TXN_DELETE;
	return rv == 0 ? blx__txn_add(txn, &line) : rv;
}

void blx__token_forget(struct blx__joins *joins, const char *name, uint64_t revision)
{
	struct blx__txn txn;

	blx__txn_init(&txn);
	write(joins, token_remove(&txn, name, revision), &txn);
}

void blx__token_finish(struct blx__joins *joins, const char *name, const struct blx__token *token,
	uint64_t revision)
{
	struct blx__token joined = *token;

	PRE(token->state == BLX_TOKEN_JOINING);

	blx__log(BLX__LOG_INFO, "joins", "%s: %s has joined", joins->group->info.identity->name,
		name);
	joined.state = BLX_TOKEN_JOINED;
	if (token->role == BLX_TOKEN_VOTER) {
		blx__token_put(joins, name, &joined, revision);
	} else {
		blx__token_forget(joins, name, revision);
	}
}

void blx__token_use_for_client(struct blx__joins *joins, const struct blx__join *join,
	const struct blx__token *token, uint64_t revision)
{
	struct key key = key_of(BLX_RECORD_CLIENT, join->name);
	struct blx__client_record client = {.pins_count = 1, .timestamp = blx__joins_now_ns(joins)};
	struct blx__client_record before;
	uint64_t before_revision = blx__joins_find(joins, BLX_RECORD_CLIENT, join->name, &before);
	struct blx__txn txn;
	int rv;

	blx__free(before.extra);
	(void)blx__pin_text(&join->pin, client.pins[0]);
	client.trusted = token->trusted && !blx__machine_has_rules(joins->group->info.machine);
	blx__txn_init(&txn);
	rv = token_remove(&txn, join->name, revision);
	if (rv == 0) {
		rv = blx__record_replace(&txn, blx__record_of(BLX_RECORD_CLIENT), &client,
			key.bytes, key.len, before_revision);
	}
	write(joins, rv, &txn);
}

void blx__token_use_for_pair(
	struct blx__joins *joins, const char *name, const struct blx__pair *pair, uint64_t revision)
{
	struct blx__txn txn;
	int rv;

	blx__txn_init(&txn);
	rv = token_remove(&txn, name, revision);
	write(joins, rv == 0 ? blx__pairs_put(&txn, pair, 0) : rv, &txn);
}

static bool token_end(struct blx__joins *joins, const char *name)
{
	struct blx__token token;
	uint64_t revision = blx__joins_find(joins, BLX_RECORD_TOKEN, name, &token);

	blx__free(token.extra);
	if (revision != 0 && !joins->writing) {
		blx__token_forget(joins, name, revision);
	}
	return revision != 0;
}

bool blx__token_end_line(struct blx__joins *joins, const char *member)
{
	char name[BLX_NAME_SIZE];

	(void)snprintf(name, sizeof name, "%c%.62s", BLX__INVITE_REUSABLE, member);
	return token_end(joins, name);
}

bool blx__joins_end(struct blx__joins *joins, const char *name)
{
	return token_end(joins, name) || blx__token_end_line(joins, name);
}
