/* SPDX-License-Identifier: Apache-2.0 */
/* The request of a joiner that pairs another cluster with this one. One transaction removes the
 * token and stores the pair. The joiner may repeat its request, which then changes nothing. */
#include "cluster/group/impl.h"
#include "cluster/group/membership/pairs.h"
#include "cluster/group/membership/tokens.h"
#include "core/base/mem.h"

#include <string.h>

static void refuse(struct blx__request *request)
{
	blx__request_fail(request, BLX_EPERM,
		"this token is not valid for pairing: it was used, it has expired, or it was "
		"removed; make another one with \"blixard region token\"");
}

static void answer(struct blx__group *group, struct blx__request *request)
{
	BLX__CLEANUP_FREE char *text = NULL;
	struct blx__pair own;

	if (!blx__pairs_own(group, &own)) {
		return; /* the members are changing; the next tick comes here again */
	}
	text = blx__pair_text(&own);
	blx__request_finish_text(request, text);
}

/* Returns whether the stored pair came of the same token, for the same voters. */
static bool is_repeated(struct blx__group *group, const struct blx__join *join,
	const struct blx__pair *told, const struct blx__pair *stored)
{
	bool has_voter = false;
	unsigned i;

	for (i = 0; i < told->count; i++) {
		has_voter = has_voter || blx__pair_has(stored, &told->hosts[i].pins.list[0]);
	}
	return has_voter &&
	       blx__join_signed_by(join, group->info.identity->cluster_id, stored->token.bytes);
}

static bool has_host(const struct blx__pair *pair, const struct blx__host_at *host)
{
	unsigned i;
	unsigned k;

	for (k = 0; k < host->pins.count; k++) {
		if (!blx__pair_has(pair, &host->pins.list[k])) {
			return false;
		}
	}
	for (i = 0; i < pair->count && strcmp(pair->hosts[i].address, host->address) != 0; i++) {
	}
	return i < pair->count;
}

/* A token proves nothing about the id that its user names. So it may renew a pair, but bring in no
 * key and no address. */
static bool renews(const struct blx__pair *told, const struct blx__pair *stored)
{
	unsigned i = 0;

	while (i < told->count && has_host(stored, &told->hosts[i])) {
		i++;
	}
	return i == told->count;
}

static void refuse_replacement(struct blx__request *request, const struct blx__pair *stored)
{
	char id[BLX__CLUSTER_ID_TEXT];

	blx__cluster_id_text(stored->id, id);
	blx__request_fail(request, BLX_ECONFLICT,
		"cluster %s is paired already, with other voters; run \"blixard region unpair %s\" "
		"at the cluster that made the token, and use the token again",
		id, id);
}

/* Sets the field token of the pair. */
static bool is_invited(struct blx__joins *joins, const struct blx__join *join,
	const struct blx__token *token, struct blx__pair *told)
{
	return token->role == BLX_TOKEN_REGION && token->state == BLX_TOKEN_OPEN &&
	       blx__joins_now_ns(joins) <= token->expires_at &&
	       blx__pin_parse(token->key, &told->token) &&
	       blx__join_signed_by(
		       join, joins->group->info.identity->cluster_id, told->token.bytes);
}

void blx__pairing_serve(
	struct blx__joins *joins, struct blx__request *request, const struct blx__join *join)
{
	struct blx__group *group = joins->group;
	struct blx__token token;
	struct blx__pair stored;
	struct blx__pair told;
	uint64_t revision = blx__joins_find(joins, BLX_RECORD_TOKEN, join->name, &token);
	bool is_known;

	blx__free(token.extra);
	if (!blx__pair_parse(join->pair, join->pair_len, &told)) {
		blx__request_fail(request, BLX_EINVAL, "malformed request");
		return;
	}
	is_known = blx__pairs_find(group, told.id, &stored) != 0;
	if (is_known && is_repeated(group, join, &told, &stored)) {
		answer(group, request);
	} else if (revision == 0 || !is_invited(joins, join, &token, &told)) {
		refuse(request);
	} else if (memcmp(told.id, group->info.identity->cluster_id, sizeof told.id) == 0) {
		blx__request_fail(request, BLX_EINVAL,
			"this token was made by the same cluster; use it at the other one");
	} else if (is_known && !renews(&told, &stored)) {
		refuse_replacement(request, &stored);
	} else if (!is_known && blx__pairs_at(group, BLX__PAIRS_MAX - 1, &stored)) {
		blx__request_fail(request, BLX_ETOOBIG,
			"the cluster is paired with %d others; unpair one first", BLX__PAIRS_MAX);
	} else if (!joins->writing) {
		request->maybe_applied = true;
		told.index = 0;
		stored.token = told.token;
		blx__token_use_for_pair(joins, join->name, is_known ? &stored : &told, revision);
	}
}
