/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/list_choice.h"

enum blx__list_choice blx__list_choose(enum blx__list_state file, bool has_kept)
{
	if (file == BLX__LIST_BROKEN) {
		return has_kept ? BLX__LIST_KEPT : BLX__LIST_NONE;
	}
	if (file == BLX__LIST_GOOD || !has_kept) {
		return BLX__LIST_FILE;
	}
	return file == BLX__LIST_FRESH ? BLX__LIST_BOTH : BLX__LIST_KEPT;
}
