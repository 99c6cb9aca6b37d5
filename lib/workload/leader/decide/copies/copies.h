/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The decider for deployments (deployment/deployment.h). It creates, stops and deletes copies,
 *which the other deciders then treat like any service that is pinned to a node. Pure.
 *
 *	deployments.c  which deployments need a decision
 *	census.c       what each copy is good for
 *	choose.c       the node for a new copy
 *	program.c      the nodes that lack a delivered program
 *	preflight.c    the nodes that could not start a pending version
 *	after.c        whether the target may start, by its "after"
 *	states.c       the table of states: which version a copy gets, and which copy goes first
 *	copies.c       how many copies there are, and where
 *	failures.c     the nodes on which a version keeps failing
 *	flapping.c     the copies on a node that keeps losing its lease
 *	rollout.c      the replacement of old copies, and whether a version has succeeded
 *	reach.c        whether a version has lost a port that clients used
 *	inputs.c       which secrets and files a version has, and whether a put needs a new one
 *	reload.c       gives a copy with "reload" the contents of another version
 *	contents.c     keeps and drops their contents
 *	steps.c        the transactions
 *	last_copy.c    keeps a leader that lags from creating a second copy on a node
 *	vip_record.c   the service that has the floating address
 *	invariants.c   what each decision must keep
 *
 * A copy is healthy once it has been ready for update.healthy_for. The decider withdraws a ready
 * copy only while the minimum of other copies is healthy, and that transaction depends on their
 * records. All times are waits of the leader (waits.h).
 */
#ifndef BLX_PLAN_COPIES_H
#define BLX_PLAN_COPIES_H

#include "core/base/time.h"
#include "workload/leader/decide/hand.h"
#include "workload/leader/decide/stop_order.h"
#include "store/record/deployment/deployment.h"

#define BLX__NO_NODE SIZE_MAX

enum blx__copy_phase {
	BLX__COPY_STAYING,
	BLX__COPY_LEAVING, /* its node is drained, or does not suit it any more */
	BLX__COPY_DEAD,    /* it cannot run on its node */
	BLX__COPY_ENDING   /* it was withdrawn, or is to stop */
};

/* A deployment makes copies of two templates. */
enum blx__template_role {
	BLX__TARGET,
	BLX__STABLE, /* of the last complete version, if that has another template */
	BLX__TEMPLATE_ROLES
};

/* As in the table of docs/design/services.md. The first one that applies is the state. */
enum blx__rollout_state {
	BLX__ROLLOUT_STOPPED,
	BLX__ROLLOUT_PAUSED,
	BLX__ROLLOUT_STEADY, /* there is no stable template to return to */
	BLX__ROLLOUT_FAILED,
	BLX__ROLLOUT_CANARY, /* the target lacks its promotion */
	BLX__ROLLOUT_ROLLING
};

/* Whether a job keeps a version on trial from its first start. It then gets no copy. */
enum blx__job_bar {
	BLX__JOB_BAR_NONE,
	BLX__JOB_BAR_PENDING, /* the job has yet to end */
	BLX__JOB_BAR_STANDING /* only another run can end it */
};

struct blx__copy {
	const struct blx__scene_service *service;
	size_t node; /* an index into the nodes of the model, or BLX__NO_NODE */
	enum blx__copy_phase phase;
	int role;  /* enum blx__template_role; BLX__TEMPLATE_ROLES: of another template */
	int fault; /* enum blx__unit_fault, as its host reports it */
	bool is_ready;
	bool is_healthy;
	bool is_failing;  /* it is staying, has failed failures_max times, and is not ready */
	bool is_excused;  /* of the target, and failing on the one node that is known for that */
	bool lacks_lease; /* it is leaving because its node does, and may still answer */
	bool is_chosen;   /* this look withdraws it */
	bool is_reloaded; /* this look gives it the target's template in place */
	bool was_staying; /* before it was chosen */
};

struct blx__copies_node {
	unsigned copies;                      /* that count for the spread */
	unsigned records;                     /* of copies in any phase */
	size_t zone;                          /* the index of the first node in its zone */
	unsigned zone_copies;                 /* of that first node: the copies in the whole zone */
	const struct blx__unit_row *cause;    /* borrowed; a row behind the next; NULL: none */
	int lacks_unit[BLX__TEMPLATE_ROLES];  /* enum blx__unit_fault */
	bool has_failed[BLX__TEMPLATE_ROLES]; /* by the version's record, or by probation */
	bool has_unhealthy[BLX__TEMPLATE_ROLES]; /* among its staying copies */
	bool is_unchecked;                       /* its host has yet to check the target */
};

/* Nodes that would have got a copy, if they had its program. Borrowed from the model; NULL: none.
 */
struct blx__copies_lack {
	const struct blx__plan_node *fetching;
	const struct blx__plan_node *failed;
};

/* One deployment in one look. */
struct blx__copies {
	const struct blx__scene *scene;
	struct blx__moves *moves;
	blx__will_leave *will_leave; /* NULL if the deployment was removed */
	const char *name;
	const struct blx__scene_deployment *entry; /* NULL: the deployment was removed */
	struct blx__deployment record; /* zeroed without an entry, except for its update */
	const struct blx__version *versions[BLX__TEMPLATE_ROLES]; /* NULL: there is none */
	struct blx__service templates[BLX__TEMPLATE_ROLES];
	enum blx__rollout_state state;
	enum blx__job_bar bar;
	bool has_new_success[BLX__VALUES_MAX]; /* by the target's "after": it has earned a clearance
						*/
	uint64_t rollout_cause;                /* of BLX__WAIT_ROLLOUT */
	struct blx__copy *list;                /* owned */
	size_t count;
	const struct blx__scene_service *vip; /* deployment/vip.h; NULL: none */

	/* Set by the census. The steps of this look keep them up to date. */
	blx_place_model *model;
	struct blx__host_ports ports[BLX__TEMPLATE_ROLES]; /* that a copy takes on its node */
	struct blx__copies_node *nodes;                    /* owned; for each node of the model */
	size_t staying;
	size_t leaving;
	size_t ending;   /* on usable nodes: each is replaced only when it is gone */
	size_t updated;  /* staying, with the target's template */
	size_t proven;   /* updated and healthy */
	size_t unproven; /* updated, but neither healthy nor excused */
	size_t late;     /* unproven and not ready, after a failure or for some seconds */
	size_t stable;   /* staying, with the stable template */
	size_t outdated; /* staying or leaving, with another template */
	size_t healthy;  /* staying or leaving */
	size_t starting; /* staying, not healthy, and still likely to become so */
	bool has_stable; /* a copy of the stable template is staying or leaving */
	size_t failed_nodes[BLX__TEMPLATE_ROLES]; /* with has_failed */
	size_t created[BLX__TEMPLATE_ROLES];      /* by this look */
	int64_t reload_digest;                    /* of the target's sources; 0: none to reload */

	size_t minimum;
	unsigned last_number;  /* of the copy that this look has created last */
	bool is_blocked;       /* the target's template finds no node, or lacks an input */
	bool awaits_host;      /* it is held, because a host has yet to check the target */
	bool is_held;          /* a copy has its turn, but waits for its "after" or its program */
	bool awaits_dependent; /* a drain leaves a copy until what is "after" it has gone */
	bool lacks_program;    /* the target finds no node, because a host cannot get its program */
	bool has_unchecked;    /* some node is */
	bool has_refusal;      /* some host has found that it could not start the target */
	struct blx__copies_lack lacks[BLX__TEMPLATE_ROLES];
	bool is_promotable;  /* the target has its canaries, and they are healthy */
	int waits_for;       /* enum blx__deployment_wait */
	bool why_is_of_host; /* why has what a host reports, and no figure that keeps changing */
	struct blx__why why;
	bool is_written; /* a move replaces the record, so its versions may be gone */

	/* Set by blx__copies_bind_inputs(). */
	bool withholds_inputs; /* the store has other contents than the target */
	bool has_input_notes;  /* the record has changed, and is yet to be written */
};

/* Returns whether the copy's record has been as it is for this long. */
static inline bool blx__copy_is_older(
	const struct blx__copies *copies, const struct blx__copy *copy, int64_t ms)
{
	return blx__waits_is_over(copies->scene->waits, BLX__WAIT_COPY, copy->service->name,
		copy->service->revision, ms * BLX__NS_PER_MS);
}

static inline bool blx__copy_is_active(const struct blx__copy *copy)
{
	return copy->phase == BLX__COPY_STAYING || copy->phase == BLX__COPY_LEAVING;
}

/* Returns whether the target's template has yet to prove itself against an earlier one. */
static inline bool blx__rollout_is_on_trial(const struct blx__copies *copies)
{
	return copies->versions[BLX__STABLE] != NULL;
}

/* ---- deployments.c ---- */

/* Returns the cause of BLX__WAIT_ROLLOUT: a digest of all that restarts the deadline. */
uint64_t blx__rollout_cause_of(const struct blx__deployment *record);

/* ---- states.c ---- */

/* Needs only the record and its versions. */
enum blx__rollout_state blx__rollout_state_of(const struct blx__copies *copies);

/* Returns whether a pause or a failure keeps the target from replacing the stable template. */
bool blx__rollout_is_halted(const struct blx__copies *copies);

/* Returns whether the target may not go beyond its canaries, also while it is paused or failed. */
bool blx__rollout_lacks_promotion(const struct blx__copies *copies);

/* Returns how many copies get the target's template before its promotion. */
size_t blx__rollout_canaries(const struct blx__copies *copies);

/* Returns how many more copies may get it now; SIZE_MAX: any number. */
size_t blx__rollout_share_left(const struct blx__copies *copies);

/* Returns whether outdated copies are to be replaced now. */
bool blx__rollout_is_on(const struct blx__copies *copies);

/* Returns how many copies are to stay, unless there is one on each node. */
size_t blx__rollout_size(const struct blx__copies *copies);

/* Lists the templates that a missing copy may get, the preferred one first. Returns their number.
 */
size_t blx__rollout_roles(const struct blx__copies *copies, int ret_roles[BLX__TEMPLATE_ROLES]);

/* Returns the copy's place in the order of a scale-down. The lowest goes first. */
int blx__rollout_rank(const struct blx__copies *copies, const struct blx__copy *copy);

/* ---- census.c ---- */

/* Fills the list and the counts. False: out of memory. */
bool blx__copies_take_census(struct blx__copies *copies);

/* Adds change, 1 or -1, to the copies on the node and in its zone. */
void blx__copies_count_on(struct blx__copies *copies, size_t node, int change);

/* Counts a copy that this look has created on the node. */
void blx__copies_count_new(struct blx__copies *copies, int role, size_t node);

/* Counts a staying copy as one of the target that has yet to prove itself. */
void blx__copies_count_reloaded(struct blx__copies *copies, struct blx__copy *copy);

/* Marks an active copy to be withdrawn, and takes it out of the counts. */
void blx__copies_choose(struct blx__copies *copies, struct blx__copy *copy);

/* Returns whether that many copies are healthy without this one, or it is not even ready.
 * A copy in maintenance is never spared. */
bool blx__copies_can_spare(
	const struct blx__copies *copies, const struct blx__copy *copy, size_t minimum);

/* Returns whether the copy is the last of the stable version, or the last ready one. */
bool blx__copies_is_last_good(const struct blx__copies *copies, const struct blx__copy *copy);

/* Returns whether the labels, capabilities, taints or neighbours of its node exclude the copy, if
 * it had that template. */
bool blx__copies_is_excluded(
	const struct blx__copies *copies, const struct blx__copy *copy, int role);

/* ---- choose.c ---- */

/* Returns whether a copy of that template needs a node without another copy. */
bool blx__copies_is_one_per_node(const struct blx__copies *copies, int role);

/* Returns the node for a new copy: one where its version has not failed, then the one with the
 * fewest copies, then in the zone with the fewest, then with the most free resources. replaced is a
 * copy that counts as gone, or NULL. With a copy on each node, only its node is an option.
 * BLX__NO_NODE: none fits. */
size_t blx__copies_find_node(
	struct blx__copies *copies, int role, const struct blx__copy *replaced);

/* The same among the nodes where the version has not failed, and has only healthy copies. */
size_t blx__copies_find_sound_node(struct blx__copies *copies, int role);

/* Returns a positive number if the first node has more copies than the second, or as many and its
 * zone has more. */
int blx__copies_compare_nodes(const struct blx__copies *copies, size_t a, size_t b);

/* Notes that no node fits a new copy, and why. */
void blx__copies_wait_for_capacity(struct blx__copies *copies, int role);

/* ---- program.c ---- */

/* Notes an open node that only lacks the template's program. Returns whether no node is to get the
 * copy before that one has it. */
bool blx__copies_note_lack(
	struct blx__copies *copies, const blx_place_plan *plan, int role, size_t node);

/* Returns whether an old copy stays until its own node has fetched the template's program. */
bool blx__copy_awaits_own_node(const struct blx__copies *copies, const blx_place_plan *plan,
	int role, const struct blx__copy *replaced);

/* Notes the wait of a copy that has found no node, if its program is the cause. */
bool blx__copies_wait_for_program(struct blx__copies *copies, int role);

/* Returns whether the copy does not run, and its host cannot get its program. */
bool blx__copy_lacks_program(const struct blx__copies *copies, const struct blx__copy *copy);

/* ---- preflight.c ---- */

/* Adds the hosts' checks of the target to the nodes. */
void blx__preflights_read(struct blx__copies *copies);

/* Returns whether the target has no copy, because the hosts that fit could not start one. */
bool blx__rollout_is_refused(const struct blx__copies *copies);

/* ---- after.c ---- */

/* Returns whether a new copy of the target would have to wait for its "after". No ready copy stops
 * for such a one: that wait has no end of its own, and may keep the old version from returning too.
 * ret_why may be NULL. */
bool blx__rollout_awaits_after(const struct blx__copies *copies, struct blx__why *ret_why);

/* Needs only the record and its templates. */
enum blx__job_bar blx__rollout_bar_of(const struct blx__copies *copies);

/* Adds the clearances that the target has earned to the record. False: the record stays as it is.
 */
bool blx__rollout_note_clearances(struct blx__copies *copies);
/* Makes the write of those clearances depend on the definitions of their jobs. */
void blx__rollout_rely_on_jobs(struct blx__hand *hand, const struct blx__copies *copies);

/* ---- copies.c ---- */

/* Adds the moves of the deployment, after its census. */
void blx__copies_decide(struct blx__copies *copies);

/* Notes that a copy cannot be withdrawn. */
void blx__copies_wait_for_minimum(
	struct blx__copies *copies, const struct blx__copy *copy, size_t minimum);

/* ---- failures.c ---- */

/* Returns whether the cluster version lets a version keep the nodes on which it has failed. */
bool blx__failures_are_kept(const struct blx__copies *copies);

/* Sets has_failed of the nodes from the record, and counts them. */
void blx__failures_read(struct blx__copies *copies, int role);

/* Adds the nodes of failing copies to their versions, and removes outdated ones. False: the record
 * stays as it is. */
bool blx__failures_note(struct blx__copies *copies);

/* Replaces failing copies, and those on a host with a dead link, if another node fits. */
void blx__failures_leave(struct blx__copies *copies);

/* ---- flapping.c ---- */

/* Replaces the copies on flapping nodes, if a node fits on which nothing has failed. */
void blx__flapping_leave(struct blx__copies *copies);

/* ---- rollout.c ---- */

/* Chooses the outdated copies to replace next. */
void blx__rollout_continue(struct blx__copies *copies);

/* Promotes, completes, fails or reverts the target in the record. False: the record stays as it is.
 */
bool blx__rollout_judge(struct blx__copies *copies);

/* ---- reach.c ---- */

/* Returns the name of a port at which the stable version has answered, and this copy of the target
 * does not; NULL: there is none. */
const char *blx__copies_lost_port(const struct blx__copies *copies, const struct blx__copy *copy);

/* Notes the unreachable ports of the copies in their versions. False: the record stays as it is. */
bool blx__copies_note_reach(struct blx__copies *copies);

/* ---- inputs.c ---- */

/* Call after the census. True: the target is not ready for copies, so this pass decides nothing
 * else. */
bool blx__copies_bind_inputs(struct blx__copies *copies);

/* Returns whether no host could start a copy of the target, because a secret or file is missing or
 * too large. ret_why may be NULL. */
bool blx__rollout_lacks_inputs(const struct blx__copies *copies, struct blx__why *ret_why);

/* Notes the inputs in the record, or adds a version to it. False: the record stays as it is. */
bool blx__rollout_follow_inputs(struct blx__copies *copies);

/* ---- reload.c ---- */

/* Returns whether a ready copy can get the target's secrets and files without a restart. */
bool blx__copies_can_reload(const struct blx__copies *copies, const struct blx__copy *copy);

/* Gives such a copy the target's template. */
void blx__copies_reload(struct blx__copies *copies, struct blx__copy *copy);

/* Returns a copy that has failed to take those of the target, or NULL, and writes why. ret_why
 * may be NULL. */
const struct blx__copy *blx__rollout_find_failed_reload(
	const struct blx__copies *copies, char ret_why[BLX__DETAIL_MAX]);

/* ---- steps.c ---- */

/* False: there is no memory, or no room for another move. */
bool blx__copies_create(struct blx__copies *copies, int role, size_t node);
/* Withdraws, stops and deletes the copies that are due. */
void blx__copies_end(struct blx__copies *copies);
void blx__copies_write_record(struct blx__copies *copies);
/* Makes the step depend on the deployment's record as it was read. */
void blx__copies_rely_on_record(struct blx__hand *hand, const struct blx__copies *copies);
bool blx__copies_name_is_taken(const struct blx__copies *copies, const char *name);
bool blx__copy_is_at_rest(const struct blx__scene_service *service);
void blx__copies_delete(struct blx__copies *copies, const struct blx__scene_service *service);

/* ---- last_copy.c ---- */

/* Adds to the creation of a copy that it fails if the node has one that the scene lacks. */
void blx__last_copy_replace(struct blx__hand *hand, const char *deployment, const char *node);
/* Adds to the deletion of a copy that its node's note goes with it. */
void blx__last_copy_forget(struct blx__hand *hand, const char *deployment, const char *node);

/* ---- vip_record.c ---- */

void blx__copies_keep_vip(struct blx__copies *copies);

/* Returns whether the copy's node has the floating address, or has yet to release it. */
bool blx__copies_has_vip(const struct blx__copies *copies, const struct blx__copy *copy);

/* Returns whether an ending copy must run on, because the address is about to leave its node. */
bool blx__copies_awaits_vip(const struct blx__copies *copies, const struct blx__copy *copy);

/* ---- invariants.c ---- */

/* Asserts what the decision that was just made must keep. */
void blx__rollout_check(const struct blx__copies *copies);

#endif
