/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/member/fencer.h"

#include "cluster/group/group.h"
#include "cluster/group/own_write.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/region/region.h"
#include "store/record/cluster/fence_agent.h"
#include "store/record/input/delivery.h"
#include "store/record/table/replace.h"
#include "workload/host/run/workloads.h"
#include "workload/leader/loop/hosts.h"

#include <stdio.h>

/* One order that names this node, from its claim to its result. */
struct run {
	struct blx__list link;
	struct blx__fencer *fencer; /* borrowed */
	char node[BLX_NAME_SIZE];
	int64_t id;
	int order;
	bool is_busy; /* a write or the agent is in flight */
	bool is_off;  /* the agent's action; otherwise it is "status" */
	uint64_t began_ns;
	char failure[BLX__DETAIL_MAX]; /* empty: none */
	char program[BLX__DETAIL_MAX];
	const char *argv[2];
	struct blx__buf inputs[2]; /* by is_off */
	uint64_t claimed_ns;
	struct blx__unit_setup setup;
	struct blx__unit_call call;
};

/* The record of a node, as it was read. */
struct node {
	const char *name;
	struct blx__host *record;
	uint64_t revision;
};

static bool node_write(
	struct blx__fencer *fencer, const struct node *node, blx__own_write_cb cb, void *data)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_HOST);
	struct blx__own_write_opts opts = {.cb = cb, .data = data};
	struct blx__key key;
	struct blx__txn txn;
	bool is_sent;

	blx__txn_init(&txn);
	is_sent = blx__key_child(of->what, of->dir, node->name, &key, NULL) == 0 &&
		  blx__record_replace(&txn, of, node->record, key.bytes, key.len, node->revision) ==
			  0 &&
		  blx__own_write(fencer->steward->group, &txn, &opts) == 0;
	blx__txn_finish(&txn);
	return is_sent;
}

/* ---- a run ----------------------------------------------------------------------- */

static void run_destroy(struct run *run)
{
	blx__list_remove(&run->link);
	blx__buf_finish(&run->inputs[0]);
	blx__buf_finish(&run->inputs[1]);
	blx__free(run);
}

/* The next poll reads the record again. It writes the result, if the order still stands. */
static void run_rest(struct run *run)
{
	INVARIANT(run->is_busy);
	run->is_busy = false;
	run->fencer->revision = 0;
}

static void on_reported(int code, void *data, uint64_t number)
{
	(void)code;
	(void)number;
	run_rest(data);
}

/* Both actions of an order together have the time after which the leader may give the order up.
 * False: none is left, or the member ends. */
static bool agent_start(struct run *run, bool is_off)
{
	struct blx__steward *steward = run->fencer->steward;
	uint64_t spent_ms = (blx__group_now_ns(steward->group) - run->claimed_ns) / BLX__NS_PER_MS;

	if (spent_ms >= BLX__FENCE_RUN_MS || steward->agent.ending) {
		return false;
	}
	run->is_off = is_off;
	run->setup.inputs = run->inputs[is_off].data;
	run->setup.inputs_len = run->inputs[is_off].len;
	run->setup.stop_timeout_ms = BLX__FENCE_RUN_MS - (uint32_t)spent_ms;
	run->call.timeout_ms = run->setup.stop_timeout_ms + BLX__FENCE_SLACK_MS;
	steward->units->ops->call(steward->units, &run->call);
	return true;
}

static void on_agent_done(struct blx__unit_call *call, const blx_error *error)
{
	struct run *run = call->data;
	struct blx__fencer *fencer = run->fencer;
	const char *own = blx__group_own_name(fencer->steward->group);
	bool is_before_off = run->order == BLX__FENCE_ORDER_OFF && !run->is_off;

	if (is_before_off && error->code == 0) {
		if (agent_start(run, true)) {
			return;
		}
		(void)snprintf(run->failure, sizeof run->failure,
			"%s could not run the agent in time", own);
	} else if (is_before_off && error->code == BLX_EFAILED) {
		(void)snprintf(run->failure, sizeof run->failure,
			"%.60s has failed on %s, or says that the host is off "
			"already; " BLX__FENCE_MAY_RESUME,
			run->program, own);
	} else if (error->code == BLX_EFAILED) {
		(void)snprintf(run->failure, sizeof run->failure,
			"%.80s has failed on %s%s; see there: journalctl -u 'blixard-fence-*'",
			run->program, own,
			run->order == BLX__FENCE_ORDER_STATUS ? ", or says that the host is off"
							      : " or has not ended in time");
	} else if (error->code != 0) {
		(void)snprintf(run->failure, sizeof run->failure, "on %s: %.185s", own,
			error->message[0] != '\0' ? error->message : blx_strerror(error->code));
	}
	run_rest(run);
	/* The agent may still be running, so the order stands until the leader gives it up. */
	if (error->code == BLX_ECONNECT || error->code == BLX_ETIMEOUT ||
		error->code == BLX_ECANCELED) {
		run_destroy(run);
	} else if (error->code != BLX_ENOMEM) { /* that may come inside the call */
		blx__fencer_poll(fencer);
	}
}

static void on_claimed(int code, void *data, uint64_t number)
{
	struct run *run = data;
	struct blx__steward *steward = run->fencer->steward;
	bool is_off =
		run->order == BLX__FENCE_ORDER_OFF && blx__fence_agent_proves_off(run->program);

	(void)number;
	run->claimed_ns = blx__group_now_ns(steward->group);
	if (code == 0 && run->claimed_ns - run->began_ns < BLX__FENCE_CLAIM_MS * BLX__NS_PER_MS &&
		agent_start(run, is_off)) {
		return;
	}
	(void)snprintf(run->failure, sizeof run->failure, "%s could not claim the order in time",
		blx__group_own_name(steward->group));
	run_rest(run);
	if (code == BLX_ECONFLICT) { /* the record has changed, and may still have the order */
		run_destroy(run);
	}
}

static void dict_append(char *dict, const char *name, const char *value)
{
	char *end = dict + blx__dict_len(dict);

	memcpy(stpcpy(end, name) + 1, value, strlen(value) + 1);
}

/* The options travel as the variables of a service do, and the password as its secret. */
static bool run_encode(struct run *run, const struct blx__host *record, bool is_off)
{
	BLX__CLEANUP_FREE struct blx__service *inputs = blx__calloc(1, sizeof *inputs);

	_Static_assert(sizeof inputs->env >= 2 * sizeof record->fence_options, "room for more");
	if (inputs == NULL) {
		return false;
	}
	memcpy(inputs->env, record->fence_options, sizeof record->fence_options);
	dict_append(inputs->env, "nodename", run->node);
	dict_append(inputs->env, "action", is_off ? "off" : "status");
	if (record->fence_secret[0] != '\0') {
		dict_append(inputs->secrets, "password", record->fence_secret);
	}
	blx__delivery_encode(
		&run->inputs[is_off], inputs, blx__group_inside(run->fencer->steward->group).tree);
	return blx__buf_ok(&run->inputs[is_off]);
}

/* False: out of memory. */
static bool run_begin(struct blx__fencer *fencer, const struct node *node)
{
	struct blx__group *group = fencer->steward->group;
	struct run *run = blx__malloc(sizeof *run);

	if (run == NULL) {
		return false;
	}
	*run = (struct run){.fencer = fencer,
		.id = node->record->fencing.id,
		.order = node->record->fencing.order,
		.is_busy = true,
		.began_ns = blx__group_now_ns(group),
		.argv = {run->program, NULL},
		.call = {.verb = BLX__UNIT_CHECK,
			.manager = "",
			.unit = BLX__FENCE_UNIT,
			.setup = &run->setup,
			.done = on_agent_done,
			.data = run}};
	(void)snprintf(run->node, sizeof run->node, "%s", node->name);
	memcpy(run->program, node->record->fence_agent, sizeof run->program);
	blx__buf_init(&run->inputs[0]);
	blx__buf_init(&run->inputs[1]);
	blx__list_push_back(&fencer->runs, &run->link);
	node->record->fencing.claimed = 1;
	if (!run_encode(run, node->record, false) || !run_encode(run, node->record, true) ||
		!node_write(fencer, node, on_claimed, run)) {
		run_destroy(run);
		return false;
	}
	run->setup = (struct blx__unit_setup){
		.service = run->node, .node = blx__group_own_name(group), .argv = run->argv};
	return true;
}

/* False: out of memory. */
static bool run_report(struct run *run, const struct node *node)
{
	blx__fencing_end(&node->record->fencing, run->failure[0] != '\0' ? run->failure : NULL,
		blx__group_time_ms(run->fencer->steward->group) * (int64_t)BLX__NS_PER_MS);
	run->is_busy = node_write(run->fencer, node, on_reported, run);
	return run->is_busy;
}

/* ---- the records ------------------------------------------------------------------ */

/* Returns the run of the node's order; NULL: none. Ends those of earlier orders. */
static struct run *find_run(struct blx__fencer *fencer, const struct node *node)
{
	const struct blx__fencing *fencing = &node->record->fencing;
	struct run *found = NULL;
	struct blx__list *at;
	struct blx__list *tmp;

	blx__list_foreach_safe (at, tmp, &fencer->runs) {
		struct run *run = blx__container_of(at, struct run, link);

		if (strcmp(run->node, node->name) != 0) {
			continue;
		}
		if (run->id == fencing->id && fencing->order != BLX__FENCE_ORDER_NONE) {
			found = run;
		} else if (!run->is_busy) {
			run_destroy(run);
		}
	}
	return found;
}

static bool has_units(const struct blx__steward *steward)
{
	return steward->units != NULL &&
	       (steward->workloads == NULL || steward->workloads->host_units != NULL);
}

/* A claim without a run is that of an earlier process. False: out of memory. */
static bool follow_order(struct blx__fencer *fencer, const struct node *node)
{
	const struct blx__fencing *fencing = &node->record->fencing;
	struct blx__group *group = fencer->steward->group;
	struct run *run = find_run(fencer, node);

	if (run != NULL) { /* the replica may lack the claim so far */
		return run->is_busy || !fencing->claimed || run_report(run, node);
	}
	if (fencing->order == BLX__FENCE_ORDER_NONE || fencing->claimed ||
		strcmp(fencing->by, blx__group_own_name(group)) != 0 ||
		fencing->term != (int64_t)blx__group_term(group) || !has_units(fencer->steward)) {
		return true;
	}
	return run_begin(fencer, node);
}

static void on_returned(int code, void *data, uint64_t number)
{
	struct blx__fencer *fencer = data;

	(void)code;
	(void)number;
	fencer->is_returning = false;
	fencer->revision = 0;
}

/* The write succeeds only if this Off is current, and no lease is granted since its order. So a
 * process that has had a lease is older than the power-off. False: out of memory. */
static bool follow_own(struct blx__fencer *fencer, const struct node *node)
{
	struct blx__fencing *fencing = &node->record->fencing;

	if (fencing->state != BLX__FENCING_OFF || fencer->is_returning) {
		return true;
	}
	if (fencer->steward->agent.lease_until_ns != 0) {
		fencing->state = BLX__FENCING_REFUTED;
		(void)snprintf(fencing->detail, sizeof fencing->detail,
			"the agent has confirmed a power-off, but the host ran on");
	} else {
		*fencing = (struct blx__fencing){.state = BLX__FENCING_UNTESTED};
	}
	fencer->is_returning = node_write(fencer, node, on_returned, fencer);
	return fencer->is_returning;
}

static bool follow_node(struct blx__fencer *fencer, const char *name)
{
	struct blx__group *group = fencer->steward->group;
	BLX__CLEANUP_FREE struct blx__host *record = blx__malloc(sizeof *record);
	struct node node = {.name = name, .record = record};
	bool is_done;

	if (record == NULL || !blx__hosts_record(group, name, record, &node.revision)) {
		return false;
	}
	is_done = strcmp(name, blx__group_own_name(group)) == 0 ? follow_own(fencer, &node)
								: follow_order(fencer, &node);
	blx__free(record->extra);
	return is_done;
}

void blx__fencer_poll(struct blx__fencer *fencer)
{
	struct blx__group *group = fencer->steward->group;
	uint64_t since = fencer->revision;
	const struct blx__members *members;

	if ((!fencer->steward->nodes_due && since != 0) || !blx__group_is_running(group) ||
		blx__group_info(group)->stopping || !blx__group_info(group)->caught_up ||
		!blx__group_has_leader(group) ||
		!blx__machine_is_primary(blx__group_machine(group))) {
		return;
	}
	fencer->steward->nodes_due = false;
	fencer->revision = blx__machine_revision(blx__group_machine(group));
	if (blx__setting_of(blx__group_inside(group).tree, BLX__SETTING_VERSION) <
		BLX__FORMAT_FENCE_AGENTS) {
		return;
	}
	for (unsigned i = 0; i < (members = blx__group_members(group))->count; i++) {
		char name[sizeof members->list[i].name];
		const struct blx__item *item;

		memcpy(name, members->list[i].name, sizeof name); /* a write may call raft */
		item = blx__tree_child(blx__group_inside(group).tree, ":nodes", name);
		if (item != NULL && item->mod_revision > since && !follow_node(fencer, name)) {
			fencer->revision = 0;
		}
	}
}

void blx__fencer_init(struct blx__fencer *fencer, struct blx__steward *steward)
{
	*fencer = (struct blx__fencer){.steward = steward};
	blx__list_init(&fencer->runs);
}

void blx__fencer_finish(struct blx__fencer *fencer)
{
	struct blx__list *at;
	struct blx__list *tmp;

	blx__list_foreach_safe (at, tmp, &fencer->runs) {
		run_destroy(blx__container_of(at, struct run, link));
	}
}
