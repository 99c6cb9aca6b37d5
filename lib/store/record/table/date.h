/* SPDX-License-Identifier: Apache-2.0 */
/* Dates of the Gregorian calendar, and their distance from 1970-01-01. Pure. */
#ifndef BLX_RECORD_DATE_H
#define BLX_RECORD_DATE_H

#include <stdint.h>

#define BLX__S_PER_DAY INT64_C(86400)

struct blx__date {
	int64_t year;
	int64_t month; /* from 1, like the day */
	int64_t day;
};

struct blx__date blx__date_of(int64_t days);
int64_t blx__date_days(const struct blx__date *date);

static inline int64_t blx__date_month_days(int64_t year, int64_t month)
{
	return blx__date_days(&(struct blx__date){year + month / 12, month % 12 + 1, 1}) -
	       blx__date_days(&(struct blx__date){year, month, 1});
}

/* Returns 0 for a Monday, and 6 for a Sunday. days is at least -700. */
static inline int64_t blx__date_weekday(int64_t days)
{
	return (days + 703) % 7;
}

#endif
