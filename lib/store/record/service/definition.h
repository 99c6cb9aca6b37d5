/* SPDX-License-Identifier: Apache-2.0 */
/* The definition of a service or VM: whether placement can use it, and whether it is what runs.
 * Pure. */
#ifndef BLX_RECORD_DEFINITION_H
#define BLX_RECORD_DEFINITION_H

#include "core/base/error.h"
#include "store/record/table/structs.h"

#include <stdbool.h>

/* The stop_timeout of a service that has none. */
#define BLX__STOP_TIMEOUT_MS 5000

/* Checks that each constraint has the fields of its kind. BLX_EINVAL: the message begins with what
 * ("service") and name, which may be NULL, and names the constraint and the missing field. */
int blx__constraints_check(const char *what, const char *name, const struct blx__constraint *list,
	size_t count, blx_error *error);

/* Returns the value of started_with for the service's current command and inputs. It is never 0. */
int64_t blx__service_command_digest(const struct blx__service *service);

/* Returns whether the owner got the service with another stop timeout than the current one. */
bool blx__service_has_new_stop_timeout(const struct blx__service *service);

/* Returns whether the service was started with another command, other inputs or another stop
 * timeout than the current ones. A restart applies them. */
bool blx__service_is_restart_pending(const struct blx__service *service);

/* Returns whether the last start had another program, which may stand in for one that the hosts
 * lack. Without a former definition (former.h), all else must be as it was, and no restart be due.
 * The record is the same afterwards. */
bool blx__service_has_former_program(struct blx__service *service);

#endif
