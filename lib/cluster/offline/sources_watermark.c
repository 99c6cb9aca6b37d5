/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The watermarks among the sources of a recovery (group/watermark.h). A watermark names committed
 * entries that a directory had. If the directory lacks one, it is an old copy, and has forgotten
 * what it has acknowledged. If all sources lack one, acknowledged writes are lost.
 */
#include "cluster/offline/say.h"
#include "cluster/offline/sources_impl.h"
#include "core/base/mem.h"

#include <string.h>

/* No snapshot file is as small as a watermark. */
int blx__sources_read_watermark(struct blx__sources *sources, const char *path, blx_error *error)
{
	const struct blx__files *files = sources->env->files;
	uint8_t bytes[BLX__WATERMARK_SIZE + 1];
	struct watermark *watermark;
	struct blx__file *file;
	size_t len = 0;
	int rv = files->ops->open(files, path, BLX__OPEN_READ, &file, NULL);

	if (rv == 0) {
		rv = files->ops->read(file, bytes, sizeof bytes, 0, &len, NULL);
		files->ops->close(file);
	}
	if (rv != BLX_ENOMEM && (rv != 0 || !blx__watermark_is_size(len))) {
		return BLX_ENOENT;
	}
	watermark = rv == 0 ? blx__calloc(1, sizeof *watermark) : NULL;
	if (watermark == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "recover: out of memory");
	}
	watermark->path = path;
	watermark->is_intact = blx__watermark_decode(bytes, len, &watermark->file);
	watermark->next = sources->watermarks;
	sources->watermarks = watermark;
	return 0;
}

void blx__sources_note_entry(struct member *member, unsigned number, struct blx__io_floor entry)
{
	if (blx__io_floor_is_above(
		    entry, member->reached[number].term, member->reached[number].index)) {
		member->has_replica[number] = false;
		member->is_old_copy = true;
	}
}

static struct member *member_of(struct blx__sources *sources, const struct watermark *watermark)
{
	for (size_t i = 0; i < sources->count; i++) {
		if (sources->members[i].identity.instance == watermark->file.instance) {
			return &sources->members[i];
		}
	}
	return NULL;
}

static void watermark_apply(struct blx__sources *sources, struct watermark *watermark)
{
	const struct blx__watermark_file *file = &watermark->file;
	struct member *member = member_of(sources, watermark);

	watermark->is_used = member != NULL ||
			     (file->has_cluster && memcmp(file->cluster_id,
							   sources->members[0].identity.cluster_id,
							   sizeof file->cluster_id) == 0);
	for (unsigned i = 0; watermark->is_used && i < BLX__GROUPS_MAX; i++) {
		struct group *group = &sources->groups[i];

		if (blx__io_floor_is_above(file->entries[i], group->lost.term, group->lost.index)) {
			group->lost = file->entries[i];
			group->watermark = watermark->path;
		}
		if (member != NULL) {
			blx__sources_note_entry(member, i, file->entries[i]);
			member->has_watermark = true;
		}
	}
}

/* A backup is known to be older than its cluster, so the watermarks say nothing new about it. */
void blx__sources_apply_watermarks(struct blx__sources *sources)
{
	for (struct watermark *at = sources->watermarks; at != NULL; at = at->next) {
		if (at->is_intact && sources->count > 0) {
			watermark_apply(sources, at);
		}
	}
}

void blx__sources_say_watermarks(const struct blx__sources *sources, struct blx__buf *buf)
{
	for (size_t i = 0; i < sources->count; i++) {
		const struct member *member = &sources->members[i];

		blx__say(buf, "  %s %s.\n", member->path,
			member->is_old_copy
				? "lacks entries that its member had stored: it is an old "
				  "copy, or damaged"
			: member->has_watermark
				? "has all that its watermark names"
				: "comes without its watermark, so it may be an old copy");
	}
	for (const struct watermark *at = sources->watermarks; at != NULL; at = at->next) {
		if (!at->is_used && sources->count > 0) {
			blx__say(buf, "  The watermark %s is %s, and is not used.\n", at->path,
				at->is_intact ? "not of these members" : "damaged");
		}
	}
}

void blx__sources_free_watermarks(struct blx__sources *sources)
{
	while (sources->watermarks != NULL) {
		struct watermark *first = sources->watermarks;

		sources->watermarks = first->next;
		blx__free(first);
	}
}
