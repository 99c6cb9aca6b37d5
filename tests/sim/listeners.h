/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What answers on a simulated host. The program of a unit listens at its own port on all addresses.
 * If the port is taken, the program runs on and tries again, so nothing but a probe shows that.
 *
 * The agent's TCP probes come here instead of going to the library's prober, which needs a thread
 * and real sockets.
 */
#ifndef SIM_LISTENERS_H
#define SIM_LISTENERS_H

#include "manager.h"

/* The numbers that a host assigns: so few that services often want the same one. */
#define SIM_ASSIGNED_PORTS (SIM_LEFT + 1)

/* Returns the assigned port in the variables of a start; 0: there is none. setup may be NULL. */
uint16_t sim_port_of_setup(const struct blx__unit_setup *setup);

/* Call when the unit has got a process. No other process of its host may have its assigned port. */
void sim_unit_judge_port(const struct sim_unit *unit);

/* Returns whether another server has the unit's port on this host. */
bool sim_unit_lacks_port(const struct sim_unit *unit);

/* Returns whether a client gets an answer from this unit. address is a floating one; empty: the
 * client asks the address of the host. */
bool sim_unit_answers(const struct sim_unit *unit, const char *address);

/* Returns whether a probe passes that reaches the unit's process. The process may hang for good
 * from now on, or fail this one probe. */
bool sim_unit_passes_probe(struct sim_unit *unit);

#endif
