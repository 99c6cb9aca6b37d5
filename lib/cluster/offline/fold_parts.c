/* SPDX-License-Identifier: Apache-2.0 */
/* The transactions over groups that were under way. shard/commit.h has the protocol. */
#include "cluster/offline/fold_impl.h"
#include "cluster/offline/say.h"
#include "store/machine/machine.h"
#include "store/machine/shard/ledger_command.h"

static int format_first(void *data, const struct blx__txn_line *line)
{
	(void)blx__path_format(line->key, line->key_len, data);
	return 1;
}

/* Returns why an attempt without a decision may have been committed. NULL: it was not. */
static const char *doubt_of(
	const struct blx__fold_input *input, unsigned group, const struct blx__attempt *attempt)
{
	const struct blx__image *home = input->images[attempt->home];

	if (home == NULL) {
		return "is in no directory";
	}
	if (!input->is_whole[attempt->home]) {
		return "may lack the verdict";
	}
	/* A home forgets a decision after the deadline, when all parts have ended. */
	return (uint64_t)blx__image_meta(home)->time_ms > attempt->deadline_ms &&
			       !input->is_whole[group]
		       ? "may have forgotten the verdict"
		       : NULL;
}

static uint8_t verdict_of(const struct blx__fold_input *input, unsigned group,
	const struct blx__prepared *prepared, struct blx__fold_report *report)
{
	const struct blx__attempt *attempt = &prepared->attempt;
	const struct blx__image *home = input->images[attempt->home];
	struct blx__ledger_key key =
		blx__ledger_key2(BLX__LEDGER_DECISION, attempt->deadline_ms, attempt->id);
	const struct blx__item *item =
		home != NULL ? blx__ledger_get(blx__image_ledger(home), key) : NULL;
	const char *doubt = doubt_of(input, group, attempt);
	char path[BLX__PATH_TEXT_SIZE] = "";

	if (item != NULL) {
		struct blx__decision decision = blx__decision_of(item);

		return blx__decision_for(&decision, group, prepared->ticket);
	}
	if (doubt != NULL) {
		(void)blx__txn_each_line(
			prepared->part.data, prepared->part.len, format_first, path);
		blx__say(&report->losses,
			"  a transaction with %.600s may be half there: its part in group %u is "
			"aborted, because group %u %s\n",
			path, group, attempt->home, doubt);
	}
	return BLX__VERDICT_ABORT;
}

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	(void)data; /* FINISH is never refused */
	(void)header;
	(void)position;
	(void)reply;
}

/* Applies the entry that the group would have got. */
static int finish(
	struct blx__machine *machine, const struct blx__prepared *prepared, uint8_t verdict)
{
	const struct blx__image_meta *meta = blx__machine_inside(machine).meta;
	uint8_t part[BLX__FINISH_LEN];
	struct blx__buf command = {0};
	struct blx__buf entry = {0};
	int rv = BLX_ENOMEM;

	blx__store_u64(part, prepared->attempt.id);
	blx__store_u64(part + 8, prepared->ticket);
	part[16] = verdict;
	blx__command_encode(&(struct blx__command){.kind = BLX__COMMAND_LEDGER}, &command);
	blx__ledger_command_put(&command, &(struct blx__ledger_command){.verb = BLX__VERB_FINISH,
						  .bytes = {part, sizeof part}});
	blx__entry_begin(&entry, &(struct blx__entry_header){.time_ms = meta->time_ms});
	blx__entry_add(&entry, command.data, command.len);
	blx__entry_end(&entry);
	if (blx__buf_ok(&command) && blx__buf_ok(&entry)) {
		rv = blx__machine_apply(machine, meta->index + 1, meta->term, entry.data, entry.len,
			on_reply, NULL);
	}
	blx__buf_finish(&command);
	blx__buf_finish(&entry);
	return rv;
}

int blx__fold_settle(const struct blx__fold_input *input, unsigned group,
	struct blx__fold_report *report, struct blx__image **ret_image)
{
	struct blx__ledger_key kind = blx__ledger_key(BLX__LEDGER_PREPARED);
	struct blx__image *image = input->images[group];
	struct blx__machine *machine = NULL;
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, blx__image_ledger(image), kind);
	int rv;

	if (item == NULL) {
		*ret_image = blx__image_ref(image);
		return 0;
	}
	rv = blx__machine_create(blx__image_meta(image)->cluster_id, &machine);
	if (rv == 0) {
		blx__machine_set_group(machine, group);
		rv = blx__machine_restore(machine, image);
	}
	for (; rv == 0 && item != NULL; item = blx__ledger_next(&cursor, kind)) {
		struct blx__prepared prepared = blx__prepared_of(item);
		uint8_t verdict = verdict_of(input, group, &prepared, report);

		report->aborted += verdict == BLX__VERDICT_ABORT;
		report->committed += verdict != BLX__VERDICT_ABORT;
		rv = finish(machine, &prepared, verdict);
	}
	image = rv == 0 ? blx__machine_pin(machine) : NULL;
	blx__machine_destroy(machine);
	if (image == NULL) {
		return BLX_ENOMEM;
	}
	*ret_image = image;
	return 0;
}

/* Only the decision to commit has tickets. */
static void count_missing(const struct blx__fold_input *input, const struct blx__image *home,
	unsigned missing[BLX__GROUPS_MAX])
{
	struct blx__ledger_key kind = blx__ledger_key(BLX__LEDGER_DECISION);
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, blx__image_ledger(home), kind);

	for (; item != NULL; item = blx__ledger_next(&cursor, kind)) {
		struct blx__span tickets = blx__decision_of(item).tickets;
		size_t at;

		for (at = 0; at < tickets.len; at += BLX__DECISION_TICKET_LEN) {
			const struct blx__image *image = input->images[tickets.data[at]];
			uint64_t index = blx__ticket_index(blx__load_u64(tickets.data + at + 1));

			missing[tickets.data[at]] +=
				image == NULL || blx__image_meta(image)->index < index;
		}
	}
}

/* A slot leaves a group only when its parts are finished. So a system group that has all slots back
 * lacks no part, although its decisions still name the groups. A backup then has only that group.
 */
static bool has_all_slots(const struct blx__image *system)
{
	struct blx__holdings holdings;

	blx__ledger_holdings(blx__image_ledger(system), &holdings);
	return holdings.count == 0;
}

void blx__fold_check_decisions(const struct blx__fold_input *input, struct blx__fold_report *report)
{
	unsigned missing[BLX__GROUPS_MAX] = {0};
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (input->images[i] != NULL &&
			!(i == BLX__SYSTEM_GROUP && has_all_slots(input->images[i]))) {
			count_missing(input, input->images[i], missing);
		}
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (missing[i] > 0) {
			blx__say(&report->losses,
				"  committed transactions are half there: group %u lacks its part "
				"of at least %u\n",
				i, missing[i]);
		}
	}
}
