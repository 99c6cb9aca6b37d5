/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A time zone as a POSIX rule, such as "CET-1CEST,M3.5.0,M10.5.0/3". Each file of the time zone
 * database ends with one (RFC 8536, section 3.3). A record carries the rule, so that every leader
 * computes the same times, whatever database its host has. Times are in seconds. Pure.
 */
#ifndef BLX_RECORD_TIME_ZONE_H
#define BLX_RECORD_TIME_ZONE_H

#include <stdbool.h>
#include <stdint.h>

/* A weekday of a month, and a local time from the start of that day. */
struct blx__time_zone_switch {
	int64_t month;   /* 0: the zone has one offset */
	int64_t week;    /* 5: the last */
	int64_t weekday; /* 0: Sunday */
	int64_t time;
};

/* Zeroed memory is UTC. */
struct blx__time_zone {
	int64_t offsets[2]; /* local time minus UTC: standard, and daylight saving */
	struct blx__time_zone_switch leaves[2]; /* when each offset ends */
};

/* The empty rule is UTC. False: it is invalid, or names its days in another form than "M". */
bool blx__time_zone_parse(const char *rule, struct blx__time_zone *ret_zone);

int64_t blx__time_zone_offset(const struct blx__time_zone *zone, int64_t utc);

/* Returns the first change of the offset after that moment; INT64_MAX: there is none. */
int64_t blx__time_zone_next_change(const struct blx__time_zone *zone, int64_t utc);

/* Returns whether clocks show the local time of that moment for the second time. */
bool blx__time_zone_is_repeated(const struct blx__time_zone *zone, int64_t utc);

#endif
