/* SPDX-License-Identifier: Apache-2.0 */
/* Three lines: the calendar of a job, the rule of its time zone, and a time in seconds. */
#include "targets.h"

#include "store/record/job/calendar.h"

#include <stdlib.h>
#include <string.h>

#define EVENTS 4

static void run(const uint8_t *data, size_t len)
{
	char lines[3][BLX__CALENDAR_SIZE] = {""};
	struct blx__calendar calendar;
	struct blx__time_zone zone;
	int64_t after;

	for (size_t i = 0, line = 0, at = 0; i < len && line < 3; i++) {
		if (data[i] == '\n') {
			line++;
			at = 0;
		} else if (at < BLX__CALENDAR_SIZE - 1) {
			lines[line][at++] = (char)data[i];
		}
	}
	blx__calendar_respell(lines[0]);
	if (blx__calendar_parse(lines[0], &calendar, NULL) != 0 ||
		!blx__time_zone_parse(lines[1], &zone)) {
		return;
	}
	after = (int64_t)(strtoull(lines[2], NULL, 10) % 9000000000U);
	for (int i = 0; i < EVENTS; i++) {
		int64_t event = blx__calendar_next(&calendar, &zone, after);

		if (event == 0) {
			break;
		}
		FUZZ_ALWAYS(event > after);
		after = event;
	}
}

static void seed(void)
{
	fuzz_seed_text("spring", "02:30 Europe/Berlin\nCET-1CEST,M3.5.0,M10.5.0/3\n1806100000");
	fuzz_seed_text("autumn", "*:0/30\nCET-1CEST,M3.5.0,M10.5.0/3\n1824940000");
	fuzz_seed_text("midnight", "daily\n<-04>4<-03>,M9.1.6/24,M4.1.6/24\n1820000000");
	fuzz_seed_text(
		"date", "Mon..Fri,Sun 2030..2040/2-1,7~1..9/3 9..17:5:6 UTC\n<+0545>-5:45\n0");
	fuzz_seed_text("word", "biannually\n\n0");
	fuzz_seed_text("seconds", "@1900000000\n<+1030>-10:30<+11>-11,M10.1.0,M4.1.0\n0");
}

const struct fuzz_target fuzz_calendar = {
	.name = "calendar", .run = run, .seed = seed, .len_max = 512};
