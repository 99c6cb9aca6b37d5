/* SPDX-License-Identifier: Apache-2.0 */
#include "vm/host/vmm_socket.h"

/* The helper keeps the timeout of a call itself. It gets this much more to start and to answer. */
#define SLACK_MS 5000

static bool take_line(void *data, const void *line, size_t len, blx_error *error)
{
	struct blx__vmm_call *call = data;

	return blx__vmm_get_line(line, len, &call->result, error);
}

static void on_done(void *data, const blx_error *error)
{
	struct blx__vmm_call *call = data;

	call->done(call, error);
}

static int op_call(struct blx__vmm *vmm, struct blx__vmm_call *call, blx_error *error)
{
	struct blx__vmm_socket *helper = (struct blx__vmm_socket *)vmm;
	const struct blx__helper_request request = {.verb = blx__vmm_verb_name(call->verb),
		.name = call->name,
		.timeout_ms = (uint64_t)call->timeout_ms + SLACK_MS,
		.take_line = take_line,
		.done = on_done,
		.data = call};
	struct blx__helper_talk *talk = NULL;
	struct blx__buf line = {.data = NULL};
	int rv;

	if (blx__vmm_put_call(&line, call, helper->address, helper->ports) != 0) {
		blx__buf_finish(&line);
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", call->name);
	}
	rv = blx__helper_ask(&helper->socket, &request, &line, &talk, error);
	call->impl = talk;
	return rv;
}

static void op_cancel(struct blx__vmm *vmm, struct blx__vmm_call *call)
{
	blx__helper_hang_up(call->impl);
}

void blx__vmm_socket_init(struct blx__vmm_socket *helper, struct blx__env *env, const char *path,
	const char *address, struct blx__vmm_ports ports)
{
	static const struct blx__vmm_ops ops = {.call = op_call, .cancel = op_cancel};

	*helper = (struct blx__vmm_socket){.vmm.ops = &ops,
		.socket = {.env = env, .path = path, .unit = "blixard-vm.socket"},
		.address = address,
		.ports = ports};
}
