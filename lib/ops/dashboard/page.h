/* SPDX-License-Identifier: Apache-2.0 */
/* What the web page reads and does. Each function makes public calls with the visitor's client, so
 * access rules and the audit apply as they do to the command. Any thread. */
#ifndef BLX_OPS_DASHBOARD_PAGE_H
#define BLX_OPS_DASHBOARD_PAGE_H

#include "ops/base/json.h"

#include <blixard/blixard.h>

#define PAGE_READ_MS 2000

/* query is an object of strings. The caller releases *ret_json, which is NULL if memory ran out. */
typedef int page_function(
	blx_client *client, const json_t *query, json_t **ret_json, blx_error *error);

/* The board of board.h, with the first rows of each panel, and with links. */
page_function blx__page_board;
/* {"total", "matched", "rows"}, for kind, search, attention, offset and limit. Each word of search
 * is a part of the name or of a listed field, or is FIELD:VALUE. */
page_function blx__page_list;
/* The record or the status of kind and name; a service or a VM with "verdict" and "cause". */
page_function blx__page_show;
/* blx_release_list(). */
page_function blx__page_releases;
/* blx_shard_status(). */
page_function blx__page_shards;
/* [{"node", "fits", "reasons"}], for kind and name. */
page_function blx__page_placement;
/* {"text", "cut"}: the latest lines of the journal of kind and name, perhaps on node. */
page_function blx__page_logs;
/* [{"time", "name", "subject", "operation", "created", "cause", "values", "others"}]: the latest
 * changes of the service of kind and name, or of a deployment's copies, oldest first. values has
 * the new values of the fields that say how it runs, and others names the other changed fields. */
page_function blx__page_events;
/* {"value", "children", "more"}: the value at path, and its children that follow after. */
page_function blx__page_keys;
/* Requests action for kind and name, perhaps with to, version or copies. Does not wait for its
 * effect. */
page_function blx__page_act;

/* {"node", "cpu_ns", "memory_bytes", "clock_ms"}: what the service or node of kind and name uses,
 * as blx_unit_usage. The visitor needs the right to read its record. own then asks the host,
 * because only administrators may. */
int blx__page_usage(blx_client *client, blx_client *own, const json_t *query, json_t **ret_json,
	blx_error *error);

int blx__page_record(
	blx_client *client, int kind, const char *name, blx_record **ret_record, blx_error *error);

/* Reads a parameter of the query. *number stays if it is absent or empty. */
int blx__page_number(
	const json_t *query, const char *key, uint64_t max, uint64_t *number, blx_error *error);

/* Parses and frees the result of a public call. NULL: out of memory. */
json_t *blx__page_parse(char *text);

#endif
