/* SPDX-License-Identifier: Apache-2.0 */
#include "feed.h"

#include "store/machine/access/subjects.h"
#include "store/machine/region/region.h"
#include "store/machine/shard/ledger_command.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

#define TEXT_SIZE 4096

void feed_init(struct feed *feed, size_t bytes_max)
{
	static const uint8_t cluster_id[16] = "feed";
	struct blx__machine_observer observer;

	*feed = (struct feed){.time_ms = 1};
	cr_assert_eq(blx__machine_create(cluster_id, &feed->machine), 0);
	cr_assert_eq(blx__history_create(bytes_max, &feed->history), 0);
	observer = blx__history_observer(feed->history);
	blx__machine_observe(feed->machine, &observer);
	blx__txn_init(&feed->txn);
}

void feed_finish(struct feed *feed)
{
	blx__txn_finish(&feed->txn);
	blx__machine_destroy(feed->machine);
	blx__history_destroy(feed->history);
}

void feed_line(struct feed *feed, uint8_t kind, const char *path, const char *value)
{
	txn_add(&feed->txn, kind, path, value);
}

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	(void)header;
	(void)position;
	*(int *)data = reply->code;
}

/* The extension of an entry with one command of the feed's subject. */
static struct blx__ext subject_ext(const struct feed *feed, struct blx__buf *items)
{
	struct blx__subjects_made made;

	if (feed->subject != NULL) {
		blx__subjects_begin(&made);
		blx__subjects_add(&made, feed->subject);
		blx__subjects_end(&made, items);
	}
	return (struct blx__ext){.data = items->data, .len = items->len};
}

/* Frees the bytes of the command. */
static int apply(struct feed *feed, struct blx__buf bytes)
{
	struct blx__entry_header header = {.origin = 1, .time_ms = feed->time_ms};
	struct blx__buf entry;
	struct blx__buf items;
	int code = 1;

	blx__buf_init(&items);
	header.ext = subject_ext(feed, &items);
	blx__buf_init(&entry);
	blx__entry_begin(&entry, &header);
	blx__entry_add(&entry, bytes.data, bytes.len);
	blx__entry_end(&entry);
	cr_assert(blx__buf_ok(&entry));
	cr_assert_eq(blx__machine_apply(feed->machine, ++feed->index, 1, entry.data, entry.len,
			     on_reply, &code),
		0);
	blx__buf_finish(&items);
	blx__buf_finish(&bytes);
	blx__buf_finish(&entry);
	return code;
}

int feed_apply(struct feed *feed, const struct blx__txn *txn)
{
	struct blx__buf bytes = {0};

	(feed->is_of_client ? blx__command_of_txn : blx__command_of_own)(txn, &bytes);
	return apply(feed, bytes);
}

int feed_command(struct feed *feed, const struct blx__command *command)
{
	struct blx__buf bytes = {0};

	blx__command_encode(command, &bytes);
	return apply(feed, bytes);
}

int feed_order(struct feed *feed, const struct blx__region_command *order)
{
	struct blx__region_command command = *order;
	struct blx__buf bytes = {0};
	struct blx__buf body = {0};
	int rv;

	command.generation = blx__machine_region(feed->machine)->generation;
	blx__region_command_put(&bytes, &command);
	blx__ledger_command_put(&body, &(struct blx__ledger_command){.verb = BLX__VERB_REGION,
					       .bytes = {bytes.data, bytes.len}});
	rv = feed_command(feed,
		&(struct blx__command){
			.kind = BLX__COMMAND_LEDGER, .body = body.data, .body_len = body.len});
	blx__buf_finish(&bytes);
	blx__buf_finish(&body);
	return rv;
}

int feed_commit(struct feed *feed)
{
	int code = feed_apply(feed, &feed->txn);

	txn_reset(&feed->txn);
	return code;
}

void feed_put(struct feed *feed, const char *path, const char *value)
{
	feed_line(feed, BLX__TXN_PUT, path, value);
	cr_assert_eq(feed_commit(feed), 0);
}

void feed_delete_tree(struct feed *feed, const char *path)
{
	feed_line(feed, BLX__TXN_DELETE_TREE, path, NULL);
	cr_assert_eq(feed_commit(feed), 0);
}

static size_t text_item(char *text, size_t at, char sign, const struct blx__item *item)
{
	if (item == NULL) {
		return at;
	}
	return at + (size_t)snprintf(text + at, TEXT_SIZE - at, "%c%.*s", sign,
			    (int)item->value_len, (const char *)blx__item_value(item));
}

const char *feed_text(const struct feed *feed, uint64_t revision)
{
	static char text[TEXT_SIZE];
	char path[BLX__PATH_TEXT_SIZE];
	const struct blx__change *changes;
	size_t at = 0;
	size_t count;
	size_t i;

	changes = blx__history_at(feed->history, revision, &count);
	text[0] = '\0';
	for (i = 0; i < count; i++) {
		const struct blx__item *item =
			changes[i].new_item != NULL ? changes[i].new_item : changes[i].old_item;

		(void)blx__path_format(blx__item_key(item), item->key_len, path);
		at += (size_t)snprintf(text + at, TEXT_SIZE - at, "%s%s", i > 0 ? " " : "", path);
		at = text_item(text, at, '=', changes[i].new_item);
		at = text_item(text, at, '<', changes[i].old_item);
		cr_assert_lt(at, TEXT_SIZE - 1);
	}
	return text;
}
