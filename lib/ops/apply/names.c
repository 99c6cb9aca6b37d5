/* SPDX-License-Identifier: Apache-2.0 */
/* Sorts the names of entries and fields, so that plans and dumps have one order. */
#include "ops/apply/desired.h"

#include <stdlib.h>
#include <string.h>

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

const char **blx__names_sorted(json_t *object)
{
	const char **names = calloc(json_object_size(object) + 1, sizeof *names);
	size_t count = 0;

	if (names == NULL) {
		return NULL;
	}
	for (void *at = json_object_iter(object); at != NULL;
		at = json_object_iter_next(object, at)) {
		names[count++] = json_object_iter_key(at);
	}
	qsort(names, count, sizeof *names, compare_names);
	return names;
}
