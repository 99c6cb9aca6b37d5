/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"

#include "core/base/assert.h"
#include "core/base/c_locale.h"

#include <stdio.h>

/* For a type's name in messages. All INIT macros are shorter. */
#define NAME_SIZE 48

/* Returns the type of an INIT macro: "BLX_WRITE_OPTS_INIT" gives "blx_write_opts". */
static const char *type_of(const char *init, char name[NAME_SIZE])
{
	size_t len = strlen(init);
	size_t i;

	len = len > 5 && strcmp(init + len - 5, "_INIT") == 0 ? len - 5 : len;
	INVARIANT(len < NAME_SIZE);
	for (i = 0; i < len && i < NAME_SIZE - 1; i++) {
		name[i] = blx__ascii_lower(init[i]);
	}
	name[i] = '\0';
	return name;
}

int blx__size_check(const void *from, size_t known, const char *init, int outcome, blx_error *error)
{
	char name[NAME_SIZE];
	size_t size;

	PRE(known % sizeof size == 0); /* so later fields never lie in an earlier padding */

	memcpy(&size, from, sizeof size);
	if (size > known) {
		return blx__error_set_write(error, BLX_EINVAL, outcome,
			"%s.size is %zu, but this library knows only %zu: use %s, or a newer "
			"library",
			type_of(init, name), size, known, init);
	}
	/* A struct has its size and at least one field. The sizes of all versions are multiples
	 * of a size_t. */
	if (size < 2 * sizeof size || size % sizeof size != 0) {
		return blx__error_set_write(error, BLX_EINVAL, outcome, "%s.size is %zu: use %s",
			type_of(init, name), size, init);
	}
	return 0;
}

int blx__opts_take(
	void *to, size_t known, const void *from, const char *init, int outcome, blx_error *error)
{
	size_t size;
	int rv;

	memset(to, 0, known);
	if (from != NULL) {
		rv = blx__size_check(from, known, init, outcome, error);
		if (rv != 0) {
			return rv;
		}
		memcpy(&size, from, sizeof size);
		INVARIANT(size <= known); /* blx__size_check() refused anything else */
		memcpy(to, from, size);
	}
	memcpy(to, &known, sizeof known);
	return 0;
}

int blx__flags_check(
	uint32_t flags, uint32_t known, const char *what, int outcome, blx_error *error)
{
	if ((flags & ~known) != 0) {
		return blx__error_set_write(error, BLX_EINVAL, outcome,
			"%s.flags has unknown flags: %#x", what, (unsigned)(flags & ~known));
	}
	return 0;
}
