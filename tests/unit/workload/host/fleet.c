/* SPDX-License-Identifier: Apache-2.0 */
#include "fleet.h"

#include "store/machine/region/region.h"

struct fleet fleet;

struct report {
	uint64_t number;
	int code;
};

static uint64_t mono_ns(void *data)
{
	return fleet.now_ns;
}

static uint64_t suspended_ns(void *data)
{
	return 0;
}

static int64_t wall_ns(void *data)
{
	return (int64_t)fleet.now_ns;
}

static int apply(const struct blx__txn *txn)
{
	return feed_apply(&fleet.feed, txn);
}

/* ---- hosts ---------------------------------------------------------------------- */

static struct blx__image *agent_pin(void *data)
{
	struct fleet_host *host = data;

	return host->image != NULL ? blx__image_ref(host->image)
				   : blx__machine_pin(fleet.feed.machine);
}

static uint64_t agent_revision(void *data)
{
	struct fleet_host *host = data;

	return host->image != NULL ? blx__image_meta(host->image)->revision
				   : blx__machine_revision(fleet.feed.machine);
}

static bool agent_submit(const struct blx__txn *txn, uint64_t number, void *data)
{
	struct fleet_host *host = data;
	struct report report = {.number = number};

	if (host->image == NULL) {
		report.code = fleet.apply(txn);
		blx__buf_append(&host->reports, &report, sizeof report);
	}
	return host->image == NULL;
}

static void agent_wake(void *data)
{
}

int fleet_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	if (((struct fleet_host *)units)->cannot_hold) {
		return blx__error_set(error, BLX_ENOSPC, "hold: no space");
	}
	((struct fleet_host *)units)->hold_until_ns = hold->until_ns;
	return 0;
}

int fleet_found(struct blx__units *units, blx__units_found cb, void *data)
{
	return 0;
}

void fleet_host_init(struct fleet_host *host, const struct blx__units_ops *ops)
{
	host->units.ops = ops;
	blx__buf_init(&host->reports);
	blx__agent_init(&host->agent, &fleet.agent_ops, host, &host->units, host->name);
}

void fleet_host_finish(struct fleet_host *host)
{
	blx__agent_finish(&host->agent);
	blx__buf_finish(&host->reports);
	blx__image_unref(host->image);
	host->image = NULL;
}

static struct blx__lease_facts lease_facts(const struct fleet_host *host)
{
	return (struct blx__lease_facts){.has_lapsed = host->agent.hold_code != 0,
		.owes_hold = blx__agent_owes_hold(&host->agent),
		.hold_error = host->agent.hold_error};
}

/* As host/steward does. */
static void renew(struct fleet_host *host)
{
	struct blx__lease_facts facts = lease_facts(host);

	host->heard_ns = fleet.now_ns;
	host->agent.lacks_lease = blx__lease_fault(&facts, host->fault);
	if (!host->lacks_node && blx__lease_may_renew(&facts)) {
		host->kept_ns = fleet.now_ns;
		blx__agent_lease(&host->agent, fleet.now_ns + fleet.lease_ns);
	}
}

void fleet_host_step(struct fleet_host *host)
{
	if (host->image == NULL) {
		blx__agent_stand_down(&host->agent, !blx__machine_is_primary(fleet.feed.machine));
	}
	if (host->image == NULL && host->member != 0 && !host->agent.stands_down) {
		renew(host);
	}
	if (host->member != 0) { /* a removed member keeps its id */
		host->agent.member = (int64_t)host->member;
	}
	blx__agent_look(&host->agent);
	for (size_t i = 0; i < host->reports.len / sizeof(struct report); i++) {
		const struct report *reports = (void *)host->reports.data;

		blx__agent_ended(&host->agent, reports[i].number, reports[i].code);
	}
	blx__buf_reset(&host->reports);
}

/* ---- leaders -------------------------------------------------------------------- */

static uint64_t leader_member(const char *name, uint64_t *ret_heard_ns, void *data)
{
	const struct fleet_host *host = fleet.find(name);

	*ret_heard_ns = host != NULL ? host->heard_ns : 0;
	return host != NULL ? host->member : 0;
}

/* Only the leader of the system group renews leases. */
static uint64_t leader_kept_ns(const char *name, void *data)
{
	const struct fleet_host *host = fleet.find(name);

	return host != NULL && data == fleet.leaders ? host->kept_ns : 0;
}

static const char *leader_lease_fault(const char *name, void *data)
{
	const struct fleet_host *host = fleet.find(name);

	return host != NULL && host->agent.lacks_lease ? host->fault : NULL;
}

static bool leader_route(const struct blx__txn *txn, void *data)
{
	fleet.submitted++;
	(void)fleet.apply(txn); /* a conflict is decided again */
	return true;
}

static bool leader_submit(const struct blx__txn *txn, const char *from, void *data)
{
	return leader_route(txn, data);
}

void fleet_lead(unsigned group, bool is_stirred)
{
	struct blx__reconcile *leader = &fleet.leaders[group];
	uint64_t term = group == 0 ? fleet.term : BLX__RECONCILE_REMOTE;

	if (is_stirred) {
		blx__reconcile_stir(leader);
	}
	blx__reconcile_tick(leader, blx__machine_is_primary(fleet.feed.machine) ? term : 0);
	for (; fleet.submitted > 0; fleet.submitted--) {
		blx__reconcile_ended(leader, 0);
	}
}

void fleet_restart_leaders(void)
{
	for (unsigned i = 0; i < FLEET_GROUPS_MAX; i++) {
		blx__reconcile_finish(&fleet.leaders[i]);
		blx__reconcile_init(&fleet.leaders[i], &fleet.leader_ops, &fleet.leaders[i]);
	}
}

/* ---- the whole ------------------------------------------------------------------ */

void fleet_init(uint64_t lease_ns)
{
	fleet = (struct fleet){.now_ns = 1000 * FLEET_S,
		.lease_ns = lease_ns,
		.term = 1,
		.agent_ops = {.mono_ns = mono_ns,
			.suspended_ns = suspended_ns,
			.time_ns = wall_ns,
			.pin = agent_pin,
			.revision = agent_revision,
			.submit = agent_submit,
			.wake = agent_wake},
		.leader_ops = {.mono_ns = mono_ns,
			.leader_ns = mono_ns,
			.wall_ns = wall_ns,
			.member = leader_member,
			.kept_ns = leader_kept_ns,
			.lease_fault = leader_lease_fault,
			.submit = leader_submit,
			.route = leader_route},
		.apply = apply};
	feed_init(&fleet.feed, 1 << 20);
	for (unsigned i = 0; i < FLEET_GROUPS_MAX; i++) {
		blx__reconcile_init(&fleet.leaders[i], &fleet.leader_ops, &fleet.leaders[i]);
	}
}

void fleet_finish(void)
{
	for (unsigned i = 0; i < FLEET_GROUPS_MAX; i++) {
		blx__reconcile_finish(&fleet.leaders[i]);
	}
	feed_finish(&fleet.feed);
}
