/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_lacks.h"

#include "core/base/assert.h"
#include "store/record/table/names.h"
#include "systemd/units/guard/reset.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_allow.h"
#include "systemd/units/parts.h"
#include "systemd/units/unit_note.h"

#include <stdio.h>
#include <string.h>

/* The longest wait of a first report for the worker. */
#define WAIT_MS 500

/* The pause between two tries to start a guard that has failed. A shorter one would reach
 * its start limit. */
#define GUARD_RETRY_MS 3000

/* No signal tells what the guard says about the reset. */
#define RESET_POLL_MS 1000

/* systemd.exec(5): the program could not be executed. */
#define EXIT_EXEC 203

/* ---- the guard ------------------------------------------------------------------ */

/* Each request may be refused: the first if the unit is still loaded, the second if it is not. */
static void guard_start(struct blx__unit_manager *manager, sd_bus *bus)
{
	sd_bus_message *m = blx__unit_guard_message(manager, bus);

	if (m != NULL) {
		(void)sd_bus_send(bus, m, NULL);
	}
	(void)sd_bus_message_unref(m);
	(void)sd_bus_call_method_async(bus, NULL, BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER,
		"StartUnit", NULL, NULL, "ss", BLX__GUARD_UNIT, "replace");
}

static int on_guard_state(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__unit_manager *manager = data;
	sd_bus *bus = blx__bus_get(manager->bus);
	const char *state = "";

	manager->guard.slot = sd_bus_slot_unref(manager->guard.slot);
	if (!sd_bus_message_is_method_error(m, NULL) &&
		sd_bus_message_read(m, "v", "s", &state) > 0 && strcmp(state, "active") == 0) {
		blx__unit_guard_forget(manager);
		blx__unit_watches_retell(manager->owner);
	} else if (bus != NULL) {
		guard_start(manager, bus);
	}
	return 0;
}

/* The state shows the result of the last try. */
static void on_guard_retry(struct blx__timer *timer)
{
	struct blx__unit_manager *manager = timer->data;
	sd_bus *bus = blx__bus_get(manager->bus);

	manager->guard.slot = sd_bus_slot_unref(manager->guard.slot);
	if (bus != NULL) {
		(void)sd_bus_call_method_async(bus, &manager->guard.slot, BLX__SD_DEST,
			BLX__SD_PATH "/unit/blixard_2dguard_2eservice",
			"org.freedesktop.DBus.Properties", "Get", on_guard_state, manager, "ss",
			BLX__SD_UNIT, "ActiveState");
	}
	(void)blx__timer_start_ms(manager->owner->env, timer, GUARD_RETRY_MS);
}

void blx__unit_guard_note_failure(struct blx__unit_manager *manager)
{
	if (!manager->guard.has_failed && manager->owner->guard_command != NULL &&
		!manager->owner->ending) {
		manager->guard.has_failed = true;
		blx__timer_init(&manager->guard.retry, on_guard_retry, manager);
		(void)blx__timer_start_ms(
			manager->owner->env, &manager->guard.retry, GUARD_RETRY_MS);
		blx__unit_watches_retell(manager->owner);
	}
}

void blx__unit_guard_forget(struct blx__unit_manager *manager)
{
	if (manager->guard.has_failed) {
		manager->guard.has_failed = false;
		manager->guard.slot = sd_bus_slot_unref(manager->guard.slot);
		blx__timer_stop(manager->owner->env, &manager->guard.retry);
	}
}

/* ---- the program and the user ----------------------------------------------------- */

static void need_set(struct blx__unit_lacks *lacks, enum blx__need_kind kind, const char *name)
{
	struct blx__unit_need **need = kind == BLX__NEED_PROGRAM ? &lacks->program : &lacks->user;
	struct blx__unit_need *before = *need;

	*need = blx__unit_need_get(lacks->manager->owner, name, kind);
	blx__unit_need_put(before);
}

/* Returns the program of an installed unit, or "" if its absence from the host proves nothing. */
static const char *program_of(const struct blx__unit_facts *facts)
{
	const struct blx__unit_exec *exec = &facts->exec;

	if (exec->has_own_files || (exec->is_prepared && !blx__path_is_packaged(exec->program) &&
					   facts->main.status != EXIT_EXEC)) {
		return "";
	}
	return exec->program;
}

void blx__unit_lacks_follow(struct blx__unit_lacks *lacks, const struct blx__unit_facts *facts)
{
	const struct blx__unit_watch *watch = lacks->watch;
	struct blx__unit_need *before = lacks->privileges;
	struct blx__unit_run_as as;
	bool is_of_host;
	bool is_allowed;

	if (watch == NULL) {
		return;
	}
	if (watch->program == NULL) {
		PRE(facts != NULL);
		need_set(lacks, BLX__NEED_PROGRAM, program_of(facts));
		need_set(
			lacks, BLX__NEED_USER, facts->exec.is_user_dynamic ? "" : facts->exec.user);
		return;
	}
	is_allowed = blx__unit_command_allowed(
			     lacks->manager->owner, blx__unit_run_of_watch(watch), &as, NULL) == 0;
	is_of_host = watch->is_delivered ? watch->program[0] == '/'
					 : !blx__unit_runs_nothing(watch->unit, watch->program);
	need_set(lacks, BLX__NEED_PROGRAM, is_of_host ? watch->program : "");
	need_set(lacks, as.is_asked ? BLX__NEED_ACCOUNT : BLX__NEED_USER, as.user);
	lacks->user_must_be_made = as.must_be_made;
	lacks->privileges = is_allowed ? blx__unit_need_get_privileges(
						 lacks->manager->owner, as.user, &watch->privileges)
				       : NULL;
	blx__unit_need_put(before);
}

/* ---- the results ---------------------------------------------------------------- */

static bool is_lacking(const struct blx__unit_need *need)
{
	return need != NULL && need->presence != BLX__PRESENT &&
	       need->presence != BLX__PRESENCE_UNKNOWN;
}

static const char *fault_of_program(enum blx__presence presence)
{
	if (presence == BLX__DOS_INTERPRETER) {
		return "has CRLF line ends; use dos2unix";
	}
	if (presence == BLX__NO_INTERPRETER) {
		return "lacks the interpreter after its #!";
	}
	return presence == BLX__MISSING ? "does not exist" : "is not executable";
}

/* Writes the user if it is lacking, and of an account also why. */
static bool lacks_user(const struct blx__unit_lacks *lacks, char text[BLX__UNIT_LACK_TEXT_SIZE])
{
	const struct blx__unit_need *user = lacks->user;
	const struct blx__need_privileges *privileges =
		lacks->privileges != NULL ? lacks->privileges->privileges : NULL;
	char why[120];

	if (user != NULL && user->kind == BLX__NEED_ACCOUNT &&
		blx__account_explain(&user->account, lacks->user_must_be_made, why, sizeof why)) {
		(void)snprintf(text, BLX__UNIT_LACK_TEXT_SIZE, "%.31s %s", user->name, why);
		return true;
	}
	if (!is_lacking(user) && privileges != NULL && privileges->why[0] != '\0') {
		(void)snprintf(text, BLX__UNIT_LACK_TEXT_SIZE, "%.31s %.127s",
			privileges->user[0] != '\0' ? privileges->user : "root", privileges->why);
		return true;
	}
	(void)snprintf(text, BLX__UNIT_LACK_TEXT_SIZE, "%s", is_lacking(user) ? user->name : "");
	return is_lacking(user);
}

static unsigned results_of(const struct blx__unit_lacks *lacks, char text[BLX__UNIT_LACK_TEXT_SIZE])
{
	const char *reset = blx__unit_needs_reset(&lacks->watch->parts)
				    ? blx__unit_reset_lack(lacks->manager)
				    : NULL;
	unsigned bits = (is_lacking(lacks->program) ? BLX__UNIT_LACKS_PROGRAM : 0U) |
			(lacks_user(lacks, text) ? BLX__UNIT_LACKS_USER : 0U) |
			(lacks->manager->guard.has_failed ? BLX__UNIT_LACKS_GUARD : 0U) |
			(reset != NULL ? BLX__UNIT_LACKS_RESET : 0U);

	if (is_lacking(lacks->program)) {
		(void)snprintf(text, BLX__UNIT_LACK_TEXT_SIZE, "%.120s %s", lacks->program->name,
			fault_of_program(lacks->program->presence));
		blx__text_cut_whole(text);
	} else if (bits == BLX__UNIT_LACKS_RESET) {
		(void)snprintf(text, BLX__UNIT_LACK_TEXT_SIZE, "%s", reset);
	} else if (bits != 0 && (bits & BLX__UNIT_LACKS_USER) == 0) {
		(void)snprintf(text, BLX__UNIT_LACK_TEXT_SIZE,
			"see \"journalctl -u " BLX__GUARD_UNIT "\"");
	}
	if (lacks->of_parts != NULL && lacks->of_parts[0] != '\0') {
		if ((bits & (BLX__UNIT_LACKS_PART - 1U)) == 0) {
			(void)snprintf(text, BLX__UNIT_LACK_TEXT_SIZE, "%s", lacks->of_parts);
		}
		bits |= BLX__UNIT_LACKS_PART;
	}
	blx__carrier_tell(&lacks->carrier, &bits, text);
	return bits;
}

bool blx__unit_lacks_tell(const struct blx__unit_lacks *lacks)
{
	struct blx__unit_watch *watch = lacks->watch;
	char text[BLX__UNIT_LACK_TEXT_SIZE] = "";
	unsigned bits = watch != NULL ? results_of(lacks, text) : 0;

	if (watch == NULL || (bits == watch->lacks && strcmp(text, watch->lack_text) == 0)) {
		return false;
	}
	watch->lacks = bits;
	memcpy(watch->lack_text, text, sizeof text);
	return true;
}

static bool is_unexamined(const struct blx__unit_lacks *lacks)
{
	return (lacks->program != NULL && !lacks->program->is_examined) ||
	       (lacks->user != NULL && !lacks->user->is_examined) ||
	       (lacks->privileges != NULL && !lacks->privileges->is_examined);
}

bool blx__unit_lacks_are_pending(struct blx__unit_lacks *lacks)
{
	if (lacks->has_waited || !is_unexamined(lacks)) {
		return false;
	}
	if (!lacks->is_waiting) {
		lacks->is_waiting = blx__timer_start_ms(lacks->manager->owner->env, &lacks->timer,
					    WAIT_MS) == 0;
	}
	return lacks->is_waiting;
}

void blx__unit_lacks_recheck(struct blx__unit_lacks *lacks)
{
	const struct blx__unit_watch *watch = lacks->watch;
	char text[BLX__UNIT_LACK_TEXT_SIZE];

	if (watch != NULL && (lacks->is_waiting ? !is_unexamined(lacks)
						: results_of(lacks, text) != watch->lacks ||
							  strcmp(text, watch->lack_text) != 0)) {
		(void)blx__timer_start_ms(lacks->manager->owner->env, &lacks->timer, 0);
	}
}

static void on_due(struct blx__timer *timer)
{
	struct blx__unit_lacks *lacks = timer->data;

	lacks->has_waited = lacks->has_waited || lacks->is_waiting;
	lacks->is_waiting = false;
	lacks->due(lacks->data);
}

static void on_carrier(void *data)
{
	blx__unit_lacks_recheck(data);
}

/* Only a guard can tell whether the host can reset itself, so one is started if none runs. */
static void on_reset_poll(struct blx__timer *timer)
{
	struct blx__unit_lacks *lacks = timer->data;
	const char *run_dir = lacks->manager->owner->run_dir;

	if (blx__reset_state_get(run_dir) != BLX__RESET_ARMED &&
		blx__hold_until(run_dir) > blx__hold_now_ns()) {
		blx__unit_guard_request(lacks->manager);
	}
	blx__unit_lacks_recheck(lacks);
	(void)blx__timer_start_ms(lacks->manager->owner->env, timer, RESET_POLL_MS);
}

void blx__unit_lacks_begin(struct blx__unit_lacks *lacks, struct blx__unit_manager *manager,
	struct blx__unit_watch *watch, void (*due)(void *data), void *data)
{
	watch->lacks = 0;
	watch->lack_text[0] = '\0';
	if (watch->is_probe || manager->owner->holds_nothing) {
		return;
	}
	*lacks = (struct blx__unit_lacks){
		.manager = manager, .watch = watch, .due = due, .data = data};
	blx__timer_init(&lacks->timer, on_due, lacks);
	blx__timer_init(&lacks->reset_poll, on_reset_poll, lacks);
	if (blx__unit_needs_reset(&watch->parts)) {
		(void)blx__timer_start_ms(manager->owner->env, &lacks->reset_poll, 0);
	}
	blx__carrier_begin(&lacks->carrier, manager->owner->env, watch->address, on_carrier, lacks);
	if (watch->program != NULL) {
		blx__unit_lacks_follow(lacks, NULL);
	}
}

void blx__unit_lacks_end(struct blx__unit_lacks *lacks)
{
	if (lacks->watch != NULL) {
		blx__timer_stop(lacks->manager->owner->env, &lacks->timer);
		blx__timer_stop(lacks->manager->owner->env, &lacks->reset_poll);
		blx__carrier_end(&lacks->carrier);
		blx__unit_need_put(lacks->program);
		blx__unit_need_put(lacks->user);
		blx__unit_need_put(lacks->privileges);
		*lacks = (struct blx__unit_lacks){.watch = NULL};
	}
}
