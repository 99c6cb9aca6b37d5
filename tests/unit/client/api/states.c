/* SPDX-License-Identifier: Apache-2.0 */
/* The callbacks that states_table.py gives to all public functions. */
#include "states.h"

void on_write(int code, const blx_error *why, uint64_t revision, void *data)
{
	(void)why;
	(void)revision;
	(void)code;
	(void)atomic_fetch_add(&((struct env *)data)->told, 1);
}

void on_read(
	int code, const blx_error *why, blx_value *value, const blx_read_info *info, void *data)
{
	(void)value;
	(void)info;
	on_write(code, why, 0, data);
}

void on_txn(int code, const blx_error *why, blx_txn_result *result, void *data)
{
	blx_txn_result_free(result);
	on_write(code, why, 0, data);
}

void on_list(int code, const blx_error *why, blx_list *list, void *data)
{
	blx_list_free(list);
	on_write(code, why, 0, data);
}

void on_sql(int code, const blx_error *why, blx_sql *sql, void *data)
{
	blx_sql_free(sql);
	on_write(code, why, 0, data);
}

void on_json(int code, const blx_error *why, const char *json, void *data)
{
	(void)json;
	on_write(code, why, 0, data);
}

void on_answer(int code, const blx_error *why, const void *answer, size_t len, void *data)
{
	(void)answer;
	(void)len;
	on_write(code, why, 0, data);
}

void on_call(blx_incoming *request, void *data)
{
	(void)data;
	blx_incoming_answer(request, NULL, 0);
}

int on_run(blx_client *client, void *data, blx_error *error)
{
	(void)data;
	return blx_delete(client, "/states/none", NULL, NULL, error);
}

void on_ran(int code, const blx_error *why, void *data)
{
	on_write(code, why, 0, data);
}
