/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/margin.h"

#include "core/base/rng.h"
#include "support/seed.h"
#include "support/test.h"

#include <stdint.h>

#define VOTERS_MAX 80

struct net {
	unsigned voters;
	bool is_cut[VOTERS_MAX][VOTERS_MAX]; /* symmetric; with itself: the voter is down */
};

static bool has_link(unsigned a, unsigned b, const void *data)
{
	const struct net *net = data;

	return !net->is_cut[a][b];
}

static void cut(struct net *net, unsigned a, unsigned b)
{
	net->is_cut[a][b] = true;
	net->is_cut[b][a] = true;
}

static int margin_of(const struct net *net)
{
	return blx__margin(net->voters, has_link, net);
}

/* Returns the votes that the candidate can get from the set, with its own. */
static int votes_of(const struct net *net, unsigned candidate, unsigned set)
{
	int votes = 0;

	for (unsigned i = 0; i < net->voters; i++) {
		votes += (set >> i & 1) != 0 && !net->is_cut[candidate][i];
	}
	return votes;
}

/* Tries all sets of survivors. A set is stuck if its logs can have an order in which nobody wins:
 * the voter with the newest log lacks the links, votes for no other, and the rest is stuck too. */
static int brute_force(const struct net *net)
{
	static bool is_stuck[1U << 16];
	int majority = (int)net->voters / 2 + 1;
	unsigned up = 0;
	int most = 0;
	int fewest;

	for (unsigned i = 0; i < net->voters; i++) {
		up |= (unsigned)!net->is_cut[i][i] << i;
	}
	fewest = __builtin_popcount(up);
	for (unsigned set = 0; set <= up; set++) {
		is_stuck[set] = set == 0;
		for (unsigned i = 0; (set & ~up) == 0 && !is_stuck[set] && i < net->voters; i++) {
			is_stuck[set] = (set >> i & 1) != 0 && is_stuck[set & ~(1U << i)] &&
					votes_of(net, i, set) < majority;
		}
		if (is_stuck[set] && __builtin_popcount(up & ~set) < fewest) {
			fewest = __builtin_popcount(up & ~set);
		}
	}
	for (unsigned i = 0; i < net->voters; i++) {
		if ((up >> i & 1) != 0 && votes_of(net, i, up) > most) {
			most = votes_of(net, i, up);
		}
	}
	if (most < majority) {
		return most - majority;
	}
	return fewest > 0 ? fewest - 1 : 0;
}

Test(margin, with_all_links_it_is_the_voters_beyond_a_majority)
{
	for (unsigned voters = 1; voters <= 64; voters++) {
		struct net net = {.voters = voters};

		for (unsigned down = 0; down < voters; down++) {
			cr_assert_eq(margin_of(&net), (int)(voters - down) - (int)(voters / 2 + 1));
			cut(&net, down, down);
		}
	}
}

Test(margin, two_voters_that_reach_only_the_third_need_it)
{
	struct net net = {.voters = 3};

	cut(&net, 1, 2);
	cr_assert_eq(margin_of(&net), 0);
}

/* If 0 and 3 fail, and 1 has the newest log, then 1 lacks the vote of 2, and 4 that of 1. */
Test(margin, a_survivor_with_links_to_a_majority_may_lack_the_newest_log)
{
	struct net net = {.voters = 5};

	cut(&net, 1, 2);
	cr_assert_eq(margin_of(&net), 1);
}

Test(margin, every_net_of_up_to_five_voters_agrees_with_brute_force)
{
	static struct net net;

	for (net.voters = 1; net.voters <= 5; net.voters++) {
		for (unsigned cuts = 0; cuts < 1U << net.voters * (net.voters + 1) / 2; cuts++) {
			unsigned rest = cuts;

			for (unsigned a = 0; a < net.voters; a++) {
				for (unsigned b = a; b < net.voters; b++, rest >>= 1) {
					net.is_cut[a][b] = net.is_cut[b][a] = (rest & 1) != 0;
				}
			}
			if (margin_of(&net) != brute_force(&net)) {
				cr_assert_fail("%u voters, cuts %x", net.voters, cuts);
			}
		}
	}
}

Test(margin, random_nets_agree_with_brute_force_and_large_ones_promise_no_more)
{
	struct blx__rng rng;

	blx__rng_init(&rng, seed_any());
	for (unsigned round = 0; round < 220; round++) {
		struct net net = {.voters = 6 + round % 11};
		uint64_t cuts = blx__rng_below(&rng, 2 * (uint64_t)net.voters);

		while (cuts-- > 0) {
			unsigned a = (unsigned)blx__rng_below(&rng, net.voters);

			cut(&net, a, (unsigned)blx__rng_below(&rng, net.voters));
		}
		if (net.voters <= BLX__MARGIN_EXACT_MAX) {
			cr_assert_eq(margin_of(&net), brute_force(&net), "round %u", round);
		} else {
			cr_assert_leq(margin_of(&net), brute_force(&net), "round %u", round);
		}
	}
}

/* Without the limit of steps, this would try sets of 30 among 64. */
Test(margin, the_largest_cluster_gets_an_answer)
{
	struct net net = {.voters = 64};

	cut(&net, 62, 63);
	cr_assert_eq(margin_of(&net), 30);
	for (unsigned i = 0; i < 64; i++) {
		cut(&net, i, (i + 1) % 64);
	}
	cr_assert_eq(margin_of(&net), 29);
	cr_assert_eq(margin_of(&(struct net){.voters = VOTERS_MAX}), 64 - 41);
}
