/* SPDX-License-Identifier: Apache-2.0 */
#include "vm/host/vmm_socket.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/address.h"
#include "core/os/stream.h"

#include <stdio.h>
#include <string.h>

/* The helper keeps the timeout of a call itself. It gets this much more to start and to answer. */
#define SLACK_MS 5000

/* The connection of a call. It may outlive the call. */
struct talk {
	struct blx__vmm_socket *helper;
	struct blx__vmm_call *call; /* borrowed; NULL: it has ended */
	struct blx__stream *stream;
	struct blx__timer timer;
	struct blx__buf out;
	struct blx__buf in; /* the line that is not complete yet */
};

static void talk_free(struct talk *talk)
{
	blx__timer_stop(talk->helper->env, &talk->timer);
	blx__buf_finish(&talk->out);
	blx__buf_finish(&talk->in);
	blx__free(talk);
}

/* on_close() follows, and frees the talk. */
static void hang_up(struct talk *talk)
{
	struct blx__env *env = talk->helper->env;

	PRE(talk->call != NULL);

	talk->call = NULL;
	blx__timer_stop(env, &talk->timer);
	env->net->ops->close(talk->stream);
}

static void finish(struct talk *talk, const blx_error *error)
{
	struct blx__vmm_call *call = talk->call;

	hang_up(talk);
	call->done(call, error);
}

static void fail(struct talk *talk, int code, const char *why)
{
	blx_error error = BLX_ERROR_INIT;

	(void)blx__error_set(&error, code, "%s %s: %s", blx__vmm_verb_name(talk->call->verb),
		talk->call->name, why);
	finish(talk, &error);
}

/* ---- the stream ----------------------------------------------------------------- */

static void on_connect(struct blx__stream *stream, void *data)
{
	struct talk *talk = data;

	if (talk->call != NULL) {
		talk->helper->env->net->ops->write(stream, talk->out.data, talk->out.len);
	}
}

static void on_read(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
	struct talk *talk = data;

	while (talk->call != NULL && len > 0) {
		const uint8_t *end = memchr(bytes, '\n', len);
		size_t part = end != NULL ? (size_t)(end - bytes) + 1 : len;
		blx_error error = BLX_ERROR_INIT;

		blx__buf_append(&talk->in, bytes, part);
		bytes += part;
		len -= part;
		if (!blx__buf_ok(&talk->in)) {
			fail(talk, BLX_ENOMEM, "out of memory");
		} else if (talk->in.len > BLX__VMM_LINE_MAX) {
			fail(talk, BLX_EPROTO, "blixard-helper has sent a line that is too long");
		} else if (end != NULL && blx__vmm_get_line(talk->in.data, talk->in.len,
						  &talk->call->result, &error)) {
			finish(talk, &error);
		} else if (end != NULL) {
			blx__buf_reset(&talk->in);
		}
	}
}

static void on_written(struct blx__stream *stream, void *data)
{
}

static void on_close(struct blx__stream *stream, int status, const char *text, void *data)
{
	struct talk *talk = data;
	struct blx__vmm_call *call = talk->call;
	blx_error error = BLX_ERROR_INIT;

	INVARIANT(talk->helper->streams > 0);
	talk->helper->streams--;
	(void)blx__error_set(&error, BLX_ECONNECT,
		"blixard-helper does not answer at %.80s (%.60s); see \"systemctl status "
		"blixard-vm.socket\"",
		talk->helper->path, status != 0 && text != NULL ? text : "it has ended");
	talk_free(talk);
	if (call != NULL) {
		call->done(call, &error);
	}
}

static void on_late(struct blx__timer *timer)
{
	fail(timer->data, BLX_ETIMEOUT, "blixard-helper has not answered in time");
}

/* ---- the table ------------------------------------------------------------------ */

static int op_call(struct blx__vmm *vmm, struct blx__vmm_call *call, blx_error *error)
{
	static const struct blx__stream_cbs cbs = {.on_connect = on_connect,
		.on_read = on_read,
		.on_written = on_written,
		.on_close = on_close};
	struct blx__vmm_socket *helper = (struct blx__vmm_socket *)vmm;
	struct blx__net *net = helper->env->net;
	struct talk *talk = blx__calloc(1, sizeof *talk);
	char address[BLX__ADDRESS_TEXT_SIZE];
	int rv;

	if (talk == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", call->name);
	}
	*talk = (struct talk){.helper = helper, .call = call};
	blx__timer_init(&talk->timer, on_late, talk);
	(void)snprintf(address, sizeof address, "unix:%s", helper->path);
	if (blx__vmm_put_call(&talk->out, call, helper->address, helper->ports) != 0 ||
		blx__timer_start_ms(
			helper->env, &talk->timer, (uint64_t)call->timeout_ms + SLACK_MS) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "%s: out of memory", call->name);
	} else {
		rv = net->ops->connect(net, address, NULL, &cbs, talk, &talk->stream, error);
	}
	if (rv != 0) {
		talk_free(talk);
		return rv;
	}
	helper->streams++;
	call->impl = talk;
	return 0;
}

static void op_cancel(struct blx__vmm *vmm, struct blx__vmm_call *call)
{
	hang_up(call->impl);
}

void blx__vmm_socket_init(struct blx__vmm_socket *helper, struct blx__env *env, const char *path,
	const char *address, struct blx__vmm_ports ports)
{
	static const struct blx__vmm_ops ops = {.call = op_call, .cancel = op_cancel};

	*helper = (struct blx__vmm_socket){
		.vmm.ops = &ops, .env = env, .path = path, .address = address, .ports = ports};
}
