/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The host leases, on the leader. It notes when each host's renewal arrived. When a lease
 * must have expired, the host no longer runs its services, and they can be given to others
 * (scene/scene.h computes the time).
 *
 * Why that is safe:
 *
 *   - A host counts its lease from before it sent the renewal. The lease therefore
 *     expires no later than one lease after the renewal arrived.
 *   - A renewal is answered when a round of reads.h that began after it arrived is
 *     confirmed. No other leader can answer one that arrived after this leader was
 *     elected. Earlier renewals arrived before that election, and from it on this
 *     leader counts the time of every silent host, unless the silence has a checkpoint.
 *   - A renewal is refused until the host's silence has no checkpoint, and cannot get one from an
 *     earlier write (cluster/group/checkpoints.h).
 *   - A renewal is refused while a transaction takes something from the host, until
 *     that transaction is known to be applied or never to be. Otherwise the host
 *     would have a lease with an outdated state.
 *   - A renewal is refused while a fence agent may cut the power, and until the host has said
 *     that it is back (record/cluster/fence_agent.h).
 *   - A renewal is refused while the node's probation is Fencing (decide/probation.h). That only
 *     lets a fence end.
 *   - A renewal is granted only to the boot that the node's record names (host/run/boot.h).
 *   - The answer names the revision that the host's own replica must have reached.
 *   - Only a primary answers renewals. The hosts of any other cluster send the same request to
 *     report that they are halted. A report counts only in the generation of
 * machine/region/region.h that it names. Each demotion begins a new one.
 *
 * Each renewal carries the host's status: its attestation (decide/attested.h), and why it cannot
 * use a lease, if so (decide/lease_fault.h). If the status changes between two renewals, or the
 * host may ask for none, it sends the same request in a form that renews nothing.
 *
 * Loop thread only.
 */
#ifndef BLX_HOST_HOSTS_H
#define BLX_HOST_HOSTS_H

#include "cluster/raft/members.h"
#include "workload/host/decide/halt.h"
#include "workload/leader/decide/attested.h"
#include "store/record/table/structs.h"
#include "store/request/request.h"

#include <stdbool.h>
#include <stdint.h>

/* Each member can be a host. */
#define BLX__HOSTS_MAX BLX__MEMBERS_MAX

struct blx__host_kept {
	char name[BLX_NAME_SIZE];
	uint64_t kept_ns;  /* when the last renewal arrived, in leader time; 0: none in this term */
	uint64_t lease_ns; /* its length */
	uint64_t lapsed_ns; /* when a renewal last showed an earlier lapse, likewise */
	uint64_t unused_ns; /* since when the host has used none of its renewals, likewise */
	unsigned taking;    /* transactions in flight that take something from the host */
	uint64_t halted_in; /* the generation in which the host has reported; 0: none */
	/* The lease that must expire before that report counts, in ms. 0: its boot has reported. */
	int64_t halted_lease_ms;
	uint64_t settled;                  /* this index must be applied before the next renewal */
	char fault[BLX__LEASE_FAULT_SIZE]; /* told, and not taken back; empty: none */
	uint64_t fault_ns;                 /* when it was told last */
	int64_t waiting_boot; /* was refused, because the record names another; 0: none */
	uint64_t waiting_ns;  /* when it was refused last */
	uint64_t member;      /* that has sent the attestation */
	struct blx__attester attester;
	bool has_lasting_gap; /* at the last tick */
};

/* The groups that have sharded services, by a member's map. */
struct blx__service_groups {
	struct blx__group_set all;
	struct blx__group_set led; /* the member hears their leaders */
};

/* In the flags of a BLX__OP_HOST_KEEP. */
#define BLX__KEEP_ONLY_STATUS 1
/* In place of it, from cluster version 7 on: the host's last lease came after a lapse. */
#define BLX__KEEP_AFTER_LAPSE 2
/* Beside either, from version 7 on: no lease has taken effect in the host's present process. */
#define BLX__KEEP_BEFORE_FIRST 4

struct blx__hosts {
	struct blx__group *group; /* borrowed */
	uint64_t term;            /* the term that the list belongs to */
	struct blx__host_kept list[BLX__HOSTS_MAX];
	unsigned count;
	uint64_t
		attests_since_ns; /* this leader has expected attestations since then; 0: not yet */
	struct blx__group_set needed; /* the groups that attestations must cover */
	bool has_news; /* the health of a node may have changed; the reader clears it */
	/* The cluster has been no primary in this generation since that leader time, or longer. */
	uint64_t generation;
	uint64_t generation_ns;
	struct blx__halt halt;
};

void blx__hosts_init(struct blx__hosts *hosts, struct blx__group *group);

/* Returns when this leader last renewed the host's lease, in leader time. 0: not yet. */
uint64_t blx__hosts_kept_ns(struct blx__hosts *hosts, const char *name);

/* Returns when this leader last learned that the host's lease had lapsed before a renewal, in
 * leader time. 0: not in this term. */
uint64_t blx__hosts_lapsed_ns(struct blx__hosts *hosts, const char *name);

/* Returns why the host cannot use a lease, by what it has said lately. NULL: it has not said so.
 * The string is borrowed until the next call for these hosts. */
const char *blx__hosts_lease_fault(struct blx__hosts *hosts, const char *name);

/* Returns what the host has attested to this leader. Call it from cluster version 6 on. */
struct blx__attester blx__hosts_attester(struct blx__hosts *hosts, const char *name);

/* In hosts_attested.c. Leader only: call on each tick. */
void blx__hosts_follow_groups(struct blx__hosts *hosts, const struct blx__service_groups *groups);

/* Returns the boot that has asked for the host's lease lately, which another boot has. 0: none. */
int64_t blx__hosts_waiting_boot(struct blx__hosts *hosts, const char *name);

/* Call before and after a transaction that takes something from the host. blx__hosts_take()
 * returns false if there is no space to note it; the transaction must then not begin. */
bool blx__hosts_take(struct blx__hosts *hosts, const char *name);
void blx__hosts_taken(struct blx__hosts *hosts, const char *name, int code);

/* Leader only: handles a BLX__OP_HOST_KEEP request. Refuses it, or lets it continue as a
 * read. The refusal is BLX_EINUSE if the lease belongs to another boot. */
void blx__hosts_hear(struct blx__hosts *hosts, struct blx__request *request);
/* Answers the renewal. Call when this leader has been confirmed since the request arrived. */
void blx__hosts_answer(struct blx__hosts *hosts, struct blx__request *request);

/* Returns whether the cluster is no primary, and none of its hosts runs an exclusive service. The
 * wait for silent hosts begins with the first call at any leader. */
bool blx__hosts_are_halted(struct blx__hosts *hosts);

/* In record.c. Reads the record of a node from the replica. Returns false if it does not
 * exist or is malformed; ret_info is then zeroed. The caller frees its extra. *ret_revision
 * is 0 if there is no record. */
bool blx__hosts_record(struct blx__group *group, const char *name, struct blx__host *ret_info,
	uint64_t *ret_revision);

#endif
