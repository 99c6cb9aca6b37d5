/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an operator does to services by the rarer calls, and by plain puts and deletes of what
 * members act by: most of the latter must be refused, and none may make two copies.
 */
#ifndef SIM_MEDDLER_H
#define SIM_MEDDLER_H

#include "calls.h"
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
	bool may_share; /* the service may become a shared one */
};

/* False: there is nothing of the kind to be done. */
bool sim_meddle(struct blx__rng *rng, const struct sim_meddling *what, struct sim_call *call);

/* Requests a migration by a plain put, with a timeout that may be too short. Returns true. */
bool sim_put_migration(struct blx__rng *rng, const struct sim_meddling *what, const char *from,
	struct sim_call *call);

/* Deletes /DIR/NAME, whatever it is. Returns true. */
bool sim_delete(const char *dir, const char *name, struct sim_call *call);

/* Finds the latest migration of an operator in the member's replica. False: it has none. */
bool sim_latest_migration(const struct sim_member *member, char ret_id[BLX_NAME_SIZE]);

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

/* Adds a put of the path, or its removal if value is NULL. */
void sim_txn_set(struct blx__txn *txn, const char *path, const char *value);

#endif
