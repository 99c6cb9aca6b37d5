/* SPDX-License-Identifier: Apache-2.0 */
#include "one.h"

#include "client/handle/client.h"
#include "cluster/embed/node.h"
#include "cluster/plan/slots.h"
#include "cluster/shard/shards.h"
#include "core/base/format.h"
#include "store/kv/path.h"
#include "store/machine/command.h"
#include "support/port.h"
#include "support/test.h"
#include "support/txns.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

void one_start(struct one *one)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	opts.data_dir = one->data_dir;
	opts.socket_path = one->socket_path;
	opts.vm_socket = one->helper_path[0] != 0 ? one->helper_path : NULL;
	opts.logs_socket = opts.vm_socket;
	opts.election_timeout_ms = one->election_timeout_ms;
	cr_assert_eq(blx_node_create(&opts, &one->node, &one->error), 0, "%s", one->error.message);
	cr_assert_eq(blx_node_start(one->node, &one->error), 0, "%s", one->error.message);
}

void one_stop(struct one *one)
{
	if (one->node != NULL) {
		(void)blx_node_stop(one->node, 0, NULL);
		blx_node_free(one->node);
		one->node = NULL;
	}
}

int one_process(struct one *one)
{
	struct pollfd fd = {.fd = blx_node_fd(one->node), .events = POLLIN};
	int timeout = blx_node_timeout_ms(one->node);

	(void)poll(&fd, 1, timeout < 0 || timeout > 100 ? 100 : timeout);
	return blx_node_process(one->node);
}

void one_found_plain(struct one *one, const blx_member *members, size_t count)
{
	blx_bundle_opts bundles = BLX_BUNDLE_OPTS_INIT;
	blx_init_opts init = BLX_INIT_OPTS_INIT;
	char from[sizeof one->data_dir];

	bundles.dir = one->dirs.root;
	bundles.members = members;
	bundles.members_count = count;
	bundles.flags = BLX_NODE_INSECURE_TRANSPORT;
	cr_assert_eq(blx_cluster_bundle(&bundles, &one->error), 0, "%s", one->error.message);
	(void)snprintf(from, sizeof from, "%s", dirs_path(&one->dirs, "a.bundle"));
	init.data_dir = one->data_dir;
	init.from = from;
	cr_assert_eq(blx_cluster_init(&init, &one->error), 0, "%s", one->error.message);
}

static void found_alone(struct one *one, const blx_member *member)
{
	blx_init_opts init = BLX_INIT_OPTS_INIT;

	init.data_dir = one->data_dir;
	init.name = "a";
	init.members = member;
	init.members_count = 1;
	cr_assert_eq(blx_cluster_init(&init, &one->error), 0, "%s", one->error.message);
}

static void init(struct one *one, size_t members_count, uint32_t election_timeout_ms, bool remote)
{
	blx_member members[] = {{"a", NULL}, {"b", "127.0.0.1:1"}};
	char address[192];

	*one = (struct one){.election_timeout_ms = election_timeout_ms};
	blx_error_init(&one->error);
	dirs_init(&one->dirs);
	(void)snprintf(one->data_dir, sizeof one->data_dir, "%s", dirs_path(&one->dirs, "a"));
	(void)snprintf(
		one->socket_path, sizeof one->socket_path, "%s", dirs_path(&one->dirs, "a.sock"));
	(void)snprintf(
		one->helper_path, sizeof one->helper_path, "%s", dirs_path(&one->dirs, "helper"));
	(void)snprintf(one->address, sizeof one->address, "127.0.0.1:%u", free_port());
	members[0].address = one->address;
	if (members_count > 1) {
		one_found_plain(one, members, members_count);
	} else {
		found_alone(one, members);
	}
	one_start(one);
	one->client = blx_node_client(one->node);
	if (members_count == 1) {
		one_wait_for_version(one); /* or it would come at any time */
	}
	if (remote) {
		(void)snprintf(address, sizeof address, "unix:%s", one->socket_path);
		cr_assert_eq(blx_client_open(address, NULL, &one->remote, &one->error), 0, "%s",
			one->error.message);
		one->client = one->remote;
	}
}

void one_init(struct one *one, bool remote)
{
	init(one, 1, 50, remote);
}

void one_init_lonely(struct one *one, bool remote)
{
	init(one, 2, 60000, remote);
}

void one_finish(struct one *one)
{
	blx_client_free(one->remote);
	one_stop(one);
	dirs_finish(&one->dirs);
}

blx_client *one_open_client(struct one *one, const char *name)
{
	blx_token_opts invite = {.size = sizeof invite,
		.name = name,
		.role = BLX_TOKEN_CLIENT,
		.timeout_ms = ONE_LONG_MS};
	blx_enroll_opts enroll = {.size = sizeof enroll, .timeout_ms = ONE_LONG_MS};
	blx_client_opts opts = {.size = sizeof opts, .connect_timeout_ms = ONE_LONG_MS};
	blx_client *client;
	char *token;

	cr_assert_eq(blx_token_create(one->client, &invite, &token, NULL), 0);
	enroll.token = token;
	enroll.credentials = opts.credentials = dirs_path(&one->dirs, name);
	cr_assert_eq(blx_client_enroll(&enroll, NULL), 0);
	blx_free(token);
	cr_assert_eq(blx_client_open(NULL, &opts, &client, NULL), 0);
	return client;
}

uint64_t one_put(struct one *one, const char *path, const char *value)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	uint64_t revision = 0;

	opts.timeout_ms = ONE_LONG_MS;
	cr_assert_eq(
		blx_put(one->client, path, value, strlen(value), &opts, &revision, &one->error), 0,
		"%s", one->error.message);
	return revision;
}

void one_allow(struct one *one, const char *path, const char *pattern, const char *rights)
{
	char rule[256];

	(void)snprintf(rule, sizeof rule,
		"{\"subject\":\"client:alice\",\"pattern\":\"%s\",\"rights\":[%s]}", pattern,
		rights);
	(void)one_put(one, path, rule);
}

void one_wait_for_version(struct one *one)
{
	char text[16];

	(void)snprintf(text, sizeof text, "%d", BLX__FORMAT);
	one_wait_for(one, "/:config/version", text);
}

void one_says(const struct one *one, int rv, int code, const char *text)
{
	cr_assert_eq(rv, code, "%d: %s", rv, one->error.message);
	cr_assert(code == 0 || strstr(one->error.message, text) != NULL, "%s", one->error.message);
}

void one_wait_for(struct one *one, const char *path, const char *text)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch;

	opts.from_revision = 1;
	cr_assert_eq(blx_watch_open(one->client, path, &opts, &watch, &one->error), 0, "%s",
		one->error.message);
	do {
		cr_assert_eq(blx_watch_next(watch, ONE_LONG_MS, &event, &one->error), 0,
			"wait for %s at %s: %s", text, path, one->error.message);
	} while (event.value == NULL ||
		 memmem(event.value, event.value_len, text, strlen(text)) == NULL);
	blx_watch_free(watch);
}

/* ---- shards ---- */

/* The rule of "/a/b" is at "/:shards/a-b". */
static void rule_path(const char *prefix, char ret_path[ONE_PATH_SIZE])
{
	char *slash;

	(void)snprintf(ret_path, ONE_PATH_SIZE, "/:shards%s", prefix);
	while ((slash = strchr(ret_path + sizeof "/:shards", '/')) != NULL) {
		*slash = '-';
	}
}

void one_shard_begin(struct one *one, const char *prefix, const char *groups)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_client *client = blx_node_client(one->node);
	char path[ONE_PATH_SIZE];
	char rule[512];
	int rv;

	rule_path(prefix, path);
	opts.timeout_ms = ONE_LONG_MS;
	(void)snprintf(rule, sizeof rule, "{\"prefix\":\"%s\",\"slots\":%d,\"groups\":[%s]}",
		prefix, ONE_SLOTS, groups != NULL ? groups : "");
	rv = groups != NULL ? blx_put(client, path, rule, strlen(rule), &opts, NULL, &one->error)
			    : blx_delete(client, path, &opts, NULL, &one->error);
	cr_assert_eq(rv, 0, "%s", one->error.message);
}

/* rule: NULL if the prefix is to leave the map. */
static bool is_at_goal(
	const struct blx__shard_map *map, const char *prefix, const struct blx__shard_rule *rule)
{
	const struct blx__map_shard *shard;
	uint8_t goal[BLX__SLOTS_MAX];
	char child[ONE_PATH_SIZE];
	struct blx__key key;

	(void)snprintf(child, sizeof child, "%s/x", prefix);
	key = key_at(child);
	shard = map != NULL ? blx__shard_map_find(map, key.bytes, key.len) : NULL;
	if (shard == NULL || rule == NULL) {
		return shard == NULL && rule == NULL;
	}
	blx__plan_slots(rule, shard->owners, goal);
	return map->move.id == 0 && memcmp(goal, shard->owners, shard->prefix.slots) == 0;
}

bool one_shard_is_done(struct one *one, const char *prefix)
{
	struct blx__shards *shards = blx__node_shards(one->node->node);
	struct blx__rwlock_slot *slot;
	struct blx__shard_rule rule;
	char path[ONE_PATH_SIZE];
	blx_value *value = NULL;
	bool is_done;

	rule_path(prefix, path);
	if (blx_get(blx_node_client(one->node), path, NULL, &value, NULL, NULL) == 0) {
		cr_assert_eq(blx__shard_rule_parse(
				     blx_value_data(value), blx_value_len(value), &rule, NULL),
			0);
	}
	slot = blx__rwlock_read_begin(&shards->lock);
	is_done = is_at_goal(shards->map, prefix, value != NULL ? &rule : NULL);
	blx__rwlock_read_end(slot);
	blx_value_free(value);
	return is_done;
}

/* No watch reports the map. */
void one_shard(struct one *one, const char *prefix, const char *groups)
{
	const struct timespec step = {.tv_nsec = 2000000};
	unsigned left = ONE_LONG_MS / 2;

	one_shard_begin(one, prefix, groups);
	while (!one_shard_is_done(one, prefix)) {
		cr_assert(--left > 0, "the slots of %s have not moved", prefix);
		(void)nanosleep(&step, NULL);
	}
}

unsigned one_group_of(struct one *one, const char *path)
{
	struct blx__shards *shards = blx__node_shards(one->node->node);
	struct blx__key key = key_at(path);
	struct blx__rwlock_slot *slot = blx__rwlock_read_begin(&shards->lock);
	unsigned group = shards->map != NULL
				 ? blx__shard_map_group(shards->map, key.bytes, key.len, false)
				 : BLX__SYSTEM_GROUP;

	blx__rwlock_read_end(slot);
	return group;
}

const char *one_path_in(struct one *one, const char *prefix, unsigned group, unsigned i,
	char ret_path[ONE_PATH_SIZE])
{
	unsigned found = 0;
	unsigned n;

	for (n = 0; found <= i; n++) {
		cr_assert(n < 1000 * (i + 1), "group %u has no slot of %s", group, prefix);
		(void)snprintf(ret_path, ONE_PATH_SIZE, "%s/k%u", prefix, n);
		found += one_group_of(one, ret_path) == group;
	}
	return ret_path;
}

/* ---- the member's own writes ---- */

int one_own_txn(struct one *one, blx_client *client, const struct blx__txn *txn)
{
	struct blx__ask ask = {.op = BLX__OP_WRITE, .timeout_ms = ONE_LONG_MS};
	struct blx__answer answer;
	struct blx__buf body;
	int rv;

	blx__buf_init(&body);
	blx__command_of_own(txn, &body);
	ask.body = body.data;
	ask.body_len = body.len;
	rv = blx__client_call(client, &ask, &answer, &one->error);
	blx__answer_finish(&answer);
	blx__buf_finish(&body);
	return rv;
}

int one_own_ask(struct one *one, blx_client *client, const char *path, const char *value)
{
	struct blx__txn txn;
	int rv;

	blx__txn_init(&txn);
	txn_add(&txn, BLX__TXN_PUT, path, value);
	rv = one_own_txn(one, client, &txn);
	blx__txn_finish(&txn);
	return rv;
}

void one_own_put(struct one *one, const char *path, const char *value)
{
	cr_assert_eq(one_own_ask(one, blx_node_client(one->node), path, value), 0, "%s",
		one->error.message);
}

void one_add_node(struct one *one, const char *name, const char *fields)
{
	char path[ONE_PATH_SIZE];
	char record[256];

	(void)one_put(one, "/:config/health.failed_after", "60m");
	(void)one_put(one, "/:config/health.degraded_after", "60m");
	(void)snprintf(path, sizeof path, "/:nodes/%s", name);
	(void)snprintf(record, sizeof record, "{\"lease\":3600000,%s}", fields);
	one_own_put(one, path, record);
}
