/* SPDX-License-Identifier: Apache-2.0 */
#include "watch_judge.h"

#include "core/base/assert.h"
#include "groups.h"
#include "store/kv/pattern.h"

#include <string.h>

typedef unsigned long long ull;

static const struct sim_deal *deals_of(const struct sim_watch_judge *judge)
{
	return judge->groups->books.deals;
}

static struct sim_world *world_of(const struct sim_watch_judge *judge)
{
	return judge->groups->cluster->world;
}

/* Returns the first deal after this one that has changed the key. 0: none. */
static uint32_t next_change(
	const struct sim_watch_judge *judge, const struct sim_watched_key *key, uint32_t deal)
{
	uint32_t next = deals_of(judge)[deal].next[key->account];

	while (key->is_mark && next != 0 && deal % 2 == 0 && next % 2 == 0) {
		next = deals_of(judge)[next].next[key->account];
	}
	return next;
}

static uint64_t revision_of(
	const struct sim_watch_judge *judge, const struct sim_watched_key *key, uint32_t deal)
{
	return deals_of(judge)[deal].revision[key->account];
}

/* ---- the start ---- */

static void add_key(struct sim_watch_judge *judge, const struct blx__pattern *pattern,
	unsigned account, bool is_mark)
{
	const struct blx__key *key =
		is_mark ? &judge->groups->marks[account] : &judge->groups->keys[account];
	struct sim_watched_key *watched = &judge->keys[judge->count];
	char path[BLX__PATH_TEXT_SIZE];
	size_t len = blx__path_format(key->bytes, key->len, path);

	INVARIANT(len < sizeof watched->path);
	if (blx__pattern_matches(pattern, key->bytes, key->len)) {
		*watched = (struct sim_watched_key){.account = account, .is_mark = is_mark};
		memcpy(watched->path, path, len);
		judge->count++;
	}
}

/* A key of an account, or all below the account. */
static void choose_narrow(struct sim_watch_judge *judge, struct blx__rng *rng)
{
	unsigned account = (unsigned)blx__rng_below(rng, judge->groups->books.accounts);
	const struct blx__key *key = sim_chance(rng, 500) ? &judge->groups->keys[account]
							  : &judge->groups->marks[account];
	char path[BLX__PATH_TEXT_SIZE];

	(void)blx__path_format(key->bytes, key->len, path);
	if (account % 2 != 0 && sim_chance(rng, 600)) {
		memcpy(strrchr(path, '/'), "/*", sizeof "/*");
	}
	(void)snprintf(judge->pattern, sizeof judge->pattern, "%.60s", path);
}

void sim_watch_judge_init(struct sim_watch_judge *judge, struct sim_groups *groups, unsigned number,
	struct blx__rng *rng, bool is_wide)
{
	static const char *const wide[] = {
		SIM_PREFIX_FLAT "/**", SIM_PREFIX_FLAT "/*", "/**/odd", "/**"};
	struct blx__pattern pattern;
	unsigned i;

	*judge = (struct sim_watch_judge){
		.groups = groups, .number = number, .is_narrow = !is_wide && sim_chance(rng, 500)};
	if (judge->is_narrow) {
		choose_narrow(judge, rng);
	} else {
		(void)snprintf(judge->pattern, sizeof judge->pattern, "%s",
			wide[blx__rng_below(rng, sizeof wide / sizeof wide[0])]);
	}
	INVARIANT(blx__pattern_parse(judge->pattern, strlen(judge->pattern), &pattern, NULL) == 0);
	for (i = 0; i < groups->books.accounts; i++) {
		add_key(judge, &pattern, i, false);
		add_key(judge, &pattern, i, true);
	}
	POST(judge->count > 0);
}

void sim_watch_judge_start_now(struct sim_watch_judge *judge)
{
	unsigned i;

	for (i = 0; i < judge->count; i++) {
		judge->keys[i].now = (struct sim_reported){
			.deal = judge->groups->books.latest[judge->keys[i].account]};
	}
}

uint64_t sim_watch_judge_start_earlier(struct sim_watch_judge *judge, struct blx__rng *rng)
{
	unsigned account = judge->keys[0].account;
	const struct sim_deal *deals = deals_of(judge);
	uint64_t back = sim_spread(rng, 1, 32) - 1;
	uint32_t start = 0;
	uint32_t deal;
	unsigned i;

	PRE(judge->is_narrow);

	for (deal = deals[0].next[account]; deal != 0; deal = deals[deal].next[account]) {
		if (back > 0) {
			back--;
		} else {
			start = deals[start].next[account];
		}
	}
	for (i = 0; i < judge->count; i++) {
		judge->keys[i].now = (struct sim_reported){.deal = start, .is_exact = true};
	}
	return deals[start].revision[account] + 1;
}

/* A position within a transaction repeats the changes of that transaction. */
void sim_watch_judge_resume(struct sim_watch_judge *judge)
{
	unsigned i;

	for (i = 0; judge->torn != NULL && i < judge->count; i++) {
		struct sim_watched_key *key = &judge->keys[i];

		if (key->group == judge->torn->group && key->revision == judge->torn->revision) {
			key->now = key->before;
		}
	}
	judge->torn = NULL;
}

/* ---- events ---- */

/* Returns the deal that has made this change. 0: none has. */
static uint32_t deal_of(const struct sim_watch_judge *judge, const struct sim_watched_key *key,
	const blx_event *event)
{
	uint32_t deal = 0;

	if (event->kind == BLX_EVENT_PUT) {
		deal = sim_tellers_deal_of(
			judge->groups, key->account, event->value, event->value_len);
	} else if (key->is_mark) {
		do {
			deal = next_change(judge, key, deal);
		} while (deal != 0 && revision_of(judge, key, deal) < event->revision);
	}
	if (key->is_mark && (deal % 2 != 0) != (event->kind == BLX_EVENT_PUT)) {
		return 0;
	}
	return revision_of(judge, key, deal) == event->revision ? deal : 0;
}

static uint64_t *progress_of(struct sim_watch_judge *judge, const blx_event *event)
{
	INVARIANT(event->group <= SIM_GROUPS_MAX);

	return &judge->progress[judge->is_narrow ? 0 : event->group];
}

/* Returns what is wrong with the change. NULL: nothing. */
static const char *fault_of(struct sim_watch_judge *judge, const struct sim_watched_key *key,
	const blx_event *event, uint32_t deal)
{
	uint32_t due = next_change(judge, key, key->now.deal);

	if (deal == 0) {
		return "invents a change";
	}
	if (due != 0 && event->revision > revision_of(judge, key, due)) {
		return "skips a change";
	}
	if (key->now.is_exact && deal != due) {
		return "repeats a change";
	}
	return event->revision <= *progress_of(judge, event) ? "has reported progress too early"
							     : NULL;
}

static void take_change(
	struct sim_watch_judge *judge, struct sim_watched_key *key, const blx_event *event)
{
	uint32_t deal = deal_of(judge, key, event);
	const char *fault = fault_of(judge, key, event, deal);

	sim_tell(world_of(judge), NULL, "watch %u gets deal %u at %s, revision %llu of group %llu",
		judge->number, deal, key->path, (ull)event->revision, (ull)event->group);
	if (fault != NULL) {
		sim_fail(world_of(judge),
			"watch %u of %s %s: group %llu reports deal %u at %s, revision %llu, after "
			"deal %u",
			judge->number, judge->pattern, fault, (ull)event->group, deal, key->path,
			(ull)event->revision, key->now.deal);
	}
	key->before = key->now;
	key->now = (struct sim_reported){.deal = deal, .is_exact = true};
	key->group = event->group;
	key->revision = event->revision;
	judge->torn = event->more ? key : NULL;
	judge->groups->counters[SIM_COUNT_EVENTS]++;
}

void sim_watch_judge_take(struct sim_watch_judge *judge, const blx_event *event)
{
	unsigned i;

	if (event->kind == BLX_EVENT_PROGRESS && event->revision > *progress_of(judge, event)) {
		*progress_of(judge, event) = event->revision;
	}
	if (event->kind != BLX_EVENT_PUT && event->kind != BLX_EVENT_DELETE) {
		return;
	}
	for (i = 0; i < judge->count; i++) {
		if (strcmp(judge->keys[i].path, event->path) == 0) {
			take_change(judge, &judge->keys[i], event);
		}
	}
}

const char *sim_watch_judge_missing(const struct sim_watch_judge *judge)
{
	unsigned i;

	for (i = 0; i < judge->count; i++) {
		if (next_change(judge, &judge->keys[i], judge->keys[i].now.deal) != 0) {
			return judge->keys[i].path;
		}
	}
	return NULL;
}
