/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/recover.h"

#include "core/base/mem.h"
#include "store/record/job/job.h"
#include "store/record/table/fields.h"
#include "store/record/table/structs.h"
#include "store/record/service/data_define.h"
#include "store/record/service/waiver.h"
#include "store/record/service/host_id.h"

#include <stdio.h>
#include <string.h>

/* The next owner gets a token of the new cluster, which is greater than all tokens of the
 * old one. No host of the new cluster is the last one, whatever its name and its id. The last host
 * of an exclusive service that was being migrated is cleared. Otherwise the migration would give
 * the service back under its old token. A shared one returns to the former member's node. */
static void recover_service(struct blx__service *service)
{
	blx__waiver_lose_trace(service);
	blx__data_recover(service);
	memset(service->owner, 0, sizeof service->owner);
	memset(service->receiver, 0, sizeof service->receiver);
	service->receiver_epoch = 0;
	service->seen = BLX_SERVICE_UNKNOWN;
	memset(service->left, 0, sizeof service->left);
	service->left_count = 0;
	service->node_members_count = 0;
	if (service->migration[0] == '\0') {
		blx__host_make_former(service->seen_node);
	} else if (!service->shared) {
		memset(service->seen_node, 0, sizeof service->seen_node);
	}
	if (service->wanted == BLX_SERVICE_RUNNING) {
		memset(service->node, 0, sizeof service->node);
		service->state = BLX_SERVICE_UNKNOWN;
		service->timestamp = 0; /* that of the old state is no origin for the new one */
		(void)snprintf(service->detail, sizeof service->detail,
			"the cluster was recovered: a host of the old one may still run it; see "
			"\"blixard status\"");
	}
}

/* The leader gives the record to the new member of that name (decide/depart.c). A restore waits for
 * that member, unless its host ran no units. */
static void recover_node(struct blx__host *node)
{
	if (node->member != 0 && node->member != BLX__MEMBER_RECOVERED) {
		node->former_units_off = node->gone || node->lease == 0 || node->drivers_only;
	}
	node->lease = 0;
	node->lease_boot = 0;
	if (node->member != 0) {
		node->member = BLX__MEMBER_RECOVERED;
		node->gone = 1;
	}
}

/* A host of the new cluster checks the volumes as one that has not run the guest. */
static bool recover_vm(struct blx__vm *vm)
{
	blx__host_make_former(vm->storage.node);
	blx__host_make_former(vm->storage.copied_to);
	return vm->storage.node[0] != '\0';
}

/* A run starts at most once, and the old cluster may have started those that waited. The leader
 * ends a run that was Running, because its service has no owner. The old cluster may also have run
 * any due time until now, and only the leader knows that time (decide/job/jobs.c). */
static bool recover_job(struct blx__job *job)
{
	bool has_changed = job->is_scheduled && job->calendar[0] != '\0';

	job->is_scheduled = job->is_scheduled && !has_changed;
	for (size_t i = 0; i < job->runs_count; i++) {
		struct blx__run *run = &job->runs[i];

		has_changed = has_changed || run->retries_left > 0;
		run->retries_left = 0; /* the old cluster may have made them */
		if (run->state == BLX__RUN_QUEUED || run->state == BLX__RUN_STARTING) {
			blx__run_stop(run, BLX__RUN_LOST,
				"the cluster was recovered or promoted: the old one may have "
				"started it",
				run->due_at);
			has_changed = true;
		}
	}
	return has_changed;
}

const struct blx__item *blx__recover_fence(const struct blx__tree *tree)
{
	return blx__tree_get(tree, (const uint8_t *)BLX__RECOVER_FENCE_KEY, BLX__RECOVER_FENCE_LEN);
}

static bool begins(const void *value, size_t len, const char *prefix)
{
	return len >= strlen(prefix) && memcmp(value, prefix, strlen(prefix)) == 0;
}

bool blx__fence_is_of_restore(const void *value, size_t len)
{
	return begins(value, len, BLX__RESTORE_FENCE_TEXT);
}

bool blx__fence_is_confirmed(const void *value, size_t len)
{
	return begins(value, len, BLX__RESTORE_CONFIRMED_TEXT) ||
	       begins(value, len, BLX__RECOVER_CONFIRMED_TEXT);
}

bool blx__restore_is_waiting(const struct blx__tree *tree)
{
	const struct blx__item *fence = blx__recover_fence(tree);

	return fence != NULL && blx__fence_is_of_restore(blx__item_value(fence), fence->value_len);
}

int blx__record_recover(const struct blx__item *item, char **ret_text)
{
	const uint8_t *name;
	size_t name_len;
	int kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &name_len);
	bool is_job = blx__job_key_is(blx__item_key(item), item->key_len);
	const struct blx__record *of = is_job ? &blx__job_record : blx__record_of(kind);
	BLX__CLEANUP_FREE void *record = NULL;
	bool has_changed = true;
	int rv;

	*ret_text = NULL;
	if (kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_HOST && kind != BLX_RECORD_VM &&
		!is_job) {
		return 0;
	}
	record = blx__malloc(of->size);
	rv = record == NULL ? BLX_ENOMEM
			    : blx__record_decode(of, blx__item_value(item),
				      blx__item_value_len(item), record, NULL);
	if (rv != 0) {
		return rv == BLX_ENOMEM ? rv : 0; /* not a valid record, so nobody acts on it */
	}
	if (is_job) {
		has_changed = recover_job(record);
	} else if (kind == BLX_RECORD_SERVICE) {
		recover_service(record);
	} else if (kind == BLX_RECORD_VM) {
		has_changed = recover_vm(record);
	} else {
		recover_node(record);
	}
	*ret_text = has_changed ? blx__record_encode(of, record, NULL) : NULL;
	blx__free(*(char **)((char *)record + of->extra_at));
	return *ret_text != NULL || !has_changed ? 0 : BLX_ENOMEM;
}
