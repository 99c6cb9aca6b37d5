/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What is wrong with each host and with the cluster, as the simulator knows it from outside. The
 * times of docs/operate/failover.md count from one event, so a judge counts them from the last
 * change of these conditions.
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

struct sim_host_condition {
	enum sim_condition is;
	enum sim_excuse excuse; /* SIM_JUDGED: it is sound */
	bool has_sound_member;  /* whatever its service manager does */
	bool was_away;          /* since the update before, if only for a restart */
	bool is_being_fenced;   /* a node has claimed the order to power it off */
	unsigned incarnation;
	struct sim_restart since; /* may be in the future, while the host reconnects */
};

struct sim_conditions {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_host_condition hosts[SIM_HOSTS_MAX];
	/* Borrowed; it leads, and a majority of the voters follows it. NULL: there is none. */
	struct sim_member *leader;
	struct sim_restart since; /* likewise, of that leader with its term and configuration */
	uint64_t term;
	uint64_t conf_index;
	uint64_t net_faults;
	const uint64_t *fault_counts; /* borrowed from the nemesis */
	uint64_t indices[2];          /* the last applied ones at two marks, the older first */
	uint64_t marked_ns;
	uint64_t updated_ns;
};

void sim_conditions_update(struct sim_conditions *conditions);

/* Returns since when neither the cluster's condition nor the host's has changed. */
static inline struct sim_restart sim_conditions_since(
	const struct sim_conditions *conditions, unsigned host)
{
	struct sim_restart since = conditions->since;

	sim_restart_merge(&since, conditions->hosts[host].since);
	return since;
}

/* Returns SIM_JUDGED if the cluster and the host have been sound for that long. */
enum sim_excuse sim_conditions_excuse(
	const struct sim_conditions *conditions, unsigned host, uint64_t for_ns);

#endif
