/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/heard.h"

#include "cluster/group/group.h"
#include "core/base/assert.h"
#include "core/base/buf.h"
#include "core/base/time.h"

#define TELL_NS BLX__NS_PER_S

void blx__heard_init(struct blx__heard *heard, struct blx__group *group)
{
	heard->group = group;
	heard->count = 0;
	heard->told_ns = 0;
}

int64_t blx__heard_at_s(const struct blx__heard *heard, uint64_t id)
{
	unsigned i;

	for (i = 0; i < heard->count; i++) {
		if (heard->list[i].id == id) {
			return heard->list[i].at_s;
		}
	}
	return 0;
}

/* Removes members that left the cluster. */
static void forget(struct blx__heard *heard)
{
	const struct blx__members *members = blx__group_members(heard->group);
	unsigned left = 0;
	unsigned i;

	for (i = 0; i < heard->count; i++) {
		if (blx__members_find(members, heard->list[i].id) != NULL) {
			heard->list[left++] = heard->list[i];
		}
	}
	POST(left <= heard->count);
	heard->count = left;
}

static void note(struct blx__heard *heard, uint64_t id, int64_t at_s)
{
	unsigned i;

	for (i = 0; i < heard->count && heard->list[i].id != id; i++) {
	}
	if (i == heard->count) {
		INVARIANT(heard->count <= BLX__MEMBERS_MAX);
		if (i == BLX__MEMBERS_MAX) {
			return;
		}
		heard->list[heard->count].id = id;
		heard->list[heard->count++].at_s = 0;
	}
	if (at_s > heard->list[i].at_s) {
		heard->list[i].at_s = at_s;
	}
}

/* Leader only: notes when it last heard each member. */
static void listen(struct blx__heard *heard)
{
	struct blx__group *group = heard->group;
	const struct blx__members *members = blx__group_members(group);
	uint64_t now = blx__group_now_ns(group);
	int64_t time_ms = blx__group_time_ms(group);
	unsigned i;

	forget(heard);
	for (i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;
		uint64_t at = blx__group_heard_ns(group, id, now);

		if (at != 0) {
			note(heard, id, (time_ms - (int64_t)((now - at) / BLX__NS_PER_MS)) / 1000);
		}
	}
}

static void tell(struct blx__heard *heard)
{
	struct blx__group *group = heard->group;
	const struct blx__members *members = blx__group_members(group);
	struct blx__buf bytes;
	unsigned i;

	PRE(heard->count <= BLX__MEMBERS_MAX);

	blx__buf_init(&bytes);
	blx__put_u32(&bytes, heard->count);
	for (i = 0; i < heard->count; i++) {
		blx__put_u64(&bytes, heard->list[i].id);
		blx__put_u64(&bytes, (uint64_t)heard->list[i].at_s);
	}
	for (i = 0; blx__buf_ok(&bytes) && i < members->count; i++) {
		/* Members that are not connected get the next one. */
		(void)blx__peers_send(blx__group_info(group)->peers, members->list[i].id,
			BLX__KIND_HEARD, bytes.data, bytes.len);
	}
	blx__buf_finish(&bytes);
}

void blx__heard_tick(struct blx__heard *heard)
{
	struct blx__group *group = heard->group;
	uint64_t now = blx__group_now_ns(group);

	if (!blx__group_is_leader(group)) {
		return;
	}
	listen(heard);
	if (now - heard->told_ns >= TELL_NS) {
		heard->told_ns = now;
		tell(heard);
	}
}

void blx__heard_hear(struct blx__heard *heard, uint64_t from, struct blx__reader *reader)
{
	uint32_t count = blx__get_u32(reader);

	if (from != blx__group_leader(heard->group)) {
		return;
	}
	forget(heard);
	for (; count > 0 && blx__reader_ok(reader); count--) {
		uint64_t id = blx__get_u64(reader);
		uint64_t at_s = blx__get_u64(reader);

		if (blx__reader_ok(reader) && at_s <= INT64_MAX / 1000) {
			note(heard, id, (int64_t)at_s);
		}
	}
}
