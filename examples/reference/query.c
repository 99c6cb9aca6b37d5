/* SPDX-License-Identifier: Apache-2.0 */
/* Examples of SQL and views, over values such as {"user": "ada", "sum": 3}. */
#include "reference.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Prints the orders of one user. */
int print_orders(blx_client *client, const char *user, blx_error *error)
{
	blx_sql_opts opts = BLX_SQL_OPTS_INIT;
	blx_sql *rows = NULL;
	size_t len;
	int rv;

	opts.params = &user;
	opts.params_count = 1;
	rv = blx_sql_query(client,
		"SELECT path, json_extract(value, '$.sum') FROM kv "
		"WHERE path GLOB '/orders/*' AND json_extract(value, '$.user') = ?1",
		&opts, &rows, error);
	while (rv == 0 && blx_sql_next(rows)) {
		printf("%s %" PRId64 "\n", (const char *)blx_sql_bytes(rows, 0, &len),
			blx_sql_integer(rows, 1));
	}
	blx_sql_free(rows);
	return rv;
}

/* Groups the orders by their field "user", and sums their field "sum". */
int declare_totals(blx_client *client, blx_error *error)
{
	blx_view_declare_opts opts = BLX_VIEW_DECLARE_OPTS_INIT;
	const char *sums[] = {"sum"};

	opts.sums = sums;
	opts.sums_count = 1;
	return blx_view_declare(client, "totals", "/orders/*", "user", &opts, error);
}

/* Prints each group of a view, with its first sum. BLX_EBUSY: the view is still being built. */
int print_totals(blx_client *client, blx_error *error)
{
	blx_list_entry group = BLX_LIST_ENTRY_INIT;
	blx_list *list = NULL;
	int rv = blx_view_groups(client, "totals", NULL, &list, error);

	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &group) == 0; i++) {
		printf("%s %" PRId64 "\n", group.name, group.sums[0]);
	}
	blx_list_free(list);
	return rv;
}

/* Prints the paths in one group of a view. */
int print_group(blx_client *client, const char *user, blx_error *error)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *list = NULL;
	int rv = blx_view_values(client, "totals", user, NULL, &list, error);

	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		puts(entry.name);
	}
	blx_list_free(list);
	return rv;
}
