/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/check.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/kv/txn.h"
#include "store/record/table/fields.h"
#include "store/record/table/label.h"
#include "store/record/vm/pool.h"
#include "store/record/table/structs.h"

#include <string.h>

/* A placement may also be just the name of a node, as in the design. */
static bool is_plain_placement(int kind, const struct blx__txn_line *line)
{
	return kind == BLX_RECORD_PLACEMENT && line->value_len > 0 &&
	       line->value_len < BLX_NAME_SIZE && line->value[0] != '{';
}

/* Members of cluster version 3 cannot read a record with an invalid value in a field of that
 * version, and earlier ones can. So such a value must not get into the log. unknown may be NULL. */
static int check_unknown(const struct blx__record *record, const char *unknown, blx_error *error)
{
	json_t *root = blx__json_loads(unknown, 0);
	size_t i;
	int rv = unknown != NULL && root == NULL
			 ? blx__error_set(error, BLX_ENOMEM, "%s: out of memory", record->what)
			 : 0;

	for (i = 0; rv == 0 && root != NULL && i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];

		if (field->since == BLX__FORMAT_GROUPS &&
			json_object_get(root, field->name) != NULL) {
			rv = blx__error_set(error, BLX_EINVAL,
				"%s: \"%s\" must be an integer from 0 to %lld", record->what,
				field->name, (long long)field->max);
		}
	}
	json_decref(root);
	return rv;
}

static int check_value(int kind, const struct blx__txn_line *line, blx_error *error)
{
	const struct blx__record *record = blx__record_of(kind);
	BLX__CLEANUP_FREE void *struct_of = blx__malloc(record->size);
	char path[BLX__PATH_TEXT_SIZE];
	blx_error why = BLX_ERROR_INIT;
	struct blx__range range;
	int rv;

	if (struct_of == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "a record: out of memory");
	}
	rv = blx__record_decode(record, line->value, line->value_len, struct_of, &why);
	if (rv == 0) {
		char *unknown = *(char **)((char *)struct_of + record->extra_at);

		rv = kind == BLX_RECORD_POOL ? blx__pool_parse(struct_of, &range, &why)
					     : check_unknown(record, unknown, &why);
		blx__free(unknown);
	}
	if (rv == 0) {
		return 0;
	}
	(void)blx__key_label(line->key, line->key_len, path);
	return blx__error_set(error, rv, "%.80s: %.200s", path, why.message);
}

int blx__record_put_check(const struct blx__txn_line *put, blx_error *error)
{
	const uint8_t *name;
	size_t name_len;
	int kind = blx__record_kind_of_key(put->key, put->key_len, &name, &name_len);

	return kind < 0 || is_plain_placement(kind, put) ? 0 : check_value(kind, put, error);
}
