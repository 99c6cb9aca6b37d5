/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/address/keeper.h"

#include "core/base/log.h"
#include "core/base/time.h"
#include "systemd/units/guard/sweep.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* How often the keeper checks whether another program has removed the address. */
#define CHECK_NS ((uint64_t)(500 * BLX__NS_PER_MS))

/* Packets get lost, so this many checks announce a new address. */
#define ANNOUNCEMENTS 5

static int fail(
	const struct blx__address_keeper *keeper, const char *what, int rv, blx_error *error)
{
	return blx__error_set(error, rv == -ENOSYS ? BLX_ENOSYS : blx__code_of_errno(-rv),
		"%s the address %s: %s", what, keeper->state.address,
		rv == -ENOSYS ? "libblixard was built without libmnl" : strerror(-rv));
}

/* ---- the address ---------------------------------------------------------------- */

static int find_link(struct blx__address_keeper *keeper, blx_error *error)
{
	int rv = blx__address_link_find(&keeper->address, &keeper->link);

	if (rv != 0) {
		return fail(keeper, "find an interface for", rv, error);
	}
	if (keeper->link.is_permanent || (keeper->link.has_address && !keeper->is_mine)) {
		return blx__error_set(error, BLX_ECONFLICT,
			"this host already has the address %s; remove it from the host, or choose "
			"another",
			keeper->state.address);
	}
	if (keeper->link.index == 0) {
		return blx__error_set(error, BLX_ENOENT,
			"this host has no interface in the network of the address %s",
			keeper->state.address);
	}
	return 0;
}

static bool is_held(const struct blx__address_keeper *keeper)
{
	uint64_t epoch;

	return blx__hold_has(keeper->run_dir, "", keeper->unit, &epoch);
}

/* Updates the lease. Once that has ended, the gate decides: it may need none for this unit. */
static bool may_go_on(struct blx__address_keeper *keeper)
{
	if (blx__hold_follow(keeper->run_dir, &keeper->term)) {
		return true;
	}
	keeper->term = (struct blx__hold_term){0};
	return is_held(keeper);
}

/* Returns a little more than the rest of the lease, unless the kernel could then be too late. */
static uint32_t lifetime_of(const struct blx__address_keeper *keeper)
{
	uint64_t now = blx__hold_boot_ns();
	uint64_t left_ns = keeper->term.until_ns > now ? keeper->term.until_ns - now : 0;
	uint64_t stop_ns =
		blx__sweep_backstop_ms(keeper->run_dir, keeper->unit, keeper->state.stop_ms) *
		(uint64_t)BLX__NS_PER_MS;
	uint32_t longest = blx__address_lifetime_s(left_ns + 2 * stop_ns);
	uint64_t wanted = left_ns / BLX__NS_PER_S + 2;

	return wanted < longest ? (uint32_t)wanted : longest;
}

static int note_lifetime(struct blx__address_keeper *keeper, blx_error *error)
{
	uint64_t until_ns = blx__hold_now_ns() + blx__address_expiry_ns(lifetime_of(keeper));

	if (until_ns > keeper->state.until_ns) { /* the last lifetime holds if the next one fails */
		keeper->state.until_ns = until_ns;
	}
	return blx__address_state_write(keeper->run_dir, keeper->unit, &keeper->state, error);
}

static void announce(struct blx__address_keeper *keeper)
{
	int rv = blx__address_announce(&keeper->address, &keeper->link);

	if (--keeper->announcements == 0 && rv != 0) {
		blx__log(BLX__LOG_WARN, "address", "announce %s: %s", keeper->state.address,
			strerror(-rv));
	}
}

static int refuse(const struct blx__address_keeper *keeper, blx_error *error)
{
	return blx__error_set(error, BLX_EPERM,
		"the cluster does not allow the address %s on this host now",
		keeper->state.address);
}

/* Call after note_lifetime(). The lease is checked again, because that may have taken long. */
static int add(struct blx__address_keeper *keeper, blx_error *error)
{
	bool is_allowed = keeper->term.until_ns > blx__hold_boot_ns() || is_held(keeper);
	uint32_t lifetime_s = is_allowed ? lifetime_of(keeper) : 0;
	int rv;

	if (!is_allowed) {
		return refuse(keeper, error);
	}
	if (lifetime_s == 0) {
		return blx__error_set(error, BLX_EPERM,
			"no guard could remove the address %s in time: the guard has ended, or is "
			"old and needs a stop timeout of 2s",
			keeper->state.address);
	}
	keeper->is_mine = true;
	rv = blx__address_add(&keeper->address, keeper->link.index, lifetime_s);
	if (rv != 0) {
		return fail(keeper, "add", rv, error);
	}
	keeper->renew_ns = blx__hold_boot_ns() + lifetime_s * (uint64_t)BLX__NS_PER_S / 2;
	if (!keeper->link.has_address) {
		keeper->announcements = ANNOUNCEMENTS;
	}
	if (keeper->announcements > 0) {
		announce(keeper);
	}
	return 0;
}

/* If this fails, the state keeps the time at which the kernel removes the address. */
static void withdraw(struct blx__address_keeper *keeper)
{
	int rv = 0;

	if (keeper->is_mine) {
		rv = blx__address_link_find(&keeper->address, &keeper->link);
	}
	if (rv == 0 && keeper->is_mine && keeper->link.has_address) {
		rv = blx__address_remove(&keeper->address, keeper->link.index);
	}
	if (rv == 0) {
		keeper->state.until_ns = 0;
	} else {
		blx__log(BLX__LOG_WARN, "address", "remove %s: %s; it will expire",
			keeper->state.address, strerror(-rv));
	}
}

/* ---- the steps ------------------------------------------------------------------ */

static int load(struct blx__address_keeper *keeper, blx_error *error)
{
	if (!blx__address_state_read(keeper->run_dir, keeper->unit, &keeper->state) ||
		!blx__net_parse(keeper->state.address, &keeper->address)) {
		return blx__error_set(error, BLX_ENOENT,
			"%s: the member has given it no address in %.100s", keeper->unit,
			keeper->run_dir);
	}
	keeper->is_mine = blx__address_may_be_up(&keeper->state);
	keeper->state.failure[0] = '\0';
	return 0;
}

/* The state is written before the gate is asked, and the member reads it after it has closed the
 * gate. So either the gate refuses, or the member waits for the address. */
static int begin(struct blx__address_keeper *keeper, blx_error *error)
{
	int rv = may_go_on(keeper) ? find_link(keeper, error) : refuse(keeper, error);

	rv = rv != 0 ? rv : note_lifetime(keeper, error);
	rv = rv != 0 || is_held(keeper) ? rv : refuse(keeper, error);
	return rv != 0 ? rv : add(keeper, error);
}

/* A failure may pass, as when the host's network is restarted. Returns the code. */
static int check(struct blx__address_keeper *keeper, int last_code)
{
	blx_error error = BLX_ERROR_INIT;
	int rv = find_link(keeper, &error);

	if (rv == 0 && (!keeper->link.has_address || keeper->announcements > 0 ||
			       keeper->renew_ns <= blx__hold_boot_ns())) {
		rv = note_lifetime(keeper, &error);
		rv = rv != 0 ? rv : add(keeper, &error);
	}
	if (rv != 0 && rv != last_code) {
		blx__log(BLX__LOG_WARN, "address", "%s", error.message);
	}
	return rv;
}

void blx__address_keeper_end(struct blx__address_keeper *keeper)
{
	withdraw(keeper);
	(void)blx__address_state_write(keeper->run_dir, keeper->unit, &keeper->state, NULL);
}

int blx__address_keeper_begin(
	struct blx__address_keeper *keeper, const char *run_dir, const char *unit, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv;

	*keeper = (struct blx__address_keeper){.run_dir = run_dir, .unit = unit};
	rv = load(keeper, error);
	if (rv != 0) {
		return rv;
	}
	rv = begin(keeper, &why);
	if (rv != 0) {
		(void)snprintf(
			keeper->state.failure, sizeof keeper->state.failure, "%s", why.message);
		blx__error_copy(error, &why);
		blx__address_keeper_end(keeper);
	}
	keeper->checked_ns = blx__hold_boot_ns();
	return rv;
}

bool blx__address_keeper_poll(struct blx__address_keeper *keeper)
{
	uint64_t until_ns = keeper->term.until_ns;

	if (!may_go_on(keeper)) {
		return false;
	}
	if (keeper->term.until_ns != until_ns) {
		keeper->renew_ns = 0;
		keeper->checked_ns = 0;
	}
	if (blx__hold_boot_ns() - keeper->checked_ns >= CHECK_NS) {
		keeper->checked_ns = blx__hold_boot_ns();
		keeper->code = check(keeper, keeper->code);
	}
	return true;
}
