/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The clean shutdown of a host. PID 1 stops all units and refuses starts. The member stops when it
 * has handed its services over. Then the host is off, and boots a moment later. Any fault may come
 * in between.
 */
#ifndef SIM_SHUTDOWN_H
#define SIM_SHUTDOWN_H

#include "member.h"

/* is_judged: there are no faults, so the handover must succeed. Returns false if the host cannot
 * shut down now. */
bool sim_shutdown_begin(struct sim_member *member, bool is_judged);

#endif
