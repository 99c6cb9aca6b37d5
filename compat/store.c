/* SPDX-License-Identifier: Apache-2.0 */
/* Reads, lists, views, SQL and asynchronous writes. */
#include "base.h"

/* ---- reads ---------------------------------------------------------------------------- */

void blx_compat_read_opts_init(blx_compat_read_opts *opts)
{
	BLX__COMPAT_OPTS(opts, NULL);
}

/* Only blx_get_async() heeds the flags. */
static blx_read_opts convert_read(const blx_compat_read_opts *from, uint32_t heeded)
{
	blx_compat_read_opts old;
	blx_read_opts opts;

	BLX__COMPAT_OPTS(&old, from);
	opts = blx__compat_read_opts((old.flags & heeded) != 0, old.timeout_ms);
	opts.min_revision = old.min_revision;
	opts.max_age_ms = old.max_age_ms;
	return opts;
}

int blx_compat_get(blx_client *client, const char *path, const blx_compat_read_opts *opts,
	blx_value **ret_value, blx_read_info *ret_info, blx_error *error)
{
	blx_read_opts read = convert_read(opts, 0);

	return blx_get(client, path, &read, ret_value, ret_info, error);
}

int blx_compat_get_consistent(blx_client *client, const char *path,
	const blx_compat_read_opts *opts, blx_value **ret_value, blx_read_info *ret_info,
	blx_error *error)
{
	blx_read_opts read = convert_read(opts, 0);

	return blx_get_consistent(client, path, &read, ret_value, ret_info, error);
}

int blx_compat_get_async(blx_client *client, const char *path, const blx_compat_read_opts *opts,
	blx_read_cb cb, void *data)
{
	blx_read_opts read = convert_read(opts, BLX_READ_CONSISTENT);

	return blx_get_async(client, path, &read, cb, data, NULL, NULL);
}

int blx_compat_elected(blx_client *client, const char *name, const blx_compat_read_opts *opts,
	blx_value **ret_value, blx_error *error)
{
	blx_read_opts read = convert_read(opts, 0);

	return blx_elected(client, name, &read, ret_value, error);
}

int blx_compat_config_get(blx_client *client, int consistent, uint32_t timeout_ms,
	blx_config *ret_config, blx_error *error)
{
	blx_read_opts read = blx__compat_read_opts(consistent, timeout_ms);

	return blx_config_get(client, &read, ret_config, error);
}

void blx_compat_cache_stats_get(blx_cache *cache, blx_cache_stats *ret_stats)
{
	(void)blx_cache_stats_get(cache, ret_stats);
}

/* ---- lists and views ------------------------------------------------------------------ */

void blx_compat_list_opts_init(blx_compat_list_opts *opts)
{
	BLX__COMPAT_OPTS(opts, NULL);
}

static blx_list_opts convert_list(const blx_compat_list_opts *from, int consistency)
{
	blx_compat_list_opts old;

	BLX__COMPAT_OPTS(&old, from);
	return (blx_list_opts){.size = sizeof(blx_list_opts),
		.timeout_ms = old.timeout_ms,
		.consistency = consistency,
		.flags = old.flags,
		.limit = old.limit,
		.after = old.after};
}

int blx_compat_list_children(blx_client *client, const char *path, const blx_compat_list_opts *opts,
	blx_list **ret_list, blx_error *error)
{
	blx_list_opts list = convert_list(opts, BLX_READ_LOCAL);

	return blx_list_children(client, path, &list, ret_list, error);
}

int blx_compat_list_children_consistent(blx_client *client, const char *path,
	const blx_compat_list_opts *opts, blx_list **ret_list, blx_error *error)
{
	blx_list_opts list = convert_list(opts, BLX_READ_LINEARIZABLE);

	return blx_list_children(client, path, &list, ret_list, error);
}

int blx_compat_view_groups(blx_client *client, const char *name, const blx_view_opts *opts,
	blx_view **ret_view, blx_error *error)
{
	blx_list_opts list;

	blx__view_opts_convert(opts, &list);
	return blx_view_groups(client, name, &list, ret_view, error);
}

/* ---- SQL ------------------------------------------------------------------------------ */

void blx_compat_sql_opts_init(blx_compat_sql_opts *opts)
{
	BLX__COMPAT_OPTS(opts, NULL);
}

int blx_compat_sql_query(blx_client *client, const char *sql, const blx_compat_sql_opts *opts,
	blx_sql **ret_sql, blx_error *error)
{
	blx_sql_opts query = BLX_SQL_OPTS_INIT;
	blx_compat_sql_opts old;

	BLX__COMPAT_OPTS(&old, opts);
	if ((old.flags & ~(uint32_t)BLX_SQL_CONSISTENT) != 0) {
		return blx__compat_fail(error, BLX_EINVAL,
			"blx_sql_opts.flags has unknown flags: %#x", (unsigned)old.flags);
	}
	query.timeout_ms = old.timeout_ms;
	query.consistency = old.flags != 0 ? BLX_READ_LINEARIZABLE : BLX_READ_LOCAL;
	query.params = old.params;
	query.params_count = old.params_count;
	return blx_sql_query(client, sql, &query, ret_sql, error);
}

/* ---- asynchronous writes -------------------------------------------------------------- */

int blx_compat_put_async(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, blx_write_cb cb, void *data)
{
	return blx_put_async(client, path, value, len, opts, cb, data, NULL, NULL);
}

int blx_compat_put_if_absent_async(blx_client *client, const char *path, const void *value,
	size_t len, const blx_write_opts *opts, blx_write_cb cb, void *data)
{
	return blx_put_if_absent_async(client, path, value, len, opts, cb, data, NULL, NULL);
}

int blx_compat_cas_async(blx_client *client, const char *path, const void *expect,
	size_t expect_len, const void *value, size_t len, const blx_write_opts *opts,
	blx_write_cb cb, void *data)
{
	return blx_cas_async(
		client, path, expect, expect_len, value, len, opts, cb, data, NULL, NULL);
}

int blx_compat_cas_revision_async(blx_client *client, const char *path, uint64_t expect_revision,
	const void *value, size_t len, const blx_write_opts *opts, blx_write_cb cb, void *data)
{
	return blx_cas_revision_async(
		client, path, expect_revision, value, len, opts, cb, data, NULL, NULL);
}

int blx_compat_delete_async(blx_client *client, const char *path, const blx_write_opts *opts,
	blx_write_cb cb, void *data)
{
	return blx_delete_async(client, path, opts, cb, data, NULL, NULL);
}

int blx_compat_txn_commit_async(blx_client *client, const blx_txn *txn, const blx_write_opts *opts,
	blx_txn_cb cb, void *data)
{
	return blx_txn_commit_async(client, txn, opts, cb, data, NULL, NULL);
}
