/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_audit.h"

#include "core/base/assert.h"
#include "store/record/service/unit_of.h"
#include "systemd/units/unit_note.h"
#include "systemd/units/unit_processes.h"

#include <stdio.h>
#include <string.h>

/* No signal tells that a process has moved, or that a dependency has got a gate. */
#define PAUSE_MIN_MS 500
#define PAUSE_MAX_MS 32000

/* The pause while there is a finding, and between two searches. A series of reloads must not keep
 * the watch from reporting. */
#define RECHECK_MS 2000

#define ESCAPED                                                                                    \
	"a process of it runs outside the unit's control group; avoid PAMName=, su and "           \
	"systemd-run, and give Podman --cgroups=split"

/* Never postpones a poll, because a unit may change its status all the time. */
static void poll_later(struct blx__unit_audit *audit)
{
	bool rechecks = audit->is_doubted || audit->pulled[0] != '\0' || audit->has_escaped ||
			audit->is_ending;
	uint32_t pause_ms = rechecks ? RECHECK_MS : audit->pause_ms;
	uint64_t due_ms = blx__mono_ms(audit->env) + pause_ms;

	if ((rechecks || audit->main_pid != 0) &&
		(audit->poll_due_ms == 0 || due_ms < audit->poll_due_ms)) {
		audit->poll_due_ms = due_ms;
		(void)blx__timer_start_ms(audit->env, &audit->timer, pause_ms);
	}
}

static void on_poll(struct blx__timer *timer)
{
	struct blx__unit_audit *audit = timer->data;
	bool had_escaped = audit->has_escaped;

	audit->poll_due_ms = 0;
	audit->has_escaped = blx__unit_has_escaped(audit->unit, audit->main_pid);
	audit->pause_ms = audit->pause_ms < PAUSE_MAX_MS ? 2 * audit->pause_ms : PAUSE_MAX_MS;
	audit->is_doubted = audit->is_doubted || audit->pulled[0] != '\0';
	poll_later(audit);
	if (audit->is_doubted || audit->is_ending || audit->has_escaped != had_escaped) {
		audit->due(audit);
	}
}

static void on_searched(void *data, const char *finding)
{
	struct blx__unit_audit *audit = data;

	audit->search = NULL;
	audit->search_due_ms = blx__mono_ms(audit->env) + RECHECK_MS;
	if (finding != NULL) {
		(void)snprintf(audit->pulled, sizeof audit->pulled, "%s", finding);
	} else {
		audit->is_doubted = true;
	}
	poll_later(audit);
	audit->searched(audit); /* may end the watch */
}

void blx__unit_audit_init(struct blx__unit_audit *audit, const struct blx__unit_manager *manager,
	const char *unit, blx__unit_audit_cb *searched, blx__unit_audit_cb *due, void *data)
{
	*audit = (struct blx__unit_audit){.manager = manager,
		.env = manager->owner->env,
		.unit = unit,
		.searched = searched,
		.due = due,
		.data = data,
		.is_doubted = true,
		.pause_ms = PAUSE_MIN_MS};
	blx__timer_init(&audit->timer, on_poll, audit);
}

/* The unit of a VM always pulls in others for its shares or taps, which no report mentions. */
static bool needs_search(const struct blx__unit_audit *audit, const struct blx__unit_read *read)
{
	char vm[BLX_NAME_SIZE];

	return read->facts.loaded.pulls_in && !blx__vm_of_unit(audit->unit, vm);
}

bool blx__unit_audit_begin(struct blx__unit_audit *audit, const struct blx__unit_read *read)
{
	const blx_unit_status *status = &read->status;
	bool is_up = status->active == BLX_UNIT_ACTIVE || status->active == BLX_UNIT_RELOADING;
	uint32_t main_pid = is_up ? status->main_pid : 0;

	PRE(audit->search == NULL);

	/* The command line of a transient unit is in its service's record, which may be newer. */
	audit->escape = read->facts.loaded.is_transient ? NULL : read->facts.escape;
	if (main_pid != audit->main_pid) {
		audit->main_pid = main_pid;
		audit->pause_ms = PAUSE_MIN_MS;
		audit->has_escaped = blx__unit_has_escaped(audit->unit, main_pid);
	}
	audit->is_ending =
		blx__unit_remains_follow(&audit->remains, audit->manager, audit->unit, read);
	if (!needs_search(audit, read)) {
		audit->pulled[0] = '\0';
		audit->is_doubted = false;
	} else if (audit->is_doubted && blx__mono_ms(audit->env) >= audit->search_due_ms) {
		audit->search = blx__pulled_search(
			audit->manager, read->bus, audit->unit, audit->parts, on_searched, audit);
		audit->is_doubted = audit->search == NULL;
	}
	poll_later(audit);
	return audit->search != NULL;
}

bool blx__unit_audit_tell(
	const struct blx__unit_audit *audit, char unfenceable[BLX__UNFENCEABLE_SIZE])
{
	const char *text = audit->escape != NULL ? audit->escape : audit->pulled;
	char exposure[BLX__UNFENCEABLE_SIZE];
	char vm[BLX_NAME_SIZE];

	if (audit->remains.text[0] != '\0') {
		text = audit->remains.text;
	} else if (blx__vm_of_unit(audit->unit, vm)) { /* what it pulls in only prepares its host */
		blx__unit_note_exposure(audit->manager, audit->unit, exposure);
		text = exposure;
	} else if (text[0] == '\0' && audit->has_escaped) {
		text = ESCAPED;
	}
	if (text[0] == '\0' && audit->of_parts != NULL) {
		text = audit->of_parts;
	}
	if (strcmp(unfenceable, text) == 0) {
		return false;
	}
	(void)snprintf(unfenceable, BLX__UNFENCEABLE_SIZE, "%s", text);
	return true;
}

void blx__unit_audit_drop(struct blx__unit_audit *audit)
{
	blx__pulled_drop(audit->search);
	audit->search = NULL;
	audit->is_doubted = true;
	audit->poll_due_ms = 0;
	blx__timer_stop(audit->env, &audit->timer);
}
