/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One deployment on three hosts, as a value that events and steps turn into the next one. The
 * decider for deployments and the public calls are the real ones. The hosts and the other deciders
 * are a model, which writes the records of copies. Time is only the age of each record.
 */
#ifndef BLX_SEQUENCES_WORLD_H
#define BLX_SEQUENCES_WORLD_H

#include "store/kv/tree.h"

#include <stdio.h>

#define HOSTS       3
#define NUMBERS_MAX 12 /* of copies */
#define EACH_NODE   0

/* Each template has a program of its own. */
enum program { NO_PROGRAM, V1, V2, V3, CRASHES, HANGS, PROGRAMS };

enum run { NO_COPY, CREATED, STARTING, READY, HAS_FAILED, KEEPS_FAILING, STOPPED };

/* Of a record. RIPE is beyond healthy_for and shutdown_delay, and OVERDUE beyond the deadline. */
enum age { FRESH, RIPE, OVERDUE };

enum version_state { PENDING, COMPLETE, FAILED, SUPERSEDED };
enum wait { NOTHING, CAPACITY, MINIMUM, PROMOTION };

struct config {
	const char *name;
	int copies;
	int parallel;
	int min_healthy; /* -1: the default */
	int canaries;
	bool auto_promote;
	bool halts; /* no revert */
	bool has_ports;
	bool lingers;  /* it has a shutdown_delay */
	bool is_mixed; /* cluster version 4 */
};

struct copy {
	uint8_t run;
	uint8_t host;
	uint8_t program;
	uint8_t age;
	bool is_withdrawn;
	bool is_to_stop;
};

/* All that the future depends on. It has only bytes, so that memcmp() tells equal views. Sets of
 * hosts have a bit for each. */
struct view {
	uint8_t size; /* the field "copies" */
	bool is_stopped;
	bool is_paused;
	uint8_t waits_for;
	uint8_t target; /* the program of the last version, of which the next four are too */
	uint8_t target_state;
	bool is_promoted;
	bool is_revert;
	uint8_t target_notes;
	uint8_t complete; /* the program of the last complete version, and its notes */
	uint8_t complete_notes;
	uint8_t earlier; /* of the last complete version with another program */

	struct copy copies[NUMBERS_MAX];
	uint8_t lost;
	uint8_t bad; /* every program fails there */
	uint8_t drained;

	/* What the hosts have seen. */
	uint8_t target_failed_on;
	uint8_t ever_failed_on[PROGRAMS];
};

struct world {
	struct view view;
	struct blx__tree *tree; /* owned */
	int64_t version;        /* the last one */
	int64_t checked;        /* the last version that the hosts have checked */
};

enum event {
	DEFINE_GOOD,
	DEFINE_CRASHING,
	DEFINE_HANGING,
	SCALE_UP,
	SCALE_DOWN,
	PAUSE, /* or resume; each of the next four also undoes itself */
	STOP,
	LOSE_HOST,
	BREAK_HOST = LOSE_HOST + HOSTS,
	DRAIN_HOST = BREAK_HOST + HOSTS,
	PROMOTE = DRAIN_HOST + HOSTS,
	ROLL_BACK,
	NEW_LEADER, /* the old one commits only the first transaction of its last pass */
	STOP_COPY,
	EVENTS = STOP_COPY + 4
};

extern const struct config *config;

/* Defines the deployment. */
void world_begin(struct world *ret_world);
void world_end(void);

/* False: the event cannot happen, and there is no next world. */
bool world_after(const struct world *world, enum event event, struct world *ret_next);

/* Lets the leader make a pass, and the hosts follow. If that changes nothing, the deadline passes.
 */
void world_step(const struct world *world, struct world *ret_next);

void world_print_event(enum event event, FILE *out);
void world_print(const struct view *view, FILE *out);

#endif
