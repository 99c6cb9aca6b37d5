/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/job/calendar.h"

#include "core/base/assert.h"
#include "store/record/table/date.h"

#include <stdio.h>
#include <string.h>

#define YEAR_MAX      2199
#define DAYS_BACK_MAX 28                   /* all months have such a day */
#define JUMP_MAX      (3 * BLX__S_PER_DAY) /* more than the offsets of a zone can differ */
#define NUMBER_MAX    INT64_C(10000000000)
#define LETTERS       "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static const struct {
	const char *name;
	int64_t min;
	int64_t max;
} parts[] = {{"weekday", 0, 6}, {"year", 1970, YEAR_MAX}, {"month", 1, 12}, {"day", 1, 31},
	{"hour", 0, 23}, {"minute", 0, 59}, {"second", 0, 59}};

static bool has(const struct blx__calendar *calendar, int part, int64_t value)
{
	int64_t bit = value - parts[part].min;

	return bit >= 0 && (calendar->values[part][bit / 64] >> bit % 64 & 1) != 0;
}

static void add(struct blx__calendar *calendar, int part, int64_t from, int64_t to, int64_t step)
{
	for (int64_t bit = from - parts[part].min; bit <= to - parts[part].min; bit += step) {
		calendar->values[part][bit / 64] |= UINT64_C(1) << bit % 64;
	}
}

/* ---- parsing -------------------------------------------------------------------- */

struct parser {
	const char *at;
	struct blx__calendar *to;
	blx_error *error;
};

static bool take(struct parser *parser, const char *text)
{
	bool is_there = strncmp(parser->at, text, strlen(text)) == 0;

	parser->at += is_there ? strlen(text) : 0;
	return is_there;
}

static bool take_number(struct parser *parser, int64_t *ret_number)
{
	const char *begin = parser->at;

	*ret_number = 0;
	for (; *parser->at >= '0' && *parser->at <= '9' && *ret_number < NUMBER_MAX; parser->at++) {
		*ret_number = *ret_number * 10 + (*parser->at - '0');
	}
	return parser->at > begin;
}

static int expected(const struct parser *parser, const char *what)
{
	return parser->at[0] != '\0'
		       ? blx__error_set(parser->error, BLX_EINVAL, "expected %s before \"%.20s\"",
				 what, parser->at)
		       : blx__error_set(parser->error, BLX_EINVAL, "expected %s at the end", what);
}

/* Compares len bytes of text, in any case, with a word in lower case. */
static bool begins(const char *word, const char *text, size_t len)
{
	size_t i = 0;

	while (i < len && word[i] != '\0' &&
		(text[i] == word[i] || text[i] + 'a' - 'A' == word[i])) {
		i++;
	}
	return i == len;
}

static bool is_word(const char *word, const char *text)
{
	return strlen(text) == strlen(word) && begins(word, text, strlen(text));
}

/* Returns -1 if there is none. */
static int take_weekday(struct parser *parser)
{
	static const char *const names[] = {
		"monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"};
	size_t len = strspn(parser->at, LETTERS);

	for (int day = 0; day < 7; day++) {
		if ((len == 3 || len == strlen(names[day])) &&
			begins(names[day], parser->at, len)) {
			parser->at += len;
			return day;
		}
	}
	return -1;
}

static int parse_weekdays(struct parser *parser)
{
	if (strspn(parser->at, LETTERS) == 0) {
		add(parser->to, BLX__CALENDAR_WEEKDAY, 0, 6, 1);
		return 0;
	}
	do {
		int from = take_weekday(parser);
		int to = from >= 0 && (take(parser, "..") || take(parser, "-"))
				 ? take_weekday(parser)
				 : from;

		if (to < 0) {
			return expected(parser, "a weekday, or a word such as \"daily\",");
		}
		if (to < from) {
			return blx__error_set(parser->error, BLX_EINVAL,
				"a range of weekdays must not pass Sunday; write Fri..Sun,Mon");
		}
		add(parser->to, BLX__CALENDAR_WEEKDAY, from, to, 1);
	} while (take(parser, ",") && strspn(parser->at, LETTERS) > 0);
	return parser->at[0] == '\0' || parser->at[0] == ' ' ? 0 : expected(parser, "a blank");
}

static int take_value(struct parser *parser, int part, int64_t max, int64_t *ret_value)
{
	if (!take_number(parser, ret_value)) {
		return expected(parser, "a number");
	}
	if (part == BLX__CALENDAR_YEAR && *ret_value < 100) {
		*ret_value += *ret_value < 70 ? 2000 : 1900;
	}
	return *ret_value >= parts[part].min && *ret_value <= max
		       ? 0
		       : blx__error_set(parser->error, BLX_EINVAL, "the %s must be from %d to %d",
				 parts[part].name, (int)parts[part].min, (int)max);
}

/* "5", "5..20", "5/3" or "5..20/3". */
static int parse_item(struct parser *parser, int part)
{
	bool is_back = part == BLX__CALENDAR_DAY && parser->to->counts_days_back;
	int64_t max = is_back ? DAYS_BACK_MAX : parts[part].max;
	int64_t step = 1;
	int64_t from;
	int64_t to;
	int rv = take_value(parser, part, max, &from);
	bool is_range = rv == 0 && take(parser, "..");

	to = from;
	rv = is_range ? take_value(parser, part, max, &to) : rv;
	if (rv != 0) {
		return rv;
	}
	if (take(parser, "/")) {
		if (!take_number(parser, &step) || step == 0) {
			return expected(parser, "a repetition of at least 1");
		}
		if (!is_range && is_back) { /* it repeats towards the end of the month */
			from = (to - 1) % step + 1;
		} else if (!is_range) {
			to = max;
		}
		if (!is_range && to - from < step) {
			return blx__error_set(parser->error, BLX_EINVAL,
				"the %s does not repeat after %lld", parts[part].name,
				(long long)step);
		}
	}
	if (to < from) {
		return blx__error_set(parser->error, BLX_EINVAL, "the range of the %s must ascend",
			parts[part].name);
	}
	add(parser->to, part, from, to, step);
	return 0;
}

static int parse_part(struct parser *parser, int part)
{
	int rv;

	if (take(parser, "*")) {
		add(parser->to, part, parts[part].min, parts[part].max, 1);
		return parser->at[0] != '/' ? 0
					    : blx__error_set(parser->error, BLX_EINVAL,
						      "a repetition begins with a number, as in "
						      "*:0/15");
	}
	do {
		rv = parse_item(parser, part);
	} while (rv == 0 && take(parser, ","));
	return rv;
}

/* Counts the separators in the next word. */
static int count_in_word(const char *at, const char *separators)
{
	int count = 0;

	for (; *at != '\0' && *at != ' '; at++) {
		count += strchr(separators, *at) != NULL;
	}
	return count;
}

static int parse_date(struct parser *parser)
{
	int count = count_in_word(parser->at, "-~");
	int first = count == 0   ? BLX__CALENDAR_HOUR
		    : count == 1 ? BLX__CALENDAR_MONTH
				 : BLX__CALENDAR_YEAR;
	int rv = 0;

	for (int part = BLX__CALENDAR_YEAR; rv == 0 && part <= BLX__CALENDAR_DAY; part++) {
		if (part < first) {
			add(parser->to, part, parts[part].min, parts[part].max, 1);
			continue;
		}
		if (part == BLX__CALENDAR_DAY && take(parser, "~")) {
			parser->to->counts_days_back = true;
		} else if (part > first && !take(parser, "-")) {
			return expected(parser, "\"-\"");
		}
		rv = parse_part(parser, part);
	}
	return rv;
}

static int parse_time(struct parser *parser)
{
	bool is_given = parser->at[0] != '\0';
	int rv = 0;

	for (int part = BLX__CALENDAR_HOUR; rv == 0 && part <= BLX__CALENDAR_SECOND; part++) {
		if (is_given && (part == BLX__CALENDAR_HOUR || take(parser, ":"))) {
			rv = parse_part(parser, part);
		} else if (is_given && part == BLX__CALENDAR_MINUTE) {
			rv = expected(parser, "\":\" and the minute");
		} else {
			add(parser->to, part, 0, 0, 1);
		}
	}
	if (rv == 0 && parser->at[0] == '.') {
		return blx__error_set(parser->error, BLX_EINVAL, "seconds must be whole");
	}
	return rv != 0 || parser->at[0] == '\0' ? rv : expected(parser, "the end");
}

/* Removes blanks at the end, and a last word that names a time zone. */
static int cut_zone(char *text, struct blx__calendar *to, blx_error *error)
{
	for (int round = 0; round < 2; round++) {
		size_t len = strlen(text);
		char *last;

		while (len > 0 && text[len - 1] == ' ') {
			text[--len] = '\0';
		}
		last = strrchr(text, ' ');
		if (round > 0 || last == NULL || strspn(last + 1, LETTERS) == 0) {
			break;
		}
		if (strlen(last + 1) >= sizeof to->zone) {
			return blx__error_set(
				error, BLX_EINVAL, "the name of the time zone is too long");
		}
		if (!is_word("utc", last + 1)) {
			memcpy(to->zone, last + 1, strlen(last + 1));
		}
		*last = '\0';
	}
	return text[0] != '\0' ? 0 : blx__error_set(error, BLX_EINVAL, "it is empty");
}

/* Replaces a shorthand, or "@" and seconds since 1970, by its long form. */
static void expand(char text[BLX__CALENDAR_SIZE], struct blx__calendar *to)
{
	static const char *const shorthands[][2] = {{"minutely", "*:*"}, {"hourly", "*:0"},
		{"daily", "0:0"}, {"weekly", "Mon"}, {"monthly", "*-1"}, {"quarterly", "1/3-1"},
		{"semiannually", "1,7-1"}, {"semi-annually", "1,7-1"}, {"yearly", "1-1"},
		{"annually", "1-1"}};
	struct parser parser = {.at = text};
	int64_t time;

	for (size_t i = 0; i < sizeof shorthands / sizeof shorthands[0]; i++) {
		if (is_word(shorthands[i][0], text)) {
			(void)snprintf(text, BLX__CALENDAR_SIZE, "%s", shorthands[i][1]);
		}
	}
	if (take(&parser, "@") && take_number(&parser, &time) && parser.at[0] == '\0') {
		struct blx__date date = blx__date_of(time / BLX__S_PER_DAY);

		(void)snprintf(text, BLX__CALENDAR_SIZE, "%d-%d-%d %d:%d:%d", (int)date.year,
			(int)date.month, (int)date.day, (int)(time / 3600 % 24),
			(int)(time / 60 % 60), (int)(time % 60));
		to->zone[0] = '\0';
	}
}

static bool looks_like_crontab(const char *text)
{
	int blanks = 0;

	for (; *text != '\0'; text++) {
		blanks += text[0] == ' ' && text[1] != ' ' && text[1] != '\0';
	}
	return blanks >= 4;
}

int blx__calendar_parse(const char *text, struct blx__calendar *ret_calendar, blx_error *error)
{
	char own[BLX__CALENDAR_SIZE];
	struct parser parser = {own, ret_calendar, error};
	int rv;

	*ret_calendar = (struct blx__calendar){.counts_days_back = false};
	text += strspn(text, " ");
	if (strlen(text) >= sizeof own) {
		return blx__error_set(
			error, BLX_EINVAL, "it has more than %zu bytes", sizeof own - 1);
	}
	if (looks_like_crontab(text)) {
		return blx__error_set(error, BLX_EINVAL,
			"this is the syntax of cron; write [WEEKDAYS] [YEAR-MONTH-DAY] "
			"[HOUR:MINUTE], as in systemd.time(7)");
	}
	memcpy(own, text, strlen(text) + 1);
	if (cut_zone(own, ret_calendar, error) != 0) {
		return BLX_EINVAL;
	}
	expand(own, ret_calendar);
	rv = parse_weekdays(&parser);
	parser.at += strspn(parser.at, " ");
	rv = rv != 0 ? rv : parse_date(&parser);
	parser.at += strspn(parser.at, " ");
	return rv != 0 ? rv : parse_time(&parser);
}

void blx__calendar_respell(char text[BLX__CALENDAR_SIZE])
{
	static const char *const aliases[][2] = {{"biannually", "semiannually"},
		{"bi-annually", "semiannually"}, {"anually", "annually"}};
	const char *word = text + strspn(text, " ");
	size_t len = strcspn(word, " ");
	char usual[BLX__CALENDAR_SIZE];

	for (size_t i = 0; i < sizeof aliases / sizeof aliases[0]; i++) {
		if (len == strlen(aliases[i][0]) && begins(aliases[i][0], word, len) &&
			snprintf(usual, sizeof usual, "%s%s", aliases[i][1], word + len) <
				(int)sizeof usual) {
			memcpy(text, usual, strlen(usual) + 1);
			return;
		}
	}
}

/* ---- the next event ------------------------------------------------------------- */

/* Returns the first matching second of a day from this one on; -1: there is none. */
static int64_t first_time(const struct blx__calendar *calendar, int64_t time)
{
	while (time < BLX__S_PER_DAY) {
		if (!has(calendar, BLX__CALENDAR_HOUR, time / 3600)) {
			time += 3600 - time % 3600;
		} else if (!has(calendar, BLX__CALENDAR_MINUTE, time / 60 % 60)) {
			time += 60 - time % 60;
		} else if (!has(calendar, BLX__CALENDAR_SECOND, time % 60)) {
			time++;
		} else {
			return time;
		}
	}
	return -1;
}

/* Returns the first matching day from this one on; -1: there is none. */
static int64_t first_day(const struct blx__calendar *calendar, int64_t days)
{
	for (struct blx__date date = blx__date_of(days); date.year <= YEAR_MAX;
		date = blx__date_of(days)) {
		int64_t left = blx__date_month_days(date.year, date.month) - date.day + 1;

		if (!has(calendar, BLX__CALENDAR_YEAR, date.year)) {
			days = blx__date_days(&(struct blx__date){date.year + 1, 1, 1});
		} else if (!has(calendar, BLX__CALENDAR_MONTH, date.month)) {
			days += left;
		} else if (!has(calendar, BLX__CALENDAR_WEEKDAY, blx__date_weekday(days)) ||
			   !has(calendar, BLX__CALENDAR_DAY,
				   calendar->counts_days_back ? left : date.day)) {
			days++;
		} else {
			return days;
		}
	}
	return -1;
}

/* Returns the first matching local time from this one on; -1: there is none. */
static int64_t first_local(const struct blx__calendar *calendar, int64_t local)
{
	int64_t today = local / BLX__S_PER_DAY;
	int64_t time = first_time(calendar, local % BLX__S_PER_DAY);
	int64_t day = first_day(calendar, today + (time < 0));

	return day < 0 ? -1
		       : day * BLX__S_PER_DAY + (day == today ? time : first_time(calendar, 0));
}

static bool has_all(const struct blx__calendar *calendar, int part)
{
	return calendar->values[part][0] == (UINT64_C(1) << (parts[part].max + 1)) - 1;
}

/* True if the calendar is an interval rather than a time of day, as a wildcard is in cron(8). */
static bool is_interval(const struct blx__calendar *calendar)
{
	return has_all(calendar, BLX__CALENDAR_HOUR) || has_all(calendar, BLX__CALENDAR_MINUTE);
}

/* True if clocks that jump forward at change skip the event that was to come at utc. A calendar for
 * every hour loses nothing by a jump of whole hours. */
static bool is_skipped(const struct blx__calendar *calendar, const struct blx__time_zone *zone,
	int64_t change, int64_t utc)
{
	int64_t jump =
		blx__time_zone_offset(zone, change) - blx__time_zone_offset(zone, change - 1);

	PRE(utc >= change);

	return utc < change + jump && !(has_all(calendar, BLX__CALENDAR_HOUR) && jump % 3600 == 0);
}

/* Searches one period of a constant offset after the other. */
int64_t blx__calendar_next(
	const struct blx__calendar *calendar, const struct blx__time_zone *zone, int64_t after)
{
	int64_t period = after; /* any moment of it */
	int64_t from = after + 1;

	for (;;) {
		int64_t offset = blx__time_zone_offset(zone, period);
		int64_t change = blx__time_zone_next_change(zone, period);
		int64_t local = first_local(calendar, from + offset > 0 ? from + offset : 0);
		int64_t utc = local - offset;

		INVARIANT(from > after && from <= change);
		if (local < 0 && change - from > JUMP_MAX) {
			return 0;
		}
		if (local >= 0 && utc < change) {
			if (is_interval(calendar) || !blx__time_zone_is_repeated(zone, utc)) {
				return utc;
			}
			from = utc + 1;
		} else if (local >= 0 && is_skipped(calendar, zone, change, utc)) {
			return change;
		} else {
			period = from = change;
		}
	}
}
