/* SPDX-License-Identifier: Apache-2.0 */
/* trigger ls and rm, and the consumer behind watch --ack. */
#include "cli.h"
#include "leases.h"
#include "watch.h"

#include <poll.h>
#include <semaphore.h>
#include <sys/eventfd.h>

/* ---- the consumer ------------------------------------------------------------------- */

struct consumer {
	const struct ctx *ctx;
	blx_trigger_opts opts;
	blx_trigger_cb cb;
	void *data;
	int wake_fd; /* a signal came, or the run has ended */
	sem_t ended;
	blx_error *error;
};

static int run(blx_client *client, void *data, blx_error *error)
{
	const struct consumer *consumer = data;
	const struct opt_args *args = &consumer->ctx->args;

	return blx_trigger_run(client, opt_text(args, "ack"), args->words[0], &consumer->opts,
		consumer->cb, consumer->data, error);
}

static void on_ended(int code, const blx_error *error, void *data)
{
	struct consumer *consumer = data;

	*consumer->error = *error;
	consumer->error->code = code;
	(void)eventfd_write(consumer->wake_fd, 1);
	(void)sem_post(&consumer->ended);
}

/* After a signal the handler may finish. The lock is then released for the next consumer. */
static void wait_for(struct consumer *consumer, blx_op *op)
{
	struct pollfd wake = {.fd = consumer->wake_fd, .events = POLLIN};

	while (poll(&wake, 1, -1) < 0 && errno == EINTR) {
	}
	blx_op_cancel(op);
	while (sem_wait(&consumer->ended) != 0) {
	}
	blx_op_free(op);
}

int trigger_consume(
	struct ctx *ctx, uint32_t flags, blx_trigger_cb cb, void *data, blx_error *ret_error)
{
	struct consumer consumer = {.ctx = ctx,
		.opts = BLX_TRIGGER_OPTS_INIT,
		.cb = cb,
		.data = data,
		.error = ret_error};
	blx_error error = BLX_ERROR_INIT;
	struct lease_options lease;
	blx_op *op;
	int rv = lease_options(ctx, &lease);

	rv = rv != 0 ? rv : ctx_connect_stoppable(ctx, &consumer.wake_fd);
	if (rv != 0) {
		return rv;
	}
	consumer.opts.flags = flags;
	consumer.opts.ttl_ms = lease.ttl_ms;
	consumer.opts.holder = lease.holder;
	(void)sem_init(&consumer.ended, 0, 0);
	if (blx_async(ctx->client, run, on_ended, &consumer, &op, &error) != 0) {
		rv = fail(ctx, &error);
	} else {
		wait_for(&consumer, op);
	}
	(void)sem_destroy(&consumer.ended);
	return rv;
}

/* ---- ls and rm ---------------------------------------------------------------------- */

/* Returns the trigger as ls prints it. A malformed value has nulls. */
static json_t *trigger_json(const blx_list_entry *entry, const blx_value *lock)
{
	json_t *mark = json_loadb(entry->value, entry->value_len, 0, NULL);
	char holder[BLX_LEASE_HOLDER_LEN_MAX + 1] = "";
	json_t *root;

	if (lock != NULL) {
		(void)snprintf(holder, sizeof holder, "%.*s", (int)blx_value_len(lock),
			(const char *)blx_value_data(lock));
	}
	root = json_pack("{s:s?, s:s?, s:I, s:I, s:o?}", "pattern",
		json_string_value(json_object_get(mark, "pattern")), "position",
		json_string_value(json_object_get(mark, "position")), "acked",
		json_integer_value(json_object_get(mark, "acked")), "gaps",
		json_integer_value(json_object_get(mark, "gaps")), "consumer",
		lock != NULL ? out_json_text(holder) : NULL);
	json_decref(mark);
	return root;
}

static int add_trigger(struct ctx *ctx, json_t *root, const blx_list_entry *entry)
{
	blx_read_opts opts = ctx_read_opts(ctx);
	blx_error error = BLX_ERROR_INIT;
	char path[BLX_PATH_LEN_MAX + 32];
	blx_value *lock = NULL;
	int rv;

	(void)snprintf(path, sizeof path, "/:locks/trigger:%s", entry->name);
	rv = blx_get(ctx->client, path, &opts, &lock, NULL, &error);
	if (rv != 0 && rv != BLX_ENOENT) {
		return fail(ctx, &error);
	}
	rv = out_json_set(root, entry->name, trigger_json(entry, lock));
	blx_value_free(lock);
	return rv == 0 ? EXIT_OK : fail_with(ctx, BLX_ENOMEM, "out of memory");
}

static int print_triggers(const struct ctx *ctx, json_t *root)
{
	static const char *const heads[] = {"NAME", "PATTERN", "ACKED", "GAPS", "CONSUMER"};
	struct out_table table;
	const char *name;
	json_t *trigger;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	json_object_foreach(root, name, trigger)
	{
		out_table_add(&table, name);
		status_add_cell(&table, json_object_get(trigger, "pattern"));
		status_add_cell(&table, json_object_get(trigger, "acked"));
		status_add_cell(&table, json_object_get(trigger, "gaps"));
		status_add_cell(&table, json_object_get(trigger, "consumer"));
	}
	return out_table_finish(ctx, &table);
}

static int trigger_ls(struct ctx *ctx)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *list = NULL;
	int rv = ctx_list(ctx, "/:triggers", &list);
	json_t *root = json_object();
	size_t i;

	for (i = 0; rv == EXIT_OK && blx_list_at(list, i, &entry) == 0; i++) {
		rv = entry.has_value ? add_trigger(ctx, root, &entry) : EXIT_OK;
	}
	if (rv == EXIT_OK) {
		rv = ctx->json ? out_json(ctx, json_incref(root)) : print_triggers(ctx, root);
	}
	json_decref(root);
	blx_list_free(list);
	return rv;
}

const struct verb verb_trigger_ls = {"trigger", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the triggers that \"watch --ack\" has made", .opts = opts_consistent,
	.run = trigger_ls};

const struct verb verb_trigger_rm = {"trigger", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a trigger", .notes = "It is refused while a consumer runs.\n",
	.call = blx_trigger_remove};
