/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/links.h"

#include "cluster/group/group.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"

static void report_clear(struct blx__link_report *report)
{
	blx__free(report->missing);
	*report = (struct blx__link_report){0};
}

void blx__links_finish(struct blx__links *links)
{
	for (unsigned i = 0; i < BLX__MEMBERS_MAX; i++) {
		report_clear(&links->reports[i]);
	}
	blx__link_faults_finish(&links->faults);
}

struct blx__link_view blx__links_view(struct blx__group *system)
{
	return (struct blx__link_view){.peers = blx__group_info(system)->peers,
		.members = blx__group_members(system),
		.own_id = blx__group_own_id(system),
		.now_ns = blx__group_now_ns(system)};
}

/* ---- this member's report ---------------------------------------------------------- */

/* Returns false if a connected member has not got the report. */
static bool send_to_all(struct blx__group *system, const uint8_t *bytes, size_t len)
{
	const struct blx__members *members = blx__group_members(system);
	struct blx__peers *peers = blx__group_info(system)->peers;
	bool is_sent = true;

	for (unsigned i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (blx__peers_format(peers, id) >= BLX__FORMAT_LINKS &&
			blx__peers_send(peers, id, BLX__KIND_LINKS, bytes, len) != 0) {
			is_sent = false;
		}
	}
	return is_sent;
}

static void report_missing(struct blx__links *links, struct blx__group *system)
{
	uint64_t conf_index = blx__raft_conf_index(blx__group_raft(system));
	const struct blx__members *members;
	uint8_t bytes[BLX__MEMBERS_MAX * sizeof(uint64_t)];
	size_t len = 0;

	if (!links->is_due && links->conf_index == conf_index) {
		return;
	}
	members = blx__group_members(system);
	for (unsigned i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (id != blx__group_own_id(system) &&
			!blx__peers_connected(blx__group_info(system)->peers, id)) {
			blx__store_u64(bytes + len, id);
			len += sizeof id;
		}
	}
	links->conf_index = conf_index;
	links->is_due = (len > 0 || links->has_reported) && !send_to_all(system, bytes, len);
	links->has_reported = len > 0 || links->is_due;
}

void blx__links_tick(struct blx__links *links, struct blx__group *system)
{
	struct blx__link_view view = blx__links_view(system);

	blx__link_faults_tick(&links->faults, &view);
	report_missing(links, system);
}

/* ---- the reports of the others ------------------------------------------------------ */

static void forget(struct blx__links *links, uint64_t id)
{
	for (unsigned i = 0; i < BLX__MEMBERS_MAX; i++) {
		if (links->reports[i].id == id) {
			report_clear(&links->reports[i]);
		}
	}
}

void blx__links_on_link(struct blx__links *links, uint64_t id)
{
	forget(links, id);
	links->is_due = true;
}

/* Returns a free slot, or that of a former member. NULL: all are in use. */
static struct blx__link_report *slot_of(struct blx__links *links, struct blx__group *system)
{
	for (unsigned i = 0; i < BLX__MEMBERS_MAX; i++) {
		if (links->reports[i].id == 0) {
			return &links->reports[i];
		}
	}
	for (unsigned i = 0; i < BLX__MEMBERS_MAX; i++) {
		if (blx__group_member(system, links->reports[i].id) == NULL) {
			return &links->reports[i];
		}
	}
	return NULL;
}

/* Without memory the report is lost, and the other ends of its links still report them. */
void blx__links_on_frame(struct blx__links *links, struct blx__group *system, uint64_t from,
	struct blx__reader *reader)
{
	size_t count = blx__reader_left(reader) / sizeof(uint64_t);
	struct blx__link_report *report;

	forget(links, from);
	report = count > 0 && count <= BLX__MEMBERS_MAX ? slot_of(links, system) : NULL;
	if (report == NULL) {
		return;
	}
	report_clear(report);
	report->missing = blx__calloc(count, sizeof *report->missing);
	while (report->missing != NULL && report->count < count) {
		report->id = from;
		report->missing[report->count++] = blx__get_u64(reader);
	}
}

static bool lacks(const struct blx__links *links, const struct blx__group *system, uint64_t id,
	uint64_t other)
{
	if (id == blx__group_own_id(system)) {
		return !blx__peers_connected(blx__group_info(system)->peers, other);
	}
	for (unsigned i = 0; i < BLX__MEMBERS_MAX; i++) {
		const struct blx__link_report *report = &links->reports[i];

		for (unsigned k = 0; report->id == id && k < report->count; k++) {
			if (report->missing[k] == other) {
				return true;
			}
		}
	}
	return false;
}

bool blx__links_have(
	const struct blx__links *links, const struct blx__group *system, uint64_t a, uint64_t b)
{
	PRE(a != b);

	return !lacks(links, system, a, b) && !lacks(links, system, b, a) &&
	       blx__link_faults_between(&links->faults, a, b).dropped_bytes == 0;
}

bool blx__links_are_lossy(
	const struct blx__links *links, const struct blx__group *system, uint64_t a, uint64_t b)
{
	uint64_t own = blx__group_own_id(system);

	PRE(a != b);

	return blx__link_faults_between(&links->faults, a, b).loss_percent != 0 ||
	       ((a == own || b == own) &&
		       blx__quality_is_lossy(blx__group_info(system)->peers, a == own ? b : a));
}
