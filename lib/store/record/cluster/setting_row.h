/* SPDX-License-Identifier: Apache-2.0 */
/* A row of the table of settings, for the public functions that read and describe them. */
#ifndef BLX_RECORD_SETTING_ROW_H
#define BLX_RECORD_SETTING_ROW_H

#include "store/record/cluster/settings.h"

struct blx__setting_row {
	const char *name;
	bool duration; /* the numbers are nanoseconds */
	uint64_t min;
	uint64_t max;
	uint64_t otherwise;
	const char *must_be;
	size_t config_at; /* the offset of its field in blx_config */
	const char *description;
};

const struct blx__setting_row *blx__setting_row(enum blx__setting setting);

#endif
