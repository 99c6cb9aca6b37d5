/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces the drivers in a build without any. Every call fails. */
#include "systemd/units/address/keeper.h"
#include "systemd/units/data_gate.h"
#include "systemd/units/drivers.h"
#include "systemd/units/guard/proof.h"
#include "systemd/units/hold.h"
#include "systemd/units/once.h"
#include "systemd/units/unit_files.h"
#include "systemd/units/unit_usage.h"

static int refuse(const char *what, blx_error *error)
{
	return blx__error_set(error, BLX_ENOSYS,
		"%s: this libblixard was built without systemd (-Dsdbus=enabled)", what);
}

int blx__unit_bus_create(struct blx__env *env, const struct blx__units_opts *opts,
	struct blx__units **ret_units, blx_error *error)
{
	(void)env;
	(void)opts;
	(void)ret_units;
	return refuse("run services", error);
}

/* No unit may run, because nobody could stop it. */
int blx__data_gate_check(const char *run_dir, const char *unit, blx_error *error)
{
	return refuse("check the data of a unit", error);
}

bool blx__hold_has(const char *run_dir, const char *manager, const char *unit, uint64_t *ret_epoch)
{
	(void)run_dir;
	(void)manager;
	(void)unit;
	(void)ret_epoch;
	return false;
}

bool blx__once_take(struct blx__once once, uint64_t epoch, const char *invocation)
{
	return false;
}

int blx__unit_files(const char *manager, const char *address, const char *unit,
	blx_unit_files *files, blx_error *error)
{
	(void)manager;
	(void)address;
	(void)unit;
	(void)files;
	return refuse("examine a unit", error);
}

int blx__unit_usage(const char *manager, const char *address, const char *unit,
	blx_unit_usage *usage, blx_error *error)
{
	return refuse("read the usage of a unit", error);
}

int blx__guard_wait(const char *run_dir, int stop_fd, blx_error *error)
{
	(void)run_dir;
	(void)stop_fd;
	return refuse("guard the services", error);
}

int blx__prober_run(const char *run_dir, const char *unit, int stop_fd, blx_error *error)
{
	return refuse("guard the storage of a unit", error);
}

bool blx__note_is_closed(const char *run_dir, const char *unit)
{
	return false;
}

int blx__address_keep(const char *run_dir, const char *unit, int stop_fd, blx_error *error)
{
	return refuse("keep an address", error);
}

int blx__guard_kill(const char *run_dir, const char *address, blx_error *error)
{
	(void)run_dir;
	(void)address;
	return refuse("stop the services", error);
}
