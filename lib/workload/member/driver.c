/* SPDX-License-Identifier: Apache-2.0 */
/* The public calls that give a member a driver of the program, and that guard its writes. */
#include <blixard/workload.h>

#include "cluster/embed/node.h"
#include "cluster/member/impl.h"
#include "core/base/opts.h"
#include "workload/host/run/workloads.h"
#include "workload/member/module.h"

#include <inttypes.h>
#include <stdio.h>

void(blx_workload_init)(blx_workload *workload)
{
	blx__opts_init_first(workload, offsetof(blx_workload, data));
}

void(blx_driver_opts_init)(blx_driver_opts *opts)
{
	blx__opts_init_first(opts, offsetof(blx_driver_opts, finish));
}

/* The cluster removes the owner from the record before the run stops. The run then has the workload
 * until its host reports the stop, or until the fence has passed and the record loses its node. */
int blx_txn_if_owner(blx_txn *txn, const blx_workload *workload)
{
	char path[sizeof "/:services/" + BLX_NAME_SIZE];
	char epoch[sizeof "{\"epoch\":18446744073709551615}"];
	char owner[sizeof "{\"owner\":\"\"}" + BLX_NAME_SIZE];

	if (workload == NULL || workload->size < offsetof(blx_workload, from) ||
		workload->name == NULL || workload->node == NULL || workload->token == 0) {
		return blx_txn_if_fields(txn, NULL, NULL); /* the transaction keeps that error */
	}
	(void)snprintf(path, sizeof path, "/:services/%s", workload->name);
	(void)snprintf(epoch, sizeof epoch, "{\"epoch\":%" PRIu64 "}", workload->token);
	(void)snprintf(owner, sizeof owner, "{\"owner\":\"%s\"}", workload->node);
	(void)blx_txn_if_all(txn);
	(void)blx_txn_if_fields(txn, path, epoch);
	(void)blx_txn_if_any(txn);
	(void)blx_txn_if_fields(txn, path, owner);
	(void)blx_txn_if_none(txn);
	(void)blx_txn_if_fields(txn, path, "{\"seen\":\"Stopped\"}");
	(void)blx_txn_if_fields(txn, path, "{\"node\":\"\"}");
	(void)blx_txn_end(txn);
	(void)blx_txn_end(txn);
	return blx_txn_end(txn);
}

static int add_driver(struct blx__node *node, const blx_driver_opts *opts, blx_error *error)
{
	struct blx__migration_module *migration = blx__migration_add(node);

	if (migration == NULL || blx__migration_detect_host(migration, node->own_zone.zone) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "add a driver: out of memory");
	}
	return blx__steward_add_driver(&migration->steward, opts, error);
}

/* A member with BLX_NODE_NO_WAIT begins after its first on_change. */
static bool takes_drivers(blx_node *node)
{
	return node->phase == BLX__PHASE_CREATED ||
	       (blx__api_node_runs(node) && blx__api_node_on_loop(node) && !node->has_begun &&
		       blx_node_failure(node, NULL) == 0);
}

int blx_node_add_driver(blx_node *node, const blx_driver_opts *opts, blx_error *error)
{
	BLX__ENTER(error);

	blx_driver_opts taken;
	int rv = blx__api_node_open_check(node, "add a driver", error);

	rv = rv != 0 ? rv : blx__driver_opts_take(&taken, opts, error);
	if (rv != 0) {
		return rv;
	}
	(void)pthread_mutex_lock(&node->lock);
	rv = takes_drivers(node)
		     ? add_driver(node->node, &taken, error)
		     : blx__error_set(error, BLX_EINVAL,
			       "add the driver %s: call this before blx_node_start(), or with "
			       "BLX_NODE_NO_WAIT in the first on_change",
			       taken.name);
	(void)pthread_mutex_unlock(&node->lock);
	return rv;
}
