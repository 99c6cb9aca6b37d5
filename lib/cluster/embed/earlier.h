/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The signs that a data directory without a member has had one. A founder that has lost its
 * directory starts with the same options as at its first start, and must not begin again.
 * Calls block.
 */
#ifndef BLX_EMBED_EARLIER_H
#define BLX_EMBED_EARLIER_H

#include <blixard/node.h>

struct blx__data_dir;

/* Call before a bootstrap or the use of a bundle. BLX_ECLUSTER: there is a sign. Also fails if the
 * directory cannot take a member. */
int blx__earlier_check(const blx_node_opts *opts, blx_error *error);

/* Makes an empty watermark durably, unless there is one. Call it when the directory is complete,
 * and before the member runs. The member itself reports a watermark that it cannot write. */
void blx__earlier_leave_sign(const blx_node_opts *opts, const struct blx__data_dir *data);

#endif
