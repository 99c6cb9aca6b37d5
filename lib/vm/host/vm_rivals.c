/* SPDX-License-Identifier: Apache-2.0 */
#include "vm/host/vm_rivals.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/table/fields.h"
#include "store/record/table/names.h"
#include "store/record/vm/volume_id.h"
#include "vm/host/vm_job.h"

#include <stdio.h>
#include <string.h>

static const char dir[] = ":vms"; /* the NUL separates the components */

static void refuse(struct blx__vmm_result *inspection, const char *rival, const char *path)
{
	(void)snprintf(inspection->refusal, sizeof inspection->refusal,
		"the VM %.63s has the same disk, and is not stopped: %.140s", rival, path);
	blx__text_cut_whole(inspection->refusal);
}

/* A directory is no drive. */
static bool may_be_one_drive(const char *text, const char *other_text)
{
	struct blx__volume_id id;
	struct blx__volume_id other;

	return blx__volume_id_decode(text, &id) && blx__volume_id_decode(other_text, &other) &&
	       id.kind != 'd' && id.kind == other.kind && id.inode == other.inode;
}

static bool is_suspect(const struct blx__vm *other, const struct blx__vmm_result *inspection)
{
	for (size_t i = 0; i < inspection->ids_count; i++) {
		for (size_t k = 0; k < other->storage.ids_count; k++) {
			if (may_be_one_drive(inspection->ids[i], other->storage.ids[k])) {
				return true;
			}
		}
	}
	return false;
}

/* The directories of all VMs are side by side. */
static void add_suspect(struct blx__vm_suspects *suspects, const char *rival, const char *path)
{
	size_t at = suspects->count++;

	PRE(at < BLX__VM_SUSPECTS_MAX);

	(void)snprintf(suspects->names[at], BLX_NAME_SIZE, "%.63s", rival);
	if (path[0] == '/') {
		(void)snprintf(suspects->paths[at], BLX__VMM_PATH_SIZE, "%s", path);
	} else {
		(void)snprintf(suspects->paths[at], BLX__VMM_PATH_SIZE, "../%.63s/%s", rival, path);
	}
}

/* Equal paths count without an id: the image may not exist yet, or both VMs start at once. */
static void compare(struct blx__vm_job *job, const char *rival, const struct blx__vm *other)
{
	struct blx__vmm_result *inspection = &job->helper.result;
	bool is_home = blx__agent_is_node(job->entry->agent, other->home);
	bool may_be_alias = is_suspect(other, inspection);

	for (size_t k = 0; k < other->disks_count; k++) {
		const char *path = other->disks[k].path;

		if (!other->disks[k].shared && !is_home) {
			continue;
		}
		for (size_t i = 0; i < inspection->drives_count; i++) {
			if (strcmp(path, inspection->drives[i]) == 0) {
				refuse(inspection, rival, path);
				return;
			}
		}
		if (may_be_alias) {
			add_suspect(&job->suspects, rival, path);
		}
	}
}

/* Goes on behind the last VM, until the disks of a further one might not fit. */
static int search(struct blx__vm_job *job, const struct blx__tree *tree)
{
	BLX__CLEANUP_FREE struct blx__vm *other = blx__malloc(sizeof *other);
	struct blx__key *last = &job->suspects.last;
	struct blx__cursor cursor;
	const struct blx__item *item =
		last->len > 0 ? blx__cursor_seek(&cursor, tree, last->bytes, last->len)
			      : blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir);

	if (other == NULL) {
		return BLX_ENOMEM;
	}
	if (last->len > 0 && item != NULL && item == blx__tree_get(tree, last->bytes, last->len)) {
		item = blx__cursor_next(&cursor);
	}
	for (; job->helper.result.refusal[0] == '\0' && blx__item_begins(item, dir, sizeof dir) &&
		job->suspects.count + BLX__DISKS_MAX <= BLX__VM_SUSPECTS_MAX;
		item = blx__cursor_next(&cursor)) {
		char rival[BLX__PATH_TEXT_SIZE];
		int rv = blx__record_decode(blx__record_of(BLX_RECORD_VM), blx__item_value(item),
			item->value_len, other, NULL);

		if (rv == BLX_ENOMEM) {
			return rv;
		}
		last->len = item->key_len;
		memcpy(last->bytes, blx__item_key(item), item->key_len);
		if (rv != 0) {
			continue;
		}
		blx__free(other->extra);
		(void)blx__path_format_name(
			blx__item_key(item) + sizeof dir, item->key_len - sizeof dir, rival);
		if (other->phase != BLX__VM_IDLE && strcmp(rival, job->entry->service) != 0) {
			compare(job, rival, other);
		}
	}
	return 0;
}

int blx__vm_job_refuse_taken_drives(struct blx__vm_job *job)
{
	struct blx__vmm_result *inspection = &job->helper.result;
	struct blx__vm_suspects *suspects = &job->suspects;
	struct blx__agent *agent = job->entry->agent;
	size_t taken = inspection->taken;
	struct blx__image *image;
	int rv;

	if (taken > 0 && taken <= suspects->count && inspection->refusal[0] == '\0') {
		refuse(inspection, suspects->names[taken - 1], suspects->paths[taken - 1]);
	}
	suspects->count = 0;
	if (job->vm.phase == BLX__VM_STARTED ||
		inspection->drives_count + inspection->ids_count == 0) {
		return 0;
	}
	image = agent->ops->pin(agent->data);
	if (image == NULL) {
		return BLX_ENOMEM;
	}
	rv = search(job, blx__image_tree(image));
	blx__image_unref(image);
	suspects->count = inspection->refusal[0] == '\0' ? suspects->count : 0;
	return rv;
}
