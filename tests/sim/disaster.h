/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who saves one backup among the faults. When these end, the cluster is lost, and the
 * operator restores it as docs/operate/recovery.md says: one host recovers, and the others join,
 * some only after the old leases have ended. The hosts keep their units and their data. The
 * operator confirms that the other hosts of the backup are off, and sometimes that all former hosts
 * are.
 *
 * The judges stay on. They see each record of the old cluster go, and each restored one come.
 * The rest of the run happens in the new cluster.
 */
#ifndef SIM_DISASTER_H
#define SIM_DISASTER_H

#include "admin.h"
#include "backup_file.h"
#include "guest.h"
#include "store/watch/history.h"

struct sim_disaster {
	struct sim_guest guest;    /* first; without a cluster in runs of another scenario */
	struct sim_guests *guests; /* borrowed, like the next two */
	struct sim_admin *admin;
	struct sim_member *source; /* of the backup */
	unsigned incarnation;      /* of that member */
	uint64_t due_ns;           /* the backup begins no earlier */
	struct sim_backup_file file;
	bool is_busy_backup;       /* a service wrote its data when the backup began */
	struct blx__tree *records; /* owned; the system's, as the judges have seen them */

	unsigned hosts;                     /* a bit for each host of the new cluster */
	uint64_t joined_ns[SIM_HOSTS_MAX];  /* 0: not yet */
	uint64_t claimed_ns[SIM_HOSTS_MAX]; /* of its node; likewise */
	bool is_closed;   /* a service has gone ahead, so the cluster awaits no further host */
	unsigned awaited; /* a bit for each host that the backup knows, or that came before that */
	/* By host, a bit for each unit that the old cluster has left running in another way than
	 * the backup says: it stays, it is shared, or it is exclusive. */
	unsigned unknown[SIM_HOSTS_MAX];
};

void sim_disaster_init(
	struct sim_disaster *disaster, struct sim_guests *guests, struct sim_admin *admin);
void sim_disaster_finish(struct sim_disaster *disaster);

/* Some member was the first to apply this. */
void sim_disaster_see(struct sim_disaster *disaster, const struct blx__change *change);

/* Call when the faults have ended. Lets time pass until all hosts are in the new cluster. */
void sim_disaster_run(struct sim_disaster *disaster);

#endif
