/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/member/programs/item.h"

#include "store/kv/json.h"

const char *blx__strings_next(const struct blx__strings *strings, const char *previous)
{
	const char *first = (const char *)strings->buf.data;
	size_t at = previous != NULL ? (size_t)(previous - first) + strlen(previous) + 1 : 0;

	return at < strings->buf.len ? first + at : NULL;
}

bool blx__strings_has(const struct blx__strings *strings, const char *string)
{
	blx__strings_foreach (other, strings) {
		if (strcmp(other, string) == 0) {
			return true;
		}
	}
	return false;
}

bool blx__strings_has_all(const struct blx__strings *strings, const struct blx__strings *wanted)
{
	blx__strings_foreach (string, wanted) {
		if (!blx__strings_has(strings, string)) {
			return false;
		}
	}
	return true;
}

void blx__strings_add(struct blx__strings *strings, const char *string)
{
	if (string[0] != '\0' && !blx__strings_has(strings, string)) {
		blx__buf_append(&strings->buf, string, strlen(string) + 1);
	}
}

/* ---- items ------------------------------------------------------------------------- */

struct blx__program_item *blx__program_find(struct blx__host_programs *programs, const char *digest)
{
	struct blx__list *link;

	blx__list_foreach (link, &programs->items) {
		if (strcmp(blx__program_item_of(link)->digest, digest) == 0) {
			return blx__program_item_of(link);
		}
	}
	return NULL;
}

struct blx__program_item *blx__program_add(struct blx__host_programs *programs, const char *digest)
{
	struct blx__program_item *item = blx__program_find(programs, digest);

	PRE(blx__digest_is_valid(digest));

	if (item == NULL && (item = blx__calloc(1, sizeof *item)) != NULL) {
		memcpy(item->digest, digest, sizeof item->digest);
		item->remove_due_ms = blx__program_now_ms(programs) + BLX__PROGRAM_GRACE_MS;
		blx__list_init(&item->link);
		blx__list_push_back(&programs->items, &item->link);
	}
	return item;
}

void blx__program_wish_finish(struct blx__program_wish *wish)
{
	blx__buf_finish(&wish->urls.buf);
	blx__buf_finish(&wish->nodes.buf);
	blx__buf_finish(&wish->names.buf);
	*wish = (struct blx__program_wish){.is_wanted = false};
}

void blx__program_drop(struct blx__program_item *item)
{
	PRE(!item->is_fetching);

	blx__list_remove(&item->link);
	blx__program_wish_finish(&item->wish);
	blx__buf_finish(&item->names.buf);
	blx__free(item);
}

bool blx__program_is_present(const struct blx__program_item *item)
{
	return item->is_whole && !(item->is_packed && item->wish.unpacks) &&
	       (item->is_nameless || blx__strings_has_all(&item->names, &item->wish.names));
}

/* ---- the store --------------------------------------------------------------------- */

void blx__program_changed(struct blx__host_programs *programs)
{
	programs->has_changed = true;
	if (!programs->is_stopped) {
		/* Without memory, the next tick does it. */
		(void)blx__timer_start_ms(programs->socket.env, &programs->timer, 0);
	}
}

int blx__program_ask(struct blx__host_programs *programs, const struct blx__helper_request *request,
	json_t *body, struct blx__helper_talk **ret_talk, blx_error *error)
{
	BLX__CLEANUP_FREE char *text = blx__json_text(body, JSON_COMPACT);
	struct blx__buf line = {.data = NULL};

	json_decref(body);
	if (text != NULL) {
		blx__buf_append(&line, text, strlen(text));
		blx__buf_append(&line, "\n", 1);
	}
	if (text == NULL || !blx__buf_ok(&line)) {
		blx__buf_finish(&line);
		return blx__error_set(error, BLX_ENOMEM, "the member is out of memory");
	}
	return blx__helper_ask(&programs->socket, request, &line, ret_talk, error);
}
