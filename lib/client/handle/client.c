/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/client.h"

#include "client/handle/alarm.h"
#include "client/handle/op.h"
#include "client/handle/root.h"
#include "client/handle/waiter.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/command.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

bool blx__client_forked(const blx_client *client)
{
	return client->forks != blx__forks();
}

int blx__client_init(blx_client *client, const struct blx__client_ops *ops, struct blx__desk *desk,
	uint32_t writes_max, blx_error *error)
{
	unsigned max = writes_max != 0 ? writes_max : BLX_WRITES_DEFAULT;

	if (max > BLX_WRITES_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"writes_max is %u; a handle may have at most %d writes in progress", max,
			BLX_WRITES_MAX);
	}
	client->ops = ops;
	client->desk = desk;
	client->forks = blx__forks();
	client->freelist = (struct blx__freelist){.bytes = 0};
	if (blx__sessions_init(&client->sessions, max, blx__random_u64(desk->env)) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "open a handle: out of memory");
	}
	blx__tasks_init(&client->tasks);
	atomic_init(&client->alarms, NULL);
	return 0;
}

void blx__client_finish(blx_client *client)
{
	blx__alarms_destroy(atomic_load(&client->alarms));
	blx__tasks_finish(&client->tasks);
	blx__sessions_finish(&client->sessions);
	blx__freelist_finish(&client->freelist);
}

static int not_forked(blx_client *client, blx_error *error)
{
	if (blx__client_forked(client)) {
		return blx__error_set(error, BLX_EFORK,
			"this handle was made before a fork(); open another one in the child");
	}
	return 0;
}

/* Nothing was sent, so a write was not applied. */
static int told_outcome(int code, uint8_t op, blx_error *error)
{
	if (error != NULL && code != 0 && blx__op_is_write(op)) {
		error->outcome = BLX_OUTCOME_NOT_APPLIED;
	}
	return code;
}

int blx__client_may_wait(blx_client *client, blx_error *error)
{
	int rv = not_forked(client, error);

	if (rv != 0) {
		return rv;
	}
	if (client->ops->on_loop(client)) {
		return blx__error_set(error, BLX_EINVAL,
			"a blocking call on the library's loop thread would wait for ever; use the "
			"asynchronous form");
	}
	return 0;
}

/* ---- the body of a request --------------------------------------------------------- */

static int told_unencoded(const struct blx__ask *ask, blx_error *error)
{
	if (ask->what == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	return blx__error_set(error, BLX_ENOMEM, "%s%s%s: out of memory", ask->what,
		ask->object != NULL ? " " : "", ask->object != NULL ? ask->object : "");
}

/* Copies the request, and lets its body refer to the encoded one. ask_close() must follow, also
 * after an error. */
static int ask_open(const struct blx__ask *from, struct blx__ask *ret_ask, blx_error *error)
{
	PRE(from->encoded == NULL || from->body == NULL);

	*ret_ask = *from;
	if (from->encoded == NULL) {
		return 0;
	}
	if (!blx__buf_ok(from->encoded)) {
		return told_unencoded(from, error);
	}
	ret_ask->body = from->encoded->data;
	ret_ask->body_len = from->encoded->len;
	return 0;
}

static void ask_close(const struct blx__ask *ask)
{
	if (ask->encoded != NULL) {
		blx__buf_finish(ask->encoded);
	}
}

/* ---- blocking calls -------------------------------------------------------------- */

int blx__client_call(blx_client *client, const struct blx__ask *from,
	struct blx__answer *ret_answer, blx_error *error)
{
	struct blx__ask ask;
	int rv = ask_open(from, &ask, error);

	if (rv == 0) {
		rv = blx__client_may_wait(client, error);
	}
	if (rv == 0) {
		rv = blx__root_allows(client, ask.op, error);
	}
	if (rv == 0) {
		rv = blx__waiter_call(client, &ask, ret_answer, error);
	} else {
		*ret_answer = (struct blx__answer){.code = rv};
		(void)told_outcome(rv, ask.op, error);
	}
	ask_close(&ask);
	return rv;
}

int blx__client_call_text(blx_client *client, const struct blx__ask *ask, const char *what,
	char **ret_text, blx_error *error)
{
	struct blx__answer answer;
	int rv = blx__client_call(client, ask, &answer, error);

	if (rv == 0) {
		*ret_text = blx__strndup((const char *)answer.body, answer.body_len);
		if (*ret_text == NULL) {
			rv = blx__error_set(error, BLX_ENOMEM, "%s: out of memory", what);
		}
	}
	blx__answer_finish(&answer);
	return rv;
}

/* ---- asynchronous calls ---------------------------------------------------------- */

struct pending {
	struct blx__request_op call;
	struct blx__ask ask; /* without its body */
	blx__client_cb cb;
	void *data;
	struct blx__session_slot slot; /* for writes */
	struct blx__buf body;          /* owned, unless is_body_inside */
	size_t size;                   /* with the tail */
	bool is_body_inside;
	bool has_handle;    /* without one nobody can cancel the call, so it needs no lock */
	max_align_t tail[]; /* the state of the caller, and then perhaps the body */
};

static void pending_destroy(blx_op *op)
{
	struct pending *pending = blx__container_of(op, struct pending, call.op);

	if (!pending->is_body_inside) {
		blx__buf_finish(&pending->body);
	}
	if (pending->has_handle) {
		blx__free(pending); /* the handle may outlive the client */
	} else {
		blx__freelist_free(&pending->call.client->freelist, pending, pending->size);
	}
}

static const struct blx__op_ops pending_ops = {
	.cancel = blx__request_op_cancel, .destroy = pending_destroy};

static void note_written(blx_client *client, uint64_t revision)
{
	uint64_t was = atomic_load(&client->written);

	while (was < revision && !atomic_compare_exchange_weak(&client->written, &was, revision)) {
	}
}

/* Appends the id of a write whose outcome is unknown, by which the audit can tell the outcome. */
static void add_id(const struct blx__session_slot *slot, char message[BLX_ERROR_MESSAGE_SIZE])
{
	size_t len = strlen(message);
	char id[BLX_REQUEST_SIZE];

	blx__command_id(slot->id, slot->seq, id);
	if (len + sizeof " (request )" + strlen(id) <= BLX_ERROR_MESSAGE_SIZE) {
		(void)snprintf(message + len, BLX_ERROR_MESSAGE_SIZE - len, " (request %s)", id);
	}
}

static void tell_unknown(const struct pending *pending, const struct blx__response *response)
{
	struct blx__response told = *response;
	char message[BLX_ERROR_MESSAGE_SIZE];

	(void)snprintf(message, sizeof message, "%.*s", (int)response->message_len,
		response->message != NULL ? response->message : "");
	add_id(&pending->slot, message);
	told.message = message;
	told.message_len = strlen(message);
	pending->cb(&told, pending->data);
}

static void pending_end(struct pending *pending, const struct blx__response *response)
{
	blx_client *client = pending->call.client;

	if (pending->has_handle) {
		(void)blx__op_end(&pending->call.op);
	}
	if (pending->slot.seq != 0) {
		blx__sessions_end(&client->sessions, &pending->slot);
		if (response->code == BLX_ESESSION) {
			blx__session_renew(pending->slot.session, pending->slot.id);
		} else if (response->code == 0) {
			note_written(client, response->revision);
		}
	}
	if (response->outcome == BLX_OUTCOME_UNKNOWN && pending->slot.seq != 0) {
		tell_unknown(pending, response);
	} else {
		pending->cb(response, pending->data);
	}
	if (pending->has_handle) {
		blx__buf_finish(&pending->body); /* the caller may keep its handle for long */
		blx__op_unref(&pending->call.op);
	} else {
		blx__op_destroy(&pending->call.op);
	}
}

static void on_pending_done(struct blx__request *request, const struct blx__response *response);

static bool on_pending_part(struct blx__request *request, const struct blx__response *response)
{
	const struct pending *pending = request->data;

	return pending->ask.part(response, pending->data);
}

/* Sends the body as a request. If that fails, on_pending_done() is not called. */
static int pending_send(struct pending *pending, blx_error *error)
{
	blx_client *client = pending->call.client;
	struct blx__request *request = &pending->call.request;

	*request = (struct blx__request){.op = pending->ask.op,
		.group = pending->ask.group,
		.is_direct = pending->ask.group != 0,
		.timeout_ms = pending->ask.timeout_ms,
		.after_ms = pending->ask.after_ms,
		.body = pending->body.data,
		.body_len = pending->body.len,
		.done = on_pending_done,
		.part = pending->ask.part != NULL ? on_pending_part : NULL,
		.part_bytes = pending->ask.part_bytes,
		.data = pending};
	blx__list_init(&request->link);
	return client->ops->submit(client, request, error);
}

/* Sends the next request of the call. */
static void pending_go_on(struct pending *pending)
{
	struct blx__response failure = {0};
	blx_error error = BLX_ERROR_INIT;

	failure.code = blx__buf_ok(&pending->body)
			       ? pending_send(pending, &error)
			       : blx__error_set(&error, BLX_ENOMEM, "out of memory");
	if (failure.code != 0) {
		failure.message = error.message;
		failure.message_len = strlen(error.message);
		pending_end(pending, &failure);
	}
}

static void on_pending_done(struct blx__request *request, const struct blx__response *response)
{
	struct pending *pending = request->data;

	if (pending->ask.next != NULL) {
		blx__buf_reset(&pending->body);
		if (pending->ask.next(response, pending->data, &pending->body)) {
			pending_go_on(pending);
			return;
		}
	}
	pending_end(pending, response);
}

/* capacity: of a body that is allocated with the call, and so must never grow; 0: none. */
static struct pending *pending_create(blx_client *client, const struct blx__ask *ask,
	size_t capacity, blx__client_cb cb, void *data)
{
	size_t size = sizeof(struct pending) + ask->state_size + capacity;
	struct pending *pending = blx__freelist_alloc(&client->freelist, size);

	if (pending == NULL) {
		return NULL;
	}
	pending->size = size;
	pending->slot.seq = 0;
	pending->has_handle = false;
	pending->cb = cb;
	pending->data = data;
	if (ask->fill != NULL) {
		ask->fill(pending->tail, data);
		pending->data = pending->tail;
	}
	pending->ask = *ask;
	pending->ask.body = NULL;
	pending->ask.encoded = NULL;
	pending->ask.only_op = NULL;
	pending->is_body_inside = capacity > 0;
	blx__buf_init(&pending->body);
	if (capacity > 0) {
		pending->body = (struct blx__buf){
			.data = (uint8_t *)pending->tail + ask->state_size, .cap = capacity};
	}
	blx__request_op_init(&pending->call, client, &pending_ops);
	return pending;
}

/* Sends the first request of the call. Frees the call if that fails. */
static int pending_submit(struct pending *pending, blx_op **ret_op, blx_error *error)
{
	blx_op *op = &pending->call.op;
	blx_op *before = blx__op_give(op, ret_op);
	int rv;

	pending->has_handle = ret_op != NULL;
	rv = pending_send(pending, error);
	if (rv != 0) {
		if (pending->slot.seq != 0) {
			blx__sessions_end(&pending->call.client->sessions, &pending->slot);
		}
		blx__op_take_back(op, ret_op, before);
		blx__op_unref(op);
	}
	return rv;
}

static int told_no_memory(blx_error *error)
{
	return blx__error_set_write(error, BLX_ENOMEM, BLX_OUTCOME_NOT_APPLIED, "out of memory");
}

static int start(blx_client *client, const struct blx__ask *ask, blx__client_cb cb, void *data,
	blx_error *error)
{
	struct pending *pending = pending_create(client, ask, 0, cb, data);

	if (pending == NULL) {
		return told_no_memory(error);
	}
	if (ask->encoded != NULL) {
		pending->body = *ask->encoded;
		blx__buf_init(ask->encoded);
	} else {
		blx__buf_append(&pending->body, ask->body, ask->body_len);
	}
	if (!blx__buf_ok(&pending->body)) {
		blx__op_unref(&pending->call.op);
		return told_no_memory(error);
	}
	return pending_submit(pending, ask->ret_op, error);
}

int blx__client_start(blx_client *client, const struct blx__ask *from, blx__client_cb cb,
	void *data, blx_error *error)
{
	struct blx__ask ask;
	int rv = ask_open(from, &ask, error);

	if (rv == 0) {
		rv = not_forked(client, error);
	}
	if (rv == 0) {
		rv = blx__root_allows(client, ask.op, error);
	}
	if (rv == 0) {
		rv = start(client, &ask, cb, data, error);
	}
	ask_close(&ask);
	return rv;
}

/* ---- writes ------------------------------------------------------------------ */

static size_t command_capacity(const struct blx__ask *ask)
{
	return BLX__COMMAND_HEAD_GUESS +
	       (ask->only_op != NULL ? blx__txn_op_capacity(ask->only_op) : ask->body_len);
}

static int command_make(
	const struct blx__session_slot *slot, const struct blx__ask *ask, struct blx__buf *buf)
{
	static const uint8_t traced[] = {2 * BLX__COMMAND_TRACED, 0}; /* as by blx__ext_add() */
	struct blx__command command = {.kind = BLX__COMMAND_TXN,
		.session = slot->id,
		.session_born_ms = (uint64_t)slot->born_ms,
		.seq = slot->seq,
		.acked = slot->acked,
		.body = ask->body,
		.body_len = ask->body_len};

	if (ask->is_traced) {
		command.ext = (struct blx__ext){.data = traced, .len = sizeof traced};
	}
	if (ask->ret_request != NULL) {
		blx__command_id(slot->id, slot->seq, ask->ret_request);
	}
	if (buf->cap == 0) {
		blx__buf_init_sized(buf, command_capacity(ask));
	}
	blx__command_encode(&command, buf);
	if (ask->only_op != NULL) {
		blx__txn_encode_op(ask->only_op, buf);
	}
	return blx__buf_ok(buf) ? 0 : BLX_ENOMEM;
}

static int told_busy(const blx_client *client, blx_error *error)
{
	return blx__error_set_write(error, BLX_EBUSY, BLX_OUTCOME_NOT_APPLIED,
		"%u writes are under way on this handle; wait for one to end, or open the handle "
		"with a larger writes_max",
		client->sessions.writes_max);
}

static int write_once(blx_client *client, const struct blx__ask *ask,
	struct blx__answer *ret_answer, blx_error *error)
{
	struct blx__ask command_ask = {.op = BLX__OP_WRITE, .timeout_ms = ask->timeout_ms};
	struct blx__session_slot slot;
	struct blx__buf buf;
	int rv;

	if (!blx__sessions_begin(
		    &client->sessions, blx__client_now_ns(), client->ops->time_ms(client), &slot)) {
		*ret_answer = (struct blx__answer){.code = BLX_EBUSY};
		return told_busy(client, error);
	}
	blx__buf_init(&buf);
	rv = command_make(&slot, ask, &buf);
	if (rv == 0) {
		command_ask.body = buf.data;
		command_ask.body_len = buf.len;
		rv = blx__client_call(client, &command_ask, ret_answer, error);
	} else {
		*ret_answer = (struct blx__answer){.code = rv};
		(void)blx__error_set_write(error, rv, BLX_OUTCOME_NOT_APPLIED, "out of memory");
	}
	blx__buf_finish(&buf);
	blx__sessions_end(&client->sessions, &slot);
	if (ret_answer->outcome == BLX_OUTCOME_UNKNOWN && error != NULL) {
		add_id(&slot, error->message);
	}
	if (rv == BLX_ESESSION) {
		blx__session_renew(slot.session, slot.id);
	} else if (rv == 0) {
		note_written(client, ret_answer->revision);
	}
	return rv;
}

/* Writes, if necessary in a new session. */
static int write_twice(blx_client *client, const struct blx__ask *ask,
	struct blx__answer *ret_answer, blx_error *error)
{
	int rv = write_once(client, ask, ret_answer, error);

	if (rv == BLX_ESESSION && ret_answer->outcome == BLX_OUTCOME_NOT_APPLIED) {
		/* The session was too old, or the clocks differ. A new session uses the
		 * current cluster time. */
		blx__answer_finish(ret_answer);
		rv = write_once(client, ask, ret_answer, error);
	}
	return rv;
}

int blx__client_write(blx_client *client, const struct blx__ask *from,
	struct blx__answer *ret_answer, blx_error *error)
{
	struct blx__ask ask;
	int rv = ask_open(from, &ask, error);

	if (rv == 0) {
		rv = blx__client_may_wait(client, error);
	}
	if (rv == 0) {
		rv = write_twice(client, &ask, ret_answer, error);
	} else {
		*ret_answer = (struct blx__answer){.code = rv};
		(void)told_outcome(rv, BLX__OP_WRITE, error);
	}
	ask_close(&ask);
	return rv;
}

static int write_start(blx_client *client, const struct blx__ask *ask, blx__client_cb cb,
	void *data, blx_error *error)
{
	/* The program may keep a handle for long, and the next request may be larger. */
	bool is_brief = ask->ret_op == NULL && ask->next == NULL;
	struct pending *pending =
		pending_create(client, ask, is_brief ? command_capacity(ask) : 0, cb, data);

	if (pending == NULL) {
		return told_outcome(told_unencoded(ask, error), BLX__OP_WRITE, error);
	}
	pending->ask.op = BLX__OP_WRITE;
	if (!blx__sessions_begin(&client->sessions, blx__client_now_ns(),
		    client->ops->time_ms(client), &pending->slot)) {
		blx__op_unref(&pending->call.op);
		return told_busy(client, error);
	}
	if (command_make(&pending->slot, ask, &pending->body) != 0) {
		blx__sessions_end(&client->sessions, &pending->slot);
		blx__op_unref(&pending->call.op);
		return told_no_memory(error);
	}
	return pending_submit(pending, ask->ret_op, error);
}

__attribute__((flatten)) int blx__client_write_start(blx_client *client,
	const struct blx__ask *from, blx__client_cb cb, void *data, blx_error *error)
{
	const struct blx__ask *ask = from;
	struct blx__ask opened;
	int rv = 0;

	if (from->encoded != NULL) {
		rv = ask_open(from, &opened, error);
		ask = &opened;
	}
	if (rv == 0) {
		rv = not_forked(client, error);
	}
	if (rv == 0) {
		rv = write_start(client, ask, cb, data, error);
	} else {
		(void)told_outcome(rv, BLX__OP_WRITE, error);
	}
	ask_close(ask);
	return rv;
}
