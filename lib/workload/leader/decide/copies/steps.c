/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/copies/copies.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"

#include <string.h>

/* The most other copies that one transaction depends on. */
#define WITNESSES_MAX BLX__DEPLOYMENT_COPIES_MAX

_Static_assert(WITNESSES_MAX + 8 <= BLX_TXN_OPS_MAX, "a transaction has room for all witnesses");

/* Makes the step depend on the deployment's record as it was read. text: replaces it; NULL: not. */
static void rely_on_deployment(
	struct blx__hand *hand, const struct blx__copies *copies, const char *text)
{
	struct blx__key key;
	int rv = blx__key_child("a deployment", BLX__DEPLOYMENTS_DIR, copies->name, &key, NULL);
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = key.bytes,
		.key_len = key.len,
		.revision = copies->entry != NULL ? copies->entry->revision : 0};

	rv = rv != 0 ? rv : blx__txn_add(&hand->txn, &line);
	if (rv == 0 && text != NULL) {
		line.kind = BLX__TXN_PUT;
		line.revision = 0;
		line.value = (const uint8_t *)text;
		line.value_len = strlen(text);
		rv = blx__txn_add(&hand->txn, &line);
	}
	blx__hand_note(hand, rv);
}

void blx__copies_rely_on_record(struct blx__hand *hand, const struct blx__copies *copies)
{
	rely_on_deployment(hand, copies, NULL);
}

void blx__copies_write_record(struct blx__copies *copies)
{
	BLX__CLEANUP_FREE char *text = blx__deployment_encode(copies->record.root);
	struct blx__hand hand;

	PRE(!copies->is_written);

	copies->is_written = true;
	if (text != NULL) {
		blx__hand_begin_bare(&hand, copies->scene);
		blx__rollout_rely_on_jobs(&hand, copies);
		rely_on_deployment(&hand, copies, text);
		blx__hand_end(&hand, copies->moves, NULL);
	}
}

/* ---- creating ------------------------------------------------------------------- */

/* Asks the tree, because the scene omits a service whose record is invalid. */
bool blx__copies_name_is_taken(const struct blx__copies *copies, const char *name)
{
	static const char *const dirs[] = {":services", ":vms"};
	struct blx__key key;
	bool is = false;

	for (size_t i = 0; !is && i < sizeof dirs / sizeof dirs[0]; i++) {
		is = blx__key_child("a copy", dirs[i], name, &key, NULL) == 0 &&
		     blx__tree_get(copies->scene->tree, key.bytes, key.len) != NULL;
	}
	return is;
}

static void put_vm(
	struct blx__hand *hand, const struct blx__version *version, const struct blx__service *copy)
{
	BLX__CLEANUP_FREE struct blx__vm *vm = blx__malloc(sizeof *vm);
	int rv = vm != NULL ? blx__deployment_vm(version, vm, NULL) : BLX_ENOMEM;

	blx__hand_note(hand, rv);
	if (rv == 0) {
		blx__copy_make_vm(vm, copy);
		blx__hand_put(hand, BLX_RECORD_VM, hand->name, vm, 0);
	}
}

/* Takes the lowest free number. A leader that has missed its last creation then repeats that name,
 * and fails. */
bool blx__copies_create(struct blx__copies *copies, int role, size_t node)
{
	const struct blx__service *template = &copies->templates[role];
	const char *node_name =
		blx__word_text(&copies->model->words, copies->model->nodes[node].name);
	BLX__CLEANUP_FREE struct blx__service *copy = blx__memdup(template, sizeof *template);
	char name[BLX_NAME_SIZE];
	struct blx__place_use use = {.name = name,
		.group = template->group,
		.cpu = template->cpu,
		.memory = template->memory,
		.ports = copies->ports[role]};
	size_t before = copies->moves->count;
	struct blx__hand hand;

	if (copy == NULL || blx__moves_full(copies->moves)) {
		return false;
	}
	do {
		blx__copy_name(copies->name, ++copies->last_number, name);
	} while (blx__copies_name_is_taken(copies, name));
	blx__copy_make(copy, copies->last_number, node_name, copies->scene->time_ns);
	blx__hand_begin_for(&hand, copies->scene, name);
	blx__copies_rely_on_record(&hand, copies);
	blx__hand_put(&hand, BLX_RECORD_SERVICE, name, copy, 0);
	if (copies->scene->share.is_sharded && blx__copies_is_one_per_node(copies, role)) {
		blx__last_copy_replace(&hand, copies->name, node_name);
	}
	if (copy->vm) {
		put_vm(&hand, copies->versions[role], copy);
	}
	blx__hand_note(&hand, blx__model_add_use(copies->model, blx__copy_node(copy), &use));
	blx__hand_note(&hand, blx__model_note_copy(copies->model, name, copies->name));
	blx__hand_end(&hand, copies->moves, NULL);
	if (copies->moves->count == before) {
		return false;
	}
	blx__copies_count_new(copies, role, node);
	return true;
}

/* ---- ending --------------------------------------------------------------------- */

/* The scene may lack the withdrawal of another copy: by an earlier leader, or in another group. */
static void rely_on_witnesses(struct blx__hand *hand, const struct blx__copies *copies)
{
	size_t left = copies->minimum < WITNESSES_MAX ? copies->minimum : WITNESSES_MAX;

	left += left == 0; /* a drain spares the last copy */
	for (size_t i = 0; i < copies->count && left > 0; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (blx__copy_is_active(copy) && copy->is_healthy) {
			blx__hand_rely_on_record(hand, BLX_RECORD_SERVICE, copy->service->name,
				copy->service->revision);
			left--;
		}
	}
}

/* A ready copy first runs on for update.shutdown_delay, so that its clients can turn to others. */
static void stop(struct blx__copies *copies, const struct blx__copy *copy)
{
	bool awaits_vip = blx__copies_awaits_vip(copies, copy);
	struct blx__hand hand;

	if ((awaits_vip && copy->service->is_withdrawn) ||
		!blx__hand_begin(&hand, copies->scene, copy->service->name)) {
		return;
	}
	if (copy->is_chosen) {
		blx__copies_rely_on_record(&hand, copies);
	}
	if (copy->is_ready && copy->is_chosen) {
		rely_on_witnesses(&hand, copies);
	}
	hand.service->withdrawn = 1;
	if (!awaits_vip && (!copy->is_ready || copies->record.update.shutdown_delay == 0)) {
		hand.service->wanted = BLX_SERVICE_STOPPED;
	}
	blx__hand_end(&hand, copies->moves, NULL);
}

void blx__copies_delete(struct blx__copies *copies, const struct blx__scene_service *service)
{
	struct blx__hand hand;

	blx__hand_begin_for(&hand, copies->scene, service->name);
	blx__hand_rely_on_record(&hand, BLX_RECORD_SERVICE, service->name, service->revision);
	blx__hand_delete(&hand, BLX_RECORD_SERVICE, service->name);
	blx__hand_delete(&hand, BLX_RECORD_PLACEMENT, service->name);
	if (service->vm) {
		blx__hand_delete(&hand, BLX_RECORD_VM, service->name);
	}
	blx__last_copy_forget(&hand, copies->name, service->copy_node);
	blx__scene_moved(copies->scene, service->name);
	blx__hand_end(&hand, copies->moves, NULL);
}

bool blx__copy_is_at_rest(const struct blx__scene_service *service)
{
	return service->owner[0] == '\0' && service->node[0] == '\0' &&
	       service->migration[0] == '\0' && service->left_count == 0 &&
	       (service->seen_node[0] == '\0' || blx__scene_has_ended(service));
}

/* A host reports a missing unit only while a service names it. Without this record the node would
 * get another copy at once. */
static bool keeps_node_closed(const struct blx__copies *copies, const struct blx__copy *copy)
{
	if (copy->fault == BLX__UNIT_FAULT_NONE || copy->role == BLX__TEMPLATE_ROLES) {
		return false;
	}
	if (copy->role == BLX__TARGET) {
		return !blx__rollout_is_halted(copies); /* an old copy may need the node */
	}
	return !blx__rollout_is_on(copies) || copies->nodes[copy->node].lacks_unit[BLX__TARGET];
}

void blx__copies_end(struct blx__copies *copies)
{
	for (size_t i = 0; i < copies->count && !blx__moves_full(copies->moves); i++) {
		const struct blx__copy *copy = &copies->list[i];
		const struct blx__scene_service *service = copy->service;

		if (blx__copy_is_active(copy) || (service->notes->moved && !service->is_foreign)) {
			continue;
		}
		if (service->wanted == BLX_SERVICE_STOPPED) {
			if (blx__copy_is_at_rest(service) && !keeps_node_closed(copies, copy)) {
				blx__copies_delete(copies, service);
			}
		} else if (!service->is_withdrawn ||
			   blx__copy_is_older(copies, copy, copies->record.update.shutdown_delay)) {
			stop(copies, copy);
		}
	}
}
