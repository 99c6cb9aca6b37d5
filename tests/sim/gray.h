/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gray faults: those that last or repeat for a whole liveness phase (liveness.h).
 *
 * Most faults hit victims. The other members are the core: they keep sound disks and links among
 * themselves, and are a majority of the voters of each group. A victim has at most one fault of its
 * disk, one of its links and one of its process.
 */
#ifndef SIM_GRAY_H
#define SIM_GRAY_H

#include "admin.h"
#include "cluster.h"
#include "store/record/cluster/failover_times.h"

enum sim_gray_kind {
	/* Of a victim. */
	SIM_GRAY_HUNG_DISK = 1 << 0,
	SIM_GRAY_SLOW_DISK = 1 << 1,
	SIM_GRAY_FLAPPING_DISK = 1 << 2, /* it hangs again and again */
	SIM_GRAY_CUT_LINKS = 1 << 3,
	SIM_GRAY_LOSSY_LINKS = 1 << 4,
	SIM_GRAY_FLAPPING_LINKS = 1 << 5,
	SIM_GRAY_DEAD_HOST = 1 << 6,
	SIM_GRAY_FLAPPING_HOST = 1 << 7,   /* it loses power again and again */
	SIM_GRAY_FLAPPING_MEMBER = 1 << 8, /* its process is killed, or paused */
	/* These repeat in the core. */
	SIM_GRAY_PAUSES = 1 << 9, /* of about an election timeout */
	SIM_GRAY_TRANSFERS = 1 << 10,
	/* These hit all members alike, and go with no other fault but SIM_GRAY_SLOW_ELECTION. */
	SIM_GRAY_ALL_DISKS_SLOW = 1 << 11,
	SIM_GRAY_ALL_DISKS_HUNG = 1 << 12
};

#define SIM_GRAY_KINDS      13
#define SIM_GRAY_OF_VICTIMS (SIM_GRAY_PAUSES - 1U)
#define SIM_GRAY_OF_LINKS   (SIM_GRAY_CUT_LINKS | SIM_GRAY_LOSSY_LINKS | SIM_GRAY_FLAPPING_LINKS)
#define SIM_GRAY_OF_CORE    (SIM_GRAY_PAUSES | SIM_GRAY_TRANSFERS)
#define SIM_GRAY_OF_ALL     (SIM_GRAY_ALL_DISKS_SLOW | SIM_GRAY_ALL_DISKS_HUNG)

/* Slow disks everywhere have to elect a leader. */
#define SIM_GRAY_SLOW_ELECTION (SIM_GRAY_ALL_DISKS_SLOW | SIM_GRAY_DEAD_HOST)

/* The name of kind number i. */
const char *sim_gray_name(unsigned i);

/* Names with commas. Returns false for an unknown name, or if the kinds do not go together. */
bool sim_gray_parse(const char *text, unsigned *ret_kinds);
void sim_gray_format(unsigned kinds, char *ret_text, size_t size);

/* Returns one of the kinds, of which there must be any. */
enum sim_gray_kind sim_gray_pick(struct blx__rng *rng, unsigned kinds);

struct sim_gray_fault {
	struct sim_gray *gray; /* borrowed */
	enum sim_gray_kind kind;
	struct sim_member *victim; /* borrowed; NULL: the kind has none */
	unsigned from;             /* a bit for each host whose link to the victim is hit */
	unsigned to;               /* the same for the links from the victim */
	bool pauses;               /* a member that flaps is paused, and not killed */
	uint64_t on_ns;            /* of each period; 0: the fault is steady */
	uint64_t off_ns;
	bool is_on;
	struct sim_event next;
};

struct sim_gray {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_admin *admin;     /* borrowed */
	struct blx__failover_times times;
	struct blx__rng rng;
	uint64_t until_ns;
	unsigned kinds;                   /* of all faults */
	unsigned kinds_of[SIM_HOSTS_MAX]; /* by victim; 0: the host is in the core */
	uint64_t core_sync_ns;            /* the longest sync of a disk of the core */
	unsigned periods;                 /* that have begun, of all faults that repeat */
	unsigned count;
	struct sim_gray_fault list[SIM_GRAY_KINDS];
};

/* Chooses the faults that the plan asks for, and their victims. owners has a bit for each host with
 * a service that may move. A fault is left out if no host can take it. */
void sim_gray_choose(struct sim_gray *gray, struct sim_admin *admin,
	const struct blx__failover_times *times, unsigned owners);

void sim_gray_begin(struct sim_gray *gray, uint64_t for_ns);

/* Call when that time is over, or the run has failed. */
void sim_gray_end(struct sim_gray *gray);

static inline bool sim_gray_is_core(const struct sim_gray *gray, unsigned host)
{
	return host < gray->cluster->count && gray->kinds_of[host] == 0;
}

/* Returns a member of the core that is up; NULL: none. */
struct sim_member *sim_gray_any_of_core(const struct sim_gray *gray, struct blx__rng *rng);

/* Returns the member that leads the group in the greatest term; NULL: none. */
struct sim_member *sim_gray_leader(struct sim_cluster *cluster, unsigned group);

#endif
