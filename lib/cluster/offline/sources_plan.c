/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the sources of a recovery in its plan. */
#include "cluster/offline/say.h"
#include "cluster/offline/sources_impl.h"

#include <inttypes.h>

static void say_damaged(const struct blx__salvage *salvage, struct blx__buf *buf)
{
	if (salvage->is_altered) {
		blx__say(buf, "  The newest snapshot is damaged, but its content has the right "
			      "hash, so nothing is lost by that.\n");
	}
	if (salvage->damaged_index == 0) {
		return;
	}
	blx__say(buf, "  The newest snapshot, at index %" PRIu64 ", is damaged or missing; %s.\n",
		salvage->damaged_index,
		salvage->snapshot_index != 0 ? "this is an older one"
					     : "the log is read from its start");
	if (salvage->upto_index < salvage->last_index) {
		blx__say(buf,
			"  The log does not reach back to it: the entries after index %" PRIu64
			" are lost. Another member may have them.\n",
			salvage->upto_index);
	} else {
		blx__say(buf, "  The log reaches back to it, so nothing is lost by that.\n");
	}
}

static void say_member(const struct group *group, struct blx__buf *buf)
{
	const struct blx__salvage *salvage = &group->best;

	blx__say(buf,
		"  what is left of member %s (id %" PRIu64 "): its snapshot at index %" PRIu64
		" and its log up to %" PRIu64 ".\n"
		"%s"
		"  Which of the last entries were committed cannot be known\n"
		"  from one member: writes that were never acknowledged may be among them, "
		"and writes that\n"
		"  were acknowledged are missing if this member did not have them.\n",
		group->member->identity.name, group->member->identity.id, salvage->snapshot_index,
		salvage->last_index,
		salvage->upto_index == salvage->last_index && !salvage->is_in_doubt
			? "  All entries of the log are included.\n"
			: "");
	say_damaged(salvage, buf);
}

static void say_set_aside(const struct group *group, unsigned number, struct blx__buf *buf)
{
	blx__say(buf,
		"  group %u: from %s before its rebuild, log index %" PRIu64 ", term %" PRIu64
		": may be behind\n"
		"    Warning: that replica may have diverged, and then has wrong data.\n",
		number, group->member->identity.name, group->best.last_index,
		blx__image_meta(group->best.image)->term);
	if (group->survivor != NULL) {
		blx__say(buf,
			"    To take the replica of %s instead, with log index %" PRIu64
			", term %" PRIu64 ",\n"
			"    move the files before-rebuild-%03u-* out of the sources.\n",
			group->survivor->identity.name, group->survivor_last.index,
			group->survivor_last.term, number);
	}
}

static const char *verdict_of(const struct blx__sources *sources, unsigned number)
{
	if (sources->groups[number].has_fork) {
		return "the directories have forked";
	}
	if (!blx__sources_is_whole(sources, number)) {
		return "may be behind";
	}
	return blx__sources_is_vouched(sources, number)
		       ? "complete"
		       : "complete, unless a directory is an old copy";
}

static void say_groups(const struct blx__sources *sources, struct blx__buf *buf)
{
	bool are_whole = true;
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		const struct group *group = &sources->groups[i];

		if (group->member == NULL) {
			continue;
		}
		if (group->is_set_aside) {
			say_set_aside(group, i, buf);
			are_whole = false;
			continue;
		}
		blx__say(buf,
			"  group %u: from %s, log index %" PRIu64 ", term %" PRIu64
			"; %u of %u voters were read: %s\n",
			i, group->member->identity.name, blx__image_meta(group->best.image)->index,
			blx__image_meta(group->best.image)->term,
			blx__sources_voters_read(sources, i), group->best.voters.count,
			verdict_of(sources, i));
		say_damaged(&group->best, buf);
		are_whole = are_whole && (group->has_fork || blx__sources_is_whole(sources, i));
	}
	blx__say(buf, "  Writes that were never acknowledged may be included.\n");
	if (!are_whole) {
		blx__say(buf,
			"  A group that is behind lacks acknowledged writes, and its parts of "
			"transactions\n  over groups. Give the directory of every member that "
			"is left.\n");
	}
}

void blx__sources_describe(const struct blx__sources *sources, struct blx__buf *buf)
{
	const struct blx__fold_report *report = &sources->report;
	const struct blx__image_meta *meta = blx__image_meta(sources->image);
	char id[BLX__CLUSTER_ID_TEXT];
	size_t i;

	blx__cluster_id_text(meta->cluster_id, id);
	blx__say(buf, "source: ");
	for (i = 0; i < sources->count; i++) {
		blx__say(buf, "%s, ", sources->members[i].path);
	}
	if (sources->file != NULL) {
		blx__say(buf, "%s, ", sources->file);
	}
	blx__say(buf,
		"cluster %s, revision %" PRIu64 ", %" PRIu64 " keys, log index %" PRIu64
		", term %" PRIu64 "\n",
		id, meta->revision, blx__image_items(sources->image), meta->index, meta->term);
	if (sources->count == 1 && !sources->is_folded &&
		!sources->groups[BLX__SYSTEM_GROUP].is_set_aside) {
		say_member(&sources->groups[BLX__SYSTEM_GROUP], buf);
	} else if (sources->count > 0) {
		say_groups(sources, buf);
	}
	blx__sources_say_watermarks(sources, buf);
	if (sources->consistency == BLX__SNAPSHOT_STALE) {
		blx__say(buf,
			"  %s is a stale backup: it may also lack writes from before it was "
			"saved.\n",
			sources->file);
	}
	blx__buf_append(buf, sources->damages.data, sources->damages.len);
	if (report->committed + report->aborted > 0) {
		blx__say(buf, "  Prepared parts of transactions: %u committed, %u aborted.\n",
			report->committed, report->aborted);
	}
	if (report->rescued > 0 || (sources->count > 0 && sources->file != NULL)) {
		blx__say(buf,
			"  %" PRIu64
			" keys of lost slots are taken from older copies: from a backup, "
			"or left by a move.\n",
			report->rescued);
	}
}
