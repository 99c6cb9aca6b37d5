/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The books of a bank whose accounts are in many groups, and their judge.
 *
 * A deal is one operation of a teller. Each value names the deal that wrote it, and the groups show
 * in which order the values of an account follow each other. That gives the graph of dependencies
 * (Adya 1999): a deal comes after those whose values it has read or replaced, before those that
 * replace what it has read, and after all that had ended when it began. The deals are strictly
 * serializable if and only if that graph has no cycle.
 */
#ifndef BLX_SIM_BOOKS_H
#define BLX_SIM_BOOKS_H

#include "plan.h"
#include "sim/world/world.h"

/* What each account has at first, while it has no value. */
#define SIM_BALANCE 100

struct sim_deal {
	unsigned writes;  /* bits of accounts, like the next two */
	unsigned applied; /* so far */
	unsigned reads;   /* they count if it is applied, or has ended */
	/* For each account. A deal is known by its index, and 0 is the beginning. */
	uint32_t read[SIM_ACCOUNTS_MAX];     /* the deal whose value it has read */
	uint32_t next[SIM_ACCOUNTS_MAX];     /* the deal that has replaced its value; 0: none */
	int32_t balance[SIM_ACCOUNTS_MAX];   /* that it writes */
	uint64_t revision[SIM_ACCOUNTS_MAX]; /* at which it was applied */
	uint32_t began;                      /* the number of deals that had ended by then */
	uint32_t ended;                      /* the same with itself; 0: its outcome is not known */
	bool is_audit;
	bool is_denied; /* the teller has learned that it will never be applied */
};

struct sim_books {
	struct sim_world *world; /* borrowed */
	unsigned accounts;
	struct sim_deal *deals; /* owned */
	uint32_t count;
	uint32_t cap;
	uint32_t ended;
	uint32_t latest[SIM_ACCOUNTS_MAX]; /* the deal whose value each account has */
};

void sim_books_init(struct sim_books *books, struct sim_world *world, unsigned accounts);
void sim_books_finish(struct sim_books *books);

/* Returns the index of a new deal. Pointers to others are invalid after that. */
uint32_t sim_books_begin(struct sim_books *books);

/* The deal has taken effect by now. */
void sim_books_end(struct sim_books *books, uint32_t id);

/* A group has applied the deal to an account. */
void sim_books_apply(struct sim_books *books, uint32_t id, unsigned account, uint64_t revision);

/* At some moment since it began, the deal has read this value. That becomes a deal of its own. */
void sim_books_glance(struct sim_books *books, uint32_t id, unsigned account, uint32_t value);

/* The deal has read every account, and must have all or nothing of each other deal. */
void sim_books_audit(struct sim_books *books, uint32_t id);

/* Judges all deals. No part may be prepared any more. */
void sim_books_check(struct sim_books *books);

#endif
