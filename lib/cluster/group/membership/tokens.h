/* SPDX-License-Identifier: Apache-2.0 */
/* The records of tokens and clients, for joins.c and joiner.c. Each write depends on the revision
 * of a token, and one write is under way at a time. Its outcome does not matter: the next look at
 * the records finds the step to take. */
#ifndef BLX_GROUP_TOKENS_H
#define BLX_GROUP_TOKENS_H

#include "cluster/group/membership/joins.h"
#include "store/record/table/structs.h"
#include "store/request/join.h"
#include "store/request/pair.h"

#include <stdint.h>

/* Returns the time of the cluster. */
int64_t blx__joins_now_ns(const struct blx__joins *joins);

/* Reads the record of the kind. Returns its revision; 0: there is none. Free its field extra. */
uint64_t blx__joins_find(struct blx__joins *joins, int kind, const char *name, void *record);

/* A reusable token (request/invite.h), as it was read. */
struct blx__reusable {
	char name[BLX_NAME_SIZE];
	struct blx__token token; /* without extra */
	uint64_t revision;
};

bool blx__token_has_signed(
	struct blx__joins *joins, const struct blx__token *token, const struct blx__join *join);

/* Finds the reusable token that has signed the request, and has not expired. */
bool blx__joins_find_reusable(
	struct blx__joins *joins, const struct blx__join *join, struct blx__reusable *ret_reusable);

/* Returns whether the member's join line, the reusable token "@MEMBER", exists, and begins to
 * remove it. A member is removed only after its line, so no change of leader leaves that open. */
bool blx__token_end_line(struct blx__joins *joins, const char *member);

/* The functions below write. Call them only while joins->writing is false. */

void blx__token_put(struct blx__joins *joins, const char *name, const struct blx__token *token,
	uint64_t revision);
/* Creates the token of one joiner, unless the reusable token has changed since it was read. */
void blx__token_derive(struct blx__joins *joins, const char *name, const struct blx__token *token,
	const struct blx__reusable *from);
void blx__token_forget(struct blx__joins *joins, const char *name, uint64_t revision);

/* Records that the directory of the new member is complete, so that only its promotion is left. */
void blx__token_finish(struct blx__joins *joins, const char *name, const struct blx__token *token,
	uint64_t revision);

/* Removes the token and registers the client, replacing a client of the same name. The client is
 * trusted if access rules were disabled when the token was made, and are disabled now. */
void blx__token_use_for_client(struct blx__joins *joins, const struct blx__join *join,
	const struct blx__token *token, uint64_t revision);

/* Removes the token and stores the pair, in place of one with the same id. */
void blx__token_use_for_pair(struct blx__joins *joins, const char *name,
	const struct blx__pair *pair, uint64_t revision);

#endif
