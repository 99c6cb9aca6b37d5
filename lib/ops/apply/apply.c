/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the store, plans, and commits; again if a guard fails. */
#include <blixard/apply.h>

#include "core/base/opts.h"
#include "ops/apply/plan.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/timeout.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Members write the state of a service into its record, which fails a guard but changes no plan. */
#define TRIES_MAX 16
#define TRY_AGAIN 1

struct blx_apply {
	json_t *desired; /* owned */
	char *result;    /* owned; NULL: none */
};

struct run {
	blx_client *client;
	blx_apply *apply;
	blx_apply_opts opts;
	int64_t deadline_ms;
	char id[PLAN_ID_SIZE]; /* of the only plan that may be applied; empty: any */
	blx_error *error;
};

static int refuse(blx_error *error, int code, const char *why)
{
	return blx__error_set_write(error, code, BLX_OUTCOME_NOT_APPLIED, "%s", why);
}

int blx_apply_create(const void *text, size_t len, blx_apply **ret_apply, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	char fault[DESIRED_FAULT_SIZE] = "read the file";
	blx_apply *apply;
	int rv;

	if ((text == NULL && len > 0) || ret_apply == NULL) {
		return refuse(error, BLX_EINVAL, "apply: text and ret_apply must not be NULL");
	}
	apply = calloc(1, sizeof *apply);
	rv = apply != NULL ? blx__desired_parse(len > 0 ? text : "", len, &apply->desired, fault)
			   : BLX_ENOMEM;
	if (rv != 0) {
		free(apply);
		return refuse(error, rv, fault);
	}
	*ret_apply = apply;
	return 0;
}

void blx_apply_free(blx_apply *apply)
{
	if (apply != NULL) {
		json_decref(apply->desired);
		free(apply->result);
		free(apply);
	}
}

const char *blx_apply_setting(const blx_apply *apply, size_t i)
{
	json_t *settings = apply != NULL ? json_object_get(apply->desired, "settings") : NULL;
	void *at = json_object_iter(settings);

	for (; at != NULL && i > 0; i--) {
		at = json_object_iter_next(settings, at);
	}
	return json_object_iter_key(at);
}

const char *blx_apply_result(const blx_apply *apply)
{
	return apply != NULL ? apply->result : NULL;
}

void blx_apply_opts_init(blx_apply_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_apply_opts)BLX_APPLY_OPTS_INIT;
	}
}

/* Returns NULL if the value is not UTF-8, or a record is not JSON. */
static json_t *thing_of(const struct section *section, const blx_list_entry *entry)
{
	const char *bytes = entry->value_len > 0 ? entry->value : "";

	if (!entry->has_value) {
		return json_object();
	}
	return json_pack("{s:I, s:o}", "revision", (json_int_t)entry->revision, "value",
		section->record < 0 ? json_stringn(bytes, entry->value_len)
				    : json_loadb(bytes, entry->value_len, 0, NULL));
}

static int read_section(const struct run *run, const struct section *section, json_t *stored)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	json_t *things = json_object();
	blx_list *list = NULL;
	int rv;

	if (json_object_set_new(stored, section->name, things) != 0) {
		return refuse(run->error, BLX_ENOMEM, "read the store");
	}
	opts.timeout_ms = blx__timeout_left(run->deadline_ms);
	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_list_children(run->client, section->directory, &opts, &list, run->error);
	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		if (blx__field_set(things, entry.name, thing_of(section, &entry)) != 0) {
			rv = blx__error_set(run->error, BLX_ECORRUPT,
				"%s/%s: the value is no text; remove it", section->directory,
				entry.name);
		}
	}
	blx_list_free(list);
	return rv;
}

/* After an error the plan has the guard, and a cluster with shards refuses it. */
static bool are_services_sharded(const struct run *run)
{
	blx_shard_location at = BLX_SHARD_LOCATION_INIT;
	blx_read_opts opts = BLX_READ_OPTS_INIT;

	opts.timeout_ms = blx__timeout_left(run->deadline_ms);
	return blx_shard_locate(run->client, "/:services/any", &opts, &at, NULL) == 0 &&
	       at.slots > 0;
}

static int read_plan(const struct run *run, struct plan *ret_plan)
{
	struct plan_input input = {.desired = run->apply->desired,
		.stored = json_object(),
		.prunes = run->opts.prune != 0};
	char fault[DESIRED_FAULT_SIZE];
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < SECTIONS; i++) {
		if (json_object_get(input.desired, blx__apply_sections[i].name) != NULL) {
			rv = read_section(run, &blx__apply_sections[i], input.stored);
		}
	}
	if (rv == 0) {
		input.is_sharded = input.prunes && are_services_sharded(run);
		rv = blx__apply_plan_make(&input, ret_plan, fault);
		rv = rv == 0 ? 0 : refuse(run->error, rv, fault);
	}
	json_decref(input.stored);
	return rv;
}

/* revision 0: the plan was not applied. */
static int set_result(const struct run *run, const struct plan *plan, uint64_t revision)
{
	json_t *root = json_pack("{s:s, s:b, s:o, s:O}", "plan", plan->id, "applied", revision > 0,
		"revision", revision > 0 ? json_integer((json_int_t)revision) : json_null(),
		"changes", plan->changes);

	run->apply->result = blx__json_text_dump(root, JSON_COMPACT);
	json_decref(root);
	return run->apply->result != NULL
		       ? 0
		       : blx__error_set_write(run->error, BLX_ENOMEM,
				 revision > 0 ? BLX_OUTCOME_UNKNOWN : BLX_OUTCOME_NOT_APPLIED,
				 "apply: describe the plan");
}

static int commit_plan(const struct run *run, const struct plan *plan)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn_result *result = NULL;
	int rv;

	opts.timeout_ms = blx__timeout_left(run->deadline_ms);
	rv = blx_txn_commit(run->client, plan->txn, &opts, &result, run->error);
	if (rv == 0) {
		rv = blx_txn_result_succeeded(result)
			     ? set_result(run, plan, blx_txn_result_revision(result))
			     : TRY_AGAIN;
	}
	blx_txn_result_free(result);
	return rv;
}

static int attempt_plan(struct run *run)
{
	struct plan plan = {0};
	int rv = read_plan(run, &plan);

	if (rv != 0) {
		return rv;
	}
	if (run->id[0] != '\0' && strcmp(run->id, plan.id) != 0) {
		(void)set_result(run, &plan, 0);
		rv = refuse(run->error, BLX_ECONFLICT,
			"the cluster or the file has changed since the plan; check the new diff");
	} else if (run->opts.dry_run || json_array_size(plan.changes) == 0) {
		rv = set_result(run, &plan, 0);
	} else {
		memcpy(run->id, plan.id, PLAN_ID_SIZE);
		rv = commit_plan(run, &plan);
	}
	blx__apply_plan_finish(&plan);
	return rv;
}

int blx_apply_run(
	blx_client *client, blx_apply *apply, const blx_apply_opts *opts, blx_error *error)
{
	BLX__ENTER(error);
	BLX__JSON_LOCALE;

	struct run run = {.client = client, .apply = apply, .error = error};
	int rv = TRY_AGAIN;

	if (client == NULL || apply == NULL) {
		return refuse(error, BLX_EINVAL, "apply: client and apply must not be NULL");
	}
	free(apply->result);
	apply->result = NULL;
	if (BLX__WRITE_OPTS(&run.opts, opts, BLX_APPLY_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (run.opts.plan != NULL && strlen(run.opts.plan) != PLAN_ID_SIZE - 1) {
		return refuse(error, BLX_EINVAL, "apply: plan must be the id of an earlier result");
	}
	(void)snprintf(run.id, sizeof run.id, "%s", run.opts.plan != NULL ? run.opts.plan : "");
	run.deadline_ms = blx__timeout_begin(run.opts.timeout_ms);
	for (int tries = 0; rv == TRY_AGAIN && tries < TRIES_MAX; tries++) {
		rv = attempt_plan(&run);
	}
	return rv != TRY_AGAIN ? rv
			       : refuse(error, BLX_EBUSY,
					 "the records keep changing, or access rules hide some of "
					 "them; try again");
}
