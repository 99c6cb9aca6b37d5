/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/api/deployment_inputs.h"

#include "client/kit/await.h"
#include "client/kit/change.h"
#include "core/base/opts.h"
#include "store/record/input/kept.h"

#include <stdio.h>

/* ---- describing ----------------------------------------------------------------- */

const char *blx__deployment_input_with(const struct blx__deployment *record, const char *flag)
{
	const char *path;
	json_t *note;

	json_object_foreach(blx__binding_sources(record), path, note)
	{
		if (json_is_true(json_object_get(note, flag))) {
			return path;
		}
	}
	return NULL;
}

/* NULL: out of memory. */
static json_t *inputs_with(const struct blx__deployment *record, const char *flag)
{
	json_t *list = json_array();
	const char *path;
	json_t *note;

	json_object_foreach(blx__binding_sources(record), path, note)
	{
		if (json_is_true(json_object_get(note, flag)) &&
			json_array_append_new(list, json_string(path)) != 0) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}

json_t *blx__deployment_add_inputs(const struct blx__deployment *record, json_t *status)
{
	static const char *const lists[][2] = {{"outdated_inputs", BLX__SOURCE_OUTDATED},
		{"missing_inputs", BLX__SOURCE_MISSING}, {"unkept_inputs", BLX__SOURCE_UNKEPT}};

	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
		if (json_object_set_new(status, lists[i][0], inputs_with(record, lists[i][1])) !=
			0) {
			json_decref(status);
			return NULL;
		}
	}
	if (json_object_set_new(
		    status, "inputs_version", json_integer(blx__binding_version(record))) != 0) {
		json_decref(status);
		return NULL;
	}
	return status;
}

json_t *blx__version_changed_inputs(const struct blx__version *version)
{
	json_t *list = json_array();
	json_t *path;
	size_t i;

	json_array_foreach(json_object_get(version->json, BLX__BINDING_CHANGED), i, path)
	{
		if (json_is_string(path) && json_array_append(list, path) != 0) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}

void blx__version_failure(const struct blx__version *version, char ret_text[BLX__FAILURE_SIZE])
{
	const json_t *changed = json_object_get(version->json, BLX__BINDING_CHANGED);
	const char *first = json_string_value(json_array_get(changed, 0));
	char path[96];

	if (version->detail[0] == '\0' || first == NULL) {
		(void)snprintf(ret_text, BLX__FAILURE_SIZE, "%s", version->detail);
		return;
	}
	(void)snprintf(path, sizeof path, "%.*s", (int)sizeof path - 1, first);
	blx__text_cut_whole(path);
	(void)snprintf(ret_text, BLX__FAILURE_SIZE, "%s; it has changed %s%s", version->detail,
		path, json_array_size(changed) > 1 ? " and more" : "");
}

/* ---- waiting -------------------------------------------------------------------- */

/* Sets *ret_mark to 0 if the source is missing, or the client may not read it. */
static int read_mark(blx_client *client, const char *path, uint64_t until_ns, int64_t *ret_mark,
	blx_error *error)
{
	struct blx__key key;
	bool is_file = blx__source_key(BLX__INPUT_FILE, path, &key);
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value = NULL;
	int rv;

	opts.timeout_ms = blx__left_ms(until_ns);
	rv = blx_get_consistent(client, path, &opts, &value, NULL, error);
	if (rv == BLX_ENOENT || rv == BLX_ENOVALUE || rv == BLX_EPERM || rv == BLX_EINVAL) {
		*ret_mark = 0;
		return blx__error_leave(0, error);
	}
	if (rv == 0) {
		*ret_mark = blx__source_mark(is_file ? BLX__INPUT_FILE : BLX__INPUT_SECRET,
			blx_value_data(value), blx_value_len(value), blx_value_revision(value));
		blx_value_free(value);
	}
	return rv;
}

static int await_version(
	const struct blx__deployment *record, const char *name, const char *path, blx_error *error)
{
	const char *missing = blx__deployment_input_with(record, BLX__SOURCE_MISSING);

	(void)blx__error_set(error, BLX_ETIMEOUT,
		"deployment %s: no version has the current content of %.128s yet%s%.128s", name,
		path, missing != NULL ? ", because there is no " : "",
		missing != NULL ? missing : "");
	return BLX__AWAIT_PENDING;
}

int blx__deployment_check_puts(const struct blx__deployment *record, const char *name,
	blx_client *client, uint64_t until_ns, blx_error *error)
{
	const char *path = blx__deployment_input_with(record, BLX__SOURCE_DUE);
	json_t *note;

	if (blx__deployment_is_idle(record)) {
		return 0;
	}
	if (path != NULL) {
		return await_version(record, name, path, error);
	}
	json_object_foreach(blx__binding_sources(record), path, note)
	{
		int64_t mark = 0;
		int rv = read_mark(client, path, until_ns, &mark, error);

		if (rv != 0) {
			return rv;
		}
		if (mark != 0 &&
			mark != json_integer_value(json_object_get(note, BLX__SOURCE_SEEN))) {
			return await_version(record, name, path, error);
		}
	}
	return 0;
}
