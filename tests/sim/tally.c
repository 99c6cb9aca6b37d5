/* SPDX-License-Identifier: Apache-2.0 */
#include "tally.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NS_PER_MS 1000000

void sim_tally_finish(struct sim_tally *tally)
{
	free(tally->accounts);
	tally->accounts = NULL;
	tally->count = 0;
}

/* A service may be older than the first change that the judge sees. */
static struct sim_account *account_of(struct sim_tally *tally, const char *name)
{
	struct sim_account *account;

	for (size_t i = 0; i < tally->count; i++) {
		if (strcmp(tally->accounts[i].name, name) == 0) {
			return &tally->accounts[i];
		}
	}
	account = realloc(tally->accounts, (tally->count + 1) * sizeof *account);
	INVARIANT(account != NULL);
	tally->accounts = account;
	account += tally->count++;
	*account = (struct sim_account){.exists = true};
	(void)snprintf(account->name, sizeof account->name, "%s", name);
	return account;
}

void sim_tally_set_exists(struct sim_tally *tally, const char *name, bool exists)
{
	account_of(tally, name)->exists = exists;
}

static void account_book(struct sim_account *account, enum sim_rule rule, enum sim_excuse excuse)
{
	PRE((sim_excuse_row(excuse)->rules >> rule & 1) != 0);

	account->is_booked[rule] = true;
	account->excuses[rule] = sim_first_excuse(account->excuses[rule], excuse);
}

void sim_tally_book(
	struct sim_tally *tally, const char *name, enum sim_rule rule, enum sim_excuse excuse)
{
	account_book(account_of(tally, name), rule, excuse);
}

void sim_tally_book_all(struct sim_tally *tally, const char *name, enum sim_excuse excuse)
{
	for (enum sim_rule rule = 0; rule < SIM_RULES; rule++) {
		sim_tally_book(tally, name, rule, excuse);
	}
}

void sim_tally_book_rest(struct sim_tally *tally, enum sim_excuse excuse)
{
	PRE(excuse != SIM_JUDGED);

	for (size_t i = 0; i < tally->count; i++) {
		for (enum sim_rule rule = 0; rule < SIM_RULES; rule++) {
			if (!tally->accounts[i].is_booked[rule]) {
				account_book(&tally->accounts[i], rule, excuse);
			}
		}
	}
}

/* Excuses that take turns do not restart each other's bounds. */
static void account_spend(struct sim_account *account, enum sim_rule rule, struct sim_world *world,
	uint64_t interval_ns, uint64_t extra_ns)
{
	const struct sim_excuse_row *row = sim_excuse_row(account->excuses[rule]);
	uint64_t *spent_ns = &account->spent_ns[rule][account->excuses[rule]];

	*spent_ns += interval_ns;
	if (row->bound == SIM_WHILE_FAULT && *spent_ns > row->plus_s * SIM_S + extra_ns) {
		sim_fail(world,
			"excuse: %s is not judged for %s, %u s after the last fault: %s (%s)",
			sim_rule_name(rule), account->name, (unsigned)(*spent_ns / SIM_S),
			row->when, row->name);
	}
}

void sim_tally_judge_bounds(struct sim_tally *tally, struct sim_world *world, uint64_t injected_ns,
	uint64_t aftermath_ns)
{
	for (size_t i = 0; i < tally->count; i++) {
		struct sim_account *account = &tally->accounts[i];

		for (enum sim_rule rule = 0; rule < SIM_RULES; rule++) {
			if (!account->exists || account->excuses[rule] == SIM_JUDGED ||
				injected_ns > tally->closed_ns) {
				memset(account->spent_ns[rule], 0, sizeof account->spent_ns[rule]);
			} else {
				account_spend(account, rule, world,
					world->now_ns - tally->closed_ns,
					rule == SIM_RULE_HARM ? aftermath_ns : 0);
			}
		}
	}
}

static uint64_t sum_of(const uint64_t *sums, enum sim_rule rule)
{
	uint64_t ms = 0;

	for (enum sim_excuse excuse = 0; excuse < SIM_EXCUSES; excuse++) {
		ms += sums[rule * SIM_EXCUSES + excuse];
	}
	return ms;
}

void sim_tally_close(struct sim_tally *tally, uint64_t now_ns)
{
	uint64_t ms = now_ns / NS_PER_MS - tally->closed_ns / NS_PER_MS;

	for (size_t i = 0; i < tally->count; i++) {
		struct sim_account *account = &tally->accounts[i];

		tally->whole_ms += account->exists ? ms : 0;
		for (enum sim_rule rule = 0; rule < SIM_RULES; rule++) {
			if (account->exists && account->is_booked[rule]) {
				tally->sums[rule * SIM_EXCUSES + account->excuses[rule]] += ms;
			}
			account->is_booked[rule] = false;
			account->excuses[rule] = SIM_JUDGED;
		}
	}
	tally->closed_ns = now_ns;
	for (enum sim_rule rule = 0; rule < SIM_RULES; rule++) {
		POST(sum_of(tally->sums, rule) == tally->whole_ms);
	}
}

/* ---- the summary ---------------------------------------------------------------- */

static double percent(uint64_t part, uint64_t whole)
{
	return whole > 0 ? 100 * (double)part / (double)whole : 0;
}

static enum sim_excuse largest_of(const uint64_t ms[SIM_EXCUSES])
{
	enum sim_excuse largest = SIM_JUDGED + 1;

	for (enum sim_excuse excuse = largest; excuse < SIM_EXCUSES; excuse++) {
		largest = ms[excuse] > ms[largest] ? excuse : largest;
	}
	return largest;
}

static void print_rule(const uint64_t *sums, enum sim_rule rule)
{
	uint64_t whole = sum_of(sums, rule);
	const char *separator = "; excused: ";
	uint64_t ms[SIM_EXCUSES];

	memcpy(ms, &sums[(size_t)rule * SIM_EXCUSES], sizeof ms);
	printf("%s: %.1f %% of %.0f service-seconds judged", sim_rule_name(rule),
		percent(ms[SIM_JUDGED], whole), (double)whole / 1e3);
	for (enum sim_excuse excuse = largest_of(ms); ms[excuse] > 0; excuse = largest_of(ms)) {
		const struct sim_excuse_row *row = sim_excuse_row(excuse);

		printf("%s%s %.1f %%%s", separator, row->name, percent(ms[excuse], whole),
			row->product_fault != NULL ? " (product fault)" : "");
		separator = ", ";
		ms[excuse] = 0;
	}
	printf("\n");
}

void sim_tally_print(const uint64_t sums[SIM_TALLY_SUMS])
{
	for (enum sim_rule rule = 0; rule < SIM_RULES && sum_of(sums, rule) > 0; rule++) {
		print_rule(sums, rule);
	}
}
