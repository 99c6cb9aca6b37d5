/* SPDX-License-Identifier: Apache-2.0 */
/* The key for secrets. It goes from root's file on one host through the pasted line to root's file
 * on another. The member never gets it, and it is in no process's arguments. */
#include "setup.h"

#include <openssl/evp.h>
#include <sys/stat.h>

#define PREFIX   "blxkey-"
#define KEY_LEN  32
#define TEXT_LEN 43 /* of a key in base64url, without padding */

bool key_is_valid(const char *word)
{
	static const char digits[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
	size_t len = strlen(PREFIX) + TEXT_LEN;

	/* The last digit has two bits that must be 0. */
	return setup_begins(word, PREFIX) && strlen(word) == len && strspn(word, digits) == len &&
	       (strchr(digits, word[len - 1]) - digits) % 4 == 0;
}

/* Converts between base64 and base64url. */
static void translate(char *text, const char from[2], const char to[2])
{
	for (; *text != '\0'; text++) {
		if (*text == from[0] || *text == from[1]) {
			*text = to[*text == from[1]];
		}
	}
}

/* Returns whether the private key belongs to the public one. */
static bool key_matches(const char *word, const char *public)
{
	unsigned char bytes[KEY_LEN + 1]; /* OpenSSL also decodes the padding */
	char text[TEXT_LEN + 2];
	size_t len = KEY_LEN;
	EVP_PKEY *key;
	bool is_derived;

	if (!key_is_valid(word)) {
		return false;
	}
	(void)snprintf(text, sizeof text, "%.43s=", word + strlen(PREFIX));
	translate(text, "-_", "+/");
	(void)EVP_DecodeBlock(bytes, (unsigned char *)text, TEXT_LEN + 1);
	key = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, bytes, KEY_LEN);
	is_derived = key != NULL && EVP_PKEY_get_raw_public_key(key, bytes, &len) == 1;
	EVP_PKEY_free(key);
	(void)EVP_EncodeBlock((unsigned char *)text, bytes, KEY_LEN);
	translate(text, "+/", "-_");
	text[TEXT_LEN] = '\0';
	return is_derived && setup_is(public, text);
}

/* An empty file says that blixard-agentd gets the key as a credential. */
static bool is_kept_elsewhere(void)
{
	struct stat status;

	return stat(BLX_SECRET_KEY_FILE, &status) == 0 && status.st_size == 0;
}

/* Returns the cluster's public key. NULL: it has none. */
static const char *public_key(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	blx_value *value = NULL;
	int rv = TRY(ctx, blx_get, "/:secret-key", READ_LATEST(ctx), &value, NULL);

	if (rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		return NULL;
	}
	must(ctx, rv);
	(void)KEEP(ctx, value);
	return ctx_format(
		ctx, "%.*s", (int)blx_value_len(value), (const char *)blx_value_data(value));
}

/* NULL: none of the private keys belongs to the public one. */
static const char *key_among(const json_t *keys, const char *public)
{
	FOREACH_ITEM (word, keys) {
		if (key_matches(json_string_value(word), public)) {
			return json_string_value(word);
		}
	}
	return NULL;
}

static bool is_given_up(const struct setup *setup)
{
	return setup_is(opt_text(&setup->ctx->args, OPT_KEY), "none");
}

/* Returns the file of --key. NULL: there is none. */
static const char *given_file(const struct setup *setup)
{
	return is_given_up(setup) ? NULL : opt_text(&setup->ctx->args, OPT_KEY);
}

json_t *key_words(struct setup *setup)
{
	const char *file = given_file(setup);

	setup_must(setup, file == NULL || access(file, F_OK) == 0, "read", file);
	return file_words(setup, file != NULL ? file : BLX_SECRET_KEY_FILE, NULL);
}

const char *key_find(struct setup *setup)
{
	const char *public = public_key(setup);
	const char *key = key_among(file_words(setup, BLX_SECRET_KEY_FILE, NULL), public);

	return key != NULL ? key : key_among(key_words(setup), public);
}

const char *key_compare(struct setup *setup, const json_t *keys, const json_t *facts)
{
	const char *file = given_file(setup) != NULL ? given_file(setup) : BLX_SECRET_KEY_FILE;
	const char *public = json_string_value(json_object_get(facts, "secret_key"));
	json_t *secrets = json_object_get(facts, "secrets");
	json_t *lost = KEEP(setup->ctx, json_array());
	const char *name;
	json_t *key;

	json_object_foreach(secrets, name, key)
	{
		if (key_among(keys, json_string_value(key)) == NULL) {
			ctx_append_new(setup->ctx, lost, json_string(name));
		}
	}
	if (public == NULL) {
		setup_note(setup, "The source has no secrets, and needs no key.");
	} else if (key_among(keys, public) != NULL && json_array_size(lost) == 0) {
		setup_note(setup, "The key in %s fits the source.", file);
	} else if (given_file(setup) != NULL) {
		return ctx_format(setup->ctx,
			"the key in %s does not fit the source's secrets; give --key a copy "
			"of " BLX_SECRET_KEY_FILE " from the time of the source",
			file);
	} else if (is_kept_elsewhere() && !is_given_up(setup)) {
		setup_note(setup, "The key is NOT checked, because " BLX_SECRET_KEY_FILE
				  " is empty. --key FILE checks a copy.");
	} else if (json_array_size(lost) == 0) {
		setup_note(setup, "The source has no secrets, so the cluster gets a new key.");
	} else if (is_given_up(setup)) {
		setup_note(setup, "These secrets are LOST, so put them again: %s.",
			ctx_fill(setup->ctx, lost, "{:list}"));
	} else {
		return ctx_format(setup->ctx,
			"this host has no key for %zu of the source's secrets, such as %s; give "
			"your copy of " BLX_SECRET_KEY_FILE
			" with --key FILE, or give those secrets "
			"up with --key none",
			json_array_size(lost), json_string_value(json_array_get(lost, 0)));
	}
	return NULL;
}

static void add_key(struct setup *setup, const char *key)
{
	if (setup->runs_services && key != NULL && key_is_valid(key) &&
		!file_has(setup, BLX_SECRET_KEY_FILE, NULL, key)) {
		file_add_line(setup, BLX_SECRET_KEY_FILE, key, FILE_FOR_ROOT);
	}
}

void key_install(struct setup *setup)
{
	struct stat status;

	if (is_kept_elsewhere()) {
		return;
	}
	/* A member that does without blixard-agentd reads the file itself. */
	if (!setup_is(config_get(setup, "agentd"), "none") &&
		stat(BLX_SECRET_KEY_FILE, &status) == 0 &&
		(status.st_uid != 0 || (status.st_mode & 077) != 0) &&
		setup_change(setup, "let only root read " BLX_SECRET_KEY_FILE)) {
		setup_must(setup,
			chown(BLX_SECRET_KEY_FILE, 0, 0) == 0 &&
				chmod(BLX_SECRET_KEY_FILE, 0600) == 0,
			"protect", BLX_SECRET_KEY_FILE);
	}
	add_key(setup, setup->invitation.key);
	FOREACH_ITEM (key, given_file(setup) != NULL ? key_words(setup) : NULL) {
		add_key(setup, json_string_value(key));
	}
}

static void key_create(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;

	if (json_array_size(file_words(setup, BLX_SECRET_KEY_FILE, NULL)) == 0 &&
		setup_change(setup, "create the key for secrets in " BLX_SECRET_KEY_FILE)) {
		must(ctx, blx_secret_key_create(BLX_SECRET_KEY_FILE, NULL, ctx->error));
	}
	if (setup_change(setup, "store the public key for secrets in the cluster")) {
		CALL(ctx, blx_secret_key_use, BLX_SECRET_KEY_FILE, ctx_left_ms(ctx), NULL);
		setup_note(setup, "Keep a copy of " BLX_SECRET_KEY_FILE " apart from your backups: "
				  "without it, the secrets in a backup are lost.");
	}
}

/* Removes the secrets that no key opens, if --key none allows that. Returns whether none is left.
 */
static bool drop_lost_secrets(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	const json_t *keys = file_words(setup, BLX_SECRET_KEY_FILE, NULL);

	FOREACH_ITEM (secret, KEEP(ctx, CALL_JSON(ctx, blx_secret_list, READ_LATEST(ctx)))) {
		const char *name = status_text(secret, "name");

		if (key_among(keys, status_text(secret, "key")) != NULL) {
			continue;
		}
		if (!is_given_up(setup)) {
			return false;
		}
		if (setup_change(setup, "remove the secret %s, whose key is lost", name)) {
			CALL(ctx, blx_secret_remove, name, ctx_left_ms(ctx));
		}
	}
	return true;
}

void key_ensure(struct setup *setup)
{
	bool is_connected = setup->ctx->client != NULL; /* a dry run may have no member */

	/* key_compare() has told a dry run what becomes of the key. */
	if (!setup->runs_services || is_kept_elsewhere() || (setup->restores && setup->is_dry)) {
		return;
	}
	if (setup->restores && drop_lost_secrets(setup) && key_find(setup) == NULL) {
		key_create(setup);
	} else if (is_connected ? public_key(setup) == NULL
				: !setup->had_member && setup->invitation.token == NULL) {
		key_create(setup);
	} else if (is_connected && key_find(setup) == NULL &&
		   !(setup->is_dry && setup->invitation.key != NULL)) {
		SETUP_FAIL(setup, BLX_EIO,
			"%s is a member, but " BLX_SECRET_KEY_FILE " lacks the cluster's key, so "
			"services with secrets cannot start here; run \"blixard setup\" on a host "
			"that has the key, and paste its line here",
			setup->name);
	}
}
