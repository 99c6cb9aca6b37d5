/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Units of service managers, as a table. The drivers of units/drivers.h implement
 * it in production, and a fake in the simulator. A manager is named by text: "" is the
 * system's, "user" is that of the user this process runs as, "user:UID" is another user's.
 *
 * When this process restarts, only the manager itself and the guard remember anything. Loop
 * thread only. Callbacks never run inside the call that asked for them.
 */
#ifndef BLX_SYS_UNIT_H
#define BLX_SYS_UNIT_H

#include "core/base/error.h"
#include "core/base/list.h"
#include "store/record/service/data.h"
#include "store/record/service/privileges.h"
#include "store/record/service/unit_lack.h"

#include <blixard/unit.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__MANAGER_SIZE 24

struct blx__units;

/* What belongs to an exclusive unit, and is gated and fenced with it. All zero: nothing. */
struct blx__unit_parts {
	/* Units that start before it in this order, and stop after it in reverse. */
	const char *units[BLX__PARTS_MAX];
	size_t count;
	int data_kind;          /* enum blx__data_kind */
	const char *data_path;  /* NULL without a kind */
	const char *drbd;       /* the resource; NULL for other kinds */
	bool allow_late_writes; /* a host that cannot reset itself may run the unit */
};

/* How a unit runs when the cluster starts it. Everything is borrowed until done(). */
struct blx__unit_setup {
	const char *service;     /* name of the service, for the unit's environment */
	const char *node;        /* of this host; NULL: no cluster is involved */
	const char *const *env;  /* additional environment, if transient; may be NULL */
	uint64_t epoch;          /* the fencing token, as in struct blx__hold_unit */
	const char *const *argv; /* the command of a transient unit, ends with NULL; NULL: the
				  * unit is installed */
	/* Of a command: the user that its definition asks for. The host makes a missing one. NULL:
	 * the host's list decides. */
	const char *user;
	/* Of a command: the delivered program (base/program_dir.h) in whose directory it runs. It
	 * needs a user, and argv[0] may be relative. NULL: none. */
	const char *program_sha256;
	const void *inputs; /* as in input/delivery.h; NULL: none */
	size_t inputs_len;
	uint32_t stop_timeout_ms; /* how long the unit may take to stop before it is killed */
	uint32_t watchdog_ms;     /* of a transient unit, which then has Type=notify; 0: none */
	/* Of a unit that is not exclusive: how long it runs on when its host shuts down. */
	uint32_t shutdown_delay_ms;
	uint64_t copy_digest; /* likewise: the host notes it for later watches; 0: none */
	bool exclusive;       /* bound to the guard, and gated at each start */
	bool remains; /* if transient: active after its process has ended well, until a stop */
	/* A floating address for an exclusive unit; NULL: none. It is up before the unit starts. A
	 * unit that the hold lacks is not reported as down while its address may be up. */
	const char *address;
	/* An exclusive unit is gated, but not bound (units/stay.h). A start changes this also for a
	 * unit that runs. A table that cannot unbind the unit leaves it bound. */
	bool stays;
	/* Of a START of an exclusive unit that was up: if it has ended since, it stays down,
	 * because its data was not checked. */
	bool only_binds;
	struct blx__unit_parts parts;
	/* Of the exclusive unit of a VM: its shared disks, each absolute or below the unit's
	 * working directory. The host must prove their release like that of shared data. A table
	 * that cannot see to that starts the unit all the same, and says so in "unfenceable" of its
	 * watch. */
	const char *disks[BLX__DISKS_MAX];
	size_t disks_count;
};

/* A verb beside those of enum blx_unit_verb. It removes the unit's gate for good, and ends when
 * the manager has forgotten it. The unit keeps its state. Without a gate it succeeds, even for a
 * unit that the host's list does not allow. BLX_EBUSY: a gated watch of the unit exists. */
#define BLX__UNIT_RELEASE 64

/* Another one. It runs setup->argv beside the unit, whatever its state and its operations: as a
 * transient unit of its own, without privileges, and for at most setup->stop_timeout_ms. The host's
 * list must allow the unit and that program. BLX_EFAILED: the program did not exit with 0.
 *
 * With setup->inputs it runs a fence agent, which reads them from its standard input. The unit is
 * then BLX__FENCE_UNIT, and needs no line in the list. */
#define BLX__UNIT_CHECK 65

/* The verb of tidy(). It removes what the cluster's starts have left of a unit that is down: its
 * inputs, its token, and its failed state. The gate stays. It succeeds if the cluster has left
 * nothing, whatever the host's list says. BLX_EBUSY: the unit is not down, or the hold has it. A
 * later operation on the unit cancels it. */
#define BLX__UNIT_TIDY 66

/* Starts only the parts of setup, so that the unit's data can be checked. A unit with data cannot
 * start, by whomever, until a START has followed this. The hold must have the unit. */
#define BLX__UNIT_PREPARE 67

/* Stops only the unit, and leaves its parts up. A STOP or a KILL also takes them down. */
#define BLX__UNIT_HALT 68

/* Replaces the files of a running unit by those of setup->inputs, and has the unit reload them
 * (input/file_options.h). setup->argv is a test of the new files, and may be NULL. After a failure
 * the unit has its previous files. BLX_EBUSY: the unit cannot take them now. Any other operation
 * on the unit cancels it. */
#define BLX__UNIT_UPDATE 72

/* The verb of prepare_stop(). It replaces what the last such call has arranged for the unit, and
 * runs beside its other operations. At a shutdown the unit stops before the units in setup->argv,
 * which may be NULL. Unless setup->stop_timeout_ms is 0, the manager gives the unit's next stop
 * that time. The guard's time for the unit does not change. */
#define BLX__UNIT_PREPARE_STOP 73

/* The SyslogIdentifier= of such programs, and the beginning of the names of their units. */
#define BLX__CHECK_TAG "blixard-check"

/* The sub-state of a workload that runs, and whose driver says that it is not ready. */
#define BLX__SUB_NOT_READY "not-ready"

/* The sub-state beside BLX_UNIT_LOST if the manager exists, but does not answer. */
#define BLX__SUB_HANGS "hangs"

/* The member's own unit, and the sub-state that a probe of it gets while a restart stops it. */
#define BLX__MEMBER_UNIT    "blixard.service"
#define BLX__SUB_RESTARTS   "restarts"

#define BLX__INVOCATION_MIN (UINT32_C(1) << 31)

/* What the host knows about a unit's run beside its status. All zero: nothing. */
struct blx__unit_run_facts {
	bool is_upgrading; /* the host's package manager has begun a change, and not finished it */
	uint32_t invocation; /* of a unit that is up without a main process; differs for each start
			      */
	/* A program or library that the unit's processes run, and whose file was replaced since. */
	char replaced[BLX__REPLACED_SIZE];
};

/* An operation on a unit. The asker owns its memory until done(). Each unit has one
 * operation at a time, but a stop cancels a start that is under way. */
struct blx__unit_call {
	int verb; /* enum blx_unit_verb */
	const char *manager;
	const char *unit;
	const struct blx__unit_setup *setup; /* for START and RESTART; NULL: the unit as
					      * installed, neither gated nor bound */
	uint32_t timeout_ms;
	/* A start that was canceled by a stop ends with BLX_ECANCELED. error->code 0: the
	 * job is done, which does not mean that the unit is active. Other codes are those of
	 * blx_unit_start(). After BLX_ECONNECT and BLX_ETIMEOUT the operation may have been
	 * done, or may still be done. */
	void (*done)(struct blx__unit_call *call, const blx_error *error);
	void *data;
	struct blx__list link; /* private to the table */
	void *impl;            /* private to the table */
};

#define BLX__UNIT_LACK_TEXT_SIZE 160

#define BLX__UNFENCEABLE_SIZE    256

/* A watch on the state of a unit. The watcher owns the memory. */
struct blx__unit_watch {
	const char *manager;
	const char *unit;
	const char *program; /* program of the command that the unit would run; NULL: the unit is
			      * installed */
	const char *user;    /* as in the setup of that command */
	bool is_delivered;   /* that setup would have a program_sha256 */
	struct blx__privileges privileges; /* that its inputs would have */
	const char *address;          /* floating address that the unit would have; may be NULL */
	struct blx__unit_parts parts; /* that it would have; borrowed like the others */
	bool gated;     /* the unit is exclusive: from the watch on, and for good, it starts
			 * here only if the gate allows it, no matter who starts it */
	bool exclusive; /* the service is, so its start needs the guard and the gate */
	bool is_probe;  /* only asks whether the manager answers; no allow list forbids that */
	/* It only finds what the host lacks for a definition, so its unit may have other watches.
	 */
	bool is_preflight;
	uint32_t stop_timeout_ms; /* if gated: a stop takes at most twice this time */
	/* Set by the table before each changed(), which is also called when only this changes.
	 * True: the watch is gated, but the manager had not loaded the gate when the status was
	 * read. So false and an inactive unit prove that the unit cannot run without the gate. */
	bool is_gate_pending;
	bool is_gate_volatile; /* likewise: the gate will be missing when this host boots again */
	bool stays; /* likewise: a start has unbound the unit, maybe for an earlier process */
	/* Likewise: the least fence_ms of a hold that the guard can keep, for a unit that is up. 0:
	 * the table or the guard keeps only the stop timeout. */
	uint32_t fence_floor_ms;
	uint32_t
		fence_ms; /* likewise: of the last hold that had one, maybe of an earlier process */
	/* Likewise: of the last start since the unit was stopped or the host has booted, maybe for
	 * another member. 0: it had none, or the table cannot tell. */
	uint64_t copy_digest;
	/* Likewise, of a service that is up: the user that runs it, and its id. Empty: the table
	 * cannot tell. */
	char run_user[BLX__RUN_USER_SIZE];
	uint32_t run_uid;
	/* Likewise, for a probe: the host's list allows the unit and its program, so a watch that
	 * it refused can be tried again. */
	bool is_allowed;
	/* Likewise, unless it is a probe: enum blx__unit_lack. The table tells of a change within a
	 * few seconds, and does not hide a short one. 0 also if the table cannot know. */
	unsigned lacks;
	/* Names what the lowest of these bits is about, as in "eth1 has no carrier". Of a probe:
	 * what the host's list forbids, to follow the node's name. May be empty. */
	char lack_text[BLX__UNIT_LACK_TEXT_SIZE];
	/* Likewise, if it is exclusive: what of the unit escapes the gate or the guard, and the
	 * remedy. Empty: nothing is known to. */
	char unfenceable[BLX__UNFENCEABLE_SIZE];
	struct blx__unit_run_facts run; /* likewise, unless it is a probe */
	/* Called soon after watch(), and after each change. status->active is BLX_UNIT_LOST
	 * while the manager cannot be reached. status is borrowed until return. */
	void (*changed)(struct blx__unit_watch *watch, const blx_unit_status *status);
	/* Called if this host does not allow the unit, and watch() could not know that. Replace
	 * the watch by a probe; this one reports nothing more. It may be ended in here. */
	void (*refused)(struct blx__unit_watch *watch, const blx_error *error);
	void *data;
	struct blx__list link; /* private to the table */
	void *impl;
};

/* What the guard and the gate obey: which units may run here, with which fencing token, and
 * until when by the monotonic clock of this host. It replaces the previous hold. A unit that
 * starts after that has the token in its environment. */
struct blx__hold_unit {
	const char *manager;
	const char *unit;
	uint64_t epoch;
	/* The unit gets BLIXARD_INCOMING=1, and must then only wait for the copy of a VM. It keeps
	 * that until a later hold has the unit without it. */
	bool incoming;
	/* Replaces the unit's stop timeout after the end of a lease, and must not exceed it. It
	 * stays in effect when the unit has left the hold. 0: no change. */
	uint32_t fence_ms;
	bool keeps_shorter; /* a shorter fence_ms of an earlier hold stays in effect */
};

struct blx__hold {
	uint64_t until_ns;
	/* A digest of the cluster and the member whose lease this is. The hold of another holder is
	 * ended and not extended, so the guard stops its units. 0: unknown, as in release 0.3. */
	uint64_t holder;
	const struct blx__hold_unit *units;
	size_t count;
	/* Reports the result of a hold that takes effect later. It is not called after close(). */
	void (*done)(void *data, const blx_error *error);
	void *data;
};

/* Returns whether the hold ends an earlier hold of that holder. */
static inline bool blx__hold_displaces(const struct blx__hold *hold, uint64_t holder)
{
	return holder != 0 && hold->holder != 0 && hold->holder != holder;
}

/* Returned by hold(): the hold takes effect later, and done() follows. */
#define BLX__HOLD_LATER 1

/* Receives a unit that was held on this host since the host started. Both names are borrowed
 * until return. */
typedef void (*blx__units_found)(void *data, const char *manager, const char *unit);

/* If a line of the host's list hides another one, the text of the rules begins with a comment that
 * says so. The comment begins like this. */
#define BLX__LIST_HIDDEN "# hidden: "

/* The last line of that text may be a comment that begins like this. It has the public key for each
 * private key of secrets that the host can read, each behind a blank. */
#define BLX__RULES_KEYS_LINE "# keys:"

/* The rules of the host's list that are in force. */
struct blx__list_rules {
	const char *text;    /* as lines; borrowed until the next turn of the loop */
	uint64_t generation; /* from 1; grows whenever the text changes */
};

struct blx__units_ops {
	void (*call)(struct blx__units *units, struct blx__unit_call *call);
	/* Asks whether a service may migrate here. BLX_EBUSY: ask again. NULL: the status of the
	 * unit says all. */
	int (*can_accept)(struct blx__units *units, const char *manager,
		const struct blx__unit_setup *setup, blx_error *error);
	/* BLX_ENOMEM. BLX_EPERM: this host's own list does not allow the unit. BLX_EINVAL:
	 * not a name of a unit, or no such manager. After a failure changed() is never
	 * called. */
	int (*watch)(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error);
	void (*unwatch)(struct blx__units *units, struct blx__unit_watch *watch);
	/* Returns 0 if the hold has taken effect, or BLX__HOLD_LATER. Then the next hold must
	 * wait for done(). Exclusive units run only while the guard runs. If the time is over
	 * and no later hold has come, the guard ends and the units are stopped, whatever has
	 * become of this process. BLX_EBUSY: the host was suspended, and the guard distrusts the
	 * next few leases (base/suspension_rule.h). */
	int (*hold)(struct blx__units *units, const struct blx__hold *hold, blx_error *error);
	/* Calls cb for each unit that this process, or one before it, has held, and returns 0
	 * after that. BLX_EBUSY: they are not known yet, ask again. */
	int (*found)(struct blx__units *units, blx__units_found cb, void *data);
	/* Like call(), for BLX__UNIT_TIDY. Returns false if the table cannot do that for this unit;
	 * done() is then not called. NULL: its units leave nothing behind. */
	bool (*tidy)(struct blx__units *units, struct blx__unit_call *call);
	/* The same for BLX__UNIT_PREPARE_STOP. NULL: no manager stops its units by itself. */
	bool (*prepare_stop)(struct blx__units *units, struct blx__unit_call *call);
	/* Returns what is wrong with the file of the host's list, with its name and line, and which
	 * list is in force instead (units/list_choice.h). Empty: nothing. NULL: not known now. The
	 * string is borrowed until the next call of the table. The function may be NULL. */
	const char *(*list_fault)(struct blx__units *units);
	/* BLX_EBUSY: they are not known now. BLX_ENOSYS: the table has no list, or cannot tell. The
	 * function may be NULL, like the next. */
	int (*list_rules)(struct blx__units *units, struct blx__list_rules *ret_rules);
	/* Has cb called whenever the rules or the fault may have changed, until close(). */
	void (*list_follow)(struct blx__units *units, void (*cb)(void *data), void *data);
	/* Closes the table. Calls under way end with BLX_ECANCELED. Watches get no more
	 * callbacks. Running units go on. cb is called when nothing of the table is left on
	 * the loop. */
	void (*close)(struct blx__units *units, void (*cb)(void *data), void *data);
	/* Frees the table. Call after the cb of close(). NULL: its owner has the memory. */
	void (*destroy)(struct blx__units *units);
};

struct blx__units {
	const struct blx__units_ops *ops;
};

#endif
