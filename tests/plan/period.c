/* SPDX-License-Identifier: Apache-2.0 */
#include "period.h"

#include "core/base/time.h"

#include <stdlib.h>
#include <string.h>

struct period period_cut(char **words, size_t count)
{
	const char *how = count > 3 ? words[count - 3] : "";
	bool is_whole = strcmp(how, "for") == 0;

	if (strcmp(words[count - 1], "s") != 0 || (!is_whole && strcmp(how, "within") != 0)) {
		return (struct period){.ns = 0};
	}
	words[count - 3] = NULL;
	return (struct period){
		.ns = strtoull(words[count - 2], NULL, 10) * BLX__NS_PER_S, .is_whole = is_whole};
}
