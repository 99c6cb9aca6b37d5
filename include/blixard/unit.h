/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Systemd units on this host: start, stop and observe them. Works over D-Bus, without a
 * shell or systemctl. A program need not be a member of a cluster to use it.
 *
 * A blx_units is a connection to one service manager, with its own thread. It reconnects by
 * itself when the bus or the manager restarts. All functions are safe from any thread,
 * except at the same time as blx_units_free(). Callbacks run on the thread of the
 * connection and must not call its blocking functions.
 */
#ifndef BLIXARD_UNIT_H
#define BLIXARD_UNIT_H

#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_UNIT_NAME_SIZE 256 /* including the NUL */

typedef struct blx_units blx_units;

typedef struct blx_units_opts {
	size_t size;
	/* NULL or "": the system manager. "user": the manager of the user that this process
	 * runs as. "user:UID": the manager of another user; for root only. */
	const char *manager;
	const char *bus_address; /* "unix:path=..."; NULL: the default address */
	/*
	 * A file that lists the allowed units and commands. Its lines are "unit PATTERN"
	 * (or PATTERN alone) and "command /PATTERN [user=NAME] [unit=PATTERN]", with patterns
	 * as for fnmatch(); # begins a comment. With a file, blx_unit_run() runs only listed
	 * programs, and the host's own units are refused with BLX_EINVAL. NULL: all units
	 * except blixard-guard.service are allowed.
	 */
	const char *allow_file;
} blx_units_opts;

#define BLX_UNITS_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_units_opts), NULL, NULL, NULL                                           \
	}
BLX_API void blx_units_opts_init(blx_units_opts *opts);

/* Connects to a service manager. opts is borrowed until return. BLX_ECONNECT: the manager
 * is unreachable. BLX_EINVAL. BLX_EPERM: the allow file is unreadable, writable by others,
 * or has an invalid line. */
BLX_API int blx_units_open(const blx_units_opts *opts, blx_units **ret_units, blx_error *error);
/* Closes the connection. Operations in progress end with BLX_ECANCELED; units keep their
 * state. NULL is allowed. */
BLX_API void blx_units_free(blx_units *units);

/* ---- doing ---------------------------------------------------------------------------- */

enum blx_unit_verb {
	BLX_UNIT_START = 1,
	BLX_UNIT_STOP = 2,
	BLX_UNIT_RESTART = 3,
	BLX_UNIT_RELOAD = 4,
	BLX_UNIT_RESET_FAILED = 5,
	BLX_UNIT_KILL = 6 /* send SIGKILL to all its processes */
};

/*
 * Perform an operation on a unit, and wait until systemd has finished the job. Each function
 * returns 0 if the unit is already in the wanted state. Every message names the unit.
 *
 * BLX_EINVAL: the name is not a valid unit name, or this type of unit does not support the
 * operation. BLX_ENOENT: no such unit. BLX_EMASKED: the unit is masked. BLX_EPERM: the
 * host's list or the manager does not allow it. BLX_ECONFLICT: the operation conflicts with
 * another job. BLX_ECANCELED: another job replaced this one, or blx_op_cancel() ended the call;
 * the operation then still completes. BLX_EDEPENDENCY: a unit that
 * this one needs failed. BLX_ESKIPPED: a condition of the unit does not hold. BLX_EFAILED:
 * the unit failed; the message has systemd's result.
 *
 * BLX_ETIMEOUT: not finished within timeout_ms, or within the job's own limit
 * (JobTimeoutSec=). BLX_ECONNECT: the connection to the bus was lost. After these two the
 * operation may still complete.
 *
 * timeout_ms 0: 90 s, here and for blx_unit_do_async() and blx_unit_run().
 */
BLX_API int blx_unit_start(
	blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error);
BLX_API int blx_unit_stop(
	blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error);
BLX_API int blx_unit_restart(
	blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error);
BLX_API int blx_unit_reload(
	blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error);
BLX_API int blx_unit_reset_failed(
	blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error);
BLX_API int blx_unit_kill(
	blx_units *units, const char *unit, uint32_t timeout_ms, blx_error *error);

/* code and error are those of the blocking form. error is never NULL. error and unit are
 * borrowed until return. */
typedef void (*blx_unit_cb)(int code, const blx_error *error, const char *unit, void *data);

/* The asynchronous form of blx_unit_start() and so on. verb is an enum blx_unit_verb. cb fires
 * exactly once, never inside this call. If this returns a negative code, cb never fires. */
BLX_API int blx_unit_do_async(blx_units *units, int verb, const char *unit, uint32_t timeout_ms,
	blx_unit_cb cb, void *data, blx_error *error);

/* A transient unit that runs a command line. It disappears when the command has ended. Its status
 * is then BLX_UNIT_NOT_FOUND and BLX_UNIT_INACTIVE, and says how the command ended. */
typedef struct blx_unit_command {
	size_t size;
	const char *unit;         /* "name.service" */
	const char *const *argv;  /* terminated by NULL; argv[0] is an absolute path */
	const char *const *env;   /* "NAME=VALUE", terminated by NULL; NULL: none */
	const char *description;  /* NULL: none */
	uint32_t stop_timeout_ms; /* 0: the manager's default */
} blx_unit_command;

#define BLX_UNIT_COMMAND_INIT                                                                      \
	{                                                                                          \
		sizeof(blx_unit_command), NULL, NULL, NULL, NULL, 0                                \
	}
BLX_API void blx_unit_command_init(blx_unit_command *command);

/* Runs a command as a transient unit. Returns what blx_unit_start() returns. BLX_EEXIST: a
 * unit of that name exists. A command that fails at once gives 0 or BLX_EFAILED: see its status. */
BLX_API int blx_unit_run(
	blx_units *units, const blx_unit_command *command, uint32_t timeout_ms, blx_error *error);

/* ---- seeing --------------------------------------------------------------------------- */

enum blx_unit_load {
	BLX_UNIT_LOAD_UNKNOWN = 0,
	BLX_UNIT_LOADED = 1,
	BLX_UNIT_NOT_FOUND = 2,
	BLX_UNIT_MASKED = 3,
	BLX_UNIT_BAD = 4 /* the unit file is invalid */
};

enum blx_unit_active {
	BLX_UNIT_LOST = 0, /* unknown: the manager is unreachable */
	BLX_UNIT_INACTIVE = 1,
	BLX_UNIT_ACTIVATING = 2, /* also while waiting for a restart */
	BLX_UNIT_ACTIVE = 3,
	BLX_UNIT_RELOADING = 4,
	BLX_UNIT_DEACTIVATING = 5,
	BLX_UNIT_HAS_FAILED = 6,
	BLX_UNIT_MAINTENANCE = 7
};

/*
 * systemd forgets the last run of a service when it unloads the unit: a transient one after any
 * end, and an installed one after a clean end. So the connection remembers the last 1024 services
 * that it has seen end, until it is lost. If neither knows of a run, result and cause are empty.
 */
typedef struct blx_unit_status {
	size_t size;
	int load;          /* enum blx_unit_load */
	int active;        /* enum blx_unit_active */
	int job;           /* 1: systemd has a job for the unit */
	uint32_t main_pid; /* 0: none */
	uint32_t restarts; /* restarts by systemd itself */
	char sub[32];      /* "running", "auto-restart" */
	char result[32];   /* of the last run: "success", "exit-code", "watchdog" */
	char text[128];    /* the unit's own status, from sd_notify() */
	int ended;         /* 1: the last run ended by itself and was not stopped */
	/* How the last run ended, in systemd's terms: "exit-code: exit status 203/EXEC",
	 * "signal: signal SEGV", "timeout". Empty: it has not ended. */
	char cause[128];
	char id[BLX_UNIT_NAME_SIZE]; /* primary name of the unit; other names are aliases */
	int exit_status; /* of the main process, if there is a cause; 0 also if it did not exit */
	int exit_signal; /* the signal that ended that process; 0: none */
} blx_unit_status;

#define BLX_UNIT_STATUS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_unit_status), 0, 0, 0, 0, 0, {0}, {0}, {0}, 0, {0}, {0}, 0, 0           \
	}
BLX_API void blx_unit_status_init(blx_unit_status *status);
#define blx_unit_status_init(status) BLX_GROWN_INIT(blx_unit_status, BLX_UNIT_STATUS_INIT, status)

/* Returns the state of a unit. A unit that is not loaded is not an error: see
 * ret_status->load. timeout_ms 0: 5 s. */
BLX_API int blx_unit_status_get(blx_units *units, const char *unit, uint32_t timeout_ms,
	blx_unit_status *ret_status, blx_error *error);

/* What the files of a unit say, as its manager has loaded them. */
typedef struct blx_unit_files {
	size_t size;
	int load;     /* enum blx_unit_load */
	int is_stale; /* 1: a file has changed since the manager read it */
	int is_gated; /* 1: the unit is bound to the guard, and each start asks the gate */
	/* Of the texts of the unit file and its drop-ins, without those that a member writes.
	 * 0: there is no file, or this process cannot read one. */
	uint32_t checksum;
	uint64_t stop_timeout_ms; /* TimeoutStopSec=; UINT64_MAX: no limit */
} blx_unit_files;

#define BLX_UNIT_FILES_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_unit_files), 0, 0, 0, 0, 0                                              \
	}
BLX_API void blx_unit_files_init(blx_unit_files *files);

/* Examines the files of a unit, over a connection of its own, and changes nothing. Blocks for at
 * most a second for each answer of the manager. opts may be NULL; its allow_file must be NULL.
 * BLX_ECONNECT: the manager does not answer. BLX_ENOSYS: it is another user's. BLX_EINVAL. */
BLX_API int blx_unit_files_get(
	const blx_units_opts *opts, const char *unit, blx_unit_files *ret_files, blx_error *error);

/* What the processes of a unit use, by systemd's accounting. -1: systemd does not count it, as for
 * a unit that has not run, or with MemoryAccounting=no. */
typedef struct blx_unit_usage {
	size_t size;
	int64_t cpu_ns;       /* CPU time since the unit started */
	int64_t memory_bytes; /* now, with the page cache of its files */
} blx_unit_usage;

#define BLX_UNIT_USAGE_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_unit_usage), 0, 0                                                       \
	}
BLX_API void blx_unit_usage_init(blx_unit_usage *usage);

/* Reads the usage of a unit; "-.slice" is the whole host. Connects, blocks and fails as
 * blx_unit_files_get() does. */
BLX_API int blx_unit_usage_get(
	const blx_units_opts *opts, const char *unit, blx_unit_usage *ret_usage, blx_error *error);

/*
 * Checks a list of allowed units before it is installed. path "-" is standard input. services may
 * be NULL, or a JSON object with the records or definitions of services by their names. One with
 * "copies" or "update" is a deployment, and one with "vm": true is a VM.
 * Needs no service manager. Returns 0 also for a list that is not valid, and this JSON:
 *
 *   {"valid","problems":[{"severity","line","message"}],"forbidden":[{"service","line"}],
 *    "rules","notes":[{"line","message"}]}
 *
 * A problem is an "error" or a "warning"; line 0 is the whole file. A note is advice, such as on a
 * line whose user has no effect. "forbidden" has each line that one of the services needs, and that
 * the list lacks; it is empty after an error in a line. Such a line allows one name for one
 * service's units. If no line can, the item has "impossible": true. If a line of the list names
 * other users, and so would hide it, "hidden_by" has that line. "rules" is an array of the list's
 * lines in one spelling, without comments.
 * Free *ret_json with blx_free(). BLX_ENOENT, BLX_EIO: the file cannot be read. BLX_EINVAL.
 */
BLX_API int blx_allow_list_check(
	const char *path, const char *services, char **ret_json, blx_error *error);

typedef struct blx_unit_watch blx_unit_watch;
typedef void (*blx_unit_watch_cb)(const char *unit, const blx_unit_status *status, void *data);

/* Watches a unit. cb receives the current status, then each status that differs from the
 * last one reported. If the bus is lost, cb receives BLX_UNIT_LOST, and the status again
 * after the reconnect. */
BLX_API int blx_unit_watch_open(blx_units *units, const char *unit, blx_unit_watch_cb cb,
	void *data, blx_unit_watch **ret_watch, blx_error *error);
/* Stops a watch. cb does not run during or after the return of this function. Must not be
 * called from cb. It may follow blx_units_free(), which ends the callbacks. */
BLX_API void blx_unit_watch_free(blx_unit_watch *watch); /* NULL is allowed */

/* Return an enum value as text, as systemctl prints it: "loaded", "active". NULL: invalid
 * value. */
BLX_API const char *blx_unit_load_text(int load);
BLX_API const char *blx_unit_active_text(int active);

/* ---- the guard and the gate ----------------------------------------------------------- */

#define BLX_RUN_DIR "/run/blixard" /* where run_dir is NULL */

/*
 * The guard and the gate keep exclusive services safe when the member is paused, dead or
 * disconnected. The member writes to a file below run_dir which units may run on this host
 * and until when. It renews the entries while the cluster renews its host lease.
 *
 * The guard is a process in its own unit, to which exclusive units are bound.
 * blx_guard_run() is that process. It returns 0 when the time has expired without renewal;
 * systemd then stops the bound units. If the guard itself is paused, systemd's watchdog
 * ends it. It also returns when stop_fd becomes readable (-1: no descriptor).
 *
 * In blixard-guard.service it first locks the memory of the process, raises its priority and
 * forks a child. The child outlives the call, and kills the control groups of units that are not
 * down in time, without systemd's help. The caller must exit after the call. BLX_EPERM: nothing
 * may run. Other codes: the child or the hardware watchdog cannot be started.
 */
BLX_API int blx_guard_run(const char *run_dir, int stop_fd, blx_error *error);

/* The last command of the guard's unit: kills each unit that is bound to the guard and still
 * runs after twice its stop timeout, whatever its own settings say. Returns 0 when all of them
 * are down. manager is as in blx_units_opts. BLX_ECONNECT: systemd does not answer.
 * BLX_ETIMEOUT: a process does not die. */
BLX_API int blx_guard_kill(const char *run_dir, const char *manager, blx_error *error);

/* Keeps the floating address of a unit up while the host lease lasts, as the process of
 * blixard-address-UNIT. Needs CAP_NET_ADMIN and CAP_NET_RAW. Removes the address and returns 0 when
 * the lease has expired, or stop_fd is readable (-1: no descriptor).
 *
 * BLX_ENOENT: the member has given the unit no address, or no interface is in its network.
 * BLX_EPERM: the unit may not run. BLX_ECONFLICT: the host has the address already. BLX_ENOSYS: the
 * library was built without libmnl. */
BLX_API int blx_guard_address(const char *run_dir, const char *unit, int stop_fd, blx_error *error);

/* Waits for the proof that this host cannot write to the shared data, the shared disks or the parts
 * of a unit any more, as the process of blixard-prober-UNIT. Needs root, and hangs while the
 * storage does. Seeks the proof when the unit is stopped, the lease has expired, or stop_fd is
 * readable (-1: no descriptor), and returns 0 when it holds.
 *
 * BLX_EPERM: this process is not in that unit. */
BLX_API int blx_guard_storage(const char *run_dir, const char *unit, int stop_fd, blx_error *error);

/* Checks, as the gate, whether the unit may run on this host. 0: yes. BLX_EPERM: no; the
 * message gives the reason. Units that are not listed in the member's file below run_dir may not
 * run. After a reboot there is no such file, so none may. The directory of a unit with data must
 * pass its check, which may take 30 s. manager is as in blx_units_opts. ret_epoch may be NULL.
 *
 * BLX_EEXIST: the unit is the run of a job, and has passed before with another $INVOCATION_ID. */
BLX_API int blx_gate_check(const char *run_dir, const char *manager, const char *unit,
	uint64_t *ret_epoch, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
