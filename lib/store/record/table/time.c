/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/record/table/date.h"
#include "store/record/table/fields.h"

#include <string.h>

/* Converts days since 1970 to a date of the civil calendar, and back. Years are counted from
 * March, so that the leap day comes last, in eras of 400 years (Howard Hinnant,
 * "chrono-compatible low-level date algorithms"). */
#define DAYS_PER_ERA INT64_C(146097)
#define ERA_TO_1970  INT64_C(719468)

struct blx__date blx__date_of(int64_t days)
{
	int64_t since = days + ERA_TO_1970; /* not negative: there is nothing before 1970 */
	int64_t era = since / DAYS_PER_ERA;
	int64_t of_era = since % DAYS_PER_ERA;
	int64_t year =
		(of_era - of_era / 1460 + of_era / 36524 - of_era / (DAYS_PER_ERA - 1)) / 365;
	int64_t of_year = of_era - (365 * year + year / 4 - year / 100);
	int64_t month = (5 * of_year + 2) / 153;
	struct blx__date date = {.day = of_year - (153 * month + 2) / 5 + 1,
		.month = month < 10 ? month + 3 : month - 9};

	PRE(since >= 0);
	date.year = year + era * 400 + (date.month <= 2);
	POST(date.month >= 1);
	POST(date.month <= 12);
	POST(date.day >= 1);
	POST(date.day <= 31);
	return date;
}

int64_t blx__date_days(const struct blx__date *date)
{
	int64_t year = date->year - (date->month <= 2);
	int64_t of_era = year % 400;
	int64_t month = date->month > 2 ? date->month - 3 : date->month + 9;
	int64_t of_year = (153 * month + 2) / 5 + date->day - 1;

	return year / 400 * DAYS_PER_ERA + of_era * 365 + of_era / 4 - of_era / 100 + of_year -
	       ERA_TO_1970;
}

/* Writes exactly this number of digits, then the character behind. */
static char *number_format(char *to, int64_t number, int digits, char behind)
{
	for (int i = digits - 1; i >= 0; i--, number /= 10) {
		to[i] = (char)('0' + number % 10);
	}
	to[digits] = behind;
	return to + digits + 1;
}

void blx__time_format(int64_t ns, char ret_text[BLX__TIME_SIZE])
{
	int64_t seconds = ns / BLX__NS_PER_S;
	int64_t of_day = seconds % BLX__S_PER_DAY;
	char *to = ret_text;

	if (ns > 0) {
		struct blx__date date = blx__date_of(seconds / BLX__S_PER_DAY);

		to = number_format(to, date.year, 4, '-');
		to = number_format(to, date.month, 2, '-');
		to = number_format(to, date.day, 2, 'T');
		to = number_format(to, of_day / 3600, 2, ':');
		to = number_format(to, of_day / 60 % 60, 2, ':');
		to = number_format(to, of_day % 60, 2, '.');
		to = number_format(to, ns % BLX__NS_PER_S / BLX__NS_PER_MS, 3, 'Z');
	}
	*to = '\0';
}

/* Parses exactly this number of digits, then the character behind (0: none). */
static bool number_parse(const char **text, int digits, char behind, int64_t *ret)
{
	*ret = 0;
	for (; digits > 0; digits--, ++*text) {
		if (**text < '0' || **text > '9') {
			return false;
		}
		*ret = *ret * 10 + (**text - '0');
	}
	if (behind != '\0' && *(*text)++ != behind) {
		return false;
	}
	return true;
}

/* Parses a fraction like ".678" as nanoseconds. Returns false if no digit follows the point. */
static bool fraction_parse(const char **text, int64_t *ns)
{
	int64_t unit = BLX__NS_PER_S / 10;

	if (**text != '.') {
		return true;
	}
	for (++*text; **text >= '0' && **text <= '9'; ++*text) {
		*ns += (**text - '0') * unit;
		unit /= 10;
	}
	return unit != BLX__NS_PER_S / 10;
}

static bool date_parse(const char **text, int64_t *ret_days)
{
	struct blx__date date;
	struct blx__date back;

	if (!number_parse(text, 4, '-', &date.year) || !number_parse(text, 2, '-', &date.month) ||
		!number_parse(text, 2, 'T', &date.day) || date.year < 1970 || date.year > 2200 ||
		date.month < 1 || date.month > 12) {
		return false;
	}
	*ret_days = blx__date_days(&date);
	back = blx__date_of(*ret_days); /* only a day that exists converts back to itself */
	return back.month == date.month && back.day == date.day;
}

bool blx__time_parse(const char *text, int64_t *ret_ns)
{
	int64_t days;
	int64_t hours;
	int64_t minutes;
	int64_t seconds;
	int64_t ns = 0;

	*ret_ns = 0;
	if (text[0] == '\0') {
		return true;
	}
	if (!date_parse(&text, &days) || !number_parse(&text, 2, ':', &hours) ||
		!number_parse(&text, 2, ':', &minutes) || !number_parse(&text, 2, '\0', &seconds) ||
		hours > 23 || minutes > 59 || seconds > 59 || !fraction_parse(&text, &ns) ||
		strcmp(text, "Z") != 0) {
		return false;
	}
	*ret_ns = (days * BLX__S_PER_DAY + hours * 3600 + minutes * 60 + seconds) * BLX__NS_PER_S +
		  ns;
	return true;
}
