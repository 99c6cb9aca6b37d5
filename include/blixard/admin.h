/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes of a cluster that take several steps. All functions block, are safe from any thread, and
 * may be repeated after a failure. They are in libblixard-ops.
 */
#ifndef BLIXARD_ADMIN_H
#define BLIXARD_ADMIN_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/node.h>
#include <blixard/record.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Sets the defaults of the options, which node.h declares. */
BLX_API void blx_leave_opts_init(blx_leave_opts *opts);

/*
 * Removes the client's member from the cluster for good: drains its node, transfers its leadership,
 * and calls blx_member_remove(). opts may be NULL. A client with several addresses needs
 * only_address. For the member in this process, call blx_node_leave(), which the modules have too.
 *
 * BLX_ENOQUORUM: too few of the other voters are connected. BLX_ETIMEOUT in the drain: the member
 * stays, and the drain continues until blx_host_undrain().
 */
BLX_API int blx_member_leave(blx_client *client, const blx_leave_opts *opts, blx_error *error);

/*
 * Changes fields of a node, and keeps all others, also those that change at the same time. changes
 * is a JSON object with any of these keys:
 *
 *	cpu, memory    integers that override those of the host; null: the host's apply again
 *	capabilities   a list, likewise
 *	taints         a list
 *	labels         an object of the labels to set; null as a value removes that label
 *	copy_data      true: the drain in progress also moves services with their local data. Each
 *	               blx_host_drain() and blx_host_undrain() resets it
 *	zone           a string; "": none. A member that is no node takes only this key
 *	fence_agent, fence_secret, fence_options
 *	               two strings and an object, as in record.h. Each starts a new test of
 *	               the agent
 *
 * BLX_ENOENT: no such node. BLX_EINVAL: an unknown key, or an invalid value. BLX_ECONFLICT: the
 * record changed during each of 16 attempts. The zone of the member may be written although the
 * call fails.
 */
BLX_API int blx_host_set(blx_client *client, const char *node, const char *changes,
	uint32_t timeout_ms, blx_error *error);

/*
 * Sets fields of a service's record if it is as expected. Unlike blx_record_cas(), it keeps all
 * other fields, also those that change at the same time. To change a definition, use
 * blx_service_set() instead.
 *
 * expect is a JSON object of strings, such as {"state": "Stopped", "node": ""}, or NULL. A field
 * that is not stored counts as "". changes is a JSON object, and may have fields of the program's
 * own. The call also sets "timestamp" if "state" or "node" changes or is not stored.
 * *ret_revision is that of the write; ret_revision may be NULL. To change a definition, use
 * blx_service_set().
 *
 * BLX_ECONFLICT: a field is not as expected, or the record changed during each of 16 attempts.
 * BLX_ENOENT: no such service. BLX_EINVAL: an argument or the changed record is invalid.
 */
BLX_API int blx_service_patch(blx_client *client, const char *name, const char *expect,
	const char *changes, uint32_t timeout_ms, uint64_t *ret_revision, blx_error *error);

/*
 * Checks whether a service or a VM is as wanted, and sets *ret_is. It is if its state is the wanted
 * one, and its own record shows no fault, such as a failing check, a paused guest or a wait for a
 * silent host. blx_service_verdict() also asks the record of its node.
 *
 * The call does not block, and trusts the record: see blx_staleness_get() for the age of a local
 * read. BLX_EINVAL: the record is of another kind.
 */
BLX_API int blx_service_is_as_wanted(const blx_record *record, int *ret_is, blx_error *error);

/*
 * Removes a path and all below it, in transactions of 1000 keys. Use it where BLX_DELETE_TREE fails
 * because the subtree is too large, or in several groups of shards. Readers may see a part of the
 * subtree, and a failure leaves a part. *ret_revision is that of the last removal, or 0 without
 * one; ret_revision may be NULL.
 */
BLX_API int blx_delete_in_parts(blx_client *client, const char *path, uint32_t timeout_ms,
	uint64_t *ret_revision, blx_error *error);

/*
 * Waits for at most wait_ms until an order of region.h is carried out: the cluster is "writable" or
 * "read-only", or it follows and has all that its source had when the call began. timeout_ms is for
 * each request. BLX_ECONFLICT: the state is "diverged", "paused" or "conflict", which only an
 * operator ends. BLX_ETIMEOUT: the message names the state.
 */
BLX_API int blx_region_wait(
	blx_client *client, uint32_t wait_ms, uint32_t timeout_ms, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
