/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of records that are static in their files. */
#ifndef BLX_TESTS_FORMATS_TABLES_H
#define BLX_TESTS_FORMATS_TABLES_H

#include "store/record/table/fields.h"

extern const struct blx__record *const acl_table;
extern const struct blx__record *const deployment_status_table;
extern const struct blx__record *const deployment_version_table;

#endif
