/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives a second verb at each phase of a first one. A phase begins with each change of a service or
 * a migration. What a verb tells must be true, and every request must end.
 *
 * usage: overlap-pairs [--sharded] FIRST:SECOND...
 *
 * Each is a verb of verbs.c, or "*" for all.
 */
#include "verbs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A success may take this long to reach its caller, while the other verb undoes it. */
#define TRANSIT_MS 100

/* Without a change for this long, the cluster is at rest. A failover begins with a longer pause. */
#define QUIET_MS    1200
#define FAILOVER_MS 6000

/* A maintenance may hold the other verb for good, so the calls beside one time out sooner. */
#define HELD_MS 5000

#define WATCHES 2

struct pair {
	struct request requests[2];
	blx_watch *watches[WATCHES];
	uint64_t changed_ms;
	unsigned phase;
};

static bool is_sharded;

static const struct verb *find_verb(const char *name)
{
	for (size_t i = 0; i < verbs_count; i++) {
		if (strcmp(verbs[i].name, name) == 0) {
			return &verbs[i];
		}
	}
	abort();
}

/* ---- requests -------------------------------------------------------------------- */

static void request_init(struct request *request, const struct verb *verb)
{
	*request = (struct request){.verb = verb, .result = BLX_ERROR_INIT};
	(void)snprintf(request->node, sizeof request->node, "n%c", '0' + verb->node);
}

static void request_observe(struct request *request)
{
	if (request->begun_ms != 0 && request->verb->is_true != NULL &&
		request->verb->is_true(request)) {
		request->true_ms = site.now_ms;
	}
}

static int request_call(blx_client *client, void *data, blx_error *error)
{
	struct request *request = data;
	int rv = request->verb->call(client, request, error);

	request_observe(request);
	if (rv == 0 && request->verb->is_true != NULL &&
		request->true_ms + TRANSIT_MS < site.now_ms) {
		site_fail("%s succeeds, but its claim is not true", request->verb->name);
	}
	request->result = *error;
	request->result.code = rv;
	request->told_ms = site.now_ms;
	return rv;
}

static void on_told(int code, const blx_error *error, void *data)
{
}

static void request_begin(struct request *request)
{
	blx_error error = BLX_ERROR_INIT;

	request->begun_ms = site.now_ms;
	request_observe(request);
	site_must(blx_async(site.client, request_call, on_told, request, &request->op, &error),
		&error);
}

/* ---- the judge ------------------------------------------------------------------- */

static bool has_kind(const struct pair *pair, enum verb_kind kind)
{
	return pair->requests[0].verb->kind == kind || pair->requests[1].verb->kind == kind;
}

static bool is_verb(const struct request *request, const char *name)
{
	return strcmp(request->verb->name, name) == 0;
}

/* A drain and a rollout wait for the end of a maintenance, and say so. A maintenance waits for a
 * host that was given up, as it does for any silent one. */
static void judge_timeout(const struct pair *pair, const struct request *request)
{
	bool is_held = has_kind(pair, VERB_MAINTENANCE);

	if (request->verb->kind == VERB_DRAIN) {
		is_held = is_held &&
			  strcmp(site_field("nodes", request->node, "drain_result"), "Failed") == 0;
	} else if (request->verb->kind == VERB_MAINTENANCE) {
		is_held = has_kind(pair, VERB_EVICT) &&
			  strstr(request->result.message, "has not confirmed") != NULL;
	} else {
		is_held = is_held && request->verb->kind == VERB_OF_DEPLOYMENT &&
			  strstr(request->result.message, "maintenance") != NULL;
	}
	if (!is_held) {
		site_fail("%s does not end: %s", request->verb->name, request->result.message);
	}
}

static void judge_request(
	const struct pair *pair, const struct request *request, const struct request *other)
{
	const struct verb *verb = request->verb;
	bool is_reopened = other->verb->node == verb->node &&
			   (other->verb->kind == VERB_REOPEN || is_verb(other, "resume-n1")) &&
			   other->told_ms >= request->begun_ms;
	bool has_later_start = site.started_ms[verb->node] > request->told_ms;

	if (request->result.code == BLX_ETIMEOUT) {
		judge_timeout(pair, request);
	}
	if (request->result.code != 0) {
		return;
	}
	if (verb->kind == VERB_DRAIN && !is_reopened && has_later_start) {
		site_fail("%s has told of an empty node, and then a run starts there", verb->name);
	}
	/* The operator may still restart what is in maintenance. A copy only counts as placed. */
	if (verb->kind == VERB_MAINTENANCE && verb->node != 0 && !is_reopened &&
		!is_verb(other, "restart") &&
		site_count((struct site_filter){.prefix = "web",
			.node = verb->node,
			.since_ms = request->told_ms + TRANSIT_MS}) > 0) {
		site_fail("web starts on a node after %s has succeeded", verb->name);
	}
	if (is_verb(request, "restore-n1") && is_verb(other, "drain-n1") &&
		other == &pair->requests[0] &&
		site_count((struct site_filter){.prefix = "web", .node = 1}) == 0) {
		site_fail("restore-n1 has succeeded, but web is not on n1");
	}
}

static void judge_rest(const struct pair *pair)
{
	static const char *const nodes[] = {"n1", "n2", "n3"};
	bool is_wanted = strcmp(site_field("services", "web", "wanted"), "Running") == 0;
	/* What is in maintenance does not fail over. */
	bool may_be_down = has_kind(pair, VERB_MAINTENANCE) && has_kind(pair, VERB_EVICT);
	json_t *migrations = site_migrations(site.client);
	unsigned up = site_count((struct site_filter){.prefix = "web", .is_up = true});

	if (json_array_size(migrations) > 0) {
		site_fail("a migration does not end");
	}
	json_decref(migrations);
	if (up != is_wanted && !(is_wanted && may_be_down)) {
		site_fail("web has %u runs: %s", up, site_field("services", "web", "detail"));
	}
	for (unsigned i = 0; i < SITE_NODES; i++) {
		bool is_draining = site_field("nodes", nodes[i], "draining")[0] != '\0';
		const char *result = site_field("nodes", nodes[i], "drain_result");
		bool is_done = strcmp(result, "Done") == 0;
		bool has_failed = strcmp(result, "Failed") == 0;

		if (strcmp(result, "Pending") == 0 ||
			(is_draining ? !is_done && !has_failed : has_failed) ||
			(is_draining && is_done &&
				site_count((struct site_filter){.node = i + 1}) > 0)) {
			site_fail("the drain of %s rests as \"%s\"", nodes[i], result);
		}
	}
}

/* ---- a pair ---------------------------------------------------------------------- */

static void pair_tick(struct pair *pair)
{
	blx_event event = BLX_EVENT_INIT;
	bool has_changed = false;

	site_tick();
	for (size_t i = 0; i < WATCHES; i++) {
		while (blx_watch_next(pair->watches[i], 0, &event, NULL) == 0) {
			has_changed |=
				event.kind == BLX_EVENT_PUT || event.kind == BLX_EVENT_DELETE;
		}
	}
	pair->phase += has_changed;
	pair->changed_ms = has_changed ? site.now_ms : pair->changed_ms;
	request_observe(&pair->requests[0]);
	request_observe(&pair->requests[1]);
}

static bool is_at_rest(const struct pair *pair, const struct request *request)
{
	uint64_t quiet_ms = request->verb->kind == VERB_EVICT ? FAILOVER_MS : QUIET_MS;

	return request->told_ms != 0 && site.now_ms >= request->told_ms + quiet_ms &&
	       site.now_ms >= pair->changed_ms + QUIET_MS;
}

static void pair_begin(struct pair *pair, const struct verb *first, const struct verb *second)
{
	static const char *const patterns[WATCHES] = {"/:services/*", "/:migrations/*"};
	blx_error error = BLX_ERROR_INIT;

	site_begin(is_sharded);
	*pair = (struct pair){.phase = 0};
	if (first->after != NULL) {
		request_init(&pair->requests[0], find_verb(first->after));
		pair->requests[0].begun_ms = site.now_ms;
		site_run(request_call, &pair->requests[0]);
	}
	request_init(&pair->requests[0], first);
	request_init(&pair->requests[1], second);
	site.wait_ms = has_kind(pair, VERB_MAINTENANCE) ? HELD_MS : site.wait_ms;
	for (size_t i = 0; i < WATCHES; i++) {
		site_must(blx_watch_open(site.client, patterns[i], NULL, &pair->watches[i], &error),
			&error);
	}
	request_begin(&pair->requests[0]);
	site_tick();
}

/* Returns false if the first verb has no such phase. */
static bool try_phase(const struct verb *first, const struct verb *second, unsigned phase)
{
	static struct pair pair;
	struct request *requests = pair.requests;
	bool has_phase;

	pair_begin(&pair, first, second);
	while (pair.phase < phase && !is_at_rest(&pair, &requests[0])) {
		pair_tick(&pair);
	}
	has_phase = pair.phase >= phase;
	if (has_phase) {
		request_begin(&requests[1]);
		while (!is_at_rest(&pair, &requests[0]) || !is_at_rest(&pair, &requests[1])) {
			pair_tick(&pair);
			if (site.now_ms > requests[1].begun_ms + UINT64_C(2) * SITE_WAIT_MS) {
				site_fail("the cluster does not come to rest");
				break;
			}
		}
		judge_request(&pair, &requests[0], &requests[1]);
		judge_request(&pair, &requests[1], &requests[0]);
		judge_rest(&pair);
	}
	for (size_t i = 0; i < WATCHES; i++) {
		blx_watch_free(pair.watches[i]);
	}
	blx_op_free(requests[0].op);
	blx_op_free(requests[1].op);
	site_end();
	return has_phase;
}

static bool matches(const char *pattern, size_t len, const struct verb *verb)
{
	return (len == 1 && pattern[0] == '*') ||
	       (strlen(verb->name) == len && strncmp(pattern, verb->name, len) == 0);
}

/* Returns the number of faults. */
static unsigned try_pairs(const char *pattern)
{
	size_t len = strcspn(pattern, ":");
	const char *rest = pattern + len + (pattern[len] != '\0');
	unsigned faults = 0;
	unsigned runs = 0;

	for (size_t i = 0; i < verbs_count * verbs_count; i++) {
		const struct verb *first = &verbs[i / verbs_count];
		const struct verb *second = &verbs[i % verbs_count];

		if (!matches(pattern, len, first) || !matches(rest, strlen(rest), second)) {
			continue;
		}
		for (unsigned phase = 0; try_phase(first, second, phase); phase++) {
			runs++;
			if (site.fault[0] != '\0') {
				(void)printf("%s:%s at phase %u: %s\n", first->name, second->name,
					phase, site.fault);
				faults++;
			}
		}
	}
	(void)printf("%s: %u runs, %u faults\n", pattern, runs, faults);
	return runs > 0 ? faults : 1;
}

int main(int argc, char **argv)
{
	unsigned faults = 0;

	is_sharded = argc > 1 && strcmp(argv[1], "--sharded") == 0;
	if (argc <= 1 + is_sharded) {
		(void)fprintf(stderr, "usage: %s [--sharded] FIRST:SECOND...\n", argv[0]);
		return 2;
	}
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	for (int i = 1 + is_sharded; i < argc; i++) {
		faults += try_pairs(argv[i]);
	}
	return faults > 0;
}
