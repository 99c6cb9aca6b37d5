/* SPDX-License-Identifier: Apache-2.0 */
/* Operations on units that wait until systemd has finished the job. */
#include "core/os/cancel.h"
#include "core/base/error.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "systemd/api/unit.h"
#include "store/record/table/words.h"

#include <pthread.h>
#include <stdbool.h>
#include <string.h>

/* Shared by the calling thread, which a cancel may release early, and the loop. */
struct waiter {
	struct blx__wait wait;
	pthread_mutex_t lock;
	pthread_cond_t woken;
	unsigned refs; /* under lock, like the rest */
	bool done;
	bool canceled;
	blx_error error;
	struct blx__unit_setup setup; /* for transient units; its texts are owned */
};

/* Returns false if there is no memory. */
static bool setup_copy(struct blx__unit_setup *to, const struct blx__unit_setup *from)
{
	*to = *from;
	to->service = blx__strdup(from->service != NULL ? from->service : "");
	to->argv = blx__argv_copy(from->argv);
	to->env = from->env != NULL ? blx__argv_copy(from->env) : NULL;
	return to->service != NULL && to->argv != NULL && (to->env != NULL || from->env == NULL);
}

/* Releases the lock too. */
static void waiter_unref(struct waiter *waiter)
{
	bool last = --waiter->refs == 0;

	(void)pthread_mutex_unlock(&waiter->lock);
	if (last) {
		blx__free((void *)waiter->setup.service);
		blx__free((void *)waiter->setup.argv);
		blx__free((void *)waiter->setup.env);
		(void)pthread_cond_destroy(&waiter->woken);
		(void)pthread_mutex_destroy(&waiter->lock);
		blx__free(waiter);
	}
}

static void on_waited(int code, const blx_error *error, const char *unit, void *data)
{
	struct waiter *waiter = data;

	(void)code;
	(void)unit;
	(void)pthread_mutex_lock(&waiter->lock);
	waiter->error = *error;
	waiter->done = true;
	(void)pthread_cond_signal(&waiter->woken);
	waiter_unref(waiter);
}

static void on_cancel(struct blx__wait *wait)
{
	struct waiter *waiter = blx__container_of(wait, struct waiter, wait);

	(void)pthread_mutex_lock(&waiter->lock);
	waiter->canceled = true;
	(void)pthread_cond_signal(&waiter->woken);
	(void)pthread_mutex_unlock(&waiter->lock);
}

/* Waits for the end of the call, and releases the waiter. */
static int wait_done(struct waiter *waiter, const char *unit, blx_error *error)
{
	int rv = BLX_ECANCELED;
	bool done;

	blx__wait_begin(&waiter->wait);
	(void)pthread_mutex_lock(&waiter->lock);
	while (!waiter->done && !waiter->canceled) {
		(void)pthread_cond_wait(&waiter->woken, &waiter->lock);
	}
	done = waiter->done;
	(void)pthread_mutex_unlock(&waiter->lock);
	blx__wait_end(&waiter->wait);
	if (done) {
		rv = waiter->error.code;
		blx__error_copy(error, &waiter->error);
	} else {
		(void)blx__cancel_take();
		(void)blx__error_set(error, BLX_ECANCELED,
			"%s: the call was canceled; the service manager completes it", unit);
	}
	(void)pthread_mutex_lock(&waiter->lock);
	waiter_unref(waiter);
	return rv;
}

static int perform(blx_units *units, int verb, const char *unit,
	const struct blx__unit_setup *setup, uint32_t timeout_ms, blx_error *error)
{
	struct waiter *waiter = blx__calloc(1, sizeof *waiter);
	int rv = 0;

	if (waiter == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "unit: out of memory");
	}
	waiter->wait.wake = on_cancel;
	waiter->refs = 2;
	(void)pthread_mutex_init(&waiter->lock, NULL);
	(void)pthread_cond_init(&waiter->woken, NULL);
	if (setup != NULL && !setup_copy(&waiter->setup, setup)) {
		rv = blx__error_set(error, BLX_ENOMEM, "%s: out of memory", unit);
	}
	if (rv == 0) {
		rv = blx__unit_begin(units, verb, unit, setup != NULL ? &waiter->setup : NULL,
			timeout_ms, on_waited, waiter, error);
	}
	if (rv != 0) {
		(void)pthread_mutex_lock(&waiter->lock);
		waiter->refs--; /* the loop's */
		waiter_unref(waiter);
		return rv;
	}
	return wait_done(waiter, unit, error);
}

int blx_unit_start(blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);
	return perform(units, BLX_UNIT_START, unit, NULL, timeout_ms, error);
}

int blx_unit_stop(blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);
	return perform(units, BLX_UNIT_STOP, unit, NULL, timeout_ms, error);
}

int blx_unit_restart(blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);
	return perform(units, BLX_UNIT_RESTART, unit, NULL, timeout_ms, error);
}

int blx_unit_reload(blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);
	return perform(units, BLX_UNIT_RELOAD, unit, NULL, timeout_ms, error);
}

int blx_unit_reset_failed(blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);
	return perform(units, BLX_UNIT_RESET_FAILED, unit, NULL, timeout_ms, error);
}

int blx_unit_kill(blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);
	return perform(units, BLX_UNIT_KILL, unit, NULL, timeout_ms, error);
}

int blx_unit_run(blx_units *units, const blx_unit_command *user_command, uint32_t timeout_ms,
	blx_error *error)
{
	BLX__ENTER(error);

	struct blx__unit_setup setup = {.node = NULL};
	blx_unit_command command;

	if (BLX__OPTS(&command, user_command, BLX_UNIT_COMMAND_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (command.argv == NULL || command.argv[0] == NULL || command.argv[0][0] != '/') {
		return blx__error_set(error, BLX_EINVAL,
			"run %s: the program must be an absolute path",
			command.unit != NULL ? command.unit : "a unit");
	}
	setup.argv = command.argv;
	setup.env = command.env;
	setup.service = command.description != NULL ? command.description : command.unit;
	setup.stop_timeout_ms = command.stop_timeout_ms;
	return perform(units, BLX_UNIT_START, command.unit, &setup, timeout_ms, error);
}
