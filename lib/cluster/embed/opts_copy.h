/* SPDX-License-Identifier: Apache-2.0 */
/* The options of a member with strings of their own, and with absolute paths, so that the host may
 * free its strings and call chdir(). */
#ifndef BLX_EMBED_OPTS_COPY_H
#define BLX_EMBED_OPTS_COPY_H

#include <blixard/node.h>

struct blx__opts_copy {
	blx_node_opts opts; /* owns its strings */
};

/* BLX_ENOMEM. */
int blx__opts_copy_init(struct blx__opts_copy *copy, const blx_node_opts *from, blx_error *error);
void blx__opts_copy_finish(struct blx__opts_copy *copy);

#endif
