/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_users.h"

#include "ops/doctor/summary.h"
#include "ops/doctor/survey.h"

#include <string.h>

struct copy {
	const char *name;
	const json_t *summary;
};

static bool has_local_user(const json_t *copy)
{
	return json_object_get(copy, "has_local_user") != NULL;
}

static bool has_same_name(const json_t *a, const json_t *b)
{
	return blx__field_is(a, "user", blx__field_string(b, "user"));
}

bool blx__findings_users_differ(const json_t *a, const json_t *b)
{
	return !has_same_name(a, b) || has_local_user(a) != has_local_user(b);
}

/* Returns the least name of a copy for each deployment, so the order of the services does not
 * matter. With unlike, a copy counts only if its user differs from that of the copy named there. */
static json_t *least_copies(struct exam *exam, json_t *services, const json_t *unlike)
{
	json_t *least = json_object();
	const char *name;
	json_t *service;

	json_object_foreach(services, name, service)
	{
		char buffer[BLX_NAME_SIZE];
		const char *of;
		const char *known;

		if (json_object_get(service, "user") == NULL) {
			continue;
		}
		of = blx__summary_served_name(name, service, buffer);
		known = blx__field_string(least, of);
		if ((known[0] == '\0' || strcmp(name, known) < 0) &&
			(unlike == NULL || blx__findings_users_differ(service,
						   json_object_get(services,
							   blx__field_string(unlike, of)))) &&
			json_object_set_new_nocheck(least, of, json_string_nocheck(name)) != 0) {
			exam->failed = true;
		}
	}
	return least;
}

static void add_finding(struct exam *exam, const char *deployment, struct copy a, struct copy b)
{
	struct copy local = has_local_user(a.summary) ? a : b;

	exam->about.name = deployment;
	if (!has_same_name(a.summary, b.summary)) {
		blx__exam_add(exam, WARNING, USERS_DIFFER,
			"the copies of %s run as different users: %s as %s on %s, and %s as %s on "
			"%s",
			deployment, a.name, blx__field_string(a.summary, "user"),
			blx__field_string(a.summary, "owner"), b.name,
			blx__field_string(b.summary, "user"),
			blx__field_string(b.summary, "owner"));
		return;
	}
	blx__exam_add(exam, WARNING, USER_IDS_DIFFER,
		"the copies of %s run with different ids: %s had its own account %s, which %s uses",
		deployment, blx__field_string(local.summary, "owner"),
		blx__field_string(local.summary, "user"), local.name);
}

void blx__findings_check_users(struct exam *exam)
{
	json_t *services = json_object_get(exam->survey, "services");
	json_t *firsts = least_copies(exam, services, NULL);
	json_t *others = json_object_size(firsts) > 0 ? least_copies(exam, services, firsts) : NULL;
	const char *deployment;
	json_t *first;

	json_object_foreach(firsts, deployment, first)
	{
		const char *name = json_string_value(first);
		const char *other = blx__field_string(others, deployment);

		if (other[0] != '\0') {
			add_finding(exam, deployment,
				(struct copy){name, json_object_get(services, name)},
				(struct copy){other, json_object_get(services, other)});
		}
	}
	json_decref(firsts);
	json_decref(others);
}
