/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/target.h"

#include <blixard/error.h>
#include <string.h>

size_t blx__target_len(const char *name, bool is_forced)
{
	return strlen(name) + (is_forced ? 1 : 0);
}

int blx__target_decode(const void *data, size_t len, struct blx__target *ret_target)
{
	struct blx__target target = {0};
	size_t name_len = len > 0 ? strnlen(data, len) : 0;

	if (name_len >= sizeof target.name || len > name_len + 1) {
		return BLX_EINVAL;
	}
	if (name_len > 0) {
		memcpy(target.name, data, name_len);
	}
	target.is_forced = len > name_len;
	*ret_target = target;
	return 0;
}
