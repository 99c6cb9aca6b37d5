/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/fresh.h"

#include "core/base/assert.h"

void blx__fresh_put(struct blx__buf *buf, const struct blx__fresh *fresh)
{
	PRE(fresh->mode <= BLX__FRESH_MAX_AGE); /* readers refuse anything else */

	blx__put_u8(buf, fresh->mode);
	blx__put_varint(buf, fresh->min_revision);
	if (fresh->mode == BLX__FRESH_MAX_AGE) {
		blx__put_varint(buf, fresh->max_age_ms);
	}
}
