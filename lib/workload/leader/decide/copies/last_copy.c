/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notes in the system group which copy of a deployment was last created on each node. A leader's
 * replica of the copy's group may lack that copy, and the node then seems to be free. So the next
 * creation there depends on the named copy, and the copy's own group refuses it. A note whose copy
 * is gone blocks nothing.
 */
#include "workload/leader/decide/copies/copies.h"

#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/use.h"

#include <stdio.h>
#include <string.h>

struct note {
	char key[sizeof BLX__USES_DIR "/copies//" + 2 * BLX_NAME_SIZE];
	size_t key_len;
	uint64_t revision;        /* 0: there is none */
	char copy[BLX_NAME_SIZE]; /* empty: it names no copy of the deployment */
};

static void note_read(
	struct note *note, const struct blx__scene *scene, const char *deployment, const char *node)
{
	const struct blx__item *item;
	struct blx__key key;

	*note = (struct note){.revision = 0};
	note->key_len = (size_t)snprintf(note->key, sizeof note->key,
		BLX__USES_DIR "%ccopies%c%s%c%s", BLX__KEY_SEPARATOR, BLX__KEY_SEPARATOR,
		deployment, BLX__KEY_SEPARATOR, node);
	INVARIANT(note->key_len < sizeof note->key);
	item = blx__tree_get(scene->tree, (const uint8_t *)note->key, note->key_len);
	if (item == NULL) {
		return;
	}
	note->revision = item->mod_revision;
	if (item->value_len < sizeof note->copy) {
		memcpy(note->copy, blx__item_value(item), item->value_len);
	}
	if (!blx__copy_name_is_of(note->copy, deployment) ||
		blx__key_child("a copy", ":services", note->copy, &key, NULL) != 0) {
		note->copy[0] = '\0';
	}
}

/* copy NULL: deletes the note. */
static void note_write(const struct note *note, struct blx__hand *hand, const char *copy)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = (const uint8_t *)note->key,
		.key_len = note->key_len,
		.revision = note->revision};

	blx__hand_note(hand, blx__txn_add(&hand->txn, &line));
	line.kind = copy != NULL ? BLX__TXN_PUT : BLX__TXN_DELETE;
	line.revision = 0;
	line.value = (const uint8_t *)copy;
	line.value_len = copy != NULL ? strlen(copy) : 0;
	blx__hand_note(hand, blx__txn_add(&hand->txn, &line));
}

void blx__last_copy_replace(struct blx__hand *hand, const char *deployment, const char *node)
{
	struct note note;

	note_read(&note, hand->scene, deployment, node);
	if (note.copy[0] != '\0' && strcmp(note.copy, hand->name) != 0) {
		const struct blx__item *seen =
			blx__tree_child(hand->scene->tree, ":services", note.copy);

		blx__hand_rely_on_record(
			hand, BLX_RECORD_SERVICE, note.copy, seen != NULL ? seen->mod_revision : 0);
	}
	note_write(&note, hand, hand->name);
}

void blx__last_copy_forget(struct blx__hand *hand, const char *deployment, const char *node)
{
	struct note note;

	note_read(&note, hand->scene, deployment, node);
	if (strcmp(note.copy, hand->name) == 0) {
		note_write(&note, hand, NULL);
	}
}
