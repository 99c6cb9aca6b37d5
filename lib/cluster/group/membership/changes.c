/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/changes.h"

#include "core/base/assert.h"
#include "cluster/raft/guard_member.h"
#include "cluster/group/distance.h"
#include "cluster/group/impl.h"
#include "cluster/group/membership/tokens.h"
#include "cluster/group/membership/update.h"
#include "cluster/raft/libraft.h"
#include "cluster/raft/text.h"
#include "store/request/target.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

static void forget(const struct blx__holder *holder, struct blx__request *request);

void blx__changes_init(struct blx__changes *changes, struct blx__group *group)
{
	*changes = (struct blx__changes){.group = group, .holder = {.forget = forget}};
}

/* The request has ended, but the change itself continues. */
static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct blx__changes *changes = blx__container_of(holder, struct blx__changes, holder);

	if (changes->request == request) {
		changes->request = NULL;
	}
	if (changes->transfer == request) {
		changes->transfer = NULL;
	}
}

static void answer_ok(struct blx__request *request)
{
	struct blx__response response = {.code = 0};

	blx__request_finish(request, &response);
}

/* request->maybe_applied already records whether the change may still be applied. */
static void fail_by_raft(struct blx__request *request, int status, const char *what)
{
	PRE(status != 0);

	switch (status) {
	case RAFT_LEADERSHIPLOST:
		blx__request_fail(request, BLX_ENOTLEADER,
			"%s: leadership was lost during the change; check the members and try "
			"again",
			what);
		break;
	case RAFT_NOTLEADER:
		blx__request_fail(request, BLX_ENOTLEADER, "%s: not the leader", what);
		break;
	case RAFT_CANTCHANGE:
		blx__request_fail(request, BLX_ECHANGING,
			"%s: another membership change is under way; try again", what);
		break;
	case RAFT_NOCONNECTION:
		blx__request_fail(request, BLX_ECONNECT,
			"%s: the member did not catch up in time; is it running?", what);
		break;
	default:
		blx__request_fail(
			request, BLX_EBUSY, "%s: %s; try again", what, blx__raft_text(status));
		break;
	}
}

static const struct blx__member *member_by_name(struct blx__group *group, const char *name)
{
	return blx__members_find_name(blx__group_members(group), name);
}

/* ---- adding, promoting, demoting, removing ---------------------------- */

static void on_changed(int status, void *data)
{
	struct blx__changes *changes = data;
	struct blx__request *request = changes->request;

	INVARIANT(changes->running); /* raft calls back once for each change */

	changes->running = false;
	if (request == NULL) {
		return;
	}
	if (status != 0) {
		if (status == RAFT_NOCONNECTION) {
			request->maybe_applied = false; /* raft has not logged the change */
		}
		fail_by_raft(request, status, "change the membership");
	} else {
		answer_ok(request);
	}
}

static void change_begun(
	struct blx__changes *changes, struct blx__request *request, int rv, const char *what)
{
	if (rv != 0) {
		fail_by_raft(request, rv, what);
		return;
	}
	INVARIANT(!changes->running); /* one change at a time (dissertation 4.1) */
	INVARIANT(changes->request == NULL);
	blx__request_hold(
		request, BLX__REQUEST_WORKING, &request->desk->working, &changes->holder, NULL);
	request->maybe_applied = true; /* raft continues even if the request times out */
	changes->running = true;
	changes->request = request;
	blx__guard_poll(changes->group->guard);
}

_Static_assert(BLX__TARGET_NAME_SIZE == BLX__NAME_LEN_MAX + 1, "a target holds every name");

static bool parse_name(struct blx__request *request, char ret_name[BLX__NAME_LEN_MAX + 1])
{
	struct blx__target target;

	if (blx__target_decode(request->body, request->body_len, &target) != 0) {
		return false;
	}
	memcpy(ret_name, target.name, sizeof target.name);
	return blx__name_valid(ret_name);
}

/* The leader cannot change itself. It transfers leadership, and the new leader makes the
 * change. */
static void change_self(struct blx__changes *changes, struct blx__request *request)
{
	struct blx__group *group = changes->group;
	int rv = blx__changes_transfer_begin(group, 0);

	if (rv != 0 && rv != BLX_EBUSY) {
		blx__request_fail(request, BLX_EINVAL,
			"%s leads, and no other voter can take over, so it cannot change itself",
			group->info.identity->name);
		return;
	}
	if ((request->flags & BLX__CALL_FORWARDED) != 0) {
		blx__request_fail(request, BLX_ENOTLEADER, "%s is handing leadership over",
			group->info.identity->name);
		return;
	}
	blx__group_defer(group, request);
}

/* Fails the request. BLX_EBUSY only means that the leader is new, so the request waits
 * instead. */
static void change_refused(struct blx__changes *changes, struct blx__request *request, int code,
	const char *what, const blx_error *why)
{
	if (code == BLX_EBUSY) {
		blx__group_defer(changes->group, request);
		return;
	}
	blx__request_fail(request, code, "%s: %s", what, why->message);
}

/* For a learner that is not connected, raft would wait several seconds and refuse all other
 * changes meanwhile. The request waits here instead, because the learner may just have been
 * started. It waits for only half of its timeout, so that the member that forwarded it gets
 * the reason before its own deadline. */
static bool wait_for_learner(struct blx__changes *changes, struct blx__request *request,
	const struct blx__member *member, const char *name)
{
	struct blx__group *group = changes->group;

	if (blx__peers_connected(group->info.peers, member->id)) {
		return false;
	}
	if (blx__request_left_ms(request) > request->timeout_ms / 2) {
		blx__group_defer(group, request);
	} else {
		blx__request_fail(request, BLX_ECONNECT,
			"%s is not connected to the leader %s: start %s, then promote it", name,
			group->info.identity->name, name);
	}
	return true;
}

static void change_one(struct blx__changes *changes, struct blx__request *request)
{
	struct blx__group *group = changes->group;
	const struct blx__member *member;
	char name[BLX__NAME_LEN_MAX + 1];
	blx_error why = BLX_ERROR_INIT;
	int rv;

	/* The code below would take any other operation for a removal. */
	PRE(request->op == BLX__OP_PROMOTE || request->op == BLX__OP_DEMOTE ||
		request->op == BLX__OP_REMOVE);

	if (!parse_name(request, name)) {
		blx__request_fail(
			request, BLX_EINVAL, "change the membership: invalid member name");
		return;
	}
	member = member_by_name(group, name);
	if (member == NULL) {
		blx__request_fail(request, BLX_ENOTMEMBER, "%s: no member of that name", name);
		return;
	}
	if (member->id == group->info.identity->id && request->op != BLX__OP_PROMOTE) {
		change_self(changes, request);
		return;
	}
	if (request->op == BLX__OP_PROMOTE) {
		rv = blx__member_may_promote(group->guard, member->id, &why);
		rv = rv != 0 ? rv : blx__distance_check_voter(group, member->id, &why);
	} else if (request->op == BLX__OP_DEMOTE) {
		rv = blx__member_may_demote(group->guard, member->id, &why);
	} else {
		rv = blx__member_may_remove(group->guard, member->id, &why);
	}
	if (rv != 0) {
		change_refused(changes, request, rv, name, &why);
		return;
	}
	if (request->op == BLX__OP_REMOVE && blx__joins_end(&group->joins, name)) {
		blx__group_defer(group, request);
		return;
	}
	if (request->op == BLX__OP_PROMOTE && wait_for_learner(changes, request, member, name)) {
		return;
	}
	if (request->op == BLX__OP_REMOVE) {
		rv = blx__raft_remove(group->info.raft, member->id, on_changed, changes);
	} else {
		rv = blx__raft_assign(group->info.raft, member->id,
			request->op == BLX__OP_PROMOTE ? BLX__VOTER : BLX__LEARNER, on_changed,
			changes);
	}
	change_begun(changes, request, rv, name);
}

int blx__changes_address_check(
	const struct blx__group *group, const char *address, blx_error *error)
{
	if (group->info.env->net->has_key || group->info.opts.insecure_transport ||
		blx__address_is_loopback(address)) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"%s is not a loopback address, and connections are not encrypted; start the "
		"members with --insecure-transport if the network is yours alone",
		address);
}

static void change_update(struct blx__changes *changes, struct blx__request *request)
{
	struct blx__group *group = changes->group;
	struct blx__update update;
	struct blx__member member;
	char server[BLX__SERVER_TEXT_SIZE];
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__update_get(request->body, request->body_len, &update);

	if (rv == 0) {
		rv = blx__update_member(blx__group_members(group), &update, &member, &why);
	}
	if (rv == 0 && update.address[0] != '\0') {
		rv = blx__changes_address_check(group, update.address, &why);
	}
	if (rv != 0) {
		blx__request_fail(request, rv, "change a member: %s", why.message);
		return;
	}
	rv = blx__member_text(&member, server, sizeof server);
	INVARIANT(rv == 0); /* the buffer has space for the longest name, address and keys */
	rv = blx__member_may_update(group->guard, member.id, server, &why);
	if (rv != 0) {
		change_refused(changes, request, rv, member.name, &why);
		return;
	}
	rv = blx__raft_update(group->info.raft, member.id, server, on_changed, changes);
	change_begun(changes, request, rv, member.name);
}

/* ---- for the cluster ----------------------------------------------------- */

static int make_add(struct blx__changes *changes, const struct blx__member *member, uint64_t id)
{
	struct blx__group *group = changes->group;
	char server[BLX__SERVER_TEXT_SIZE];
	int rv = blx__member_text(member, server, sizeof server);

	INVARIANT(rv == 0); /* the buffer has space for the longest name, address and keys */

	rv = blx__member_may_add(group->guard, server, NULL);
	return rv != 0 ? rv : blx__raft_add(group->info.raft, id, server, on_changed, changes);
}

static int make_role(struct blx__changes *changes, uint64_t id, enum blx__member_role role)
{
	struct blx__group *group = changes->group;
	int rv = blx__member_may_promote(group->guard, id, NULL);

	return rv != 0 ? rv : blx__raft_assign(group->info.raft, id, role, on_changed, changes);
}

static int make_demote(struct blx__changes *changes, uint64_t id)
{
	struct blx__group *group = changes->group;
	int rv = blx__member_may_demote(group->guard, id, NULL);

	return rv != 0 ? rv
		       : blx__raft_assign(group->info.raft, id, BLX__LEARNER, on_changed, changes);
}

static int make_remove(struct blx__changes *changes, uint64_t id)
{
	struct blx__group *group = changes->group;
	const struct blx__member *member = blx__members_find(blx__group_members(group), id);
	int rv = blx__member_may_remove(group->guard, id, NULL);

	if (rv == 0 && group->info.number == BLX__SYSTEM_GROUP && member != NULL &&
		blx__token_end_line(&group->joins, member->name)) {
		return BLX_EBUSY;
	}
	return rv != 0 ? rv : blx__raft_remove(group->info.raft, id, on_changed, changes);
}

static int make_update(struct blx__changes *changes, const struct blx__member *member)
{
	struct blx__group *group = changes->group;
	char server[BLX__SERVER_TEXT_SIZE];
	int rv = blx__member_text(member, server, sizeof server);

	rv = rv != 0 ? rv : blx__member_may_update(group->guard, member->id, server, NULL);
	return rv != 0 ? rv
		       : blx__raft_update(
				 group->info.raft, member->id, server, on_changed, changes);
}

void blx__changes_make(
	struct blx__group *group, enum blx__own_change change, const struct blx__member *member)
{
	struct blx__changes *changes = &group->changes;
	int rv = BLX_EBUSY;

	if (changes->running) {
		return;
	}
	switch (change) {
	case BLX__CHANGE_ADD:
		rv = make_add(changes, member, blx__member_new_id(changes->group->guard));
		break;
	case BLX__CHANGE_ADD_KNOWN:
		rv = make_add(changes, member, member->id);
		break;
	case BLX__CHANGE_LEARN:
		rv = make_role(changes, member->id, BLX__LEARNER);
		break;
	case BLX__CHANGE_PROMOTE:
		rv = make_role(changes, member->id, BLX__VOTER);
		break;
	case BLX__CHANGE_DEMOTE:
		rv = make_demote(changes, member->id);
		break;
	case BLX__CHANGE_REMOVE:
		rv = make_remove(changes, member->id);
		break;
	case BLX__CHANGE_UPDATE:
		rv = make_update(changes, member);
		break;
	}
	INVARIANT(changes->request == NULL);
	changes->running = rv == 0;
	blx__guard_poll(changes->group->guard);
}

/* ---- leadership ------------------------------------------------------- */

uint64_t blx__changes_best_voter(
	struct blx__group *group, bool (*is_unfit)(struct blx__group *group, uint64_t id))
{
	const struct blx__members *members = blx__group_members(group);
	uint64_t match = 0;
	uint64_t id = 0;
	unsigned i;

	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];
		uint64_t has = blx__raft_match(group->info.raft, member->id);

		if (member->id != group->info.identity->id && member->role == BLX__VOTER &&
			has > match && blx__peers_connected(group->info.peers, member->id) &&
			(is_unfit == NULL || !is_unfit(group, member->id))) {
			match = has;
			id = member->id;
		}
	}
	POST(id != group->info.identity->id);
	return id;
}

int blx__changes_transfer_begin(struct blx__group *group, uint64_t id)
{
	int rv;

	if (blx__raft_transferring(group->info.raft)) {
		return BLX_EBUSY;
	}
	blx__read_lease_bar(&group->read_lease);
	id = id != 0 ? id : blx__changes_best_voter(group, blx__disk_is_unfit);
	rv = blx__raft_transfer(
		group->info.raft, id != 0 ? id : blx__changes_best_voter(group, NULL));
	if (rv != 0) {
		return rv == RAFT_NOTLEADER ? BLX_ENOTLEADER : BLX_EINVAL;
	}
	return 0;
}

/* raft gives a transfer up after an election timeout, although the successor may only be writing
 * its term and its vote. */
static bool successor_may_be_syncing(const struct blx__changes *changes)
{
	struct blx__group *group = changes->group;

	return blx__group_leader(group) == group->info.identity->id &&
	       blx__group_now_ns(group) - changes->transfer_ns <
		       BLX__ELECTION_SYNCS * BLX__NS_PER_MS * blx__disk_election_sync_ms(group);
}

static void transfer_poll(struct blx__changes *changes)
{
	struct blx__group *group = changes->group;
	uint64_t leader = blx__group_leader(group);
	bool over = !blx__raft_transferring(group->info.raft);

	if (changes->transfer == NULL) {
		return;
	}
	if (leader != 0 && leader != group->info.identity->id &&
		(changes->transfer_to == 0 || leader == changes->transfer_to)) {
		answer_ok(changes->transfer);
	} else if (over && leader != 0 && !successor_may_be_syncing(changes)) {
		blx__request_fail(changes->transfer, BLX_EBUSY,
			"the member did not take over in time; it may lag behind, try again");
	}
}

static bool voter_can_vote(const struct blx__member *member, void *data)
{
	const struct blx__group *group = data;

	return !blx__disk_speed_of(group, member->id).is_hung &&
	       (member->id == group->info.identity->id ||
		       blx__peers_connected(group->info.peers, member->id));
}

/* Returns a voter whose hung disk keeps every majority from storing its votes. NULL: none does. */
static const struct blx__member *election_blocker(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);

	for (unsigned i = 0; i < members->count; i++) {
		if (members->list[i].role == BLX__VOTER &&
			blx__disk_speed_of(group, members->list[i].id).is_hung) {
			return blx__members_majority(members, voter_can_vote, group)
				       ? NULL
				       : &members->list[i];
		}
	}
	return NULL;
}

static void transfer_request(struct blx__changes *changes, struct blx__request *request)
{
	struct blx__group *group = changes->group;
	const struct blx__member *blocker = election_blocker(group);
	const struct blx__member *member = NULL;
	char name[BLX__NAME_LEN_MAX + 1] = "";
	int rv;

	if (request->body_len > 0) {
		member = parse_name(request, name) ? member_by_name(group, name) : NULL;
		if (member == NULL) {
			blx__request_fail(
				request, BLX_ENOTMEMBER, "%s: no member of that name", name);
			return;
		}
		if (member->id == group->info.identity->id) {
			answer_ok(request);
			return;
		}
		if (blx__disk_is_impaired(group, member->id)) {
			blx__request_fail(request, BLX_EBUSY,
				"%s cannot lead while its disk is %s; choose another voter", name,
				blx__disk_speed_name(group, member->id));
			return;
		}
	}
	if (blocker != NULL) {
		blx__request_fail(request, BLX_EBUSY,
			"no new leader could be elected, because the disk of %s hangs and the "
			"other "
			"voters are no majority; repair that disk first",
			blocker->name);
		return;
	}
	transfer_poll(changes); /* the transfer before this one may have just ended */
	rv = changes->transfer != NULL
		     ? BLX_EBUSY
		     : blx__changes_transfer_begin(group, member != NULL ? member->id : 0);
	if (rv == BLX_EBUSY) {
		blx__request_fail(request, rv, "leadership is being handed over already");
	} else if (rv != 0 && member != NULL) {
		blx__request_fail(request, rv, "%s: not a voter that can lead", name);
	} else if (rv != 0) {
		blx__request_fail(request, rv,
			"no other voter can take over from %s; start or add one first",
			group->info.identity->name);
	} else {
		INVARIANT(changes->transfer == NULL);
		changes->transfer = request;
		changes->transfer_ns = blx__group_now_ns(group);
		changes->transfer_to = member != NULL ? member->id : 0;
		request->maybe_applied = true;
		blx__request_hold(request, BLX__REQUEST_WORKING, &group->info.desk->working,
			&changes->holder, NULL);
	}
}

void blx__changes_add(struct blx__changes *changes, struct blx__request *request)
{
	PRE(blx__group_leader(changes->group) == changes->group->info.identity->id);

	if (request->op == BLX__OP_TRANSFER) {
		transfer_request(changes, request);
	} else if (changes->running) {
		blx__request_fail(request, BLX_ECHANGING,
			"another membership change is under way; try again");
	} else if (request->op == BLX__OP_UPDATE) {
		change_update(changes, request);
	} else {
		change_one(changes, request);
	}
}

void blx__changes_poll(struct blx__changes *changes)
{
	transfer_poll(changes);
}
