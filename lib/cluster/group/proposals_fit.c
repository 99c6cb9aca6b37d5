/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when the next entry is proposed, and how many of the queued writes it gets. */
#include "cluster/group/impl.h"
#include "cluster/group/proposals_impl.h"
#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/machine/command.h"

/* Nanoseconds to apply a command besides its transaction: for its session and its reply. */
#define COMMAND_NS 1000

/* A plain put takes this time, and 1 ns for each two bytes (kv/effort.c). */
#define PLAIN_NS (COMMAND_NS + 500)

_Static_assert(BLX__BATCHES_PART_MAX < BLX__BATCHES_MAX, "full entries go ahead of others");

/* Estimates what a queued command reads from the current tree. */
struct reading {
	const struct blx__request *request;
	const struct blx__effort *ahead; /* effort of the commands applied before it */
	uint64_t ns;
};

static void estimate_reads(void *data, const struct blx__tree *tree)
{
	struct reading *reading = data;

	reading->ns = blx__command_effort_of_reads(
		reading->request->body, reading->request->body_len, tree, reading->ahead);
}

static uint64_t command_ns(const struct blx__proposals *proposals,
	const struct blx__request *request, const struct blx__effort *ahead)
{
	struct reading reading = {.request = request, .ahead = ahead};

	if (request->effort.reads) {
		blx__machine_look(proposals->group->info.machine, estimate_reads, &reading);
	}
	return COMMAND_NS + request->effort.ns + reading.ns;
}

static struct blx__effort effort_in_flight(const struct blx__proposals *proposals)
{
	struct blx__effort effort = {0};
	struct blx__list *link;

	blx__list_foreach (link, &proposals->batches) {
		blx__effort_add(&effort, &batch_of(link)->effort);
	}
	return effort;
}

/* Returns the limit for the time to apply all entries in flight. */
static uint64_t in_flight_max_ns(const struct blx__proposals *proposals)
{
	uint64_t election_ns = blx__group_timeout_ns(proposals->group);
	uint64_t ns = proposals->trip_ns / BLX__FAR_TRIP_PART;

	if (ns > election_ns / BLX__FAR_ELECTION_PART) {
		ns = election_ns / BLX__FAR_ELECTION_PART;
	}
	return ns > BLX__BATCHES_NS_MAX ? ns : BLX__BATCHES_NS_MAX;
}

/* Returns by how much a command that takes ns exceeds a plain put. 0 for a far majority. */
static uint64_t extra_of(
	const struct blx__proposals *proposals, const struct blx__request *request, uint64_t ns)
{
	uint64_t plain_ns = PLAIN_NS + request->body_len / 2;

	return proposals->trip_ns == 0 && ns > plain_ns ? ns - plain_ns : 0;
}

/* Returns whether an entry with this extra time may join those in flight. */
static bool has_time_for(const struct blx__proposals *proposals, uint64_t extra_ns)
{
	struct blx__list *link;

	if (extra_ns == 0 || proposals->batches_count == 0) {
		return true;
	}
	blx__list_foreach (link, &proposals->batches) {
		extra_ns += batch_of(link)->extra_ns;
	}
	return extra_ns <= BLX__BATCHES_EXTRA_NS_MAX;
}

unsigned blx__proposals_fit(const struct blx__proposals *proposals, struct blx__effort *ret_effort,
	uint64_t *ret_extra_ns)
{
	struct blx__effort ahead = effort_in_flight(proposals);
	uint64_t in_flight_ns = ahead.ns;
	struct blx__effort effort = {0};
	uint64_t extra_ns = 0;
	struct blx__list *link;
	unsigned count = 0;
	size_t bytes = 0;

	PRE(proposals->queued_count > 0);

	if (blx__machine_behind(proposals->group->info.machine)) {
		effort.ns = BLX__MACHINE_SETTLE_NS;
	}
	blx__list_foreach (link, &proposals->queued) {
		const struct blx__request *request = request_of(link);
		struct blx__effort more = request->effort;
		uint64_t more_extra_ns;

		blx__effort_add(&ahead, &more);
		more.ns = command_ns(proposals, request, &ahead);
		more_extra_ns = extra_of(proposals, request, more.ns);
		bytes += request->body_len;
		if (count > 0 &&
			(bytes > BLX__BATCH_BYTES_MAX ||
				effort.ns + more.ns > BLX__BATCHES_NS_MAX ||
				extra_ns + more_extra_ns > BLX__BATCHES_EXTRA_NS_MAX / 2)) {
			break;
		}
		extra_ns += more_extra_ns;
		blx__effort_add(&effort, &more);
		if (++count == BLX__BATCH_COMMANDS_MAX) {
			break;
		}
	}
	POST(count > 0 && count <= proposals->queued_count);
	*ret_effort = effort;
	*ret_extra_ns = extra_ns;
	if (in_flight_ns > 0 && in_flight_ns + effort.ns > in_flight_max_ns(proposals)) {
		return 0;
	}
	return has_time_for(proposals, extra_ns) ? count : 0;
}

void blx__proposals_count_writers(struct blx__proposals *proposals)
{
	size_t seen = proposals->batches_writes + proposals->queued_count;
	size_t decayed = proposals->writers * (BLX__WRITERS_DECAY - 1) / BLX__WRITERS_DECAY;

	proposals->writers = seen > decayed ? seen : decayed;
}

/* Returns whether enough writes wait for an entry beside another one. */
static bool has_half(const struct blx__proposals *proposals)
{
	size_t twice = 2 * proposals->queued_count;

	return twice >= proposals->writers || twice >= BLX__BATCH_COMMANDS_MAX;
}

enum blx__writes blx__group_writes(const struct blx__group *group)
{
	const struct blx__proposals *proposals = &group->proposals;
	bool is_large = 2 * proposals->queued_count >= BLX__BATCH_COMMANDS_MAX ||
			2 * proposals->queued_bytes >= BLX__BATCH_BYTES_MAX;

	if (proposals->queued_count > 0 && (is_large || proposals->trip_ns != 0)) {
		return BLX__WRITES_URGENT;
	}
	if (proposals->batches_count > 0) {
		return BLX__WRITES_PROPOSED;
	}
	return proposals->queued_count > 0 ? BLX__WRITES_FEW : BLX__WRITES_NONE;
}

bool blx__proposals_have_capacity(const struct blx__proposals *proposals)
{
	unsigned count = proposals->batches_count;
	bool full = proposals->queued_count >= BLX__BATCH_COMMANDS_MAX ||
		    proposals->queued_bytes >= BLX__BATCH_BYTES_MAX;

	if (proposals->trip_ns == 0 && full) {
		return count < BLX__BATCHES_MAX;
	}
	if (proposals->trip_ns == 0) {
		return count == 0 || (count < BLX__BATCHES_PART_MAX && has_half(proposals));
	}
	return count < BLX__FAR_BATCHES_MAX && proposals->batches_bytes < BLX__FAR_BYTES_MAX &&
	       (full || count < BLX__FAR_BATCHES_FREE +
					BLX__FAR_BATCHES_STEP * (proposals->queued_count - 1));
}
