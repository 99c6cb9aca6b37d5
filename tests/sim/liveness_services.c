/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What may move answers, and seldom restarts. Nothing is reported as ready that does not answer.
 * See liveness.h.
 */
#include "liveness.h"

#include "availability.h"
#include "availability_vm.h"
#include "cluster/group/contact.h"
#include "cluster/member/impl.h"
#include "datasets.h"
#include "groups.h"
#include "listeners.h"
#include "meddler.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/vip.h"
#include "store/record/service/verdict.h"
#include "store/record/service/waiver.h"

#include <stdio.h>
#include <string.h>

/* The budgets of a service: its downtime in failover times, and its starts. */
#define DOWNTIME_FAILOVERS 3
#define RESTARTS           4

/* For how long a service may be falsely ready after the documented time, in all. */
#define READY_NS (5 * SIM_S)

typedef unsigned long long ull;

static const char services_dir[] = ":services"; /* the NUL separates the components */

/* ---- records -------------------------------------------------------------------- */

/* A walk over the services of a member's replica, but for jobs. */
struct walk {
	const struct sim_member *member;
	struct blx__image *image; /* owned */
	struct blx__cursor cursor;
	const struct blx__item *item;
	char name[BLX_NAME_SIZE];
	const struct blx__service *service; /* valid until the next step of any walk */
	unsigned unit;
};

static bool walk_decode(struct walk *walk)
{
	static struct blx__service service;
	const struct blx__item *item = walk->item;
	int unit = -1;

	if (blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
		    item->value_len, &service, NULL) == 0 &&
		!blx__service_is_job(&service)) {
		unit = walk->member->cluster->copies.kind->number(service.unit);
	}
	(void)snprintf(walk->name, sizeof walk->name, "%.*s",
		(int)(item->key_len - sizeof services_dir),
		(const char *)blx__item_key(item) + sizeof services_dir);
	walk->service = &service;
	walk->unit = (unsigned)unit;
	return unit >= 0;
}

/* Set only the member before the first step. Go on until this returns false. */
static bool walk_next(struct walk *walk)
{
	do {
		if (walk->image == NULL) {
			walk->image = sim_catalog_pin(walk->member);
			walk->item = blx__cursor_seek(&walk->cursor, blx__image_tree(walk->image),
				(const uint8_t *)services_dir, sizeof services_dir);
		} else {
			walk->item = blx__cursor_next(&walk->cursor);
		}
		if (!blx__item_begins(walk->item, services_dir, sizeof services_dir)) {
			blx__image_unref(walk->image);
			return false;
		}
	} while (!walk_decode(walk));
	return true;
}

/* ---- the subjects --------------------------------------------------------------- */

static unsigned find_answering(const struct sim_liveness *liveness, unsigned unit)
{
	unsigned hosts = 0;

	for (unsigned i = 0; i < liveness->cluster->count; i++) {
		hosts |= (unsigned)sim_unit_answers(
				 &liveness->cluster->members[i].manager.list[unit],
				 liveness->subjects[unit].address)
			 << i;
	}
	return hosts;
}

static void subject_add(struct sim_liveness *liveness, const struct walk *walk)
{
	const struct blx__service *service = walk->service;
	struct sim_served *subject = &liveness->subjects[walk->unit];

	memcpy(subject->address, service->address, sizeof subject->address);
	subject->hosts = subject->first_hosts = find_answering(liveness, walk->unit);
	if (subject->hosts == 0 || service->wanted != BLX_SERVICE_RUNNING) {
		return;
	}
	subject->has_copies = blx__service_is_copy(service) && !blx__service_is_vip(service);
	(void)snprintf(subject->name, sizeof subject->name, "%s",
		subject->has_copies ? service->copy_of : walk->name);
	subject->wanted++;
	subject->may_move = !blx__waiver_is_asked(service) && !blx__service_is_suspended(service) &&
			    blx__data_kind(&service->data) != BLX__DATA_LOCAL;
	subject->partners = subject->needs = 1U << walk->unit;
	for (unsigned i = 0; !service->shared && i < liveness->cluster->count; i++) {
		if ((subject->hosts >> i & 1) != 0 &&
			sim_guard_floor_ms(&liveness->cluster->members[i].manager) == 0) {
			subject->stop_ns = (uint64_t)service->stop_agreed * SIM_MS;
		}
	}
}

/* Notes the services that this one moves with, and those that it starts after. */
static void subject_link(struct sim_liveness *liveness, const struct walk *walk)
{
	struct sim_served *subject = &liveness->subjects[walk->unit];
	struct walk other = {.member = walk->member};
	char colocation[BLX_NAME_SIZE];
	char after[BLX_NAME_SIZE];

	memcpy(colocation, walk->service->colocation, sizeof colocation);
	(void)snprintf(after, sizeof after, "%s",
		walk->service->after_count > 0 ? walk->service->after[0] : "");
	while (walk_next(&other)) {
		if (colocation[0] != '\0' && strcmp(other.service->colocation, colocation) == 0 &&
			other.service->wanted == BLX_SERVICE_RUNNING) {
			subject->partners |= 1U << other.unit;
		}
		if (strcmp(other.name, after) == 0) {
			subject->needs |= 1U << other.unit;
			after[0] = '\0';
		}
	}
	subject->needs |= subject->partners;
	subject->may_move &= after[0] == '\0'; /* or that service is gone, and it cannot start */
}

static void subjects_close_needs(struct sim_served *subjects)
{
	for (unsigned via = 0; via < SIM_UNITS; via++) {
		for (unsigned i = 0; i < SIM_UNITS; i++) {
			subjects[i].needs |= (subjects[i].needs >> via & 1) * subjects[via].needs;
		}
	}
}

unsigned sim_subjects_begin(struct sim_liveness *liveness)
{
	struct walk adding = {.member = sim_cluster_leader(liveness->cluster)};
	struct walk linking = adding;
	unsigned owners = 0;

	while (walk_next(&adding)) {
		subject_add(liveness, &adding);
	}
	while (walk_next(&linking)) {
		subject_link(liveness, &linking);
	}
	subjects_close_needs(liveness->subjects);
	for (unsigned i = 0; i < SIM_UNITS; i++) {
		const struct sim_served *subject = &liveness->subjects[i];

		owners |= subject->may_move && !subject->has_copies ? subject->hosts : 0;
		liveness->counts.services += subject->may_move;
	}
	return owners;
}

void sim_subjects_end(struct sim_liveness *liveness)
{
	for (unsigned i = 0; i < SIM_UNITS; i++) {
		const struct sim_served *subject = &liveness->subjects[i];

		liveness->counts.moves +=
			subject->may_move && (subject->hosts & ~subject->first_hosts) != 0;
	}
}

/* ---- downtime and restarts ------------------------------------------------------ */

static bool host_fits(const struct sim_member *host, unsigned unit)
{
	const struct sim_unit *own = &host->manager.list[unit];

	return !own->is_missing && !own->is_forbidden && sim_data_suits(own) &&
	       sim_vm_may_live_on(host, unit) && !sim_vm_lacks_files(host, unit);
}

/* Returns how many hosts of the core fit the service with its colocation. */
static unsigned count_fitting(const struct sim_liveness *liveness, unsigned unit)
{
	unsigned partners = liveness->subjects[unit].partners;
	unsigned count = 0;

	for (unsigned host = 0; host < liveness->cluster->count; host++) {
		bool fits = sim_gray_is_core(&liveness->gray, host);

		for (unsigned i = 0; fits && i < SIM_UNITS; i++) {
			fits = (partners >> i & 1) == 0 ||
			       host_fits(&liveness->cluster->members[host], i);
		}
		count += fits;
	}
	return count;
}

/* Returns whether the service, and all that it needs, may move and fits a host of the core. */
static bool is_owed(const struct sim_liveness *liveness, unsigned unit)
{
	bool is = liveness->subjects[unit].may_move;

	for (unsigned i = 0; is && i < SIM_UNITS; i++) {
		is = (liveness->subjects[unit].needs >> i & 1) == 0 ||
		     (liveness->subjects[i].may_move && count_fitting(liveness, i) > 0);
	}
	return is;
}

/* A host starts an enabled unit at each boot, until the cluster has given the unit a gate. */
static unsigned find_foreign(const struct sim_liveness *liveness, unsigned unit)
{
	unsigned hosts = 0;

	for (unsigned i = 0; i < liveness->cluster->count; i++) {
		hosts |= (unsigned)liveness->cluster->members[i].manager.list[unit].is_foreign << i;
	}
	return hosts;
}

/* A host that keeps losing its lease costs a restart after each of two lapses, and then the move.
 * The leader may learn of the second lapse only when the host has started the service again. */
static unsigned restarts_of(const struct sim_liveness *liveness, const struct sim_served *subject)
{
	unsigned restarts = 0;

	for (unsigned i = 0; i < liveness->cluster->count; i++) {
		if ((subject->past_hosts >> i & 1) != 0 && !sim_gray_is_core(&liveness->gray, i)) {
			restarts += 3;
		}
	}
	return restarts > RESTARTS ? restarts : RESTARTS;
}

/* Under an old guard, failover.time does not shorten the time that a unit gets to stop. */
static uint64_t failover_ns_of(const struct sim_liveness *liveness, unsigned unit)
{
	const struct blx__failover_times *times = &liveness->gray.times;
	uint64_t ns = liveness->failover_ns;

	for (unsigned i = 0; i < SIM_UNITS; i++) {
		uint64_t stop_ns = liveness->subjects[i].stop_ns;

		if ((liveness->subjects[unit].needs >> i & 1) != 0 && stop_ns != 0) {
			ns = sim_later_ns(
				ns, (times->lease_ns + 2 * stop_ns) * 5 / 4 + times->margin_ns);
		}
	}
	return ns;
}

static void judge_subject(struct sim_liveness *liveness, unsigned unit, uint64_t step_ns)
{
	struct sim_served *subject = &liveness->subjects[unit];
	unsigned hosts = find_answering(liveness, unit);
	unsigned started = hosts & ~subject->hosts & ~find_foreign(liveness, unit);
	unsigned count = (unsigned)__builtin_popcount(hosts);
	uint64_t limit_ns = DOWNTIME_FAILOVERS * failover_ns_of(liveness, unit);

	subject->past_hosts |= subject->hosts;
	subject->hosts = hosts;
	for (unsigned i = 0; i < liveness->cluster->count; i++) {
		if (((hosts | subject->recent_hosts) >> i & 1) != 0) {
			subject->answered_ns[i] = liveness->core_ns;
		}
	}
	subject->recent_hosts = 0;
	if ((started == 0 && count >= subject->wanted) || !is_owed(liveness, unit)) {
		return;
	}
	if (count < subject->wanted && count < count_fitting(liveness, unit)) {
		sim_liveness_spend(liveness, SIM_DOWNTIME, &subject->downtime, step_ns, limit_ns,
			"%s may move and fits a sound host, but has lacked an instance for %llu s",
			subject->name, (ull)(limit_ns / SIM_S));
	}
	if (started != 0 && !subject->has_copies) {
		unsigned limit = restarts_of(liveness, subject);

		sim_liveness_spend(liveness, SIM_RESTARTS, &subject->restarts, 1, limit,
			"%s may move and fits a sound host, but has restarted %u times",
			subject->name, limit + 1);
	}
}

/* ---- readiness ------------------------------------------------------------------ */

/* The longest row of "the status is right within" in docs/operate/failover.md: a host that cannot
 * renew its lease. An election may come first, and the reader's replica may be that old. */
static uint64_t report_ns(const struct sim_liveness *liveness)
{
	return liveness->gray.times.lease_ns + SIM_S + SIM_REPORT_NS +
	       6 * sim_liveness_election_ns(liveness);
}

static void judge_record(struct sim_liveness *liveness, const struct walk *walk, uint64_t step_ns)
{
	static struct blx__host node;
	const struct sim_member *member = walk->member;
	const struct sim_member *owner = sim_host_named(liveness->cluster, walk->service->owner);
	struct sim_served *subject = &liveness->subjects[walk->unit];
	uint64_t silent_ns;

	if (owner == NULL) {
		return;
	}
	silent_ns = liveness->core_ns - subject->answered_ns[owner->number];
	if (subject->name[0] == '\0' || silent_ns <= report_ns(liveness) ||
		blx__currency_is_outdated(blx__group_currency(member->node->group)) ||
		sim_has_outdated_group(member, walk->name, walk->item) ||
		sim_record_read(member, BLX_RECORD_HOST, owner->name, &node) == 0 ||
		blx__service_verdict(walk->service, &node, 0, NULL) != BLX_VERDICT_READY) {
		return;
	}
	sim_liveness_spend(liveness, SIM_FALSELY_READY, &subject->ready, step_ns, READY_NS,
		"%s reports %s as ready on %s, where it has not answered for %llu ms", member->name,
		walk->name, owner->name, (ull)(silent_ns / SIM_MS));
}

void sim_subjects_observe(struct sim_liveness *liveness)
{
	for (unsigned i = 0; i < SIM_UNITS; i++) {
		if (liveness->subjects[i].name[0] != '\0') {
			liveness->subjects[i].recent_hosts |= find_answering(liveness, i);
		}
	}
}

void sim_subjects_poll(struct sim_liveness *liveness, uint64_t step_ns)
{
	struct sim_cluster *cluster = liveness->cluster;
	struct walk walk = {.member = sim_cluster_any(cluster, &liveness->user.guest.rng)};

	for (unsigned i = 0; i < SIM_UNITS; i++) {
		if (liveness->subjects[i].name[0] != '\0') {
			judge_subject(liveness, i, step_ns);
		}
	}
	while (walk.member != NULL && !sim_env_paused(&walk.member->env) && walk_next(&walk)) {
		judge_record(liveness, &walk, step_ns);
	}
}
