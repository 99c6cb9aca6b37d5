/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A module that makes Redis a member of a cluster. README.md shows how to run it.
 *
 *	loadmodule blixard.so NAME ADDRESS bootstrap|TOKEN
 *
 *	BLX.SET PATH VALUE   returns the revision, once a majority has the value on disk
 *	BLX.GET PATH         returns the newest value of the cluster
 *
 * The member has its own thread. A command blocks only its client, and the member's callback
 * answers that client.
 */
#include "redis_api.h"

#include <blixard/blixard.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static blx_node *node;

/* ---- commands ---- */

/* After UNKNOWN, the write may or may not have been applied. */
static void answer(RedisModuleBlockedClient *blocked, const blx_error *error,
	const blx_value *value, uint64_t revision)
{
	RedisModuleCtx *ctx = redis.GetThreadSafeContext(blocked);
	char text[16 + BLX_ERROR_MESSAGE_SIZE];

	if (value != NULL) {
		redis.ReplyWithStringBuffer(ctx, blx_value_data(value), blx_value_len(value));
	} else if (error == NULL) {
		redis.ReplyWithLongLong(ctx, (long long)revision);
	} else if (error->code == BLX_ENOENT) {
		redis.ReplyWithNull(ctx);
	} else {
		(void)snprintf(text, sizeof text, "%s %s",
			error->outcome == BLX_OUTCOME_UNKNOWN ? "UNKNOWN" : "ERR", error->message);
		redis.ReplyWithError(ctx, text);
	}
	redis.FreeThreadSafeContext(ctx);
	redis.UnblockClient(blocked, NULL);
}

static void on_written(int code, const blx_error *error, uint64_t revision, void *blocked)
{
	answer(blocked, code != 0 ? error : NULL, NULL, revision);
}

static void on_read(int code, const blx_error *error, blx_value *value, const blx_read_info *info,
	void *blocked)
{
	answer(blocked, code != 0 ? error : NULL, value, 0);
}

/* Returns the command's path, or NULL after an answer that refuses the command. */
static const char *path_of(RedisModuleCtx *ctx, RedisModuleString **argv, bool has_arity)
{
	size_t len = 0;
	const char *path = has_arity ? redis.StringPtrLen(argv[1], &len) : NULL;

	if (path == NULL) {
		redis.WrongArity(ctx);
	} else if (strlen(path) != len || strncmp(path, "/:", 2) == 0) {
		redis.ReplyWithError(ctx, "ERR the path has a NUL, or belongs to the cluster");
	} else if ((redis.GetContextFlags(ctx) & REDIS_DENY_BLOCKING) != 0) {
		redis.ReplyWithError(ctx, "ERR the command cannot run inside MULTI or a script");
	} else {
		return path;
	}
	return NULL;
}

static int set(RedisModuleCtx *ctx, RedisModuleString **argv, int argc)
{
	const char *path = path_of(ctx, argv, argc == 3);
	blx_error error = BLX_ERROR_INIT;

	if (path != NULL) {
		RedisModuleBlockedClient *blocked = redis.BlockClient(ctx, NULL, NULL, NULL, 0);
		size_t len;
		const char *value = redis.StringPtrLen(argv[2], &len);

		if (blx_put_async(blx_node_client(node), path, value, len, NULL, on_written,
			    blocked, NULL, &error) != 0) {
			answer(blocked, &error, NULL, 0);
		}
	}
	return REDIS_OK;
}

static int get(RedisModuleCtx *ctx, RedisModuleString **argv, int argc)
{
	blx_read_opts opts = {.size = sizeof opts, .consistency = BLX_READ_LINEARIZABLE};
	const char *path = path_of(ctx, argv, argc == 2);
	blx_error error = BLX_ERROR_INIT;

	if (path != NULL) {
		RedisModuleBlockedClient *blocked = redis.BlockClient(ctx, NULL, NULL, NULL, 0);

		if (blx_get_async(blx_node_client(node), path, &opts, on_read, blocked, NULL,
			    &error) != 0) {
			answer(blocked, &error, NULL, 0);
		}
	}
	return REDIS_OK;
}

/* ---- the member ---- */

static void on_log(int level, const char *component, const char *message, void *data)
{
	redis.Log(NULL, level <= BLX_LOG_WARN ? "warning" : "notice", "%s: %s", component, message);
}

/* A member that has failed, as with a full disk, needs a new start. systemd restarts Redis. */
static void on_change(blx_node *changed, void *data)
{
	if (blx_node_failure(changed, NULL) != 0) {
		(void)kill(getpid(), SIGTERM);
	}
}

/* A leader first hands its leadership over. */
static void on_shutdown(RedisModuleCtx *ctx, RedisModuleEvent event, uint64_t sub, void *data)
{
	blx_node_free(node);
	node = NULL;
}

static int member_start(RedisModuleString **argv, blx_error *error)
{
	const char *entry = redis.StringPtrLen(argv[2], NULL);
	bool bootstraps = strcmp(entry, "bootstrap") == 0;
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	int rv;

	opts.name = redis.StringPtrLen(argv[0], NULL);
	opts.address = redis.StringPtrLen(argv[1], NULL);
	opts.flags = bootstraps ? BLX_NODE_BOOTSTRAP : 0;
	opts.token = bootstraps ? NULL : entry;
	/* Debian's unit may write to these three directories. */
	opts.data_dir = "/var/lib/redis/blixard";
	opts.watermark_path = "/etc/redis/blixard.watermark"; /* outlasts the loss of /var */
	opts.socket_path = "/run/redis/blixard.sock";         /* for the command blixard */
	opts.on_change = on_change;
	rv = blx_node_create(&opts, &node, error);
	return rv != 0 ? rv : blx_node_start(node, error);
}

int RedisModule_OnLoad(RedisModuleCtx *ctx, RedisModuleString **argv, int argc)
{
	blx_error error = BLX_ERROR_INIT;

	if (!redis_init(ctx, "blixard") ||
		redis.CreateCommand(ctx, "blx.set", set, "write", 0, 0, 0) != REDIS_OK ||
		redis.CreateCommand(ctx, "blx.get", get, "readonly", 0, 0, 0) != REDIS_OK) {
		return REDIS_ERR;
	}
	blx_log_set(BLX_LOG_INFO, on_log, NULL);
	if (argc != 3 || member_start(argv, &error) != 0) {
		redis.Log(ctx, "warning", "%s",
			argc != 3 ? "needs NAME ADDRESS bootstrap|TOKEN" : error.message);
		RedisModule_OnUnload(ctx);
		return REDIS_ERR;
	}
	return redis.SubscribeToServerEvent(ctx, REDIS_EVENT_SHUTDOWN, on_shutdown);
}

int RedisModule_OnUnload(RedisModuleCtx *ctx)
{
	blx_node_free(node);
	node = NULL;
	blx_log_set(BLX_LOG_INFO, NULL, NULL); /* the library outlasts the module */
	return REDIS_OK;
}
