/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of a fold. fold.c chooses the keys, and fold_parts.c ends the transactions. */
#ifndef BLX_OFFLINE_FOLD_IMPL_H
#define BLX_OFFLINE_FOLD_IMPL_H

#include "cluster/offline/fold.h"

/* Returns the image of the group after all its prepared parts have ended. BLX_ENOMEM. */
int blx__fold_settle(const struct blx__fold_input *input, unsigned group,
	struct blx__fold_report *report, struct blx__image **ret_image);

/* Reports the committed transactions of which a part is in no image. */
void blx__fold_check_decisions(
	const struct blx__fold_input *input, struct blx__fold_report *report);

#endif
