/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster_impl.h"
#include "ports.h"
#include "files.h"

#include "core/base/format.h"
#include "lag.h"
#include "store/machine/region/region.h"
#include "store/record/service/on_node.h"
#include "systemd/units/parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct world world;

static struct fleet_host *find_host(const char *name)
{
	unsigned i;

	for (i = 0; i < world.count; i++) {
		if (strcmp(world.hosts[i].base.name, name) == 0) {
			return &world.hosts[i].base;
		}
	}
	return NULL;
}

/* For the teller of a story, who may misspell a name. */
struct host *known_host(const char *name)
{
	struct host *host = (struct host *)find_host(name);

	if (host == NULL) {
		fprintf(stderr, "there is no host %s\n", name);
		exit(2);
	}
	return host;
}

/* ---- the units of a host -------------------------------------------------------- */

static void set(struct unit *unit, int active)
{
	unit->status.active = active;
	unit->status.sub[0] = '\0';
	unit->status.result[0] = '\0';
	unit->status.cause[0] = '\0';
	unit->is_foreign = false;
	unit->changed = true;
}

void unit_end(struct unit *unit)
{
	set(unit, BLX_UNIT_INACTIVE);
}

struct unit *unit_of(struct host *host, const char *name)
{
	struct unit *unit;
	unsigned i;

	for (i = 0; i < host->count; i++) {
		if (strcmp(host->list[i].name, name) == 0) {
			return &host->list[i];
		}
	}
	if (host->count == UNITS_MAX) {
		fprintf(stderr, "too many units\n");
		exit(2);
	}
	unit = &host->list[host->count++];
	(void)snprintf(unit->name, sizeof unit->name, "%s", name);
	unit->status = (blx_unit_status){.size = sizeof unit->status, .load = BLX_UNIT_LOADED};
	set(unit, BLX_UNIT_INACTIVE);
	return unit;
}

static struct unit *unit_of_service(struct host *host, const char *service)
{
	char name[BLX_UNIT_NAME_SIZE];
	json_t *vm;

	(void)snprintf(name, sizeof name, "/:vms/%s", service);
	vm = cluster_get(name);
	(void)snprintf(name, sizeof name, "%s%s.service", vm != NULL ? "microvm@" : "", service);
	json_decref(vm);
	if (strstr(service, ".address") != NULL) {
		(void)snprintf(name, sizeof name, "blixard-vip-%.*s.service",
			(int)strcspn(service, "."), service);
	}
	return unit_of(host, name);
}

static void op_call(struct blx__units *units, struct blx__unit_call *call)
{
	struct unit *unit = unit_of((struct host *)units, call->unit);

	if (unit->calls_count == CALLS_MAX) {
		fprintf(stderr, "%s: too many calls\n", unit->name);
		exit(2);
	}
	unit->calls[unit->calls_count++] = call;
}

static int op_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	struct unit *unit = unit_of((struct host *)units, watch->unit);

	if (unit->fault == CLUSTER_IS_FORBIDDEN && !watch->is_probe) {
		return blx__error_set(error, BLX_EPERM, "%s is not allowed", unit->name);
	}
	if (unit->twins_count == HOSTS_MAX) {
		abort();
	}
	if (watch->gated) {
		unit->stop_ms = watch->stop_timeout_ms;
	}
	*(unit->watch == NULL && !watch->is_preflight ? &unit->watch
						      : &unit->twins[unit->twins_count++]) = watch;
	unit->changed = true;
	return 0;
}

static void op_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	struct unit *unit = unit_of((struct host *)units, watch->unit);
	unsigned kept = 0;

	if (unit->watch == watch) {
		unit->watch = NULL;
		for (unsigned i = unit->twins_count; i-- > 0;) {
			unit->watch = unit->twins[i]->is_preflight ? unit->watch : unit->twins[i];
		}
		unit->changed = true;
	}
	for (unsigned i = 0; i < unit->twins_count; i++) {
		if (unit->twins[i] != watch && unit->twins[i] != unit->watch) {
			unit->twins[kept++] = unit->twins[i];
		}
	}
	unit->twins_count = kept;
}

static void hold_unit(struct unit *unit, const struct blx__hold_unit *held)
{
	bool is_shorter = unit->limit_ms != 0 && unit->limit_ms < held->fence_ms;

	unit->is_held = true;
	unit->changed = unit->changed || unit->lingers;
	unit->incoming = held->incoming;
	if (held->fence_ms != 0 && !(held->keeps_shorter && is_shorter)) {
		unit->limit_ms = held->fence_ms;
	}
}

static void guard_end_unit(struct unit *unit)
{
	if (unit->exclusive && !unit->stays && unit->status.active == BLX_UNIT_ACTIVE) {
		set(unit, BLX_UNIT_INACTIVE);
		unit->has_parts_up = false;
	}
}

static int op_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	struct host *host = (struct host *)units;
	size_t i;

	for (i = 0; blx__hold_displaces(hold, host->holder) && i < host->count; i++) {
		guard_end_unit(&host->list[i]);
	}
	host->holder = hold->holder;
	for (i = 0; i < ((struct host *)units)->count; i++) {
		((struct host *)units)->list[i].is_held = false;
	}
	for (i = 0; i < hold->count; i++) {
		hold_unit(unit_of((struct host *)units, hold->units[i].unit), &hold->units[i]);
	}
	return fleet_hold(units, hold, error);
}

static int op_found(struct blx__units *units, blx__units_found cb, void *data)
{
	const struct host *host = (struct host *)units;
	unsigned i;

	for (i = 0; i < host->count; i++) {
		if (host->list[i].is_marked) {
			cb(data, "", host->list[i].name);
		}
	}
	return 0;
}

static int op_list_rules(struct blx__units *units, struct blx__list_rules *ret_rules)
{
	*ret_rules = (struct blx__list_rules){"", 1 + ((struct host *)units)->list_changes};
	return 0;
}

static bool op_prepare_stop(struct blx__units *units, struct blx__unit_call *call)
{
	if (((struct host *)units)->has_old_agentd) {
		return false;
	}
	op_call(units, call);
	return true;
}

static const struct blx__units_ops units_ops = {.call = op_call,
	.prepare_stop = op_prepare_stop,
	.list_rules = op_list_rules,
	.watch = op_watch,
	.unwatch = op_unwatch,
	.hold = op_hold,
	.found = op_found};

/* The program /crash fails at its start, and /hang never gets beyond it. */
static int start(const struct host *host, struct unit *unit, const struct blx__unit_call *call)
{
	const char *program = programs_resolve(&host->programs, call->setup);

	if (unit->fault == CLUSTER_FORBIDS_START) {
		return BLX_EPERM;
	}
	if (unit->fault == CLUSTER_IS_NOT_INSTALLED) {
		return BLX_EFAILED; /* a copy that has lost its file runs on */
	}
	unit->has_tap = strncmp(unit->name, "microvm@", strlen("microvm@")) == 0;
	if (unit->fault == CLUSTER_STARTS_NOT || strcmp(program, "/crash") == 0 ||
		files_crash(call->setup) ||
		(program[0] != '\0' && strcmp(program, host->lacked_program) == 0 &&
			(unit->status.active != BLX_UNIT_ACTIVE ||
				call->verb == BLX_UNIT_RESTART))) {
		set(unit, BLX_UNIT_HAS_FAILED);
		return BLX_EFAILED;
	}
	if (call->setup != NULL && call->setup->only_binds &&
		unit->status.active != BLX_UNIT_ACTIVE) {
		return 0;
	}
	unit->exclusive = call->setup != NULL && call->setup->exclusive;
	unit->stop_ms = unit->exclusive ? call->setup->stop_timeout_ms : unit->stop_ms;
	unit->stays = call->setup != NULL && call->setup->stays;
	unit->is_marked = call->setup != NULL && !call->setup->exclusive;
	unit->copy_digest = unit->is_marked ? call->setup->copy_digest : 0;
	if (unit->status.active != BLX_UNIT_ACTIVE || call->verb == BLX_UNIT_RESTART) {
		(void)snprintf(unit->started_with, sizeof unit->started_with, "%.200s %u", program,
			call->setup != NULL ? call->setup->stop_timeout_ms : 0);
		if (unit->fault == CLUSTER_HANGS || unit->fault == CLUSTER_HALTS) {
			unit->fault = CLUSTER_SOUND;
		}
		unit->paused = unit->incoming;
		unit->boots += !unit->incoming;
		unit->copy = 0;
		unit->has_copy = false;
		unit->status.main_pid++;
		ports_note_start(host, unit, call->setup);
		if (call->setup != NULL && call->setup->parts.data_kind != BLX__DATA_NONE) {
			data_dirs_note_start(host, call->setup);
		}
	}
	set(unit, strcmp(program, "/hang") == 0 ? BLX_UNIT_ACTIVATING : BLX_UNIT_ACTIVE);
	return 0;
}

static void probe(const struct unit *unit, blx_error *error)
{
	if (unit->fault == CLUSTER_FORBIDS_CHECK) {
		(void)blx__error_set(error, BLX_EPERM, "it is not allowed");
	} else if (unit->fault == CLUSTER_FAILS_CHECK || unit->fault == CLUSTER_HANGS ||
		   unit->fault == CLUSTER_HALTS || unit->status.active != BLX_UNIT_ACTIVE) {
		error->code = BLX_EFAILED;
	}
}

static void prepare_stop(struct unit *unit, const struct blx__unit_setup *setup)
{
	unit->raised_ms = setup->stop_timeout_ms;
	unit->stops_before[0] = '\0';
	for (size_t i = 0; setup->argv != NULL && setup->argv[i] != NULL; i++) {
		size_t len = strlen(unit->stops_before);

		(void)snprintf(unit->stops_before + len, sizeof unit->stops_before - len, " %.60s",
			setup->argv[i]);
	}
}

static void perform(const struct host *host, struct unit *unit, struct blx__unit_call *call)
{
	blx_error error = BLX_ERROR_INIT;

	if (call->verb == BLX_UNIT_STOP || call->verb == BLX_UNIT_RESTART) {
		unit->raised_at_stop_ms = unit->raised_ms;
	}
	if (unit->fault == CLUSTER_BUS_IS_AWAY) {
		error.code = BLX_ECONNECT;
	} else if (call->verb == BLX__UNIT_PREPARE_STOP) {
		prepare_stop(unit, call->setup);
	} else if (call->verb == BLX__UNIT_CHECK) {
		probe(unit, &error);
	} else if (call->verb == BLX__UNIT_PREPARE) {
		unit->has_parts_up = unit->is_held;
		error.code = unit->is_held ? 0 : BLX_ESKIPPED;
	} else if (call->verb == BLX__UNIT_UPDATE) {
		files_update(unit, call->setup, &error);
	} else if (call->verb == BLX_UNIT_START || call->verb == BLX_UNIT_RESTART) {
		unit->has_parts_up =
			call->setup != NULL &&
			(blx__unit_parts_any(&call->setup->parts) || call->setup->disks_count > 0);
		error.code = ports_check_start(unit, call, &error);
		error.code = error.code != 0 ? error.code : files_start(unit, call, &error);
		error.code = error.code != 0 ? error.code : start(host, unit, call);
	} else if (unit->fault == CLUSTER_STOPS_NOT) {
		error.code = BLX_ETIMEOUT;
	} else if (unit->fault == CLUSTER_STOP_HANGS && call->verb != BLX_UNIT_KILL) {
		set(unit, BLX_UNIT_DEACTIVATING);
		error.code = BLX_ETIMEOUT;
	} else {
		unit->is_marked = false;
		unit->copy_digest = 0;
		unit->has_parts_up = unit->has_parts_up && call->verb == BLX__UNIT_HALT;
		unit->has_tap = unit->has_tap && call->verb != BLX_UNIT_STOP;
		set(unit, BLX_UNIT_INACTIVE);
	}
	call->done(call, &error);
}

/* A unit that may not run here is not down before its parts are. */
static void tell(struct unit *unit)
{
	blx_unit_status status = unit->status;

	unit->lingers =
		unit->has_parts_up && !unit->is_held &&
		(status.active == BLX_UNIT_INACTIVE || status.active == BLX_UNIT_HAS_FAILED);
	if (unit->lingers) {
		status.active = BLX_UNIT_DEACTIVATING;
	}
	status.ended = status.active == BLX_UNIT_HAS_FAILED && status.result[0] == '\0';
	unit->watch->run.replaced[0] = '\0';
	if (status.active == BLX_UNIT_ACTIVE && status.main_pid != 0 &&
		status.main_pid == unit->replaced_pid) {
		(void)snprintf(unit->watch->run.replaced, BLX__REPLACED_SIZE, "/usr/bin/%.*s",
			(int)strcspn(unit->name, "."), unit->name);
	}
	unit->watch->fence_floor_ms = 10;
	unit->watch->copy_digest = unit->copy_digest;
	unit->watch->changed(unit->watch, &status);
}

static bool runs(const struct unit *unit)
{
	return unit->status.active == BLX_UNIT_ACTIVE && !unit->paused;
}

static unsigned lacks_of(const struct host *host, const struct blx__unit_watch *watch)
{
	bool lacks_program =
		watch->program != NULL && strcmp(watch->program, host->lacked_program) == 0;

	return (lacks_program ? BLX__UNIT_LACKS_PROGRAM : 0U) |
	       (host->lacks_link || (watch->address != NULL && host->lacks_carrier)
			       ? BLX__UNIT_LACKS_CARRIER
			       : 0U);
}

static void tell_preflights(const struct host *host, const struct unit *unit)
{
	for (unsigned i = 0; i < unit->twins_count; i++) {
		if (unit->twins[i]->is_preflight) {
			unit->twins[i]->lacks = lacks_of(host, unit->twins[i]);
			unit->twins[i]->changed(unit->twins[i], &unit->status);
		}
	}
}

static void units_step(struct host *host)
{
	unsigned i;
	unsigned k;

	data_dirs_step(host);
	programs_step(&host->programs);
	for (i = 0; i < host->count; i++) {
		struct unit *unit = &host->list[i];

		if (unit->fault != CLUSTER_CALLS_WAIT) {
			for (k = 0; k < unit->calls_count; k++) {
				perform(host, unit, unit->calls[k]);
			}
			unit->calls_count = 0;
		}
		vmm_step(host, unit);
		if (fleet.now_ns >= host->base.hold_until_ns) {
			guard_end_unit(unit);
		}
		if (!unit->changed || unit->fault == CLUSTER_BUS_STALLS ||
			(unit->fault == CLUSTER_IS_OVERLOADED && blx__unit_is_up(&unit->status))) {
			continue;
		}
		unit->changed = false;
		tell_preflights(host, unit);
		if (unit->watch != NULL) {
			unit->watch->is_gate_pending =
				unit->watch->gated && unit->fault == CLUSTER_RELOADS_NOT;
			unit->watch->stays = unit->stays;
			unit->watch->run.is_upgrading = host->is_upgrading;
			unit->watch->lacks = lacks_of(host, unit->watch);
			tell(unit);
		}
	}
}

/* ---- the agent of a host -------------------------------------------------------- */

/* Time passes between any two readings, as on a real clock. */
static uint64_t agent_mono_ns(void *data)
{
	return fleet.now_ns + ++world.readings;
}

static struct blx__image *agent_pin(void *data)
{
	struct host *host = data;

	if (host->is_system_old && host->old != NULL) {
		return lag_pin_system(fleet.feed.machine, host->old);
	}
	return host->base.image != NULL
		       ? blx__image_ref(host->base.image)
		       : lag_pin(fleet.feed.machine, host->old, host->current_group);
}

static struct blx__agent_shards agent_shards(void *data)
{
	const struct host *host = data;

	return (struct blx__agent_shards){.is_sharded = world.is_sharded,
		.has_doubts = host->has_doubts,
		.changes = fleet.now_ns};
}

static bool agent_is_confirmed(const char *service, void *data)
{
	return !((const struct host *)data)->has_doubts;
}

/* ---- the leader ----------------------------------------------------------------- */

static unsigned group_of(const void *leader)
{
	return (unsigned)((const struct blx__reconcile *)leader - fleet.leaders);
}

static struct blx__image *leader_pin(void *data)
{
	return world.is_system_kept && group_of(data) != 0
		       ? lag_pin_system(fleet.feed.machine, world.kept)
		       : lag_pin(fleet.feed.machine, world.blind, group_of(data));
}

static bool leader_holds(const char *name, uint64_t *ret_revision, void *data)
{
	*ret_revision = blx__machine_revision(fleet.feed.machine);
	return lag_group_of(name) == group_of(data);
}

static struct blx__scene_share leader_share(void *data)
{
	return (struct blx__scene_share){.is_sharded = world.is_sharded,
		.version = world.is_sharded,
		.holds = leader_holds,
		.data = data};
}

static void leader_step(void)
{
	uint64_t revision = blx__machine_revision(fleet.feed.machine);
	unsigned i;

	for (i = 0; i < (world.is_sharded ? GROUPS : 1); i++) {
		fleet_lead(i, revision != world.revision);
	}
	world.revision = revision;
}

/* ---- all of it ------------------------------------------------------------------ */

void cluster_set_version(void)
{
	char text[16];

	(void)snprintf(text, sizeof text, "%u", (unsigned)blx__format());
	if (!cluster_put("/:config/version", text)) {
		exit(2);
	}
}

void cluster_init(void)
{
	memset(&world, 0, sizeof world);
	fleet_init(CLUSTER_LEASE_NS);
	fleet.find = find_host;
	fleet.agent_ops.mono_ns = agent_mono_ns;
	fleet.agent_ops.pin = agent_pin;
	fleet.agent_ops.shards = agent_shards;
	fleet.agent_ops.is_confirmed = agent_is_confirmed;
	files_serve_agents();
	fleet.leader_ops.pin = leader_pin;
	fleet.leader_ops.share = leader_share;
	cluster_set_version();
}

void host_finish(struct host *host)
{
	blx_error canceled = {.code = BLX_ECANCELED};
	unsigned i;
	unsigned k;

	blx__agent_end(&host->base.agent);
	for (i = 0; i < host->count; i++) {
		for (k = 0; k < host->list[i].calls_count; k++) {
			host->list[i].calls[k]->done(host->list[i].calls[k], &canceled);
		}
		host->list[i].calls_count = 0;
		host->list[i].watch = NULL;
		host->list[i].twins_count = 0;
	}
	fleet_host_finish(&host->base);
	blx__saved_sources_finish(&host->saved);
	blx__image_unref(host->old);
	host->old = NULL;
}

static void host_begin(struct host *host)
{
	fleet_host_init(&host->base, &units_ops);
	ports_init_host(host);
	host->base.agent.vm_driver = &blx__driver_vm;
	host->base.agent.vmm = &host->vmm;
	host->base.agent.saved = &host->saved;
	host->data_dirs.ops = &data_dirs_ops;
	host->base.agent.data_dirs = &host->data_dirs;
	host->base.agent.programs = programs_open(&host->programs);
	if (world.restores > 0) {
		(void)snprintf(
			host->base.agent.cluster, BLX__CLUSTER_ID_TEXT, "%u", world.restores);
	}
}

void cluster_restart(const char *name)
{
	struct host *host = known_host(name);
	struct blx__buf file = {.data = NULL};

	blx__saved_sources_encode(&host->saved, 1, &file);
	host_finish(host);
	blx__saved_sources_decode(&host->saved, 1, file.data, file.len);
	blx__buf_finish(&file);
	host_begin(host);
}

void cluster_restart_unsaved(const char *name)
{
	blx__saved_sources_finish(&known_host(name)->saved);
	cluster_restart(name);
}

void cluster_shut_down(const char *name)
{
	struct host *host = known_host(name);
	unsigned i;

	host->base.agent.shuts_down = true;
	for (i = 0; i < host->count; i++) {
		if (host->list[i].fault != CLUSTER_STOPS_NOT) {
			set(&host->list[i], BLX_UNIT_INACTIVE);
		}
	}
}

void cluster_boot(const char *name)
{
	struct host *host = known_host(name);

	host_finish(host);
	memset(host->list, 0, sizeof host->list);
	host->count = 0;
	host->base.hold_until_ns = 0;
	host_begin(host);
}

void cluster_finish(void)
{
	unsigned i;

	for (i = 0; i < world.count; i++) {
		host_finish(&world.hosts[i]);
	}
	blx__image_unref(world.blind);
	blx__image_unref(world.kept);
	fleet_finish();
}

/* record NULL: only the defaults. */
static bool put_node(const char *name, uint64_t member, const json_t *record)
{
	json_t *full = json_pack("{s:s, s:s, s:i, s:i, s:i, s:i}", "status", "Active", "health",
		"Healthy", "cpu", 4000, "memory", 4000, "lease", (int)(CLUSTER_LEASE_NS / 1000000),
		"member", (int)member);
	char path[BLX_NAME_SIZE + 16];
	char *text;
	bool done;

	(void)json_object_update(full, (json_t *)(uintptr_t)record);
	text = json_dumps(full, JSON_COMPACT);
	(void)snprintf(path, sizeof path, "/:nodes/%s", name);
	done = cluster_put(path, text);
	free(text);
	json_decref(full);
	return done;
}

bool cluster_add_host(const char *name, const json_t *record)
{
	struct host *host = &world.hosts[world.count];
	bool done;

	if (world.count == HOSTS_MAX) {
		return false;
	}
	done = put_node(name, world.count + 1, record);
	(void)snprintf(host->base.name, sizeof host->base.name, "%s", name);
	host->base.member = ++world.count;
	host->vmm.ops = &vmm_ops;
	host_begin(host);
	return done;
}

void cluster_change_list(const char *name)
{
	known_host(name)->list_changes++;
}

void cluster_cut(const char *name, bool cut)
{
	struct host *host = known_host(name);

	blx__image_unref(host->base.image);
	host->base.image = cut ? lag_pin(fleet.feed.machine, host->old, 0) : NULL;
}

void cluster_break_hold(const char *host, bool is_broken)
{
	known_host(host)->base.cannot_hold = is_broken;
}

static void tell_again(struct host *host)
{
	for (unsigned i = 0; i < host->count; i++) {
		host->list[i].changed = true;
	}
}

void cluster_set_link(const char *host, bool has_link)
{
	known_host(host)->lacks_link = !has_link;
	tell_again(known_host(host));
}

void cluster_set_carrier(const char *host, bool has_carrier)
{
	known_host(host)->lacks_carrier = !has_carrier;
	tell_again(known_host(host));
}

void cluster_remove_program(const char *host, const char *program)
{
	(void)snprintf(known_host(host)->lacked_program, BLX_NAME_SIZE, "%s", program);
	tell_again(known_host(host));
}

void cluster_remove(const char *host)
{
	known_host(host)->base.member = 0;
}

/* As workload/member/overseer does. */
static void claim_node(struct host *host)
{
	static struct blx__host record;
	struct blx__image *image = blx__machine_pin(fleet.feed.machine);
	char path[BLX_NAME_SIZE + 16];
	bool may = false;
	json_t *stored;

	(void)snprintf(path, sizeof path, "/:nodes/%s", host->base.name);
	stored = cluster_get(path);
	record.member = json_integer_value(json_object_get(stored, "member"));
	(void)blx__node_may_claim(
		blx__image_tree(image), host->base.name, &record, host->base.member, &may);
	if (may) {
		(void)json_object_del(stored, "member");
		(void)json_object_del(stored, "lease");
		host->base.lacks_node = !put_node(host->base.name, host->base.member, stored);
	}
	json_decref(stored);
	blx__image_unref(image);
}

void cluster_rejoin(const char *name, bool keeps_id)
{
	struct host *host = known_host(name);

	cluster_restart(name);
	host->base.member =
		keeps_id ? (uint64_t)(host - world.hosts) + 1 : HOSTS_MAX + ++world.rejoins;
	host->base.lacks_node = true;
	claim_node(host);
}

void cluster_elect(void)
{
	fleet.term++;
}

void cluster_set_fault(const char *service, const char *host, enum cluster_fault fault)
{
	struct unit *unit = unit_of_service(known_host(host), service);

	unit->fault = fault;
	unit->status.load =
		fault == CLUSTER_IS_NOT_INSTALLED ? BLX_UNIT_NOT_FOUND : BLX_UNIT_LOADED;
	unit->changed = true;
}

void cluster_start_by_hand(const char *service, const char *host)
{
	struct unit *unit = unit_of_service(known_host(host), service);

	set(unit, BLX_UNIT_ACTIVE);
	unit->exclusive = false;
	unit->is_foreign = true;
}

void cluster_empty_note(const char *service, const char *host)
{
	unit_of_service(known_host(host), service)->copy_digest = 0;
}

void cluster_ask(const char *service, const char *host)
{
	char why[BLX__DETAIL_MAX];

	(void)blx__agent_can_run(&known_host(host)->base.agent, service, why);
}

void cluster_crash_on(const char *service, const char *host)
{
	struct unit *unit = unit_of_service(known_host(host), service);

	if (unit->status.active == BLX_UNIT_ACTIVE) {
		set(unit, BLX_UNIT_HAS_FAILED);
	}
}

void cluster_crash(const char *service)
{
	for (unsigned i = 0; i < world.count; i++) {
		cluster_crash_on(service, world.hosts[i].base.name);
	}
}

static unsigned exclusive_copies(const char *name)
{
	unsigned foreign = 0;
	unsigned copies = 0;
	unsigned i;

	for (i = 0; i < world.count; i++) {
		const struct unit *unit = unit_of(&world.hosts[i], name);

		copies += unit->exclusive && runs(unit);
		foreign += !unit->exclusive && unit->is_foreign;
	}
	return copies > 0 ? copies + foreign : 0;
}

static void check_copies(void)
{
	unsigned i;
	unsigned k;

	for (i = 0; i < world.count; i++) {
		for (k = 0; k < world.hosts[i].count; k++) {
			const struct unit *unit = &world.hosts[i].list[k];

			if (unit->exclusive && exclusive_copies(unit->name) > 1) {
				(void)snprintf(
					world.twice, sizeof world.twice, "%.60s", unit->name);
			}
		}
	}
}

void cluster_step(void)
{
	unsigned i;

	fleet.now_ns += STEP_NS;
	world.readings = 0;
	for (i = 0; i < world.count; i++) {
		if (world.hosts[i].base.lacks_node && world.hosts[i].base.member != 0) {
			claim_node(&world.hosts[i]);
		}
		units_step(&world.hosts[i]);
		fleet_host_step(&world.hosts[i].base);
	}
	leader_step();
	check_copies();
}

uint64_t cluster_now_ns(void)
{
	return fleet.now_ns;
}

unsigned cluster_copies(const char *service, const char **ret_host)
{
	unsigned copies = 0;
	unsigned i;

	*ret_host = "";
	for (i = 0; i < world.count; i++) {
		if (runs(unit_of_service(&world.hosts[i], service))) {
			*ret_host = world.hosts[i].base.name;
			copies++;
		}
	}
	return copies;
}

bool cluster_runs_on(const char *service, const char *host)
{
	return runs(unit_of_service(known_host(host), service));
}

const char *cluster_started_with(const char *service, const char *host)
{
	return unit_of_service(known_host(host), service)->started_with;
}

bool cluster_gate_allows(const char *service, const char *host)
{
	return unit_of_service(known_host(host), service)->is_held &&
	       fleet.now_ns < known_host(host)->base.hold_until_ns;
}

bool cluster_is_bound(const char *service, const char *host)
{
	const struct unit *unit = unit_of_service(known_host(host), service);

	return runs(unit) && unit->exclusive && !unit->stays;
}

uint32_t cluster_guard_timeout_ms(const char *service, const char *host)
{
	const struct unit *unit = unit_of_service(known_host(host), service);

	return unit->limit_ms != 0 ? unit->limit_ms : unit->stop_ms;
}

uint64_t cluster_kills(const char *name)
{
	return known_host(name)->base.agent.measures.kills;
}

bool cluster_has_tap(const char *name)
{
	const struct host *host = known_host(name);
	unsigned i;

	for (i = 0; i < host->count; i++) {
		if (host->list[i].has_tap) {
			return true;
		}
	}
	return false;
}

bool cluster_guards_storage(const char *service, const char *host)
{
	return unit_of_service(known_host(host), service)->has_parts_up;
}

unsigned cluster_boots(const char *vm)
{
	unsigned boots = 0;
	unsigned i;

	for (i = 0; i < world.count; i++) {
		boots += unit_of_service(&world.hosts[i], vm)->boots;
	}
	return boots;
}

const char *cluster_ran_twice(void)
{
	return world.twice[0] != '\0' ? world.twice : NULL;
}

/* ---- groups --------------------------------------------------------------------- */

static void stand_still(struct blx__image **image, bool stands)
{
	blx__image_unref(*image);
	*image = stands ? blx__machine_pin(fleet.feed.machine) : NULL;
}

void cluster_shard(bool is_sharded)
{
	world.is_sharded = is_sharded;
}

void cluster_lag(const char *host, bool lags)
{
	stand_still(&known_host(host)->old, lags);
	known_host(host)->has_doubts = false;
	known_host(host)->is_system_old = false;
	known_host(host)->current_group = 0;
}

void cluster_lag_beside(const char *host, const char *service)
{
	cluster_lag(host, true);
	known_host(host)->current_group = lag_group_of(service);
}

void cluster_blind(bool is_blind)
{
	stand_still(&world.blind, is_blind);
}

void cluster_keep(void)
{
	stand_still(&world.kept, true);
}

void cluster_lead_behind(bool is_behind)
{
	fleet_restart_leaders();
	world.is_system_kept = is_behind;
}

void cluster_restart_behind(const char *host)
{
	cluster_restart(host);
	known_host(host)->old = blx__image_ref(world.kept);
	known_host(host)->has_doubts = true;
}
