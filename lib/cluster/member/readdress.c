/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/readdress.h"

#include "cluster/group/group.h"
#include "cluster/group/membership/changes.h"
#include "cluster/net/addresses.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/private_file.h"

#include <string.h>

int blx__readdress_begin(
	struct blx__readdress *readdress, struct blx__group *group, blx_error *error)
{
	int rv = blx__addresses_read(blx__group_env(group)->files, blx__group_info(group)->data_dir,
		&readdress->wanted, error);

	readdress->group = group;
	if (rv != 0 || readdress->wanted == NULL) {
		return rv;
	}
	readdress->before = blx__calloc(1, sizeof *readdress->before);
	return readdress->before != NULL
		       ? 0
		       : blx__error_set(error, BLX_ENOMEM, "read the addresses: out of memory");
}

void blx__readdress_finish(struct blx__readdress *readdress)
{
	blx__free(readdress->wanted);
	blx__free(readdress->before);
	readdress->wanted = NULL;
	readdress->before = NULL;
}

static void note_before(struct blx__readdress *readdress)
{
	unsigned i;

	*readdress->before = *blx__group_members(readdress->group);
	for (i = 0; readdress->before->count > 0 && i < readdress->wanted->count; i++) {
		const char *name = readdress->wanted->list[i].name;

		if (blx__members_find_name(readdress->before, name) == NULL) {
			blx__log(BLX__LOG_WARN, "node",
				"%s: the new address of %s is ignored: no member has that name",
				blx__group_own_name(readdress->group), name);
		}
	}
}

const char *blx__readdress_of(struct blx__readdress *readdress, const struct blx__member *member)
{
	const struct blx__member *wanted;
	const struct blx__member *before;

	if (readdress->wanted == NULL) {
		return member->address;
	}
	if (readdress->before->count == 0) {
		note_before(readdress);
	}
	wanted = blx__members_find_name(readdress->wanted, member->name);
	before = blx__members_find(readdress->before, member->id);
	/* Any change through the cluster is newer than the file. */
	return wanted != NULL && before != NULL && strcmp(before->address, member->address) == 0
		       ? wanted->address
		       : member->address;
}

/* Returns a member whose new address is not in the list. NULL: none. */
static const struct blx__member *first_pending(
	struct blx__readdress *readdress, const struct blx__members *members)
{
	unsigned i;

	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		if (strcmp(blx__readdress_of(readdress, member), member->address) != 0) {
			return member;
		}
	}
	return NULL;
}

static void remove_run(struct blx__work *work)
{
	const struct blx__group *group = ((struct blx__readdress *)work->data)->group;

	/* If this fails, the next start finds nothing pending, and tries again. */
	(void)blx__private_remove(blx__group_env(group)->files, blx__group_info(group)->data_dir,
		BLX__ADDRESSES_FILE, NULL);
}

static void on_removed(struct blx__work *work)
{
	((struct blx__readdress *)work->data)->is_removing = false;
}

void blx__readdress_tick(struct blx__readdress *readdress)
{
	struct blx__group *group = readdress->group;
	const struct blx__member *pending;

	if (readdress->wanted == NULL || !blx__group_info(group)->caught_up ||
		blx__group_info(group)->stopping) {
		return;
	}
	pending = first_pending(readdress, blx__group_members(group));
	if (pending != NULL && blx__group_is_leader(group)) {
		struct blx__member member = *pending; /* raft changes the list */

		memcpy(member.address, blx__readdress_of(readdress, pending),
			sizeof member.address);
		blx__changes_make(group, BLX__CHANGE_UPDATE, &member);
	} else if (pending == NULL && blx__changes_are_committed(group)) {
		blx__log(BLX__LOG_INFO, "node", "%s: the cluster has the new addresses",
			blx__group_own_name(group));
		blx__readdress_finish(readdress);
		readdress->is_removing = true;
		readdress->work = (struct blx__work){
			.run = remove_run, .done = on_removed, .data = readdress};
		blx__list_init(&readdress->work.link);
		blx__env_submit(blx__group_env(group), BLX__QUEUE_WORK, &readdress->work);
	}
}
