/* SPDX-License-Identifier: Apache-2.0 */
/* Finds names in constraints that no node, service or VM has. A name counts as unknown only if the
 * member says that its record does not exist. */
#ifndef BLX_CLI_UNKNOWN_H
#define BLX_CLI_UNKNOWN_H

#include "ctx.h"

#include <jansson.h>

/* Warns of each unknown name in the constraints of a service or VM. Needs a connection. */
void unknown_warn(const struct ctx *ctx, const blx_record *record);

#endif
