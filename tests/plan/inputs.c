/* SPDX-License-Identifier: Apache-2.0 */
/* The phrases of stories about secrets, files, and what deployments keep of them. */
#include "inputs.h"

#include "cluster_impl.h"
#include "core/base/mem.h"
#include "store/record/deployment/deployment.h"
#include "story.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEPT_MAX  32
#define WORD_SIZE 9

static void put(const char *path, const char *text)
{
	if (cluster_write(path, text) != 0) {
		script_fail("the store refuses %s", path);
	}
}

void inputs_put_secret(char **args)
{
	char path[TEXT_SIZE];
	char text[TEXT_SIZE];

	(void)snprintf(path, sizeof path, "/:secrets/%s", args[1]);
	(void)snprintf(text, sizeof text, "{\"version\":%s,\"key\":\"%.43s\",\"sealed\":\"%s\"}",
		args[0], "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA", args[2]);
	put(path, text);
}

void inputs_put_bytes(char **args)
{
	static char text[BLX_TXN_RECORDS_MAX + 1];
	size_t len = strtoul(args[0], NULL, 10) % sizeof text;

	memset(text, 'x', len);
	text[len] = '\0';
	put(args[1], text);
}

void inputs_set_cluster_version(char **args)
{
	if (!cluster_put("/:config/version", args[0])) {
		script_fail("the store refuses the version");
	}
}

void inputs_roll_back(char **args)
{
	struct blx__version next = {
		.cause = BLX__CAUSE_ROLLBACK, .from = strtol(args[1], NULL, 10)};
	char path[TEXT_SIZE];
	json_t *record;
	json_t *version;
	char *text;
	size_t i;

	(void)snprintf(path, sizeof path, "/:deployments/%s", args[0]);
	record = cluster_get(path);
	json_array_foreach(json_object_get(record, "versions"), i, version)
	{
		if (json_integer_value(json_object_get(version, "version")) == next.from) {
			next.template = json_object_get(version, "template");
		}
	}
	if (blx__deployment_add_version(record, &next) != 0) {
		script_fail("there is no such version");
	}
	text = blx__deployment_encode(record);
	put(path, text);
	blx__free(text);
	json_decref(record);
}

void inputs_fill_template(char **args)
{
	static char filler[BLX_TXN_RECORDS_MAX];
	size_t len = strtoul(args[1], NULL, 10) % sizeof filler;
	char path[TEXT_SIZE];
	json_t *record;
	json_t *versions;
	json_t *template;
	char *text;

	(void)snprintf(path, sizeof path, "/:deployments/%s", args[0]);
	record = cluster_get(path);
	versions = json_object_get(record, "versions");
	template = json_object_get(
		json_array_get(versions, json_array_size(versions) - 1), "template");
	(void)json_object_set_new(template, "filler", json_string(""));
	if (json_dumpb(template, NULL, 0, JSON_COMPACT) > len) {
		script_fail("the template is longer");
	}
	memset(filler, 'x', sizeof filler);
	(void)json_object_set_new(template, "filler",
		json_stringn(filler, len - json_dumpb(template, NULL, 0, JSON_COMPACT)));
	text = blx__deployment_encode(record);
	put(path, text);
	blx__free(text);
	json_decref(record);
}

void inputs_lag(char **args)
{
	cluster_lag(args[0], true);
	known_host(args[0])->is_system_old = true;
}

void inputs_catch_up(char **args)
{
	cluster_lag(args[0], false);
}

/* Writes the beginning of a file, or of the sealed text of a secret. */
static void word_of(const struct blx__item *item, char ret_word[WORD_SIZE])
{
	const char *value = (const char *)blx__item_value(item);
	json_t *secret = json_loadb(value, item->value_len, 0, NULL);
	const char *sealed = json_string_value(json_object_get(secret, "sealed"));
	size_t len = sealed != NULL ? strlen(sealed) : item->value_len;

	(void)snprintf(ret_word, WORD_SIZE, "%.*s", (int)(len < WORD_SIZE ? len : WORD_SIZE - 1),
		sealed != NULL ? sealed : value);
	json_decref(secret);
}

static int compare_words(const void *a, const void *b)
{
	return strcmp(a, b);
}

bool inputs_are_kept(char **args)
{
	struct blx__image *image = blx__machine_pin(fleet.feed.machine);
	char words[KEPT_MAX][WORD_SIZE] = {"nothing"};
	char dir[TEXT_SIZE];
	size_t len = (size_t)snprintf(dir, sizeof dir, ":inputs%c%s", 0, args[0]) + 1;
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, blx__image_tree(image), (const uint8_t *)dir, len);
	size_t count = 0;

	while (blx__item_begins(item, dir, len) && count < KEPT_MAX) {
		word_of(item, words[count++]);
		item = blx__cursor_next(&cursor);
	}
	blx__image_unref(image);
	count += count == 0;
	qsort(words, count, WORD_SIZE, compare_words);
	for (size_t i = 0; i < count; i++) {
		if (args[i + 1] == NULL || strcmp(args[i + 1], words[i]) != 0) {
			return false;
		}
	}
	return args[count + 1] == NULL;
}

/* ---- templates and reloads ------------------------------------------------------ */

static const char *join(char **words, char ret_text[FILES_SIZE])
{
	size_t len = 0;

	ret_text[0] = '\0';
	for (size_t i = 0; words[i] != NULL && len < FILES_SIZE; i++) {
		len += (size_t)snprintf(
			ret_text + len, FILES_SIZE - len, "%s%s", i > 0 ? " " : "", words[i]);
	}
	return ret_text;
}

void inputs_put_template(char **args)
{
	char text[FILES_SIZE];

	put(args[0], join(args + 1, text));
}

void inputs_outdate(char **args)
{
	known_host(args[0])->is_outdated = true;
}

void inputs_confirm(char **args)
{
	known_host(args[0])->is_outdated = false;
}

/* NULL: none runs there. */
static const struct unit *running_unit(const struct host *host, const char *name)
{
	for (unsigned i = 0; i < host->count; i++) {
		const struct unit *unit = &host->list[i];

		if (strncmp(unit->name, name, strlen(name)) == 0 &&
			unit->name[strlen(name)] == '.' && unit->status.active == BLX_UNIT_ACTIVE) {
			return unit;
		}
	}
	return NULL;
}

bool inputs_files_are(char **args)
{
	const struct unit *unit = running_unit(known_host(args[1]), args[0]);
	char text[FILES_SIZE];
	size_t len = strlen(join(args + 2, text));

	return unit != NULL && strncmp(unit->files, text, len) == 0 &&
	       unit->files[len + strspn(unit->files + len, " \n")] == '\0';
}

bool inputs_counts_are(char **args)
{
	const struct unit *unit = running_unit(known_host(args[1]), args[0]);

	return unit != NULL && unit->boots == strtoul(args[2], NULL, 10) &&
	       unit->updates == strtoul(args[3], NULL, 10) &&
	       unit->refusals == strtoul(args[4], NULL, 10);
}

bool inputs_endpoints_run(char **args)
{
	bool do_run = true;

	for (unsigned i = 0; i < world.count; i++) {
		const struct unit *balancer = running_unit(&world.hosts[i], args[0]);

		do_run = do_run && balancer != NULL && strstr(balancer->files, ":80") != NULL;
		for (unsigned k = 0; do_run && k < world.count; k++) {
			char endpoint[BLX_NAME_SIZE + sizeof " :80"];

			(void)snprintf(
				endpoint, sizeof endpoint, " %s:80", world.hosts[k].base.name);
			do_run = strstr(balancer->files, endpoint) == NULL ||
				 running_unit(&world.hosts[k], args[1]) != NULL;
		}
	}
	return do_run;
}

bool inputs_reload_says(char **args)
{
	char path[TEXT_SIZE];
	char text[FILES_SIZE];
	const char *error;
	json_t *record;
	bool says;

	(void)snprintf(path, sizeof path, "/:services/%s", args[0]);
	record = cluster_get(path);
	error = json_string_value(json_object_get(record, "reload_error"));
	says = error != NULL && strstr(error, join(args + 1, text)) != NULL;
	json_decref(record);
	return says;
}

bool inputs_reload_is_sound(char **args)
{
	return !inputs_reload_says((char *[]){args[0], NULL});
}
