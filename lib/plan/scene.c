/* SPDX-License-Identifier: Apache-2.0 */
#include "plan/scene.h"

#include "base/assert.h"
#include "base/mem.h"
#include "plan/health.h"
#include "record/fields.h"
#include "record/recover.h"
#include "record/settings.h"
#include "store/path.h"

#include <stdlib.h>
#include <string.h>

void blx__scene_init(struct blx__scene *scene)
{
	*scene = (struct blx__scene){.tree = NULL};
}

void blx__scene_finish(struct blx__scene *scene)
{
	blx_place_model_free(scene->model);
	blx__free(scene->services);
	blx__free(scene->placements);
	blx__free(scene->nodes);
	blx__free(scene->migrations);
	blx__free(scene->migrated);
	blx__scene_init(scene);
}

/* ---- reading a directory -------------------------------------------------------- */

/* Reads the item into ret. old is the entry of the last look with the same name, or NULL.
 * False: the item is skipped. */
typedef bool take_fn(const struct blx__item *item, const void *old, void *ret);

struct dir {
	const char *path;
	size_t size; /* of an entry, which begins with its name */
	take_fn *take;
};

static bool grow(void **list, size_t *room, size_t count, size_t size)
{
	size_t more = *room == 0 ? 16 : *room * 2;
	void *grown;

	PRE(count <= *room);

	if (count < *room) {
		return true;
	}
	grown = blx__realloc(*list, more * size);
	if (grown == NULL) {
		return false;
	}
	*list = grown;
	*room = more;
	return true;
}

/* Returns the name if the item is directly below the directory and its name fits. */
static bool name_of(const struct blx__item *item, size_t dir_len, char ret_name[BLX_NAME_SIZE])
{
	const uint8_t *own = blx__item_key(item) + dir_len;
	size_t own_len = item->key_len - dir_len;
	char text[BLX__PATH_TEXT_SIZE];

	PRE(item->key_len > dir_len); /* no component of a key is empty */

	if (memchr(own, BLX__KEY_SEPARATOR, own_len) != NULL ||
		blx__path_format_name(own, own_len, text) >= BLX_NAME_SIZE) {
		return false;
	}
	memset(ret_name, 0, BLX_NAME_SIZE);
	memcpy(ret_name, text, strlen(text));
	return true;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(a, b);
}

static const void *find(const void *list, size_t count, size_t size, const char *name)
{
	char key[BLX_NAME_SIZE] = {0};

	if (count == 0 || strlen(name) >= sizeof key) {
		return NULL;
	}
	memcpy(key, name, strlen(name));
	return bsearch(key, list, count, size, by_name);
}

/* Reads a whole directory, sorted by name. old is the list of the last look. */
static int take_dir(struct blx__scene *scene, const struct dir *dir, const void *old,
	size_t old_count, void **ret_list, size_t *ret_count)
{
	size_t len = strlen(dir->path) + 1; /* the NUL separates the components */
	struct blx__cursor cursor;
	struct blx__item *item =
		blx__cursor_seek(&cursor, scene->tree, (const uint8_t *)dir->path, len);
	char *list = NULL;
	size_t room = 0;
	size_t count = 0;

	for (; blx__item_begins(item, dir->path, len); item = blx__cursor_next(&cursor)) {
		char *at;

		if (!grow((void **)&list, &room, count, dir->size)) {
			blx__free(list);
			return BLX_ENOMEM;
		}
		at = list + count * dir->size;
		memset(at, 0, dir->size);
		if (name_of(item, len, at) &&
			dir->take(item, find(old, old_count, dir->size, at), at)) {
			count++;
		}
	}
	if (count > 1) {
		qsort(list, count, dir->size, by_name);
	}
	*ret_list = list;
	*ret_count = count;
	return 0;
}

/* ---- reading an entry ----------------------------------------------------------- */

static void copy_name(char to[BLX_NAME_SIZE], const char *from)
{
	memcpy(to, from, BLX_NAME_SIZE);
}

static bool decode(int kind, const struct blx__item *item, void *record)
{
	return blx__record_decode(blx__record_of(kind), blx__item_value(item), item->value_len,
		       record, NULL) == 0;
}

static void service_of(const struct blx__service *from, struct blx__scene_service *to)
{
	to->state = from->state;
	to->wanted = from->wanted;
	to->seen = from->seen;
	to->shared = from->shared != 0;
	to->priority = from->priority;
	to->stop_agreed = blx__stop_agreed_ms(from);
	to->left_count = from->left_count;
	to->cpu = from->cpu;
	to->memory = from->memory;
	to->failures = from->failures;
	to->failures_before = from->failures_before;
	to->failures_max = from->failures_max;
	to->epoch = from->epoch;
	copy_name(to->node, from->node);
	copy_name(to->owner, from->owner);
	copy_name(to->seen_node, from->seen_node);
	copy_name(to->migration, from->migration);
}

static bool take_service(const struct blx__item *item, const void *old, void *ret)
{
	const struct blx__scene_service *before = old;
	struct blx__scene_service *service = ret;
	BLX__CLEANUP_FREE struct blx__service *record = NULL;

	if (before != NULL && before->revision == item->mod_revision) {
		*service = *before;
		service->moved = false;
		return true;
	}
	record = blx__malloc(sizeof *record);
	if (record == NULL || !decode(BLX_RECORD_SERVICE, item, record)) {
		return false;
	}
	service->revision = item->mod_revision;
	service_of(record, service);
	blx__free(record->extra);
	return true;
}

static bool take_placement(const struct blx__item *item, const void *old, void *ret)
{
	const struct blx__scene_placement *before = old;
	struct blx__scene_placement *placement = ret;
	struct blx__placement record;

	if (before != NULL && before->revision == item->mod_revision) {
		*placement = *before;
		return true;
	}
	placement->revision = item->mod_revision;
	if (decode(BLX_RECORD_PLACEMENT, item, &record)) {
		copy_name(placement->node, record.node);
		copy_name(placement->migration, record.migration);
		placement->epoch = record.epoch;
		blx__free(record.extra);
	}
	return true; /* keep an invalid record, so that it is seen as wrong and corrected */
}

static bool take_node(const struct blx__item *item, const void *old, void *ret)
{
	struct blx__scene_node *node = ret;
	BLX__CLEANUP_FREE struct blx__host *record = blx__malloc(sizeof *record);

	if (record == NULL || !decode(BLX_RECORD_HOST, item, record)) {
		return false;
	}
	node->health = record->health;
	node->draining = record->draining != 0;
	node->evicted = record->evicted != 0;
	node->gone = record->gone != 0;
	node->claimed = record->member != 0;
	node->revision = item->mod_revision;
	/* A record that no member has written does not say which lease a host there has. */
	node->lease_ms = record->member != 0 ? record->lease : 0;
	node->drain_deadline = record->drain_deadline;
	blx__free(record->extra);
	return true;
}

static bool take_migration(const struct blx__item *item, const void *old, void *ret)
{
	struct blx__scene_migration *migration = ret;

	if (!decode(BLX_RECORD_MIGRATION, item, &migration->record)) {
		return false;
	}
	blx__free(migration->record.extra);
	migration->record.extra = NULL;
	migration->revision = item->mod_revision;
	return true;
}

static bool take_migrated(const struct blx__item *item, const void *old, void *ret)
{
	const struct blx__scene_migrated *before = old;
	struct blx__scene_migrated *migrated = ret;
	struct blx__migration record;

	if (before != NULL && before->revision == item->mod_revision) {
		*migrated = *before;
		return true;
	}
	migrated->revision = item->mod_revision;
	if (decode(BLX_RECORD_MIGRATED, item, &record)) {
		copy_name(migrated->service, record.service);
		migrated->ended_at = record.ended_at;
		migrated->failed = record.error_reason != BLX_REASON_NONE;
		blx__free(record.extra);
	}
	return true;
}

/* ---- a look --------------------------------------------------------------------- */

static void forget(struct blx__scene *scene)
{
	blx_place_model_free(scene->model);
	blx__free(scene->nodes);
	blx__free(scene->migrations);
	scene->model = NULL;
	scene->nodes = NULL;
	scene->nodes_count = 0;
	scene->migrations = NULL;
	scene->migrations_count = 0;
}

/* Replaces the list, and reuses its unchanged entries. */
static int retake(struct blx__scene *scene, const struct dir *dir, void **list, size_t *count)
{
	void *fresh = NULL;
	size_t fresh_count = 0;
	int rv = take_dir(scene, dir, *list, *count, &fresh, &fresh_count);

	blx__free(*list);
	*list = fresh;
	*count = fresh_count;
	return rv;
}

static int take_kept(struct blx__scene *scene)
{
	static const struct dir services = {
		":services", sizeof(struct blx__scene_service), take_service};
	static const struct dir migrated = {
		":migrated", sizeof(struct blx__scene_migrated), take_migrated};
	static const struct dir placements = {
		":placement", sizeof(struct blx__scene_placement), take_placement};
	void *list = scene->services;
	int rv = retake(scene, &services, &list, &scene->services_count);

	scene->services = list;
	list = scene->placements;
	if (rv == 0) {
		rv = retake(scene, &placements, &list, &scene->placements_count);
		scene->placements = list;
	}
	list = scene->migrated;
	if (rv == 0) {
		rv = retake(scene, &migrated, &list, &scene->migrated_count);
		scene->migrated = list;
	}
	return rv;
}

static int take_others(struct blx__scene *scene)
{
	static const struct dir nodes = {":nodes", sizeof(struct blx__scene_node), take_node};
	static const struct dir migrations = {
		":migrations", sizeof(struct blx__scene_migration), take_migration};
	void *list = NULL;
	int rv = take_dir(scene, &nodes, NULL, 0, &list, &scene->nodes_count);

	scene->nodes = list;
	if (rv == 0) {
		list = NULL;
		rv = take_dir(scene, &migrations, NULL, 0, &list, &scene->migrations_count);
		scene->migrations = list;
	}
	return rv;
}

int blx__scene_look(struct blx__scene *scene, const struct blx__tree *tree, uint64_t revision,
	int64_t time_ns, blx__kept_ago kept_ago, void *data)
{
	int rv;

	PRE(kept_ago != NULL);

	forget(scene);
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
	scene->limits = blx__health_limits_of(tree);
	scene->drain_parallel = (size_t)blx__setting_of(tree, BLX__SETTING_DRAIN_PARALLEL);
	rv = take_kept(scene);
	if (rv == 0) {
		rv = take_others(scene);
	}
	if (rv != 0) {
		forget(scene);
	}
	return rv;
}

/* ---- lookups -------------------------------------------------------------------- */

const struct blx__scene_service *blx__scene_service_of(
	const struct blx__scene *scene, const char *name)
{
	return find(scene->services, scene->services_count, sizeof *scene->services, name);
}

void blx__scene_moved(struct blx__scene *scene, const char *name)
{
	struct blx__scene_service *service = (struct blx__scene_service *)(uintptr_t)find(
		scene->services, scene->services_count, sizeof *scene->services, name);

	if (service != NULL) {
		service->moved = true;
	}
}

struct blx__scene_node *blx__scene_node_of(struct blx__scene *scene, const char *name)
{
	return (struct blx__scene_node *)(uintptr_t)find(
		scene->nodes, scene->nodes_count, sizeof *scene->nodes, name);
}

const struct blx__scene_placement *blx__scene_placement_of(
	const struct blx__scene *scene, const char *name)
{
	return find(scene->placements, scene->placements_count, sizeof *scene->placements, name);
}

bool blx__scene_has_migration(const struct blx__scene *scene, const char *id)
{
	return find(scene->migrations, scene->migrations_count, sizeof *scene->migrations, id) !=
	       NULL;
}

int blx__scene_read(const struct blx__scene *scene, int kind, const char *name, void *ret_record,
	uint64_t *ret_revision)
{
	const struct blx__record *of = blx__record_of(kind);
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

blx_place_model *blx__scene_model(struct blx__scene *scene)
{
	size_t i;

	if (scene->model == NULL) {
		(void)blx__model_of(scene->tree, scene->revision, &scene->model);
		for (i = 0; scene->model != NULL && i < scene->nodes_count; i++) {
			struct blx__plan_node *node =
				blx__model_node(scene->model, scene->nodes[i].name);

			INVARIANT(node != NULL); /* both are read from one tree */
			node->lost = !blx__scene_can_get(scene, scene->nodes[i].name);
		}
	}
	return scene->model;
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

bool blx__scene_is_lost(struct blx__scene *scene, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	return node == NULL || node->evicted || node->gone || node->health == BLX_HEALTH_FAILED ||
	       blx__health_unkept(
		       &scene->limits, node->lease_ms, scene->kept_ago(name, scene->data));
}

bool blx__scene_awaits_member(struct blx__scene *scene, const char *name)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, name);

	return (node == NULL || !node->claimed) && scene->has_member != NULL &&
	       scene->has_member(name, scene->data);
}

bool blx__scene_can_get(struct blx__scene *scene, const char *name)
{
	return !blx__scene_awaits_member(scene, name) && !blx__scene_is_lost(scene, name);
}
