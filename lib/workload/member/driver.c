/* SPDX-License-Identifier: Apache-2.0 */
/* The public call that gives a member a driver of the program. */
#include <blixard/workload.h>

#include "cluster/embed/node.h"
#include "cluster/member/impl.h"
#include "core/base/opts.h"
#include "workload/host/run/workloads.h"
#include "workload/member/module.h"

void blx_workload_init(blx_workload *workload)
{
	if (workload != NULL) {
		*workload = (blx_workload)BLX_WORKLOAD_INIT;
	}
}

void blx_driver_opts_init(blx_driver_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_driver_opts)BLX_DRIVER_OPTS_INIT;
	}
}

static int add_driver(struct blx__node *node, const blx_driver_opts *opts, blx_error *error)
{
	struct blx__migration_module *migration = blx__migration_add(node);

	if (migration == NULL || blx__migration_detect_host(migration, node->own_zone.zone) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "add a driver: out of memory");
	}
	return blx__steward_add_driver(&migration->steward, opts, error);
}

int blx_node_add_driver(blx_node *node, const blx_driver_opts *opts, blx_error *error)
{
	BLX__ENTER(error);

	blx_driver_opts taken;
	int rv = blx__api_node_usable(node, "add a driver", error);

	rv = rv != 0 ? rv : blx__driver_opts_take(&taken, opts, error);
	if (rv != 0) {
		return rv;
	}
	(void)pthread_mutex_lock(&node->lock);
	rv = node->phase == BLX__PHASE_CREATED
		     ? add_driver(node->node, &taken, error)
		     : blx__error_set(error, BLX_EINVAL,
			       "add the driver %s: call this before blx_node_start()", taken.name);
	(void)pthread_mutex_unlock(&node->lock);
	return rv;
}
