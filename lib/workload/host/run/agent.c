/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/unit_report.h"
#include "workload/host/run/agent_files.h"
#include "workload/host/run/agent_user.h"
#include "workload/host/run/agent_evidence.h"
#include "workload/host/run/agent_preflight.h"
#include "workload/host/run/agent_programs.h"
#include "workload/host/run/agent_record.h"
#include "workload/host/run/agent_stops.h"
#include "workload/host/run/stop_plans.h"

#include <stdio.h>
#include <string.h>

/* How long a unit stays watched after a question about it. A later question just waits again. */
#define ASKED_NS (30 * BLX__NS_PER_S)

#define DIR_LEN  sizeof BLX__AGENT_SERVICES_DIR /* the NUL separates the components */

void blx__agent_init(struct blx__agent *agent, const struct blx__agent_ops *ops, void *data,
	struct blx__units *units, const char *node)
{
	PRE(strlen(node) < sizeof agent->node); /* or this host would take another for itself */

	*agent = (struct blx__agent){.ops = ops, .data = data, .units = units};
	(void)snprintf(agent->node, sizeof agent->node, "%s", node);
	blx__list_init(&agent->entries);
	blx__list_init(&agent->tidy.units);
	blx__agent_index_init(&agent->index);
	agent->assign.count = BLX__ASSIGN_COUNT;
	agent->begun_ns = ops->mono_ns(data);
}

static struct blx__agent_entry *entry_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__agent_entry, link);
}

void blx__agent_end(struct blx__agent *agent)
{
	struct blx__list *at;

	agent->ending = true;
	blx__list_foreach (at, &agent->entries) {
		entry_of(at)->driver->end(entry_of(at));
	}
	blx__agent_checks_end(agent);
	blx__agent_copies_sweep(agent, NULL);
}

static void entry_destroy(struct blx__agent_entry *entry)
{
	PRE(!entry->start.busy && !entry->stop.busy && entry->report == 0);

	entry->driver->end(entry);
	blx__agent_check_end(entry);
	blx__agent_ports_drop(entry);
	blx__agent_files_drop(entry);
	if (entry->watching) {
		entry->agent->units->ops->unwatch(entry->agent->units, &entry->watch);
	}
	/* The guard's list keeps a watched unit, and the end of the watch removes it from there
	 * only if no read of its state is in progress. */
	if (entry->watching && entry->watch.gated && entry->was_used) {
		blx__agent_tidy_note(entry->agent, entry->manager, entry->unit);
	}
	blx__list_remove(&entry->link);
	blx__agent_index_remove(entry);
	INVARIANT(entry->agent->count > 0);
	entry->agent->count--;
	entry->agent->units_due = true;
	blx__free(entry->after);
	blx__free(entry->data);
	blx__free(entry->parts_strings);
	blx__free(entry->inputs.sources);
	blx__free(entry);
}

void blx__agent_finish(struct blx__agent *agent)
{
	PRE(agent->under_way == 0);

	agent->saved = NULL; /* the units run on */
	while (!blx__list_empty(&agent->entries)) {
		struct blx__agent_entry *entry = entry_of(agent->entries.next);

		entry->watching = false; /* the table is closed and needs no unwatch */
		entry_destroy(entry);
	}
	blx__agent_tidy_finish(agent);
	blx__stop_plans_finish(agent);
	blx__agent_programs_finish(agent);
	blx__agent_versions_finish(agent);
	blx__agent_preflights_finish(agent);
	blx__agent_index_finish(&agent->index);
	blx__mark_finish(&agent->mark);
	blx__free(agent->answers);
	blx__free(agent->report.stored);
	blx__free(agent->report.draft);
	blx__free(agent->report.leftovers);
	POST(agent->count == 0);
}

void blx__agent_lease(struct blx__agent *agent, uint64_t until_ns)
{
	if (until_ns > agent->lease_until_ns) {
		agent->lease_until_ns = until_ns;
		agent->hold_due = true;
	}
}

/* ---- entries -------------------------------------------------------------------- */

struct blx__agent_entry *blx__agent_entry_create(
	struct blx__agent *agent, const uint8_t *key, size_t key_len)
{
	struct blx__agent_entry *entry;
	char name[BLX__PATH_TEXT_SIZE];

	if (agent->count == BLX__AGENT_UNITS_MAX || key_len > sizeof entry->key ||
		blx__path_format_name(key, key_len, name) >= sizeof entry->service) {
		return NULL;
	}
	entry = blx__calloc(1, sizeof *entry);
	if (entry == NULL) {
		return NULL;
	}
	entry->agent = agent;
	memcpy(entry->key, key, key_len);
	entry->key_len = key_len;
	if (!blx__agent_index_add(entry)) {
		blx__free(entry);
		return NULL;
	}
	entry->may_be_held = true;
	entry->driver = &blx__driver_unit;
	memcpy(entry->service, name, strlen(name));
	blx__agent_watch_init(entry);
	blx__list_init(&entry->link);
	blx__list_push_back(&agent->entries, &entry->link);
	agent->count++;
	agent->units_due = true;
	return entry;
}

/* ---- reading the records --------------------------------------------------------- */

static bool concerns(const struct blx__agent_wish *wish)
{
	return wish->owned || wish->here || wish->left ||
	       (blx__agent_is_exclusive(wish) && !wish->is_workload);
}

/* The name of a removed VM may become that of a service. */
static void choose_driver(struct blx__agent_entry *entry, const struct blx__service *service)
{
	const struct blx__driver *driver = &blx__driver_unit;

	if (entry->wish.vm && entry->agent->vm_driver != NULL) {
		driver = entry->agent->vm_driver;
	} else if (!service->shared && blx__data_kind(&service->data) != BLX__DATA_NONE) {
		driver = &blx__driver_data;
	}
	if (entry->driver != driver) {
		entry->driver->end(entry);
		entry->driver = driver;
	}
}

/* Takes over the whole record at once, because the next look skips a record whose revision is
 * known. */
static void entry_take(struct blx__agent_entry *entry, const struct blx__service *service,
	const struct blx__item *item)
{
	struct blx__agent *agent = entry->agent;
	struct blx__agent_wish before = entry->wish;
	uint64_t revision = item->mod_revision;

	PRE(revision > 0); /* 0 means that there is no record */
	/* Images never go back, but a follower may get the records of another history. */
	PRE(revision >= entry->revision || agent->stands_down);

	blx__agent_wake(entry);
	if (entry->revision != revision) {
		agent->hold_due = true;
	}
	blx__agent_wish_of(service, blx__agent_host(agent), &entry->wish);
	if (agent->stands_down) {
		blx__agent_wish_stand_down(&entry->wish);
	}
	choose_driver(entry, service);
	blx__agent_data_take(entry, service, item->create_revision);
	blx__agent_inputs_take(entry, service);
	blx__agent_files_take(entry, service);
	blx__agent_ports_take(entry, service);
	blx__agent_assign_take(entry, service);
	blx__agent_outcome_take(entry, service);
	blx__agent_user_take(entry, service);
	if (entry->revision != revision) {
		blx__agent_evidence_take(entry, service);
	}
	blx__agent_delivery_take(entry, service);
	if ((agent->shards.is_sharded || agent->has_losers) &&
		(entry->wish.has_ended != before.has_ended || entry->wish.epoch != before.epoch ||
			entry->wish.lease_epoch != before.lease_epoch ||
			entry->wish.left != before.left)) {
		agent->units_due = true;
	}
	if (entry->wish.owned && entry->wish.seen == BLX_SERVICE_RUNNING) {
		entry->prepared = entry->wish.epoch; /* maybe by a previous run */
	}
	if (before.owned && before.seen == BLX_SERVICE_RUNNING && before.started_with == 0 &&
		entry->started_with == 0) {
		entry->started_with = before.command; /* the best that is known */
	}
	blx__agent_send(entry,
		&(struct blx__lifecycle_event){.kind = BLX__ON_RECORD,
			.record = {.before = &before,
				.is_first = entry->revision == 0,
				.time_ns = agent->ops->time_ns(agent->data)}},
		NULL);
	if (entry->stray || (entry->relevant && entry->created != item->create_revision)) {
		entry->inherited = true;
	}
	if (entry->wish.owned || entry->wish.receiving) {
		entry->was_used = entry->was_used || entry->inherited;
		entry->inherited = false;
	}
	entry->revision = revision;
	entry->created = item->create_revision;
	entry->stray = false;
	entry->relevant = concerns(&entry->wish);
	entry->gate_token =
		entry->wish.owned || service->owner[0] == '\0'
			? blx__gate_token(entry->service, service, item->create_revision)
			: 0;
	blx__agent_watch_unit(entry, service);
	/* Only now, because a former unit that was only observed must run on. */
	entry->was_given = entry->was_given || entry->wish.owned;
}

static bool is_name(const uint8_t *key, size_t key_len)
{
	char name[BLX__PATH_TEXT_SIZE];

	return key_len <= BLX_NAME_SIZE &&
	       blx__path_format_name(key, key_len, name) < BLX_NAME_SIZE;
}

/* entry NULL: the service has none so far. Fails with BLX_ENOMEM. */
static int take(struct blx__agent *agent, const struct blx__item *item, uint32_t version,
	struct blx__agent_entry *entry)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	const uint8_t *key = blx__item_key(item) + DIR_LEN;
	size_t key_len = item->key_len - DIR_LEN;
	struct blx__agent_wish wish;
	int rv = service == NULL ? BLX_ENOMEM : blx__agent_decode_into(item, version, service);

	if (rv != 0) {
		return rv == BLX_ENOMEM ? rv : 0;
	}
	blx__agent_wish_of(service, blx__agent_host(agent), &wish);
	if (entry == NULL && is_name(key, key_len) &&
		(concerns(&wish) ? blx__agent_admit(agent, &wish)
				 : wish.wanted != BLX_SERVICE_UNKNOWN && !wish.is_workload &&
					   blx__agent_may_observe(agent))) {
		entry = blx__agent_entry_create(agent, key, key_len);
		rv = entry != NULL ? 0 : BLX_ENOMEM;
	}
	if (entry != NULL) {
		entry_take(entry, service, item);
	}
	blx__free(service->extra);
	return rv;
}

static bool is_service(const struct blx__item *item)
{
	return memchr(blx__item_key(item) + DIR_LEN, BLX__KEY_SEPARATOR, item->key_len - DIR_LEN) ==
	       NULL;
}

struct changes {
	struct blx__agent *agent;
	const struct blx__tree *tree;
	uint32_t version; /* 0: not read yet */
};

static int on_item(const struct blx__item *item, bool is_removed, void *data)
{
	struct changes *changes = data;
	struct blx__agent *agent = changes->agent;
	struct blx__agent_entry *entry;

	if (is_service(item) && blx__agent_programs_take(agent, item, is_removed) != 0) {
		return BLX_ENOMEM;
	}
	if (!is_service(item) ||
		blx__agent_doubts(agent, blx__item_key(item) + DIR_LEN, item->key_len - DIR_LEN)) {
		return 0;
	}
	entry = blx__agent_find(agent, blx__item_key(item) + DIR_LEN, item->key_len - DIR_LEN);
	if (is_removed) {
		if (entry != NULL) {
			blx__agent_entry_lost(entry);
		}
		return 0;
	}
	if (entry != NULL ? entry->revision == item->mod_revision
			  : !blx__agent_may_admit(agent, item)) {
		return 0;
	}
	if (changes->version == 0) {
		changes->version = blx__agent_cluster_version(changes->tree);
	}
	return take(agent, item, changes->version, entry);
}

/* Takes the records that have changed since the last look. Returns false if memory was lacking;
 * the next call then takes all. */
static bool take_changes(struct blx__agent *agent, const struct blx__tree *tree)
{
	bool is_anew = agent->mark.count == 0;
	struct changes changes = {.agent = agent, .tree = tree};
	int rv = blx__mark_move(&agent->mark, tree, BLX__AGENT_SERVICES_DIR, on_item, &changes);
	struct blx__agent_entry *entry;

	if (is_anew || rv != 0) {
		blx__agent_wake_all(agent);
	}
	/* The mark reports no removal of a record that it never had. A question may have seen one
	 * between two looks. */
	blx__agent_foreach_awake (entry, agent) {
		if (entry->revision != 0 && !entry->is_doubted &&
			(is_anew || rv != 0 || entry->asked) &&
			blx__agent_item(tree, entry->key, entry->key_len) == NULL) {
			blx__agent_entry_lost(entry);
		}
	}
	return rv == 0;
}

/* What this run has started must have stopped, unless its record is gone: then it was a stray. */
static bool may_free(const struct blx__agent_entry *entry)
{
	return !entry->stray && !entry->inherited && !entry->asked &&
	       (entry->state.set_up == 0 || entry->revision == 0) && !blx__agent_is_busy(entry) &&
	       (entry->relevant ? blx__agent_evict(entry) : !blx__agent_keeps_observing(entry));
}

/* The report on units has only entries that are awake. */
static bool is_reported(const struct blx__agent_entry *entry)
{
	return entry->gate_token != 0 || blx__agent_unfenceable(entry)[0] != '\0' ||
	       blx__agent_unit_fault(entry) != BLX__UNIT_FAULT_NONE;
}

/* Only the number of entries decides whether a dormant one goes. */
static void sweep_dormant(struct blx__list *list)
{
	while (!blx__list_empty(list)) {
		struct blx__agent_entry *entry =
			blx__container_of(list->next, struct blx__agent_entry, dormant);

		if (!may_free(entry)) {
			break;
		}
		entry_destroy(entry);
	}
}

/* Frees the entries that are not needed any more, and lets idle ones sleep. */
static void sweep(struct blx__agent *agent)
{
	uint64_t now = agent->ops->mono_ns(agent->data); /* not before a question of this look */
	struct blx__agent_entry *entry;
	size_t kept = 0;

	sweep_dormant(&agent->index.observing);
	sweep_dormant(&agent->index.gating);
	blx__agent_foreach_awake (entry, agent) {
		entry->asked = entry->asked && now - entry->asked_ns < ASKED_NS;
		if (may_free(entry)) {
			entry_destroy(entry);
		} else if (is_reported(entry) || !blx__agent_try_sleep(entry)) {
			agent->index.awake[kept++] = entry;
		}
	}
	agent->index.awake_count = kept;
}

struct blx__agent_entry *blx__agent_ask(
	struct blx__agent *agent, const struct blx__tree *tree, const char *name)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__agent_entry *entry = NULL;
	const struct blx__item *item;
	struct blx__service *service;
	size_t key_len;

	if (strlen(name) >= BLX_NAME_SIZE ||
		blx__path_parse_name(name, strlen(name), key, &key_len, NULL) != 0 ||
		blx__agent_doubts(agent, key, key_len)) {
		return NULL;
	}
	entry = blx__agent_find(agent, key, key_len);
	item = blx__agent_item(tree, key, key_len);
	service = item != NULL ? blx__agent_decode(item, tree) : NULL;
	if (service == NULL) {
		return NULL;
	}
	if (entry == NULL) {
		entry = blx__agent_entry_create(agent, key, key_len);
	}
	if (entry != NULL) {
		entry->asked = true;
		entry->asked_ns = agent->ops->mono_ns(agent->data);
		entry_take(entry, service, item);
	}
	blx__agent_record_destroy(service);
	return entry;
}

void blx__agent_inherit(struct blx__agent *agent, const struct blx__tree *tree, const char *name)
{
	struct blx__agent_entry *entry = NULL;
	struct blx__service *service;
	const struct blx__item *item;
	struct blx__key key;

	if (blx__path_parse_name(name, strlen(name), key.bytes, &key.len, NULL) != 0) {
		return;
	}
	item = blx__agent_item(tree, key.bytes, key.len);
	service = item != NULL ? blx__agent_decode(item, tree) : NULL;
	if (service == NULL) {
		return;
	}
	if ((service->epoch == 0 && service->owner[0] == '\0') || agent->stands_down ||
		(service->shared && service->epoch > 0 &&
			!blx__service_means(service, service->owner, blx__agent_host(agent)))) {
		entry = blx__agent_ask(agent, tree, name);
	}
	if (entry != NULL) {
		entry->inherited = true;
		agent->units_due = true; /* another entry may have the unit */
	} else if (agent->lacks_foreign && !service->shared) {
		(void)blx__agent_ask(agent, tree, name); /* only an entry stops the unit */
	}
	blx__agent_record_destroy(service);
}

/* ---- the regular run ------------------------------------------------------------- */

/* Takes the next step for each entry that is awake. */
static void act(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct blx__agent_entry *entry;

	PRE(!agent->holding);

	blx__agent_ports_follow(agent, tree);
	blx__agent_programs_poll(agent, tree);
	blx__agent_stops_follow(agent, tree);
	blx__agent_foreach_awake (entry, agent) {
		if (blx__agent_wish_is_to_run(&entry->wish) || entry->wish.receiving) {
			entry->was_used = true;
			blx__agent_tidy_note(agent, entry->manager, entry->unit);
		}
		entry->driver->resume(entry);
		blx__agent_step(entry, tree);
		if (entry->driver->report != NULL) {
			entry->driver->report(entry, tree);
		}
	}
	blx__agent_migrate(agent, tree);
	blx__agent_versions_poll(agent, tree);
	blx__agent_preflights_expire(agent);
	blx__agent_report_units(agent, tree);
	blx__agent_tidy(agent);
	agent->polled_ns = agent->ops->mono_ns(agent->data);
}

/* Acts at once, while the guard and the gate still have the current wishes. After another look the
 * wishes may differ and need another hold first, which could repeat for ever. */
static void on_held(void *data, const blx_error *error)
{
	struct blx__agent *agent = data;
	struct blx__image *image;

	INVARIANT(agent->holding);
	agent->holding = false;
	if (agent->ending) {
		return;
	}
	blx__agent_note_held(agent, error);
	blx__agent_fence_check(agent);
	image = agent->hold_due ? NULL : agent->ops->pin(agent->data);
	if (image != NULL) {
		act(agent, blx__image_tree(image));
		blx__image_unref(image);
	}
	agent->ops->wake(agent->data);
}

/* Returns false if memory was lacking. */
static bool take_image(struct blx__agent *agent, const struct blx__image *image)
{
	bool is_due = blx__agent_follow_shards(agent);
	bool ok;

	if (blx__agent_reopen(agent)) {
		blx__mark_finish(&agent->mark);
		agent->revision = 0;
	}
	if (!is_due && agent->ops->revision(agent->data) == agent->revision &&
		agent->revision != 0) {
		return true;
	}
	INVARIANT(blx__image_meta(image)->revision >= agent->revision);
	if (!agent->has_fitness && blx__setting_of(blx__image_tree(image), BLX__SETTING_VERSION) >=
					   BLX__FORMAT_FITNESS) {
		agent->has_fitness = true;
		blx__agent_wake_all(agent);
	}
	blx__agent_fence_follow(agent, blx__image_tree(image));
	ok = blx__agent_take_epoch(agent, blx__image_tree(image)) &&
	     blx__agent_programs_follow(agent, blx__image_tree(image), agent->mark.count == 0) ==
		     0 &&
	     take_changes(agent, blx__image_tree(image));
	agent->revision = ok ? blx__image_meta(image)->revision : 0;
	return ok;
}

void blx__agent_look(struct blx__agent *agent)
{
	uint64_t now = agent->ops->mono_ns(agent->data);
	struct blx__agent_entry *entry;
	struct blx__image *image;

	if (agent->ending || agent->holding) {
		return; /* on_held() continues */
	}
	image = agent->ops->pin(agent->data);
	if (image == NULL) {
		return;
	}
	if (!take_image(agent, image)) {
		/* The wishes may be older than the lease, so nothing may follow from them. */
		blx__image_unref(image);
		return;
	}
	if ((agent->lease_until_ns != 0 || agent->stands_down) && !agent->found &&
		!agent->shards.has_doubts) {
		agent->found = blx__agent_find_strays(agent, blx__image_tree(image));
	}
	blx__agent_list_follow(agent);
	blx__agent_foreach_awake (entry, agent) {
		blx__agent_inputs_follow(entry, blx__image_tree(image));
	}
	blx__agent_watch_next(agent, blx__image_tree(image));
	blx__agent_settle_units(agent, blx__image_tree(image));
	blx__agent_fence_check(agent);
	if (agent->hold_due && (agent->lease_until_ns > now || agent->stands_down ||
				       blx__agent_owes_hold(agent))) {
		blx__agent_hold(agent, on_held);
	}
	if (!agent->holding) {
		act(agent, blx__image_tree(image));
	}
	blx__image_unref(image);
	sweep(agent);
}

int blx__agent_can_run(struct blx__agent *agent, const char *service, char ret_why[BLX__DETAIL_MAX])
{
	struct blx__image *image = agent->ops->pin(agent->data);
	struct blx__agent_entry *entry;
	int rv = BLX_ENOMEM;

	if (image != NULL) {
		entry = blx__agent_ask(agent, blx__image_tree(image), service);
		rv = entry != NULL ? entry->driver->can_run(entry, blx__image_tree(image), ret_why)
		     : agent->shards.is_sharded ? BLX_EBUSY /* its group may lag here */
						: BLX_ENOENT;
		blx__image_unref(image);
	}
	return rv;
}
