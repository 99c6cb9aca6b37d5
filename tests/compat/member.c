/* SPDX-License-Identifier: Apache-2.0 */
#include "member.h"

#include "dirs.h"
#include "support/port.h"

#include <stdio.h>
#include <string.h>

struct member members[MEMBERS_MAX];
blx_error failure = BLX_ERROR_INIT;

static struct dirs dirs;

void members_prepare(void)
{
	size_t i;

	dirs_init(&dirs);
	for (i = 0; i < MEMBERS_MAX; i++) {
		struct member *member = &members[i];

		(void)snprintf(member->name, sizeof member->name, "n%zu", i + 1);
		(void)snprintf(
			member->address, sizeof member->address, "127.0.0.1:%u", free_port());
		(void)snprintf(
			member->dir, sizeof member->dir, "%s", dirs_path(&dirs, member->name));
		(void)snprintf(
			member->socket, sizeof member->socket, "unix:%s/%zu.sock", dirs.root, i);
	}
}

void members_finish(void)
{
	size_t i;

	for (i = 0; i < MEMBERS_MAX; i++) {
		blx_node_destroy(members[i].node);
	}
	dirs_finish(&dirs);
}

void member_start(struct member *member)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	opts.data_dir = member->dir;
	opts.socket_path = member->socket + strlen("unix:");
	opts.election_timeout_ms = 1500; /* a busy host causes no election */
	opts.snapshot_bytes = 1024 * 1024;
	OK(blx_node_create(&opts, &member->node, &failure));
	OK(blx_node_start(member->node, &failure));
	member->client = blx_node_client(member->node);
}

/* The timeout is only for the handover of leadership, so it may be this short. */
void member_stop(struct member *member)
{
	OK(blx_node_stop(member->node, 1, &failure));
	blx_node_destroy(member->node);
	member->node = NULL;
}

void members_bootstrap(size_t count)
{
	blx_member list[MEMBERS_MAX];
	blx_init_opts opts;
	size_t i;

	memset(list, 0x55, sizeof list); /* a program sets only the two fields that it knows */
	for (i = 0; i < count; i++) {
		list[i].name = members[i].name;
		list[i].address = members[i].address;
	}
	blx_init_opts_init(&opts);
	opts.members = list;
	opts.members_count = count;
	for (i = 0; i < count; i++) {
		opts.data_dir = members[i].dir;
		opts.name = members[i].name;
		OK(blx_cluster_init(&opts, &failure));
		cr_assert_eq(blx_cluster_init(&opts, &failure), BLX_EINUSE);
		member_start(&members[i]);
	}
	OK(blx_ready_wait(members[0].client, LONG_MS, &failure));
}

void members_begin(void)
{
	members_prepare();
	members_bootstrap(1);
}

uint64_t member_put(struct member *member, const char *path, const char *value)
{
	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = LONG_MS};
	uint64_t revision = 0;

	OK(blx_ready_wait(member->client, LONG_MS, &failure));
	OK(blx_put(member->client, path, value, strlen(value), &opts, &revision, &failure));
	return revision;
}
