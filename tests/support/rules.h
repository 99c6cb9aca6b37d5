/* SPDX-License-Identifier: Apache-2.0 */
/* Access rules for the client "alice", for tests of what she may see. */
#ifndef BLX_TESTS_SUPPORT_RULES_H
#define BLX_TESTS_SUPPORT_RULES_H

#include "store/machine/access/rights.h"

/* Compiles rules and returns what they allow her. Each rule is "RIGHTS PATTERN", with the rights as
 * in JSON, and "-" before them for a denial; NULL ends them. Valid until the next call. */
const struct blx__pass *rules_pass(const char *const *rules);

/* Frees the rules. */
void rules_free(void);

#endif
