/* SPDX-License-Identifier: Apache-2.0 */
#include "stage_disk.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/io_fetchers.h"
#include "cluster/member/impl.h"
#include "cluster/offline/sources.h"
#include "cluster/snapshot/set_aside.h"
#include "restorer.h"
#include "sim/world/inode.h"
#include "store/machine/machine_impl.h"

#include <stdio.h>
#include <string.h>

/* From its next start on, the member has a watermark. */
static const char *do_watermark(struct sim_stage *stage, struct sim_member *member)
{
	member->has_watermark = true;
	return "";
}

/* A reboot removes the watermark of the stopped member. */
static const char *do_unmark(struct sim_stage *stage, struct sim_member *member)
{
	sim_inode_unlink(member->env.disk.root, "watermark");
	return "";
}

/* Another program takes all free space. */
static const char *do_fill(struct sim_stage *stage, struct sim_member *member)
{
	sim_disk_fill(&member->env.disk);
	return "";
}

/* The other program frees its space. */
static const char *do_free(struct sim_stage *stage, struct sim_member *member)
{
	member->env.disk.capacity = stage->plan.disk_bytes;
	return "";
}

/* Another program leaves three times the limit of the log. */
static const char *do_crowd(struct sim_stage *stage, struct sim_member *member)
{
	sim_disk_fill(&member->env.disk);
	member->env.disk.capacity += 3 * stage->plan.log_bytes;
	return "";
}

/* Until it is started again, each step of writing or fetching a snapshot takes long. */
static const char *do_slow(struct sim_stage *stage, struct sim_member *member)
{
	member->env.queues[BLX__QUEUE_WORK].pace = (struct sim_pace){70 * SIM_MS, 71 * SIM_MS};
	return "";
}

static void scratch_file(const char *name, void *data)
{
	sim_inode_write(sim_inode_child(data, name), "scratch", 7, SIM_PAGE);
}

/* Damages its snapshots. */
static const char *do_scratch(struct sim_stage *stage, struct sim_member *member)
{
	struct sim_inode *dir = sim_inode_find(member->env.disk.root, "/blixard/snapshots");

	sim_inode_each_name(dir, scratch_file, dir);
	return "";
}

static void count_part(const char *name, void *data)
{
	*(unsigned *)data += strstr(name, ".part") != NULL;
}

static const char *do_installs(struct sim_stage *stage, struct sim_member *member)
{
	uint64_t count = blx__group_counters(member->node->group)->snapshots_installed;

	return count == 0 ? "none" : count <= 2 ? "one or two" : "many";
}

/* How many snapshots has it begun to fetch without catching up, and how many parts does it keep? */
static const char *do_fetches(struct sim_stage *stage, struct sim_member *member)
{
	static char text[64];
	unsigned parts = 0;

	sim_inode_each_name(
		sim_inode_find(member->env.disk.root, "/blixard/snapshots"), count_part, &parts);
	(void)snprintf(text, sizeof text, "%u in a row, %u on disk",
		blx__fetchers_in_a_row(member->node->group), parts);
	return text;
}

/* Has it applied more entries since its snapshot than make the next one due? */
static const char *do_overdue(struct sim_stage *stage, struct sim_member *member)
{
	const struct blx__raft *raft = blx__group_raft(member->node->group);
	uint64_t entries = blx__raft_applied(raft) - blx__raft_snapshot_index(raft);

	return entries > stage->plan.snapshot_entries ? "yes" : "no";
}

static const char *do_image(struct sim_stage *stage, struct sim_member *member)
{
	sim_image_take(member);
	return "";
}

static const char *do_restore(struct sim_stage *stage, struct sim_member *member)
{
	sim_member_end(member, SIM_END_KILL);
	sim_image_restore(member);
	return "";
}

/* A start that may be refused, also after a refusal. */
static const char *do_start(struct sim_stage *stage, struct sim_member *member)
{
	member->state = member->state == SIM_MEMBER_GONE ? SIM_MEMBER_DOWN : member->state;
	return sim_member_start(member) ? "ok" : "it refuses to start";
}

/* The member may diverge. The checks of one log and of equal states would end the story. */
static const char *do_doom(struct sim_stage *stage, struct sim_member *member)
{
	stage->cluster.checks.may_fork = true;
	member->hurt = true;
	member->damaged = true;
	return "";
}

/* Its replica loses a value, as by faulty memory or a bug. */
static const char *do_spoil(struct sim_stage *stage, struct sim_member *member)
{
	struct blx__machine *machine = blx__node_machine(member->node);
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, machine->tree, NULL, 0);
	struct blx__key key;
	bool found;

	while (item != NULL && blx__key_is_system(blx__item_key(item), item->key_len)) {
		item = blx__cursor_next(&cursor);
	}
	if (item == NULL) {
		return "it has no value";
	}
	key.len = item->key_len;
	memcpy(key.bytes, blx__item_key(item), key.len);
	sim_env_enter(&member->env, false);
	(void)blx__tree_delete(&machine->tree, key.bytes, key.len, &found);
	sim_env_leave(&member->env);
	return do_doom(stage, member);
}

static const char *rebuild(struct sim_member *member, bool is_forced)
{
	int rv;

	sim_member_end(member, SIM_END_KILL);
	sim_event_cancel(member->env.world, &member->restart);
	member->state = SIM_MEMBER_DOWN;
	rv = sim_rebuild(member, is_forced);
	member->damaged = member->damaged && rv != 0;
	return rv == 0 ? "ok" : blx_strerror(rv);
}

static const char *do_rebuild(struct sim_stage *stage, struct sim_member *member)
{
	return rebuild(member, false);
}

static const char *do_force(struct sim_stage *stage, struct sim_member *member)
{
	return rebuild(member, true);
}

static void count_set_aside(const char *name, unsigned group, void *data)
{
	++*(unsigned *)data;
}

/* How many replicas does it keep from before its rebuilds? */
static const char *do_aside(struct sim_stage *stage, struct sim_member *member)
{
	static char text[16];
	unsigned count = 0;

	sim_env_enter(&member->env, true);
	(void)blx__set_aside_list(member->env.env.files, "/blixard", count_set_aside, &count, NULL);
	sim_env_leave(&member->env);
	(void)snprintf(text, sizeof text, "%u", count);
	return text;
}

/* Lists the values that a recovery from these directories on the member's disk would have. */
static const char *recover(struct sim_member *member, const char *const *paths, size_t count)
{
	static char text[128];
	const struct blx__item *item;
	struct blx__sources *sources;
	struct blx__cursor cursor;
	int rv;

	sim_env_enter(&member->env, true);
	rv = blx__sources_read(&member->env.env, paths, count, false, &sources, NULL);
	sim_env_leave(&member->env);
	if (rv != 0) {
		return blx_strerror(rv);
	}
	(void)snprintf(text, sizeof text,
		"%s:", blx__sources_losses(sources)->len > 0 ? "with losses" : "without losses");
	for (item = blx__cursor_seek(
		     &cursor, blx__image_tree(blx__sources_image(sources)), NULL, 0);
		item != NULL; item = blx__cursor_next(&cursor)) {
		size_t len = strlen(text);

		if (!blx__key_is_system(blx__item_key(item), item->key_len)) {
			(void)snprintf(text + len, sizeof text - len, " %.*s", (int)item->value_len,
				(const char *)blx__item_value(item));
		}
	}
	blx__sources_destroy(sources);
	return text;
}

/* From the directory of this stopped member. */
static const char *do_recover(struct sim_stage *stage, struct sim_member *member)
{
	return recover(member, &(const char *){"/blixard"}, 1);
}

/* From copies of all directories, with this member's as the first. */
static const char *do_gather(struct sim_stage *stage, struct sim_member *member)
{
	struct sim_inode *root = member->env.disk.root;
	unsigned count = stage->cluster.count;
	const char *paths[SIM_HOSTS_MAX] = {NULL};
	char names[SIM_HOSTS_MAX][4];
	const char *text;

	for (unsigned i = 0; i < count; i++) {
		const struct sim_member *from =
			&stage->cluster.members[(member->number + i) % count];
		struct sim_inode *copy =
			sim_inode_copy(sim_inode_find(from->env.disk.root, "/blixard"));

		(void)snprintf(names[i], sizeof names[i], "/%c", from->name[0]);
		paths[i] = names[i];
		sim_inode_link(root, names[i] + 1, copy);
		sim_inode_unref(copy);
	}
	text = recover(member, paths, count);
	for (unsigned i = 0; i < count; i++) {
		sim_inode_unlink(root, names[i] + 1);
	}
	return text;
}

/* Why would blx_node_ready_wait() wait? */
static const char *do_ready(struct sim_stage *stage, struct sim_member *member)
{
	const char *lack = member->node != NULL ? blx__node_lack(member->node) : "it is down";

	return lack != NULL ? lack : "it is ready";
}

static const char *do_alerts(struct sim_stage *stage, struct sim_member *member)
{
	const struct blx__group *group = member->node != NULL ? member->node->group : NULL;

	if (group == NULL) {
		return member->state == SIM_MEMBER_GONE ? "it refuses to start" : "it is down";
	}
	if (group->divergence.is_own) {
		return "it has diverged";
	}
	if (group->divergence.count > 0) {
		return "another member has diverged";
	}
	if (blx__compare_is_disputed(group)) {
		return "the voters differ";
	}
	return group->rollback.is_detected ? "its disk went back" : "none";
}

static const char *do_serves(struct sim_stage *stage, struct sim_member *member)
{
	const struct blx__group *group = member->node != NULL ? member->node->group : NULL;

	if (group == NULL) {
		return "it is down";
	}
	return blx__group_info(group)->lacks_access && !blx__group_info(group)->caught_up
		       ? "only administrators"
		       : "all clients";
}

/* Fails the story, because no planted fault may pass this. */
static const char *do_agree(struct sim_stage *stage, struct sim_member *member)
{
	if (!sim_replicas_agree(&stage->cluster)) {
		sim_fail(&stage->world, "silent divergence: members serve different replicas");
	}
	return "all that serve have the same";
}

/* What the member knows of the speed of each disk. */
static const char *do_speeds(struct sim_stage *stage, struct sim_member *member)
{
	static char text[128];
	size_t len = 0;

	for (unsigned i = 0; i < stage->cluster.count; i++) {
		len += (size_t)snprintf(text + len, sizeof text - len, "%s%c %s", i > 0 ? ", " : "",
			'A' + i,
			blx__disk_speed_name(
				member->node->group, blx__group_member_id(member->node->group,
							     stage->cluster.members[i].name)));
	}
	return text;
}

/* The memory of the entries that wait for the member's disk. */
static const char *do_backlog(struct sim_stage *stage, struct sim_member *member)
{
	size_t mib = member->node->group->monitor.guards.unstored_bytes >> 20;

	return mib == 0 ? "below 1 MiB" : mib < 34 ? "below 34 MiB" : "more";
}

/* The number of leaders that the member has known since its start. */
static const char *do_leaders(struct sim_stage *stage, struct sim_member *member)
{
	static char text[24];

	(void)snprintf(
		text, sizeof text, "%u", (unsigned)member->node->group->counters.leaders_seen);
	return text;
}

static const char *do_current(struct sim_stage *stage, struct sim_member *member)
{
	struct blx__currency currency = blx__group_currency(member->node->group);

	return blx__currency_is_behind(currency)    ? "it is behind"
	       : blx__currency_is_stalled(currency) ? "its cluster cannot commit"
						    : "it is current";
}

static const struct {
	const char *verb;
	const char *(*cb)(struct sim_stage *stage, struct sim_member *member);
} verbs[] = {{"watermark", do_watermark}, {"image", do_image}, {"restore", do_restore},
	{"doom", do_doom}, {"spoil", do_spoil}, {"rebuild", do_rebuild}, {"force", do_force},
	{"alerts", do_alerts}, {"serves", do_serves}, {"agree", do_agree}, {"fill", do_fill},
	{"crowd", do_crowd}, {"slow", do_slow}, {"scratch", do_scratch}, {"installs", do_installs},
	{"overdue", do_overdue}, {"fetches", do_fetches}, {"free", do_free}, {"aside", do_aside},
	{"recover", do_recover}, {"gather", do_gather}, {"start", do_start}, {"ready", do_ready},
	{"unmark", do_unmark}, {"speeds", do_speeds}, {"backlog", do_backlog},
	{"current", do_current}, {"leaders", do_leaders}};

const char *sim_stage_disk(struct sim_stage *stage, const char *verb, struct sim_member *member)
{
	size_t i;

	for (i = 0; member != NULL && i < sizeof verbs / sizeof verbs[0]; i++) {
		if (strcmp(verb, verbs[i].verb) == 0) {
			return verbs[i].cb(stage, member);
		}
	}
	return NULL;
}
