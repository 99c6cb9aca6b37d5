/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the placement model from the store. */
#include <blixard/placement.h>

#include "api/read.h"
#include "base/opts.h"
#include "base/texts.h"
#include "kit/change.h"
#include "plan/model.h"
#include "store/path.h"

#include <blixard/sql.h>

/* ---- all records ---------------------------------------------------------------- */

/* Reads all records at one revision. Nodes come last, so that the parts of each node are allocated
 * together. */
static const char records_sql[] =
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:capacity/*' UNION ALL "
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:reservations/*' UNION ALL "
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:services/*' UNION ALL "
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:vms/*' UNION ALL "
	"SELECT path, value, revision FROM kv WHERE path GLOB '/:nodes/*'";

static int take_row(blx_place_model *model, const blx_sql *sql)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	size_t key_len;
	size_t path_len;
	size_t value_len;
	const char *path = blx_sql_bytes(sql, 0, &path_len);
	const void *value = blx_sql_bytes(sql, 1, &value_len);
	bool dir;

	if (path == NULL || blx__path_parse(path, path_len, key, &key_len, &dir, NULL) != 0) {
		return 0;
	}
	return blx__model_take(model, key, key_len, value != NULL ? value : "", value_len,
		(uint64_t)blx_sql_integer(sql, 2));
}

static int read_all(
	blx_client *client, const blx_read_opts *opts, blx_place_model *model, blx_error *error)
{
	blx_sql_opts sql_opts = BLX_SQL_OPTS_INIT;
	blx_sql *sql;
	int rv;

	blx__model_clear(model);
	BLX__READ_OPTS_COPY(&sql_opts, opts);
	rv = blx_sql_query(client, records_sql, &sql_opts, &sql, error);
	if (rv != 0) {
		(void)blx__error_prefix(error, BLX__TEXT_PLACEMENT_UNREADABLE);
		return rv;
	}
	while (rv == 0 && blx_sql_next(sql) == 1) {
		rv = take_row(model, sql);
	}
	if (rv == 0) {
		blx__model_end(model, blx_sql_revision(sql));
	} else {
		blx__model_clear(model);
	}
	blx_sql_free(sql);
	return rv == 0 ? 0 : blx__error_set(error, rv, "place: %s", blx_strerror(rv));
}

int blx_place_model_read(blx_client *client, const blx_read_opts *user_opts,
	blx_place_model **ret_model, blx_error *error)
{
	BLX__ENTER(error);

	blx_place_model *model;
	blx_read_opts opts;
	int rv;

	if (client == NULL || ret_model == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "place: client and ret_model must not be NULL");
	}
	if (BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (blx_place_model_create(&model) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "place: out of memory");
	}
	rv = read_all(client, &opts, model, error);
	if (rv != 0) {
		blx_place_model_free(model);
		return rv;
	}
	*ret_model = model;
	return 0;
}
