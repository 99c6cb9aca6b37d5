/* SPDX-License-Identifier: Apache-2.0 */
/* Replays the writes that an old primary has and its successor lacks. */
#include <blixard/transfer.h>

#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/timeout.h"
#include "ops/transfer/put.h"

#include <blixard/blixard.h>
#include <openssl/crypto.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

struct blx_replay {
	json_t *entries; /* owned: the lost writes */
	size_t next;
	bool is_forced;
};

static bool has(const json_t *entry, const char *flag)
{
	return json_is_true(json_object_get(entry, flag));
}

/* A line of "region diff -o json". */
struct write {
	const char *path;  /* borrowed */
	const void *value; /* borrowed; NULL: a removal */
	size_t len;
	unsigned char *raw; /* owned; the value, if the line has it in hexadecimal digits */
};

/* Returns false if the entry is malformed. */
static bool write_init(struct write *write, const json_t *entry)
{
	const char *hex = json_string_value(json_object_get(entry, "value_hex"));
	const json_t *value = json_object_get(entry, "value");
	long len = 0;

	*write = (struct write){.path = blx__field_string(entry, "path"),
		.value = json_string_value(value),
		.len = json_string_length(value)};
	if (hex != NULL) {
		write->raw = OPENSSL_hexstr2buf(hex, &len);
		write->value = write->raw;
		write->len = (size_t)len;
	}
	return write->path[0] == '/' &&
	       (has(entry, "kept") ||
		       (has(entry, "removed") == (write->value == NULL) &&
			       json_is_integer(json_object_get(entry, "source_revision"))));
}

/* The write applies only to what the primary had when the list was made. A transaction keeps its
 * first error for the commit. BLX_ENOMEM. */
static int build_txn(blx_txn *txn, const struct write *write, const json_t *entry, bool is_forced)
{
	uint64_t revision = (uint64_t)json_integer_value(json_object_get(entry, "source_revision"));

	if (!is_forced) {
		(void)(revision != 0 ? blx_txn_if_revision(txn, write->path, revision)
				     : blx_txn_if_absent(txn, write->path));
	}
	if (write->value != NULL) {
		return blx__transfer_put(txn, write->path, write->value, write->len);
	}
	(void)blx_txn_delete(txn, write->path);
	return 0;
}

/* Returns whether the primary has what the write would leave. */
static bool is_present(blx_client *client, const struct write *write, int64_t deadline_ms)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = blx__timeout_left(deadline_ms)};
	blx_value *value = NULL;
	int rv = blx_get_consistent(client, write->path, &opts, &value, NULL, NULL);
	bool is;

	if (rv != 0) {
		return write->value == NULL && (rv == BLX_ENOENT || rv == BLX_ENOVALUE);
	}
	is = write->value != NULL && blx_value_len(value) == write->len &&
	     memcmp(blx_value_data(value), write->value, write->len) == 0;
	blx_value_free(value);
	return is;
}

/* Returns an enum blx_replay_result, or a negative code. */
static int replay_write(blx_client *client, const struct write *write, const json_t *entry,
	bool is_forced, uint32_t timeout_ms, blx_error *error)
{
	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = timeout_ms};
	int64_t deadline_ms = blx__timeout_begin(timeout_ms);
	blx_txn *txn = NULL;
	int rv = BLX_ECONFLICT;

	/* Records of the cluster and values with conditions describe the old primary. */
	if (strncmp(write->path, "/:", 2) == 0 || has(entry, "conditional")) {
		return BLX_REPLAY_SKIPPED;
	}
	if (!has(entry, "superseded") || is_forced) {
		if (blx_txn_create(&txn) != 0 || build_txn(txn, write, entry, is_forced) != 0) {
			blx_txn_free(txn);
			return blx__error_set(error, BLX_ENOMEM, "replay: out of memory");
		}
		rv = blx_txn_commit(client, txn, &opts, NULL, error);
		blx_txn_free(txn);
	}
	if (rv == BLX_ECONFLICT) {
		return is_present(client, write, deadline_ms) ? BLX_REPLAY_PRESENT
							      : BLX_REPLAY_CONFLICT;
	}
	return rv == 0 ? BLX_REPLAY_APPLIED : rv;
}

static int parse_lines(const char *text, size_t len, json_t *entries, blx_error *error)
{
	blx_reader *reader = NULL;
	const char *line;
	size_t number;
	int rv = blx_reader_create(text, len, NULL, &reader, error);

	while (rv == 0 && (rv = blx_reader_line(reader, &line, &number, error)) == 0 &&
		line != NULL) {
		char first = line[strspn(line, " \t")];
		struct write write;
		json_t *entry;

		if (first == '\0' || first == '#') {
			continue;
		}
		entry = json_loads(line, 0, NULL);
		if (!write_init(&write, entry)) {
			rv = blx__error_set(error, BLX_EINVAL,
				"line %zu is not from \"region diff -o json\"", number);
		} else if (!has(entry, "kept") && json_array_append(entries, entry) != 0) {
			rv = blx__error_set(error, BLX_ENOMEM, "replay: out of memory");
		}
		OPENSSL_free(write.raw);
		json_decref(entry);
	}
	blx_reader_free(reader);
	return rv;
}

int blx_replay_create(
	const void *text, size_t len, int force, blx_replay **ret_replay, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	blx_replay *replay;
	int rv;

	if ((text == NULL && len > 0) || ret_replay == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "replay: text and ret_replay must not be NULL");
	}
	replay = calloc(1, sizeof *replay);
	if (replay == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "replay: out of memory");
	}
	replay->entries = json_array();
	replay->is_forced = force != 0;
	rv = parse_lines(text, len, replay->entries, error);
	if (rv != 0) {
		blx_replay_free(replay);
		return rv;
	}
	*ret_replay = replay;
	return 0;
}

void blx_replay_free(blx_replay *replay)
{
	if (replay != NULL) {
		json_decref(replay->entries);
		free(replay);
	}
}

int blx_replay_next(blx_client *client, blx_replay *replay, uint32_t timeout_ms,
	const char **ret_path, int *ret_result, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	const json_t *entry;
	struct write write;
	int rv;

	if (client == NULL || replay == NULL || ret_path == NULL || ret_result == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"replay: client, replay, ret_path and ret_result must not be NULL");
	}
	*ret_path = NULL;
	entry = json_array_get(replay->entries, replay->next);
	if (entry == NULL) {
		return 0;
	}
	/* The entry was checked, so only memory can be missing. */
	rv = write_init(&write, entry)
		     ? replay_write(client, &write, entry, replay->is_forced, timeout_ms, error)
		     : blx__error_set(error, BLX_ENOMEM, "replay: out of memory");
	OPENSSL_free(write.raw);
	if (rv < 0) {
		return rv;
	}
	replay->next++;
	*ret_path = write.path;
	*ret_result = rv;
	return blx__error_leave(0, error);
}
