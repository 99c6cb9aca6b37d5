/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Three members in three processes on loopback with their data on disk, driven
 * through the public API inside the process of the leader or of a follower.
 *
 *	members DIR MILLISECONDS [KEYS]
 *
 * prints one line of JSON for each figure. KEYS is how many keys the store is
 * filled with for what depends on its size (default 10^6). BENCH_ONLY selects figures, and
 * BENCH_PLAIN members that do not encrypt.
 */
#include "clock.h"
#include "loop.h"
#include "support/port.h"

#include <blixard/blixard.h>
#include <jansson.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define NODES      3
#define VALUE_SIZE 256
#define WARM_MS    500
#define BATCH_KEYS 1000

/* Processes that wait look this rarely, because they share the processors with the members. */
#define POLL_US 20000

enum phase_kind {
	PHASE_NONE = 0,
	PHASE_PUT,
	PHASE_GET_CONSISTENT,
	PHASE_GET_LOCAL,
	PHASE_LIST,
	PHASE_FILL,
	PHASE_SNAPSHOT,
	PHASE_TRANSFER,
	PHASE_END
};

/* Who performs a phase. */
enum phase_place { AT_LEADER, AT_FOLLOWER };

static const char *const place_text[] = {"leader", "follower"};

/* Shared by the processes: what is to be done, and what each came to. */
struct shared {
	_Atomic unsigned phase; /* grows; what it is is below */
	enum phase_kind kind;
	enum phase_place place;
	unsigned writers;
	unsigned ms;
	unsigned keys;
	_Atomic unsigned done[NODES]; /* the phase that was last done there */
	_Atomic bool is_leader[NODES];
	struct result {
		bool performed;
		uint64_t ops;
		uint64_t failed;
		double seconds;
		uint32_t p50_us;
		uint32_t p99_us;
		uint32_t max_us;
		uint64_t cpu_ns;
		uint64_t syncs;
		uint64_t busy_ns;
	} results[NODES];
};

static struct shared *shared;

/* ---- loops ------------------------------------------------------------------- */

static void load_run(blx_client *client, struct result *result)
{
	void *connection = client;
	bool reads = shared->kind == PHASE_GET_CONSISTENT;
	struct bench_loop loop = {.api = &bench_blixard,
		.connections = &connection,
		.connections_count = 1,
		.writers = shared->writers,
		.prefix = reads ? "/fill" : "/bench",
		.keys = reads ? shared->keys : 16 * shared->writers,
		.size = VALUE_SIZE,
		.reads = reads ? 100 : 0,
		.warm_ms = WARM_MS,
		.ms = shared->ms};
	struct bench_figures figures = {0};

	if (bench_loop_run(&loop, &figures) != 0) {
		result->failed = 1;
		return;
	}
	result->ops = figures.done;
	result->failed = figures.failed;
	result->seconds = figures.seconds;
	result->p50_us = figures.p50_us;
	result->p99_us = figures.p99_us;
	result->max_us = figures.max_us;
}

/* ---- single-threaded phases --------------------------------------------------- */

/* All keys in turn, none near the one before. */
static void scattered_path(char ret_path[BENCH_PATH_SIZE], uint64_t i)
{
	bench_path(ret_path, "/fill", i * UINT64_C(2654435761) % shared->keys);
}

static void get_local_run(blx_client *client, struct result *result)
{
	uint64_t begin = bench_ns();
	char path[BENCH_PATH_SIZE];
	unsigned i;

	for (i = 0; i < 1000000; i++) {
		blx_value *value;

		scattered_path(path, i);
		if (blx_get(client, path, NULL, &value, NULL, NULL) == 0) {
			blx_value_free(value);
			result->ops++;
		} else {
			result->failed++;
		}
	}
	result->seconds = (double)(bench_ns() - begin) / 1e9;
	/* What making the path costs is not the library's. */
	begin = bench_ns();
	for (i = 0; i < 1000000; i++) {
		scattered_path(path, i);
		__asm__ volatile("" : : "r"(path) : "memory");
	}
	result->seconds -= (double)(bench_ns() - begin) / 1e9;
}

static void list_run(blx_client *client, struct result *result)
{
	uint64_t begin = bench_ns();
	unsigned i;

	for (i = 0; i < 200; i++) {
		blx_list *list;

		if (blx_list_children(client, "/bench/0", NULL, &list, NULL) != 0) {
			result->failed++;
			continue;
		}
		result->ops += blx_list_count(list);
		blx_list_free(list);
	}
	result->seconds = (double)(bench_ns() - begin) / 1e9;
}

static int fill_batch(blx_client *client, unsigned first, const char *value)
{
	blx_batch *batch;
	char path[64];
	unsigned i;
	int rv;

	rv = blx_batch_create(&batch);
	if (rv != 0) {
		return rv;
	}
	for (i = 0; i < BATCH_KEYS; i++) {
		(void)snprintf(path, sizeof path, "/fill/%u/%u", first / BATCH_KEYS, i);
		(void)blx_batch_put(batch, path, value, VALUE_SIZE);
	}
	rv = blx_batch_commit(client, batch, NULL, NULL, NULL);
	blx_batch_free(batch);
	return rv;
}

static void fill_run(blx_client *client, struct result *result)
{
	char value[VALUE_SIZE];
	uint64_t begin = bench_ns();
	unsigned i;

	memset(value, 'f', sizeof value);
	for (i = 0; i < shared->keys; i += BATCH_KEYS) {
		if (fill_batch(client, i, value) != 0) {
			result->failed += BATCH_KEYS;
		} else {
			result->ops += BATCH_KEYS;
		}
	}
	result->seconds = (double)(bench_ns() - begin) / 1e9;
}

static void snapshot_run(blx_client *client, struct result *result, const char *dir)
{
	blx_error error = BLX_ERROR_INIT;
	uint64_t begin = bench_ns();
	char path[512];

	(void)snprintf(path, sizeof path, "%s/saved.db", dir);
	if (blx_snapshot_save(client, path, 120000, &error) != 0) {
		fprintf(stderr, "members: %s\n", error.message);
		result->failed = 1;
	} else {
		result->ops = 1;
	}
	result->seconds = (double)(bench_ns() - begin) / 1e9;
	(void)unlink(path);
}

static void transfer_run(blx_client *client, struct result *result)
{
	uint64_t begin = bench_ns();

	result->ops = blx_leader_transfer(client, NULL, 10000, NULL) == 0;
	result->failed = !result->ops;
	result->seconds = (double)(bench_ns() - begin) / 1e9;
}

/* ---- a member's process --------------------------------------------------------- */

static uint64_t syncs_now(blx_client *client)
{
	char *text;
	uint64_t syncs = 0;
	json_t *root;

	if (blx_status(client, 1000, &text, NULL) != 0) {
		return 0;
	}
	root = json_loads(text, 0, NULL);
	syncs = (uint64_t)json_integer_value(
		json_object_get(json_object_get(root, "counters"), "log_syncs"));
	json_decref(root);
	blx_free(text);
	return syncs;
}

static void perform(blx_client *client, const char *dir, struct result *result)
{
	switch (shared->kind) {
	case PHASE_PUT:
	case PHASE_GET_CONSISTENT:
		load_run(client, result);
		break;
	case PHASE_GET_LOCAL:
		get_local_run(client, result);
		break;
	case PHASE_LIST:
		list_run(client, result);
		break;
	case PHASE_FILL:
		fill_run(client, result);
		break;
	case PHASE_SNAPSHOT:
		snapshot_run(client, result, dir);
		break;
	case PHASE_TRANSFER:
		transfer_run(client, result);
		break;
	default:
		break;
	}
}

static void phase_run(blx_node *node, const char *dir, unsigned number)
{
	struct result *result = &shared->results[number];
	bool leads = atomic_load(&shared->is_leader[number]);
	unsigned first_follower = atomic_load(&shared->is_leader[0]) ? 1 : 0;
	bool mine = shared->place == AT_FOLLOWER ? number == first_follower : leads;
	uint64_t cpu = bench_cpu_ns();
	uint64_t syncs = syncs_now(blx_node_client(node));
	unsigned phase = atomic_load(&shared->phase);

	*result = (struct result){.performed = mine};
	(void)blx_node_loop_busy_max_ns(node);
	if (mine) {
		perform(blx_node_client(node), dir, result);
		atomic_store(&shared->done[number], phase);
	}
	/* The others wait for the one that performs, so that their share is counted. */
	while (!mine && atomic_load(&shared->done[(number + 1) % NODES]) != phase &&
		atomic_load(&shared->done[(number + 2) % NODES]) != phase) {
		(void)usleep(POLL_US);
	}
	result->cpu_ns = bench_cpu_ns() - cpu;
	result->syncs = syncs_now(blx_node_client(node)) - syncs;
	result->busy_ns = blx_node_loop_busy_max_ns(node);
	atomic_store(&shared->done[number], phase);
}

static void must(int rv, const char *what, const blx_error *error)
{
	if (rv != 0) {
		fprintf(stderr, "members: %s: %s\n", what, error->message);
		_exit(3);
	}
}

static void node_main(unsigned number, const char *dir)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_node_state state = {.size = sizeof state};
	unsigned phase = 0;
	blx_node *node;

	opts.data_dir = dir;
	opts.election_timeout_ms = 3000;
	opts.heartbeat_ms = 100;
	must(blx_node_create(&opts, &node, &error), "create", &error);
	must(blx_node_start(node, &error), "start", &error);
	while (getppid() != 1) {
		(void)blx_node_state_get(node, &state);
		atomic_store(&shared->is_leader[number], state.is_leader && state.is_caught_up);
		if (atomic_load(&shared->phase) != phase) {
			phase = atomic_load(&shared->phase);
			if (shared->kind == PHASE_END) {
				break;
			}
			phase_run(node, dir, number);
		}
		(void)usleep(POLL_US);
	}
	blx_node_free(node);
	_exit(0);
}

/* ---- the one that says what is next ------------------------------------------------ */

static int leader_wait(void)
{
	uint64_t give_up = bench_ns() + UINT64_C(30000000000);

	while (bench_ns() < give_up) {
		unsigned leaders = 0;
		unsigned i;

		for (i = 0; i < NODES; i++) {
			leaders += atomic_load(&shared->is_leader[i]);
		}
		if (leaders == 1) {
			return 0;
		}
		(void)usleep(10000);
	}
	fprintf(stderr, "members: no leader within 30 s\n");
	return -1;
}

/* A phase that performed nothing, or part of which failed, has measured nothing. */
static int report(const char *what)
{
	const struct result *own = NULL;
	uint64_t cpu = 0;
	uint64_t busy = 0;
	uint64_t syncs = 0;
	double ops;
	unsigned i;

	for (i = 0; i < NODES; i++) {
		cpu += shared->results[i].cpu_ns;
		if (shared->results[i].busy_ns > busy) {
			busy = shared->results[i].busy_ns;
		}
		if (shared->results[i].performed) {
			own = &shared->results[i];
		}
		if (shared->results[i].syncs > syncs) {
			syncs = shared->results[i].syncs;
		}
	}
	if (own == NULL) {
		fprintf(stderr, "members: %s: nobody performed it\n", what);
		return 1;
	}
	ops = shared->kind == PHASE_PUT || shared->kind == PHASE_GET_CONSISTENT
		      ? (double)own->ops * (shared->ms + WARM_MS) / shared->ms
		      : (double)own->ops;
	printf("{\"what\":\"%s\",\"at\":\"%s\",\"writers\":%u,\"ops\":%llu,\"failed\":%"
	       "llu,"
	       "\"per_s\":%.0f,\"ns_per_op\":%.0f,\"p50_us\":%u,\"p99_us\":%u,\"max_us\":"
	       "%u,"
	       "\"cpu_ms_per_10k_all\":%.1f,\"cpu_ms_per_10k_own\":%.1f,\"syncs_per_op\":"
	       "%.3f,"
	       "\"loop_held_max_ms\":%.2f,\"seconds\":%.6f}\n",
		what, place_text[shared->place], shared->writers, (unsigned long long)own->ops,
		(unsigned long long)own->failed, (double)own->ops / own->seconds,
		own->seconds * 1e9 / ((double)own->ops + 0.001), own->p50_us, own->p99_us,
		own->max_us, (double)cpu / (ops + 1) / 100, (double)own->cpu_ns / (ops + 1) / 100,
		(double)syncs / (ops + 1), (double)busy / 1e6, own->seconds);
	fflush(stdout);
	if (own->ops == 0 || own->failed > 0) {
		fprintf(stderr, "members: %s at the %s: %llu done, %llu failed\n", what,
			place_text[shared->place], (unsigned long long)own->ops,
			(unsigned long long)own->failed);
		return 1;
	}
	return 0;
}

static int phase(const char *what, enum phase_kind kind, enum phase_place place, unsigned writers)
{
	unsigned number = atomic_load(&shared->phase) + 1;
	const char *only = getenv("BENCH_ONLY"); /* "put:64,get local:1": these only */
	char name[64];
	unsigned i;

	(void)snprintf(name, sizeof name, "%s:%u", what, writers);
	if (only != NULL && kind != PHASE_END && strstr(only, name) == NULL) {
		return 0;
	}

	if (kind != PHASE_END && leader_wait() != 0) {
		return 1;
	}
	shared->kind = kind;
	shared->place = place;
	shared->writers = writers;
	atomic_store(&shared->phase, number);
	if (kind == PHASE_END) {
		return 0;
	}
	for (i = 0; i < NODES; i++) {
		while (atomic_load(&shared->done[i]) != number) {
			(void)usleep(POLL_US);
			if (waitpid(-1, NULL, WNOHANG) > 0) {
				fprintf(stderr, "members: a member ended during %s\n", what);
				return 1;
			}
		}
	}
	return report(what);
}

static int phases(void)
{
	static const unsigned writers[] = {1, 64, 512};
	int rv = 0;
	unsigned i;

	for (i = 0; rv == 0 && i < 3; i++) {
		rv = phase("put", PHASE_PUT, AT_LEADER, writers[i]);
	}
	for (i = 0; rv == 0 && i < 3; i++) {
		rv = phase("put", PHASE_PUT, AT_FOLLOWER, writers[i]);
	}
	if (rv == 0) {
		rv = phase("list children, per child", PHASE_LIST, AT_LEADER, 1);
	}
	if (rv == 0) {
		rv = phase("fill, 1000 keys a transaction", PHASE_FILL, AT_LEADER, 1);
	}
	for (i = 0; rv == 0 && i < 2; i++) {
		rv = phase("get_consistent", PHASE_GET_CONSISTENT, AT_LEADER, writers[i]);
		if (rv == 0) {
			rv = phase("get_consistent", PHASE_GET_CONSISTENT, AT_FOLLOWER, writers[i]);
		}
	}
	if (rv == 0) {
		rv = phase("get local", PHASE_GET_LOCAL, AT_LEADER, 1);
	}
	if (rv == 0) {
		rv = phase("put with the store full", PHASE_PUT, AT_LEADER, 64);
	}
	if (rv == 0) {
		rv = phase("snapshot saved", PHASE_SNAPSHOT, AT_LEADER, 1);
	}
	if (rv == 0) {
		rv = phase("leadership transferred", PHASE_TRANSFER, AT_LEADER, 1);
	}
	return rv;
}

/* BENCH_PLAIN in the environment: the members do not encrypt. */
static void found(const char *root, char dirs[NODES][512], const blx_member *members)
{
	blx_bundle_opts bundles = BLX_BUNDLE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	char from[512 + sizeof ".bundle"];
	unsigned i;

	bundles.dir = root;
	bundles.members = members;
	bundles.members_count = NODES;
	bundles.flags = getenv("BENCH_PLAIN") != NULL ? (uint32_t)BLX_NODE_INSECURE_TRANSPORT : 0;
	must(blx_cluster_bundle(&bundles, &error), "bundle", &error);
	for (i = 0; i < NODES; i++) {
		blx_init_opts opts = BLX_INIT_OPTS_INIT;

		(void)snprintf(from, sizeof from, "%s.bundle", dirs[i]);
		opts.data_dir = dirs[i];
		opts.from = from;
		must(blx_cluster_init(&opts, &error), "init", &error);
	}
}

int main(int argc, char **argv)
{
	static const char *const names[NODES] = {"a", "b", "c"};
	blx_member members[NODES];
	char addresses[NODES][32];
	char dirs[NODES][512];
	pid_t pids[NODES];
	char root[PATH_MAX];
	unsigned i;
	int rv;

	if (argc < 3) {
		fprintf(stderr, "usage: members DIR MILLISECONDS [KEYS]\n");
		return 2;
	}
	if (realpath(argv[1], root) == NULL || strlen(root) > 400) {
		fprintf(stderr, "members: %s: no such directory, or its path is too long\n",
			argv[1]);
		return 2;
	}
	shared = mmap(
		NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED) {
		return 1;
	}
	shared->ms = (unsigned)strtoul(argv[2], NULL, 10);
	shared->keys = argc > 3 ? (unsigned)strtoul(argv[3], NULL, 10) : 1000000;
	shared->keys -= shared->keys % BATCH_KEYS;
	if (shared->ms == 0 || shared->keys == 0) {
		fprintf(stderr, "members: MILLISECONDS is 1 or more, KEYS 1000 or more\n");
		return 2;
	}
	for (i = 0; i < NODES; i++) {
		(void)snprintf(addresses[i], sizeof addresses[i], "127.0.0.1:%u", free_port());
		(void)snprintf(dirs[i], sizeof dirs[i], "%s/%s", root, names[i]);
		members[i] = (blx_member){.name = names[i], .address = addresses[i]};
	}
	found(root, dirs, members);
	for (i = 0; i < NODES; i++) {
		pids[i] = fork();
		if (pids[i] == 0) {
			node_main(i, dirs[i]);
		}
	}
	rv = phases();
	(void)phase("end", PHASE_END, AT_LEADER, 0);
	for (i = 0; i < NODES; i++) {
		if (rv != 0) {
			(void)kill(pids[i], SIGKILL);
		}
		(void)waitpid(pids[i], NULL, 0);
	}
	return rv;
}
