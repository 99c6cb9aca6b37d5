/* SPDX-License-Identifier: Apache-2.0 */
/* The step in which the dialing side gets the certificate of the other, with real threads. */
#include "core/os/tls/tls_step.h"

#include "core/os/tls/keys.h"
#include "core/os/uv_env.h"
#include "support/test.h"

#include <openssl/ssl.h>
#include <poll.h>

static struct blx__env *env;
static struct blx__tls_codec dialing;
static struct blx__tls_codec accepting;
static struct blx__tls_step *step;
static bool trusts;
static unsigned asked_on_loop;
static unsigned asked_elsewhere;
static unsigned ended;
static int code;

static bool is_trusted(const struct blx__far_end *far_end, void *data)
{
	*(blx__uv_env_inside(env) ? &asked_on_loop : &asked_elsewhere) += 1;
	return trusts;
}

static void on_step(const struct blx__tls_result *result, void *data)
{
	ended++;
	code = result->code;
}

static void codecs_init(void)
{
	struct blx__channel channel = {.protocol = BLX__PROTOCOL_PEER, .is_trusted = is_trusted};
	struct blx__keypair key;
	SSL_CTX *context;

	cr_assert_eq(blx__keypair_make(&key, NULL), 0);
	cr_assert_eq(
		blx__tls_context_create(&(struct blx__tls_texts){.key = key.text}, &context, NULL),
		0);
	cr_assert_eq(blx__tls_codec_init(&dialing, context, &channel, NULL), 0);
	cr_assert_eq(blx__tls_codec_init(&accepting, context, NULL, &(struct blx__trust){0}), 0);
	SSL_CTX_free(context);
	blx__keypair_finish(&key);
}

static void begin(void)
{
	codecs_init();
	cr_assert_eq(blx__tls_receive(&dialing, NULL, 0, NULL, NULL), 0);
	cr_assert_eq(
		blx__tls_receive(&accepting, dialing.out.data, dialing.out.len, NULL, NULL), 0);
	cr_assert_eq(blx__uv_env_create(&env, NULL), 0);
	blx__uv_env_process(env); /* from now on its descriptor shows posts */
	step = blx__tls_step_begin(env, &dialing, &accepting.out, on_step, NULL);
	cr_assert_not_null(step);
}

static void end(void)
{
	blx__uv_env_destroy(env);
	cr_assert_eq(ended, 1);
	cr_assert_eq(asked_elsewhere, 0);
	blx__tls_codec_finish(&dialing);
	blx__tls_codec_finish(&accepting);
}

static void wait_for_thread(void)
{
	cr_assert_eq(poll(&(struct pollfd){.fd = blx__uv_env_fd(env), .events = POLLIN}, 1, -1), 1);
}

static void run(void)
{
	while (ended == 0) {
		wait_for_thread();
		blx__uv_env_process(env);
	}
}

Test(tls_step, asks_the_loop_whom_to_trust, .timeout = 60)
{
	begin();
	trusts = true;

	run();

	cr_assert_eq(asked_on_loop, 1);
	cr_assert_eq(code, 0);
	cr_assert(dialing.is_open);
	end();
}

Test(tls_step, fails_if_the_loop_refuses, .timeout = 60)
{
	begin();

	run();

	cr_assert_eq(code, BLX_EPERM);
	cr_assert_not(dialing.is_open);
	end();
}

Test(tls_step, canceled_while_it_waits_needs_no_loop_and_accepts_nobody, .timeout = 60)
{
	begin();
	trusts = true;
	wait_for_thread();

	blx__tls_step_cancel(step);
	end();

	cr_assert_eq(asked_on_loop, 0);
	cr_assert_neq(code, 0);
}

Test(tls_step, canceled_at_once_still_ends, .timeout = 60)
{
	begin();
	trusts = true;

	blx__tls_step_cancel(step);
	end();

	cr_assert_eq(asked_on_loop, 0);
	cr_assert_neq(code, 0);
}
