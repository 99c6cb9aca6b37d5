/* SPDX-License-Identifier: Apache-2.0 */
/* The taps and the planted faults of runs with shards; mutate.h says how they get in. */
#include "cluster/group/io/io.h"
#include "cluster/raft/libraft.h"
#include "cluster/shard/beat.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/replica.h"
#include "groups.h"
#include "workload/host/run/agent_impl.h"
#include "workload/leader/decide/scene/scene.h"
#include "mutate.h"
#include "store/machine/session/callers.h"
#include "store/machine/shard/catalog.h"
#include "store/record/service/use.h"
#include "store/watch/arrivals.h"

/* ---- taps ---- */

/* A deposed leader may have old voters. It then lacks an entry that another member has applied. */
static void check_voters(struct sim_cluster *cluster, const struct blx__replica *leader)
{
	const struct blx__members *members = blx__group_members(leader->group);

	if (blx__raft_committed(blx__group_raft(leader->group)) <
		cluster->checks.logs[leader->number].last_index) {
		return;
	}
	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_member *host = &cluster->members[i];
		const struct blx__member *member =
			host->removed ? blx__members_find(members, host->released_id) : NULL;

		if (member != NULL && member->role == BLX__VOTER) {
			sim_fail(cluster->world,
				"removal: %s has left the cluster, and votes in group %u",
				host->name, leader->number);
		}
	}
}

void __real_blx__beat_poll(struct blx__replica *replica);
void __wrap_blx__beat_poll(struct blx__replica *replica);

void __wrap_blx__beat_poll(struct blx__replica *replica)
{
	struct sim_groups *groups = sim_taps_cluster()->groups;

	if (!blx__group_is_system(replica->group) && blx__group_is_leader(replica->group)) {
		check_voters(sim_taps_cluster(), replica);
		if (groups != NULL) {
			sim_groups_see_leader(groups, replica);
		}
	}
	__real_blx__beat_poll(replica);
}

/* Nobody waits for the FINISH of a coordinator. Its last byte is the verdict. */
static bool is_own_abort(
	const struct blx__errand_opts *opts, const struct blx__ledger_command *command)
{
	return command->verb == BLX__VERB_FINISH && opts->cb == NULL &&
	       command->bytes.data[command->bytes.len - 1] == BLX__VERDICT_ABORT;
}

bool __real_blx__errand_command(
	const struct blx__errand_opts *opts, const struct blx__ledger_command *command);
bool __wrap_blx__errand_command(
	const struct blx__errand_opts *opts, const struct blx__ledger_command *command);

bool __wrap_blx__errand_command(
	const struct blx__errand_opts *opts, const struct blx__ledger_command *command)
{
	struct sim_groups *groups = sim_taps_cluster()->groups;

	if (sim_mutations.which == SIM_MUTATE_NO_RESOLVER && command->verb == BLX__VERB_ASK) {
		return false;
	}
	if (sim_mutations.which == SIM_MUTATE_DEAD_HOME && is_own_abort(opts, command)) {
		return false;
	}
	if (groups != NULL) {
		sim_groups_see_errand(groups, opts->group, command);
	}
	return __real_blx__errand_command(opts, command);
}

int __real_blx__machine_change(struct blx__machine *machine, const struct blx__txn_reader *txn,
	int read_code, struct blx__reply *ret_reply);
int __wrap_blx__machine_change(struct blx__machine *machine, const struct blx__txn_reader *txn,
	int read_code, struct blx__reply *ret_reply);

/* One FINISH may apply several parts to the same account. */
int __wrap_blx__machine_change(struct blx__machine *machine, const struct blx__txn_reader *txn,
	int read_code, struct blx__reply *ret_reply)
{
	int rv = __real_blx__machine_change(machine, txn, read_code, ret_reply);

	if (rv == 0 && sim_taps_applying_first() && sim_taps_cluster()->groups != NULL) {
		sim_groups_see_accounts(sim_taps_cluster()->groups, machine);
	}
	return rv;
}

/* ---- removals ---- */

bool __real_blx__group_has_released(
	const struct blx__map_group *group, const struct blx__group_ack *ack, uint64_t id);
bool __wrap_blx__group_has_released(
	const struct blx__map_group *group, const struct blx__group_ack *ack, uint64_t id);

bool __wrap_blx__group_has_released(
	const struct blx__map_group *group, const struct blx__group_ack *ack, uint64_t id)
{
	return sim_mutations.which == SIM_MUTATE_ONE_PHASE
		       ? !blx__replicas_have(&group->wanted, id)
		       : __real_blx__group_has_released(group, ack, id);
}

/* ---- commits ---- */

int __real_blx__ledger_put(
	struct blx__tree **ledger, struct blx__ledger_key key, struct blx__buf *value);
int __wrap_blx__ledger_put(
	struct blx__tree **ledger, struct blx__ledger_key key, struct blx__buf *value);

int __wrap_blx__ledger_put(
	struct blx__tree **ledger, struct blx__ledger_key key, struct blx__buf *value)
{
	if (sim_mutations.which == SIM_MUTATE_LOST_DECISION &&
		key.bytes[0] == BLX__LEDGER_DECISION) {
		blx__buf_finish(value);
		return 0;
	}
	return __real_blx__ledger_put(ledger, key, value);
}

bool __real_blx__ledger_is_locked(
	const struct blx__tree *ledger, const struct blx__lock_question *question);
bool __wrap_blx__ledger_is_locked(
	const struct blx__tree *ledger, const struct blx__lock_question *question);

/* Only a read ignores the locks that came after it. */
bool __wrap_blx__ledger_is_locked(
	const struct blx__tree *ledger, const struct blx__lock_question *question)
{
	enum sim_mutation passes = question->ticket_max == UINT64_MAX ? SIM_MUTATE_EARLY_UNLOCK
								      : SIM_MUTATE_BLIND_READ;

	return sim_mutations.which != passes && __real_blx__ledger_is_locked(ledger, question);
}

uint8_t __real_blx__decision_for(
	const struct blx__decision *decision, unsigned group, uint64_t ticket);
uint8_t __wrap_blx__decision_for(
	const struct blx__decision *decision, unsigned group, uint64_t ticket);

uint8_t __wrap_blx__decision_for(
	const struct blx__decision *decision, unsigned group, uint64_t ticket)
{
	return sim_mutations.which == SIM_MUTATE_LATE_ABORT
		       ? BLX__VERDICT_ABORT
		       : __real_blx__decision_for(decision, group, ticket);
}

bool __real_blx__commit_has_order(const struct blx__shards *shards);
bool __wrap_blx__commit_has_order(const struct blx__shards *shards);

bool __wrap_blx__commit_has_order(const struct blx__shards *shards)
{
	return sim_mutations.which != SIM_MUTATE_HOME_LAST && __real_blx__commit_has_order(shards);
}

/* ---- moves ---- */

enum blx__custody __real_blx__holdings_custody(
	const struct blx__holdings *holdings, unsigned group, const uint8_t *key, size_t len);
enum blx__custody __wrap_blx__holdings_custody(
	const struct blx__holdings *holdings, unsigned group, const uint8_t *key, size_t len);

enum blx__custody __wrap_blx__holdings_custody(
	const struct blx__holdings *holdings, unsigned group, const uint8_t *key, size_t len)
{
	enum blx__custody custody = __real_blx__holdings_custody(holdings, group, key, len);

	if ((sim_mutations.which == SIM_MUTATE_STALE_MAP && !sim_taps_applying()) ||
		(sim_mutations.which == SIM_MUTATE_NO_FREEZE && custody == BLX__CUSTODY_FROZEN)) {
		return BLX__CUSTODY_HELD;
	}
	return custody;
}

int __real_blx__callers_merge(struct blx__callers *callers, const struct blx__caller *from,
	const struct blx__callers_now *now, bool is_timed);
int __wrap_blx__callers_merge(struct blx__callers *callers, const struct blx__caller *from,
	const struct blx__callers_now *now, bool is_timed);

int __wrap_blx__callers_merge(struct blx__callers *callers, const struct blx__caller *from,
	const struct blx__callers_now *now, bool is_timed)
{
	return sim_mutations.which == SIM_MUTATE_LOST_SESSIONS
		       ? 0
		       : __real_blx__callers_merge(callers, from, now, is_timed);
}

/* ---- watches ---- */

void __real_blx__arrivals_add_history(
	struct blx__arrivals *arrivals, const struct blx__history *history, unsigned group);
void __wrap_blx__arrivals_add_history(
	struct blx__arrivals *arrivals, const struct blx__history *history, unsigned group);

void __wrap_blx__arrivals_add_history(
	struct blx__arrivals *arrivals, const struct blx__history *history, unsigned group)
{
	size_t count;
	const struct blx__history_move *moves = blx__history_moves(history, &count);

	if (sim_mutations.which != SIM_MUTATE_TORN_START) {
		__real_blx__arrivals_add_history(arrivals, history, group);
	} else if (count > 0 && moves[count - 1].move.to == group) {
		blx__arrivals_add(arrivals, moves[count - 1].move.from, moves[count - 1].move.id);
	}
}

/* ---- sharded services ---- */

void __real_blx__io_on_frame(struct blx__io *io, uint64_t from, const struct blx__frame *frame);
void __wrap_blx__io_on_frame(struct blx__io *io, uint64_t from, const struct blx__frame *frame);

void __wrap_blx__io_on_frame(struct blx__io *io, uint64_t from, const struct blx__frame *frame)
{
	const struct sim_groups *groups = sim_taps_cluster()->groups;

	/* An answer to a snapshot is lost only with its connection, which the leader notices. */
	if (groups == NULL || frame->len == 0 ||
		*(const uint8_t *)frame->payload != RAFT_IO_APPEND_ENTRIES ||
		!sim_lag_hides(groups, sim_env_current()->host.number, (unsigned)frame->id)) {
		__real_blx__io_on_frame(io, from, frame);
	}
}

bool __real_blx__agent_take_epoch(struct blx__agent *agent, const struct blx__tree *tree);
bool __wrap_blx__agent_take_epoch(struct blx__agent *agent, const struct blx__tree *tree);

bool __wrap_blx__agent_take_epoch(struct blx__agent *agent, const struct blx__tree *tree)
{
	return sim_mutations.which == SIM_MUTATE_ANY_EPOCH ||
	       __real_blx__agent_take_epoch(agent, tree);
}

bool __real_blx__scene_has_lapsed(
	const struct blx__scene_service *service, const struct blx__scene_node *node);
bool __wrap_blx__scene_has_lapsed(
	const struct blx__scene_service *service, const struct blx__scene_node *node);

bool __wrap_blx__scene_has_lapsed(
	const struct blx__scene_service *service, const struct blx__scene_node *node)
{
	return sim_mutations.which == SIM_MUTATE_NO_LAPSE
		       ? node->facts.status == BLX_HOST_FAILED
		       : __real_blx__scene_has_lapsed(service, node);
}

struct blx__catalog_slot __real_blx__catalog_slot(struct blx__catalog *catalog, const char *name);
struct blx__catalog_slot __wrap_blx__catalog_slot(struct blx__catalog *catalog, const char *name);

struct blx__catalog_slot __wrap_blx__catalog_slot(struct blx__catalog *catalog, const char *name)
{
	struct blx__catalog_slot slot = __real_blx__catalog_slot(catalog, name);

	slot.is_confirmed = slot.is_confirmed || sim_mutations.which == SIM_MUTATE_NO_DOUBT;
	return slot;
}

bool __real_blx__use_key_is(
	const uint8_t *key, size_t key_len, const uint8_t **ret_name, size_t *ret_len);
bool __wrap_blx__use_key_is(
	const uint8_t *key, size_t key_len, const uint8_t **ret_name, size_t *ret_len);

bool __wrap_blx__use_key_is(
	const uint8_t *key, size_t key_len, const uint8_t **ret_name, size_t *ret_len)
{
	return sim_mutations.which != SIM_MUTATE_NO_USES &&
	       __real_blx__use_key_is(key, key_len, ret_name, ret_len);
}
