/* SPDX-License-Identifier: Apache-2.0 */
/* The helpers of two hosts copy local data, in the steps of daemons/helper/data_send.c. */
#include "datasets.h"

#include "store/record/service/data_move.h"

#include <stdio.h>
#include <string.h>

enum step { STEP_OPEN, STEP_BEGIN, STEP_PASS, STEP_SEAL_SOURCE, STEP_SEAL_TARGET };

static struct fake_dir *dir_of(const struct sim_data_order *order)
{
	return sim_dataset_find(order->set, order->helper->member->number);
}

static bool fail(struct sim_data_order *order, const char *why)
{
	(void)blx__error_set(&order->error, BLX_EFAILED, "%s", why);
	return true;
}

static const char *source_fault(const struct sim_data_order *order)
{
	const struct blx__data_dir *facts = &dir_of(order)->facts;
	enum blx__data_refusal refusal = blx__data_judge(&order->call->claim, facts);

	return refusal != BLX__DATA_PASSES ? blx__data_refusal_text(refusal)
	       : !facts->exists            ? "there is nothing to copy"
					   : NULL;
}

static const char *target_fault(const struct sim_data_order *order)
{
	const struct blx__data_dir *facts = &dir_of(order)->facts;

	if (facts->is_unmounted) {
		return "it is not mounted";
	}
	return order->call->migration->replace_disks ||
			       blx__data_is_dispensable(&order->call->claim, facts)
		       ? NULL
		       : "it has files that no move of this data has left";
}

/* Returns false if the storage takes no write. */
static bool flag(const struct sim_data_order *order, enum blx__stamp_state state, int64_t serial)
{
	const struct sim_member *member = order->helper->member;
	struct fake_dir *dir = dir_of(order);

	if (member->cluster->data_dirs.hosts[member->number].is_read_only) {
		return false;
	}
	sim_tell(member->env.world, member->name, "  %s is flagged as %s", order->set->name,
		state == BLX__STAMP_SENT ? "sent" : "partial");
	sim_dataset_touch(order->set, dir);
	sim_data_faults_aim(order->set->all, order->helper->member);
	dir->facts.file = (struct blx__stamp_file){.state = BLX__STAMP_ABSENT};
	if (state == BLX__STAMP_PARTIAL || !dir->facts.is_empty) {
		dir->facts.file = blx__data_flag(&order->call->claim, &dir->facts, state, serial);
	}
	return true;
}

/* Returns the process that listens at the address of the migration. NULL: none is reachable. */
static struct sim_data_order *receiver_of(const struct sim_data_order *send)
{
	const struct sim_member *source = send->helper->member;
	struct sim_cluster *cluster = source->cluster;
	unsigned host = (unsigned)(send->call->migration->address[0] - 'A');
	struct blx__list *link;

	if (host >= cluster->count || cluster->net.links[source->number][host].cut ||
		cluster->net.links[host][source->number].cut) {
		return NULL;
	}
	blx__list_foreach (link, &cluster->members[host].data_helper.orders) {
		struct sim_data_order *order = blx__container_of(link, struct sim_data_order, link);

		if (order->call->verb == BLX__DATA_RECEIVE && !order->has_ended &&
			strcmp(order->call->migration_id, send->call->migration_id) == 0) {
			return order;
		}
	}
	return NULL;
}

static bool begin(struct sim_data_order *send, struct sim_data_order *receive)
{
	struct fake_dir *to = dir_of(receive);

	if (target_fault(receive) != NULL) {
		return fail(send, target_fault(receive));
	}
	if (!to->facts.exists) {
		fake_data_wipe(&send->set->all->cluster->data_dirs, to);
	}
	if (!flag(receive, BLX__STAMP_PARTIAL, 0)) {
		return fail(send, "the target is read-only");
	}
	if (!send->call->migration->precopied) { /* that copy was never more than a partial one */
		sim_dataset_judge_overwrite(send->set, to, send->call->migration->replace_disks);
	}
	sim_dataset_fill(send->set, to);
	send->call->result.copied = 1;
	send->call->result.total = 2;
	send->has_progress = true;
	return false;
}

static bool seal_source(struct sim_data_order *send)
{
	int64_t serial = send->call->claim.stamp.serial;

	if (source_fault(send) != NULL || dir_of(send)->facts.file.serial != send->serial) {
		return fail(send, "the source was stamped or replaced during the copy");
	}
	send->serial = send->serial > serial ? send->serial : serial;
	return !flag(send, BLX__STAMP_SENT, send->serial) && fail(send, "the source is read-only");
}

static bool seal_target(struct sim_data_order *send, struct sim_data_order *receive)
{
	if (dir_of(receive)->facts.file.state != BLX__STAMP_PARTIAL ||
		!flag(receive, BLX__STAMP_SENT, send->serial)) {
		return fail(send, "the target cannot be sealed");
	}
	send->set->all->counters[SIM_DATA_COPIES]++;
	receive->has_ended = true;
	return true;
}

/* The real helpers keep their directories open, and notice another one at the path. */
static bool send_step(struct sim_data_order *send)
{
	struct sim_data_order *receive = receiver_of(send);

	if (send->step == STEP_OPEN) {
		send->step++;
		send->covers = send->set->covers;
		send->serial = dir_of(send)->facts.file.serial;
		return source_fault(send) != NULL && fail(send, source_fault(send));
	}
	if (receive == NULL || send->covers != send->set->covers) {
		return fail(send, "the connection or a directory was lost");
	}
	if (sim_chance(&send->helper->rng, 400)) {
		return false; /* this step takes longer */
	}
	switch (send->step++) {
	case STEP_BEGIN:
		return begin(send, receive);
	case STEP_PASS:
		dir_of(receive)->writes = dir_of(send)->writes;
		dir_of(receive)->facts.is_empty = dir_of(send)->facts.is_empty;
		return send->call->migration->state == BLX_MIGRATION_COPYING;
	case STEP_SEAL_SOURCE:
		return seal_source(send);
	default:
		return seal_target(send, receive);
	}
}

bool sim_data_transfer_step(struct sim_data_order *order)
{
	struct blx__data_result *result = &order->call->result;
	const char *fault;

	if (order->call->verb == BLX__DATA_SEND) {
		return send_step(order);
	}
	if (order->call->verb == BLX__DATA_RECEIVE) {
		order->has_progress = result->address[0] == '\0';
		result->address[0] = (char)('A' + order->helper->member->number);
		return false;
	}
	(void)snprintf(result->key, sizeof result->key, "key");
	fault = order->call->verb == BLX__DATA_CAN_SEND ? source_fault(order) : target_fault(order);
	return fault == NULL || fail(order, fault);
}
