/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Faults planted on purpose, to see that the checkers find them. None of this
 * is in the library: the simulator is linked so that calls between the
 * library's own files can be led through here (ld --wrap), and so the library
 * that others link cannot be told to do wrong.
 */
#ifndef SIM_MUTATE_H
#define SIM_MUTATE_H

#include <stdbool.h>
#include <stdint.h>

enum sim_mutation {
	SIM_MUTATE_NONE,
	SIM_MUTATE_STALE_READ,     /* consistent reads ask nobody */
	SIM_MUTATE_EARLY_ACK,      /* the log says that entries are durable before they are */
	SIM_MUTATE_LYING_DISK,     /* the disk says so */
	SIM_MUTATE_TWICE,          /* commands that are sent again are applied again */
	SIM_MUTATE_FORGET_VOTE,    /* a vote is not written down */
	SIM_MUTATE_SKIP_ENTRY,     /* a follower leaves one out */
	SIM_MUTATE_LONG_LEASE,     /* leases outlast what they rest on */
	SIM_MUTATE_OLD_AGE,        /* replicas pass for newer than they are */
	SIM_MUTATE_SKIP_EVENT,     /* a watch leaves out a transaction */
	SIM_MUTATE_FAST_LEASE,     /* the time of leases passes twice as fast */
	SIM_MUTATE_STALE_VIEW,     /* a view misses that a value was removed */
	SIM_MUTATE_NO_GUARD,       /* nobody but the member stops what its lease is over for */
	SIM_MUTATE_SHORT_FENCE,    /* what a host ran is given away when its lease is over, without
				    * the time to stop it */
	SIM_MUTATE_STALE_REPORT,   /* what was seen before a service was taken counts */
	SIM_MUTATE_KEEP_ALWAYS,    /* hosts are kept while something is taken from them */
	SIM_MUTATE_NO_RULES,       /* clients may do anything to records that members act by */
	SIM_MUTATE_KEEP_STRAYS,    /* what is of no record runs on */
	SIM_MUTATE_KEEP_DEPARTED,  /* who is no member any more keeps what it has */
	SIM_MUTATE_TAKE_NODE,      /* who joins takes the node of the member that had its name */
	SIM_MUTATE_FORGET_LEASE,   /* the lease of a node may go while something runs there */
	SIM_MUTATE_FORGET_LEFT,    /* nobody knows where a shared service was before */
	SIM_MUTATE_EARLY_FORMAT,   /* members do not wait until all understand a format */
	SIM_MUTATE_FORGET_RIGHTS,  /* nobody checks what the access rules allow */
	SIM_MUTATE_LATE_RIGHTS,    /* only the leader does, before it logs a write */
	SIM_MUTATE_ANY_KEY,        /* whoever has a key is the member that it says */
	SIM_MUTATE_DEAF,           /* members do not hear that another one still runs */
	SIM_MUTATE_EARLY_START,    /* a node gets a VM before the last one has confirmed its stop */
	SIM_MUTATE_EARLY_FREE,     /* a VM loses an address while it stops */
	SIM_MUTATE_ANY_HASH,       /* hosts ignore the hash of a definition */
	SIM_MUTATE_OPEN_GATE,      /* the gate of the source stays open during the copy */
	SIM_MUTATE_STALE_COPY,     /* the source wakes its guest to shut it down, which outdates the
				      copy */
	SIM_MUTATE_UNSENT,         /* the leader hands a VM over on the word of the target alone */
	SIM_MUTATE_HIDE_REBOOT,    /* a live migration succeeds although its guest has booted */
	SIM_MUTATE_FORGET_TARGET,  /* the leader forgets that a target has failed to start a VM */
	SIM_MUTATE_LOSE_KVM,       /* a drain takes a guest with KVM to a node without */
	SIM_MUTATE_LOST_DECISION,  /* a home commits, and does not store its decision */
	SIM_MUTATE_EARLY_UNLOCK,   /* writers pass the locks of a part that is not finished */
	SIM_MUTATE_BLIND_READ,     /* linearizable reads do */
	SIM_MUTATE_LATE_ABORT,     /* a part is aborted although its home has committed */
	SIM_MUTATE_STALE_MAP,      /* a group answers reads of slots that have left */
	SIM_MUTATE_NO_FREEZE,      /* the source of a move takes writes until the release */
	SIM_MUTATE_LOST_SESSIONS,  /* slots move without the sessions */
	SIM_MUTATE_NO_RESOLVER,    /* leaders do not ask about old parts */
	SIM_MUTATE_ONE_PHASE,      /* a member is removed as soon as the map does not want it */
	SIM_MUTATE_ANY_LEADER,     /* members believe the messages of raft of a learner */
	SIM_MUTATE_STREAM_GAP,     /* a source leaves a transaction out of its feed */
	SIM_MUTATE_OLD_EPOCH,      /* a cluster takes writes although it knows a higher epoch */
	SIM_MUTATE_HALF_DEAL,      /* a follower misses a part of a transaction over groups */
	SIM_MUTATE_BLIND_DIFF,     /* the diff leaves out removals */
	SIM_MUTATE_EARLY_FENCE,    /* a cluster reports its fence before its shards are back */
	SIM_MUTATE_SHORT_LEASE,    /* the time of leases passes twice as fast after a promotion */
	SIM_MUTATE_HASTY_PILOT,    /* autopilot demotes one dead voter of five */
	SIM_MUTATE_ANY_EPOCH,      /* a host runs sharded services from before its fence */
	SIM_MUTATE_NO_LAPSE,       /* groups take services from a failed node without a fence */
	SIM_MUTATE_NO_DOUBT,       /* a member acts on records from before its restart */
	SIM_MUTATE_NO_USES,        /* deciders know what is on a node only from the other groups */
	SIM_MUTATE_NO_KERNEL_KILL, /* the guard relies on systemd to stop and to kill */
	SIM_MUTATE_LATE_START,     /* the guard kills, but does not freeze: a late start runs for a
				      moment */
	SIM_MUTATE_CLOCK_HANDOVER, /* a leader hands over the value of its clock as a silence */
	SIM_MUTATE_OLD_SILENCE,    /* a host's renewal leaves the checkpoint of its silence */
	SIM_MUTATE_NO_BOOTTIME,    /* the guard does not count a suspension */
	SIM_MUTATE_NO_WAIT,        /* the first start does not wait for the gates */
	SIM_MUTATE_DEAD_HOME,      /* only the home aborts, even if it has got no command */
	SIM_MUTATE_HOME_LAST,      /* a transaction waits for its home last, as in version 4 */
	SIM_MUTATE_SILENT_FORK,    /* a member serves on although the leader contradicts its log */
	SIM_MUTATE_NO_RECEIPTS,    /* members do not tell each other what they had stored */
	SIM_MUTATE_TORN_START,     /* a new watch learns only the last arrival of each group */
	SIM_MUTATE_ANY_CLOCK,      /* a member believes its wall clock */
	SIM_MUTATE_NO_CHECKPOINT,  /* no wait gets one */
	SIM_MUTATE_OLD_CHECKPOINT, /* a lease's renewal leaves the checkpoint */
	SIM_MUTATE_LOUD_STOP,      /* a member passes on that its leader is stopping */
	SIM_MUTATE_STALE_BACKUP,   /* no majority confirms a backup */
	SIM_MUTATE_SHORT_FOLD,     /* a recovery leaves out a group, and reports no loss */
	SIM_MUTATE_EARLY_HALT,     /* an old primary reports at once that its units are down */
	SIM_MUTATE_HASTY_PRIMARY,  /* a new primary does not wait for the old one's host leases */
	SIM_MUTATE_ANY_CLAIM,      /* a member starts a run that another process has claimed */
	SIM_MUTATE_NO_MINIMUM,     /* a copy is withdrawn whatever the others do */
	SIM_MUTATE_NO_REVERT,      /* no version follows one that has failed */
	SIM_MUTATE_ALONE,          /* a service of a colocation moves without the others */
	SIM_MUTATE_NO_WAIVER,      /* the fence counts despite a waiver */
	SIM_MUTATE_DROP_WAIVER,    /* the leader ends a waiver without the host */
	SIM_MUTATE_SELF_WAIVER,    /* a host unbinds a unit without a waiver */
	SIM_MUTATE_EARLY_RETURN,   /* a host returns a waiver before it has bound the unit */
	SIM_MUTATE_STALE_NOTE,     /* the note that a unit stays outlasts its token */
	SIM_MUTATE_NO_CONDITION,   /* an unbound unit starts without that note */
	SIM_MUTATE_NO_RESTART,     /* a service that hangs counts as alive */
	SIM_MUTATE_NO_MOVE,        /* a service that fails too often finds no other node */
	SIM_MUTATE_HASTY_ARRIVAL,  /* a migration does not wait for the check */
	SIM_MUTATE_NO_ORDER,       /* a start does not wait for its "after" */
	SIM_MUTATE_LASTING_ADDRESS, /* the kernel keeps an address until it is removed */
	SIM_MUTATE_NO_LIMIT,      /* the guard ignores a time to fence that its host has promised */
	SIM_MUTATE_NO_SWEEP,      /* the guard leaves every address to the kernel */
	SIM_MUTATE_NO_RENEWAL,    /* a keeper renews no address */
	SIM_MUTATE_NO_ORIGIN,     /* a service forgets the node that it had to leave */
	SIM_MUTATE_NO_SHARE,      /* a fill plans no move */
	SIM_MUTATE_PLAIN_SECRET,  /* a member takes any value as a secret */
	SIM_MUTATE_HASTY_VERSION, /* a copy that runs counts as ready */
	SIM_MUTATE_NO_MAINTENANCE, /* the cluster manages a service during its maintenance */
	SIM_MUTATE_NO_STAY,        /* a member without a lease stops a unit that stays */
	SIM_MUTATE_FENCED_LEASE,   /* a host gets a lease while its fence agent runs */
	SIM_MUTATE_FAILED_FENCE,   /* a fence agent that has failed counts as a power-off */
	SIM_MUTATE_IDLE_LEASE,     /* a host renews a lease that it cannot use */
	SIM_MUTATE_HEARD_HOST,     /* a host that is heard keeps its services without a lease */
	SIM_MUTATE_ANY_CARRIER,    /* a host ignores that the link of an address is dead */
	SIM_MUTATE_STICKY_ADDRESS, /* the address of a deployment stays with any copy */
	SIM_MUTATE_UNTOLD_LAG,     /* a host attests a group in which it lags */
	SIM_MUTATE_NO_WAKE,        /* a rollback leaves the guest paused at the source */
	SIM_MUTATE_NO_FAILOVER,    /* the fence of a VM never ends */
	SIM_MUTATE_REBOOT_GUEST,   /* a member that starts reboots the guests that it finds */
	SIM_MUTATE_LATE_HANDOVER,  /* the target of a live migration does not get the VM */
	SIM_MUTATE_AGELESS,        /* a member counts as current without a confirmation */
	SIM_MUTATE_NO_COMMON_HOST, /* no node fits a colocation */
	SIM_MUTATE_EAGER_JOIN,     /* a start takes the rest of a colocation from its node */
	SIM_MUTATE_NO_KEPT_LIST,   /* a mistake in a host's list forbids all, also checks */
	SIM_MUTATE_EMPTY_DATA,     /* a host takes an empty directory for a new one */
	SIM_MUTATE_OLD_DATA,       /* a host ignores the serial of a stamp */
	SIM_MUTATE_NO_COMMIT,      /* a unit starts before the quorum has its stamp */
	SIM_MUTATE_NO_RESET,       /* a host that may still write is not reset */
	SIM_MUTATE_SENT_DATA,      /* a rollback returns to a sent copy after the target has run */
	SIM_MUTATE_HASTY_RESTORE,  /* a restored cluster does not wait for the old one's leases */
	SIM_MUTATE_ONE_BOOT,       /* all boots of a member's directory have the same id */
	SIM_MUTATE_BLIND_CLONE,    /* the leader gives a lease to another boot without a fence */
	SIM_MUTATE_NO_STEP_DOWN,   /* a leader with a slow or hung disk stays */
	SIM_MUTATE_SLOW_RETURN,    /* a member with a slow disk is given leadership */
	SIM_MUTATE_ABSOLUTE_SPEED, /* a disk counts as slow although all others are, too */
	SIM_MUTATE_HASTY_ELECTION, /* an election does not wait for slow disks */
	SIM_MUTATE_UNSEEN_STALL,   /* a group that cannot commit counts as current */
	SIM_MUTATE_LOYAL_HANDLE,   /* a remote handle stays with a member that fails its probes */
	SIM_MUTATE_NO_PROBATION,   /* each renewal forgives all lapses of a host's lease */
	SIM_MUTATE_STORY,          /* the rule of one story is left out: mutate_stories.c */
	SIM_MUTATE_CURE            /* of the guard's cures some are left out */
};

struct sim_mutations {
	enum sim_mutation which;
	uint64_t cures;   /* that are left out */
	const char *text; /* as given; NULL: none */
};

extern struct sim_mutations sim_mutations;

/* A run ends at its first failure, so another planted fault must not meet the judge of data. */
static inline bool sim_mutations_allow_data(void)
{
	return sim_mutations.which == SIM_MUTATE_NONE ||
	       (sim_mutations.which >= SIM_MUTATE_EMPTY_DATA &&
		       sim_mutations.which <= SIM_MUTATE_BLIND_CLONE);
}

/* "stale-read" and so on, "cure:NUMBER" or "story:NAME". */
bool sim_mutations_parse(const char *text);

/* Returns whether mutate_stories.c has the fault "story:NAME" for this name. */
bool sim_mutations_have_story(const char *story);

struct sim_cluster;

/* Whom what is applied is told, and with how many entries kept behind a snapshot. */
void sim_taps_set(struct sim_cluster *cluster, unsigned trailing);
struct sim_cluster *sim_taps_cluster(void);

/* Returns whether an entry is being applied. */
bool sim_taps_applying(void);
/* The same, and no replica has applied the entry before. */
bool sim_taps_applying_first(void);

#endif
