/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table of run/program_store.h, by "blixard-helper programs" (docs/design/programs.md). The
 * member only passes bytes on, one piece at a time. Loop thread only.
 */
#ifndef BLX_PROGRAMS_STORE_H
#define BLX_PROGRAMS_STORE_H

#include "store/request/request.h"
#include "workload/host/run/helper_socket.h"
#include "workload/host/run/program_store.h"

/* Programs that a host fetches at a time. With two, a large one does not hold up all others. A slow
 * download hardly loads the host, so it counts only towards the second number. */
#define BLX__PROGRAM_FAST_FETCHES 2
#define BLX__PROGRAM_FETCHES      16

/* A program is removed when it has not been wanted for this time. */
#define BLX__PROGRAM_GRACE_MS 60000

/* Time between two scans of the disk, and between two attempts to remove a program. */
#define BLX__PROGRAM_SCAN_MS 600000

struct blx__program_fetch;
struct blx__program_item;

/* What the store needs of its member. */
struct blx__program_member {
	/* Submits a BLX__OP_CHANNEL request. False: the member stops, and done() is not called. */
	bool (*submit)(void *data, struct blx__request *request);
	/* The done() of such a request was called. */
	void (*ended)(void *data);
	/* Returns the name of the member with this index. Empty: it is this member, or not
	 * connected. NULL: the index is past the last member. */
	const char *(*peer)(void *data, size_t index);
};

struct blx__host_programs {
	struct blx__program_store store; /* first */
	struct blx__helper_socket socket;
	const struct blx__program_member *member;
	void *data;
	const char *node;       /* borrowed; for the log */
	struct blx__list items; /* owned; the wanted ones first, in their order */
	struct blx__program_fetch *fetches[BLX__PROGRAM_FETCHES]; /* owned; NULL: free */
	struct blx__timer timer;                                  /* for the next step */
	bool has_wants;                                           /* want() was called */
	bool is_whole;
	bool has_changed; /* changed() is due */
	bool is_stopped;

	/* One scan or removal at a time: scan.c. */
	struct blx__helper_talk *talk;      /* NULL: neither is in flight */
	struct blx__program_item *removing; /* borrowed; NULL: none */
	uint64_t scans;                     /* that were begun */
	uint64_t scan_due_ms;
	uint32_t scan_pause_ms; /* after the next failure */
	bool has_tried_scan;
	bool has_scanned;
	uint64_t uploads; /* as at the last tick */
};

/* Borrows all arguments. */
void blx__host_programs_init(struct blx__host_programs *programs, struct blx__env *env,
	const char *node, const struct blx__program_member *member, void *data);

/* uploads: a number that grows when an upload to this host has ended. */
void blx__host_programs_tick(struct blx__host_programs *programs, uint64_t uploads);

/* Ends all work. The helper keeps the bytes that have arrived. */
void blx__host_programs_stop(struct blx__host_programs *programs);

static inline bool blx__host_programs_idle(const struct blx__host_programs *programs)
{
	return programs->socket.streams == 0;
}

/* Call when nothing was wanted, or after the stop. */
void blx__host_programs_finish(struct blx__host_programs *programs);

#endif
