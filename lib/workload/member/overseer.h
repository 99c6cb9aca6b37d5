/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Manages the nodes that run services. Each member writes the record of its own node when
 * that is out of date. The leader runs host/reconcile with what it knows of the others. If
 * services are sharded, so does the leader of each of their groups. Loop thread only.
 */
#ifndef BLX_HOST_OVERSEER_H
#define BLX_HOST_OVERSEER_H

#include "core/base/groups.h"
#include "core/os/env.h"
#include "workload/leader/loop/long_waits.h"
#include "workload/leader/loop/reconcile.h"
#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

struct blx__host_engines;

struct blx__overseer {
	struct blx__group *group; /* borrowed */
	struct blx__hosts *hosts;
	struct blx__steward *steward;
	struct blx__host *host; /* owned; NULL: this member is not a node */
	/* Borrowed: what the host's helper has said. NULL: it has not been asked yet. */
	const struct blx__host_engines *engines;
	uint64_t looked_ns;          /* when the own record was last checked */
	uint64_t lease_ns;           /* the configured length at that time */
	bool writing;                /* a write of the own record is in flight */
	bool is_registering;         /* the own record has not been found complete yet */
	uint64_t registered_changes; /* changes of the steward at the last attempt to register */
	uint64_t takings;            /* counter: transactions that took something from a host */
	/* For the share of scene/scene.h, as of the last look. */
	bool leads[BLX__GROUPS_MAX + 1]; /* the last one: slots that are in no replica here */
	uint64_t shifts;
	uint32_t share_version;
	struct blx__reconcile reconcile;
	struct blx__long_waits long_waits;
	struct blx__timer deferred; /* for a run of reconcile that is due before the next tick */
};

/* Borrows group, hosts and steward, which belong to the same member. */
void blx__overseer_init(struct blx__overseer *overseer, struct blx__group *group,
	struct blx__hosts *hosts, struct blx__steward *steward);
/* Sets the description of this member's node. Returns 0 or BLX_ENOMEM. */
int blx__overseer_host(struct blx__overseer *overseer, const struct blx__host *host);
/* Call when the member stops. */
void blx__overseer_stop(struct blx__overseer *overseer);
void blx__overseer_finish(struct blx__overseer *overseer);

/* Call on each tick of the node, and after entries were applied. */
void blx__overseer_tick(struct blx__overseer *overseer);
void blx__overseer_poll(struct blx__overseer *overseer);
/* Call after entries were applied, while is_registering is set. */
void blx__overseer_register(struct blx__overseer *overseer);

#endif
