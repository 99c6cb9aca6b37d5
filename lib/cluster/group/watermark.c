/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/watermark.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"

#include <inttypes.h>
#include <string.h>

static int bytes_read(
	const struct blx__watermark *watermark, uint8_t *ret_bytes, size_t size, size_t *ret_len)
{
	const struct blx__files *files = watermark->system->info.env->files;
	struct blx__file *file;
	int rv = files->ops->open(files, watermark->path, BLX__OPEN_READ, &file, NULL);

	if (rv == 0) {
		rv = files->ops->read(file, ret_bytes, size, 0, ret_len, NULL);
		files->ops->close(file);
	}
	return rv;
}

static void file_read(struct blx__watermark *watermark)
{
	const struct blx__identity *identity = watermark->system->info.identity;
	struct blx__watermark_file file;

	if (bytes_read(watermark, watermark->bytes, sizeof watermark->bytes, &watermark->len) !=
			0 ||
		!blx__watermark_decode(watermark->bytes, watermark->len, &file)) {
		return;
	}
	watermark->is_of_another = file.instance != identity->instance;
	memcpy(watermark->entries, file.entries, sizeof watermark->entries);
	if (memcmp(file.cluster_id, identity->cluster_id, sizeof file.cluster_id) == 0) {
		memcpy(watermark->voters, file.voters, sizeof watermark->voters);
	}
}

int blx__watermark_open(
	struct blx__watermark *watermark, const struct blx__group *system, const char *path)
{
	watermark->system = system;
	if (path == NULL) {
		return 0;
	}
	watermark->path = blx__strdup(path);
	if (watermark->path == NULL) {
		return BLX_ENOMEM;
	}
	file_read(watermark);
	return 0;
}

void blx__watermark_finish(struct blx__watermark *watermark)
{
	PRE(!watermark->is_busy);

	if (watermark->file != NULL) {
		watermark->system->info.env->files->ops->close(watermark->file);
	}
	blx__free(watermark->path);
}

static bool is_lost_by_all(const struct blx__watermark *watermark, struct blx__group *group,
	struct blx__io_floor entry)
{
	return !watermark->has_old_voters[group->info.number] &&
	       blx__rollback_is_lost_by_all(group, entry);
}

static bool has_passed(const struct blx__group *group, struct blx__io_floor entry)
{
	struct blx__io_floor durable = blx__rollback_durable(group);

	return durable.index >= entry.index || durable.term > entry.term;
}

/* A loss that may be accepted stays until the log has passed it, because a recovery reports it. */
static void note_loss(struct blx__watermark *watermark, struct blx__group *group)
{
	struct blx__lost_entry *kept = &watermark->lost.of[group->info.number];
	struct blx__lost_entry now = *kept;
	uint32_t voters = watermark->voters[group->info.number];

	if (blx__io_floor_is_above(group->rollback.lost, now.entry.term, now.entry.index)) {
		now = (struct blx__lost_entry){.entry = group->rollback.lost,
			.voters = voters != 0 ? voters : blx__watermark_digest(group)};
	}
	if (has_passed(group, now.entry)) {
		now = (struct blx__lost_entry){.voters = 0};
	} else if (is_lost_by_all(watermark, group, now.entry)) {
		now.voters = 0;
	}
	watermark->is_lost_due |= now.entry.index != kept->entry.index ||
				  now.voters != kept->voters ||
				  (!watermark->is_busy && watermark->writes_lost);
	*kept = now;
}

static void forget_entry(struct blx__watermark *watermark, const struct blx__group *group)
{
	watermark->entries[group->info.number] = (struct blx__io_floor){0};
	watermark->is_due = true;
}

void blx__watermark_check(struct blx__watermark *watermark, struct blx__group *group)
{
	const struct blx__io_floor *entry = &watermark->entries[group->info.number];
	const char *source = entry->index == watermark->lost.of[group->info.number].entry.index
				     ? "an earlier run"
				     : watermark->path;

	PRE(!watermark->is_of_another);

	if (entry->index == 0 || !blx__rollback_check(group, *entry, source, true)) {
		return;
	}
	note_loss(watermark, group);
	if (watermark->has_old_voters[group->info.number]) {
		blx__log(BLX__LOG_WARN, "node",
			"%s: the voters of group %u have changed since its disk's state, so no "
			"restart accepts the loss; if no member has entry %" PRIu64
			", run \"blixard recover\"",
			group->info.identity->name, group->info.number, entry->index);
	}
	/* Below cluster version 6 the file has no voters, and the other members may not answer. */
	if (watermark->voters[group->info.number] == 0 ||
		is_lost_by_all(watermark, group, *entry)) {
		forget_entry(watermark, group);
	}
}

void blx__watermark_note(struct blx__watermark *watermark, struct blx__group *group)
{
	struct blx__io_floor durable = blx__rollback_durable(group);
	unsigned number = group->info.number;
	struct blx__io_floor *entry = &watermark->entries[number];
	uint32_t voters;

	note_loss(watermark, group);
	if (watermark->path == NULL) {
		return;
	}
	if (!has_passed(group, *entry)) {
		if (is_lost_by_all(watermark, group, *entry)) {
			forget_entry(watermark, group);
		}
		return;
	}
	if (durable.index != entry->index) {
		*entry = durable;
		watermark->is_due = true;
	}
	voters = blx__watermark_digest(group);
	if (voters != 0 && voters != watermark->voters[number]) {
		watermark->voters[number] = voters;
		watermark->is_due = true;
	}
}

void blx__watermark_note_voters(struct blx__watermark *watermark, struct blx__group *group)
{
	uint32_t voters = watermark->path != NULL ? blx__watermark_digest(group) : 0;

	if (voters != 0 && voters != watermark->voters[group->info.number]) {
		blx__watermark_note(watermark, group);
	}
}

/* Returns whether the path is free, or has what may be a watermark: the file of a mistyped path
 * must not be lost. */
static bool may_replace(struct blx__watermark *watermark)
{
	uint8_t bytes[BLX__WATERMARK_SIZE + 1];
	size_t len = 0;
	int rv = bytes_read(watermark, bytes, sizeof bytes, &len);

	watermark->is_foreign = rv == 0 && len != 0 && !blx__watermark_is_size(len);
	return rv == BLX_ENOENT || (rv == 0 && !watermark->is_foreign);
}

/* Makes a new file once, so that a link at the path is never followed. Later writes go to the same
 * file: one that is replaced every second would never reach the disk, and be empty after a crash of
 * the host. */
static void file_write(struct blx__watermark *watermark)
{
	const struct blx__files *files = watermark->system->info.env->files;
	unsigned flags = BLX__OPEN_WRITE | BLX__OPEN_CREATE | BLX__OPEN_EXCLUSIVE;

	if (watermark->file == NULL && !watermark->is_foreign && !may_replace(watermark)) {
		(void)blx__error_set(&watermark->error, BLX_EEXIST,
			"%s is another kind of file, or unreadable; name another path",
			watermark->path);
	} else if (watermark->file == NULL) {
		if (!watermark->is_foreign) {
			(void)files->ops->remove(files, watermark->path, NULL);
		}
		(void)files->ops->open(
			files, watermark->path, flags, &watermark->file, &watermark->error);
	}
	if (watermark->file != NULL) {
		(void)files->ops->write(
			watermark->file, watermark->bytes, watermark->len, 0, &watermark->error);
	}
}

static void write_run(struct blx__work *work)
{
	struct blx__watermark *watermark = work->data;
	const struct blx__group_info *info = &watermark->system->info;

	blx_error_init(&watermark->error);
	if (watermark->len != 0) {
		file_write(watermark);
	}
	if (watermark->writes_lost) {
		watermark->writes_lost = blx__lost_entries_write(info->env->files, info->data_dir,
						 &watermark->new_lost, &watermark->error) != 0;
	}
}

static void on_written(struct blx__work *work)
{
	struct blx__watermark *watermark = work->data;

	watermark->is_busy = false;
	if (watermark->error.code != 0 && !watermark->is_warned) {
		const char *what = watermark->writes_lost
					   ? "cannot record lost writes, and tries again"
					   : "cannot write its watermark, and may not notice a "
					     "lost or restored data directory";

		watermark->is_warned = true;
		blx__log(BLX__LOG_WARN, "node", "%s: %s: %s",
			watermark->system->info.identity->name, what, watermark->error.message);
	}
}

static void bytes_fill(struct blx__watermark *watermark)
{
	const struct blx__identity *identity = watermark->system->info.identity;
	struct blx__watermark_file file = {.instance = identity->instance};

	memcpy(file.entries, watermark->entries, sizeof file.entries);
	memcpy(file.voters, watermark->voters, sizeof file.voters);
	memcpy(file.cluster_id, identity->cluster_id, sizeof file.cluster_id);
	for (size_t i = 0; i < BLX__GROUPS_MAX; i++) {
		file.has_cluster = file.has_cluster || file.voters[i] != 0;
	}
	watermark->len = blx__watermark_encode(&file, watermark->bytes);
}

bool blx__watermark_flush(struct blx__watermark *watermark)
{
	bool is_due = watermark->is_due && watermark->path != NULL;

	if (watermark->is_busy || !(is_due || watermark->is_lost_due)) {
		return !watermark->is_busy;
	}
	watermark->len = 0;
	if (is_due) {
		bytes_fill(watermark);
	}
	if (watermark->is_lost_due) {
		watermark->new_lost = watermark->lost;
		watermark->writes_lost = true;
	}
	watermark->is_due = false;
	watermark->is_lost_due = false;
	watermark->is_busy = true;
	watermark->work =
		(struct blx__work){.run = write_run, .done = on_written, .data = watermark};
	blx__list_init(&watermark->work.link);
	blx__env_submit(watermark->system->info.env, BLX__QUEUE_WORK, &watermark->work);
	return false;
}
