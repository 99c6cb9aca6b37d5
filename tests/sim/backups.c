/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who saves backups at any member, and loads the files. A backup may fail. Otherwise it
 * has all that any member had applied when it began, and whole transactions only.
 *
 * The operator also drills a recovery: it copies the directories of all members in one moment, as
 * if all had been killed, and reads them as "blixard recover" does. The same must hold for the
 * result, which may also have writes that the running cluster never commits.
 */
#include "upkeep.h"

#include "cluster/offline/sources.h"
#include "cluster/snapshot/snapshot.h"
#include "groups.h"
#include "sim/world/inode.h"

typedef unsigned long long ull;

static struct sim_upkeep *upkeep_of(struct sim_guest *guest)
{
	return blx__container_of(guest, struct sim_upkeep, backups.caller.guest);
}

/* ---- what both must have ---- */

static uint64_t applied_revision(struct sim_cluster *cluster)
{
	const struct sim_log *log = &cluster->checks.logs[BLX__SYSTEM_GROUP];

	return log->last_index != 0 ? sim_log_applied(log, log->last_index)->revision : 0;
}

static void check_revision(struct sim_cluster *cluster, const char *what,
	const struct blx__image *image, uint64_t revision)
{
	const struct blx__image_meta *meta = blx__image_meta(image);
	const struct sim_applied *known =
		sim_log_applied(&cluster->checks.logs[BLX__SYSTEM_GROUP], meta->index);

	if (meta->revision < revision) {
		sim_fail(cluster->world,
			"old %s: it has revision %llu, and %llu was applied before", what,
			(ull)meta->revision, (ull)revision);
	} else if (cluster->groups == NULL && known != NULL &&
		   (known->state != blx__image_hash(image) || known->revision != meta->revision)) {
		sim_fail(cluster->world, "wrong %s: no member had its content at index %llu", what,
			(ull)meta->index);
	}
}

static void check_losses(struct sim_cluster *cluster, const struct blx__sources *sources)
{
	const struct blx__buf *losses = blx__sources_losses(sources);

	if (losses->len > 0) {
		sim_fail(cluster->world, "false loss: the sources are intact, but: %.*s",
			(int)losses->len, (const char *)losses->data);
	}
}

/* Each image has the same chance to be the one that is kept. */
static void offer_origin(struct sim_upkeep *upkeep, struct blx__image *image)
{
	struct sim_backups *backups = &upkeep->backups;

	if (blx__rng_below(&upkeep->rng, ++backups->origins) == 0) {
		blx__image_unref(backups->origin);
		backups->origin = blx__image_ref(image);
	}
}

static bool has_rule(const struct sim_cluster *cluster)
{
	return cluster->groups != NULL && cluster->groups->sharder.done > 0;
}

/* ---- backups ---- */

static void file_offer(struct sim_upkeep *upkeep)
{
	struct blx__env env = {.files = &upkeep->backups.disk.files};
	const char *path = "/backup.db";
	struct blx__sources *sources = NULL;
	blx_error error = BLX_ERROR_INIT;

	if (blx__sources_read(&env, &path, 1, false, &sources, &error) != 0) {
		sim_fail(upkeep->cluster->world, "no recovery: a backup is refused: %s",
			error.message);
	} else {
		check_losses(upkeep->cluster, sources);
		offer_origin(upkeep, blx__sources_image(sources));
	}
	blx__sources_destroy(sources);
}

static void file_check(struct sim_upkeep *upkeep)
{
	struct sim_backups *backups = &upkeep->backups;
	struct sim_cluster *cluster = upkeep->cluster;
	struct blx__snapshot_ctl ctl = {.files = &backups->disk.files};
	struct blx__snapshot_info info = {0};
	blx_error error = BLX_ERROR_INIT;
	struct blx__image *image = NULL;

	sim_inode_link(backups->disk.root, "backup.db", backups->file.inode);
	if (blx__snapshot_load("/backup.db", &ctl, &image, &info, &error) != 0 ||
		info.consistency != BLX__SNAPSHOT_CONFIRMED) {
		sim_fail(cluster->world, "wrong backup: it is damaged or not confirmed: %s",
			error.message);
	} else {
		sim_tell(cluster->world, backups->caller.member->name,
			"has saved a backup of revision %llu", (ull)info.meta.revision);
		check_revision(cluster, "backup", image, backups->revision);
		if (cluster->groups != NULL) {
			sim_survey_take_cut(cluster->groups, backups->deal, blx__image_tree(image));
		}
		if (backups->has_rule && cluster->plan->is_recovered_next) {
			file_offer(upkeep);
		}
	}
	upkeep->counters[SIM_UPKEEP_BACKUPS]++;
	blx__image_unref(image);
	blx__snapshot_info_finish(&info);
	sim_disk_wipe(&backups->disk);
}

static void backup_begin(struct sim_upkeep *upkeep, struct sim_member *member)
{
	struct sim_backups *backups = &upkeep->backups;
	struct sim_cluster *cluster = upkeep->cluster;
	struct sim_member *newest = &cluster->members[cluster->count - 1];
	struct blx__buf body = {0};

	/* A member that has just joined has the least. */
	if (cluster->count > cluster->plan->members && sim_member_is_up(newest) &&
		sim_chance(&upkeep->rng, 400)) {
		member = newest;
	}
	backups->revision = applied_revision(cluster);
	backups->deal = cluster->groups != NULL ? sim_books_begin(&cluster->groups->books) : 0;
	backups->has_rule = has_rule(cluster);
	sim_backup_file_begin(&backups->file);
	sim_caller_ask(&backups->caller, member, BLX__OP_SNAP_MAKE, &body);
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	struct sim_upkeep *upkeep = upkeep_of(guest);
	struct sim_backups *backups = &upkeep->backups;
	struct blx__buf body = {0};

	if (backups->file.inode == NULL) {
		if (!upkeep->is_calm) {
			backup_begin(upkeep, member);
		}
		return;
	}
	if (sim_backup_file_is_whole(&backups->file)) {
		file_check(upkeep);
	} else if (backups->file.token != 0 && sim_caller_has_member(&backups->caller)) {
		sim_backup_file_encode(&backups->file, &body);
		sim_caller_ask(&backups->caller, backups->caller.member, BLX__OP_SNAP_PIECE, &body);
		return;
	} else {
		upkeep->counters[SIM_UPKEEP_FAILED]++;
	}
	sim_backup_file_drop(&backups->file);
	sim_guest_turn_after(guest, sim_spread(&guest->rng, 100 * SIM_MS, 1500 * SIM_MS));
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_backups *backups = &upkeep_of(guest)->backups;

	if (response == NULL || response->code != 0) {
		sim_caller_note_failure(&backups->caller, response);
		backups->file.token = 0;
	} else if (!sim_backup_file_take(&backups->file, response)) {
		sim_fail(guest->cluster->world, "wrong backup: an answer is malformed");
	}
	sim_guest_turn_after(guest, SIM_US);
}

/* ---- recovery from the directories ---- */

/* A deal has taken effect if it was acknowledged, or if a group or the image has a part of it. */
static bool is_due(const struct sim_books *books, const uint32_t *values, uint32_t id)
{
	const struct sim_deal *deal = &books->deals[id];
	unsigned i = 0;

	while (i < books->accounts && values[i] != id) {
		i++;
	}
	return i < books->accounts || deal->applied != 0 || (deal->ended != 0 && !deal->is_denied);
}

/* Each account has its latest value, or one that no member has applied yet. */
static void check_accounts(struct sim_groups *groups, const struct blx__tree *tree)
{
	const struct sim_books *books = &groups->books;
	uint32_t values[SIM_ACCOUNTS_MAX] = {0};
	unsigned ahead = 0;
	int sum = 0;
	uint32_t id;
	unsigned i;

	sim_survey_read(groups, tree, values);
	for (i = 0; i < books->accounts; i++) {
		const struct sim_deal *deal = &books->deals[values[i]];

		if ((deal->applied >> i & 1) == 0) {
			ahead |= 1u << i;
		} else if (values[i] != books->latest[i]) {
			sim_fail(books->world, "old recovery: account %u has deal %u, and not %u",
				i, values[i], books->latest[i]);
		}
		sum += deal->balance[i] - SIM_BALANCE;
	}
	for (id = 1; id < books->count; id++) {
		unsigned missing = books->deals[id].writes & ~books->deals[id].applied & ~ahead;

		if (missing != 0 && is_due(books, values, id)) {
			sim_fail(books->world, "torn recovery: the accounts %#x lack deal %u",
				missing, id);
		}
	}
	if (sum != 0) {
		sim_fail(books->world, "torn recovery: the bank is off by %d", sum);
	}
}

static size_t dirs_copy(struct sim_upkeep *upkeep, char names[][4], const char **ret_paths)
{
	size_t count = 0;
	unsigned i;

	for (i = 0; i < upkeep->cluster->count; i++) {
		const struct sim_member *member = &upkeep->cluster->members[i];
		struct sim_inode *root = member->env.disk.root;
		struct sim_inode *copy;

		if (sim_inode_find(root, "/blixard/member.json") == NULL) {
			continue;
		}
		copy = sim_inode_copy(sim_inode_find(root, "/blixard"));
		sim_inode_link(upkeep->backups.disk.root, member->name, copy);
		sim_inode_unref(copy);
		(void)snprintf(names[count], sizeof names[count], "/%c", member->name[0]);
		ret_paths[count] = names[count];
		count++;
	}
	return count;
}

static void sources_check(struct sim_upkeep *upkeep, const struct blx__sources *sources)
{
	struct sim_cluster *cluster = upkeep->cluster;
	struct blx__image *image = blx__sources_image(sources);

	check_losses(cluster, sources);
	check_revision(cluster, "recovery", image, applied_revision(cluster));
	if (cluster->groups != NULL) {
		check_accounts(cluster->groups, blx__image_tree(image));
	}
	if (has_rule(cluster)) {
		offer_origin(upkeep, image);
	}
}

static void on_drill(struct sim_event *event)
{
	struct sim_upkeep *upkeep = event->data;
	struct sim_world *world = upkeep->cluster->world;
	struct blx__env env = {.files = &upkeep->backups.disk.files};
	struct blx__sources *sources = NULL;
	blx_error error = BLX_ERROR_INIT;
	const char *paths[SIM_HOSTS_MAX];
	char names[SIM_HOSTS_MAX][4];
	size_t count;

	if (upkeep->is_calm) {
		return;
	}
	sim_tell(world, NULL, "the operator recovers from copies of all directories");
	count = dirs_copy(upkeep, names, paths);
	if (blx__sources_read(&env, paths, count, false, &sources, &error) != 0) {
		sim_fail(world, "no recovery: %s", error.message);
	} else {
		sources_check(upkeep, sources);
	}
	upkeep->counters[SIM_UPKEEP_DRILLS]++;
	blx__sources_destroy(sources);
	sim_disk_wipe(&upkeep->backups.disk);
	sim_event_after(world, event, sim_between(&upkeep->rng, 100 * SIM_MS, 4 * SIM_S));
}

/* ---- the whole ---- */

void sim_backups_init(struct sim_upkeep *upkeep, struct sim_guests *guests)
{
	struct sim_backups *backups = &upkeep->backups;
	struct sim_world *world = upkeep->cluster->world;

	backups->caller.guest = (struct sim_guest){.turn = on_turn, .answer = on_answer};
	sim_guest_init(&backups->caller.guest, guests, "backups", 0);
	sim_disk_init(&backups->disk, world, "backups", SIM_HOSTS_MAX);
	backups->disk.open = true;
	sim_event_init(&backups->drill, on_drill, upkeep);
	sim_event_after(world, &backups->drill, sim_between(&upkeep->rng, 100 * SIM_MS, 3 * SIM_S));
}

void sim_backups_finish(struct sim_backups *backups)
{
	sim_event_cancel(backups->disk.world, &backups->drill);
	sim_backup_file_drop(&backups->file);
	blx__image_unref(backups->origin);
	sim_disk_finish(&backups->disk);
}
