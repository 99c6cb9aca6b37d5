/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/yaml_write.h"

#include "core/base/error.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <yaml.h>

#define DIGITS  "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* Returns whether every YAML reader takes the text as this string. libyaml would write "no", "1.10"
 * and "12:30" without quotes. */
static bool is_plain_string(const char *text)
{
	static const char *const words[] = {
		"y", "n", "yes", "no", "on", "off", "true", "false", "null"};
	const char *unit = text + strspn(text, DIGITS);
	size_t dashes = strspn(text, "-");

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (strcasecmp(text, words[i]) == 0) {
			return false;
		}
	}
	if (unit > text) { /* 30s, 512MiB and 1h30m, but not 0x1f or 1e3 */
		return *unit != '\0' && strchr("dhmsKMGTP", *unit) != NULL &&
		       unit[strspn(unit, DIGITS LETTERS)] == '\0';
	}
	return strspn(text + dashes, LETTERS "/") > 0 && dashes < 3 &&
	       text[strspn(text, DIGITS LETTERS "/_.-@=")] == '\0';
}

/* In a block, a reader would take these for line ends. libyaml quotes what else a block cannot
 * hold. */
static bool fits_block(const char *text)
{
	return strchr(text, '\n') != NULL && strchr(text, '\r') == NULL &&
	       strstr(text, "\xc2\x85") == NULL && strstr(text, "\xe2\x80\xa8") == NULL &&
	       strstr(text, "\xe2\x80\xa9") == NULL;
}

static bool write_styled(yaml_emitter_t *emitter, const char *text, yaml_scalar_style_t style)
{
	yaml_event_t event;

	return yaml_scalar_event_initialize(&event, NULL, NULL, (yaml_char_t *)(uintptr_t)text,
		       (int)strlen(text), 1, 1, style) &&
	       yaml_emitter_emit(emitter, &event);
}

/* Single quotes tell "apply" that the syntax of a shell is meant literally. They have no escapes.
 */
static bool is_for_single_quotes(const char *text)
{
	for (const char *at = text; *at != '\0'; at++) {
		if (*at < ' ' || *at > '~') {
			return false;
		}
	}
	return strpbrk(text, "$&|<>{") != NULL;
}

static bool write_scalar(yaml_emitter_t *emitter, const char *text, bool is_plain)
{
	if (is_plain) {
		return write_styled(emitter, text, YAML_PLAIN_SCALAR_STYLE);
	}
	return write_styled(emitter, text,
		is_for_single_quotes(text) ? YAML_SINGLE_QUOTED_SCALAR_STYLE
					   : YAML_DOUBLE_QUOTED_SCALAR_STYLE);
}

static bool write_value(yaml_emitter_t *emitter, json_t *value);

static bool write_object(yaml_emitter_t *emitter, json_t *object)
{
	yaml_event_t event;
	const char *key;
	json_t *value;
	bool ok = yaml_mapping_start_event_initialize(
			  &event, NULL, NULL, 1, YAML_BLOCK_MAPPING_STYLE) &&
		  yaml_emitter_emit(emitter, &event);

	json_object_foreach(object, key, value)
	{
		/* The content of a file is the only string that people read by lines. */
		bool is_block = strcmp(key, "content") == 0 && json_is_string(value) &&
				fits_block(json_string_value(value));

		ok = ok && write_scalar(emitter, key, is_plain_string(key)) &&
		     (is_block ? write_styled(emitter, json_string_value(value),
					 YAML_LITERAL_SCALAR_STYLE)
			       : write_value(emitter, value));
	}
	return ok && yaml_mapping_end_event_initialize(&event) &&
	       yaml_emitter_emit(emitter, &event);
}

static bool write_array(yaml_emitter_t *emitter, const json_t *array)
{
	yaml_event_t event;
	bool ok = yaml_sequence_start_event_initialize(&event, NULL, NULL, 1,
			  json_is_object(json_array_get(array, 0)) ? YAML_BLOCK_SEQUENCE_STYLE
								   : YAML_FLOW_SEQUENCE_STYLE) &&
		  yaml_emitter_emit(emitter, &event);

	for (size_t i = 0; ok && i < json_array_size(array); i++) {
		ok = write_value(emitter, json_array_get(array, i));
	}
	return ok && yaml_sequence_end_event_initialize(&event) &&
	       yaml_emitter_emit(emitter, &event);
}

static bool write_value(yaml_emitter_t *emitter, json_t *value)
{
	char digits[24];

	switch (json_typeof(value)) {
	case JSON_OBJECT:
		return write_object(emitter, value);
	case JSON_ARRAY:
		return write_array(emitter, value);
	case JSON_STRING:
		return write_scalar(emitter, json_string_value(value),
			is_plain_string(json_string_value(value)));
	case JSON_INTEGER:
		(void)snprintf(digits, sizeof digits, "%lld", (long long)json_integer_value(value));
		return write_scalar(emitter, digits, true);
	case JSON_TRUE:
	case JSON_FALSE:
		return write_scalar(emitter, json_is_true(value) ? "true" : "false", true);
	default:
		return write_scalar(emitter, "null", true);
	}
}

static bool write_stream(FILE *file, json_t *root)
{
	yaml_emitter_t emitter;
	yaml_event_t event;
	bool ok;

	if (!yaml_emitter_initialize(&emitter)) {
		return false;
	}
	yaml_emitter_set_output_file(&emitter, file);
	yaml_emitter_set_unicode(&emitter, 1);
	yaml_emitter_set_width(&emitter, -1);
	ok = yaml_stream_start_event_initialize(&event, YAML_UTF8_ENCODING) &&
	     yaml_emitter_emit(&emitter, &event) &&
	     yaml_document_start_event_initialize(&event, NULL, NULL, NULL, 1) &&
	     yaml_emitter_emit(&emitter, &event) && write_value(&emitter, root) &&
	     yaml_document_end_event_initialize(&event, 1) && yaml_emitter_emit(&emitter, &event) &&
	     yaml_stream_end_event_initialize(&event) && yaml_emitter_emit(&emitter, &event);
	yaml_emitter_delete(&emitter);
	return ok;
}

int blx__yaml_write(json_t *root, char **ret_text, blx_error *error)
{
	char *text = NULL;
	size_t len = 0;
	FILE *file = open_memstream(&text, &len);
	bool ok = file != NULL && write_stream(file, root);

	if (file == NULL || fclose(file) != 0 || !ok) {
		free(text);
		return blx__error_set(error, BLX_ENOMEM, "write YAML: out of memory");
	}
	*ret_text = text;
	return 0;
}
