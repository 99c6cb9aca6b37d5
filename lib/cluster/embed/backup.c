/* SPDX-License-Identifier: Apache-2.0 */
/* The schedule of a member's backups. It runs on a thread of blx_async(), which a stop cancels.
 * The command runs on a further thread, so that it cannot delay the next backup. */
#include <blixard/backup.h>

#include "core/os/cancel.h"
#include "cluster/embed/backup_dir.h"
#include "cluster/embed/node.h"
#include "cluster/member/backup_stats.h"
#include "cluster/snapshot/snapshot.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "core/os/shell.h"
#include "core/os/thread.h"

#include <pthread.h>
#include <string.h>

#define EVERY_MS     (3600 * 1000)
#define EVERY_MIN_MS 100
#define KEEP         24
#define LIMIT_MS     (600 * 1000)

/* The pause after a failure doubles from the first to the second. */
#define RETRY_MIN_MS 1000
#define RETRY_MAX_MS (60 * 1000)

/* A member that has just started gets this long to find a leader, before backups count as failed.
 */
#define START_MS      (30 * 1000)
#define START_POLL_MS 100

/* A step that is repeated after a failure. */
struct attempt {
	int64_t due_ms;
	uint32_t pause_ms; /* after the last failure; 0: it has succeeded */
};

/* One run of the command. Its thread owns code and why until is_done. */
struct shipment {
	pthread_t thread;
	bool is_running;
	uint32_t number; /* of the backup */
	char path[PATH_MAX];
	struct blx__shell_opts shell;
	atomic_bool cancel;
	atomic_bool is_done;
	int code;
	blx_error why;
};

struct schedule {
	blx_node *node;                  /* borrowed */
	struct blx__backup_stats *stats; /* borrowed */
	const char *name;                /* borrowed; of the member */
	blx_backup_opts opts;            /* without its texts */
	char *command;                   /* owned; NULL: none */
	struct blx__backup_dir dir;
	struct blx__backup_file newest;
	bool is_to_ship;
	struct attempt take;
	struct attempt ship;
	struct shipment shipment;

	/* Passes a cancel on to steps that are no waits of a client. */
	struct blx__wait wait;
	atomic_bool cancel;
};

void blx_backup_opts_init(blx_backup_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_backup_opts)BLX_BACKUP_OPTS_INIT;
	}
}

static int64_t now_ms(const struct schedule *schedule)
{
	return (int64_t)(blx__mono_ns(schedule->node->env) / BLX__NS_PER_MS);
}

static void note_newest(struct schedule *schedule, int64_t began_ms)
{
	atomic_store(&schedule->stats->newest_ms, began_ms != 0 ? began_ms : -1);
	schedule->take = (struct attempt){.due_ms = began_ms + schedule->opts.every_ms};
}

static void note_failure(
	struct schedule *schedule, struct attempt *attempt, const char *what, const blx_error *why)
{
	uint32_t most_ms =
		schedule->opts.every_ms < RETRY_MAX_MS ? schedule->opts.every_ms : RETRY_MAX_MS;

	attempt->pause_ms = attempt->pause_ms != 0 ? 2 * attempt->pause_ms : RETRY_MIN_MS;
	attempt->pause_ms = attempt->pause_ms < most_ms ? attempt->pause_ms : most_ms;
	attempt->due_ms = now_ms(schedule) + attempt->pause_ms;
	atomic_fetch_add(&schedule->stats->failures, 1);
	blx__log(BLX__LOG_WARN, "backup", "%s: cannot %s a backup, and tries again in %u ms: %s",
		schedule->name, what, attempt->pause_ms, why->message);
}

static void on_cancel(struct blx__wait *wait)
{
	atomic_store(&blx__container_of(wait, struct schedule, wait)->cancel, true);
}

/* ---- one backup -------------------------------------------------------------------- */

static int verify(struct schedule *schedule, const char *path, blx_error *error)
{
	struct blx__snapshot_ctl ctl = {.files = schedule->dir.files, .cancel = &schedule->cancel};
	int rv;

	blx__wait_begin(&schedule->wait);
	rv = blx__snapshot_verify(path, &ctl, NULL, error);
	blx__wait_end(&schedule->wait);
	return rv;
}

/* An old backup is removed only after the new one is verified and durable. */
static int make_file(struct schedule *schedule, blx_error *error)
{
	const struct blx__backup_dir *dir = &schedule->dir;
	int64_t time_s = blx__wall_ms(schedule->node->env) / 1000;
	char path[PATH_MAX];
	int rv = blx__backup_dir_begin(dir, path, error);

	rv = rv != 0 ? rv
		     : blx_snapshot_save(
			       schedule->node->client, path, schedule->opts.limit_ms, error);
	rv = rv != 0 ? rv : verify(schedule, path, error);
	if (rv == 0 && schedule->command != NULL) {
		rv = blx__backup_dir_set_unshipped(dir, true, error);
	}
	return rv != 0 ? rv : blx__backup_dir_publish(dir, time_s, &schedule->newest, error);
}

/* The command keeps its file. Otherwise one that is slower than the schedule might never succeed.
 */
static void prune(struct schedule *schedule)
{
	uint32_t spared = schedule->shipment.is_running ? schedule->shipment.number : 0;
	blx_error why = BLX_ERROR_INIT;

	if (blx__backup_dir_prune(&schedule->dir, schedule->opts.keep, spared, &why) != 0) {
		blx__log(BLX__LOG_WARN, "backup", "%s: cannot remove an old backup: %s",
			schedule->name, why.message);
	}
}

static void take(struct schedule *schedule)
{
	blx_error why = BLX_ERROR_INIT;
	int64_t began_ms = now_ms(schedule);
	int rv = make_file(schedule, &why);

	if (blx__cancel_is_due()) {
		return;
	}
	atomic_store(&schedule->stats->is_failing, rv != 0);
	if (rv != 0) {
		note_failure(schedule, &schedule->take, "make", &why);
		return;
	}
	note_newest(schedule, began_ms);
	schedule->is_to_ship = schedule->command != NULL;
	schedule->ship.due_ms = began_ms;
	blx__log(BLX__LOG_INFO, "backup", "%s: saved and verified %s/%s", schedule->name,
		schedule->dir.path, schedule->newest.name);
	if (schedule->shipment.is_running && !atomic_load(&schedule->shipment.is_done)) {
		atomic_store(&schedule->stats->is_unshipped, true);
		blx__log(BLX__LOG_WARN, "backup",
			"%s: cannot ship this backup yet: the command still runs for %s",
			schedule->name, schedule->shipment.path);
	}
	prune(schedule);
}

/* ---- the command ------------------------------------------------------------------- */

static void *ship_run(void *data)
{
	struct shipment *shipment = data;

	shipment->code = blx__shell_run(&shipment->shell, &shipment->why);
	atomic_store(&shipment->is_done, true);
	return NULL;
}

static void ship_fail(struct schedule *schedule)
{
	atomic_store(&schedule->stats->is_unshipped, true);
	note_failure(schedule, &schedule->ship, "ship", &schedule->shipment.why);
}

static void ship_begin(struct schedule *schedule)
{
	struct shipment *shipment = &schedule->shipment;
	int rv;

	shipment->number = schedule->newest.number;
	blx__backup_dir_path(&schedule->dir, &schedule->newest, shipment->path);
	shipment->shell = (struct blx__shell_opts){.command = schedule->command,
		.argument = shipment->path,
		.limit_ms = schedule->opts.limit_ms,
		.cancel = &shipment->cancel};
	blx_error_init(&shipment->why);
	atomic_store(&shipment->is_done, false);
	rv = blx__thread_start(&shipment->thread, "blx-ship", ship_run, shipment);
	shipment->is_running = rv == 0;
	if (rv != 0) {
		(void)blx__error_set(&shipment->why, BLX_EBUSY,
			"no thread can be started for the command; raise the limit of tasks");
		ship_fail(schedule);
	}
}

/* Waits for the command. A backup that was made meanwhile remains to be shipped. */
static void ship_end(struct schedule *schedule)
{
	struct shipment *shipment = &schedule->shipment;

	(void)pthread_join(shipment->thread, NULL);
	shipment->is_running = false;
	if (shipment->number != schedule->newest.number) {
		prune(schedule);
	}
	if (shipment->code == BLX_ECANCELED) {
		return;
	}
	if (shipment->code != 0) {
		ship_fail(schedule);
		return;
	}
	atomic_store(&schedule->stats->is_unshipped, false);
	schedule->ship.pause_ms = 0;
	if (shipment->number == schedule->newest.number) {
		schedule->is_to_ship = false;
		(void)blx__backup_dir_set_unshipped(
			&schedule->dir, false, NULL); /* or it is shipped again */
	}
	blx__log(BLX__LOG_INFO, "backup", "%s: shipped %s", schedule->name, shipment->path);
}

/* ---- the thread -------------------------------------------------------------------- */

static int await_leader(const struct schedule *schedule, blx_error *error)
{
	int64_t until_ms = now_ms(schedule) + START_MS;
	struct blx__node_view view;
	int rv = 0;

	blx__node_view(schedule->node->node, &view);
	while (rv == 0 && !view.is_caught_up && now_ms(schedule) < until_ms) {
		rv = blx__pause(START_POLL_MS, error);
		blx__node_view(schedule->node->node, &view);
	}
	return rv;
}

/* Backups that take longer than their interval still leave the member a pause. */
static uint32_t pause_ms_of(const struct schedule *schedule)
{
	int64_t due_ms = schedule->is_to_ship && schedule->ship.due_ms < schedule->take.due_ms
				 ? schedule->ship.due_ms
				 : schedule->take.due_ms;
	int64_t left_ms = due_ms - now_ms(schedule); /* 0 or less while the command runs */

	return left_ms > EVERY_MIN_MS ? (uint32_t)left_ms : EVERY_MIN_MS;
}

static int run(blx_client *client, void *data, blx_error *error)
{
	struct schedule *schedule = data;
	int rv = await_leader(schedule, error);

	(void)client;
	if (schedule->node->lowers_priority) {
		blx__thread_lower_priority();
	}
	while (rv == 0) {
		if (schedule->shipment.is_running && atomic_load(&schedule->shipment.is_done)) {
			ship_end(schedule);
		}
		if (now_ms(schedule) >= schedule->take.due_ms) {
			take(schedule);
		}
		if (schedule->is_to_ship && now_ms(schedule) >= schedule->ship.due_ms &&
			!schedule->shipment.is_running && !blx__cancel_is_due()) {
			ship_begin(schedule);
		}
		rv = blx__pause(pause_ms_of(schedule), error);
	}
	if (schedule->shipment.is_running) {
		atomic_store(&schedule->shipment.cancel, true);
		ship_end(schedule);
	}
	return rv;
}

static void schedule_free(struct schedule *schedule)
{
	blx__free(schedule->command);
	blx__free(schedule);
}

static void on_ended(int code, const blx_error *error, void *data)
{
	(void)code; /* only the stop of the member ends it */
	(void)error;
	schedule_free(data);
}

/* ---- the start --------------------------------------------------------------------- */

/* Continues after the newest file. One with a time in the future has no known age. */
static void resume(struct schedule *schedule)
{
	int64_t age_ms = blx__wall_ms(schedule->node->env) - schedule->newest.time_s * 1000;

	schedule->take.due_ms = now_ms(schedule);
	if (schedule->newest.number == 0) {
		return;
	}
	if (age_ms >= 0 && schedule->newest.time_s > 0) {
		note_newest(schedule, now_ms(schedule) - age_ms);
	}
	schedule->is_to_ship =
		schedule->command != NULL && blx__backup_dir_is_unshipped(&schedule->dir);
}

static int start(struct schedule *schedule, const blx_backup_opts *opts, blx_error *error)
{
	const struct blx__identity *identity = blx__node_identity(schedule->node->node);
	uint32_t none = 0;
	int rv;

	schedule->name = identity->name;
	schedule->opts.every_ms = opts->every_ms != 0 ? opts->every_ms : EVERY_MS;
	schedule->opts.keep = opts->keep != 0 ? opts->keep : KEEP;
	schedule->opts.limit_ms = opts->limit_ms != 0 ? opts->limit_ms : LIMIT_MS;
	if (opts->command != NULL && (schedule->command = blx__strdup(opts->command)) == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "schedule backups: out of memory");
	}
	if (!atomic_compare_exchange_strong(
		    &schedule->stats->every_ms, &none, schedule->opts.every_ms)) {
		return blx__error_set(error, BLX_EEXIST,
			"schedule backups: %s has a schedule already", identity->name);
	}
	rv = blx__backup_dir_init(&schedule->dir, opts->dir, identity, error);
	rv = rv != 0 ? rv : blx__backup_dir_newest(&schedule->dir, &schedule->newest, error);
	if (rv == 0) {
		resume(schedule);
		rv = blx_async(schedule->node->client, run, on_ended, schedule, NULL, error);
	}
	if (rv != 0) {
		atomic_store(&schedule->stats->newest_ms, 0);
		atomic_store(&schedule->stats->every_ms, 0);
	}
	return rv;
}

int blx_node_schedule_backups(blx_node *node, const blx_backup_opts *user_opts, blx_error *error)
{
	BLX__ENTER(error);

	struct schedule *schedule;
	blx_backup_opts opts;
	int rv = BLX__OPTS(&opts, user_opts, BLX_BACKUP_OPTS_INIT, error);

	rv = rv != 0 ? rv : blx__api_node_open_check(node, "schedule backups", error);
	if (rv != 0) {
		return rv;
	}
	if (opts.dir == NULL || (opts.every_ms != 0 && opts.every_ms < EVERY_MIN_MS)) {
		return blx__error_set(error, BLX_EINVAL,
			"schedule backups: needs a directory, and an interval of at least %d ms",
			EVERY_MIN_MS);
	}
	schedule = blx__calloc(1, sizeof *schedule);
	if (schedule == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "schedule backups: out of memory");
	}
	schedule->node = node;
	schedule->stats = blx__node_backup_stats(node->node);
	schedule->wait.wake = on_cancel;
	rv = start(schedule, &opts, error);
	if (rv != 0) {
		schedule_free(schedule);
	}
	return rv;
}
