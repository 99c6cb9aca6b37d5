/* SPDX-License-Identifier: Apache-2.0 */
/* The mode "logs": after the answer, the connection carries the journal of one unit. */
#ifndef BLX_HELPER_LOGS_H
#define BLX_HELPER_LOGS_H

#include "request.h"

/* Serves only units that the list blixard.units in dir allows. Returns the code of the answer. On
 * success the process becomes journalctl. */
int logs_serve(struct request *request, const char *dir);

/* Returns whether journalctl can read the journal. Once it could, later calls cost nothing. */
bool logs_try_journalctl(void);

#endif
