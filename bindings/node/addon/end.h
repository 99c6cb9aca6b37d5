/* SPDX-License-Identifier: Apache-2.0 */
/* The end of an environment, and that of the process. */
#ifndef BLX_NODE_END_H
#define BLX_NODE_END_H

#include "owner.h"

/* For process.exit(), which runs no cleanup hook: cancels the calls, and waits briefly until
 * triggers and waiters have released their locks. */
void owner_exit(struct owner *owner);
/* For the cleanup hook. It gives up the environment's reference. */
void owner_end(struct owner *owner);

#endif
