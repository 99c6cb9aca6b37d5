/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the rules of recovery and of no harm expect of a service in a colocation, by the table of
 * docs/operate/services.md. colocator.c judges that the services are never apart.
 */
#include "availability.h"

#include "meddler.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

static uint64_t now_of(const struct sim_availability *judge)
{
	return judge->cluster->world->now_ns;
}

static bool are_partners(const struct sim_availability *judge, unsigned a, unsigned b)
{
	return a != b && judge->partners[a].colocation[0] != '\0' &&
	       strcmp(judge->partners[a].colocation, judge->partners[b].colocation) == 0;
}

void sim_colocation_see(struct sim_availability *judge, unsigned unit, const char *name,
	const struct blx__service *after)
{
	struct sim_partner *partner = &judge->partners[unit];

	(void)snprintf(partner->name, sizeof partner->name, "%s", name);
	memcpy(partner->colocation, after->colocation, sizeof partner->colocation);
	memcpy(partner->owner, after->owner, sizeof partner->owner);
	partner->must_move = after->prefer[0] != '\0' ||
			     (after->failures_max > 0 && after->failures >= after->failures_max &&
				     after->seen != BLX_SERVICE_RUNNING);
	partner->moving_ns = partner->must_move ? now_of(judge) : partner->moving_ns;
}

void sim_colocation_see_migration(
	struct sim_availability *judge, const struct blx__item *item, bool is_new)
{
	json_t *record = json_loadb((const char *)blx__item_value(item), item->value_len, 0, NULL);
	const char *name = json_string_value(json_object_get(record, "service"));

	for (unsigned i = 0; name != NULL && i < SIM_UNITS; i++) {
		struct sim_partner *partner = &judge->partners[i];

		if (strcmp(partner->name, name) == 0 && (is_new || partner->migrations > 0)) {
			partner->migrations =
				is_new ? partner->migrations + 1 : partner->migrations - 1;
		}
	}
	json_decref(record);
}

/* ---- no harm -------------------------------------------------------------------- */

/* A migration begins by taking the partners that are not known to run. */
enum sim_excuse sim_colocation_excuse_taking(const struct sim_availability *judge,
	const struct sim_member *host, unsigned unit, const struct blx__service *service)
{
	for (unsigned i = 0; i < SIM_UNITS; i++) {
		const struct sim_partner *partner = &judge->partners[i];
		uint64_t unfit_ns = judge->instances[host->number][i].unfit_ns;

		if (!are_partners(judge, unit, i)) {
			continue;
		}
		if (partner->owner[0] != '\0' && strcmp(partner->owner, host->name) != 0) {
			return SIM_EXCUSE_JOINS_COLOCATION;
		}
		if (partner->must_move || partner->moving_ns == now_of(judge) ||
			(partner->migrations > 0 && service->seen != BLX_SERVICE_RUNNING) ||
			(unfit_ns != 0 &&
				!sim_is_late(judge, unfit_ns, SIM_CARRIER_NS + SIM_REPORT_NS))) {
			return SIM_EXCUSE_PARTNER_MOVES;
		}
	}
	return SIM_JUDGED;
}

/* ---- recovery ------------------------------------------------------------------- */

/* A service joins the others on their node. It takes them to another node only if it has had to
 * leave theirs: a start moves no running service, and a drain migrates them all. */
static unsigned hosts_beside(const struct sim_availability *judge, const struct sim_claim *claim,
	const struct sim_member *home, unsigned common)
{
	unsigned bit = 1U << home->number;

	if ((sim_fitting_hosts(judge, claim->unit) & bit) != 0) {
		return bit;
	}
	return (judge->takes_work & bit) != 0 && claim->service->node[0] != '\0' ? common : 0;
}

enum sim_excuse sim_colocation_note(
	struct sim_availability *judge, const struct sim_claim *claim, unsigned *hosts)
{
	static struct sim_records records;
	struct sim_gap *gap = &judge->gaps[claim->unit];
	const struct sim_member *home = NULL;
	enum sim_excuse excuse = SIM_JUDGED;
	uint64_t stops_ns = 0;

	for (unsigned i = 0; i < SIM_UNITS; i++) {
		struct sim_claim partner = {
			.member = claim->member, .name = judge->partners[i].name, .unit = i};
		enum sim_cause cause;

		if (!are_partners(judge, claim->unit, i) ||
			!sim_availability_read(
				judge, BLX_RECORD_SERVICE, partner.name, &records.service)) {
			continue;
		}
		sim_claim_complete(judge, judge->records, &partner, &records);
		cause = sim_cause_of_claim(judge, &partner);
		sim_gap_follow(judge, gap, &partner);
		stops_ns += sim_move_ns(partner.service);
		if (cause == SIM_CAUSE_SILENT || cause == SIM_CAUSE_DISK) {
			sim_gap_note_host(judge, gap, &partner, cause);
		} else if (partner.host != NULL && partner.service->wanted == BLX_SERVICE_RUNNING) {
			home = partner.host;
		}
		if (partner.service->wanted == BLX_SERVICE_RUNNING) {
			*hosts &= sim_fitting_hosts(judge, i);
		}
		excuse = sim_first_excuse(excuse, sim_excuse_placement(judge, &partner));
	}
	gap->partners_ns = sim_later_ns(gap->partners_ns, stops_ns);
	*hosts = home != NULL ? hosts_beside(judge, claim, home, *hosts) : *hosts;
	return excuse;
}
