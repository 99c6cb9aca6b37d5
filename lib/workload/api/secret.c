/* SPDX-License-Identifier: Apache-2.0 */
#include <blixard/secret.h>

#include "client/kit/change.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/tls/crypto.h"
#include "core/os/tls/seal.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/record/input/kept.h"
#include "store/record/input/secret.h"
#include "store/record/service/unit_strings.h"

#include <blixard/txn.h>
#include <stdio.h>

#define DIR      "/" BLX__SECRETS_DIR
#define KEPT_DIR "/" BLX__KEPT_DIR
#define KEY_PATH "/" BLX__SECRET_KEY

/* Attempts of a write while others change the same secret, or the key. */
#define TRIES_MAX 64

/* Secrets that one request reads. */
#define PAGE 64

_Static_assert(BLX__SEALED_SIZE(BLX_SECRET_LEN_MAX) <= BLX__SECRET_SEALED_SIZE, "it fits a record");
_Static_assert(BLX__SEAL_PUBLIC_SIZE == BLX__SECRET_KEY_SIZE, "so does a key");

/* The cluster's public key, as it was read. */
struct current_key {
	char public[BLX__SECRET_KEY_SIZE];
	uint64_t revision;
};

static int no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "secrets: out of memory");
}

static int path_of(
	blx_client *client, const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error)
{
	if (client == NULL || name == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "secret: client and name must not be NULL");
	}
	(void)snprintf(ret_path, BLX__PATH_TEXT_SIZE, DIR "/%.200s", name);
	return blx__secret_name_ok(name)
		       ? 0
		       : blx__error_set(error, BLX_EINVAL,
				 "\"%.80s\": must be " BLX__SECRET_NAME_MUST_BE, name);
}

/* *ret_value is NULL if the path has no value. */
static int read_value(blx_client *client, const char *path, uint64_t until_ns,
	blx_value **ret_value, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	int rv;

	opts.timeout_ms = blx__left_ms(until_ns);
	*ret_value = NULL;
	rv = blx_get_consistent(client, path, &opts, ret_value, NULL, error);
	return rv == BLX_ENOENT || rv == BLX_ENOVALUE ? blx__error_leave(0, error) : rv;
}

/* The revision is 0 if the cluster has no key. */
static int read_key(
	blx_client *client, uint64_t until_ns, struct current_key *ret_key, blx_error *error)
{
	blx_value *value;
	int rv = read_value(client, KEY_PATH, until_ns, &value, error);

	*ret_key = (struct current_key){.revision = 0};
	if (value != NULL && blx_value_len(value) == sizeof ret_key->public - 1) {
		memcpy(ret_key->public, blx_value_data(value), blx_value_len(value));
		ret_key->revision = blx_value_revision(value);
	}
	blx_value_free(value);
	return rv;
}

/* A change of one secret. */
struct sealing {
	blx_client *client;
	uint64_t until_ns;
	struct current_key key;
	const char *name;
	char path[BLX__PATH_TEXT_SIZE]; /* of the record */
	uint64_t revision;              /* of the record; 0: there is none */
	struct blx__secret *secret;     /* owned; with the version and the time to write */
	blx_txn *txn; /* borrowed; gets the write. NULL: it is committed at once */
};

/* The guard on the key lets no secret for the previous key follow a rotation. */
static int add_sealed(
	const struct sealing *sealing, const char *text, blx_txn *txn, blx_error *error)
{
	const char *path = sealing->path;
	int rv = blx_txn_if_revision(txn, KEY_PATH, sealing->key.revision);

	if (rv == 0) {
		rv = sealing->revision != 0 ? blx_txn_if_revision(txn, path, sealing->revision)
					    : blx_txn_if_absent(txn, path);
	}
	rv = rv != 0 ? rv : blx_txn_put(txn, path, text, strlen(text));
	return rv == 0 ? 0
		       : blx__error_set(error, rv, "secret %s: the transaction cannot take it: %s",
				 sealing->name, blx_strerror(rv));
}

static int commit_sealed(const struct sealing *sealing, const char *text, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn *txn;
	int rv;

	if (blx_txn_create(&txn) != 0) {
		return no_memory(error);
	}
	rv = add_sealed(sealing, text, txn, error);
	opts.timeout_ms = blx__left_ms(sealing->until_ns);
	rv = rv != 0 ? rv : blx_txn_commit(sealing->client, txn, &opts, NULL, error);
	blx_txn_free(txn);
	return rv;
}

/* Notes whether a host would refuse the value as a variable. BLX_ENOMEM. */
static int note_binary(struct blx__secret *secret, const void *value, size_t len)
{
	char *string = blx__calloc(1, len + 1);

	if (string == NULL) {
		return BLX_ENOMEM;
	}
	memcpy(string, value, len);
	secret->is_binary = strlen(string) != len || blx__unit_string_check("", string, NULL) != 0;
	blx__wipe(string, len);
	blx__free(string);
	return 0;
}

/* BLX_ECONFLICT: the record or the key has changed. */
static int write_sealed(struct sealing *sealing, const void *value, size_t len, blx_error *error)
{
	struct blx__secret *secret = sealing->secret;
	BLX__CLEANUP_FREE char *text = NULL;
	int rv = blx__random_check(error);

	if (rv != 0) {
		return rv;
	}
	rv = blx__seal(sealing->key.public, sealing->name, value, len, secret->sealed);
	if (rv != 0) {
		return rv != BLX_EINVAL
			       ? no_memory(error)
			       : blx__error_set(error, BLX_ECORRUPT,
					 KEY_PATH " is no usable key; run \"blixard secret "
						  "use-key\"");
	}
	memcpy(secret->key, sealing->key.public, sizeof secret->key);
	text = note_binary(secret, value, len) == 0
		       ? blx__record_encode(&blx__secret_record, secret, NULL)
		       : NULL;
	if (text == NULL) {
		return no_memory(error);
	}
	return sealing->txn != NULL ? add_sealed(sealing, text, sealing->txn, error)
				    : commit_sealed(sealing, text, error);
}

/* ---- put and remove ------------------------------------------------------------- */

/* A record that is no secret counts as version 0, so that a put can replace it. */
static int prepare_put(struct sealing *sealing, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__secret *before = NULL;
	blx_value *value = NULL;
	int rv = read_key(sealing->client, sealing->until_ns, &sealing->key, error);

	if (rv == 0 && sealing->key.revision == 0) {
		return blx__error_set(error, BLX_ENOENT,
			"secret %s: the cluster has no key for secrets; run \"blixard secret "
			"keygen\", copy the file to the hosts, and run \"blixard secret use-key\"",
			sealing->name);
	}
	rv = rv != 0 ? rv
		     : read_value(sealing->client, sealing->path, sealing->until_ns, &value, error);
	sealing->revision = value != NULL ? blx_value_revision(value) : 0;
	if (value != NULL && blx__secret_decode(blx_value_data(value), blx_value_len(value),
				     &before, NULL) == BLX_ENOMEM) {
		rv = no_memory(error);
	}
	blx_value_free(value);
	sealing->secret->version = before != NULL ? before->version + 1 : 1;
	sealing->secret->updated_at = blx__wall_ns();
	return rv;
}

static int put(blx_txn *txn, blx_client *client, const char *name, const void *value, size_t len,
	uint32_t timeout_ms, uint64_t *ret_version, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__secret *secret = NULL;
	struct sealing sealing = {
		.client = client, .until_ns = blx__until_ns(timeout_ms), .name = name, .txn = txn};
	int rv = path_of(client, name, sealing.path, error);

	if (rv != 0) {
		return rv;
	}
	if (value == NULL || len == 0 || len > BLX_SECRET_LEN_MAX) {
		return blx__error_set(error, len > BLX_SECRET_LEN_MAX ? BLX_ETOOBIG : BLX_EINVAL,
			"secret %s: the value must have 1 to %d bytes", name, BLX_SECRET_LEN_MAX);
	}
	sealing.secret = secret = blx__calloc(1, sizeof *secret);
	if (secret == NULL) {
		return no_memory(error);
	}
	rv = BLX_ECONFLICT;
	for (int tries = 0; rv == BLX_ECONFLICT && tries < TRIES_MAX; tries++) {
		rv = prepare_put(&sealing, error);
		rv = rv != 0 ? rv : write_sealed(&sealing, value, len, error);
	}
	if (rv == 0 && ret_version != NULL) {
		*ret_version = (uint64_t)secret->version;
	}
	return rv;
}

int blx_secret_put(blx_client *client, const char *name, const void *value, size_t len,
	uint32_t timeout_ms, uint64_t *ret_version, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	return put(NULL, client, name, value, len, timeout_ms, ret_version, error);
}

int blx_txn_put_secret(blx_txn *txn, blx_client *client, const char *name, const void *value,
	size_t len, uint32_t timeout_ms, uint64_t *ret_version, blx_error *error)
{
	BLX__ENTER(error);

	return txn != NULL ? put(txn, client, name, value, len, timeout_ms, ret_version, error)
			   : blx__error_set(error, BLX_EINVAL, "secret: txn must not be NULL");
}

int blx_secret_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BLX__PATH_TEXT_SIZE];
	int rv = path_of(client, name, path, error);

	opts.timeout_ms = timeout_ms;
	return rv != 0 ? rv : blx_delete(client, path, &opts, NULL, error);
}

/* ---- all secrets ---------------------------------------------------------------- */

/* The callback may change the record. */
typedef int secret_cb(
	const blx_list_entry *entry, struct blx__secret *secret, void *data, blx_error *error);

/* Skips values that are no secrets. Sets after to the last name. */
static int each_of_page(const blx_list *list, char after[BLX__PATH_TEXT_SIZE], secret_cb *cb,
	void *data, blx_error *error)
{
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < blx_list_count(list); i++) {
		BLX__CLEANUP_FREE struct blx__secret *secret = NULL;
		blx_list_entry entry = BLX_LIST_ENTRY_INIT;

		(void)blx_list_at(list, i, &entry);
		(void)snprintf(after, BLX__PATH_TEXT_SIZE, "%s", entry.name);
		if (entry.value != NULL && blx__secret_decode(entry.value, entry.value_len, &secret,
						   NULL) == BLX_ENOMEM) {
			rv = no_memory(error);
		} else if (secret != NULL) {
			rv = cb(&entry, secret, data, error);
		}
	}
	return rv;
}

static int each_secret(blx_client *client, const char *dir, const blx_read_opts *read,
	uint64_t until_ns, secret_cb *cb, void *data, blx_error *error)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	char after[BLX__PATH_TEXT_SIZE] = "";
	bool has_more = true;
	int rv = 0;

	opts.consistency = read->consistency;
	opts.min_revision = read->min_revision;
	opts.max_age_ms = read->max_age_ms;
	opts.flags = BLX_LIST_TREE;
	opts.limit = PAGE;
	while (rv == 0 && has_more) {
		blx_list *list = NULL;

		opts.timeout_ms = blx__left_ms(until_ns);
		opts.after = after[0] != '\0' ? after : NULL;
		rv = blx_list_children(client, dir, &opts, &list, error);
		if (rv == 0) {
			has_more = blx_list_more(list);
			rv = each_of_page(list, after, cb, data, error);
			blx_list_free(list);
		}
	}
	return rv;
}

static int describe_secret(
	const blx_list_entry *entry, struct blx__secret *secret, void *data, blx_error *error)
{
	char time[BLX__TIME_SIZE];

	blx__time_format(secret->updated_at, time);
	return json_array_append_new(data, json_pack("{s:s, s:I, s:s, s:s}", "name", entry->name,
						   "version", (json_int_t)secret->version,
						   "updated_at", time, "key", secret->key)) == 0
		       ? 0
		       : no_memory(error);
}

int blx_secret_list(
	blx_client *client, const blx_read_opts *opts, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	blx_read_opts read;
	json_t *list;
	char *text;
	int rv;

	if (client == NULL || ret_json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "list secrets: client and ret_json must not be NULL");
	}
	if (BLX__OPTS(&read, opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	list = json_array();
	rv = each_secret(
		client, DIR, &read, blx__until_ns(read.timeout_ms), describe_secret, list, error);
	text = rv == 0 ? blx__json_text(list, JSON_COMPACT) : NULL;
	json_decref(list);
	if (text == NULL) {
		return rv != 0 ? rv : no_memory(error);
	}
	*ret_json = text;
	return 0;
}

/* ---- keys ----------------------------------------------------------------------- */

int blx_secret_key_create(const char *file, char **ret_public, blx_error *error)
{
	BLX__ENTER(error);

	char *public;
	int rv;

	if (file == NULL || file[0] == '\0') {
		return blx__error_set(error, BLX_EINVAL, "create a key: the file needs a name");
	}
	public = blx__malloc(BLX__SEAL_PUBLIC_SIZE);
	rv = public != NULL ? blx__seal_keys_add(file, public, error) : no_memory(error);
	if (rv == 0 && ret_public != NULL) {
		*ret_public = public;
	} else {
		blx__free(public);
	}
	return rv;
}

struct rotation {
	struct sealing sealing;
	const char *file;
	struct blx__seal_keys *keys; /* owned */
	bool is_dry;                 /* only checks that each secret can be decrypted */
	bool is_at_kept;             /* it is at the versions that deployments keep */
	bool has_conflicts;
	size_t count;
};

static const char *newest_key(const struct rotation *rotation)
{
	return rotation->keys->keys[rotation->keys->count - 1].public;
}

static int rotate_secret(
	const blx_list_entry *entry, struct blx__secret *secret, void *data, blx_error *error)
{
	struct rotation *rotation = data;
	const struct blx__seal_key *key = blx__seal_keys_find(rotation->keys, secret->key);
	const char *name = rotation->is_at_kept ? blx__kept_secret_name(entry->name) : entry->name;
	uint8_t *value = NULL;
	size_t len = 0;
	int rv;

	if (name == NULL || strcmp(secret->key, newest_key(rotation)) == 0) {
		return 0;
	}
	rv = key != NULL ? blx__unseal(key, name, secret->sealed, &value, &len) : BLX_ECORRUPT;
	if (rv == BLX_ENOMEM) {
		return no_memory(error);
	}
	if (rv != 0 || len == 0 || len > BLX_SECRET_LEN_MAX) {
		rv = blx__error_set(error, BLX_EPERM,
			"no key in %.120s decrypts %sthe secret %.128s; add its key to the file, "
			"or remove the secret",
			rotation->file, rotation->is_at_kept ? "a kept version of " : "", name);
	} else if (!rotation->is_dry) {
		(void)snprintf(rotation->sealing.path, sizeof rotation->sealing.path, "%s/%.1000s",
			rotation->is_at_kept ? KEPT_DIR : DIR, entry->name);
		rotation->sealing.name = name;
		rotation->sealing.revision = entry->revision;
		rotation->sealing.secret = secret;
		rv = write_sealed(&rotation->sealing, value, len, error);
		rotation->count += rv == 0 && !rotation->is_at_kept;
	}
	blx__unsealed_free(value, len);
	rotation->has_conflicts = rotation->has_conflicts || rv == BLX_ECONFLICT;
	return rv == BLX_ECONFLICT ? blx__error_leave(0, error) : rv;
}

/* The kept versions come last, because the leader may keep a current one meanwhile. */
static int rotate_all(struct rotation *rotation, bool is_dry, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	struct sealing *sealing = &rotation->sealing;
	int rv;

	opts.consistency = BLX_READ_LINEARIZABLE;
	rotation->is_dry = is_dry;
	rotation->has_conflicts = false;
	rotation->is_at_kept = false;
	rv = each_secret(
		sealing->client, DIR, &opts, sealing->until_ns, rotate_secret, rotation, error);
	if (rv != 0) {
		return rv;
	}
	rotation->is_at_kept = true;
	return each_secret(sealing->client, KEPT_DIR, &opts, sealing->until_ns, rotate_secret,
		rotation, error);
}

static int publish_key(struct rotation *rotation, blx_error *error)
{
	struct sealing *sealing = &rotation->sealing;
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;

	memcpy(sealing->key.public, newest_key(rotation), sizeof sealing->key.public);
	opts.timeout_ms = blx__left_ms(sealing->until_ns);
	return blx_put(sealing->client, KEY_PATH, sealing->key.public, strlen(sealing->key.public),
		&opts, &sealing->key.revision, error);
}

/* A secret that was put meanwhile has the new key, so the second pass has no conflict unless the
 * key changes again. */
static int rotate_after_publishing(struct rotation *rotation, blx_error *error)
{
	int rv = rotate_all(rotation, false, error);

	if (rv == 0 && rotation->has_conflicts) {
		rv = rotate_all(rotation, false, error);
	}
	return rv != 0 || !rotation->has_conflicts ? rv
						   : blx__error_set(error, BLX_ECONFLICT,
							     "use the key of %.200s: another "
							     "client changes the key at the same "
							     "time",
							     rotation->file);
}

int blx_secret_key_use(blx_client *client, const char *file, uint32_t timeout_ms, size_t *ret_count,
	blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct rotation rotation = {
		.sealing = {.client = client, .until_ns = blx__until_ns(timeout_ms)}, .file = file};
	int rv;

	if (client == NULL || file == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "use a key: client and file must not be NULL");
	}
	rv = blx__seal_keys_read(file, &rotation.keys, error);
	rv = rv != 0 ? rv : rotate_all(&rotation, true, error);
	rv = rv != 0 ? rv : publish_key(&rotation, error);
	if (rv == 0) {
		BLX__WRITTEN();
		rv = rotate_after_publishing(&rotation, error);
	}
	if (rv == 0 && ret_count != NULL) {
		*ret_count = rotation.count;
	}
	blx__seal_keys_free(rotation.keys);
	return rv;
}
