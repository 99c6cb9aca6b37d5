/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a decider may write, besides its moves and the waits (waits.h). It gets the scene and each
 * entry as const, and reaches these structs by their field "notes". No record and no time is in
 * them, and a new leader begins with zeroed ones. Pure.
 */
#ifndef BLX_PLAN_NOTES_H
#define BLX_PLAN_NOTES_H

#include <blixard/placement.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* ---- of one pass: what its earlier moves have done ---------------------------------------- */

struct blx__service_notes {
	bool moved;      /* a move changes the service, or it is foreign */
	bool is_planned; /* a move requests a migration of its colocation */
	/* The list of blx__scene_note_service(). */
	bool is_listed;
	struct blx__service_notes *next;
};

/* The claims of a node's capacity (place/chain.h). */
struct blx__scene_chain {
	uint32_t length;
	uint32_t sum;  /* of their guards */
	uint32_t move; /* the index of their joint move, while services are sharded */
};

struct blx__node_notes {
	bool taken; /* no further move can place something there */
	struct blx__scene_chain chain;
};

/* ---- kept until the entry's record changes ------------------------------------------------ */

/* Of a VM or a claim. */
struct blx__agreement_notes {
	/* A revision at which nothing was to do: of the VM's service, or of the claim's VM. 0:
	 * none.
	 */
	uint64_t agrees_with;
};

struct blx__deployment_notes {
	uint64_t digest;        /* of its copies and of the nodes, at the last decision */
	uint64_t copies_digest; /* of its copies now; 0: unknown */
	int64_t rest_ns;        /* for this long, only another digest needs a decision */
	/* For copies/inputs.c. */
	bool has_sources;     /* its target names secrets or files */
	unsigned held_passes; /* in which its copies have waited for their inputs */
	unsigned keep_tries;  /* passes in a row that have tried to keep contents */
	/* As of the last decision, for drains and the metrics. */
	size_t wanted;   /* copies that are to run */
	bool has_failed; /* the last version of an operator */
	bool is_waiting; /* for capacity, its minimum or a promotion */
};

/* ---- of the whole scene ------------------------------------------------------------------- */

/* What decide/gates.c finds out about the nodes, when a pass first needs it. */
struct blx__scene_gates {
	bool is_known;
	bool has_causes; /* false: no wait has a known cause */
	size_t first;    /* index of the model's first node that must confirm gates */
};

/* Likewise, what the hosts of a recovered cluster have reported of their data
 * (place/newer_data.c). */
struct blx__scene_reports {
	bool is_known;
	const struct blx__scene_node *unheard; /* answers, and has not reported; NULL: none */
	struct blx__scene_stamps *stamps;      /* owned; of each node that has reported any */
};

struct blx__scene_notes {
	/* Of one pass. */
	blx_place_model *model; /* owned; with the uses that its moves add; NULL: not needed yet */
	bool has_model;         /* the model is that of this pass */
	bool has_taken;         /* some node is taken, or has a chain */
	size_t migrated_gone;   /* how many of the ended migrations its moves delete */
	size_t migrated_new;    /* how many they add */
	/* The services behind the last one that it has placed. 0 if one before that has found no
	 * node, because such attempts make each pass slow. */
	size_t backlog;
	struct blx__service_notes *services; /* those that it has written; borrowed */
	struct blx__scene_gates gates;
	struct blx__scene_reports reports;

	/* Where the deciders that work in turn go on in the next pass. */
	size_t next_job;        /* counts the jobs that were visited */
	size_t next_explained;  /* index of a service, for decide/gates.c */
	size_t next_checked;    /* index of the next service whose constraints are checked */
	size_t next_deployment; /* index of the next one to decide for */
};

#endif
