/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the data directory at a member's first start, by the options of blx_node_create(). */
#ifndef BLX_EMBED_FIRST_START_H
#define BLX_EMBED_FIRST_START_H

#include <blixard/node.h>

/* Makes the directory if it has no member and the options say how. Otherwise checks that its member
 * is the member that they name. Blocks. */
int blx__first_start(const blx_node_opts *opts, blx_error *error);

#endif
