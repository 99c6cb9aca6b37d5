/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Workloads of the program's own, such as tenants or partitions. The program gives its member a
 * driver, and the cluster tells that driver which workloads to run. This needs neither systemd nor
 * root. docs/embed/workloads.md has examples.
 *
 * A workload is an exclusive service whose manager is "driver:NAME". So the calls of service.h
 * define, start, stop, migrate and remove it. It is placed, drained and failed over like a service.
 *
 * The library guarantees:
 *
 * - It calls start only while the member has a lease for the workload, and never for a workload
 *   that has not ended at this member.
 * - It starts a workload at another member only after the driver has reported its end, or after the
 *   lease has expired and twice the stop timeout has passed. That holds if the monotonic clocks of
 *   the members run within 10 % of true time.
 * - A workload that stays has no lease that expires. Only its end or an operator moves it.
 * - Each new owner of a workload gets a greater fencing token. A new start by the same owner has
 *   the same token.
 *
 * The driver owes:
 *
 * - Its callbacks return within milliseconds, and make no blocking call of this library. They run
 *   on the member's loop thread, one at a time. Longer work goes to other threads.
 * - A workload does nothing once its lease has expired for twice its stop timeout. No callback runs
 *   while the process is paused, so ask blx_workload_lease_ms() before each piece of work.
 * - Workloads end with the process. A new member takes all workloads for stopped. If one can
 *   outlive the process, something else must end it in that time, and before the member restarts.
 * - Shared resources check the token. The process can be paused between its question and its write,
 *   and a suspended host stops its clock. Only the token protects against those.
 */
#ifndef BLIXARD_WORKLOAD_H
#define BLIXARD_WORKLOAD_H

#include <blixard/error.h>
#include <blixard/node.h>
#include <blixard/service.h>
#include <blixard/txn.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Why a run starts or stops. No reason proves that the previous run has saved its state. */
enum blx_workload_reason {
	BLX_WORKLOAD_BY_UNKNOWN = 0, /* such as a start at a cluster version below 5 */
	BLX_WORKLOAD_BY_REQUEST = 1, /* the workload was started, stopped or removed */
	/* The node stays the same: after a failure, a crash, a lost majority, or by request. */
	BLX_WORKLOAD_BY_RESTART = 2,
	BLX_WORKLOAD_BY_MIGRATION = 3, /* also by a drain, and when a migration rolls back */
	/* The workload stops first, and gets its next node afterwards: mostly because the member of
	 * its node stops. */
	BLX_WORKLOAD_BY_HAND_OVER = 4,
	/* Only for a start: the previous node is lost, or the workload failed too often there. */
	BLX_WORKLOAD_BY_FAILOVER = 5,
	BLX_WORKLOAD_BY_LEASE_LOSS = 6 /* only for a stop, after lease_lost */
};

/*
 * One run of a workload. All callbacks of the run get the same pointer. Any thread may use it from
 * start until the run has ended, or until finish returns if the driver has that callback. If the
 * member stops first, the pointer is valid until blx_node_free(). can_accept gets one that is
 * borrowed until return, without a token and a lease.
 */
typedef struct blx_workload {
	size_t size;
	const char *name;
	const char *const *args; /* of its definition; terminated by NULL */
	uint64_t token;          /* the fencing token: "epoch" in the record of the service */
	uint32_t stop_timeout_ms;
	const void *lease; /* private to the library */
	void *data;        /* of blx_workload_set_data(); NULL at first */
	const char *node;  /* the name of this member */
	/* The node of the previous run, after a migration, a handover or a failover. Else NULL. */
	const char *from;
	int start_reason; /* enum blx_workload_reason */
	/* The next two fields are set before stop is called. Read them in stop, or after it. */
	int stop_reason; /* enum blx_workload_reason */
	const char *to;  /* the node of the next run, if it is chosen already. Else NULL. */
} blx_workload;

#define BLX_WORKLOAD_INIT                                                                          \
	{                                                                                          \
		sizeof(blx_workload), NULL, NULL, 0, 0, NULL, NULL, NULL, NULL, 0, 0, NULL         \
	}
BLX_API void blx_workload_init(blx_workload *workload);
#define blx_workload_init(workload) BLX_GROWN_INIT(blx_workload, BLX_WORKLOAD_INIT, workload)

enum blx_workload_state {
	BLX_WORKLOAD_STOPPED = 0,
	BLX_WORKLOAD_STARTING = 1,
	BLX_WORKLOAD_RUNNING = 2, /* also while it stops */
	/* It runs, but should get no requests now; why->message may say why. A start with wait and
	 * a migration to this member end only when it is BLX_WORKLOAD_RUNNING. */
	BLX_WORKLOAD_NOT_READY = 3
};

/* A new driver should set all three. */
enum blx_driver_flags {
	/* The driver calls blx_workload_report() when the state of a run changes, and has no
	 * observe. The library makes no call for a run in which nothing happens. */
	BLX_DRIVER_REPORTS = 1,
	/*
	 * Each stop of the member begins with a handover, as by blx_node_hand_over(): the runs get
	 * stop while they have their leases and the member's handle works, and other nodes start
	 * them at once. That moves all that the node runs, also its services and the workloads of
	 * its other drivers. Without the flag, a stop of the member is like a crash for its
	 * workloads.
	 */
	BLX_DRIVER_HANDS_OVER = 2,
	/*
	 * A run that has not ended within its stop timeout after stop loses its lease, and gets
	 * lease_lost. Twice the stop timeout after a loss of its lease, the cluster takes the run
	 * for stopped, and may start the workload on another node. This member starts it again only
	 * after the run has ended. Without the flag, the cluster waits for the end while the member
	 * runs.
	 */
	BLX_DRIVER_STOP_DEADLINE = 4
};

/* A callback that returns a negative enum blx_code may write the cause to why->message, in ASCII.
 */
typedef struct blx_driver_opts {
	size_t size;
	const char *name; /* 1 to 16 of a-z A-Z 0-9 - _ */
	/* Answers whether the workload may migrate to this member: 0 is yes, and BLX_EBUSY means
	 * that the question is repeated. A first start and a failover do not ask. NULL: yes. */
	int (*can_accept)(const blx_workload *workload, blx_error *why, void *data);
	/* Begins a run. After a negative code nothing of the workload may run. A migration then
	 * rolls back; any other start is repeated, after a pause that grows. Required. */
	int (*start)(const blx_workload *workload, blx_error *why, void *data);
	/* Begins the end of a run, also of one that is starting. It is called once, unless the run
	 * ends by itself. Required. */
	void (*stop)(const blx_workload *workload, void *data);
	/* Returns an enum blx_workload_state, or a negative code if the run has failed. It is
	 * polled every 100 ms, and every 10 ms during a start or stop. BLX_WORKLOAD_STOPPED and a
	 * code end the run, so nothing of it may be left. NULL: start and stop are done when they
	 * return, unless the driver has BLX_DRIVER_REPORTS. */
	int (*observe)(const blx_workload *workload, blx_error *why, void *data);
	/* Says that the lease is lost, or that the member stops and does not wait for the run: the
	 * run must end now, without tidying shared resources. stop follows, unless it was called.
	 * May be NULL. */
	void (*lease_lost)(const blx_workload *workload, void *data);
	void *data; /* must stay valid until the member is freed */
	/* The last callback of each run whose start has succeeded: free workload->data here. It
	 * follows the end of the run. If the member stops first, blx_node_free() calls it on its
	 * own thread, unless the stop has timed out. The member's handle is valid until it returns,
	 * so it may join a thread that still makes calls. May be NULL. */
	void (*finish)(const blx_workload *workload, void *data);
	uint32_t flags; /* enum blx_driver_flags */
} blx_driver_opts;

#define BLX_DRIVER_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_driver_opts), NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0         \
	}
BLX_API void blx_driver_opts_init(blx_driver_opts *opts);
#define blx_driver_opts_init(opts) BLX_GROWN_INIT(blx_driver_opts, BLX_DRIVER_OPTS_INIT, opts)

/*
 * Gives a member a driver, between blx_node_create() and blx_node_start(). opts is copied. The
 * member takes the migration module if it has none, and becomes a node with the resources of its
 * host. It runs services too if it has BLX_NODE_SERVICES.
 *
 * BLX_EINVAL: an option is wrong, the member was started, or it has BLX_DRIVERS_MAX drivers.
 * BLX_EEXIST: it has a driver of that name.
 */
BLX_API int blx_node_add_driver(blx_node *node, const blx_driver_opts *opts, blx_error *error);

/* Returns for how many more milliseconds the lease of a run holds. 0: it has expired, and the
 * workload must do nothing. UINT32_MAX: it needs none, because it stays (stay.h). The call reads
 * the clock and one variable, on any thread. */
BLX_API uint32_t blx_workload_lease_ms(const blx_workload *workload);

/* Sets workload->data, a pointer of the program for this run. Call it in start, before another
 * thread knows the run. */
BLX_API void blx_workload_set_data(const blx_workload *workload, void *data);

/*
 * Reports the state of a run whose driver has BLX_DRIVER_REPORTS. Never blocks, and may be called
 * from any thread and from callbacks. A run is BLX_WORKLOAD_STARTING until its first report.
 *
 * state is an enum blx_workload_state, or a negative code if the run has failed. why is the cause
 * of a failure or of BLX_WORKLOAD_NOT_READY, in ASCII; it is copied, and may be NULL.
 * BLX_WORKLOAD_STOPPED and a code end the run, so nothing of it may be left. The library may then
 * call finish and free the run at any moment, and ignores further reports. A stop that crosses such
 * a report is still called.
 *
 * BLX_EINVAL: workload is not a run, its driver lacks the flag, or state is unknown.
 */
BLX_API int blx_workload_report(
	const blx_workload *workload, int state, const char *why, blx_error *error);

/*
 * Adds a guard that the node of this run still owns the workload, with the run's token. The guard
 * holds while the run starts, runs and stops, so it also protects the last save. It fails once the
 * cluster takes the workload for stopped, or has given it to another owner. It does not tell apart
 * two runs with the same token. The call reads only name, node and token, so a copy of these fields
 * serves too.
 *
 * The guard counts as one group with four of blx_txn_if_fields(). BLX_EINVAL: workload has no
 * token.
 */
BLX_API int blx_txn_if_owner(blx_txn *txn, const blx_workload *workload);

#ifdef __cplusplus
}
#endif

#endif
