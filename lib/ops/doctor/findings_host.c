/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_host.h"

#include "ops/doctor/scrape.h"
#include "ops/doctor/survey.h"

#include <string.h>

#define HOUR_S 3600.0

/* One wrong clock may move the cluster's time by ten minutes. */
#define AHEAD_MAX_S 900.0

/* data/prometheus/alerts.yml has the same limits. Lists are often valid for only a week. */
#define CA_MIN_S  (14 * 24 * HOUR_S)
#define CRL_MIN_S (3 * 24 * HOUR_S)

static void check_expiry(struct exam *exam, enum check check, const char *name, double left_s)
{
	const char *what = check == REVOCATION_LIST ? "a revocation list" : "a CA certificate";

	if (left_s <= 0) {
		blx__exam_add(exam, CRITICAL, check,
			"%s of %s has expired: it refuses the certificates of that CA", what, name);
	} else if (left_s < (check == REVOCATION_LIST ? CRL_MIN_S : CA_MIN_S)) {
		blx__exam_add(exam, WARNING, check, "%s of %s expires in %.0f h", what, name,
			left_s / HOUR_S);
	}
}

static void check_files(struct exam *exam, const char *name, const json_t *scrape)
{
	check_expiry(exam, REVOCATION_LIST, name, blx__scrape_value(scrape, "crl_left_seconds"));
	check_expiry(exam, CA, name, blx__scrape_value(scrape, "ca_left_seconds"));
	if (blx__scrape_value(scrape, "data_dir_is_lost") > 0) {
		blx__exam_add(exam, CRITICAL, DATA_DIR,
			"the data directory of %s was deleted or replaced, or a file in it: it "
			"refuses writes",
			name);
	}
}

static bool is_loopback(const char *address)
{
	return strncmp(address, "127.", 4) == 0 || strncmp(address, "[::1]", 5) == 0 ||
	       strncmp(address, "localhost:", 10) == 0;
}

/* Loopback is a finding only while it may be the reason why a member is missing. */
static void check_listen(struct exam *exam)
{
	const json_t *members = json_object_get(exam->status, "members");
	const char *listen = json_string_value(json_object_get(exam->status, "listen"));
	const char *address = NULL;
	bool is_one_missing = false;
	size_t i;

	for (i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (strcmp(blx__field_string(member, "name"), exam->own) == 0) {
			address = blx__field_string(member, "address");
		}
		is_one_missing =
			is_one_missing || json_is_false(json_object_get(member, "connected"));
	}
	if (listen == NULL || address == NULL) {
		return;
	}
	if (listen[0] == '\0') {
		blx__exam_add(exam, WARNING, LISTEN,
			"%s does not listen yet: its name does not resolve to this host",
			exam->own);
	} else if (is_one_missing && is_loopback(listen) && !is_loopback(address)) {
		blx__exam_add(exam, WARNING, LISTEN,
			"%s listens at %s, so other hosts cannot reach it at %s", exam->own, listen,
			address);
	}
}

/* Such a member stays connected, because it dials the others. So nothing else shows the fault. */
static void check_former_addresses(struct exam *exam)
{
	const json_t *members = json_object_get(exam->status, "members");

	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);
		const char *name = blx__field_string(member, "name");
		const json_t *scrape = json_object_get(exam->metrics, name);

		if (blx__scrape_value(scrape, "listens_at_former_address") > 0) {
			exam->about.node = name;
			blx__exam_add(exam, WARNING, FORMER_ADDRESS,
				"%s has the address %s in the cluster, but listens at its former "
				"one: members and the clients of its services may not reach it",
				name, blx__field_string(member, "address"));
		}
	}
}

void blx__findings_check_hosts(struct exam *exam)
{
	json_t *metrics = json_object_get(exam->survey, "metrics");
	double least_s = 0;
	bool is_known = false;
	void *at;

	for (at = json_object_iter(metrics); at != NULL; at = json_object_iter_next(metrics, at)) {
		const json_t *scrape = json_object_iter_value(at);
		double ahead_s = blx__scrape_value(scrape, "cluster_time_offset_seconds");

		check_files(exam, json_object_iter_key(at), scrape);
		if (blx__scrape_samples(scrape, "cluster_time_offset_seconds") != NULL &&
			(!is_known || ahead_s < least_s)) {
			least_s = ahead_s;
			is_known = true;
		}
	}
	/* If one clock agrees with the cluster's time, the check of clocks reports the others. */
	if (least_s > AHEAD_MAX_S) {
		blx__exam_add(exam, WARNING, CLUSTER_TIME,
			"the cluster's time is %.1f h ahead of the clocks of all members",
			least_s / HOUR_S);
	}
	check_listen(exam);
	check_former_addresses(exam);
}
