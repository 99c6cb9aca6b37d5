/* SPDX-License-Identifier: Apache-2.0 */
#include "tables.h"

/* NOLINTNEXTLINE(bugprone-suspicious-include): the tables are static */
#include "store/record/deployment/deployment.c"

const struct blx__record *const deployment_status_table = &deployment_record;
const struct blx__record *const deployment_version_table = &version_record;
