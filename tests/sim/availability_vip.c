/* SPDX-License-Identifier: Apache-2.0 */
/* The rules for the address of a deployment. See availability.h. address.c judges "never twice". */
#include "availability.h"

#include "store/record/deployment/vip.h"
#include "store/record/service/ready.h"
#include "store/record/service/waiver.h"

static uint64_t now_of(const struct sim_availability *judge)
{
	return judge->cluster->world->now_ns;
}

void sim_vip_see_copy(struct sim_availability *judge, const struct blx__service *before,
	const struct blx__service *after)
{
	const struct sim_member *host = sim_host_named(judge->cluster, blx__copy_node(before));

	if (host != NULL && blx__service_is_ready(before) && !blx__service_is_ready(after)) {
		judge->vip.ready_ns[host->number] = 0;
	}
}

void sim_vip_note_copy(struct sim_availability *judge, const struct sim_claim *claim)
{
	if (claim->host != NULL && blx__service_is_ready(claim->service)) {
		unsigned host = claim->host->number;

		judge->vip.ready |= 1U << host;
		judge->vip.answering |=
			(unsigned)(judge->instances[host][claim->unit].answering_ns != 0) << host;
	}
}

static bool has_long_been_ready(const struct sim_availability *judge, unsigned host)
{
	return judge->vip.ready_ns[host] != 0 &&
	       sim_is_late(judge, judge->vip.ready_ns[host], SIM_REPORT_NS);
}

enum sim_excuse sim_vip_excuse_leaving(const struct sim_availability *judge,
	const struct sim_member *host, const struct blx__service *after)
{
	if (after->wanted != BLX_SERVICE_RUNNING) {
		return SIM_EXCUSE_COMMAND;
	}
	return has_long_been_ready(judge, host->number) ? SIM_JUDGED : SIM_EXCUSE_NO_READY_COPY;
}

/* Returns whether a host other than except has a copy that answers, and could take the address. */
static bool has_taker(const struct sim_availability *judge, const struct sim_member *except)
{
	for (unsigned i = 0; i < judge->cluster->count; i++) {
		struct sim_member *host = &judge->cluster->members[i];

		if (host != except && (judge->vip.answering >> i & 1) != 0 &&
			has_long_been_ready(judge, i) && sim_host_fits(judge, host, SIM_VIP_UNIT)) {
			return true;
		}
	}
	return false;
}

/* This needs no calm: the leader takes the address at once, whatever its host then does. From a
 * former member it does so after the fence, also if a new host has taken the name. */
static void judge_loss(struct sim_availability *judge, const struct sim_claim *claim)
{
	uint64_t since_ns;

	if (claim->host == NULL || claim->node == NULL || claim->node->gone ||
		(judge->vip.ready >> claim->host->number & 1) != 0 ||
		blx__service_is_suspended(claim->service) ||
		judge->conditions.hosts[claim->host->number].is != SIM_HOST_SOUND ||
		!has_taker(judge, claim->host)) {
		judge->vip.misplaced_ns = now_of(judge);
		return;
	}
	since_ns = judge->vip.misplaced_ns;
	for (unsigned i = 0; i < judge->cluster->count; i++) {
		since_ns =
			sim_later_ns(since_ns, sim_conditions_since(&judge->conditions, i).at_ns);
	}
	if (sim_is_late(judge, since_ns, SIM_REPORT_NS)) {
		sim_fail(judge->cluster->world,
			"address: %s keeps the address without a ready copy, though another has "
			"one",
			claim->host->name);
	}
}

static bool answers(const struct sim_availability *judge)
{
	for (unsigned i = 0; i < judge->cluster->count; i++) {
		if (judge->instances[i][SIM_VIP_UNIT].answering_ns != 0 &&
			(judge->vip.answering >> i & 1) != 0) {
			return true;
		}
	}
	return false;
}

/* The name of the address sorts after those of the copies, so this poll has noted them. */
enum sim_excuse sim_vip_judge(struct sim_availability *judge, const struct sim_claim *claim)
{
	for (unsigned i = 0; i < judge->cluster->count; i++) {
		uint64_t *ready_ns = &judge->vip.ready_ns[i];

		if ((judge->vip.ready >> i & 1) == 0) {
			*ready_ns = 0;
		} else if (*ready_ns == 0) {
			*ready_ns = now_of(judge);
		}
	}
	judge_loss(judge, claim);
	return sim_recovery_judge_vip(judge, claim, answers(judge), has_taker(judge, NULL));
}
