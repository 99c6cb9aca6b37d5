/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/definition.h"

#include "core/base/spelling/near.h"
#include "ops/apply/copies.h"
#include "ops/apply/file_entry.h"
#include "ops/apply/shape.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <blixard/blixard.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/* Some generators write each number with a decimal point, and so turn 500 into 500 CPUs. */
#define MANY_MILLICPUS 100000

#define BLANKS         " \t\n"

struct reading {
	struct syntax *syntax;
	const struct section *section;
	const char *name;
	const json_t *row; /* of the field of the entry that is being read */
	const char *list;  /* that field, while an item of it is being read; NULL: none */
	/* The second reading of a definition that is no valid record. It has the library check
	 * each field alone, to find the line. */
	bool is_searching;
	int code;             /* of the first error */
	json_t *file_options; /* owned; of the mappings in "secrets" and "files"; NULL: none */
};

/* ---- messages --------------------------------------------------------------------- */

/* code 0: a warning. field may be NULL. Returns NULL. */
__attribute__((format(printf, 5, 6))) static json_t *reading_say(struct reading *reading, int code,
	const struct node *node, const char *field, const char *format, ...)
{
	struct place at = {reading->syntax->file, node->line};
	char message[PROBLEM_MESSAGE_SIZE];
	va_list args;
	int len = snprintf(message, sizeof message, "%s %.64s: %.32s%s%.32s%s",
		reading->section->kind, reading->name, reading->list != NULL ? reading->list : "",
		reading->list != NULL ? ": " : "", field != NULL ? field : "",
		field != NULL ? ": " : "");

	va_start(args, format);
	(void)vsnprintf(message + len, sizeof message - (size_t)len, format, args);
	va_end(args);
	if (code != 0) {
		(void)blx__problems_add(reading->syntax->problems, at, code, "%s", message);
		reading->code = reading->code != 0 ? reading->code : code;
	} else if (!reading->is_searching) {
		blx__problems_warn(reading->syntax->problems, at, "%s", message);
	}
	return NULL;
}

/* Returns the value. */
static json_t *reading_made(struct reading *reading, json_t *value)
{
	if (value == NULL && reading->code == 0) {
		reading->code = blx__problems_no_memory(reading->syntax->problems);
	}
	return value;
}

const char *blx__name_meant(const char *word, const char *const *names)
{
	/* The words of Compose, Kubernetes and Nomad, and of the command's options. */
	static const char *const synonyms[][2] = {{"args", "command"}, {"cmd", "command"},
		{"entrypoint", "command"}, {"exec", "command"}, {"cores", "cpu"}, {"vcpus", "cpu"},
		{"mem", "memory"}, {"mem_limit", "memory"}, {"ram", "memory"},
		{"stop_grace_period", "stop_timeout"}, {"kill_timeout", "stop_timeout"},
		{"interfaces", "networks"}, {"ip", "address"}, {"type", "kind"}, {"node", "on"},
		{"nodes", "on"}, {"replicas", "copies"}, {"count", "copies"},
		{"config", "settings"}, {"healthcheck", "check"}, {"interval", "every"},
		{"retries", "fall"}, {"start_period", "grace"}, {"environment", "env"},
		{"depends_on", "after"}, {"schedule", "calendar"}, {"cron", "calendar"},
		{"max_parallel", "parallel"}, {"artifact", "program"}, {"checksum", "sha256"},
		{"deployments", "services"}};
	struct near near;
	size_t index;

	for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
		word = strcmp(word, synonyms[i][0]) == 0 ? synonyms[i][1] : word;
	}
	if (blx_parse_name(word, names, &index, NULL) == 0) {
		return names[index];
	}
	near_begin(&near, word, strlen(word));
	for (; *names != NULL; names++) {
		near_try(&near, *names);
	}
	return near_best(&near);
}

static bool is_field_of_record(int kind, const char *name)
{
	blx_record *record = NULL;
	char *text = NULL;
	bool is = blx_record_create(kind, NULL, 0, &record, NULL) == 0 &&
		  blx_record_json(record, name, &text, NULL) == 0;

	blx_free(text);
	blx_record_free(record);
	return is;
}

/* A section of services that lacks such a field is that of the jobs. */
static bool is_field_of_service(const char *name)
{
	json_t *shape = blx__shape_create(BLX_RECORD_SERVICE, false);
	bool is = json_object_get(shape, name) != NULL;

	json_decref(shape);
	return is;
}

static void refuse_field(struct reading *reading, json_t *shape, const struct node *key)
{
	bool is_own = reading->list == NULL;
	json_t *keys = is_own ? json_pack("{s:n}", "on") : json_object(); /* see apply/on.h */
	const char **names = json_object_update(keys, shape) == 0 ? blx__names_sorted(keys) : NULL;
	const char *meant = names != NULL ? blx__name_meant(key->text, names) : NULL;
	char advice[PROBLEM_MESSAGE_SIZE / 2] = "the fields are";

	for (size_t i = 0; names != NULL && names[i] != NULL; i++) {
		size_t len = strlen(advice);

		(void)snprintf(
			advice + len, sizeof advice - len, "%s %s", i > 0 ? "," : "", names[i]);
	}
	if (is_own && reading->section->record == BLX_RECORD_SERVICE &&
		is_field_of_service(key->text)) {
		(void)snprintf(advice, sizeof advice, "a service has it, but a job does not%s",
			strcmp(key->text, "data") == 0
				? "; to keep the job on the host of its files, give it \"on: NODE\""
				: "");
	} else if (meant != NULL) {
		(void)snprintf(advice, sizeof advice, "did you mean \"%s\"?", meant);
	} else if (is_own && is_field_of_record(reading->section->record, key->text)) {
		(void)snprintf(advice, sizeof advice, "it is no part of a definition%s",
			strcmp(key->text, "state") == 0 ? "; did you mean \"wanted\"?"
							: "; \"blixard dump\" prints definitions");
	}
	(void)reading_say(
		reading, BLX_EINVAL, key, NULL, "unknown field \"%.40s\"; %s", key->text, advice);
	free(names);
	json_decref(keys);
}

/* ---- values: each function returns NULL after an error ---------------------------- */

static bool is_type(const json_t *row, const char *type)
{
	return blx__field_is(row, "type", type);
}

/* A number such as 500.0 or 5e2. */
static bool is_real(const struct node *node)
{
	return node->kind == NODE_PLAIN && strpbrk(node->text, ".eE") != NULL &&
	       node->text[strspn(node->text, "0123456789.eE+-")] == '\0';
}

static json_t *typed_read(
	struct reading *reading, const char *field, const json_t *row, const struct node *node)
{
	char warning[BLX_ERROR_MESSAGE_SIZE] = "";
	blx_error why = BLX_ERROR_INIT;
	char *text = NULL;
	char name[80];
	json_t *value;

	(void)snprintf(name, sizeof name, "%.32s%s%.32s",
		reading->list != NULL ? reading->list : "", reading->list != NULL ? "." : "",
		field);
	if (blx_parse_field((int)blx__row_integer(reading->row, "kind"), name, node->text, &text,
		    warning, &why) != 0) {
		return reading_say(reading, why.code, node, field, "%s", why.message);
	}
	value = json_loads(text, JSON_DECODE_ANY, NULL);
	if (node->kind == NODE_PLAIN && node->text[0] == '0' && json_integer_value(value) > 7 &&
		node->text[strspn(node->text, "01234567")] == '\0') {
		(void)reading_say(reading, 0, node, field,
			"%.40s is read as decimal %s, but as octal by YAML 1.1; drop the leading "
			"zero",
			node->text, text);
	} else if (blx__row_integer(row, "quantity") == BLX_QUANTITY_MILLICPUS &&
		   json_integer_value(value) >= MANY_MILLICPUS && is_real(node)) {
		(void)reading_say(reading, 0, node, field,
			"%.40s counts whole CPUs; for thousandths of a CPU, write %lldm",
			node->text, (long long)json_integer_value(value) / 1000);
	} else if (warning[0] != '\0') {
		(void)reading_say(reading, 0, node, field, "%s", warning);
	}
	blx_free(text);
	return reading_made(reading, value);
}

static json_t *wanted_read(struct reading *reading, const struct node *node)
{
	static const char *const states[] = {"Running", "Stopped", NULL};
	size_t index;

	return blx_parse_name(node->text, states, &index, NULL) == 0
		       ? reading_made(reading, json_string(states[index]))
		       : reading_say(reading, BLX_EINVAL, node, "wanted",
				 "\"%.40s\": must be Running or Stopped", node->text);
}

/* Only the words of a command may span lines. */
static json_t *string_read(
	struct reading *reading, const char *field, const json_t *row, const struct node *node)
{
	if (node->kind == NODE_BLOCK && strchr(node->text, '\n') != NULL &&
		!is_type(row, "command")) {
		return reading_say(reading, BLX_EINVAL, node, field,
			"the block scalar keeps its line ends; write the value on the line of its "
			"key");
	}
	return reading_made(reading, json_string(node->text));
}

static json_t *word_read(struct reading *reading, const char *field, const json_t *row,
	const struct node *list, size_t i)
{
	const struct node *node = list->items[i];
	bool is_command = is_type(row, "command");

	if (blx__node_text(node) == NULL) {
		return reading_say(reading, BLX_EINVAL, node, field,
			"item %zu must be a string, but is %s%s", i + 1, blx__node_what(node),
			node->kind == NODE_MAP ? "; quote an item that contains \": \"" : "");
	}
	if (is_command && i == 0 && strpbrk(node->text, BLANKS) != NULL) {
		(void)reading_say(reading, 0, node, field,
			"\"%.80s\" is taken as the name of one program; give each argument as an "
			"item of its own",
			node->text);
	} else if (!is_command && strpbrk(node->text, BLANKS ",") != NULL) {
		(void)reading_say(reading, 0, node, field,
			"\"%.80s\" is taken as one name; give each name as an item of its own",
			node->text);
	}
	return string_read(reading, field, row, node);
}

/* No shell runs the command, so splitting it would only look like one. */
static json_t *program_read(struct reading *reading, const char *field, const struct node *node)
{
	if (strpbrk(node->text, BLANKS) != NULL) {
		return reading_say(reading, BLX_EINVAL, node, field,
			"must be a list with an item for each argument, such as [/usr/bin/web, "
			"--port, 80]; for a shell, write [/bin/sh, -c, \"...\"]");
	}
	return reading_made(reading, json_pack("[s]", node->text));
}

static json_t *map_read(struct reading *reading, json_t *shape, const struct node *map);

static json_t *item_read(
	struct reading *reading, const char *field, json_t *shape, const struct node *node)
{
	json_t *item;

	if (node->kind != NODE_MAP) {
		return reading_say(reading, BLX_EINVAL, node, field,
			"an item must be a mapping such as {%s: ...}, but is %s",
			json_object_iter_key(json_object_iter(shape)), blx__node_what(node));
	}
	reading->list = field;
	item = map_read(reading, shape, node);
	reading->list = NULL;
	return item;
}

static json_t *list_read(
	struct reading *reading, const char *field, const json_t *row, const struct node *node)
{
	json_t *item_shape = json_object_get(row, "fields");
	size_t max = (size_t)blx__row_integer(row, "max");
	json_t *list;

	if (is_type(row, "command") && blx__node_text(node) != NULL) {
		return program_read(reading, field, node);
	}
	if (node->kind != NODE_LIST) {
		return reading_say(reading, BLX_EINVAL, node, field,
			"must be a list, but is %s; put it in [ ], or begin each item with \"- \"",
			blx__node_what(node));
	}
	if (node->count > max) { /* before aliases can make a huge definition of it */
		return reading_say(reading, BLX_EINVAL, node, field,
			"has %zu items, and may have at most %zu", node->count, max);
	}
	list = reading_made(reading, json_array());
	for (size_t i = 0; i < node->count; i++) {
		json_t *item = item_shape != NULL
				       ? item_read(reading, field, item_shape, node->items[i])
				       : word_read(reading, field, row, node, i);

		if (item != NULL && json_array_append_new(list, item) != 0) {
			(void)reading_made(reading, NULL);
		}
	}
	return list;
}

/* A record has 0 for "auto", and so has a dump in JSON. In YAML a 0 is a mistake. */
static json_t *ports_read(struct reading *reading, const struct node *map)
{
	uint64_t min = reading->syntax->is_json ? 0 : 1;
	json_t *ports = reading_made(reading, json_object());

	for (size_t i = 0; i < map->count; i += 2) {
		const char *text = blx__node_text(map->items[i + 1]);
		bool is_auto = text != NULL && strcmp(text, "auto") == 0;
		uint64_t number = 0;

		if (!is_auto && (text == NULL || blx_parse_quantity(text, BLX_QUANTITY_COUNT, min,
							 UINT16_MAX, &number, NULL, NULL) != 0)) {
			(void)reading_say(reading, BLX_EINVAL, map->items[i], "ports",
				"%.40s: must be a number from 1 to 65535, or auto",
				map->items[i]->text);
		} else if (json_object_set_new(ports, map->items[i]->text,
				   json_integer((json_int_t)number)) != 0) {
			(void)reading_made(reading, NULL);
		}
	}
	return ports;
}

static void file_entry_read(
	struct reading *reading, const char *field, struct node *const pair[2], json_t *strings)
{
	struct file_entry entry;
	const char *fault = blx__file_entry_read(field, pair[1], &entry);
	const char *name = pair[0]->text;

	if (fault != NULL) {
		(void)reading_say(reading, BLX_EINVAL, entry.at, field, "%.64s: %s", name, fault);
		return;
	}
	if (reading->file_options == NULL) {
		reading->file_options = json_object();
	}
	if (json_object_set_new(strings, name, json_string(entry.source)) != 0 ||
		(entry.options[0] != '\0' && json_object_set_new(reading->file_options, name,
						     json_string(entry.options)) != 0)) {
		(void)reading_made(reading, NULL);
	}
}

/* Values stay as they are written, so that 080 and "no" are strings. */
static json_t *strings_read(struct reading *reading, const char *field, const struct node *map)
{
	json_t *strings = reading_made(reading, json_object());

	for (size_t i = 0; i < map->count; i += 2) {
		const char *text = blx__node_text(map->items[i + 1]);

		if (map->items[i + 1]->kind == NODE_MAP && blx__field_has_file_entries(field)) {
			file_entry_read(reading, field, &map->items[i], strings);
		} else if (text == NULL) {
			(void)reading_say(reading, BLX_EINVAL, map->items[i], field,
				"%.64s: must be a string, but is %s%s", map->items[i]->text,
				blx__node_what(map->items[i + 1]),
				blx__node_is_null(map->items[i + 1])
					? "; write \"\" for an empty one"
					: "");
		} else if (json_object_set_new(strings, map->items[i]->text, json_string(text)) !=
			   0) {
			(void)reading_made(reading, NULL);
		}
	}
	return strings;
}

/* A whole record would keep an invalid value of these fields as an unknown field. */
static void object_check(
	struct reading *reading, const char *field, const json_t *object, const struct node *node)
{
	char *text = blx__json_text_dump(object, JSON_COMPACT);
	blx_error why = BLX_ERROR_INIT;
	blx_record *record = NULL;

	if (text == NULL ||
		blx_record_create(reading->section->record, NULL, 0, &record, NULL) != 0) {
		(void)reading_made(reading, NULL);
	} else if (blx_record_set_json(record, field, text, &why) != 0) {
		const char *cause = strchr(why.message, '"'); /* behind "a check: " */

		(void)reading_say(
			reading, why.code, node, field, "%s", cause != NULL ? cause : why.message);
	}
	blx_record_free(record);
	free(text);
}

static json_t *object_read(
	struct reading *reading, const char *field, const json_t *row, const struct node *node)
{
	size_t errors = reading->syntax->problems->errors;
	json_t *object;

	if (node->kind != NODE_MAP) {
		return reading_say(reading, BLX_EINVAL, node, field,
			"must be a mapping such as %s, but is %s",
			blx__field_string(row, "example"), blx__node_what(node));
	}
	if (is_type(row, "object")) {
		object = item_read(reading, field, json_object_get(row, "fields"), node);
	} else if (is_type(row, "ports")) {
		object = ports_read(reading, node);
	} else {
		object = strings_read(reading, field, node);
	}
	if (object != NULL && reading->syntax->problems->errors == errors &&
		reading->list == NULL && blx__row_is_of_record(row)) {
		object_check(reading, field, object, node);
	}
	return object;
}

static json_t *value_read(
	struct reading *reading, const char *field, const json_t *row, const struct node *node)
{
	bool is_scalar = blx__node_text(node) != NULL || node->kind == NODE_EMPTY;

	if (is_scalar && json_is_true(json_object_get(row, "parsed"))) {
		return typed_read(reading, field, row, node);
	}
	if (is_type(row, "object") || is_type(row, "map") || is_type(row, "ports")) {
		return object_read(reading, field, row, node);
	}
	if (is_type(row, "objects") || is_type(row, "list") || is_type(row, "command")) {
		return list_read(reading, field, row, node);
	}
	if (!is_scalar) {
		return reading_say(reading, BLX_EINVAL, node, field,
			"must be a single value, but is %s", blx__node_what(node));
	}
	/* Free strings stay as they are, with their blanks and quotes. */
	return is_type(row, "wanted") ? wanted_read(reading, node)
				      : string_read(reading, field, row, node);
}

/* An unset variable of a template leaves nothing behind the colon. That is the default, unless the
 * field is a string that must not be empty. */
static bool has_value(const json_t *row, const struct node *node)
{
	return !blx__node_is_null(node) || (node->kind == NODE_EMPTY && is_type(row, "string") &&
						   blx__row_integer(row, "min") > 0);
}

/* ---- definitions ------------------------------------------------------------------ */

/* Takes the fields. *ret_text is for free(), and may be set after an error too. */
static int record_check(int kind, json_t *fields, char **ret_text, blx_error *error)
{
	blx_record *record = NULL;
	int rv = BLX_ENOMEM;

	*ret_text = blx__json_text_dump(fields, JSON_COMPACT);
	json_decref(fields);
	if (*ret_text != NULL) {
		rv = blx_record_create(kind, *ret_text, strlen(*ret_text), &record, error);
	}
	blx_record_free(record);
	return rv;
}

static void field_check(struct reading *reading, const struct node *key, json_t *value)
{
	json_t *fields = reading->list != NULL
				 ? json_pack("{s:[{s:O}]}", reading->list, key->text, value)
				 : json_pack("{s:O}", key->text, value);
	blx_error why = BLX_ERROR_INIT;
	char *text = NULL;

	if (record_check(reading->section->record, fields, &text, &why) == BLX_EINVAL) {
		const char *cause = strchr(why.message, '"'); /* behind "a service: " */

		(void)reading_say(
			reading, BLX_EINVAL, key, NULL, "%s", cause != NULL ? cause : why.message);
	}
	free(text);
}

static json_t *map_read(struct reading *reading, json_t *shape, const struct node *map)
{
	json_t *fields = reading_made(reading, json_object());

	for (size_t i = 0; i < map->count; i += 2) {
		const struct node *key = map->items[i];
		const json_t *row = json_object_get(shape, key->text);
		size_t errors = reading->syntax->problems->errors;
		json_t *value = NULL;

		if (reading->list == NULL) {
			reading->row = row;
		}
		if (row == NULL) {
			refuse_field(reading, shape, key);
		} else if (has_value(row, map->items[i + 1])) {
			value = value_read(reading, key->text, row, map->items[i + 1]);
		}
		if (value != NULL && reading->is_searching &&
			reading->syntax->problems->errors == errors) {
			field_check(reading, key, value);
		}
		if (value != NULL && json_object_set_new(fields, key->text, value) != 0) {
			(void)reading_made(reading, NULL);
		}
	}
	return fields;
}

static void file_options_add(struct reading *reading, json_t *fields, const struct node *map)
{
	json_t *options = reading->file_options;
	size_t errors = reading->syntax->problems->errors;
	const char *name;
	json_t *given;

	json_object_foreach(json_object_get(fields, "file_options"), name, given)
	{
		if (json_object_get(options, name) != NULL) {
			(void)reading_say(reading, BLX_EINVAL, map, "file_options",
				"%.64s: its mapping has options too; keep one of the two", name);
		} else if (json_object_set(options, name, given) != 0) {
			(void)reading_made(reading, NULL);
		}
	}
	if (reading->syntax->problems->errors == errors) {
		object_check(reading, "file_options", options, map);
	}
	if (json_object_set(fields, "file_options", options) != 0) {
		(void)reading_made(reading, NULL);
	}
}

/* The definition of a deployment says whether its copies are VMs. */
static json_t *entry_read(struct reading *reading, json_t *shape, const struct node *map)
{
	json_t *fields = map_read(reading, shape, map);

	if (fields != NULL && json_object_size(reading->file_options) > 0) {
		file_options_add(reading, fields, map);
	}
	if (reading->section->record == BLX_RECORD_VM && blx__copies_are_in(map) &&
		json_object_set_new(fields, "vm", json_true()) != 0) {
		(void)reading_made(reading, NULL);
	}
	return fields;
}

int blx__definition_read(struct syntax *syntax, const struct section *section, json_t *shape,
	const struct node *const pair[2], char **ret_text)
{
	struct reading reading = {.syntax = syntax, .section = section, .name = pair[0]->text};
	blx_error why = BLX_ERROR_INIT;
	char *text = NULL;
	int rv;

	if (pair[1]->kind != NODE_MAP && pair[1]->kind != NODE_EMPTY) {
		(void)reading_say(&reading, BLX_EINVAL, pair[0], NULL,
			"must be a mapping of fields, but is %s; %s", blx__node_what(pair[1]),
			blx__node_is_null(pair[1])
				? "write {} for the defaults; only --prune removes"
				: "check the indentation, and the blank after each colon");
		return BLX_EINVAL;
	}
	rv = record_check(section->record, entry_read(&reading, shape, pair[1]), &text, &why);
	if (rv == BLX_EINVAL && reading.code == 0) {
		reading.is_searching = true;
		json_decref(map_read(&reading, shape, pair[1]));
	}
	json_decref(reading.file_options);
	if (rv != 0 && reading.code == 0) {
		(void)reading_say(&reading, rv, pair[0], NULL, "%s",
			rv == BLX_ENOMEM ? "out of memory" : why.message);
	}
	if (reading.code != 0) {
		free(text);
		return reading.code;
	}
	*ret_text = text;
	return 0;
}
