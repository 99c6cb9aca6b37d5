/* SPDX-License-Identifier: Apache-2.0 */
/* What an operator must do after a recovery, because records still name the old cluster's parts. */
#ifndef BLX_OFFLINE_CHORES_H
#define BLX_OFFLINE_CHORES_H

#include "cluster/offline/found.h"
#include "core/base/buf.h"
#include "store/machine/image.h"

/* Appends lines to the plan for the clients, pairs and zones in the new cluster's first state. */
void blx__chores_say(
	const struct blx__image *image, const struct blx__found_opts *found, struct blx__buf *buf);

#endif
