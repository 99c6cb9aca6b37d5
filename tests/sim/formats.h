/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A later version of the library, for upgrades: members that are newer support one more version
 * of the formats. They add an optional item to each extension, and a required one as soon as the
 * cluster version allows it. The simulator is linked so that base/format.h and blx__ext_put()
 * lead through here.
 */
#ifndef SIM_FORMATS_H
#define SIM_FORMATS_H

#include "core/base/ext.h"
#include "member.h"

#include <stdbool.h>

/* The extension for a command of a client of that member. */
struct blx__ext sim_formats_hint(const struct sim_member *member);

/* Returns whether the replica of a running member says that the cluster has the new version. */
bool sim_formats_raised(const struct sim_member *member);

#endif
