/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/plan/pilot.h"

#include "core/base/assert.h"

static const struct {
	const char *name;
	const char *text;
} verdicts[BLX__PILOT_VERDICTS] = {
	[BLX__PILOT_FINE] = {"fine", "is a stable voter"},
	[BLX__PILOT_PROMOTE] = {"promote", "is being promoted"},
	[BLX__PILOT_DEMOTE] = {"demote", "is being demoted"},
	[BLX__PILOT_REMOVE] = {"remove", "is being removed"},
	[BLX__PILOT_EXEMPT] = {"exempt", "is left alone because of autopilot.exempt"},
	[BLX__PILOT_JOINING] = {"joining", "has not completed its join"},
	[BLX__PILOT_SILENT] = {"silent", "is not heard"},
	[BLX__PILOT_BEHIND] = {"behind", "has not caught up"},
	[BLX__PILOT_UNSTABLE] = {"unstable", "has not kept up for autopilot.stable_after yet"},
	[BLX__PILOT_FAR] = {"far", "is too far to vote with this election timeout"},
	[BLX__PILOT_ENOUGH] = {"enough", "stays a learner, because autopilot.voters is reached"},
	[BLX__PILOT_QUEUED] = {"queued", "waits, because another member comes first"},
	[BLX__PILOT_FLOOR] = {"floor",
		"is dead, and stays a voter because of autopilot.min_voters; add a learner"},
	[BLX__PILOT_NO_GAIN] = {"no-gain",
		"is dead, and stays a voter because the majority would not shrink; add a learner"},
	[BLX__PILOT_GROUPS] = {"groups",
		"is dead, and a group needs it; see \"blixard shard status\""},
	[BLX__PILOT_SERVICES] = {"services",
		"is dead, and its services have not moved; see \"blixard svc ls\""},
	[BLX__PILOT_OUTAGE] = {"outage",
		"is dead, and stays because half of the members are silent"},
	[BLX__PILOT_UNSETTLED] = {"unsettled", "waits until the other voters are stable"},
	[BLX__PILOT_VERSIONS] = {"versions", "waits until all members have the same version"},
	[BLX__PILOT_CHANGING] = {"changing", "waits for another change of the members"},
};

struct census {
	const struct blx__pilot_facts *facts;
	unsigned voters;
	unsigned stable; /* of the voters, like the next two */
	unsigned dead;
	unsigned demotable;
	unsigned silent; /* of all members */
	bool is_mixed;
};

static bool has_passed(uint64_t ns, uint64_t limit_ns)
{
	return limit_ns != 0 && ns >= limit_ns;
}

static bool is_stable(const struct census *census, const struct blx__pilot_member *member)
{
	return has_passed(member->steady_ns, census->facts->settings.stable_ns);
}

static bool is_dead(const struct census *census, const struct blx__pilot_member *member)
{
	return has_passed(member->silent_ns, census->facts->settings.demote_ns);
}

static bool is_overdue(const struct census *census, const struct blx__pilot_member *member)
{
	return has_passed(member->silent_ns, blx__pilot_remove_ns(&census->facts->settings));
}

static struct census census_of(const struct blx__pilot_facts *facts)
{
	struct census census = {.facts = facts};
	uint32_t format = 0;
	unsigned i;

	for (i = 0; i < facts->count; i++) {
		const struct blx__pilot_member *member = &facts->members[i];
		bool dead = member->is_voter && is_dead(&census, member);

		census.voters += member->is_voter;
		census.stable += member->is_voter && is_stable(&census, member);
		census.dead += dead;
		census.demotable += dead && !member->is_exempt && !member->is_joining &&
				    !member->is_needed_by_group;
		census.silent += member->silent_ns > 0;
		if (member->format != 0) {
			census.is_mixed =
				census.is_mixed || (format != 0 && format != member->format);
			format = member->format;
		}
	}
	return census;
}

/* ---- each member by itself ---------------------------------------------------------- */

static enum blx__pilot_verdict why_not_stable(const struct blx__pilot_member *member)
{
	if (member->silent_ns > 0) {
		return BLX__PILOT_SILENT;
	}
	return member->steady_ns == 0 ? BLX__PILOT_BEHIND : BLX__PILOT_UNSTABLE;
}

/* Four voters need the same majority as five. So the cluster gains nothing if one of five is
 * demoted, and it would miss that vote when the member returns and two others go down. */
static bool demotion_gains(const struct census *census)
{
	return census->voters % 2 == 0 ||
	       (census->demotable >= 2 && census->voters >= census->facts->settings.voters_min + 2);
}

static enum blx__pilot_verdict judge_voter(
	const struct census *census, const struct blx__pilot_member *member)
{
	if (!is_dead(census, member)) {
		return is_stable(census, member) ? BLX__PILOT_FINE : why_not_stable(member);
	}
	if (census->voters <= census->facts->settings.voters_min) {
		return BLX__PILOT_FLOOR;
	}
	if (member->is_needed_by_group) {
		return BLX__PILOT_GROUPS;
	}
	return demotion_gains(census) || is_overdue(census, member) ? BLX__PILOT_DEMOTE
								    : BLX__PILOT_NO_GAIN;
}

/* A removed member cannot return. If half are silent, a broken link is more likely. */
static enum blx__pilot_verdict judge_overdue(
	const struct census *census, const struct blx__pilot_member *member)
{
	if (2 * census->silent >= census->facts->count) {
		return BLX__PILOT_OUTAGE;
	}
	if (member->is_needed_by_group) {
		return BLX__PILOT_GROUPS;
	}
	return member->has_services ? BLX__PILOT_SERVICES : BLX__PILOT_REMOVE;
}

static enum blx__pilot_verdict judge_learner(
	const struct census *census, const struct blx__pilot_member *member)
{
	if (member->silent_ns > 0) {
		return is_overdue(census, member) ? judge_overdue(census, member)
						  : BLX__PILOT_SILENT;
	}
	if (census->voters - census->dead >= census->facts->settings.voters) {
		return BLX__PILOT_ENOUGH;
	}
	if (member->is_far) {
		return BLX__PILOT_FAR;
	}
	return is_stable(census, member) ? BLX__PILOT_PROMOTE : why_not_stable(member);
}

static enum blx__pilot_verdict judge(
	const struct census *census, const struct blx__pilot_member *member)
{
	if (member->is_exempt) {
		return BLX__PILOT_EXEMPT;
	}
	if (member->is_joining) {
		return BLX__PILOT_JOINING;
	}
	return member->is_voter ? judge_voter(census, member) : judge_learner(census, member);
}

/* ---- one change for all ------------------------------------------------------------- */

static unsigned voters_in(const struct census *census, uint64_t zone)
{
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < census->facts->count; i++) {
		const struct blx__pilot_member *member = &census->facts->members[i];

		count += member->is_voter && member->zone == zone && !is_dead(census, member);
	}
	return count;
}

static bool is_better(const struct census *census, const struct blx__pilot_member *a,
	const struct blx__pilot_member *b)
{
	if (voters_in(census, a->zone) != voters_in(census, b->zone)) {
		return voters_in(census, a->zone) < voters_in(census, b->zone);
	}
	if (is_stable(census, a) != is_stable(census, b)) {
		return is_stable(census, a);
	}
	return a->trip_ns != b->trip_ns ? a->trip_ns < b->trip_ns : a->id < b->id;
}

/* Returns the learner to promote, or -1. One in a better zone is worth the wait until it is stable.
 */
static int best_learner(const struct census *census, const enum blx__pilot_verdict *list)
{
	const struct blx__pilot_member *members = census->facts->members;
	int best = -1;
	unsigned i;

	for (i = 0; i < census->facts->count; i++) {
		if (!members[i].is_voter &&
			(list[i] == BLX__PILOT_PROMOTE || list[i] == BLX__PILOT_UNSTABLE) &&
			(best < 0 || is_better(census, &members[i], &members[best]))) {
			best = (int)i;
		}
	}
	return best >= 0 && list[best] == BLX__PILOT_PROMOTE ? best : -1;
}

static int first_with(const struct census *census, const enum blx__pilot_verdict *list,
	enum blx__pilot_verdict verdict)
{
	unsigned i;

	for (i = 0; i < census->facts->count; i++) {
		if (list[i] == verdict) {
			return (int)i;
		}
	}
	return -1;
}

/* Returns why this kind of change must wait, or the change itself. Stable voters that are a
 * majority now are one after a promotion or a demotion, too. Voters that come and go mean that
 * hosts are being restarted, and then no vote is taken away. */
static enum blx__pilot_verdict permit(const struct census *census, enum blx__pilot_verdict change)
{
	if (census->facts->is_changing) {
		return BLX__PILOT_CHANGING;
	}
	if (census->is_mixed) {
		return BLX__PILOT_VERSIONS;
	}
	if (2 * census->stable <= census->voters ||
		(change != BLX__PILOT_PROMOTE && census->stable + census->dead < census->voters)) {
		return BLX__PILOT_UNSETTLED;
	}
	return change;
}

/* An even number of voters becomes odd first. Otherwise a replacement comes before a demotion. */
static int choose(const struct census *census, const enum blx__pilot_verdict *list)
{
	int demote = first_with(census, list, BLX__PILOT_DEMOTE);
	int promote = best_learner(census, list);

	if (demote >= 0 && (census->voters % 2 == 0 || promote < 0)) {
		return demote;
	}
	return promote >= 0 ? promote : first_with(census, list, BLX__PILOT_REMOVE);
}

static bool is_change(enum blx__pilot_verdict verdict)
{
	return verdict == BLX__PILOT_PROMOTE || verdict == BLX__PILOT_DEMOTE ||
	       verdict == BLX__PILOT_REMOVE;
}

int blx__plan_pilot(const struct blx__pilot_facts *facts, enum blx__pilot_verdict *ret_verdicts)
{
	struct census census = census_of(facts);
	int chosen;
	unsigned i;

	PRE(facts->settings.voters > 0);
	PRE(facts->settings.stable_ns > 0);

	for (i = 0; i < facts->count; i++) {
		enum blx__pilot_verdict verdict = judge(&census, &facts->members[i]);

		ret_verdicts[i] = is_change(verdict) ? permit(&census, verdict) : verdict;
	}
	chosen = choose(&census, ret_verdicts);
	for (i = 0; i < facts->count; i++) {
		if ((int)i != chosen && is_change(ret_verdicts[i])) {
			ret_verdicts[i] = BLX__PILOT_QUEUED;
		}
	}
	return chosen;
}

const char *blx__pilot_verdict_name(enum blx__pilot_verdict verdict)
{
	PRE((unsigned)verdict < BLX__PILOT_VERDICTS);

	return verdicts[verdict].name;
}

const char *blx__pilot_verdict_text(enum blx__pilot_verdict verdict)
{
	PRE((unsigned)verdict < BLX__PILOT_VERDICTS);

	return verdicts[verdict].text;
}
