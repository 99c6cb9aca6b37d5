/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies the services, VMs and settings in a JSON file by one transaction. blixard-apply(1)
 * describes the file. These functions are in libblixard-ops.
 */
#ifndef BLIXARD_APPLY_H
#define BLIXARD_APPLY_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_apply blx_apply;

/* Parses a file of len bytes. Free *ret_apply with blx_apply_free(). BLX_EINVAL: the message names
 * the line, or the service, VM or setting. */
BLX_API int blx_apply_create(const void *text, size_t len, blx_apply **ret_apply, blx_error *error);
BLX_API void blx_apply_free(blx_apply *apply); /* Frees the file. NULL is allowed. */

/* Returns the name of setting number i of the file, in alphabetical order. NULL: there is none. */
BLX_API const char *blx_apply_setting(const blx_apply *apply, size_t i);

#define BLX_APPLY_PLAN_SIZE 17 /* of the id of a plan, including the NUL */

typedef struct blx_apply_opts {
	size_t size;
	uint32_t timeout_ms; /* default BLX_TIMEOUT_DEFAULT_MS */
	int dry_run;         /* 1: plan, and write nothing */
	int prune;           /* 1: in each section of the file, remove what it does not name */
	const char *plan;    /* the id of the only plan that may be applied; NULL: any */
} blx_apply_opts;

#define BLX_APPLY_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_apply_opts), 0, 0, 0, NULL                                              \
	}
BLX_API void blx_apply_opts_init(blx_apply_opts *opts);

/*
 * Compares the file with the cluster, and writes the whole difference or nothing. The call is
 * idempotent, and does not wait for services to start or stop. opts may be NULL.
 *
 * BLX_ECONFLICT: a service or VM must be stopped first; or the difference has changed since
 * opts->plan or before the commit, and the result has the new one. BLX_EBUSY: the records keep
 * changing. BLX_ETOOBIG: one transaction cannot hold the difference. BLX_ECORRUPT: a stored record
 * is not JSON.
 */
BLX_API int blx_apply_run(
	blx_client *client, blx_apply *apply, const blx_apply_opts *opts, blx_error *error);

/* Returns the plan of the last run as JSON: {"plan": ID, "applied": true, "revision": 7, "changes":
 * [...]}, as in docs/schema/apply.json. It is valid until the next run. NULL: there is none. */
BLX_API const char *blx_apply_result(const blx_apply *apply);

#ifdef __cplusplus
}
#endif

#endif
