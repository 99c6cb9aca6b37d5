/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/agentd/session.h"

#include "core/base/assert.h"
#include "core/base/buf.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/table.h"
#include "core/base/time.h"
#include "store/record/cluster/settings.h"
#include "systemd/agentd/message.h"

#include <stdio.h>
#include <string.h>

/* A watch or a call of the member. */
struct item {
	struct blx__table_link by_id;   /* its hash is the id of its frames */
	struct blx__table_link by_unit; /* of a watch that is allowed; for holds */
	struct blx__agentd_session *session;
	uint8_t *payload; /* owned; the texts below point into it */
	bool is_watch;
	bool is_open; /* the table of units has the watch */
	struct blx__unit_watch watch;
	struct blx__agentd_call call;
};

struct blx__agentd_session {
	struct blx__env *env;   /* borrowed */
	struct blx__conn *conn; /* borrowed; NULL: gone */
	bool has_limits;        /* the member has BLX__AGENTD_LIMITS */
	bool has_copies;        /* the member has BLX__AGENTD_COPIES */
	bool has_audits;        /* the member has BLX__AGENTD_AUDITS */
	bool has_hangs;         /* the member has BLX__AGENTD_HANGS */
	bool has_users;         /* the member has BLX__AGENTD_USERS */
	bool has_stops;         /* the member has BLX__AGENTD_STOPS */
	bool has_gates;         /* the member has BLX__AGENTD_GATES */
	struct blx__units *units;
	bool has_lists;                          /* the member has BLX__AGENTD_LISTS */
	char list_fault[BLX_ERROR_MESSAGE_SIZE]; /* as last sent */
	bool has_lacks;                          /* the member has BLX__AGENTD_LACKS */
	bool has_rules;                          /* the member has BLX__AGENTD_RULES */
	uint64_t rules_generation;               /* as last sent */
	struct blx__table items;
	struct blx__table by_unit;
	struct blx__buf out;
	uint64_t holder;  /* of its holds; 0: the member has named none */
	uint64_t holding; /* id of the hold under way; 0: none */
	struct blx__post freed;
	void (*end_cb)(void *data);
	void *end_data;
};

/* ---- answers -------------------------------------------------------------------- */

/* Sends the payload in session->out. A member that does not read its answers is dropped. */
static void answer(struct blx__agentd_session *session, enum blx__agentd_kind kind, uint64_t id)
{
	struct blx__frame frame = {.kind = (uint16_t)kind,
		.id = id,
		.payload = session->out.data,
		.len = session->out.len};

	if (session->conn != NULL &&
		(!blx__buf_ok(&session->out) || blx__conn_send(session->conn, &frame) != 0)) {
		blx__conn_close(session->conn);
	}
	blx__buf_reset(&session->out);
}

static void answer_error(struct blx__agentd_session *session, enum blx__agentd_kind kind,
	uint64_t id, const blx_error *error)
{
	blx__agentd_put_error(&session->out, error);
	answer(session, kind, id);
}

/* ---- items ---------------------------------------------------------------------- */

static struct item *item_find(const struct blx__agentd_session *session, uint64_t id)
{
	struct blx__table_link *link = blx__table_find(&session->items, id);

	return link != NULL ? blx__container_of(link, struct item, by_id) : NULL;
}

static void item_free(struct item *item)
{
	struct blx__agentd_session *session = item->session;

	if (item->by_unit.at != NULL) {
		blx__table_remove(&session->by_unit, &item->by_unit);
	}
	if (item->by_id.at != NULL) {
		blx__table_remove(&session->items, &item->by_id);
	}
	blx__agentd_call_finish(&item->call);
	blx__free(item->payload);
	blx__free(item);
}

/* Copies the payload, because the table of units needs the texts until the item ends. */
static int item_make(
	struct blx__agentd_session *session, const struct blx__frame *frame, struct item **ret_item)
{
	struct item *item;

	if (item_find(session, frame->id) != NULL ||
		session->items.count >= BLX__AGENTD_ITEMS_MAX) {
		return BLX_EPROTO;
	}
	item = blx__calloc(1, sizeof *item);
	if (item == NULL) {
		return BLX_ENOMEM;
	}
	item->session = session;
	item->payload = blx__memdup(frame->payload, frame->len);
	if (item->payload == NULL ||
		blx__table_add(&session->items, &item->by_id, frame->id) != 0) {
		item_free(item);
		return BLX_ENOMEM;
	}
	*ret_item = item;
	return 0;
}

/* ---- watches -------------------------------------------------------------------- */

static void send_unfenceable(const struct item *item, const struct blx__unit_watch *watch)
{
	blx_error error = BLX_ERROR_INIT;

	if (item->session->has_audits && watch->unfenceable[0] != '\0') {
		(void)blx__error_set(&error, BLX_EINVAL, "%s", watch->unfenceable);
		blx__agentd_put_error(&item->session->out, &error);
		answer(item->session, BLX__AGENTD_UNFENCEABLE, item->by_id.hash);
	}
}

static void on_changed(struct blx__unit_watch *watch, const blx_unit_status *status)
{
	struct item *item = watch->data;
	struct blx__unit_watch known;

	if (!item->session->has_hangs && strcmp(status->sub, BLX__SUB_HANGS) == 0) {
		return;
	}
	if (item->session->has_lacks && (watch->lacks != 0 || watch->lack_text[0] != '\0')) {
		blx__agentd_put_lacking(&item->session->out, watch);
		answer(item->session, BLX__AGENTD_LACKING, item->by_id.hash);
	}
	send_unfenceable(item, watch);
	if (item->session->has_stops && (watch->run.is_upgrading || watch->run.invocation != 0 ||
						watch->run.replaced[0] != '\0')) {
		blx__agentd_run_encode(&item->session->out, &watch->run);
		answer(item->session, BLX__AGENTD_RUN, item->by_id.hash);
	}
	if (!item->session->has_limits) {
		watch->fence_floor_ms = watch->fence_ms = 0;
	}
	if (!item->session->has_copies) {
		watch->copy_digest = 0;
	}
	known = *watch; /* the table compares run_user with the next one */
	if (!item->session->has_users) {
		known.run_user[0] = '\0';
	}
	blx__agentd_put_status(
		&item->session->out, status, item->session->has_gates ? &known : NULL);
	answer(item->session, BLX__AGENTD_STATUS, item->by_id.hash);
}

/* The gate must not allow the unit from now on. */
static void on_refused(struct blx__unit_watch *watch, const blx_error *error)
{
	struct item *item = watch->data;

	if (item->by_unit.at != NULL) {
		blx__table_remove(&item->session->by_unit, &item->by_unit);
	}
	answer_error(item->session, BLX__AGENTD_REFUSED, item->by_id.hash, error);
}

static int take_watch(struct blx__agentd_session *session, const struct blx__frame *frame)
{
	struct blx__units *units = session->units;
	blx_error error = BLX_ERROR_INIT;
	struct item *item;
	int rv = item_make(session, frame, &item);

	if (rv != 0) {
		return rv;
	}
	item->is_watch = true;
	rv = blx__agentd_get_watch(item->payload, frame->len, &item->watch);
	if (rv != 0) {
		item_free(item);
		return rv;
	}
	item->watch.changed = on_changed;
	item->watch.refused = on_refused;
	item->watch.data = item;
	item->is_open = units->ops->watch(units, &item->watch, &error) == 0;
	if (!item->is_open) {
		answer_error(session, BLX__AGENTD_REFUSED, frame->id, &error);
	}
	return !item->is_open || item->watch.is_probe
		       ? 0
		       : blx__table_add(&session->by_unit, &item->by_unit,
				 blx__table_hash(item->watch.unit, strlen(item->watch.unit)));
}

static int take_unwatch(struct blx__agentd_session *session, const struct blx__frame *frame)
{
	struct item *item = item_find(session, frame->id);

	if (item == NULL || !item->is_watch || frame->len != 0) {
		return BLX_EPROTO;
	}
	if (item->is_open) {
		session->units->ops->unwatch(session->units, &item->watch);
	}
	item_free(item);
	return 0;
}

/* ---- calls ---------------------------------------------------------------------- */

static void on_done(struct blx__unit_call *call, const blx_error *error)
{
	struct item *item = call->data;

	answer_error(item->session, BLX__AGENTD_DONE, item->by_id.hash, error);
	item_free(item);
}

static int take_call(struct blx__agentd_session *session, const struct blx__frame *frame)
{
	struct item *item;
	int rv = item_make(session, frame, &item);

	if (rv != 0) {
		return rv;
	}
	rv = blx__agentd_get_call(item->payload, frame->len, &item->call);
	if (rv != 0) {
		item_free(item);
		return rv;
	}
	item->call.unit.done = on_done;
	item->call.unit.data = item;
	blx__list_init(&item->call.unit.link);
	session->units->ops->call(session->units, &item->call.unit);
	return 0;
}

/* ---- holds ---------------------------------------------------------------------- */

/* Returns whether the member watches the unit, which the host's list has allowed. */
static bool is_watched(const struct blx__agentd_session *session, const struct blx__hold_unit *unit)
{
	struct blx__table_link *at =
		blx__table_find(&session->by_unit, blx__table_hash(unit->unit, strlen(unit->unit)));

	for (; at != NULL; at = blx__table_find_next(at)) {
		const struct item *item = blx__container_of(at, struct item, by_unit);

		if (strcmp(item->watch.unit, unit->unit) == 0 &&
			strcmp(item->watch.manager, unit->manager) == 0) {
			return true;
		}
	}
	return false;
}

static void drop_unwatched(const struct blx__agentd_session *session, struct blx__hold *hold,
	struct blx__hold_unit *units)
{
	size_t count = 0;
	size_t i;

	for (i = 0; i < hold->count; i++) {
		if (is_watched(session, &units[i])) {
			units[count++] = units[i];
		} else {
			blx__log(BLX__LOG_WARN, "agentd",
				"hold: ignored %s, which the member does not watch", units[i].unit);
		}
	}
	hold->count = count;
}

static void on_held(void *data, const blx_error *error)
{
	struct blx__agentd_session *session = data;
	uint64_t id = session->holding;

	PRE(id != 0);

	session->holding = 0;
	answer_error(session, BLX__AGENTD_HELD, id, error);
}

/* No host has a lease for longer than the longest one. */
static int check_time(
	const struct blx__agentd_session *session, const struct blx__hold *hold, blx_error *error)
{
	uint64_t max_ns = BLX__NS_PER_MS * BLX__SETTING_LEASE_MAX_MS;

	return hold->until_ns <= blx__mono_ns(session->env) + max_ns
		       ? 0
		       : blx__error_set(error, BLX_EINVAL, "hold: longer than the maximum of %d s",
				 BLX__SETTING_LEASE_MAX_MS / 1000);
}

static int take_hold(struct blx__agentd_session *session, const struct blx__frame *frame)
{
	struct blx__hold_unit *units;
	struct blx__hold hold;
	blx_error error = BLX_ERROR_INIT;
	int rv = session->holding != 0 || frame->id == 0
			 ? BLX_EPROTO
			 : blx__agentd_get_hold(frame->payload, frame->len, &hold, &units);

	if (rv != 0) {
		return rv;
	}
	session->holding = frame->id;
	hold.holder = session->holder;
	hold.done = on_held;
	hold.data = session;
	drop_unwatched(session, &hold, units);
	rv = check_time(session, &hold, &error);
	if (rv == 0) {
		rv = session->units->ops->hold(session->units, &hold, &error);
	}
	blx__free(units);
	if (rv != BLX__HOLD_LATER) {
		on_held(session, &error);
	}
	return 0;
}

/* ---- what was held here ---------------------------------------------------------- */

static void on_found(void *data, const char *manager, const char *unit)
{
	struct blx__hold_unit found = {.manager = manager, .unit = unit};

	blx__agentd_put_unit(data, &found);
}

/* Begins with an empty hold, to which on_found() adds the units. */
static void send_found(struct blx__agentd_session *session)
{
	struct blx__hold none = {.until_ns = 0};

	blx__agentd_put_hold(&session->out, &none);
	(void)session->units->ops->found(session->units, on_found, &session->out);
	answer(session, BLX__AGENTD_FOUND, 0);
}

/* ---- the host's list ------------------------------------------------------------- */

/* Follows each frame of the member, which renews its hold four times in a lease. */
static void send_list_fault(struct blx__agentd_session *session, bool is_first)
{
	struct blx__units *units = session->units;
	const char *fault = session->has_lists && units->ops->list_fault != NULL
				    ? units->ops->list_fault(units)
				    : NULL;
	blx_error error = BLX_ERROR_INIT;

	if (fault == NULL || (!is_first && strcmp(fault, session->list_fault) == 0)) {
		return;
	}
	if (fault[0] != '\0') {
		(void)blx__error_set(&error, BLX_EPERM, "%s", fault);
	}
	(void)snprintf(session->list_fault, sizeof session->list_fault, "%s", fault);
	answer_error(session, BLX__AGENTD_LIST_FAULT, 0, &error);
}

static void on_list(void *data)
{
	struct blx__agentd_session *session = data;
	struct blx__units *units = session->units;
	struct blx__list_rules rules;

	send_list_fault(session, false);
	if (session->has_rules && units->ops->list_rules != NULL &&
		units->ops->list_rules(units, &rules) == 0 &&
		rules.generation != session->rules_generation) {
		session->rules_generation = rules.generation;
		blx__buf_append(&session->out, rules.text, strlen(rules.text));
		answer(session, BLX__AGENTD_LIST_RULES, 0);
	}
}

/* ---- the session ---------------------------------------------------------------- */

int blx__agentd_session_take(struct blx__agentd_session *session, const struct blx__frame *frame)
{
	send_list_fault(session, false);
	switch (frame->kind) {
	case BLX__AGENTD_WATCH:
		return take_watch(session, frame);
	case BLX__AGENTD_UNWATCH:
		return take_unwatch(session, frame);
	case BLX__AGENTD_CALL:
		return take_call(session, frame);
	case BLX__AGENTD_HOLD:
		return take_hold(session, frame);
	case BLX__AGENTD_HOLDER:
		session->holder = frame->id;
		return frame->len == 0 ? 0 : BLX_EPROTO;
	default:
		return BLX_EPROTO;
	}
}

static void free_items(struct blx__agentd_session *session)
{
	struct blx__table_link *link;
	size_t at = 0;

	while ((link = blx__table_first(&session->items, &at)) != NULL) {
		item_free(blx__container_of(link, struct item, by_id));
	}
}

/* Runs after the last callback of the table. */
static void on_freed(struct blx__post *post)
{
	struct blx__agentd_session *session = post->data;
	void (*cb)(void *data) = session->end_cb;
	void *data = session->end_data;

	session->units->ops->destroy(session->units);
	free_items(session);
	INVARIANT(session->items.count == 0 && session->by_unit.count == 0);
	blx__table_finish(&session->items);
	blx__table_finish(&session->by_unit);
	blx__buf_finish(&session->out);
	blx__free(session);
	cb(data);
}

static void on_closed(void *data)
{
	struct blx__agentd_session *session = data;

	blx__env_post(session->env, &session->freed);
}

int blx__agentd_session_create(struct blx__env *env, blx__agentd_open open, void *data,
	struct blx__agentd_session **ret_session, blx_error *error)
{
	struct blx__agentd_session *session = blx__calloc(1, sizeof *session);
	int rv;

	if (session == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "blixard-agentd: out of memory");
	}
	rv = open(data, &session->units, error);
	if (rv != 0) {
		blx__free(session);
		return rv;
	}
	session->env = env;
	blx__buf_init(&session->out);
	blx__post_init(&session->freed, on_freed, session);
	*ret_session = session;
	return 0;
}

void blx__agentd_session_begin(
	struct blx__agentd_session *session, struct blx__conn *conn, uint64_t features)
{
	PRE(session->conn == NULL);

	session->conn = conn;
	session->has_audits = (features & BLX__AGENTD_AUDITS) != 0;
	session->has_copies = (features & BLX__AGENTD_COPIES) != 0;
	session->has_gates = (features & BLX__AGENTD_GATES) != 0;
	session->has_hangs = (features & BLX__AGENTD_HANGS) != 0;
	session->has_lists = (features & BLX__AGENTD_LISTS) != 0;
	session->has_limits = (features & BLX__AGENTD_LIMITS) != 0;
	session->has_lacks = (features & BLX__AGENTD_LACKS) != 0;
	session->has_stops = (features & BLX__AGENTD_STOPS) != 0;
	session->has_users = (features & BLX__AGENTD_USERS) != 0;
	session->has_rules = (features & BLX__AGENTD_RULES) != 0;
	send_found(session);
	send_list_fault(session, true);
	on_list(session);
	if (session->units->ops->list_follow != NULL) {
		session->units->ops->list_follow(session->units, on_list, session);
	}
}

void blx__agentd_session_end(
	struct blx__agentd_session *session, void (*cb)(void *data), void *data)
{
	PRE(session->conn != NULL);

	session->conn = NULL;
	session->end_cb = cb;
	session->end_data = data;
	session->units->ops->close(session->units, on_closed, session);
}
