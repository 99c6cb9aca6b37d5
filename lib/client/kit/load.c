/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/load.h"

#include "client/api/refusal.h"
#include "core/base/mem.h"
#include "core/os/cancel.h"
#include "store/record/table/fields.h"

#include <string.h>

int blx__record_load_with_info(blx_client *client, int kind, const char *name,
	const blx_read_opts *opts, void *record, uint64_t *ret_revision, blx_read_info *ret_info,
	blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];
	blx_value *value;
	int rv;

	memset(record, 0, blx__record_of(kind)->size);
	rv = blx__record_path(kind, name, path, error);
	if (rv == 0) {
		rv = blx_get(client, path, opts, &value, ret_info, error);
	}
	if (rv == BLX_ENOENT) {
		blx__refusal_reword_absent(error, path);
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

int blx__record_load(blx_client *client, int kind, const char *name, const blx_read_opts *opts,
	void *record, uint64_t *ret_revision, blx_error *error)
{
	return blx__record_load_with_info(
		client, kind, name, opts, record, ret_revision, NULL, error);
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
				: blx__cancel_keep(blx__record_load_consistent(
					  client, kind, name, timeout_ms, record, NULL, NULL));

	if (rv == 0) {
		blx__record_clear(kind, record);
	}
	blx__free(record);
	return rv;
}
