/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/raft.h"

#include "cluster/raft/change_text.h"
#include "cluster/raft/inner.h"
#include "core/base/assert.h"
#include "core/base/list.h"
#include "core/base/mem.h"

#include <blixard/error.h>

/* Values for libraft's snapshot threshold, the number of entries applied since the last
 * snapshot. */
#define NOW   1
#define NEVER 0x7fffffffu

struct blx__raft {
	struct raft raft;
	struct raft_fsm fsm;
	void (*close_cb)(void *data);
	void *close_data;

	struct raft_change change; /* a single one, because libraft uses it while running */
	blx__raft_change_cb change_cb;

	/* a single one, because libraft keeps a send request inside it (LIBRAFT c6cfe58) */
	struct raft_transfer transfer;
	bool transferring;
};

_Static_assert(
	(int)BLX__RAFT_STOPPED == RAFT_UNAVAILABLE && (int)BLX__RAFT_FOLLOWER == RAFT_FOLLOWER &&
		(int)BLX__RAFT_CANDIDATE == RAFT_CANDIDATE && (int)BLX__RAFT_LEADER == RAFT_LEADER,
	"states are converted by their values");
_Static_assert(BLX__RAFT_ENTRY_COMMAND == RAFT_COMMAND && BLX__RAFT_ENTRY_CHANGE == RAFT_CHANGE,
	"the log on disk has libraft's types of entries");

/* ---- life ------------------------------------------------------------------------ */

int blx__raft_create(struct blx__raft **ret_raft)
{
	*ret_raft = blx__calloc(1, sizeof **ret_raft);
	return *ret_raft != NULL ? 0 : BLX_ENOMEM;
}

int blx__raft_open(struct blx__raft *raft, const struct blx__raft_opts *opts)
{
	char server[BLX__SERVER_TEXT_SIZE];
	struct blx__server_name own = blx__server_name_of(opts->name, opts->address);
	int rv = blx__server_text(&own, server, sizeof server);

	PRE(opts->id != 0); /* libraft's id for no server */
	INVARIANT(rv == 0); /* the buffer has space for the longest of both */

	raft->fsm = *opts->fsm;
	rv = raft_init(&raft->raft, opts->io, &raft->fsm, opts->id, server);
	if (rv != 0) {
		return rv;
	}
	blx__inner_init(&raft->raft);
	blx__raft_set_timeouts(
		raft, opts->election_timeout_ms, opts->heartbeat_ms, opts->catch_up_timeout_ms);
	raft_set_install_snapshot_timeout(&raft->raft, opts->install_timeout_ms);
	raft_set_snapshot_threshold(&raft->raft, NEVER);
	raft_set_pre_vote(&raft->raft, true);
	return 0;
}

void blx__raft_set_timeouts(
	struct blx__raft *raft, unsigned election_ms, unsigned heartbeat_ms, unsigned catch_up_ms)
{
	PRE(heartbeat_ms < election_ms);

	raft_set_election_timeout(&raft->raft, election_ms);
	raft_set_heartbeat_timeout(&raft->raft, heartbeat_ms);
	raft_set_max_catch_up_round_duration(&raft->raft, catch_up_ms);
}

int blx__raft_start(struct blx__raft *raft)
{
	PRE(blx__raft_state(raft) == BLX__RAFT_STOPPED);

	return raft_start(&raft->raft);
}

static void on_closed(struct raft *inner)
{
	struct blx__raft *raft = inner->data;

	raft->close_cb(raft->close_data);
}

void blx__raft_close(struct blx__raft *raft, void (*cb)(void *data), void *data)
{
	PRE(raft->close_cb == NULL); /* closed once */

	raft->close_cb = cb;
	raft->close_data = data;
	raft->raft.data = raft;
	raft_close(&raft->raft, on_closed);
}

void blx__raft_destroy(struct blx__raft *raft)
{
	if (raft != NULL) {
		PRE(blx__raft_state(raft) == BLX__RAFT_STOPPED);
	}
	blx__free(raft);
}

struct raft *blx__raft_inner(struct blx__raft *raft)
{
	return &raft->raft;
}

/* ---- state ----------------------------------------------------------------------- */

enum blx__raft_state blx__raft_state(const struct blx__raft *raft)
{
	return (enum blx__raft_state)raft->raft.state;
}

uint64_t blx__raft_term(const struct blx__raft *raft)
{
	return raft->raft.current_term;
}

uint64_t blx__raft_leader(struct blx__raft *raft)
{
	raft_id id = 0;
	const char *address;

	raft_leader(&raft->raft, &id, &address);
	return id;
}

unsigned blx__raft_election_timeout_ms(const struct blx__raft *raft)
{
	return raft->raft.election_timeout;
}

uint64_t blx__raft_last(struct blx__raft *raft)
{
	return raft_last_index(&raft->raft);
}

uint64_t blx__raft_stored(const struct blx__raft *raft)
{
	return raft->raft.last_stored;
}

uint64_t blx__raft_committed(const struct blx__raft *raft)
{
	return raft->raft.commit_index;
}

uint64_t blx__raft_applied(const struct blx__raft *raft)
{
	return raft->raft.last_applied;
}

uint64_t blx__raft_snapshot_index(const struct blx__raft *raft)
{
	return blx__inner_snapshot_index(&raft->raft);
}

uint64_t blx__raft_conf_index(const struct blx__raft *raft)
{
	return raft->raft.configuration_uncommitted_index != 0
		       ? raft->raft.configuration_uncommitted_index
		       : blx__inner_conf_index(&raft->raft);
}

void blx__raft_members(const struct blx__raft *raft, struct blx__members *ret_members)
{
	blx__members_of_conf(&raft->raft.configuration, ret_members);
}

/* Returns whether this is a leader and that a member, and the member's place in the
 * configuration. */
static bool follows(const struct blx__raft *raft, uint64_t id, unsigned *ret_i)
{
	unsigned i;

	for (i = 0; raft->raft.state == RAFT_LEADER && i < raft->raft.configuration.n; i++) {
		if (raft->raft.configuration.servers[i].id == id) {
			*ret_i = i;
			return true;
		}
	}
	return false;
}

uint64_t blx__raft_match(const struct blx__raft *raft, uint64_t id)
{
	unsigned i;

	if (!follows(raft, id, &i)) {
		return 0;
	}
	return id == raft->raft.id ? raft->raft.last_stored : blx__inner_match(&raft->raft, i);
}

/* ---- entries --------------------------------------------------------------------- */

int blx__raft_propose(struct blx__raft *raft, struct raft_apply *req, const struct raft_buffer *buf,
	void (*cb)(struct raft_apply *req, int status, void *result))
{
	PRE(buf->len % 8 == 0);             /* libraft misreads other lengths (LIBRAFT cd3bd28) */
	PRE(!blx__raft_transferring(raft)); /* or the successor would never catch up */

	return raft_apply(&raft->raft, req, buf, 1, cb);
}

/* ---- membership and leadership --------------------------------------------------- */

static void on_changed(struct raft_change *change, int status)
{
	struct blx__raft *raft = blx__container_of(change, struct blx__raft, change);

	raft->change_cb(status, change->data);
}

static struct raft_change *change_of(struct blx__raft *raft, blx__raft_change_cb cb, void *data)
{
	raft->change_cb = cb;
	raft->change.data = data;
	return &raft->change;
}

int blx__raft_add(
	struct blx__raft *raft, uint64_t id, const char *server, blx__raft_change_cb cb, void *data)
{
	return raft_add(&raft->raft, change_of(raft, cb, data), id, server, on_changed);
}

int blx__raft_assign(struct blx__raft *raft, uint64_t id, enum blx__member_role role,
	blx__raft_change_cb cb, void *data)
{
	struct raft *inner = &raft->raft;
	int rv;

	PRE(id != inner->id); /* a leader never changes its own role (guard_member.h) */

	rv = raft_assign(
		inner, change_of(raft, cb, data), id, blx__member_role_raft(role), on_changed);
	if (rv == RAFT_NOMEM) {
		blx__inner_change_forget(inner); /* or libraft would call back after all */
	}
	return rv;
}

int blx__raft_remove(struct blx__raft *raft, uint64_t id, blx__raft_change_cb cb, void *data)
{
	PRE(id != raft->raft.id);

	return raft_remove(&raft->raft, change_of(raft, cb, data), id, on_changed);
}

int blx__raft_update(
	struct blx__raft *raft, uint64_t id, const char *server, blx__raft_change_cb cb, void *data)
{
	return blx__change_text(&raft->raft, change_of(raft, cb, data), id, server, on_changed);
}

static void on_transferred(struct raft_transfer *transfer)
{
	struct blx__raft *raft = transfer->data;

	INVARIANT(raft->transferring); /* never called inside raft_transfer() */

	raft->transferring = false;
}

int blx__raft_transfer(struct blx__raft *raft, uint64_t id)
{
	int rv;

	PRE(!blx__raft_transferring(raft));
	PRE(id != raft->raft.id);

	raft->transfer.data = raft;
	rv = raft_transfer(&raft->raft, &raft->transfer, id, on_transferred);
	raft->transferring = rv == 0;
	return rv;
}

bool blx__raft_transferring(const struct blx__raft *raft)
{
	return raft->transferring || raft->raft.transfer != NULL;
}

/* ---- snapshots ------------------------------------------------------------------- */

void blx__raft_set_snapshot_due(struct blx__raft *raft, bool due)
{
	raft_set_snapshot_threshold(&raft->raft, due ? NOW : NEVER);
}

void blx__raft_set_trailing(struct blx__raft *raft, unsigned entries)
{
	PRE(entries > 0); /* 0 marks a leader's snapshot (guard_snapshot.c) */

	raft_set_snapshot_trailing(&raft->raft, entries);
}

uint64_t blx__raft_offered(const struct blx__raft *raft, uint64_t id)
{
	unsigned i;

	return follows(raft, id, &i) ? blx__inner_offered(&raft->raft, i) : 0;
}

void blx__raft_forget_match(struct blx__raft *raft, uint64_t id)
{
	unsigned i;

	if (follows(raft, id, &i)) {
		blx__inner_offer_set(&raft->raft, i, 0); /* probes from the old match index down */
		blx__inner_match_set(&raft->raft, i, 0);
	}
}

void blx__raft_offer_again(struct blx__raft *raft, uint64_t id)
{
	unsigned i;

	if (follows(raft, id, &i) && blx__inner_offered(&raft->raft, i) != 0) {
		blx__inner_offer_set(&raft->raft, i, 0);
	}
}
