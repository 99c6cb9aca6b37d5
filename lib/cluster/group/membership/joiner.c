/* SPDX-License-Identifier: Apache-2.0 */
/* The request of a joiner: answers it, or takes the next step towards that. */
#include "cluster/group/impl.h"
#include "cluster/group/membership/changes.h"
#include "cluster/group/membership/join_step.h"
#include "cluster/group/membership/pairs.h"
#include "cluster/group/membership/tokens.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/record/cluster/ancestors.h"
#include "store/request/invite.h"

#include <string.h>

#define NOT_VALID                                                                                  \
	"this token is not valid: it was used, it has expired, or it was removed; make another "   \
	"one at any member"

_Static_assert(BLX__JOIN_NAME_SIZE == BLX__NAME_LEN_MAX + 1 &&
		       BLX__JOIN_ADDRESS_SIZE == BLX__ADDRESS_LEN_MAX + 1 &&
		       BLX__JOIN_CLUSTER_LEN == BLX__CLUSTER_ID_LEN,
	"a join has space for every name, address and cluster id");

/* ---- answers ------------------------------------------------------------------------ */

static void put_hosts(struct blx__joins *joins, struct blx__buf *buf)
{
	const struct blx__members *members = blx__group_committed(joins->group);
	unsigned i;

	blx__put_u32(buf, members->count);
	for (i = 0; i < members->count; i++) {
		struct blx__host_at host = {
			.pins = blx__group_pins(joins->group, &members->list[i])};

		memcpy(host.address, members->list[i].address, sizeof host.address);
		blx__host_put(buf, &host);
	}
}

/* member NULL: the joiner is a client. */
static void answer(struct blx__joins *joins, struct blx__request *request,
	const struct blx__join *join, const struct blx__member *member)
{
	static const struct blx__pin none;
	struct blx__group *group = joins->group;
	struct blx__joined joined = {.id = member != NULL ? member->id : 0};
	struct blx__response response = {.code = 0};
	struct blx__buf rest;
	struct blx__buf body;
	struct blx__ancestors ancestors = {.count = 0};
	int rv = member != NULL && blx__machine_version(blx__group_machine(group)) >=
					   BLX__FORMAT_ANCESTORS
			 ? blx__ancestors_read(blx__group_inside(group).tree, &ancestors)
			 : 0;

	joined.ancestors = (const uint8_t *)ancestors.ids;
	joined.ancestors_count = (uint8_t)ancestors.count;
	blx__buf_init(&rest);
	blx__buf_init(&body);
	memcpy(joined.cluster_id, group->info.identity->cluster_id, sizeof joined.cluster_id);
	memcpy(joined.cluster, group->info.identity->cluster, sizeof joined.cluster);
	if (member == NULL) {
		put_hosts(joins, &rest);
	} else {
		blx__peers_put_keys(group->info.peers, &rest);
		joined.has_secret =
			group->info.secret != NULL && !blx__pin_equal(&join->pin, &none);
	}
	if (joined.has_secret) {
		memcpy(joined.secret, group->info.secret, sizeof joined.secret);
	}
	joined.rest = rest.data;
	joined.rest_len = rest.len;
	blx__joined_put(&body, &joined);
	response.body = body.data;
	response.body_len = body.len;
	if (rv == 0 && blx__buf_ok(&rest) && blx__buf_ok(&body)) {
		blx__request_finish(request, &response);
	} else {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
	}
	blx__buf_finish(&rest);
	blx__buf_finish(&body);
}

static bool has_key(const struct blx__joins *joins, const struct blx__member *member,
	const struct blx__join *join)
{
	static const struct blx__pin none;
	struct blx__pins pins = blx__group_pins(joins->group, member);

	return blx__pins_have(&pins, &join->pin) ||
	       (member->pins.count == 0 && blx__pin_equal(&join->pin, &none));
}

/* Returns the committed member that the joiner has become. */
static const struct blx__member *member_of(struct blx__joins *joins, const struct blx__join *join)
{
	const struct blx__member *member =
		blx__members_find_name(blx__group_committed(joins->group), join->name);

	return member != NULL && member->role != BLX__SPARE && has_key(joins, member, join) &&
			       strcmp(member->address, join->address) == 0
		       ? member
		       : NULL;
}

/* ---- a joiner ------------------------------------------------------------------------ */

static bool has_joined(struct blx__joins *joins, const struct blx__join *join)
{
	const struct blx__member *member = member_of(joins, join);

	return member != NULL && member->pins.count > 0 &&
	       (join->is_made || blx__known_instance(joins->group->known, member->id) == 0);
}

/* The token does not exist any more. If the joiner has used it, but did not get the answer, its key
 * is known: it gets the answer again. A member that has run before has its directory, and needs no
 * answer. */
static void serve_known(
	struct blx__joins *joins, struct blx__request *request, const struct blx__join *join)
{
	const struct blx__member *member = member_of(joins, join);
	struct blx__client_record client;
	char pin[BLX__PIN_TEXT_SIZE];
	bool is_client = false;
	size_t i;

	if (join->address[0] == '\0' &&
		blx__joins_find(joins, BLX_RECORD_CLIENT, join->name, &client) != 0) {
		for (i = 0; i < client.pins_count; i++) {
			is_client = is_client ||
				    strcmp(client.pins[i], blx__pin_text(&join->pin, pin)) == 0;
		}
		blx__free(client.extra);
	}
	if (is_client || has_joined(joins, join)) {
		answer(joins, request, join, member);
	} else {
		blx__request_fail(request, BLX_EPERM, NOT_VALID);
	}
}

static int address_check(struct blx__joins *joins, const struct blx__join *join, blx_error *error)
{
	const struct blx__members *members = blx__group_members(joins->group);
	unsigned i;

	if (!blx__address_valid(join->address)) {
		return blx__error_set(
			error, BLX_EINVAL, "address \"%s\": must be HOST:PORT", join->address);
	}
	if (blx__address_fault(join->address) != NULL) {
		return blx__error_set(error, BLX_EINVAL, "address \"%s\": %s", join->address,
			blx__address_fault(join->address));
	}
	for (i = 0; i < members->count; i++) {
		if (strcmp(members->list[i].address, join->address) == 0) {
			return blx__error_set(error, BLX_EEXIST,
				"%s has the address %s; choose another one, or remove that member "
				"first",
				members->list[i].name, join->address);
		}
	}
	return blx__changes_address_check(joins->group, join->address, error);
}

/* Puts the joiner's address and key into the token, or refuses the request. */
static bool begin_member(struct blx__joins *joins, struct blx__request *request,
	const struct blx__join *join, struct blx__token *token)
{
	static const struct blx__pin none;
	int64_t until_ns = blx__joins_now_ns(joins) +
			   (int64_t)joins->group->info.opts.join_ms * BLX__NS_PER_MS;
	blx_error why = BLX_ERROR_INIT;

	/* A directory is complete only after the answer, so this one is of a removed member or of
	 * another cluster. A new member gets another id, or by chance that of the foreign log. */
	if (join->is_made) {
		blx__request_fail(
			request, BLX_ENOTMEMBER, "the cluster has no member %s", join->name);
		return false;
	}
	if (address_check(joins, join, &why) != 0) {
		blx__request_fail(request, why.code, "%s", why.message);
		return false;
	}
	request->maybe_applied = true;
	token->state = BLX_TOKEN_JOINING;
	token->expires_at = token->expires_at > until_ns ? token->expires_at : until_ns;
	memcpy(token->address, join->address, sizeof token->address);
	if (!blx__pin_equal(&join->pin, &none)) {
		(void)blx__pin_text(&join->pin, token->pin);
	}
	return true;
}

static bool is_name_taken(struct blx__joins *joins, const struct blx__join *join)
{
	return blx__members_find_name(blx__group_members(joins->group), join->name) != NULL;
}

static void use_for_member(struct blx__joins *joins, struct blx__request *request,
	const struct blx__join *join, const struct blx__token *token, uint64_t revision)
{
	struct blx__token used = *token;

	if (join->is_made && has_joined(joins, join)) {
		answer(joins, request, join, member_of(joins, join));
	} else if (is_name_taken(joins, join)) {
		blx__request_fail(request, BLX_EEXIST,
			"%s is a member already; make a token for another name, or remove it first",
			join->name);
	} else if (begin_member(joins, request, join, &used)) {
		blx__token_put(joins, join->name, &used, revision);
	}
}

static void use(struct blx__joins *joins, struct blx__request *request,
	const struct blx__join *join, const struct blx__token *token, uint64_t revision)
{
	PRE(token->state == BLX_TOKEN_OPEN); /* it is used once */

	if (blx__joins_now_ns(joins) > token->expires_at) {
		blx__request_fail(request, BLX_EPERM, NOT_VALID);
	} else if (token->role == BLX_TOKEN_REGION) {
		blx__request_fail(request, BLX_EINVAL, "this token is for a follower cluster");
	} else if ((token->role == BLX_TOKEN_CLIENT) != (join->address[0] == '\0')) {
		blx__request_fail(request, BLX_EINVAL, "this token is for a %s",
			token->role == BLX_TOKEN_CLIENT ? "client, not for a member"
							: "member, not for a client");
	} else if (!joins->writing) {
		if (token->role == BLX_TOKEN_CLIENT) {
			request->maybe_applied = true;
			blx__token_use_for_client(joins, join, token, revision);
		} else {
			use_for_member(joins, request, join, token, revision);
		}
	}
}

static bool was_used_by(const struct blx__token *token, const struct blx__join *join)
{
	char pin[BLX__PIN_TEXT_SIZE];

	return (token->pin[0] == '\0' || strcmp(token->pin, blx__pin_text(&join->pin, pin)) == 0) &&
	       strcmp(token->address, join->address) == 0;
}

/* The token was used. The same joiner may ask again, with the same key. */
static void serve_joining(struct blx__joins *joins, struct blx__request *request,
	const struct blx__join *join, const struct blx__token *token, uint64_t revision)
{
	const struct blx__member *member = member_of(joins, join);

	PRE(token->state != BLX_TOKEN_OPEN);

	if (!was_used_by(token, join)) {
		blx__request_fail(request, BLX_EPERM, NOT_VALID);
	} else if (member != NULL && join->is_made && token->state == BLX_TOKEN_JOINING) {
		if (!joins->writing) {
			blx__token_finish(joins, join->name, token, revision);
		}
	} else if (member != NULL) {
		answer(joins, request, join, member);
	}
}

/* The joiner gets a token of its own, which is used already, and continues like any other. own is
 * the token of the joiner's name; revision 0: there is none. */
static void serve_reusable(struct blx__joins *joins, struct blx__request *request,
	const struct blx__join *join, const struct blx__reusable *reusable,
	const struct blx__token *own, uint64_t revision)
{
	struct blx__token used = {.role = reusable->token.role};

	memcpy(used.key, reusable->token.key, sizeof used.key);
	if (revision != 0 && own->state != BLX_TOKEN_OPEN && was_used_by(own, join)) {
		serve_joining(joins, request, join, own, revision);
	} else if ((revision == 0 || join->is_made) && has_joined(joins, join)) {
		answer(joins, request, join, member_of(joins, join));
	} else if (revision != 0 || is_name_taken(joins, join)) {
		blx__request_fail(request, BLX_EEXIST,
			"the cluster has a %s named %s already; choose another name, or remove "
			"that "
			"one first",
			is_name_taken(joins, join) ? "member" : "token", join->name);
	} else if (!joins->writing && begin_member(joins, request, join, &used)) {
		blx__token_derive(joins, join->name, &used, reusable);
	}
}

void blx__joiner_serve(struct blx__joins *joins, struct blx__request *request)
{
	struct blx__reusable reusable;
	struct blx__join join;
	struct blx__token token;
	uint64_t revision;

	if (blx__join_get(request->body, request->body_len, &join) != 0 ||
		!blx__name_valid(join.name)) {
		blx__request_fail(request, BLX_EINVAL, "malformed request");
		return;
	}
	if (join.pair_len > 0) {
		blx__pairing_serve(joins, request, &join);
		return;
	}
	revision = blx__joins_find(joins, BLX_RECORD_TOKEN, join.name, &token);
	if (blx__joins_find_reusable(joins, &join, &reusable)) {
		serve_reusable(joins, request, &join, &reusable, &token, revision);
	} else if (revision == 0) {
		serve_known(joins, request, &join);
	} else if (!blx__token_has_signed(joins, &token, &join)) {
		blx__request_fail(request, BLX_EPERM, NOT_VALID);
	} else if (token.state == BLX_TOKEN_OPEN) {
		use(joins, request, &join, &token, revision);
	} else {
		serve_joining(joins, request, &join, &token, revision);
	}
	blx__free(token.extra);
}
