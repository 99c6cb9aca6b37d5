/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_disks.h"

#include "ops/base/json.h"
#include "ops/doctor/scrape.h"

#include <math.h>

/* Limits. data/prometheus/alerts.yml has the same ones for disks. */
#define SYNC_MAX_S    0.01
#define WAITING_MAX_S 2.0

/* Returns whether the member has last reported this speed to the asked one. */
static bool has_reported(const struct exam *exam, const char *name, const char *speed)
{
	const json_t *members = json_object_get(exam->status, "members");

	for (size_t i = 0; i < json_array_size(members); i++) {
		if (blx__field_is(json_array_get(members, i), "name", name)) {
			return blx__field_is(json_array_get(members, i), "disk_speed", speed);
		}
	}
	return false;
}

/* A disk whose syncs all take seconds is slow, also while one of them is pending. */
bool blx__disk_hangs(const struct exam *exam, const char *name)
{
	const json_t *scrape = json_object_get(exam->metrics, name);
	double waiting_s = blx__scrape_value(scrape, "log_waiting_seconds");

	if (scrape == NULL) {
		return has_reported(exam, name, "hung");
	}
	return waiting_s > WAITING_MAX_S &&
	       !(waiting_s < 2 * blx__scrape_value(scrape, "log_last_sync_seconds"));
}

bool blx__disk_holds_back(const struct exam *exam, const char *name)
{
	const json_t *scrape = json_object_get(exam->metrics, name);

	if (scrape == NULL) {
		return has_reported(exam, name, "hung") || has_reported(exam, name, "slow");
	}
	return blx__scrape_value(scrape, "disk_is_slow") > 0 ||
	       blx__scrape_value(scrape, "log_waiting_seconds") > WAITING_MAX_S ||
	       blx__scrape_value(scrape, "log_last_sync_seconds") > WAITING_MAX_S;
}

bool blx__commit_is_stalled(const struct exam *exam)
{
	return !blx__field_is(exam->status, "leader", "") &&
	       blx__field_number(exam->status, "commit_wait_ms") > WAITING_MAX_S * 1000;
}

void blx__findings_check_commit(struct exam *exam)
{
	if (blx__commit_is_stalled(exam)) {
		blx__exam_add(exam, CRITICAL, NO_COMMIT,
			"%s leads, but the cluster has been unable to commit writes for %.0f s",
			blx__field_string(exam->status, "leader"),
			blx__field_number(exam->status, "commit_wait_ms") / 1000);
	}
}

static void add_hung(struct exam *exam, const char *name, const json_t *scrape)
{
	/* Releases that lack this metric stay leader whatever their disk does. */
	bool stays_leader = blx__field_is(exam->status, "leader", name) &&
			    isnan(blx__scrape_value(scrape, "disk_is_slow"));

	if (scrape == NULL) {
		blx__exam_add(exam, CRITICAL, DISK_HANGS, "%s reports that its disk hangs", name);
	} else {
		blx__exam_add(exam, CRITICAL, stays_leader ? DISK_HANGS_AT_OLD_LEADER : DISK_HANGS,
			"the disk of %s hangs: a write has not ended for %.0f s", name,
			blx__scrape_value(scrape, "log_waiting_seconds"));
	}
}

/* The percentile covers minutes, so it misses the beginning of a fault and outlasts its end. */
static void check_speed(struct exam *exam, const char *name)
{
	const json_t *scrape = json_object_get(exam->metrics, name);
	double last_s = blx__scrape_value(scrape, "log_last_sync_seconds");
	double waiting_s = blx__scrape_value(scrape, "log_waiting_seconds");
	double sync_s = waiting_s > last_s ? waiting_s : last_s;
	double p99_s = blx__scrape_value(scrape, "recent_log_sync_p99_seconds");

	if (blx__disk_hangs(exam, name)) {
		add_hung(exam, name, scrape);
	} else if (scrape == NULL && blx__disk_holds_back(exam, name)) {
		blx__exam_add(exam, WARNING, DISK_SLOW, "%s reports that its disk is slow", name);
	} else if (blx__disk_holds_back(exam, name) && sync_s > SYNC_MAX_S) {
		blx__exam_add(exam, sync_s > WAITING_MAX_S ? CRITICAL : WARNING, DISK_SLOW,
			"the disk of %s is slow: its latest sync has taken %.0f ms, and should "
			"take less than %.0f",
			name, sync_s * 1000, SYNC_MAX_S * 1000);
	} else if (p99_s > SYNC_MAX_S) {
		blx__exam_add(exam, WARNING, DISK_SLOW,
			"the disk of %s has been slow in the last minutes: the 99th percentile of "
			"its syncs is up to %.0f ms, and should be below %.0f",
			name, p99_s * 1000, SYNC_MAX_S * 1000);
	}
}

void blx__findings_check_disk_speeds(struct exam *exam)
{
	const json_t *members = json_object_get(exam->status, "members");

	for (size_t i = 0; i < json_array_size(members); i++) {
		check_speed(exam, blx__field_string(json_array_get(members, i), "name"));
	}
}
