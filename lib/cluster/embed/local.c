/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/embed/local.h"

#include "core/os/cancel.h"
#include "cluster/serve/list.h"
#include "cluster/shard/read/position.h"
#include "cluster/shard/read/route_read.h"
#include "cluster/shard/route.h"
#include "cluster/sql/query.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/os/stack.h"
#include "store/request/list.h"
#include "store/request/query.h"
#include "store/watch/views.h"

#include <unistd.h>

struct local {
	blx_client client;
	struct blx__node *node; /* borrowed */
	bool (*on_loop)(void *data);
	void *data;
	struct blx__root_drop *root_drop;
	struct blx__subject subject; /* the program that runs the member */
};

static struct blx__node *node_of(blx_client *client)
{
	return blx__container_of(client, struct local, client)->node;
}

/* ---- requests --------------------------------------------------------------------- */

static int local_submit(blx_client *client, struct blx__request *request, blx_error *error)
{
	struct local *local = blx__container_of(client, struct local, client);

	/* For the host's loop, blx_node_process() does this, with fewer system calls. */
	if (local->root_drop != NULL && !local->on_loop(local->data)) {
		blx__root_drop_poll(local->root_drop);
	}
	request->subject = local->subject;
	return blx__request_offer(blx__node_desk(local->node), request, error);
}

static bool local_withdraw(blx_client *client, struct blx__request *request)
{
	return blx__request_withdraw(blx__node_desk(node_of(client)), request);
}

static bool local_on_loop(blx_client *client)
{
	struct local *local = blx__container_of(client, struct local, client);

	return local->on_loop(local->data);
}

static int64_t local_time_ms(blx_client *client)
{
	return blx__node_time_ms(node_of(client));
}

static void local_close(blx_client *client)
{
	(void)client; /* closed together with its node */
}

static const struct blx__client_ops local_ops = {
	.submit = local_submit,
	.withdraw = local_withdraw,
	.on_loop = local_on_loop,
	.time_ms = local_time_ms,
	.close = local_close,
};

/* ---- reads of the replica --------------------------------------------------------- */

static uint64_t replica_age_ms(blx_client *client)
{
	return blx__node_age_ms(node_of(client));
}

static bool replica_current_within(blx_client *client, uint64_t max_age_ms)
{
	return blx__node_current_within(node_of(client), max_age_ms);
}

static bool replica_lease_holds(blx_client *client)
{
	return blx__node_lease_holds(node_of(client));
}

static uint64_t replica_revision(blx_client *client)
{
	return blx__machine_revision(blx__node_machine(node_of(client)));
}

static bool replica_has_shards(blx_client *client)
{
	return blx__shards_are_on(blx__node_shards(node_of(client)));
}

/* The map may be older than the machine. Unless the machine confirms that it holds the keys, the
 * first request must. A replica that lags or has lost its history may be unable to. */
static uint8_t kind_of_unsharded(struct blx__node *node, const struct blx__pattern *pattern)
{
	size_t len;

	(void)blx__pattern_dir(pattern, &len);
	return blx__machine_has_tree(blx__node_machine(node), pattern->key, len, true)
		       ? BLX__POSITION_PLAIN
		       : BLX__POSITION_BARE;
}

/* Reports of other groups are some ticks old, so they serve only where no request can be sent. */
static int replica_position(blx_client *client, const struct blx__pattern *pattern, bool is_audit,
	struct blx__position *ret_position)
{
	struct blx__shards *shards = blx__node_shards(node_of(client));
	uint64_t revision = replica_revision(client);

	if (!blx__shards_are_on(shards) || blx__shards_is_plain(shards, pattern)) {
		*ret_position =
			(struct blx__position){.kind = kind_of_unsharded(node_of(client), pattern),
				.revisions[BLX__SYSTEM_GROUP] = revision + 1};
		return 0;
	}
	return local_on_loop(client) ? blx__shards_position(shards, pattern, is_audit, ret_position)
				     : BLX__EMOVED;
}

static int replica_get(blx_client *client, const struct blx__replica_get *get,
	struct blx__item **ret_item, blx_read_info *ret_info)
{
	struct blx__node *node = node_of(client);
	struct blx__got_here got = {.item = NULL};
	int rv;

	if (blx__shards_are_on(blx__node_shards(node))) {
		rv = blx__route_get(
			blx__node_shards(node), get->key, get->key_len, get->is_local, &got);
	} else {
		rv = blx__machine_get(
			blx__node_machine(node), get->key, get->key_len, &got.item, &got.revision);
		got.age_ms = rv != 0 || get->has_age ? replica_age_ms(client) : 0;
	}
	*ret_item = got.item;
	ret_info->revision = got.revision;
	ret_info->age_ms = got.age_ms;
	return rv;
}

static int replica_list(blx_client *client, const struct blx__list_spec *spec,
	struct blx__list_head *ret_head, struct blx__buf *buf)
{
	struct blx__pinned_here pinned;
	struct blx__list_page page = {0};
	int rv = blx__route_pin(blx__node_shards(node_of(client)), spec, &pinned);

	if (rv != 0) {
		return rv;
	}
	page.group = pinned.group;
	rv = blx__list_fill(pinned.image, spec, &page, buf);
	*ret_head = (struct blx__list_head){.revision = page.revision,
		.age_ms = pinned.age_ms,
		.more = page.more,
		.count = page.count};
	blx__image_unref(pinned.image);
	return rv;
}

/* Returns whether other groups have values of the view. */
static bool is_sharded(struct blx__node *node, const struct blx__views_spec *spec)
{
	struct blx__views_scope scope;

	return blx__views_scope(blx__node_views(node), spec, &scope) &&
	       !blx__machine_has_tree(
		       blx__node_machine(node), scope.dir.bytes, scope.dir.len, false);
}

/* Slots may leave or come back during the read, so it checks before and after. */
static int replica_view(blx_client *client, const struct blx__views_spec *spec,
	struct blx__views_head *ret_head, struct blx__buf *buf)
{
	struct blx__node *node = node_of(client);
	bool may_move = replica_has_shards(client) || !blx__fresh_is_any(&spec->fresh);
	int rv;

	if (may_move && is_sharded(node, spec)) {
		return BLX__EMOVED;
	}
	rv = blx__views_read(blx__node_views(node), spec, ret_head, buf);
	ret_head->age_ms = replica_age_ms(client);
	return (may_move || replica_has_shards(client)) && is_sharded(node, spec) ? BLX__EMOVED
										  : rv;
}

static bool is_late(void *data)
{
	return blx__client_now_ns() >= *(const uint64_t *)data || blx__cancel_is_due();
}

struct query_call {
	const struct blx__query *query;
	struct blx__query_opts opts;
	struct blx__query_head *head;
	struct blx__buf *buf;
	blx_error *error;
	int code;
};

static void query_call_run(void *data)
{
	struct query_call *call = data;

	call->code = blx__query_run(call->query, &call->opts, call->head, call->buf, call->error);
}

static int replica_query(blx_client *client, const struct blx__query *query, uint64_t until_ns,
	struct blx__query_head *ret_head, struct blx__buf *buf, blx_error *error)
{
	struct blx__image *image = blx__machine_pin(blx__node_machine(node_of(client)));
	struct query_call call = {.query = query,
		.opts = {.image = image, .stop = is_late, .data = &until_ns},
		.head = ret_head,
		.buf = buf,
		.error = error};

	if (image == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "sql: out of memory");
	}
	if (!blx__stack_run(query_call_run, &call)) {
		call.code = blx__error_set(error, BLX_ENOMEM, "sql: no memory for a stack");
	}
	ret_head->age_ms = replica_age_ms(client);
	blx__image_unref(image);
	return call.code;
}

static const struct blx__replica_ops replica_ops = {
	.age_ms = replica_age_ms,
	.current_within = replica_current_within,
	.lease_holds = replica_lease_holds,
	.revision = replica_revision,
	.has_shards = replica_has_shards,
	.position = replica_position,
	.get = replica_get,
	.list = replica_list,
	.view = replica_view,
	.query = replica_query,
};

/* ---- the handle -------------------------------------------------------------------- */

int blx__client_local_create(
	const struct blx__local_opts *opts, blx_client **ret_client, blx_error *error)
{
	struct local *local = blx__calloc(1, sizeof *local);
	int rv;

	if (local == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
	}
	local->node = opts->node;
	local->on_loop = opts->on_loop;
	local->data = opts->data;
	local->root_drop = opts->root_drop;
	local->subject = (struct blx__subject){.kind = BLX__SUBJECT_USER,
		.is_admin = true,
		.uid = geteuid(),
		.pid = (uint32_t)getpid()};
	rv = blx__client_init(
		&local->client, &local_ops, blx__node_desk(opts->node), opts->writes_max, error);
	if (rv != 0) {
		blx__free(local);
		return rv;
	}
	local->client.replica = &replica_ops;
	*ret_client = &local->client;
	return 0;
}

void blx__client_local_destroy(blx_client *client)
{
	if (client != NULL) {
		blx__client_finish(client);
		blx__free(blx__container_of(client, struct local, client));
	}
}
