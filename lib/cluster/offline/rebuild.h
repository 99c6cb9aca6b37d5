/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Empties replicas of a stopped member, so that it fetches them from their leaders again. The
 * member keeps its id, its keys, its terms and its votes. Each emptied replica gets a floor
 * (group/io/io_meta.h), so it cannot help to elect a leader that lacks what it had acknowledged.
 * The old content is set aside first (snapshot/set_aside.h). If that fails, it logs a warning.
 * Idempotent, also after a crash. Offline and blocking.
 */
#ifndef BLX_OFFLINE_REBUILD_H
#define BLX_OFFLINE_REBUILD_H

#include "core/base/error.h"
#include "core/os/env.h"

#include <stdbool.h>

/* Empties the replicas that the file of group/divergence.h names, or with is_forced all. A group
 * without another voter is left as it is. BLX_ECONFLICT: there is no such file and is_forced is
 * false, or the system group has no other voter, or its only other one may lack the last change of
 * members. BLX_EINUSE: the member runs. */
int blx__rebuild(struct blx__env *env, const char *dir, bool is_forced, blx_error *error);

/* Call before that. BLX_EVERSION: the cluster version still allows a downgrade to a release that
 * cannot open an emptied system group. A replica that is damaged or emptied already passes, because
 * that release cannot open it either. So does a directory without an identity, which blx__rebuild()
 * refuses. This reads the log by itself, because opening the log writes to it. BLX_EINUSE: the
 * member runs. */
int blx__rebuild_check_version(struct blx__env *env, const char *dir, blx_error *error);

#endif
