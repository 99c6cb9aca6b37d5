/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>

/* One set for the process, because signals are per process. */
static sigset_t signals;
static atomic_int asked_by;
static int ends[2]; /* of the pipe; open until the process ends */

static int wait_signal(void)
{
	int number;

	while (sigwait(&signals, &number) != 0) {
	}
	return number;
}

static bool send_byte(int number)
{
	unsigned char byte = (unsigned char)number;

	return write(ends[1], &byte, 1) == 1;
}

static void *run(void *data)
{
	atomic_store(&asked_by, wait_signal());
	_exit(EXIT_BY_SIGNAL + (send_byte(asked_by) ? wait_signal() : asked_by));
}

void stopper_start(const struct ctx *ctx)
{
	pthread_t thread;
	int rv = pipe2(ends, O_CLOEXEC) == 0 ? 0 : errno;

	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGTERM);
	(void)sigaddset(&signals, SIGINT);
	rv = rv != 0 ? rv : pthread_sigmask(SIG_BLOCK, &signals, NULL);
	rv = rv != 0 ? rv : pthread_create(&thread, NULL, run, NULL);
	rv = rv != 0 ? rv : pthread_detach(thread); /* it runs until the process ends */
	if (rv != 0) {
		quit(ctx, fail_with(ctx, BLX_EBUSY, "wait for signals: %s", strerror(rv)));
	}
}

int stopper_signal(void)
{
	return atomic_load(&asked_by);
}

int stopper_fd(void)
{
	return ends[0];
}

struct call {
	blx_async_fn fn;
	void *data;
	blx_error result;
	atomic_bool has_ended;
};

static int on_run(blx_client *client, void *data, blx_error *error)
{
	const struct call *call = data;

	return call->fn(client, call->data, error);
}

static void on_ended(int code, const blx_error *error, void *data)
{
	struct call *call = data;

	call->result = *error;
	call->result.code = code;
	atomic_store(&call->has_ended, true);
	(void)send_byte(0);
}

int stopper_run(blx_client *client, blx_async_fn fn, void *data, blx_error *error)
{
	struct call call = {.fn = fn, .data = data};
	blx_op *op = NULL;
	char byte;

	if (blx_async(client, on_run, on_ended, &call, &op, error) != 0) {
		return error->code;
	}
	while (!atomic_load(&call.has_ended)) {
		if (read(ends[0], &byte, 1) == 1 && stopper_signal() != 0) {
			blx_op_cancel(op);
		}
	}
	blx_op_free(op);
	*error = call.result;
	return error->code;
}
