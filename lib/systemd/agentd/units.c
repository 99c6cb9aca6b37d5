/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/agentd/units.h"

#include "core/base/assert.h"
#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/table.h"
#include "store/record/input/delivery.h"
#include "store/record/table/names.h"
#include "store/record/service/unit_of.h"
#include "systemd/agentd/dial.h"
#include "systemd/agentd/message.h"
#include "systemd/units/carrier.h"
#include "systemd/units/parts.h"
#include "store/record/table/words.h"

#include <stdio.h>
#include <string.h>

#define NO_DISKS                                                                                   \
	"blixard-agentd is too old to keep late writes from its shared disks: restart "            \
	"blixard-agentd"

#define NO_PARTS                                                                                   \
	"blixard-agentd is older than the member and knows no data or parts: restart "             \
	"blixard-agentd"

/* A watch, or a call that blixard-agentd has not answered. */
struct item {
	struct blx__list link;              /* in watches, calls or ended */
	struct blx__table_link by_id;       /* its hash is the id of its frames */
	struct blx__agentd_lacking lacking; /* for the next status */
	struct blx__unit_run_facts run;     /* likewise */
	struct blx__carrier carrier;   /* blixard-agentd has no network, so the member follows it */
	blx_unit_status status;        /* the last one */
	struct blx__unit_watch *watch; /* borrowed; NULL: a call */
	struct blx__unit_call *call;   /* borrowed; NULL: a watch */
	blx_error error; /* of a call that has ended; of a watch, BLX__AGENTD_UNFENCEABLE */
};

struct far_units {
	struct blx__units units; /* first */
	struct blx__env *env;    /* borrowed */
	struct blx__agentd_dial dial;
	uint64_t last_id;
	struct blx__table items;  /* all watches, and the calls under way */
	struct blx__list watches; /* whose state is known, or will be reported */
	struct blx__list untold;  /* watches that must be told that there is no connection */
	struct blx__list calls;
	struct blx__list ended; /* calls */
	struct blx__post post;  /* reports what could not be reported at once */
	struct blx__buf out;    /* the payload being written */
	struct blx__buf found;  /* payload of BLX__AGENTD_FOUND; empty: it has not come */
	blx_error list_fault;   /* of BLX__AGENTD_LIST_FAULT */
	bool knows_list;        /* that has come on this connection */
	char *rules;            /* owned; of BLX__AGENTD_LIST_RULES; NULL: none have come */
	uint64_t rules_generation;
	bool knows_rules; /* they have come on this connection */
	uint64_t holding; /* id of the hold under way; 0: none */
	void (*held_cb)(void *data, const blx_error *error);
	void *held_data;
	void (*close_cb)(void *data);
	void *close_data;
};

static struct far_units *far_of(struct blx__units *units)
{
	return (struct far_units *)units;
}

static struct item *item_of(struct blx__list *link)
{
	return blx__container_of(link, struct item, link);
}

static void say(struct far_units *far, enum blx__agentd_kind kind, uint64_t id)
{
	blx__agentd_dial_send(&far->dial, (uint16_t)kind, id, &far->out);
	blx__buf_reset(&far->out);
}

/* An older blixard-agentd would close the connection. It gets no start with an address either. */
static void say_watch(struct far_units *far, const struct item *item)
{
	struct blx__unit_watch watch = *item->watch;

	watch.address = far->dial.has_gates ? watch.address : NULL;
	watch.user = far->dial.has_users ? watch.user : NULL;
	watch.exclusive = watch.exclusive && far->dial.has_audits;
	watch.parts = far->dial.has_parts ? watch.parts : (struct blx__unit_parts){.count = 0};
	if (!far->dial.has_privileges) {
		watch.privileges = (struct blx__privileges){.groups_count = 0};
	}
	blx__agentd_put_watch(&far->out, &watch);
	say(far, BLX__AGENTD_WATCH, item->by_id.hash);
}

/* ---- watches and calls ---------------------------------------------------------- */

static struct item *item_make(struct far_units *far, struct blx__list *list)
{
	struct item *item = blx__calloc(1, sizeof *item);

	if (item == NULL || blx__table_add(&far->items, &item->by_id, far->last_id + 1) != 0) {
		blx__free(item);
		return NULL;
	}
	far->last_id++;
	blx__list_init(&item->link);
	blx__list_push_back(list, &item->link);
	return item;
}

static void item_free(struct far_units *far, struct item *item)
{
	blx__carrier_end(&item->carrier);
	blx__table_remove(&far->items, &item->by_id);
	blx__list_remove(&item->link);
	blx__free(item);
}

static struct item *item_find(const struct far_units *far, uint64_t id)
{
	struct blx__table_link *link = blx__table_find(&far->items, id);

	return link != NULL ? blx__container_of(link, struct item, by_id) : NULL;
}

/* Sets the results of a watch that nothing has confirmed. */
static void set_unconfirmed(struct blx__unit_watch *watch)
{
	watch->is_gate_pending = watch->gated;
	watch->is_gate_volatile = false;
	watch->stays = false;
	watch->copy_digest = 0;
	watch->run_user[0] = '\0';
	watch->run_uid = 0;
	watch->run = (struct blx__unit_run_facts){.is_upgrading = false};
	watch->is_allowed = false;
	watch->lacks = 0;
	watch->lack_text[0] = '\0';
}

/* Reports that the state of a unit is unknown, or why this host does not allow it. */
static void tell_away(struct far_units *far, struct blx__unit_watch *watch)
{
	blx_unit_status status;

	if (far->dial.refused.code != 0 && !watch->is_probe && watch->refused != NULL) {
		watch->refused(watch, &far->dial.refused);
		return;
	}
	memset(&status, 0, sizeof status);
	status.size = sizeof status;
	set_unconfirmed(watch);
	watch->changed(watch, &status);
}

/* A callback may end any watch, and begin others. */
static void tell_untold(struct far_units *far)
{
	struct blx__list *link;

	while ((link = blx__list_pop_front(&far->untold)) != NULL) {
		blx__list_push_back(&far->watches, link);
		item_of(link)->lacking.lacks = 0;
		item_of(link)->run = (struct blx__unit_run_facts){.is_upgrading = false};
		item_of(link)->status.active = BLX_UNIT_LOST;
		tell_away(far, item_of(link)->watch);
	}
}

static void call_end(struct far_units *far, struct item *item, const blx_error *error)
{
	PRE(item->call != NULL);

	item->error = *error;
	blx__table_remove(&far->items, &item->by_id);
	blx__list_remove(&item->link);
	blx__list_push_back(&far->ended, &item->link);
	blx__env_post(far->env, &far->post);
}

static void call_fail(struct far_units *far, struct item *item, int code, const char *text)
{
	blx_error error = BLX_ERROR_INIT;

	(void)blx__error_set(&error, code, "%s: %s", item->call->unit, text);
	call_end(far, item, &error);
}

static void calls_fail(struct far_units *far, int code, const char *text)
{
	while (!blx__list_empty(&far->calls)) {
		call_fail(far, item_of(far->calls.next), code, text);
	}
}

static void held(struct far_units *far, const blx_error *error)
{
	PRE(far->holding != 0);

	far->holding = 0;
	far->held_cb(far->held_data, error);
}

static void maybe_closed(void *data);

static void on_post(struct blx__post *post)
{
	struct far_units *far = post->data;
	struct blx__list *link;

	while ((link = blx__list_pop_front(&far->ended)) != NULL) {
		struct item *item = item_of(link);
		struct blx__unit_call *call = item->call;
		blx_error error = item->error;

		blx__free(item);
		call->done(call, &error);
	}
	tell_untold(far);
	maybe_closed(far);
}

/* ---- messages ------------------------------------------------------------------- */

static void on_carrier(void *data)
{
	struct item *item = data;
	blx_unit_status status = item->status;

	if (status.active != BLX_UNIT_LOST) {
		blx__carrier_tell(&item->carrier, &item->watch->lacks, item->watch->lack_text);
		item->watch->changed(item->watch, &status);
	}
}

static void take_lacking(struct item *item)
{
	struct blx__unit_watch *watch = item->watch;

	if (item->lacking.lacks != 0 || item->lacking.lack_text[0] != '\0') {
		watch->lacks = item->lacking.lacks;
		memcpy(watch->lack_text, item->lacking.lack_text, sizeof watch->lack_text);
		item->lacking = (struct blx__agentd_lacking){.lacks = 0};
	}
	blx__carrier_tell(&item->carrier, &watch->lacks, watch->lack_text);
}

static int on_status(const struct far_units *far, struct item *item, const struct blx__frame *frame)
{
	blx_unit_status status;
	char vm[BLX_NAME_SIZE];
	int rv;

	set_unconfirmed(item->watch);
	(void)snprintf(item->watch->unfenceable, sizeof item->watch->unfenceable, "%.255s",
		item->error.message);
	item->error.message[0] = '\0';
	rv = blx__agentd_get_status(
		frame->payload, frame->len, &status, far->dial.has_gates ? item->watch : NULL);
	if (!far->dial.has_parts && blx__unit_parts_any(&item->watch->parts)) {
		item->watch->is_gate_pending = item->watch->gated;
		memcpy(item->watch->unfenceable, NO_PARTS, sizeof NO_PARTS);
	} else if (!far->dial.has_disks && blx__vm_of_unit(item->watch->unit, vm)) {
		memcpy(item->watch->unfenceable, NO_DISKS, sizeof NO_DISKS);
	}
	if (rv == 0) {
		item->status = status;
		blx__carrier_refresh(&item->carrier, &status);
		take_lacking(item);
		item->watch->run = item->run;
		item->run = (struct blx__unit_run_facts){.is_upgrading = false};
		item->watch->changed(item->watch, &status);
	}
	return rv;
}

static int on_refused(struct item *item, const struct blx__frame *frame)
{
	blx_error error;
	int rv = blx__agentd_get_error(frame->payload, frame->len, &error);

	if (rv == 0 && error.code == 0) {
		return BLX_EPROTO;
	}
	if (rv == 0 && item->watch->refused != NULL) {
		item->watch->refused(item->watch, &error);
	}
	return rv;
}

static int on_done(struct far_units *far, struct item *item, const struct blx__frame *frame)
{
	blx_error error;
	int rv = blx__agentd_get_error(frame->payload, frame->len, &error);

	if (rv == 0) {
		call_end(far, item, &error);
	}
	return rv;
}

static int on_held(struct far_units *far, const struct blx__frame *frame)
{
	blx_error error;
	int rv = frame->id == far->holding && far->holding != 0
			 ? blx__agentd_get_error(frame->payload, frame->len, &error)
			 : BLX_EPROTO;

	if (rv == 0) {
		held(far, &error);
	}
	return rv;
}

/* Keeps the message until it is asked for. */
static int on_found(struct far_units *far, const struct blx__frame *frame)
{
	struct blx__hold list;
	struct blx__hold_unit *units;
	int rv = blx__agentd_get_hold(frame->payload, frame->len, &list, &units);

	if (rv == 0) {
		blx__free(units);
		blx__buf_reset(&far->found);
		blx__buf_append(&far->found, frame->payload, frame->len);
		rv = blx__buf_ok(&far->found) ? 0 : BLX_ENOMEM;
	}
	return rv;
}

static int on_rules(struct far_units *far, const struct blx__frame *frame)
{
	char *rules = blx__strndup(frame->len > 0 ? (const char *)frame->payload : "", frame->len);

	if (rules == NULL) {
		return BLX_ENOMEM;
	}
	far->rules_generation += far->rules == NULL || strcmp(rules, far->rules) != 0;
	blx__free(far->rules);
	far->rules = rules;
	far->knows_rules = true;
	return 0;
}

/* An answer about a watch that has ended meanwhile is dropped. */
static int on_frame(const struct blx__frame *frame, void *data)
{
	struct far_units *far = data;
	struct item *item = item_find(far, frame->id);
	bool is_watch = item != NULL && item->watch != NULL;

	switch (frame->kind) {
	case BLX__AGENTD_STATUS:
		return is_watch ? on_status(far, item, frame) : 0;
	case BLX__AGENTD_LACKING:
		return is_watch
			       ? blx__agentd_get_lacking(frame->payload, frame->len, &item->lacking)
			       : 0;
	case BLX__AGENTD_RUN:
		return is_watch ? blx__agentd_run_decode(frame->payload, frame->len, &item->run)
				: 0;
	case BLX__AGENTD_UNFENCEABLE:
		return is_watch ? blx__agentd_get_error(frame->payload, frame->len, &item->error)
				: 0;
	case BLX__AGENTD_REFUSED:
		return is_watch ? on_refused(item, frame) : 0;
	case BLX__AGENTD_DONE:
		return item != NULL && !is_watch ? on_done(far, item, frame) : BLX_EPROTO;
	case BLX__AGENTD_HELD:
		return on_held(far, frame);
	case BLX__AGENTD_LIST_FAULT:
		far->knows_list = true;
		return blx__agentd_get_error(frame->payload, frame->len, &far->list_fault);
	case BLX__AGENTD_LIST_RULES:
		return on_rules(far, frame);
	case BLX__AGENTD_FOUND:
		return on_found(far, frame);
	default:
		return BLX_EPROTO;
	}
}

/* ---- the connection ------------------------------------------------------------- */

static void on_open(void *data)
{
	struct far_units *far = data;
	struct blx__list *at;

	PRE(blx__list_empty(&far->calls)); /* they ended with the last connection */

	blx__buf_reset(&far->found);
	far->knows_list = !far->dial.has_lists;
	far->knows_rules = false;
	far->list_fault = (blx_error)BLX_ERROR_INIT;
	blx__list_splice(&far->watches, &far->untold);
	blx__list_foreach (at, &far->watches) {
		say_watch(far, item_of(at));
	}
}

/* The units are reported as lost before the hold fails. Otherwise their last state would look
 * like that of units that run without a hold, and they would be stopped. */
static void on_lost(const blx_error *why, void *data)
{
	struct far_units *far = data;
	blx_error error = BLX_ERROR_INIT;

	calls_fail(far, BLX_ECONNECT,
		"the connection to blixard-agentd was lost; the operation may still complete");
	blx__list_splice(&far->untold, &far->watches);
	tell_untold(far);
	if (far->holding != 0) {
		(void)blx__error_set(&error, BLX_ECONNECT,
			"hold: the connection to blixard-agentd was lost: %s", why->message);
		held(far, &error);
	}
}

static const struct blx__agentd_dial_cbs dial_cbs = {
	.on_open = on_open, .on_frame = on_frame, .on_lost = on_lost, .on_closed = maybe_closed};

/* ---- the table ------------------------------------------------------------------ */

static int check(const char *manager, const char *unit, blx_error *error)
{
	int rv = blx__unit_name_check(unit, error);

	if (rv != 0) {
		return rv;
	}
	if (manager[0] != '\0' &&
		(!blx__manager_name_ok(manager) || strcmp(manager, "user") == 0)) {
		return blx__error_set(error, BLX_EINVAL,
			"%s: service manager \"%.40s\": must be \"system\" or \"user:UID\" with "
			"blixard-agentd",
			unit, manager);
	}
	return 0;
}

/* An older blixard-agentd binds each exclusive unit, which is safe, delays no shutdown, notes
 * no digest, and starts a unit that ends while it is bound. */
static void put_call(struct far_units *far, const struct blx__unit_call *call)
{
	struct blx__unit_call known = *call;
	struct blx__unit_setup setup;

	if (call->setup != NULL) {
		setup = *call->setup;
		setup.stays = setup.stays && far->dial.has_gates;
		setup.shutdown_delay_ms = far->dial.has_gates ? setup.shutdown_delay_ms : 0;
		setup.copy_digest = far->dial.has_copies ? setup.copy_digest : 0;
		setup.only_binds = setup.only_binds && far->dial.has_binds;
		setup.disks_count = far->dial.has_disks ? setup.disks_count : 0;
		known.setup = &setup;
	}
	blx__agentd_put_call(&far->out, &known);
}

static bool needs_files(const struct blx__unit_call *call)
{
	const struct blx__unit_setup *setup = call->setup;
	struct blx__delivery delivery;

	return call->verb == BLX__UNIT_UPDATE ||
	       (setup != NULL && setup->inputs != NULL &&
		       blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) == 0 &&
		       delivery.has_files);
}

static bool needs_privileges(const struct blx__unit_setup *setup)
{
	struct blx__delivery delivery;

	return setup != NULL && setup->inputs != NULL &&
	       blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) == 0 &&
	       (delivery.has_secret_env || BLX__HAS_PRIVILEGES(&delivery.privileges));
}

static bool needs_parts(const struct blx__unit_call *call)
{
	return call->verb == BLX__UNIT_PREPARE || call->verb == BLX__UNIT_HALT ||
	       (call->setup != NULL && blx__unit_parts_any(&call->setup->parts));
}

static void op_call(struct blx__units *units, struct blx__unit_call *call)
{
	struct far_units *far = far_of(units);
	struct item *item = item_make(far, &far->calls);
	blx_error error = BLX_ERROR_INIT;

	if (item == NULL) {
		error.code = BLX_ENOMEM; /* the only result that is reported inside the call */
		call->done(call, &error);
		return;
	}
	item->call = call;
	if (check(call->manager, call->unit, &error) != 0) {
		call_end(far, item, &error);
	} else if (far->dial.closing) {
		call_fail(far, item, BLX_ECANCELED, "the handle is closed");
	} else if (!far->dial.is_open) {
		call_fail(far, item, BLX_ECONNECT, "blixard-agentd cannot be reached");
	} else if (call->verb == BLX__UNIT_RELEASE && !far->dial.has_gates) {
		call_fail(far, item, BLX_EVERSION,
			"blixard-agentd is older than the member and cannot release a unit: "
			"restart "
			"blixard-agentd");
	} else if (!far->dial.has_gates &&
		   (call->verb == BLX__UNIT_CHECK ||
			   (call->setup != NULL && call->setup->watchdog_ms != 0))) {
		call_fail(far, item, BLX_EVERSION,
			"blixard-agentd is older than the member and knows no checks: restart "
			"blixard-agentd");
	} else if (!far->dial.has_gates && call->setup != NULL && call->setup->address != NULL) {
		call_fail(far, item, BLX_EVERSION,
			"blixard-agentd is older than the member and knows no addresses: restart "
			"it");
	} else if (call->setup != NULL && call->setup->inputs != NULL && !far->dial.has_inputs) {
		call_fail(far, item, BLX_EVERSION,
			"blixard-agentd is too old for env, secrets, files and enforce: restart "
			"blixard-agentd");
	} else if (!far->dial.has_files && needs_files(call)) {
		call_fail(far, item, BLX_EVERSION,
			"blixard-agentd is too old for owners, modes, templates and reloads: "
			"restart blixard-agentd");
	} else if (call->setup != NULL && !far->dial.has_long_commands &&
		   blx__argv_is_long(call->setup->argv, BLX__SHORT_WORDS_MAX)) {
		call_fail(far, item, BLX_EVERSION,
			"blixard-agentd is too old for a command of more than 16 words, or with a "
			"word of more than 255 bytes: restart blixard-agentd");
	} else if (call->verb == BLX__UNIT_CHECK && call->setup->inputs != NULL &&
		   !far->dial.has_fence_agents) {
		call_fail(far, item, BLX_EVERSION,
			"blixard-agentd is too old for fence agents: restart blixard-agentd");
	} else if (call->setup != NULL && call->setup->user != NULL && !far->dial.has_users) {
		call_fail(far, item, BLX_EVERSION,
			"blixard-agentd is too old for a user or a delivered program: restart "
			"blixard-agentd");
	} else if (call->setup != NULL && call->setup->user == NULL &&
		   call->setup->program_sha256 != NULL) {
		call_fail(far, item, BLX_EPERM, "a delivered program needs a user");
	} else if (!far->dial.has_privileges && needs_privileges(call->setup)) {
		call_fail(far, item, BLX_EVERSION,
			"blixard-agentd is too old for state_directory, groups, privileged_ports "
			"and secret_env: restart blixard-agentd");
	} else if (!far->dial.has_parts && needs_parts(call)) {
		call_fail(far, item, BLX_EVERSION, NO_PARTS);
	} else {
		put_call(far, call);
		say(far, BLX__AGENTD_CALL, item->by_id.hash);
	}
}

static bool op_tidy(struct blx__units *units, struct blx__unit_call *call)
{
	const struct far_units *far = far_of(units);

	if (far->dial.is_open && !far->dial.has_lists) {
		return false;
	}
	op_call(units, call);
	return true;
}

static bool op_prepare_stop(struct blx__units *units, struct blx__unit_call *call)
{
	const struct far_units *far = far_of(units);

	if (far->dial.is_open && !far->dial.has_stops) {
		return false;
	}
	op_call(units, call);
	return true;
}

static const char *op_list_fault(struct blx__units *units)
{
	const struct far_units *far = far_of(units);

	return far->dial.is_open && far->knows_list ? far->list_fault.message : NULL;
}

static int op_list_rules(struct blx__units *units, struct blx__list_rules *ret_rules)
{
	const struct far_units *far = far_of(units);

	if (!far->dial.is_open || !far->knows_rules) {
		return far->dial.is_open && !far->dial.has_rules ? BLX_ENOSYS : BLX_EBUSY;
	}
	*ret_rules = (struct blx__list_rules){far->rules, far->rules_generation};
	return 0;
}

static int op_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	struct far_units *far = far_of(units);
	int rv = check(watch->manager, watch->unit, error);
	struct item *item;

	PRE(!far->dial.closing);

	if (rv != 0) {
		return rv;
	}
	item = item_make(far, far->dial.is_open ? &far->watches : &far->untold);
	if (item == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "watch %s: out of memory", watch->unit);
	}
	item->watch = watch;
	watch->impl = item;
	blx__carrier_begin(&item->carrier, far->env, watch->is_probe ? NULL : watch->address,
		on_carrier, item);
	set_unconfirmed(watch);
	if (far->dial.is_open) {
		say_watch(far, item);
	} else {
		blx__env_post(far->env, &far->post);
	}
	return 0;
}

static void op_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
	struct far_units *far = far_of(units);
	struct item *item = watch->impl;

	if (item != NULL) {
		watch->impl = NULL;
		say(far, BLX__AGENTD_UNWATCH, item->by_id.hash);
		item_free(far, item);
	}
}

static int op_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	struct far_units *far = far_of(units);

	PRE(far->holding == 0);
	PRE(hold->done != NULL);

	if (!far->dial.is_open) {
		return blx__error_set(
			error, BLX_ECONNECT, "hold: blixard-agentd cannot be reached");
	}
	if (far->dial.has_holders) {
		say(far, BLX__AGENTD_HOLDER, hold->holder);
	}
	far->holding = ++far->last_id;
	far->held_cb = hold->done;
	far->held_data = hold->data;
	blx__agentd_put_hold(&far->out, &(struct blx__hold){.until_ns = hold->until_ns});
	for (size_t i = 0; i < hold->count; i++) {
		struct blx__hold_unit unit = hold->units[i];

		unit.fence_ms = far->dial.has_limits ? unit.fence_ms : 0;
		blx__agentd_put_unit(&far->out, &unit);
	}
	say(far, BLX__AGENTD_HOLD, far->holding);
	return BLX__HOLD_LATER;
}

static int op_found(struct blx__units *units, blx__units_found cb, void *data)
{
	const struct far_units *far = far_of(units);
	struct blx__hold list;
	struct blx__hold_unit *found;
	size_t i;

	if (far->found.len == 0 ||
		blx__agentd_get_hold(far->found.data, far->found.len, &list, &found) != 0) {
		return BLX_EBUSY; /* not here yet, or no memory */
	}
	for (i = 0; i < list.count; i++) {
		cb(data, found[i].manager, found[i].unit);
	}
	blx__free(found);
	return 0;
}

/* ---- closing -------------------------------------------------------------------- */

static void maybe_closed(void *data)
{
	struct far_units *far = data;

	if (far->close_cb != NULL && far->dial.conn == NULL && !far->post.queued) {
		void (*cb)(void *data) = far->close_cb;

		far->close_cb = NULL;
		cb(far->close_data);
	}
}

static void op_close(struct blx__units *units, void (*cb)(void *data), void *data)
{
	struct far_units *far = far_of(units);

	PRE(!far->dial.closing);

	far->close_cb = cb;
	far->close_data = data;
	far->holding = 0;
	blx__list_splice(&far->watches, &far->untold);
	while (!blx__list_empty(&far->watches)) {
		struct item *item = item_of(far->watches.next);

		item->watch->impl = NULL;
		item_free(far, item);
	}
	calls_fail(far, BLX_ECANCELED, "the handle is closed; the operation may still complete");
	blx__env_post(far->env, &far->post); /* calls back later, also if nothing is left */
	blx__agentd_dial_close(&far->dial);
}

static void op_destroy(struct blx__units *units)
{
	struct far_units *far = far_of(units);

	PRE(far->dial.conn == NULL);
	PRE(blx__list_empty(&far->ended)); /* their callers still wait */
	PRE(far->items.count == 0);

	blx__table_finish(&far->items);
	blx__buf_finish(&far->out);
	blx__buf_finish(&far->found);
	blx__free(far->rules);
	blx__free(far);
}

static const struct blx__units_ops ops = {.call = op_call,
	.watch = op_watch,
	.unwatch = op_unwatch,
	.hold = op_hold,
	.found = op_found,
	.tidy = op_tidy,
	.prepare_stop = op_prepare_stop,
	.list_fault = op_list_fault,
	.list_rules = op_list_rules,
	.close = op_close,
	.destroy = op_destroy};

int blx__agentd_units_create(
	struct blx__env *env, const char *socket, struct blx__units **ret_units, blx_error *error)
{
	struct far_units *far = blx__calloc(1, sizeof *far);
	int rv;

	if (far == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "units: out of memory");
	}
	rv = blx__agentd_dial_begin(&far->dial, env, socket, &dial_cbs, far, error);
	if (rv != 0) {
		blx__free(far);
		return rv;
	}
	far->units.ops = &ops;
	far->env = env;
	blx__list_init(&far->watches);
	blx__list_init(&far->untold);
	blx__list_init(&far->calls);
	blx__list_init(&far->ended);
	blx__buf_init(&far->out);
	blx__buf_init(&far->found);
	blx__post_init(&far->post, on_post, far);
	*ret_units = &far->units;
	return 0;
}
