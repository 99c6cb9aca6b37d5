/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The drivers of a host: each runs units by the table of units/unit.h. A new driver is a file with
 * its own table, the declaration of its constructor here, and a line in blx__units_create() that
 * says which managers it serves. The simulator has a driver of its own.
 */
#ifndef BLX_SYS_DRIVERS_H
#define BLX_SYS_DRIVERS_H

#include "core/os/env.h"
#include "systemd/units/unit.h"

struct blx__units_opts {
	const char *address;    /* of the default manager's bus; NULL: the usual one */
	const char *manager;    /* the manager that "" stands for; NULL: the system's */
	const char *run_dir;    /* NULL: BLX_RUN_DIR */
	const char *unit_dir;   /* for drop-ins of the default manager; NULL: the manager's own */
	const char *allow_file; /* NULL: allows all units except this host's own */
	/* Where the last good list is kept: an absolute path in a directory that exists. NULL: a
	 * mistake in the list allows nothing. */
	const char *kept_file;
	bool opens_without_list; /* a list that cannot be used is reported, and is no error */
	/* Path of the command that is both guard and gate. NULL: there is none, and
	 * exclusive units do not run here. */
	const char *guard_command;
	bool holds_nothing; /* no cluster is involved, so there is no run directory */
};

/* The units of systemd, over sd-bus. */
int blx__unit_bus_create(struct blx__env *env, const struct blx__units_opts *opts,
	struct blx__units **ret_units, blx_error *error);

/* Opens the driver of opts->manager. Copies everything in opts. BLX_EPERM: the allow file cannot
 * be read, the run directory cannot be made, or other users could write to one of them.
 * BLX_EINVAL: no such manager, or a path that the driver cannot use. */
static inline int blx__units_create(struct blx__env *env, const struct blx__units_opts *opts,
	struct blx__units **ret_units, blx_error *error)
{
	return blx__unit_bus_create(env, opts, ret_units, error);
}

/* Call after the cb of close(). NULL is allowed. */
static inline void blx__units_destroy(struct blx__units *units)
{
	if (units != NULL) {
		units->ops->destroy(units);
	}
}

#endif
