/* SPDX-License-Identifier: Apache-2.0 */
/* libblixard-store has no other module. libblixard has systemd/member/whole.c instead of this file.
 */
#include <blixard/node.h>

int blx_node_create(const blx_node_opts *opts, blx_node **ret_node, blx_error *error)
{
	return blx_node_create_store_only(opts, ret_node, error);
}
