/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/bundle.h"

#include "core/base/assert.h"
#include "core/base/base64.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/os/private_file.h"
#include "core/os/tls/crypto.h"
#include "store/kv/json.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define FORMAT 1
/* For several founders without keys: the secret is part of the cluster's id. A release that reads
 * only format 1 would compute another id than the other founders. */
#define FORMAT_SALTED 2

#define SUFFIX        ".bundle"
#define SECRET_SIZE   (BLX__BASE64_LEN(BLX__SECRET_LEN) + 1)

/* Frees the JSON. libjansson does not wipe what it frees. */
static void root_free(json_t *root)
{
	static const char *const secrets[] = {"key", "secret"};
	size_t i;

	for (i = 0; i < sizeof secrets / sizeof secrets[0]; i++) {
		json_t *text = json_object_get(root, secrets[i]);

		if (json_is_string(text)) {
			blx__wipe((char *)(uintptr_t)json_string_value(text),
				json_string_length(text));
		}
	}
	json_decref(root);
}

/* ---- writing --------------------------------------------------------------------- */

struct making {
	const struct blx__files *files;
	const struct blx__bundles_opts *opts;
	struct blx__keypair keys[BLX__FOUNDERS_MAX]; /* owned; zeroed without encryption */
	char secret[SECRET_SIZE];
};

static int keys_make(struct making *making, blx_error *error)
{
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && !making->opts->plain && i < making->opts->count; i++) {
		rv = blx__keypair_make(&making->keys[i], error);
	}
	return rv;
}

/* Returns a new reference, or NULL. */
static json_t *founders_json(const struct making *making)
{
	json_t *array = json_array();
	char pin[BLX__PIN_TEXT_SIZE];
	size_t i;

	for (i = 0; array != NULL && i < making->opts->count; i++) {
		const struct blx__founder *founder = &making->opts->founders[i];
		const struct blx__keypair *key = &making->keys[i];

		if (json_array_append_new(array,
			    json_pack("{s:s, s:s, s:s*}", "name", founder->name, "address",
				    founder->address, "pin",
				    key->text != NULL ? blx__pin_text(&key->pin, pin) : NULL)) !=
			0) {
			json_decref(array);
			return NULL;
		}
	}
	return array;
}

/* NULL: out of memory. */
static char *bundle_text(const struct making *making, size_t i)
{
	int format = making->opts->plain && making->opts->count > 1 ? FORMAT_SALTED : FORMAT;
	json_t *root = json_pack("{s:i, s:s, s:s, s:o, s:s, s:s*}", "format", format, "cluster",
		making->opts->cluster, "name", making->opts->founders[i].name, "members",
		founders_json(making), "secret", making->secret, "key", making->keys[i].text);
	char *text = root != NULL ? blx__json_text(root, JSON_INDENT(2)) : NULL;

	root_free(root);
	return text;
}

static int bundle_write(const struct making *making, size_t i, blx_error *error)
{
	const char *dir = making->opts->dir;
	char name[BLX__NAME_LEN_MAX + sizeof SUFFIX];
	char *text = bundle_text(making, i);
	int rv;

	(void)snprintf(name, sizeof name, "%s" SUFFIX, making->opts->founders[i].name);
	rv = text != NULL
		     ? blx__private_write(making->files, dir, name, text, error)
		     : blx__error_set(error, BLX_ENOMEM, "write %s/%s: out of memory", dir, name);
	blx__private_free(text);
	return rv;
}

/* A second set would have other keys, and a cluster of members from both could not start. */
static int check_founder(const struct making *making, size_t i, blx_error *error)
{
	const struct blx__founder *founder = &making->opts->founders[i];
	const char *dir = making->opts->dir;
	char name[BLX__NAME_LEN_MAX + sizeof SUFFIX];
	char *text;

	if (founder->pins.count > 0) {
		return blx__error_set(error, BLX_EINVAL,
			"write bundles: member %s has a pin already; give its name and address "
			"only",
			founder->name);
	}

	(void)snprintf(name, sizeof name, "%s" SUFFIX, founder->name);
	if (blx__private_read(making->files, dir, name, &text, NULL) != 0) {
		return 0;
	}
	blx__private_free(text);
	return blx__error_set(error, BLX_EEXIST,
		"write %s/%s: the file exists; use it, or remove all bundles first", dir, name);
}

static int bundles_make(struct making *making, blx_error *error)
{
	uint8_t secret[BLX__SECRET_LEN];
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && i < making->opts->count; i++) {
		rv = check_founder(making, i, error);
	}
	blx__random_bytes(secret, sizeof secret);
	blx__base64_put(secret, sizeof secret, making->secret);
	blx__wipe(secret, sizeof secret);
	rv = rv == 0 ? keys_make(making, error) : rv;
	for (i = 0; rv == 0 && i < making->opts->count; i++) {
		rv = bundle_write(making, i, error);
	}
	return rv;
}

int blx__bundles_write(
	const struct blx__files *files, const struct blx__bundles_opts *opts, blx_error *error)
{
	struct making *making = blx__calloc(1, sizeof *making);
	struct blx__found_opts found = {.cluster = opts->cluster,
		.name = opts->founders[0].name,
		.founders = opts->founders,
		.count = opts->count};
	uint8_t id[BLX__CLUSTER_ID_LEN];
	size_t i;
	int rv;

	PRE(opts->count > 0 && opts->count <= BLX__FOUNDERS_MAX);

	if (making == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "write bundles: out of memory");
	}
	*making = (struct making){.files = files, .opts = opts};
	rv = blx__found_cluster_id(&found, id, error); /* checks names and addresses */
	rv = rv == 0 ? bundles_make(making, error) : rv;
	for (i = 0; i < opts->count; i++) {
		blx__keypair_finish(&making->keys[i]);
	}
	blx__wipe(making->secret, sizeof making->secret);
	blx__free(making);
	return rv;
}

/* ---- reading --------------------------------------------------------------------- */

/* All founders have keys, or none has. */
static bool founder_read(json_t *entry, bool has_key, struct blx__founder *ret_founder)
{
	const char *pin = NULL;

	if (json_unpack(entry, "{s:s, s:s, s?:s}", "name", &ret_founder->name, "address",
		    &ret_founder->address, "pin", &pin) != 0 ||
		(pin != NULL) != has_key) {
		return false;
	}
	if (!has_key) {
		return true;
	}
	ret_founder->pins.count = 1;
	return strlen(pin) == BLX__PIN_TEXT_LEN && blx__pin_parse(pin, &ret_founder->pins.list[0]);
}

/* The id is public, so the salt must reveal nothing of the secret. */
static int salt_derive(struct blx__bundle *bundle)
{
	static const char purpose[] = "cluster id";
	uint8_t mac[BLX__MAC_LEN];
	int rv = blx__mac(bundle->secret, sizeof bundle->secret, purpose, sizeof purpose - 1, mac);

	if (rv == 0) {
		bundle->salt = blx__load_u64(mac);
	}
	return rv;
}

/* Whether names and addresses are valid is checked when the cluster is founded. *ret_why is
 * the cause of BLX_ECORRUPT, and has no value of the file. */
static int bundle_parse(json_t *root, struct blx__bundle *bundle, const char **ret_why)
{
	const char *secret;
	const char *key = NULL;
	json_t *members;
	json_t *entry;
	int format;
	size_t i;

	*ret_why = "it needs the integer format, the strings cluster, name and secret, and members";
	if (json_unpack(root, "{s:i, s:s, s:s, s:o, s:s, s?:s}", "format", &format, "cluster",
		    &bundle->cluster, "name", &bundle->name, "members", &members, "secret", &secret,
		    "key", &key) != 0) {
		return BLX_ECORRUPT;
	}
	if (format != FORMAT && format != FORMAT_SALTED) {
		return BLX_EVERSION;
	}
	*ret_why = "its secret is not valid";
	if (strlen(secret) != SECRET_SIZE - 1 ||
		!blx__base64_get(secret, BLX__SECRET_LEN, bundle->secret)) {
		return BLX_ECORRUPT;
	}
	*ret_why = "its list of members is not valid";
	if (json_array_size(members) == 0 || json_array_size(members) > BLX__FOUNDERS_MAX) {
		return BLX_ECORRUPT;
	}
	json_array_foreach(members, i, entry)
	{
		if (!founder_read(entry, key != NULL, &bundle->founders[i])) {
			return BLX_ECORRUPT;
		}
	}
	bundle->count = json_array_size(members);
	if ((format == FORMAT_SALTED || bundle->count == 1) && salt_derive(bundle) != 0) {
		return BLX_ENOMEM;
	}
	*ret_why = "its key is not valid";
	return key != NULL ? blx__keypair_parse(key, &bundle->key, NULL) : 0;
}

/* Splits the path for blx__private_read(). */
static int file_read(
	const struct blx__files *files, const char *path, char **ret_text, blx_error *error)
{
	const char *slash = strrchr(path, '/');
	BLX__CLEANUP_FREE char *dir =
		slash != NULL ? blx__strndup(path, (size_t)(slash - path)) : blx__strdup(".");

	if (dir == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", path);
	}
	return blx__private_read(files, dir, slash != NULL ? slash + 1 : path, ret_text, error);
}

int blx__bundle_read(const struct blx__files *files, const char *path,
	struct blx__bundle *ret_bundle, blx_error *error)
{
	const char *why = "it is not JSON";
	char *text;
	int rv = file_read(files, path, &text, error);

	if (rv != 0) {
		return rv;
	}
	*ret_bundle = (struct blx__bundle){.root = blx__json_loads(text, 0)};
	blx__private_free(text);
	rv = ret_bundle->root != NULL ? bundle_parse(ret_bundle->root, ret_bundle, &why)
				      : BLX_ECORRUPT;
	if (rv == 0) {
		return 0;
	}
	blx__bundle_finish(ret_bundle);
	if (rv == BLX_EVERSION || rv == BLX_ENOMEM) {
		return blx__error_set(error, rv, "read %s: %s", path,
			rv == BLX_ENOMEM ? "out of memory"
					 : "written by a newer version: upgrade this host");
	}
	return blx__error_set(error, rv,
		"read %s: not a file of \"blixard cluster init --bundle\": %s", path, why);
}

struct blx__found_opts blx__bundle_founding(const struct blx__bundle *bundle)
{
	return (struct blx__found_opts){.name = bundle->name,
		.cluster = bundle->cluster,
		.founders = bundle->founders,
		.count = bundle->count,
		.salt = bundle->salt};
}

void blx__bundle_finish(struct blx__bundle *bundle)
{
	blx__keypair_finish(&bundle->key);
	blx__wipe(bundle->secret, sizeof bundle->secret);
	if (bundle->root != NULL) {
		root_free(bundle->root);
	}
	*bundle = (struct blx__bundle){0};
}
