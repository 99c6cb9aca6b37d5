/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the mistakes in templates before "apply" writes anything. */
#ifndef BLX_APPLY_RUN_TEMPLATES_H
#define BLX_APPLY_RUN_TEMPLATES_H

#include "ops/apply/run.h"

/* Reports each template as a problem that has a mistake, if the plan changes it or a service that
 * has it. Warns of a range over a name that does not exist. Returns 0, or a code and run->error. */
int blx__run_check_templates(struct run *run);

#endif
