/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Computes the health of nodes from the time since the leader last heard them, by its monotonic
 * clock: Healthy below degraded_after, Degraded below failed_after, else Failed. A host without a
 * lease that it can use is never Healthy. Only changes are written to the store. Pure.
 */
#ifndef BLX_PLAN_HEALTH_H
#define BLX_PLAN_HEALTH_H

#include "core/base/error.h"
#include "store/record/cluster/health_limits.h"
#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

/* True if a host has not renewed its lease for so long that the leader treats it as lost. A
 * host renews several times while a lease runs, so this is never true before the lease has
 * expired. lease_ms 0: the host takes no lease, and the result is false. */
bool blx__health_unkept(
	const struct blx__health_limits *limits, int64_t lease_ms, int64_t kept_ago_ns);

/* What the attestations of a host say of its reports (attested.h). */
enum blx__attested {
	BLX__ATTESTED_UNKNOWN, /* the node's record stays as it is */
	BLX__ATTESTED_YES,
	BLX__ATTESTED_NO
};

/* A change of the node's probation (probation.h). */
struct blx__probation_step {
	bool is_due;       /* false: the record keeps its probation */
	int state;         /* enum blx__probation */
	const char *lapse; /* the cause of a lapse that is to be counted; NULL: none */
};

/* What the leader knows of a node now. */
struct blx__node_heard {
	bool gone;  /* its member is no longer in the cluster */
	bool never; /* never heard; the ages count from when it could have been */
	int64_t age_ns;
	int64_t kept_ago_ns;
	const char *lease_fault; /* why it has no lease that it can use; NULL: it may have one */
	bool may_write_fault;    /* the cluster version has that field */
	enum blx__attested attested;
	unsigned lagging_group; /* for BLX__ATTESTED_NO; 0: no group of sharded services */
	struct blx__probation_step probation;
};

/* The lease_fault of a silent host, and of one that has not told the leader a cause. */
#define BLX__LEASE_NOT_HEARD   "the leader does not hear it"
#define BLX__LEASE_NOT_RENEWED "it has not renewed its lease"

/* The fields of a node's record that decide whether the leader must change it. */
struct blx__health_facts {
	int64_t member;
	int64_t lease;
	int64_t lease_lapses;
	int status;
	int health;
	int probation;
	uint32_t lease_fault_sum; /* a checksum of that string; 0: it is empty */
	unsigned lagging_group;
	bool unconfirmed;
	bool gone;
	bool evicted;
	bool draining;
};

struct blx__health_facts blx__health_facts_of(const struct blx__host *info);

/* True if blx__health_change() would change the record. */
bool blx__health_is_due(const struct blx__health_limits *limits,
	const struct blx__node_heard *heard, const struct blx__health_facts *facts);

/* Updates the node's record. False: nothing changed. time_ns is the current time, for the
 * timestamp. */
bool blx__health_change(const struct blx__health_limits *limits,
	const struct blx__node_heard *heard, int64_t time_ns, struct blx__host *info);

#endif
