/* SPDX-License-Identifier: Apache-2.0 */
/* The browser of keys. */
#include "core/base/error.h"
#include "ops/dashboard/page.h"

#include <stdio.h>
#include <strings.h>

#define CHILDREN_MAX   100
#define TEXT_BYTES_MAX (64 * 1024)
#define HEX_BYTES_MAX  1024

/* Secrets, invitations and pairs hold key material. The list names what may be shown instead of
 * those, so that a new directory, or another spelling of a path, stays hidden. */
static bool is_shown(const char *path)
{
	static const char *const dirs[] = {"acl", "capacity", "claims", "clients", "config",
		"deployments", "elections", "jobs", "leases", "locks", "migrated", "migrations",
		"nodes", "placement", "pools", "reservations", "services", "shards", "triggers",
		"units", "uses", "views", "vms", "waits", "zones"};

	if (path[1] != ':') {
		return path[1] != '/' && strncasecmp(path + 1, "%3A", 3) != 0;
	}
	for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		size_t len = strlen(dirs[i]);

		if (strncmp(path + 2, dirs[i], len) == 0 &&
			(path[2 + len] == '/' || path[2 + len] == '\0')) {
			return true;
		}
	}
	return false;
}

/* NULL: the bytes are not UTF-8. A long text is cut between two characters. */
static json_t *text_of(const char *bytes, size_t len)
{
	size_t shown = len < TEXT_BYTES_MAX ? len : TEXT_BYTES_MAX;

	while (shown < len && shown > TEXT_BYTES_MAX - 3 && (bytes[shown] & 0xc0) == 0x80) {
		shown--;
	}
	return json_stringn(shown > 0 ? bytes : "", shown);
}

static json_t *hex_of(const unsigned char *bytes, size_t len)
{
	char hex[3 * HEX_BYTES_MAX + 1] = "";

	for (size_t i = 0; i < len && i < HEX_BYTES_MAX; i++) {
		(void)snprintf(hex + 3 * i, 4, "%02x ", bytes[i]);
	}
	return json_string(hex);
}

static json_t *describe_value(const char *path, const blx_value *value)
{
	size_t len = blx_value_len(value);
	json_t *root = json_pack("{s:I, s:I, s:I}", "bytes", (json_int_t)len, "revision",
		(json_int_t)blx_value_revision(value), "version",
		(json_int_t)blx_value_version(value));
	json_t *text;

	if (!is_shown(path)) {
		return root;
	}
	text = text_of(blx_value_data(value), len);
	(void)json_object_set_new(
		root, "cut", json_boolean(len > (text != NULL ? TEXT_BYTES_MAX : HEX_BYTES_MAX)));
	(void)json_object_set_new(root, text != NULL ? "text" : "hex",
		text != NULL ? text : hex_of(blx_value_data(value), len));
	return root;
}

/* A visitor may have the right to list a path, and none to read it. */
static json_t *read_value(blx_client *client, const char *path)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = PAGE_READ_MS};
	blx_error error = BLX_ERROR_INIT;
	blx_value *value = NULL;
	int rv = strcmp(path, "/") != 0 ? blx_get(client, path, &opts, &value, NULL, &error)
					: BLX_ENOVALUE;
	json_t *root;

	if (rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		return json_null();
	}
	root = rv == 0 ? describe_value(path, value)
		       : json_pack("{s:o}", "error", blx__json_escaped(error.message));
	blx_value_free(value);
	return root;
}

static json_t *children_of(const blx_list *list)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	json_t *children = json_array();

	for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		(void)json_array_append_new(children,
			json_pack("{s:o, s:b, s:I}", "name", blx__json_escaped(entry.name),
				"has_children", entry.has_children, "revision",
				(json_int_t)entry.revision));
	}
	return children;
}

int blx__page_keys(blx_client *client, const json_t *query, json_t **ret_json, blx_error *error)
{
	const char *after = blx__field_string(query, "after");
	const char *path = blx__field_string(query, "path");
	blx_list_opts opts = {.size = sizeof opts,
		.timeout_ms = PAGE_READ_MS,
		.flags = BLX_LIST_NO_VALUES,
		.limit = CHILDREN_MAX,
		.after = after[0] != '\0' ? after : NULL};
	blx_list *list;
	int rv;

	if (path[0] != '/') {
		return blx__error_set(error, BLX_EINVAL, "a path begins with \"/\"");
	}
	rv = blx_list_children(client, path, &opts, &list, error);
	if (rv != 0) {
		return rv;
	}
	*ret_json = json_pack("{s:o, s:o, s:b}", "value", read_value(client, path), "children",
		children_of(list), "more", blx_list_more(list));
	blx_list_free(list);
	return 0;
}
