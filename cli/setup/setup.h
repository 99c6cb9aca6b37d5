/* SPDX-License-Identifier: Apache-2.0 */
/*
 * "blixard setup" compares the host with what a member needs, and changes only the difference. So
 * the same code sets a host up, completes an interrupted run, and repairs. It keeps no list of its
 * changes: each line that it adds to a file has a comment, by which --undo finds the line.
 *
 * Every change is announced by setup_change(), which is false in a dry run. Every error quits the
 * verb. The run owns all strings.
 */
#ifndef BLX_CLI_SETUP_H
#define BLX_CLI_SETUP_H

#include "cli.h"

#include <sys/types.h>
#include <time.h>

#define SETUP_CONF     "/etc/blixard.conf"
#define SETUP_UNIT     "blixard.service"
#define SETUP_UNIT_DIR "/etc/systemd/system/"
/* Exists from the moment at which the member has left until --undo is complete. */
#define SETUP_UNDO_DIR "/var/lib/blixard-undo"
/* Exists while a member is replaced or restored. Only root has access. */
#define SETUP_WORK_DIR "/var/lib/blixard-setup"
/* The new member is made here, and then copied into the data directory. */
#define SETUP_NEW_DIR SETUP_WORK_DIR "/new"
#define SETUP_LINK    "blixard-dns"
/* Ends each line that setup has added to a file. */
#define SETUP_COMMENT " # blixard setup"

/* The words of the line that one host prints for the others. */
struct invitation {
	const char *address; /* of the member that has printed it; NULL: none */
	const char *key;     /* for secrets; NULL: none */
	const char *token;   /* NULL: the host does not join */
	char *rest;          /* of the input after the token, as strtok_r() has left it */
};

struct setup {
	struct ctx *ctx;
	bool is_dry;
	json_t *changes; /* strings, like notes */
	json_t *notes;
	json_t *conf; /* the keys and values of SETUP_CONF */
	const char *data_dir;
	const char *name; /* of the member, like address */
	const char *address;
	bool had_member;         /* when the run began */
	bool replaces;           /* what the data directory has gives way to a new member */
	bool restores;           /* this run makes a restore, or completes one */
	struct timespec started; /* when this run started the member; zeroed: it has not */
	const char *plan;        /* of the restore; NULL: none */
	bool runs_services;
	bool is_outdated; /* see member_outdate() */
	uid_t uid;        /* of the user blixard, like gid */
	gid_t gid;
	struct invitation invitation;
};

static inline bool setup_is(const char *text, const char *other)
{
	return text != NULL && strcmp(text, other) == 0;
}

static inline bool setup_begins(const char *text, const char *prefix)
{
	return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0;
}

#define SETUP_FAIL(setup, ...) quit((setup)->ctx, fail_with((setup)->ctx, __VA_ARGS__))

/* ---- host.c: the report, programs and systemd ---- */

/* Prints a change, and returns whether to make it. */
__attribute__((format(printf, 2, 3))) bool setup_change(
	struct setup *setup, const char *format, ...);
/* Keeps a line for the end of the report. */
__attribute__((format(printf, 2, 3))) void setup_note(struct setup *setup, const char *format, ...);
/* Quits with errno unless the system call has worked. */
void setup_must(struct setup *setup, bool has_worked, const char *operation, const char *object);

/* These run a program of PATH. The first hides its output and returns whether it has succeeded;
 * the second quits unless it has. */
bool setup_try(const char *const *argv);
void setup_run(struct setup *setup, const char *const *argv);
#define SETUP_TRY(...)        setup_try((const char *const[]){__VA_ARGS__, NULL})
#define SETUP_RUN(setup, ...) setup_run(setup, (const char *const[]){__VA_ARGS__, NULL})

/* Refuses a host without root, systemd or the package, and a second setup at the same time. */
void host_check(struct setup *setup);
/* Finds or creates the user blixard. */
void host_ensure_user(struct setup *setup);
bool unit_is_active(const char *unit);
bool unit_is_enabled(const char *unit);
/* 0: the unit has no main process. */
pid_t unit_main_pid(struct setup *setup, const char *unit);
/* Returns the error that the member has logged, if its unit does not stay up. NULL: it has not
 * failed since unit_restart(), or only a few times. */
const char *unit_failure(struct setup *setup, const char *unit);
/* Does not wait for the start. */
void unit_restart(struct setup *setup, const char *unit);
/* These also start and stop the unit. */
void unit_enable(struct setup *setup, const char *unit);
void unit_disable(struct setup *setup, const char *unit);

/* ---- files.c ---- */

enum file_flags {
	FILE_AT_TOP = 1,
	FILE_FOR_ROOT = 2,  /* the line is secret, and only root can read a new file */
	FILE_FOR_MEMBER = 4 /* likewise, but the member can read it too */
};

/* NULL: there is no such file. */
const char *file_read(struct setup *setup, const char *path);
bool file_is_broken_link(const char *path);
/* Replaces or creates the file. The caller announces the change. */
void file_write(struct setup *setup, const char *path, const char *text, unsigned flags);
/* Returns the second word of each line whose first word is key, or with key NULL each first word.
 * The file need not exist. */
json_t *file_words(struct setup *setup, const char *path, const char *key);
bool file_has(struct setup *setup, const char *path, const char *key, const char *word);
/* Creates the file if necessary. */
void file_add_line(struct setup *setup, const char *path, const char *line, unsigned flags);
/* Appends an array of strings in one write. */
void file_add_lines(struct setup *setup, const char *path, const json_t *lines);
bool file_has_added_lines(struct setup *setup, const char *path);
/* Also removes a file that file_add_line() has created, if nothing else is in it. */
void file_remove_lines(struct setup *setup, const char *path);
/* Returns whether file_put_unit() would write the file. It never replaces an operator's file. */
bool file_needs_unit(struct setup *setup, const char *name, const char *text);
/* name is relative to SETUP_UNIT_DIR. */
void file_put_unit(struct setup *setup, const char *name, const char *text);
void file_remove_unit(struct setup *setup, const char *name);
bool file_is_own_unit(struct setup *setup, const char *name);

/* ---- address.c ---- */

/* These return whether the text has only the characters of a member's name, or of its address. */
bool name_is_plain(const char *text);
bool address_is_plain(const char *text);
/* Sets the name and the address of a new member, or compares those of the options with them. */
void address_choose(struct setup *setup);
/* Returns whether another process has that socket. type: SOCK_STREAM or SOCK_DGRAM. */
bool address_is_taken(struct setup *setup, const char *address, int type);

/* ---- config.c: the configuration, the list of allowed units, and the web page ---- */

void config_read(struct setup *setup);
/* NULL: the file lacks the key. */
const char *config_get(const struct setup *setup, const char *key);
void config_add(struct setup *setup, const char *key, const char *value);
/* Sets setup.runs_services. */
void config_choose_services(struct setup *setup);
void config_ensure(struct setup *setup);
bool config_trusts_cluster(struct setup *setup);
void config_undo(struct setup *setup);

/* ---- dns.c ---- */

void dns_ensure(struct setup *setup);
void dns_undo(struct setup *setup);

/* ---- key.c: the key for secrets ---- */

bool key_is_valid(const char *word);
/* Returns the keys of --key, or those of this host. */
json_t *key_words(struct setup *setup);
/* Compares the keys with the facts of a source (BLX_RECOVER_JSON), and notes the result. Returns
 * why the restore is refused. NULL: it is not. */
const char *key_compare(struct setup *setup, const json_t *keys, const json_t *facts);
/* Installs the key of the invitation, or those of --key. */
void key_install(struct setup *setup);
/* Gives a cluster without a key one, and quits if this host needs the cluster's and lacks it. */
void key_ensure(struct setup *setup);
/* Returns the cluster's private key. NULL: this host lacks it. */
const char *key_find(struct setup *setup);

/* ---- invitation.c ---- */

/* Reads setup.invitation from standard input. */
void invitation_read(struct setup *setup);
/* Joins the pieces of a wrapped token, and refuses one that is of no use. Needs the name and the
 * address of the member. */
void invitation_complete(struct setup *setup);
/* Returns a new line for other hosts. The member's previous one stops working. */
const char *invitation_create(struct setup *setup);

/* ---- list.c: --copy-list ---- */

/* Returns the option for the join line, after a blank. Empty: this host's list has no line
 * that restricts users. */
const char *list_offer(struct setup *setup);
void list_check_option(struct setup *setup);
/* Adds the lines that the option names. Needs the member. */
void list_copy(struct setup *setup);

/* ---- member.c ---- */

/* Reads the name and the address, if the data directory has a member. Empty: they are not valid. */
void member_find(struct setup *setup);
/* Refuses a running member that SETUP_UNIT cannot stop. */
void member_check_unit(struct setup *setup);
/* Creates the data directory if it is missing. */
void member_ensure_dir(struct setup *setup);
/* Bootstraps or joins a cluster, unless the host has a member that stays. */
void member_ensure(struct setup *setup);
/* Call it before a change that a running member would not notice. */
void member_outdate(struct setup *setup);
void member_start(struct setup *setup);
/* Tries once to set ctx.client. */
bool member_connect(struct setup *setup);
void member_disconnect(struct setup *setup);
/* Waits until the member is ready, has its role and is a node. Returns its status. */
const json_t *member_wait(struct setup *setup);

/* ---- replace.c: puts the member of SETUP_NEW_DIR into the data directory ---- */

/* Returns whether the data directory has a member, or the remains of one. */
bool replace_is_needed(struct setup *setup);
/* Returns why the host's member must stay. NULL: its cluster has no quorum. */
const char *replace_obstacle(struct setup *setup);
/* Creates SETUP_WORK_DIR. */
void replace_begin(struct setup *setup);
/* Stops the member, keeps what the data directory has, and puts the new member there. */
void replace_commit(struct setup *setup);
/* Completes an interrupted replace_commit(), or takes it back if the former member is intact. Call
 * it before the data directory is read. Returns false if a dry run cannot go on. */
bool replace_resume(struct setup *setup);
/* Removes SETUP_WORK_DIR. */
void replace_end(struct setup *setup);

/* ---- restore.c: --restore ---- */

/* Returns whether an unfinished run with the same sources has made the host's member. */
bool restore_is_resumed(struct setup *setup);
/* Makes the member from the sources, unless it was made from them. */
void restore_ensure(struct setup *setup);
/* Notes what a restored cluster still waits for. Needs the member. */
void restore_advise(struct setup *setup);

/* ---- undo.c ---- */

/* Returns a free name for the directory that keeps a former member. */
const char *undo_kept_dir(struct setup *setup);
void setup_undo(struct setup *setup);

#endif
