/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Workloads of the program's own, such as tenants or partitions. The program gives its member a
 * driver, and the cluster tells that driver which workloads to run. This needs neither systemd nor
 * root. docs/workloads.md has examples.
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

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * One run of a workload. All callbacks of the run get the same pointer. Any thread may read it from
 * start until the run has ended, or until blx_node_free() if the member stops first. can_accept
 * gets one that is borrowed until return, without a token and a lease.
 */
typedef struct blx_workload {
	size_t size;
	const char *name;
	const char *const *args; /* of its definition; terminated by NULL */
	uint64_t token;          /* the fencing token: "epoch" in the record of the service */
	uint32_t stop_timeout_ms;
	const void *lease; /* private to the library */
} blx_workload;

#define BLX_WORKLOAD_INIT                                                                          \
	{                                                                                          \
		sizeof(blx_workload), NULL, NULL, 0, 0, NULL                                       \
	}
BLX_API void blx_workload_init(blx_workload *workload);

enum blx_workload_state {
	BLX_WORKLOAD_STOPPED = 0,
	BLX_WORKLOAD_STARTING = 1,
	BLX_WORKLOAD_RUNNING = 2, /* also while it stops */
	/* It runs, but should get no requests now; why->message may say why. A start with wait and
	 * a migration to this member end only when it is BLX_WORKLOAD_RUNNING. */
	BLX_WORKLOAD_NOT_READY = 3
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
	 * return. */
	int (*observe)(const blx_workload *workload, blx_error *why, void *data);
	/* Says that the lease has expired, or that the member stops: the run must end now, without
	 * tidying shared resources. stop follows, unless it was called. A member that stops does
	 * not wait for the end, so drain its node first. May be NULL. */
	void (*lease_lost)(const blx_workload *workload, void *data);
	void *data; /* must stay valid until the member is freed */
} blx_driver_opts;

#define BLX_DRIVER_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_driver_opts), NULL, NULL, NULL, NULL, NULL, NULL, NULL                  \
	}
BLX_API void blx_driver_opts_init(blx_driver_opts *opts);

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

#ifdef __cplusplus
}
#endif

#endif
