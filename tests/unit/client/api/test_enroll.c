/* SPDX-License-Identifier: Apache-2.0 */
/* A client of another host, from its token to its removal, against a member in this process. */
#include "client/handle/enrolled.h"
#include "one.h"
#include "support/test.h"

#include <blixard/record.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct one one;
static char file[192];
static char next[200];
static blx_client *alice;

static void begin(void)
{
	one_init(&one, false);
	(void)snprintf(file, sizeof file, "%s", dirs_path(&one.dirs, "alice.cred"));
	(void)snprintf(next, sizeof next, "%s.next", file);
}

static void end(void)
{
	blx_client_free(alice);
	alice = NULL;
	one_finish(&one);
}

static char *token_for(const char *name, int role)
{
	blx_token_opts opts = BLX_TOKEN_OPTS_INIT;
	char *token = NULL;

	opts.name = name;
	opts.role = role;
	opts.timeout_ms = ONE_LONG_MS;
	cr_assert_eq(blx_token_create(one.client, &opts, &token, &one.error), 0, "%s",
		one.error.message);
	return token;
}

static int enroll_at(const char *path, const char *token)
{
	blx_enroll_opts opts = BLX_ENROLL_OPTS_INIT;

	opts.token = token;
	opts.credentials = path;
	opts.timeout_ms = ONE_LONG_MS;
	return blx_client_enroll(&opts, &one.error);
}

static int enroll_as(const char *name, int role)
{
	char *token = token_for(name, role);
	int rv = enroll_at(file, token);

	blx_free(token);
	return rv;
}

static int open_with(const char *address, const char *credentials)
{
	blx_client_opts opts = BLX_CLIENT_OPTS_INIT;

	opts.credentials = credentials;
	opts.connect_timeout_ms = ONE_LONG_MS;
	return blx_client_open(address, &opts, &alice, &one.error);
}

static void begin_with_alice(void)
{
	begin();
	cr_assert_eq(enroll_as("alice", BLX_TOKEN_CLIENT), 0, "%s", one.error.message);
	cr_assert_eq(open_with(NULL, file), 0, "%s", one.error.message);
}

static bool exists(const char *path)
{
	return access(path, F_OK) == 0;
}

/* ---- the file ------------------------------------------------------------------------ */

Test(enroll, makes_one_private_file, .init = begin, .fini = end)
{
	struct stat stat;

	cr_assert_eq(enroll_as("alice", BLX_TOKEN_CLIENT), 0, "%s", one.error.message);

	cr_assert_eq(lstat(file, &stat), 0);
	cr_assert_eq(stat.st_mode & 0777, 0600);
	cr_assert_not(exists(next));
}

Test(enroll, a_token_makes_one_client_however_often_it_is_used, .init = begin, .fini = end)
{
	char *token = token_for("alice", BLX_TOKEN_CLIENT);
	char other[192];

	(void)snprintf(other, sizeof other, "%s", dirs_path(&one.dirs, "mallory.cred"));
	cr_assert_eq(enroll_at(file, token), 0, "%s", one.error.message);
	cr_assert_eq(enroll_at(file, token), 0, "%s", one.error.message);
	cr_assert_eq(enroll_at(other, token), BLX_EPERM);
	cr_assert_not(exists(other));
	cr_assert_eq(open_with(NULL, file), 0, "%s", one.error.message);
	blx_free(token);
}

/* The key is on disk, the token is used, and the answer did not come. */
Test(enroll, continues_after_a_lost_answer, .init = begin, .fini = end)
{
	char *token = token_for("alice", BLX_TOKEN_CLIENT);

	cr_assert_eq(enroll_at(file, token), 0, "%s", one.error.message);
	cr_assert_eq(rename(file, next), 0);

	cr_assert_eq(enroll_at(file, token), 0, "%s", one.error.message);
	cr_assert_not(exists(next));
	cr_assert_eq(open_with(NULL, file), 0, "%s", one.error.message);
	blx_free(token);
}

Test(enroll, replaces_no_other_client, .init = begin, .fini = end)
{
	cr_assert_eq(enroll_as("alice", BLX_TOKEN_CLIENT), 0, "%s", one.error.message);
	cr_assert_eq(enroll_as("bob", BLX_TOKEN_CLIENT), BLX_EEXIST);
	cr_assert_not_null(strstr(one.error.message, "credentials of alice"));
}

Test(enroll, another_file_gets_another_key_in_place_of_the_first, .init = begin, .fini = end)
{
	char first[192];

	cr_assert_eq(enroll_as("alice", BLX_TOKEN_CLIENT), 0, "%s", one.error.message);
	(void)snprintf(first, sizeof first, "%s", file);
	(void)snprintf(file, sizeof file, "%s", dirs_path(&one.dirs, "alice2.cred"));
	cr_assert_eq(enroll_as("alice", BLX_TOKEN_CLIENT), 0, "%s", one.error.message);

	cr_assert_eq(open_with(NULL, first), BLX_EPERM);
	cr_assert_eq(open_with(NULL, file), 0, "%s", one.error.message);
}

Test(enroll, refuses_what_is_no_token_for_a_client, .init = begin, .fini = end)
{
	cr_assert_eq(enroll_as("d", BLX_TOKEN_VOTER), BLX_EINVAL);
	cr_assert_eq(enroll_at(file, "blxtoken-x"), BLX_EINVAL);
	cr_assert_eq(enroll_at(file, NULL), BLX_EINVAL);
	cr_assert_eq(enroll_at(NULL, "x"), BLX_EINVAL);
	cr_assert_not(exists(file) || exists(next));
}

Test(enroll, no_error_repeats_a_token_in_the_wrong_place, .init = begin, .fini = end)
{
	char *token = token_for("alice", BLX_TOKEN_CLIENT);
	blx_value *value = NULL;

	cr_assert_lt(open_with(NULL, token), 0);
	cr_assert_not_null(strstr(one.error.message, "blxtoken-..."), "%s", one.error.message);
	cr_assert_lt(blx_get(one.client, token, NULL, &value, NULL, &one.error), 0);
	cr_assert_not_null(strstr(one.error.message, "blxtoken-..."), "%s", one.error.message);
	blx_free(token);
}

/* ---- access rules -------------------------------------------------------------------- */

static void rules_enable(const char *value)
{
	cr_assert_eq(
		blx_config_set(one.client, "acl.enabled", value, ONE_LONG_MS, NULL, &one.error), 0,
		"%s", one.error.message);
}

Test(enroll, a_token_made_under_rules_gives_no_rights_without_them, .init = begin, .fini = end)
{
	char *token;

	rules_enable("1");
	token = token_for("alice", BLX_TOKEN_CLIENT);
	rules_enable("0");
	cr_assert_eq(enroll_at(file, token), 0, "%s", one.error.message);
	blx_free(token);

	cr_assert_eq(open_with(NULL, file), BLX_EPERM);
	alice = NULL;
}

static bool status_has_hash(void)
{
	char *text;
	bool has;

	cr_assert_eq(blx_status(alice, ONE_LONG_MS, &text, &one.error), 0, "%s", one.error.message);
	cr_assert_not_null(strstr(text, "\"members\":["));
	has = strstr(text, "\"hash\":null") == NULL;
	cr_assert_eq(strstr(text, "\"keys\":null") == NULL, has);
	cr_assert_eq(strstr(text, "\"bytes\":null") == NULL, has);
	blx_free(text);
	return has;
}

/* Returns whether two answers are the same, although each request is counted. */
static bool status_is_kept(void)
{
	char *first;
	char *second;
	bool is;

	cr_assert_eq(blx_status(alice, ONE_LONG_MS, &first, &one.error), 0);
	cr_assert_eq(blx_status(alice, ONE_LONG_MS, &second, &one.error), 0);
	is = strcmp(first, second) == 0;
	blx_free(first);
	blx_free(second);
	return is;
}

Test(enroll, a_flood_of_others_does_not_make_a_status_each_time, .init = begin_with_alice,
	.fini = end)
{
	unsigned i;

	cr_assert_not(status_is_kept(), "it may do everything");
	rules_enable("1");
	for (i = 0; i < 100 && !status_is_kept(); i++) {
		/* the machine is slow, or the time was over in between */
	}
	cr_assert_lt(i, 100);
}

/* A short value can be guessed from the hashes before and after it was put. */
Test(enroll, only_administrators_get_the_hash_of_the_store, .init = begin_with_alice, .fini = end)
{
	static const char rule[] =
		"{\"subject\":\"client:alice\",\"pattern\":\"/**\",\"rights\":[\"admin\"]}";

	cr_assert(status_has_hash(), "a trusted client is one while there are no rules");
	rules_enable("1");
	cr_assert_not(status_has_hash());

	(void)one_put(&one, "/:acl/alice", rule);
	cr_assert(status_has_hash());
}

/* ---- the handle ---------------------------------------------------------------------- */

Test(enroll, a_client_uses_the_store, .init = begin_with_alice, .fini = end)
{
	one.client = alice;
	(void)one_put(&one, "/a", "1");
	one_wait_for(&one, "/a", "1");
	one.client = blx_node_client(one.node);
}

Test(enroll, addresses_and_credentials_must_fit, .init = begin, .fini = end)
{
	char address[192];

	cr_assert_eq(enroll_as("alice", BLX_TOKEN_CLIENT), 0, "%s", one.error.message);
	(void)snprintf(address, sizeof address, "unix:%s", one.socket_path);
	cr_assert_eq(open_with(address, file), BLX_EINVAL);
	cr_assert_eq(open_with("tls://127.0.0.1:1", NULL), BLX_EINVAL);
	cr_assert_eq(open_with(NULL, NULL), BLX_EINVAL);
	cr_assert_eq(open_with(NULL, "/nowhere/alice.cred"), BLX_ENOENT);
	cr_assert_eq(open_with("tls://127.0.0.1:1", file), 0, "it tries the known members, too: %s",
		one.error.message);
}

Test(enroll, a_handle_keeps_the_members_in_the_file_current, .init = begin, .fini = end)
{
	struct blx__enrolled client;
	struct blx__hosts hosts;

	cr_assert_eq(enroll_as("alice", BLX_TOKEN_CLIENT), 0, "%s", one.error.message);
	cr_assert_eq(blx__enrolled_read(file, &client, &one.error), 0);
	cr_assert_eq(client.hosts.count, 1);
	hosts = client.hosts;
	client.hosts.list[1] = client.hosts.list[0];
	(void)strcpy(client.hosts.list[1].address, "127.0.0.1:1"); /* a member of earlier */
	client.hosts.count = 2;
	cr_assert_eq(blx__enrolled_write(file, &client, &one.error), 0);
	blx__enrolled_finish(&client);

	cr_assert_eq(open_with(NULL, file), 0, "%s", one.error.message);
	one.client = alice;
	(void)one_put(&one, "/a", "1"); /* its answer comes after the one about the members */
	one.client = blx_node_client(one.node);
	blx_client_free(alice);
	alice = NULL;

	cr_assert_eq(blx__enrolled_read(file, &client, &one.error), 0);
	cr_assert(blx__hosts_equal(&client.hosts, &hosts));
	blx__enrolled_finish(&client);
}

Test(enroll, a_stranger_at_another_address_is_no_refusal, .init = begin, .fini = end)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value = NULL;
	struct one stranger;
	char address[64];

	cr_assert_eq(enroll_as("alice", BLX_TOKEN_CLIENT), 0, "%s", one.error.message);
	one_init(&stranger, false);
	(void)snprintf(address, sizeof address, "tls://%s", stranger.address);
	cr_assert_eq(open_with(address, file), 0, "the credentials name the member, too");
	one_stop(&one);

	opts.timeout_ms = 300;
	cr_assert(blx_err_is_temporary(blx_get(alice, "/a", &opts, &value, NULL, &one.error)), "%s",
		one.error.message);

	blx_client_free(alice);
	alice = NULL;
	cr_assert_eq(open_with(address, file), BLX_EPERM, "the credentials may be the wrong ones");
	one_finish(&stranger);
}

/* ---- the end ------------------------------------------------------------------------- */

static void remove_alice(void)
{
	cr_assert_eq(blx_delete(one.client, "/:clients/alice", NULL, NULL, &one.error), 0, "%s",
		one.error.message);
}

Test(enroll, a_removed_client_is_disconnected, .init = begin_with_alice, .fini = end)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch;

	cr_assert_eq(
		blx_watch_open(alice, "/a", &opts, &watch, &one.error), 0, "%s", one.error.message);
	(void)one_put(&one, "/a", "1");
	cr_assert_eq(blx_watch_next(watch, ONE_LONG_MS, &event, &one.error), 0);
	remove_alice();
	cr_assert_eq(blx_watch_next(watch, ONE_LONG_MS, &event, &one.error), BLX_EPERM, "%s",
		one.error.message);
	blx_watch_free(watch);

	blx_client_free(alice);
	cr_assert_eq(open_with(NULL, file), BLX_EPERM);
	alice = NULL;
}
