/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/rotation.h"

#include "cluster/group/group.h"
#include "cluster/group/membership/changes.h"
#include "cluster/group/membership/lost_key.h"
#include "cluster/group/membership/removed.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/time.h"
#include "core/os/tls/keys.h"
#include "core/os/tls/next_key.h"
#include "core/os/tls/tls.h"
#include "store/request/update.h"

#include <stdio.h>
#include <string.h>

/* Minimum time between two attempts of the same step, because the reason of a failure may last. */
#define REPEAT_NS (500 * (uint64_t)BLX__NS_PER_MS)

#define ASK_MS    5000

/* ---- facts ------------------------------------------------------------------------------ */

/* Returns whether this member makes its keys itself. */
static bool is_own(const struct blx__rotation *rotation)
{
	return rotation->watch->tls != NULL && !blx__group_env(rotation->group)->net->has_ca &&
	       strcmp(rotation->watch->dir, blx__group_info(rotation->group)->data_dir) == 0;
}

static void look(struct blx__rotation *rotation, struct blx__rotate_facts *ret_facts)
{
	struct blx__group *group = rotation->group;
	const struct blx__member *self = blx__group_member(group, blx__group_own_id(group));
	struct blx__rotate_facts facts = {.is_wanted = rotation->is_wanted,
		.has_next = rotation->has_next,
		.next = rotation->next,
		.is_committed = blx__changes_are_committed(group)};

	facts.has_key = blx__group_env(group)->net->has_key;
	facts.key = blx__group_env(group)->net->key;
	if (self != NULL) {
		facts.accepted = self->pins;
	}
	facts.is_known = blx__peers_unaware(blx__group_info(group)->peers,
				 facts.has_next ? &facts.next : &facts.key) == 0;
	/* This takes system calls, and each tick comes here. */
	facts.has_old_links =
		facts.has_key && blx__rotate_has_begun(&facts) &&
		blx__peers_shown_other(blx__group_info(group)->peers, &facts.key) != 0;
	*ret_facts = facts;
}

/* ---- steps on the disk --------------------------------------------------------------------- */

static void on_run(struct blx__work *work)
{
	struct blx__rotation *rotation = work->data;
	const struct blx__files *files = blx__group_env(rotation->group)->files;
	const char *dir = blx__group_info(rotation->group)->data_dir;

	switch (rotation->step) {
	case BLX__ROTATE_MAKE:
		rotation->status =
			blx__next_key_make(files, dir, &rotation->made, &rotation->failure);
		break;
	case BLX__ROTATE_INSTALL:
		rotation->status = blx__next_key_install(files, dir, &rotation->failure);
		break;
	case BLX__ROTATE_CLEAN:
		rotation->status = blx__next_key_remove(files, dir, &rotation->failure);
		break;
	default:
		IMPOSSIBLE("the other steps are not for the disk");
	}
}

static void on_done(struct blx__work *work)
{
	struct blx__rotation *rotation = work->data;
	const char *name = blx__group_own_name(rotation->group);
	char pin[BLX__PIN_TEXT_SIZE];

	PRE(rotation->is_working);

	rotation->is_working = false;
	if (rotation->status != 0) {
		rotation->why = rotation->failure;
		blx__log(BLX__LOG_WARN, "keys", "%s: replace the key: %s", name,
			rotation->why.message);
		return;
	}
	blx_error_init(&rotation->why);
	if (rotation->step == BLX__ROTATE_MAKE) {
		rotation->is_wanted = false;
		rotation->has_next = true;
		rotation->next = rotation->made;
		blx__log(BLX__LOG_INFO, "keys", "%s: the next key is %s", name,
			blx__pin_text(&rotation->next, pin));
	} else if (rotation->step == BLX__ROTATE_INSTALL) {
		blx__tls_watch_due(rotation->watch);
	} else {
		rotation->has_next = false;
	}
}

static void work_begin(struct blx__rotation *rotation)
{
	PRE(!rotation->is_working && !rotation->is_asking);

	rotation->is_working = true;
	blx__env_submit(blx__group_env(rotation->group), BLX__QUEUE_WORK, &rotation->work);
}

/* ---- steps in the configuration --------------------------------------------------------- */

/* The result is in the configuration, where the next tick finds it. */
static void on_asked(struct blx__request *request, const struct blx__response *response)
{
	struct blx__rotation *rotation = request->data;

	INVARIANT(rotation->is_asking);
	rotation->is_asking = false;
	blx__group_submit_done(rotation->group);
	if (response->code != 0) {
		(void)blx__response_error(response, &rotation->why);
		return;
	}
	blx_error_init(&rotation->why);
	if (rotation->step == BLX__ROTATE_DROP) {
		blx__log(BLX__LOG_INFO, "keys", "%s: the previous key is no longer accepted",
			blx__group_own_name(rotation->group));
	}
}

static void ask_leader(struct blx__rotation *rotation, const struct blx__pins *pins)
{
	struct blx__group *group = rotation->group;
	struct blx__update update = {.pins = *pins};

	PRE(!rotation->is_working && !rotation->is_asking);

	(void)snprintf(update.name, sizeof update.name, "%s", blx__group_own_name(group));
	blx__buf_reset(&rotation->ask_body);
	blx__update_put(&rotation->ask_body, &update);
	if (!blx__buf_ok(&rotation->ask_body)) {
		return;
	}
	rotation->ask = (struct blx__request){.op = BLX__OP_UPDATE,
		.timeout_ms = ASK_MS,
		.body = rotation->ask_body.data,
		.body_len = rotation->ask_body.len,
		.done = on_asked,
		.data = rotation,
		.subject = blx__subject_of_member(blx__group_own_name(group))};
	rotation->is_asking = true;
	blx__group_submit(group, &rotation->ask);
}

/* ---- requests --------------------------------------------------------------------------- */

/* The request has ended. The rotation continues without it. */
static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	(void)holder;
	(void)request;
}

/* Answers the waiting requests with the pin of the key. */
static void answer_all(struct blx__rotation *rotation, const struct blx__pin *key)
{
	struct blx__response response = {.body = key->bytes, .body_len = sizeof key->bytes};
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &blx__group_info(rotation->group)->desk->working) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);

		if (request->holder == &rotation->holder) {
			blx__request_finish(request, &response);
		}
	}
}

/* Returns whether this member has no key, although the configuration has one for it. */
static bool has_no_key(struct blx__group *group)
{
	const struct blx__member *own = blx__group_member(group, blx__group_own_id(group));

	return !blx__group_env(group)->net->has_key && own != NULL && own->pins.count > 0;
}

/* Returns whether this member can replace its key. If not, the request has ended. */
static bool may_rotate(const struct blx__rotation *rotation, struct blx__request *request)
{
	struct blx__group *group = rotation->group;
	const char *name = blx__group_own_name(group);

	if (blx__group_info(group)->removed) {
		blx__removed_refuse(group, request);
	} else if (rotation->watch->tls == NULL) {
		blx__request_fail(request, BLX_ENOSYS, "%s cannot encrypt", name);
	} else if (!is_own(rotation)) {
		blx__request_fail(request, BLX_EINVAL,
			"%s does not make its own key, but reads it from %.200s: write the new key "
			"and certificate to a file there, and rename it to key.pem; new "
			"connections use them after %d s",
			name, rotation->watch->dir, BLX__TLS_WATCH_MS / 1000);
	} else if (blx__group_info(group)->lost_key) {
		blx__lost_key_refuse(group, request);
	} else if (has_no_key(group)) {
		blx__request_fail(request, BLX_EINVAL,
			"%s has lost its key, and the other members accept only that key: remove "
			"it from the cluster, delete its data directory, and let it join with a "
			"new token",
			name);
	} else if (!blx__group_env(group)->net->has_key &&
		   !blx__group_info(group)->opts.insecure_transport) {
		blx__request_fail(request, BLX_EINVAL,
			"%s has no key, and with one it would refuse the plain connections of the "
			"others: restart all members with --insecure-transport first",
			name);
	} else if (!blx__group_env(group)->net->has_key && blx__group_info(group)->secret == NULL &&
		   blx__group_members(group)->count > 1) {
		blx__request_fail(request, BLX_EINVAL,
			"%s has no key, and the cluster has no secret to identify it by: stop all "
			"members, put the same new file %s (64 hexadecimal digits) in each data "
			"directory, and start them",
			name, BLX__SECRET_FILE);
	} else {
		return true;
	}
	return false;
}

void blx__rotation_add(struct blx__rotation *rotation, struct blx__request *request)
{
	struct blx__rotate_facts facts;

	if (!may_rotate(rotation, request)) {
		return;
	}
	look(rotation, &facts);
	if (!blx__rotate_has_begun(&facts)) {
		rotation->is_wanted = true;
	}
	request->maybe_applied = true; /* the rotation continues without the request */
	blx__request_hold(request, BLX__REQUEST_WORKING,
		&blx__group_info(rotation->group)->desk->working, &rotation->holder, NULL);
}

void blx__rotation_late(struct blx__rotation *rotation, struct blx__request *request)
{
	struct blx__group *group = rotation->group;
	struct blx__rotate_facts facts;
	char name[BLX__NAME_LEN_MAX + 32];
	uint64_t id;

	look(rotation, &facts);
	id = blx__peers_unaware(
		blx__group_info(group)->peers, facts.has_next ? &facts.next : &facts.key);
	if (id != 0 && !blx__peers_connected(blx__group_info(group)->peers, id)) {
		blx__request_fail(request, BLX_ETIMEOUT,
			"the new key waits for %s, which is not connected: start it, or remove it "
			"from the cluster; then the rotation continues by itself",
			blx__group_member_name(group, id, name, sizeof name));
	} else {
		blx__request_fail(request, BLX_ETIMEOUT,
			"the rotation is not finished after %u ms%s%s; it continues by itself",
			(unsigned)request->timeout_ms, rotation->why.code != 0 ? ": " : "",
			rotation->why.code != 0 ? rotation->why.message : "");
	}
}

/* ---- the regular run --------------------------------------------------------------------- */

static void take_step(struct blx__rotation *rotation, const struct blx__rotate_facts *facts)
{
	struct blx__peers *peers = blx__group_info(rotation->group)->peers;
	struct blx__pins pins;

	switch (rotation->step) {
	case BLX__ROTATE_MAKE:
	case BLX__ROTATE_INSTALL:
	case BLX__ROTATE_CLEAN:
		work_begin(rotation);
		break;
	case BLX__ROTATE_ADD:
	case BLX__ROTATE_DROP:
		pins = blx__rotate_pins(facts);
		ask_leader(rotation, &pins);
		break;
	case BLX__ROTATE_RENEW:
		blx__peers_renew(peers, blx__peers_shown_other(peers, &facts->key));
		break;
	default:
		IMPOSSIBLE("nothing is to be done then");
	}
}

void blx__rotation_tick(struct blx__rotation *rotation)
{
	struct blx__group *group = rotation->group;
	uint64_t now = blx__group_now_ns(group);
	struct blx__rotate_facts facts;
	enum blx__rotate_step step;

	if (!is_own(rotation) || blx__group_info(group)->removed || rotation->is_working ||
		rotation->is_asking || !blx__tls_watch_idle(rotation->watch)) {
		return;
	}
	look(rotation, &facts);
	step = blx__rotate_step_of(&facts);
	if (step == BLX__ROTATE_NONE && facts.has_key) {
		answer_all(rotation, &facts.key);
	} else if (step != BLX__ROTATE_NONE && step != BLX__ROTATE_WAIT &&
		   (step != rotation->step || now - rotation->step_ns >= REPEAT_NS)) {
		rotation->step = step;
		rotation->step_ns = now;
		take_step(rotation, &facts);
	}
}

bool blx__rotation_idle(const struct blx__rotation *rotation)
{
	return !rotation->is_working;
}

void blx__rotation_init(
	struct blx__rotation *rotation, struct blx__group *group, struct blx__tls_watch *watch)
{
	*rotation = (struct blx__rotation){.group = group,
		.watch = watch,
		.holder = {.forget = forget},
		.work = {.run = on_run, .done = on_done, .data = rotation}};
	blx__list_init(&rotation->work.link);
	blx__buf_init(&rotation->ask_body);
	blx_error_init(&rotation->why);
}

void blx__rotation_finish(struct blx__rotation *rotation)
{
	PRE(!rotation->is_working && !rotation->is_asking);

	blx__buf_finish(&rotation->ask_body);
}

void blx__rotation_begin(struct blx__rotation *rotation)
{
	struct blx__group *group = rotation->group;
	blx_error why = BLX_ERROR_INIT;
	int rv;

	if (!is_own(rotation)) {
		return;
	}
	rv = blx__next_key_pin(blx__group_env(group)->files, blx__group_info(group)->data_dir,
		&rotation->next, &why);
	rotation->has_next = rv == 0;
	if (rv != 0 && rv != BLX_ENOENT) {
		blx__log(BLX__LOG_WARN, "keys", "%s: the next key is ignored: %s",
			blx__group_own_name(group), why.message);
	}
}
