/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_backup.h"

#include "ops/doctor/scrape.h"

#include <math.h>
#include <stdio.h>

/* A backup is overdue after two intervals and this time, which making one may take. */
#define SLACK_S 60

static void say_age(double age_s, char *ret_text, size_t size)
{
	if (isnan(age_s)) {
		(void)snprintf(ret_text, size, "it has none yet");
	} else if (age_s < 2 * 3600) {
		(void)snprintf(ret_text, size, "its newest is %.0f min old", age_s / 60);
	} else {
		(void)snprintf(ret_text, size, "its newest is %.0f h old", age_s / 3600);
	}
}

void blx__findings_check_backup(struct exam *exam, const char *name, const json_t *scrape)
{
	double age_s = blx__scrape_value(scrape, "backup_age_seconds");
	char age[64];

	say_age(age_s, age, sizeof age);
	if (blx__scrape_value(scrape, "backup_is_failing") > 0) {
		blx__exam_add(exam, WARNING, BACKUP, "the backups of %s fail; %s", name, age);
	} else if (age_s > 2 * blx__scrape_value(scrape, "backup_interval_seconds") + SLACK_S) {
		blx__exam_add(
			exam, WARNING, BACKUP, "the backups of %s are overdue; %s", name, age);
	}
	if (blx__scrape_value(scrape, "backup_is_unshipped") > 0) {
		blx__exam_add(exam, WARNING, BACKUP,
			"the command that ships the backups of %s fails or hangs", name);
	}
}
