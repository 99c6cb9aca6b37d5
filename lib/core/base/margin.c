/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/margin.h"

#include "core/base/assert.h"

#include <stdint.h>

/* A set of voters is a word. Further voters count as down. */
#define UP_MAX 64

/* Enough for all sets of failures that leave a majority of BLX__MARGIN_EXACT_MAX voters. */
#define STEPS_MAX (1U << BLX__MARGIN_EXACT_MAX)

struct graph {
	uint64_t up;
	uint64_t links[UP_MAX]; /* symmetric, and each voter has a link to itself */
	int majority;
	unsigned steps; /* of the search so far */
};

static uint64_t bit_of(unsigned voter)
{
	return UINT64_C(1) << voter;
}

static int links_in(const struct graph *graph, unsigned voter, uint64_t set)
{
	return __builtin_popcountll(graph->links[voter] & set);
}

/* Returns the largest subset in which each voter has that many links. */
static uint64_t core_of(const struct graph *graph, uint64_t set, int links)
{
	uint64_t before;

	do {
		before = set;
		for (uint64_t rest = set; rest != 0; rest &= rest - 1) {
			unsigned voter = (unsigned)__builtin_ctzll(rest);

			if (links_in(graph, voter, set) < links) {
				set &= ~bit_of(voter);
			}
		}
	} while (set != before);
	return set;
}

/* Returns whether the voters that are up are proved to survive that many failures among the
 * mortal ones. */
static bool survives(struct graph *graph, uint64_t up, uint64_t mortal, int failures)
{
	if (++graph->steps > STEPS_MAX) {
		return false;
	}
	/* A failure takes at most one link from each voter. */
	if (core_of(graph, up, graph->majority + failures) != 0) {
		return true;
	}
	up = core_of(graph, up, graph->majority);
	if (up == 0) {
		return false;
	}
	INVARIANT(failures > 0);
	for (mortal &= up; mortal != 0;) {
		uint64_t victim = bit_of((unsigned)__builtin_ctzll(mortal));

		mortal &= ~victim;
		if (!survives(graph, up & ~victim, mortal, failures - 1)) {
			return false;
		}
	}
	return true;
}

static void graph_fill(
	struct graph *graph, unsigned voters, blx__margin_link has_link, const void *data)
{
	unsigned numbers[UP_MAX];
	unsigned count = 0;

	for (unsigned number = 0; number < voters && count < UP_MAX; number++) {
		if (!has_link(number, number, data)) {
			continue;
		}
		graph->up |= bit_of(count);
		graph->links[count] = bit_of(count);
		for (unsigned other = 0; other < count; other++) {
			if (has_link(numbers[other], number, data)) {
				graph->links[count] |= bit_of(other);
				graph->links[other] |= bit_of(count);
			}
		}
		numbers[count++] = number;
	}
}

int blx__margin(unsigned voters, blx__margin_link has_link, const void *data)
{
	struct graph graph = {.majority = (int)(voters / 2 + 1)};
	int most = 0;
	int margin = 0;

	graph_fill(&graph, voters, has_link, data);
	for (unsigned voter = 0; voter < UP_MAX; voter++) {
		int links = links_in(&graph, voter, graph.up);

		most = links > most ? links : most;
	}
	if (most < graph.majority) {
		return most - graph.majority;
	}
	while (margin < __builtin_popcountll(graph.up) - graph.majority &&
		survives(&graph, graph.up, graph.up, margin + 1)) {
		margin++;
	}
	return margin;
}
