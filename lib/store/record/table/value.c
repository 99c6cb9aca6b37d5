/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/value.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/table/fields.h"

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
