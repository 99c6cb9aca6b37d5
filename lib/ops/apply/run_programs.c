/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the programs that the cluster lacks, and finds out which nodes have them. */
#include "ops/apply/run.h"

#include "core/base/error.h"
#include "ops/base/json.h"
#include "ops/base/pager.h"
#include "ops/base/timeout.h"

#include <blixard/blixard.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POLL_MS     100
#define PROGRESS_MS 2000

/* A host reports each program within 20 s, if only that it is slow. */
#define AWAIT_MS 25000

/* A host that has failed to get a program tries again as soon as another one has it. */
#define RETRY_MS 5000

/* The nodes, as far as the client may read them. */
struct hosts {
	json_t *rows; /* owned; for each healthy node that runs services, its report on programs, or
			 null */
	bool is_known;
};

__attribute__((format(printf, 2, 3))) static void run_tell(
	const struct run *run, const char *format, ...)
{
	char status[BLX_ERROR_MESSAGE_SIZE];
	va_list args;

	if (run->opts.progress != NULL) {
		va_start(args, format);
		(void)vsnprintf(status, sizeof status, format, args);
		va_end(args);
		run->opts.progress(status, run->opts.data);
	}
}

/* ---- the programs of the files ---------------------------------------------------- */

static const char *first_user(const json_t *program)
{
	return json_string_value(json_array_get(json_object_get(program, "services"), 0));
}

/* Returns the path that a file gives for the program, and sets its size. NULL: there is none. */
static const char *source_of(const struct run *run, const char *sha256, json_t **ret_bytes)
{
	const char *path;
	json_t *package;

	json_object_foreach(run->desired->packages, path, package)
	{
		if (blx__field_is(package, "sha256", sha256)) {
			*ret_bytes = json_object_get(package, "bytes");
			return path;
		}
	}
	return NULL;
}

/* Returns -1 if out of memory. */
static int programs_add(struct run *run, json_t *by_checksum, const char *name, const json_t *field)
{
	const char *sha256 = blx__field_string(field, "sha256");
	json_t *program = json_object_get(by_checksum, sha256);
	json_t *bytes = NULL;
	const char *path = source_of(run, sha256, &bytes);
	int rv = 0;

	if (program == NULL) {
		program = json_pack("{s:s, s:[], s:o*, s:O*, s:b, s:[], s:[]}", "sha256", sha256,
			"services", "path", path != NULL ? blx__json_escaped(path) : NULL, "bytes",
			bytes, "sent", false, "nodes", "lacking");
		rv = json_object_set(by_checksum, sha256, program) |
		     json_array_append_new(run->programs, program);
	}
	if (rv == 0 && blx__field_string(field, "url")[0] != '\0') {
		rv = json_object_set(program, "url", json_object_get(field, "url"));
	}
	return rv != 0 ? rv
		       : json_array_append_new(
				 json_object_get(program, "services"), json_string(name));
}

static int programs_list(struct run *run)
{
	json_t *by_checksum = json_object();
	int rv = 0;

	run->programs = json_array();
	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		const char *name;
		json_t *entry;

		json_object_foreach(run->desired->entries[i], name, entry)
		{
			const char *text = blx__field_string(entry, "value");
			bool may_have = strstr(text, "\"sha256\"") != NULL;
			json_t *fields = may_have ? json_loads(text, 0, NULL) : NULL;
			const json_t *field = json_object_get(fields, "program");

			rv |= may_have && fields == NULL;
			if (rv == 0 && blx__field_string(field, "sha256")[0] != '\0') {
				rv = programs_add(run, by_checksum, name, field);
			}
			json_decref(fields);
		}
	}
	json_decref(by_checksum);
	return rv == 0 && run->programs != NULL ? 0 : BLX_ENOMEM;
}

/* ---- what the hosts report -------------------------------------------------------- */

/* A member that runs no services has no lease, and makes no report. */
static bool is_asked(const json_t *node)
{
	return blx__field_number(node, "member") > 0 &&
	       !json_is_true(json_object_get(node, "gone")) &&
	       blx__field_number(node, "lease") > 0 && !blx__field_is(node, "health", "Failed") &&
	       !blx__field_is(node, "health", "Degraded");
}

static void rows_take(struct hosts *hosts, const char *node, const void *report, size_t len)
{
	json_t *record = json_loadb(report, len, 0, NULL);
	json_t *rows = json_object_get(record, "programs");

	if (json_object_get(hosts->rows, node) != NULL) {
		(void)json_object_set_new(
			hosts->rows, node, rows != NULL ? json_incref(rows) : json_array());
	}
	json_decref(record);
}

static int hosts_read_dir(struct hosts *hosts, const struct run *run, const char *dir)
{
	struct pager pager = {.client = run->client,
		.dir = dir,
		.opts = {.size = sizeof pager.opts, .timeout_ms = run->opts.timeout_ms}};
	bool has_nodes = strcmp(dir, "/:nodes") == 0;

	while (blx__pager_next(&pager, NULL)) {
		json_t *record =
			has_nodes ? json_loadb(pager.entry.value, pager.entry.value_len, 0, NULL)
				  : NULL;

		if (has_nodes && is_asked(record)) {
			(void)json_object_set_new(hosts->rows, pager.entry.name, json_null());
		} else if (!has_nodes) {
			rows_take(
				hosts, pager.entry.name, pager.entry.value, pager.entry.value_len);
		}
		json_decref(record);
	}
	return blx__pager_finish(&pager, 0);
}

/* A list leaves out what the client may not read, so a node without rows may have a report. */
static int hosts_drop_hidden(struct hosts *hosts, const struct run *run)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = run->opts.timeout_ms};
	char path[sizeof "/:units/" + BLX_NAME_SIZE];
	const char *node;
	json_t *rows;
	void *next;
	int rv = 0;

	json_object_foreach_safe(hosts->rows, next, node, rows)
	{
		blx_value *value = NULL;

		if (rv != BLX_ECANCELED && json_is_null(rows)) {
			(void)snprintf(path, sizeof path, "/:units/%s", node);
			rv = blx_get_consistent(run->client, path, &opts, &value, NULL, NULL);
			if (rv == 0) {
				rows_take(hosts, node, blx_value_data(value), blx_value_len(value));
			} else if (rv == BLX_EPERM) {
				(void)json_object_del(hosts->rows, node);
			}
			blx_value_free(value);
		}
	}
	return rv == BLX_ECANCELED ? rv : 0;
}

/* Who may define a service need not be allowed to read the nodes. Returns 0 or BLX_ECANCELED. */
static int hosts_read(struct hosts *hosts, const struct run *run)
{
	int rv;

	json_decref(hosts->rows);
	hosts->rows = json_object();
	rv = hosts_read_dir(hosts, run, "/:nodes");
	rv = rv != 0 ? rv : hosts_read_dir(hosts, run, "/:units");
	rv = rv != 0 ? rv : hosts_drop_hidden(hosts, run);
	hosts->is_known = rv == 0 && json_object_size(hosts->rows) > 0;
	return rv == BLX_ECANCELED ? blx__error_set(run->error, rv, "canceled") : 0;
}

/* A row has the first digits of the checksum. NULL: the host is fetching the program, or no
 * definition names it yet. */
static json_t *row_of(const json_t *rows, const json_t *program)
{
	for (size_t i = 0; i < json_array_size(rows); i++) {
		json_t *row = json_array_get(rows, i);
		const char *id = blx__field_string(row, "id");

		if (id[0] != '\0' &&
			strncmp(id, blx__field_string(program, "sha256"), strlen(id)) == 0) {
			return row;
		}
	}
	return NULL;
}

static size_t hosts_count(const struct hosts *hosts, const json_t *program, const char *state)
{
	const char *node;
	size_t count = 0;
	json_t *rows;

	json_object_foreach(hosts->rows, node, rows)
	{
		count += blx__field_is(row_of(rows, program), "state", state);
	}
	return count;
}

/* ---- sending ---------------------------------------------------------------------- */

struct upload {
	const struct run *run;
	const char *path;
	int64_t told_ms; /* 0: nothing was sent */
};

static void on_progress(uint64_t done, uint64_t size, void *data)
{
	struct upload *upload = data;
	int64_t now_ms = blx__timeout_clock_ms();

	if (upload->told_ms == 0 || now_ms - upload->told_ms >= PROGRESS_MS) {
		upload->told_ms = now_ms;
		run_tell(upload->run, "sending %.300s: %.0f %% of %.1f MB", upload->path,
			size > 0 ? 100.0 * (double)done / (double)size : 0.0, (double)size / 1e6);
	}
}

/* These concern one host, so another may take the program. */
static bool is_fault_of_host(int code)
{
	return code == BLX_EPERM || code == BLX_ENOSPC || code == BLX_ENOSYS ||
	       code == BLX_ENOTMEMBER || code == BLX_EIO || blx_err_is_temporary(code);
}

/* The client's own member comes first, and its error counts. The hosts get the rest from each
 * other.
 */
static int program_send(
	struct run *run, const struct hosts *hosts, json_t *program, const char *path)
{
	struct upload upload = {.run = run, .path = path};
	blx_upload_opts opts = {sizeof opts, .sha256 = blx__field_string(program, "sha256"),
		.progress = on_progress, .data = &upload};
	blx_error why = BLX_ERROR_INIT;
	int rv = blx_program_upload(run->client, first_user(program), NULL, path, &opts, &why);
	void *at = json_object_iter(hosts->rows);

	for (; is_fault_of_host(rv) && at != NULL; at = json_object_iter_next(hosts->rows, at)) {
		rv = blx_program_upload(run->client, first_user(program), json_object_iter_key(at),
			path, &opts, NULL);
	}
	if (rv != 0) {
		return blx__error_set_write(run->error, rv == BLX_ECANCELED ? rv : why.code,
			BLX_OUTCOME_NOT_APPLIED, "the program of %.63s: %.420s",
			first_user(program), why.message);
	}
	(void)json_object_set_new(program, "sent", json_boolean(upload.told_ms != 0));
	return 0;
}

/* Returns whether a stored definition names the program, which an earlier run has then sent. */
static bool is_stored(const struct run *run, const json_t *program)
{
	const char *name;
	json_t *one;

	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		json_object_foreach(run->stored.values[i], name, one)
		{
			if (strstr(blx__field_string(one, "value"),
				    blx__field_string(program, "sha256")) != NULL) {
				return true;
			}
		}
	}
	return false;
}

/* A host that reports the program may be down, if another one cannot get it. */
static int program_provide(struct run *run, const struct hosts *hosts, json_t *program)
{
	json_t *bytes;
	const char *path = source_of(run, blx__field_string(program, "sha256"), &bytes);

	if (path == NULL || (hosts_count(hosts, program, "Present") > 0 &&
				    hosts_count(hosts, program, "Failed") == 0)) {
		return 0;
	}
	if (run->opts.dry_run) {
		(void)json_object_set_new(
			program, "sent", json_boolean(hosts->is_known || !is_stored(run, program)));
		return 0;
	}
	return program_send(run, hosts, program, path);
}

int blx__run_send_programs(struct run *run)
{
	struct hosts hosts = {0};
	int rv;

	if (run->programs != NULL || run->client == NULL) {
		return 0;
	}
	if (programs_list(run) != 0) {
		return blx__error_set_write(
			run->error, BLX_ENOMEM, BLX_OUTCOME_NOT_APPLIED, "out of memory");
	}
	rv = json_array_size(run->programs) > 0 ? hosts_read(&hosts, run) : 0;
	for (size_t i = 0; rv == 0 && i < json_array_size(run->programs); i++) {
		rv = program_provide(run, &hosts, json_array_get(run->programs, i));
	}
	json_decref(hosts.rows);
	return rv;
}

/* ---- waiting ---------------------------------------------------------------------- */

/* Updates seen, the last row of each node: a revert takes a failed program out of the reports.
 * Returns a node that may still get the program soon; NULL: none. */
static const char *program_observe(
	const struct hosts *hosts, const json_t *program, json_t *seen, bool is_early)
{
	bool retries = is_early && json_is_true(json_object_get(program, "sent"));
	const char *awaited = NULL;
	const char *node;
	json_t *rows;

	json_object_foreach(hosts->rows, node, rows)
	{
		json_t *row = row_of(rows, program);

		if (row != NULL || json_object_get(seen, node) == NULL) {
			(void)json_object_set(seen, node, row != NULL ? row : json_null());
		}
		row = json_object_get(seen, node);
		if (awaited == NULL &&
			(json_is_null(row) || (retries && blx__field_is(row, "state", "Failed")))) {
			awaited = node;
		}
	}
	return awaited;
}

static void program_conclude(json_t *program, json_t *seen)
{
	const char *node;
	json_t *row;

	json_object_foreach(seen, node, row)
	{
		bool has_failed = blx__field_is(row, "state", "Failed");

		if (blx__field_is(row, "state", "Present")) {
			(void)json_array_append_new(
				json_object_get(program, "nodes"), json_string(node));
		} else if (!blx__field_is(row, "state", "Unneeded")) {
			(void)json_array_append_new(json_object_get(program, "lacking"),
				json_pack("{s:s, s:b, s:s}", "node", node, "failed", has_failed,
					"cause",
					has_failed ? blx__field_string(row, "cause")
						   : "it has not fetched it yet"));
		}
	}
}

/* seen has an object for each program. Returns whether a node is awaited, and tells of that. */
static bool programs_observe(
	const struct run *run, const struct hosts *hosts, json_t *seen, int64_t waited_ms)
{
	bool waits = false;

	for (size_t i = 0; i < json_array_size(run->programs); i++) {
		const json_t *program = json_array_get(run->programs, i);
		const char *node = program_observe(
			hosts, program, json_array_get(seen, i), waited_ms < RETRY_MS);

		if (node != NULL && !waits && waited_ms >= PROGRESS_MS) {
			run_tell(
				run, "%s is fetching the program of %s", node, first_user(program));
		}
		waits = waits || node != NULL;
	}
	return waits;
}

int blx__run_await_programs(struct run *run)
{
	int64_t begun_ms = blx__timeout_clock_ms();
	bool has_changed = run->applied > 0;
	json_t *seen = json_array();
	struct hosts hosts = {0};
	bool waits = json_array_size(run->programs) > 0;
	int rv = 0;

	for (size_t i = 0; i < json_array_size(run->programs); i++) {
		has_changed |=
			json_is_true(json_object_get(json_array_get(run->programs, i), "sent"));
		(void)json_array_append_new(seen, json_object());
	}
	while (waits && (rv = hosts_read(&hosts, run)) == 0 && hosts.is_known) {
		int64_t waited_ms = blx__timeout_clock_ms() - begun_ms;

		waits = programs_observe(run, &hosts, seen, waited_ms) && has_changed &&
			!run->opts.dry_run && waited_ms < AWAIT_MS;
		(void)poll(NULL, 0, waits ? POLL_MS : 0);
	}
	for (size_t i = 0; i < json_array_size(seen); i++) {
		program_conclude(json_array_get(run->programs, i), json_array_get(seen, i));
	}
	json_decref(hosts.rows);
	json_decref(seen);
	return rv;
}
