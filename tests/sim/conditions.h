/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What is wrong with each host, link and quorum, as the simulator knows it from outside. The times
 * of docs/operate/failover.md count from one event, so a judge counts them from the last change of
 * the conditions on which a service depends.
 *
 *	conditions.c          the hosts
 *	conditions_links.c    the links between them
 *	conditions_groups.c   the quorum of each group, and the group of a service
 */
#ifndef SIM_CONDITIONS_H
#define SIM_CONDITIONS_H

#include "cluster.h"
#include "excuses.h"

enum sim_condition {
	SIM_HOST_SOUND,
	SIM_HOST_SILENT,   /* it is off, paused or cut off, or has no member */
	SIM_HOST_DISKLESS, /* its disk is full or read-only */
	/* A fault for which the documents state no time, such as a slow link or a PID 1 that hangs.
	 * No time counts for this host meanwhile. */
	SIM_HOST_ERRATIC
};

/* A condition with its cause. */
struct sim_finding {
	enum sim_condition is;
	enum sim_excuse excuse;   /* SIM_JUDGED: it is sound */
	struct sim_restart since; /* nothing has changed since */
};

struct sim_host_condition {
	enum sim_condition is; /* these three as in a finding, about all of the host */
	enum sim_excuse excuse;
	struct sim_restart since;
	/* The last change that is more than the beginning or the end of a gray fault, and the
	 * condition since then. */
	struct sim_restart changed;
	enum sim_condition changed_to;
	struct sim_finding process; /* its member by itself, whatever its links do */
	struct sim_finding member;  /* as the leader of group 0 sees it */
	struct sim_finding sight;   /* all of the host, as far as its reports depend on it */
	uint64_t stalled_ns;        /* since when its service manager is erratic; 0: it is not */
	uint64_t blind_ns;          /* until then it need not have noticed that */
	bool has_sound_member;      /* whatever its service manager does */
	enum sim_excuse refusal;    /* why the leader refuses its renewals, if it does */
	unsigned incarnation;
	char initial; /* of its name, which passes between a host and its clone */
	uint64_t paused_until_ns;
	uint64_t woke_ns; /* when its member last began or resumed its work */
};

/* Of both directions. */
struct sim_link_condition {
	bool is_bad;
	uint64_t mended_ns; /* or reset; 0: never */
};

struct sim_quorum {
	/* Borrowed; it leads, and a majority of sound voters follows it. NULL: there is none. */
	struct sim_member *leader;
	struct sim_restart since; /* of that leader with its term, configuration and majority */
	uint64_t possible_ns;     /* when a majority last may have reached a leader */
	/* Borrowed: the leader at the last update, even if it was paused or stopping. NULL: none.
	 */
	const struct sim_member *last_leader;
	uint64_t last_wake_ns; /* the end of its pause, as of that update */
	unsigned last_voters;  /* a bit for the host of each of its voters */
	unsigned last_count;   /* of its voters, with or without a host */
	uint64_t term;
	uint64_t conf_index;
	uint64_t last_index;
	uint64_t marks[2]; /* the last applied indices at two times, the older first */
	uint64_t lagged_ns[SIM_HOSTS_MAX]; /* when the host's replica last lagged */
	uint64_t services_ns;              /* when the group last had sharded services */
};

struct sim_conditions {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_host_condition hosts[SIM_HOSTS_MAX];
	struct sim_link_condition links[SIM_HOSTS_MAX][SIM_HOSTS_MAX];
	struct sim_quorum groups[SIM_GROUPS_MAX + 1];
	struct sim_member *leader; /* these two are those of group 0 */
	struct sim_restart since;
	uint64_t elections;   /* counts the new terms of all groups */
	uint64_t elected_ns;  /* when a group last got a new leader or new voters */
	uint64_t injected_ns; /* when a fault of the simulator or a command last was in effect */
	uint64_t held_ns; /* when a leader last held all writes until its snapshot was written */
	uint64_t marked_ns;
	uint64_t updated_ns;
};

void sim_conditions_update(struct sim_conditions *conditions);

/* Returns whether the host only works slowly or in part. Such a gray fault pauses the time of a
 * recovery, which any other fault of the service's host restarts. */
static inline bool sim_is_gray(enum sim_excuse excuse)
{
	return excuse == SIM_EXCUSE_SLOW_DISK || excuse == SIM_EXCUSE_BAD_LINK ||
	       excuse == SIM_EXCUSE_REPLICA_LAGS || excuse == SIM_EXCUSE_RECONNECT;
}

/* Returns since when neither the condition of group 0 nor the host's has changed. */
static inline struct sim_restart sim_conditions_since(
	const struct sim_conditions *conditions, unsigned host)
{
	struct sim_restart since = conditions->since;

	sim_restart_merge(&since, conditions->hosts[host].since);
	return since;
}

/* Returns SIM_JUDGED if group 0 and the host have been sound for that long. */
enum sim_excuse sim_conditions_excuse(
	const struct sim_conditions *conditions, unsigned host, uint64_t for_ns);

/* ---- conditions_links.c ---- */

/* Returns whether any link is bad. */
bool sim_links_update(struct sim_conditions *conditions);

/* Returns whether all links of the host have been cut ever since the last update. */
bool sim_links_are_cut(const struct sim_conditions *conditions, unsigned host);

/* Returns the condition of the host's member, as the member on the host peer sees it. */
struct sim_finding sim_links_examine(
	const struct sim_conditions *conditions, unsigned host, unsigned peer);

/* ---- conditions_groups.c ---- */

/* Returns after how long the requests are repeated that were on their way to the last leader. */
static inline uint64_t sim_repeat_ns(const struct sim_cluster *cluster)
{
	return 2 * SIM_MS * cluster->plan->election_ms;
}

/* Call after the processes and the links. */
void sim_quorums_update(struct sim_conditions *conditions);

/* What a service depends on beyond group 0. Without shards, all is zero. */
struct sim_shard_condition {
	struct sim_restart reports;      /* since then its host can write to its group */
	struct sim_restart steps;        /* and the leader and the host can act on its record */
	struct sim_restart reads;        /* and the host's local reads can be current */
	const struct sim_quorum *quorum; /* borrowed; of its group */
};

/* host NULL: the service has none. Needs a leader of group 0. */
struct sim_shard_condition sim_shard_examine(
	const struct sim_conditions *conditions, const char *name, const struct sim_member *host);

/* Returns the steps of all groups with services, for what spans several services. */
struct sim_restart sim_shards_since(
	const struct sim_conditions *conditions, const struct sim_member *host);

/* Returns whether a replica of a group with services lags on the host. */
bool sim_shards_lag(const struct sim_conditions *conditions, const struct sim_member *host);

#endif
