/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/scrape.h"

#include "core/base/c_locale.h"

#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Reads labels from behind the "{". Returns what follows the "}"; NULL on failure. */
static char *parse_labels(char *at, json_t *labels)
{
	for (;;) {
		char *text = strstr(at, "=\"");
		char *end = text != NULL ? strchr(text + 2, '"') : NULL;

		if (end == NULL) {
			return NULL;
		}
		*text = '\0';
		*end = '\0';
		if (json_object_set_new(labels, at, json_string(text + 2)) != 0) {
			return NULL;
		}
		if (end[1] != ',') {
			return end[1] == '}' ? end + 2 : NULL;
		}
		at = end + 2;
	}
}

static bool parse_line(char *line, json_t *scrape)
{
	char *name_end = line + strcspn(line, "{ ");
	json_t *labels = json_object();
	char *at = *name_end == '{' ? parse_labels(name_end + 1, labels) : name_end;
	char *end = at;
	double value = at != NULL ? strtod(at, &end) : 0;

	if (end == at || *end != '\0' || !isfinite(value)) {
		json_decref(labels);
		return false;
	}
	*name_end = '\0';
	if (json_object_get(scrape, line) == NULL) {
		(void)json_object_set_new(scrape, line, json_array());
	}
	return json_array_append_new(json_object_get(scrape, line),
		       json_pack("{s:o, s:f}", "labels", labels, "value", value)) == 0;
}

json_t *blx__scrape_parse(const char *text)
{
	BLX__C_LOCALE;
	char *copy = strdup(text);
	json_t *scrape = copy != NULL ? json_object() : NULL;
	char *rest = copy;
	char *line;

	while (scrape != NULL && (line = strsep(&rest, "\n")) != NULL) {
		if (line[0] != '#' && line[0] != '\0' && !parse_line(line, scrape)) {
			json_decref(scrape);
			scrape = NULL;
		}
	}
	free(copy);
	return scrape;
}

const json_t *blx__scrape_samples(const json_t *scrape, const char *name)
{
	char full[96];

	(void)snprintf(full, sizeof full, "blixard_%s", name);
	return json_object_get(scrape, full);
}

const char *blx__scrape_label(const json_t *sample, const char *label)
{
	const char *text =
		json_string_value(json_object_get(json_object_get(sample, "labels"), label));

	return text != NULL ? text : "";
}

double blx__scrape_of_peer(const json_t *scrape, const char *name, const char *peer)
{
	const json_t *samples = blx__scrape_samples(scrape, name);
	size_t i;

	for (i = 0; i < json_array_size(samples); i++) {
		const json_t *sample = json_array_get(samples, i);

		if (peer == NULL || strcmp(blx__scrape_label(sample, "peer"), peer) == 0) {
			return json_number_value(json_object_get(sample, "value"));
		}
	}
	return NAN;
}

double blx__scrape_value(const json_t *scrape, const char *name)
{
	return blx__scrape_of_peer(scrape, name, NULL);
}
