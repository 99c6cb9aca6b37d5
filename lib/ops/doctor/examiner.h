/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the doctor about the unit files on the host of "node run". */
#ifndef BLX_CLI_EXAMINER_H
#define BLX_CLI_EXAMINER_H

#include "config.h"

#include <blixard/blixard.h>

/* Takes no argument. Answers with a JSON object: for each service with an installed unit, the
 * fields of blx_unit_files and the name of the unit. */
#define EXAMINER_FUNCTION "blixard.units"

/* There is one for the process. config must outlive the member. */
void examiner_attach(blx_node *node, const struct config *config);

#endif
