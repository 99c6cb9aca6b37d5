/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Deployments: copies of a service that the cluster spreads over its nodes, and replaces a few at
 * a time when their definition changes. Each copy is a service (service.h) with the name
 * NAME.NUMBER, whose field copy_of names the deployment. docs/operate/deployments.md has the
 * behaviour.
 *
 * The definition of a deployment is a JSON object. It has any of the fields that
 * blx_service_define() takes, and these:
 *
 *	copies   a number up to 1000, or "each-node": one on each node that fits. Required
 *	vm       true: the copies are VMs, with the fields of blx_vm_define() instead
 *	wanted   "Running" or "Stopped". Without it, a new deployment runs, and another one stays
 *	         as it is
 *	update   an object with any of these fields:
 *	  parallel        copies that are replaced at a time; 1
 *	  min_healthy     healthy copies that a rollout or a drain must leave; all but parallel
 *	  canaries        copies that get a new version before it is promoted; 0. Until then the
 *	                  last copy of the old version stays
 *	  auto_promote    boolean: healthy canaries promote the version; false
 *	  healthy_for     how long a copy must be ready to count as healthy; 10s
 *	  deadline        a version fails if no further copy gets healthy for this long; 5m
 *	  shutdown_delay  how long a withdrawn copy runs on, while its clients turn away; 1s
 *	  revert          boolean: return from a failed version to the last complete one; true
 *
 * A duration is a number of ms. Each value of copies and update may also be a string as people type
 * it (parse.h), such as "10s". A change of the service's fields makes a new version.
 *
 * The record is at /:deployments/NAME. A change needs the right "svc" there, and cluster version 4;
 * otherwise BLX_EVERSION. BLX_ENOENT: there is no deployment of that name. All functions are safe
 * from any thread.
 */
#ifndef BLIXARD_DEPLOYMENT_H
#define BLIXARD_DEPLOYMENT_H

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
 * Defines a deployment, or replaces its whole definition. The name has up to 52 letters, digits,
 * "_" and "-". *ret_version is the version that the copies are to get. *ret_diff is as for
 * blx_service_replace(), with null for a default. Both may be NULL. Free *ret_diff with blx_free().
 * BLX_ECONFLICT: a service has the name.
 */
BLX_API int blx_deployment_define(blx_client *client, const char *name, const char *definition,
	uint32_t timeout_ms, uint64_t *ret_version, char **ret_diff, blx_error *error);

/*
 * Changes single fields of the definition, and keeps all others: {"copies": 5} scales it, and
 * {"wanted": "Stopped"} stops it. changes is as for blx_service_set(), and may also have copies,
 * wanted, and some fields of update. ret_version and ret_diff are as for blx_deployment_define().
 */
BLX_API int blx_deployment_set(blx_client *client, const char *name, const char *changes,
	uint32_t timeout_ms, uint64_t *ret_version, char **ret_diff, blx_error *error);

/* Removes a deployment and its versions. BLX_ECONFLICT: it is neither stopped nor scaled to 0. */
BLX_API int blx_deployment_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Adds a definition to a transaction, as blx_txn_define() does for a service. definition NULL
 * removes the deployment. The "kind" in *ret_change is "deployment". Free it with blx_free(). opts
 * and ret_change may be NULL. */
BLX_API int blx_txn_define_deployment(blx_txn *txn, const char *name, const char *definition,
	const blx_define_opts *opts, char **ret_change, blx_error *error);

/*
 * Describes a deployment, its versions and its copies, as docs/schema/deploy-status.json has it.
 * With name NULL, the result is a list of all deployments. Its "definition" is valid for
 * blx_deployment_define(). opts may be NULL. Free *ret_json with blx_free().
 */
BLX_API int blx_deployment_status(blx_client *client, const char *name, const blx_read_opts *opts,
	char **ret_json, blx_error *error);

/*
 * Waits until the cluster has nothing left to do for a version: all copies have it and are ready,
 * or its canaries are healthy and wait for their promotion, or all copies are to stop and have
 * stopped. version 0: the last one that an operator has made. After a put of a secret or a file
 * that the client may read, it waits for the version with the same definition and that content.
 *
 * BLX_EFAILED: the version has failed, and the message says why. If the cluster reverts it, the
 * call first waits for that, as long as there is time. BLX_EFAILED also if a job in "after" holds
 * the version back, and has failed or has not run its present definition. BLX_ECONFLICT: a later
 * version has replaced it before it was complete, or the deployment was stopped or started
 * meanwhile. BLX_ETIMEOUT: the message says how far the rollout is; it continues.
 */
BLX_API int blx_deployment_wait(blx_client *client, const char *name, uint64_t version,
	uint32_t timeout_ms, blx_error *error);

/* Pause and resume the replacement of copies, also by later versions. While it is paused, no
 * version fails, and lost copies get the last complete version. Both are idempotent. */
BLX_API int blx_rollout_pause(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);
BLX_API int blx_rollout_resume(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Lets the pending version go beyond its canaries. BLX_ECONFLICT: no version is pending, or the
 * last one was reverted. */
BLX_API int blx_rollout_promote(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Makes a new version with the same definition, so that all copies are replaced. */
BLX_API int blx_rollout_restart(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/*
 * Makes a new version with the definition, the secrets and the files of an earlier one, and ends a
 * pause. It needs no promotion. copies and update stay as they are. version 0: the last complete
 * version that differs from the current one by more than a restart; after a revert, the version of
 * that revert, so that no copy is replaced. "from" of the new version in blx_deployment_status() is
 * the chosen one. BLX_ENOENT also if there is no such version; the last 10 are kept.
 */
BLX_API int blx_rollout_rollback(blx_client *client, const char *name, uint64_t version,
	uint32_t timeout_ms, blx_error *error);

/* Like blx_rollout_rollback(), but the copies get the secrets and files that the store has now.
 * version 0: the last complete version whose definition differs from the current one, or that
 * of a revert which has undone a change of the definition. */
BLX_API int blx_rollout_rollback_definition(blx_client *client, const char *name, uint64_t version,
	uint32_t timeout_ms, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
