/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes who may run a service. Steps on its record give the service to a node, take it away,
 * or end it. Each step is one transaction with everything that belongs to it. The transaction
 * requires the record to be as it was read, so a step happens at most once. Pure.
 */
#ifndef BLX_PLAN_HAND_H
#define BLX_PLAN_HAND_H

#include "core/base/assert.h"
#include "workload/leader/decide/scene/scene.h"
#include "store/kv/txn.h"
#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/* ---- the moves of one look ------------------------------------------------------------- */

struct blx__move {
	struct blx__txn txn;
	/* The node that loses something because the leader did not hear it. The leader does not
	 * confirm the node's lease until the result of this move is known. Empty: none. */
	char from[BLX_NAME_SIZE];
	/* It is for a sharded service, and guards all that it relies on. Any leaders may commit it.
	 */
	bool is_routed;
};

#define BLX__MOVES_MAX 64

struct blx__moves {
	struct blx__move list[BLX__MOVES_MAX];
	size_t count;
};

void blx__moves_finish(struct blx__moves *moves);

static inline bool blx__moves_full(const struct blx__moves *moves)
{
	return moves->count == BLX__MOVES_MAX;
}

/* ---- steps on a record, in service_steps.c --------------------------------------------- */

/* Fills all bytes, because records are compared as memory. The two may overlap. */
static inline void blx__name_set(char to[BLX_NAME_SIZE], const char *from)
{
	size_t len = strlen(from);

	PRE(len < BLX_NAME_SIZE);

	memmove(to, from, len);
	memset(to + len, 0, BLX_NAME_SIZE - len);
}

/* The reason for a record's state, for programs and for people. */
struct blx__why {
	int reason; /* enum blx_reason */
	char text[BLX__DETAIL_MAX];
};

/* Writes the leader's reason and its text (service/explanation.h). False: the record already had
 * both. */
bool blx__service_explain(struct blx__service *service, int reason, const char *text);

/* Sets the state and the node, and the timestamp if either changes. */
void blx__service_set(struct blx__service *service, int state, const char *node, int64_t time_ns);
/* Resets the failures, because an operator starts the service, or it migrates or fails over. */
void blx__service_forgive(struct blx__service *service);
/* Makes the node the owner, under a new fencing token (epoch). The token is greater than the
 * previous one, and than that of any service that had this name up to the given revision. */
void blx__service_give(struct blx__service *service, const char *node, uint64_t revision);
/* Notes that a shared service moves to the node (empty: to none). No lease ends the instance on
 * the old node, so the record remembers that node until its host reports that the service has
 * stopped there. */
void blx__service_leave(struct blx__service *service, const char *to);
/* Notes that the service no longer runs on a node that it left. False: the record did not have
 * the node. */
bool blx__service_forget_left(struct blx__service *service, const char *node);
/* Returns the token that blx__service_give() would set. */
int64_t blx__service_next_epoch(const struct blx__service *service, uint64_t revision);
/* Lets the node hold a paused copy of the VM, and sets a token aside for it. Every later
 * blx__service_give() sets a greater one, under which that copy never continues. */
void blx__service_allow_copy(struct blx__service *service, const char *node, uint64_t revision);
void blx__service_drop_copy(struct blx__service *service);
/* Like blx__service_give(). If the node may hold a paused copy, it gets the token of that copy. */
void blx__service_hand_over(struct blx__service *service, const char *node, uint64_t revision);
/* Sets the constraints of a VM's service: those of the VM, and the node with its disks. home may
 * be empty. */
void blx__service_constrain(
	struct blx__service *service, const struct blx__vm *vm, const char *home);
/* Gives the service back to its last owner under the same token, as if it had not been revoked. */
void blx__service_return(struct blx__service *service);
/* Clears the owner. The old owner must confirm that the unit has stopped. */
void blx__service_revoke(struct blx__service *service);

/* ---- a step as a transaction ----------------------------------------------------------- */

struct blx__hand {
	const struct blx__scene *scene;
	struct blx__service
		*service; /* owned; the record to change; NULL: the step is for no service */
	char name[BLX_NAME_SIZE];
	uint64_t revision;
	struct blx__txn txn;
	const struct blx__scene_node *occupied; /* borrowed; NULL: it claims no capacity */
	int code;                               /* the first error */
	bool ignores_units; /* for blx__hand_choose(), as in struct blx__place_request */
	bool ignores_takers;
	bool ignores_ports;
	bool ignores_data; /* for a migration that copies the data; also in blx__hand_fits() */
	bool forgets_host; /* of a removed member, whose fields pass to the leader (rule/writers.h)
			    */
};

/* Starts a step for a service. False: out of memory, or no such record; the hand must then not
 * be ended or dropped. */
bool blx__hand_begin(struct blx__hand *hand, const struct blx__scene *scene, const char *name);
/* Starts a step that is for no service. */
void blx__hand_begin_bare(struct blx__hand *hand, const struct blx__scene *scene);

/* Starts a step for the records of a name, without a change of the service's own. */
void blx__hand_begin_for(struct blx__hand *hand, const struct blx__scene *scene, const char *name);

/* Returns the revision for blx__service_give() and its like. */
uint64_t blx__hand_revision(const struct blx__hand *hand);

/* Lets the owner run the service under its current host leases (decide/lapse.c), and notes the
 * command that it will start. Call after the service got an owner. */
void blx__hand_stamp(struct blx__hand *hand);

/* Remembers the first error. A step with an error makes no move. */
void blx__hand_note(struct blx__hand *hand, int code);

/* Adds the service to the model, so that the next steps of this look see what it uses there. */
void blx__hand_add_use(struct blx__hand *hand, const char *node);

/* Claims capacity on a node that is not taken, for the uses that the step has added. The
 * transaction fails if the node has changed, or has got other uses than the model shows. */
void blx__hand_occupy(struct blx__hand *hand, const char *node);

/* Makes the transaction fail if the node's record has changed since the scene was read. Each step
 * that gives a node a service needs this or blx__hand_occupy(): until then, a client may remove
 * the record. */
void blx__hand_rely_on(struct blx__hand *hand, const char *node);

/* While services are sharded, makes the transaction fail unless the scene has the node's current
 * record, or there still is none. */
void blx__hand_rely_on_view(struct blx__hand *hand, const char *node);

/* While services are sharded, makes the transaction fail if the scene lacks the fence of a recovery
 * or a promotion. */
void blx__hand_rely_on_no_recovery(struct blx__hand *hand);

/* Makes the transaction fail unless the record has the revision; 0: unless there is none. */
void blx__hand_rely_on_record(
	struct blx__hand *hand, int kind, const char *name, uint64_t revision);

/* Updates the ids of hosts in a service's record. Makes the step fail if one of these hosts was
 * replaced. blx__hand_put() does so. */
void blx__hand_identify_hosts(
	struct blx__hand *hand, const char *name, struct blx__service *service);

/* Writes another record, provided that the stored one still has the given revision. */
void blx__hand_put(
	struct blx__hand *hand, int kind, const char *name, const void *record, uint64_t revision);
void blx__hand_delete(struct blx__hand *hand, int kind, const char *name);

/* Updates the placement record from the service's record. */
void blx__hand_place(struct blx__hand *hand);

/* The number of finished migrations to keep. */
#define BLX__MIGRATED_MAX 64

/* Adds a finished migration to the kept ones, and deletes the oldest if there are too many. */
void blx__hand_remember(
	struct blx__hand *hand, const char *id, const struct blx__migration *record);

/* Frees the step without a move. */
void blx__hand_drop(struct blx__hand *hand);

/* Adds the transaction to moves as it is. The step must still be dropped. from may be NULL. */
void blx__hand_move(struct blx__hand *hand, struct blx__moves *moves, const char *from);

/* Adds the service's record to the transaction. blx__hand_end() does so. */
void blx__hand_write(struct blx__hand *hand);

/* Adds the transaction of another step, and drops that step. */
void blx__hand_join(struct blx__hand *hand, struct blx__hand *other);

/* Adds the transaction to moves, including the service's record, and frees the step. from may
 * be NULL. */
void blx__hand_end(struct blx__hand *hand, struct blx__moves *moves, const char *from);

/* ---- steps for a sharded service, in uses.c ---------------------------------------------- */

/* Writes the service's use if that changes. blx__hand_end() does so. */
void blx__hand_use(struct blx__hand *hand);

/* Call before a service gets a token. False: another one has its unit or its floating address, and
 * ret_why says which. */
bool blx__hand_take_unit(struct blx__hand *hand, struct blx__why *ret_why);
/* The part of that for the address, in address.c. */
bool blx__hand_take_address(struct blx__hand *hand, struct blx__why *ret_why);

/* ---- steps for the service of a VM, in hand_vm.c ----------------------------------------- */

/* Lets the service run only on the node, as if its disks were there. */
void blx__hand_pin(struct blx__hand *hand, const char *node);
/* Does the same, and makes the node the VM's home. */
void blx__hand_move_home(struct blx__hand *hand, const char *node);
/* Writes the service's node into the VM's record, so that both name the target of a migration at
 * the same revision. */
void blx__hand_arrive(struct blx__hand *hand);

/* ---- a place, in hand_choose.c --------------------------------------------------------- */

/*
 * Chooses a node for the service: the node that its record prefers, if any, else the best one
 * except avoid (may be NULL). An owner that is also the preferred node is to lose the service, so
 * the preference does not count then. False: no node fits, and ret_why says why.
 */
bool blx__hand_choose(const struct blx__hand *hand, const char *avoid, char ret_node[BLX_NAME_SIZE],
	struct blx__why *ret_why);

/* Notes that the service has failed on the node, which placement then takes last
 * (service/failed_nodes.h). False: the record stays as it is. */
bool blx__hand_note_failure(struct blx__hand *hand, const char *node, const char *detail);

/* Returns the reasons against the node, as bits of enum blx__plan_reason. All bits are set if
 * there is no such node. */
uint64_t blx__hand_reasons(const struct blx__hand *hand, const char *node);

/* True if the service fits on the node. If not, ret_why has the reasons. The host's report on its
 * units does not count, because the host itself answers next. */
bool blx__hand_fits(const struct blx__hand *hand, const char *node, struct blx__why *ret_why);

#endif
