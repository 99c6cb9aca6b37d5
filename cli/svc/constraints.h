/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_CLI_CONSTRAINTS_H
#define BLX_CLI_CONSTRAINTS_H

#include "ctx.h"

/* Returns the constraints of the command line, which the run owns. */
json_t *constraints_of(const struct ctx *ctx);

/* Returns the kind of constraint that the option makes, such as "not-node" for "not-on". NULL: the
 * option is not about constraints. */
const char *constraints_kind_of(const char *option);

/* Returns the negation of a kind of constraint on a label. NULL: it is another kind. */
const char *constraints_opposite(const char *kind);

#endif
