/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/load.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/fields.h"

#include <string.h>

int blx__record_path(
	int kind, const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error)
{
	const struct blx__record *table = blx__record_of(kind);

	if (!blx__path_child(table->dir, name, ret_path)) {
		return blx__error_set(error, BLX_EINVAL,
			"%s: \"%.80s\" is not a valid name: it must not be empty or contain \"/\"",
			table->what, name != NULL ? name : "");
	}
	return 0;
}

int blx__record_parse(int kind, const void *value, size_t len, void *record, blx_error *error)
{
	const char *text = value;
	struct blx__placement *placement = record;

	if (kind == BLX_RECORD_PLACEMENT && len > 0 && len < BLX_NAME_SIZE && text[0] != '{') {
		memset(placement, 0, sizeof *placement);
		memcpy(placement->node, text, len);
		return 0;
	}
	return blx__record_decode(blx__record_of(kind), value, len, record, error);
}

int blx__record_load(blx_client *client, int kind, const char *name, const blx_read_opts *opts,
	void *record, uint64_t *ret_revision, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];
	blx_value *value;
	int rv;

	memset(record, 0, blx__record_of(kind)->size);
	rv = blx__record_path(kind, name, path, error);
	if (rv == 0) {
		rv = blx_get(client, path, opts, &value, NULL, error);
	}
	if (rv != 0) {
		return rv;
	}
	rv = blx__record_parse(kind, blx_value_data(value), blx_value_len(value), record, error);
	if (rv == 0 && ret_revision != NULL) {
		*ret_revision = blx_value_revision(value);
	}
	blx_value_free(value);
	return rv;
}

int blx__record_load_consistent(blx_client *client, int kind, const char *name, uint32_t timeout_ms,
	void *record, uint64_t *ret_revision, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;

	opts.timeout_ms = timeout_ms;
	opts.consistency = BLX_READ_LINEARIZABLE;
	return blx__record_load(client, kind, name, &opts, record, ret_revision, error);
}

int blx__record_check(blx_client *client, int kind, const char *name, uint32_t timeout_ms)
{
	void *record = blx__malloc(blx__record_of(kind)->size);
	int rv = record == NULL ? BLX_ENOMEM
				: blx__record_load_consistent(
					  client, kind, name, timeout_ms, record, NULL, NULL);

	if (rv == 0) {
		blx__record_clear(kind, record);
	}
	blx__free(record);
	return rv;
}

int blx__record_dump(int kind, const void *record, char **ret_text, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	char *text = blx__record_encode(blx__record_of(kind), record, &why);

	if (text == NULL) {
		blx__error_copy(error, &why);
		return why.code;
	}
	*ret_text = text;
	return 0;
}

void blx__record_clear(int kind, void *record)
{
	const struct blx__record *table = blx__record_of(kind);

	blx__free(*(char **)((char *)record + table->extra_at));
	memset(record, 0, table->size);
}

const char *blx__record_name(int kind, const char *field, int value)
{
	const struct blx__field *of = blx__field_find(blx__record_of(kind), field);

	PRE(of != NULL && of->type == BLX__FIELD_ENUM);
	return of->names[value];
}
