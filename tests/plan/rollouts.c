/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator changes a deployment at random, while hosts fail, leaders change and their replicas
 * lag. No withdrawal breaks the minimum (copies.h). In the end a good version runs in the right
 * number, evenly spread, and a bad one is reverted. Then nothing is written any more.
 */
#include "cluster_impl.h"
#include "copies.h"
#include "core/base/rng.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RUNS         12
#define CHANGES      30
#define HOSTS        4

#define STABLE_STEPS (10 * 8 * CLUSTER_S / STEP_NS) /* ten times health.failed_after */

static struct blx__rng rng;
static const char *const hosts[HOSTS] = {"a", "b", "c", "d"};

static int draw(int count)
{
	return (int)blx__rng_below(&rng, (uint64_t)count);
}

static void pass(int steps)
{
	while (steps-- > 0) {
		cluster_step();
	}
}

/* Takes the fields. */
static void set(json_t *fields)
{
	if (!copies_set("app", fields)) {
		fprintf(stderr, "the store refuses a definition\n");
		exit(1);
	}
	json_decref(fields);
}

static void drain(const char *host, bool drains)
{
	char path[32];
	json_t *node;
	char *text;

	(void)snprintf(path, sizeof path, "/:nodes/%s", host);
	node = cluster_get(path);
	(void)json_object_set_new(node, "draining", json_boolean(drains));
	text = json_dumps(node, JSON_COMPACT);
	(void)cluster_put(path, text);
	free(text);
	json_decref(node);
}

static void operate(void)
{
	static const char *const programs[] = {"/v1", "/v2", "/v3", "/crash", "/hang"};

	switch (draw(8)) {
	case 0:
		set(json_pack("{s:i}", "copies", draw(7)));
		break;
	case 1:
		set(json_pack("{s:i, s:i, s:b, s:b}", "parallel", 1 + draw(3), "canaries", draw(3),
			"auto_promote", draw(2), "revert", draw(4) > 0));
		break;
	case 2:
		set(json_pack("{s:i}", "min_healthy", draw(5)));
		break;
	case 3:
		set(json_pack("{s:b}", "paused", draw(3) == 0));
		break;
	case 4:
		drain(hosts[draw(HOSTS)], draw(2));
		break;
	default:
		set(json_pack("{s:s}", "program", programs[draw(5)]));
		break;
	}
}

static void disturb(bool is_sharded)
{
	switch (draw(8)) {
	case 0:
		cluster_cut(hosts[draw(HOSTS)], true);
		break;
	case 1:
	case 2:
		cluster_cut(hosts[draw(HOSTS)], false);
		break;
	case 3:
		fleet_restart_leaders();
		break;
	case 4:
		cluster_crash(draw(2) ? "app.1" : "app.2");
		break;
	case 5:
		cluster_restart(hosts[draw(HOSTS)]);
		break;
	default:
		cluster_blind(is_sharded && draw(2));
		break;
	}
}

static bool is_complete(void)
{
	json_t *record = cluster_get("/:deployments/app");
	json_t *versions = json_object_get(record, "versions");
	json_t *last = json_array_get(versions, json_array_size(versions) - 1);
	bool is = strcmp(json_string_value(json_object_get(last, "state")), "Complete") == 0;

	json_decref(record);
	return is;
}

static bool settles(void)
{
	static const char wanted[] = "a:/last b:/last c:/last d:/last";
	char text[512];

	for (int i = 0; i < 240; i++) {
		pass(10);
		copies_running("app", text, sizeof text);
		if (strcmp(text, wanted) == 0 && is_complete() && copies_records("app") == HOSTS) {
			return true;
		}
	}
	fprintf(stderr, "it runs as \"%s\", and its record is ", text);
	json_t *record = cluster_get("/:deployments/app");

	(void)json_dumpf(record, stderr, JSON_COMPACT);
	json_decref(record);
	return false;
}

static bool has_lapse(const char *host)
{
	char path[32];
	json_t *node;
	const char *probation;
	bool has;

	(void)snprintf(path, sizeof path, "/:nodes/%s", host);
	node = cluster_get(path);
	probation = json_string_value(json_object_get(node, "probation"));
	has = probation != NULL && strcmp(probation, "None") != 0;
	json_decref(node);
	return has;
}

/* The leader forgets the lapses of each host after the stable time, by one write to its node. */
static bool forgets_lapses(void)
{
	int64_t left = STABLE_STEPS;

	for (int i = 0; i < HOSTS; i++) {
		while (has_lapse(hosts[i])) {
			if (left-- == 0) {
				fprintf(stderr, "the probation of %s does not end\n", hosts[i]);
				return false;
			}
			pass(1);
		}
	}
	return true;
}

static bool ends_well(void)
{
	uint64_t revision;

	cluster_blind(false);
	for (int i = 0; i < HOSTS; i++) {
		cluster_cut(hosts[i], false);
		drain(hosts[i], false);
	}
	set(json_pack("{s:i, s:s, s:b, s:b, s:b, s:i}", "copies", HOSTS, "program", "/last",
		"paused", false, "auto_promote", true, "revert", true, "min_healthy", 1 + draw(3)));
	if (!settles()) {
		return false;
	}
	set(json_pack("{s:s}", "program", draw(2) ? "/crash" : "/hang"));
	if (!settles() || !forgets_lapses()) {
		return false;
	}
	pass(50);
	revision = blx__machine_revision(fleet.feed.machine);
	pass(120);
	if (blx__machine_revision(fleet.feed.machine) != revision) {
		fprintf(stderr, "a settled deployment is still written\n");
		return false;
	}
	return true;
}

static bool run(uint64_t seed)
{
	bool is_sharded = seed % 2 == 0;
	bool is_well;

	blx__rng_init(&rng, seed);
	cluster_init();
	cluster_shard(is_sharded);
	copies_judge();
	for (int i = 0; i < HOSTS; i++) {
		json_t *node = json_pack("{s:s}", "zone", i % 2 ? "east" : "west");

		(void)cluster_add_host(hosts[i], node);
		json_decref(node);
	}
	(void)cluster_write("/:config/health.failed_after", "8s");
	set(json_pack("{s:i, s:s}", "copies", 3, "program", "/v1"));
	for (int i = 0; i < CHANGES; i++) {
		pass(draw(60));
		operate();
		pass(draw(10));
		disturb(is_sharded);
	}
	is_well = ends_well();
	cluster_finish();
	return is_well;
}

/* Takes the first and the last seed. */
int main(int argc, char **argv)
{
	uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
	uint64_t last = argc > 1 ? strtoull(argv[argc - 1], NULL, 10) : RUNS;

	for (; seed <= last; seed++) {
		fprintf(stderr, "seed %llu\n", (unsigned long long)seed);
		if (!run(seed)) {
			return 1;
		}
	}
	return 0;
}
