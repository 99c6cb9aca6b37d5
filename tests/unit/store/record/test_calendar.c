/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/rng.h"
#include "store/record/job/calendar.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define ITERATIONS 6
#define BATCH      50

#define BERLIN     "CET-1CEST,M3.5.0,M10.5.0/3"
#define SANTIAGO   "<-04>4<-03>,M9.1.6/24,M4.1.6/24"
#define NUUK       "<-02>2<-01>,M3.5.0/-1,M10.5.0/0"
#define LORD_HOWE  "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0"

static blx_error error = BLX_ERROR_INIT;

static int64_t time_of(const char *text)
{
	struct tm tm = {0};

	cr_assert_not_null(strptime(text, "%Y-%m-%d %H:%M:%S", &tm), "%s", text);
	return timegm(&tm);
}

static int64_t next(const char *expression, const char *rule, int64_t after)
{
	struct blx__calendar calendar;
	struct blx__time_zone zone;
	char text[BLX__CALENDAR_SIZE];

	(void)snprintf(text, sizeof text, "%s", expression);
	blx__calendar_respell(text);
	cr_assert_eq(blx__calendar_parse(text, &calendar, &error), 0, "%s: %s", expression,
		error.message);
	cr_assert(blx__time_zone_parse(rule, &zone), "%s", rule);
	return blx__calendar_next(&calendar, &zone, after);
}

/* ---- against systemd ------------------------------------------------------------ */

/* Has systemd-analyze list the events of each expression, and compares them. */
static void compare(const char *const *expressions, size_t count, const char *rule, int64_t base)
{
	char command[BATCH * 128 + 256];
	char line[512];
	size_t len = (size_t)snprintf(command, sizeof command,
		"TZ=UTC LC_ALL=C systemd-analyze calendar --iterations=%d --base-time=@%lld",
		ITERATIONS, (long long)base);
	size_t seen = 0;
	size_t events = 0;
	int64_t after = base;
	FILE *out;

	for (size_t i = 0; i < count; i++) {
		len += (size_t)snprintf(
			command + len, sizeof command - len, " '%s'", expressions[i]);
	}
	out = popen(command, "r"); /* NOLINT(cert-env33-c): the test has made all words */
	cr_assert_not_null(out);
	while (fgets(line, sizeof line, out) != NULL) {
		const char *value = strstr(line, ": ");

		if (strstr(line, "Normalized form:") != NULL) {
			seen++;
			after = base;
		} else if (strstr(line, "Next elapse:") != NULL || strstr(line, " #") != NULL) {
			int64_t theirs = strstr(value, "never") != NULL ? 0 : time_of(value + 6);
			int64_t ours = next(expressions[seen - 1], rule, after);

			cr_assert_eq(ours, theirs, "%s after %lld: %lld, but systemd has %lld",
				expressions[seen - 1], (long long)after, (long long)ours,
				(long long)theirs);
			after = theirs;
			events++;
		}
	}
	cr_assert_eq(pclose(out), 0, "%s", command);
	cr_assert_eq(seen, count);
	cr_assert_geq(events, count);
}

Test(calendar, each_form_has_the_events_that_systemd_finds)
{
	static const char *const expressions[] = {"minutely", "hourly", "Daily", "weekly",
		"monthly", "quarterly", "semiannually", "yearly", "annually", "daily UTC",
		"*-*-* 03:00", "Mon..Fri 9..17/2:30", "sat,SUNDAY", "Tue-Thu, 4:5:6", "*:0/15",
		"*:*:0/10", "*:*:*", "*-02-29", "*-02-30", "*-*~1", "*-02~03 12:00",
		"Fri *-05~07/1", "*~1..9/3", "12-24", "28-1-1", "2031..2033-1/5-31", "Fri *-*-13",
		"2020-01-01", "@1900000000", "1,2,20..22:7,59", "biannually", "Bi-Annually UTC",
		"anually"};

	compare(expressions, sizeof expressions / sizeof expressions[0], "",
		time_of("2026-12-28 04:19:33"));
}

Test(calendar, times_beside_a_change_of_the_clocks_are_those_that_systemd_finds)
{
	static const char *const expressions[] = {"01:59 Europe/Berlin", "03:00 Europe/Berlin",
		"daily Europe/Berlin", "weekly Europe/Berlin", "quarterly Europe/Berlin"};
	size_t count = sizeof expressions / sizeof expressions[0];

	compare(expressions, count, BERLIN, time_of("2027-03-25 12:00:00"));
	compare(expressions, count, BERLIN, time_of("2027-10-28 12:00:00"));
}

static void add_part(struct blx__rng *rng, char *text, const char *before, int min, int max)
{
	int from = min + (int)blx__rng_below(rng, (uint64_t)(max - min));
	int to = from + 1 + (int)blx__rng_below(rng, (uint64_t)(max - from));
	int step = 1 + (int)blx__rng_below(rng, (uint64_t)(to - from));
	char *end = stpcpy(text + strlen(text), before);

	switch (blx__rng_below(rng, 6)) {
	case 0:
		(void)sprintf(end, "%d", to);
		break;
	case 1:
		(void)sprintf(end, "%02d,%d", to, from);
		break;
	case 2:
		(void)sprintf(end, "%d..%d/%d", from, to, step);
		break;
	case 3:
		(void)sprintf(end, "%d..%d", from, to);
		break;
	default:
		(void)sprintf(end, "*");
		break;
	}
}

Test(calendar, random_expressions_have_the_events_that_systemd_finds)
{
	static const char *const weekdays[] = {"", "", "", "Mon ", "Tue..Sat ", "Wed,Sun "};
	char texts[BATCH][128];
	const char *expressions[BATCH];
	struct blx__rng rng;

	blx__rng_init(&rng, 1);
	for (int round = 0; round < 10; round++) {
		for (size_t i = 0; i < BATCH; i++) {
			bool is_back = blx__rng_below(&rng, 4) == 0;

			texts[i][0] = '\0';
			add_part(&rng, texts[i], weekdays[blx__rng_below(&rng, 6)], 2026, 2040);
			add_part(&rng, texts[i], "-", 1, 12);
			add_part(&rng, texts[i], is_back ? "~" : "-", 1, is_back ? 25 : 31);
			add_part(&rng, texts[i], " ", 0, 23);
			add_part(&rng, texts[i], ":", 0, 59);
			add_part(&rng, texts[i], ":", 0, 59);
			expressions[i] = texts[i];
		}
		compare(expressions, BATCH, "",
			1790000000 + (int64_t)blx__rng_below(&rng, 100000000));
	}
}

/* ---- time zones ----------------------------------------------------------------- */

Test(calendar, a_rule_has_the_offsets_that_the_c_library_finds)
{
	static const char *const rules[] = {BERLIN, "EST5EDT,M3.2.0,M11.1.0", "<+0545>-5:45",
		"NZST-12NZDT,M9.5.0,M4.1.0/3", "IST-1GMT0,M10.5.0,M3.5.0/1",
		"<+1030>-10:30<+11>-11,M10.1.0,M4.1.0", "<-02>2<-01>,M3.5.0/-1,M10.5.0/0",
		"IST-2IDT,M3.4.4/26,M10.5.0", "UTC0"};
	struct blx__time_zone zone;
	struct tm tm;

	for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
		cr_assert(blx__time_zone_parse(rules[i], &zone), "%s", rules[i]);
		cr_assert_eq(setenv("TZ", rules[i], 1), 0);
		tzset();
		for (time_t at = time_of("2027-01-01 00:00:00"), n = 0; n < 35000;
			n++, at += 1800) {
			if (localtime_r(&at, &tm)->tm_gmtoff != blx__time_zone_offset(&zone, at)) {
				cr_assert(false, "%s at %lld", rules[i], (long long)at);
			}
		}
	}
}

/* The times are in UTC. Each event must be found from the one before it, and from just before. */
static void assert_events(const char *expression, const char *rule, const char *const *times)
{
	for (; times[1] != NULL; times++) {
		int64_t event = time_of(times[1]);

		cr_assert_eq(next(expression, rule, time_of(times[0])), event, "%s after %s",
			expression, times[0]);
		cr_assert_eq(next(expression, rule, event - 1), event, "%s", times[1]);
	}
}

#define EVENTS(expression, rule, ...)                                                              \
	assert_events(expression, rule, (const char *const[]){__VA_ARGS__, NULL})

Test(calendar, skipped_local_times_are_one_event_at_the_change)
{
	EVENTS("02:30", BERLIN, "2027-03-27 01:30:00", "2027-03-28 01:00:00",
		"2027-03-29 00:30:00");
	EVENTS("2,3:0,30", BERLIN, "2027-03-27 02:30:00", "2027-03-28 01:00:00",
		"2027-03-28 01:30:00", "2027-03-29 00:00:00");
	EVENTS("02:*", BERLIN, "2027-03-27 01:59:00", "2027-03-28 01:00:00", "2027-03-29 00:00:00");
	EVENTS("2031-03-30 02:59:59", BERLIN, "2027-01-01 00:00:00", "2031-03-30 01:00:00");
	cr_assert_eq(next("2031-03-30 02:59:59", BERLIN, time_of("2031-03-30 01:00:00")), 0);
}

Test(calendar, a_day_without_a_midnight_has_its_event)
{
	EVENTS("daily", SANTIAGO, "2027-09-04 04:00:00", "2027-09-05 04:00:00",
		"2027-09-06 03:00:00");
	/* Nuuk skips the last hour of Saturday. */
	EVENTS("Sat 23:30", NUUK, "2027-03-21 01:30:00", "2027-03-28 01:00:00",
		"2027-04-04 00:30:00");
}

Test(calendar, an_interval_runs_through_both_changes)
{
	EVENTS("*:30", BERLIN, "2027-03-28 00:30:00", "2027-03-28 01:30:00");
	EVENTS("hourly", BERLIN, "2027-10-30 23:00:00", "2027-10-31 00:00:00",
		"2027-10-31 01:00:00", "2027-10-31 02:00:00");
	EVENTS("minutely", BERLIN, "2027-10-31 00:59:00", "2027-10-31 01:00:00",
		"2027-10-31 01:01:00");
	EVENTS("2027-10-31 02:*", BERLIN, "2027-10-31 00:59:00", "2027-10-31 01:00:00");
	cr_assert_eq(next("2027-10-31 02:*", BERLIN, time_of("2027-10-31 01:59:00")), 0);
	/* Lord Howe Island jumps from 02:00 to 02:30. */
	EVENTS("hourly", LORD_HOWE, "2027-10-02 14:30:00", "2027-10-02 15:30:00",
		"2027-10-02 16:00:00");
}

Test(calendar, a_year_has_one_event_for_each_day_or_hour_in_any_zone)
{
	static const char *const rules[] = {BERLIN, SANTIAGO, NUUK, LORD_HOWE,
		"IST-1GMT0,M10.5.0,M3.5.0/1", "<+00>0<+02>-2,M3.5.0/1,M10.5.0/3"};

	for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
		int64_t at = 0;
		int count = 0;

		for (int half = 0; half < 48; half++) {
			char text[32];

			(void)snprintf(
				text, sizeof text, "2027-*-* %d:%d", half / 2, half % 2 * 30);
			at = time_of("2026-12-30 00:00:00");
			for (count = 0; (at = next(text, rules[i], at)) != 0; count++) {
			}
			cr_assert_eq(count, 365, "%s in %s", text, rules[i]);
		}
		at = time_of("2027-01-01 00:00:00");
		for (count = 0; count < 365 * 48; count++, at += 1800) {
			if (next("*:0/30", rules[i], at) != at + 1800) {
				cr_assert(false, "%s after %lld", rules[i], (long long)at);
			}
		}
	}
}

Test(calendar, a_repeated_local_time_is_one_event_from_whenever_it_is_sought)
{
	int64_t first = time_of("2027-10-31 00:30:00");

	cr_assert_eq(next("02:30 Europe/Berlin", BERLIN, first - 1), first);
	for (int64_t after = first; after < first + 7200; after += 600) {
		cr_assert_eq(
			next("02:30 Europe/Berlin", BERLIN, after), time_of("2027-11-01 01:30:00"));
	}
}

Test(calendar, an_invalid_rule_is_refused)
{
	static const char *const rules[] = {"CET", "C-1", "<+03-3", "CET-1CEST", "CET-25",
		"CET-1CEST,M13.5.0,M10.5.0", "CET-1CEST,J60,J300", (BERLIN "x")};
	struct blx__time_zone zone;

	for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
		cr_assert(!blx__time_zone_parse(rules[i], &zone), "%s", rules[i]);
	}
}

/* ---- errors --------------------------------------------------------------------- */

Test(calendar, an_invalid_expression_is_refused_with_its_cause)
{
	static const char *const cases[][2] = {{" ", "empty"}, {"0 3 * * *", "cron"},
		{"nightly", "a weekday"}, {"7", "the minute"}, {"24:00", "from 0 to 23"},
		{"*:*/5", "0/15"}, {"*:0/0", "at least 1"}, {"*:30/30", "does not repeat"},
		{"*:9..3", "ascend"}, {"Sat..Mon", "Sunday"}, {"0:0:1.5", "whole"},
		{"*-*~29", "from 1 to 28"}, {"1-2-3-4", "a number"}, {"2200-1-1", "2199"},
		{"1:2:3:4", "the end"}, {"Mon12:00", "a blank"}, {"2027~1-1", "\"-\""},
		{"0:99999999999999999999999", "from 0 to 59"}, {"@99999999999", "2199"}};
	struct blx__calendar calendar;

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(blx__calendar_parse(cases[i][0], &calendar, &error), BLX_EINVAL, "%s",
			cases[i][0]);
		cr_assert_not_null(
			strstr(error.message, cases[i][1]), "%s: %s", cases[i][0], error.message);
	}
}

Test(calendar, any_text_is_refused_or_has_ascending_events)
{
	static const char *const pieces[] = {"*", "-", "~", ":", " ", ",", "..", "/", "@", "1", "0",
		"12", "31", "59", "2030", "Mon", "sun", "daily", "UTC", "."};
	struct blx__calendar calendar;
	struct blx__time_zone zone;
	struct blx__rng rng;
	int parsed = 0;

	blx__rng_init(&rng, 2);
	cr_assert(blx__time_zone_parse(BERLIN, &zone));
	for (int i = 0; i < 50000; i++) {
		int64_t after = (int64_t)blx__rng_below(&rng, 8000000000);
		char text[64] = "";
		char *end = text;

		for (uint64_t n = blx__rng_below(&rng, 9); n > 0; n--) {
			end = stpcpy(end,
				pieces[blx__rng_below(&rng, sizeof pieces / sizeof pieces[0])]);
		}
		if (blx__calendar_parse(text, &calendar, NULL) == 0) {
			int64_t event = blx__calendar_next(&calendar, &zone, after);

			cr_assert(event == 0 || event > after, "%s", text);
			parsed++;
		}
	}
	cr_assert_gt(parsed, 100);
}
