/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator writes records at random, and beside them, as far as the store takes them, while
 * hosts come and go. Whatever it says there, members go on, and no service runs in two places.
 */
#include "cluster.h"

#include "core/base/rng.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RUNS       40
#define WRITES     250

#define PICK(list) list[blx__rng_below(&rng, sizeof list / sizeof list[0])]

static struct blx__rng rng;

static const char *const hosts[] = {"a", "b", "c"};
static const char *const names[] = {"", "a", "a", "b", "b", "c", "c", "d", "web", "web", "db",
	"x%2Fy", "a-name-that-has-more-than-the-sixty-three-bytes-of-which-hosts-may-have"};

/* ---- any record ----------------------------------------------------------------- */

static json_t *any_record(const struct blx__record *record, json_t *before);

static json_t *any_integer(const struct blx__field *field)
{
	int64_t numbers[] = {0, 1, 2, 1000, 60000, field->min, field->max};

	return json_integer(PICK(numbers));
}

static json_t *any_time(void)
{
	static const char *const times[] = {"", "1970-01-01T00:16:40.000Z",
		"1970-01-01T00:20:00.000Z", "2200-12-31T23:59:59.999Z"};

	return json_string(PICK(times));
}

static json_t *any_enum(const struct blx__field *field)
{
	size_t count = 0;

	while (field->names[count] != NULL) {
		count++;
	}
	return json_string(field->names[blx__rng_below(&rng, count)]);
}

static json_t *any_list(const struct blx__field *field)
{
	uint64_t count = blx__rng_below(&rng, 4);
	json_t *list = json_array();

	while (count-- > 0) {
		(void)json_array_append_new(list, field->of == NULL
							  ? json_string(PICK(names))
							  : any_record(field->of, json_object()));
	}
	return list;
}

static json_t *any_value(const struct blx__field *field)
{
	switch (field->type) {
	case BLX__FIELD_TEXT:
		return json_string(PICK(names));
	case BLX__FIELD_ENUM:
		return any_enum(field);
	case BLX__FIELD_BOOL:
		return json_boolean(blx__rng_below(&rng, 2) == 0);
	case BLX__FIELD_INTEGER:
		return any_integer(field);
	case BLX__FIELD_TIME:
		return any_time();
	case BLX__FIELD_MAP:
	case BLX__FIELD_DICT:
		return json_pack("{s:s}", "zone", PICK(names));
	case BLX__FIELD_TEXTS:
	case BLX__FIELD_WORDS:
	case BLX__FIELD_OBJECTS:
		return any_list(field);
	case BLX__FIELD_OBJECT:
		return any_record(field->of, json_object());
	case BLX__FIELD_PORTS:
		return json_pack("{s:i}", PICK(names), 80);
	}
	abort();
}

/* Changes a few fields. Of many, the store would refuse some, and with them the others. */
static json_t *any_record(const struct blx__record *record, json_t *before)
{
	uint64_t count = 1 + blx__rng_below(&rng, 4);

	while (count-- > 0) {
		const struct blx__field *field =
			&record->fields[blx__rng_below(&rng, record->count)];

		(void)json_object_set_new(before, field->name, any_value(field));
	}
	return before;
}

/* ---- the operator --------------------------------------------------------------- */

static void write_any(void)
{
	static const char *const between[] = {"/", "/", "/", "/", "/", "/", "/", "-", "/a/"};
	static const int kinds[] = {BLX_RECORD_SERVICE, BLX_RECORD_SERVICE, BLX_RECORD_SERVICE,
		BLX_RECORD_HOST, BLX_RECORD_HOST, BLX_RECORD_MIGRATION, BLX_RECORD_PLACEMENT,
		BLX_RECORD_RESERVATION, BLX_RECORD_VM};
	const struct blx__record *record = blx__record_of(PICK(kinds));
	json_t *value;
	char path[256];
	char *text;

	(void)snprintf(path, sizeof path, "/%s%s%s", record->dir, PICK(between),
		names[1 + blx__rng_below(&rng, sizeof names / sizeof names[0] - 1)]);
	if (blx__rng_below(&rng, 10) == 0) {
		(void)cluster_write(path, NULL);
		return;
	}
	value = cluster_get(path);
	value = any_record(record, value != NULL ? value : json_object());
	text = json_dumps(value, JSON_COMPACT);
	(void)cluster_write(path, text);
	free(text);
	json_decref(value);
}

static void happen(void)
{
	switch (blx__rng_below(&rng, 30)) {
	case 0:
		cluster_cut(PICK(hosts), true);
		break;
	case 1:
	case 2:
		cluster_cut(PICK(hosts), false);
		break;
	case 3:
		cluster_elect();
		break;
	case 4:
		cluster_crash("web");
		break;
	default:
		break;
	}
}

static int run(uint64_t seed)
{
	json_t *none = json_object();
	const char *twice;
	unsigned i;
	uint64_t steps;

	blx__rng_init(&rng, seed);
	cluster_init();
	for (i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
		(void)cluster_add_host(hosts[i], none);
	}
	json_decref(none);
	(void)cluster_write("/:config/health.failed_after", "6s");
	(void)cluster_write("/:services/web", "{\"wanted\":\"Running\"}");
	(void)cluster_write("/:services/db", "{\"wanted\":\"Running\"}");
	for (i = 0; i < WRITES && cluster_ran_twice() == NULL; i++) {
		write_any();
		happen();
		for (steps = blx__rng_below(&rng, 20); steps > 0; steps--) {
			cluster_step();
		}
	}
	twice = cluster_ran_twice();
	if (twice != NULL) {
		fprintf(stderr, "%s runs in two places\n", twice);
	}
	cluster_finish();
	return twice != NULL;
}

/* Takes a seed, to repeat one run. */
int main(int argc, char **argv)
{
	uint64_t seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
	uint64_t last = argc > 1 ? seed : RUNS;
	int failed = 0;

	for (; seed <= last && failed == 0; seed++) {
		fprintf(stderr, "seed %llu\n", (unsigned long long)seed);
		failed = run(seed);
	}
	return failed;
}
