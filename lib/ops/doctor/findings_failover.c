/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_failover.h"

#include "core/base/failover.h"
#include "ops/base/json.h"
#include "ops/doctor/scrape.h"

/* An election needs two round trips, and a sync at the candidate and then at a voter. Each of the
 * two may take half of the timeout. */
#define ELECTION_TRIPS 4
#define ELECTION_SYNCS 4

static double ms_of(const struct exam *exam, const char *name)
{
	return blx__field_number(
		json_object_get(json_object_get(exam->status, "times"), name), "ms");
}

static bool is_set(const struct exam *exam, const char *name)
{
	return blx__field_is(
		json_object_get(json_object_get(exam->status, "times"), name), "source", "set");
}

void blx__findings_check_failover_settings(struct exam *exam)
{
	static const char *const names[] = {
		"host.lease", "fence.margin", "health.failed_after", "health.degraded_after"};
	double failover_ms = ms_of(exam, "failover.time");
	double fence_ms = BLX__FENCE_WAIT(ms_of(exam, "host.lease") + ms_of(exam, "fence_timeout"),
		ms_of(exam, "fence.margin"));
	double failed_ms = ms_of(exam, "health.failed_after");
	double wait_ms = fence_ms > failed_ms ? fence_ms : failed_ms;

	for (size_t i = 0; failover_ms > 0 && i < sizeof names / sizeof names[0]; i++) {
		if (is_set(exam, names[i]) &&
			(i < 2 ? fence_ms : ms_of(exam, names[i])) > failover_ms) {
			exam->about.name = names[i];
			blx__exam_add(exam, WARNING, FAILOVER_OVERRIDDEN,
				"failover.time is %g s, but %s is set to %g s, and a failover "
				"takes %.1f s",
				failover_ms / 1000, names[i], ms_of(exam, names[i]) / 1000,
				wait_ms / 1000);
		}
	}
}

void blx__findings_check_failover_guard(struct exam *exam, const char *name, const json_t *scrape)
{
	double count = blx__scrape_value(scrape, "host_services_fenced_slowly");

	if (count > 0) {
		blx__exam_add(exam, WARNING, FAILOVER_GUARD,
			"%s cannot keep the fence timeout of %.0f of its services, so their "
			"failover "
			"takes longer: its guard or its blixard-agentd is old, or it has a "
			"watchdog",
			name, count);
	}
}

/* Returns the whole seconds of failover.time that give this election timeout. */
static long needed_s(double election_ms)
{
	return (long)(election_ms * BLX__FAILOVER_ELECTIONS / 1000) + 1;
}

bool blx__findings_check_failover_voter(struct exam *exam, const char *name, const json_t *scrape,
	const char *farthest, double trip_s)
{
	double failover_ms = ms_of(exam, "failover.time");
	double given_ms = failover_ms / BLX__FAILOVER_ELECTIONS;
	double election_ms = blx__scrape_value(scrape, "election_timeout_seconds") * 1000;
	double sync_ms = blx__scrape_value(scrape, "recent_log_sync_p99_seconds") * 1000;
	bool is_far = farthest != NULL && trip_s * 1000 * ELECTION_TRIPS > given_ms;

	if (!(failover_ms > 0) || given_ms >= BLX__FAILOVER_ELECTION_MAX_MS) {
		return false;
	}
	if (blx__scrape_value(scrape, "election_timeout_has_fallen_back") > 0) {
		blx__exam_add(exam, WARNING, FAILOVER_TIME,
			"elections at %s have failed with the timeout of %.0f ms that "
			"failover.time gives, so it uses %.0f ms for now",
			name, given_ms, election_ms);
	} else if (election_ms > 2 * given_ms) {
		blx__exam_add(exam, WARNING, FAILOVER_OWN_TIMEOUT,
			"%s has an election timeout of %.0f ms, too long for a failover.time of %g "
			"s",
			name, election_ms, failover_ms / 1000);
		return false;
	}
	if (sync_ms * ELECTION_SYNCS > given_ms) {
		blx__exam_add(exam, WARNING, FAILOVER_TIME,
			"the disk of %s is too slow for a failover.time of %g s: 1 of 100 syncs "
			"takes up to %.0f ms, which needs %ld s",
			name, failover_ms / 1000, sync_ms, needed_s(sync_ms * ELECTION_SYNCS));
	}
	if (is_far) {
		blx__exam_add(exam, WARNING, FAILOVER_TIME,
			"the network is too slow for a failover.time of %g s: the round trip from "
			"%s to the voter %s takes %.0f ms, which needs %ld s",
			failover_ms / 1000, name, farthest, trip_s * 1000,
			needed_s(trip_s * 1000 * ELECTION_TRIPS));
	}
	return is_far;
}
