/* SPDX-License-Identifier: Apache-2.0 */
#include "data_operator.h"

#include "availability.h"
#include "meddler.h"
#include "operators.h"
#include "store/record/service/health_check.h"
#include "store/record/service/ready.h"

#include <stdio.h>
#include <string.h>

/* ---- definitions ---------------------------------------------------------------- */

static void declare(const struct sim_dataset *set, struct blx__service *service)
{
	if (set->has_parts) {
		(void)snprintf(
			service->parts[0], sizeof service->parts[0], "srv-%s.mount", set->name);
		service->parts_count = 1;
	}
	if (set->kind != BLX__DATA_NONE) {
		(void)snprintf(service->data.path, sizeof service->data.path, "%s", set->path);
		(void)snprintf(service->data.drbd, sizeof service->data.drbd, "%s",
			set->kind == BLX__DATA_DRBD ? set->name : "");
		service->data.shared = set->kind == BLX__DATA_SHARED;
		service->data.replicated = set->kind == BLX__DATA_REPLICATED;
	}
}

static bool define(struct blx__rng *rng, const struct sim_dataset *set, struct sim_call *call)
{
	static struct blx__service service;
	bool may_delay = !set->was_declared && !set->has_parts && !sim_dataset_is_replicated(set);

	memset(&service, 0, sizeof service);
	sim_service_set_unit(&service, set->name);
	service.stop_timeout = (int64_t)sim_spread(rng, 10, 200);
	service.failures_max = (int64_t)blx__rng_below(rng, 4);
	if (sim_chance(rng, 300)) {
		sim_readiness_define(rng, &service, set->unit);
	}
	if (!may_delay || sim_chance(rng, 750)) {
		declare(set, &service);
	}
	call->then = SIM_SERVICE_START;
	return sim_call_with_record(
		call, SIM_SERVICE_DEFINE, set->name, BLX_RECORD_SERVICE, &service);
}

static bool lacks_declaration(const struct sim_dataset *set, const struct blx__service *service)
{
	return set->kind != BLX__DATA_NONE && service->data.path[0] == '\0';
}

static bool declare_later(const struct sim_dataset *set, struct sim_call *call)
{
	return sim_call_with_json(call, SIM_SERVICE_SET, set->name,
		"{\"data\": {\"path\": \"%s\", \"shared\": %s}}", set->path,
		set->kind == BLX__DATA_SHARED ? "true" : "false");
}

/* ---- copies --------------------------------------------------------------------- */

static const char *any_node(struct blx__rng *rng, const struct sim_cluster *cluster)
{
	return cluster->members[blx__rng_below(rng, cluster->count)].name;
}

static bool set_state(
	const struct sim_dataset *set, const char *node, int state, struct sim_call *call)
{
	call->data_state = state;
	return sim_call_at(call, SIM_SERVICE_SET_DATA_STATE, set->name, node);
}

/* Prefers a node with all writes. */
static bool accept_best(struct sim_dataset *set, struct sim_call *call)
{
	const struct sim_member *best = NULL;

	for (unsigned i = 0; i < set->all->cluster->count; i++) {
		if (sim_datasets_has_node(set->all, i) &&
			(best == NULL || sim_dataset_is_complete(set, sim_dataset_find(set, i)))) {
			best = &set->all->cluster->members[i];
		}
	}
	return best != NULL && set_state(set, best->name, BLX_DATA_ACCEPTED, call);
}

/* Returns a node other than that of the last start; NULL: none. */
static const struct sim_member *other_node(struct blx__rng *rng, const struct sim_dataset *set)
{
	const struct sim_cluster *cluster = set->all->cluster;
	unsigned first = (unsigned)blx__rng_below(rng, cluster->count);

	for (unsigned i = 0; i < cluster->count; i++) {
		unsigned host = (first + i) % cluster->count;

		if (host != set->writer && sim_datasets_has_node(set->all, host)) {
			return &cluster->members[host];
		}
	}
	return NULL;
}

static bool move(struct blx__rng *rng, const struct sim_dataset *set,
	const struct blx__service *service, struct sim_call *call)
{
	const struct sim_member *leader = sim_cluster_leader(set->all->cluster);
	const struct sim_member *target = sim_chance(rng, 800) ? other_node(rng, set) : NULL;
	const char *node = target != NULL ? target->name : any_node(rng, set->all->cluster);

	if (leader != NULL && sim_chance(rng, 800) && sim_change_node(NULL, leader, node, call)) {
		return true; /* the other operators drain nodes all the time */
	}
	if (set->kind != BLX__DATA_LOCAL || sim_chance(rng, 100)) {
		return sim_call_at(call, SIM_SERVICE_MIGRATE, set->name, node);
	}
	if (service->owner[0] != '\0' && sim_chance(rng, 150)) {
		call->then = SIM_HOST_SET;
		call->deadline_ms = sim_chance(rng, 300) ? (uint32_t)sim_spread(rng, 1, 1000) : 0;
		return sim_call_with_json(
			call, SIM_HOST_DRAIN, service->owner, "{\"copy_data\": true}");
	}
	call->how.copy_disks = 1;
	call->how.replace_disks = sim_chance(rng, 400);
	return sim_call_at(call, SIM_SERVICE_MIGRATE_DATA, set->name, node);
}

/* ---- among the faults ----------------------------------------------------------- */

static bool choose_for_stopped(struct blx__rng *rng, const struct sim_dataset *set,
	const struct blx__service *service, struct sim_call *call)
{
	switch (blx__rng_below(rng, 10)) {
	case 0:
	case 1:
		return sim_call_on(call, SIM_SERVICE_REMOVE, set->name);
	case 2:
		return set_state(set, any_node(rng, set->all->cluster), BLX_DATA_ACCEPTED, call);
	case 3:
	case 4:
	case 5:
		return move(rng, set, service, call);
	default:
		return sim_call_on(call, SIM_SERVICE_START, set->name);
	}
}

static bool choose_for_wanted(struct blx__rng *rng, struct sim_dataset *set,
	const struct blx__service *service, struct sim_call *call)
{
	if (service->reason == BLX_REASON_NO_DATA &&
		sim_chance(rng, set->may_need_operator ? 400 : 20)) {
		return sim_chance(rng, 700) ? accept_best(set, call)
					    : set_state(set, any_node(rng, set->all->cluster),
						      BLX_DATA_ACCEPTED, call);
	}
	switch (blx__rng_below(rng, 24)) {
	case 0:
		return sim_call_on(call, SIM_SERVICE_STOP, set->name);
	case 1:
		return sim_call_on(call, SIM_SERVICE_RESTART, set->name);
	default:
		return service->seen == BLX_SERVICE_RUNNING && sim_chance(rng, 300) &&
		       move(rng, set, service, call);
	}
}

/* The target of a migration may write, and has not reported that it runs. */
static bool has_arrived(const struct sim_dataset *set)
{
	return set->record.state == BLX_SERVICE_MIGRATING && set->record.owner[0] != '\0' &&
	       !blx__data_stamp_is_moved(&set->record.data_stamp);
}

static bool choose(struct blx__rng *rng, struct sim_dataset *set,
	const struct blx__service *service, struct sim_call *call)
{
	if (service->unit[0] == '\0') {
		return define(rng, set, call);
	}
	if (lacks_declaration(set, service) &&
		sim_chance(rng, service->seen == BLX_SERVICE_RUNNING ? 500 : 50)) {
		return declare_later(set, call);
	}
	if (service->data_accepted[0] != '\0' && sim_chance(rng, 100)) {
		return set_state(set, service->data_accepted, BLX_DATA_OUTDATED, call);
	}
	if (service->migration[0] != '\0' && sim_chance(rng, 970)) {
		return sim_chance(rng, has_arrived(set) ? 400 : 40) &&
		       sim_call_on(call, SIM_MIGRATION_ABORT, service->migration);
	}
	return service->wanted == BLX_SERVICE_RUNNING ? choose_for_wanted(rng, set, service, call)
						      : choose_for_stopped(rng, set, service, call);
}

/* ---- after them ----------------------------------------------------------------- */

/* Does what the status asks for. An incomplete copy passes only after a restore. */
static bool accept_at_last(struct sim_dataset *set, struct sim_call *call)
{
	const struct sim_member *host =
		sim_host_named(set->all->cluster, set->record.data_accepted);
	struct fake_dir *dir;

	if (host == NULL || !sim_datasets_has_node(set->all, host->number)) {
		return accept_best(set, call);
	}
	dir = sim_dataset_find(set, host->number);
	if (dir->facts.file.state != BLX__STAMP_PARTIAL ||
		strstr(set->record.detail, "delete " BLX__STAMP_FILE) == NULL) {
		return false;
	}
	dir->facts.file = (struct blx__stamp_file){.state = BLX__STAMP_ABSENT};
	return set_state(set, host->name, BLX_DATA_ACCEPTED, call);
}

/* Among faults any copy may fail, which would hide one that can never succeed. */
static bool owes_move(struct sim_data_operator *op, const struct sim_dataset *set)
{
	return set->kind == BLX__DATA_LOCAL && !set->has_parts && sim_dataset_is_declared(set) &&
	       !set->has_moved && other_node(&op->user.guest.rng, set) != NULL;
}

static bool move_at_last(struct sim_data_operator *op, const struct sim_dataset *set,
	const struct sim_member *member, struct sim_call *call)
{
	static const char *const dirs[] = {":migrations", NULL};
	struct blx__rng *rng = &op->user.guest.rng;
	char why[64];

	if (set->record.migration[0] != '\0') {
		bool has_written = has_arrived(set) && sim_dataset_runner(set) < SIM_HOSTS_MAX;
		bool aborts = op->aborts_left > 0 && sim_chance(rng, has_written ? 700 : 10);

		op->aborts_left -= aborts;
		return aborts && sim_call_on(call, SIM_MIGRATION_ABORT, set->record.migration);
	}
	call->how.copy_disks = call->how.replace_disks = 1;
	return owes_move(op, set) && set->record.seen == BLX_SERVICE_RUNNING &&
	       sim_dirs_are_empty(member, dirs, why, sizeof why) &&
	       sim_call_at(call, SIM_SERVICE_MIGRATE_DATA, set->name, other_node(rng, set)->name);
}

/* After a restore, the host with the current copy may have joined, and not have its node yet. */
static bool awaits_node(const struct sim_datasets *all)
{
	for (unsigned i = 0; all->cluster->restored_ns != 0 && i < all->cluster->count; i++) {
		if (sim_member_is_up(&all->cluster->members[i]) && !sim_datasets_has_node(all, i)) {
			return true;
		}
	}
	return false;
}

static bool repair(struct blx__rng *rng, struct sim_dataset *set, struct sim_call *call)
{
	const struct blx__service *service = &set->record;

	if (service->unit[0] == '\0') {
		return define(rng, set, call);
	}
	if (service->wanted != BLX_SERVICE_RUNNING) {
		return sim_call_on(call, SIM_SERVICE_START, set->name);
	}
	if (set->is_undeclared) {
		return (service->seen == BLX_SERVICE_RUNNING ||
			       service->reason == BLX_REASON_NO_DATA) &&
		       declare_later(set, call);
	}
	if (service->seen == BLX_SERVICE_RUNNING && service->data_stamp.id == 0 &&
		service->data_accepted[0] == '\0' && strstr(service->detail, "--accept") != NULL) {
		return set_state(set, service->owner, BLX_DATA_ACCEPTED, call);
	}
	if (awaits_node(set->all)) {
		return false;
	}
	if (set->awaits_name && service->data_nodes_count == 0 &&
		sim_datasets_has_node(set->all, set->writer)) {
		return set_state(
			set, set->all->cluster->members[set->writer].name, BLX_DATA_CURRENT, call);
	}
	return sim_data_may_wait(&set->all->cluster->copies, set->unit) &&
	       accept_at_last(set, call);
}

static bool on_choose(struct sim_user *user, struct sim_member *member, struct sim_call *call)
{
	static struct blx__service service;
	struct sim_data_operator *op = (struct sim_data_operator *)user;
	struct blx__rng *rng = &user->guest.rng;
	struct sim_dataset *set = &op->all->list[blx__rng_below(rng, SIM_DATASETS)];

	if (op->is_calm) {
		return repair(rng, set, call) ||
		       (set->kind == BLX__DATA_LOCAL && move_at_last(op, set, member, call));
	}
	/* The first calls of the other operators shorten the lease. */
	if (member->cluster->world->now_ns < SIM_S) {
		return false;
	}
	(void)sim_record_read(member, BLX_RECORD_SERVICE, set->name, &service);
	return choose(rng, set, &service, call);
}

static uint64_t on_result(struct sim_user *user, const struct sim_call *call, int code)
{
	return sim_spread(&user->guest.rng, 10, 200) * SIM_MS;
}

static bool runs_as_wanted(const struct sim_dataset *set, char *ret_why, size_t size)
{
	const struct blx__service *service = &set->record;
	unsigned runner = sim_dataset_runner(set);

	(void)snprintf(ret_why, size,
		"%s is wanted %d, state %d, owner %s, seen %d, migration %s, and does not run: %s",
		set->name, service->wanted, service->state, service->owner, service->seen,
		service->migration, service->detail);
	if (runner == SIM_HOSTS_MAX || service->wanted != BLX_SERVICE_RUNNING ||
		service->state != BLX_SERVICE_RUNNING || service->seen != BLX_SERVICE_RUNNING ||
		service->migration[0] != '\0' || !blx__service_passes_check(service) ||
		(blx__check_has_probe(&service->check) && sim_dataset_unit(set, runner)->is_hung)) {
		return false;
	}
	for (unsigned i = 0; i < set->all->cluster->count; i++) {
		if (i != runner && sim_dataset_unit(set, i)->parts.has_note) {
			(void)snprintf(ret_why, size, "%c does not let go of the storage of %s",
				'A' + (int)i, set->name);
			return false;
		}
	}
	(void)snprintf(ret_why, size, "%s runs, and its data gets no stamp", set->name);
	return sim_dataset_is_declared(set) ? set->is_filled : !set->is_undeclared;
}

bool sim_data_operator_done(struct sim_data_operator *op, char *ret_why, size_t size)
{
	bool is_busy;

	if (op->user.guest.cluster == NULL) {
		return true;
	}
	is_busy = sim_user_is_busy(&op->user);
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		if (!runs_as_wanted(&op->all->list[i], ret_why, size)) {
			return false;
		}
		if (owes_move(op, &op->all->list[i])) {
			(void)snprintf(ret_why, size, "no copy of the data of %s succeeds",
				op->all->list[i].name);
			return false;
		}
		is_busy = is_busy || sim_user_is_busy(&op->replications[i].user);
	}
	(void)snprintf(ret_why, size, "a call about data does not end");
	return !is_busy;
}

void sim_data_operator_init(
	struct sim_data_operator *op, struct sim_guests *guests, struct sim_datasets *all)
{
	*op = (struct sim_data_operator){
		.user = {.choose = on_choose, .take = on_result, .idle_ns = 50 * SIM_MS},
		.all = all,
		.aborts_left = 2};
	if (!guests->cluster->plan->has_data) {
		return;
	}
	sim_user_init(&op->user, guests, "data operator", 0);
	for (unsigned i = 0; i < SIM_DATASETS; i++) {
		sim_replication_init(&op->replications[i], guests, &all->list[i], i);
	}
}
