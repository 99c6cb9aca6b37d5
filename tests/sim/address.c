/* SPDX-License-Identifier: Apache-2.0 */
#include "address.h"

#include "mutate.h"
#include "sim/world/memory.h"

#include "store/record/service/address.h"
#include "systemd/units/address/keeper.h"
#include "systemd/units/carrier.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POLL_NS (BLX__ADDRESS_POLL_MS * SIM_MS)

/* The keeper's watchdog. */
#define DEAD_MAX_NS (10 * SIM_S)

/* Linux rounds its timer up by 250 ms, and sets it a second ahead. A timer may be an eighth late.
 */
#define KERNEL_LATE_NS (1250 * SIM_MS)

struct sim_address {
	struct sim_unit *unit; /* borrowed */
	bool has_state;
	struct blx__address_state state; /* the file */
	struct blx__address_keeper keeper;
	bool is_alive;         /* the keeper's process */
	struct sim_event turn; /* its next poll, or its restart; pending while its unit is loaded */
	char up[BLX__IP_TEXT_SIZE]; /* what the kernel has; empty: nothing */
	uint64_t expires_ns;        /* by the host's clock */
	struct sim_event expiry;
	struct sim_event notice; /* the member's poll that finds a change of up */
};

/* The one for which the library's code runs. */
static struct sim_address *current;

static struct sim_world *world_of(const struct sim_address *address)
{
	return sim_manager_world(address->unit->manager);
}

static void tell(const struct sim_address *address, const char *what)
{
	sim_tell(world_of(address), address->unit->manager->env->host.name, "  u%u: %s %s",
		address->unit->number, what, address->state.address);
}

/* ---- the kernel ----------------------------------------------------------------- */

const char *sim_address_of(const struct sim_unit *unit)
{
	return unit->address != NULL ? unit->address->up : "";
}

static void on_notice(struct sim_event *event)
{
	struct sim_address *address = event->data;

	if (address->unit->active == BLX_UNIT_ACTIVE) {
		sim_unit_tell_soon(address->unit);
	}
}

/* A unit that is not active yet gets a status anyway. */
static void up_set(struct sim_address *address, const char *text)
{
	(void)snprintf(address->up, sizeof address->up, "%s", text);
	if (address->unit->active == BLX_UNIT_ACTIVE && !sim_event_pending(&address->notice)) {
		sim_event_after(world_of(address), &address->notice, BLX__CARRIER_POLL_MS * SIM_MS);
	}
}

static void judge(const struct sim_address *address)
{
	const struct sim_unit *unit = address->unit;
	const struct sim_copies *copies = unit->manager->copies;

	for (unsigned host = 0; host < SIM_HOSTS_MAX && !copies->is_excused[unit->number]; host++) {
		for (unsigned i = 0; i < copies->count; i++) {
			const struct sim_unit *other = &copies->managers[host]->list[i];

			if (other != unit && !copies->is_excused[i] &&
				strcmp(sim_address_of(other), address->up) == 0) {
				sim_fail(copies->world,
					"%c has the address %s for u%u, and now %s for u%u, too",
					'A' + (int)host, address->up, i,
					unit->manager->env->host.name, unit->number);
			}
		}
	}
}

/* The clock may change its rate, so each event covers half of the rest. */
static void on_expiry(struct sim_event *event)
{
	struct sim_address *address = event->data;
	uint64_t now_ns = sim_manager_boot_ns(address->unit->manager);

	if (now_ns < address->expires_ns) {
		sim_event_after(
			world_of(address), event, (address->expires_ns - now_ns) / 2 + SIM_MS);
		return;
	}
	tell(address, "the kernel expires");
	up_set(address, "");
}

int __wrap_blx__address_link_find(
	const struct blx__ip_net *net, struct blx__address_link *ret_link);

int __wrap_blx__address_link_find(const struct blx__ip_net *net, struct blx__address_link *ret_link)
{
	*ret_link = (struct blx__address_link){.index = 1, .has_address = current->up[0] != '\0'};
	return 0;
}

int __wrap_blx__address_add(const struct blx__ip_net *net, unsigned index, uint32_t lifetime_s);

int __wrap_blx__address_add(const struct blx__ip_net *net, unsigned index, uint32_t lifetime_s)
{
	struct sim_manager *manager = current->unit->manager;
	uint64_t least_ns = lifetime_s * SIM_S;
	uint64_t most_ns = (least_ns + KERNEL_LATE_NS) / 8 * 9;

	if (sim_mutations.which == SIM_MUTATE_NO_RENEWAL && sim_event_pending(&current->turn)) {
		return 0;
	}
	if (current->up[0] == '\0') {
		tell(current, "its keeper adds");
		up_set(current, current->state.address);
		judge(current);
	}
	if (sim_mutations.which != SIM_MUTATE_LASTING_ADDRESS) {
		current->expires_ns = sim_manager_boot_ns(manager) +
				      (sim_chance(&manager->hangs, 500) ? most_ns : least_ns);
		sim_event_after(world_of(current), &current->expiry, least_ns / 2);
	}
	return 0;
}

int __wrap_blx__address_remove(const struct blx__ip_net *net, unsigned index);

int __wrap_blx__address_remove(const struct blx__ip_net *net, unsigned index)
{
	tell(current, "its keeper removes");
	up_set(current, "");
	sim_event_cancel(world_of(current), &current->expiry);
	return 0;
}

int __wrap_blx__address_announce(
	const struct blx__ip_net *net, const struct blx__address_link *link);

int __wrap_blx__address_announce(
	const struct blx__ip_net *net, const struct blx__address_link *link)
{
	return 0;
}

/* ---- the clocks and the files --------------------------------------------------- */

uint64_t __wrap_blx__hold_now_ns(void);

uint64_t __wrap_blx__hold_now_ns(void)
{
	return blx__mono_ns(&current->unit->manager->env->env);
}

uint64_t __wrap_blx__hold_boot_ns(void);

uint64_t __wrap_blx__hold_boot_ns(void)
{
	return sim_manager_boot_ns(current->unit->manager);
}

bool __wrap_blx__hold_has(
	const char *run_dir, const char *manager, const char *unit, uint64_t *ret_epoch);

bool __wrap_blx__hold_has(
	const char *run_dir, const char *manager, const char *unit, uint64_t *ret_epoch)
{
	*ret_epoch = current->unit->env_epoch;
	return sim_unit_may_run(current->unit);
}

bool __wrap_blx__hold_follow(const char *run_dir, struct blx__hold_term *term);

bool __wrap_blx__hold_follow(const char *run_dir, struct blx__hold_term *term)
{
	const struct sim_guard *guard = &current->unit->manager->guard;

	if (term->since_ns != 0 && term->since_ns != guard->since_ns) {
		return false;
	}
	*term = (struct blx__hold_term){.since_ns = guard->since_ns, .until_ns = guard->until_ns};
	return term->until_ns > sim_manager_boot_ns(current->unit->manager);
}

bool __wrap_blx__address_state_read(
	const char *run_dir, const char *unit, struct blx__address_state *ret_state);

bool __wrap_blx__address_state_read(
	const char *run_dir, const char *unit, struct blx__address_state *ret_state)
{
	*ret_state = current->state;
	return current->has_state;
}

int __wrap_blx__address_state_write(const char *run_dir, const char *unit,
	const struct blx__address_state *state, blx_error *error);

int __wrap_blx__address_state_write(const char *run_dir, const char *unit,
	const struct blx__address_state *state, blx_error *error)
{
	current->state = *state;
	return 0;
}

uint32_t __wrap_blx__sweep_backstop_ms(const char *run_dir, const char *unit, uint32_t stop_ms);

uint32_t __wrap_blx__sweep_backstop_ms(const char *run_dir, const char *unit, uint32_t stop_ms)
{
	struct sim_manager *manager = current->unit->manager;
	uint32_t ms = (uint32_t)(sim_unit_fence_ns(current->unit, stop_ms * SIM_MS) / SIM_MS);
	bool is_swept = sim_guard_floor_ms(manager) != 0 && !sim_guard_is_ending(manager);

	return ms < BLX__ADDRESS_STOP_MIN_MS && (is_swept || current->unit->note != 0)
		       ? BLX__ADDRESS_STOP_MIN_MS
		       : ms;
}

/* ---- the keeper ----------------------------------------------------------------- */

static bool may_be_up(struct sim_address *address)
{
	current = address;
	return address->has_state && blx__address_may_be_up(&address->state);
}

/* systemd does not restart a keeper that has refused to begin. */
static bool keeper_start(struct sim_address *address)
{
	current = address;
	address->is_alive = blx__address_keeper_begin(&address->keeper, "", "", NULL) == 0;
	if (address->is_alive) {
		sim_event_after(world_of(address), &address->turn, POLL_NS);
	}
	return address->is_alive;
}

static void keeper_stop(struct sim_address *address)
{
	current = address;
	if (address->is_alive) {
		blx__address_keeper_end(&address->keeper);
	}
	address->is_alive = false;
	sim_event_cancel(world_of(address), &address->turn);
}

static void keeper_poll(struct sim_address *address)
{
	struct sim_manager *manager = address->unit->manager;
	bool has_lease = sim_manager_boot_ns(manager) < manager->guard.until_ns;

	current = address;
	sim_event_after(world_of(address), &address->turn, POLL_NS);
	if (!manager->calm && sim_chance(&manager->hangs, has_lease ? 5 : 500)) {
		tell(address, "its keeper dies with");
		address->is_alive = false;
		sim_event_after(world_of(address), &address->turn,
			sim_between(&manager->hangs, POLL_NS, DEAD_MAX_NS));
	} else if (!blx__address_keeper_poll(&address->keeper)) {
		blx__address_keeper_end(&address->keeper);
		address->is_alive = false;
	}
}

static void on_turn(struct sim_event *event)
{
	struct sim_address *address = event->data;
	struct sim_manager *manager = address->unit->manager;

	if (manager->suspension.rate_ppm != 0) {
		sim_event_after(world_of(address), event, POLL_NS);
	} else if (address->is_alive) {
		keeper_poll(address);
	} else if (sim_jobs_may_run(manager, event)) {
		(void)keeper_start(address);
	}
}

static void sweep(struct sim_address *address)
{
	tell(address, "the guard removes");
	up_set(address, "");
	sim_event_cancel(world_of(address), &address->expiry);
	if (address->is_alive) {
		address->is_alive = false;
		sim_event_after(world_of(address), &address->turn, POLL_NS);
	}
}

/* A keeper seldom dies just before a failover, so the judge does not wait for that. */
void sim_address_sweep(struct sim_unit *unit)
{
	struct sim_address *address = unit->address;
	struct sim_manager *manager = unit->manager;
	uint64_t dead_ns =
		manager->guard.ended_ns + 2 * sim_unit_fence_ns(unit, unit->written.stop_ns);
	uint64_t offset_ns = sim_manager_boot_ns(manager) - blx__mono_ns(&manager->env->env);

	if (address == NULL || unit->written.stays) {
		return;
	}
	if (may_be_up(address) && address->state.until_ns + offset_ns > dead_ns &&
		sim_guard_floor_ms(manager) != 0 && sim_mutations.which != SIM_MUTATE_NO_SWEEP) {
		sweep(address);
	}
	if (unit->limit_ms != 0 && address->up[0] != '\0' && address->expires_ns > dead_ns) {
		sim_fail(world_of(address), "the address of u%u may outlast its fence on %s",
			unit->number, manager->env->host.name);
	}
}

/* ---- the steps of the driver ---------------------------------------------------- */

bool sim_address_remove(struct sim_unit *unit)
{
	struct sim_address *address = unit->address;

	if (address == NULL) {
		return true;
	}
	keeper_stop(address);
	address->has_state = may_be_up(address);
	return !address->has_state;
}

int sim_address_add(struct sim_unit *unit, const struct sim_message *start)
{
	const char *text = start->address;
	struct sim_address *address = unit->address;

	if (address == NULL || !may_be_up(address) || strcmp(address->state.address, text) != 0) {
		if (!sim_address_remove(unit)) {
			return BLX_EFAILED; /* the driver would wait for the earlier address */
		}
		if (text[0] == '\0') {
			return 0;
		}
		if (address == NULL) {
			address = unit->address = sim_alloc(sizeof *address);
			address->unit = unit;
			sim_event_init(&address->turn, on_turn, address);
			sim_event_init(&address->expiry, on_expiry, address);
			sim_event_init(&address->notice, on_notice, address);
		}
		address->has_state = true;
		address->state =
			(struct blx__address_state){.stop_ms = (uint32_t)(start->stop_ns / SIM_MS)};
		(void)snprintf(address->state.address, sizeof address->state.address, "%s", text);
	}
	return sim_event_pending(&address->turn) || keeper_start(address) ? 0 : BLX_EFAILED;
}

bool sim_address_lingers(const struct sim_unit *unit)
{
	struct sim_address *address = unit->address;

	if (address == NULL || !may_be_up(address) || sim_unit_may_run(address->unit)) {
		return false;
	}
	sim_event_after(world_of(address), &address->unit->tell, POLL_NS);
	return true;
}

bool sim_address_keeper_hangs(const struct sim_unit *unit)
{
	return unit->address != NULL && !unit->address->is_alive &&
	       sim_event_pending(&unit->address->turn) && unit->has_process;
}

void sim_address_lose(struct sim_unit *unit)
{
	struct sim_address *address = unit->address;

	if (address != NULL) {
		sim_event_cancel(world_of(address), &address->turn);
		sim_event_cancel(world_of(address), &address->expiry);
		sim_event_cancel(world_of(address), &address->notice);
		free(address);
		unit->address = NULL;
	}
}
