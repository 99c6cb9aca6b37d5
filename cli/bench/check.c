/* SPDX-License-Identifier: Apache-2.0 */
/* check perf: whether disks and network are fast enough for a cluster, and which of them is not. */
#include "cli.h"
#include "load.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

/* Limits for the 99th percentile. Above them, heartbeats are delayed too. */
#define WRITE_LIMIT_US 50000
#define READ_LIMIT_US  20000
#define DISK_LIMIT_US  10000

#define BLOCK          4096
#define BLOCKS         256
#define WRITES_MAX     10000
#define DURATION_MS    3000

/* With fewer operations, the 99th percentile means little. */
#define ENOUGH 100

struct check {
	const char *name;
	const char *remedy; /* if it is slow */
	uint32_t limit_us;
	struct load_result result;
};

/* ---- the disk --------------------------------------------------------------------------- */

/* Returns a file without a name, so that nothing is left of it, or -1. Its blocks are allocated,
 * like those of the log. */
static int open_file(const char *dir, const char *block)
{
	char path[PATH_MAX];
	int fd;
	int i;

	if (snprintf(path, sizeof path, "%s/.check-XXXXXX", dir) >= (int)sizeof path) {
		errno = ENAMETOOLONG;
		return -1;
	}
	fd = mkostemp(path, O_DSYNC | O_CLOEXEC);
	if (fd >= 0) {
		(void)unlink(path);
	}
	for (i = 0; fd >= 0 && i < BLOCKS; i++) {
		if (pwrite(fd, block, BLOCK, (off_t)i * BLOCK) != BLOCK) {
			(void)close(fd);
			return -1;
		}
	}
	return fd;
}

/* Returns the number of writes that were timed, or -1. */
static int write_blocks(int fd, const char *block, uint32_t duration_ms, uint32_t *times_us)
{
	uint64_t end = load_now_us() + (uint64_t)duration_ms * 1000;
	int count = 0;

	while (count < WRITES_MAX && (count == 0 || load_now_us() < end)) {
		uint64_t began = load_now_us();

		if (pwrite(fd, block, BLOCK, (off_t)(count % BLOCKS) * BLOCK) != BLOCK) {
			return -1;
		}
		times_us[count++] = (uint32_t)(load_now_us() - began);
	}
	return count;
}

static bool is_in_memory(const char *dir)
{
	struct statfs system;

	return statfs(dir, &system) == 0 &&
	       ((uint32_t)system.f_type == TMPFS_MAGIC || (uint32_t)system.f_type == RAMFS_MAGIC);
}

static int measure_disk(const struct ctx *ctx, const char *dir, uint32_t duration_ms,
	struct load_result *ret_result)
{
	static uint32_t times_us[WRITES_MAX];
	static const char block[BLOCK];
	int fd = open_file(dir, block);
	int count = fd < 0 ? -1 : write_blocks(fd, block, duration_ms, times_us);

	if (count < 0) {
		int rv = fail_with(
			ctx, BLX_EIO, "write a test file in %s: %s", dir, strerror(errno));

		if (fd >= 0) {
			(void)close(fd);
		}
		return rv;
	}
	(void)close(fd);
	qsort(times_us, (size_t)count, sizeof *times_us, load_compare_times);
	*ret_result = (struct load_result){.done = (uint64_t)count,
		.p50_us = times_us[(count - 1) / 2],
		.p99_us = times_us[(count - 1) * 99 / 100],
		.max_us = times_us[count - 1]};
	return EXIT_OK;
}

/* ---- the result -------------------------------------------------------------------------- */

static bool is_ok(const struct check *check)
{
	return check->result.p99_us <= check->limit_us;
}

static int tell_json(const struct ctx *ctx, const struct check *checks, size_t count, bool ok)
{
	json_t *list = json_array();
	size_t i;

	for (i = 0; i < count; i++) {
		const struct check *check = &checks[i];

		(void)json_array_append_new(
			list, json_pack("{s:s, s:b, s:I, s:I, s:I, s:I, s:I}", "name", check->name,
				      "ok", is_ok(check), "done", (json_int_t)check->result.done,
				      "p50_us", (json_int_t)check->result.p50_us, "p99_us",
				      (json_int_t)check->result.p99_us, "max_us",
				      (json_int_t)check->result.max_us, "limit_us",
				      (json_int_t)check->limit_us));
	}
	return out_json(ctx, json_pack("{s:b, s:o}", "ok", ok, "checks", list));
}

static int tell_table(const struct ctx *ctx, const struct check *checks, size_t count)
{
	static const char *const heads[] = {"CHECK", "P50 MS", "P99 MS", "LIMIT MS", "RESULT"};
	struct out_table table;
	size_t i;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	for (i = 0; i < count; i++) {
		out_table_add(&table, checks[i].name);
		out_table_addf(&table, "%.2f", checks[i].result.p50_us / 1000.0);
		out_table_addf(&table, "%.2f", checks[i].result.p99_us / 1000.0);
		out_table_addf(&table, "%.2f", checks[i].limit_us / 1000.0);
		out_table_add(&table, is_ok(&checks[i]) ? "ok" : "slow");
	}
	return out_table_finish(ctx, &table);
}

static int tell(const struct ctx *ctx, const struct check *checks, size_t count)
{
	size_t slow = 0;
	size_t i;
	int rv;

	for (i = 0; i < count; i++) {
		slow += !is_ok(&checks[i]);
	}
	rv = ctx->json ? tell_json(ctx, checks, count, slow == 0) : tell_table(ctx, checks, count);
	for (i = 0; i < count; i++) {
		if (!is_ok(&checks[i])) {
			hint(ctx, "slow %s: %s", checks[i].name, checks[i].remedy);
		} else if (checks[i].result.done < ENOUGH) {
			hint(ctx, "%s: only %llu operations were timed; give a longer --duration",
				checks[i].name, (unsigned long long)checks[i].result.done);
		}
	}
	return rv == EXIT_OK && slow > 0 ? EXIT_FAILED : rv;
}

/* Finds the directory whose disk is checked. NULL: none. */
static int find_dir(const struct ctx *ctx, const char **ret_dir)
{
	const char *given = opt_text(&ctx->args, "data-dir");

	*ret_dir = NULL;
	if (given != NULL && given[0] == '\0') {
		return fail_usage(ctx, "--data-dir must not be empty");
	}
	if (given == NULL && !opt_flag(&ctx->args, "disk-only")) {
		hint(ctx, "the disk of this host is not checked; name it with --data-dir");
		return EXIT_OK;
	}
	*ret_dir = ctx_data_dir(ctx);
	if (is_in_memory(*ret_dir)) {
		return fail_with(ctx, BLX_EINVAL,
			"%s is in memory, where a power cut loses all data; name a directory on a "
			"disk",
			*ret_dir);
	}
	return EXIT_OK;
}

static int measure_cluster(struct ctx *ctx, struct load *load, struct load_result *ret_reads,
	struct load_result *ret_writes)
{
	struct load_member member;
	int rv;

	ctx_restart(ctx); /* the disk has taken its time */
	rv = load_connect(ctx, load, &member);
	load->reads = true;
	rv = rv != EXIT_OK ? rv : load_run(ctx, load, ret_reads);
	load->reads = false;
	return rv != EXIT_OK ? rv : load_run(ctx, load, ret_writes);
}

static int check_perf(struct ctx *ctx)
{
	struct check checks[] = {
		{"disk", "see what else writes to the disk of this host", DISK_LIMIT_US, {0}},
		{"read",
			"a linearizable read uses no disk: see the network between the members, "
			"and "
			"the load of their hosts",
			READ_LIMIT_US, {0}},
		{"write",
			"if reads are ok, a majority has slow disks: repeat this on each host with "
			"--data-dir",
			WRITE_LIMIT_US, {0}},
	};
	struct load load = {.writers = 1, .size = 256, .duration_ms = DURATION_MS};
	const char *dir = NULL;
	int rv = load_duration(ctx, &load);

	rv = rv != EXIT_OK ? rv : find_dir(ctx, &dir);
	if (rv == EXIT_OK && dir != NULL) {
		rv = measure_disk(ctx, dir, load.duration_ms, &checks[0].result);
	}
	if (rv != EXIT_OK || opt_flag(&ctx->args, "disk-only")) {
		return rv != EXIT_OK ? rv : tell(ctx, checks, 1);
	}
	rv = measure_cluster(ctx, &load, &checks[1].result, &checks[2].result);
	if (rv != EXIT_OK) {
		return rv;
	}
	return dir != NULL ? tell(ctx, checks, 3) : tell(ctx, checks + 1, 2);
}

static const struct opt opts_check[] = {
	{"duration", 0, "TIME", "how long each part takes (3s)"},
	{"data-dir", 0, "DIR", "also check the disk of this directory"},
	{"disk-only", 0, NULL, "check only the disk, which needs no member"},
	{0},
};

const struct verb verb_check_perf = {"check", "perf", "", 0, 0, VERB_MEMBER | VERB_LONG,
	.summary = "check that disks and network are fast enough",
	.notes = "Writes and reads one value at a time, below /blixard-bench. An operation in a\n"
		 "hundred may take longer than the limit. Exit 1: more of them do.\n"
		 "--timeout limits each operation.\n",
	.opts = opts_check, .run = check_perf};
