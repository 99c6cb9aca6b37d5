/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_related.h"

#include "ops/base/json.h"
#include "ops/doctor/scrape.h"

#include <stdio.h>
#include <string.h>

#define NAMES_MAX  8
#define NAMES_SIZE 640

/* The states of a related member, from the least to the most alarming. */
enum state { STATE_IDLE, STATE_UNKNOWN, STATE_RUNNING, STATE_MAJORITY, STATE_QUORUM, STATES };

static const struct {
	const char *label;
	const char *phrase;
} states[STATES] = {[STATE_IDLE] = {"idle", "has no quorum, and runs no exclusive service"},
	[STATE_UNKNOWN] = {"unknown", "cannot say whether it has a quorum, or what it runs"},
	[STATE_RUNNING] = {"running", "has no quorum, but runs exclusive services"},
	[STATE_MAJORITY] = {"majority",
		"has a majority of its voters, and cannot say what it runs"},
	[STATE_QUORUM] = {"quorum", "has a quorum"}};

/* What all members say of one related cluster. The objects are owned, and used as sets. */
struct related {
	const char *id;
	enum state state;
	bool is_split;
	json_t *members;
	json_t *twice;
	json_t *services; /* that it runs */
};

static enum state state_of(const char *label)
{
	for (enum state state = 0; state < STATES; state++) {
		if (strcmp(states[state].label, label) == 0) {
			return state;
		}
	}
	return STATE_UNKNOWN;
}

static void set_add(struct exam *exam, json_t *set, const char *key)
{
	exam->failed = json_object_set_new_nocheck(set, key, json_true()) != 0 || exam->failed;
}

static void gather_members(struct exam *exam, const json_t *scrape, struct related *related)
{
	const json_t *samples = blx__scrape_samples(scrape, "related_member_info");
	char member[NAMES_SIZE];

	for (size_t i = 0; i < json_array_size(samples); i++) {
		const json_t *sample = json_array_get(samples, i);
		enum state state = state_of(blx__scrape_label(sample, "state"));

		if (strcmp(blx__scrape_label(sample, "cluster_id"), related->id) == 0) {
			(void)snprintf(member, sizeof member, "%s at %s",
				blx__scrape_label(sample, "peer"),
				blx__scrape_label(sample, "address"));
			set_add(exam, related->members, member);
			related->state = state > related->state ? state : related->state;
			related->is_split |= state >= STATE_RUNNING &&
					     blx__scrape_value(scrape, "split_brain") > 0;
		}
	}
}

static void gather_services(struct exam *exam, const json_t *scrape, struct related *related)
{
	const json_t *samples = blx__scrape_samples(scrape, "related_service_runs_twice");

	for (size_t i = 0; i < json_array_size(samples); i++) {
		const json_t *sample = json_array_get(samples, i);

		if (strcmp(blx__scrape_label(sample, "cluster_id"), related->id) == 0) {
			set_add(exam,
				blx__field_number(sample, "value") > 0 ? related->twice
								       : related->services,
				blx__scrape_label(sample, "name"));
		}
	}
}

/* Returns the prefix and the first keys of the set; nothing if the set is empty. */
static const char *names_of(const char *prefix, json_t *set, char ret_names[NAMES_SIZE])
{
	size_t count = 0;
	size_t len = 0;

	ret_names[0] = '\0';
	for (void *at = json_object_iter(set); at != NULL && count < NAMES_MAX && len < NAMES_SIZE;
		at = json_object_iter_next(set, at)) {
		len += (size_t)snprintf(ret_names + len, NAMES_SIZE - len, "%s%s",
			count++ > 0 ? ", " : prefix, json_object_iter_key(at));
	}
	if (count < json_object_size(set) && len < NAMES_SIZE) {
		(void)snprintf(ret_names + len, NAMES_SIZE - len, " and %zu more",
			json_object_size(set) - count);
	}
	return ret_names;
}

static enum check check_of(const struct related *related)
{
	if (related->is_split) {
		return SPLIT_BRAIN;
	}
	if (related->state >= STATE_RUNNING) {
		return RELATED_ACTIVE;
	}
	return related->state == STATE_UNKNOWN ? RELATED_UNKNOWN : RELATED_IDLE;
}

static void add_finding(struct exam *exam, struct related *related)
{
	char members[NAMES_SIZE];
	char twice[NAMES_SIZE];
	char others[NAMES_SIZE];

	for (void *at = json_object_iter(related->twice); at != NULL;
		at = json_object_iter_next(related->twice, at)) {
		(void)json_object_del(related->services, json_object_iter_key(at));
	}
	blx__exam_add(exam, related->state >= STATE_RUNNING ? CRITICAL : WARNING, check_of(related),
		"another cluster with the same history (%s) %s%s%s",
		names_of("", related->members, members), states[related->state].phrase,
		names_of("; running twice: ", related->twice, twice),
		names_of(json_object_size(related->twice) > 0 ? "; it also runs " : "; it runs ",
			related->services, others));
}

static void check_cluster(struct exam *exam, json_t *scrapes, const char *id)
{
	struct related related = {.id = id,
		.members = json_object(),
		.twice = json_object(),
		.services = json_object()};

	for (void *at = json_object_iter(scrapes); at != NULL;
		at = json_object_iter_next(scrapes, at)) {
		gather_members(exam, json_object_iter_value(at), &related);
		gather_services(exam, json_object_iter_value(at), &related);
	}
	add_finding(exam, &related);
	json_decref(related.members);
	json_decref(related.twice);
	json_decref(related.services);
}

void blx__findings_check_related(struct exam *exam)
{
	json_t *scrapes = json_object_get(exam->survey, "metrics");
	json_t *checked = json_object();

	for (void *at = json_object_iter(scrapes); at != NULL;
		at = json_object_iter_next(scrapes, at)) {
		const json_t *samples =
			blx__scrape_samples(json_object_iter_value(at), "related_member_info");

		for (size_t i = 0; i < json_array_size(samples); i++) {
			const char *id =
				blx__scrape_label(json_array_get(samples, i), "cluster_id");

			if (json_object_get(checked, id) == NULL) {
				set_add(exam, checked, id);
				check_cluster(exam, scrapes, id);
			}
		}
	}
	json_decref(checked);
}
