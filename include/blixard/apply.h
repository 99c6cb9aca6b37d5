/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies the services, VMs, jobs, files and settings in YAML and JSON files, and prints a cluster
 * as such a file. blixard-apply(1) describes the files. These functions are in libblixard-ops.
 */
#ifndef BLIXARD_APPLY_H
#define BLIXARD_APPLY_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/store.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The desired state: what one or more files define. */
typedef struct blx_apply blx_apply;

#define BLX_APPLY_FILE_MAX (64 * 1024 * 1024) /* bytes of one file */

/* Parses a file of len bytes; "{}" begins with nothing. Free *ret_apply with blx_apply_free().
 * BLX_EINVAL: the message names the line and the cause of the first error. */
BLX_API int blx_apply_create(const void *text, size_t len, blx_apply **ret_apply, blx_error *error);
BLX_API void blx_apply_free(blx_apply *apply); /* Frees the desired state. NULL is allowed. */

/* Adds a file of len bytes. name is for messages, and may be NULL. A name that two files define is
 * an error. After an error, further files can be added to find their errors too, but error
 * describes the first of all, and blx_apply_run() refuses to run. BLX_EINVAL, BLX_ETOOBIG.
 * BLX_ECONFLICT: a service and a VM have the same name. A file or a program cannot have a "path"
 * here, so that a text from others reads none of the caller's files. */
BLX_API int blx_apply_add_text(
	blx_apply *apply, const char *name, const void *text, size_t len, blx_error *error);
/* Adds a file, standard input if path is "-", or the files below a directory that end in .yaml,
 * .yml, .json or .jsonc and are not hidden. It also reads each "path" in their "files". Errors are
 * handled as by blx_apply_add_text(). BLX_ENOENT: there is no such file. BLX_EIO. */
BLX_API int blx_apply_add_path(blx_apply *apply, const char *path, blx_error *error);
/* Adds the settings, files, services, VMs and jobs of the cluster that no file has defined yet.
 * timeout_ms limits each read; 0 is the default. What a file cannot express is left out, with a
 * warning. */
BLX_API int blx_apply_add_cluster(
	blx_apply *apply, blx_client *client, uint32_t timeout_ms, blx_error *error);

#define BLX_RELEASES_KEPT    10
#define BLX_RELEASE_PREVIOUS (-1)

/*
 * Adds the services, deployments, jobs and files that the releases after number "to" have changed,
 * as they were in that release. A run then rolls them back, and removes those that are newer; give
 * it BLX_APPLY_RESTART and BLX_APPLY_STOP. It starts no job. What has data, and each VM, node and
 * setting, stays as it is, with a warning. apply must be empty.
 *
 * BLX_RELEASE_PREVIOUS is the last release that differs from the latest one and has not failed.
 * With name, only the releases count that have changed that service, deployment or job; it may be
 * NULL. timeout_ms limits each read; 0 is the default.
 *
 * BLX_ENOENT: there is no such release, or it is no longer kept. BLX_EINVAL also: the latest
 * release is a rollback, so "to" must be a number. A run has BLX_ECONFLICT after a further release.
 */
BLX_API int blx_apply_add_rollback(blx_apply *apply, blx_client *client, const char *name,
	int64_t to, uint32_t timeout_ms, blx_error *error);

/* Describes the last BLX_RELEASES_KEPT releases, as far as the client may read their entries:
 * docs/schema/release-ls.json. opts may be NULL. Free *ret_json with blx_free(). */
BLX_API int blx_release_list(
	blx_client *client, const blx_read_opts *opts, char **ret_json, blx_error *error);

enum blx_apply_syntax { BLX_APPLY_YAML = 0, BLX_APPLY_JSON = 1 };

/* Formats the desired state as one file. format is an enum blx_apply_syntax. *ret_text is borrowed
 * from apply until the next such call. An entry whose "path" does not exist is formatted with that
 * path. BLX_ENOSYS: the library was built without libyaml. */
BLX_API int blx_apply_format(blx_apply *apply, int format, const char **ret_text, blx_error *error);

/* Returns the name of setting number i of the files, in alphabetical order. NULL: there is none. */
BLX_API const char *blx_apply_setting(const blx_apply *apply, size_t i);

#define BLX_APPLY_PLAN_SIZE 17 /* of the id of a plan, including the NUL */

enum blx_apply_flags {
	/* Restart the services and VMs that would otherwise run on with an older definition or
	   file. */
	BLX_APPLY_RESTART = 1,
	/* With prune: first stop what is to be removed and still runs. The call waits for that, for
	 * up to a minute and twice the longest stop timeout. */
	BLX_APPLY_STOP = 2,
	/* Run each job without a calendar again whose present definition has failed or has no run,
	 * unless the job is suspended. After a recovery, the first run that gives such a job a new
	 * definition needs this flag or the next, because the former cluster may have run that
	 * definition. Otherwise it names the jobs, and fails with BLX_ECONFLICT. */
	BLX_APPLY_RETRY = 4,
	/* Count the new definition of each job without a calendar as run with success. */
	BLX_APPLY_JOBS_DONE = 8
};

/* Says for people what a run is busy with, such as the upload of a program. */
typedef void (*blx_apply_progress_cb)(const char *status, void *data);

typedef struct blx_apply_opts {
	size_t size;
	uint32_t timeout_ms; /* of each request; default BLX_TIMEOUT_DEFAULT_MS */
	int dry_run;         /* 1: plan and check, and change nothing */
	int prune;           /* 1: in each section of the files, remove what they do not name */
	const char *plan;    /* the id of the only plan that may be applied; NULL: any */
	int atomic;          /* 1: fail rather than use several transactions */
	uint64_t flags;      /* enum blx_apply_flags */
	blx_apply_progress_cb progress; /* called on the calling thread; may be NULL */
	void *data;
	const char *label; /* of the release, such as a commit: 1 to 100 bytes; may be NULL */
} blx_apply_opts;

#define BLX_APPLY_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_apply_opts), 0, 0, 0, NULL, 0, 0, NULL, NULL, NULL                      \
	}
BLX_API void blx_apply_opts_init(blx_apply_opts *opts);
#define blx_apply_opts_init(opts) BLX_GROWN_INIT(blx_apply_opts, BLX_APPLY_OPTS_INIT, opts)

/*
 * Compares the files with the cluster, and writes the difference. The call is idempotent, and does
 * not wait for services to start; blx_apply_wait() does. opts may be NULL.
 *
 * From cluster version 7 on, a run that changes something makes a release, whose number is in the
 * result. If the client lacks a right for that, the run only warns.
 *
 * A difference that fits one transaction is written whole or not at all. A larger one is checked
 * whole, and then written in several transactions, with each service, VM and setting in one of
 * them. If such a run stops halfway, the outcome of the error is not BLX_OUTCOME_NOT_APPLIED, and
 * the result says which changes are applied. The same holds for an error after a stop or a restart.
 *
 * BLX_ECONFLICT: a service or VM must be stopped first; or the difference has changed since
 * opts->plan or before the commit, and the result has the new one. BLX_EBUSY: the records keep
 * changing. BLX_ETOOBIG: opts->atomic is set, and one transaction cannot hold the difference.
 * BLX_ECORRUPT: a stored value is not UTF-8.
 */
BLX_API int blx_apply_run(
	blx_client *client, blx_apply *apply, const blx_apply_opts *opts, blx_error *error);

/*
 * Waits until all that the files of the last run want running is ready in its new definition. That
 * includes other users of a changed file, the runs of jobs without a calendar, and what the run has
 * set to Stopped. Adds "not_ready" to the result, with the cause for each entry. A service that
 * has just started must also stay ready for 2 s, or until the timeout.
 *
 * BLX_EFAILED: the rest cannot get ready by itself, such as a failed rollout, canaries that await
 * their promotion, or a pending restart. BLX_ETIMEOUT: the cluster goes on. BLX_ECONFLICT: all is
 * ready, but another writer has changed something that the files have. BLX_EINVAL: the last run has
 * failed or was dry.
 */
BLX_API int blx_apply_wait(
	blx_client *client, blx_apply *apply, uint32_t timeout_ms, blx_error *error);

/* Checks the files without a cluster, by a dry run against an empty one that has every node that
 * they name. It also checks the valid entries of files with errors. */
BLX_API int blx_apply_check(blx_apply *apply, blx_error *error);

/* Returns the plan of the last run or check as JSON: {"plan": ID, "applied": true, "revision": 7,
 * "changes": [...], ...}, as in docs/schema/apply.json. It is valid until the next one, or a wait.
 * NULL: there is none. */
BLX_API const char *blx_apply_result(const blx_apply *apply);

/* Returns the errors and warnings of the files, and of the last run or check, as JSON:
 * [{"severity": "error", "file": "web.yaml", "line": 3, "message": "..."}]. It is valid until the
 * next such call. NULL: out of memory. */
BLX_API const char *blx_apply_problems(blx_apply *apply);

#ifdef __cplusplus
}
#endif

#endif
