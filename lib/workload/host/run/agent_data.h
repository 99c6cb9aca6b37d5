/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agent's driver for services with data. driver_data.c starts and stops them, data_survey.c
 * asks about their directories in between, and agent_data.c keeps what both know.
 */
#ifndef BLX_HOST_AGENT_DATA_H
#define BLX_HOST_AGENT_DATA_H

#include "workload/host/decide/data_steps.h"
#include "workload/host/run/agent_impl.h"
#include "workload/host/run/data_dirs.h"

/* What a start or a stop waits for. The last call of either is the table's alone. */
enum blx__data_phase {
	BLX__DATA_IDLE = 0,
	BLX__DATA_PREPARING,
	BLX__DATA_CHECKING,
	BLX__DATA_COMMITTING,
	BLX__DATA_UNDOING, /* the stop after a start that was given up */
	BLX__DATA_HALTING,
	BLX__DATA_CLOSING
};

/* The last answer to a survey. */
struct blx__data_survey {
	struct blx__data_wish under;
	struct blx__data_result result;
	uint64_t ended_ns; /* 0: there is none */
};

struct blx__agent_data {
	struct blx__agent_entry *entry; /* borrowed */
	struct blx__data_wish wish;

	enum blx__data_phase start_phase;
	enum blx__data_phase stop_phase;
	enum blx__data_start plan;
	struct blx__unit_call step; /* PREPARE, or the STOP that undoes it */
	struct blx__unit_call halt;
	blx_error outcome;  /* of the start that is being undone */
	bool is_overtaken;  /* a stop has come during the start */
	bool is_open;       /* the unit was started, and no stop has followed */
	bool was_up;        /* the unit, when the stop began */
	bool is_undeclared; /* the unit was started before the record had its data */
	bool says_wait;     /* the record is to say that the check takes long */
	bool has_said_wait;

	/* One call of the helper at a time. A start or a stop cancels any other. */
	struct blx__data_call call;
	struct blx__data_wish asked; /* the call borrows from it */
	uint64_t asked_ns;
	bool is_asking;
	void (*answered)(struct blx__agent_data *data);

	struct blx__data_written written;
	bool owes_stamp;                 /* the unit was started without one */
	bool has_warned;                 /* that the running unit gets none */
	char unstamped[BLX__DETAIL_MAX]; /* why its directory is refused a first one; empty: it is
					    not */
	uint64_t stamp_again_ns;

	struct blx__data_survey survey;

	int refusal; /* enum blx__data_refusal, of the last start or a later survey */
	char why[BLX__DETAIL_MAX];
	int64_t refusals; /* in a row */
	uint64_t refused_ns;
};

static inline uint64_t blx__agent_data_now(const struct blx__agent_data *data)
{
	return data->entry->agent->ops->mono_ns(data->entry->agent->data);
}

/* ---- agent_data.c ---- */

/* Calls the helper under the current wish. answered() finds the verdict in data->call.result, where
 * a failure is the refusal BLX__DATA_UNCHECKED. It may be called in here. */
void blx__agent_data_ask(struct blx__agent_data *data, enum blx__data_verb verb, bool is_for_start,
	uint32_t timeout_ms, void (*answered)(struct blx__agent_data *data));
/* Ends that call, if there is one, without answered(). */
void blx__agent_data_hang_up(struct blx__agent_data *data);

/* Keeps the stamp of the last answer, if it has one, for the next report. */
void blx__agent_data_keep_stamp(struct blx__agent_data *data, bool is_for_start);

/* ---- data_survey.c ---- */

/* Begins the call of the helper that is due while no start or stop is in flight. */
void blx__data_survey_resume(struct blx__agent_data *data);

/* As can_run of a driver. */
int blx__data_survey_can_run(struct blx__agent_entry *entry, const struct blx__tree *tree,
	char ret_why[BLX__DETAIL_MAX]);

#endif
