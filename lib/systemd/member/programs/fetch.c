/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/member/programs/fetch.h"

#include "core/base/backoff.h"
#include "core/base/codec.h"
#include "core/base/log.h"
#include "store/kv/json.h"
#include "store/request/channel.h"
#include "systemd/member/programs/item.h"
#include "systemd/member/programs/source.h"

#include <stdio.h>

/* The helper sends progress twice a second, but not while a disk blocks it. */
#define HELPER_SILENCE_MS 120000

/* In a running site nearly every node has the program. Nobody has a new one, so asking all nodes
 * before the URL would start a helper for each pair of them. */
#define NODES_BEFORE_URL 2

/* A download is slow if it has averaged less than this rate, after that time. */
#define SLOW_BYTES_PER_MS 1000
#define SLOW_AFTER_MS     2000

#define PAUSE_FIRST_MS    1000
#define PAUSE_MAX_MS      30000
/* Each member that is asked starts a process. */
#define PAUSE_PER_NODE_MS 10000
/* After an attempt that has transferred a package in vain. */
#define PAUSE_WASTED_MAX_MS 3600000

struct blx__program_fetch {
	struct blx__host_programs *programs;
	struct blx__program_item *item;
	size_t slot;
	uint64_t shuffle; /* so that hosts begin with different nodes */

	/* The attempt. */
	struct blx__strings tried_nodes;
	struct blx__strings tried_urls;
	struct blx__strings names; /* that the helper was given */
	bool unpacks;              /* likewise */
	uint32_t wait_ms;          /* that a server has asked for */
	unsigned asked;            /* nodes */
	bool has_advanced;         /* by a node, since tried_nodes was empty */
	bool has_wasted;
	bool has_met_busy;
	bool has_forgiven; /* a wrong checksum, because older bytes may have caused it */
	blx_error cause;   /* the most telling failure so far */

	/* The request to the helper. */
	struct blx__helper_talk *talk; /* NULL: none */
	uint64_t asked_ms;
	bool is_download;
	bool is_sending;
	bool has_offset;      /* it has told item->done, and takes bytes */
	bool has_size;        /* it was sent item->size */
	bool has_other_bytes; /* than those of the current node */

	struct blx__program_source *source; /* owned; NULL: none */
	char node[BLX_NAME_SIZE];           /* of the last source */
};

static void try_next(struct blx__program_fetch *fetch);

/* ---- the end ----------------------------------------------------------------------- */

static void close_source(struct blx__program_fetch *fetch)
{
	blx__program_source_close(fetch->source);
	fetch->source = NULL;
}

static void hang_up(struct blx__program_fetch *fetch)
{
	if (fetch->talk != NULL) {
		blx__helper_hang_up(fetch->talk);
		fetch->talk = NULL;
	}
}

void blx__program_fetch_cancel(struct blx__program_fetch *fetch)
{
	close_source(fetch);
	hang_up(fetch);
	fetch->item->is_fetching = false;
	fetch->item->is_receiving = false;
	fetch->programs->fetches[fetch->slot] = NULL;
	blx__program_changed(fetch->programs);
	blx__buf_finish(&fetch->tried_nodes.buf);
	blx__buf_finish(&fetch->tried_urls.buf);
	blx__buf_finish(&fetch->names.buf);
	blx__free(fetch);
}

static void succeed(struct blx__program_fetch *fetch, bool was_there)
{
	struct blx__program_item *item = fetch->item;
	struct blx__strings older = item->names;

	if (!was_there) {
		blx__log(BLX__LOG_INFO, "programs", "%s has fetched the program %.12s from %s",
			fetch->programs->node, item->digest,
			fetch->is_download ? "its URL" : fetch->node);
	}
	item->names = fetch->names;
	fetch->names = older;
	item->is_whole = true;
	/* Its kind is not known, so a further form takes a request. */
	item->is_nameless = false;
	item->is_packed = !fetch->unpacks;
	item->seen = fetch->programs->scans + 1; /* a scan in flight may have missed it */
	blx__program_fetch_cancel(fetch);
}

static void set_cause(struct blx__program_fetch *fetch, const char *message)
{
	struct blx__program_item *item = fetch->item;
	bool is_new = false;
	size_t i;

	for (i = 0; message[i] != '\0' && i + 1 < sizeof item->cause; i++) {
		char c = (char)(message[i] >= ' ' && message[i] <= '~' ? message[i] : '?');

		is_new = is_new || item->cause[i] != c;
		item->cause[i] = c;
	}
	item->cause[i] = '\0';
	if (is_new) {
		blx__log(BLX__LOG_WARN, "programs", "%s cannot fetch the program %.12s: %s",
			fetch->programs->node, item->digest, item->cause);
	}
}

/* why NULL: a source is busy, which is no failure. */
static void fail(struct blx__program_fetch *fetch, const blx_error *why)
{
	struct blx__program_item *item = fetch->item;
	uint32_t max_ms = fetch->asked * PAUSE_PER_NODE_MS;
	uint32_t pause_ms = PAUSE_FIRST_MS;

	max_ms = fetch->has_wasted       ? PAUSE_WASTED_MAX_MS
		 : max_ms < PAUSE_MAX_MS ? PAUSE_MAX_MS
					 : max_ms;
	if (why != NULL) {
		set_cause(fetch, why->message[0] != '\0' ? why->message : blx_strerror(why->code));
		item->pause_ms = item->pause_ms == 0       ? PAUSE_FIRST_MS
				 : item->pause_ms < max_ms ? item->pause_ms
							   : max_ms;
		pause_ms = blx__backoff_next(&item->pause_ms, max_ms);
	}
	item->retry_ms = blx__program_now_ms(fetch->programs) +
			 (pause_ms > fetch->wait_ms ? pause_ms : fetch->wait_ms);
	blx__program_fetch_cancel(fetch);
}

static void fail_for_memory(struct blx__program_fetch *fetch)
{
	blx_error why = BLX_ERROR_INIT;

	(void)blx__error_set(&why, BLX_ENOMEM, "the member is out of memory, or stops");
	fail(fetch, &why);
}

/* The failure of a URL says more than that of a node, and an earlier one more than a later one. */
static void note_failure(struct blx__program_fetch *fetch, const blx_error *why)
{
	if (fetch->is_download) {
		(void)blx__error_set(&fetch->cause, why->code, "download: %s", why->message);
	} else if (fetch->cause.code == 0) {
		(void)blx__error_set(
			&fetch->cause, why->code, "from %s: %s", fetch->node, why->message);
	}
}

/* This suspends the failure of an earlier attempt. */
static void note_bytes(struct blx__program_fetch *fetch)
{
	struct blx__program_item *item = fetch->item;

	if (!item->is_receiving && !(fetch->is_download && item->is_download_wrong)) {
		item->is_receiving = true;
		blx__program_changed(fetch->programs);
	}
}

/* ---- from a node to the helper ----------------------------------------------------- */

static void on_source_failure(void *data, const blx_error *why)
{
	struct blx__program_fetch *fetch = data;

	close_source(fetch);
	if (why->code == BLX_EBUSY) {
		fetch->has_met_busy = true;
	} else if (why->code != BLX_ENOENT && why->code != BLX_ENOSYS) {
		note_failure(fetch, why);
	}
	try_next(fetch);
}

/* The size of the package precedes the first bytes. False: out of memory. */
static bool send_bytes(
	struct blx__program_fetch *fetch, uint64_t size, const uint8_t *bytes, size_t len)
{
	struct blx__buf *out = blx__helper_buffer(fetch->talk);

	if (!fetch->has_size) {
		blx__put_u64(out, size);
	}
	blx__buf_append(out, bytes, len);
	return blx__helper_send(fetch->talk);
}

static void on_bytes(void *data, uint64_t size, const uint8_t *bytes, size_t len)
{
	struct blx__program_fetch *fetch = data;
	struct blx__program_item *item = fetch->item;
	blx_error why = BLX_ERROR_INIT;

	PRE(fetch->has_offset && !fetch->is_sending);

	if ((fetch->has_size && size != item->size) || (len > 0 && item->done + len > size)) {
		(void)blx__error_set(&why, BLX_ECORRUPT, "its package has another size");
		on_source_failure(fetch, &why);
		return;
	}
	fetch->is_sending = !fetch->has_size || len > 0;
	if (fetch->is_sending && !send_bytes(fetch, size, bytes, len)) {
		fail_for_memory(fetch);
		return;
	}
	fetch->has_size = true;
	fetch->has_advanced = fetch->has_advanced || len > 0;
	item->size = size;
	item->done += len;
	if (len > 0) {
		note_bytes(fetch);
	}
	if (item->done >= size) {
		close_source(fetch); /* the helper has the last word */
	} else if (!fetch->is_sending) {
		(void)blx__program_source_read(fetch->source); /* cannot fail in its callback */
	}
}

static void on_sent(void *data)
{
	struct blx__program_fetch *fetch = data;

	fetch->is_sending = false;
	if (fetch->source != NULL && !blx__program_source_read(fetch->source)) {
		fail_for_memory(fetch);
	} else if (fetch->has_offset && !fetch->has_size && fetch->source == NULL) {
		try_next(fetch); /* the helper's answer has overtaken this callback */
	}
}

static void open_source(struct blx__program_fetch *fetch, const char *node)
{
	static const struct blx__program_source_cbs cbs = {on_bytes, on_source_failure};

	PRE(fetch->source == NULL);

	(void)snprintf(fetch->node, sizeof fetch->node, "%s", node);
	blx__strings_add(&fetch->tried_nodes, node);
	blx__helper_extend(fetch->talk);
	fetch->asked++;
	fetch->has_other_bytes = fetch->item->done > 0;
	if (blx__buf_ok(&fetch->tried_nodes.buf)) {
		fetch->source = blx__program_source_open(fetch->programs, fetch->node,
			fetch->item->digest, fetch->item->done, &cbs, fetch);
	}
	if (fetch->source == NULL) {
		fail_for_memory(fetch);
	}
}

/* ---- the helper -------------------------------------------------------------------- */

static void take_progress(struct blx__program_fetch *fetch, const void *line, size_t len)
{
	json_t *root = blx__json_loadb(line, len, 0);
	json_int_t done =
		json_integer_value(json_object_get(json_object_get(root, "progress"), "done"));
	json_int_t size =
		json_integer_value(json_object_get(json_object_get(root, "progress"), "size"));

	if (fetch->is_download && done > 0) {
		fetch->item->done = (uint64_t)done;
		fetch->item->size = size > 0 ? (uint64_t)size : fetch->item->size;
		fetch->has_wasted = true; /* if it fails, for a download is never resumed */
		note_bytes(fetch);
	}
	json_decref(root);
}

static void take_retry_after(struct blx__program_fetch *fetch, const void *line, size_t len)
{
	json_t *root = blx__json_loadb(line, len, 0);
	json_int_t seconds = json_integer_value(json_object_get(root, "retry_after"));

	if (seconds > 0) {
		fetch->wait_ms = seconds < PAUSE_WASTED_MAX_MS / 1000 ? (uint32_t)seconds * 1000
								      : PAUSE_WASTED_MAX_MS;
	}
	json_decref(root);
}

/* The first answer to "receive" tells the offset, and the second one is the last. */
static bool take_line(void *data, const void *line, size_t len, blx_error *error)
{
	struct blx__program_fetch *fetch = data;
	uint64_t size = 0;
	int rv = blx__channel_answer_get(line, len, &size, error);

	blx__helper_extend(fetch->talk);
	if (rv > 0) {
		take_progress(fetch, line, len);
		return false;
	}
	if (rv == 0 && !fetch->is_download && !fetch->has_offset) {
		fetch->has_offset = true;
		fetch->item->done = size;
		if (!fetch->is_sending) {
			try_next(fetch);
		}
		return false;
	}
	if (rv == 0) {
		fetch->item->size = size;
	} else {
		take_retry_after(fetch, line, len);
	}
	return true;
}

/* Returns whether another source could do better. */
static bool is_of_source(const struct blx__program_fetch *fetch, int code)
{
	return code == BLX_ECORRUPT ||
	       (fetch->is_download && (code == BLX_EFAILED || code == BLX_ENOSYS));
}

static void on_helper_done(void *data, const blx_error *error)
{
	struct blx__program_fetch *fetch = data;
	struct blx__program_item *item = fetch->item;
	bool is_wrong = error->code == BLX_ECORRUPT || error->code == BLX_EINVAL ||
			error->code == BLX_ETOOBIG;

	fetch->talk = NULL;
	close_source(fetch);
	if (error->code == 0 || error->code == BLX_EEXIST) {
		succeed(fetch, error->code != 0);
		return;
	}
	fetch->has_wasted =
		fetch->has_wasted || is_wrong || (fetch->has_size && item->done >= item->size);
	item->is_download_wrong = item->is_download_wrong || (is_wrong && fetch->is_download);
	if (!is_of_source(fetch, error->code)) {
		fail(fetch, error);
		return;
	}
	fetch->has_advanced = false; /* the helper has dropped the bytes */
	if (!fetch->is_download && fetch->has_other_bytes && !fetch->has_forgiven) {
		fetch->has_forgiven = true;
		blx__buf_reset(&fetch->tried_nodes.buf);
	} else {
		note_failure(fetch, error);
	}
	try_next(fetch);
}

/* Returns the names with a slash between them. */
static json_t *encode_names(struct blx__program_fetch *fetch)
{
	const struct blx__buf *names = &fetch->item->wish.names.buf;
	BLX__CLEANUP_FREE char *joined = blx__calloc(names->len + 1, 1);

	blx__buf_reset(&fetch->names.buf);
	blx__buf_append(&fetch->names.buf, names->data, names->len);
	for (size_t i = 0; joined != NULL && i + 1 < names->len; i++) {
		joined[i] = (char)(names->data[i] != '\0' ? names->data[i] : '/');
	}
	return blx__buf_ok(&fetch->names.buf) ? json_string(joined) : NULL;
}

/* NULL: out of memory. */
static json_t *encode_request(struct blx__program_fetch *fetch, const char *verb, const char *url)
{
	json_t *source = url != NULL ? blx__json_loads(url, 0) : json_object();
	json_t *body =
		json_pack("{s:s, s:s, s:o, s:b}", "verb", verb, "sha256", fetch->item->digest,
			"names", encode_names(fetch), "unpack", fetch->item->wish.unpacks);

	fetch->unpacks = fetch->item->wish.unpacks;
	if (json_object_update(body, source) != 0) {
		json_decref(body);
		body = NULL;
	}
	json_decref(source);
	return body;
}

/* url NULL: the helper takes the bytes from the member. */
static void ask_helper(struct blx__program_fetch *fetch, const char *url)
{
	const struct blx__helper_request request = {.verb = url != NULL ? "download" : "receive",
		.name = "a program",
		.timeout_ms = HELPER_SILENCE_MS,
		.take_line = take_line,
		.sent = on_sent,
		.done = on_helper_done,
		.data = fetch};
	json_t *body = encode_request(fetch, request.verb, url);
	blx_error why = BLX_ERROR_INIT;

	hang_up(fetch);
	fetch->asked_ms = blx__program_now_ms(fetch->programs);
	fetch->is_download = url != NULL;
	fetch->is_sending = true;
	fetch->has_offset = false;
	fetch->has_size = false;
	fetch->item->done = 0;
	if (blx__program_ask(fetch->programs, &request, body, &fetch->talk, &why) != 0) {
		fail(fetch, &why);
	}
}

/* ---- the choice of a source -------------------------------------------------------- */

/* Returns a connected member that was not tried. NULL: none. */
static const char *choose_node(const struct blx__program_fetch *fetch, bool must_be_known)
{
	const struct blx__host_programs *programs = fetch->programs;
	size_t count = 0;

	while (programs->member->peer(programs->data, count) != NULL) {
		count++;
	}
	for (size_t i = 0; i < count; i++) {
		const char *node = programs->member->peer(
			programs->data, (fetch->shuffle % count + i) % count);

		if (node[0] != '\0' && !blx__strings_has(&fetch->tried_nodes, node) &&
			(!must_be_known || blx__strings_has(&fetch->item->wish.nodes, node))) {
			return node;
		}
	}
	return NULL;
}

static const char *choose_url(const struct blx__program_fetch *fetch)
{
	blx__strings_foreach (url, &fetch->item->wish.urls) {
		if (!blx__strings_has(&fetch->tried_urls, url)) {
			return url;
		}
	}
	return NULL;
}

static void give_up(struct blx__program_fetch *fetch)
{
	blx_error why = fetch->cause;

	if (why.code == 0) {
		(void)blx__error_set(&why, BLX_ENOENT,
			"no connected node has the program; apply its site file again");
	}
	fail(fetch, fetch->has_met_busy ? NULL : &why);
}

/* The helper is asked even without a source, because it may have the program already. */
static void try_next(struct blx__program_fetch *fetch)
{
	const char *known = choose_node(fetch, true);
	const char *node = known != NULL || fetch->asked >= NODES_BEFORE_URL
				   ? known
				   : choose_node(fetch, false);
	const char *url = node == NULL ? choose_url(fetch) : NULL;
	bool is_first = fetch->talk == NULL && fetch->asked == 0 && !fetch->is_download;

	if (node == NULL && url == NULL && !fetch->has_met_busy) {
		node = choose_node(fetch, false);
	}
	if (node == NULL && url == NULL && fetch->has_advanced && !fetch->has_met_busy) {
		fetch->has_advanced = false; /* a slow node gets further each time */
		blx__buf_reset(&fetch->tried_nodes.buf);
		node = choose_node(fetch, true);
		node = node != NULL ? node : choose_node(fetch, false);
	}
	if (url != NULL) {
		blx__strings_add(&fetch->tried_urls, url);
		if (blx__buf_ok(&fetch->tried_urls.buf)) {
			ask_helper(fetch, url);
		} else {
			fail_for_memory(fetch);
		}
	} else if (node == NULL && !is_first) {
		give_up(fetch);
	} else if (fetch->talk == NULL) {
		ask_helper(fetch, NULL);
	} else {
		open_source(fetch, node);
	}
}

void blx__program_fetch_begin(
	struct blx__host_programs *programs, size_t slot, struct blx__program_item *item)
{
	struct blx__program_fetch *fetch = blx__calloc(1, sizeof *fetch);

	PRE(programs->fetches[slot] == NULL && !item->is_fetching);

	if (fetch == NULL) {
		item->retry_ms = blx__program_now_ms(programs) + PAUSE_FIRST_MS;
		return;
	}
	fetch->programs = programs;
	fetch->item = item;
	fetch->slot = slot;
	fetch->shuffle = blx__random_u64(programs->socket.env);
	blx_error_init(&fetch->cause);
	programs->fetches[slot] = fetch;
	item->is_fetching = true;
	item->is_download_wrong = item->is_download_wrong && item->cause[0] != '\0';
	item->has_bytes = true;
	item->size = item->size != 0 ? item->size : item->wish.size;
	blx__program_changed(programs);
	try_next(fetch);
}

const struct blx__program_item *blx__program_fetch_item(const struct blx__program_fetch *fetch)
{
	return fetch->item;
}

bool blx__program_fetch_is_slow(const struct blx__program_fetch *fetch)
{
	uint64_t age_ms = blx__program_now_ms(fetch->programs) - fetch->asked_ms;

	return fetch->is_download && age_ms >= SLOW_AFTER_MS &&
	       fetch->item->done / age_ms < SLOW_BYTES_PER_MS;
}
