/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/overview.h"

#include "ops/doctor/findings.h"
#include "ops/doctor/scrape.h"
#include "ops/doctor/summary.h"
#include "ops/doctor/survey.h"
#include "ops/doctor/findings_recovery.h"

#include <string.h>

/* Returns a number that is not negative, or null if it is not known. */
static json_t *amount(double value)
{
	return value >= 0 && value < 1e18 ? json_integer((json_int_t)(value + 0.5)) : json_null();
}

static const char *state_of(const json_t *survey, const json_t *member)
{
	const char *name = blx__field_string(member, "name");
	const char *leader = blx__field_string(json_object_get(survey, "status"), "leader");
	const json_t *scrape = json_object_get(json_object_get(survey, "metrics"), name);

	if (!json_is_true(json_object_get(member, "connected")) ||
		json_object_get(json_object_get(survey, "silent"), name) != NULL) {
		return "unreachable";
	}
	if (strcmp(name, leader) == 0) {
		return "leader";
	}
	if (scrape == NULL) {
		return "connected";
	}
	return blx__scrape_value(scrape, "has_leader") > 0 ? "follower" : "no-leader";
}

/* Counts the services that have this text in a field; field NULL: all. */
static json_int_t services_with(const json_t *survey, const char *field, const char *text)
{
	json_t *services = json_object_get(survey, "services");
	json_int_t count = 0;
	void *at;

	for (at = json_object_iter(services); at != NULL;
		at = json_object_iter_next(services, at)) {
		const json_t *service = json_object_iter_value(at);

		count += !blx__summary_is_vip(service) &&
			 (field == NULL || blx__field_is(service, field, text));
	}
	return count;
}

json_t *blx__overview_count_owned(json_t *owned, json_t *services)
{
	const char *name;
	json_t *service;

	json_object_foreach(services, name, service)
	{
		const char *owner = blx__field_string(service, "owner");
		json_t *count = json_object_get(owned, owner);

		if (blx__summary_is_vip(service)) {
			continue;
		}
		if (count != NULL) {
			(void)json_integer_set(count, json_integer_value(count) + 1);
		} else if (json_object_set_new(owned, owner, json_integer(1)) != 0) {
			json_decref(owned);
			return NULL;
		}
	}
	return owned;
}

static json_t *member_of(const json_t *survey, const json_t *owned, const json_t *member)
{
	const char *name = blx__field_string(member, "name");
	const json_t *metrics = json_object_get(survey, "metrics");
	const json_t *scrape = json_object_get(metrics, name);
	const json_t *leader = json_object_get(
		metrics, blx__field_string(json_object_get(survey, "status"), "leader"));
	double sync_s = blx__scrape_value(scrape, "recent_log_sync_p99_seconds");

	return json_pack("{s:s, s:s, s:s, s:s, s:o, s:o, s:o, s:o, s:o}", "name", name, "address",
		blx__field_string(member, "address"), "role", blx__field_string(member, "role"),
		"state", state_of(survey, member), "lag",
		amount(blx__scrape_of_peer(leader, "peer_lag_entries", name)), "sync_p99_us",
		sync_s > 0 ? amount(sync_s * 1e6) : json_null(), "disk_free_bytes",
		amount(blx__scrape_value(scrape, "disk_free_bytes")), "memory_bytes",
		amount(blx__scrape_value(scrape, "resident_memory_bytes")), "services",
		json_is_null(json_object_get(survey, "services"))
			? json_null()
			: amount(blx__field_number(owned, name)));
}

static json_t *members_of(const json_t *survey)
{
	const json_t *members = json_object_get(json_object_get(survey, "status"), "members");
	json_t *owned = json_object_get(survey, "owned") != NULL
				? json_incref(json_object_get(survey, "owned"))
				: blx__overview_count_owned(
					  json_object(), json_object_get(survey, "services"));
	json_t *list = owned != NULL ? json_array() : NULL;
	size_t i;

	for (i = 0; list != NULL && i < json_array_size(members); i++) {
		if (json_array_append_new(
			    list, member_of(survey, owned, json_array_get(members, i))) != 0) {
			json_decref(list);
			list = NULL;
		}
	}
	json_decref(owned);
	return list;
}

static void add_sharded(json_t *root, const json_t *survey, const char *unit)
{
	double sum = blx__field_number(root, unit) + survey_sharded(survey, unit);

	if (json_is_number(json_object_get(root, unit))) {
		(void)json_object_set_new(root, unit, json_integer((json_int_t)sum));
	}
}

json_t *blx__overview_of(const json_t *survey)
{
	static const char *const copied[] = {
		"name", "cluster", "leader", "term", "revision", "keys", "bytes", "loop_stalls"};
	const json_t *status = json_object_get(survey, "status");
	json_t *root = json_pack("{s:o, s:o, s:{s:I, s:I, s:I, s:I, s:I}}", "findings",
		blx__findings_of(survey), "members", members_of(survey), "services", "defined",
		services_with(survey, NULL, NULL), "wanted",
		services_with(survey, "wanted", "Running"), "running",
		services_with(survey, "state", "Running"), "ready",
		services_with(survey, "verdict", "Ready"), "migrating",
		(json_int_t)json_object_size(json_object_get(survey, "migrations")));
	size_t i;

	for (i = 0; i < sizeof copied / sizeof copied[0]; i++) {
		(void)json_object_set(root, copied[i], json_object_get(status, copied[i]));
	}
	blx__overview_add_recovery(root);
	add_sharded(root, survey, "keys");
	add_sharded(root, survey, "bytes");
	return root;
}
