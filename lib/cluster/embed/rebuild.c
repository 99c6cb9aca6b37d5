/* SPDX-License-Identifier: Apache-2.0 */
/* Rebuilds the replicas of a stopped member. */
#include <blixard/node.h>

#include "cluster/offline/rebuild.h"
#include "core/base/error.h"
#include "core/base/opts.h"
#include "core/os/uv_env.h"

int blx_node_rebuild(const char *data_dir, uint32_t flags, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__env *env;
	int rv;

	if (data_dir == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "rebuild a member: no data directory given");
	}
	rv = blx__flags_check(
		flags, BLX_REBUILD_FORCE, "blx_node_rebuild", BLX_OUTCOME_NONE, error);
	rv = rv != 0 ? rv : blx__uv_env_create(&env, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx__rebuild_check_version(env, data_dir, error);
	rv = rv != 0 ? rv : blx__rebuild(env, data_dir, (flags & BLX_REBUILD_FORCE) != 0, error);
	blx__uv_env_destroy(env);
	return rv;
}
