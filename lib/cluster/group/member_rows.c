/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/member_rows.h"

#include "core/base/mem.h"

#include <string.h>

static const char *const roles[] = {
	[BLX__VOTER] = "voter", [BLX__LEARNER] = "standby", [BLX__SPARE] = "spare"};

struct blx__snapshot_member *blx__member_rows_create(const struct blx__members *members)
{
	struct blx__snapshot_member *rows = blx__calloc(members->count + 1, sizeof *rows);

	for (unsigned i = 0; rows != NULL && i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		rows[i] = (struct blx__snapshot_member){.id = member->id,
			.name = member->name,
			.address = member->address,
			.role = roles[member->role]};
	}
	return rows;
}

static enum blx__member_role role_of(const char *role)
{
	return strcmp(role, roles[BLX__VOTER]) == 0     ? BLX__VOTER
	       : strcmp(role, roles[BLX__LEARNER]) == 0 ? BLX__LEARNER
							: BLX__SPARE;
}

void blx__members_of_rows(const struct blx__snapshot_info *info, struct blx__members *ret_members)
{
	ret_members->count = 0;
	for (size_t i = 0; i < info->members_count && i < BLX__MEMBERS_MAX; i++) {
		const struct blx__snapshot_member *row = &info->members[i];

		if (blx__name_valid(row->name) && blx__address_valid(row->address)) {
			(void)blx__members_add(
				ret_members, i + 1, role_of(row->role), row->name, row->address);
		}
	}
}
