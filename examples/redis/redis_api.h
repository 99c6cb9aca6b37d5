/* SPDX-License-Identifier: Apache-2.0 */
/* The few functions of Redis that the module uses. Debian has no package with redismodule.h. */
#ifndef REDIS_API_H
#define REDIS_API_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct RedisModuleCtx RedisModuleCtx;
typedef struct RedisModuleString RedisModuleString;
typedef struct RedisModuleBlockedClient RedisModuleBlockedClient;

typedef struct RedisModuleEvent {
	uint64_t id;
	uint64_t version;
} RedisModuleEvent;

#define REDIS_OK             0
#define REDIS_ERR            1
#define REDIS_DENY_BLOCKING  (1 << 21) /* a flag of the context, as inside MULTI */
#define REDIS_EVENT_SHUTDOWN ((RedisModuleEvent){.id = 5, .version = 1})

typedef int redis_command(RedisModuleCtx *ctx, RedisModuleString **argv, int argc);
typedef void redis_event_cb(RedisModuleCtx *ctx, RedisModuleEvent event, uint64_t sub, void *data);

/* Redis calls these. */
int RedisModule_OnLoad(RedisModuleCtx *ctx, RedisModuleString **argv, int argc);
int RedisModule_OnUnload(RedisModuleCtx *ctx);

/* Each is RedisModule_NAME in the reference of Redis. */
static struct {
	void (*SetModuleAttribs)(RedisModuleCtx *ctx, const char *name, int version, int api);
	int (*IsModuleNameBusy)(const char *name);
	int (*CreateCommand)(RedisModuleCtx *ctx, const char *name, redis_command *run,
		const char *flags, int first_key, int last_key, int key_step);
	int (*SubscribeToServerEvent)(
		RedisModuleCtx *ctx, RedisModuleEvent event, redis_event_cb *cb);
	void (*Log)(RedisModuleCtx *ctx, const char *level, const char *format, ...);
	const char *(*StringPtrLen)(const RedisModuleString *string, size_t *ret_len);
	int (*GetContextFlags)(RedisModuleCtx *ctx);
	RedisModuleBlockedClient *(*BlockClient)(RedisModuleCtx *ctx, redis_command *reply,
		redis_command *timeout, void (*free_data)(RedisModuleCtx *, void *), long long ms);
	int (*UnblockClient)(RedisModuleBlockedClient *blocked, void *data);
	RedisModuleCtx *(*GetThreadSafeContext)(RedisModuleBlockedClient *blocked);
	void (*FreeThreadSafeContext)(RedisModuleCtx *ctx);
	int (*WrongArity)(RedisModuleCtx *ctx);
	int (*ReplyWithError)(RedisModuleCtx *ctx, const char *message);
	int (*ReplyWithNull)(RedisModuleCtx *ctx);
	int (*ReplyWithLongLong)(RedisModuleCtx *ctx, long long number);
	int (*ReplyWithStringBuffer)(RedisModuleCtx *ctx, const char *bytes, size_t len);
} redis;

/* Does what RedisModule_Init() does. A context begins with the function that finds the others. */
static inline bool redis_init(RedisModuleCtx *ctx, const char *name)
{
	int (*find)(const char *name, void *ret_function) = *(int (**)(const char *, void *))ctx;
#define FIND(function) (find("RedisModule_" #function, (void *)&redis.function) == REDIS_OK)
	bool has_all = FIND(SetModuleAttribs) && FIND(IsModuleNameBusy) && FIND(CreateCommand) &&
		       FIND(SubscribeToServerEvent) && FIND(Log) && FIND(StringPtrLen) &&
		       FIND(GetContextFlags) && FIND(BlockClient) && FIND(UnblockClient) &&
		       FIND(GetThreadSafeContext) && FIND(FreeThreadSafeContext) &&
		       FIND(WrongArity) && FIND(ReplyWithError) && FIND(ReplyWithNull) &&
		       FIND(ReplyWithLongLong) && FIND(ReplyWithStringBuffer);
#undef FIND

	if (!has_all || redis.IsModuleNameBusy(name)) {
		return false;
	}
	redis.SetModuleAttribs(ctx, name, 1, 1);
	return true;
}

#endif
