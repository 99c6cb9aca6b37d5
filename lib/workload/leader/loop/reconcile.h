/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader's control loop. Once a second, and soon after a relevant change, it pins the
 * store and runs the deciders (decide/). It submits their decisions as transactions that
 * require the state they are based on. A transaction with an outdated view fails, and the
 * next run decides again.
 *
 * Beside the decoded records, the loop remembers its waits (decide/waits.h), and when this member
 * began to lead. All waits count leader time (cluster/group/leader_time.h), and long_waits.h
 * carries them to the next leader. The loop reaches everything else through a table of functions.
 * Loop thread only.
 */
#ifndef BLX_HOST_RECONCILE_H
#define BLX_HOST_RECONCILE_H

#include "workload/leader/decide/power.h"
#include "workload/leader/decide/scene/scene.h"
#include "store/kv/txn.h"
#include "store/machine/image.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__attester;

/* Stands for the hosts of the cluster before a recovery, as if they were one that never renews. */
#define BLX__RECONCILE_FORMER_HOSTS ""

/* What the checkpoints say of a member's silence, and what the previous leader has handed over. Its
 * times are leader time; 0: nothing. */
struct blx__recorded_silence {
	uint64_t unrenewed_ns; /* no leader has granted a renewal that arrived later */
	uint64_t unheard_ns;
	uint64_t handed_unrenewed_ns; /* likewise, but this leader may have */
	uint64_t handed_unheard_ns;
};

struct blx__reconcile_ops {
	uint64_t (*mono_ns)(void *data); /* for the pace of the passes */
	uint64_t (*leader_ns)(void *data);
	int64_t (*wall_ns)(void *data);
	uint64_t (*election_ns)(void *data); /* the election timeout; may be NULL */
	/* Returns an image; the caller owns the reference. NULL: out of memory. */
	struct blx__image *(*pin)(void *data);
	/* Returns the id of the member with that name; 0: none. *ret_heard_ns: when it was
	 * last heard, in leader time. For this member that is now; 0: never. */
	uint64_t (*member)(const char *name, uint64_t *ret_heard_ns, void *data);
	/* Returns when this leader last renewed the host's lease, in leader time. 0: not yet. */
	uint64_t (*kept_ns)(const char *name, void *data);
	/* Returns when this leader last learned of a lapse of that lease which had ended, likewise.
	 * The function may be NULL. */
	uint64_t (*lapsed_ns)(const char *name, void *data);
	/* Returns why the host says that it cannot use a lease; NULL: it does not say so. The
	 * function may be NULL. */
	const char *(*lease_fault)(const char *name, void *data);
	/* Returns whether the disk of the member with that id is slow or hangs. May be NULL. */
	bool (*has_slow_disk)(uint64_t member, void *data);
	/* Fills in what the host has attested (decide/attested.h). The function may be NULL. */
	void (*attester)(const char *name, struct blx__attester *ret_attester, void *data);
	/* Returns the boot that asks for the host's lease, which another boot has. 0: none. The
	 * function may be NULL. */
	int64_t (*waiting_boot)(const char *name, void *data);
	/* These three may be NULL. The second is called before each pass, and the third after each
	 * pass of the leader of the system group. */
	struct blx__recorded_silence (*recorded)(const char *name, void *data);
	void (*resume_waits)(void *data);
	void (*record_waits)(void *data);
	/* Submits a transaction; returns false if that fails. The transaction is encoded
	 * before this returns. When it ends, blx__reconcile_ended() must be called. from is
	 * the host that something is taken from, whose lease is not renewed until then;
	 * empty: none. */
	bool (*submit)(const struct blx__txn *txn, const char *from, void *data);
	/* Returns what this member decides, for the last pinned image. NULL: services are never
	 * sharded. */
	struct blx__scene_share (*share)(void *data);
	/* Like submit, for a move of a sharded service. */
	bool (*route)(const struct blx__txn *txn, void *data);
	/* Returns whether this leader has applied all that earlier ones have committed. NULL: no
	 * fence agent is used, and no boot is replaced. */
	bool (*is_current)(void *data);
	/* Returns the members for decide/power.h, in a list that the caller frees with blx__free().
	 * The list is NULL if out of memory. */
	struct blx__power_view (*members)(void *data);
};

/* Maximum number of transactions under way for nodes. The next run continues. */
#define BLX__RECONCILE_MAX 64

struct blx__reconcile {
	const struct blx__reconcile_ops *ops;
	void *data;
	uint64_t term; /* the term in which this member leads; 0: it does not lead */
	/* The latest term in which it has led the system group. In leader time: when that began,
	 * and when it last began to lead only other groups. */
	uint64_t elected_term;
	uint64_t elected_ns;
	uint64_t remote_ns;
	/* The last tick by both clocks, and the leader time until which no lapse of a lease counts.
	 */
	uint64_t ticked_ns;
	uint64_t ticked_leader_ns;
	uint64_t grace_ns;
	int64_t outage_ns;   /* the recent gaps in leader time, less the time since and between them
			      */
	uint64_t started_ns; /* the leader time of the first tick */
	uint64_t looked_ns;
	uint64_t pause_ns;  /* from then to the next run, without a change; 0: the default */
	bool is_prepared;   /* the scene has read most records, in this term */
	bool is_current;    /* as the function of that name has said in this term */
	uint64_t power_ns;  /* when a host may have to be powered off; 0: none */
	bool stirred;       /* a relevant change was applied since the last run */
	unsigned under_way; /* number of transactions */
	size_t next_node;   /* index of the node whose health is checked next */
	struct blx__scene scene;
	struct blx__waits waits;
	uint64_t changed; /* counter: transactions applied */
};

void blx__reconcile_init(
	struct blx__reconcile *reconcile, const struct blx__reconcile_ops *ops, void *data);

/* Stands for the term while this member leads only other groups than the system group. */
#define BLX__RECONCILE_REMOTE UINT64_MAX

/* Call on each tick. term is that in which this member leads with contact to a majority; 0:
 * it does not. */
void blx__reconcile_tick(struct blx__reconcile *reconcile, uint64_t term);

void blx__reconcile_finish(struct blx__reconcile *reconcile);

/* Notes a change of services, nodes or migrations. The loop then runs sooner. */
void blx__reconcile_stir(struct blx__reconcile *reconcile);

/* Returns after how long blx__reconcile_tick() should be called again, because it has put off the
 * run for a change. 0: the next tick is soon enough. */
uint64_t blx__reconcile_delay_ns(const struct blx__reconcile *reconcile);

/* Returns the leader time after which no renewal of the host has arrived that any leader has
 * granted, or that this one may still grant. */
uint64_t blx__reconcile_unrenewed_since(struct blx__reconcile *reconcile, const char *name);

/* Returns the leader time after which no leader has heard the member. */
uint64_t blx__reconcile_unheard_since(struct blx__reconcile *reconcile, const char *name);

/* Returns for how long the leaders have expected a renewal of the host, as of the last pass. */
int64_t blx__reconcile_awaited_ns(
	struct blx__reconcile *reconcile, const struct blx__scene_node *node);

void blx__reconcile_ended(struct blx__reconcile *reconcile, int code);

#endif
