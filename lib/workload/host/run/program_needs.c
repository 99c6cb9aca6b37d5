/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/program_needs.h"

#include "core/base/mem.h"
#include "core/base/program_dir.h"
#include "placement/lasting.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/record/cluster/release.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/host_id.h"
#include "store/record/service/definition.h"
#include "store/record/service/preflight.h"
#include "store/record/service/program.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* All copies of a deployment have one need, so a further copy changes nothing for the host. */
struct shared {
	struct blx__list link;
	struct blx__table_link by_need;
	size_t references;
	struct blx__program_need need;
};

/* The most that the key of a release has before that of its entry. */
#define RELEASE_PREFIX_MAX (sizeof BLX__RELEASES_DIR "/before/18446744073709551615")

/* A service, a deployment, or a definition that a release keeps. */
struct record {
	struct blx__list link;
	struct blx__table_link by_key;
	uint8_t key[RELEASE_PREFIX_MAX + sizeof BLX__DEPLOYMENTS_DIR + BLX_NAME_SIZE];
	size_t key_len;
	size_t count;
	struct shared *needs[]; /* each is a reference */
};

/* The needs of one record, while it is read. */
struct draft {
	char name[BLX__PATH_TEXT_SIZE];
	struct blx__service service;
	struct blx__deployment deployment;
	size_t count;
	struct blx__program_need needs[BLX__VERSIONS_MAX];
};

void blx__program_needs_init(struct blx__program_needs *needs, const char *node)
{
	*needs = (struct blx__program_needs){.node = node, .has_changed = true};
	blx__list_init(&needs->records);
	blx__list_init(&needs->shared);
}

/* Returns a new reference. Needs are compared as memory. NULL: out of memory. */
static struct shared *shared_acquire(
	struct blx__program_needs *needs, const struct blx__program_need *need)
{
	uint64_t hash = blx__table_hash(need, sizeof *need);
	struct blx__table_link *at = blx__table_find(&needs->by_need, hash);
	struct shared *shared;

	for (; at != NULL; at = blx__table_find_next(at)) {
		shared = blx__container_of(at, struct shared, by_need);
		if (memcmp((const char *)&shared->need, (const char *)need, sizeof *need) == 0) {
			shared->references++;
			return shared;
		}
	}
	shared = blx__calloc(1, sizeof *shared);
	if (shared == NULL || blx__table_add(&needs->by_need, &shared->by_need, hash) != 0) {
		blx__free(shared);
		return NULL;
	}
	memcpy(&shared->need, need, sizeof *need);
	shared->references = 1;
	blx__list_init(&shared->link);
	blx__list_push_back(&needs->shared, &shared->link);
	needs->has_changed = true;
	return shared;
}

static void shared_release(struct blx__program_needs *needs, struct shared *shared)
{
	if (--shared->references == 0) {
		blx__list_remove(&shared->link);
		blx__table_remove(&needs->by_need, &shared->by_need);
		blx__free(shared);
		needs->has_changed = true;
	}
}

static struct record *record_of(struct blx__list *link)
{
	return blx__container_of(link, struct record, link);
}

static void record_destroy(struct blx__program_needs *needs, struct record *record)
{
	blx__list_remove(&record->link);
	blx__table_remove(&needs->by_key, &record->by_key);
	for (size_t i = 0; i < record->count; i++) {
		shared_release(needs, record->needs[i]);
	}
	blx__free(record);
}

void blx__program_needs_finish(struct blx__program_needs *needs)
{
	while (!blx__list_empty(&needs->records)) {
		record_destroy(needs, record_of(needs->records.next));
	}
	blx__table_finish(&needs->by_key);
	blx__table_finish(&needs->by_need);
	blx__mark_finish(&needs->deployments);
	blx__mark_finish(&needs->releases);
	blx_place_model_free(needs->model);
}

/* ---- one record -------------------------------------------------------------------- */

/* What runs on a node, its capacity and its health change faster than a download, so they do not
 * count. In doubt the host fetches, so the name of the owner is enough. */
static bool may_get(const struct blx__program_needs *needs, const struct blx__service *service)
{
	struct blx__place_request request = blx__place_request_of(NULL, service);
	uint64_t reasons;

	if (needs->model == NULL ||
		blx__host_is((struct blx__host_id){needs->node, 0}, service->owner, 0)) {
		return true;
	}
	reasons = blx__place_reasons(needs->model, &request, needs->node);
	return reasons == UINT64_MAX || (reasons & blx__lasting_reasons(&request)) == 0;
}

/* Adds the program of draft->service, if it has one. */
static void draft_add(
	const struct blx__program_needs *needs, struct draft *draft, enum blx__need_level level)
{
	if (blx__service_has_program(&draft->service)) {
		struct blx__program_need *need = &draft->needs[draft->count++];

		memcpy(&need->program, &draft->service.program, sizeof need->program);
		need->level = may_get(needs, &draft->service) ? level : BLX__NEED_KEPT;
		need->is_archive = need->level != BLX__NEED_KEPT && need->program.url[0] == '\0';
		if (need->program.secret[0] != '\0') {
			struct blx__preflight_run run;

			blx__preflight_run_of(draft->name, &draft->service, &run);
			memcpy(need->unit, run.unit, strnlen(run.unit, sizeof need->unit - 1));
		}
		if (level == BLX__NEED_CURRENT) {
			(void)snprintf(need->service, sizeof need->service, "%.63s",
				blx__service_is_copy(&draft->service) ? draft->service.copy_of
								      : draft->name);
		}
	}
}

/* A unit may run on with the program of an earlier definition, and fail over with it. */
static int draft_read_service(
	const struct blx__program_needs *needs, struct draft *draft, const struct blx__item *item)
{
	struct blx__service *service = &draft->service;
	int rv = blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
		item->value_len, service, NULL);

	blx__free(service->extra);
	draft_add(needs, draft, BLX__NEED_CURRENT);
	if (blx__digest_is_valid(service->started_program)) {
		struct blx__program_need *need = &draft->needs[draft->count++];

		memcpy(need->program.sha256, service->started_program, sizeof need->program.sha256);
		need->level = BLX__NEED_KEPT;
		if (blx__service_has_former_program(service)) { /* so that the host reports it */
			need->level = may_get(needs, service) ? BLX__NEED_EARLIER : BLX__NEED_KEPT;
			memcpy(need->service, draft->name,
				strnlen(draft->name, sizeof need->service - 1));
		}
	}
	return rv;
}

/* Nobody downloads the program of a version that has failed, whose URL may be wrong. */
static int draft_read_deployment(
	const struct blx__program_needs *needs, struct draft *draft, const struct blx__item *item)
{
	struct blx__deployment *record = &draft->deployment;
	int rv = blx__deployment_decode(blx__item_value(item), item->value_len, record, NULL);

	for (size_t i = 0; rv == 0 && i < record->versions_count; i++) {
		const struct blx__version *version = &record->versions[i];
		enum blx__need_level level = version->state == BLX__VERSION_COMPLETE
						     ? BLX__NEED_EARLIER
						     : BLX__NEED_KEPT;

		if (version == blx__deployment_target(record) ||
			version == blx__deployment_stable(record, 0)) {
			level = BLX__NEED_CURRENT;
		}
		rv = blx__deployment_template(draft->name, version, &draft->service, NULL);
		if (rv == 0) {
			draft_add(needs, draft, level);
		}
	}
	blx__deployment_finish(record);
	return rv;
}

/* A rollback needs no archive, because the hosts that have the program keep it. */
static int draft_read_release(struct draft *draft, const struct blx__item *item)
{
	struct blx__release_entry entry;
	bool is_nomem = false;
	json_t *definition = NULL;
	const char *sha256;

	if (blx__release_entry_of(blx__item_key(item), item->key_len, &entry) &&
		entry.kind != BLX__RELEASE_OF_FILE) {
		definition = blx__json_parse(blx__item_value(item), item->value_len, 0, &is_nomem);
	}
	sha256 = json_string_value(
		json_object_get(json_object_get(definition, "program"), "sha256"));
	if (sha256 != NULL && blx__digest_is_valid(sha256)) {
		struct blx__program_need *need = &draft->needs[draft->count++];

		memcpy(need->program.sha256, sha256, sizeof need->program.sha256);
		need->level = BLX__NEED_KEPT;
	}
	json_decref(definition);
	return is_nomem ? BLX_ENOMEM : 0;
}

/* NULL: out of memory. */
static struct draft *draft_create(
	const struct blx__program_needs *needs, const struct blx__item *item)
{
	const uint8_t *key = blx__item_key(item);
	size_t at = strnlen((const char *)key, item->key_len) + 1; /* behind the directory */
	struct draft *draft = blx__calloc(1, sizeof *draft);
	int rv = 0;

	if (draft != NULL && blx__item_begins(item, BLX__RELEASES_DIR, sizeof BLX__RELEASES_DIR)) {
		rv = draft_read_release(draft, item);
	} else if (draft != NULL && at < item->key_len) {
		(void)blx__path_format_name(key + at, item->key_len - at, draft->name);
		rv = blx__deployment_key_is(key, item->key_len)
			     ? draft_read_deployment(needs, draft, item)
			     : draft_read_service(needs, draft, item);
	}
	if (rv == BLX_ENOMEM) {
		blx__free(draft);
		return NULL;
	}
	return draft;
}

static struct record *record_find(
	const struct blx__program_needs *needs, const struct blx__item *item, uint64_t hash)
{
	struct blx__table_link *at = blx__table_find(&needs->by_key, hash);

	for (; at != NULL; at = blx__table_find_next(at)) {
		struct record *record = blx__container_of(at, struct record, by_key);

		if (record->key_len == item->key_len &&
			memcmp(record->key, blx__item_key(item), item->key_len) == 0) {
			return record;
		}
	}
	return NULL;
}

static int record_create(struct blx__program_needs *needs, const struct blx__item *item,
	uint64_t hash, const struct draft *draft)
{
	size_t size = draft->count * sizeof(struct shared *);
	struct record *record = blx__calloc(1, sizeof *record + size);

	if (record == NULL || blx__table_add(&needs->by_key, &record->by_key, hash) != 0) {
		blx__free(record);
		return BLX_ENOMEM;
	}
	memcpy(record->key, blx__item_key(item), item->key_len);
	record->key_len = item->key_len;
	blx__list_init(&record->link);
	blx__list_push_back(&needs->records, &record->link);
	for (; record->count < draft->count; record->count++) {
		record->needs[record->count] = shared_acquire(needs, &draft->needs[record->count]);
		if (record->needs[record->count] == NULL) {
			record_destroy(needs, record);
			return BLX_ENOMEM;
		}
	}
	return 0;
}

/* Most records have no program, and are not decoded. An invalid one names none. */
int blx__program_needs_take(const struct blx__item *item, bool is_removed, void *data)
{
	struct blx__program_needs *needs = data;
	bool may_name = !is_removed && item->key_len <= sizeof((struct record *)0)->key &&
			memmem(blx__item_value(item), item->value_len, "program\"", 8) != NULL;
	BLX__CLEANUP_FREE struct draft *draft = NULL;
	struct record *record;
	uint64_t hash;

	if (!may_name && needs->by_key.count == 0) {
		return 0;
	}
	hash = blx__table_hash(blx__item_key(item), item->key_len);
	record = record_find(needs, item, hash);
	draft = may_name ? draft_create(needs, item) : NULL;
	if (may_name && draft == NULL) {
		return BLX_ENOMEM;
	}
	/* The new record comes first, so that a need which stays keeps a reference. */
	if (draft != NULL && draft->count > 0 && record_create(needs, item, hash, draft) != 0) {
		return BLX_ENOMEM;
	}
	if (record != NULL) {
		record_destroy(needs, record);
	}
	return 0;
}

/* ---- all records ------------------------------------------------------------------- */

/* Reads each record again, and drops those that the tree lacks. */
static int take_again(struct blx__program_needs *needs, const struct blx__tree *tree)
{
	struct blx__list *at = needs->records.next;
	int rv = 0;

	/* A record that is read again moves to the end of the list. */
	for (size_t left = needs->by_key.count; rv == 0 && left > 0; left--) {
		struct record *record = record_of(at);
		const struct blx__item *item = blx__tree_get(tree, record->key, record->key_len);

		at = at->next;
		if (item != NULL) {
			rv = blx__program_needs_take(item, false, needs);
		} else {
			record_destroy(needs, record);
		}
	}
	return rv;
}

static int take_node(struct blx__program_needs *needs, const struct blx__item *item)
{
	BLX__CLEANUP_FREE struct blx__host *host = blx__malloc(sizeof *host);
	int rv = host != NULL ? 0 : BLX_ENOMEM;

	blx_place_model_free(needs->model);
	needs->model = NULL;
	if (rv == 0 && item != NULL) {
		rv = blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
			item->value_len, host, NULL);
		blx__free(host->extra);
		host->extra = NULL;
		rv = rv != 0 ? rv : blx_place_model_create(&needs->model);
		rv = rv != 0 ? rv : blx__model_add_node(needs->model, needs->node, host);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

/* A failed move of a mark has lost its removals, like one of the services. */
int blx__program_needs_follow(
	struct blx__program_needs *needs, const struct blx__tree *tree, bool is_anew)
{
	const struct blx__item *node = blx__tree_child(tree, ":nodes", needs->node);
	uint64_t revision = node != NULL ? node->mod_revision : 0;
	int rv = 0;

	if (revision != needs->node_revision) {
		is_anew = true;
		rv = take_node(needs, node);
	}
	if (rv == 0 && is_anew) {
		rv = take_again(needs, tree);
	}
	if (rv == 0) {
		rv = blx__mark_move(&needs->deployments, tree, BLX__DEPLOYMENTS_DIR,
			blx__program_needs_take, needs);
	}
	if (rv == 0) {
		rv = blx__mark_move(
			&needs->releases, tree, BLX__RELEASES_DIR, blx__program_needs_take, needs);
	}
	needs->node_revision = rv == 0 ? revision : UINT64_MAX;
	return rv;
}

/* Of the needs for one program, the most urgent ones come first. */
static int need_compare(const void *a, const void *b)
{
	const struct blx__program_need *left = *(const struct blx__program_need *const *)a;
	const struct blx__program_need *right = *(const struct blx__program_need *const *)b;
	int order = strcmp(left->program.sha256, right->program.sha256);

	order = order != 0 ? order : (int)left->level - (int)right->level;
	order = order != 0 ? order : strcmp(right->program.url, left->program.url);
	order = order != 0 ? order : strcmp(right->program.secret, left->program.secret);
	order = order != 0 ? order : strcmp(left->unit, right->unit);
	return order != 0 ? order : strcmp(left->service, right->service);
}

static void need_merge(struct blx__program_need *into, const struct blx__program_need *need)
{
	if (into->service[0] == '\0') {
		memcpy(into->service, need->service, sizeof into->service);
	}
	if (into->program.url[0] == '\0') {
		into->program = need->program;
		memcpy(into->unit, need->unit, sizeof into->unit);
	}
	into->is_archive = into->is_archive || need->is_archive;
}

/* first is the entry of the need's program, and the list ends before end. */
static bool adds_url(const struct blx__program_need *first, const struct blx__program_need *end,
	const struct blx__program_need *need)
{
	while (end > first && (strcmp(end[-1].program.url, need->program.url) != 0 ||
				      strcmp(end[-1].program.secret, need->program.secret) != 0)) {
		end--;
	}
	return end == first && need->level != BLX__NEED_KEPT && need->program.url[0] != '\0';
}

int blx__program_needs_list(
	struct blx__program_needs *needs, struct blx__program_need **ret_list, size_t *ret_count)
{
	BLX__CLEANUP_FREE const struct blx__program_need **all =
		blx__calloc(needs->by_need.count + 1, sizeof *all);
	struct blx__program_need *list = blx__calloc(needs->by_need.count + 1, sizeof *list);
	struct blx__program_need *first = list;
	struct blx__list *at;
	size_t total = 0;
	size_t count = 0;

	if (all == NULL || list == NULL) {
		blx__free(list);
		return BLX_ENOMEM;
	}
	blx__list_foreach (at, &needs->shared) {
		all[total++] = &blx__container_of(at, struct shared, link)->need;
	}
	qsort((void *)all, total, sizeof *all, need_compare);
	for (size_t i = 0; i < total; i++) {
		if (count == 0 || strcmp(first->program.sha256, all[i]->program.sha256) != 0) {
			first = &list[count++];
			*first = *all[i];
		}
		need_merge(first, all[i]);
		if (adds_url(first, &list[count], all[i])) {
			list[count++] = *all[i];
		}
	}
	needs->has_changed = false;
	*ret_list = list;
	*ret_count = count;
	return 0;
}
