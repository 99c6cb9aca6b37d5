/* SPDX-License-Identifier: Apache-2.0 */
/* The public call that creates a member with the migration module. */
#include "cluster/embed/node.h"
#include "workload/member/module.h"

static int add_migration(const blx_node_opts *opts, blx_node *node, blx_error *error)
{
	return blx__migration_add(node->node) != NULL
		       ? 0
		       : blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
}

int blx_node_create_with_migration(const blx_node_opts *opts, blx_node **ret_node, blx_error *error)
{
	static const struct blx__node_kind kind = {.add_modules = add_migration};

	return blx__api_node_create(&kind, opts, ret_node, error);
}
