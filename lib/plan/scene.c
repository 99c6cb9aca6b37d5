/* SPDX-License-Identifier: Apache-2.0 */
#include "plan/scene.h"

#include "base/assert.h"
#include "base/mem.h"
#include "plan/health.h"
#include "record/fields.h"
#include "record/recover.h"
#include "record/rule.h"
#include "record/settings.h"
#include "record/unit_of.h"
#include "record/use.h"
#include "record/vm.h"
#include "store/path.h"

#include <string.h>

void blx__scene_init(struct blx__scene *scene)
{
	*scene = (struct blx__scene){.tree = NULL};
}

void blx__scene_finish(struct blx__scene *scene)
{
	size_t i;

	blx_place_model_free(scene->model);
	blx__free(scene->units);
	for (i = 0; i < BLX__SCENE_ROLLS; i++) {
		blx__roll_finish(&scene->rolls[i]);
	}
	blx__scene_init(scene);
}

/* ---- reading an entry ----------------------------------------------------------- */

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

static void service_of(const struct blx__service *from, struct blx__scene_service *to)
{
	to->state = from->state;
	to->wanted = from->wanted;
	to->seen = from->seen;
	to->shared = from->shared != 0;
	to->vm = from->vm != 0;
	to->reason = from->reason;
	to->needs_agreement =
		from->restart > from->restarted && blx__service_has_new_stop_timeout(from);
	to->priority = from->priority;
	to->stop_agreed = blx__stop_agreed_ms(from);
	to->left_count = from->left_count;
	to->cpu = from->cpu;
	to->memory = from->memory;
	to->failures = from->failures;
	to->failures_before = from->failures_before;
	to->failures_max = from->failures_max;
	to->epoch = from->epoch;
	to->lease_epoch = from->lease_epoch;
	copy_name(to->node, from->node);
	copy_name(to->owner, from->owner);
	copy_name(to->seen_node, from->seen_node);
	copy_name(to->migration, from->migration);
}

static void note_use(const struct blx__item *item, const struct blx__service *from,
	struct blx__scene_service *to)
{
	size_t at = sizeof ":services";
	char name[BLX__PATH_TEXT_SIZE];
	struct blx__service_use use;

	(void)blx__path_format_name(blx__item_key(item) + at, item->key_len - at, name);
	blx__use_of(name, from, &use);
	to->use_digest = blx__use_digest(&use);
	blx__unit_of(name, from, use.unit);
	to->unit_hash = blx__use_unit_hash(use.unit);
	to->gate_token = blx__gate_token(name, from, item->create_revision);
	to->gate_digest_due = blx__gate_digest_due(name, from);
	to->is_unfenced = from->gate_digest == BLX__GATE_DIGEST_STALE && to->gate_digest_due == 0;
	to->has_unit = from->epoch != 0 && !blx__service_has_ended(from);
}

static int take_service(const struct blx__item *item, void *entry)
{
	BLX__CLEANUP_FREE struct blx__service *record = blx__malloc(sizeof *record);
	int rv = record != NULL ? decode(BLX_RECORD_SERVICE, item, record) : BLX_ENOMEM;

	if (rv == 0) {
		service_of(record, entry);
		note_partner(record, entry);
		note_use(item, record, entry);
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

	return node->lease_epoch != 0 || node->draining || node->gone;
}

static int take_node(const struct blx__item *item, void *entry)
{
	struct blx__scene_node *node = entry;
	BLX__CLEANUP_FREE struct blx__host *record = blx__malloc(sizeof *record);
	int rv = record != NULL ? decode(BLX_RECORD_HOST, item, record) : BLX_ENOMEM;

	if (rv != 0) {
		return rv;
	}
	node->facts = blx__health_facts_of(record);
	node->health = record->health;
	node->draining = record->draining != 0;
	node->shutting_down = record->shutting_down != 0;
	node->evicted = record->evicted != 0;
	node->gone = record->gone != 0;
	node->claimed = record->member != 0;
	/* A record that no member has written does not say which lease a host there has. */
	node->lease_ms = record->member != 0 ? record->lease : 0;
	node->drain_deadline = record->drain_deadline;
	node->lease_epoch = record->lease_epoch;
	node->fenced_stop = record->fenced_stop;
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
		migrated->ended_at = record.ended_at;
		migrated->failed = record.error_reason != BLX_REASON_NONE &&
				   (strcmp(record.reason, "drain") == 0 ||
					   strcmp(record.reason, "rebalance") == 0);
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
	copy_name(vm->home, record->home);
	vm->is_managed = blx__vm_is_managed(record);
	vm->has_values = record->networks_count > 0 || record->vsock_cid != 0;
	blx__free(record->extra);
	return 0;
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
	memcpy(claim->vm, blx__item_value(item), item->value_len);
	claim->has_condition = item->keep_len > 0;
	return blx__key_child("a vm", ":vms", claim->vm, &vm, NULL) == 0 ? 0 : BLX_EINVAL;
}

/* ---- a look --------------------------------------------------------------------- */

enum { SERVICES, PLACEMENTS, NODES, MIGRATIONS, MIGRATED, VMS, USES, CLAIMS };

static const struct blx__roll_kind kinds[BLX__SCENE_ROLLS] = {
	[SERVICES] = {":services", sizeof(struct blx__scene_service), take_service},
	[PLACEMENTS] = {":placement", sizeof(struct blx__scene_placement), take_placement},
	[NODES] = {":nodes", sizeof(struct blx__scene_node), take_node, is_unusual},
	[MIGRATIONS] = {":migrations", sizeof(struct blx__scene_migration), take_migration},
	[MIGRATED] = {":migrated", sizeof(struct blx__scene_migrated), take_migrated},
	[VMS] = {":vms", sizeof(struct blx__scene_vm), take_vm},
	[USES] = {BLX__USES_DIR, sizeof(struct blx__scene_use), take_use},
	[CLAIMS] = {":claims", sizeof(struct blx__scene_claim), take_claim},
};

#define HAS_HEAD(type)                                                                             \
	(offsetof(struct type, revision) == offsetof(struct blx__roll_head, revision))
_Static_assert(HAS_HEAD(blx__scene_service) && HAS_HEAD(blx__scene_placement) &&
		       HAS_HEAD(blx__scene_node) && HAS_HEAD(blx__scene_migration) &&
		       HAS_HEAD(blx__scene_migrated) && HAS_HEAD(blx__scene_vm) &&
		       HAS_HEAD(blx__scene_use) && HAS_HEAD(blx__scene_claim),
	"each entry begins with its name and its revision");

/* Forgets the moves of the last look. They may have failed. */
static void forget(struct blx__scene *scene)
{
	size_t i;

	scene->has_model = false;
	blx__free(scene->units);
	scene->units = NULL;
	for (i = 0; i < scene->services_count; i++) {
		struct blx__scene_service *service = &scene->services[i];

		if (service->share_version != scene->share.version) {
			service->share_version = scene->share.version;
			service->is_foreign = !blx__scene_holds(scene, service->name);
		}
		service->moved = service->is_foreign;
	}
	scene->has_fences = false;
	scene->has_leavers = false;
	if (!scene->has_taken && scene->rolls[NODES].counted == 0) {
		return; /* a pass over 10,000 nodes takes half a millisecond */
	}
	scene->has_taken = false;
	for (i = 0; i < scene->nodes_count; i++) {
		struct blx__scene_node *node = &scene->nodes[i];

		node->taken = false;
		scene->has_fences = scene->has_fences || node->lease_epoch != 0;
		scene->has_leavers = scene->has_leavers || node->draining || node->gone;
	}
}

static int take_changes(struct blx__scene *scene, const struct blx__tree *tree, uint64_t more)
{
	struct blx__roll *rolls = scene->rolls;
	size_t i;
	int rv = 0;

	for (i = 0; rv == 0 && i < BLX__SCENE_ROLLS; i++) {
		rv = blx__roll_grow(&rolls[i], &kinds[i], tree, more);
	}
	scene->services = rolls[SERVICES].list;
	scene->services_count = rolls[SERVICES].count;
	scene->placements = rolls[PLACEMENTS].list;
	scene->placements_count = rolls[PLACEMENTS].count;
	scene->nodes = rolls[NODES].list;
	scene->nodes_count = rolls[NODES].count;
	scene->migrations = rolls[MIGRATIONS].list;
	scene->migrations_count = rolls[MIGRATIONS].count;
	scene->migrated = rolls[MIGRATED].list;
	scene->migrated_count = rolls[MIGRATED].count;
	scene->vms = rolls[VMS].list;
	scene->vms_count = rolls[VMS].count;
	scene->uses = rolls[USES].list;
	scene->uses_count = rolls[USES].count;
	scene->claims = rolls[CLAIMS].list;
	scene->claims_count = rolls[CLAIMS].count;
	return rv;
}

int blx__scene_look(struct blx__scene *scene, const struct blx__tree *tree, uint64_t revision,
	int64_t time_ns, blx__kept_ago kept_ago, void *data)
{
	int rv;

	PRE(kept_ago != NULL);
	PRE(scene->share.is_sharded == (scene->share.version != 0));

	scene->tree = tree;
	scene->kept_ago = kept_ago;
	scene->data = data;
	scene->revision = revision;
	scene->time_ns = time_ns;
	scene->migrated_gone = 0;
	scene->migrated_new = 0;
	scene->margin_ns = (int64_t)blx__setting_of(tree, BLX__SETTING_FENCE_MARGIN);
	scene->recovered = blx__tree_get(tree, (const uint8_t *)BLX__RECOVER_FENCE_KEY,
				   BLX__RECOVER_FENCE_LEN) != NULL;
	scene->has_unit_reports = blx__unit_reports_are_allowed(tree);
	scene->limits = blx__health_limits_of(tree);
	scene->drain_parallel = (size_t)blx__setting_of(tree, BLX__SETTING_DRAIN_PARALLEL);
	rv = take_changes(scene, tree, BLX__MARK_ALL);
	forget(scene);
	return rv;
}

/* Discards what the scene has of services, if most of it may be outdated. */
static void drop_outdated(struct blx__scene *scene, uint64_t revision)
{
	blx__has_member has_member = scene->has_member;

	if (scene->revision != 0 && revision - scene->revision > BLX__SCENE_PORTION) {
		blx__scene_finish(scene);
		scene->has_member = has_member;
	}
}

bool blx__scene_prepare(struct blx__scene *scene, const struct blx__tree *tree, uint64_t revision)
{
	const char *dir = kinds[SERVICES].dir;

	if (blx__tree_count_at(tree, (const uint8_t *)dir, strlen(dir)) <= BLX__SCENE_PORTION) {
		return true;
	}
	drop_outdated(scene, revision);
	scene->has_model = false;
	if (scene->model == NULL && blx_place_model_create(&scene->model) != 0) {
		return true; /* the look does without */
	}
	scene->model->gives_services = true;
	scene->revision = 0; /* of no look */
	return take_changes(scene, tree, BLX__SCENE_PORTION) != 0 ||
	       blx__model_grow(scene->model, tree, revision, BLX__SCENE_PORTION) != 0 ||
	       !scene->rolls[SERVICES].mark.is_partial;
}

/* ---- lookups -------------------------------------------------------------------- */

const struct blx__scene_service *blx__scene_service_of(
	const struct blx__scene *scene, const char *name)
{
	return blx__roll_find(
		scene->services, scene->services_count, sizeof *scene->services, name);
}

void blx__scene_moved(struct blx__scene *scene, const char *name)
{
	struct blx__scene_service *service = blx__roll_find(
		scene->services, scene->services_count, sizeof *scene->services, name);

	if (service != NULL) {
		service->moved = true;
	}
}

struct blx__scene_node *blx__scene_node_of(struct blx__scene *scene, const char *name)
{
	return blx__roll_find(scene->nodes, scene->nodes_count, sizeof *scene->nodes, name);
}

const struct blx__scene_vm *blx__scene_vm_of(const struct blx__scene *scene, const char *name)
{
	const struct blx__scene_vm *vm =
		blx__roll_find(scene->vms, scene->vms_count, sizeof *scene->vms, name);

	return vm != NULL && vm->is_managed ? vm : NULL;
}

/* Tries the index *hint before it searches, and corrects the hint. */
static const void *find_again(
	const struct blx__scene *scene, int kind, const char *name, size_t *hint)
{
	const struct blx__roll *roll = &scene->rolls[kind];
	size_t size = kinds[kind].size;
	char *list = roll->list;
	char *found;

	if (*hint < roll->count && strcmp(list + *hint * size, name) == 0) {
		return list + *hint * size;
	}
	found = blx__roll_find(list, roll->count, size, name);
	*hint = found != NULL ? (size_t)(found - list) / size : 0;
	return found;
}

const struct blx__scene_node *blx__scene_owner_of(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	struct blx__scene_service *entry = &scene->services[service - scene->services];

	return find_again(scene, NODES, entry->owner, &entry->owner_hint);
}

const struct blx__scene_node *blx__scene_last_node_of(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	struct blx__scene_service *entry = &scene->services[service - scene->services];

	return find_again(scene, NODES, entry->seen_node, &entry->last_hint);
}

const struct blx__scene_placement *blx__scene_placement_of(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	struct blx__scene_service *entry = &scene->services[service - scene->services];

	return find_again(scene, PLACEMENTS, entry->name, &entry->placement_hint);
}

bool blx__scene_has_migration(const struct blx__scene *scene, const char *id)
{
	return blx__roll_find(scene->migrations, scene->migrations_count, sizeof *scene->migrations,
		       id) != NULL;
}

int blx__scene_read(const struct blx__scene *scene, int kind, const char *name, void *ret_record,
	uint64_t *ret_revision)
{
	return blx__scene_read_as(scene, blx__record_of(kind), name, ret_record, ret_revision);
}

int blx__scene_read_as(const struct blx__scene *scene, const struct blx__record *of,
	const char *name, void *ret_record, uint64_t *ret_revision)
{
	const struct blx__item *item;
	struct blx__key key;

	memset(ret_record, 0, of->size);
	*ret_revision = 0;
	if (blx__key_child(of->what, of->dir, name, &key, NULL) != 0) {
		return BLX_EINVAL;
	}
	item = blx__tree_get(scene->tree, key.bytes, key.len);
	if (item == NULL) {
		return 0;
	}
	*ret_revision = item->mod_revision;
	return blx__record_decode(of, blx__item_value(item), item->value_len, ret_record, NULL);
}

bool blx__scene_holds(const struct blx__scene *scene, const char *name)
{
	uint64_t revision;

	return !scene->share.is_sharded || scene->share.holds(name, &revision, scene->share.data);
}

uint64_t blx__scene_revision_of(const struct blx__scene *scene, const char *name)
{
	uint64_t revision = scene->revision;

	if (scene->share.is_sharded) {
		(void)scene->share.holds(name, &revision, scene->share.data);
	}
	return revision;
}

/* ---- when a service can be given away ------------------------------------------- */

bool blx__scene_has_outlived(struct blx__scene *scene, int64_t stop_ms)
{
	return !scene->recovered ||
	       scene->kept_ago("", scene->data) >=
		       blx__fence_ns(BLX__LEASE_MAX_MS, stop_ms, scene->margin_ns);
}

bool blx__scene_is_fenced(
	struct blx__scene *scene, const struct blx__scene_service *service, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);
	/* No lease is confirmed for a node without a record, but an earlier lease may still run. */
	int64_t lease_ms = node != NULL && node->lease_ms > 0 ? node->lease_ms : BLX__LEASE_MAX_MS;

	PRE(service->stop_agreed > 0);

	if (service->shared) {
		/* The record has room to remember the node. */
		return service->left_count < BLX__VALUES_MAX;
	}
	if (scene->share.is_sharded && node != NULL) {
		return blx__scene_has_outlived(scene, service->stop_agreed) &&
		       blx__scene_has_lapsed(service, node);
	}
	return (blx__scene_has_outlived(scene, service->stop_agreed) &&
		scene->kept_ago(name, scene->data) >=
			blx__fence_ns(lease_ms, service->stop_agreed, scene->margin_ns));
}

bool blx__scene_is_clear(struct blx__scene *scene, const struct blx__scene_service *service)
{
	if (service->owner[0] != '\0' ||
		(!service->shared && !blx__scene_has_outlived(scene, service->stop_agreed))) {
		return false;
	}
	return service->seen_node[0] == '\0' || service->seen == BLX_SERVICE_STOPPED ||
	       service->seen == BLX_SERVICE_FAILED ||
	       blx__scene_is_fenced(scene, service, service->seen_node);
}

bool blx__scene_node_is_lost(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	if (node == NULL || node->evicted || node->gone || node->health == BLX_HEALTH_FAILED) {
		return true;
	}
	return scene->share.is_remote ? node->facts.status == BLX_HOST_FAILED
				      : blx__health_unkept(&scene->limits, node->lease_ms,
						scene->kept_ago(node->name, scene->data));
}

static bool awaits_member(
	const struct blx__scene *scene, const struct blx__scene_node *node, const char *name)
{
	return (node == NULL || !node->claimed) && scene->has_member != NULL &&
	       scene->has_member(name, scene->data);
}

static bool can_get(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return !blx__scene_node_is_lost(scene, node) && !node->shutting_down &&
	       !awaits_member(scene, node, node->name);
}

bool blx__scene_is_lost(struct blx__scene *scene, const char *name)
{
	return blx__scene_node_is_lost(scene, blx__scene_node_of(scene, name));
}

bool blx__scene_is_leaving(struct blx__scene *scene, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	return blx__scene_node_is_lost(scene, node) || node->shutting_down;
}

bool blx__scene_awaits_member(struct blx__scene *scene, const char *name)
{
	return awaits_member(scene, blx__scene_node_of(scene, name), name);
}

bool blx__scene_can_get(struct blx__scene *scene, const char *name)
{
	return can_get(scene, blx__scene_node_of(scene, name));
}

/* ---- the model ------------------------------------------------------------------ */

/* Time alone makes a node lost, so each look asks again. */
static void note_lost(struct blx__scene *scene, blx_place_model *model)
{
	size_t i;

	for (i = 0; i < model->nodes_count; i++) {
		const char *name = blx__word_text(&model->words, model->nodes[i].name);
		/* Both lists are read from one tree, and sorted by name. But jansson can report a
		 * lack of memory as invalid text, and one list then lacks a node. */
		bool is_same = i < scene->nodes_count && strcmp(scene->nodes[i].name, name) == 0;

		model->nodes[i].lost = is_same ? !can_get(scene, &scene->nodes[i])
					       : !blx__scene_can_get(scene, name);
	}
}

blx_place_model *blx__scene_model(struct blx__scene *scene)
{
	if (scene->has_model) {
		return scene->model;
	}
	if (scene->model == NULL && blx_place_model_create(&scene->model) != 0) {
		return NULL;
	}
	scene->model->gives_services = true;
	if (blx__model_follow(scene->model, scene->tree, scene->revision) != 0) {
		return NULL;
	}
	note_lost(scene, scene->model);
	scene->has_model = true;
	return scene->model;
}
