/* SPDX-License-Identifier: Apache-2.0 */
/* The part of an operation that concerns the unit's directory of files (units/files_dir.h). */
#ifndef BLX_SYS_UNIT_UPDATE_H
#define BLX_SYS_UNIT_UPDATE_H

#include "core/base/file_form.h"
#include "systemd/units/files_dir.h"
#include "systemd/units/reload_log.h"
#include "systemd/units/reload_proof.h"
#include "systemd/units/unit_doing.h"
#include "systemd/units/unit_fence_agent.h"

#define BLX__DIR_FILES_MAX (2 * BLX__SOURCES_MAX)

struct blx__doing_files {
	struct blx__doing *doing; /* borrowed; NULL: it has ended, and the worker has not */
	struct blx__unit_bus *bus;
	struct blx__files_dir dir;
	const char **argv;              /* owned; of the setup, with the directory; NULL: none */
	char user[BLX__USER_NAME_SIZE]; /* of the unit; empty: root, or the manager's */
	void (*next)(struct blx__doing *doing);

	/* Of an update. */
	uint64_t up_us; /* when the unit became active */
	bool is_testing;
	struct blx__reload_proof proof;
	struct blx__reload_log log;         /* of a daemon whose workers prove the reload */
	struct blx__reload_process process; /* at the last poll of the proof */
	bool is_awaiting;                   /* the daemon's answer, since reloaded_ms */
	uint64_t reloaded_ms;
	bool is_user_made; /* the unit runs with the id that the cluster gives its user */

	/* The worker's, while is_searching. Each input with options has an item. */
	struct blx__work work;
	bool is_searching;
	size_t count;
	struct {
		char user[BLX__USER_NAME_SIZE]; /* empty: that of this process */
		char group[BLX__OWNER_NAME_SIZE];
	} names[BLX__DIR_FILES_MAX];
	struct blx__file_owner owners[BLX__DIR_FILES_MAX];
	bool lacks_own_user; /* the error is about the unit's user */
	blx_error error;
};

/* ---- unit_owners.c ---- */

/* Makes doing->files with the owners for doing->delivery, and then calls next. The database of
 * users can hang, so a worker reads it. Fails the operation if an owner does not exist. */
void blx__doing_find_owners(struct blx__doing *doing, void (*next)(struct blx__doing *doing));

/* Ends that search, and frees doing->files. Files that are on trial are replaced by the previous
 * ones. */
void blx__doing_files_drop(struct blx__doing *doing);

/* ---- unit_deliver.c ---- */

/* Checks that this host may give doing->delivery to the unit. */
int blx__doing_check_delivery(const struct blx__doing *doing, blx_error *error);

/* ---- unit_update.c ---- */

/* The only step of BLX__UNIT_UPDATE. */
void blx__doing_update(struct blx__doing *doing);
/* The job of its test or of its reload has ended. */
void blx__doing_update_ended(struct blx__doing *doing, const char *result);

/* ---- unit_setup.c ---- */

/* Returns the command with the directory in its arguments, for blx__free(). The program stays as
 * the host's list has allowed it. NULL: out of memory. */
const char **blx__files_argv_expand(const struct blx__files_dir *dir, const char *const *argv);

/* For BLX__UNIT_CHECK. agent is NULL unless the program is a fence agent. A check finds the files
 * of the unit that it checks. */
sd_bus_message *blx__unit_check_message(struct blx__unit_manager *manager, sd_bus *bus,
	const struct blx__unit_setup *setup, const char *user,
	const struct blx__fence_agent_fds *agent, const char *unit, struct blx__check_run *run);
/* Like blx__unit_check_message(), for a program that finds the draft in place of the directory. */
sd_bus_message *blx__unit_test_message(struct blx__unit_manager *manager, sd_bus *bus,
	const struct blx__unit_setup *setup, const char *user, const struct blx__files_dir *dir,
	struct blx__check_run *run);

#endif
