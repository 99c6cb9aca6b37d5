/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With --site, operators change a secret that some versions of the deployment have, and at times
 * put its plain text by mistake. That text may reach no disk. A client encrypts, so the members
 * have no other way to get it, and the encrypted values here are made up.
 */
#ifndef SIM_SECRETS_H
#define SIM_SECRETS_H

#include "cluster.h"
#include "store/kv/txn.h"

#define SIM_SECRET "db"

/* Judges all writes to the disks from now on. */
void sim_secrets_begin(struct sim_cluster *cluster);

void sim_secrets_put(struct blx__rng *rng, struct blx__txn *txn);

#endif
