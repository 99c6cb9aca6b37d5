/* SPDX-License-Identifier: Apache-2.0 */
/* Assigned ports in stories. All hosts have the same range, and the same other programs. */
#ifndef BLX_TESTS_PLAN_PORTS_H
#define BLX_TESTS_PLAN_PORTS_H

#include "cluster_impl.h"

struct story_ports {
	unsigned count;    /* of the numbers that hosts assign; 0: the default */
	unsigned occupied; /* a bit for each of the first numbers that another program has */
};

extern struct story_ports story_ports;

/* ports.c */
void ports_init_host(struct host *host);
/* Refuses a process whose port has no number, as the real table does. BLX_EDEPENDENCY. */
int ports_check_start(const struct unit *unit, const struct blx__unit_call *call, blx_error *error);
/* Takes the port and the arguments of a new process. Aborts if another one has that port. */
void ports_note_start(
	const struct host *host, struct unit *unit, const struct blx__unit_setup *setup);

/* port_phrases.c */
void ports_narrow(char **args);   /* count */
void ports_occupy(char **args);   /* numbers, or "none" */
bool ports_listens(char **args);  /* service, number, host */
bool ports_has_args(char **args); /* service, arguments, host */
bool ports_are_published(char **args);

#endif
