/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A whole cluster in the memory of a test. Its members run the code of real ones on simulated
 * disks and a simulated network, and use no file and no socket. docs/embed/testing.md has examples.
 *
 * These functions are in libblixard-sim, which also has all functions of libblixard. A test links
 * it instead of libblixard. It aborts the program if it has no memory for a disk or the network.
 *
 * In real time, a thread of the library runs the cluster. All functions are safe from any thread.
 *
 * In virtual time, the cluster runs only while the thread that created it waits in a call of this
 * library, and its clock jumps from one event to the next. The same seed and the same calls give
 * the same run. Only that thread and the functions of blx_async() may use the cluster and its
 * handles. Until blx_testcluster_free(), that thread must use no other cluster, handle or member.
 *
 * No function here may be called from a callback of a handle. Members are numbered from 1, and
 * named "n1", "n2" and so on. BLX_EINVAL, for all functions: there is no such member, an argument
 * is NULL, or the thread may not make the call.
 */
#ifndef BLIXARD_TESTCLUSTER_H
#define BLIXARD_TESTCLUSTER_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/workload.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_TESTCLUSTER_MEMBERS_MAX 7

/* In place of the number of a member, where a function allows it. */
#define BLX_TESTCLUSTER_ALL 0

typedef struct blx_testcluster blx_testcluster;

enum blx_testcluster_flags { BLX_TESTCLUSTER_VIRTUAL_TIME = 1 };

typedef struct blx_testcluster_opts {
	size_t size;
	uint32_t members;             /* all are voters; default 3 */
	uint32_t flags;               /* enum blx_testcluster_flags */
	uint32_t election_timeout_ms; /* default 200; 20 to 60000 */
	uint64_t seed;                /* of delays, elections and what a loss of power takes */
} blx_testcluster_opts;

#define BLX_TESTCLUSTER_OPTS_INIT                                                                  \
	{                                                                                          \
		sizeof(blx_testcluster_opts), 0, 0, 0, 0                                           \
	}
BLX_API void blx_testcluster_opts_init(blx_testcluster_opts *opts);

/* Creates a cluster that has a leader. This takes no election timeout, not even in real time. opts
 * may be NULL. Free the cluster with blx_testcluster_free(). BLX_EINVAL: an option is out of range,
 * or this thread has a cluster in virtual time. BLX_ENOMEM. BLX_EBUSY: no thread can be started. */
BLX_API int blx_testcluster_create(
	const blx_testcluster_opts *opts, blx_testcluster **ret_cluster, blx_error *error);

/* Frees the cluster, and those of its handles that are still open. Free their watches, leases and
 * locks first. No other call may use the cluster at the same time. NULL is allowed. In virtual
 * time, only the thread that created the cluster can free it. */
BLX_API void blx_testcluster_free(blx_testcluster *cluster);

/*
 * Opens a handle of an administrator, like blx_client_open() with the socket of that member. With
 * BLX_TESTCLUSTER_ALL it has the sockets of all members, and moves on when it loses a connection.
 * opts may be NULL, and must have no credentials, zone or flags. Free the handle with
 * blx_client_free(), or leave it to blx_testcluster_free(). BLX_ECONNECT: the member does not run.
 * BLX_ETIMEOUT: it does not answer. BLX_ENOMEM.
 */
BLX_API int blx_testcluster_client(blx_testcluster *cluster, uint32_t member,
	const blx_client_opts *opts, blx_client **ret_client, blx_error *error);

/*
 * Gives a member a driver like blx_node_add_driver(), also for its restarts. Its node has 8 CPUs
 * and 16 GiB. When the member is killed or freed, the driver gets lease_lost and stop for each run,
 * then finish, and the run is gone. In real time, call blx_workload_lease_ms() only in the driver's
 * callbacks; any thread may call blx_workload_report(). BLX_ECONNECT: the member does not run.
 */
BLX_API int blx_testcluster_add_driver(
	blx_testcluster *cluster, uint32_t member, const blx_driver_opts *opts, blx_error *error);

/* Waits for a leader that a majority reaches and follows, and returns its number. timeout_ms 0
 * means BLX_TIMEOUT_DEFAULT_MS. BLX_ENOQUORUM: there is none after that time. */
BLX_API int blx_testcluster_leader(
	blx_testcluster *cluster, uint32_t timeout_ms, uint32_t *ret_member, blx_error *error);

/* Waits for ms milliseconds of the cluster's time. Callbacks fire meanwhile. */
BLX_API int blx_testcluster_sleep(blx_testcluster *cluster, uint32_t ms, blx_error *error);

/* Returns the time since the creation of the cluster, in milliseconds by its clock. */
BLX_API int blx_testcluster_now_ms(blx_testcluster *cluster, uint64_t *ret_ms, blx_error *error);

/* ---- faults ---------------------------------------------------------------------------- */

/* Cuts the link between two members, in both directions. other may be BLX_TESTCLUSTER_ALL. Handles
 * still reach both members. */
BLX_API int blx_testcluster_cut(
	blx_testcluster *cluster, uint32_t member, uint32_t other, blx_error *error);

/* Restores all links. */
BLX_API int blx_testcluster_heal(blx_testcluster *cluster, blx_error *error);

/* Freezes the member's process for the next ms milliseconds, like SIGSTOP. Returns at once. */
BLX_API int blx_testcluster_pause(
	blx_testcluster *cluster, uint32_t member, uint32_t ms, blx_error *error);

/* Stops the member gracefully, like SIGTERM: as blx_node_stop() does. Waits until the member has
 * ended, and callbacks fire meanwhile. Does nothing if the member is down. With
 * BLX_TESTCLUSTER_ALL, all members stop together. */
BLX_API int blx_testcluster_stop(blx_testcluster *cluster, uint32_t member, blx_error *error);

/* Ends the member's process, like SIGKILL. Its connections are reset. member may be
 * BLX_TESTCLUSTER_ALL, here and in the next two functions. */
BLX_API int blx_testcluster_kill(blx_testcluster *cluster, uint32_t member, blx_error *error);

/* Cuts the power of the member's host. Its connections fall silent, and its disk loses or tears
 * what was not synced. */
BLX_API int blx_testcluster_power_off(blx_testcluster *cluster, uint32_t member, blx_error *error);

/* Starts the member from its disk. Kills it first if it runs. BLX_EIO, BLX_ENOSPC: a fault of the
 * disk prevents the start; the member stays down. */
BLX_API int blx_testcluster_restart(blx_testcluster *cluster, uint32_t member, blx_error *error);

enum blx_disk_fault {
	BLX_DISK_HEALTHY = 0,
	BLX_DISK_WRITE_ERROR = 1, /* the next write fails, and the member stops until a restart */
	BLX_DISK_READ_ERROR = 2,  /* the next read fails; a member reads when it starts */
	BLX_DISK_FULL = 3         /* no file can grow */
};

/* Replaces the fault of the member's disk. fault is of enum blx_disk_fault. */
BLX_API int blx_testcluster_disk_fault(
	blx_testcluster *cluster, uint32_t member, int fault, blx_error *error);

/* Keeps the member's disk from finishing a write for the next ms milliseconds. Returns at once. */
BLX_API int blx_testcluster_disk_stall(
	blx_testcluster *cluster, uint32_t member, uint32_t ms, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
