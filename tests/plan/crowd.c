/* SPDX-License-Identifier: Apache-2.0 */
#include "crowd.h"

#include "core/base/clock.h"
#include "store/kv/slots.h"
#include "unit/workload/host/fleet.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TURNS    50 /* of the leader in a second */
#define LEASE_MS 5000
#define SIZE     10 /* of a service, in cpu and in memory */

struct unit {
	struct blx__unit_watch *watch; /* borrowed */
	bool runs;
	bool is_changed; /* it is in the list of its host */
};

struct host {
	struct fleet_host base; /* first */
	unsigned running;
	struct unit *list;       /* owned; one for each service */
	struct blx__buf changed; /* unsigned: the numbers of units */
	struct blx__buf calls;   /* struct blx__unit_call * */
};

static struct {
	unsigned groups;
	struct blx__image *turn; /* owned; what all leaders see in this turn */
	uint64_t revision;       /* that the leader has seen */
	bool has_pinned;
	struct host *hosts; /* owned */
	unsigned hosts_count;
	unsigned services;
	unsigned room;   /* services on a host */
	uint8_t *copies; /* owned; of each service */
	uint64_t writes;
	struct crowd_costs costs;
	uint64_t applied_ns;
} world;

void crowd_check(bool holds, const char *what)
{
	if (!holds) {
		fprintf(stderr, "not true: %s\n", what);
		exit(1);
	}
}

static bool is_shared(unsigned service)
{
	return service % 4 == 3;
}

/* Of "h007" or "s000123.service". */
static unsigned number_of(const char *name)
{
	return (unsigned)strtoul(name + 1, NULL, 10);
}

/* ---- processor time ------------------------------------------------------------- */

/* Leaves out the time to apply writes. A member does that in other turns. */
static uint64_t cpu_ns(void)
{
	return (uint64_t)blx__read_clock_ns(CLOCK_THREAD_CPUTIME_ID) - world.applied_ns;
}

static uint64_t charge(struct crowd_cost *cost, uint64_t began_ns)
{
	uint64_t ns = cpu_ns() - began_ns;

	cost->calls++;
	cost->sum_ns += ns;
	cost->max_ns = ns > cost->max_ns ? ns : cost->max_ns;
	return ns;
}

static int apply(const struct blx__txn *txn)
{
	uint64_t began_ns = cpu_ns();
	int code = feed_apply(&fleet.feed, txn);

	world.applied_ns += charge(&world.costs.apply, began_ns);
	world.writes++;
	world.costs.conflicts += code == BLX_ECONFLICT;
	return code;
}

/* ---- the units of a host -------------------------------------------------------- */

static void note_changed(struct host *host, unsigned service)
{
	if (!host->list[service].is_changed) {
		host->list[service].is_changed = true;
		blx__buf_append(&host->changed, &service, sizeof service);
	}
}

static void set(struct host *host, unsigned service, bool runs)
{
	int more = runs - host->list[service].runs;

	host->list[service].runs = runs;
	host->running += (unsigned)more;
	world.copies[service] = (uint8_t)(world.copies[service] + more);
	crowd_check(is_shared(service) || world.copies[service] <= 1, "one copy at a time");
	crowd_check(host->running <= world.room, "a host runs no more than it has room for");
	note_changed(host, service);
}

static void op_call(struct blx__units *units, struct blx__unit_call *call)
{
	blx__buf_append(&((struct host *)units)->calls, &call, sizeof(struct blx__unit_call *));
}

static int op_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	((struct host *)units)->list[number_of(watch->unit)].watch = watch;
	note_changed((struct host *)units, number_of(watch->unit));
	return 0;
}

static void op_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	((struct host *)units)->list[number_of(watch->unit)].watch = NULL;
}

static const struct blx__units_ops units_ops = {.call = op_call,
	.watch = op_watch,
	.unwatch = op_unwatch,
	.hold = fleet_hold,
	.found = fleet_found};

static void end_calls(struct host *host, int code)
{
	struct blx__unit_call **calls = (void *)host->calls.data;
	blx_error error = {.code = code};
	size_t i;

	for (i = 0; i < host->calls.len / sizeof(struct blx__unit_call *); i++) {
		if (code == 0) {
			set(host, number_of(calls[i]->unit),
				calls[i]->verb == BLX_UNIT_START ||
					calls[i]->verb == BLX_UNIT_RESTART);
		}
		calls[i]->done(calls[i], &error);
	}
	blx__buf_reset(&host->calls);
}

static void guard(struct host *host)
{
	unsigned i;

	for (i = 0; fleet.now_ns >= host->base.hold_until_ns && i < world.services; i++) {
		if (host->list[i].runs && !is_shared(i)) {
			set(host, i, false);
		}
	}
}

static void tell_changes(struct host *host)
{
	const unsigned *changed = (void *)host->changed.data;
	size_t i;

	for (i = 0; i < host->changed.len / sizeof *changed; i++) {
		struct unit *unit = &host->list[changed[i]];
		blx_unit_status status = {.size = sizeof status,
			.load = BLX_UNIT_LOADED,
			.active = unit->runs ? BLX_UNIT_ACTIVE : BLX_UNIT_INACTIVE};

		unit->is_changed = false;
		if (unit->watch != NULL) {
			unit->watch->changed(unit->watch, &status);
		}
	}
	blx__buf_reset(&host->changed);
}

static void host_step(struct host *host)
{
	uint64_t began_ns;

	end_calls(host, 0);
	guard(host);
	tell_changes(host);
	began_ns = cpu_ns();
	fleet_host_step(&host->base);
	(void)charge(&world.costs.agent, began_ns);
}

/* ---- the leader ----------------------------------------------------------------- */

static struct blx__image *leader_pin(void *data)
{
	world.has_pinned = true;
	if (world.turn == NULL) {
		world.turn = blx__machine_pin(fleet.feed.machine);
	}
	return blx__image_ref(world.turn);
}

static struct fleet_host *find_host(const char *name)
{
	return name[0] != '\0' ? &world.hosts[number_of(name)].base : NULL;
}

static bool leader_holds(const char *name, uint64_t *ret_revision, void *data)
{
	*ret_revision = blx__image_meta(world.turn)->revision;
	return data == &fleet.leaders[blx__service_hash(name) % world.groups];
}

static struct blx__scene_share leader_share(void *data)
{
	return (struct blx__scene_share){.is_sharded = world.groups > 0,
		.version = world.groups > 0,
		.holds = leader_holds,
		.data = data};
}

static void leader_tick(unsigned group, bool is_stirred)
{
	uint64_t began_ns = cpu_ns();

	world.has_pinned = false;
	fleet_lead(group, is_stirred);
	if (world.has_pinned) {
		(void)charge(&world.costs.leader, began_ns);
	}
}

/* The leaders decide at the same time, and take turns in being the first to write. */
static void leader_step(void)
{
	uint64_t revision = blx__machine_revision(fleet.feed.machine);
	unsigned count = world.groups > 0 ? world.groups : 1;
	uint64_t turn = fleet.now_ns / (CROWD_S / TURNS);
	unsigned i;

	for (i = 0; i < count; i++) {
		leader_tick((unsigned)((turn + i) % count), revision != world.revision);
	}
	world.revision = revision;
	blx__image_unref(world.turn);
	world.turn = NULL;
}

/* ---- all of it ------------------------------------------------------------------ */

static void host_init(struct host *host, unsigned number)
{
	char path[BLX_NAME_SIZE + 16];
	char text[256];

	(void)snprintf(host->base.name, sizeof host->base.name, "h%03u", number);
	(void)snprintf(path, sizeof path, "/:nodes/%s", host->base.name);
	(void)snprintf(text, sizeof text,
		"{\"status\":\"Active\",\"health\":\"Healthy\",\"cpu\":%u,\"memory\":%u,"
		"\"lease\":%d,\"member\":%u}",
		world.room * SIZE, world.room * SIZE, LEASE_MS, number + 1);
	feed_put(&fleet.feed, path, text);
	host->base.member = number + 1;
	host->list = calloc(world.services, sizeof *host->list);
	crowd_check(host->list != NULL, "there is memory");
	blx__buf_init(&host->changed);
	blx__buf_init(&host->calls);
	fleet_host_init(&host->base, &units_ops);
}

void crowd_init(unsigned services, unsigned hosts, unsigned groups)
{
	unsigned i;

	memset(&world, 0, sizeof world);
	world.groups = groups;
	world.services = services;
	world.hosts_count = hosts;
	world.room = services / (hosts - 1) + 1;
	world.hosts = calloc(hosts, sizeof *world.hosts);
	world.copies = calloc(services, 1);
	crowd_check(world.hosts != NULL && world.copies != NULL, "there is memory");
	fleet_init(LEASE_MS * (CROWD_S / 1000));
	fleet.apply = apply;
	fleet.find = find_host;
	fleet.leader_ops.pin = leader_pin;
	fleet.leader_ops.share = leader_share;
	for (i = 0; i < hosts; i++) {
		host_init(&world.hosts[i], i);
	}
}

void crowd_finish(void)
{
	unsigned i;

	for (i = 0; i < world.hosts_count; i++) {
		struct host *host = &world.hosts[i];

		blx__agent_end(&host->base.agent);
		end_calls(host, BLX_ECANCELED);
		fleet_host_finish(&host->base);
		blx__buf_finish(&host->changed);
		blx__buf_finish(&host->calls);
		free(host->list);
	}
	fleet_finish();
	free(world.hosts);
	free(world.copies);
}

int crowd_define(unsigned service, const char *unit)
{
	uint64_t began_ns = cpu_ns();
	char path[64];
	char text[512];
	int code;

	(void)snprintf(path, sizeof path, "/:services/s%06u", service);
	(void)snprintf(text, sizeof text,
		"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\",\"cpu\":%d,"
		"\"memory\":%d,\"stop_timeout\":1000,\"shared\":%s%s%s%s}",
		SIZE, SIZE, is_shared(service) ? "true" : "false",
		unit != NULL ? ",\"unit\":\"" : "", unit != NULL ? unit : "",
		unit != NULL ? "\"" : "");
	feed_line(&fleet.feed, BLX__TXN_PUT, path, text);
	fleet.feed.is_of_client = true;
	code = feed_commit(&fleet.feed);
	fleet.feed.is_of_client = false;
	(void)charge(&world.costs.define, began_ns);
	return code;
}

void crowd_second(void)
{
	unsigned turn;
	unsigned i;

	for (turn = 0; turn < TURNS; turn++) {
		fleet.now_ns += CROWD_S / TURNS;
		for (i = turn; i < world.hosts_count; i += TURNS) {
			host_step(&world.hosts[i]);
		}
		leader_step();
	}
}

void crowd_cut(unsigned host)
{
	world.hosts[host].base.image = blx__machine_pin(fleet.feed.machine);
}

void crowd_elect(void)
{
	fleet_restart_leaders();
	fleet.term++;
}

unsigned crowd_running(void)
{
	unsigned count = 0;
	unsigned i;
	unsigned k;

	for (i = 0; i < world.services; i++) {
		unsigned copies = world.copies[i];

		for (k = 0; k < world.hosts_count; k++) {
			copies -= world.hosts[k].base.image != NULL && world.hosts[k].list[i].runs;
		}
		count += copies > 0;
	}
	return count;
}

unsigned crowd_running_on(unsigned host)
{
	return world.hosts[host].running;
}

uint64_t crowd_writes(void)
{
	return world.writes;
}

struct crowd_costs crowd_take_costs(void)
{
	struct crowd_costs costs = world.costs;

	memset(&world.costs, 0, sizeof world.costs);
	return costs;
}
