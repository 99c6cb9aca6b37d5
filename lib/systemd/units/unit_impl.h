/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The internals of the driver for systemd. unit_bus.c has the table, unit_manager.c the managers,
 * unit_watch.c the watches, unit_allow.c the host's list, unit_call.c and unit_doing.h the
 * operations on a unit, unit_read.c the reading of its state, unit_gater.h its gate, unit_reload.c
 * the reloads, unit_setup.c the tokens and the messages that start units.
 */
#ifndef BLX_SYS_UNIT_IMPL_H
#define BLX_SYS_UNIT_IMPL_H

#include "core/base/buf.h"
#include "core/base/list.h"
#include "systemd/units/allow_list.h"
#include "systemd/units/bus.h"
#include "systemd/units/drivers.h"
#include "systemd/units/once.h"
#include "systemd/units/unit_cause.h"

#include <sys/stat.h>

#define BLX__SD_DEST       "org.freedesktop.systemd1"
#define BLX__SD_PATH       "/org/freedesktop/systemd1"
#define BLX__SD_MANAGER    BLX__SD_DEST ".Manager"
#define BLX__SD_UNIT       BLX__SD_DEST ".Unit"
#define BLX__SD_SERVICE    BLX__SD_DEST ".Service"

#define BLX__GUARD_UNIT    "blixard-guard.service"
#define BLX__GATE_UNITS    "blixard-gate@"    /* how their names begin */
#define BLX__ADDRESS_UNITS "blixard-address-" /* likewise, of the keepers of addresses */
#define BLX__DELAY_UNITS   "blixard-delay-"   /* likewise, of those that delay a shutdown */

/* The last drop-in wins. "systemctl edit" writes override.conf, so these names sort after it. */
#define BLX__DROP_IN      "zz-blixard.conf"
#define BLX__KILL_DROP_IN "zz-blixard-kill.conf"

/* Maximum numbers of queries in flight. The system bus refuses more than 128 of a connection. */
#define BLX__WATCH_QUERIES_MAX 16
#define BLX__CALL_QUERIES_MAX  48

struct blx__unit_bus {
	struct blx__units units; /* first */
	struct blx__env *env;    /* borrowed */
	char *address;           /* owned, like the texts below; may be NULL */
	char *manager;
	char *run_dir;
	char *unit_dir;
	char *guard_command;
	char *gate_command;            /* blixard-gate if it is beside that, or else the same */
	struct blx__allow_list *allow; /* owned; NULL: the host has no list */
	void (*list_cb)(void *data);   /* of list_follow(); NULL: none */
	void *list_data;
	bool is_saving;            /* another thread writes the last good list */
	uint64_t save_again_ms;    /* after a failure of that; otherwise 0 */
	bool is_strict;            /* this host's own units are never touched */
	bool holds_nothing;        /* no cluster is involved */
	bool is_user;              /* this process is not root */
	struct blx__list managers; /* struct blx__unit_manager */
	unsigned managers_count;
	unsigned leaving; /* what must end before the table can: managers that nothing needs,
			   * drop-ins that are being written */
	unsigned closing; /* the same, and the buses, while the table closes */
	bool ending;
	struct blx__list gatings; /* changes of files that another thread makes */
	bool has_warned_volatile;
	struct blx__unit_notice *notice;     /* owned; NULL: no cluster is involved */
	struct blx__unit_needs *needs;       /* owned; NULL: none so far */
	struct blx__unit_upgrades *upgrades; /* likewise */
	struct blx__post post;               /* reports the calls that have ended */
	struct blx__list told;               /* calls that have ended */
	struct blx__timer closed;
	void (*close_cb)(void *data);
	void *close_data;
};

struct blx__unit_reloads {
	struct blx__list waiting; /* struct blx__unit_reload, for the next reload */
	struct blx__list served;  /* the same, for the reload in flight */
	sd_bus_slot *slot;        /* of the reload in flight */
	struct blx__timer timer;  /* runs only while none is in flight */
	bool is_asked;            /* for the next reload, from first_ms to last_ms */
	uint64_t first_ms;
	uint64_t last_ms;
	uint64_t ended_ms; /* of the last reload */
	unsigned level;    /* number of reloads in this burst, up to a maximum */
};

struct blx__unit_manager {
	struct blx__list link;
	struct blx__unit_bus *owner; /* borrowed */
	char name[BLX__MANAGER_SIZE];
	struct blx__bus *bus;
	struct blx__unit_ends *ends; /* owned */
	struct blx__list watches;    /* struct blx__watched */
	struct blx__list calls;      /* struct blx__doing */
	struct blx__list unread;     /* watches that wait for their turn to be read */
	unsigned reading;            /* number of watches that are being read */
	struct blx__timer resume;    /* continues the calls that wait for their turn */
	struct blx__unit_reloads reloads;
	uint64_t guard_due_ms; /* earliest time of the next blx__unit_guard_offer() */
	struct {
		bool has_failed; /* to start; then the other two are valid */
		struct blx__timer retry;
		sd_bus_slot *slot;
	} guard;
	struct {
		struct blx__timer timer; /* runs while the manager is connected */
		sd_bus_slot *slot;       /* of the ping in flight */
		unsigned missed;         /* intervals that have ended since the last answer */
	} ping;
	struct blx__timer idle; /* runs while nothing needs the manager; then it is left */
};

/* ---- unit_ping.c ---- */

/* Call when the manager is connected, and when that ends. The second is idempotent. */
void blx__unit_ping_begin(struct blx__unit_manager *manager);
void blx__unit_ping_end(struct blx__unit_manager *manager);
/* Returns whether the manager is connected, but has not answered for some seconds. */
bool blx__unit_manager_hangs(const struct blx__unit_manager *manager);
/* In unit_watch.c. Reports that to all watches, whose queries go on. */
void blx__unit_watches_stall(struct blx__unit_manager *manager);

/* ---- unit_address.c ---- */

/* Checks that the unit can have a floating address, which may be NULL. BLX_EPERM. */
int blx__unit_address_check(const struct blx__unit_manager *manager, const char *unit,
	const char *address, blx_error *error);
/* Returns whether the unit may not run here, and its address may still be up. */
bool blx__unit_address_lingers(const struct blx__unit_manager *manager, const char *unit);
/* Asks for the stop of the keeper, and does not wait. */
void blx__unit_address_drop(const struct blx__unit_manager *manager, const char *unit);

/* ---- unit_allow.c ---- */

/* Reads the list again if it has changed. BLX_EPERM: no list is in force. */
int blx__unit_allow_read(struct blx__unit_bus *bus, blx_error *error);
/* BLX_EPERM, BLX_EINVAL. */
int blx__unit_allowed(
	struct blx__unit_bus *bus, const char *manager, const char *unit, blx_error *error);
/* Returns whether the program only stands for the lack of one (deployment/vip.h). */
bool blx__unit_runs_nothing(const char *unit, const char *program);

/* Checks a floating address, which may be NULL. Call after blx__unit_allowed(). BLX_EPERM. */
int blx__unit_address_allowed(
	const struct blx__unit_bus *bus, const char *unit, const char *address, blx_error *error);

/* Likewise: the named parts and the data of a unit. service may be NULL. BLX_EPERM, BLX_EINVAL. */
int blx__unit_parts_allowed(struct blx__unit_bus *bus, const char *manager, const char *unit,
	const char *service, const struct blx__unit_parts *parts, blx_error *error);

/* Likewise: whether this service may start the unit, and a variable or a credential of the unit. */
int blx__unit_service_allowed(
	const struct blx__unit_bus *bus, const char *unit, const char *service, blx_error *error);
/* Writes the first thing of the watch that the list forbids, to follow the node's name. Empty:
 * nothing that a line could allow. */
void blx__unit_refusal_explain(const struct blx__unit_bus *bus, const struct blx__unit_watch *watch,
	char ret_text[BLX__UNIT_LACK_TEXT_SIZE]);
int blx__unit_input_allowed(const struct blx__unit_bus *bus, const char *unit, bool is_env,
	const char *name, blx_error *error);

/* Returns whether unit is slice itself or a slice around it. a.slice contains a-b.slice. */
bool blx__unit_is_above(const char *unit, const char *slice);

/* ---- unit_keep.c ---- */

/* Begins to save the last good list, if that is due. The work counts in bus->leaving. */
void blx__unit_allow_save(struct blx__unit_bus *bus);

/* ---- unit_drop_in.c ---- */

/* Adds text with escape before each of chars. A '%' is doubled, because it would begin a
 * specifier. */
void blx__unit_add_escaped(
	struct blx__buf *buf, const char *text, const char *chars, const char *escape);

struct blx__unit_gate_form;

/* Append the text of a unit's drop-in, and that of the unit that is the gate of walled units. */
void blx__unit_drop_in_text(const struct blx__unit_manager *manager, const char *unit,
	const struct blx__unit_gate_form *form, struct blx__buf *text);
/* Appends the line that takes the place of the binding, for a unit that stays. */
void blx__unit_stay_text(
	const struct blx__unit_manager *manager, const char *unit, struct blx__buf *text);
void blx__unit_gate_unit_text(const struct blx__unit_manager *manager, struct blx__buf *text);

/* Returns a checksum of the words of a gate command that depend on the host. Never 0. */
uint32_t blx__unit_gate_sum(const char *program, const char *run_dir);

/* Checks that systemd will read the drop-in as it is meant. BLX_EINVAL. */
int blx__unit_gate_check(const struct blx__unit_bus *bus, blx_error *error);

/* ---- unit_dirs.c ---- */

/* Finds where the manager of this process's user reads drop-ins. config and home are
 * XDG_CONFIG_HOME and HOME, each NULL if it is not set. Returns false if neither tells the
 * directory. */
bool blx__unit_user_dir(
	const char *config, const char *home, uid_t uid, char *ret_dir, size_t size);

/* ---- unit_gate.c ---- */

static inline struct blx__once blx__unit_once(
	const struct blx__unit_manager *manager, const char *unit)
{
	return (struct blx__once){manager->owner->run_dir, manager->name, unit};
}

struct blx__unit_gate_form {
	uint32_t stop_timeout_ms;
	/* The gate is a unit of its own that this unit requires, because a command of this unit
	 * would not see what the gate reads. Otherwise the gate is a command of this unit, which
	 * a start that ignores dependencies cannot avoid. */
	bool walled;
	bool leaves;      /* a second drop-in changes the unit's KillMode= */
	bool stays;       /* units/stay.h */
	bool once;        /* units/once.h */
	bool is_optional; /* a drop-in is updated, but none is created */
};

/* Bits of the result of writing or removing a gate's files. A negative result is a code. */
#define BLX__GATE_CHANGED  1 /* a file that systemd reads */
#define BLX__GATE_RELOAD   2 /* a reload is needed for a change that no property shows */
#define BLX__GATE_VOLATILE 4 /* the files do not survive a reboot */

struct blx__unit_gating;
typedef void blx__unit_gate_cb(void *data, int result, const blx_error *error);

/* Returns the result if no file differs. Otherwise another thread writes them: then *ret_gating is
 * set, and cb receives the result later. */
int blx__unit_gate_write(struct blx__unit_manager *manager, const char *unit,
	const struct blx__unit_gate_form *form, blx__unit_gate_cb *cb, void *data,
	struct blx__unit_gating **ret_gating, blx_error *error);
/* Removes the files in the same way. */
int blx__unit_gate_remove(struct blx__unit_manager *manager, const char *unit,
	blx__unit_gate_cb *cb, void *data, struct blx__unit_gating **ret_gating, blx_error *error);
/* Writes one other file among the unit's drop-ins in the same way, and takes text. NULL: removes
 * the file. */
int blx__unit_gate_put(struct blx__unit_manager *manager, const char *unit, const char *name,
	struct blx__buf *text, blx__unit_gate_cb *cb, void *data,
	struct blx__unit_gating **ret_gating, blx_error *error);
/* Returns whether the gate has a file outside of users' directories. manager is a name of
 * blx__unit_manager_name(). */
bool blx__unit_gate_exists(struct blx__unit_bus *bus, const char *manager, const char *unit);
/* The work is still done, but cb is not called. NULL is allowed. */
void blx__unit_gate_drop(struct blx__unit_gating *gating);

/* ---- unit_reload.c ---- */

/* A wait for a reload that begins after the request. */
struct blx__unit_reload {
	struct blx__list link;
	bool is_waiting;
	void (*cb)(struct blx__unit_reload *wait, const blx_error *error);
	void *data;
};

void blx__unit_reloads_init(struct blx__unit_manager *manager);
/* The connection is lost or is being closed, and all waits have been dropped. */
void blx__unit_reloads_end(struct blx__unit_manager *manager);
/* The manager must be connected. cb is called once, never inside this call. */
void blx__unit_reload_ask(struct blx__unit_manager *manager, struct blx__unit_reload *wait);
/* Ends a wait, if there is one, without cb. A reload that nobody waits for is not sent. */
void blx__unit_reload_drop(struct blx__unit_reload *wait);
/* Returns when to reload, for requests from first_ms to last_ms. */
uint64_t blx__unit_reload_due_ms(unsigned level, uint64_t first_ms, uint64_t last_ms);
/* Returns the level after that reload. */
unsigned blx__unit_reload_level(unsigned level, uint64_t first_ms, uint64_t last_ms);

/* ---- unit_setup.c ---- */

/* Writes the units' fencing tokens to where the drop-ins look for them: env/UNIT or
 * env/MANAGER/UNIT, below the run directory. */
int blx__unit_env_write(const char *run_dir, const struct blx__hold *hold, blx_error *error);

/* Make the messages that start units that are not installed. NULL: out of memory. */
sd_bus_message *blx__unit_guard_message(struct blx__unit_manager *manager, sd_bus *bus);
sd_bus_message *blx__unit_keeper_message(struct blx__unit_manager *manager, sd_bus *bus,
	const char *name, const char *unit, const char *address);
sd_bus_message *blx__unit_prober_message(
	struct blx__unit_manager *manager, sd_bus *bus, const char *unit);
/* Starts the guard on a host that has gates and runs none of their units. Without the guard,
 * "systemctl restart" of such a unit fails instead of being skipped, and with it a package's
 * maintainer script. Call while the hold is valid. Nothing relies on the result. */
void blx__unit_guard_offer(struct blx__unit_manager *manager);
/* The same on any host. */
void blx__unit_guard_request(struct blx__unit_manager *manager);
/* At a shutdown systemd stops all units at once, but for their order. So a unit with a shutdown
 * delay is ordered before one that runs nothing, and takes that long to stop. All units with the
 * same delay share it. The first function returns its name, or "" if the setup needs none. The
 * second starts it; if that fails, the units only lose their delay. */
#define BLX__DELAY_UNIT_SIZE sizeof(BLX__DELAY_UNITS "4294967295ms.service")
const char *blx__unit_delay_name(const struct blx__unit_manager *manager,
	const struct blx__unit_setup *setup, char ret_name[BLX__DELAY_UNIT_SIZE]);
void blx__unit_delay_offer(
	struct blx__unit_manager *manager, sd_bus *bus, const struct blx__unit_setup *setup);
sd_bus_message *blx__unit_transient_message(struct blx__unit_manager *manager, sd_bus *bus,
	const char *unit, const struct blx__unit_setup *setup, const char *user);

/* ---- unit_stay.c ---- */

/* Returns whether the unit has the note of units/stay.h. */
bool blx__unit_stays(const struct blx__unit_manager *manager, const char *unit);

/* ---- unit_tidy.c ---- */

/* Takes each unit of the default manager off the fence list that has no gate, and was never held
 * here. Its service may have been removed while no process watched it. Call before any watch. */
void blx__unit_fence_sweep(struct blx__unit_bus *bus);

/* ---- unit_found.c ---- */

void blx__unit_found(struct blx__unit_bus *bus, blx__units_found cb, void *data);
/* Returns whether the unit is among them. manager is a name of blx__unit_manager_name(). */
bool blx__unit_is_found(const struct blx__unit_bus *bus, const char *manager, const char *unit);
/* Notes that the cluster starts the unit as a shared one, which no hold names. */
int blx__unit_shared_set(const struct blx__unit_manager *manager, const char *unit,
	uint64_t copy_digest, blx_error *error);
/* Returns the copy_digest of that note. 0: it has none, or there is no note. */
uint64_t blx__unit_shared_get(const struct blx__unit_manager *manager, const char *unit);
void blx__unit_shared_clear(const struct blx__unit_manager *manager, const char *unit);
/* Removes the unit's token. Unless it is noted as shared, it is not found any more. */
int blx__unit_token_remove(
	const struct blx__unit_manager *manager, const char *unit, blx_error *error);

/* ---- unit_notice.c ---- */

/* Notices changes of the host's list and of unit files, and tells the watches. */
struct blx__unit_notice;

/* NULL: out of memory. */
struct blx__unit_notice *blx__unit_notice_open(struct blx__unit_bus *bus);
/* Counts in bus->leaving until it is freed. NULL is allowed. */
void blx__unit_notice_close(struct blx__unit_notice *notice);
/* Returns the fault of the list at the last notice, which an editor's steps do not reach. */
const char *blx__unit_notice_list_fault(const struct blx__unit_notice *notice);
/* Returns the rules at the last notice, as list_rules() of the table does. */
int blx__unit_notice_list_rules(
	const struct blx__unit_notice *notice, struct blx__list_rules *ret_rules);
/* Follows the directories of units of this manager. Call when it is connected or has reloaded. */
void blx__unit_notice_manager(struct blx__unit_manager *manager);
/* Returns whether a file or directory of this name is one of the unit or of its template. */
bool blx__unit_has_file(const char *unit, const char *name);
/* Returns false only if it is known that the unit has no file but a transient one. */
bool blx__unit_may_be_installed(const struct blx__unit_manager *manager, const char *unit);
/* Follows the drop-ins of a unit. Returns the id of their directory; -1: none. */
int blx__unit_notice_drop_ins(struct blx__unit_manager *manager, const char *unit);

/* ---- unit_read.c ---- */

/* Reads the state of a unit, in one query. Ends with one call of cb. status NULL: the
 * unit could not be read. After blx__unit_read_drop() cb is not called. */
struct blx__unit_read {
	sd_bus_slot *slot;
	sd_bus *bus;
	blx_unit_status status;
	struct blx__unit_facts facts;
	bool wants_exec;                   /* set by the caller: also read facts.exec */
	const struct blx__unit_ends *ends; /* likewise, and borrowed; may be NULL */
	const char *
		part_of; /* likewise, and borrowed: the unit that has this one as a part; or NULL */
	char **triggers; /* owned, may be NULL: the units that start this one; valid until cb
			  * returns */
	void (*cb)(struct blx__unit_read *read, const blx_unit_status *status);
	void *data;
};

void blx__unit_read_begin(struct blx__unit_read *read, sd_bus *bus, const char *unit);
void blx__unit_read_drop(struct blx__unit_read *read);
/* Adds the properties of a PropertiesChanged, whose interface has been read, to status and facts.
 * Returns false if the signal is malformed. */
bool blx__unit_read_changes(struct blx__unit_read *read, sd_bus_message *signal);

/* In unit_read_exec.c. Reads the message again from its beginning. exec must be zeroed. */
void blx__unit_read_exec(struct blx__unit_exec *exec, sd_bus_message *m);

/* Returns the enum blx_unit_load for a LoadState of systemd. */
int blx__unit_load_of(const char *state);
/* Returns the enum blx_unit_active for an ActiveState. */
int blx__unit_active_of(const char *state);

/* ---- unit_clear.c ---- */

/* Clears what refused or failed starts have left, before the next start: the counters for
 * the start limits of the unit and of its sockets, timers and paths. Sockets, timers and
 * paths that have failed are started again. Ends with one call of cb, with the state of the
 * unit. status NULL: the unit could not be read. After blx__unit_clear_drop() cb is not
 * called. */
struct blx__unit_clear {
	sd_bus_slot *slot;
	sd_bus *bus;
	const char *unit; /* borrowed */
	struct blx__unit_read read;
	bool reading;
	bool is_transient;
	blx_unit_status status;
	void (*cb)(struct blx__unit_clear *clear, const blx_unit_status *status);
	void *data;
};

void blx__unit_clear_begin(struct blx__unit_clear *clear, sd_bus *bus, const char *unit);
void blx__unit_clear_drop(struct blx__unit_clear *clear);

/* ---- unit_call.c ---- */

struct blx__doing;

/* Makes the internal state of a call. NULL: out of memory. The call is then begun or
 * refused, once. It ends with its done(), which is never called inside of that. */
struct blx__doing *blx__unit_call_make(struct blx__unit_call *call);
/* code 0: the call succeeds, because there is nothing to do. */
void blx__unit_call_refuse(
	struct blx__unit_bus *bus, struct blx__doing *doing, int code, const char *text);
/* Reports a call that has ended, and frees its state. */
void blx__unit_call_tell(struct blx__list *link);

/* Returns the buffer for the user that the call's command runs as. It has
 * BLX__USER_NAME_SIZE bytes and is empty at first. */
char *blx__unit_call_user(struct blx__unit_call *call);
void blx__unit_call_begin(struct blx__unit_manager *manager, struct blx__unit_call *call);
/* The manager is disconnected. Ends the calls under way with code. */
void blx__unit_calls_lost(struct blx__unit_manager *manager, int code);
/* Continues the calls that wait for their turn or for the connection. The data of the timer is
 * the manager. */
void blx__unit_calls_resume(struct blx__timer *timer);
bool blx__unit_has_call(const struct blx__unit_manager *manager, const char *unit);
/* A job has ended. */
void blx__unit_job_removed(struct blx__unit_manager *manager, const char *path, const char *result);

/* ---- unit_error.c ---- */

/* Converts an error of the bus. Returns the code. The text says what was done to which unit. */
int blx__unit_error(
	const char *what, const char *unit, const sd_bus_error *from, int errnum, blx_error *error);

/* ---- unit_lacks.c ---- */

/* The guard has failed to start under a valid hold. The watches say so until a retry succeeds. */
void blx__unit_guard_note_failure(struct blx__unit_manager *manager);
/* Call before the manager is freed. */
void blx__unit_guard_forget(struct blx__unit_manager *manager);

/* ---- unit_manager.c ---- */

/* Returns the name that the table uses for a manager: "" for the default one. */
const char *blx__unit_manager_name(const struct blx__unit_bus *bus, const char *name);
/* Returns NULL if the manager is not in use. */
struct blx__unit_manager *blx__unit_manager_find(const struct blx__unit_bus *bus, const char *name);
/* Call after its connection was closed. manager may be NULL. */
void blx__unit_manager_free(struct blx__unit_manager *manager);
/* Call when a watch or a call of the manager has ended. */
void blx__unit_manager_rest(struct blx__unit_manager *manager);
/* Returns the manager, and connects to it first if it is not in use. NULL: out of memory, no
 * such manager, or too many managers. */
struct blx__unit_manager *blx__unit_manager_of(
	struct blx__unit_bus *bus, const char *name, blx_error *error);

/* ---- unit_may.c ---- */

/* Asks whether systemd lets this process manage a unit. Ends with one call of cb. error->code
 * BLX_EPERM: it does not. After blx__unit_may_drop() cb is not called. */
struct blx__unit_may {
	sd_bus_slot *slot;
	sd_bus *bus;
	const char *path; /* borrowed; of the unit's object */
	void (*cb)(struct blx__unit_may *may, const blx_error *error);
	void *data;
};

/* Returns whether this is a question: root may, and so may a user with their own manager. */
bool blx__unit_may_is_asked(const struct blx__unit_manager *manager);
/* BLX_EPERM: only root can run this service, whatever polkit allows, or it needs a guard. */
int blx__unit_may_check(const struct blx__unit_manager *manager,
	const struct blx__unit_watch *watch, blx_error *error);
/* Returns whether nothing but the host's list can refuse a watch. */
bool blx__unit_may_all(const struct blx__unit_manager *manager);
void blx__unit_may_begin(struct blx__unit_may *may, sd_bus *bus, const char *path);
void blx__unit_may_drop(struct blx__unit_may *may);

/* ---- unit_watch.c and unit_watch_gate.c ---- */

/* The functions watch() and unwatch() of the table. */
int blx__unit_watch_begin(
	struct blx__unit_bus *bus, struct blx__unit_watch *watch, blx_error *error);
void blx__unit_watch_end(struct blx__unit_bus *bus, struct blx__unit_watch *watch);

/* Reads the watched unit with this object path again; NULL: all of them. */
void blx__unit_watches_read(struct blx__unit_manager *manager, const char *path);
/* Takes a PropertiesChanged: it may be news about the parts of a watched unit, or about a kill. */
void blx__unit_watches_take_signal(struct blx__unit_manager *manager, sd_bus_message *signal);
/* The entry name of the directory id has changed. name NULL: anything may have. */
void blx__unit_watches_touch(struct blx__unit_manager *manager, int id, const char *name);
/* What the host lacks may have changed. Tells the watches of all managers later. */
void blx__unit_watches_retell(struct blx__unit_bus *bus);
/* The host's list has changed. */
void blx__unit_watches_check(struct blx__unit_manager *manager);
/* The gate is being removed, so the watches of the unit must not write it again. */
void blx__unit_watches_ungate(struct blx__unit_manager *manager, const char *unit);
/* Returns whether the unit has a gated watch. */
bool blx__unit_is_watched_gated(const struct blx__unit_manager *manager, const char *unit);
/* A start writes this timeout to the drop-in, so the unit's watches must not write another. */
void blx__unit_watches_retime(
	struct blx__unit_manager *manager, const char *unit, uint32_t stop_timeout_ms);
/* The manager is disconnected. Reports that, unless it is back soon. */
void blx__unit_watches_lost(struct blx__unit_manager *manager);
/* Returns whether the manager has loaded the gate of some watched unit. */
bool blx__unit_watches_have_gate(const struct blx__unit_manager *manager);
void blx__unit_watches_end(struct blx__unit_manager *manager);

/* ---- unit_bus.c ---- */

/* The callbacks for the connection to a manager. */
extern const struct blx__bus_cbs blx__unit_bus_cbs;
/* Call when one of bus->leaving has ended. */
void blx__unit_bus_left(struct blx__unit_bus *bus);

#endif
