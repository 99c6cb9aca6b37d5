/* SPDX-License-Identifier: Apache-2.0 */
/* Hands the programs that the records name to the host's store, and reports their states. A program
 * that arrives soon costs one write of the report, and no write tells of progress. */
#include "workload/host/run/agent_programs.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/cluster/settings.h"
#include "store/record/input/inputs.h"
#include "store/record/service/program.h"
#include "workload/host/run/program_needs.h"
#include "workload/host/run/program_store.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A start waits this long for the best host, if another one has the program already. */
#define SLOW_NS (20 * BLX__NS_PER_S)

/* Each try may fail for another cause. */
#define CAUSE_NS (60 * BLX__NS_PER_S)

/* The bytes of a row in the report, and of all causes there. */
#define ROW_BYTES        72
#define CAUSES_BYTES_MAX 8192

#define HOLDERS_MAX      4

#define CANNOT_GET       "its host cannot get the program: "

struct program {
	struct blx__program_need need;           /* first */
	const struct blx__program_need *sources; /* in the agent's sources; one for each URL */
	size_t sources_count;
	int state;          /* enum blx__delivery_state; -1: not known yet */
	uint64_t since_ns;  /* from when it is fetched; 0: it is not */
	uint64_t failed_ns; /* of the error */
	blx_error error;    /* of the state Failed */
	/* Nodes that report it, while this host has failed. A new one ends the store's back-off. */
	size_t holders_count;
	char holders[HOLDERS_MAX][BLX_NAME_SIZE];
};

struct blx__agent_programs {
	struct blx__program_needs needs;
	struct program *list; /* owned; sorted by SHA-256 */
	size_t count;
	struct blx__program_need *sources; /* owned; from blx__program_needs_list() */
	size_t sources_count;
	bool is_sent;          /* the store has the list */
	bool is_whole;         /* as it was told */
	bool is_due;           /* a state may have changed */
	uint64_t tokens_stamp; /* of the secrets that the store was given */
	uint64_t reports_hash; /* of /:units, when the holders were searched; 0: search again */
};

int blx__agent_programs_follow(struct blx__agent *agent, const struct blx__tree *tree, bool is_anew)
{
	if (agent->wanted == NULL) {
		agent->wanted = blx__calloc(1, sizeof *agent->wanted);
		if (agent->wanted == NULL) {
			return BLX_ENOMEM;
		}
		blx__program_needs_init(&agent->wanted->needs, agent->node);
	}
	return blx__program_needs_follow(&agent->wanted->needs, tree, is_anew);
}

int blx__agent_programs_take(
	struct blx__agent *agent, const struct blx__item *item, bool is_removed)
{
	return blx__program_needs_take(item, is_removed, &agent->wanted->needs);
}

void blx__agent_programs_finish(struct blx__agent *agent)
{
	if (agent->wanted != NULL) {
		blx__program_needs_finish(&agent->wanted->needs);
		blx__free(agent->wanted->list);
		blx__free(agent->wanted->sources);
		blx__free(agent->wanted);
		agent->wanted = NULL;
	}
}

/* ---- the list ---------------------------------------------------------------------- */

static int program_compare(const void *sha256, const void *program)
{
	return strcmp(sha256, ((const struct program *)program)->need.program.sha256);
}

static const struct program *program_find(
	const struct blx__agent_programs *wanted, const char *sha256)
{
	return wanted != NULL && wanted->count > 0 ? bsearch(sha256, wanted->list, wanted->count,
							     sizeof *wanted->list, program_compare)
						   : NULL;
}

/* A failure says nothing about another URL, or about a program that was only kept. */
static bool has_sources(
	const struct program *program, const struct blx__program_need *sources, size_t count)
{
	bool is_same = program->need.level == sources->level && program->sources_count == count &&
		       program->need.is_archive == sources->is_archive;

	for (size_t i = 0; is_same && i < count; i++) {
		is_same = strcmp(program->sources[i].program.url, sources[i].program.url) == 0 &&
			  strcmp(program->sources[i].program.secret, sources[i].program.secret) ==
				  0 &&
			  strcmp(program->sources[i].unit, sources[i].unit) == 0;
	}
	return is_same;
}

static void list_renew(struct blx__agent_programs *wanted)
{
	struct blx__program_need *needs;
	struct program *list;
	size_t count = 0;
	size_t total;

	if (blx__program_needs_list(&wanted->needs, &needs, &total) != 0) {
		return;
	}
	list = blx__calloc(total + 1, sizeof *list);
	if (list == NULL) {
		blx__free(needs);
		wanted->needs.has_changed = true;
		return;
	}
	for (size_t i = 0, end = 0; i < total; i = end, count++) {
		const struct program *known = program_find(wanted, needs[i].program.sha256);
		bool is_same;

		while (end < total &&
			strcmp(needs[end].program.sha256, needs[i].program.sha256) == 0) {
			end++;
		}
		is_same = known != NULL && has_sources(known, &needs[i], end - i);
		list[count] = is_same ? *known : (struct program){.state = -1};
		list[count].need = needs[i];
		list[count].sources = &needs[i];
		list[count].sources_count = end - i;
		wanted->is_sent = wanted->is_sent && is_same;
	}
	blx__free(wanted->sources);
	wanted->sources = needs;
	wanted->sources_count = total;
	wanted->is_sent = wanted->is_sent && count == wanted->count;
	wanted->is_due = true;
	blx__free(wanted->list);
	wanted->list = list;
	wanted->count = count;
}

/* NULL: the source has no secret, or the store lacks it. In an earlier cluster version nobody
 * has checked the right at the secret. */
static const struct blx__item *token_of(
	const struct blx__program_need *source, const struct blx__tree *tree)
{
	return source->program.secret[0] != '\0' && blx__setting_of(tree, BLX__SETTING_VERSION) >=
							    BLX__FORMAT_PROGRAM_TOKENS
		       ? blx__source_item(tree, BLX__INPUT_SECRET, source->program.secret)
		       : NULL;
}

/* A download takes the newest token, also for an earlier version. */
static void tokens_follow(struct blx__agent_programs *wanted, const struct blx__tree *tree)
{
	uint64_t stamp = 0;

	for (size_t i = 0; i < wanted->sources_count; i++) {
		const struct blx__item *token = token_of(&wanted->sources[i], tree);

		stamp += token != NULL ? token->mod_revision : 0;
	}
	wanted->is_sent = wanted->is_sent && stamp == wanted->tokens_stamp;
	wanted->tokens_stamp = stamp;
}

static struct blx__program_want want_of(
	const struct blx__program_need *source, const struct blx__tree *tree)
{
	const struct blx__item *token = token_of(source, tree);

	return (struct blx__program_want){.digest = source->program.sha256,
		.url = source->program.url,
		.secret = source->program.secret,
		.secret_record = token != NULL ? blx__item_value(token) : NULL,
		.secret_record_len = token != NULL ? token->value_len : 0,
		.unit = source->unit,
		.is_archive = source->is_archive};
}

static void list_send(struct blx__agent *agent, const struct blx__tree *tree, bool is_whole)
{
	struct blx__agent_programs *wanted = agent->wanted;
	BLX__CLEANUP_FREE struct blx__program_want *wants =
		blx__calloc(wanted->sources_count + 1, sizeof *wants);
	BLX__CLEANUP_FREE const char **nodes =
		blx__calloc(wanted->count * HOLDERS_MAX + 1, sizeof *nodes);
	size_t count = 0;

	if (wants == NULL || nodes == NULL) {
		return;
	}
	for (enum blx__need_level level = BLX__NEED_CURRENT; level <= BLX__NEED_KEPT; level++) {
		for (size_t i = 0; i < wanted->count; i++) {
			const struct program *program = &wanted->list[i];

			if (program->need.level != level) {
				continue;
			}
			for (size_t k = 0; k < program->holders_count; k++) {
				nodes[i * HOLDERS_MAX + k] = program->holders[k];
			}
			for (size_t k = 0; k < program->sources_count; k++) {
				struct blx__program_want *want = &wants[count++];

				*want = want_of(&program->sources[k], tree);
				want->nodes = &nodes[i * HOLDERS_MAX];
				want->nodes_count = program->holders_count;
				want->is_only_kept = level == BLX__NEED_KEPT;
			}
		}
	}
	wanted->is_sent = agent->programs->ops->want(agent->programs, wants, count, is_whole) == 0;
	wanted->is_whole = is_whole;
	wanted->is_due = true;
}

/* ---- other hosts ------------------------------------------------------------------- */

static void holders_add(struct program *program, const struct blx__item *item)
{
	BLX__CLEANUP_FREE struct blx__unit_report *report = NULL;
	const char *sha256 = program->need.program.sha256;
	char node[BLX__PATH_TEXT_SIZE];

	if (memmem(blx__item_value(item), item->value_len, sha256, BLX__PROGRAM_ID_SIZE - 1) ==
			NULL ||
		blx__path_format_name(blx__item_key(item) + sizeof BLX__UNITS_DIR,
			item->key_len - sizeof BLX__UNITS_DIR, node) >= BLX_NAME_SIZE) {
		return;
	}
	report = blx__malloc(sizeof *report);
	if (report == NULL || blx__record_decode(&blx__unit_report_record, blx__item_value(item),
				      item->value_len, report, NULL) != 0) {
		return;
	}
	blx__free(report->extra);
	if (blx__program_rows_find(report->programs, report->programs_count, sha256)->state ==
		BLX__DELIVERY_PRESENT) {
		memcpy(program->holders[program->holders_count++], node, strlen(node) + 1);
	}
}

/* Returns whether they have changed. */
static bool holders_renew(struct program *program, const struct blx__tree *tree)
{
	char before[sizeof program->holders];
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(
		&cursor, tree, (const uint8_t *)BLX__UNITS_DIR, sizeof BLX__UNITS_DIR);

	memcpy(before, program->holders, sizeof before);
	memset(program->holders, 0, sizeof program->holders);
	program->holders_count = 0;
	for (; program->holders_count < HOLDERS_MAX &&
		blx__item_begins(item, BLX__UNITS_DIR, sizeof BLX__UNITS_DIR);
		item = blx__cursor_next(&cursor)) {
		holders_add(program, item);
	}
	return memcmp(before, program->holders, sizeof before) != 0;
}

static void holders_follow(struct blx__agent_programs *wanted, const struct blx__tree *tree)
{
	uint64_t hash = 0;

	for (size_t i = 0; i < wanted->count; i++) {
		struct program *program = &wanted->list[i];

		if (program->state == BLX__DELIVERY_FAILED && program->need.service[0] != '\0') {
			hash = hash != 0 ? hash : blx__tree_hash_below(tree, BLX__UNITS_DIR) | 1;
			if (hash != wanted->reports_hash && holders_renew(program, tree)) {
				wanted->is_sent = false;
			}
		}
	}
	wanted->reports_hash = hash;
}

/* ---- states ------------------------------------------------------------------------ */

static void program_fail(struct program *program, const char *cause, uint64_t now_ns)
{
	if (program->state != BLX__DELIVERY_FAILED || now_ns - program->failed_ns >= CAUSE_NS) {
		(void)blx__error_set(&program->error, BLX_EDEPENDENCY, CANNOT_GET "%.220s", cause);
		program->failed_ns = now_ns;
	}
	program->state = BLX__DELIVERY_FAILED;
}

static void program_read(struct blx__program_store *store, struct program *program, uint64_t now_ns)
{
	struct blx__program_state found = {
		.phase = BLX__PROGRAM_FAILED, .cause = "its member takes no delivered programs"};
	bool is_slow = program->since_ns != 0 && now_ns - program->since_ns >= SLOW_NS;

	if (store != NULL) {
		store->ops->state(store, program->need.program.sha256, &found);
	}
	if (found.phase == BLX__PROGRAM_PRESENT) {
		program->state = BLX__DELIVERY_PRESENT;
		program->since_ns = 0;
		return;
	}
	program->since_ns = program->since_ns != 0 ? program->since_ns : now_ns;
	if (found.phase == BLX__PROGRAM_UNKNOWN && !is_slow) {
		program->state = -1;
	} else if (program->need.level != BLX__NEED_CURRENT) {
		program->state = BLX__DELIVERY_UNNEEDED;
	} else if (found.phase == BLX__PROGRAM_UNKNOWN) {
		program_fail(program, "its store of programs does not answer", now_ns);
	} else if (found.phase == BLX__PROGRAM_FAILED) {
		program_fail(program, found.cause, now_ns);
	} else {
		program->state = is_slow ? BLX__DELIVERY_SLOW : BLX__DELIVERY_FETCHING;
	}
}

/* Only the passing of time changes a state without a callback. */
static void states_read(struct blx__agent *agent)
{
	struct blx__agent_programs *wanted = agent->wanted;
	bool is_due = wanted->is_due;

	wanted->is_due = false;
	for (size_t i = 0; i < wanted->count; i++) {
		struct program *program = &wanted->list[i];
		int before = program->state;

		if (is_due ||
			(before != BLX__DELIVERY_PRESENT && before != BLX__DELIVERY_UNNEEDED)) {
			program_read(agent->programs, program, agent->ops->mono_ns(agent->data));
		}
		if (program->state == BLX__DELIVERY_FAILED && before != BLX__DELIVERY_FAILED) {
			wanted->reports_hash = 0;
		}
	}
}

static void on_changed(void *data)
{
	struct blx__agent *agent = data;

	if (agent->wanted != NULL && !agent->ending) {
		agent->wanted->is_due = true;
		agent->ops->wake(agent->data);
	}
}

void blx__agent_programs_poll(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct blx__agent_programs *wanted = agent->wanted;
	/* The first lease shows that the replica has caught up. A follower gets none. */
	bool is_whole = (agent->lease_until_ns != 0 || agent->stands_down) &&
			!agent->shards.has_doubts && agent->revision != 0;

	if (wanted == NULL) {
		return;
	}
	if (wanted->needs.has_changed) {
		list_renew(wanted);
	}
	holders_follow(wanted, tree);
	tokens_follow(wanted, tree);
	is_whole = is_whole && !wanted->needs.has_changed;
	if (agent->programs != NULL && (!wanted->is_sent || is_whole != wanted->is_whole)) {
		agent->programs->changed = on_changed;
		agent->programs->data = agent;
		list_send(agent, tree, is_whole);
	}
	states_read(agent);
}

int blx__agent_program_state(
	const struct blx__agent *agent, const char *sha256, const blx_error **ret_error)
{
	const struct program *program = program_find(agent->wanted, sha256);
	int state = program != NULL ? program->state : -1;

	*ret_error = state == BLX__DELIVERY_FAILED ? &program->error : NULL;
	return state;
}

/* ---- the report -------------------------------------------------------------------- */

/* Fills all bytes, because rows are compared as memory. A restart of the member costs no write, so
 * the stored row stands until the store has answered. */
static void row_fill(const struct blx__agent *agent, const struct program *program, bool has_cause,
	struct blx__program_row *row)
{
	const struct blx__unit_report *stored = agent->report.stored;
	const char *sha256 = program->need.program.sha256;
	const struct blx__program_row *last =
		program->state < 0 && stored != NULL
			? blx__program_rows_find(stored->programs, stored->programs_count, sha256)
			: NULL;

	memset(row, 0, sizeof *row);
	memcpy(row->id, sha256, sizeof row->id - 1);
	row->state = last != NULL          ? last->state
		     : program->state >= 0 ? program->state
					   : BLX__DELIVERY_FETCHING;
	if (has_cause && (row->state == BLX__DELIVERY_FAILED || row->state == BLX__DELIVERY_SLOW)) {
		memcpy(row->service, program->need.service, strlen(program->need.service));
	}
	if (row->state == BLX__DELIVERY_FAILED) {
		(void)snprintf(row->cause, sizeof row->cause, "%.255s",
			!has_cause     ? "see its log"
			: last != NULL ? last->cause
				       : program->error.message + strlen(CANNOT_GET));
	}
}

size_t blx__agent_programs_report(const struct blx__agent *agent, const struct blx__tree *tree,
	struct blx__unit_report *report)
{
	const struct blx__agent_programs *wanted = agent->wanted;
	size_t causes = 0;

	report->programs_count = 0;
	if (wanted == NULL || wanted->count == 0 ||
		blx__setting_of(tree, BLX__SETTING_VERSION) < BLX__FORMAT_PROGRAMS) {
		return 0;
	}
	for (size_t i = 0; i < wanted->count && report->programs_count < BLX__PROGRAM_ROWS_MAX;
		i++) {
		struct blx__program_row *row = &report->programs[report->programs_count];

		if (wanted->list[i].need.service[0] != '\0') {
			row_fill(agent, &wanted->list[i], causes < CAUSES_BYTES_MAX, row);
			report->programs_count += row->state != BLX__DELIVERY_FETCHING;
			causes +=
				2 * (strlen(row->cause) + strlen(row->service)); /* with escapes */
		}
	}
	return report->programs_count * ROW_BYTES + causes;
}

bool blx__agent_programs_are_stored(
	const struct blx__agent *agent, const struct blx__unit_report *report)
{
	const struct blx__unit_report *stored = agent->report.stored;

	return stored == NULL
		       ? report->programs_count == 0
		       : stored->programs_count == report->programs_count &&
				 memcmp(stored->programs, report->programs,
					 report->programs_count * sizeof report->programs[0]) == 0;
}
