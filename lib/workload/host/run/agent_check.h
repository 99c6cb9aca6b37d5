/* SPDX-License-Identifier: Apache-2.0 */
/* What agent_check.c knows of a unit's run, for a reload. */
#ifndef BLX_HOST_AGENT_CHECK_H
#define BLX_HOST_AGENT_CHECK_H

#include "workload/host/run/agent_impl.h"

/* Returns whether the run has a check, is within its grace, and has neither been ready nor answered
 * a probe by HTTP. A server that answers with an error has started, and may only lack new files. */
bool blx__agent_check_is_starting(const struct blx__agent_entry *entry);

#endif
