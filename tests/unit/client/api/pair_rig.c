/* SPDX-License-Identifier: Apache-2.0 */
#include "pair_rig.h"

#include "core/base/cluster_id.h"

#include <stdio.h>
#include <string.h>

struct one a;
struct one b;
char files[2][192];
blx_client *guest;

void pair_begin(void)
{
	one_init(&a, false);
	one_init(&b, false);
	(void)snprintf(files[0], sizeof files[0], "%s", dirs_path(&a.dirs, "cred"));
	(void)snprintf(files[1], sizeof files[1], "%s", dirs_path(&b.dirs, "cred"));
}

void pair_end(void)
{
	blx_client_free(guest);
	guest = NULL;
	one_finish(&a);
	one_finish(&b);
}

void start(struct one *one)
{
	one_start(one);
	one->client = blx_node_client(one->node);
}

char *token_of(struct one *one, const char *name, int role)
{
	blx_token_opts opts = BLX_TOKEN_OPTS_INIT;
	char *token = NULL;

	opts.name = name;
	opts.role = role;
	opts.timeout_ms = ONE_LONG_MS;
	OK(one, blx_token_create(one->client, &opts, &token, &one->error));
	return token;
}

int try_follow(struct one *one, const char *source)
{
	return blx_region_follow(one->client, source, 0, ONE_LONG_MS, &one->error);
}

bool has_status(struct one *one, const char *text)
{
	char *json = NULL;
	bool has = blx_region_status(one->client, ONE_LONG_MS, &json, &one->error) == 0 &&
		   strstr(json, text) != NULL;

	blx_free(json);
	return has;
}

bool has_value(struct one *one, const char *path)
{
	blx_value *value = NULL;
	int rv = blx_get_consistent(one->client, path, NULL, &value, NULL, &one->error);

	blx_value_free(value);
	return rv == 0;
}

void catch_up(struct one *one, struct one *source, const char *path)
{
	one_put(source, path, "x");
	while (!has_value(one, path)) {
	}
}

void pair_b_with_a(void)
{
	char *token = token_of(&a, "b", BLX_TOKEN_REGION);

	OK(&b, try_follow(&b, token));
	blx_free(token);
	catch_up(&b, &a, "/paired");
}

struct blx__pair pair_of(struct one *one)
{
	struct blx__pair pair;
	char *status;

	OK(one, blx_status(one->client, ONE_LONG_MS, &status, &one->error));
	cr_assert(blx__pair_of_status(status, &pair));
	blx_free(status);
	return pair;
}

const char *with_id(const char *prefix, struct one *one)
{
	static char text[64];
	struct blx__pair pair = pair_of(one);

	(void)snprintf(text, sizeof text, "%s", prefix);
	blx__cluster_id_text(pair.id, text + strlen(prefix));
	return text;
}

void enroll(struct one *one, const char *file)
{
	blx_enroll_opts opts = BLX_ENROLL_OPTS_INIT;
	char *token = token_of(one, "alice", BLX_TOKEN_CLIENT);

	opts.token = token;
	opts.credentials = file;
	opts.timeout_ms = ONE_LONG_MS;
	OK(one, blx_client_enroll(&opts, &one->error));
	blx_free(token);
}

int open_guest(const char *file, const char *other)
{
	blx_client_opts opts = BLX_CLIENT_OPTS_INIT;

	blx_client_free(guest);
	guest = NULL;
	opts.credentials = file;
	opts.other_credentials = other;
	opts.connect_timeout_ms = ONE_LONG_MS;
	return blx_client_open(NULL, &opts, &guest, &a.error);
}

int put(const char *path)
{
	return blx_put(guest, path, "x", 1, NULL, NULL, &a.error);
}

void promote(struct one *one, uint32_t flags)
{
	OK(one, blx_region_promote(one->client, flags, ONE_LONG_MS, &one->error));
}
