/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs the table tests/sim/unit_kinds.txt, which describes its own format, against a driver of
 * units. The simulator's model of systemd and a real systemd are two hosts for it.
 */
#ifndef TEST_UNIT_TABLE_H
#define TEST_UNIT_TABLE_H

#include "core/os/env.h"
#include "systemd/units/unit.h"

#define UNIT_TEXT_SIZE 320
#define UNIT_STEPS_MAX 12
#define UNIT_ROWS_MAX  128

/* A line "unit ...". Times are in milliseconds. */
struct unit_kind {
	char type[16];
	char restart[16];
	unsigned restart_ms;
	unsigned start_ms;
	unsigned stop_ms;
	unsigned burst;
	unsigned version; /* of systemd; 0: any */
	bool remains;
	bool has_directory;
	bool has_condition;
	bool is_exclusive;
	bool is_command;
	bool is_job;
	bool is_slow;
	bool is_missing;
};

struct unit_step {
	unsigned line;
	char event[32];
	char expected[UNIT_TEXT_SIZE];
};

struct unit_row {
	unsigned line;
	struct unit_kind kind;
	struct unit_step steps[UNIT_STEPS_MAX];
	unsigned count;

	/* The host sets these. The program is that of a command. */
	char unit[32];
	const char *argv[5];
	void *data;

	/* Private to the trial. */
	struct unit_trial *trial;
	struct blx__unit_watch watch;
	struct blx__unit_setup setup;
	struct blx__unit_call calls[UNIT_STEPS_MAX];
	blx_unit_status status;
	const char *answers[UNIT_STEPS_MAX]; /* of the calls that have ended in this step */
	char observed[UNIT_TEXT_SIZE];
	uint64_t began_ms; /* of this step; 0: it has not begun */
	uint64_t changed_ms;
	unsigned at;
	bool is_held;
};

struct unit_table {
	const char *path;
	struct unit_row rows[UNIT_ROWS_MAX];
	size_t count;
};

/* Prints a mistake in the file, and returns false. */
bool unit_table_read(struct unit_table *table, const char *path);

/* The rows of a trial run side by side on one host. */
struct unit_trial {
	const char *path; /* of the table, for messages */
	struct unit_row *rows;
	size_t count;
	unsigned version; /* of the host's systemd; rows for another one are left out */
	struct blx__env *env;
	struct blx__units *units;
	/* Causes an event of the program or of another user. False: there is no such event. */
	bool (*act)(struct unit_row *row, const char *event);
	/* Returns how often the program has started. */
	unsigned (*count_runs)(const struct unit_row *row);

	/* Results. Each difference is printed. */
	bool is_over;
	unsigned steps;
	unsigned differences;

	/* Private. */
	struct blx__timer poll;
	struct blx__hold_unit held[UNIT_ROWS_MAX];
	uint64_t began_ms;
	bool has_begun;
	bool has_lease;
	bool is_hold_due;
	bool is_holding;
};

/* Run the loop of the env afterwards, until is_over. Watches and calls are then left open. */
void unit_trial_begin(struct unit_trial *trial);

#endif
