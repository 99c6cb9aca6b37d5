/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Units for programs that are not members: units/unit_bus with its own loop and thread. Calls
 * from other threads are posted to the loop.
 */
#include <blixard/unit.h>

#include "core/os/cancel.h"
#include "client/handle/client.h"
#include "core/os/process.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/absolute_path.h"
#include "core/os/thread.h"
#include "core/os/uv_env.h"
#include "store/record/table/names.h"
#include "systemd/api/unit.h"
#include "systemd/units/address/keeper.h"
#include "systemd/units/allow_check.h"
#include "systemd/units/drivers.h"
#include "systemd/units/gate_check.h"
#include "systemd/units/guard/proof.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_files.h"
#include "systemd/units/unit_usage.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Timeout of the first connection. */
#define OPEN_TIMEOUT_MS 5000

/* Default timeout of a call. */
#define CALL_TIMEOUT_MS 90000

struct blx_units {
	struct blx__env *env;
	struct blx__units *table;
	pthread_t thread;
	struct blx__post stop;
	struct blx__list watches; /* the open ones; for the thread */
};

struct blx_unit_watch {
	struct blx__post begin;
	struct blx__post end;
	struct blx__unit_watch inner;
	struct blx__list link; /* in the watches of units */
	blx_units *units;      /* NULL: it was freed */
	char unit[BLX_UNIT_NAME_SIZE];
	blx_unit_watch_cb cb;
	void *data;
	int code;
	blx_error *error; /* the caller's, until the watch is open */
	sem_t done;
};

void blx_units_opts_init(blx_units_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_units_opts)BLX_UNITS_OPTS_INIT;
	}
}

void blx_unit_command_init(blx_unit_command *command)
{
	if (command != NULL) {
		*command = (blx_unit_command)BLX_UNIT_COMMAND_INIT;
	}
}

void(blx_unit_status_init)(blx_unit_status *status)
{
	blx__opts_init_first(status, offsetof(blx_unit_status, exit_status));
}

void blx_unit_files_init(blx_unit_files *files)
{
	if (files != NULL) {
		*files = (blx_unit_files)BLX_UNIT_FILES_INIT;
	}
}

void blx_unit_usage_init(blx_unit_usage *usage)
{
	if (usage != NULL) {
		*usage = (blx_unit_usage)BLX_UNIT_USAGE_INIT;
	}
}

/* ---- opening and closing --------------------------------------------------------- */

static void *loop_thread(void *data)
{
	blx_units *units = data;

	blx__uv_env_run(units->env);
	return NULL;
}

static void on_closed(void *data)
{
	blx_units *units = data;

	blx__uv_env_stop(units->env);
}

static void on_stop(struct blx__post *post)
{
	blx_units *units = post->data;

	units->table->ops->close(units->table, on_closed, units);
}

static void release(blx_units *units)
{
	struct blx__list *at;

	while ((at = blx__list_pop_front(&units->watches)) != NULL) {
		blx__container_of(at, blx_unit_watch, link)->units = NULL;
	}
	blx__units_destroy(units->table);
	if (units->env != NULL) {
		blx__uv_env_destroy(units->env);
	}
	blx__free(units);
}

static int probe(blx_units *units, blx_error *error);

int blx_units_open(const blx_units_opts *user_opts, blx_units **ret_units, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__units_opts inner = {.holds_nothing = true};
	BLX__CLEANUP_FREE char *allow_file = NULL;
	blx_units_opts opts;
	blx_units *units;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_UNITS_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (ret_units == NULL) {
		return blx__error_set(error, BLX_EINVAL, "units: ret_units must not be NULL");
	}
	if (opts.allow_file != NULL && (allow_file = blx__absolute_path(opts.allow_file)) == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "units: out of memory");
	}
	units = blx__calloc(1, sizeof *units);
	if (units == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "units: out of memory");
	}
	inner.manager = opts.manager != NULL && opts.manager[0] != '\0' ? opts.manager : NULL;
	inner.address = opts.bus_address;
	inner.allow_file = allow_file;
	blx__list_init(&units->watches);
	blx__post_init(&units->stop, on_stop, units);
	rv = blx__uv_env_create(&units->env, error);
	if (rv == 0) {
		rv = blx__units_create(units->env, &inner, &units->table, error);
	}
	if (rv != 0) {
		release(units);
		return rv;
	}
	if (blx__thread_start(&units->thread, "blixard-units", loop_thread, units) != 0) {
		units->table->ops->close(units->table, on_closed, units);
		blx__uv_env_run(units->env);
		release(units);
		return blx__error_set(error, BLX_ENOMEM, "units: cannot start a thread");
	}
	rv = probe(units, error);
	if (rv == 0) {
		*ret_units = units;
		return 0;
	}
	blx_units_free(units);
	if (rv == BLX_ECANCELED) {
		return rv;
	}
	return blx__error_set(error, BLX_ECONNECT, "service manager %s: cannot be reached",
		inner.manager != NULL ? inner.manager : "of the system");
}

void blx_units_free(blx_units *units)
{
	if (units == NULL) {
		return;
	}
	blx__env_post(units->env, &units->stop);
	(void)pthread_join(units->thread, NULL);
	release(units);
}

/* ---- asynchronous calls ---------------------------------------------------------- */

struct unit_call {
	struct blx__post post;
	struct blx__unit_call inner;
	struct blx__unit_setup setup;
	blx_units *units;
	char unit[BLX_UNIT_NAME_SIZE];
	blx_unit_cb cb;
	void *data;
};

static void on_done(struct blx__unit_call *inner, const blx_error *error)
{
	struct unit_call *call = inner->data;
	blx_unit_cb cb = call->cb;
	void *data = call->data;
	char unit[BLX_UNIT_NAME_SIZE];

	memcpy(unit, call->unit, sizeof unit);
	blx__free(call);
	cb(error->code, error, unit, data);
}

static void on_call(struct blx__post *post)
{
	struct unit_call *call = post->data;

	call->units->table->ops->call(call->units->table, &call->inner);
}

int blx__unit_begin(blx_units *units, int verb, const char *unit,
	const struct blx__unit_setup *setup, uint32_t timeout_ms, blx_unit_cb cb, void *data,
	blx_error *error)
{
	struct unit_call *call;
	int rv;

	if (units == NULL || cb == NULL || verb < BLX_UNIT_START || verb > BLX_UNIT_KILL) {
		return blx__error_set(error, BLX_EINVAL,
			"unit: units and cb must not be NULL, and verb must be a value of enum "
			"blx_unit_verb");
	}
	rv = blx__unit_name_check(unit, error);
	if (rv != 0) {
		return rv;
	}
	call = blx__calloc(1, sizeof *call);
	if (call == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", unit);
	}
	memcpy(call->unit, unit, strlen(unit));
	call->units = units;
	call->cb = cb;
	call->data = data;
	if (setup != NULL) {
		call->setup = *setup;
	}
	call->inner = (struct blx__unit_call){.verb = verb,
		.manager = "",
		.unit = call->unit,
		.setup = setup != NULL ? &call->setup : NULL,
		.timeout_ms = timeout_ms != 0 ? timeout_ms : CALL_TIMEOUT_MS,
		.done = on_done,
		.data = call};
	blx__list_init(&call->inner.link);
	blx__post_init(&call->post, on_call, call);
	blx__env_post(units->env, &call->post);
	return 0;
}

int blx_unit_do_async(blx_units *units, int verb, const char *unit, uint32_t timeout_ms,
	blx_unit_cb cb, void *data, blx_error *error)
{
	BLX__ENTER(error);
	return blx__unit_begin(units, verb, unit, NULL, timeout_ms, cb, data, error);
}

/* ---- status and watches ---------------------------------------------------------- */

static void wait_for(sem_t *sem)
{
	while (sem_wait(sem) != 0) {
	}
}

static void on_changed(struct blx__unit_watch *inner, const blx_unit_status *status)
{
	struct blx_unit_watch *watch = inner->data;

	watch->cb(watch->unit, status, watch->data);
}

static void on_begin(struct blx__post *post)
{
	struct blx_unit_watch *watch = post->data;
	struct blx__units *table = watch->units->table;

	watch->code = table->ops->watch(table, &watch->inner, watch->error);
	if (watch->code == 0) {
		blx__list_init(&watch->link);
		blx__list_push_back(&watch->units->watches, &watch->link);
	}
	(void)sem_post(&watch->done);
}

static void on_end(struct blx__post *post)
{
	struct blx_unit_watch *watch = post->data;
	struct blx__units *table = watch->units->table;

	table->ops->unwatch(table, &watch->inner);
	blx__list_remove(&watch->link);
	(void)sem_post(&watch->done);
}

static void watch_free(blx_unit_watch *watch)
{
	(void)sem_destroy(&watch->done);
	blx__free(watch);
}

static int watch_open(blx_units *units, const char *unit, bool is_probe, blx_unit_watch_cb cb,
	void *data, blx_unit_watch **ret_watch, blx_error *error)
{
	blx_unit_watch *watch;
	int rv;

	if (units == NULL || cb == NULL || ret_watch == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"watch a unit: units, cb and ret_watch must not be NULL");
	}
	rv = blx__unit_name_check(unit, error);
	if (rv != 0) {
		return rv;
	}
	watch = blx__calloc(1, sizeof *watch);
	if (watch == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "watch %s: out of memory", unit);
	}
	memcpy(watch->unit, unit, strlen(unit));
	watch->units = units;
	watch->cb = cb;
	watch->data = data;
	watch->error = error;
	watch->inner = (struct blx__unit_watch){.manager = "",
		.unit = watch->unit,
		.is_probe = is_probe,
		.changed = on_changed,
		.data = watch};
	(void)sem_init(&watch->done, 0, 0);
	blx__post_init(&watch->begin, on_begin, watch);
	blx__post_init(&watch->end, on_end, watch);
	blx__env_post(units->env, &watch->begin);
	wait_for(&watch->done);
	rv = watch->code;
	if (rv != 0) {
		watch_free(watch);
		return rv;
	}
	*ret_watch = watch;
	return 0;
}

int blx_unit_watch_open(blx_units *units, const char *unit, blx_unit_watch_cb cb, void *data,
	blx_unit_watch **ret_watch, blx_error *error)
{
	BLX__ENTER(error);
	return watch_open(units, unit, false, cb, data, ret_watch, error);
}

void blx_unit_watch_free(blx_unit_watch *watch)
{
	if (watch == NULL) {
		return;
	}
	if (watch->units != NULL) {
		blx__env_post(watch->units->env, &watch->end);
		wait_for(&watch->done);
	}
	watch_free(watch);
}

struct looker {
	struct blx__wait wait;
	pthread_mutex_t lock;
	pthread_cond_t told;
	bool is_told;
	bool is_canceled;
	blx_unit_status status;
};

static void on_look_cancel(struct blx__wait *wait)
{
	struct looker *looker = blx__container_of(wait, struct looker, wait);

	(void)pthread_mutex_lock(&looker->lock);
	looker->is_canceled = true;
	(void)pthread_cond_signal(&looker->told);
	(void)pthread_mutex_unlock(&looker->lock);
}

static void on_looked(const char *unit, const blx_unit_status *status, void *data)
{
	struct looker *looker = data;

	(void)unit;
	if (status->active == BLX_UNIT_LOST) {
		return; /* the connection may still be established */
	}
	(void)pthread_mutex_lock(&looker->lock);
	looker->is_told = true;
	looker->status = *status;
	(void)pthread_cond_signal(&looker->told);
	(void)pthread_mutex_unlock(&looker->lock);
}

static bool wait_told(struct looker *looker, uint32_t timeout_ms)
{
	uint64_t ms = timeout_ms != 0 ? timeout_ms : OPEN_TIMEOUT_MS;
	struct timespec at = blx__deadline_in(ms);
	int rv = 0;

	blx__wait_begin(&looker->wait);
	(void)pthread_mutex_lock(&looker->lock);
	while (!looker->is_told && !looker->is_canceled && rv == 0) {
		rv = pthread_cond_timedwait(&looker->told, &looker->lock, &at);
	}
	(void)pthread_mutex_unlock(&looker->lock);
	blx__wait_end(&looker->wait);
	return looker->is_told;
}

static int look_at(blx_units *units, const char *unit, bool is_probe, uint32_t timeout_ms,
	blx_unit_status *ret_status, blx_error *error)
{
	struct looker looker = {
		.wait = {.wake = on_look_cancel}, .lock = PTHREAD_MUTEX_INITIALIZER};
	blx_unit_watch *watch = NULL;
	int rv;

	blx__cond_init(&looker.told);
	rv = watch_open(units, unit, is_probe, on_looked, &looker, &watch, error);
	if (rv != 0) {
		return rv;
	}
	if (wait_told(&looker, timeout_ms)) {
		BLX__OUT(ret_status, &looker.status);
	} else if (looker.is_canceled && blx__cancel_take()) {
		rv = blx__error_set(
			error, BLX_ECANCELED, "look at %s: the call was canceled", unit);
	} else {
		rv = blx__error_set(
			error, BLX_ETIMEOUT, "look at %s: systemd does not answer", unit);
	}
	blx_unit_watch_free(watch);
	return rv;
}

int blx_unit_status_get(blx_units *units, const char *unit, uint32_t timeout_ms,
	blx_unit_status *ret_status, blx_error *error)
{
	BLX__ENTER(error);

	if (ret_status == NULL) {
		return blx__error_set(error, BLX_EINVAL, "%s: ret_status must not be NULL",
			unit != NULL ? unit : "a unit");
	}
	if (BLX__OUT_CHECK(ret_status, BLX_UNIT_STATUS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	return look_at(units, unit, false, timeout_ms, ret_status, error);
}

/* Checks the connection with a unit that every manager knows. */
static int probe(blx_units *units, blx_error *error)
{
	blx_unit_status status = {.size = sizeof status};

	return look_at(units, "basic.target", true, OPEN_TIMEOUT_MS, &status, error);
}

/* Checks the arguments of a call with a connection of its own, and fills in the defaults. */
static int check_examination(const blx_units_opts *user_opts, const char *unit, const void *result,
	blx_units_opts *ret_opts, blx_error *error)
{
	if (BLX__OPTS(ret_opts, user_opts, BLX_UNITS_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (unit == NULL || result == NULL || ret_opts->allow_file != NULL) {
		(void)blx__error_set(error, BLX_EINVAL,
			"examine a unit: unit and the result are required, and allow_file must be "
			"NULL");
		return BLX_EINVAL;
	}
	ret_opts->manager = ret_opts->manager != NULL ? ret_opts->manager : "";
	return blx__unit_name_check(unit, error);
}

int blx_unit_files_get(const blx_units_opts *user_opts, const char *unit, blx_unit_files *ret_files,
	blx_error *error)
{
	BLX__ENTER(error);

	blx_unit_files files = BLX_UNIT_FILES_INIT;
	blx_units_opts opts;
	int rv;

	if (check_examination(user_opts, unit, ret_files, &opts, error) != 0 ||
		BLX__OUT_CHECK(ret_files, BLX_UNIT_FILES_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = blx__unit_files(opts.manager, opts.bus_address, unit, &files, error);
	if (rv == 0) {
		BLX__OUT(ret_files, &files);
	}
	return rv;
}

int blx_unit_usage_get(const blx_units_opts *user_opts, const char *unit, blx_unit_usage *ret_usage,
	blx_error *error)
{
	BLX__ENTER(error);

	blx_unit_usage usage = BLX_UNIT_USAGE_INIT;
	blx_units_opts opts;
	int rv;

	if (check_examination(user_opts, unit, ret_usage, &opts, error) != 0 ||
		BLX__OUT_CHECK(ret_usage, BLX_UNIT_USAGE_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = blx__unit_usage(opts.manager, opts.bus_address, unit, &usage, error);
	if (rv == 0) {
		BLX__OUT(ret_usage, &usage);
	}
	return rv;
}

int blx_allow_list_check(const char *path, const char *services, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	return path != NULL && ret_json != NULL
		       ? blx__allow_check(path, services, ret_json, error)
		       : blx__error_set(error, BLX_EINVAL,
				 "check a list of allowed units: path and ret_json are required");
}

/* ---- the guard and the gate ----------------------------------------------------- */

int blx_guard_run(const char *run_dir, int stop_fd, blx_error *error)
{
	BLX__ENTER(error);
	return blx__guard_wait(run_dir != NULL ? run_dir : BLX_RUN_DIR, stop_fd, error);
}

int blx_guard_kill(const char *run_dir, const char *manager, blx_error *error)
{
	BLX__ENTER(error);

	bool is_system = manager == NULL || manager[0] == '\0' || strcmp(manager, "system") == 0;
	const char *dir = is_system ? "/run" : getenv("XDG_RUNTIME_DIR");
	char address[256];

	/* Use the manager's private socket, which works without a message bus. */
	if (dir == NULL || (size_t)snprintf(address, sizeof address, "unix:path=%s/systemd/private",
				   dir) >= sizeof address) {
		return blx__error_set(error, BLX_EINVAL,
			"guard: XDG_RUNTIME_DIR must be set for the service manager \"%.40s\"",
			manager);
	}
	return blx__guard_kill(run_dir != NULL ? run_dir : BLX_RUN_DIR, address, error);
}

int blx_guard_address(const char *run_dir, const char *unit, int stop_fd, blx_error *error)
{
	BLX__ENTER(error);

	int rv = blx__unit_name_check(unit, error);

	return rv != 0 ? rv
		       : blx__address_keep(
				 run_dir != NULL ? run_dir : BLX_RUN_DIR, unit, stop_fd, error);
}

int blx_guard_storage(const char *run_dir, const char *unit, int stop_fd, blx_error *error)
{
	BLX__ENTER(error);

	int rv = blx__unit_name_check(unit, error);

	return rv != 0 ? rv
		       : blx__prober_run(
				 run_dir != NULL ? run_dir : BLX_RUN_DIR, unit, stop_fd, error);
}

int blx_gate_check(const char *run_dir, const char *manager, const char *unit, uint64_t *ret_epoch,
	blx_error *error)
{
	BLX__ENTER(error);

	return blx__gate_check(run_dir, manager, unit, ret_epoch, error);
}
