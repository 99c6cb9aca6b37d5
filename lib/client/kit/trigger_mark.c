/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/trigger_mark.h"

#include "core/base/error.h"
#include "core/base/hex.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

int blx__trigger_mark_init(
	struct blx__trigger_mark *mark, const char *name, const char *pattern, blx_error *error)
{
	size_t len = name != NULL ? strlen(name) : 0;

	if (len == 0 || len > BLX_TRIGGER_NAME_LEN_MAX || strspn(name, NAME_BYTES) != len ||
		name[0] == '.') {
		return blx__error_set(error, BLX_EINVAL,
			"trigger \"%.80s\": the name must have 1 to %d letters, digits, '.', '_' "
			"or "
			"'-', and must not begin with '.'",
			name != NULL ? name : "", BLX_TRIGGER_NAME_LEN_MAX);
	}
	*mark = (struct blx__trigger_mark){.pattern = pattern};
	(void)snprintf(mark->path, sizeof mark->path, BLX__TRIGGERS_DIR "%s", name);
	(void)snprintf(mark->lock, sizeof mark->lock, BLX__TRIGGER_LOCK "%s", name);
	return 0;
}

/* A path need not be UTF-8, so it is stored as hexadecimal digits. digits may be NULL. */
static bool take_listed(struct blx__trigger_mark *mark, const char *digits)
{
	size_t len = digits != NULL ? strlen(digits) / 2 : 0;

	if (len >= sizeof mark->listed || !blx__hex_decode(digits, (uint8_t *)mark->listed, len)) {
		return false;
	}
	mark->listed[len] = '\0';
	mark->is_listing = digits != NULL;
	return true;
}

static int take(struct blx__trigger_mark *mark, json_t *root, blx_error *error)
{
	json_int_t numbers[5];
	const char *pattern;
	const char *position;
	const char *listed = NULL;

	if (json_unpack(root, "{s:s, s:s, s:I, s:I, s:[III], s?s}", "pattern", &pattern, "position",
		    &position, "acked", &numbers[0], "gaps", &numbers[1], "part", &numbers[2],
		    &numbers[3], &numbers[4], "listed", &listed) != 0 ||
		!take_listed(mark, listed) || position[0] == '\0' ||
		strlen(position) >= sizeof mark->position) {
		return blx__error_set(error, BLX_ECORRUPT,
			"%s: not the value of a trigger; remove it to start again", mark->path);
	}
	if (strcmp(pattern, mark->pattern) != 0) {
		return blx__error_set(error, BLX_EEXIST,
			"%s: the trigger has the pattern %.80s; remove it, or use another name",
			mark->path, pattern);
	}
	memcpy(mark->position, position, strlen(position) + 1);
	mark->acked = (uint64_t)numbers[0];
	mark->gaps = (uint64_t)numbers[1];
	mark->part = (struct blx__trigger_part){.group = (uint64_t)numbers[2],
		.revision = (uint64_t)numbers[3],
		.count = (uint64_t)numbers[4]};
	return 0;
}

int blx__trigger_mark_load(struct blx__trigger_mark *mark, blx_client *client, blx_error *error)
{
	blx_value *value;
	bool nomem = false;
	json_t *root;
	int rv = blx_get_consistent(client, mark->path, NULL, &value, NULL, error);

	if (rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		mark->position[0] = '\0';
		mark->part = (struct blx__trigger_part){.count = 0};
		mark->acked = 0;
		mark->gaps = 0;
		mark->is_listing = false;
		mark->listed[0] = '\0';
		return blx__error_leave(0, error);
	}
	if (rv != 0) {
		return rv;
	}
	root = blx__json_parse(blx_value_data(value), blx_value_len(value), 0, &nomem);
	blx_value_free(value);
	rv = nomem ? blx__error_set(error, BLX_ENOMEM, "%s: out of memory", mark->path)
		   : take(mark, root, error);
	json_decref(root);
	return rv;
}

/* NULL: out of memory. */
static char *text_of(const struct blx__trigger_mark *mark)
{
	char listed[2 * sizeof mark->listed];
	json_t *root;
	char *text;

	blx__hex_encode((const uint8_t *)mark->listed, strlen(mark->listed), listed);
	root = json_pack("{s:s, s:s, s:I, s:I, s:[III], s:s*}", "pattern", mark->pattern,
		"position", mark->position, "acked", (json_int_t)mark->acked, "gaps",
		(json_int_t)mark->gaps, "part", (json_int_t)mark->part.group,
		(json_int_t)mark->part.revision, (json_int_t)mark->part.count, "listed",
		mark->is_listing ? listed : NULL);
	/* For want of memory, "s*" leaves the field out. */
	text = root != NULL && (json_object_get(root, "listed") != NULL) == mark->is_listing
		       ? blx__json_text(root, JSON_COMPACT)
		       : NULL;
	json_decref(root);
	return text;
}

int blx__trigger_mark_save(const struct blx__trigger_mark *mark, blx_client *client,
	const blx_lock *lock, blx_error *error)
{
	BLX__CLEANUP_FREE char *text = text_of(mark);
	blx_txn *txn;
	int rv;

	if (text == NULL || blx_txn_create(&txn) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", mark->path);
	}
	(void)blx_txn_if_held(txn, lock);
	(void)blx_txn_put(txn, mark->path, text, strlen(text));
	rv = blx_txn_commit(client, txn, NULL, NULL, error);
	blx_txn_free(txn);
	return rv;
}

static int tell_removal(const blx_txn_result *result, const char *name, blx_error *error)
{
	blx_txn_op_result op = BLX_TXN_OP_RESULT_INIT;

	if (!blx_txn_result_succeeded(result)) {
		return blx__error_set(error, BLX_EBUSY,
			"%s: a consumer runs; stop it, or wait for the lease of a dead one", name);
	}
	(void)blx_txn_result_at(result, 0, &op);
	return op.existed == 1 ? 0 : blx__error_set(error, BLX_ENOENT, "%s: no such trigger", name);
}

int blx_trigger_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	struct blx__trigger_mark mark;
	char lock[sizeof "/:locks/" + sizeof mark.lock];
	blx_txn_result *result;
	blx_txn *txn;
	int rv = blx__trigger_mark_init(&mark, name, NULL, error);

	if (rv != 0) {
		return rv;
	}
	if (blx_txn_create(&txn) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "trigger %s: out of memory", name);
	}
	(void)snprintf(lock, sizeof lock, "/:locks/%s", mark.lock);
	(void)blx_txn_if_absent(txn, lock);
	(void)blx_txn_delete(txn, mark.path);
	(void)blx_txn_else(txn);
	(void)blx_txn_get(txn, lock);
	opts.timeout_ms = timeout_ms;
	rv = blx_txn_commit(client, txn, &opts, &result, error);
	blx_txn_free(txn);
	if (rv == 0) {
		rv = tell_removal(result, name, error);
		blx_txn_result_free(result);
	}
	return rv;
}
