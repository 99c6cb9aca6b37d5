/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/related.h"

#include "cluster/group/own_write.h"
#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <stdio.h>
#include <string.h>

#define POLL_NS (500 * BLX__NS_PER_MS)

/* A member is forgotten after this silence, which is several times the interval of the dials. */
#define SILENCE_NS (15 * BLX__NS_PER_S)

/* The pause after a write of the secret, which a quota may refuse for a long time. */
#define WRITE_PAUSE_NS (10 * BLX__NS_PER_S)

#define MEMBERS_MAX    128

static struct blx__related_member *member_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__related_member, link);
}

void blx__related_init(struct blx__related *related, struct blx__node *node)
{
	*related = (struct blx__related){.node = node};
	blx__list_init(&related->members);
	blx__list_init(&related->targets);
}

/* ---- reports --------------------------------------------------------------------- */

static void add_service(void *services, const char *name)
{
	blx__meet_list_add(services, name);
}

void blx__related_own_report(struct blx__related *related, struct blx__meet_report *ret_report)
{
	struct blx__node *node = related->node;
	const struct blx__members *members = blx__group_members(node->group);

	*ret_report = (struct blx__meet_report){.has_leader = blx__group_leader(node->group) != 0};
	memcpy(ret_report->cluster_id, node->identity.cluster_id, sizeof ret_report->cluster_id);
	memcpy(ret_report->name, node->identity.name, sizeof ret_report->name);
	memcpy(ret_report->address, node->identity.address, sizeof ret_report->address);
	for (unsigned i = 0; i < members->count; i++) {
		blx__meet_list_add(&ret_report->members, members->list[i].address);
	}
	blx__modules_foreach (module, node) {
		if (module->ops->each_running != NULL) {
			module->ops->each_running(module, add_service, &ret_report->services);
		}
	}
}

/* Finds or adds the member. NULL: it is of this cluster, or there is no space for it. */
static struct blx__related_member *member_ensure(
	struct blx__related *related, const uint8_t *cluster_id, const char *name)
{
	struct blx__related_member *member;
	struct blx__list *link;

	if (memcmp(cluster_id, related->node->identity.cluster_id, BLX__CLUSTER_ID_LEN) == 0) {
		return NULL;
	}
	blx__list_foreach (link, &related->members) {
		member = member_of(link);
		if (memcmp(member->report.cluster_id, cluster_id, BLX__CLUSTER_ID_LEN) == 0 &&
			strcmp(member->report.name, name) == 0) {
			return member;
		}
	}
	member = related->members_count < MEMBERS_MAX ? blx__calloc(1, sizeof *member) : NULL;
	if (member != NULL) {
		blx__list_push_back(&related->members, &member->link);
		related->members_count++;
	}
	return member;
}

static void member_destroy(struct blx__related *related, struct blx__related_member *member)
{
	INVARIANT(related->members_count > 0);
	related->members_count--;
	blx__list_remove(&member->link);
	blx__free(member);
}

void blx__related_hear(struct blx__related *related, const struct blx__meet_report *report)
{
	struct blx__related_member *member =
		member_ensure(related, report->cluster_id, report->name);

	if (member != NULL) {
		member->report = *report;
		member->has_reported = true;
		member->voters = 0;
		member->heard_ns = blx__mono_ns(related->node->env);
	}
}

void blx__related_hear_former(
	struct blx__related *related, const struct blx__former_member *former, bool has_shown_key)
{
	struct blx__related_member *member =
		member_ensure(related, former->cluster_id, former->server.name);

	if (member != NULL && !member->has_reported) {
		memcpy(member->report.cluster_id, former->cluster_id, BLX__CLUSTER_ID_LEN);
		memcpy(member->report.name, former->server.name, sizeof member->report.name);
		memcpy(member->report.address, former->server.address,
			sizeof member->report.address);
		member->voters = has_shown_key ? former->voters : 0;
		member->heard_ns = blx__mono_ns(related->node->env);
	}
}

static void forget_silent(struct blx__related *related, uint64_t now_ns)
{
	char cluster[BLX__CLUSTER_ID_TEXT];
	struct blx__list *link;
	struct blx__list *next;

	blx__list_foreach_safe (link, next, &related->members) {
		struct blx__related_member *member = member_of(link);

		if (now_ns - member->heard_ns >= SILENCE_NS) {
			blx__cluster_id_text(member->report.cluster_id, cluster);
			blx__log(BLX__LOG_INFO, "node",
				"%s: %s of the related cluster %s no longer answers at %s",
				related->node->identity.name, member->report.name, cluster,
				member->report.address);
			member_destroy(related, member);
		}
	}
}

/* ---- the store ------------------------------------------------------------------- */

/* After a lack of memory, the next poll reads the list again. */
static void read_former(struct blx__related *related, const struct blx__tree *tree)
{
	const struct blx__item *item =
		blx__tree_get(tree, (const uint8_t *)BLX__FORMER_KEY, BLX__FORMER_KEY_LEN);

	if (item != NULL && item->mod_revision == related->former_revision) {
		return;
	}
	blx__free(related->former);
	related->former = item != NULL ? blx__calloc(1, sizeof *related->former) : NULL;
	related->former_revision = 0;
	if (related->former != NULL && blx__former_decode(blx__item_value(item),
					       blx__item_value_len(item), related->former) == 0) {
		related->former_revision = item->mod_revision;
	}
}

static void on_secret_written(int code, void *data, uint64_t number)
{
	(void)code; /* a later poll sees whether the secret is still missing */
	(void)data;
	(void)number;
}

/* The first secret comes with the cluster version (group/version.c). This replaces a deleted one.
 */
static void ensure_secret(
	struct blx__related *related, const struct blx__tree *tree, uint64_t now_ns)
{
	struct blx__own_write_opts opts = {.here_only = true, .cb = on_secret_written};
	struct blx__group *group = related->node->group;
	uint8_t secret[BLX__SECRET_LEN];
	struct blx__txn txn;

	if (now_ns < related->write_ns || !blx__group_is_leader(group) ||
		!blx__group_info(group)->caught_up || blx__group_info(group)->stopping ||
		blx__group_version(group) < BLX__FORMAT_ANCESTRY ||
		blx__ancestry_secret(tree, secret)) {
		return;
	}
	related->write_ns = now_ns + WRITE_PAUSE_NS;
	blx__txn_init(&txn);
	if (blx__ancestry_renew(&txn, tree, related->node->env) == 0) {
		(void)blx__own_write(group, &txn, &opts);
	}
	blx__txn_finish(&txn);
}

void blx__related_tick(struct blx__related *related)
{
	struct blx__group *group = related->node->group;
	uint64_t now_ns = blx__mono_ns(related->node->env);

	if (now_ns < related->poll_ns || related->is_stopped) {
		return;
	}
	related->poll_ns = now_ns + POLL_NS;
	read_former(related, blx__group_inside(group).tree);
	ensure_secret(related, blx__group_inside(group).tree, now_ns);
	forget_silent(related, now_ns);
	blx__related_log(related);
	blx__related_dial(related);
}

void blx__related_finish(struct blx__related *related)
{
	bool is_idle = blx__related_stop(related);

	PRE(is_idle);

	while (!blx__list_empty(&related->members)) {
		member_destroy(related, member_of(related->members.next));
	}
	blx__free(related->former);
}
