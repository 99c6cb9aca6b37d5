/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The former definition of a single service: the program, command, user, privileges and inputs
 * with which it has last run. Its owner copies them to started_definition while they are still the
 * record's. Hosts start them in place of a definition whose program has not arrived, or that a job
 * holds back (clearance.h). A stop ends that. Its secrets and files take the same rights as those
 * of the present definition (store/machine/access). Pure.
 */
#ifndef BLX_RECORD_FORMER_H
#define BLX_RECORD_FORMER_H

#include "store/kv/tree.h"
#include "store/record/table/structs.h"

#include <jansson.h>
#include <stdbool.h>

#define BLX__FORMER_SIZE sizeof(((struct blx__service *)0)->started_definition)

/* Writes what started_definition is to be once the service runs with its present definition. That
 * is empty if nothing could delay a later one, or if it does not fit. Returns 0 or BLX_ENOMEM. */
int blx__former_encode(const struct blx__service *service, char ret_text[BLX__FORMER_SIZE]);

/* Replaces the fields by those of started_definition, with the secrets and files that the tree
 * still has. False: there is no valid one, or no memory, and the service stays as it is. */
bool blx__former_restore(struct blx__service *service, const struct blx__tree *tree);

/* Sets the fields in the started_definition of a record, which the caller owns; NULL: it has no
 * valid one. Returns 0 or BLX_ENOMEM. */
int blx__former_parse(const json_t *service, json_t **ret_former);

/* Returns whether started_definition has that program. */
bool blx__former_has_program(const struct blx__service *service, const char *sha256);

#endif
