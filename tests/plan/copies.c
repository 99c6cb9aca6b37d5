/* SPDX-License-Identifier: Apache-2.0 */
#include "copies.h"

#include "cluster_impl.h"
#include "core/base/mem.h"
#include "store/record/deployment/deployment.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* More than any test has. */
#define NUMBERS_MAX 16

static const char *const judged[] = {"app", "web"};
#define JUDGED (sizeof judged / sizeof judged[0])

static int (*apply_plainly)(const struct blx__txn *txn);

static json_t *get(const char *dir, const char *name)
{
	char path[128];

	(void)snprintf(path, sizeof path, "/:%s/%s", dir, name);
	return cluster_get(path);
}

static json_t *get_copy(const char *name, unsigned number)
{
	char copy[BLX_NAME_SIZE];

	(void)snprintf(copy, sizeof copy, "%s.%u", name, number);
	return get("services", copy);
}

static bool says(const json_t *record, const char *field, const char *text)
{
	const char *value = json_string_value(json_object_get(record, field));

	return value != NULL && strcmp(value, text) == 0;
}

/* ---- the judge ------------------------------------------------------------------ */

struct tally {
	unsigned ready;   /* a bit for each number */
	unsigned reached; /* those of them whose host is up, and is heard */
	unsigned withdrawn;
};

static struct tally tally_of(const char *name)
{
	struct tally tally = {0};

	for (unsigned i = 1; i <= NUMBERS_MAX; i++) {
		json_t *copy = get_copy(name, i);
		const char *owner = json_string_value(json_object_get(copy, "owner"));

		if (json_is_true(json_object_get(copy, "withdrawn"))) {
			tally.withdrawn |= 1U << i;
		} else if (owner != NULL && says(copy, "state", "Running") &&
			   says(copy, "wanted", "Running")) {
			const struct fleet_host *host = &known_host(owner)->base;
			json_t *node = get("nodes", owner);

			tally.ready |= 1U << i;
			if (host->image == NULL && !host->agent.shuts_down &&
				says(node, "health", "Healthy") &&
				!says(node, "status", "Failed")) {
				tally.reached |= 1U << i;
			}
			json_decref(node);
		}
		json_decref(copy);
	}
	return tally;
}

/* With a copy on each node, only an explicit minimum is a fixed number. */
static int promise_of(const char *name, int ready)
{
	json_t *record = get("deployments", name);
	json_t *update = json_object_get(record, "update");
	json_t *copies = json_object_get(record, "copies");
	json_t *parallel = json_object_get(update, "parallel");
	json_t *least = json_object_get(update, "min_healthy");
	int all = json_is_integer(copies) ? (int)json_integer_value(copies) : ready;
	int promise = least != NULL
			      ? (int)json_integer_value(least)
			      : all - (parallel != NULL ? (int)json_integer_value(parallel) : 1);

	promise = says(record, "wanted", "Running") ? (promise < all ? promise : all) : 0;
	json_decref(record);
	return promise;
}

static int apply_judged(const struct blx__txn *txn)
{
	struct tally before[JUDGED];
	int code;

	for (size_t i = 0; i < JUDGED; i++) {
		before[i] = tally_of(judged[i]);
	}
	code = apply_plainly(txn);
	for (size_t i = 0; code == 0 && i < JUDGED; i++) {
		struct tally after = before[i].reached != 0 ? tally_of(judged[i]) : before[i];
		int ready = __builtin_popcount(after.ready);
		int promise = promise_of(judged[i], __builtin_popcount(before[i].reached));

		if ((after.withdrawn & before[i].reached) != 0 && ready < promise) {
			fprintf(stderr, "%s: a withdrawal leaves %d ready copies, not %d\n",
				judged[i], ready, promise);
			exit(1);
		}
	}
	return code;
}

void copies_judge(void)
{
	if (fleet.apply != apply_judged) {
		apply_plainly = fleet.apply;
		fleet.apply = apply_judged;
	}
}

/* ---- the operator --------------------------------------------------------------- */

/* Takes the record. */
static bool write_record(const char *name, json_t *record)
{
	char *text = blx__deployment_encode(record);
	char path[128];
	int code;

	(void)snprintf(path, sizeof path, "/:deployments/%s", name);
	code = cluster_write(path, text);
	blx__free(text);
	json_decref(record);
	return code == 0;
}

static json_t *last_version(const json_t *record)
{
	const json_t *versions = json_object_get(record, "versions");

	return json_array_get(versions, json_array_size(versions) - 1);
}

bool copies_set(const char *name, json_t *fields)
{
	json_t *record = get("deployments", name);
	json_t *previous = json_object_get(last_version(record), "template");
	json_t *template = previous != NULL ? json_copy(previous) : json_object();
	const char *field;
	json_t *value;

	if (record == NULL) {
		record = json_pack("{s:s, s:{s:i, s:i}}", "wanted", "Running", "update",
			"healthy_for", 2000, "deadline", 20000);
	}
	json_object_foreach(fields, field, value)
	{
		if (strcmp(field, "program") == 0 && json_is_string(value)) {
			(void)json_object_set_new(template, "command", json_pack("[O]", value));
		} else if (blx__field_find(&blx__update_record, field) != NULL) {
			(void)json_object_set(json_object_get(record, "update"), field, value);
		} else if (strstr("copies wanted paused", field) != NULL) {
			(void)json_object_set(record, field, value);
		} else {
			(void)json_object_set(template, field, value);
		}
	}
	if (!json_equal(template, previous)) {
		(void)blx__deployment_add_version(
			record, &(struct blx__version){.template = template});
	}
	json_decref(template);
	return write_record(name, record);
}

void copies_promote(const char *name)
{
	json_t *record = get("deployments", name);

	(void)json_object_set_new(last_version(record), "promoted", json_true());
	(void)write_record(name, record);
}

/* ---- what runs ------------------------------------------------------------------ */

#define WORD_SIZE 128

static int compare_words(const void *a, const void *b)
{
	return strcmp(a, b);
}

void copies_running(const char *name, char *ret_text, size_t size)
{
	char words[HOSTS_MAX * UNITS_MAX][WORD_SIZE];
	size_t count = 0;

	for (unsigned i = 0; i < world.count; i++) {
		const struct host *host = &world.hosts[i];

		for (unsigned k = 0; k < host->count; k++) {
			const struct unit *unit = &host->list[k];
			const char *what =
				unit->started_with[0] == '/' ? unit->started_with : unit->name;

			if (unit->status.active == BLX_UNIT_ACTIVE &&
				strncmp(unit->name, name, strlen(name)) == 0) {
				(void)snprintf(words[count++], WORD_SIZE, "%.20s:%.*s",
					host->base.name, (int)strcspn(what, " "), what);
			}
		}
	}
	qsort(words, count, WORD_SIZE, compare_words);
	ret_text[0] = '\0';
	for (size_t i = 0; i < count; i++) {
		size_t len = strlen(ret_text);

		(void)snprintf(ret_text + len, size - len, "%s%s", i > 0 ? " " : "", words[i]);
	}
}

unsigned copies_records(const char *name)
{
	unsigned count = 0;

	for (unsigned i = 1; i <= NUMBERS_MAX; i++) {
		json_t *copy = get_copy(name, i);

		count += copy != NULL;
		json_decref(copy);
	}
	return count;
}
