/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member's role as a host: it renews its host lease with the leader (loop/hosts.h), runs
 * host/agent under the lease, and answers questions about its units. Loop thread only.
 *
 * The leader must know how long to wait for a lease to expire, so the record of the node
 * contains the length (run/lease_length.h). The record also names the boot that the lease belongs
 * to (run/boot.h).
 *
 * Unless the cluster is the primary, the host gets no lease. It stops its units, and then tells
 * the leader so again and again, because a leader keeps that only in memory (decide/halt.h).
 */
#ifndef BLX_HOST_STEWARD_H
#define BLX_HOST_STEWARD_H

#include "workload/host/run/agent.h"
#include "workload/host/decide/halt.h"
#include "workload/host/decide/lease_fault.h"
#include "workload/host/run/boot.h"
#include "workload/host/run/lease_length.h"
#include "workload/host/run/rest.h"
#include "workload/host/run/shutdown.h"
#include "workload/leader/loop/hosts.h"
#include "core/base/buf.h"
#include "core/base/groups.h"
#include "store/machine/machine.h"
#include "store/record/service/attestation.h"
#include "store/request/request.h"

#include <blixard/workload.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__sources_file;

/* What a request to the leader says of this host. It is compared as memory. */
struct blx__host_status {
	char fault[BLX__LEASE_FAULT_SIZE]; /* why it cannot use a lease; empty: it can */
	bool attests;
	struct blx__attestation attestation;
};

struct blx__steward_status {
	/* Stays until a lease has reached the guard. Only then can the agent report the units that
	 * have stopped meanwhile. */
	char fault[BLX__LEASE_FAULT_SIZE];
	struct blx__attestation attestation;
	bool has_evidence; /* this process has had some, so it attests */

	struct blx__host_status told; /* by the request that was answered last */
	uint64_t term;                /* in which it was */
	struct blx__host_status in_renewal;
	struct blx__host_status in_request;
	struct blx__request request; /* renews nothing */
	struct blx__buf body;        /* of request */
	bool is_sending;             /* request is in flight */
	uint64_t sent_ns;
};

/* In cluster version 5, a host writes into its node's record in which group it lags. */
struct blx__steward_v5 {
	struct blx__attestation_gap gap;
	bool writes_lag;
	int64_t recorded_lag; /* set by member/overseer */
};

/* Below cluster version 6: the wait for the lease of another host with this member's identity. */
struct blx__steward_clone {
	uint64_t awaited;  /* the member's count of rollbacks at since_ns */
	uint64_t since_ns; /* this process has been connected to the leader since then */
	struct blx__halt halt;
};

struct blx__steward {
	struct blx__group *group; /* borrowed */
	struct blx__units *units; /* owned between begin and end; NULL: this member is not a host */
	struct blx__workloads *workloads; /* owned; then units is its table. NULL: no driver */
	struct blx__agent agent;
	struct blx__shutdown shutdown;
	struct blx__rest rest;
	struct blx__sources_file *sources; /* owned; NULL: no host, or out of memory */
	struct blx__post wake;
	struct blx__timer pause; /* runs while a pass of the agent is due, but must wait */
	uint64_t passed_ns;      /* when its last pass ended */

	/* The host lease. */
	struct blx__lease_length length;
	struct blx__request keep;
	struct blx__buf body; /* of keep */
	bool keeping;         /* a renewal is under way */
	bool is_reporting;    /* that request only says that this host is halted */
	uint64_t reported_ns;
	uint64_t sent_ns;
	bool confirmed; /* renewed, but the replica has not reached confirmed_revision yet */
	uint64_t confirmed_revision;
	/* blx__steward_lapses_to_tell(), as of the last renewal that was answered, and that was
	 * sent. */
	uint64_t told_lapses;
	uint64_t lapses_in_renewal;
	struct blx__steward_status status;
	struct blx__steward_v5 v5;
	struct blx__steward_clone clone;
	struct blx__boot boot;
	int64_t recorded_boot; /* in the node's record; 0: none */
	bool is_refused;       /* for another boot, and no lease has reached the guard since */
	bool may_end_boot;     /* the member stops, and only runs of workloads may be left */
	bool is_claiming;      /* a renewal waits until the record names this boot */

	/* Services, nodes or migrations have changed since the agent, or the leader, last
	 * checked. */
	bool agent_due;
	bool leader_due;
	bool lease_due;       /* the setting and the record must be read again */
	uint64_t election_ns; /* the election timeout when they were last read */
	bool nodes_due;       /* for member/fencer.h */
	/* Of the catalog, as in struct blx__agent_shards. */
	uint64_t changes;
	uint64_t shifts;
};

void blx__steward_init(struct blx__steward *steward, struct blx__group *group);
/* Starts to observe the machine. Call before the member begins. */
void blx__steward_begin(struct blx__steward *steward);
/* Makes this member a host. Takes ownership of units. */
void blx__steward_units(struct blx__steward *steward, struct blx__units *units);

/* Makes this member a host with a driver of the program. Call it after blx__steward_units(), if
 * that is called at all. opts is checked already. Returns as blx_node_add_driver(). */
int blx__steward_add_driver(
	struct blx__steward *steward, const blx_driver_opts *opts, blx_error *error);

/* Sets the fields about drivers for the node's record. */
void blx__steward_list_drivers(const struct blx__steward *steward, struct blx__host *host);

/* Returns why this host can start nothing, as a constant. NULL: it can, or the member is not a
 * host. */
const char *blx__steward_lack(const struct blx__steward *steward);

/* Call on each tick. */
void blx__steward_tick(struct blx__steward *steward);
/* Call after entries were applied. */
void blx__steward_poll(struct blx__steward *steward);

/* Returns whether something relevant to the leader has changed since the last call. */
bool blx__steward_leader_take(struct blx__steward *steward);

/* Returns the length of the host lease for the node's record, in ms. 0: this member is not a
 * host. */
int64_t blx__steward_lease_ms(struct blx__steward *steward);

/* Returns whether this host has had a lease, and the last one has expired. */
bool blx__steward_has_lapsed(const struct blx__steward *steward);

/* Returns the lapses that this process knows of, with that of the previous process. */
static inline uint64_t blx__steward_lapses_to_tell(const struct blx__steward *steward)
{
	return steward->agent.lapses + steward->agent.has_found_lapse;
}

/* In steward_status.c. The facts borrow from the steward. */
struct blx__lease_facts blx__steward_lease_facts(const struct blx__steward *steward);
/* Call on each tick, before a renewal. has_primary: a leader is known, and the cluster is the
 * primary. */
void blx__steward_update_status(struct blx__steward *steward, bool has_primary);
/* Sends the status to the primary's leader, unless that has it. */
void blx__steward_send_status(struct blx__steward *steward);
/* Writes the body of a BLX__OP_HOST_KEEP, and returns the status that it has. */
enum blx__keep_form { BLX__KEEP_RENEWAL, BLX__KEEP_STATUS, BLX__KEEP_HALTED };
struct blx__host_status blx__steward_encode(
	const struct blx__steward *steward, enum blx__keep_form form, struct blx__buf *body);

/* In steward_attest.c. Updates status.attestation. */
void blx__steward_attest(struct blx__steward *steward, const struct blx__lease_facts *facts);
/* Also for a member that is no host. */
struct blx__service_groups blx__steward_groups(const struct blx__steward *steward);

/* In steward_boot.c. Blocks. */
void blx__steward_open_boot(struct blx__steward *steward);
/* Returns whether the cluster version has boots. */
bool blx__steward_names_boot(const struct blx__steward *steward);
/* Returns whether this boot may write itself into the node's record now. */
bool blx__steward_may_claim_boot(const struct blx__steward *steward);
/* Returns whether renewals must wait for that write. */
bool blx__steward_awaits_claim(const struct blx__steward *steward);
/* Returns the value of lease_boot for a write that replaces this record of the node. */
int64_t blx__steward_boot_to_record(
	const struct blx__steward *steward, const struct blx__host *record);
/* Returns whether the node's record names another boot. */
bool blx__steward_is_other_boot(const struct blx__steward *steward);
/* Call when the member's stop begins, with a current recorded_boot. */
void blx__steward_note_stop(struct blx__steward *steward);
/* Call when the loop has ended. Gives finish to the runs that are left, and ends the boot if
 * nothing of it can still work. Blocks. */
void blx__steward_release(struct blx__steward *steward);

/* In steward_v5.c. Call on each tick. */
void blx__steward_await_original(struct blx__steward *steward);
void blx__steward_v5_follow_lag(struct blx__steward *steward);
/* Returns the value of lagging_group for the node's record. */
int64_t blx__steward_v5_lag(const struct blx__steward *steward);
/* Completes a body that ends with the member's id. */
void blx__steward_v5_encode(
	const char *fault, enum blx__keep_form form, uint64_t halted_in, struct blx__buf *body);
/* Returns whether a renewal is due at once, because nothing else takes a fault back. */
bool blx__steward_v5_retracts(const struct blx__steward *steward);

/* Returns the value of shutting_down for the node's record. */
bool blx__steward_shuts_down(const struct blx__steward *steward);

/* Answers BLX__OP_CAN_RUN, or forwards it to the member that it names. */
void blx__steward_can_run(struct blx__steward *steward, struct blx__request *request);
/* Likewise for BLX__OP_ALLOW_LIST. */
void blx__steward_tell_list(struct blx__steward *steward, struct blx__request *request);
/* Likewise for BLX__OP_PREFLIGHT. */
void blx__steward_preflight(struct blx__steward *steward, struct blx__request *request);

/* Starts no further work and closes the table of units, then calls cb. Running services
 * continue. */
void blx__steward_end(struct blx__steward *steward, void (*cb)(void *data), void *data);
void blx__steward_finish(struct blx__steward *steward);

#endif
