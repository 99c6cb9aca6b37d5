/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The manager "driver:NAME" makes a service a workload of a program's own driver. Members before
 * cluster version 4 cannot read such a record, so they never take it for a unit. Pure.
 */
#ifndef BLX_RECORD_DRIVER_NAME_H
#define BLX_RECORD_DRIVER_NAME_H

#include "store/record/table/names.h"

#define BLX__DRIVER_PREFIX "driver:"

/* For the manager of a service: one of systemd, or a driver. */
extern const struct blx__text_rule blx__rule_service_manager;

/* Returns the name of the driver, borrowed from manager. NULL: the manager is no driver. */
const char *blx__manager_driver(const char *manager);

/* name may be NULL. BLX_EINVAL. */
int blx__driver_name_check(const char *name, blx_error *error);

#endif
