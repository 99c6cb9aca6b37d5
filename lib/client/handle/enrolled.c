/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/enrolled.h"

#include "core/base/mem.h"
#include "core/os/private_file.h"
#include "core/os/tls/crypto.h"
#include "store/kv/json.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define FORMAT 1

void blx__enrolled_finish(struct blx__enrolled *enrolled)
{
	blx__keypair_finish(&enrolled->key);
}

/* Splits a path for os/private_file.h. Free *ret_dir. *ret_name is a part of the path. */
static int path_split(const char *path, char **ret_dir, const char **ret_name, blx_error *error)
{
	const char *slash = strrchr(path, '/');

	*ret_name = slash != NULL ? slash + 1 : path;
	*ret_dir =
		slash != NULL ? blx__strndup(path, (size_t)(slash - path) + 1) : blx__strdup(".");
	return *ret_dir != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "%s: out of memory", path);
}

/* libjansson does not wipe what it frees. */
static void root_free(json_t *root)
{
	json_t *key = json_object_get(root, "key");

	if (json_is_string(key)) {
		blx__wipe((char *)(uintptr_t)json_string_value(key), json_string_length(key));
	}
	json_decref(root);
}

/* ---- reading ------------------------------------------------------------------------ */

static bool text_take(const json_t *root, const char *field, char ret_text[BLX__JOIN_NAME_SIZE])
{
	const char *text = json_string_value(json_object_get(root, field));

	return text != NULL &&
	       (size_t)snprintf(ret_text, BLX__JOIN_NAME_SIZE, "%s", text) < BLX__JOIN_NAME_SIZE;
}

static int parse(const json_t *root, struct blx__enrolled *enrolled)
{
	const char *id = json_string_value(json_object_get(root, "cluster_id"));
	const char *key = json_string_value(json_object_get(root, "key"));
	json_int_t format = json_integer_value(json_object_get(root, "format"));
	json_int_t rank = json_integer_value(json_object_get(root, "primary_rank"));

	if (format > FORMAT) {
		return BLX_EVERSION;
	}
	if (format != FORMAT || id == NULL || key == NULL ||
		!blx__cluster_id_parse(id, enrolled->cluster_id) ||
		!text_take(root, "cluster", enrolled->cluster) ||
		!text_take(root, "name", enrolled->name)) {
		return BLX_ECORRUPT;
	}
	enrolled->primary_rank = rank > 0 ? (uint64_t)rank : 0;
	blx__hosts_read(json_object_get(root, "members"), &enrolled->hosts);
	return blx__keypair_parse(key, &enrolled->key, NULL);
}

int blx__enrolled_read(const char *path, struct blx__enrolled *ret_enrolled, blx_error *error)
{
	struct blx__enrolled enrolled = {.name = ""};
	BLX__CLEANUP_FREE char *dir = NULL;
	const char *name;
	char *text = NULL;
	json_t *root;
	int rv = path_split(path, &dir, &name, error);

	if (rv == 0) {
		rv = blx__private_read(&blx__files_posix, dir, name, &text, error);
	}
	if (rv != 0) {
		return rv;
	}
	root = blx__json_loads(text, 0);
	rv = parse(root, &enrolled);
	root_free(root);
	blx__private_free(text);
	if (rv != 0) {
		blx__enrolled_finish(&enrolled);
		return blx__error_set(error, rv, "read %.150s: %s", path,
			rv == BLX_EVERSION ? "written by a newer version: upgrade this program"
					   : "not a credentials file of \"blixard client enroll\"");
	}
	*ret_enrolled = enrolled;
	return 0;
}

/* ---- writing ------------------------------------------------------------------------- */

static char *text_of(const struct blx__enrolled *enrolled)
{
	char id[BLX__CLUSTER_ID_TEXT];
	char *text = NULL;
	json_t *root;

	blx__cluster_id_text(enrolled->cluster_id, id);
	root = json_pack("{s:i, s:s, s:s, s:s, s:o, s:s}", "format", FORMAT, "cluster",
		enrolled->cluster, "cluster_id", id, "name", enrolled->name, "members",
		blx__hosts_write(&enrolled->hosts), "key", enrolled->key.text);
	if (enrolled->primary_rank == 0 ||
		json_object_set_new(root, "primary_rank",
			json_integer((json_int_t)enrolled->primary_rank)) == 0) {
		text = blx__json_text(root, JSON_INDENT(2));
	}
	root_free(root);
	return text;
}

/* Processes that share the file may write it at the same time, so each one has a name of its own
 * for the file until it is complete. */
static int replace(
	const char *path, const char *dir, const char *name, const char *text, blx_error *error)
{
	const struct blx__files_ops *ops = blx__files_posix.ops;
	size_t size = strlen(path) + 32;
	BLX__CLEANUP_FREE char *next = blx__malloc(size);
	uint32_t number;
	int rv;

	if (next == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "write %s: out of memory", path);
	}
	blx__random_bytes(&number, sizeof number);
	(void)snprintf(next, size, "%s.%08x", path, (unsigned)number);
	rv = blx__private_write(&blx__files_posix, dir, next + (name - path), text, error);
	if (rv != 0) {
		return rv;
	}
	rv = ops->rename(&blx__files_posix, next, path, error);
	if (rv != 0) {
		(void)ops->remove(&blx__files_posix, next, NULL); /* the first error is returned */
		return rv;
	}
	return ops->sync_dir(&blx__files_posix, dir, error);
}

int blx__enrolled_write(const char *path, const struct blx__enrolled *enrolled, blx_error *error)
{
	BLX__CLEANUP_FREE char *dir = NULL;
	char *text = text_of(enrolled);
	const char *name;
	int rv;

	if (text == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "write %s: out of memory", path);
	}
	rv = path_split(path, &dir, &name, error);
	if (rv == 0) {
		rv = replace(path, dir, name, text, error);
	}
	blx__private_free(text);
	return rv;
}
