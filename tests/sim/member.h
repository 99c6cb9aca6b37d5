/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One member on its host: the library's own node in a simulated process that
 * can be started, stopped in good order, killed, cut from power, and wiped.
 */
#ifndef SIM_MEMBER_H
#define SIM_MEMBER_H

#include "sim/world/env.h"
#include "data_helper.h"
#include "manager.h"
#include "programs.h"
#include "cluster/member/node.h"
#include "plan.h"

struct sim_cluster;

enum sim_member_state {
	SIM_MEMBER_NONE, /* there is no such member yet */
	SIM_MEMBER_DOWN,
	SIM_MEMBER_UP,
	SIM_MEMBER_STOPPING,
	SIM_MEMBER_GONE /* for good: removed, or its disk is lost */
};

struct sim_member {
	struct sim_env env; /* first: its memory and disk are this member's */
	struct sim_manager manager;
	struct sim_data_helper data_helper;
	struct sim_programs programs;
	struct sim_cluster *cluster; /* borrowed */
	unsigned number;
	char name[8];
	char address[32];
	char socket[32];
	enum sim_member_state state;
	struct blx__node *node;
	unsigned incarnation;
	unsigned met;         /* bits: who of the founders remembers its data directory */
	bool removed;         /* by an operator: another may join under its name */
	uint64_t released_id; /* at that removal, if every group had to give it up; else 0 */
	bool ghost;           /* made anew under the identity of one whose disk was lost */
	bool hurt;            /* its disk has been at fault: it may stop by itself */
	bool newer;           /* this run is of a later version, formats.h */
	bool newer_next;      /* and so is the next one */
	bool outdated;        /* it may be older than the cluster, and stop by itself for that */
	bool damaged;         /* what its disk holds was damaged: it may refuse to start */
	bool has_rotted;      /* since it last ran */
	uint64_t durable_lsn; /* of its log, when it last ran */
	uint64_t newest_id;   /* of the members that it knew then */
	bool went_back;       /* its disk has: it may raise that alert */
	bool has_watermark;
	bool changed; /* role, leader or failure changed since last looked at */
	bool leads;
	bool told_failed;
	uint64_t seen_leader;
	uint64_t revision_read; /* the newest that this run has told anybody */
	uint64_t start_budget;  /* the next start gets so far, in file calls; 0: all the
				   way */
	enum sim_end start_end;
	struct sim_inode *image; /* owned; of its data directory (restorer.h); may be NULL */
	struct sim_event restart;
	struct sim_event cut;  /* of the power, by fence_agents.c */
	struct sim_event late; /* it was to stop, and has not yet */
};

/* Whom this one remembers is marked, before it can be asked no more. */
void sim_member_note_met(const struct sim_member *member);

/* Ids grow, so it knows each present member up to this id, also while it is down. */
uint64_t sim_member_newest_known(const struct sim_member *member);

void sim_member_init(struct sim_member *member, struct sim_cluster *cluster, unsigned number);
void sim_member_finish(struct sim_member *member);

/* Makes its directory as that of a founder. */
bool sim_member_found(struct sim_member *member, unsigned founders);

/* Makes its directory as what the cluster answered to a join. keys: of the members, or none. */
bool sim_member_join(struct sim_member *member, const struct blx__identity *identity,
	const struct blx__buf *keys);

/* True: it is up. Else it will be tried again, or it is gone. */
bool sim_member_start(struct sim_member *member);
void sim_member_start_after(struct sim_member *member, uint64_t delay_ns);

void sim_member_end(struct sim_member *member, enum sim_end how);
void sim_member_stop(struct sim_member *member);

/* What a client here takes for the time when it opens a session. */
int64_t sim_member_time_ms(struct sim_member *member);

/* Returns whether its disk is slower than the plan says, or has stalled beyond that time. */
bool sim_member_has_slow_disk(const struct sim_member *member, uint64_t since_ns);

/* Its process is there, and not on its way out. */
static inline bool sim_member_is_up(const struct sim_member *member)
{
	return member->state == SIM_MEMBER_UP && !member->told_failed;
}

#endif
