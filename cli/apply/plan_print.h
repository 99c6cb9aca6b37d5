/* SPDX-License-Identifier: Apache-2.0 */
/* Prints what "apply" has found and done. */
#ifndef BLX_CLI_PLAN_PRINT_H
#define BLX_CLI_PLAN_PRINT_H

#include <blixard/apply.h>

struct ctx;

/* Prints the problems, the result if there is one, and the error if it has a code. Returns the exit
 * code. */
int plan_print(const struct ctx *ctx, blx_apply *apply, const blx_error *error);

/* Prints the errors and warnings on standard error, as compilers do. */
void plan_print_problems(const struct ctx *ctx, blx_apply *apply);

#endif
