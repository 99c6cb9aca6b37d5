/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/member/programs/store.h"

#include "core/base/package.h"
#include "store/kv/json.h"
#include "store/request/channel.h"
#include "systemd/member/programs/fetch.h"
#include "systemd/member/programs/item.h"
#include "systemd/member/programs/scan.h"

/* A request to the helper has space for it, even if JSON escapes each byte. */
#define TOKEN_RECORD_MAX 6144

static struct blx__host_programs *programs_of(struct blx__program_store *store)
{
	return blx__container_of(store, struct blx__host_programs, store);
}

/* ---- steps ------------------------------------------------------------------------- */

static bool is_missing(const struct blx__program_item *item)
{
	return item->wish.is_fetched && !blx__program_is_present(item);
}

/* Returns the next program to fetch. One that has failed comes after the others. NULL: none. */
static struct blx__program_item *choose_item(struct blx__host_programs *programs)
{
	uint64_t now_ms = blx__program_now_ms(programs);
	struct blx__program_item *failed = NULL;
	struct blx__list *link;

	blx__list_foreach (link, &programs->items) {
		struct blx__program_item *item = blx__program_item_of(link);

		if (!is_missing(item) || item->is_fetching || item == programs->removing ||
			now_ms < item->retry_ms) {
			continue;
		}
		if (item->cause[0] == '\0') {
			return item;
		}
		failed = failed == NULL || item->retry_ms < failed->retry_ms ? item : failed;
	}
	return failed;
}

static size_t count_fast_fetches(const struct blx__host_programs *programs)
{
	size_t count = 0;

	for (size_t slot = 0; slot < BLX__PROGRAM_FETCHES; slot++) {
		count += programs->fetches[slot] != NULL &&
			 !blx__program_fetch_is_slow(programs->fetches[slot]);
	}
	return count;
}

static void step_fetches(struct blx__host_programs *programs)
{
	for (size_t slot = 0; slot < BLX__PROGRAM_FETCHES; slot++) {
		struct blx__program_fetch *fetch = programs->fetches[slot];

		if (fetch != NULL && !is_missing(blx__program_fetch_item(fetch))) {
			blx__program_fetch_cancel(fetch);
		}
	}
	for (size_t slot = 0; slot < BLX__PROGRAM_FETCHES; slot++) {
		struct blx__program_item *item;

		if (programs->fetches[slot] != NULL) {
			continue;
		}
		item = count_fast_fetches(programs) < BLX__PROGRAM_FAST_FETCHES
			       ? choose_item(programs)
			       : NULL;
		if (item == NULL) {
			break;
		}
		blx__program_fetch_begin(programs, slot, item);
	}
}

/* A failure is over when the program is there, or no longer fetched. */
static void forget_failures(struct blx__host_programs *programs)
{
	struct blx__list *link;

	blx__list_foreach (link, &programs->items) {
		struct blx__program_item *item = blx__program_item_of(link);

		if (!is_missing(item)) {
			item->cause[0] = '\0';
			item->pause_ms = 0;
			item->retry_ms = 0;
		}
	}
}

static void step(struct blx__host_programs *programs)
{
	if (programs->is_stopped || !programs->has_wants) {
		return;
	}
	forget_failures(programs);
	if (programs->has_tried_scan) {
		step_fetches(programs);
	}
	blx__program_scan_step(programs);
	if (programs->has_changed) {
		programs->has_changed = false;
		if (programs->store.changed != NULL) {
			programs->store.changed(programs->store.data);
		}
	}
}

static void on_timer(struct blx__timer *timer)
{
	step(timer->data);
}

void blx__host_programs_tick(struct blx__host_programs *programs, uint64_t uploads)
{
	if (programs->uploads != uploads) {
		programs->uploads = uploads;
		programs->scan_due_ms = 0;
	}
	step(programs);
}

/* ---- the table --------------------------------------------------------------------- */

/* The helper says what is wrong with a record that is left out. False: out of memory. */
static bool add_url(struct blx__program_wish *wish, const struct blx__program_want *want)
{
	bool has_token = want->secret != NULL && want->secret[0] != '\0';
	json_t *fields = json_pack("{s:s, s:s*, s:s*, s:o*}", "url", want->url, "secret",
		has_token ? want->secret : NULL, "unit", has_token ? want->unit : NULL, "record",
		want->secret_record != NULL && want->secret_record_len <= TOKEN_RECORD_MAX
			? json_stringn(want->secret_record, want->secret_record_len)
			: NULL);
	BLX__CLEANUP_FREE char *text = blx__json_text(fields, JSON_COMPACT);
	char decoded[BLX__PACKAGE_NAME_SIZE];
	char name[BLX__PACKAGE_NAME_SIZE];

	json_decref(fields);
	blx__strings_add(&wish->urls, text != NULL ? text : "");
	blx__package_name_of_url(want->url, name);
	blx__strings_add(&wish->names, name);
	if (blx__package_name_decode(name, decoded)) {
		blx__strings_add(&wish->names, decoded);
	}
	wish->unpacks = wish->unpacks || blx__package_url_names_archive(want->url);
	return text != NULL;
}

/* Adds a want to the next wish of its item. */
static bool add_want(struct blx__host_programs *programs, const struct blx__program_want *want)
{
	struct blx__program_item *item = blx__program_add(programs, want->digest);
	struct blx__program_wish *wish;

	if (item == NULL) {
		return false;
	}
	wish = &item->next_wish;
	wish->is_wanted = true;
	wish->is_fetched = wish->is_fetched || !want->is_only_kept;
	wish->size = wish->size != 0 ? wish->size : want->size;
	wish->unpacks = wish->unpacks || want->is_archive;
	if (want->url != NULL && want->url[0] != '\0' && !want->is_only_kept &&
		!add_url(wish, want)) {
		return false;
	}
	for (size_t i = 0; i < want->nodes_count; i++) {
		blx__strings_add(&wish->nodes, want->nodes[i]);
	}
	return blx__buf_ok(&wish->urls.buf) && blx__buf_ok(&wish->names.buf) &&
	       blx__buf_ok(&wish->nodes.buf);
}

static void take_wish(
	struct blx__host_programs *programs, struct blx__program_item *item, bool is_whole)
{
	struct blx__program_wish older = item->wish;

	item->wish = item->next_wish;
	if (!blx__strings_has_all(&older.urls, &item->wish.urls)) {
		item->cause[0] = '\0'; /* it was about another URL */
	}
	if (item->cause[0] == '\0' || !blx__strings_has_all(&older.nodes, &item->wish.nodes)) {
		item->retry_ms = 0;
		item->pause_ms = 0;
	}
	if (older.is_wanted || (is_whole && !programs->is_whole)) {
		item->remove_due_ms = blx__program_now_ms(programs) + BLX__PROGRAM_GRACE_MS;
	}
	item->next_wish = older;
}

static int op_want(struct blx__program_store *store, const struct blx__program_want *wants,
	size_t count, bool is_whole)
{
	struct blx__host_programs *programs = programs_of(store);
	struct blx__list *link;
	bool ok = true;

	for (size_t i = 0; ok && i < count; i++) {
		ok = add_want(programs, &wants[i]);
	}
	blx__list_foreach (link, &programs->items) {
		if (ok) {
			take_wish(programs, blx__program_item_of(link), is_whole);
		}
		blx__program_wish_finish(&blx__program_item_of(link)->next_wish);
	}
	if (!ok) {
		return BLX_ENOMEM;
	}
	for (size_t i = count; i > 0; i--) {
		link = &blx__program_find(programs, wants[i - 1].digest)->link;
		blx__list_remove(link);
		blx__list_push_front(&programs->items, link);
	}
	if (count > 0 && !programs->has_tried_scan && programs->talk == NULL) {
		programs->scan_due_ms = 0;
	} else if (count > 0 && programs->scan_due_ms == UINT64_MAX && programs->talk == NULL) {
		/* The last scan has found the store empty. */
		programs->scan_due_ms = blx__program_now_ms(programs) + BLX__PROGRAM_SCAN_MS;
	}
	programs->has_wants = true;
	programs->is_whole = is_whole;
	if (!programs->is_stopped) {
		(void)blx__timer_start_ms(programs->socket.env, &programs->timer, 0);
	}
	return 0;
}

static void op_state(
	struct blx__program_store *store, const char *digest, struct blx__program_state *ret_state)
{
	struct blx__host_programs *programs = programs_of(store);
	const struct blx__program_item *item = blx__program_find(programs, digest);

	*ret_state = (struct blx__program_state){.phase = BLX__PROGRAM_UNKNOWN};
	if (item == NULL || !item->wish.is_wanted || item == programs->removing) {
		return;
	}
	if (blx__program_is_present(item)) {
		ret_state->phase = BLX__PROGRAM_PRESENT;
		ret_state->done = item->size;
	} else if (item->cause[0] != '\0' && !item->is_receiving) {
		ret_state->phase = BLX__PROGRAM_FAILED;
		memcpy(ret_state->cause, item->cause, sizeof ret_state->cause);
	} else if (item->is_fetching) {
		ret_state->phase = BLX__PROGRAM_FETCHING;
		ret_state->done = item->done;
	} else if (programs->has_scanned) {
		ret_state->phase = BLX__PROGRAM_ABSENT;
	}
	ret_state->size = item->size;
}

/* ---- creation and destruction ------------------------------------------------------ */

void blx__host_programs_init(struct blx__host_programs *programs, struct blx__env *env,
	const char *node, const struct blx__program_member *member, void *data)
{
	static const struct blx__program_store_ops ops = {.want = op_want, .state = op_state};

	*programs = (struct blx__host_programs){.store.ops = &ops,
		.socket = {.env = env,
			.path = BLX__PROGRAMS_SOCKET,
			.unit = "blixard-programs.socket"},
		.member = member,
		.data = data,
		.node = node,
		/* A host that wants no program starts no helper at first. */
		.scan_due_ms = blx__mono_ms(env) + BLX__PROGRAM_SCAN_MS};
	blx__list_init(&programs->items);
	blx__timer_init(&programs->timer, on_timer, programs);
}

void blx__host_programs_stop(struct blx__host_programs *programs)
{
	programs->is_stopped = true;
	blx__timer_stop(programs->socket.env, &programs->timer);
	for (size_t slot = 0; slot < BLX__PROGRAM_FETCHES; slot++) {
		if (programs->fetches[slot] != NULL) {
			blx__program_fetch_cancel(programs->fetches[slot]);
		}
	}
	if (programs->talk != NULL) {
		blx__helper_hang_up(programs->talk);
		programs->talk = NULL;
	}
}

void blx__host_programs_finish(struct blx__host_programs *programs)
{
	PRE(blx__host_programs_idle(programs));

	while (!blx__list_empty(&programs->items)) {
		blx__program_drop(blx__program_item_of(programs->items.next));
	}
}
