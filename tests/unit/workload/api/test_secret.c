/* SPDX-License-Identifier: Apache-2.0 */
/* Secrets, their keys, and the fields of a service that name its inputs. */
#include "core/os/tls/seal.h"
#include "one.h"
#include "store/record/input/secret.h"
#include "support/quoted.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static struct one one;
static char key_file[200];

static void use_new_key(size_t expected)
{
	size_t count = SIZE_MAX;

	cr_assert_eq(blx_secret_key_create(key_file, NULL, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_secret_key_use(one.client, key_file, ONE_LONG_MS, &count, &one.error), 0,
		"%s", one.error.message);
	cr_assert_eq(count, expected);
}

static void begin(void)
{
	one_init(&one, false);
	(void)snprintf(key_file, sizeof key_file, "%s.key", one.data_dir);
}

static void end(void)
{
	one_finish(&one);
}

static int put(const char *name, const char *value)
{
	return blx_secret_put(
		one.client, name, value, strlen(value), ONE_LONG_MS, NULL, &one.error);
}

/* Free the result with blx_free(). */
static struct blx__secret *stored(const char *name)
{
	struct blx__secret *secret = NULL;
	blx_value *value = NULL;
	char path[200];

	(void)snprintf(path, sizeof path, "/:secrets/%s", name);
	cr_assert_eq(blx_get(one.client, path, NULL, &value, NULL, NULL), 0);
	cr_assert_eq(
		blx__secret_decode(blx_value_data(value), blx_value_len(value), &secret, NULL), 0);
	blx_value_free(value);
	return secret;
}

/* Decrypts with the newest key, as a host does. */
static int unseal(const char *name, const char *sealed, const void *expected, size_t expected_len)
{
	struct blx__seal_keys *keys = NULL;
	uint8_t *value = NULL;
	size_t len = 0;
	int rv;

	cr_assert_eq(blx__seal_keys_read(key_file, &keys, NULL), 0);
	rv = blx__unseal(&keys->keys[keys->count - 1], name, sealed, &value, &len);
	cr_assert(rv != 0 || (len == expected_len && memcmp(value, expected, len) == 0));
	blx__unsealed_free(value, len);
	blx__seal_keys_free(keys);
	return rv;
}

Test(secret, any_bytes_up_to_the_limit_come_back, .init = begin, .fini = end)
{
	static const size_t lens[] = {1, 59, 60, 61, BLX_SECRET_LEN_MAX};
	static uint8_t value[BLX_SECRET_LEN_MAX + 1];
	uint64_t version = 0;

	for (size_t i = 0; i < sizeof value; i++) {
		value[i] = (uint8_t)(i * 7);
	}
	use_new_key(0);
	for (size_t i = 0; i < sizeof lens / sizeof lens[0]; i++) {
		struct blx__secret *secret;

		cr_assert_eq(blx_secret_put(one.client, "app/db", value, lens[i], ONE_LONG_MS,
				     &version, &one.error),
			0, "%s", one.error.message);
		cr_assert_eq(version, i + 1);
		secret = stored("app/db");
		cr_assert_eq(unseal("app/db", secret->sealed, value, lens[i]), 0);
		blx_free(secret);
	}
	cr_assert_eq(
		blx_secret_put(one.client, "a", value, sizeof value, 0, NULL, NULL), BLX_ETOOBIG);
	cr_assert_eq(put("a", ""), BLX_EINVAL);
}

Test(secret, a_changed_or_renamed_record_does_not_decrypt, .init = begin, .fini = end)
{
	struct blx__secret *secret;

	use_new_key(0);
	cr_assert_eq(put("a", "hunter2"), 0);
	secret = stored("a");
	cr_assert_eq(unseal("b", secret->sealed, "", 0), BLX_ECORRUPT);
	for (size_t i = strlen(secret->sealed); i-- > 0;) {
		char was = secret->sealed[i];

		secret->sealed[i] = was == 'A' ? 'Q' : 'A';
		cr_assert_eq(unseal("a", secret->sealed, "", 0), BLX_ECORRUPT, "at %zu", i);
		secret->sealed[i] = was;
	}
	cr_assert_eq(unseal("a", secret->sealed, "hunter2", 7), 0);
	for (size_t i = strlen(secret->sealed); i-- > 0;) {
		secret->sealed[i] = '\0';
		cr_assert_eq(unseal("a", secret->sealed, "", 0), BLX_ECORRUPT, "cut at %zu", i);
	}
	blx_free(secret);
}

Test(secret, mistakes_are_refused, .init = begin, .fini = end)
{
	static const char *const names[] = {"", "/a", "a/", "a//b", "../a", "a/../b", "a b", "a*"};

	cr_assert_eq(put("a", "x"), BLX_ENOENT);
	cr_assert_not_null(strstr(one.error.message, "secret keygen"));
	use_new_key(0);
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		cr_assert_eq(put(names[i], "x"), BLX_EINVAL, "%s", names[i]);
	}
	cr_assert_eq(blx_put(one.client, "/:secrets/a", "hunter2", 7, NULL, NULL, &one.error),
		BLX_EINVAL);
	cr_assert_null(strstr(one.error.message, "hunter2"));
	cr_assert_eq(blx_put(one.client, "/:secret-key", "x", 1, NULL, NULL, NULL), BLX_EINVAL);
	cr_assert_eq(blx_secret_remove(one.client, "a", ONE_LONG_MS, NULL), BLX_ENOENT);
}

Test(secret, a_new_key_keeps_values_and_versions, .init = begin, .fini = end)
{
	struct blx__secret *before;
	struct blx__secret *after;
	char *list = NULL;
	size_t count = 1;
	char name[16];

	use_new_key(0);
	for (unsigned i = 0; i < 70; i++) { /* more than one page */
		(void)snprintf(name, sizeof name, "app/%u", i);
		cr_assert_eq(put(name, "hunter2"), 0);
	}
	cr_assert_eq(blx_secret_remove(one.client, "app/0", ONE_LONG_MS, NULL), 0);
	before = stored("app/9");
	use_new_key(69);
	after = stored("app/9");
	cr_assert_str_neq(before->key, after->key);
	cr_assert(before->version == after->version && before->updated_at == after->updated_at);
	cr_assert_eq(unseal("app/9", after->sealed, "hunter2", 7), 0);
	cr_assert_eq(blx_secret_key_use(one.client, key_file, ONE_LONG_MS, &count, NULL), 0);
	cr_assert_eq(count, 0);
	cr_assert_eq(blx_secret_list(one.client, NULL, &list, NULL), 0);
	cr_assert_not_null(strstr(list, "{\"name\":\"app/9\",\"version\":1,"));
	cr_assert_null(strstr(list, "\"app/0\""));
	cr_assert_null(strstr(list, after->sealed));
	blx_free(list);
	blx_free(before);
	blx_free(after);
}

Test(secret, a_file_without_the_previous_key_changes_nothing, .init = begin, .fini = end)
{
	struct blx__secret *a;
	struct blx__secret *b;

	use_new_key(0);
	cr_assert_eq(put("a", "x"), 0);
	cr_assert_eq(remove(key_file), 0);
	cr_assert_eq(blx_secret_key_create(key_file, NULL, NULL), 0);
	cr_assert_eq(
		blx_secret_key_use(one.client, key_file, ONE_LONG_MS, NULL, &one.error), BLX_EPERM);
	cr_assert_not_null(strstr(one.error.message, "the secret a;"));
	cr_assert_eq(put("b", "x"), 0);
	a = stored("a");
	b = stored("b");
	cr_assert_str_eq(a->key, b->key);
	blx_free(a);
	blx_free(b);
}

Test(secret, a_key_file_is_private_and_no_other_file_is_overwritten, .init = begin, .fini = end)
{
	struct stat is;
	FILE *file;

	use_new_key(0);
	cr_assert(stat(key_file, &is) == 0 && (is.st_mode & 0777) == 0600);
	cr_assert_eq(chmod(key_file, 0644), 0);
	cr_assert_eq(blx_secret_key_use(one.client, key_file, ONE_LONG_MS, NULL, NULL), BLX_EPERM);
	cr_assert_eq(chmod(key_file, 0600), 0);
	file = fopen(key_file, "ae");
	cr_assert(file != NULL && fputs("hunter2\n", file) >= 0 && fclose(file) == 0);
	cr_assert_eq(blx_secret_key_create(key_file, NULL, &one.error), BLX_ECORRUPT);
	cr_assert_not_null(strstr(one.error.message, ".key:3:"), "%s", one.error.message);
	cr_assert_null(strstr(one.error.message, "hunter2"));
}

/* ---- definitions ---------------------------------------------------------------- */

static int define(const char *text)
{
	const char *json = quoted(text);
	blx_record *record = NULL;
	int rv = blx_record_create(BLX_RECORD_SERVICE, json, strlen(json), &record, &one.error);

	rv = rv != 0 ? rv : blx_service_define(one.client, "web", record, ONE_LONG_MS, &one.error);
	blx_record_free(record);
	return rv;
}

static int set(const char *changes)
{
	return blx_service_set(one.client, "web", quoted(changes), ONE_LONG_MS, NULL, &one.error);
}

static void has_env(const char *expected)
{
	blx_record *web = NULL;
	char *json = NULL;

	cr_assert_eq(blx_record_get(one.client, BLX_RECORD_SERVICE, "web", NULL, &web, NULL), 0);
	cr_assert_eq(blx_record_json(web, "env", &json, NULL), 0);
	cr_assert_str_eq(json, quoted(expected));
	blx_free(json);
	blx_record_free(web);
}

Test(inputs, a_change_keeps_the_other_variables, .init = begin, .fini = end)
{
	cr_assert_eq(define("{'env': {'B': '', 'A': 'x=y'}}"), 0, "%s", one.error.message);
	has_env("{'A':'x=y','B':''}");
	cr_assert_eq(set("{'env': {'A': null, 'C': '3'}}"), 0, "%s", one.error.message);
	has_env("{'B':'','C':'3'}");
	cr_assert_eq(set("{'env': null}"), 0);
	has_env("{}");
}

Test(inputs, no_way_to_define_drops_an_invalid_value, .init = begin, .fini = end)
{
	char large[5000];
	const char *const invalid[] = {"{'env': ['A=1']}", "{'env': {'A': 1}}",
		"{'env': {'1A': ''}}", "{'env': {'A=B': ''}}", "{'env': {'': ''}}",
		"{'env': {'A': '\\u001b'}}", "{'env': {'BLIXARD_EPOCH': '9'}}",
		"{'secrets': {'../a': 'a'}}", "{'secrets': {'a': '/a'}}",
		"{'files': {'a': '/app/a'}}", "{'files': {'a': '/:files/'}}",
		"{'files': {'a': '/:files/a'}, 'secrets': {'a': 'a'}}", "{'enforce': true}",
		"{'enforce': ['disk']}", "{'enforce': ['memory'], 'cpu': 1}",
		"{'env': {'A': ''}, 'manager': 'driver:x'}",
		"{'env': {'A': ''}, 'manager': 'user:7'}", large};
	blx_txn *txn = NULL;

	(void)snprintf(large, sizeof large, "{'env': {'A': '%04093d'}}", 0);
	cr_assert_eq(define("{}"), 0);
	cr_assert_eq(blx_txn_create(&txn), 0);
	for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++) {
		char copies[sizeof large + 16];

		(void)snprintf(copies, sizeof copies, "{'copies': 0, %s", invalid[i] + 1);
		cr_assert_eq(define(invalid[i]), BLX_EINVAL, "%s", invalid[i]);
		cr_assert_eq(set(invalid[i]), BLX_EINVAL, "%s", invalid[i]);
		cr_assert_eq(blx_txn_define(txn, BLX_RECORD_SERVICE, "db", quoted(invalid[i]), NULL,
				     NULL, NULL),
			BLX_EINVAL, "%s", invalid[i]);
		cr_assert_eq(blx_deployment_define(one.client, "app", quoted(copies), ONE_LONG_MS,
				     NULL, NULL, NULL),
			BLX_EINVAL, "%s", copies);
	}
	blx_txn_free(txn);
	(void)snprintf(large, sizeof large, "{'env': {'A': '%04092d'}}", 0);
	cr_assert_eq(define(large), 0, "%s", one.error.message);
}

static blx_txn *pair_of(const char *value, uint64_t expected_version)
{
	static const char *const names[] = {"tls/cert", "tls/key"};
	blx_txn *txn = NULL;

	cr_assert_eq(blx_txn_create(&txn), 0);
	for (size_t i = 0; i < 2; i++) {
		uint64_t version = 0;

		cr_assert_eq(blx_txn_put_secret(txn, one.client, names[i], value, strlen(value),
				     ONE_LONG_MS, &version, &one.error),
			0, "%s", one.error.message);
		cr_assert_eq(version, expected_version);
	}
	return txn;
}

static int commit(blx_txn *txn)
{
	int rv = blx_txn_commit(one.client, txn, NULL, NULL, &one.error);

	blx_txn_free(txn);
	return rv;
}

static void assert_stored(const char *name, const char *value)
{
	struct blx__secret *secret = stored(name);

	cr_assert_eq(unseal(name, secret->sealed, value, strlen(value)), 0);
	blx_free(secret);
}

Test(secret, a_transaction_puts_all_of_its_secrets_or_none, .init = begin, .fini = end)
{
	blx_txn *txn;

	use_new_key(0);
	cr_assert_eq(commit(pair_of("one", 1)), 0, "%s", one.error.message);
	assert_stored("tls/key", "one");

	txn = pair_of("two", 2);
	cr_assert_eq(put("tls/key", "other"), 0);
	cr_assert_eq(commit(txn), BLX_ECONFLICT);
	assert_stored("tls/cert", "one");

	cr_assert_eq(put("tls/cert", "other"), 0);
	txn = pair_of("three", 3);
	use_new_key(2);
	cr_assert_eq(commit(txn), BLX_ECONFLICT);
	cr_assert_eq(blx_txn_put_secret(NULL, one.client, "a", "x", 1, 0, NULL, NULL), BLX_EINVAL);
}
