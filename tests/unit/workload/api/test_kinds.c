/* SPDX-License-Identifier: Apache-2.0 */
/* The rules that services, VMs, deployments and jobs have in common. Each test tries every kind. */
#include "one.h"
#include "support/quoted.h"
#include "support/test.h"

#include <jansson.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SERVICE, VM, DEPLOYMENT, JOB, KINDS };

#define TEXT_SIZE 256

static const struct {
	const char *name; /* also that of its record in a test */
	const char *dir;
	const char *own; /* fields that keep it from running */
	int (*remove)(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);
} kinds[KINDS] = {{"service", "/:services", "", blx_service_remove},
	{"vm", "/:vms", "", blx_vm_remove},
	{"deployment", "/:deployments", "'copies': 0, ", blx_deployment_remove},
	{"job", "/:jobs", "'suspended': true, ", blx_job_remove}};

static struct one one;

static void begin(void)
{
	one_init(&one, true);
	one_wait_for_version(&one);
}

static void end(void)
{
	one_finish(&one);
}

TestSuite(kinds, .init = begin, .fini = end);

/* failures_max is given, because a VM's record and its JSON have different defaults for it. */
static const char *text_of(int kind, const char *fields, char ret_text[TEXT_SIZE])
{
	(void)snprintf(ret_text, TEXT_SIZE, "{%s'failures_max': 2, %s}", kinds[kind].own, fields);
	swap_quotes(ret_text, '\'', '"');
	return ret_text;
}

static int define_by(blx_client *client, int kind, const char *name, const char *fields,
	char **ret_diff, blx_error *error)
{
	char buffer[TEXT_SIZE];
	const char *text = text_of(kind, fields, buffer);
	blx_record *record = NULL;
	int rv;

	if (kind == DEPLOYMENT) {
		return blx_deployment_define(
			client, name, text, ONE_LONG_MS, NULL, ret_diff, error);
	}
	if (kind == JOB) {
		return blx_job_define(client, name, text, ONE_LONG_MS, ret_diff, error);
	}
	rv = blx_record_create(kind == VM ? BLX_RECORD_VM : BLX_RECORD_SERVICE, text, strlen(text),
		&record, error);
	if (rv == 0) {
		rv = (kind == VM ? blx_vm_replace : blx_service_replace)(
			client, name, record, ONE_LONG_MS, ret_diff, error);
	}
	blx_record_free(record);
	return rv;
}

static int define(int kind, const char *name, const char *fields, char **ret_diff)
{
	return define_by(one.client, kind, name, fields, ret_diff, &one.error);
}

/* Returns the string that ret_opts has, for free(). */
static char *read_stored(int kind, const char *name, blx_define_opts *ret_opts)
{
	blx_value *value = NULL;
	char path[TEXT_SIZE];
	char *text = NULL;

	(void)snprintf(path, sizeof path, "%s/%s", kinds[kind].dir, name);
	blx_define_opts_init(ret_opts);
	if (blx_get_consistent(one.client, path, NULL, &value, NULL, NULL) == 0) {
		text = strndup(blx_value_data(value), blx_value_len(value));
		ret_opts->stored = text;
		ret_opts->revision = blx_value_revision(value);
	}
	blx_value_free(value);
	return text;
}

/* A dry run. fields NULL: of a removal. */
static int plan(int kind, const char *name, const char *fields, json_t **ret_change)
{
	char buffer[TEXT_SIZE];
	const char *text = fields != NULL ? text_of(kind, fields, buffer) : NULL;
	blx_define_opts opts[2];
	char *stored[] = {read_stored(kind, name, &opts[0]), read_stored(SERVICE, name, &opts[1])};
	char *change = NULL;
	blx_txn *txn = NULL;
	int rv;

	cr_assert_eq(blx_txn_create(&txn), 0);
	if (kind == DEPLOYMENT) {
		rv = blx_txn_define_deployment(txn, name, text, opts, &change, &one.error);
	} else if (kind == JOB) {
		rv = blx_txn_define_job(txn, name, text, &opts[0], &opts[1], &change, &one.error);
	} else {
		rv = blx_txn_define(txn, kind == VM ? BLX_RECORD_VM : BLX_RECORD_SERVICE, name,
			text, opts, &change, &one.error);
	}
	if (ret_change != NULL) {
		*ret_change = change != NULL ? json_loads(change, 0, NULL) : NULL;
	}
	blx_free(change);
	blx_txn_free(txn);
	free(stored[0]);
	free(stored[1]);
	return rv;
}

/* Asserts the action and the field cpu of a dry run. action NULL: nothing changes. */
static void plans(int kind, const char *fields, const char *action, const char *cpu)
{
	json_t *expected = cpu != NULL ? json_loads(quoted(cpu), 0, NULL) : NULL;
	const char *name = kinds[kind].name;
	json_t *change = NULL;

	one_says(&one, plan(kind, name, fields, &change), 0, "");
	cr_assert_eq(change != NULL, action != NULL, "%s", name);
	if (action != NULL) {
		cr_assert_str_eq(json_string_value(json_object_get(change, "action")), action);
		cr_assert_str_eq(json_string_value(json_object_get(change, "kind")), name);
		cr_assert(json_equal(json_object_get(json_object_get(change, "fields"), "cpu"),
				  expected),
			"%s", name);
	}
	json_decref(change);
	json_decref(expected);
}

static void differs(int kind, const char *fields, const char *expected)
{
	char *diff = NULL;

	one_says(&one, define(kind, kinds[kind].name, fields, &diff), 0, "");
	cr_assert_str_eq(diff, quoted(expected), "%s: %s", kinds[kind].name, diff);
	blx_free(diff);
}

Test(kinds, a_dry_run_tells_what_the_call_then_does)
{
	for (int kind = 0; kind < KINDS; kind++) {
		const char *name = kinds[kind].name;

		plans(kind, NULL, NULL, NULL);
		plans(kind, "'cpu': 1", "add", "{'from': null, 'to': 1}");
		differs(kind, "'cpu': 1", "{}");
		plans(kind, "'cpu': 1, 'memory': 0, 'group': null", NULL, NULL);
		differs(kind, "'cpu': 1, 'memory': 0", "{}");
		plans(kind, "'cpu': 2", "change", "{'from': 1, 'to': 2}");
		differs(kind, "'cpu': 2", "{'cpu':{'from':1,'to':2}}");
		plans(kind, NULL, "remove", "{'from': 2, 'to': null}");
		one_says(
			&one, kinds[kind].remove(one.client, name, ONE_LONG_MS, &one.error), 0, "");
		one_says(&one, kinds[kind].remove(one.client, name, ONE_LONG_MS, &one.error),
			BLX_ENOENT, name);
		cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
	}
}

/* The leader also writes these records, so their revisions would not show it. */
Test(kinds, an_unchanged_definition_writes_nothing)
{
	blx_client *reader = one_open_client(&one, "alice");

	one_allow(&one, "/:acl/all", "/:*/**", "\"read\"");
	(void)one_put(&one, "/:config/acl.enabled", "1");
	for (int kind = 0; kind < KINDS; kind++) {
		const char *name = kinds[kind].name;

		one_says(&one, define(kind, name, "'cpu': 1", NULL), 0, "");
		one_says(&one, define_by(reader, kind, name, "'cpu': 1", NULL, &one.error), 0, "");
		one_says(&one, define_by(reader, kind, name, "'cpu': 2", NULL, &one.error),
			BLX_EPERM, "");
	}
	blx_client_free(reader);
}

Test(kinds, the_name_of_another_kind_is_a_conflict)
{
	for (int kind = 0; kind < KINDS; kind++) {
		one_says(&one, define(kind, kinds[kind].name, "'cpu': 1", NULL), 0, "");
	}
	one_wait_for(&one, "/:services/vm", "\"vm\"");
	for (int i = 0; i < KINDS * KINDS; i++) {
		int holder = i / KINDS;
		int kind = i % KINDS;
		const char *name = kinds[holder].name;
		int code = kind == SERVICE && holder == VM ? BLX_EPERM : BLX_ECONFLICT;
		json_t *change = NULL;

		if (kind == holder) {
			continue;
		}
		one_says(&one, define(kind, name, "'cpu': 2", NULL), code, "has this name");
		cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
		cr_assert_eq(define_by(one.client, kind, name, "'cpu': 2", NULL, NULL), code);
		one_says(&one, plan(kind, name, NULL, &change), 0, "");
		cr_assert_null(change, "a %s prunes a %s", kinds[kind].name, name);
		plans(holder, "'cpu': 1", NULL, NULL);
	}
}

/* These are the codes of release 0.2.0. */
Test(kinds, only_a_record_in_place_of_a_stopped_vm_is_forbidden)
{
	blx_vm_opts start = {sizeof start, .timeout_ms = ONE_LONG_MS, .force = 1};

	one_says(&one, define(VM, "vm", "'cpu': 1", NULL), 0, "");
	one_wait_for(&one, "/:services/vm", "\"vm\"");
	one_says(&one, define(SERVICE, "vm", "'cpu': 2", NULL), BLX_EPERM, "a VM has");
	one_says(&one, plan(SERVICE, "vm", "'cpu': 2", NULL), BLX_ECONFLICT, "a VM has");

	one_add_node(&one, "a", quoted("'status':'Active','health':'Healthy','cpu':9,'member':1"));
	one_says(&one, blx_vm_start(one.client, "vm", &start, &one.error), 0, "");
	one_wait_for(&one, "/:services/vm", "\"owner\"");
	one_says(&one, define(SERVICE, "vm", "'cpu': 2", NULL), BLX_ECONFLICT, "a VM has");
}

Test(kinds, a_dry_run_and_the_call_refuse_alike)
{
	static const char *const cases[][3] = {{"a/b", "'cpu': 1", "the name must have"},
		{"", "'cpu': 1", "the name must have"},
		{"a123456789b123456789c123456789d123456789e123456789f123456789g123", "'cpu': 1",
			"the name must have"},
		{"x", "'constraints': [{'kind': 'node'}]", "constraint 1"},
		{"x", "'check': {'tcp': 'web'}", "check"}, {"x", "'after': 1", "after"}};

	for (int kind = 0; kind < KINDS; kind++) {
		for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
			one_says(&one, plan(kind, cases[i][0], cases[i][1], NULL), BLX_EINVAL,
				cases[i][2]);
			one_says(&one, define(kind, cases[i][0], cases[i][1], NULL), BLX_EINVAL,
				cases[i][2]);
		}
		one_says(&one, plan(kind, "x", "'cpus': 1", NULL), BLX_EINVAL, "x: unknown field");
		one_says(&one, plan(kind, "x", "'add_constraints': []", NULL), BLX_EINVAL,
			"x: unknown field");
	}
}

struct writer {
	pthread_t thread;
	int kind;
	int cpu;
	int code;
	char *diff; /* owned */
};

static void *write_cpu(void *data)
{
	struct writer *writer = data;
	char fields[32];

	(void)snprintf(fields, sizeof fields, "'cpu': %d", writer->cpu);
	writer->code = define_by(
		one.client, writer->kind, kinds[writer->kind].name, fields, &writer->diff, NULL);
	return NULL;
}

/* Each value is replaced at most once, and exactly one writer has created the record. */
Test(kinds, concurrent_definitions_follow_one_another)
{
	enum { WRITERS = 6 };

	for (int kind = 0; kind < KINDS; kind++) {
		struct writer writers[WRITERS];
		int replaced[WRITERS + 1] = {0};

		for (int i = 0; i < WRITERS; i++) {
			writers[i] = (struct writer){.kind = kind, .cpu = i + 1};
			cr_assert_eq(
				pthread_create(&writers[i].thread, NULL, write_cpu, &writers[i]),
				0);
		}
		for (int i = 0; i < WRITERS; i++) {
			json_t *diff;
			json_int_t from;

			cr_assert_eq(pthread_join(writers[i].thread, NULL), 0);
			cr_assert_eq(
				writers[i].code, 0, "%s: %d", kinds[kind].name, writers[i].code);
			diff = json_loads(writers[i].diff, 0, NULL);
			from = json_integer_value(
				json_object_get(json_object_get(diff, "cpu"), "from"));
			replaced[from]++;
			cr_assert_eq(replaced[from], 1, "%s", kinds[kind].name);
			json_decref(diff);
			blx_free(writers[i].diff);
		}
		cr_assert_eq(replaced[0], 1);
	}
}
