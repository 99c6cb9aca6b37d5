/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A host's list of allowed units as it is in force: the file, and the last good list, of which the
 * host keeps a copy. units/list_choice.h decides between them. Calls block, but sync nothing.
 */
#ifndef BLX_SYS_ALLOW_LIST_H
#define BLX_SYS_ALLOW_LIST_H

#include "systemd/units/allow_rules.h"
#include "systemd/units/list_choice.h"

#include <stdint.h>
#include <sys/stat.h>

/* A file that drops a rule takes effect when it has not changed for this long. */
#define BLX__ALLOW_SETTLE_MS 1000

struct blx__allow_version {
	char *text; /* owned; NULL: there is no such version */
	size_t len;
	struct blx__allow_rules rules;
};

struct blx__allow_list {
	char *path;      /* owned, like the next */
	char *kept_path; /* NULL: nothing is kept, so a mistake in the file allows nothing */
	struct blx__allow_version file; /* while it is valid, and not the kept one */
	struct blx__allow_version kept; /* the last good list, which may be the file */
	struct stat at;                 /* of the file when it was read */
	bool is_missing;                /* the file */
	bool is_cached;                 /* the next read is needless while the file is the same */
	enum blx__list_state state;
	enum blx__list_choice choice;
	blx_error fault;     /* of the file, and what is in force instead; code 0: none */
	uint64_t generation; /* grows whenever other rules may be in force */
	bool is_unsaved;     /* kept_path lacks the kept list; its owner saves and clears that */
};

/* Reads the kept copy, but not the file. NULL: out of memory. */
struct blx__allow_list *blx__allow_list_create(const char *path, const char *kept_path);
void blx__allow_list_destroy(struct blx__allow_list *list); /* NULL is allowed */

/* Reads the file again if it has changed. BLX_EPERM: no list is in force. */
int blx__allow_list_update(struct blx__allow_list *list, blx_error *error);

/* Like blx__allow_rules_find(), in what was in force at the last update. */
const struct blx__allow_rule *blx__allow_list_find(const struct blx__allow_list *list,
	enum blx__allow_kind kind, const char *name, const char *wanted_by);

/* Checks by blx__allow_rules_find_data() in the same. BLX_EPERM names the line that is missing. */
int blx__allow_list_check_data(const struct blx__allow_list *list, const char *path,
	const char *drbd, const char *unit, blx_error *error);

/* Returns the line that allows a copy, by blx__allow_rules_find_copy(). NULL: none does. */
const struct blx__allow_rule *blx__allow_list_find_copy(
	const struct blx__allow_list *list, const char *path, const char *unit);

/* Checks that there is such a line. BLX_EPERM names it. */
int blx__allow_list_check_copy(
	const struct blx__allow_list *list, const char *path, const char *unit, blx_error *error);

/* Returns whether what is in force allows any unit to run a delivered program. */
bool blx__allow_list_has_programs(const struct blx__allow_list *list);

/* Returns what is in force as lines without comments, for blx__free(). NULL: out of memory. */
char *blx__allow_list_format(const struct blx__allow_list *list);

/* Replaces the kept copy, and syncs it. After a failure there is none, because the former copy may
 * allow what the operator has revoked. Any thread. */
int blx__allow_copy_save(
	const char *kept_path, const char *text, size_t len, mode_t mode, blx_error *error);

#endif
