/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operation on a unit while it is under way. It runs in steps, of which each is a query and its
 * answer:
 *
 *	guard   for exclusive units that do not stay: the guard's unit must run
 *	deliver writes the inputs of a start (units/unit_inputs.h)
 *	stop    for a restart: stops a transient unit, which cannot be changed
 *	clear   clears what earlier starts have left
 *	forget  waits until the manager has unloaded a transient unit that is down
 *	files   brings the gate into effect, or removes that of a shared unit
 *	load    reloads if the manager lacks the drop-in for the inputs
 *	note    for a start: leaves the note that this host may write to the unit's storage
 *	raise   for a start: starts the unit's parts in their order
 *	attach  for a start: waits until the prober of the note has found what is mounted
 *	address for a start: brings up the unit's floating address
 *	ask     asks for a job, and waits for it if there is one
 *	remove  after a stop: removes that address
 *	lower   after a stop: stops the parts in reverse
 *	let go  after a stop: waits for the proof that this host cannot write any more
 *	look    after a start: checks whether the unit runs
 *
 * BLX__UNIT_PREPARE has only the steps guard, files and note to attach, and BLX__UNIT_HALT only
 *ask. A release has one step, which is that of "files" for a shared unit. A check has one too: it
 *starts the unit of its program, and waits for that job.
 */
#ifndef BLX_SYS_UNIT_DOING_H
#define BLX_SYS_UNIT_DOING_H

#include "store/record/input/delivery.h"
#include "systemd/units/unit_check.h"
#include "systemd/units/unit_gater.h"

enum step {
	STEP_GUARD,
	STEP_DELIVER,
	STEP_STOP,
	STEP_CLEAR,
	STEP_FORGET,
	STEP_FILES,
	STEP_LOAD,
	STEP_NOTE,
	STEP_RAISE,
	STEP_ATTACH,
	STEP_ADDRESS,
	STEP_ASK,
	STEP_REMOVE,
	STEP_LOWER,
	STEP_LET_GO,
	STEP_LOOK,
	STEP_END
};

struct blx__doing {
	struct blx__list link;
	struct blx__unit_manager *manager;
	struct blx__unit_call *call; /* borrowed */
	enum step step;
	char user[BLX__USER_NAME_SIZE];
	bool awaits_user;                  /* units/unit_account.h, like the next five */
	char account[BLX__USER_NAME_SIZE]; /* the user that it awaits */
	bool user_must_be_made;
	bool has_made_user;
	bool has_remade_user;
	struct blx__user_lookup *lookup;                  /* in flight; NULL: none */
	struct blx__privileges_lookup *privileges_lookup; /* likewise; units/unit_privileges.h */
	sd_bus_slot *slot;
	char *job;    /* owned; path of the job that is waited for */
	bool skipped; /* systemd skipped the job */
	struct blx__unit_read read;
	bool reading;
	struct blx__unit_clear clear;
	bool clearing;
	bool is_just_cleared; /* in this turn of the loop, so clear.read is current */
	bool is_parked;       /* waits for its turn, or for the connection */
	struct blx__unit_gater gater;
	struct blx__unit_gating *gating; /* set while files are being removed */
	struct blx__unit_reload reload;  /* follows a removal */
	bool is_removed;                 /* the files of the gate are gone */
	int removal;                     /* the result of that */
	struct blx__doing_parts *parts;  /* owned; NULL: no step has needed it */
	int keeper_verb;                 /* last asked for the keeper of its address; 0: none */
	unsigned removers;               /* keepers that a stop has started to remove the address */
	unsigned polls;                  /* reads that have found the transient unit loaded */
	char directory[256];             /* of an exclusive unit, as in struct blx__unit_facts */
	unsigned note_polls;             /* waits for the prober of its note */
	bool has_told_prober;            /* that the parts are up */
	struct blx__timer poll;          /* takes the step again */
	struct blx__doing_files *files;  /* units/unit_update.h; NULL: no step has needed it */
	struct blx__check_run check;
	struct blx__timer timer;
	struct blx__delivery delivery; /* zeroed: the start has no inputs */
	bool restarts;                 /* also a start, if the unit runs without its inputs */
	bool is_running;               /* the unit keeps the inputs that it runs with */
	bool is_delivered;             /* or it has got those of this call */
	uint32_t inputs_sum;           /* of its drop-in; 0: none */
	int output_fd;                 /* owned; of a fence agent; 0: none */
	blx_error error;
};

#define BLX__TRANSIENT_DIR "/run/systemd/transient"

/* Returns whether the operation may bring up parts, or takes them down. */
static inline bool blx__doing_is_start(const struct blx__doing *doing)
{
	return doing->call->verb == BLX_UNIT_START || doing->call->verb == BLX_UNIT_RESTART ||
	       doing->call->verb == BLX__UNIT_PREPARE;
}

/* Such a start has no job. A unit that runs without its inputs is still restarted. */
static inline bool blx__doing_only_binds(const struct blx__doing *doing)
{
	return doing->call->setup != NULL && doing->call->setup->only_binds && !doing->restarts;
}

static inline bool blx__doing_is_stop(const struct blx__doing *doing)
{
	return doing->call->verb == BLX_UNIT_STOP || doing->call->verb == BLX_UNIT_KILL;
}

/* ---- unit_call.c ---- */

/* Ends the operation. Its done() is called later. */
void blx__doing_finish(struct blx__doing *doing);
__attribute__((format(printf, 3, 4))) void blx__doing_fail(
	struct blx__doing *doing, int code, const char *format, ...);
/* Ends it with an error of the bus. from may be NULL. */
void blx__doing_fail_by(struct blx__doing *doing, const sd_bus_error *from, int errnum);

/* Reads the unit, and calls cb. The data of the read is doing. */
void blx__doing_read(struct blx__doing *doing,
	void (*cb)(struct blx__unit_read *read, const blx_unit_status *status));
/* Returns whether the operation may send queries. Otherwise blx__doing_step() is called later. */
bool blx__doing_has_turn(struct blx__doing *doing);
/* The operation has no query in flight for a while, so another one may go on. */
void blx__doing_yield(struct blx__doing *doing);

/* ---- unit_address.c ---- */

/* The steps "address" and "remove". */
void blx__doing_add_address(struct blx__doing *doing);
void blx__doing_remove_address(struct blx__doing *doing);
/* The job of one of these steps has ended. */
void blx__doing_keeper_ended(struct blx__doing *doing, const char *result);
/* Returns whether the operation is a stop that has an address to remove. */
bool blx__doing_stops_address(const struct blx__doing *doing);

/* ---- parts/steps.c ---- */

/* The steps "raise" and "lower", and the end of one of their jobs. */
void blx__doing_raise(struct blx__doing *doing);
void blx__doing_lower(struct blx__doing *doing);
void blx__doing_part_ended(struct blx__doing *doing, const char *result);
/* Returns whether the unit has parts or data, by the files of its gate. */
bool blx__doing_has_parts(const struct blx__doing *doing);
/* Call before the first step. */
void blx__doing_revoke_permits(const struct blx__doing *doing);
/* Begins to remove the gates of the parts. Returns false if the operation has failed. The second
 * function gives the result, once the unit's own gate has been removed after them. */
bool blx__doing_release_parts(struct blx__doing *doing);
int blx__doing_parts_removal(const struct blx__doing *doing, blx_error *error);
/* Ends the queries and waits of doing->parts. */
void blx__doing_parts_drop(struct blx__doing *doing);

/* ---- unit_deliver.c ---- */

/* Returns false if the operation has failed, because systemd would refuse a word of the command or
 * drop the variables. */
bool blx__doing_check_strings(struct blx__doing *doing);
/* The steps "deliver" and "load". */
void blx__doing_deliver(struct blx__doing *doing);
void blx__doing_load(struct blx__doing *doing);

/* ---- unit_note.c ---- */

/* The steps "note", "attach" and "let go". */
void blx__doing_note(struct blx__doing *doing);
void blx__doing_attach(struct blx__doing *doing);
void blx__doing_let_go(struct blx__doing *doing);
/* Enters the parts of the index in the note, before one of them starts. Returns false if the
 * operation has failed. */
bool blx__doing_note_parts(struct blx__doing *doing);
/* The time is over. Returns whether one of these steps has ended the operation with its cause. */
bool blx__doing_fail_by_note(struct blx__doing *doing);

/* ---- unit_release.c ---- */

/* The step "files" of a release, and of the start of a shared unit. */
void blx__doing_release(struct blx__doing *doing);
/* Takes the next step after a reload. */
void blx__doing_reload(struct blx__doing *doing);

/* ---- unit_tidy.c ---- */

/* The only step of BLX__UNIT_TIDY. */
void blx__doing_tidy(struct blx__doing *doing);

/* ---- unit_prepare_stop.c ---- */

/* The steps of BLX__UNIT_PREPARE_STOP. */
void blx__doing_prepare_stop(struct blx__doing *doing);

/* ---- unit_remake.c ---- */

/* The steps "stop" and "forget". */
void blx__doing_stop(struct blx__doing *doing);
void blx__doing_forget(struct blx__doing *doing);
/* The manager has refused to make the transient unit, because one of that name exists. */
void blx__doing_exists(struct blx__doing *doing);

/* ---- unit_stay.c ---- */

/* Before the step "guard" of an exclusive unit, and before the step "files". Both return false if
 * the operation has failed. */
bool blx__doing_list(struct blx__doing *doing);
bool blx__doing_note_stay(struct blx__doing *doing);
/* Ends the step "files" for a unit that is to stay, and that is still bound. */
void blx__doing_unbind(struct blx__doing *doing, const struct blx__unit_loaded *loaded);

/* ---- unit_steps.c ---- */

/* Sends a query, and takes m. NULL: out of memory. */
void blx__doing_send(struct blx__doing *doing, sd_bus_message *m, sd_bus_message_handler_t cb);
/* Asks only for the ActiveState of a unit, which costs far less than a read. The second function
 * takes the answer. */
void blx__doing_ask_state(struct blx__doing *doing, const char *unit, sd_bus_message_handler_t cb);
bool blx__answer_is_active(sd_bus_message *m);
/* Takes an answer that names a job to wait for. data is the operation. */
int blx__doing_on_job(sd_bus_message *m, void *data, sd_bus_error *error);
/* Asks for a job on the unit. The next step follows when it is done. */
void blx__doing_job(struct blx__doing *doing, const char *method);
/* Takes the step that is due. */
void blx__doing_step(struct blx__doing *doing);
/* The step is done: takes the next one. */
void blx__doing_next(struct blx__doing *doing);

/* ---- unit_outcome.c ---- */

/* The job that the operation waits for has ended, with this result of systemd's. */
void blx__doing_job_ended(struct blx__doing *doing, const char *result);
/* Closes output_fd, if there is one. */
void blx__doing_drop_output(struct blx__doing *doing);
/* The last step: after a start, checks whether the unit runs. */
void blx__doing_look(struct blx__doing *doing);

#endif
