/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/scene/scene_entries.h"

#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "store/record/table/dict.h"
#include "workload/leader/decide/health.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"
#include "store/record/deployment/vip.h"
#include "store/record/table/fields.h"
#include "store/record/service/fence_time.h"
#include "store/record/service/health_check.h"
#include "store/record/job/job.h"
#include "store/record/service/ports.h"
#include "store/record/service/ready.h"
#include "store/record/rule/rule.h"
#include "store/record/service/unit_of.h"
#include "store/record/service/use.h"
#include "store/record/vm/vm.h"
#include "store/record/service/waiver.h"
#include "store/record/vm/vm_storage.h"
#include "store/record/service/host_id.h"
#include "store/record/service/outcome.h"
#include "store/record/rule/foreign_keys.h"
#include "workload/leader/decide/stop_order.h"

#include <string.h>

static void copy_name(char to[BLX_NAME_SIZE], const char *from)
{
	memcpy(to, from, BLX_NAME_SIZE);
}

static int decode(int kind, const struct blx__item *item, void *record)
{
	return blx__record_decode(
		blx__record_of(kind), blx__item_value(item), item->value_len, record, NULL);
}

static void note_partner(const struct blx__service *from, struct blx__scene_service *to)
{
	size_t i;

	to->partner[0] = '\0';
	for (i = 0; i < from->constraints_count && to->partner[0] == '\0'; i++) {
		if (from->constraints[i].kind == BLX__CONSTRAINT_TOGETHER_WITH) {
			copy_name(to->partner, from->constraints[i].values[0]);
		}
	}
}

static void note_colocation(const struct blx__item *item, const struct blx__service *from,
	struct blx__scene_service *to)
{
	to->has_colocation = from->colocation[0] != '\0' && !from->vm &&
			     (to->obstacles & BLX__OBSTACLES_LASTING) == 0 &&
			     blx__scene_is_managed(to);
	to->size = item->value_len;
	copy_name(to->colocation, from->colocation);
}

static void service_of(const struct blx__service *from, struct blx__scene_service *to)
{
	to->state = from->state;
	to->wanted = from->wanted;
	to->seen = from->seen;
	to->shared = from->shared != 0;
	to->vm = from->vm != 0;
	to->inputs_digest = from->inputs_digest;
	to->outdated_inputs = from->inputs_changed ? from->inputs_digest : 0;
	to->copy_base = from->copy_base;
	to->reload_failed = from->reload_failed;
	to->awaits_host = blx__waiver_awaits_host(from);
	to->is_suspended = blx__service_is_suspended(from);
	to->node_maintenance = from->node_maintenance != 0;
	to->waiver = (uint8_t)from->waiver;
	to->obstacles = (uint8_t)blx__service_obstacles(from);
	to->has_constraints = from->constraints_count > 0;
	to->has_data = blx__data_kind(&from->data) != BLX__DATA_NONE;
	to->has_replicas = blx__data_kind(&from->data) == BLX__DATA_DRBD ||
			   blx__data_kind(&from->data) == BLX__DATA_REPLICATED;
	to->owner_is_barred = to->has_data && from->owner[0] != '\0' &&
			      !blx__data_allows(from, from->owner, NULL);
	to->is_job = blx__service_is_job(from);
	to->job_definition = to->is_job ? blx__job_definition(from) : 0;
	to->has_ports = from->ports_count > 0;
	to->has_address = from->address[0] != '\0';
	to->is_displaced = from->moved_from[0] != '\0';
	to->is_ready = blx__service_is_ready(from);
	to->facts = blx__service_facts_of(from);
	to->reason = from->reason;
	memcpy(to->program, from->program.sha256, sizeof to->program - 1);
	to->program[sizeof to->program - 1] = '\0';
	to->needs_agreement =
		from->restart > from->restarted && blx__service_has_new_stop_timeout(from);
	to->has_outcome_due = blx__service_has_outcome_due(from, false);
	to->blocks_reports = blx__foreign_keys_block_host(from);
	to->passes_check = blx__service_passes_check(from);
	to->unreachable_ports = blx__service_unreachable(from);
	to->grace_ms = 0;
	if (blx__check_has_probe(&from->check)) {
		to->grace_ms =
			from->check.grace != 0 ? (int32_t)from->check.grace : BLX__CHECK_GRACE_MS;
	}
	to->priority = from->priority;
	to->stop_agreed = blx__stop_agreed_ms(from);
	to->fence_ms = blx__service_half_fence_ms(from);
	to->after_mask = 0;
	for (size_t i = 0; i < from->after_count; i++) {
		to->after_mask |= blx__after_bit(from->after[i]);
	}
	to->left_count = from->left_count;
	to->cpu = from->cpu;
	to->memory = from->memory;
	to->failures = from->failures;
	to->failures_before = from->failures_before;
	to->failures_max = from->failures_max;
	to->epoch = from->epoch;
	to->lease_epoch = from->lease_epoch;
	to->seen_member = blx__service_member_of(from, from->seen_node);
	to->has_other_hosts = from->node_members_count > (to->seen_member != 0 ? 1U : 0U);
	copy_name(to->node, from->node);
	copy_name(to->owner, from->owner);
	copy_name(to->seen_node, from->seen_node);
	copy_name(to->migration, from->migration);
}

static void note_copy(
	const char *name, const struct blx__service *from, struct blx__scene_service *to)
{
	if (blx__service_is_copy(from) && blx__copy_name_is_of(name, from->copy_of) &&
		blx__deployment_name_check(from->copy_of, NULL) == 0) {
		to->is_vip = blx__service_is_vip(from);
		to->copy_digest = to->is_vip ? 0 : from->copy_digest;
		to->is_withdrawn = from->withdrawn != 0;
		memcpy(to->copy_node, blx__copy_node(from), strlen(blx__copy_node(from)));
	}
}

static bool is_copy(const void *entry)
{
	return blx__scene_has_deployment(entry);
}

static void note_use(const struct blx__item *item, const struct blx__service *from,
	struct blx__scene_service *to)
{
	size_t at = sizeof ":services";
	char name[BLX__PATH_TEXT_SIZE];
	struct blx__service_use use;

	(void)blx__path_format_name(blx__item_key(item) + at, item->key_len - at, name);
	blx__use_of(name, from, &use);
	blx__use_add_ports(&use, from);
	to->use_digest = blx__use_digest(&use);
	to->use_ports_digest = blx__use_ports_digest(&use);
	blx__unit_of(name, from, use.unit);
	to->unit_hash = blx__use_unit_hash(use.unit);
	to->gate_token = blx__gate_token(name, from, item->create_revision);
	to->data_token = to->has_data && blx__data_tie_of(from).cause == BLX__TIE_NONE
				 ? blx__data_token(from, item->create_revision)
				 : 0;
	to->gate_digest_due = blx__gate_digest_due(name, from);
	to->is_unfenced = from->gate_digest == BLX__GATE_DIGEST_STALE && to->gate_digest_due == 0;
	to->has_unit = from->epoch != 0 && !blx__service_has_ended(from);
	note_copy(name, from, to);
}

static int take_service(const struct blx__item *item, void *entry)
{
	struct blx__scene_service *service = entry;
	BLX__CLEANUP_FREE struct blx__service *record = blx__malloc(sizeof *record);
	int rv = record != NULL ? decode(BLX_RECORD_SERVICE, item, record) : BLX_ENOMEM;

	if (rv == 0) {
		service->notes = &service->own_notes;
		service_of(record, service);
		note_partner(record, service);
		note_colocation(item, record, service);
		note_use(item, record, service);
		blx__free(record->extra);
	}
	return rv;
}

static int take_placement(const struct blx__item *item, void *entry)
{
	struct blx__scene_placement *placement = entry;
	struct blx__placement record;
	int rv = decode(BLX_RECORD_PLACEMENT, item, &record);

	if (rv == 0) {
		copy_name(placement->node, record.node);
		copy_name(placement->migration, record.migration);
		placement->epoch = record.epoch;
		blx__free(record.extra);
	}
	/* Keep an invalid record, so that it is seen as wrong and corrected. */
	return rv == BLX_ENOMEM ? rv : 0;
}

static bool is_unusual(const void *entry)
{
	const struct blx__scene_node *node = entry;

	return blx__scene_has_open_drain(node) || node->gone || node->power.digest != 0;
}

static struct blx__scene_power power_of(const struct blx__host *record)
{
	const struct blx__fencing *fencing = &record->fencing;
	struct blx__scene_power power = {.lacks_units = record->drivers_only && !record->gone};

	if (record->fence_agent[0] != '\0' && record->member != 0) {
		power.digest =
			(uint64_t)blx__crc32c(0, record->fence_agent, strlen(record->fence_agent))
				<< 33 |
			(uint64_t)blx__crc32c(
				0, record->fence_options, blx__dict_len(record->fence_options))
				<< 1 |
			1;
		power.state = (uint8_t)fencing->state;
		power.order = (uint8_t)fencing->order;
		power.is_claimed = fencing->claimed != 0;
		power.is_off = fencing->state == BLX__FENCING_OFF;
		power.id = fencing->id;
		power.term = fencing->term;
		power.at = fencing->at;
	}
	return power;
}

static int take_node(const struct blx__item *item, void *entry)
{
	struct blx__scene_node *node = entry;
	BLX__CLEANUP_FREE struct blx__host *record = blx__malloc(sizeof *record);
	int rv = record != NULL ? decode(BLX_RECORD_HOST, item, record) : BLX_ENOMEM;

	node->notes = &node->own_notes;
	if (rv != 0) {
		return rv;
	}
	node->facts = blx__health_facts_of(record);
	node->health = record->health;
	node->condition = (uint8_t)blx__node_condition_of(record);
	node->draining = record->draining != 0;
	node->drain_result = (uint8_t)record->drain_result;
	node->copies_data = record->copy_data != 0;
	node->shutting_down = record->shutting_down != 0;
	node->maintenance = record->maintenance != 0;
	node->evicted = record->evicted != 0;
	node->former_units_off = record->former_units_off != 0;
	node->gone = record->gone != 0;
	node->claimed = record->member != 0;
	/* A record that no member has written does not say which lease a host there has. */
	node->lease_ms = record->member != 0 ? record->lease : 0;
	node->drain_deadline = record->drain_deadline;
	node->lease_epoch = record->lease_epoch;
	node->fenced_stop = record->fenced_stop;
	node->power = power_of(record);
	blx__free(record->extra);
	return 0;
}

static int take_migration(const struct blx__item *item, void *entry)
{
	struct blx__scene_migration *migration = entry;
	int rv = decode(BLX_RECORD_MIGRATION, item, &migration->record);

	if (rv == 0) {
		blx__free(migration->record.extra);
		migration->record.extra = NULL;
	}
	return rv;
}

static int take_migrated(const struct blx__item *item, void *entry)
{
	struct blx__scene_migrated *migrated = entry;
	struct blx__migration record;
	int rv = decode(BLX_RECORD_MIGRATED, item, &record);

	if (rv == 0) {
		copy_name(migrated->service, record.service);
		copy_name(migrated->to, record.to);
		migrated->ended_at = record.ended_at;
		migrated->copy_failed = record.error_reason == BLX_REASON_COPY_FAILED;
		migrated->was_cold = record.mode == BLX_MIGRATION_COLD || record.cold[0] != '\0' ||
				     record.rebooted;
		migrated->failed = record.error_reason != BLX_REASON_NONE &&
				   record.error_reason != BLX_REASON_NODE_DRAINED &&
				   blx__migration_is_planned(&record);
		blx__free(record.extra);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

static int take_vm(const struct blx__item *item, void *entry)
{
	struct blx__scene_vm *vm = entry;
	BLX__CLEANUP_FREE struct blx__vm *record = blx__malloc(sizeof *record);
	int rv = record != NULL ? decode(BLX_RECORD_VM, item, record) : BLX_ENOMEM;

	if (rv != 0) {
		return rv;
	}
	vm->notes = &vm->own_notes;
	copy_name(vm->home, blx__vm_pinned_node(record));
	vm->is_managed = blx__vm_is_managed(record);
	vm->is_running = record->state == BLX_VM_RUNNING;
	vm->has_values = record->networks_count > 0 || record->vsock_cid != 0;
	blx__free(record->extra);
	return 0;
}

/* An invalid record stays in the list, so that nobody takes its name for free. */
static int take_reservation(const struct blx__item *item, void *entry)
{
	struct blx__scene_reservation *reservation = entry;
	struct blx__reservation record;
	int rv = decode(BLX_RECORD_RESERVATION, item, &record);

	if (rv == 0) {
		reservation->is_of_vm = record.vm != 0;
		reservation->is_bound = record.state == BLX_RESERVATION_BOUND;
		reservation->cpu = record.cpu;
		reservation->memory = record.memory;
		copy_name(reservation->node, record.node);
		blx__free(record.extra);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

static int take_use(const struct blx__item *item, void *entry)
{
	struct blx__scene_use *use = entry;
	struct blx__service_use record;
	int rv = blx__record_decode(
		&blx__use_record, blx__item_value(item), item->value_len, &record, NULL);

	blx__free(record.extra);
	copy_name(use->host, record.host);
	use->digest = blx__use_digest(&record);
	use->ports_digest = blx__use_ports_digest(&record);
	use->unit_hash = blx__use_unit_hash(record.unit);
	return rv;
}

/* A client may have put any value there. Members write the name of a VM, under a key without
 * escapes. */
static int take_claim(const struct blx__item *item, void *entry)
{
	struct blx__scene_claim *claim = entry;
	size_t len = item->key_len - sizeof ":claims";
	char name[BLX__PATH_TEXT_SIZE];
	struct blx__key vm;

	if (item->value_len >= sizeof claim->vm ||
		blx__path_format_name(blx__item_key(item) + sizeof ":claims", len, name) != len) {
		return BLX_EINVAL;
	}
	claim->notes = &claim->own_notes;
	memcpy(claim->vm, blx__item_value(item), item->value_len);
	claim->has_condition = item->keep_len > 0;
	return blx__key_child("a vm", ":vms", claim->vm, &vm, NULL) == 0 ? 0 : BLX_EINVAL;
}

/* The decider decodes the record when it needs it. */
static int take_deployment(const struct blx__item *item, void *entry)
{
	struct blx__scene_deployment *deployment = entry;
	size_t at = sizeof BLX__DEPLOYMENTS_DIR;
	char name[BLX__PATH_TEXT_SIZE];

	deployment->notes = &deployment->own_notes;
	(void)blx__path_format_name(blx__item_key(item) + at, item->key_len - at, name);
	return blx__deployment_name_check(name, NULL);
}

static int take_job(const struct blx__item *item, void *entry)
{
	BLX__CLEANUP_FREE struct blx__job *job = blx__malloc(sizeof *job);
	struct blx__scene_job *to = entry;
	int rv = job != NULL ? blx__record_decode(&blx__job_record, blx__item_value(item),
				       item->value_len, job, NULL)
			     : BLX_ENOMEM;

	if (rv != 0) {
		return rv;
	}
	blx__free(job->extra);
	to->is_busy = !job->is_scheduled;
	for (size_t i = 0; i < job->runs_count; i++) {
		to->is_busy |= !blx__run_has_ended(&job->runs[i]);
	}
	to->failures_count = 0;
	for (size_t i = job->runs_count; i-- > 0 && job->runs[i].state != BLX__RUN_SUCCEEDED;) {
		if (blx__run_has_failed(&job->runs[i])) {
			to->failures[to->failures_count++] =
				blx__job_supersedable(job, &job->runs[i]);
		}
	}
	to->next_at = blx__job_next(job);
	to->succeeded_at = job->succeeded_at;
	return blx__job_check(job, NULL);
}

const struct blx__roll_kind blx__scene_kinds[BLX__SCENE_ROLLS] = {
	[BLX__SCENE_SERVICES] = {":services", sizeof(struct blx__scene_service), take_service,
		is_copy},
	[BLX__SCENE_PLACEMENTS] = {":placement", sizeof(struct blx__scene_placement),
		take_placement},
	[BLX__SCENE_NODES] = {":nodes", sizeof(struct blx__scene_node), take_node, is_unusual},
	[BLX__SCENE_MIGRATIONS] = {":migrations", sizeof(struct blx__scene_migration),
		take_migration},
	[BLX__SCENE_MIGRATED] = {":migrated", sizeof(struct blx__scene_migrated), take_migrated},
	[BLX__SCENE_VMS] = {":vms", sizeof(struct blx__scene_vm), take_vm},
	[BLX__SCENE_RESERVATIONS] = {":reservations", sizeof(struct blx__scene_reservation),
		take_reservation},
	[BLX__SCENE_USES] = {BLX__USES_DIR, sizeof(struct blx__scene_use), take_use},
	[BLX__SCENE_CLAIMS] = {":claims", sizeof(struct blx__scene_claim), take_claim},
	[BLX__SCENE_JOBS] = {BLX__JOBS_DIR, sizeof(struct blx__scene_job), take_job},
	[BLX__SCENE_DEPLOYMENTS] = {BLX__DEPLOYMENTS_DIR, sizeof(struct blx__scene_deployment),
		take_deployment},
};

#define HAS_HEAD(type)                                                                             \
	(offsetof(struct type, revision) == offsetof(struct blx__roll_head, revision))
_Static_assert(HAS_HEAD(blx__scene_service) && HAS_HEAD(blx__scene_placement) &&
		       HAS_HEAD(blx__scene_node) && HAS_HEAD(blx__scene_migration) &&
		       HAS_HEAD(blx__scene_migrated) && HAS_HEAD(blx__scene_vm) &&
		       HAS_HEAD(blx__scene_use) && HAS_HEAD(blx__scene_claim) &&
		       HAS_HEAD(blx__scene_deployment) && HAS_HEAD(blx__scene_job) &&
		       HAS_HEAD(blx__scene_reservation),
	"each entry begins with its name and its revision");
