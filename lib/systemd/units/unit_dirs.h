/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directories with the gates of a manager's units.
 *
 * Drop-ins go to the administrator's directory. If that is read-only they go to /run, as those of
 * other users always do. Then a copy is kept below BLX__GATES_DIR, and blixard-generator puts it
 * in place before systemd loads any unit.
 */
#ifndef BLX_SYS_UNIT_DIRS_H
#define BLX_SYS_UNIT_DIRS_H

#include "systemd/units/unit_impl.h"

#define BLX__GATES_DIR     "/var/lib/blixard-agentd/gates"

#define BLX__UNIT_DIR_SIZE 4096

/* An empty path: there is no such directory. */
struct blx__unit_dirs {
	/* The user who owns the manager's directories; -1: the host's administrator. For a user,
	 * the first path is the user's run directory, and only kept has a path beside it. */
	long uid;
	char drop_ins[BLX__UNIT_DIR_SIZE];
	char former[32];    /* where drop-ins went while the host was set up otherwise */
	char generated[32]; /* the output of the generator */
	char kept[sizeof BLX__GATES_DIR + BLX__MANAGER_SIZE];
	bool is_volatile; /* drop_ins is empty after a reboot */
};

/* manager is a name of blx__unit_manager_name(). */
void blx__unit_dirs_find(
	const struct blx__unit_bus *bus, const char *manager, struct blx__unit_dirs *ret_dirs);

/* Returns whether the next boot finds the copies in kept, and has the generator. */
bool blx__unit_dirs_can_restore(const struct blx__unit_dirs *dirs);

#endif
