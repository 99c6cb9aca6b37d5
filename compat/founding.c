/* SPDX-License-Identifier: Apache-2.0 */
/* Makes data directories: for initial members without pins, and for joiners without a token. */
#include "base.h"
#include "node.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define MEMBERS_MAX 64

void blx_compat_init_opts_init(blx_compat_init_opts *opts)
{
	BLX__COMPAT_OPTS(opts, NULL);
}

void blx_compat_join_opts_init(blx_compat_join_opts *opts)
{
	BLX__COMPAT_OPTS(opts, NULL);
}

void blx_compat_recover_opts_init(blx_compat_recover_opts *opts)
{
	BLX__COMPAT_OPTS(opts, NULL);
}

/* ---- initial members ------------------------------------------------------------------ */

/* Returns to, or NULL for a list that libblixard refuses by its count. */
static const blx_member *convert_members(
	const blx_compat_member *from, size_t count, blx_member to[MEMBERS_MAX])
{
	size_t i;

	if (from == NULL || count > MEMBERS_MAX) {
		return NULL;
	}
	for (i = 0; i < count; i++) {
		to[i] = (blx_member){.name = from[i].name, .address = from[i].address};
	}
	return to;
}

/* A sole member gets a key. Several cannot: each is made alone, and knows only the list. */
int blx_compat_cluster_init(const blx_compat_init_opts *opts, blx_error *error)
{
	blx_init_opts init = BLX_INIT_OPTS_INIT;
	blx_member members[MEMBERS_MAX];
	blx_compat_init_opts old;

	BLX__COMPAT_OPTS(&old, opts);
	init.data_dir = old.data_dir;
	init.name = old.name;
	init.cluster = old.cluster;
	init.members = convert_members(old.members, old.members_count, members);
	init.members_count = old.members_count;
	init.flags = old.members_count > 1 ? BLX_INIT_NO_SECRET : 0;
	return blx_cluster_init(&init, error);
}

int blx_compat_recover(const blx_compat_recover_opts *opts, char **ret_plan, blx_error *error)
{
	blx_recover_opts recover = BLX_RECOVER_OPTS_INIT;
	blx_member members[MEMBERS_MAX];
	blx_compat_recover_opts old;

	BLX__COMPAT_OPTS(&old, opts);
	recover.from = old.from;
	recover.data_dir = old.data_dir;
	recover.name = old.name;
	recover.cluster = old.cluster;
	recover.members = convert_members(old.members, old.members_count, members);
	recover.members_count = old.members_count;
	recover.confirmed = old.confirmed;
	recover.flags = old.members_count > 1 ? BLX_NODE_INSECURE_TRANSPORT : 0;
	return blx_cluster_recover(&recover, ret_plan, error);
}

/* ---- joiners -------------------------------------------------------------------------- */

static int join_with(const blx_compat_join_opts *opts, const char *token, blx_error *error)
{
	blx_join_opts join = BLX_JOIN_OPTS_INIT;

	join.data_dir = opts->data_dir;
	join.token = token;
	join.address = opts->address;
	join.timeout_ms = opts->timeout_ms;
	return blx_cluster_join(&join, error);
}

/* An unused token would make the next attempt fail. A used one stays: when it expires, the cluster
 * removes the incomplete member. */
static void withdraw_token(blx_client *client, const blx_compat_join_opts *opts)
{
	blx_write_opts write = BLX_WRITE_OPTS_INIT;
	char path[BLX_PATH_LEN_MAX];
	blx_txn *txn = NULL;

	(void)snprintf(path, sizeof path, "/:tokens/%s", opts->name);
	write.timeout_ms = opts->timeout_ms;
	if (blx_txn_create(&txn) == 0) {
		(void)blx_txn_if_fields(txn, path, "{\"state\":\"Open\"}");
		(void)blx_txn_delete(txn, path);
		(void)blx_txn_commit(client, txn, &write, NULL, NULL);
	}
	blx_txn_free(txn);
}

/* Makes a token with the rights of the client, and uses it. */
static int join_through(blx_client *client, void *data, blx_error *error)
{
	const blx_compat_join_opts *opts = data;
	blx_token_opts invite = BLX_TOKEN_OPTS_INIT;
	char *token = NULL;
	int rv;

	invite.name = opts->name;
	invite.role = BLX_TOKEN_LEARNER;
	invite.timeout_ms = opts->timeout_ms;
	rv = blx_token_create(client, &invite, &token, error);
	if (rv != 0) {
		return rv;
	}
	rv = join_with(opts, token, error);
	blx_free(token);
	if (rv != 0) {
		withdraw_token(client, opts);
	}
	return rv;
}

static int join_at_socket(blx_compat_join_opts *opts, blx_error *error)
{
	blx_client_opts open = BLX_CLIENT_OPTS_INIT;
	blx_client *client = NULL;
	int rv;

	open.connect_timeout_ms = opts->timeout_ms;
	rv = blx_client_open(opts->via, &open, &client, error);
	if (rv == 0) {
		rv = join_through(client, opts, error);
	}
	blx_client_free(client);
	return rv;
}

static int join_at_address(blx_compat_join_opts *opts, blx_error *error)
{
	int rv = blx__compat_with_cluster_at(opts->via, join_through, opts, error);

	return rv != 1 ? rv
		       : blx__compat_fail(error, BLX_EPERM,
				 "join via %.64s: a member of another process admits nobody "
				 "without a token; as via, give the text of \"blixard token "
				 "create\", or unix:PATH of a member's socket",
				 opts->via);
}

int blx_compat_cluster_join(const blx_compat_join_opts *opts, blx_error *error)
{
	blx_compat_join_opts old;
	char identity[PATH_MAX];

	BLX__COMPAT_OPTS(&old, opts);
	if (old.data_dir == NULL || old.name == NULL || old.via == NULL) {
		return blx__compat_fail(
			error, BLX_EINVAL, "join: data_dir, name and via must not be NULL");
	}
	/* Programs join at each start, and take this code for "done before". */
	(void)snprintf(identity, sizeof identity, "%s/member.json", old.data_dir);
	if (access(identity, F_OK) == 0) {
		return blx__compat_fail(
			error, BLX_EINUSE, "join: %s holds a member already", old.data_dir);
	}
	if (strncmp(old.via, "unix:", strlen("unix:")) == 0) {
		return join_at_socket(&old, error);
	}
	/* A token has no colon. */
	return strchr(old.via, ':') != NULL ? join_at_address(&old, error)
					    : join_with(&old, old.via, error);
}
