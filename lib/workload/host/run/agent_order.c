/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds out whether the services in "after" are ready (service/start_order.h). The host waits for
 * them, and not the leader, because a host also starts its services after a boot or a
 * crash. Placement therefore never waits, and cannot deadlock with "together-with". A job holds
 * back only a definition without a clearance (service/clearance.h).
 */
#include "workload/host/run/agent_impl.h"

#include "core/base/crc32c.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/record/cluster/settings.h"
#include "workload/host/decide/start_order.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/job/job.h"
#include "store/record/service/outcome.h"
#include "store/record/service/clearance.h"
#include "store/record/table/owned.h"
#include "workload/host/run/agent_programs.h"
#include "workload/host/run/agent_record.h"

#include <stdio.h>
#include <string.h>

#define ANSWERS 64

/* While records change, a dependency that is not ready is read again after this time. */
#define AGAIN_NS (50 * BLX__NS_PER_MS)

/* Many services may wait for the same one, and each look asks for each. */
struct blx__agent_answer {
	char name[BLX_NAME_SIZE];
	enum blx__dependency state;
	uint64_t version; /* of the records */
	uint64_t read_ns;
	bool is_job;
};

/* With shards: the jobs whose records are known to be no older than the service's definition. */
struct confirmations {
	bool has[BLX__VALUES_MAX]; /* by the index of the name */
	uint64_t number;           /* of the transaction that asks for one; 0: none */
	size_t asked;
};

struct blx__agent_after {
	uint64_t revision; /* of the service's record */
	size_t count;
	char names[BLX__VALUES_MAX][BLX_NAME_SIZE];
	char copy_of[BLX_NAME_SIZE]; /* empty: it is no copy */

	/* Of a single service. */
	uint64_t vm_revision; /* of the record of its VM; 0: it has none */
	int64_t definition;
	struct blx__clearances clearances; /* with those that it has earned since the record */
	bool has_new_clearance;
	const char *bar; /* the name of the job that holds it back; NULL: none */
	enum blx__dependency bar_state;

	struct confirmations confirmations;
};

static uint64_t revision_of(const struct blx__tree *tree, const char *dir, const char *name)
{
	const struct blx__item *item = blx__tree_child(tree, dir, name);

	return item != NULL ? item->mod_revision : 0;
}

/* A job's answer may earn a clearance or refuse a restart, so it must be exact. 0: it is no job. */
static uint64_t version_of_job(const struct blx__tree *tree, const char *name)
{
	uint64_t job = revision_of(tree, BLX__JOBS_DIR, name);

	return job != 0 ? job + revision_of(tree, BLX__AGENT_SERVICES_DIR, name) : 0;
}

static enum blx__dependency state_of(
	struct blx__agent *agent, const struct blx__tree *tree, const char name[BLX_NAME_SIZE])
{
	struct blx__agent_answer *answer =
		&agent->answers[blx__crc32c(0, name, strlen(name)) % ANSWERS];
	uint64_t of_job = version_of_job(tree, name);
	uint64_t version = (of_job != 0 ? of_job : agent->revision + agent->shards.changes) +
			   agent->shards.shifts;
	uint64_t now = agent->ops->mono_ns(agent->data);
	struct blx__key key;

	if (blx__path_parse_name(name, strlen(name), key.bytes, &key.len, NULL) == 0 &&
		blx__agent_doubts(agent, key.bytes, key.len)) {
		return BLX__DEPENDENCY_NOT_READY;
	}
	if (strcmp(answer->name, name) != 0 || answer->is_job != (of_job != 0) ||
		(answer->is_job && answer->state == BLX__DEPENDENCY_NOT_READY) ||
		(answer->version != version &&
			(answer->is_job || answer->state == BLX__DEPENDENCY_READY ||
				now - answer->read_ns >= AGAIN_NS))) {
		answer->is_job = of_job != 0;
		memcpy(answer->name, name, sizeof answer->name);
		answer->state = blx__dependency_state(tree, name);
		answer->version = version;
		answer->read_ns = now;
	}
	return answer->state;
}

/* False: the VM's record is invalid, or out of memory. vm_item may be NULL. */
static bool take_record(struct blx__agent_after *after, const struct blx__service *service,
	const struct blx__item *vm_item)
{
	BLX__CLEANUP_RECORD struct blx__vm *vm = NULL;
	const struct blx__agent_after before = *after;

	if (vm_item != NULL &&
		blx__record_create(blx__record_of(BLX_RECORD_VM), vm_item, &vm) != 0) {
		return false;
	}
	*after = (struct blx__agent_after){.count = service->after_count,
		.vm_revision = vm_item != NULL ? vm_item->mod_revision : 0,
		.definition =
			blx__service_clearance_digest(service, vm != NULL ? vm->config_hash : ""),
		.clearances = service->clearances};
	memcpy(after->names, service->after, sizeof after->names);
	if (after->definition == before.definition &&
		memcmp(after->names, before.names, sizeof after->names) == 0) {
		after->confirmations = before.confirmations;
	}
	if (blx__service_is_copy(service)) {
		memcpy(after->copy_of, service->copy_of, sizeof after->copy_of);
	}
	return true;
}

/* False: the record has changed, or out of memory. */
static bool read_names(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__agent *agent = entry->agent;
	const struct blx__item *vm =
		entry->wish.vm ? blx__tree_child(tree, ":vms", entry->service) : NULL;
	BLX__CLEANUP_RECORD struct blx__service *service = NULL;

	if (agent->answers == NULL) {
		agent->answers = blx__calloc(ANSWERS, sizeof *agent->answers);
	}
	if (entry->after == NULL) {
		entry->after = blx__calloc(1, sizeof *entry->after);
	}
	if (agent->answers == NULL || entry->after == NULL) {
		return false;
	}
	if (entry->after->revision == entry->revision &&
		entry->after->vm_revision == (vm != NULL ? vm->mod_revision : 0)) {
		return true;
	}
	service = blx__agent_read(entry, tree);
	if (service == NULL || !take_record(entry->after, service, vm)) {
		return false;
	}
	entry->after->revision = entry->revision;
	return true;
}

const char (*blx__agent_after_names(struct blx__agent_entry *entry, const struct blx__tree *tree,
	size_t *ret_count))[BLX_NAME_SIZE]
{
	const struct blx__agent_after *after = read_names(entry, tree) ? entry->after : NULL;

	if (after == NULL) {
		return NULL;
	}
	*ret_count = after->count;
	return after->names;
}

/* ---- jobs ------------------------------------------------------------------------ */

/* The replica of a job's group may lag behind that of the service, and still have the outcome of
 * the job's former definition. Returns whether the state of the name at that index is in such
 * doubt. */
static bool is_in_doubt(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	size_t index, enum blx__dependency state)
{
	return entry->agent->shards.is_sharded && !entry->after->confirmations.has[index] &&
	       (state == BLX__DEPENDENCY_JOB_SUCCEEDED || blx__dependency_is_hopeless(state)) &&
	       blx__clearances_are_allowed(tree);
}

/* Submits a transaction that has only a condition on the job's service. Unlike a read, it also
 * waits for a transaction over groups of which this host has seen only the other part. */
static void ask_for_confirmation(
	struct blx__agent_entry *entry, const struct blx__tree *tree, size_t index)
{
	struct blx__agent *agent = entry->agent;
	struct confirmations *confirmations = &entry->after->confirmations;
	const struct blx__item *item =
		blx__tree_child(tree, BLX__AGENT_SERVICES_DIR, entry->after->names[index]);
	struct blx__txn txn;

	if (item == NULL || confirmations->number != 0 || !blx__agent_may_write(agent)) {
		return;
	}
	blx__txn_init(&txn);
	if (blx__txn_add(&txn, &(struct blx__txn_line){.kind = BLX__TXN_IF_REVISION,
				       .key = blx__item_key(item),
				       .key_len = item->key_len,
				       .revision = item->mod_revision}) == 0 &&
		agent->ops->submit(&txn, agent->number + 1, agent->data)) {
		confirmations->number = ++agent->number;
		confirmations->asked = index;
		agent->under_way++;
	}
	blx__txn_finish(&txn);
}

void blx__agent_order_ended(struct blx__agent_entry *entry, uint64_t number, int code)
{
	if (entry->after != NULL && entry->after->confirmations.number == number) {
		struct confirmations *confirmations = &entry->after->confirmations;

		confirmations->number = 0;
		confirmations->has[confirmations->asked] = code == 0;
	}
}

/* A guest may run with another runner than its record has, and each run of a job is a new start. */
static bool has_run(const struct blx__agent_entry *entry)
{
	return !entry->wish.vm && entry->wish.job_state == BLX__JOB_NONE &&
	       blx__agent_has_started_definition(entry);
}

static void follow_job(struct blx__agent_entry *entry, const struct blx__tree *tree, size_t index)
{
	struct blx__agent_after *after = entry->after;
	const char *name = after->names[index];
	enum blx__dependency state;

	if (blx__clearances_have(&after->clearances, after->definition, name) ||
		blx__tree_child(tree, BLX__JOBS_DIR, name) == NULL) {
		return;
	}
	state = state_of(entry->agent, tree, name);
	if (!has_run(entry) && is_in_doubt(entry, tree, index, state)) {
		ask_for_confirmation(entry, tree, index);
		state = BLX__DEPENDENCY_JOB_PENDING;
	}
	if (state == BLX__DEPENDENCY_JOB_SUCCEEDED ||
		(blx__dependency_is_barring(state) && has_run(entry))) {
		blx__clearances_add(&after->clearances, after->definition, name);
		after->has_new_clearance = true;
	} else if (blx__dependency_is_barring(state) &&
		   (after->bar == NULL || state < after->bar_state)) {
		after->bar = name;
		after->bar_state = state;
	}
}

/* While a job holds a VM back, the leader begins no migration that boots it. One that has begun
 * goes on. */
void blx__agent_order_observe_jobs(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view)
{
	const struct blx__agent_wish *wish = &entry->wish;

	if (entry->after != NULL) {
		entry->after->bar = NULL;
	}
	if (!wish->has_after || !blx__agent_wish_is_to_run(wish) || wish->copy_digest != 0 ||
		wish->job_state != BLX__JOB_NONE || (wish->vm && wish->migrating) ||
		!blx__clearances_are_allowed(tree)) {
		return;
	}
	if (!read_names(entry, tree)) {
		view->is_barred = !has_run(entry);
		return;
	}
	for (size_t i = 0; i < entry->after->count; i++) {
		follow_job(entry, tree, i);
	}
	view->is_barred = entry->after->bar != NULL;
	view->is_hopeless = view->is_barred && blx__dependency_is_hopeless(entry->after->bar_state);
}

static bool has_bar(const struct blx__agent_entry *entry)
{
	return entry->after != NULL && entry->after->bar != NULL;
}

static bool has_new_clearance(const struct blx__agent_entry *entry)
{
	return entry->after != NULL && entry->after->revision == entry->revision &&
	       entry->after->has_new_clearance;
}

bool blx__agent_order_is_unreported(const struct blx__agent_entry *entry)
{
	return entry->wish.owned &&
	       (has_new_clearance(entry) || has_bar(entry) != entry->wish.said_awaits_job);
}

void blx__agent_order_report(const struct blx__agent_entry *entry,
	const struct blx__agent_step *step, struct blx__service *service)
{
	char cause[BLX__DETAIL_MAX];

	if (!entry->wish.here && !entry->wish.owned) {
		return;
	}
	service->awaits_job = has_bar(entry);
	if (has_new_clearance(entry)) {
		service->clearances = entry->after->clearances;
	}
	if (step->action == BLX__DO_REFUSE && has_bar(entry)) {
		blx__dependency_explain(
			entry->after->bar, entry->after->bar_state, cause, sizeof cause);
		blx__service_fail_start(service, BLX_REASON_START_FAILED, cause);
	}
}

/* ---- starts ---------------------------------------------------------------------- */

static bool version_passes(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	const char *name, enum blx__dependency state)
{
	const struct blx__item *item =
		blx__tree_child(tree, BLX__DEPLOYMENTS_DIR, entry->after->copy_of);
	BLX__CLEANUP_FREE struct blx__deployment *record = blx__malloc(sizeof *record);
	bool passes = false;

	if (item == NULL || record == NULL ||
		blx__deployment_decode(blx__item_value(item), item->value_len, record, NULL) != 0) {
		return false;
	}
	for (size_t i = 0; !passes && i < record->versions_count; i++) {
		passes = (uint64_t)record->versions[i].digest == entry->wish.copy_digest &&
			 blx__version_passes(record, &record->versions[i], name, state);
	}
	blx__deployment_finish(record);
	return passes;
}

/* The former definition has run. */
static bool passes(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__agent_view *view)
{
	const struct blx__agent_after *after = entry->after;
	enum blx__dependency state = view->dependency_state;

	if (blx__clearances_pass(&after->clearances, after->definition,
		    view->has_former || has_run(entry), view->dependency, state)) {
		return true;
	}
	return after->copy_of[0] != '\0' &&
	       (blx__dependency_is_barring(state) || state == BLX__DEPENDENCY_ABSENT) &&
	       version_passes(entry, tree, view->dependency, state);
}

void blx__agent_order_observe(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view)
{
	if (!blx__agent_wish_is_to_run(&entry->wish) ||
		!blx__agent_start_may_wait(&entry->wish, view->status)) {
		return;
	}
	view->awaits_dependency = !read_names(entry, tree);
	for (size_t i = 0; !view->awaits_dependency && i < entry->after->count; i++) {
		enum blx__dependency state = state_of(entry->agent, tree, entry->after->names[i]);
		bool is_doubted = is_in_doubt(entry, tree, i, state);

		view->dependency = entry->after->names[i];
		view->dependency_state = is_doubted ? BLX__DEPENDENCY_JOB_PENDING : state;
		view->awaits_dependency = !passes(entry, tree, view);
		view->is_dependency_coming =
			blx__dependency_is_coming(view->dependency_state) &&
			blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_STARTING;
		if (view->awaits_dependency && is_doubted) {
			ask_for_confirmation(entry, tree, i);
		}
	}
}
