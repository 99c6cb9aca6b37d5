/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads several journals side by side, each on a thread of its own, so that a silent node holds
 * back no other. It first reads what they have, and prints that in order. With --follow it then
 * reads on, and adds and drops sources as copies come and go.
 */
#include "cli.h"
#include "logs.h"

#include "../../lib/ops/base/entry.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/eventfd.h>

#define READERS_MAX 12   /* without --follow; a node gives one user 16 channels */
#define HOLD_MS     300  /* a new entry waits for earlier ones of other nodes */
#define SEARCH_MS   1000 /* between two searches for sources */
#define LINGER_MS   5000 /* a source that is gone may still have last words */

/* A node counts the age of entries from the start of its helper, which may be this late. */
#define SLACK_MS    10000

#define MESSAGE_MAX 4096 /* journalctl omits longer ones */
#define LONG_LINE   "[a long line; see \"blixard %s logs %s --node %s\"]"

struct line {
	int64_t us;
	size_t number; /* in the order of arrival */
	int64_t came_ms;
	char *text; /* owned */
};

struct source {
	struct merge *merge;
	struct source *next; /* owned */
	json_t *found;       /* owned: an item of logs_sources() */
	int64_t from_ms;     /* entries from this time of ctx_now_ms() on may be unread */
	int64_t found_ms;    /* the last search that has found it */
	int told;            /* the code of the last error that was printed */
	int stop_fd;         /* owned; -1: it has no thread */
	pthread_t thread;
	atomic_bool has_ended;

	/* These belong to the thread while there is one. */
	blx_logs_opts opts;
	blx_error error;
	char *bytes; /* owned: what has come of the next entry */
	size_t len;
	char series[33]; /* the id of the journal's sequence numbers */
	uint64_t last;   /* the number of the last entry */
};

struct merge {
	const struct ctx *ctx; /* for callbacks */
	const struct logs_query *query;
	struct source *sources; /* owned */
	atomic_bool lacked_memory;
	int ended_fd; /* owned; readable after a thread has ended */

	pthread_mutex_t lock; /* guards the rest */
	struct line *lines;   /* owned; not printed yet */
	size_t count;
	size_t capacity;
	size_t arrived;
};

/* ---- lines ---------------------------------------------------------------------- */

/* Takes the text. Returns false if out of memory. */
static bool lines_add(struct merge *merge, int64_t us, char *text)
{
	bool fits;

	(void)pthread_mutex_lock(&merge->lock);
	if (merge->count == merge->capacity) {
		size_t capacity = 2 * merge->capacity + 256;
		struct line *grown = realloc(merge->lines, capacity * sizeof *grown);

		merge->lines = grown != NULL ? grown : merge->lines;
		merge->capacity = grown != NULL ? capacity : merge->capacity;
	}
	fits = text != NULL && merge->count < merge->capacity;
	if (fits) {
		merge->lines[merge->count++] =
			(struct line){us, merge->arrived++, ctx_now_ms(), text};
	} else {
		free(text);
	}
	(void)pthread_mutex_unlock(&merge->lock);
	return fits;
}

static int line_compare(const void *one, const void *other)
{
	const struct line *a = one;
	const struct line *b = other;

	return a->us != b->us ? (a->us < b->us ? -1 : 1) : (a->number < b->number ? -1 : 1);
}

/* Removes the lines that came until then, and all earlier ones. Prints at most the last max of
 * them. It holds the lock meanwhile, so that a slow reader slows the sources down. */
static void lines_print(struct merge *merge, int64_t until_ms, size_t max)
{
	size_t due = 0;

	(void)pthread_mutex_lock(&merge->lock);
	if (merge->count > 0) {
		qsort(merge->lines, merge->count, sizeof *merge->lines, line_compare);
		for (size_t i = 0; i < merge->count; i++) {
			due = merge->lines[i].came_ms <= until_ms ? i + 1 : due;
		}
		for (size_t i = 0; i < due; i++) {
			(void)fputs(due - i <= max ? merge->lines[i].text : "", stdout);
			free(merge->lines[i].text);
		}
		merge->count -= due;
		memmove(merge->lines, merge->lines + due, merge->count * sizeof *merge->lines);
		(void)fflush(stdout);
	}
	(void)pthread_mutex_unlock(&merge->lock);
}

/* ---- entries -------------------------------------------------------------------- */

/* Returns the number in a name such as app.2.service or app@2.service; NULL: it has none. */
static const char *unit_number(const char *unit, size_t *ret_len)
{
	const char *end = strrchr(unit, '.');
	const char *number = end;

	while (number != NULL && number > unit && number[-1] >= '0' && number[-1] <= '9') {
		number--;
	}
	if (number == end || number == unit || strchr(".@", number[-1]) == NULL ||
		strncmp(unit, "user@", strlen("user@")) == 0) {
		return NULL;
	}
	*ret_len = (size_t)(end - number);
	return number;
}

/* Finds the service or copy of the entry. A program cannot forge the first two fields. */
static void entry_name(
	const struct source *source, const json_t *entry, char ret_name[BLX_NAME_SIZE])
{
	static const char *const fields[] = {"_SYSTEMD_USER_UNIT", "_SYSTEMD_UNIT", "UNIT",
		"OBJECT_SYSTEMD_UNIT", "OBJECT_SYSTEMD_USER_UNIT", "COREDUMP_UNIT"};
	const json_t *found = source->found;
	const char *number = NULL;
	size_t len = 0;

	for (size_t i = 0; number == NULL && i < COUNT(fields) && status_flag(found, "numbered");
		i++) {
		number = unit_number(blx__entry_field(entry, fields[i]), &len);
	}
	if (number != NULL) {
		(void)snprintf(ret_name, BLX_NAME_SIZE, "%.52s.%.*s", status_text(found, "name"),
			len < 9 ? (int)len : 9, number);
	} else {
		(void)snprintf(ret_name, BLX_NAME_SIZE, "%s",
			status_text(found, status_has(found, "copy") ? "copy" : "name"));
	}
}

/* Each line of a message has the whole mark, so that grep finds it. */
static void entry_write(
	FILE *to, const struct source *source, const char *name, const json_t *entry)
{
	const char *node = status_text(source->found, "node");
	char if_long[sizeof LONG_LINE + 2 * (size_t)BLX_NAME_SIZE];
	char message[MESSAGE_MAX];
	char time[UTC_SIZE];
	size_t at = 0;
	size_t len;

	(void)snprintf(if_long, sizeof if_long, LONG_LINE,
		status_flag(source->found, "vm") ? "vm" : "svc", name, node);
	len = blx__entry_message(entry, if_long, message, sizeof message);
	do {
		const char *end = memchr(message + at, '\n', len - at);
		size_t part = end != NULL ? (size_t)(end - message) - at : len - at;

		fprintf(to, "%s ", blx__utc_text(blx__entry_us(entry) / 1000, time));
		out_text(to, name);
		fprintf(to, " %s ", node);
		out_text(to, status_text(entry, "SYSLOG_IDENTIFIER"));
		fprintf(to, ": ");
		out_printable(to, message + at, part);
		fprintf(to, "\n");
		at += part + 1;
	} while (at < len);
}

/* NULL: out of memory. */
static char *entry_format(const struct source *source, json_t *entry)
{
	char name[BLX_NAME_SIZE];
	char *text = NULL;
	size_t len;
	FILE *to = open_memstream(&text, &len);
	int rv = 0;

	if (to == NULL) {
		return NULL;
	}
	entry_name(source, entry, name);
	if (source->merge->ctx->json) {
		rv |= json_object_set_new(entry, "name", json_string(name));
		rv |= json_object_set_new(
			entry, "node", json_string(status_text(source->found, "node")));
		rv |= json_dumpf(entry, to, JSON_COMPACT);
		fprintf(to, "\n");
	} else {
		entry_write(to, source, name, entry);
	}
	if (fclose(to) != 0 || rv != 0) {
		free(text);
		return NULL;
	}
	return text;
}

/* Each reading of a source overlaps the one before. A cursor begins "s=SERIES;i=NUMBER;". */
static bool entry_is_new(struct source *source, const json_t *entry)
{
	const char *cursor = status_text(entry, "__CURSOR");
	const char *mark = strstr(cursor, ";i=");
	char series[sizeof source->series];
	uint64_t number;

	if (mark == NULL || strncmp(cursor, "s=", 2) != 0) {
		return true;
	}
	(void)snprintf(series, sizeof series, "%.*s", (int)(mark - cursor - 2), cursor + 2);
	number = strtoull(mark + 3, NULL, 16);
	if ((source->opts.flags & BLX_LOGS_FOLLOW) != 0 && strcmp(series, source->series) == 0 &&
		number <= source->last) {
		return false;
	}
	memcpy(source->series, series, sizeof series);
	source->last = number;
	return true;
}

/* An entry that a lost connection has cut off is no JSON, and comes again. */
static bool entry_take(struct source *source)
{
	const struct logs_query *query = source->merge->query;
	json_t *entry = json_loadb(source->bytes, source->len, 0, NULL);
	int64_t us = blx__entry_us(entry);
	bool is_shown = us != 0 && entry_is_new(source, entry) &&
			!(query->is_since_time && us / 1000 < query->since_ms) &&
			!(query->kind == KIND_JOB && blx__entry_is_routine(entry));
	bool has_memory = !is_shown || lines_add(source->merge, us, entry_format(source, entry));

	json_decref(entry);
	source->len = 0;
	return has_memory;
}

/* ---- sources -------------------------------------------------------------------- */

static int source_on_bytes(const void *bytes, size_t len, int is_note, void *data)
{
	struct source *source = data;
	char *grown;
	bool has_memory;

	if (is_note) {
		hint(source->merge->ctx, "%s", (const char *)bytes);
		return 0;
	}
	grown = realloc(source->bytes, source->len + len + 1);
	has_memory = grown != NULL;
	source->bytes = has_memory ? grown : source->bytes;
	for (size_t i = 0; has_memory && i < len; i++) {
		grown[source->len++] = ((const char *)bytes)[i];
		has_memory = grown[source->len - 1] != '\n' || entry_take(source);
	}
	if (!has_memory) {
		atomic_store(&source->merge->lacked_memory, true);
	}
	return !has_memory;
}

static void *source_run(void *data)
{
	struct source *source = data;
	const struct merge *merge = source->merge;

	source->error.code = blx_logs_read(merge->ctx->client,
		status_flag(source->found, "vm") ? BLX_RECORD_VM : BLX_RECORD_SERVICE,
		status_text(source->found, "name"), &source->opts, source->stop_fd, source_on_bytes,
		source, &source->error);
	atomic_store(&source->has_ended, true);
	(void)eventfd_write(merge->ended_fd, 1);
	return NULL;
}

static uint32_t with_slack(int64_t age_ms)
{
	return age_ms < UINT32_MAX - SLACK_MS ? (uint32_t)age_ms + SLACK_MS : UINT32_MAX;
}

/* Even for no lines it reads one, which tells where the new entries begin. */
static void source_start(struct source *source, bool follows)
{
	const struct logs_query *query = source->merge->query;
	int rv;

	source->opts = query->opts;
	source->opts.node = status_text(source->found, "node");
	source->opts.flags = BLX_LOGS_JSON | (follows ? BLX_LOGS_FOLLOW : 0u);
	source->opts.lines = query->opts.lines > 0 ? query->opts.lines : 1;
	if (follows) {
		source->opts.age_ms = with_slack(ctx_now_ms() - source->from_ms);
	} else if (query->is_since_time) {
		source->opts.age_ms = with_slack(blx__utc_now_ms() - query->since_ms);
	}
	source->error = (blx_error)BLX_ERROR_INIT;
	atomic_store(&source->has_ended, false);
	source->stop_fd = eventfd(0, EFD_CLOEXEC);
	rv = source->stop_fd < 0 ? errno
				 : pthread_create(&source->thread, NULL, source_run, source);
	if (rv != 0) {
		(void)close(source->stop_fd);
		source->stop_fd = -1;
		source->error.code = BLX_EBUSY;
		(void)snprintf(source->error.message, sizeof source->error.message,
			"read the logs of %s on %s: %s", status_text(source->found, "name"),
			source->opts.node, strerror(rv));
	}
}

static void source_stop(const struct source *source)
{
	if (source->stop_fd >= 0) {
		(void)eventfd_write(source->stop_fd, 1);
	}
}

/* Returns whether the source still has a thread. */
static bool source_reap(struct source *source, bool waits)
{
	if (source->stop_fd >= 0 && (waits || atomic_load(&source->has_ended))) {
		(void)pthread_join(source->thread, NULL);
		(void)close(source->stop_fd);
		source->stop_fd = -1;
	}
	return source->stop_fd >= 0;
}

/* Prints the error of a source without a thread, once. Returns its exit code: a node that the
 * service has left does not fail the command. */
static int source_tell(struct source *source)
{
	const struct ctx *ctx = source->merge->ctx;
	bool is_news = source->error.code != 0 && source->error.code != source->told;

	source->told = source->error.code;
	if (!is_news || status_flag(source->found, "guess")) {
		return EXIT_OK;
	}
	if (status_flag(source->found, "former")) {
		hint(ctx, "blixard: earlier lines may be missing: %s", source->error.message);
		return EXIT_OK;
	}
	return fail(ctx, &source->error);
}

/* A copy goes on where the past of its node has ended. */
static void source_inherit(struct source *source)
{
	for (const struct source *of = source->merge->sources; of != source; of = of->next) {
		if (status_flag(of->found, "whole") &&
			status_is(of->found, "node", status_text(source->found, "node"))) {
			memcpy(source->series, of->series, sizeof source->series);
			source->last = of->last;
		}
	}
}

/* Notes that a search has found these sources. New ones may have entries from from_ms on. */
static void sources_add(struct merge *merge, const json_t *all, int64_t from_ms)
{
	FOREACH_ITEM (found, all) {
		struct source **at = &merge->sources;

		while (*at != NULL &&
			!(status_is((*at)->found, "name", status_text(found, "name")) &&
				status_is((*at)->found, "node", status_text(found, "node")))) {
			at = &(*at)->next;
		}
		if (*at == NULL && (*at = malloc(sizeof **at)) != NULL) {
			**at = (struct source){merge, .found = json_incref(found),
				.error = BLX_ERROR_INIT, .stop_fd = -1};
			source_inherit(*at);
		}
		if (*at == NULL) {
			atomic_store(&merge->lacked_memory, true);
			return;
		}
		if ((*at)->found_ms == 0 && (*at)->stop_fd < 0) { /* it is new, or has come back */
			json_decref((*at)->found);
			(*at)->found = json_incref(found);
		}
		if ((*at)->found_ms == 0) {
			(*at)->from_ms = from_ms;
		}
		(*at)->found_ms = status_flag(found, "former") || status_flag(found, "whole")
					  ? 0
					  : ctx_now_ms();
	}
}

static void sources_end(struct merge *merge)
{
	for (const struct source *source = merge->sources; source != NULL; source = source->next) {
		source_stop(source);
	}
	for (struct source *source = merge->sources; source != NULL; source = source->next) {
		(void)source_reap(source, true);
	}
}

/* ---- merging -------------------------------------------------------------------- */

/* The end of a thread also ends the pause. */
static bool merge_goes_on(struct merge *merge, int pause_ms)
{
	struct pollfd fds[] = {{stopper_fd(), POLLIN, 0}, {merge->ended_fd, POLLIN, 0}};

	(void)poll(fds, COUNT(fds), pause_ms);
	(void)eventfd_read(merge->ended_fd, &(eventfd_t){0});
	return stopper_signal() == 0 && ferror(stdout) == 0 && !atomic_load(&merge->lacked_memory);
}

static void merge_read_past(struct merge *merge)
{
	struct source *unread = merge->sources;
	size_t readers;

	do {
		readers = 0;
		for (struct source *source = merge->sources; source != unread;
			source = source->next) {
			readers += source_reap(source, false);
		}
		for (; unread != NULL && readers < READERS_MAX; unread = unread->next) {
			if (!status_flag(unread->found, "failed")) {
				source_start(unread, false);
				readers++;
			}
		}
	} while (readers > 0 && merge_goes_on(merge, HOLD_MS));
	sources_end(merge);
}

/* Starts the sources that are found, and stops those that are gone. */
static void merge_steer(struct merge *merge, int64_t searched_ms)
{
	for (struct source *source = merge->sources; source != NULL; source = source->next) {
		int code;

		if (source->found_ms != 0 && source->found_ms < searched_ms - LINGER_MS) {
			source->found_ms = 0;
			source_stop(source);
		}
		if (source_reap(source, false)) {
			continue;
		}
		code = source->error.code;
		if (code != BLX_ENOENT) { /* a rollout has removed the copy */
			(void)source_tell(source);
		}
		if (source->found_ms >= searched_ms &&
			(code == 0 || code == BLX_ENOENT || blx_err_is_temporary(code))) {
			source_start(source, true);
		}
	}
}

static int merge_follow(struct merge *merge, int64_t searched_ms)
{
	int64_t tried_ms = searched_ms - SEARCH_MS; /* whole sources have named no copy */

	merge_steer(merge, searched_ms);
	while (merge_goes_on(merge, HOLD_MS / 3)) {
		blx_error error = BLX_ERROR_INIT;
		json_t *found;
		int rv;

		lines_print(merge, ctx_now_ms() - HOLD_MS, SIZE_MAX);
		if (ctx_now_ms() - tried_ms < SEARCH_MS) {
			continue;
		}
		tried_ms = ctx_now_ms();
		found = json_array();
		rv = logs_sources(merge->ctx, merge->query, false, found, &error);
		if (rv == 0) {
			sources_add(merge, found, searched_ms);
			searched_ms = tried_ms;
			merge_steer(merge, searched_ms);
		}
		json_decref(found);
		if (rv != 0 && !blx_err_is_temporary(rv) && rv != BLX_ECANCELED) {
			return fail(merge->ctx, &error);
		}
	}
	return EXIT_OK;
}

/* Returns whether that holds for the result of each source that was read. */
static bool merge_has_only(const struct merge *merge, bool (*holds)(int code))
{
	const struct source *source = merge->sources;

	while (source != NULL &&
		(holds(source->error.code) || status_flag(source->found, "failed"))) {
		source = source->next;
	}
	return merge->sources != NULL && source == NULL;
}

static bool is_no_helper(int code)
{
	return code == BLX_ENOSYS;
}

static bool is_final(int code)
{
	return code != 0 && !blx_err_is_temporary(code);
}

static bool merge_has_nothing(const struct merge *merge)
{
	const struct logs_query *query = merge->query;
	bool has_only_former =
		(query->opts.flags & BLX_LOGS_FOLLOW) == 0 &&
		(merge->sources == NULL || query->kind == KIND_DEPLOYMENT || query->is_removed);

	for (const struct source *source = merge->sources; source != NULL; source = source->next) {
		int code = source->error.code;

		if (status_flag(source->found, "whole") &&
			(code == BLX_EPERM || code == BLX_ENOENT) &&
			(!status_flag(source->found, "guess") || merge->arrived == 0)) {
			return true;
		}
		has_only_former = has_only_former && status_flag(source->found, "former");
	}
	return has_only_former && merge->arrived == 0;
}

static int merge_run(struct merge *merge, const json_t *sources, blx_error *error)
{
	const blx_logs_opts *opts = &merge->query->opts;
	int64_t begun_ms = ctx_now_ms();
	int exit_code = EXIT_OK;

	sources_add(merge, sources, begun_ms);
	merge_read_past(merge);
	if (merge_has_nothing(merge)) {
		return LOGS_NOTHING;
	}
	if (merge_has_only(merge, is_no_helper) && merge->sources->error.code != 0) {
		*error = merge->sources->error;
		return LOGS_NO_HELPER;
	}
	lines_print(merge, INT64_MAX, opts->age_ms != 0 ? SIZE_MAX : opts->lines);
	for (struct source *source = merge->sources; source != NULL; source = source->next) {
		int told = source_tell(source);

		if (status_flag(source->found, "failed") && !status_flag(source->found, "guess")) {
			hint_fill(merge->ctx, source->found,
				"blixard: earlier lines may be missing: {name} ran on {node}, "
				"which "
				"has failed");
		}
		exit_code = exit_code != EXIT_OK ? exit_code : told;
	}
	if ((opts->flags & BLX_LOGS_FOLLOW) == 0 ||
		(exit_code != EXIT_OK && merge_has_only(merge, is_final))) {
		return exit_code;
	}
	exit_code = merge_follow(merge, begun_ms);
	sources_end(merge);
	lines_print(merge, INT64_MAX, SIZE_MAX);
	return exit_code;
}

int logs_merge(struct ctx *ctx, const struct logs_query *query, const json_t *sources)
{
	struct merge merge = {ctx_for_callback(ctx), query, .lock = PTHREAD_MUTEX_INITIALIZER,
		.ended_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
	int exit_code;

	if (merge.ended_fd < 0) {
		return fail_with(ctx, BLX_EBUSY, "read the logs: %s", strerror(errno));
	}
	exit_code = merge_run(&merge, sources, ctx->error);
	(void)close(merge.ended_fd);
	while (merge.sources != NULL) {
		struct source *source = merge.sources;

		merge.sources = source->next;
		json_decref(source->found);
		free(source->bytes);
		free(source);
	}
	lines_print(&merge, INT64_MAX, 0);
	free(merge.lines);
	must_have_memory(ctx, !atomic_load(&merge.lacked_memory), "read the logs");
	return exit_code;
}
