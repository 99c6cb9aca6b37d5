/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The calendar events of systemd.time(7), such as "Mon..Fri *-*-* 03:00 Europe/Berlin", without
 * fractions of seconds. Pure.
 *
 * systemd evaluates them only in a private library and in systemd-analyze, and by the time zone of
 * the host. A decider can use neither. tests/unit/store/record/test_calendar.c compares this code
 * with systemd-analyze.
 */
#ifndef BLX_RECORD_CALENDAR_H
#define BLX_RECORD_CALENDAR_H

#include "core/base/error.h"
#include "store/record/job/time_zone.h"

#include <stdbool.h>
#include <stdint.h>

#define BLX__CALENDAR_SIZE      256 /* of an expression, including the NUL */
#define BLX__CALENDAR_ZONE_SIZE 64

enum blx__calendar_part {
	BLX__CALENDAR_WEEKDAY,
	BLX__CALENDAR_YEAR,
	BLX__CALENDAR_MONTH,
	BLX__CALENDAR_DAY,
	BLX__CALENDAR_HOUR,
	BLX__CALENDAR_MINUTE,
	BLX__CALENDAR_SECOND,
	BLX__CALENDAR_PARTS
};

struct blx__calendar {
	uint64_t values[BLX__CALENDAR_PARTS][4]; /* a bit for each, from the part's least value */
	bool counts_days_back;                   /* day 1 is the last of its month */
	char zone[BLX__CALENDAR_ZONE_SIZE];      /* as the expression names it; empty: UTC */
};

/* BLX_EINVAL. The message says what is wrong, and does not repeat the expression. */
int blx__calendar_parse(const char *text, struct blx__calendar *ret_calendar, blx_error *error);

/* Replaces a rare spelling of a shorthand, such as "biannually", by the usual one. Records have
 * only the usual ones, which every release reads. */
void blx__calendar_respell(char text[BLX__CALENDAR_SIZE]);

/*
 * Returns the first event after that time, both in seconds since 1970; 0: there is none. Unlike in
 * systemd, no event is lost when clocks change:
 *
 * - The local times that clocks skip are one event, at the change. A calendar for every hour keeps
 *   its interval instead.
 * - A local time that clocks repeat is one event, the first. A calendar for every hour or for every
 *   minute has both.
 */
int64_t blx__calendar_next(
	const struct blx__calendar *calendar, const struct blx__time_zone *zone, int64_t after);

#endif
