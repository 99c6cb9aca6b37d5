/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/wait.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "ops/apply/readiness.h"
#include "ops/apply/run.h"
#include "ops/apply/wait_failures.h"
#include "ops/apply/wait_reverts.h"
#include "ops/base/json.h"
#include "ops/base/timeout.h"

#include <poll.h>

#define POLL_MS 100

struct entry {
	struct readiness readiness;
	int64_t since_ms; /* when it got its patience, or became ready after its last failure */
	bool is_judged;
};

struct wait {
	blx_client *client;
	const struct desired *desired; /* may be NULL */
	const json_t *awaited;
	struct entry *entries; /* owned; one for each awaited item */
	size_t count;
	json_t *requested; /* owned; for the passes */
	int64_t deadline_ms;
	int64_t read_ms; /* the end of the last pass without an error */
};

static bool wait_is_all_ready(const struct wait *wait)
{
	for (size_t i = 0; i < wait->count; i++) {
		if (!wait->entries[i].readiness.is_ready) {
			return false;
		}
	}
	return true;
}

static bool entry_is_stable(const struct entry *entry, int64_t now_ms)
{
	return entry->readiness.is_ready &&
	       (!entry->readiness.is_new_run || now_ms - entry->since_ms >= STABLE_MS);
}

static bool readiness_is_same(const struct readiness *a, const struct readiness *b)
{
	return a->is_ready == b->is_ready && a->patience == b->patience &&
	       a->failed_at == b->failed_at;
}

static struct readiness pass_judge(struct readiness_pass *pass, const json_t *awaited)
{
	struct readiness readiness;

	if (blx__field_is(awaited, "kind", "deployment")) {
		readiness = blx__readiness_of_deployment(pass, awaited);
	} else if (blx__field_is(awaited, "kind", "job")) {
		readiness = blx__readiness_of_job(pass, awaited);
	} else {
		readiness = blx__readiness_of_instance(pass, awaited);
	}
	if (pass->verdicts.error.code != 0) {
		(void)blx__readiness_unreadable(pass, &pass->verdicts.error);
		pass->verdicts.error.code = 0;
	}
	POST(!readiness.is_ready || readiness.cause[0] == '\0');
	return readiness;
}

/* Unless is_whole, it leaves out what was stable, and asks the leader only for its first entry. A
 * linearizable read makes each member work, and such a pass does not end the wait. */
static int wait_pass(struct wait *wait, bool is_whole, blx_error *error)
{
	struct readiness_pass pass = {
		.verdicts = {.client = wait->client,
			.opts = {sizeof(blx_read_opts), .consistency = BLX_READ_LINEARIZABLE}},
		.prerequisites = {&pass.verdicts, PATIENCE_NONE, blx__readiness_with_job},
		.deadline_ms = wait->deadline_ms,
		.requested = wait->requested,
		.error = BLX_ERROR_INIT};

	for (size_t i = 0; i < wait->count && pass.error.code == 0; i++) {
		struct entry *entry = &wait->entries[i];
		struct readiness now;

		if (entry_is_stable(entry, wait->read_ms) && !is_whole) {
			continue;
		}
		now = pass_judge(&pass, json_array_get(wait->awaited, i));
		if (!is_whole) {
			pass.verdicts.opts.consistency = BLX_READ_LOCAL;
		}
		if (pass.error.code == 0) {
			bool is_same =
				entry->is_judged && readiness_is_same(&now, &entry->readiness);

			*entry = (struct entry){
				now, is_same ? entry->since_ms : blx__timeout_clock_ms(), true};
		}
	}
	blx__verdicts_finish(&pass.verdicts);
	blx__prerequisites_finish(&pass.prerequisites);
	blx_place_model_free(pass.model);
	/* What is ready may be the definition of another writer. */
	if (pass.error.code == 0 && is_whole && wait->desired != NULL && wait_is_all_ready(wait)) {
		(void)blx__run_confirm(wait->client, wait->desired, &pass.error);
	}
	if (pass.error.code != 0) {
		blx__error_copy(error, &pass.error);
	} else {
		wait->read_ms = blx__timeout_clock_ms();
	}
	return pass.error.code;
}

/* Only a wait that would succeed lasts until the new runs are stable, and only if it has the time.
 */
static bool wait_is_over(const struct wait *wait, bool is_late)
{
	bool needs_stability = !is_late && wait_is_all_ready(wait);

	for (size_t i = 0; i < wait->count; i++) {
		const struct entry *entry = &wait->entries[i];

		if (entry->readiness.is_ready
				? needs_stability && !entry_is_stable(entry, wait->read_ms)
				: wait->read_ms - entry->since_ms < entry->readiness.patience) {
			return false;
		}
	}
	return true;
}

/* Only a pass over all entries ends the wait, because what was ready may have failed since. An
 * election or the restart of a member does not end it. */
static int wait_run(struct wait *wait, blx_error *error)
{
	bool is_whole = true;

	for (;;) {
		int rv = wait_pass(wait, is_whole, error);
		bool is_late = blx__timeout_clock_ms() >= wait->deadline_ms;
		bool is_over = rv == 0 && wait_is_over(wait, is_late);

		if (rv != 0 && (is_late || !blx_err_is_temporary(rv) ||
				       blx__timeout_clock_ms() - wait->read_ms > PATIENCE_LONG)) {
			return rv;
		}
		if (rv == 0 && is_whole && (is_over || is_late)) {
			return is_over ? 0 : BLX_ETIMEOUT;
		}
		is_whole = rv != 0 || is_over || is_late;
		if (!is_over && !is_late) {
			(void)poll(NULL, 0, POLL_MS);
		}
	}
}

/* Returns -1 if out of memory. */
static int wait_report(const struct wait *wait, json_t *not_ready, json_t *restart_pending)
{
	int rv = 0;

	for (size_t i = 0; i < wait->count; i++) {
		const struct entry *entry = &wait->entries[i];
		const json_t *item = json_array_get(wait->awaited, i);
		const char *kind = blx__field_string(item, "kind");
		const char *name = blx__field_string(item, "name");

		if (!entry->readiness.is_ready) {
			rv |= json_array_append_new(not_ready,
				json_pack("{s:s, s:s, s:o}", "kind", kind, "name", name, "cause",
					blx__json_escaped(
						entry->is_judged ? entry->readiness.cause
								 : "its state could not be read")));
		}
		if (entry->readiness.needs_restart) {
			rv |= json_array_append_new(restart_pending,
				json_pack("{s:s, s:s}", "kind", kind, "name", name));
		}
	}
	return rv;
}

static int say_not_ready(const json_t *not_ready, int code, blx_error *error)
{
	const json_t *first = json_array_get(not_ready, 0);
	char more[48] = "";

	if (json_array_size(not_ready) > 1) {
		(void)snprintf(
			more, sizeof more, "; %zu more are not", json_array_size(not_ready) - 1);
	}
	return blx__error_set(error, code, "%s %s is not ready%s: %.340s%s",
		blx__field_string(first, "kind"), blx__field_string(first, "name"),
		code == BLX_ETIMEOUT ? " in time" : "", blx__field_string(first, "cause"), more);
}

int blx__apply_wait(blx_client *client, const struct desired *desired, const json_t *awaited,
	uint32_t timeout_ms, json_t *result, blx_error *error)
{
	struct wait wait = {.client = client,
		.desired = desired,
		.awaited = awaited,
		.count = json_array_size(awaited),
		.requested = json_object(),
		.deadline_ms = blx__timeout_begin(timeout_ms),
		.read_ms = blx__timeout_clock_ms()};
	json_t *not_ready = json_array();
	json_t *pending = json_array();
	blx_error why = BLX_ERROR_INIT;
	bool has_ended;
	int rv;

	wait.entries = calloc(wait.count + 1, sizeof *wait.entries);
	rv = wait.entries != NULL ? wait_run(&wait, &why) : BLX_ENOMEM;
	has_ended = rv == 0 || (rv == BLX_ETIMEOUT && wait.read_ms >= wait.deadline_ms);
	if (wait.entries == NULL || wait_report(&wait, not_ready, pending) != 0 ||
		json_object_set(result, "not_ready", not_ready) != 0 ||
		(has_ended && json_object_set(result, "restart_pending", pending) != 0)) {
		rv = blx__error_set(error, BLX_ENOMEM, "wait: out of memory");
	} else if (!has_ended) {
		rv = blx__error_set(error, rv, "wait: %.480s", why.message);
	} else if (json_array_size(not_ready) > 0) {
		if (desired != NULL) {
			blx__wait_note_reverts(client, desired, result);
		}
		rv = say_not_ready(not_ready, rv == 0 ? BLX_EFAILED : rv, error);
	}
	if (has_ended) {
		blx__wait_note_failures(client, awaited, result);
	}
	json_decref(not_ready);
	json_decref(pending);
	json_decref(wait.requested);
	free(wait.entries);
	return rv;
}
