/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/denials.h"

#include "core/base/assert.h"

#include <string.h>

void blx__denials_init(struct blx__denials *denials, uint64_t base)
{
	PRE(base != 0);

	memset(denials, 0, sizeof *denials);
	denials->first = base;
	denials->next = base;
}

void blx__denials_add(struct blx__denials *denials, const struct blx__denial *denial)
{
	denials->list[denials->next % BLX__DENIALS_MAX] = *denial;
	denials->next++;
	if (denials->next - denials->first > BLX__DENIALS_MAX) {
		denials->first++;
	}
}

const struct blx__denial *blx__denials_at(const struct blx__denials *denials, uint64_t number)
{
	PRE(number - denials->first < denials->next - denials->first);

	return &denials->list[number % BLX__DENIALS_MAX];
}

uint64_t blx__denials_from(const struct blx__denials *denials, uint64_t number)
{
	return number - denials->first <= denials->next - denials->first ? number : denials->first;
}
