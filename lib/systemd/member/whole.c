/* SPDX-License-Identifier: Apache-2.0 */
/* libblixard has all modules. libblixard-store has cluster/embed/alone.c instead of this file. */
#include <blixard/node.h>

int blx_node_create(const blx_node_opts *opts, blx_node **ret_node, blx_error *error)
{
	return blx_node_create_with_services(opts, ret_node, error);
}
