/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One to three members in this process, and writers at the leader. They begin together, and again
 * when the last of them is done, so that each round is one entry of the log however busy the
 * machine is:
 *
 *	puts DIR MEMBERS WRITERS PUTS WATCHES SIZE SOCKET
 *
 * The watches wait for other values all the time. A value has SIZE bytes. If SOCKET is 1, the
 *writers reach a sole member through its socket, and a round may take several entries.
 *
 * cost.py runs it under tools that count.
 */
#include "support/port.h"

#include <blixard/blixard.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define MEMBERS_MAX 3
#define KEYS        1000

static unsigned members_count;
static blx_node *nodes[MEMBERS_MAX];
static blx_client *client;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static unsigned writers;
static unsigned begun;
static unsigned done;
static unsigned under_way;
static unsigned puts_max;
static char keys[KEYS][16]; /* formatted beforehand, or snprintf() would be counted */
static char *value;
static size_t value_size;
static char address[512]; /* of the socket; empty: none */

static void fail(const char *what, const blx_error *error)
{
	fprintf(stderr, "%s: %s\n", what, error->message);
	exit(1);
}

/* A sole member has no key. It would look at the file every few seconds, which takes as long as
 * many puts. */
static void start(const char *dir)
{
	uint32_t flags = members_count == 1 ? BLX_NODE_INSECURE_TRANSPORT : 0;
	static const char *const names[MEMBERS_MAX] = {"n1", "n2", "n3"};
	blx_member members[MEMBERS_MAX];
	char addresses[MEMBERS_MAX][32];
	char pins[MEMBERS_MAX][BLX_PIN_SIZE];
	char paths[MEMBERS_MAX][512];
	blx_error error = BLX_ERROR_INIT;
	unsigned i;

	for (i = 0; i < members_count; i++) {
		(void)snprintf(paths[i], sizeof paths[i], "%.400s/%s", dir, names[i]);
		(void)snprintf(addresses[i], sizeof addresses[i], "127.0.0.1:%u", free_port());
		if (flags == 0 && blx_node_key(paths[i], pins[i], &error) != 0) {
			fail("make a key", &error);
		}
		members[i] = (blx_member){names[i], addresses[i], flags == 0 ? pins[i] : NULL};
	}
	for (i = 0; i < members_count; i++) {
		blx_init_opts init = BLX_INIT_OPTS_INIT;
		blx_node_opts opts = BLX_NODE_OPTS_INIT;

		init.data_dir = paths[i];
		init.name = names[i];
		init.members = members;
		init.members_count = members_count;
		init.flags = flags;
		opts.data_dir = paths[i];
		opts.flags = flags;
		opts.election_timeout_ms = 5000;
		opts.socket_path = address[0] != '\0' ? address + strlen("unix:") : NULL;
		if (blx_cluster_init(&init, &error) != 0 ||
			blx_node_create(&opts, &nodes[i], &error) != 0 ||
			blx_node_start(nodes[i], &error) != 0) {
			fail(names[i], &error);
		}
	}
}

static void begin_round(void);

static void on_put(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)revision;
	(void)data;
	if (code != 0) {
		fail("put", error);
	}
	if (--under_way == 0) {
		begin_round();
	}
	(void)pthread_mutex_lock(&lock);
	if (++done == puts_max) {
		(void)pthread_cond_signal(&changed);
	}
	(void)pthread_mutex_unlock(&lock);
}

static void put(unsigned number)
{
	blx_error error = BLX_ERROR_INIT;

	if (blx_put_async(client, keys[number % KEYS], value, value_size, NULL, on_put, NULL, NULL,
		    &error) != 0) {
		fail("put", &error);
	}
}

/* Runs on the thread of the handle, which goes on only afterwards. */
static void begin_round(void)
{
	unsigned i;

	under_way = puts_max - begun < writers ? puts_max - begun : writers;
	for (i = under_way; i > 0; i--) {
		put(++begun);
	}
}

static void on_begin(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)revision;
	(void)data;
	if (code != 0) {
		fail("the first put", error);
	}
	begin_round();
}

static void leader_wait(void)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_node_state state = {.size = sizeof state};
	blx_error error = BLX_ERROR_INIT;
	time_t began = time(NULL);
	unsigned i;
	int rv;

	opts.timeout_ms = 60000;
	/* After two election timeouts a member refuses at once, and valgrind may need longer. */
	while ((rv = blx_put(blx_node_client(nodes[0]), "/cost/0", "", 0, &opts, NULL, &error)) ==
			BLX_ENOQUORUM &&
		time(NULL) - began < 60) {
		/* Few retries, because their instructions are counted. */
		(void)nanosleep(&(struct timespec){.tv_nsec = 500000000}, NULL);
	}
	if (rv != 0) {
		fail("the first put", &error);
	}
	for (i = 0; i < members_count; i++) {
		if (blx_node_state_get(nodes[i], &state) == 0 && state.is_leader) {
			client = blx_node_client(nodes[i]);
		}
	}
}

static void on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	(void)event;
	(void)data;
	if (code != BLX_ECANCELED) { /* the member stops */
		fail("an idle watch", error);
	}
}

/* The watches end with their member. */
static void watches_open(unsigned count, blx_watch **ret_watches)
{
	static const char *const patterns[] = {"/idle/%u/**", "/*/idle%u", "/cost/idle%04u*"};
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	char pattern[64];
	unsigned i;

	opts.on_event = on_event;
	for (i = 0; i < count; i++) {
		(void)snprintf(pattern, sizeof pattern, patterns[i % 3], i);
		if (blx_watch_open(client, pattern, &opts, &ret_watches[i], &error) != 0) {
			fail(pattern, &error);
		}
	}
}

int main(int argc, char **argv)
{
	blx_watch **watches;
	unsigned watches_count;
	blx_error error = BLX_ERROR_INIT;
	unsigned i;

	if (argc != 8) {
		fprintf(stderr, "usage: puts DIR MEMBERS WRITERS PUTS WATCHES SIZE SOCKET\n");
		return 2;
	}
	members_count = (unsigned)strtoul(argv[2], NULL, 10);
	writers = (unsigned)strtoul(argv[3], NULL, 10);
	puts_max = (unsigned)strtoul(argv[4], NULL, 10);
	watches_count = (unsigned)strtoul(argv[5], NULL, 10);
	value_size = strtoul(argv[6], NULL, 10);
	if (strcmp(argv[7], "1") == 0) {
		(void)snprintf(address, sizeof address, "unix:%.400s/socket", argv[1]);
	}
	value = calloc(value_size + 1, 1);
	watches = calloc(watches_count + 1, sizeof *watches);
	if (value == NULL || watches == NULL || members_count == 0 || members_count > MEMBERS_MAX) {
		fprintf(stderr, "puts: 1 to %d members\n", MEMBERS_MAX);
		return 2;
	}
	memset(value, 'v', value_size);
	for (i = 0; i < KEYS; i++) {
		(void)snprintf(keys[i], sizeof keys[i], "/cost/%u", i);
	}
	start(argv[1]);
	leader_wait();
	if (address[0] != '\0' && blx_client_open(address, NULL, &client, &error) != 0) {
		fail(address, &error);
	}
	watches_open(watches_count, watches);
	if (blx_put_async(client, "/cost/0", "", 0, NULL, on_begin, NULL, NULL, &error) != 0) {
		fail("the first put", &error);
	}
	(void)pthread_mutex_lock(&lock);
	while (done < puts_max) {
		(void)pthread_cond_wait(&changed, &lock);
	}
	(void)pthread_mutex_unlock(&lock);
	if (address[0] != '\0') {
		blx_client_close(client);
	}
	for (i = 0; i < members_count; i++) {
		if (blx_node_stop(nodes[i], 60000, &error) != 0) {
			fail("stop", &error);
		}
	}
	for (i = 0; i < watches_count; i++) {
		blx_watch_free(watches[i]);
	}
	free(watches);
	free(value);
	for (i = 0; i < members_count; i++) {
		blx_node_free(nodes[i]);
	}
	return 0;
}
