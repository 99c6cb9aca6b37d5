/* SPDX-License-Identifier: Apache-2.0 */
/* After each start, the host of a guest records its volumes (vm/vm_storage.h), and how it runs
 * (vm/vm_fit.h). */
#include "vm/host/vm_job.h"

#include "core/base/format.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/table/replace.h"
#include "store/record/service/unit_report.h"
#include "store/record/vm/vm_storage.h"
#include "store/record/cluster/settings.h"
#include "vm/host/vm_fits.h"
#include "vm/host/vm_watch.h"

#include <string.h>

/* The least time between two inspections. A unit may be active before its runner has created the
 * volumes. */
#define AGAIN_NS (100 * BLX__NS_PER_MS)

/* A guest writes to its volumes before its start has succeeded, and a stop may follow at once. */
static bool is_due(const struct blx__agent_entry *entry, const struct blx__vm *vm)
{
	return vm->phase != BLX__VM_IDLE && vm->epoch == entry->wish.epoch &&
	       blx__agent_is_node(entry->agent, vm->host_node) &&
	       vm->storage.run != blx__vm_storage_run(vm);
}

/* Returns whether the inspection has found something new. */
static bool take(const struct blx__vm_job *job, struct blx__vm *vm)
{
	const struct blx__vmm_result *found = &job->helper.result;
	struct blx__vm_storage *storage = &vm->storage;
	bool is_new = !found->is_pending || strcmp(storage->node, vm->host_node) != 0 ||
		      storage->ids_count != found->ids_count ||
		      strcmp(storage->tie, found->tie) != 0;

	*storage = (struct blx__vm_storage){.tracked = 1,
		.run = found->is_pending ? 0 : blx__vm_storage_run(vm),
		.ids_count = found->ids_count};
	memcpy(storage->node, vm->host_node, sizeof storage->node);
	memcpy(storage->tie, found->tie, sizeof storage->tie);
	memcpy(storage->ids, found->ids, sizeof storage->ids);
	return is_new;
}

static void write_vm(
	struct blx__agent *agent, const struct blx__item *item, const struct blx__vm *vm)
{
	struct blx__txn txn;

	blx__txn_init(&txn);
	if (blx__record_replace(&txn, blx__record_of(BLX_RECORD_VM), vm, blx__item_key(item),
		    item->key_len, item->mod_revision) == 0 &&
		agent->ops->submit(&txn, agent->number + 1, agent->data)) {
		agent->answering = ++agent->number;
		agent->under_way++;
	}
	blx__txn_finish(&txn);
}

/* An inspection counts only for the revision of the record that it was given. */
static void advance(struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__item *item, struct blx__vm *vm)
{
	struct blx__agent *agent = entry->agent;
	struct blx__agent_survey *survey = &entry->survey;
	uint64_t now = agent->ops->mono_ns(agent->data);

	if (survey->job != NULL && survey->revision == item->mod_revision) {
		if (survey->job->error.code == 0 && take(survey->job, vm)) {
			write_vm(agent, item, vm);
		}
		survey->again_ns = now + AGAIN_NS + (now - entry->state.up_ns) / 4;
		(void)blx__vm_job_drop(&survey->job);
		return;
	}
	if (survey->revision == item->mod_revision && now < survey->again_ns) {
		return;
	}
	(void)blx__vm_job_drop(&survey->job);
	survey->revision = item->mod_revision;
	survey->job = blx__vm_job_create(entry, tree, BLX__VM_SURVEY);
	if (survey->job != NULL) {
		blx__vm_job_begin(survey->job);
	}
}

/* Returns whether the record was right. */
static bool record_engine(struct blx__agent_entry *entry, const struct blx__item *item,
	const struct blx__vmm_engine *engine, struct blx__vm *vm)
{
	struct blx__agent *agent = entry->agent;
	bool had_lost = vm->kvm == BLX__GUEST_KVM_LOST;

	if (!blx__agent_is_node(agent, vm->host_node) || !blx__vm_take_engine(engine, vm)) {
		return true;
	}
	if (vm->kvm == BLX__GUEST_KVM_LOST && !had_lost) {
		blx__log_event(BLX__LOGGED(UNIT_JOB, agent->node, .service = entry->service),
			"%s: %s has had KVM, and is emulated here", agent->node, entry->service);
	}
	write_vm(agent, item, vm);
	return false;
}

static bool may_survey(const struct blx__agent_entry *entry)
{
	return entry->wish.owned && blx__agent_covers(entry) && entry->known &&
	       blx__unit_is_up(&entry->status);
}

void blx__vm_survey(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_VM);
	const struct blx__vmm_engine *engine = blx__vm_watch_engine(entry);
	struct blx__agent_survey *survey = &entry->survey;
	BLX__CLEANUP_FREE struct blx__vm *vm = NULL;
	const struct blx__item *item = NULL;
	uint32_t pid = 0;
	struct blx__key key;

	if (!may_survey(entry)) {
		(void)blx__vm_job_drop(&survey->job);
		return;
	}
	if ((survey->job != NULL && survey->job->state != BLX__VM_JOB_ENDED) ||
		entry->agent->answering != 0 || !blx__agent_may_write(entry->agent)) {
		return;
	}
	if (blx__key_child(of->what, of->dir, entry->service, &key, NULL) == 0) {
		item = blx__tree_get(tree, key.bytes, key.len);
	}
	if (engine != NULL && blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_VM_FIT) {
		pid = entry->status.main_pid;
	}
	if (item == NULL || (item->mod_revision == survey->settled && pid == survey->settled_pid) ||
		!blx__unit_reports_are_allowed(tree) || (vm = blx__malloc(sizeof *vm)) == NULL ||
		blx__record_decode(of, blx__item_value(item), item->value_len, vm, NULL) != 0) {
		return;
	}
	if (!entry->wish.is_copy && is_due(entry, vm)) {
		advance(entry, tree, item, vm);
	} else if (vm->epoch == entry->wish.epoch &&
		   (pid == 0 || record_engine(entry, item, engine, vm))) {
		survey->settled = item->mod_revision;
		survey->settled_pid = pid;
	}
	blx__free(vm->extra);
}
