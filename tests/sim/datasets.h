/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With --site, two services have data or parts (docs/operate/data.md). The simulator knows what no
 * host can see: each acknowledged write gets a new number, and a directory has that of its last
 * one. So a directory is complete if it has the number of the service's last write.
 *
 *	datasets.c        the directories, the writes, and what the records say
 *	dataset_judge.c   the rules
 *	dataset_faults.c  wrong directories, and storage that fails
 *	dataset_scenarios.c  restores, images of hosts, and hosts under old names
 *	data_helper.c     the helper of a host; data_transfer.c has its copies
 *	data_operator.c   the operator, and the end of a run
 *	replication.c     keeps other copies current, as DRBD and its handlers do
 *	parts.c           the parts, and the host that must let go of its storage
 */
#ifndef SIM_DATASETS_H
#define SIM_DATASETS_H

#include "nemesis.h"
#include "store/watch/history.h"

#define SIM_DATASETS    (SIM_DATA_END - SIM_DATA_UNITS)

#define SIM_ACCEPTANCES 16

enum sim_data_counter {
	SIM_DATA_WRITES,
	SIM_DATA_STARTS,     /* on a complete directory; the next four are among them */
	SIM_DATA_PAST_COPY,  /* on another host than before, with local data */
	SIM_DATA_PAST_SHARE, /* likewise, for the other kinds */
	SIM_DATA_PAST_DRBD,
	SIM_DATA_PAST_REPLICA,
	SIM_DATA_ACCEPTED,
	SIM_DATA_UNTOLD, /* starts on a directory that no host can tell from the right one */
	SIM_DATA_FAULTS,
	SIM_DATA_REFUSALS,
	SIM_DATA_COPIES,
	SIM_DATA_CUT_COPIES,
	SIM_DATA_OUTDATED,
	SIM_DATA_RESETS,
	SIM_DATA_COUNTERS
};

const char *sim_data_counter_name(unsigned i);

/* A wrong directory in the place of another one, as after a wrong mount or a restore. */
struct sim_cover {
	struct fake_dir *dir; /* borrowed; NULL: there is none */
	struct fake_dir under;
};

/* A stamp that the helper has written under an acceptance. */
struct sim_acceptance {
	const struct fake_dir *dir; /* borrowed */
	int64_t id;
	uint64_t writes;
};

struct sim_dataset_host {
	bool is_unmounted;
	uint64_t refused_ns; /* when its helper last refused or failed a start; 0: not since one */
	struct blx__data_stamp checked;  /* what its gate expects; id 0: no stamp */
	struct blx__data_stamp prepared; /* what the record had at its PREPARE */
	struct blx__data_stamp used;     /* the last one that a start had, or that closed a run */
	bool is_prepared;
	bool has_declaration; /* its replica has had it, while the service ran there */
	uint64_t unaware_ns;  /* when it last ran the service before that */
	bool is_inherited;    /* it has had no stamp since it took the name of a removed host */
	/* A ring of the latest. Each attempt at a start makes another id, and the commit of an
	 * attempt that was given up may still arrive. */
	struct sim_acceptance acceptances[SIM_ACCEPTANCES];
	unsigned acceptances_count; /* ever */
};

struct sim_dataset {
	struct sim_datasets *all; /* borrowed */
	unsigned unit;
	char name[8];
	char path[16];
	enum blx__data_kind kind; /* none: it only has parts */
	bool has_parts;           /* one of them mounts the directory */
	struct sim_event write;
	struct sim_dataset_host hosts[SIM_HOSTS_MAX];

	uint64_t last;   /* the number of the last acknowledged write; 0: there is none */
	unsigned writer; /* the host of the last start; SIM_HOSTS_MAX: none */
	struct blx__data_stamp used; /* what the record had at the latest start */

	struct blx__service record; /* the newest; zeroed: there is none */
	unsigned accepted;          /* a bit for each host that an operator has ever accepted */
	bool was_declared;
	uint64_t declared_ns;

	/* The cases that docs/operate/data.md says no host can tell. */
	bool is_first;  /* it has not started since its data was declared */
	bool is_filled; /* the record has had a stamp that is not blank */
	bool is_blind;  /* before either, no node has had a complete directory for a moment */
	uint64_t untold_writes; /* of a restored snapshot from the last run; 0: none */

	bool may_need_operator; /* since its last start, data was lost or a copy was accepted */
	bool has_moved;         /* to another host, since the faults have ended */

	/* After a restore from a backup. */
	bool awaits_name;   /* the operator is to call the writer's copy current */
	bool is_undeclared; /* the backup has the service without its data */
	unsigned witnesses; /* a bit for each host that has stamped other data since the backup */
	bool is_traced;     /* an awaited host has stamped data that the backup does not know */
	/* Borrowed; the shared directory of the backup's stamp, until the next start. NULL: none,
	 * or a host can tell that it was given up. */
	const struct fake_dir *backed_up;

	/* Of dataset_faults.c. */
	struct sim_cover cover;
	unsigned covers; /* how often one has come or gone */
	struct fake_dir snapshots[2];

	/* Of replication.c: a bit for each host. */
	unsigned in_sync; /* it gets each write before that is acknowledged */
	unsigned broken;  /* but cannot now, so writes wait */
};

struct sim_datasets {
	struct sim_cluster *cluster; /* borrowed; NULL: this run has none */
	struct sim_nemesis *nemesis; /* borrowed; NULL: the faults have ended */
	struct blx__rng rng;
	struct sim_dataset list[SIM_DATASETS];
	uint64_t last_number;
	unsigned nodes;  /* a bit for each name, from "A" on, that is a node of a member */
	unsigned faults; /* a bit for each kind that this run has */
	struct sim_event fault;
	bool is_restoring; /* the records that change are those of a backup */
	uint64_t counters[SIM_DATA_COUNTERS];
};

/* Call when the cluster exists. */
void sim_datasets_begin(struct sim_datasets *all, struct sim_nemesis *nemesis);
void sim_datasets_end(struct sim_datasets *all);

/* Some member was the first to apply this. */
void sim_datasets_see(struct sim_datasets *all, const struct blx__change *change);

/* NULL: the unit has neither data nor parts. */
struct sim_dataset *sim_dataset_of(const struct sim_copies *copies, unsigned unit);

static inline bool sim_dataset_is_declared(const struct sim_dataset *set)
{
	return set->record.data.path[0] != '\0';
}

static inline bool sim_dataset_is_replicated(const struct sim_dataset *set)
{
	return set->kind == BLX__DATA_DRBD || set->kind == BLX__DATA_REPLICATED;
}

static inline bool sim_dataset_is_complete(
	const struct sim_dataset *set, const struct fake_dir *dir)
{
	return set->last == 0 || dir->writes == set->last;
}

static inline struct sim_unit *sim_dataset_unit(const struct sim_dataset *set, unsigned host)
{
	return &set->all->cluster->members[host].manager.list[set->unit];
}

/* Returns the directory that the host finds at the path now. */
struct fake_dir *sim_dataset_find(struct sim_dataset *set, unsigned host);

/* Returns the host's or the server's own directory, also if another one covers it. */
struct fake_dir *sim_dataset_own(struct sim_dataset *set, unsigned host);

/* Gives the directory files of its own, which no other one has. */
void sim_dataset_fill(struct sim_dataset *set, struct fake_dir *dir);

/* Returns the host on which the unit has a process; SIM_HOSTS_MAX: none. */
unsigned sim_dataset_runner(const struct sim_dataset *set);

/* Returns whether the host is a node, and no other one has taken its name. */
bool sim_datasets_has_node(const struct sim_datasets *all, unsigned host);

/* The process of the unit writes. */
void sim_dataset_write(struct sim_dataset *set, unsigned host);

/* ---- dataset_judge.c ---- */

/* These take any unit. */
void sim_data_see_call(const struct sim_unit *unit, const struct sim_message *message);
void sim_data_see_start(const struct sim_unit *unit);
void sim_data_see_end(const struct sim_unit *unit);

/* Returns the time that a start needs beyond the usual. It lets a rollback meet a target that has
 * written, and is not reported as running. */
uint64_t sim_data_start_ns(const struct sim_unit *unit);

/* Returns whether the host has the data, and has had no recent reason to doubt that. */
bool sim_data_suits(const struct sim_unit *unit);

/* Returns whether the documents let the service wait for an operator. */
bool sim_data_may_wait(const struct sim_copies *copies, unsigned unit);

/* A copy is about to delete the files of the directory. */
void sim_dataset_judge_overwrite(
	struct sim_dataset *set, const struct fake_dir *dir, bool is_told_to);

/* ---- dataset_faults.c ---- */

/* Also fills the directories as they are before the first start. */
void sim_data_faults_begin(struct sim_datasets *all);
/* Mends all that can be mended. */
void sim_data_faults_end(struct sim_datasets *all);

/* The helper of the host has taken a step. At times the next fault hits that host. */
void sim_data_faults_aim(struct sim_datasets *all, struct sim_member *host);

/* Removes the cover, if there is one. */
void sim_dataset_uncover(struct sim_dataset *set);

/* Somebody writes to the directory. If it is a cover, what was under it is lost. */
void sim_dataset_touch(struct sim_dataset *set, const struct fake_dir *dir);

/* ---- dataset_scenarios.c ---- */

/* The judges have seen the records of the backup. awaited: a bit for each host that it knows, and
 * that will join. */
void sim_datasets_restored(struct sim_datasets *all, unsigned awaited);
/* The restored cluster now awaits these hosts. */
void sim_datasets_trace(struct sim_datasets *all, unsigned awaited);

/* A host takes the place of another one, or its own, with this image of the local directory.
 * Returns whether its node loses writes. */
bool sim_dataset_go_back(
	struct sim_dataset *set, unsigned from, unsigned to, const struct fake_dir *image);

/* What a host has of the data of its predecessor. */
enum sim_heritage { SIM_HERITAGE_NONE, SIM_HERITAGE_SAME, SIM_HERITAGE_OLD, SIM_HERITAGES };

/* Returns a host on which a service with data has started last. NULL: it has found none. */
struct sim_member *sim_datasets_pick_writer(struct sim_cluster *cluster, struct blx__rng *rng);

/* A host is to join under the name of a removed one, which may be itself. */
void sim_datasets_inherit(
	struct sim_datasets *all, unsigned from, unsigned to, enum sim_heritage what);

/* ---- replication.c ---- */

/* Returns false if a write of the host must wait, because a copy that counts cannot get it. */
bool sim_replication_is_ready(struct sim_dataset *set, unsigned host);

/* Passes on the last write of the host. */
void sim_replication_send(struct sim_dataset *set, unsigned host);

#endif
