/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_account.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "systemd/units/account.h"
#include "systemd/units/unit_allow.h"

#include <stdio.h>
#include <string.h>

/* The database of users may be on the network, so a worker asks it. */
struct blx__user_lookup {
	struct blx__work work;
	struct blx__unit_bus *bus; /* borrowed, like the next; only done() may use them */
	struct blx__doing *doing;  /* NULL: it has ended */
	char name[BLX__USER_NAME_SIZE];
	struct blx__account account;
};

int blx__unit_call_allowed(struct blx__unit_bus *bus, struct blx__unit_call *call, blx_error *error)
{
	struct blx__doing *doing = call->impl;
	struct blx__unit_run_as as;
	int rv = blx__unit_command_allowed(bus, blx__unit_run_of_call(call), &as, error);

	memcpy(doing->user, as.user, sizeof doing->user);
	memcpy(doing->account, as.user, sizeof doing->account);
	doing->awaits_user = as.is_asked;
	doing->user_must_be_made = as.must_be_made;
	return rv;
}

/* A unit that runs keeps the user that it has started with, whatever its definition says now. */
static void on_refused_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;

	doing->reading = false;
	if (status == NULL ||
		(status->active != BLX_UNIT_ACTIVE && status->active != BLX_UNIT_RELOADING)) {
		blx__doing_finish(doing);
		return;
	}
	doing->error = (blx_error)BLX_ERROR_INIT;
	doing->is_running = true; /* so no unit is made */
	doing->awaits_user = false;
	blx__doing_step(doing);
}

static void user_refuse(struct blx__doing *doing, int code, const char *why)
{
	if (doing->call->verb != BLX_UNIT_START || blx__bus_get(doing->manager->bus) == NULL) {
		blx__doing_fail(doing, code, "the user %s %s", doing->account, why);
		return;
	}
	(void)blx__error_set(&doing->error, code, "start %s: the user %s %s", doing->call->unit,
		doing->account, why);
	blx__doing_read(doing, on_refused_read);
}

static void user_take(struct blx__doing *doing, const struct blx__account *account)
{
	sd_bus *bus = blx__bus_get(doing->manager->bus);
	/* A start tries once in any case, so the journal has the words of systemd-sysusers. */
	bool is_missing = account->state == BLX__ACCOUNT_MISSING ||
			  (account->state == BLX__ACCOUNT_READ_ONLY && !doing->has_made_user);
	char why[128];

	if (!is_missing &&
		blx__account_explain(account, doing->user_must_be_made, why, sizeof why)) {
		user_refuse(doing, BLX_EDEPENDENCY, why);
	} else if (account->state == BLX__ACCOUNT_UNKNOWN) {
		user_refuse(doing, BLX_EIO, "cannot be looked up");
	} else if (!is_missing) {
		doing->awaits_user = false;
		blx__doing_step(doing);
	} else if (doing->has_made_user) {
		user_refuse(doing, BLX_EDEPENDENCY,
			"was not made; see \"journalctl -t " BLX__ACCOUNT_TAG "\"");
	} else if (bus == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the service manager cannot be reached");
	} else {
		blx__doing_send(doing,
			blx__unit_account_message(doing->manager, bus, doing->account),
			blx__doing_on_job);
	}
}

static void lookup_run(struct blx__work *work)
{
	struct blx__user_lookup *lookup = work->data;

	blx__account_find(lookup->name, &lookup->account);
}

static void lookup_done(struct blx__work *work)
{
	struct blx__user_lookup *lookup = work->data;
	struct blx__unit_bus *bus = lookup->bus;

	if (lookup->doing != NULL) {
		lookup->doing->lookup = NULL;
		user_take(lookup->doing, &lookup->account);
	}
	blx__free(lookup);
	blx__unit_bus_left(bus);
}

void blx__doing_find_user(struct blx__doing *doing)
{
	struct blx__unit_bus *bus = doing->manager->owner;
	struct blx__user_lookup *lookup = blx__malloc(sizeof *lookup);

	PRE(doing->awaits_user && doing->lookup == NULL);

	if (lookup == NULL) {
		blx__doing_fail(doing, BLX_ENOMEM, "out of memory");
		return;
	}
	*lookup = (struct blx__user_lookup){
		.work = {.run = lookup_run, .done = lookup_done, .data = lookup},
		.bus = bus,
		.doing = doing};
	memcpy(lookup->name, doing->account, sizeof lookup->name);
	blx__list_init(&lookup->work.link);
	doing->lookup = lookup;
	bus->leaving++;
	blx__env_submit(bus->env, BLX__QUEUE_HOST, &lookup->work);
}

void blx__doing_remake_user(struct blx__doing *doing, const char *user)
{
	(void)snprintf(doing->account, sizeof doing->account, "%s", user);
	doing->awaits_user = true;
	doing->user_must_be_made = false;
	doing->has_made_user = false;
	doing->has_remade_user = true;
	blx__doing_step(doing);
}

/* Only the database tells the result: another start may have made the user meanwhile. */
void blx__doing_user_made(struct blx__doing *doing)
{
	doing->has_made_user = true;
	blx__doing_step(doing);
}

void blx__doing_drop_lookup(struct blx__doing *doing)
{
	if (doing->lookup != NULL) {
		doing->lookup->doing = NULL;
		doing->lookup = NULL;
	}
}
