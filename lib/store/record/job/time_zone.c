/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/job/time_zone.h"

#include "store/record/table/date.h"

#include <string.h>

#define HOUR INT64_C(3600)

/* ---- parsing -------------------------------------------------------------------- */

static bool take_char(const char **at, char c)
{
	bool is_there = **at == c;

	*at += is_there;
	return is_there;
}

static bool take_number(const char **at, int64_t min, int64_t max, int64_t *ret_number)
{
	const char *begin = *at;

	for (*ret_number = 0; **at >= '0' && **at <= '9' && *ret_number <= max; ++*at) {
		*ret_number = *ret_number * 10 + (**at - '0');
	}
	return *at > begin && *ret_number >= min && *ret_number <= max;
}

/* "CET" or "<+03>". */
static bool take_name(const char **at)
{
	bool is_quoted = take_char(at, '<');
	size_t len = is_quoted ? strcspn(*at, ">") : strcspn(*at, "+-,0123456789");

	*at += len;
	return len >= 3 && (!is_quoted || take_char(at, '>'));
}

/* "2", "-1" or "+5:45". */
static bool take_time(const char **at, int64_t hours_max, int64_t *ret_time)
{
	bool is_negative = !take_char(at, '+') && take_char(at, '-');
	int64_t parts[3] = {0};
	bool ok = take_number(at, 0, hours_max, &parts[0]);

	for (int i = 1; ok && i < 3 && take_char(at, ':'); i++) {
		ok = take_number(at, 0, 59, &parts[i]);
	}
	*ret_time = (is_negative ? -1 : 1) * (parts[0] * HOUR + parts[1] * 60 + parts[2]);
	return ok;
}

/* POSIX counts offsets to the west. */
static bool take_offset(const char **at, int64_t *ret_offset)
{
	bool ok = take_time(at, 24, ret_offset);

	*ret_offset = -*ret_offset;
	return ok;
}

/* ",M3.5.0" or ",M10.5.0/3". */
static bool take_switch(const char **at, struct blx__time_zone_switch *to)
{
	to->time = 2 * HOUR;
	return take_char(at, ',') && take_char(at, 'M') && take_number(at, 1, 12, &to->month) &&
	       take_char(at, '.') && take_number(at, 1, 5, &to->week) && take_char(at, '.') &&
	       take_number(at, 0, 6, &to->weekday) &&
	       (!take_char(at, '/') || take_time(at, 167, &to->time));
}

bool blx__time_zone_parse(const char *rule, struct blx__time_zone *ret_zone)
{
	*ret_zone = (struct blx__time_zone){.offsets = {0}};
	if (rule[0] != '\0' && !(take_name(&rule) && take_offset(&rule, &ret_zone->offsets[0]))) {
		return false;
	}
	ret_zone->offsets[1] = ret_zone->offsets[0] + (rule[0] != '\0' ? HOUR : 0);
	return rule[0] == '\0' ||
	       (take_name(&rule) && (rule[0] == ',' || take_offset(&rule, &ret_zone->offsets[1])) &&
		       take_switch(&rule, &ret_zone->leaves[0]) &&
		       take_switch(&rule, &ret_zone->leaves[1]) && rule[0] == '\0');
}

/* ---- converting ----------------------------------------------------------------- */

/* Returns when that offset ends in the year, in UTC. */
static int64_t end_of(const struct blx__time_zone *zone, int offset, int64_t year)
{
	const struct blx__time_zone_switch *at = &zone->leaves[offset];
	int64_t first = blx__date_days(&(struct blx__date){year, at->month, 1});
	int64_t day = (at->weekday + 6 - blx__date_weekday(first)) % 7 + 7 * (at->week - 1);

	if (day >= blx__date_month_days(year, at->month)) {
		day -= 7;
	}
	return (first + day) * BLX__S_PER_DAY + at->time - zone->offsets[offset];
}

int64_t blx__time_zone_offset(const struct blx__time_zone *zone, int64_t utc)
{
	int64_t year = blx__date_of(utc / BLX__S_PER_DAY).year;
	int64_t from;
	int64_t to;

	if (zone->leaves[0].month == 0) {
		return zone->offsets[0];
	}
	from = end_of(zone, 0, year);
	to = end_of(zone, 1, year);
	/* In the south, daylight saving time spans the new year. */
	return zone->offsets[from < to ? utc >= from && utc < to : utc >= from || utc < to];
}

int64_t blx__time_zone_next_change(const struct blx__time_zone *zone, int64_t utc)
{
	int64_t year = blx__date_of(utc / BLX__S_PER_DAY).year;
	int64_t next = INT64_MAX;

	for (int i = 0; zone->leaves[0].month != 0 && i < 4; i++) {
		int64_t change = end_of(zone, i % 2, year + i / 2);

		next = change > utc && change < next ? change : next;
	}
	return next;
}

bool blx__time_zone_is_repeated(const struct blx__time_zone *zone, int64_t utc)
{
	int64_t greater = zone->offsets[zone->offsets[1] > zone->offsets[0]];
	int64_t jump = greater - blx__time_zone_offset(zone, utc);

	return jump > 0 && blx__time_zone_offset(zone, utc - jump) == greater;
}
