/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds what the members would refuse of a plan, in two passes. A checker applies each transaction
 * to a copy of the records, so a later one sees the earlier ones. Then the leader gets each one as
 * a probe, for what only the leader knows: rights, versions, and whether the cluster takes writes.
 */
#include "ops/apply/run.h"

#include "core/base/error.h"
#include "ops/base/json.h"
#include "ops/base/status.h"

#include <blixard/blixard.h>
#include <stdio.h>

/* The search for a refused step takes several attempts, so it ends after this many. */
#define REFUSED_MAX 20

struct pass {
	struct run *run;
	blx_checker *checker; /* owned; NULL: the pass sends probes */
	bool is_split;        /* the plan has several transactions */
	blx_error why;        /* of the last attempt */
	blx_error first;      /* of the first refusal, or of the first refused step */
	size_t refused[REFUSED_MAX];
	size_t refused_count;
};

/* ---- the checker's values --------------------------------------------------------- */

/* What the caller may not read is left out, as it is left out of the plan. */
static int unless_hidden(int rv)
{
	return rv == BLX_EPERM || rv == BLX_ECORRUPT ? 0 : rv;
}

static int pass_load_section(struct pass *pass, size_t index)
{
	const struct section *section = &blx__apply_sections[index];
	struct run *run = pass->run;
	const char *name;
	json_t *stored;
	int rv = 0;

	if (run->client != NULL && run->stored.values[index] == NULL) {
		rv = unless_hidden(blx__stored_read(
			&run->stored, run->client, section, run->opts.timeout_ms, &pass->why));
	}
	json_object_foreach(run->stored.values[index], name, stored)
	{
		const json_t *value = json_object_get(stored, "value");
		char path[PLAN_PATH_SIZE];

		(void)snprintf(path, sizeof path, "%s/%s", section->directory, name);
		if (rv == 0 && value != NULL) {
			rv = blx_checker_load(pass->checker, path, json_string_value(value),
				json_string_length(value), &pass->why);
		}
	}
	return rv;
}

/* Without a cluster, or without the right to read the node, any node counts as existing. */
static int pass_load_node(struct pass *pass, const char *name)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	char path[PLAN_PATH_SIZE];
	blx_value *value = NULL;
	int rv = 0;

	if (json_object_get(pass->run->stored.values[SECTION_NODES], name) != NULL) {
		return 0; /* it is loaded with its section */
	}
	(void)snprintf(path, sizeof path, "/:nodes/%s", name);
	opts.timeout_ms = pass->run->opts.timeout_ms;
	opts.consistency = BLX_READ_LINEARIZABLE;
	if (pass->run->client != NULL) {
		rv = unless_hidden(
			blx_get(pass->run->client, path, &opts, &value, NULL, &pass->why));
		blx_value_free(value);
	}
	rv = rv != 0 ? rv : blx_checker_load(pass->checker, path, "{}", 2, &pass->why);
	return rv == BLX_ENOENT || rv == BLX_ENOVALUE || rv == BLX_EINVAL ? 0 : rv;
}

/* The homes of VMs are the only nodes that a definition must name rightly. */
static int pass_load_homes(struct pass *pass)
{
	const struct plan *plan = &pass->run->plan;
	json_t *seen = json_object();
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < plan->count; i++) {
		const json_t *fields = json_object_get(json_array_get(plan->changes, i), "fields");
		const char *home = blx__field_string(json_object_get(fields, "home"), "to");

		if (home[0] != '\0' && json_object_get(seen, home) == NULL) {
			(void)json_object_set(seen, home, json_true()); /* only saves reads */
			rv = pass_load_node(pass, home);
		}
	}
	json_decref(seen);
	return rv;
}

/* The rules for a record read all other kinds of records, also the addresses of nodes. */
static bool is_consulted(const struct run *run, size_t section, bool has_records)
{
	if (section == SECTION_FILES || section == SECTION_NODES) {
		return run->desired->entries[section] != NULL ||
		       (section == SECTION_NODES && has_records);
	}
	return section == SECTION_SETTINGS || has_records;
}

static int pass_load(struct pass *pass)
{
	const struct run *run = pass->run;
	const struct plan *plan = &run->plan;
	bool has_records = false;
	json_t *status = NULL;
	int rv = 0;

	for (size_t i = 0; i < plan->count; i++) {
		has_records = has_records || plan->steps[i].section->record >= 0;
	}
	if (run->client != NULL) {
		rv = blx__status_read(run->client, run->opts.timeout_ms, &status, &pass->why);
	}
	if (rv == 0) {
		rv = blx_checker_create((uint64_t)blx__field_number(status, "bytes"),
			(uint64_t)blx__field_number(status, "keys"), &pass->checker, &pass->why);
	}
	json_decref(status);
	for (size_t i = 0; rv == 0 && i < SECTIONS; i++) {
		if (is_consulted(run, i, has_records)) {
			rv = pass_load_section(pass, i);
		}
	}
	return rv != 0 ? rv : pass_load_homes(pass);
}

/* ---- attempts --------------------------------------------------------------------- */

static int pass_probe(struct pass *pass, const blx_txn *txn)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	int rv;

	opts.timeout_ms = pass->run->opts.timeout_ms;
	rv = blx_txn_commit(pass->run->client, txn, &opts, NULL, &pass->why);
	/* The leader has not seen the other steps, or the stops, which may free a unit or an
	 * address. */
	return rv == BLX_ECONFLICT && (pass->is_split || json_array_size(pass->run->plan.stops) > 0)
		       ? 0
		       : rv;
}

static int pass_attempt(struct pass *pass, struct batch *batch)
{
	struct plan *plan = &pass->run->plan;
	blx_txn *txn = NULL;
	int rv = blx__plan_txn(plan, batch, &txn, &pass->why);

	if (rv == 0 && pass->checker != NULL) {
		rv = blx_checker_try(pass->checker, txn, &pass->why);
	} else if (rv == 0) {
		rv = pass_probe(pass, txn);
	}
	blx_txn_free(txn);
	/* Group 0 has the quota, and sharded services are elsewhere. */
	return rv == BLX_EQUOTA && plan->is_sharded ? 0 : rv;
}

static bool is_about_a_step(int code)
{
	return code == BLX_EINVAL || code == BLX_ECONFLICT || code == BLX_EPERM ||
	       code == BLX_EVERSION || code == BLX_ETOOBIG;
}

/* Tries a batch, and halves it to find the refused steps. Returns the errors that concern none. */
static int pass_search(struct pass *pass, struct batch *batch)
{
	int rv = pass->refused_count < REFUSED_MAX ? pass_attempt(pass, batch) : 0;
	size_t middle = batch->first + (batch->end - batch->first) / 2;
	bool is_one = middle == batch->first;

	if (!is_about_a_step(rv)) {
		return rv;
	}
	if (pass->first.code == 0 || (is_one && pass->refused_count == 0)) {
		pass->first = pass->why;
	}
	if (is_one) {
		pass->refused[pass->refused_count++] = batch->first;
		return 0;
	}
	rv = pass_search(pass, &(struct batch){batch->first, middle, batch->is_probe});
	return rv != 0 ? rv
		       : pass_search(pass, &(struct batch){middle, batch->end, batch->is_probe});
}

/* A step that only lacked a later one of its transaction passes now. If all pass, their order is
 * what the members refuse. */
static void pass_report(struct pass *pass)
{
	const struct step *steps = pass->run->plan.steps;
	struct problems *problems = pass->run->problems;
	size_t errors = problems->errors;

	for (size_t i = 0; i < pass->refused_count; i++) {
		size_t at = pass->refused[i];

		if (pass_attempt(pass, &(struct batch){at, at + 1, pass->checker == NULL}) != 0) {
			(void)blx__problems_add(problems, blx__entry_place(steps[at].entry),
				pass->why.code, "%s", pass->why.message);
		}
	}
	if (problems->errors == errors && pass->first.code != 0) {
		(void)blx__problems_add(problems,
			blx__entry_place(
				pass->refused_count > 0 ? steps[pass->refused[0]].entry : NULL),
			pass->first.code, "%s", pass->first.message);
	}
}

static int pass_run(struct pass *pass)
{
	struct batch batch = {.is_probe = pass->checker == NULL};
	size_t count = pass->run->plan.count;
	int rv = 0;

	for (; rv == 0 && batch.first < count; batch.first = batch.end) {
		batch.end = count;
		blx__plan_fit(&pass->run->plan, &batch);
		pass->is_split = pass->is_split || batch.end < count;
		rv = pass_search(pass, &batch);
	}
	if (rv == 0) {
		pass_report(pass);
	}
	return rv;
}

int blx__run_check(struct run *run, blx_error *error)
{
	struct pass pass = {.run = run, .why = BLX_ERROR_INIT};
	int rv = pass_load(&pass);

	rv = rv != 0 ? rv : pass_run(&pass);
	blx_checker_free(pass.checker);
	if (rv == 0 && run->problems->errors == 0 && run->client != NULL) {
		pass = (struct pass){.run = run, .why = BLX_ERROR_INIT};
		rv = pass_run(&pass);
	}
	return rv != 0 ? blx__error_set_write(
				 error, rv, BLX_OUTCOME_NOT_APPLIED, "%s", pass.why.message)
		       : blx__problems_error(run->problems, error);
}
