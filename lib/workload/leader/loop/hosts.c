/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/loop/hosts.h"

#include "cluster/group/checkpoints.h"
#include "cluster/group/group.h"
#include "cluster/group/leader_time.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "workload/host/decide/lease_fault.h"
#include "workload/leader/decide/boot.h"
#include "store/machine/region/region.h"
#include "store/record/cluster/fence_agent.h"
#include "store/record/cluster/probation.h"
#include "store/record/table/names.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A host repeats its cause. One that has missed this many repetitions may be dead by now. */
#define FAULT_REPEATS 5

/* A host without a lease asks on each tick. */
#define WAITING_NS (FAULT_REPEATS * BLX__LEASE_FAULT_EVERY_NS)

#define BOOT_MAX   (INT64_C(1) << 53) /* of the field in the record */

void blx__hosts_init(struct blx__hosts *hosts, struct blx__group *group)
{
	*hosts = (struct blx__hosts){.group = group};
}

/* ---- the list of hosts ----------------------------------------------------------- */

/* Forgets the renewals of a previous term. Hosts with transactions under way stay in the
 * list, because the end of those transactions is still reported. */
static void follow(struct blx__hosts *hosts)
{
	unsigned i;
	unsigned left = 0;

	if (hosts->term == blx__group_term(hosts->group) || !blx__group_is_leader(hosts->group)) {
		return;
	}
	hosts->term = blx__group_term(hosts->group);
	hosts->attests_since_ns = 0;
	memset(&hosts->needed, UINT8_MAX, sizeof hosts->needed); /* until the next tick */
	for (i = 0; i < hosts->count; i++) {
		hosts->list[i].kept_ns = 0;
		hosts->list[i].lapsed_ns = 0;
		hosts->list[i].unused_ns = 0;
		hosts->list[i].attester = (struct blx__attester){.has_attested = false};
		if (hosts->list[i].taking > 0) {
			hosts->list[left++] = hosts->list[i];
		}
	}
	POST(left <= hosts->count);
	hosts->count = left;
}

static struct blx__host_kept *host_of(struct blx__hosts *hosts, const char *name, bool make)
{
	unsigned i;

	follow(hosts);
	for (i = 0; i < hosts->count; i++) {
		if (strcmp(hosts->list[i].name, name) == 0) {
			return &hosts->list[i];
		}
	}
	if (!make || hosts->count == BLX__HOSTS_MAX) {
		return NULL;
	}
	PRE(strlen(name) < BLX_NAME_SIZE); /* or two hosts could share a lease */
	hosts->list[hosts->count] = (struct blx__host_kept){.kept_ns = 0};
	(void)snprintf(hosts->list[hosts->count].name, BLX_NAME_SIZE, "%s", name);
	return &hosts->list[hosts->count++];
}

uint64_t blx__hosts_kept_ns(struct blx__hosts *hosts, const char *name)
{
	const struct blx__host_kept *host = host_of(hosts, name, false);

	return host != NULL ? host->kept_ns : 0;
}

uint64_t blx__hosts_lapsed_ns(struct blx__hosts *hosts, const char *name)
{
	const struct blx__host_kept *host = host_of(hosts, name, false);

	return host != NULL ? host->lapsed_ns : 0;
}

/* A process asks for a second renewal only when its first has taken effect (decide/lease_fault.h).
 * But each new process asks for a first one, and may end before it can tell of any fault. */
static bool renews_in_vain(struct blx__hosts *hosts, const struct blx__host_kept *host)
{
	return host->unused_ns != 0 && host->kept_ns - host->unused_ns >= host->lease_ns &&
	       blx__leader_time_ns(hosts->group) - host->kept_ns < host->lease_ns;
}

const char *blx__hosts_lease_fault(struct blx__hosts *hosts, const char *name)
{
	const struct blx__host_kept *host = host_of(hosts, name, false);

	if (host == NULL) {
		return NULL;
	}
	if (host->fault[0] != '\0' && blx__group_now_ns(hosts->group) - host->fault_ns <
					      FAULT_REPEATS * BLX__LEASE_FAULT_EVERY_NS) {
		return host->fault;
	}
	return renews_in_vain(hosts, host)
		       ? "none of its renewals takes effect; its member may keep crashing"
		       : NULL;
}

struct blx__attester blx__hosts_attester(struct blx__hosts *hosts, const char *name)
{
	const struct blx__host_kept *host = host_of(hosts, name, false);

	if (hosts->attests_since_ns == 0) {
		hosts->attests_since_ns = blx__leader_time_ns(hosts->group);
	}
	return host != NULL && host->attester.has_attested
		       ? host->attester
		       : (struct blx__attester){.heard_ns = hosts->attests_since_ns};
}

int64_t blx__hosts_waiting_boot(struct blx__hosts *hosts, const char *name)
{
	const struct blx__host_kept *host = host_of(hosts, name, false);

	return host != NULL && host->waiting_boot != 0 &&
			       blx__group_now_ns(hosts->group) - host->waiting_ns < WAITING_NS
		       ? host->waiting_boot
		       : 0;
}

/* ---- transactions that take something from a host -------------------------------- */

bool blx__hosts_take(struct blx__hosts *hosts, const char *name)
{
	struct blx__host_kept *host = host_of(hosts, name, true);

	if (host == NULL) {
		return false;
	}
	host->taking++;
	return true;
}

void blx__hosts_taken(struct blx__hosts *hosts, const char *name, int code)
{
	struct blx__host_kept *host = host_of(hosts, name, false);

	INVARIANT(host != NULL && host->taking > 0);
	host->taking--;
	if (code != 0 && code != BLX_ECONFLICT) {
		/* The transaction may still be in the log and be applied. If so, its index is
		 * not after the current end of the log. */
		host->settled = blx__raft_last(blx__group_raft(hosts->group));
	}
}

/* ---- a cluster that is not the primary -------------------------------------------- */

/* Another boot cannot tell what the boot with the lease runs. */
static bool has_reported(const char *name, void *data)
{
	struct blx__hosts *hosts = data;
	const struct blx__host_kept *host = host_of(hosts, name, false);

	return host != NULL && host->halted_in == hosts->generation &&
	       blx__halt_has_expired(&hosts->halt, blx__group_inside(hosts->group).tree,
		       host->halted_lease_ms,
		       (int64_t)(blx__leader_time_ns(hosts->group) - hosts->generation_ns));
}

static bool is_of_generation(const char *key, struct blx__checkpoint *checkpoint, void *data)
{
	(void)checkpoint;
	return strcmp(key, data) == 0;
}

/* The demotion itself bars all renewals, so any leader's count may go on. */
static void share_halt_wait(struct blx__hosts *hosts)
{
	int64_t stop_ms = hosts->halt.stop_ms != 0 ? hosts->halt.stop_ms : BLX__STOP_TIMEOUT_MS;
	uint64_t recorded_ns;
	char key[24];

	(void)snprintf(key, sizeof key, "%" PRIu64, hosts->generation);
	blx__checkpoints_retain(hosts->group, BLX__CHECKPOINT_HALT, is_of_generation, key);
	recorded_ns = blx__checkpoints_get(hosts->group, BLX__CHECKPOINT_HALT, key).since_ns;
	if (recorded_ns != 0 && recorded_ns < hosts->generation_ns) {
		hosts->generation_ns = recorded_ns;
	}
	if (recorded_ns != 0 ||
		blx__leader_time_ns(hosts->group) - hosts->generation_ns >=
			BLX__CHECKPOINTS_PATIENCE_TIMEOUTS * blx__group_timeout_ns(hosts->group)) {
		blx__checkpoints_record(hosts->group, BLX__CHECKPOINT_HALT, key,
			(struct blx__checkpoint){.since_ns = hosts->generation_ns,
				.length_ns =
					(uint64_t)blx__fence_ns(BLX__LEASE_MAX_MS, stop_ms, 0)});
	}
}

bool blx__hosts_are_halted(struct blx__hosts *hosts)
{
	struct blx__machine *machine = blx__group_machine(hosts->group);
	const struct blx__region *region = blx__machine_region(machine);
	uint64_t now = blx__leader_time_ns(hosts->group);

	if (region->role == BLX__REGION_PRIMARY) {
		return false;
	}
	INVARIANT(region->generation != 0);
	if (hosts->generation != region->generation) {
		hosts->generation = region->generation;
		hosts->generation_ns = now;
		hosts->halt = (struct blx__halt){.has_reported = has_reported, .data = hosts};
	}
	/* The wait for a silent host depends on the records of all services. */
	if (blx__holdings_have_all_services(blx__machine_inside(machine).holdings) &&
		blx__plan_is_halted(&hosts->halt, blx__machine_inside(machine).tree,
			(int64_t)(now - hosts->generation_ns))) {
		return true;
	}
	share_halt_wait(hosts);
	return false;
}

/* Returns false if the cluster is the primary. */
static bool refuse_unless_primary(struct blx__hosts *hosts, struct blx__request *request)
{
	if (blx__machine_is_primary(blx__group_machine(hosts->group))) {
		return false;
	}
	blx__request_fail(
		request, BLX_EREADONLY, "renew a host lease: this cluster is not the primary");
	return true;
}

/* ---- renewals -------------------------------------------------------------------- */

/* The body of a BLX__OP_HOST_KEEP: name, id, halted_in, fault, u8 flags, boot, and the two sets of
 * the attestation if the host has one.
 *
 * Up to cluster version 5 it ends earlier. A renewal ends after the id, and a report of a halt
 * after halted_in. A request that ends with a fault renews nothing. One that ends with an empty
 * fault is a renewal that leaves the last fault in force. */
struct body {
	char name[BLX_NAME_SIZE];
	uint64_t id;
	uint64_t halted_in;
	char fault[BLX__LEASE_FAULT_SIZE];
	bool keeps_fault;
	bool is_only_status;
	bool is_after_lapse;
	bool is_before_first;
	int64_t boot; /* 0: the request names none */
	bool attests;
	struct blx__attestation attestation;
};

static void group_set_decode(struct blx__reader *reader, struct blx__group_set *ret_set)
{
	for (size_t i = 0; i < sizeof ret_set->bits; i++) {
		ret_set->bits[i] = blx__get_u8(reader);
	}
}

static bool tail_decode(struct blx__reader *reader, struct body *body)
{
	uint8_t flags = blx__get_u8(reader);

	body->is_before_first = (flags & BLX__KEEP_BEFORE_FIRST) != 0;
	flags &= (uint8_t)~BLX__KEEP_BEFORE_FIRST;
	body->keeps_fault = false;
	body->is_only_status = flags == BLX__KEEP_ONLY_STATUS;
	body->is_after_lapse = flags == BLX__KEEP_AFTER_LAPSE;
	body->boot = (int64_t)blx__get_u64(reader);
	body->attests = blx__reader_left(reader) > 0;
	if (body->attests) {
		group_set_decode(reader, &body->attestation.covered);
		group_set_decode(reader, &body->attestation.led);
	}
	return flags <= BLX__KEEP_AFTER_LAPSE && body->boot > 0 && body->boot <= BOOT_MAX;
}

static bool body_decode(const struct blx__request *request, struct body *ret_body)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	BLX__CLEANUP_FREE char *name = blx__get_text(&reader, BLX_NAME_SIZE - 1);
	BLX__CLEANUP_FREE char *fault = NULL;
	struct body body = {.id = blx__get_u64(&reader)};

	body.halted_in = blx__reader_left(&reader) > 0 ? blx__get_u64(&reader) : 0;
	if (blx__reader_left(&reader) > 0) {
		fault = blx__get_text(&reader, sizeof body.fault - 1);
		if (fault == NULL) {
			return false;
		}
		body.keeps_fault = fault[0] == '\0';
		body.is_only_status = !body.keeps_fault;
		memcpy(body.fault, fault, strlen(fault));
		blx__text_cut_whole(body.fault);
	}
	if (blx__reader_left(&reader) > 0) {
		if (!tail_decode(&reader, &body)) {
			return false;
		}
	} else if (fault != NULL && body.halted_in != 0) {
		return false;
	}
	if (!blx__reader_done(&reader) || name == NULL || name[0] == '\0') {
		return false;
	}
	memcpy(body.name, name, strlen(name));
	*ret_body = body;
	return true;
}

/* What the node's record says of a request. */
struct standing {
	/* The record is that of this member's node, and the node is not evicted. The host of a
	 * previous member with the same name may still run the services of the record. A host that
	 * is being powered off may only report that it is halted. */
	bool is_known;
	bool is_other_boot; /* the lease belongs to another boot */
	bool is_fencing;    /* by its probation */
	int64_t lease_ms;
};

static struct standing standing_of(struct blx__group *group, const struct body *body)
{
	BLX__CLEANUP_FREE struct blx__host *info = blx__malloc(sizeof *info);
	uint64_t revision;
	int64_t boot;

	if (info == NULL || !blx__hosts_record(group, body->name, info, &revision)) {
		return (struct standing){.is_known = false};
	}
	blx__free(info->extra);
	boot = blx__lease_boot_of(blx__group_inside(group).tree, info);
	return (struct standing){
		.is_known = !info->evicted && (uint64_t)info->member == body->id &&
			    blx__group_member_id(group, body->name) == body->id &&
			    (body->halted_in != 0 || !blx__fencing_bars_lease(&info->fencing)),
		.is_other_boot = boot != 0 && boot != body->boot,
		.is_fencing = info->probation == BLX__PROBATION_FENCING &&
			      blx__setting_of(blx__group_inside(group).tree,
				      BLX__SETTING_VERSION) >= BLX__FORMAT_HOST_PROBATION,
		.lease_ms = info->lease > 0 ? info->lease : BLX__LEASE_MAX_MS};
}

static void take_attestation(
	struct blx__hosts *hosts, struct blx__host_kept *host, const struct body *body)
{
	struct blx__attester *attester = &host->attester;

	hosts->has_news = hosts->has_news || !attester->has_attested ||
			  memcmp(&attester->last.covered, &body->attestation.covered,
				  sizeof attester->last.covered) != 0;
	host->member = body->id;
	attester->last = body->attestation;
	attester->has_attested = true;
	attester->heard_ns = blx__leader_time_ns(hosts->group);
	blx__attestation_gap_follow(
		&attester->gap, &attester->last, &hosts->needed, attester->heard_ns);
}

/* Takes what the request says of the host. Returns false if it also asks for a lease. */
static bool take_report(struct blx__hosts *hosts, struct blx__host_kept *host,
	const struct body *body, const struct standing *standing)
{
	if (body->halted_in != 0) {
		host->halted_in = body->halted_in;
		host->halted_lease_ms = standing->is_other_boot ? standing->lease_ms : 0;
		return true;
	}
	if (standing->is_other_boot && body->fault[0] == '\0') {
		return body->is_only_status;
	}
	hosts->has_news = hosts->has_news || host->kept_ns == 0;
	if (!body->is_before_first && !standing->is_other_boot) {
		host->unused_ns = 0;
	}
	if (body->attests && !standing->is_other_boot) {
		take_attestation(hosts, host, body);
	}
	if (!body->keeps_fault) {
		hosts->has_news = hosts->has_news || strcmp(host->fault, body->fault) != 0;
		memcpy(host->fault, body->fault, sizeof host->fault);
		host->fault_ns = blx__group_now_ns(hosts->group);
	}
	return body->is_only_status;
}

/* The request renews nothing, so the wait for the boot with the lease goes on (decide/boot.h). */
static void refuse_boot(struct blx__hosts *hosts, struct blx__host_kept *host,
	const struct body *body, struct blx__request *request)
{
	hosts->has_news = hosts->has_news || host->waiting_boot != body->boot;
	host->waiting_boot = body->boot;
	host->waiting_ns = blx__group_now_ns(hosts->group);
	blx__request_fail(request, BLX_EINUSE,
		"renew the host lease of %s: another boot has it, and may still run services",
		body->name);
}

/* A pass may miss a short lapse, and only the host knows when a renewal has taken effect. */
static void note_renewal(struct blx__hosts *hosts, struct blx__host_kept *host,
	const struct body *body, const struct standing *standing)
{
	uint64_t now = blx__leader_time_ns(hosts->group);
	uint64_t lease_ns = (uint64_t)standing->lease_ms * BLX__NS_PER_MS;

	INVARIANT(host->kept_ns <= now);
	if (body->is_after_lapse || (host->kept_ns != 0 && now - host->kept_ns >= lease_ns)) {
		host->lapsed_ns = now;
		hosts->has_news = true;
	}
	if (body->is_before_first && host->unused_ns == 0) {
		host->unused_ns = now;
	}
	host->kept_ns = now;
	host->lease_ns = lease_ns;
	hosts->has_news = hosts->has_news || renews_in_vain(hosts, host);
	host->waiting_boot = 0;
}

void blx__hosts_hear(struct blx__hosts *hosts, struct blx__request *request)
{
	struct blx__group *group = hosts->group;
	struct blx__host_kept *host;
	struct body body;
	const char *name = body.name;
	struct standing standing;

	if (!body_decode(request, &body)) {
		blx__request_fail(
			request, BLX_EPROTO, "renew a host lease: the request is malformed");
		return;
	}
	if (request->subject.kind == BLX__SUBJECT_MEMBER &&
		strcmp(request->subject.name, name) != 0) {
		blx__request_fail(request, BLX_EPERM,
			"renew the host lease of %s: %s is another host", name,
			request->subject.name);
		return;
	}
	if (body.halted_in == 0 && refuse_unless_primary(hosts, request)) {
		return;
	}
	standing = standing_of(group, &body);
	/* unknown hosts must not use up the list */
	host = standing.is_known ? host_of(hosts, name, true) : NULL;
	if (host != NULL && take_report(hosts, host, &body, &standing)) {
		blx__request_finish(request, &(struct blx__response){.code = 0});
		return;
	}
	if (host != NULL && standing.is_other_boot) {
		refuse_boot(hosts, host, &body, request);
		return;
	}
	if (host == NULL || host->taking > 0 || standing.is_fencing ||
		host->settled > blx__raft_applied(blx__group_raft(group))) {
		blx__log(BLX__LOG_DEBUG, "hosts", "%s: refused to renew the host lease of %s: %s",
			blx__group_own_name(group), name,
			!standing.is_known ? "it is not a node, was declared dead or is fenced"
			: host == NULL     ? "there are too many hosts"
			: host->taking > 0 || standing.is_fencing
				? "a service is being taken from it"
				: "a service may still be taken from it");
		blx__request_fail(request, BLX_EBUSY,
			"renew the host lease of %s: its services are being moved to other nodes, "
			"or it was declared dead",
			name);
		return;
	}
	note_renewal(hosts, host, &body, &standing);
	(void)blx__checkpoints_clear(group, BLX__CHECKPOINT_HOST, name); /* the answer asks again */
	blx__group_read(group, request);
}

void blx__hosts_answer(struct blx__hosts *hosts, struct blx__request *request)
{
	struct blx__response response = {
		.revision = blx__checkpoints_revision_before(hosts->group)};
	struct standing standing = {.is_known = false};
	struct body body;

	if (!blx__group_is_leader(hosts->group)) {
		blx__request_fail(request, BLX_ENOTLEADER,
			"renew a host lease: %s is no longer the leader",
			blx__group_own_name(hosts->group));
		return;
	}
	if (refuse_unless_primary(hosts, request)) {
		return;
	}
	/* Only now does the replica have each order that preceded the request. */
	if (body_decode(request, &body)) {
		standing = standing_of(hosts->group, &body);
	}
	if (!standing.is_known || standing.is_other_boot) {
		blx__request_fail(request, BLX_EBUSY,
			"renew a host lease: the node was declared dead, is being powered off, or "
			"has booted again");
	} else if (!blx__checkpoints_clear(hosts->group, BLX__CHECKPOINT_HOST, body.name)) {
		blx__request_fail(request, BLX_EBUSY,
			"renew the host lease of %s: the checkpoint of its silence is being "
			"removed",
			body.name);
	} else {
		blx__request_finish(request, &response);
	}
}
