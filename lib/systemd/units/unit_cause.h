/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Explains how the last run of a unit ended, or why it did not begin, with systemd's own
 * words and names. Pure.
 */
#ifndef BLX_SYS_UNIT_CAUSE_H
#define BLX_SYS_UNIT_CAUSE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__GATE_REFUSED "the gate refused: it may not run on this host now"

/* How a process ended: code and status as in waitid(). */
struct blx__unit_exit {
	int code;
	int status;
};

/* What systemd has loaded of the gate. */
struct blx__unit_loaded {
	bool is_transient;
	bool needs_reload; /* NeedDaemonReload */
	bool has_drop_in;  /* the drop-in of the gate is among DropInPaths */
	bool has_kill_drop_in;
	bool is_bound;          /* to the guard */
	bool pulls_in;          /* a unit of which blx__pulled_is_candidate() holds */
	bool needs_permit;      /* as a condition: units/start_permit.h */
	bool requires_gate;     /* as a unit of its own */
	uint32_t gate_sum;      /* blx__unit_gate_sum() of the gate as a command; 0: none */
	uint32_t inputs_sum;    /* of the drop-in of units/unit_inputs.h; 0: none */
	uint64_t stop_us;       /* TimeoutStopUSec */
	bool has_parts_drop_in; /* that binds it to its parts: units/parts/list.h */
	bool needs_data_permit;

	/* Of a part. */
	bool needs_parts_permit; /* of the unit that the read names */
	char part_of[64];        /* another unit whose parts permit it needs; empty: none */
	bool follows_guard;      /* it stops when the guard does */
	bool has_file;
	bool is_of_host; /* a target pulls it in, or another unit triggers it */
	bool is_early;   /* it is ordered before all ordinary services */
};

/* What a start of a unit needs from its host. */
struct blx__unit_exec {
	char program[256]; /* of the first ExecStart= that must succeed; empty: none, or too long */
	char user[64];
	bool is_user_dynamic;
	bool has_own_files; /* its processes see other files than the host has */
	bool is_prepared;   /* a command or another unit runs first, and may bring the program */
};

/* What systemd reports of the last run. Times are in us of the monotonic clock; 0: never. */
struct blx__unit_facts {
	char result[32];  /* "success"; empty: not a service */
	char type[16];    /* "simple", "oneshot" */
	int status_errno; /* the last ERRNO= of sd_notify() */
	struct blx__unit_exit main;
	uint64_t main_exited;
	uint64_t tried_at; /* when its last start began */
	uint64_t up_from;  /* when the unit became active */
	uint64_t up_to;
	/* The last command beside the main process that failed: "ExecStartPre" and the like,
	 * and what was run. Empty: none. */
	char helper[16];
	char helper_path[64];
	struct blx__unit_exit helper_exit;
	bool helper_is_gate;
	/* A condition that did not hold at the last start: "ConditionPathExists=/x". Empty:
	 * none. */
	char condition[96];
	char has_condition[96]; /* the unit's first condition, whether it holds or not */
	bool unmet;             /* some condition did not hold */
	bool lacked_permit;     /* that one, which the two strings above leave out */
	/* systemd checked the unit's conditions at a start. When a unit ends without a
	 * failure, systemd unloads it. It then knows nothing of the unit, not even that it
	 * ran. */
	bool was_tried;
	bool is_recalled; /* the last run is known from units/unit_ends.h, without its commands */
	/* The unit has files, devices, a root directory or a user of its own. That applies
	 * to each of its commands too, even with "+" in front. The gate may then be missing
	 * there, or may not find what it reads. If the user does not exist, the gate does
	 * not run, and systemd does not count that as a failure of the unit. Or the unit's
	 * SuccessExitStatus= would take the gate's refusal for consent. */
	bool walled;
	/* The unit's KillMode= is "process" or "none": some of its processes go on when
	 * systemd reports that it has stopped. */
	bool leaves;
	bool restarts_itself; /* it has a Restart= */
	const char *escape;   /* blx__command_escape() of its ExecStart= */
	bool has_cgroup;      /* if the unit is down, processes are left in it */
	char cgroup[512];     /* its path in systemd's hierarchy */
	char directory[256];  /* WorkingDirectory=; empty: the root */
	bool has_user;        /* it is of a type that has the next two */
	char user[64];        /* User=; empty: that of the manager */
	uint32_t uid;         /* to which systemd has resolved it; UINT32_MAX: none */
	struct blx__unit_loaded loaded;
	struct blx__unit_exec exec;
};

/* Describes an exit code or a signal: "exit status 203/EXEC: ...", "signal SEGV". */
void blx__unit_exit_text(const struct blx__unit_exit *ended, char *ret_text, size_t size);

/* Returns whether a command beside the main process ended well. */
bool blx__unit_exit_is_clean(const struct blx__unit_exit *ended);

/* Explains why a unit that was to be started does not run: the gate refused, or a condition
 * of the unit did not hold. Returns false if neither is the reason. */
bool blx__unit_refusal(const struct blx__unit_facts *facts, char *ret_text, size_t size);

/* Explains how the last run ended. */
void blx__unit_cause(const struct blx__unit_facts *facts, char *ret_text, size_t size);

/* For a unit that ran and is down. Returns whether it ended by itself instead of being
 * stopped, as far as is known. */
bool blx__unit_ended_itself(const struct blx__unit_facts *facts);

#endif
