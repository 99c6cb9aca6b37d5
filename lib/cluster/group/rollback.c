/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bytes of BLX__KIND_RECEIPT: u64 term and u64 index of the receipt; index 0: none. Members of
 * version 6 may append a u8 step, and u64 term and u64 index of the sender's last entry. A later
 * version may append more.
 */
#include "cluster/group/rollback.h"

#include "cluster/group/impl.h"
#include "cluster/group/own_write.h"
#include "cluster/group/version.h"
#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/log_event.h"

#include <inttypes.h>

#define RECEIPT_LEN   16
#define WITH_STEP_LEN (RECEIPT_LEN + 1 + 16)

/* The version of the formats that has the step. */
#define FORMAT_STEP 6

/* ASK: where does the receiver's log end? */
enum step { NO_STEP = 0, ASK = 1, ANSWER = 2 };

/* Returns the newest committed entry up to the index. */
static struct blx__io_floor committed_upto(const struct blx__group *group, uint64_t index)
{
	uint64_t commit = blx__raft_committed(group->info.raft);

	index = index < commit ? index : commit;
	return (struct blx__io_floor){
		.term = index != 0 ? blx__guard_term_of(group->guard, index) : 0, .index = index};
}

struct blx__io_floor blx__rollback_durable(const struct blx__group *group)
{
	return committed_upto(group, blx__raft_stored(group->info.raft));
}

/* ---- receipts of other members ----------------------------------------------------- */

/* Returns the member's slot, or a free one, or that of a former member. NULL: all are in use. */
static struct blx__receipt *receipt_of(struct blx__group *group, uint64_t id)
{
	struct blx__receipt *receipts = group->rollback.receipts;
	size_t i;

	PRE(id != 0);

	for (i = 0; i < BLX__MEMBERS_MAX; i++) {
		if (receipts[i].id == id || receipts[i].id == 0) {
			return &receipts[i];
		}
	}
	for (i = 0; i < BLX__MEMBERS_MAX; i++) {
		if (blx__group_member(group, receipts[i].id) == NULL) {
			return &receipts[i];
		}
	}
	return NULL;
}

/* The same, and makes it the member's own. */
static struct blx__receipt *take_receipt(struct blx__group *group, uint64_t id)
{
	struct blx__receipt *receipt = receipt_of(group, id);

	if (receipt != NULL && receipt->id != id) {
		*receipt = (struct blx__receipt){.id = id};
	}
	return receipt;
}

void blx__rollback_note(struct blx__group *group, uint64_t id, struct blx__io_floor entry)
{
	struct blx__receipt *receipt = entry.index != 0 ? take_receipt(group, id) : NULL;

	if (receipt != NULL) {
		receipt->entry = entry;
	}
}

static void send_receipt(
	struct blx__group *group, uint64_t id, struct blx__io_floor entry, enum step step)
{
	uint64_t last = blx__raft_last(group->info.raft);
	uint8_t bytes[WITH_STEP_LEN] = {[RECEIPT_LEN] = (uint8_t)step};

	blx__store_u64(bytes, entry.term);
	blx__store_u64(bytes + 8, entry.index);
	blx__store_u64(bytes + 17, last != 0 ? blx__guard_term_of(group->guard, last) : 0);
	blx__store_u64(bytes + 25, last);
	(void)blx__group_send(
		group, id, BLX__KIND_RECEIPT, bytes, step == NO_STEP ? RECEIPT_LEN : sizeof bytes);
}

void blx__rollback_on_link(struct blx__group *group, uint64_t id)
{
	struct blx__receipt *receipt = receipt_of(group, id);
	struct blx__io_floor entry = committed_upto(group, blx__raft_match(group->info.raft, id));
	/* The cluster version is no guide: without a leader, the log may not be applied. */
	bool asks = group->rollback.lost.index != 0 && blx__io_is_below_floor(group->io) &&
		    blx__peers_format(group->info.peers, id) >= FORMAT_STEP;

	if (receipt != NULL && receipt->id == id) {
		entry = receipt->entry.index >= entry.index ? receipt->entry : entry;
		receipt->has_answered = false; /* it may have got its newer directory back */
	}
	if (asks || (entry.index != 0 && blx__group_version(group) >= BLX__FORMAT_DIGESTS)) {
		send_receipt(group, id, entry, asks ? ASK : NO_STEP);
	}
}

/* ---- this member's receipts -------------------------------------------------------- */

static bool log_lacks(const struct blx__group *group, struct blx__io_floor entry)
{
	uint64_t term;

	if (entry.index <= group->floor.index) {
		return false;
	}
	if (entry.index > blx__raft_last(group->info.raft)) {
		return true;
	}
	term = blx__guard_term_of(group->guard, entry.index);
	return term != 0 && entry.term != 0 && term != entry.term;
}

static bool is_sole_voter(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	const struct blx__member *self = blx__members_find(members, group->info.identity->id);

	return self != NULL && self->role == BLX__VOTER && blx__members_voters(members) == 1;
}

static void report(struct blx__group *group, uint64_t index, const char *source)
{
	struct blx__rollback *member = &blx__group_system(group)->rollback;
	const char *own = group->info.identity->name;

	if (member->is_detected) {
		return; /* one line for the disk is enough: there may be many groups */
	}
	member->is_detected = true;
	blx__log_event(BLX__LOGGED(ROLLBACK, own, .group = group->info.number,
			       .term = blx__group_term(group)),
		"%s: its disk went back in time: it had entry %" PRIu64 " of group %u according "
		"to %.120s, and %.120s lacks it; %s",
		own, index, group->info.number, source, group->info.data_dir,
		is_sole_voter(group)
			? "acknowledged writes are lost, and their revisions will be used again: "
			  "put the newer directory back, or run \"blixard recover\""
			: "it waits for a leader that has the entry; if all voters run and none "
			  "has it, run \"blixard recover\", or accept the loss by restarts");
}

bool blx__rollback_check(
	struct blx__group *group, struct blx__io_floor entry, const char *source, bool is_trusted)
{
	struct blx__io_floor *lost = &group->rollback.lost;

	if (!log_lacks(group, entry)) {
		return false;
	}
	report(group, entry.index, source);
	if (group->info.system == NULL) {
		group->info.lacks_access = true; /* the lost entries may have removed a client */
	}
	/* A leader and a sole voter would wait for entries that nobody sends. */
	if (is_trusted && !blx__group_is_leader(group) && !is_sole_voter(group) &&
		blx__io_floor_is_above(entry, lost->term, lost->index)) {
		*lost = entry;
	}
	return true;
}

bool blx__rollback_is_lost_by_all(struct blx__group *group, struct blx__io_floor entry)
{
	const struct blx__members *members = blx__group_members(group);

	if (!log_lacks(group, entry)) {
		return false;
	}
	for (unsigned i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;
		const struct blx__receipt *said = receipt_of(group, id);

		if (members->list[i].role == BLX__VOTER && id != group->info.identity->id &&
			!(said != NULL && said->id == id && said->has_answered &&
				blx__io_floor_is_above(entry, said->last.term, said->last.index))) {
			return false;
		}
	}
	return true;
}

static void hear_step(struct blx__group *group, uint64_t from, struct blx__reader *reader)
{
	uint8_t step = blx__get_u8(reader);
	struct blx__io_floor last = {.term = blx__get_u64(reader)};
	struct blx__receipt *receipt;

	last.index = blx__get_u64(reader);
	receipt = blx__reader_ok(reader) ? take_receipt(group, from) : NULL;
	if (receipt == NULL) {
		return;
	}
	receipt->last = last;
	receipt->has_answered = true;
	if (step == ASK) {
		send_receipt(group, from, (struct blx__io_floor){0}, ANSWER);
	}
}

void blx__rollback_on_frame(struct blx__group *group, uint64_t from, struct blx__reader *reader)
{
	struct blx__io_floor entry = {.term = blx__get_u64(reader)};
	uint64_t known_index = group->rollback.lost.index;
	char name[BLX__NAME_LEN_MAX + 32];

	entry.index = blx__get_u64(reader);
	if (blx__reader_ok(reader)) {
		(void)blx__rollback_check(group, entry,
			blx__group_member_name(group, from, name, sizeof name),
			blx__io_knows_voter(group->io, from));
		hear_step(group, from, reader);
	}
	/* An entry that the watermark has named was stored on this host, and not by a copy. */
	if (group->rollback.lost.index != known_index) {
		blx__clone_suspect(blx__group_system(group));
	}
}

/* The next refusal of the copy repeats a write that has failed. */
static void on_outdated(int code, void *data, uint64_t number)
{
}

void blx__rollback_outdate_copies(struct blx__group *system)
{
	struct blx__txn txn;

	PRE(system->info.system == NULL);

	if (blx__group_is_running(system) && !system->info.stopping) {
		blx__txn_init(&txn);
		(void)blx__own_write(
			system, &txn, &(struct blx__own_write_opts){.cb = on_outdated});
		blx__txn_finish(&txn);
	}
}
