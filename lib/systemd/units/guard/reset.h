/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reset of a host that has not released a unit's storage in time (guard/note.h).
 *
 * The kernel is reset by the system request "b", which neither syncs nor shuts devices down.
 * reboot(2) does the latter, and may hang there. kernel.sysrq limits only the keyboard. The request
 * also works from a container, and would reset its host, so only the guard of the machine's own
 * systemd makes it. With BLIXARD_RESET=namespace the guard of a container ends its PID namespace.
 */
#ifndef BLX_SYS_GUARD_RESET_H
#define BLX_SYS_GUARD_RESET_H

#include <stdbool.h>

enum blx__reset_means { BLX__RESET_NONE, BLX__RESET_KERNEL, BLX__RESET_NAMESPACE };

/* What a process knows of its place. In doubt a fact is false. */
struct blx__reset_facts {
	bool is_guard;       /* it runs as root in the guard's unit of the system's manager */
	bool is_machine;     /* in the initial PID namespace */
	bool is_container;   /* in another one */
	bool may_boot;       /* with CAP_SYS_BOOT */
	const char *setting; /* BLIXARD_RESET; NULL: not set */
};

/* Pure. */
enum blx__reset_means blx__reset_choose(const struct blx__reset_facts *facts);

/* Zeroed: the host cannot be reset. Neither function blocks or allocates. */
struct blx__reset {
	/* Returns only if it has failed. NULL: only a watchdog can reset the host. */
	void (*now)(const struct blx__reset *reset);
	void (*log)(const struct blx__reset *reset, const char *text); /* may be NULL */
	int trigger_fd;
	int kmsg_fd;
};

/* Call only in the guard's unit. The descriptors last as long as the process. */
void blx__reset_open(struct blx__reset *reset);

/* What the last guard has said about itself, in the run directory. */
enum blx__reset_state {
	BLX__RESET_UNKNOWN, /* none has run, or only one of an older release */
	BLX__RESET_ARMED,   /* its killer will see each note that is left from now on */
	BLX__RESET_UNABLE,
	BLX__RESET_ENDED
};

/* Both allocate nothing. */
void blx__reset_state_set(const char *run_dir, enum blx__reset_state state);
enum blx__reset_state blx__reset_state_get(const char *run_dir);

#endif
