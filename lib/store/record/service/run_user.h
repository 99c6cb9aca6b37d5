/* SPDX-License-Identifier: Apache-2.0 */
/* The user that a definition asks for. The host's list decides whether it gets it. Pure. */
#ifndef BLX_RECORD_RUN_USER_H
#define BLX_RECORD_RUN_USER_H

#include "store/record/table/names.h"
#include "store/record/table/structs.h"

/* The names that systemd-sysusers takes. None is a number. */
extern const struct blx__text_rule blx__rule_user;

/* Returns the id that hosts give the user, from the range of base/user_id.h. It follows from the
 * name alone, so hosts agree without a record, also across clusters and recoveries. Files keep
 * these ids, so the function must never change. */
uint32_t blx__user_id(const char *name);

/* Writes the user of a delivered program whose definition names none: blx-NAME, or for a name that
 * no user can have, a part of it and a checksum. */
void blx__user_of_program(const char *name, char ret_user[BLX__RUN_USER_SIZE]);

/* Writes the user that the service's command is to run as. Empty: the host's list decides. */
void blx__service_run_user(
	const char *name, const struct blx__service *service, char ret_user[BLX__RUN_USER_SIZE]);

/* Returns why the service cannot have its user; NULL: it can, or has none. */
const char *blx__service_user_fault(const struct blx__service *service);

#endif
