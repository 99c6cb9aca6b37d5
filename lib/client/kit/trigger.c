/* SPDX-License-Identifier: Apache-2.0 */
/* The consumer of a trigger: a watch under a lock, which saves its position after each event. */
#include "core/os/cancel.h"
#include "client/api/watch.h"
#include "client/handle/client.h"
#include "client/handle/retry.h"
#include "client/kit/stop.h"
#include "client/kit/trigger_mark.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "store/kv/pattern.h"
#include "store/machine/region/region.h"
#include "store/watch/position.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

/* The pause before a retry, and the longest wait before the consumer checks its lock. */
#define PAUSE_MS 100
#define CHECK_MS 1000

/* Without events the position is saved, too, or the history would pass it. That takes this many
 * revisions or a turnover at the member, so that the writes of idle triggers do not keep each other
 * going. */
#define PROGRESS_MS    10000
#define IDLE_REVISIONS 256

/* Values in one read of the present state. */
#define PAGE           64

#define FLAGS_OF_WATCH (BLX_WATCH_PREV_VALUE | BLX_WATCH_NO_VALUES)

struct run {
	blx_client *client; /* borrowed */
	blx_trigger_opts opts;
	blx_trigger_cb cb;
	void *data;
	struct blx__pattern pattern;
	struct blx__trigger_mark mark;
	struct blx__stop stop;
	blx_lock *lock;                /* owned */
	blx_watch *watch;              /* owned */
	struct blx__trigger_part skip; /* the watch will repeat these acknowledged events */
	uint64_t event_ns;             /* when the last event was handled */
	bool is_done;
	blx_error error;
};

void(blx_trigger_opts_init)(blx_trigger_opts *opts)
{
	blx__opts_init_first(opts, offsetof(blx_trigger_opts, stop_fd));
}

static int fail_lost(struct run *run)
{
	return blx__error_set(&run->error, BLX_ECONFLICT,
		"%s: this consumer has lost its lock; another one may run now", run->mark.path);
}

/* ---- acknowledging ------------------------------------------------------------------ */

/* Outlasts an election. A cancel waits for one attempt, so that a consumer that is stopped does not
 * get its last event again. */
static int save(struct run *run)
{
	int rv;

	blx__watch_position(run->watch, run->mark.position);
	for (;;) {
		blx__cancel_hold();
		rv = blx__trigger_mark_save(&run->mark, run->client, run->lock, &run->error);
		blx__cancel_release();
		if (!blx__client_may_recover(run->client, rv) || blx_lock_left_ms(run->lock) == 0) {
			return rv == BLX_ECONFLICT ? fail_lost(run) : rv;
		}
		rv = blx__pause(PAUSE_MS, &run->error);
		if (rv != 0) {
			return rv;
		}
	}
}

/* Returns the sum of the revisions of a position. Sets *ret_is_wide if they are of all groups. */
static uint64_t revisions_of(const char *text, bool *ret_is_wide)
{
	struct blx__position position;
	uint64_t sum = 0;
	unsigned i;

	*ret_is_wide = true;
	if (!blx__position_parse(text, &position)) {
		return 0;
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		sum += position.revisions[i];
	}
	*ret_is_wide = position.kind == BLX__POSITION_WIDE;
	return sum;
}

/* Returns whether the watch is this many revisions ahead of the stored position. */
static bool is_ahead(const struct run *run, uint64_t revisions)
{
	char text[BLX_WATCH_POSITION_SIZE];
	bool is_wide;

	blx__watch_position(run->watch, text);
	return revisions_of(text, &is_wide) >=
	       revisions_of(run->mark.position, &is_wide) + revisions;
}

static int save_if_old(struct run *run)
{
	uint64_t revisions = blx__watch_take_turnover(run->watch) ? 1 : IDLE_REVISIONS;

	return is_ahead(run, revisions) ? save(run) : 0;
}

/* For a run that ends while it waits for an event. A failure only leaves the older position. */
static void save_at_end(struct run *run)
{
	if (!run->mark.is_listing && is_ahead(run, 1)) {
		blx__watch_position(run->watch, run->mark.position);
		blx__cancel_hold();
		(void)blx__trigger_mark_save(&run->mark, run->client, run->lock, NULL);
		blx__cancel_release();
	}
}

/* ---- delivering --------------------------------------------------------------------- */

static bool is_of_trigger(const char *path)
{
	return strncmp(path, BLX__TRIGGERS_DIR, strlen(BLX__TRIGGERS_DIR)) == 0;
}

static int deliver(struct run *run, const blx_event *event)
{
	const atomic_bool *stop;
	int verdict;

	if (blx__cancel_take() || blx__stop_is_due(&run->stop)) {
		return blx__error_set(&run->error, BLX_ECANCELED, "%s: canceled", run->mark.path);
	}
	if (blx_lock_left_ms(run->lock) == 0) {
		return fail_lost(run);
	}
	stop = blx__cancel_swap_stop(NULL); /* the handler may finish its calls */
	verdict = run->cb(event, run->data);
	(void)blx__cancel_swap_stop(stop);
	if (verdict != BLX_TRIGGER_ACK && verdict != BLX_TRIGGER_LAST) {
		return blx__error_set(&run->error, BLX_ECANCELED,
			"%s: the handler failed; the next consumer gets the event again",
			run->mark.path);
	}
	run->is_done = run->is_done || verdict == BLX_TRIGGER_LAST;
	run->event_ns = blx__client_now_ns();
	run->mark.acked++;
	return 0;
}

/* Delivers a value from before the first position. */
static int on_present(struct run *run, const blx_event *event)
{
	int rv;

	if (is_of_trigger(event->path)) {
		return 0;
	}
	rv = deliver(run, event);
	if (rv != 0) {
		return rv;
	}
	(void)snprintf(run->mark.listed, sizeof run->mark.listed, "%s", event->path);
	return save(run);
}

static int on_synced(struct run *run)
{
	run->mark.is_listing = false;
	return save(run);
}

static bool is_in(const struct blx__trigger_part *part, const blx_event *event)
{
	return part->group == event->group && part->revision == event->revision;
}

static int on_change(struct run *run, const blx_event *event)
{
	struct blx__trigger_part *part = &run->mark.part;
	int rv;

	if (is_of_trigger(event->path)) {
		return 0;
	}
	if (run->skip.count > 0 && is_in(&run->skip, event)) {
		run->skip.count--;
		return 0;
	}
	rv = deliver(run, event);
	if (rv == 0 && event->more) {
		*part = (struct blx__trigger_part){.group = event->group,
			.revision = event->revision,
			.count = is_in(part, event) ? part->count + 1 : 1};
	}
	return rv != 0 ? rv : save(run);
}

/* ---- the present state: for discarded changes, and the rest of the first values ----- */

/* The revisions of the values to deliver, from the first to the last. */
struct span {
	uint64_t first;
	uint64_t last;
};

static bool is_cut_short(const struct run *run)
{
	return run->is_done && run->mark.is_listing;
}

static bool matches(const struct run *run, const char *path)
{
	struct blx__key key;

	return !is_of_trigger(path) &&
	       blx__path_parse(path, strlen(path), key.bytes, &key.len, NULL, NULL) == 0 &&
	       blx__pattern_matches(&run->pattern, key.bytes, key.len);
}

/* Delivers the matching values. Their paths are the prefix and their names. */
static int deliver_list(struct run *run, const blx_list *list, const char *prefix, struct span span)
{
	bool has_values = (run->opts.flags & BLX_WATCH_NO_VALUES) == 0;
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	char path[2 * BLX__PATH_TEXT_SIZE];
	int rv = 0;
	size_t i;

	for (i = 0; rv == 0 && !is_cut_short(run) && blx_list_at(list, i, &entry) == 0; i++) {
		blx_event event = {.size = sizeof event,
			.kind = BLX_EVENT_PUT,
			.path = path,
			.value = has_values ? entry.value : NULL,
			.value_len = has_values ? entry.value_len : 0,
			.revision = entry.revision,
			.create_revision = entry.create_revision,
			.version = entry.version};

		(void)snprintf(path, sizeof path, "%s%s", prefix, entry.name);
		if (entry.has_value && entry.revision >= span.first &&
			entry.revision <= span.last && matches(run, path)) {
			rv = run->mark.is_listing ? on_present(run, &event) : deliver(run, &event);
		}
	}
	return rv;
}

static int deliver_value(struct run *run, const char *path, struct span span)
{
	blx_read_opts opts = {.size = sizeof opts, .consistency = BLX_READ_LINEARIZABLE};
	blx_list *list = NULL;
	int rv = blx_get_many(run->client, &path, 1, &opts, &list, &run->error);

	rv = rv != 0 ? rv : deliver_list(run, list, "", span);
	blx_list_free(list);
	return rv;
}

/* dir ends in "/". Begins after the name, which may be empty. */
static int deliver_tree(struct run *run, const char *dir, const char *name, struct span span)
{
	char after[BLX__PATH_TEXT_SIZE];
	blx_list_opts opts = {.size = sizeof opts,
		.consistency = BLX_READ_LINEARIZABLE,
		.flags = BLX_LIST_TREE,
		.limit = PAGE,
		.after = after};
	blx_list_entry last = BLX_LIST_ENTRY_INIT;
	int rv;

	(void)snprintf(after, sizeof after, "%s", name);
	do {
		blx_list *list = NULL;

		rv = blx_list_children(run->client, dir, &opts, &list, &run->error);
		rv = rv != 0 ? rv : deliver_list(run, list, dir, span);
		opts.after = NULL;
		if (rv == 0 && !is_cut_short(run) && blx_list_more(list) &&
			blx_list_at(list, blx_list_count(list) - 1, &last) == 0) {
			(void)snprintf(after, sizeof after, "%s", last.name);
			opts.after = after;
		}
		blx_list_free(list);
	} while (opts.after != NULL);
	return rv;
}

/* Begins after the path, which may be empty. */
static int deliver_state(struct run *run, const char *after, struct span span)
{
	char dir[BLX__PATH_TEXT_SIZE + 1];
	size_t key_len;
	bool is_tree = blx__pattern_dir(&run->pattern, &key_len);
	size_t len = blx__path_format(run->pattern.key, key_len, dir);
	int rv = after[0] == '\0' && matches(run, dir) ? deliver_value(run, dir, span) : 0;

	if (key_len > 0) {
		memcpy(dir + len, "/", 2);
	}
	after = strlen(after) > strlen(dir) ? after + strlen(dir) : "";
	return rv == 0 && is_tree ? deliver_tree(run, dir, after, span) : rv;
}

/* Continues where another consumer has stopped among the first values. The watch reports those that
 * have changed since. Revisions of several groups do not tell which these are, so they may then
 * come twice. */
static int resume_listing(struct run *run)
{
	char after[BLX__PATH_TEXT_SIZE];
	bool is_wide;
	uint64_t next = revisions_of(run->mark.position, &is_wide);
	int rv;

	memcpy(after, run->mark.listed, sizeof after);
	rv = deliver_state(run, after, (struct span){0, is_wide ? UINT64_MAX : next - 1});
	return rv != 0 || run->is_done ? rv : on_synced(run);
}

/* position NULL: from now on. */
static int watch_open(struct run *run, const char *position, uint32_t flags)
{
	blx_watch_opts opts = {.size = sizeof opts,
		.flags = (run->opts.flags & FLAGS_OF_WATCH) | flags,
		.progress_ms = PROGRESS_MS,
		.from_position = position};
	int rv;

	blx_watch_free(run->watch);
	run->watch = NULL;
	run->skip = run->mark.part;
	rv = blx_watch_open(run->client, run->mark.pattern, &opts, &run->watch, &run->error);
	if (rv == 0) {
		blx__watch_want_turnover(run->watch);
	}
	return rv;
}

/* Whether the revisions have jumped since, as by a recovery or a forced promotion. The consumer may
 * then have handled writes that are lost, so an old value can be news to it. */
static bool has_jumped(struct run *run, uint64_t from)
{
	char text[BLX_WATCH_POSITION_SIZE];
	bool is_wide;

	blx__watch_position(run->watch, text);
	return revisions_of(text, &is_wide) >= from + BLX__REGION_STEP / 2;
}

/* The new watch opens before the state is read, so nothing falls between them. The old position
 * stays in the store until the end, so a consumer that dies here is followed by one that repeats it
 * all. Revisions of several groups do not tell what is newer, so all values are delivered then. */
static int bridge_gap(struct run *run)
{
	bool is_wide;
	uint64_t from = revisions_of(run->mark.position, &is_wide);
	blx_event event = {
		.size = sizeof event, .kind = BLX_EVENT_COMPACTED, .revision = is_wide ? 0 : from};
	struct span span = {event.revision, UINT64_MAX};
	int rv;

	run->mark.part.count = 0;
	run->mark.gaps++;
	rv = watch_open(run, NULL, 0);
	if (rv == 0 && has_jumped(run, from)) {
		span.first = 0;
	}
	rv = rv != 0 ? rv : deliver(run, &event);
	rv = rv != 0 ? rv : deliver_state(run, "", span);
	return rv != 0 ? rv : save(run);
}

/* ---- the run ------------------------------------------------------------------------ */

static int step(struct run *run)
{
	uint32_t idle_ms = run->opts.idle_ms;
	blx_event event = BLX_EVENT_INIT;
	int rv = blx_watch_next(run->watch, idle_ms != 0 && idle_ms < CHECK_MS ? idle_ms : CHECK_MS,
		&event, &run->error);
	/* Beside many other writes, progress is reported so often that no wait times out. */
	bool is_quiet = rv == BLX_ETIMEOUT || (rv == 0 && event.kind == BLX_EVENT_PROGRESS);

	run->is_done = is_quiet && idle_ms != 0 &&
		       blx__client_now_ns() - run->event_ns >= idle_ms * BLX__NS_PER_MS;
	if (run->is_done || rv == BLX_ECANCELED) {
		save_at_end(run);
	}
	if (is_quiet && blx_lock_left_ms(run->lock) == 0) {
		return fail_lost(run);
	}
	if (rv == BLX_ETIMEOUT || run->is_done) {
		return 0;
	}
	if (rv != 0) {
		return rv;
	}
	if (event.kind == BLX_EVENT_COMPACTED) {
		return bridge_gap(run);
	}
	if (run->mark.is_listing) {
		return event.kind == BLX_EVENT_SYNCED ? on_synced(run) : on_present(run, &event);
	}
	return event.kind == BLX_EVENT_PROGRESS ? save_if_old(run) : on_change(run, &event);
}

static int create(struct run *run)
{
	uint32_t initial = run->opts.flags & BLX_WATCH_INITIAL;
	int rv = watch_open(run, NULL, initial);

	run->mark.is_listing = initial != 0;
	return rv != 0 ? rv : save(run);
}

static int resume(struct run *run)
{
	int rv = watch_open(run, run->mark.position, 0);

	return rv == 0 && run->mark.is_listing ? resume_listing(run) : rv;
}

static int consume(struct run *run)
{
	int rv = blx__trigger_mark_load(&run->mark, run->client, &run->error);

	PRE(run->lock != NULL);

	if (rv == 0) {
		rv = run->mark.position[0] == '\0' ? create(run) : resume(run);
	}
	run->event_ns = blx__client_now_ns();
	while (rv == 0 && !run->is_done) {
		rv = step(run);
	}
	return rv;
}

static int run_once(struct run *run)
{
	blx_lease_opts opts = {.size = sizeof opts,
		.ttl_ms = run->opts.ttl_ms,
		.timeout_ms = run->opts.wait_ms != 0 ? run->opts.wait_ms : BLX_FOREVER,
		.holder = run->opts.holder};
	int rv = blx_lock_acquire(run->client, run->mark.lock, &opts, &run->lock, &run->error);

	rv = rv != 0 ? rv : consume(run);
	blx_watch_free(run->watch);
	run->watch = NULL;
	blx_lock_free(run->lock);
	run->lock = NULL;
	return rv;
}

/* BLX_ENOENT: the lease of a waiting consumer has ended. A handler that has asked for the end is
 * not called again, even if its acknowledgement has failed. */
static bool may_run_again(const struct run *run, int code)
{
	return run->opts.wait_ms == 0 && !run->is_done &&
	       (blx__client_may_recover(run->client, code) || code == BLX_ECONFLICT ||
		       code == BLX_ENOENT);
}

static int run_all(struct run *run)
{
	int rv = run_once(run);

	while (may_run_again(run, rv)) {
		rv = blx__pause(PAUSE_MS, &run->error);
		rv = rv != 0 ? rv : run_once(run);
	}
	return rv;
}

static int check(struct run *run, const char *pattern, blx_error *error)
{
	json_t *text;

	if (run->client == NULL || pattern == NULL || run->cb == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "trigger: client, pattern and cb must not be NULL");
	}
	if ((run->opts.flags & ~(uint32_t)(FLAGS_OF_WATCH | BLX_WATCH_INITIAL)) != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"trigger: flags may be BLX_WATCH_PREV_VALUE, BLX_WATCH_NO_VALUES and "
			"BLX_WATCH_INITIAL only");
	}
	text = json_string(pattern);
	json_decref(text);
	if (text == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"trigger: the pattern must be UTF-8; write other bytes as %%XX");
	}
	return blx__pattern_parse(pattern, strlen(pattern), &run->pattern, error);
}

int blx_trigger_run(blx_client *client, const char *name, const char *pattern,
	const blx_trigger_opts *opts, blx_trigger_cb cb, void *data, blx_error *error)
{
	BLX__ENTER(error);

	struct run run = {.client = client, .cb = cb, .data = data, .error = BLX_ERROR_INIT};
	int rv = BLX__OPTS(&run.opts, opts, BLX_TRIGGER_OPTS_INIT, error);

	rv = rv != 0 ? rv : check(&run, pattern, error);
	rv = rv != 0 ? rv : blx__trigger_mark_init(&run.mark, name, pattern, error);
	rv = rv != 0 ? rv : blx__stop_begin(&run.stop, run.opts.stop_fd, error);
	if (rv != 0) {
		return rv;
	}
	rv = run_all(&run);
	blx__stop_end(&run.stop);
	if (rv != 0) {
		blx__error_copy(error, &run.error);
	}
	return rv;
}
