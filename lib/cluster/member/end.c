/* SPDX-License-Identifier: Apache-2.0 */
/* How a member stops: after a fatal failure, or step by step when requested. */
#include "cluster/group/membership/changes.h"
#include "cluster/member/impl.h"
#include "cluster/shard/life.h"
#include "core/base/assert.h"
#include "core/base/log_event.h"
#include "core/base/time.h"

#include <stdio.h>
#include <string.h>

/* Interval between checks whether a shutdown step is done. */
#define SHUT_STEP_MS 5

/* Time for the sockets to close after the deadline. */
#define SHUT_LEAVE_MS 20

/* ---- failure --------------------------------------------------------------------- */

void blx__node_fail(struct blx__node *node, const blx_error *why)
{
	(void)pthread_mutex_lock(&node->view_lock);
	if (node->failure.code == 0) {
		blx__error_copy(&node->failure, why);
	}
	(void)pthread_mutex_unlock(&node->view_lock);
	blx__group_set_failed(node->group);
	blx__shards_on_failure(&node->shards);
	blx__env_post(node->env, &node->fail_post);
}

static void on_fail_post(struct blx__post *post)
{
	struct blx__node *node = post->data;

	INVARIANT(blx__group_info(node->group)->failed); /* a failed member never recovers */
	blx__log_event(BLX__LOGGED(FAILURE, node->identity.name, .code = node->failure.code),
		"%s has stopped: %s", node->identity.name, node->failure.message);
	(void)pthread_mutex_lock(&node->view_lock);
	node->view.is_failed = true;
	node->view.is_leader = false;
	(void)pthread_mutex_unlock(&node->view_lock);
	(void)blx__channels_stop(&node->channels); /* the shutdown waits for them */
	blx__regions_stop(&node->regions);
	(void)blx__related_stop(&node->related);
	blx__shards_fail_requests(&node->shards, BLX_EUNAVAILABLE, node->failure.message);
	if (node->opts.on_change != NULL) {
		node->opts.on_change(node->opts.data);
	}
}

/* ---- shutdown -------------------------------------------------------------------- */

/*
 * Steps of the shutdown. Each one is polled until it is done: transfer leadership; close the
 * doors and end the requests; stop the modules; let the disk finish; close raft; close
 * the connections and the log; call back.
 *
 * One deadline covers all steps. After it the member is abandoned as it is. A disk that does
 * not answer, or a statement that cannot be interrupted, must not block the host program.
 */
enum shut_step {
	SHUT_TRANSFER = 0,
	SHUT_DOORS,
	SHUT_MODULES,
	SHUT_DRAIN,
	SHUT_RAFT,
	SHUT_PEERS,
	SHUT_LOG,
	SHUT_DONE
};

static void shut_next(struct blx__node *node)
{
	if (node->left) {
		return;
	}
	INVARIANT(node->shut_step < SHUT_DONE);
	node->shut_step++;
	(void)blx__timer_start_ms(node->env, &node->shut_timer, 0);
}

static void on_part_closed(void *data)
{
	shut_next(data);
}

static bool has_other_voter(const struct blx__node *node)
{
	unsigned own = blx__group_is_voter(node->group);

	return blx__members_voters(blx__group_members(node->group)) > own;
}

static void shut_transfer(struct blx__node *node)
{
	bool leads = blx__group_is_leader(node->group) && has_other_voter(node) &&
		     blx__group_has_contact(node->group);
	bool awaits_successor = blx__tend_awaits_successor(&node->system);

	if (blx__mono_ns(node->env) > node->transfer_deadline_ns ||
		(!blx__shards_hand_over(&node->shards) && !leads && !awaits_successor)) {
		shut_next(node);
		return;
	}
	if (leads && !blx__raft_transferring(blx__group_raft(node->group))) {
		(void)blx__changes_transfer_begin(node->group, 0);
	}
	(void)blx__timer_start_ms(node->env, &node->shut_timer, SHUT_STEP_MS);
}

static void shut_doors(struct blx__node *node)
{
	blx__integrity_stop(&node->integrity);
	blx__group_refuse_all(node->group);
	blx__timer_stop(node->env, &node->tick);
	(void)blx__channels_stop(&node->channels); /* a later step waits for them */
	(void)blx__related_stop(&node->related);   /* likewise */
	blx__cuts_stop(&node->cuts);
	blx__regions_stop(&node->regions);
	blx__life_stop(&node->shards);
	blx__shards_fail_requests(&node->shards, BLX_ECANCELED, "the member is stopping");
	blx__turns_finish(&node->turns);
	blx__replica_stop(&node->system);
	blx__queries_finish(&node->queries);
	if (node->server == NULL) {
		shut_next(node);
		return;
	}
	blx__server_close(node->server, on_part_closed, node);
}

/* Running services continue as long as the host lease is valid. */
static void shut_modules(void *data)
{
	struct blx__node *node = data;

	while (node->shut_module != NULL) {
		struct blx__module *module = node->shut_module;

		node->shut_module = module->next;
		if (module->ops->stop != NULL && module->ops->stop(module, shut_modules, node)) {
			return;
		}
	}
	shut_next(node);
}

static void shut_drain(struct blx__node *node)
{
	blx__group_cancel_snapshot(node->group);
	blx__wal_drain(blx__group_info(node->group)->wal);
	/* Also after a failure, because raft frees entries that the disk thread may still be
	 * reading. */
	if (blx__channels_stop(&node->channels) && blx__life_close(&node->shards) &&
		blx__replica_is_idle(&node->system) && blx__queries_idle(&node->queries) &&
		blx__group_pending(node->group, BLX__GROUP_WORK_SPACE) == 0 &&
		blx__known_idle(node->known) && blx__tls_watch_idle(&node->tls_watch) &&
		blx__rotation_idle(&node->rotation) && blx__modules_are_idle(node) &&
		blx__cuts_idle(&node->cuts) && !node->readdress.is_removing &&
		blx__related_stop(&node->related) && blx__regions_idle(&node->regions) &&
		blx__integrity_drain(&node->integrity)) {
		shut_next(node);
		return;
	}
	(void)blx__timer_start_ms(node->env, &node->shut_timer, SHUT_STEP_MS);
}

/* Closes the connections to the members, only once. */
static void peers_close(struct blx__node *node, void (*cb)(void *data))
{
	if (node->peers != NULL && !node->peers_closed) {
		node->peers_closed = true;
		blx__peers_close(node->peers, cb, node);
	}
}

/* No call can arrive any more, and none is pending. */
static void shut_end(struct blx__node *node)
{
	blx__timer_stop(node->env, &node->left_timer);
	blx__desk_close(&node->system.desk);
	node->shut_cb(node->shut_data);
}

static void on_shut_step(struct blx__timer *timer)
{
	struct blx__node *node = timer->data;

	switch ((enum shut_step)node->shut_step) {
	case SHUT_TRANSFER:
		shut_transfer(node);
		break;
	case SHUT_DOORS:
		shut_doors(node);
		break;
	case SHUT_MODULES:
		node->shut_module = node->modules;
		shut_modules(node);
		break;
	case SHUT_DRAIN:
		shut_drain(node);
		break;
	case SHUT_RAFT:
		blx__group_close(node->group, on_part_closed, node);
		break;
	case SHUT_PEERS:
		if (node->peers == NULL) {
			shut_next(node);
		} else {
			peers_close(node, on_part_closed);
		}
		break;
	case SHUT_LOG:
		blx__group_close_log(node->group, on_part_closed, node);
		break;
	case SHUT_DONE:
		blx__timer_stop(node->env, &node->shut_timer);
		shut_end(node);
		break;
	}
}

/* ---- after the deadline ---------------------------------------------------------- */

/* Appends a part to the list of unfinished work. */
static void left_add(char text[BLX__LEFT_SIZE], bool is_left, const char *what)
{
	size_t len = strlen(text);

	if (is_left) {
		(void)snprintf(text + len, BLX__LEFT_SIZE - len, "%s%s", len > 0 ? ", " : "", what);
	}
}

static void left_describe(struct blx__node *node, char text[BLX__LEFT_SIZE])
{
	unsigned pending = blx__group_pending(node->group, ~0U);

	text[0] = '\0';
	switch ((enum shut_step)node->shut_step) {
	case SHUT_TRANSFER:
		left_add(text, true, "the transfer of leadership");
		break;
	case SHUT_DOORS:
		left_add(text, true, "connections of clients");
		break;
	case SHUT_MODULES:
		left_add(text, true, "calls to the service manager");
		break;
	case SHUT_DRAIN:
		left_add(text, !blx__queries_idle(&node->queries), "a SQL statement");
		left_add(text, !blx__cuts_idle(&node->cuts), "a cut of the shards");
		left_add(text, !blx__images_idle(&node->system.images), "work on a snapshot file");
		left_add(text,
			!blx__tls_watch_idle(&node->tls_watch) ||
				!blx__rotation_idle(&node->rotation),
			"the files of its key");
		left_add(text,
			(pending & BLX__GROUP_WORK_DISK) != 0 || !blx__known_idle(node->known),
			"writes to the disk");
		left_add(text, !blx__life_close(&node->shards), "replicas of other groups");
		left_add(text, (pending & BLX__GROUP_WORK_RELEASES) != 0, "memory of old states");
		left_add(text, (pending & BLX__GROUP_WORK_REQUESTS) != 0, "its own writes");
		break;
	case SHUT_RAFT:
	case SHUT_LOG:
	case SHUT_DONE:
		left_add(text, true, "writes to the disk");
		break;
	case SHUT_PEERS:
		left_add(text, true, "connections of members");
		break;
	}
}

static void on_left_closed(void *data)
{
	(void)data;
}

/* Abandons the shutdown. Jobs on other threads continue; everything else stops here. */
static void shut_leave(struct blx__node *node)
{
	char text[BLX__LEFT_SIZE];

	PRE(!node->left);

	left_describe(node, text);
	node->left = true;
	(void)blx__error_set(&node->left_why, BLX_ETIMEOUT,
		"stop %s: not finished after %u ms, still waiting for: %s; its memory and the lock "
		"of %.80s are kept until this process ends",
		node->identity.name, (unsigned)node->shut_timeout_ms, text, node->data_dir);
	blx__log(BLX__LOG_ERROR, "node", "%s", node->left_why.message);
	blx__timer_stop(node->env, &node->shut_timer);
	blx__timer_stop(node->env, &node->tick);
	if (!blx__group_info(node->group)->closing) {
		blx__group_refuse_all(node->group);
		blx__shards_fail_requests(&node->shards, BLX_ECANCELED, "the member is stopping");
		blx__life_stop(&node->shards);
		blx__mover_stop(&node->system);
		blx__regions_stop(&node->regions);
		blx__group_stop(node->group);
		if (node->server != NULL) {
			blx__server_close(node->server, on_left_closed, node);
			blx__server_cut(node->server);
		}
	}
	(void)blx__related_stop(&node->related);
	peers_close(node, on_left_closed);
}

static void on_shut_deadline(struct blx__timer *timer)
{
	struct blx__node *node = timer->data;

	uint64_t now = blx__mono_ns(node->env);

	if (node->left) {
		shut_end(node);
	} else if (node->shut_step == SHUT_DONE) {
		on_shut_step(&node->shut_timer); /* late, but done */
	} else if (now < node->shut_deadline_ns) {
		if (node->shut_step == SHUT_DOORS && blx__group_info(node->group)->closing &&
			node->server != NULL) {
			blx__server_cut(node->server);
		}
		(void)blx__timer_start_ms(node->env, &node->left_timer,
			(node->shut_deadline_ns - now + BLX__NS_PER_MS - 1) / BLX__NS_PER_MS);
	} else {
		shut_leave(node);
		(void)blx__timer_start_ms(node->env, &node->left_timer, SHUT_LEAVE_MS);
	}
}

int blx__node_left(const struct blx__node *node, blx_error *error)
{
	blx__error_copy(error, node->left ? &node->left_why : NULL);
	return node->left ? BLX_ETIMEOUT : 0;
}

bool blx__node_hands_over(struct blx__node *node)
{
	bool waits = false;

	blx__modules_foreach (module, node) {
		if (module->ops->delays_stop != NULL &&
			module->ops->delays_stop(module, blx__mono_ns(node->env))) {
			waits = true;
		}
	}
	return waits;
}

bool blx__node_stop_hands_over(struct blx__node *node)
{
	blx__modules_foreach (module, node) {
		if (module->ops->stop_hands_over != NULL && module->ops->stop_hands_over(module)) {
			return blx__node_failed(node, NULL) == 0;
		}
	}
	return false;
}

int blx__node_hand_over_result(struct blx__node *node, blx_error *error)
{
	int rv = 0;

	blx__modules_foreach (module, node) {
		if (rv == 0 && module->ops->hand_over_result != NULL) {
			rv = module->ops->hand_over_result(module, error);
		}
	}
	return rv;
}

static void on_hand_step(struct blx__timer *timer)
{
	struct blx__node *node = timer->data;

	if (!blx__node_stop_hands_over(node) || !blx__node_hands_over(node) ||
		blx__timer_start_ms(node->env, &node->hand_timer, SHUT_STEP_MS) != 0) {
		node->shut_cb(node->shut_data);
	}
}

void blx__node_hand_over(struct blx__node *node, void (*cb)(void *data), void *data)
{
	PRE(node->shut_cb == NULL);

	node->shut_cb = cb;
	node->shut_data = data;
	on_hand_step(&node->hand_timer);
}

void blx__node_shut(struct blx__node *node, uint32_t timeout_ms, void (*cb)(void *data), void *data)
{
	PRE(cb != NULL);

	blx__timer_stop(node->env, &node->hand_timer);
	blx__group_refuse_writes(node->group);
	node->shut_cb = cb;
	node->shut_data = data;
	node->shut_timeout_ms = timeout_ms;
	node->shut_deadline_ns = blx__mono_ns(node->env) + (uint64_t)timeout_ms * BLX__NS_PER_MS;
	/* Leadership may be transferred during the first half of the time. At three quarters,
	 * clients that do not read their answers are cut off. */
	node->transfer_deadline_ns =
		node->shut_deadline_ns - (uint64_t)timeout_ms * (BLX__NS_PER_MS / 2);
	node->shut_step = SHUT_TRANSFER;
	(void)blx__timer_start_ms(node->env, &node->shut_timer, 0);
	(void)blx__timer_start_ms(node->env, &node->left_timer, timeout_ms - timeout_ms / 4);
}

void blx__node_end_init(struct blx__node *node)
{
	blx__post_init(&node->fail_post, on_fail_post, node);
	blx__timer_init(&node->hand_timer, on_hand_step, node);
	blx__timer_init(&node->shut_timer, on_shut_step, node);
	blx__timer_init(&node->left_timer, on_shut_deadline, node);
	blx_error_init(&node->left_why);
}
