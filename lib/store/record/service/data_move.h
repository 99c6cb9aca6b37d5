/* SPDX-License-Identifier: Apache-2.0 */
/* What a service's record says about a move of its local data to another node. Pure. */
#ifndef BLX_RECORD_DATA_MOVE_H
#define BLX_RECORD_DATA_MOVE_H

#include "store/record/service/data_dir.h"

/* Returns whether a migration can copy the data from that node. If not, ret_why gets the cause and
 * the remedy. */
bool blx__data_may_move(const char *name, const struct blx__service *service, const char *from,
	char ret_why[BLX__DETAIL_MAX]);

/* Returns whether a copy may overwrite the target's directory without an operator's word. */
bool blx__data_is_dispensable(const struct blx__data_claim *claim, const struct blx__data_dir *dir);

/* Makes the node's copy the only current one, although its directory may be flagged as sent. The
 * stamp is marked as moved until that node writes the next one. */
void blx__data_move(struct blx__service *service, const char *node);

/* Adds the node to data_left. If that list is full, its oldest node goes. */
void blx__data_note_left(struct blx__service *service, const char *node);

#endif
