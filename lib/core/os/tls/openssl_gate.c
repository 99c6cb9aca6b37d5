/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/openssl_gate.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

/* A use ends within milliseconds, unless the host's log callback or allocator blocks it. */
#define CLEANUP_WAIT_MS 5000

#define ERRORS_MAX      16 /* the length of OpenSSL's queue */

struct host_error {
	unsigned long code; /* 0: the end of the list */
	int line;
	char file[128];
	char function[64];
	char text[256];
};

static atomic_uint users; /* threads that are inside OpenSSL */
static atomic_bool is_gone;

static _Thread_local struct thread_state {
	unsigned depth;
	struct host_error *errors; /* owned; NULL: the host had none */
} thread_state;

/* Without memory the errors are lost. */
static struct host_error *errors_take(void)
{
	struct host_error *errors = blx__calloc(ERRORS_MAX + 1, sizeof *errors);
	size_t i;

	for (i = 0; errors != NULL && i < ERRORS_MAX && ERR_peek_error() != 0; i++) {
		struct host_error *error = &errors[i];
		const char *file;
		const char *function;
		const char *text;

		error->code = ERR_get_error_all(&file, &error->line, &function, &text, NULL);
		(void)snprintf(error->file, sizeof error->file, "%s", file);
		(void)snprintf(error->function, sizeof error->function, "%s", function);
		(void)snprintf(error->text, sizeof error->text, "%s", text);
	}
	ERR_clear_error();
	return errors;
}

static void errors_restore(struct host_error *errors)
{
	const struct host_error *error;

	for (error = errors; error->code != 0; error++) {
		ERR_new();
		ERR_set_debug(error->file, error->line, error->function);
		ERR_set_error(ERR_GET_LIB(error->code), ERR_GET_REASON(error->code),
			error->text[0] != '\0' ? "%s" : NULL, error->text);
	}
	blx__free(errors);
}

static unsigned own_uses(void)
{
	return thread_state.depth > 0 ? 1 : 0;
}

/* Runs first in OPENSSL_cleanup(). */
static void on_cleanup(void)
{
	unsigned ms;

	atomic_store(&is_gone, true);
	for (ms = 0; ms < CLEANUP_WAIT_MS && atomic_load(&users) > own_uses(); ms++) {
		(void)poll(NULL, 0, 1);
	}
}

static void on_fork_child(void)
{
	atomic_store(&users, own_uses());
}

static void gate_init(void)
{
	/* With this flag exit() frees nothing. It has no effect if the host was first. */
	if (OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL) != 1) {
		atomic_store(&is_gone, true);
		return;
	}
	(void)OPENSSL_atexit(on_cleanup);
	(void)pthread_atfork(NULL, NULL, on_fork_child);
}

/* Counts before it checks, so that on_cleanup() sees the user, or the user sees is_gone. */
static bool users_join(void)
{
	atomic_fetch_add(&users, 1);
	if (atomic_load(&is_gone)) {
		atomic_fetch_sub(&users, 1);
		return false;
	}
	return true;
}

bool blx__openssl_enter(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct thread_state *state = &thread_state;

	if (state->depth == 0) {
		(void)pthread_once(&once, gate_init);
		if (!users_join()) {
			return false;
		}
		state->errors = ERR_peek_error() != 0 ? errors_take() : NULL;
	}
	state->depth++;
	return true;
}

void blx__openssl_leave(const bool *is_entered)
{
	struct thread_state *state = &thread_state;

	if (!*is_entered || --state->depth > 0) {
		return;
	}
	if (ERR_peek_error() != 0) { /* clearing takes long, even without errors */
		ERR_clear_error();
	}
	if (state->errors != NULL) {
		errors_restore(state->errors);
		state->errors = NULL;
	}
	atomic_fetch_sub(&users, 1);
}

void blx__openssl_pause(void)
{
	PRE(thread_state.depth > 0);

	atomic_fetch_sub(&users, 1);
}

bool blx__openssl_resume(void)
{
	if (users_join()) {
		return true;
	}
	blx__free(thread_state.errors);
	thread_state = (struct thread_state){.depth = 0};
	return false;
}
