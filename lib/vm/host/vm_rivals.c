/* SPDX-License-Identifier: Apache-2.0 */
#include "vm/host/vm_rivals.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/table/names.h"

#include <stdio.h>
#include <string.h>

static const char dir[] = ":vms"; /* the NUL separates the components */

/* Returns the first of the drives that the other VM has, too; NULL: none. */
static const char *find_common_drive(
	const struct blx__vm *other, const char *node, const struct blx__vmm_result *inspection)
{
	for (size_t i = 0; i < inspection->drives_count; i++) {
		for (size_t k = 0; k < other->disks_count; k++) {
			if (strcmp(other->disks[k].path, inspection->drives[i]) == 0 &&
				(other->disks[k].shared || strcmp(other->home, node) == 0)) {
				return inspection->drives[i];
			}
		}
	}
	return NULL;
}

static int refuse_taken(const struct blx__tree *tree, const char *name, const char *node,
	struct blx__vmm_result *inspection)
{
	BLX__CLEANUP_FREE struct blx__vm *other = blx__malloc(sizeof *other);
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir);

	if (other == NULL) {
		return BLX_ENOMEM;
	}
	for (; inspection->refusal[0] == '\0' && blx__item_begins(item, dir, sizeof dir);
		item = blx__cursor_next(&cursor)) {
		char rival[BLX__PATH_TEXT_SIZE];
		const char *drive;
		int rv = blx__record_decode(blx__record_of(BLX_RECORD_VM), blx__item_value(item),
			item->value_len, other, NULL);

		if (rv == BLX_ENOMEM) {
			return rv;
		}
		if (rv != 0) {
			continue;
		}
		blx__free(other->extra);
		(void)blx__path_format_name(
			blx__item_key(item) + sizeof dir, item->key_len - sizeof dir, rival);
		drive = other->phase != BLX__VM_IDLE && strcmp(rival, name) != 0
				? find_common_drive(other, node, inspection)
				: NULL;
		if (drive != NULL) {
			(void)snprintf(inspection->refusal, sizeof inspection->refusal,
				"the VM %.63s has the same disk, and is not stopped: %.140s", rival,
				drive);
			blx__text_cut_whole(inspection->refusal);
		}
	}
	return 0;
}

int blx__vm_job_refuse_taken_drives(struct blx__vm_job *job)
{
	struct blx__agent *agent = job->entry->agent;
	struct blx__image *image;
	int rv;

	if (job->vm.phase == BLX__VM_STARTED || job->helper.result.drives_count == 0) {
		return 0;
	}
	image = agent->ops->pin(agent->data);
	if (image == NULL) {
		return BLX_ENOMEM;
	}
	rv = refuse_taken(
		blx__image_tree(image), job->entry->service, agent->node, &job->helper.result);
	blx__image_unref(image);
	return rv;
}
