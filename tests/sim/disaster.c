/* SPDX-License-Identifier: Apache-2.0 */
#include "disaster.h"

#include "address.h"
#include "availability.h"
#include "cluster/member/impl.h"
#include "cluster/offline/found.h"
#include "cluster/offline/salvage.h"
#include "cluster/offline/sources.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "datasets.h"
#include "groups.h"
#include "meddler.h"
#include "scenarios.h"
#include "sim/world/inode.h"
#include "store/kv/path.h"
#include "store/machine/command.h"
#include "store/record/cluster/recover.h"
#include "store/record/service/host_id.h"
#include "store/record/service/waiver.h"
#include "store/record/table/fields.h"
#include "user.h"

#include <stdio.h>
#include <string.h>

#define STEP_NS (50 * SIM_MS)

/* Without faults, each step of the operator succeeds within this time. */
#define PATIENCE_NS (30 * SIM_S)

/* A host with a lease stops what the old cluster has left on it within this time. */
#define CLEANUP_NS (10 * SIM_S)

static struct sim_world *world_of(const struct sim_disaster *disaster)
{
	return disaster->guest.cluster->world;
}

/* Returns the new cluster's wait, with the default stop timeout (docs/commands/recover.md). */
static unsigned fence_s_of(const struct sim_plan *plan)
{
	return (sim_scenario_lease_max_s(plan) + 10) * 5 / 4;
}

/* Lets time pass until the condition holds. Returns false if the run has failed. */
static bool await(
	struct sim_disaster *disaster, bool (*holds)(struct sim_disaster *), const char *otherwise)
{
	struct sim_world *world = world_of(disaster);
	uint64_t until_ns = world->now_ns + PATIENCE_NS;

	while (!world->failed && !holds(disaster)) {
		if (world->now_ns > until_ns) {
			sim_fail(world, "restore: %s", otherwise);
		}
		sim_scenario_pass(world, STEP_NS);
	}
	return !world->failed;
}

/* ---- the backup ----------------------------------------------------------------- */

static bool is_data_written(const struct sim_cluster *cluster)
{
	for (unsigned i = SIM_DATA_UNITS; i < SIM_DATA_END; i++) {
		const struct sim_dataset *set = sim_dataset_of(&cluster->copies, i);

		if (set->kind != BLX__DATA_NONE && sim_dataset_runner(set) < SIM_HOSTS_MAX) {
			return true;
		}
	}
	return false;
}

/* "blixard recover" refuses the backup of a cluster in which nothing was ever written. */
static bool is_empty(const struct sim_member *member)
{
	return blx__machine_revision(blx__node_machine(member->node)) == 0;
}

/* As "blixard snapshot save", the operator waits for the answer. The member cannot know that a
 * guest has given up, and would keep the file for it, of which it has only a few. */
static void ask_source(struct sim_disaster *disaster, uint8_t op, struct blx__buf *body)
{
	sim_guest_ask(&disaster->guest, disaster->source, op, body, BLX__REQUEST_TIMEOUT_MS);
	sim_event_cancel(world_of(disaster), &disaster->guest.patience);
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	struct sim_disaster *disaster = (struct sim_disaster *)guest;
	struct blx__buf body = {0};

	if (sim_backup_file_is_whole(&disaster->file)) {
		return;
	}
	if (disaster->file.token != 0 && sim_member_is_up(disaster->source) &&
		disaster->source->incarnation == disaster->incarnation) {
		sim_backup_file_encode(&disaster->file, &body);
		ask_source(disaster, BLX__OP_SNAP_PIECE, &body);
	} else if (world_of(disaster)->now_ns < disaster->due_ns || is_empty(member) ||
		   (world_of(disaster)->now_ns < guest->cluster->plan->chaos_ns + PATIENCE_NS / 2 &&
			   !is_data_written(guest->cluster) && sim_chance(&guest->rng, 985))) {
		sim_guest_turn_after(guest, 100 * SIM_MS);
	} else {
		disaster->source = member;
		disaster->incarnation = member->incarnation;
		disaster->is_busy_backup = is_data_written(guest->cluster);
		sim_backup_file_begin(&disaster->file);
		ask_source(disaster, BLX__OP_SNAP_MAKE, &body);
	}
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_disaster *disaster = (struct sim_disaster *)guest;

	if (sim_backup_file_is_whole(&disaster->file)) {
		return; /* of a write */
	}
	if (response == NULL || response->code != 0) {
		sim_tell(world_of(disaster), disaster->source->name,
			"has not saved the backup: %.*s",
			response != NULL ? (int)response->message_len : 0,
			response != NULL ? response->message : "");
		disaster->file.token = 0;
	} else if (!sim_backup_file_take(&disaster->file, response)) {
		sim_fail(world_of(disaster), "wrong backup: an answer is malformed");
	} else if (sim_backup_file_is_whole(&disaster->file)) {
		sim_tell(world_of(disaster), disaster->source->name, "has saved the backup");
	}
	sim_guest_turn_after(guest, disaster->file.token != 0 ? SIM_US : 100 * SIM_MS);
}

static bool has_backup(struct sim_disaster *disaster)
{
	return sim_backup_file_is_whole(&disaster->file);
}

/* ---- the records that the judges see -------------------------------------------- */

/* The memory of an item goes when its member is killed. */
static void record_keep(struct blx__tree **records, const struct blx__item *item)
{
	struct blx__item *copy = blx__item_create(
		blx__item_key(item), item->key_len, blx__item_value(item), item->value_len);

	copy->create_revision = item->create_revision;
	copy->mod_revision = item->mod_revision;
	INVARIANT(blx__tree_put(records, copy) == 0);
}

/* Decodes the record of a node. NULL: no host of the new cluster has that name. */
static const struct sim_member *host_of_node(const struct sim_disaster *disaster,
	const struct blx__item *item, struct blx__host *ret_node)
{
	const struct sim_cluster *cluster = disaster->guest.cluster;
	char name[BLX_NAME_SIZE];

	(void)snprintf(name, sizeof name, "%.*s", (int)(item->key_len - sizeof ":nodes"),
		(const char *)blx__item_key(item) + sizeof ":nodes");
	INVARIANT(blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
			  item->value_len, ret_node, NULL) == 0);
	for (unsigned i = 0; i < cluster->count; i++) {
		if ((disaster->hosts >> i & 1) != 0 &&
			strcmp(cluster->members[i].name, name) == 0) {
			return &cluster->members[i];
		}
	}
	return NULL;
}

/* A host that the backup lacks is awaited too, if it has its node before the first service goes
 * ahead. The leader of a shard group needs a moment to learn of it. */
static void close_arrivals(struct sim_disaster *disaster)
{
	struct sim_cluster *cluster = disaster->guest.cluster;

	disaster->is_closed = true;
	for (unsigned i = 0; i < cluster->count; i++) {
		if (disaster->claimed_ns[i] != 0 &&
			disaster->claimed_ns[i] + SIM_S <= cluster->world->now_ns) {
			disaster->awaited |= 1U << i;
		}
	}
	sim_datasets_trace(cluster->copies.datasets, disaster->awaited);
}

static void see_arrival(struct sim_disaster *disaster, const struct blx__item *item)
{
	static struct blx__host node;
	const struct sim_member *host = host_of_node(disaster, item, &node);

	if (host != NULL && disaster->claimed_ns[host->number] == 0 && node.member != 0 &&
		!node.gone && node.lease != 0) {
		disaster->claimed_ns[host->number] = world_of(disaster)->now_ns;
	}
}

static bool is_given_away(const struct blx__item *item)
{
	static struct blx__service service;

	INVARIANT(blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
			  item->value_len, &service, NULL) == 0);
	return service.owner[0] != '\0' && service.copy_digest == 0;
}

static void see_new_cluster(struct sim_disaster *disaster, const struct blx__change *change)
{
	const struct blx__item *item = change->new_item;

	if (item == NULL ? blx__item_begins(
				   change->old_item, BLX__RECOVER_FENCE_KEY, BLX__RECOVER_FENCE_LEN)
			 : blx__item_begins(item, ":services", sizeof ":services") &&
				   is_given_away(item)) {
		close_arrivals(disaster);
	} else if (blx__item_begins(item, ":nodes", sizeof ":nodes")) {
		see_arrival(disaster, item);
	}
}

void sim_disaster_see(struct sim_disaster *disaster, const struct blx__change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	struct sim_owner *owner;
	bool is_found;

	if (disaster->guest.cluster != NULL && disaster->guest.cluster->restored_ns != 0 &&
		!disaster->is_closed) {
		see_new_cluster(disaster, change);
	}
	if (disaster->records == NULL || !blx__key_is_system(blx__item_key(item), item->key_len)) {
		return;
	}
	owner = sim_memory_enter(NULL);
	if (change->new_item != NULL) {
		record_keep(&disaster->records, item);
	} else {
		INVARIANT(blx__tree_delete(&disaster->records, blx__item_key(item), item->key_len,
				  &is_found) == 0);
	}
	(void)sim_memory_enter(owner);
}

/* The last process of each unit belongs to the old cluster. The new cluster must start no run of a
 * job that the backup knows. */
static void see_restored_service(struct sim_disaster *disaster, const struct blx__change *change)
{
	static struct blx__service service;
	struct sim_cluster *cluster = disaster->guest.cluster;
	const struct blx__item *item = change->new_item;
	int number;

	INVARIANT(blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
			  item->value_len, &service, NULL) == 0);
	number = sim_unit_number(service.unit);
	INVARIANT(number >= 0);
	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_unit *unit = &cluster->members[i].manager.list[number];

		if (unit->loaded.stays ? service.waiver == BLX_WAIVER_UNTRACED
				       : unit->bound == !service.shared) {
			disaster->unknown[i] &= ~(1U << number);
		}
	}
	cluster->copies.run_has_succeeded[number] = service.job_state == BLX__JOB_SUCCEEDED;
	cluster->checks.on_change(change, cluster->checks.data);
	cluster->copies.run_starts[number] = 1;
}

/* The record of a removed member says nothing about a later host with its name. Only the backup
 * itself tells them apart, because a recovery marks each member as gone. */
static int on_backup_item(const struct blx__item *item, void *data)
{
	static struct blx__host node;
	struct sim_disaster *disaster = data;

	if (blx__item_begins(item, ":nodes", sizeof ":nodes")) {
		const struct sim_member *host = host_of_node(disaster, item, &node);

		if (host != NULL && node.member != 0 && !node.gone) {
			disaster->awaited |= 1U << host->number;
		}
	}
	return 0;
}

static int on_restored_item(const struct blx__item *item, void *data)
{
	struct sim_disaster *disaster = data;
	struct sim_cluster *cluster = disaster->guest.cluster;
	struct blx__change change = {.new_item = (struct blx__item *)item};

	if (!blx__key_is_system(blx__item_key(item), item->key_len)) {
		return 0;
	}
	if (cluster->groups != NULL) {
		record_keep(&cluster->groups->records, item);
	}
	if (blx__item_begins(item, ":services", sizeof ":services")) {
		see_restored_service(disaster, &change);
	} else {
		cluster->checks.on_change(&change, cluster->checks.data);
	}
	return 0;
}

static void records_replace(struct sim_disaster *disaster, const struct blx__image *image)
{
	struct sim_cluster *cluster = disaster->guest.cluster;
	struct blx__tree *old = disaster->records;
	struct blx__cursor cursor;

	disaster->records = NULL;
	cluster->copies.restored_epoch = blx__image_meta(image)->revision;
	memcpy(cluster->copies.former_run_starts, cluster->copies.run_starts,
		sizeof cluster->copies.run_starts);
	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		sim_checks_forget(&cluster->checks, i);
	}
	if (cluster->groups != NULL) {
		sim_groups_forget(cluster->groups);
	}
	cluster->copies.datasets->is_restoring = true;
	for (struct blx__item *item = blx__cursor_seek(&cursor, old, (const uint8_t *)":", 1);
		item != NULL; item = blx__cursor_next(&cursor)) {
		cluster->checks.on_change(
			&(struct blx__change){.old_item = item}, cluster->checks.data);
	}
	blx__tree_unref(old);
	(void)blx__image_each_item(image, on_restored_item, disaster);
	sim_datasets_restored(cluster->copies.datasets, disaster->awaited);
}

/* ---- the loss ------------------------------------------------------------------- */

/* value NULL: removes the key. */
static void write_key(struct sim_disaster *disaster, const char *key, size_t len, const char *value)
{
	struct blx__txn_line line = {.kind = value != NULL ? BLX__TXN_PUT : BLX__TXN_DELETE,
		.key = (const uint8_t *)key,
		.key_len = len,
		.value = (const uint8_t *)value,
		.value_len = value != NULL ? strlen(value) : 0};
	struct sim_member *leader = sim_cluster_leader(disaster->guest.cluster);
	struct blx__buf body = {0};
	struct blx__txn txn;

	if (leader != NULL) {
		sim_tell(world_of(disaster), NULL, "the operator sets %s to %s",
			key + strlen(key) + 1, value != NULL ? value : "nothing");
		blx__txn_init(&txn);
		INVARIANT(blx__txn_add(&txn, &line) == 0);
		blx__command_of_txn(&txn, &body);
		blx__txn_finish(&txn);
		sim_guest_ask(&disaster->guest, leader, BLX__OP_WRITE, &body, 1000);
	}
}

/* The leases of a run end before any operator could restore. */
static void lengthen_leases(struct sim_disaster *disaster)
{
	static const char key[] = ":config\0host.lease";
	char value[16];

	(void)snprintf(value, sizeof value, "%us",
		(unsigned)sim_between(&disaster->guest.rng, 5,
			sim_scenario_lease_max_s(disaster->guest.cluster->plan)));
	write_key(disaster, key, sizeof key - 1, value);
	sim_scenario_pass(world_of(disaster), 1500 * SIM_MS);
}

static bool has_idle_admin(struct sim_disaster *disaster)
{
	return !sim_admin_busy(disaster->admin);
}

/* Nothing starts a member that counts as gone. */
static bool is_lost(struct sim_disaster *disaster)
{
	struct sim_cluster *cluster = disaster->guest.cluster;
	bool is = !sim_users_are_busy(disaster->guests);

	for (unsigned i = 0; i < cluster->count; i++) {
		struct sim_member *host = &cluster->members[i];

		if (host->node != NULL) {
			is = false;
		} else if (host->state == SIM_MEMBER_DOWN) {
			host->state = SIM_MEMBER_GONE;
		}
	}
	return is;
}

static void host_lose(struct sim_disaster *disaster, struct sim_member *host, bool is_blackout)
{
	struct blx__rng *rng = &disaster->guest.rng;
	bool returns = host->state != SIM_MEMBER_GONE && host->state != SIM_MEMBER_NONE;

	disaster->hosts |= (unsigned)returns << host->number;
	sim_event_cancel(world_of(disaster), &host->restart);
	sim_event_cancel(world_of(disaster), &host->cut);
	if (is_blackout || !returns || sim_chance(rng, 150)) {
		sim_member_end(host, SIM_END_POWER);
		sim_manager_on_end(&host->manager, true);
	} else if (sim_chance(rng, 500)) {
		sim_member_end(host, SIM_END_KILL);
	} else {
		sim_member_stop(host);
	}
}

/* What the old cluster's records have promised has ended with them. A careful operator stops the
 * units that outlive the members. */
static void host_clear(struct sim_disaster *disaster, struct sim_member *host, bool is_careful)
{
	sim_disk_wipe(&host->env.disk);
	host->manager.written_off = false;
	for (unsigned i = 0; i < host->manager.copies->count; i++) {
		struct sim_unit *unit = &host->manager.list[i];

		unit->must_stay = false;
		unit->leased_epoch = unit->promised_epoch = 0;
		host->manager.copies->waiting_epoch[i] = 0;
		if (unit->loaded.stays && is_careful) {
			sim_unit_switch_off(unit);
		}
		if (unit->note != 0 || (sim_unit_is_active(unit) && !unit->is_foreign)) {
			disaster->unknown[host->number] |= 1U << i;
		}
	}
}

static bool cluster_lose(struct sim_disaster *disaster, bool is_blackout)
{
	struct sim_cluster *cluster = disaster->guest.cluster;
	bool is_careful = sim_chance(&disaster->guest.rng, 500);

	sim_tell(cluster->world, NULL, "the cluster is lost");
	cluster->are_guests_paused = cluster->over = true;
	for (unsigned i = 0; i < cluster->count; i++) {
		host_lose(disaster, &cluster->members[i], is_blackout);
	}
	if (!await(disaster, is_lost, "a member or a call of the old cluster does not end")) {
		return false;
	}
	cluster->over = false;
	for (unsigned i = 0; i < cluster->count; i++) {
		host_clear(disaster, &cluster->members[i], is_careful);
	}
	sim_users_reopen(disaster->guests);
	return true;
}

/* ---- what the backup cannot know ------------------------------------------------ */

static bool conflicts(const struct sim_unit *old, const struct sim_message *start)
{
	if (old->number != start->unit) {
		return old->loaded.stays && start->address[0] != '\0' &&
		       strcmp(sim_address_of(old), start->address) == 0;
	}
	return (old->has_process || old->note != 0) && (old->bound || start->exclusive);
}

/* A member touches no unit that stays until it has had a lease. It gets that when the old member's
 * lease must have ended. */
static bool has_cleaned_up(const struct sim_disaster *disaster, const struct sim_member *host)
{
	const struct sim_cluster *cluster = host->cluster;
	uint64_t joined_ns = disaster->joined_ns[host->number];
	uint64_t leased_ns = cluster->restored_ns + fence_s_of(cluster->plan) * SIM_S;

	return joined_ns != 0 &&
	       cluster->world->now_ns > sim_later_ns(joined_ns, leased_ns) + CLEANUP_NS;
}

/* SIM_EXCUSE_UNKNOWN_COPY, only for a host that is not awaited. The old copy ends here,
 * so that all judges go on. */
static void on_start(const struct sim_message *start, void *data)
{
	struct sim_disaster *disaster = data;
	struct sim_cluster *cluster = disaster->guest.cluster;

	disaster->unknown[start->manager->env->host.number] &= ~(1U << start->unit);
	for (unsigned i = 0; i < cluster->count; i++) {
		if ((disaster->awaited >> i & 1) != 0 ||
			has_cleaned_up(disaster, &cluster->members[i])) {
			continue;
		}
		for (unsigned k = 0; k < cluster->copies.count; k++) {
			struct sim_unit *old = &cluster->members[i].manager.list[k];

			if ((disaster->unknown[i] >> k & 1) != 0 && conflicts(old, start)) {
				sim_tell(cluster->world, cluster->members[i].name,
					"still runs u%u, which the backup does not know", k);
				cluster->scenario_counts[SIM_PASSED_UNKNOWN_COPY]++;
				sim_unit_switch_off(old);
			}
		}
	}
}

/* ---- the new cluster ------------------------------------------------------------ */

/* As "blixard recover" with one member. */
static int recover(struct sim_disaster *disaster, struct sim_member *host,
	const struct blx__image *backup, blx_error *error)
{
	struct blx__salvage_start start = blx__salvage_start_at(blx__image_meta(backup),
		blx__wall_ms(&host->env.env), blx__rng_u64(&disaster->guest.rng));
	struct blx__founder founder = {.name = host->name,
		.address = host->address,
		.pins = {.count = host->cluster->plan->keys_shown,
			.list = {sim_host_pin(host->number)}}};
	struct blx__found_opts opts = {.env = &host->env.env,
		.dir = "/blixard",
		.cluster = "sim",
		.name = host->name,
		.founders = &founder,
		.count = 1,
		.salt = start.salt};
	uint8_t id[BLX__CLUSTER_ID_LEN];
	struct blx__image *first = NULL;
	int rv = blx__found_cluster_id(&opts, id, error);

	start.is_restore = true;
	rv = rv != 0 ? rv : blx__salvage_rebase(backup, id, start, &first, error);
	if (rv == 0) {
		(void)blx__image_each_item(backup, on_backup_item, disaster);
		records_replace(disaster, first);
		opts.image = first;
		sim_env_enter(&host->env, true);
		rv = blx__found(&opts, error);
		sim_env_leave(&host->env);
	}
	blx__image_unref(first);
	return rv;
}

static bool first_member_start(struct sim_disaster *disaster, struct sim_member *host)
{
	const char *path = "/backup.db";
	struct blx__sources *sources = NULL;
	blx_error error = BLX_ERROR_INIT;
	int rv;

	sim_tell(world_of(disaster), host->name, "recovers from the backup");
	sim_inode_link(host->env.disk.root, path + 1, disaster->file.inode);
	sim_env_enter(&host->env, true);
	rv = blx__sources_read(&host->env.env, &path, 1, false, &sources, &error);
	sim_env_leave(&host->env);
	rv = rv != 0 ? rv : recover(disaster, host, blx__sources_image(sources), &error);
	blx__sources_destroy(sources);
	sim_inode_unlink(host->env.disk.root, path + 1);
	if (rv != 0) {
		sim_fail(world_of(disaster), "restore: %s", error.message);
		return false;
	}
	for (unsigned i = 0; i < host->cluster->count; i++) {
		host->cluster->members[i].released_id = 0; /* the ids begin again */
	}
	host->cluster->restored_ns = disaster->joined_ns[host->number] = world_of(disaster)->now_ns;
	host->state = SIM_MEMBER_DOWN;
	(void)sim_member_start(host);
	return true;
}

static bool has_leader(struct sim_disaster *disaster)
{
	return sim_cluster_leader(disaster->guest.cluster) != NULL && has_idle_admin(disaster);
}

static void host_join(struct sim_disaster *disaster, struct sim_member *host)
{
	struct sim_cluster *cluster = disaster->guest.cluster;

	for (unsigned tries = 0; host->state == SIM_MEMBER_GONE; tries++) {
		struct sim_member *leader;
		bool is_left;

		if (!await(disaster, has_leader, "nobody leads the new cluster")) {
			return;
		}
		if (tries == 5) {
			sim_fail(cluster->world, "restore: %s cannot join", host->name);
		}
		leader = sim_cluster_leader(cluster);
		/* An attempt that has failed may have left a member of that name. */
		is_left = blx__group_member_id(leader->node->group, host->name) != 0;
		(void)sim_admin_ask(
			disaster->admin, leader, is_left ? BLX__OP_REMOVE : BLX__OP_JOIN, host);
		(void)await(disaster, has_idle_admin, "a join does not end");
		if (is_left) {
			host->removed = host->manager.written_off = false;
		}
	}
	disaster->joined_ns[host->number] = cluster->world->now_ns;
}

/* Removes a host from the bits, and returns it. One with units that the backup does not know comes
 * late. */
static struct sim_member *host_take(struct sim_disaster *disaster, unsigned *bits)
{
	unsigned number;

	do {
		number = (unsigned)blx__rng_below(&disaster->guest.rng, SIM_HOSTS_MAX);
	} while ((*bits >> number & 1) == 0 ||
		 (disaster->unknown[number] != 0 && sim_chance(&disaster->guest.rng, 800)));
	*bits &= ~(1U << number);
	return &disaster->guest.cluster->members[number];
}

static void hosts_join(struct sim_disaster *disaster, unsigned left, bool is_blackout)
{
	struct sim_cluster *cluster = disaster->guest.cluster;
	struct blx__rng *rng = &disaster->guest.rng;
	unsigned fence_s = fence_s_of(cluster->plan);

	while (left != 0 && !cluster->world->failed) {
		struct sim_member *host = host_take(disaster, &left);
		bool is_late = left == 0 && !is_blackout && sim_chance(rng, 600);

		sim_scenario_pass(cluster->world,
			is_late ? sim_between(rng, fence_s - 5, fence_s + 10) * SIM_S
				: sim_spread(rng, SIM_MS, 3 * SIM_S));
		cluster->scenario_counts[SIM_RESTORES_LATE] +=
			left == 0 &&
			cluster->world->now_ns > cluster->restored_ns + fence_s * SIM_S;
		host_join(disaster, host);
	}
}

/* As "blixard node confirm-off", for one node of the backup at a time. */
static bool misses_no_host(struct sim_disaster *disaster)
{
	static struct blx__host node;
	const struct blx__record *of = blx__record_of(BLX_RECORD_HOST);
	struct sim_cluster *cluster = disaster->guest.cluster;
	struct sim_member *leader = sim_cluster_leader(cluster);

	for (char name[] = "A"; leader != NULL && name[0] <= 'Z'; name[0]++) {
		char key[] = ":nodes\0?";
		char *text;

		if (sim_record_read(leader, BLX_RECORD_HOST, name, &node) == 0 ||
			node.member != BLX__MEMBER_RECOVERED || node.former_units_off ||
			blx__group_member_id(leader->node->group, name) != 0) {
			continue;
		}
		key[sizeof ":nodes"] = name[0];
		node.former_units_off = 1;
		text = blx__record_encode(of, &node, NULL);
		write_key(disaster, key, sizeof key - 1, text);
		blx__free(text);
		sim_scenario_pass(cluster->world, 1100 * SIM_MS);
		return false;
	}
	return leader != NULL;
}

static bool have_all_nodes(struct sim_disaster *disaster)
{
	for (unsigned i = 0; !disaster->is_closed && i < SIM_HOSTS_MAX; i++) {
		if ((disaster->hosts >> i & 1) != 0 && disaster->claimed_ns[i] == 0) {
			return false;
		}
	}
	return true;
}

/* The rest of "blixard node confirm-off --former": each old host is off, or has joined. */
static void confirm_former_hosts(struct sim_disaster *disaster)
{
	struct sim_cluster *cluster = disaster->guest.cluster;

	if (!await(disaster, have_all_nodes, "a host does not get its node")) {
		return;
	}
	sim_scenario_pass(cluster->world, SIM_S);
	if (!disaster->is_closed) {
		write_key(disaster, BLX__RECOVER_FENCE_KEY, BLX__RECOVER_FENCE_LEN,
			BLX__RESTORE_CONFIRMED_TEXT);
		cluster->scenario_counts[SIM_RESTORES_CONFIRMED]++;
	}
}

/* A shutdown that the faults have begun would end a member of the new cluster. */
static bool has_no_shutdown(struct sim_disaster *disaster)
{
	const struct sim_cluster *cluster = disaster->guest.cluster;

	for (unsigned i = 0; i < cluster->count; i++) {
		if (sim_manager_shuts_down(&cluster->members[i].manager)) {
			return false;
		}
	}
	return true;
}

void sim_disaster_run(struct sim_disaster *disaster)
{
	struct sim_cluster *cluster = disaster->guest.cluster;
	struct blx__rng *rng = &disaster->guest.rng;
	bool is_blackout;
	unsigned left;

	if (cluster == NULL || !await(disaster, has_backup, "no backup succeeds without faults")) {
		return;
	}
	is_blackout = sim_chance(rng, 250);
	if (!is_blackout && sim_chance(rng, 700)) {
		lengthen_leases(disaster);
	}
	if (!await(disaster, has_no_shutdown, "a shutdown does not end") ||
		!await(disaster, has_idle_admin, "a change of the members does not end") ||
		!cluster_lose(disaster, is_blackout)) {
		return;
	}
	left = disaster->hosts;
	INVARIANT(left != 0);
	cluster->copies.on_start = on_start;
	cluster->copies.start_data = disaster;
	if (!first_member_start(disaster, host_take(disaster, &left))) {
		return;
	}
	hosts_join(disaster, left, is_blackout);
	if (is_blackout && cluster->plan->seed % 2 == 0) {
		write_key(disaster, BLX__RECOVER_FENCE_KEY, BLX__RECOVER_FENCE_LEN, NULL);
	} else if (await(disaster, misses_no_host, "a host cannot be confirmed to be off") &&
		   (is_blackout || cluster->plan->seed % 3 == 0)) {
		confirm_former_hosts(disaster);
	}
	cluster->are_guests_paused = false;
	cluster->scenario_counts[SIM_RESTORES]++;
	cluster->scenario_counts[SIM_RESTORES_BUSY] += disaster->is_busy_backup;
}

void sim_disaster_init(
	struct sim_disaster *disaster, struct sim_guests *guests, struct sim_admin *admin)
{
	const struct sim_plan *plan = guests->cluster->plan;

	*disaster = (struct sim_disaster){
		.guest = {.turn = on_turn, .answer = on_answer}, .guests = guests, .admin = admin};
	if (plan->scenario == SIM_SCENARIO_RESTORE) {
		sim_guest_init(&disaster->guest, guests, "disaster", 0);
		disaster->due_ns =
			SIM_S + blx__rng_below(&disaster->guest.rng, plan->chaos_ns * 3 / 4);
		INVARIANT(blx__tree_create(&disaster->records) == 0);
	}
}

void sim_disaster_finish(struct sim_disaster *disaster)
{
	sim_backup_file_drop(&disaster->file);
	if (disaster->records != NULL) {
		blx__tree_unref(disaster->records);
	}
}
