/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps this host's report on its units (service/unit_report.h) up to date. */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/table/names.h"
#include "store/record/table/replace.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/unit_report.h"
#include "workload/host/run/agent_preflight.h"
#include "workload/host/run/agent_programs.h"
#include "workload/host/run/agent_user.h"

#include <stdio.h>
#include <string.h>

/* A transaction may put 64 KiB of records. A row takes its name and at most this much more. */
#define REPORT_BYTES_MAX ((size_t)56 * 1024)
#define ROW_BYTES        80

/* If not all rows fit, earlier ranks come first. */
enum rank {
	RANK_GIVEN_FAULT, /* or the leader would give the service to this host again and again */
	RANK_GATE,        /* leaves the report as soon as the service has started */
	RANK_OTHER,
	RANK_REPLACED, /* a new C library gives every service such a row */
	RANKS
};

/* ---- one unit -------------------------------------------------------------------- */

static const struct blx__unit_row *stored_row(const struct blx__agent_entry *entry)
{
	const struct blx__unit_report *stored = entry->agent->report.stored;

	return stored != NULL
		       ? blx__unit_rows_find(stored->units, stored->units_count, entry->service)
		       : NULL;
}

/* A new member keeps what its predecessor has reported, until it has listed the sockets. */
static int fitness_fault(const struct blx__agent_entry *entry)
{
	int fault = blx__agent_fitness_fault(entry);
	const struct blx__unit_row *row;

	if (fault != BLX__UNIT_FAULT_NONE || entry->ports.count == 0) {
		return fault;
	}
	if (entry->agent->servers.previous != NULL) {
		if (blx__agent_lacks_link(entry)) {
			return BLX__UNIT_FAULT_NO_CARRIER;
		}
		return blx__agent_lacks_port(entry) ? BLX__UNIT_FAULT_NO_PORT : fault;
	}
	row = stored_row(entry);
	if (row != NULL && row->fault == BLX__UNIT_FAULT_NO_CARRIER && entry->address[0] == '\0' &&
		entry->agent->own_address != NULL) {
		return row->fault;
	}
	return row != NULL && row->fault == BLX__UNIT_FAULT_NO_PORT ? row->fault : fault;
}

void blx__agent_row_name_taker(const struct blx__agent_entry *entry, struct blx__unit_row *row)
{
	const struct blx__unit_row *stored;

	row->port = 0;
	memset(row->taker, 0, sizeof row->taker);
	if (row->fault != BLX__UNIT_FAULT_NO_PORT) {
		return;
	}
	stored = stored_row(entry);
	if (blx__agent_lacks_port(entry)) {
		row->port = entry->ports.taken;
		(void)snprintf(row->taker, sizeof row->taker, "%s", entry->ports.taker);
		blx__text_cut_whole(row->taker);
	} else if (stored != NULL) {
		row->port = stored->port;
		memcpy(row->taker, stored->taker, sizeof row->taker);
	}
}

/* A new watch must not cost two writes, so the stored fault stands until it answers. A loser gets
 * no watch, and its fault ends with that of the entry that has the unit. */
static int stored_fault(const struct blx__agent_entry *entry)
{
	const struct blx__unit_row *row = stored_row(entry);
	const struct blx__agent_entry *winner;

	if (row == NULL || row->fault == BLX__UNIT_FAULT_NONE ||
		row->fault == BLX__UNIT_FAULT_NO_DATA) {
		return BLX__UNIT_FAULT_NONE;
	}
	winner = entry->loser ? blx__agent_winner_of(entry) : NULL;
	return winner != NULL && blx__agent_is_answered(winner) &&
			       blx__agent_unit_fault(winner) == BLX__UNIT_FAULT_NONE
		       ? BLX__UNIT_FAULT_NONE
		       : row->fault;
}

int blx__agent_unit_fault(const struct blx__agent_entry *entry)
{
	if (entry->refused.code == BLX_EPERM) {
		return BLX__UNIT_FAULT_FORBIDDEN;
	}
	if (entry->refused.code == BLX_EINVAL) {
		return BLX__UNIT_FAULT_INVALID;
	}
	if (entry->wish.vm && entry->vm_fault != BLX__UNIT_FAULT_NONE) {
		return entry->vm_fault;
	}
	if (blx__agent_lacks_data(entry)) {
		return BLX__UNIT_FAULT_NO_DATA;
	}
	if (!blx__agent_is_answered(entry)) {
		return stored_fault(entry);
	}
	switch (entry->status.load) {
	case BLX_UNIT_MASKED:
		return BLX__UNIT_FAULT_MASKED;
	case BLX_UNIT_BAD:
		return BLX__UNIT_FAULT_INVALID;
	case BLX_UNIT_NOT_FOUND:
		return entry->wish.transient ? fitness_fault(entry) : BLX__UNIT_FAULT_NOT_INSTALLED;
	default:
		return fitness_fault(entry);
	}
}

/* The findings about the unit of a VM concern only its shared disks. */
const char *blx__agent_unfenceable(const struct blx__agent_entry *entry)
{
	const struct blx__unit_row *row;

	if (entry->wish.shared || entry->revision == 0 ||
		(entry->wish.vm && (!entry->has_disks || blx__agent_is_down(entry)))) {
		return "";
	}
	if (entry->escape != NULL) {
		return entry->escape;
	}
	if (entry->watching && !blx__agent_is_answered(entry)) {
		row = stored_row(entry);
		return row != NULL ? row->unfenceable : "";
	}
	return entry->watching ? entry->watch.unfenceable : "";
}

void blx__agent_each_unfenceable(struct blx__agent *agent,
	void (*cb)(void *data, const char *service, const char *cause), void *data)
{
	struct blx__agent_entry *entry;

	blx__agent_foreach_awake (entry, agent) {
		const char *cause =
			blx__agent_is_answered(entry) ? blx__agent_unfenceable(entry) : "";

		if (cause[0] != '\0') {
			cb(data, entry->service, cause);
		}
	}
}

/* Each change of the record renews the watch of a forbidden unit. The confirmation stands until its
 * first status. Otherwise the leader would change its explanation, and both would write for ever.
 */
static bool keeps_confirmation(const struct blx__agent_entry *entry)
{
	const struct blx__unit_row *row = entry->watching && entry->watch.is_probe && !entry->known
						  ? stored_row(entry)
						  : NULL;

	return row != NULL && row->gate == entry->gate_token && blx__agent_was_down(entry);
}

/* Returns whether the unit does not run here, and cannot start without the cluster. A host that
 * does not let the cluster touch the unit can confirm only the former. */
static bool is_secured(const struct blx__agent_entry *entry)
{
	if (entry->loser) { /* the leader lets only one of the services have the unit */
		entry = blx__agent_winner_of(entry);
		if (entry == NULL || entry->wish.owned) {
			return entry != NULL;
		}
	}
	if (entry->refused.code == BLX_EINVAL || !entry->watching) {
		return entry->refused.code ==
		       BLX_EINVAL; /* no unit has that name of its own here */
	}
	if (!blx__agent_is_down(entry) || blx__agent_is_busy(entry)) {
		return blx__agent_lacks_manager(entry);
	}
	return entry->refused.code != 0 || (entry->watch.gated && !entry->watch.is_gate_pending);
}

/* The agent stops any other copy of an exclusive service at once. */
static bool runs_outside(const struct blx__agent_entry *entry)
{
	const struct blx__unit_row *row;

	if (entry->wish.shared || entry->wish.owned || entry->wish.receiving ||
		entry->refused.code == BLX_EINVAL ||
		(entry->relevant && entry->gate_token == 0 && entry->refused.code == 0)) {
		return false;
	}
	if (blx__agent_is_answered(entry)) {
		return !blx__agent_is_down(entry);
	}
	row = stored_row(entry);
	return row != NULL && row->active;
}

static void confirm_adoption(const struct blx__agent_entry *entry, struct blx__unit_row *row)
{
	bool is_known = blx__agent_is_answered(entry) || !entry->watching ||
			blx__agent_lacks_manager(entry);

	row->gate = is_known ? entry->gate_token : 0;
	/* Without a watch this host starts nothing either, and the record will say why. */
	row->active =
		!entry->watching || (blx__agent_is_answered(entry) && !blx__agent_is_down(entry));
}

/* Returns the rank of the entry's row; RANKS: it has none. Leaves the name out. */
static enum rank row_of(const struct blx__agent_entry *entry, struct blx__unit_row *ret_row)
{
	bool is_adopted = entry->gate_token != 0 && entry->wish.owned;
	/* On the owner, only a start brings a new program or address. It waits for this row. */
	bool is_stale = is_adopted ? entry->has_former_unit : entry->watches_former;

	if (entry->revision == 0 || entry->is_doubted || is_stale) {
		return RANKS;
	}
	ret_row->fault = blx__agent_unit_fault(entry);
	blx__agent_row_name_taker(entry, ret_row);
	blx__agent_row_add_data(entry, ret_row);
	if (is_adopted) {
		confirm_adoption(entry, ret_row);
	} else {
		bool confirms =
			entry->gate_token != 0 && (is_secured(entry) || keeps_confirmation(entry));

		ret_row->gate = confirms ? entry->gate_token : 0;
		ret_row->active = runs_outside(entry);
	}
	if (ret_row->fault != BLX__UNIT_FAULT_NONE && entry->was_given) {
		return RANK_GIVEN_FAULT;
	}
	if (ret_row->gate != 0 || ret_row->data_token != 0) {
		return RANK_GATE;
	}
	return ret_row->fault != BLX__UNIT_FAULT_NONE || ret_row->active ? RANK_OTHER : RANKS;
}

/* ---- the report ------------------------------------------------------------------ */

struct draft {
	struct blx__unit_report *report; /* borrowed */
	size_t bytes;
	bool has_unfenceable; /* the cluster version allows that field */
	bool has_replaced;    /* likewise */
	unsigned ranks;       /* a bit for each that some entry has */
};

static size_t bytes_of(const char *service)
{
	size_t bytes = ROW_BYTES;

	for (; *service != '\0'; service++) {
		bytes += (unsigned char)*service < ' ' || strchr("\"\\", *service) != NULL ? 6 : 1;
	}
	return bytes;
}

/* Fills all bytes of the field, because rows are compared as memory. */
static enum rank add_unfenceable(
	const struct blx__agent_entry *entry, enum rank rank, struct blx__unit_row *row)
{
	const char *text = entry->is_doubted ? "" : blx__agent_unfenceable(entry);

	if (text[0] != '\0' && rank == RANKS) {
		memset(row, 0, sizeof *row);
	}
	memset(row->unfenceable, 0, sizeof row->unfenceable);
	(void)snprintf(row->unfenceable, sizeof row->unfenceable, "%s", text);
	return text[0] != '\0' && rank == RANKS ? RANK_OTHER : rank;
}

/* The stored row stands while the service manager does not answer. */
static const char *replaced_of(const struct blx__agent_entry *entry)
{
	const struct blx__unit_row *row;

	if (!blx__agent_wish_is_to_run(&entry->wish) || entry->wish.job_state != BLX__JOB_NONE ||
		entry->wish.vm || entry->is_doubted || !entry->watching) {
		return "";
	}
	if (blx__agent_is_answered(entry)) {
		return entry->watch.run.replaced;
	}
	row = stored_row(entry);
	return row != NULL ? row->replaced : "";
}

/* Fills all bytes of the field, too. */
static enum rank add_replaced(
	const struct blx__agent_entry *entry, enum rank rank, struct blx__unit_row *row)
{
	const char *path = replaced_of(entry);

	memset(row->replaced, 0, sizeof row->replaced);
	if (path[0] == '\0') {
		return rank;
	}
	if (rank == RANKS) {
		memset(row, 0, sizeof *row);
	}
	memcpy(row->replaced, path, strlen(path));
	return rank == RANKS ? RANK_REPLACED : rank;
}

static void draft_add(struct draft *draft, struct blx__agent *agent, enum rank wanted)
{
	struct blx__unit_report *report = draft->report;
	/* Gates always get half of the room, or a first start could wait for ever. */
	size_t share = wanted == RANK_GIVEN_FAULT ? 2 : 1;
	struct blx__agent_entry *entry;
	struct blx__unit_row row;

	memset(&row, 0, sizeof row);
	blx__agent_foreach_awake (entry, agent) {
		enum rank rank = row_of(entry, &row);
		size_t bytes;

		rank = draft->has_unfenceable ? add_unfenceable(entry, rank, &row) : rank;
		rank = draft->has_replaced ? add_replaced(entry, rank, &row) : rank;
		bytes = bytes_of(entry->service) +
			(row.replaced[0] != '\0' ? bytes_of(row.replaced) : 0) +
			(row.port != 0 ? bytes_of(row.taker) : 0) +
			(row.unfenceable[0] != '\0' ? bytes_of(row.unfenceable) : 0);
		draft->ranks |= 1U << rank;
		if (rank == wanted && report->units_count < BLX__UNIT_REPORT_ROWS_MAX / share &&
			draft->bytes + bytes <= REPORT_BYTES_MAX / share) {
			memcpy(row.service, entry->service, sizeof row.service);
			report->units[report->units_count++] = row;
			draft->bytes += bytes;
		}
	}
}

/* The fault of a link outlasts its cause. So does the explanation, or a flap would cost writes. */
static const char *refusal_of(const struct blx__agent_entry *entry, int fault)
{
	const struct blx__unit_row *stored = stored_row(entry);
	const char *before = stored != NULL && stored->fault == fault ? stored->refusal : "";
	unsigned lacks = entry->watch.lacks;

	if (!blx__agent_is_answered(entry)) {
		return before;
	}
	if (fault == BLX__UNIT_FAULT_NO_CARRIER) {
		return (lacks & (0U - lacks)) == BLX__UNIT_LACKS_CARRIER ? entry->watch.lack_text
									 : before;
	}
	return entry->watch.is_probe && lacks == 0 ? entry->watch.lack_text : "";
}

/* Explanations get only the bytes that the rows have left. The rows are sorted. */
static void draft_add_refusals(struct draft *draft, struct blx__agent *agent)
{
	struct blx__unit_report *report = draft->report;
	struct blx__agent_entry *entry;

	blx__agent_foreach_awake (entry, agent) {
		int fault = entry->refused.code == BLX_EPERM ? BLX__UNIT_FAULT_FORBIDDEN
			    : entry->address[0] != '\0'      ? BLX__UNIT_FAULT_NO_CARRIER
							     : BLX__UNIT_FAULT_NONE;
		const char *text = fault != BLX__UNIT_FAULT_NONE ? refusal_of(entry, fault) : "";
		const struct blx__unit_row *row =
			text[0] != '\0' && draft->bytes + bytes_of(text) <= REPORT_BYTES_MAX
				? blx__unit_rows_find(
					  report->units, report->units_count, entry->service)
				: NULL;

		if (row != NULL && row->fault == fault) {
			char *refusal = report->units[row - report->units].refusal;

			memcpy(refusal, text, strnlen(text, sizeof row->refusal - 1));
			blx__text_cut_whole(refusal);
			memset(refusal + strlen(refusal), 0, sizeof row->refusal - strlen(refusal));
			draft->bytes += bytes_of(text);
		}
	}
}

static void report_fill(
	struct blx__agent *agent, const struct blx__tree *tree, struct blx__unit_report *report)
{
	struct draft draft = {.report = report,
		.bytes = blx__agent_programs_report(agent, tree, report),
		.ranks = 1,
		.has_replaced = blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_REPLACED,
		.has_unfenceable =
			blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_UNFENCEABLE};
	unsigned rank;

	report->full = agent->lacks_foreign;
	report->units_count = 0;
	report->extra = NULL;
	draft.bytes += agent->stands_down ? 0 : blx__agent_versions_report(agent, report);
	for (rank = 0; rank < RANKS && !agent->stands_down; rank++) {
		if ((draft.ranks >> rank & 1) != 0) {
			draft_add(&draft, agent, (enum rank)rank);
		}
	}
	blx__unit_rows_sort(report->units, report->units_count);
	if (report->units_count > 0 &&
		blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_FITNESS) {
		draft_add_refusals(&draft, agent);
	}
}

static bool is_stored(const struct blx__agent *agent, const struct blx__unit_report *report)
{
	const struct blx__unit_report *stored = agent->report.stored;

	if (stored == NULL) {
		return !report->full && report->units_count == 0;
	}
	return stored->full == report->full && stored->units_count == report->units_count &&
	       memcmp(stored->units, report->units,
		       report->units_count * sizeof report->units[0]) == 0;
}

/* Decodes the stored report if it has changed. An invalid one counts as empty. False: out of
 * memory. */
static bool read_stored(struct blx__agent_report *state, const struct blx__item *item)
{
	if ((item != NULL ? item->mod_revision : 0) == state->revision) {
		return true;
	}
	blx__free(state->stored);
	state->stored = item != NULL ? blx__malloc(sizeof *state->stored) : NULL;
	state->revision = 0;
	if (state->stored == NULL) {
		return item == NULL;
	}
	if (blx__record_decode(&blx__unit_report_record, blx__item_value(item), item->value_len,
		    state->stored, NULL) == BLX_ENOMEM) {
		return false;
	}
	blx__free(state->stored->extra);
	state->stored->extra = NULL;
	blx__unit_rows_sort(state->stored->units, state->stored->units_count);
	state->revision = item->mod_revision;
	return true;
}

static void report_write(
	struct blx__agent *agent, const struct blx__unit_report *report, const struct blx__key *key)
{
	struct blx__txn txn;

	PRE(agent->report.number == 0);

	blx__txn_init(&txn);
	if (blx__record_replace(&txn, &blx__unit_report_record, report, key->bytes, key->len,
		    agent->report.revision) == 0 &&
		agent->ops->submit(&txn, agent->number + 1, agent->data)) {
		agent->report.number = ++agent->number;
		agent->under_way++;
	}
	blx__txn_finish(&txn);
}

void blx__agent_report_units(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct blx__unit_report *report = agent->report.draft;
	struct blx__key key;

	if (agent->report.number != 0 || !blx__agent_may_write(agent) ||
		!blx__unit_reports_are_allowed(tree) ||
		blx__key_child("a report", BLX__UNITS_DIR, agent->node, &key, NULL) != 0 ||
		!read_stored(&agent->report, blx__tree_get(tree, key.bytes, key.len))) {
		return;
	}
	if (report == NULL) { /* it is so big that some allocators map it again each time */
		report = agent->report.draft = blx__malloc(sizeof *report);
	}
	if (report == NULL) {
		return;
	}
	report_fill(agent, tree, report);
	blx__agent_list_report(agent, tree, report);
	blx__agent_leftovers_report(agent, tree, report);
	/* A cluster that is not the primary runs nothing, but says which programs it lacks. */
	if (!blx__agent_programs_are_stored(agent, report) ||
		(!agent->stands_down &&
			(!is_stored(agent, report) || !blx__agent_list_is_stored(agent, report) ||
				!blx__agent_leftovers_are_stored(agent, report)))) {
		report_write(agent, report, &key);
	}
}
