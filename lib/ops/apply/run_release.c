/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The release of a run. It is in the transaction of the plan if that has the capacity. Otherwise it
 * is written ahead, so that no change is ever applied without the way back.
 */
#include "ops/apply/run.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "ops/apply/release_writes.h"
#include "ops/base/json.h"
#include "ops/base/status.h"

#include <blixard/blixard.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

/* ---- what describes the release ---------------------------------------------------- */

/* NULL: out of memory, here and in the next function. */
static json_t *author_create(void)
{
	const char *user = secure_getenv("SUDO_USER");
	struct passwd *found = NULL;
	struct passwd entry;
	char author[160];
	char host[65] = "";
	char buf[1024];

	if (user == NULL && getpwuid_r(getuid(), &entry, buf, sizeof buf, &found) == 0 &&
		found != NULL) {
		user = entry.pw_name;
	}
	(void)gethostname(host, sizeof host - 1);
	if (user != NULL) {
		(void)snprintf(author, sizeof author, "%.64s@%s", user, host);
	} else {
		(void)snprintf(author, sizeof author, "%u@%s", (unsigned)getuid(), host);
	}
	return blx__json_escaped(author);
}

/* A rollback has the label of its target, because that is what it runs. */
static json_t *about_create(const struct run *run)
{
	const json_t *rollback = run->desired->rollback;
	int64_t failed = blx__release_find_failed(&run->plan, &run->release.earlier);
	time_t now = time(NULL);
	char created_at[32] = "";
	struct tm utc;

	if (gmtime_r(&now, &utc) != NULL) {
		(void)strftime(created_at, sizeof created_at, "%Y-%m-%dT%H:%M:%SZ", &utc);
	}
	return json_pack("{s:s, s:o, s:s, s:O*, s:O*, s:o*, s:o*, s:o*}", "label",
		run->opts.label != NULL ? run->opts.label : blx__field_string(rollback, "label"),
		"author", author_create(), "created_at", created_at, "rollback_to",
		json_object_get(rollback, "to"), "rollback_of", json_object_get(rollback, "name"),
		"follows_failed", failed != 0 ? json_integer(failed) : NULL, "ahead",
		run->release.place == RELEASE_AHEAD ? json_true() : NULL, "answers_jobs",
		blx__run_answers_for_jobs(run) ? json_true() : NULL);
}

/* ---- writing ----------------------------------------------------------------------- */

static void txn_add(blx_txn *txn, const json_t *write)
{
	const json_t *value = json_object_get(write, "value");

	(void)(json_is_string(write)
			? blx_txn_delete(txn, json_string_value(write))
			: blx_txn_put(txn, blx__field_string(write, "path"),
				  json_string_value(value), json_string_length(value)));
}

static size_t write_bytes(const json_t *write)
{
	return json_string_length(json_object_get(write, "value"));
}

static int run_commit_txn(const struct run *run, const blx_txn *txn, blx_error *error)
{
	blx_write_opts opts = {sizeof opts, .timeout_ms = run->opts.timeout_ms};

	return blx_txn_commit(run->client, txn, &opts, NULL, error);
}

/* Commits the writes in their order, in as many transactions as they need. A string is a path to
 * delete. */
static int run_write_all(const struct run *run, const json_t *writes, blx_error *error)
{
	size_t at = 0;
	int rv = 0;

	while (rv == 0 && at < json_array_size(writes)) {
		blx_txn *txn = NULL;
		size_t first = at;
		size_t bytes = 0;

		if (blx_txn_create(&txn) != 0) {
			return blx__error_set(error, BLX_ENOMEM, "out of memory");
		}
		do {
			bytes += write_bytes(json_array_get(writes, at));
			txn_add(txn, json_array_get(writes, at++));
		} while (at < json_array_size(writes) && at - first < BLX_TXN_OPS_MAX &&
			 bytes + write_bytes(json_array_get(writes, at)) <= BLX_TXN_RECORDS_MAX);
		rv = run_commit_txn(run, txn, error);
		blx_txn_free(txn);
	}
	return rv;
}

/* Deletes what belongs to no release from first up to last. A client may read more entries than it
 * may write. What stays counts as deleted, and the next run tries again. */
static void run_trim(const struct run *run, int64_t first, int64_t last)
{
	json_t *paths = blx__releases_paths_outside(&run->release.earlier, first, last, NULL);

	if (run_write_all(run, paths, NULL) == BLX_EPERM) {
		json_decref(paths);
		paths = blx__releases_paths_outside(
			&run->release.earlier, first, last, run->desired);
		(void)run_write_all(run, paths, NULL);
	}
	json_decref(paths);
}

static void txn_add_count(blx_txn *txn, const struct release *release)
{
	(void)blx_txn_if_version(txn, RELEASES_COUNT, (uint64_t)release->earlier.count);
	(void)blx_txn_put(txn, RELEASES_COUNT, "", 0);
}

static int run_write_ahead(struct run *run)
{
	struct release *release = &run->release;
	blx_txn *txn = NULL;
	int rv;

	if (blx_txn_create(&txn) != 0) {
		return blx__error_set(run->error, BLX_ENOMEM, "out of memory");
	}
	txn_add_count(txn, release);
	rv = run_commit_txn(run, txn, run->error);
	blx_txn_free(txn);
	if (rv != 0) {
		return rv == BLX_ECONFLICT ? TRY_AGAIN : rv;
	}
	release->is_written = true;
	return run_write_all(run, release->writes, run->error);
}

/* Deletes what was written ahead for the steps from first on, the changes first. */
static void run_withdraw(struct run *run, size_t first)
{
	json_t *paths = json_array();

	for (size_t i = json_array_size(run->release.writes); i-- > 0;) {
		const json_t *write = json_array_get(run->release.writes, i);

		if (blx__field_number(write, "step") >= (double)first) {
			(void)json_array_append(paths, json_object_get(write, "path"));
		}
	}
	(void)run_write_all(run, paths, NULL);
	json_decref(paths);
}

/* Removes the mark of a release that was written ahead. If that fails, it stays incomplete. */
static void run_complete(const struct run *run)
{
	json_t *writes = json_array();

	for (size_t i = 0; i < json_array_size(run->release.writes); i++) {
		const json_t *write = json_array_get(run->release.writes, i);

		if (json_object_get(write, "final_value") != NULL) {
			(void)json_array_append_new(writes,
				json_pack("{s:O, s:O}", "path", json_object_get(write, "path"),
					"value", json_object_get(write, "final_value")));
		}
	}
	(void)run_write_all(run, writes, NULL);
	json_decref(writes);
}

/* ---- the steps of a run ------------------------------------------------------------ */

/* These keep a client from making a release, and need not keep it from applying its files. */
static bool is_refusal(int code)
{
	return code == BLX_EPERM || code == BLX_EQUOTA || code == BLX_ETOOBIG || code == BLX_EINVAL;
}

static int run_read_version(struct run *run)
{
	json_t *status = NULL;
	int rv = blx__status_read(run->client, run->opts.timeout_ms, &status, run->error);

	if (rv == 0 && blx__field_number(status, "cluster_version") < RELEASES_VERSION) {
		run->release.place = RELEASE_NOWHERE;
		if (blx__field_number(status, "cluster_version") == 1) {
			(void)blx__error_set(&run->release.refusal, BLX_EVERSION,
				"the cluster has no version yet, so start, upgrade or remove each "
				"of its initial members");
		} else if (run->opts.label != NULL) {
			(void)blx__error_set(&run->release.refusal, BLX_EVERSION,
				"that needs cluster version %d, so upgrade all members",
				RELEASES_VERSION);
		}
	}
	json_decref(status);
	return rv;
}

static int run_list_writes(struct run *run)
{
	struct release *release = &run->release;
	json_t *about = about_create(run);

	json_decref(release->writes);
	release->writes = about != NULL ? blx__release_writes(&run->plan, &release->earlier, about,
						  run->stopped)
					: NULL;
	json_decref(about);
	return release->writes != NULL ? 0
				       : blx__error_set(run->error, BLX_ENOMEM, "out of memory");
}

/* With shards, the release would turn the transaction of one group into one over two. */
static bool run_fits_release(const struct run *run, const json_t *writes)
{
	size_t bytes = 0;

	for (size_t i = 0; i < run->plan.count; i++) {
		bytes += run->plan.steps[i].bytes;
	}
	for (size_t i = 0; i < json_array_size(writes); i++) {
		bytes += write_bytes(json_array_get(writes, i));
	}
	return run->plan.whole != NULL && !run->plan.is_sharded && bytes <= BLX_TXN_RECORDS_MAX;
}

static int run_describe(struct run *run)
{
	struct release *release = &run->release;
	const json_t *latest = json_object_get(run->desired->rollback, "latest");
	blx_read_opts opts = {sizeof opts, .timeout_ms = run->opts.timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE};
	int64_t count = release->earlier.count;
	int rv = blx__releases_read(
		&release->earlier, run->client, &opts, 1U << SIDE_AFTER, run->error);

	if (rv != 0) {
		return rv;
	}
	if (latest != NULL &&
		json_integer_value(latest) != blx__releases_latest(&release->earlier)) {
		return blx__error_set(run->error, BLX_ECONFLICT,
			"release %lld was made meanwhile; check \"blixard release ls\"",
			(long long)blx__releases_latest(&release->earlier));
	}
	release->overtaken += release->writes != NULL && count != release->earlier.count;
	run_trim(run, 1, release->earlier.count); /* or a stray key would join this release */
	if (!run_fits_release(run, NULL)) {
		release->place = RELEASE_AHEAD;
	}
	return run_list_writes(run);
}

int blx__run_prepare_release(struct run *run)
{
	struct release *release = &run->release;
	int rv;

	PRE(run->plan.count > 0 && run->applied == 0 && !run->opts.dry_run);

	if (release->is_written || release->place == RELEASE_NOWHERE) {
		return 0;
	}
	rv = release->writes == NULL ? run_read_version(run) : 0;
	if (rv == 0 && release->place != RELEASE_NOWHERE) {
		rv = run_describe(run);
	}
	if (rv == 0 && release->place == RELEASE_WITH_PLAN &&
		!run_fits_release(run, release->writes)) {
		release->place = RELEASE_AHEAD;
		rv = run_list_writes(run); /* they now say that they are ahead */
	}
	if (rv == 0 && release->place == RELEASE_WITH_PLAN) {
		txn_add_count(run->plan.whole, release);
		for (size_t i = 0; i < json_array_size(release->writes); i++) {
			txn_add(run->plan.whole, json_array_get(release->writes, i));
		}
	} else if (rv == 0 && release->place == RELEASE_AHEAD) {
		rv = run_write_ahead(run);
	}
	if (is_refusal(rv)) {
		release->place = RELEASE_NOWHERE;
		release->refusal = *run->error;
		blx_error_init(run->error);
		return 0;
	}
	if (rv < 0 && release->place == RELEASE_AHEAD) { /* whatever has become of the release */
		blx_error why = *run->error;

		return blx__error_set_write(run->error, rv, BLX_OUTCOME_NOT_APPLIED,
			"write the release: %.400s", why.message);
	}
	return rv;
}

bool blx__run_retries_release(struct run *run, int code)
{
	if (run->release.place != RELEASE_WITH_PLAN ||
		(code != BLX_ETOOBIG && code != BLX_EPERM && code != BLX_EQUOTA)) {
		return false;
	}
	run->release.place = code == BLX_ETOOBIG ? RELEASE_AHEAD : RELEASE_NOWHERE;
	if (code != BLX_ETOOBIG) {
		run->release.refusal = *run->error;
	}
	blx_error_init(run->error);
	return true;
}

void blx__run_conclude_release(struct run *run)
{
	struct release *release = &run->release;
	const struct releases *earlier = &release->earlier;
	size_t begun = release->place != RELEASE_NOWHERE ? run->applied + run->unknown : 0;

	if (release->is_written && (begun == 0 || begun < run->plan.count)) {
		run_withdraw(run, begun);
	}
	if (run->applied == 0) {
		return;
	}
	if (release->is_written && run->applied == run->plan.count) {
		run_complete(run);
	}
	if (release->place != RELEASE_NOWHERE) {
		release->number = earlier->count + 1;
		run_trim(run,
			earlier->kept >= BLX_RELEASES_KEPT - 1
				? earlier->numbers[BLX_RELEASES_KEPT - 2]
				: 1,
			INT64_MAX);
	} else if (release->refusal.code != 0) {
		blx__problems_warn(run->problems, (struct place){0},
			"the changes are applied, but make no release: %s",
			release->refusal.message);
	}
}
