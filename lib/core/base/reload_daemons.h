/* SPDX-License-Identifier: Apache-2.0 */
/* The daemons whose workers prove a reload (systemd/units/reload_proof.h). */
#ifndef BLX_BASE_RELOAD_DAEMONS_H
#define BLX_BASE_RELOAD_DAEMONS_H

#include <stddef.h>
#include <string.h>

/* Its master process starts new workers at a reload, unless it rejects its files. */
struct blx__reload_daemon {
	const char *name;  /* of its program, its processes and its unit */
	const char *other; /* the signal that reloads it beside HUP; empty: none */
	const char *log;   /* where it gives the reason */
};

/* Returns the daemon with the first len bytes as its name, if that signal reloads it; otherwise
 * NULL. signal is as in "reload_signal", and empty for the default. */
static inline const struct blx__reload_daemon *blx__reload_daemon_find(
	const char *name, size_t len, const char *signal)
{
	static const struct blx__reload_daemon daemons[] = {
		{"nginx", "", "its log, or its error_log"}, {"haproxy", "USR2", "its log"}};

	for (size_t i = 0; i < sizeof daemons / sizeof daemons[0]; i++) {
		if (strlen(daemons[i].name) == len && memcmp(daemons[i].name, name, len) == 0 &&
			(signal[0] == '\0' || strcmp(signal, "HUP") == 0 ||
				strcmp(signal, daemons[i].other) == 0)) {
			return &daemons[i];
		}
	}
	return NULL;
}

#endif
