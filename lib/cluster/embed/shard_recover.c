/* SPDX-License-Identifier: Apache-2.0 */
/* The recovery of one group, in the data directory of a stopped member. */
#include <blixard/backup.h>

#include "cluster/offline/group_recovery.h"
#include "core/base/groups.h"
#include "core/base/opts.h"
#include "core/os/uv_env.h"

int blx_shard_recover(
	const char *data_dir, uint32_t group, int confirmed, char **ret_plan, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__group_recovery_opts opts = {
		.dir = data_dir, .group = group, .is_confirmed = confirmed != 0};
	struct blx__buf plan = {0};
	size_t len;
	int rv;

	if (data_dir == NULL || ret_plan == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"recover a group: data_dir and ret_plan must not be NULL");
	}
	if (group == BLX__SYSTEM_GROUP || group >= BLX__GROUPS_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"recover group %u: must be from 1 to %d; for group 0, recover the whole "
			"cluster",
			(unsigned)group, BLX__GROUPS_MAX - 1);
	}
	rv = blx__uv_env_create(&opts.env, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx__group_recover(&opts, &plan, error);
	blx__uv_env_destroy(opts.env);
	if (rv == 0) {
		*ret_plan = (char *)blx__buf_take(&plan, &len);
	}
	blx__buf_finish(&plan);
	return rv;
}
