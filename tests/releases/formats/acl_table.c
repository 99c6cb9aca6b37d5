/* SPDX-License-Identifier: Apache-2.0 */
#include "tables.h"

/* NOLINTNEXTLINE(bugprone-suspicious-include): the table is static */
#include "store/record/cluster/acl.c"

const struct blx__record *const acl_table = &record;
