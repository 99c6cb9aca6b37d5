/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The process has one SQLite, which the host may have configured. Its automatic extensions
 * (sqlite3_auto_extension()) also run on each connection of the library.
 */
#ifndef BLX_SNAPSHOT_SQLITE_SHARED_H
#define BLX_SNAPSHOT_SQLITE_SHARED_H

#include "core/base/error.h"

#include <stdbool.h>

struct sqlite3;

/* BLX_EINVAL: a member cannot use SQLite as the host has configured it. BLX_ENOMEM. */
int blx__sqlite_check(bool has_threads, blx_error *error);

/* Removes the tables, hooks and settings that extensions have added to a new connection. Empties
 * the database, unless it is read-only. Returns an SQLite code. */
int blx__sqlite_reset(struct sqlite3 *db);

#endif
