/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counts what the rules of availability.h judge. Between two polls, each service that exists gives
 * each rule one interval. The interval is booked as judged or to exactly one excuse, and an
 * interval that nobody has booked fails an assertion.
 */
#ifndef SIM_TALLY_H
#define SIM_TALLY_H

#include "excuses.h"
#include "sim/world/world.h"

#include <blixard/record.h>
#include <stdbool.h>
#include <stddef.h>

/* The sums are service-milliseconds, by rule and excuse. */
#define SIM_TALLY_SUMS (SIM_RULES * SIM_EXCUSES)

struct sim_account {
	char name[BLX_NAME_SIZE];
	bool exists;
	/* Of the current interval. */
	bool is_booked[SIM_RULES];
	enum sim_excuse excuses[SIM_RULES];
	/* How long each excuse has lasted since the last fault, and since the last judged interval.
	 */
	uint64_t spent_ns[SIM_RULES][SIM_EXCUSES];
};

struct sim_tally {
	struct sim_account *accounts; /* owned; also those of removed services */
	size_t count;
	uint64_t closed_ns; /* when the current interval began */
	uint64_t whole_ms;  /* the sums of each rule add up to this */
	uint64_t *sums;     /* borrowed */
};

void sim_tally_finish(struct sim_tally *tally);

/* A service was defined or removed. */
void sim_tally_set_exists(struct sim_tally *tally, const char *name, bool exists);

/* Books the current interval. Its first excuse counts, also if it was booked as judged before. */
void sim_tally_book(
	struct sim_tally *tally, const char *name, enum sim_rule rule, enum sim_excuse excuse);

/* The same for all rules. */
void sim_tally_book_all(struct sim_tally *tally, const char *name, enum sim_excuse excuse);

/* Books each interval that is not booked yet. */
void sim_tally_book_rest(struct sim_tally *tally, enum sim_excuse excuse);

/* Fails the run if an excuse of the current interval has outlasted its bound. injected_ns: when the
 * last fault or command ended. The rule of no harm adds aftermath_ns to each bound. */
void sim_tally_judge_bounds(struct sim_tally *tally, struct sim_world *world, uint64_t injected_ns,
	uint64_t aftermath_ns);

/* Adds the interval to the sums, and begins the next one. */
void sim_tally_close(struct sim_tally *tally, uint64_t now_ns);

/* Returns the excuse of a restart in the current interval or later. Otherwise the clock runs. */
static inline enum sim_excuse sim_tally_excuse_of(
	const struct sim_tally *tally, struct sim_restart restart)
{
	return restart.at_ns > tally->closed_ns ? restart.excuse : SIM_JUDGED;
}

/* Prints a line for each rule: the judged share, and the excuses by their shares. */
void sim_tally_print(const uint64_t sums[SIM_TALLY_SUMS]);

#endif
