/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the member does after each event. dispatch.c routes the requests, life.c opens the
 * member, network.c connects it, end.c stops it.
 */
#include "cluster/member/node.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "cluster/member/impl.h"
#include "cluster/group/contact.h"
#include "cluster/group/io/disk.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/group/own_write.h"
#include "cluster/group/version.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "cluster/serve/forward.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

struct blx__machine *blx__node_machine(struct blx__node *node)
{
	return blx__group_machine(node->group);
}

const struct blx__identity *blx__node_identity(const struct blx__node *node)
{
	return &node->identity;
}

bool blx__node_current_within(struct blx__node *node, uint64_t max_age_ms)
{
	return blx__group_current_within(node->group, max_age_ms);
}

struct blx__views *blx__node_views(struct blx__node *node)
{
	return node->system.refresh.views;
}

bool blx__node_lease_holds(struct blx__node *node)
{
	return blx__group_lease_holds(node->group);
}

struct blx__shards *blx__node_shards(struct blx__node *node)
{
	return &node->shards;
}

struct blx__functions *blx__node_functions(struct blx__node *node)
{
	return &node->functions;
}

struct blx__backup_stats *blx__node_backup_stats(struct blx__node *node)
{
	return &node->backups;
}

struct blx__desk *blx__node_desk(struct blx__node *node)
{
	return &node->system.desk;
}

uint64_t blx__node_age_ms(struct blx__node *node)
{
	return blx__group_age_ms(node->group);
}

int64_t blx__node_time_ms(struct blx__node *node)
{
	return blx__group_time_ms(node->group);
}

int blx__node_failed(struct blx__node *node, blx_error *error)
{
	int code;

	(void)pthread_mutex_lock(&node->view_lock);
	code = node->failure.code;
	blx__error_copy(error, &node->failure);
	(void)pthread_mutex_unlock(&node->view_lock);
	return code;
}

void blx__node_view(struct blx__node *node, struct blx__node_view *ret_view)
{
	(void)pthread_mutex_lock(&node->view_lock);
	*ret_view = node->view;
	(void)pthread_mutex_unlock(&node->view_lock);
}

/* ---- readiness ------------------------------------------------------------------- */

const char *blx__node_lack(struct blx__node *node)
{
	const char *lack;

	(void)pthread_mutex_lock(&node->view_lock);
	lack = node->view.is_failed ? "it has failed" : node->lack;
	(void)pthread_mutex_unlock(&node->view_lock);
	return lack;
}

/* The token of a voter stays until the promotion. */
static bool awaits_promotion(struct blx__group *group)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_TOKEN);
	struct blx__key key;

	return !blx__group_is_voter(group) &&
	       blx__key_child(of->what, of->dir, blx__group_own_name(group), &key, NULL) == 0 &&
	       blx__tree_get(blx__group_inside(group).tree, key.bytes, key.len) != NULL;
}

static const char *lack_of_leader(const struct blx__group *group)
{
	return blx__group_is_below_floor(group) ? "it has no leader, and waits for one with the "
						  "writes that its disk has lost"
						: "it has no leader";
}

/* Full disks still take the deletes that end their trouble, so a program must get to send them. */
static bool cannot_commit(struct blx__group *group)
{
	char names[256];

	return blx__currency_is_stalled(blx__group_currency(group)) &&
	       !blx__disk_majority_is_full(group, names, sizeof names);
}

static const char *find_lack(struct blx__node *node)
{
	const struct blx__group_info *info = blx__group_info(node->group);
	const char *lack =
		info->removed                            ? "it was removed from its cluster"
		: !blx__group_has_leader(node->group)    ? lack_of_leader(node->group)
		: !info->caught_up                       ? "it has not caught up with its leader"
		: blx__group_awaits_version(node->group) ? "its new cluster has no version yet"
		: cannot_commit(node->group)             ? "its cluster cannot commit writes"
		: blx__disk_speed_of(node->group, node->identity.id).is_hung ? "its disk hangs"
		: node->lagging.is_own          ? "it lags behind its leader"
		: awaits_promotion(node->group) ? "it is not a voter yet"
						: NULL;

	blx__modules_foreach (module, node) {
		if (lack == NULL && module->ops->lack != NULL) {
			lack = module->ops->lack(module);
		}
	}
	return lack;
}

void blx__node_note_lack(struct blx__node *node)
{
	const char *lack = find_lack(node);

	(void)pthread_mutex_lock(&node->view_lock);
	node->lack = lack;
	(void)pthread_mutex_unlock(&node->view_lock);
}

/* ---- after each event ------------------------------------------------------------ */

static void view_update(struct blx__node *node)
{
	const struct blx__group_info *info = blx__group_info(node->group);
	struct blx__node_view view = {
		.term = blx__raft_term(info->raft),
		.commit_index = blx__raft_committed(info->raft),
		.applied_index = blx__raft_applied(info->raft),
		.leader_id = info->leader,
		.is_leader = blx__group_is_leader(node->group),
		.is_caught_up = info->caught_up && !blx__group_awaits_version(node->group),
		.is_failed = info->failed,
		.is_removed = info->removed,
	};

	if (info->leader != 0) {
		(void)blx__group_member_name(
			node->group, info->leader, view.leader, sizeof view.leader);
	}
	(void)pthread_mutex_lock(&node->view_lock);
	node->view = view;
	(void)pthread_mutex_unlock(&node->view_lock);
}

static void on_settled(int code, void *data, uint64_t number)
{
	struct blx__node *node = data;

	(void)code;
	(void)number;
	INVARIANT(node->settling);
	node->settling = false;
}

/* A transaction checks only a limited number of conditions; the next one continues. If there
 * are no writes, the leader submits an empty transaction. */
static void settle_poll(struct blx__node *node)
{
	struct blx__own_write_opts opts = {.here_only = true, .cb = on_settled, .data = node};
	struct blx__txn txn;

	if (node->settling || !blx__group_is_leader(node->group) ||
		!blx__machine_behind(blx__group_machine(node->group))) {
		return;
	}
	blx__txn_init(&txn);
	node->settling = true;
	if (blx__own_write(node->group, &txn, &opts) != 0) {
		node->settling = false;
	}
	blx__txn_finish(&txn);
}

void blx__node_poll(struct blx__node *node)
{
	struct blx__group *group = node->group;
	bool changed;

	if (!blx__group_is_running(group)) {
		return;
	}
	changed = blx__group_poll(group);
	blx__refresh_poll(&node->system.refresh);
	blx__watches_poll(&node->system.watches);
	blx__channels_poll(&node->channels);
	blx__keeper_poll(&node->keeper);
	settle_poll(node);
	blx__shards_poll(&node->shards);
	blx__regions_poll(&node->regions);
	if (blx__group_catch_up(group)) {
		blx__node_wake_waiting(&node->system);
	}
	if (blx__group_version_poll(group)) {
		blx__node_wake_waiting(&node->system);
	}
	blx__access_commit_poll(&node->access_commit, group, &node->clients);
	if (node->clients.changed || changed) {
		node->clients.changed = false;
		blx__server_check_clients(node->server);
	}
	blx__modules_poll(node);
	blx__group_check_reads(group);
	view_update(node);
	blx__group_publish_role(group);
	if (changed) {
		blx__forward_take_back(group, node->shards.reports);
		blx__node_wake_waiting(&node->system);
		if (node->opts.on_change != NULL) {
			node->opts.on_change(node->opts.data);
		}
	}
	blx__group_pump_reads(group);
	blx__group_pump_writes(group);
}
