/* SPDX-License-Identifier: Apache-2.0 */
/* Finds text that a template copies, although its author has meant a tag. Pure. */
#ifndef BLX_BASE_TEMPLATE_SLIPS_H
#define BLX_BASE_TEMPLATE_SLIPS_H

#include "core/base/error.h"

#include <stdbool.h>

/* The text between two tags. */
struct blx__template_text {
	const char *begin;
	const char *end;
	bool is_in_range;
	bool is_of_service; /* the template can have {{port NAME}} */
};

/* Returns the place of the first slip, and describes it. NULL: there is none. */
const char *blx__template_find_slip(
	const struct blx__template_text *text, char ret_cause[BLX_ERROR_MESSAGE_SIZE]);

#endif
