/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/member/programs/scan.h"

#include "core/base/backoff.h"
#include "core/base/log.h"
#include "store/kv/json.h"
#include "core/base/package.h"
#include "store/request/channel.h"
#include "systemd/member/programs/item.h"

#include <stdio.h>

#define LIST_MS        60000
#define REMOVE_MS      600000

#define PAUSE_FIRST_MS 1000

/* ---- the scan ---------------------------------------------------------------------- */

static void set_names(struct blx__program_item *item, const char *names)
{
	char name[BLX__PACKAGE_NAME_SIZE];
	size_t len;

	item->is_nameless = names == NULL;
	blx__buf_reset(&item->names.buf);
	for (const char *at = names; at != NULL && *at != '\0'; at += len + (at[len] == '/')) {
		len = strcspn(at, "/");
		(void)snprintf(name, sizeof name, "%.*s", (int)len, at);
		blx__strings_add(&item->names, name);
	}
}

/* False: out of memory, or the entry is malformed. */
static bool take_entry(struct blx__host_programs *programs, const json_t *entry)
{
	const char *digest = json_string_value(json_object_get(entry, "sha256"));
	struct blx__program_item *item = digest != NULL && blx__digest_is_valid(digest)
						 ? blx__program_add(programs, digest)
						 : NULL;

	if (item == NULL) {
		return false;
	}
	if (item->seen <= programs->scans) {
		item->seen = programs->scans;
		item->has_bytes = true;
		/* An archive that the helper has refused to unpack is not tried at each scan. */
		item->is_packed = json_is_true(json_object_get(entry, "packed")) &&
				  (item->is_packed || !item->is_whole);
		item->is_whole = json_is_true(json_object_get(entry, "whole"));
		set_names(item, json_string_value(json_object_get(entry, "names")));
		if (item->is_whole) {
			item->size = (uint64_t)json_integer_value(json_object_get(entry, "size"));
		}
	}
	return true;
}

static bool take_line(void *data, const void *line, size_t len, blx_error *error)
{
	json_t *root = blx__json_loadb(line, len, 0);
	const json_t *entry = json_object_get(root, "progress");
	struct blx__host_programs *programs = data;
	uint64_t size = 0;
	bool is_last = entry == NULL;

	if (is_last) {
		(void)blx__channel_answer_get(line, len, &size, error);
	} else if (programs->removing == NULL && !take_entry(programs, entry)) {
		(void)blx__error_set(error, BLX_EPROTO, "a line of the list cannot be used");
		is_last = true;
	}
	json_decref(root);
	return is_last;
}

static void on_scanned(void *data, const blx_error *error)
{
	struct blx__host_programs *programs = data;
	uint64_t pause_ms = BLX__PROGRAM_SCAN_MS;
	bool is_empty = error->code == 0;
	bool is_needed = false;
	struct blx__list *link;

	blx__list_foreach (link, &programs->items) {
		struct blx__program_item *item = blx__program_item_of(link);

		if (error->code == 0 && item->seen < programs->scans) {
			item->has_bytes = item->is_fetching;
			item->is_whole = false;
		}
		is_needed = is_needed || item->wish.is_wanted;
		is_empty = is_empty && !item->wish.is_wanted && !item->has_bytes;
	}
	if (error->code != 0 && is_needed) {
		programs->scan_pause_ms =
			programs->scan_pause_ms > 0 ? programs->scan_pause_ms : PAUSE_FIRST_MS;
		pause_ms = blx__backoff_next(&programs->scan_pause_ms, BLX__PROGRAM_SCAN_MS);
	} else {
		programs->scan_pause_ms = 0;
	}
	/* An upload may have ended meanwhile. Only that or a want can fill an empty store. */
	if (programs->scan_due_ms == UINT64_MAX && !is_empty) {
		programs->scan_due_ms = blx__program_now_ms(programs) + pause_ms;
	}
	programs->talk = NULL;
	programs->has_tried_scan = true;
	programs->has_scanned = programs->has_scanned || error->code == 0;
	blx__program_changed(programs);
}

static void begin_scan(struct blx__host_programs *programs)
{
	const struct blx__helper_request request = {.verb = "list",
		.name = "programs",
		.timeout_ms = LIST_MS,
		.take_line = take_line,
		.done = on_scanned,
		.data = programs};
	blx_error error = BLX_ERROR_INIT;

	programs->scans++;
	programs->scan_due_ms = UINT64_MAX;
	if (blx__program_ask(programs, &request, json_pack("{s:s}", "verb", request.verb),
		    &programs->talk, &error) != 0) {
		on_scanned(programs, &error);
	}
}

/* ---- the removal ------------------------------------------------------------------- */

static void on_removed(void *data, const blx_error *error)
{
	struct blx__host_programs *programs = data;
	struct blx__program_item *item = programs->removing;

	if (error->code == 0) {
		blx__log(item->is_whole ? BLX__LOG_INFO : BLX__LOG_DEBUG, "programs",
			"%s has removed the program %.12s", programs->node, item->digest);
		item->has_bytes = false;
	} else if (error->code != BLX_EINUSE) {
		blx__log(BLX__LOG_WARN, "programs", "%s cannot remove the program %.12s: %s",
			programs->node, item->digest, error->message);
	}
	if (error->code != BLX_EINUSE) { /* a scan or a fetch finds what a failure has left */
		item->is_whole = false;
	}
	item->remove_due_ms = blx__program_now_ms(programs) + BLX__PROGRAM_SCAN_MS;
	programs->removing = NULL;
	programs->talk = NULL;
	blx__program_changed(programs);
}

static void begin_removal(struct blx__host_programs *programs, struct blx__program_item *item)
{
	const struct blx__helper_request request = {.verb = "remove",
		.name = item->digest,
		.timeout_ms = REMOVE_MS,
		.take_line = take_line,
		.done = on_removed,
		.data = programs};
	blx_error error = BLX_ERROR_INIT;

	PRE(programs->is_whole && !item->wish.is_wanted);

	programs->removing = item;
	if (blx__program_ask(programs, &request,
		    json_pack("{s:s, s:s}", "verb", request.verb, "sha256", item->digest),
		    &programs->talk, &error) != 0) {
		on_removed(programs, &error);
	}
}

void blx__program_scan_step(struct blx__host_programs *programs)
{
	uint64_t now_ms = blx__program_now_ms(programs);
	struct blx__list *link;
	struct blx__list *tmp;

	if (programs->talk == NULL && now_ms >= programs->scan_due_ms) {
		begin_scan(programs);
	}
	blx__list_foreach_safe (link, tmp, &programs->items) {
		struct blx__program_item *item = blx__program_item_of(link);

		if (programs->talk != NULL || item->wish.is_wanted || item->is_fetching) {
			continue;
		}
		if (!item->has_bytes) {
			blx__program_drop(item);
		} else if (programs->is_whole && now_ms >= item->remove_due_ms) {
			begin_removal(programs, item);
		}
	}
}
