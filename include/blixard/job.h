/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Jobs: a command or a unit that runs to its end, once or by a calendar. The cluster has one run of
 * a job at a time, and starts each run at most once unless the job has retries.
 * docs/operate/deployments.md has the behaviour.
 *
 * The definition of a job is a JSON object. It has any of the fields that blx_service_define()
 * takes, except that it can neither be shared nor have a driver, and these:
 *
 *	calendar   a calendar event of systemd.time(7), such as "Mon..Fri 03:00 Europe/Berlin". It
 *	           is in UTC unless it names a time zone, which the caller's host must know.
 *	           Missing or "": none
 *	timeout    ms after which a run is stopped; 0: never
 *	overlap    for a due time during a run: "skip" (default), "queue" or "replace"
 *	missed     for due times that no leader has seen within a minute: "run" (default) for one
 *	           run, or "skip"
 *	history    how many ended runs are kept; 10, at most 50
 *	retries    further attempts of a run that fails or is lost; 0, at most 100. The first waits
 *	           1 s, and each next one twice as long, up to 2 min. Needs cluster version 6
 *	suspended  boolean: only blx_job_run() starts a run. Without it, a job stays as it is
 *	run        boolean, not stored: false gives the definition no run, and drops a queued one
 *	past       not stored: successes that a rollback returns (docs/design/releases.md)
 *
 * Each of these may also be a string as people type it (parse.h), such as "1h". A job without a
 * calendar runs when it is defined, and whenever a field of its service changes, unless it takes
 * arguments (blx_job_run_args()).
 *
 * A job is the record /:jobs/NAME and the service NAME, which only runs during a run. A change
 * needs the right "svc" at /:jobs/NAME, and cluster version 4; otherwise BLX_EVERSION. A definition
 * and a removal also need the rights for the service. BLX_ENOENT: there is no job of that name. All
 * functions are safe from any thread.
 */
#ifndef BLIXARD_JOB_H
#define BLIXARD_JOB_H

#include <blixard/client.h>
#include <blixard/definition.h>
#include <blixard/error.h>
#include <blixard/store.h>
#include <blixard/txn.h>

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Defines a job, or replaces its whole definition. A run that has started keeps its command.
 * *ret_diff is as for blx_service_replace(); free it with blx_free(). ret_diff may be NULL.
 * BLX_ECONFLICT: a service or a VM has the name or the unit, or the unit changes during a run.
 */
BLX_API int blx_job_define(blx_client *client, const char *name, const char *definition,
	uint32_t timeout_ms, char **ret_diff, blx_error *error);

/* Removes a job with its service and its history. Its unit stays gated; see blx_service_release().
 * BLX_ECONFLICT: it has a run that has not ended. */
BLX_API int blx_job_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Adds the definition of a job to a transaction, like blx_txn_define(). job and service describe
 * the two stored records; NULL: there is none. definition NULL removes the job. */
BLX_API int blx_txn_define_job(blx_txn *txn, const char *name, const char *definition,
	const blx_define_opts *job, const blx_define_opts *service, char **ret_change,
	blx_error *error);

/* Queues a run, also of a suspended job. It starts as soon as no other run is active. If a run
 * without arguments is queued already, that one counts. *ret_run is its number; ret_run may be
 * NULL. BLX_EBUSY: 16 other runs are queued. */
BLX_API int blx_job_run(blx_client *client, const char *name, uint32_t timeout_ms,
	uint64_t *ret_run, blx_error *error);

/*
 * Like blx_job_run(), with arguments that replace the word "${BLIXARD_ARGS}" in the job's command.
 * args ends with NULL; NULL: none. A queued run with the same arguments counts. Any reader of
 * the job can read them. Arguments take the rights to change the command: "svc" at the job's
 * service and secrets, and "read" at its files. BLX_EINVAL: the command lacks that word, or an
 * argument is not UTF-8. BLX_ETOOBIG: they take more than 1024 bytes with their NULs. BLX_EVERSION:
 * the cluster version is below 6. *ret_run is the number of the run; ret_run may be NULL.
 */
BLX_API int blx_job_run_args(blx_client *client, const char *name, const char *const *args,
	uint32_t timeout_ms, uint64_t *ret_run, blx_error *error);

/* Waits until a run has ended, with its last attempt; run 0: the latest one. Returns 0 if it has
 * succeeded. BLX_EFAILED: it has ended otherwise, and the message says how. BLX_ENOENT also: the
 * history has no such run.
 */
BLX_API int blx_job_wait(
	blx_client *client, const char *name, uint64_t run, uint32_t timeout_ms, blx_error *error);

/* Stops the active run with its retries, and the queued runs, if there are any. Does not wait for
 * their end, and does not suspend the job. */
BLX_API int blx_job_stop(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Suspend and resume the calendar. Runs that exist go on. Due times in between are dropped, and do
 * not count as missed. */
BLX_API int blx_job_suspend(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);
BLX_API int blx_job_resume(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/*
 * Describes a job as a JSON object; with name NULL, all jobs as a list of them. opts may be NULL.
 * Free *ret_json with blx_free(). Times are RFC 3339 strings, and empty for none.
 *
 *	name, calendar, timeout, overlap, missed, history, retries, suspended
 *	next_at       the next due time
 *	succeeded_at  the end of the last run that has succeeded
 *	skipped, skipped_at
 *	              how many due times have not become a run, and when that last happened
 *	failed_nodes  only with a name: as in the record of its service (record.h)
 *	runs          a list, oldest first, of objects with
 *	  number       from 1
 *	  state        "Queued", "Starting" or "Running"; after its end "Succeeded", "Failed",
 *	               "TimedOut", "Stopped", "Replaced" or "Lost"
 *	  cause        "Calendar", "Operator" or "Definition"
 *	  args         a list of its arguments
 *	  retried      how many attempts came before the current or last one
 *	  retry_at     when that attempt is due, while the run waits for it in "Starting"
 *	  due_at, started_at, ended_at
 *	  node, token  where it has run, and its fencing token; empty and 0: nowhere
 *	  exit_status  of its process; null: it has none, as after a signal
 *	  detail       for people: why it has ended so, or what it waits for
 */
BLX_API int blx_job_status(blx_client *client, const char *name, const blx_read_opts *opts,
	char **ret_json, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
