/* SPDX-License-Identifier: Apache-2.0 */
/* The whole life of members and clients with default options, for hosts that confine themselves. */
#include "host.h"

#include "support/port.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define WAIT_MS 60000

struct member {
	char name[4];
	char address[32];
	char socket[16];
	char watermark[16];
	char *token; /* NULL: it bootstraps */
	blx_node *node;
};

static char *token_for(blx_client *client, const char *name, int role)
{
	blx_token_opts opts = {
		.size = sizeof opts, .name = name, .role = role, .timeout_ms = WAIT_MS};
	char *token;

	OK(blx_token_create(client, &opts, &token, &last_error));
	return token;
}

static void member_start(struct member *member)
{
	blx_node_opts opts = small_opts(member->name);

	opts.name = member->name;
	opts.address = member->address;
	opts.socket_path = member->socket;
	opts.watermark_path = member->watermark;
	opts.token = member->token;
	opts.join_timeout_ms = WAIT_MS;
	opts.flags = member->token == NULL ? BLX_NODE_BOOTSTRAP : 0;
	member->node = start_with(&opts);
	OK(blx_node_ready_wait(member->node, WAIT_MS, &last_error));
}

static void member_add(struct member members[], int i, const char *host)
{
	struct member *member = &members[i];

	snprintf(member->name, sizeof member->name, "n%c", '1' + i);
	snprintf(member->address, sizeof member->address, "%s:%u", host, free_port());
	snprintf(member->socket, sizeof member->socket, "n%c.socket", '1' + i);
	snprintf(member->watermark, sizeof member->watermark, "n%c.watermark", '1' + i);
	if (i > 0) {
		member->token = token_for(blx_node_client(members[0].node), member->name, 0);
	}
	member_start(member);
}

static void use_store(blx_client *client, const char *backup)
{
	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = WAIT_MS, .ttl_ms = WAIT_MS};
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch;
	blx_lock *lock;

	OK(blx_watch_open(client, "/w", NULL, &watch, &last_error));
	OK(blx_put(client, "/w", "1", 1, &opts, NULL, &last_error));
	while (event.kind != BLX_EVENT_PUT) {
		OK(blx_watch_next(watch, WAIT_MS, &event, &last_error));
	}
	blx_watch_free(watch);
	OK(blx_lock_acquire(client, "lock", NULL, &lock, &last_error));
	CHECK(blx_lock_fd(lock) >= 0);
	blx_lock_free(lock);
	CHECK(query_number(client, "SELECT count(*) FROM kv WHERE path GLOB '/k/*'") > 0);
	OK(blx_snapshot_save(client, backup, WAIT_MS, &last_error));
}

static void use_clients(blx_node *node)
{
	char *token = token_for(blx_node_client(node), "c1", BLX_TOKEN_CLIENT);
	blx_enroll_opts enroll = {
		.size = sizeof enroll, .token = token, .credentials = "c1", .timeout_ms = WAIT_MS};
	blx_client_opts opts = {.size = sizeof opts, .credentials = "c1"};
	blx_client *client = open_socket("n2.socket");

	use_store(blx_node_client(node), "own.db");
	use_store(client, "socket.db");
	blx_client_free(client);
	OK(blx_client_enroll(&enroll, &last_error));
	OK(blx_client_open(NULL, &opts, &client, &last_error));
	use_store(client, "tls.db");
	blx_client_free(client);
	blx_free(token);
}

static void await_backup(blx_node *node)
{
	blx_backup_opts opts = {.size = sizeof opts, .dir = "backups"};
	glob_t found;

	OK(blx_node_schedule_backups(node, &opts, &last_error));
	while (glob("backups/*.db", 0, NULL, &found) != 0) {
		usleep(10000); /* between two polls */
	}
	globfree(&found);
}

void live_whole_life(const char *host)
{
	blx_shard_opts shards = {.size = sizeof shards, .timeout_ms = WAIT_MS, .groups = 2};
	blx_leave_opts leave = {.size = sizeof leave, .timeout_ms = WAIT_MS};
	struct member members[3] = {{.token = NULL}};

	member_add(members, 0, host);
	fill(members[0].node); /* so the others get a snapshot */
	member_add(members, 1, host);
	member_add(members, 2, host);
	OK(blx_shard_add(blx_node_client(members[0].node), "k", "/k", 4, &shards, &last_error));
	use_clients(members[0].node);
	await_backup(members[1].node);
	blx_node_free(members[0].node);
	fill(members[1].node);
	member_start(&members[0]);
	OK(blx_node_leave(members[2].node, &leave, &last_error));
	for (int i = 2; i >= 0; i--) {
		OK(blx_node_stop(members[i].node, WAIT_MS, &last_error));
		blx_node_free(members[i].node);
		blx_free(members[i].token);
	}
}
