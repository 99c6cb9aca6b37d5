/* SPDX-License-Identifier: Apache-2.0 */
#include "judge.h"

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is the name in a declaration */
#define FOREACH_COPY(it, view)                                                                     \
	for (const struct copy *it = (view)->copies; (it) < (view)->copies + NUMBERS_MAX; (it)++)
/* NOLINTEND(bugprone-macro-parentheses) */

enum state { IS_STOPPED, IS_PAUSED, IS_STEADY, HAS_HALTED, IS_CANARY, IS_ROLLING };

/* The copies that are to run, on hosts that are neither lost nor drained. */
struct counts {
	int all;
	int ready;
	int new;
	int new_healthy;
	int new_failing;
	int new_in_doubt; /* has failed, or has not been ready for long */
	int old;
	int old_ready;
	int healthy; /* also on drained hosts, like the next */
	int active;
	int ending;
};

static void require(bool holds, const char *rule)
{
	if (!holds) {
		search_fault(rule);
	}
}

static int smaller(int a, int b)
{
	return a < b ? a : b;
}

static bool has(unsigned hosts, int host)
{
	return (hosts >> host & 1) != 0;
}

/* ---- the words of the page ------------------------------------------------------ */

static bool has_old_version(const struct view *view)
{
	return view->complete != NO_PROGRAM && view->complete != view->target;
}

static bool lacks_promotion(const struct view *view)
{
	return has_old_version(view) && config->canaries > 0 && !view->is_promoted;
}

static enum state state_of(const struct view *view)
{
	if (view->is_stopped) {
		return IS_STOPPED;
	}
	if (view->is_paused) {
		return IS_PAUSED;
	}
	if (!has_old_version(view)) {
		return IS_STEADY;
	}
	if (view->target_state == FAILED) {
		return HAS_HALTED;
	}
	return lacks_promotion(view) ? IS_CANARY : IS_ROLLING;
}

static bool keeps_old(const struct view *view)
{
	return has_old_version(view) &&
	       (state_of(view) == IS_PAUSED || state_of(view) == HAS_HALTED);
}

static bool is_active(const struct view *view, const struct copy *copy)
{
	return copy->run != NO_COPY && !copy->is_withdrawn && !copy->is_to_stop &&
	       !has(view->lost, copy->host);
}

static bool stays(const struct view *view, const struct copy *copy)
{
	return is_active(view, copy) && !has(view->drained, copy->host);
}

static bool is_healthy(const struct copy *copy)
{
	return copy->run == READY && copy->age != FRESH;
}

/* rules: the view whose versions count as new and old. */
static struct counts count(const struct view *view, const struct view *rules)
{
	struct counts counts = {0};

	FOREACH_COPY(copy, view)
	{
		bool is_new = stays(view, copy) && copy->program == rules->target;
		bool is_old = stays(view, copy) && !is_new && copy->program == rules->complete;

		counts.all += stays(view, copy);
		counts.ready += stays(view, copy) && copy->run == READY;
		counts.new += is_new;
		counts.new_healthy += is_new && is_healthy(copy);
		counts.new_failing += is_new && copy->run == KEEPS_FAILING;
		counts.new_in_doubt +=
			is_new &&
			(copy->run == HAS_FAILED || (copy->run == STARTING && copy->age != FRESH));
		counts.old += is_old;
		counts.old_ready += is_old && copy->run == READY;
		counts.healthy += is_active(view, copy) && is_healthy(copy);
		counts.active += is_active(view, copy);
		counts.ending += copy->run != NO_COPY && !is_active(view, copy) &&
				 !has(view->lost, copy->host);
	}
	return counts;
}

static int size_of(const struct view *view, const struct counts *counts)
{
	return view->size + (lacks_promotion(view) && config->canaries >= view->size &&
				    counts->new >= view->size);
}

static int minimum_of(const struct view *view, const struct counts *counts)
{
	int all = view->size != EACH_NODE ? view->size : counts->active;

	return smaller(
		all, config->min_healthy >= 0 ? config->min_healthy : all - config->parallel);
}

/* Returns the hosts on which a further copy fits. */
static unsigned free_hosts(const struct view *view)
{
	unsigned hosts = ((1U << HOSTS) - 1) & ~(unsigned)(view->lost | view->drained);

	FOREACH_COPY(copy, view)
	{
		if (copy->run != NO_COPY && (config->has_ports || view->size == EACH_NODE)) {
			hosts &= ~(1U << copy->host);
		}
	}
	return hosts;
}

/* Those of them on which a failing copy can be tried. Without cluster version 5, they are empty. */
static unsigned other_hosts(const struct view *view, int program, unsigned failed_on)
{
	unsigned hosts = config->is_mixed || view->size == EACH_NODE ? 0 : free_hosts(view);

	FOREACH_COPY(copy, view)
	{
		if (stays(view, copy) && copy->program == program && !is_healthy(copy)) {
			hosts &= ~(1U << copy->host);
		}
	}
	return hosts & ~failed_on;
}

/* ---- which version a copy gets -------------------------------------------------- */

/* after has the ages of before. */
static void judge_creation(const struct view *before, const struct view *after, int program)
{
	struct counts was = count(before, before);
	struct counts is = count(after, before);
	enum state state = state_of(before);

	require(state != IS_STOPPED, "a stopped deployment gets a copy");
	if (program != before->target) {
		require(program == before->complete,
			"a copy gets neither the old nor the new version");
		return;
	}
	if (keeps_old(before)) {
		search_fault(state == IS_PAUSED ? "a paused version gets a copy"
						: "a failed version gets a copy");
	}
	if (was.new_failing > 0) {
		return; /* it may replace that one */
	}
	if (state == IS_CANARY) {
		require(is.new <= config->canaries,
			"an unpromoted version goes beyond its canaries");
		require(is.old > 0 || (before->size != EACH_NODE && was.all >= before->size),
			"an unpromoted version takes the place of the last old copy");
	}
	require(state != IS_ROLLING || was.new_in_doubt == 0 ||
			is.new - is.new_healthy <= config->parallel,
		"a version in doubt gets more than its share of the missing copies");
}

/* ---- which copy may stop -------------------------------------------------------- */

static void judge_scale_down(
	const struct view *before, const struct view *after, const struct copy *stopped)
{
	struct counts is = count(after, before);
	bool may_try = state_of(before) != IS_PAUSED && state_of(before) != HAS_HALTED;
	int unready = 0;

	FOREACH_COPY(copy, after)
	{
		if (stays(after, copy) && copy->run != READY && copy->run != CREATED) {
			bool is_trial = may_try && copy->program == before->target;

			unready += !is_trial;
			may_try = may_try && !is_trial;
		}
	}
	require(unready == 0, "a scale-down stops a ready copy before one that is not");
	require(!keeps_old(before) || stopped->program != before->complete || is.new == 0,
		"a scale-down keeps a paused or failed version, and stops the old one");
}

static bool shares_host(const struct view *view, const struct copy *copy)
{
	FOREACH_COPY(other, view)
	{
		if (other != copy && stays(view, other) && other->host == copy->host) {
			return true;
		}
	}
	return false;
}

/* The leader has stopped a ready copy on a host that is neither lost nor drained. */
static void judge_stop(const struct view *before, const struct view *after, const struct copy *copy)
{
	struct counts was = count(before, before);
	struct counts is = count(after, before);
	enum state state = state_of(before);
	bool is_too_large = before->size != EACH_NODE &&
			    (was.all > size_of(before, &was) || was.new > before->size);

	if (before->size == EACH_NODE && shares_host(before, copy)) {
		return;
	}
	if (is_too_large) {
		judge_scale_down(before, after, copy);
	} else {
		require(state != IS_PAUSED && state != HAS_HALTED,
			"a paused or failed rollout stops a ready copy");
	}
	if (copy->program == before->complete && (state == IS_CANARY || keeps_old(before))) {
		require(is.old_ready > 0,
			"the last good copy stops for a version that is not to go on");
	}
	if (has_old_version(before) && was.new_healthy == 0 &&
		was.new - was.new_failing >= config->parallel && before->size != EACH_NODE) {
		require(is.ready >= smaller(was.ready, before->size),
			"a further ready copy stops for a version that has no healthy one");
	}
}

/* ---- what becomes of a version -------------------------------------------------- */

static void judge_completion(const struct view *before, const struct view *after)
{
	struct counts is = count(after, before);

	require(before->target != CRASHES && before->target != HANGS, "a bad version is Complete");
	require(!lacks_promotion(before), "a version is Complete without its promotion");
	require(is.all == is.new &&is.new_healthy > 0 && is.new_healthy >= minimum_of(before, &is),
		"a version is Complete too early");
	require(!keeps_old(before) ||
			is.new_healthy >= (before->size != EACH_NODE ? before->size : HOSTS),
		"a paused or failed version is Complete because old copies are missing");
}

static void judge_failure(const struct view *before, const struct view *after, enum pass pass)
{
	struct counts was = count(before, before);
	bool can_replace = state_of(before) == IS_ROLLING && was.old > 0 && !config->is_mixed &&
			   count(after, before).healthy > minimum_of(before, &was) &&
			   (before->size == EACH_NODE || was.all <= before->size);

	require(!before->is_paused && before->target_state == PENDING,
		"a version fails that is paused, or not pending");
	if (has_old_version(before)) {
		require(after->target == (config->halts ? before->target : before->complete),
			"a failure is not followed by what revert says");
	}
	if (pass == AFTER_DEADLINE) {
		require(was.new > was.new_healthy || before->waits_for == CAPACITY,
			"the deadline counts while a version waits for others");
		return;
	}
	require(was.new_failing > 0, "a version fails without a cause");
	require(__builtin_popcount(before->target_failed_on) > 1 ||
			(other_hosts(before, before->target, before->target_failed_on) == 0 &&
				!can_replace),
		"a version fails on one node, although a second one fits");
}

static void judge_version(const struct view *before, const struct view *after, enum pass pass)
{
	struct counts was = count(before, before);

	if (after->target != before->target ||
		(after->target_state == FAILED && before->target_state != FAILED)) {
		judge_failure(before, after, pass);
	} else if (after->target_state == COMPLETE && before->target_state != COMPLETE) {
		judge_completion(before, after);
	} else if (after->is_promoted && !before->is_promoted) {
		require(config->auto_promote && state_of(before) == IS_CANARY &&
				(was.new_healthy > 0 || free_hosts(before) == 0),
			"the leader promotes a version");
	}
}

void judge_pass(const struct view *before, const struct view *now, enum pass pass)
{
	struct counts was = count(before, before);
	struct view after = *now;

	for (int i = 0; i < NUMBERS_MAX; i++) {
		after.copies[i].age = before->copies[i].age;
	}
	/* The transactions of a pass may come in any order, so only all of them have a result. */
	for (int i = 0; pass != CUT_SHORT && i < NUMBERS_MAX; i++) {
		const struct copy *copy = &before->copies[i];
		bool is_stopped = is_active(before, copy) && !is_active(&after, &after.copies[i]);

		if (copy->run == NO_COPY && after.copies[i].run != NO_COPY) {
			judge_creation(before, &after, after.copies[i].program);
		}
		if (is_stopped && copy->run == READY && !before->is_stopped) {
			require(count(&after, before).healthy >= minimum_of(before, &was),
				"a ready copy stops below the minimum");
			if (stays(before, copy)) {
				judge_stop(before, &after, copy);
			}
		}
	}
	judge_version(before, &after, pass);
}

/* ---- the end -------------------------------------------------------------------- */

static void judge_number(const struct view *view, const struct counts *is)
{
	int size = size_of(view, is);

	if (view->size == EACH_NODE) {
		require(free_hosts(view) == 0, "a node stays without its copy");
		return;
	}
	require(is->all >= size || free_hosts(view) == 0, "a copy stays missing, although it fits");
	require(is->all >= size || view->waits_for != NOTHING,
		"a copy is missing, and the record does not say so");
	require(is->all <= size || view->waits_for == MINIMUM, "there stay too many copies");
}

static void judge_failing(const struct view *view)
{
	FOREACH_COPY(copy, view)
	{
		bool is_kept = view->is_paused ||
			       (state_of(view) == HAS_HALTED && copy->program == view->target) ||
			       (copy->program != view->target && copy->program != view->complete);

		if (stays(view, copy) && copy->run == KEEPS_FAILING && !is_kept) {
			require(other_hosts(view, copy->program,
					view->ever_failed_on[copy->program]) == 0,
				"a copy keeps failing on its host, although another fits");
		}
	}
}

void judge_settled(const struct view *view, size_t moves)
{
	struct counts is = count(view, view);
	enum state state = state_of(view);
	bool is_all_well = (view->lost | view->bad | view->drained) == 0 && is.all >= view->size &&
			   view->target != CRASHES && view->target != HANGS;

	require(moves == 0, "a settled deployment is still written");
	require(is.ending == 0, "a copy never ends");
	if (state == IS_STOPPED) {
		require(is.active == 0, "a stopped deployment keeps a copy");
		return;
	}
	judge_number(view, &is);
	judge_failing(view);
	require(is.active == is.all || view->waits_for != NOTHING,
		"a drain waits, and the record does not say so");
	require(view->target_state != PENDING || view->is_paused || view->waits_for != NOTHING,
		"a version stays pending, and the record does not say why");
	require(view->waits_for != PROMOTION || (state == IS_CANARY && !config->auto_promote),
		"a version waits for a promotion that it does not need");
	if (is_all_well && (state == IS_STEADY || state == IS_ROLLING)) {
		require(view->target_state == COMPLETE && is.new_healthy == is.all,
			"a good version is not rolled out on good hosts");
	}
	if (is_all_well && is.new == is.all && !lacks_promotion(view)) {
		require(view->target_state == COMPLETE,
			"all is well, and the version is not Complete");
	}
	if (is_all_well && state == IS_CANARY) {
		require(view->waits_for == PROMOTION && is.new_healthy > 0,
			"good canaries on good hosts do not await their promotion");
	}
}
