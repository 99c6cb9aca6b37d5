/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/batch.h"

#include "cluster/group/impl.h"
#include "cluster/group/version.h"
#include "cluster/group/voter_clocks.h"
#include "cluster/raft/libraft.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "store/machine/command.h"

#include <string.h>

/* Enough room for the header of an entry, and for the padding at its end. */
#define HEAD_GUESS 64

_Static_assert(sizeof((struct blx__subject *)0)->member == sizeof((struct blx__identity *)0)->name,
	"a name fits exactly");

static const struct blx__request *request_of(const struct blx__list *link)
{
	return blx__container_of(link, struct blx__request, link);
}

static void put_subjects(struct blx__group *group, const struct blx__list *queued, unsigned count,
	struct blx__buf *items)
{
	const struct blx__list *link = queued;
	struct blx__subjects_made made;
	unsigned i;

	if (group->info.system == NULL && !blx__format_has(BLX__FORMAT_ENTRY,
						  blx__group_version(group), BLX__ENTRY_SUBJECTS)) {
		return;
	}
	blx__subjects_begin(&made);
	for (i = 0; i < count; i++) {
		struct blx__subject subject;

		link = link->next;
		if (i > 0 && blx__subject_identical(&request_of(link)->subject,
				     &request_of(link->prev)->subject)) {
			blx__subjects_repeat(&made);
			continue;
		}
		subject = request_of(link)->subject;
		if (subject.member[0] == '\0') {
			memcpy(subject.member, group->info.identity->name, sizeof subject.member);
		}
		blx__subjects_add(&made, &subject);
	}
	blx__subjects_end(&made, items);
}

/* Returns enough room for the entry, but for its extension. */
static size_t room_of(const struct blx__list *queued, unsigned count)
{
	const struct blx__list *link = queued;
	size_t room = HEAD_GUESS;

	while (count-- > 0) {
		link = link->next;
		room += sizeof(uint32_t) + request_of(link)->body_len;
	}
	return room;
}

/* Fails only without memory. The memory is libraft's (raft/heap.h), so buf must never grow. */
static bool entry_encode(const struct blx__entry_header *header, const struct blx__list *queued,
	unsigned count, struct raft_buffer *ret_buf)
{
	size_t capacity = room_of(queued, count) + header->ext.len;
	struct blx__buf buf = {.data = raft_malloc(capacity), .cap = capacity};
	const struct blx__list *link = queued;
	unsigned i;

	if (buf.data == NULL) {
		return false;
	}
	blx__entry_begin(&buf, header);
	for (i = 0; i < count; i++) {
		link = link->next;
		blx__entry_add(&buf, request_of(link)->body, request_of(link)->body_len);
	}
	blx__entry_end(&buf);
	POST(blx__buf_ok(&buf) && buf.cap == capacity);
	POST(buf.len % 8 == 0);
	*ret_buf = (struct raft_buffer){.base = buf.data, .len = buf.len};
	return true;
}

int blx__batch_encode(struct blx__group *group, const struct blx__list *queued, unsigned count,
	uint64_t token, struct raft_buffer *ret_buf)
{
	struct blx__entry_header header = {.origin = group->info.identity->id,
		.incarnation = group->info.incarnation,
		.token = token,
		.time_ms = blx__voter_clocks_time_ms(group)};
	struct blx__buf items;
	bool is_done;

	PRE(count > 0);

	blx__buf_init(&items);
	put_subjects(group, queued, count, &items);
	header.ext = (struct blx__ext){.data = items.data, .len = items.len};
	is_done = blx__buf_ok(&items) && entry_encode(&header, queued, count, ret_buf);
	blx__buf_finish(&items);
	return is_done ? 0 : BLX_ENOMEM;
}
