/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/api/obstacles/inquiry.h"

#include "client/kit/deadline.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/record/table/names.h"

#include <stdarg.h>
#include <stdio.h>

void blx__inquiry_note(struct inquiry *inquiry, int code)
{
	if (code != 0 && code != BLX_EPERM && inquiry->error.code == 0) {
		(void)blx__error_set(
			&inquiry->error, code, "find obstacles: %s", blx_strerror(code));
	}
}

void blx__inquiry_note_json(struct inquiry *inquiry, int rv)
{
	blx__inquiry_note(inquiry, rv != 0 ? BLX_ENOMEM : 0);
}

/* ---- reading -------------------------------------------------------------------- */

/* JSON's false: that is not known. */
static json_t *read_value(struct inquiry *inquiry, const char *path, bool is_record)
{
	blx_read_opts opts = {.size = sizeof opts,
		.timeout_ms = inquiry->timeout_ms,
		.consistency = inquiry->consistency};
	blx_value *value = NULL;
	int rv = blx_get(inquiry->client, path, &opts, &value, NULL, NULL);
	json_t *json;

	if (rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		return json_null();
	}
	if (rv != 0) {
		blx__inquiry_note(inquiry, rv != BLX_EINVAL ? rv : 0);
		return json_false();
	}
	json = json_pack("{s:I, s:o*}", "size", (json_int_t)blx_value_len(value), "record",
		is_record ? blx__json_loadb(blx_value_data(value), blx_value_len(value), 0) : NULL);
	blx_value_free(value);
	return json;
}

const json_t *blx__inquiry_get(struct inquiry *inquiry, const char *dir, const char *name)
{
	char path[BLX__PATH_TEXT_SIZE];
	const json_t *known;

	(void)snprintf(path, sizeof path, "%s%s", dir, name);
	if (inquiry->client != NULL && inquiry->error.code == 0 &&
		json_object_get(inquiry->values, path) == NULL) {
		blx__inquiry_note_json(inquiry, json_object_set_new_nocheck(inquiry->values, path,
							read_value(inquiry, path, dir[0] != '\0')));
	}
	known = json_object_get(inquiry->values, path);
	return json_is_false(known) ? NULL : known;
}

bool blx__inquiry_list(struct inquiry *inquiry, const char *dir, blx__entry_cb *cb, void *data)
{
	int rv;

	if (inquiry->client == NULL || inquiry->error.code != 0) {
		return false;
	}
	rv = blx__dir_each(inquiry->client, inquiry->consistency,
		blx__until_ns(inquiry->timeout_ms), dir, cb, data);
	blx__inquiry_note(inquiry, rv);
	return rv == 0;
}

/* ---- the result ----------------------------------------------------------------- */

json_t *blx__obstacle_create(const char *name, const char *kind, const char *format, ...)
{
	char text[2 * BLX_ERROR_MESSAGE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	blx__text_cut_whole(text);
	return json_pack("{s:s, s:s, s:[], s:s, s:b}", "name", name, "kind", kind, "nodes", "text",
		text, "blocks", true);
}

void blx__inquiry_add(struct inquiry *inquiry, json_t *obstacle, const char *key, const char *value)
{
	if (key != NULL) {
		blx__inquiry_note_json(
			inquiry, json_object_set_new(obstacle, key, json_string(value)));
	}
	blx__inquiry_note_json(inquiry, json_array_append_new(inquiry->obstacles, obstacle));
}

void blx__inquiry_add_on(struct inquiry *inquiry, json_t **list, const char *node, json_t *obstacle)
{
	json_t *same = NULL;

	*list = *list != NULL ? *list : json_array();
	for (size_t i = 0; same == NULL && i < json_array_size(*list); i++) {
		json_t *other = json_array_get(*list, i);

		same = blx__string_is(other, "text", blx__string_at(obstacle, "text")) ? other
										       : NULL;
	}
	if (same == NULL) {
		same = obstacle;
		blx__inquiry_note_json(inquiry, json_array_append(*list, obstacle));
	}
	blx__inquiry_note_json(
		inquiry, json_array_append_new(json_object_get(same, "nodes"), json_string(node)));
	json_decref(obstacle);
}
