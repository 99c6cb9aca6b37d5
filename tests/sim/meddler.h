/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an operator does to services by the other verbs, and by plain puts and deletes of what
 * members act by: most of the latter must be refused, and none may make two copies.
 */
#ifndef SIM_MEDDLER_H
#define SIM_MEDDLER_H

#include "manager.h"
#include "member.h"
#include "store/kv/txn.h"

#include <stdbool.h>
#include <stdint.h>

/* Of the units, those that services are defined of. The others were left by a run before. */
#define SIM_SERVICES SIM_LEFT

struct blx__service;

struct sim_meddling {
	const struct sim_member *member;
	const char *service;
	const char *node;
	const char *id; /* of a migration */
};

/* False: there is nothing of the kind to be done. */
bool sim_meddle(struct blx__rng *rng, const struct sim_meddling *what, struct blx__txn *txn);

/* ---- operators.c ---- */

/* A service with an odd number is a command, as its unit is a transient one. */
void sim_service_set_unit(struct blx__service *service, const char *name);

/* A pin may build the catalog's tree, which is the member's memory and must go when it is killed.
 */
struct blx__image *sim_catalog_pin(const struct sim_member *member);

/* As the member has it. 0: there is none; the record is zeroed then. */
uint64_t sim_record_read(const struct sim_member *member, int kind, const char *name, void *record);
void sim_record_put(
	struct blx__txn *txn, int kind, const char *name, const void *record, uint64_t revision);

#endif
