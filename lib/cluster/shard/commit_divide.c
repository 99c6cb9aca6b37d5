/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the home and the parts of an attempt by the map. */
#include "cluster/shard/commit_impl.h"
#include "core/base/mem.h"

static int note_line(void *data, const struct blx__txn_line *line)
{
	struct commit *commit = data;
	unsigned group = blx__shard_map_group(
		commit->shards->map, line->key, line->key_len, commit->is_ahead);
	bool is_first = commit->lines == 0;

	commit->groups[commit->lines++] = (uint8_t)group;
	if (is_first || (commit->anchor_group != BLX__SYSTEM_GROUP &&
				(group == BLX__SYSTEM_GROUP ||
					blx__key_compare(line->key, line->key_len,
						commit->anchor.data, commit->anchor.len) < 0))) {
		commit->anchor = (struct blx__span){line->key, line->key_len};
		commit->anchor_group = (uint8_t)group;
	}
	return 0;
}

int blx__commit_divide(struct commit *commit)
{
	bool has_part[BLX__GROUPS_MAX] = {false};
	unsigned greatest = 0;
	unsigned count = 0;
	unsigned i;

	(void)blx__txn_visit(&commit->txn, note_line, commit);
	commit->attempt.home = commit->anchor_group;
	for (i = 0; i < commit->lines; i++) {
		unsigned group = commit->groups[i];

		count += group != commit->attempt.home && !has_part[group];
		has_part[group] = group != commit->attempt.home;
		greatest = group > greatest ? group : greatest;
	}
	INVARIANT((count > 0 || blx__commit_is_of_deciders(commit->request)) &&
		  !has_part[BLX__SYSTEM_GROUP]);
	commit->parts = blx__calloc(count + 1, sizeof *commit->parts);
	commit->findings = blx__calloc(greatest + 1, sizeof *commit->findings);
	if (commit->parts == NULL || commit->findings == NULL) {
		return BLX_ENOMEM;
	}
	for (i = 1; i <= greatest; i++) {
		if (has_part[i]) {
			commit->parts[commit->count++].group = (uint8_t)i;
		}
	}
	return 0;
}
