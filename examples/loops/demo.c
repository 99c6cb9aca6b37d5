/* SPDX-License-Identifier: Apache-2.0 */
#include "demo.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATH_SIZE  1024
#define PATIENCE_S 30

/* ---- the story: each callback starts the next step -------------------------------- */

static void write_message(struct demo *demo);
static void read_message(struct demo *demo);

static void report(struct demo *demo, const char *what, const blx_error *error)
{
	fprintf(stderr, "%s: %s: %s\n", what, blx_strerror(error->code), error->message);
	demo->failed = 1;
}

static void on_stopped(int code, const blx_error *error, void *data)
{
	if (code != 0) {
		report(data, "stop", error);
	}
}

/* A member that is stopping already refuses, and that is fine. */
static void stop_all(struct demo *demo)
{
	for (int i = 0; i < demo->count; i++) {
		(void)blx_node_stop_async(demo->nodes[i], 0, on_stopped, demo, NULL);
	}
}

static void retry_or_fail(struct demo *demo, void (*step)(struct demo *), const blx_error *error)
{
	if (error->code == BLX_ENOQUORUM && time(NULL) < demo->until) {
		step(demo); /* an election takes long; a real program would pause first */
		return;
	}
	report(demo, "demo", error);
	stop_all(demo);
}

static void on_leader_stopped(int code, const blx_error *error, void *data)
{
	struct demo *demo = data;

	on_stopped(code, error, demo);
	printf("the leader has stopped\n");
	demo->writer = (demo->gone + 1) % demo->count;
	write_message(demo);
}

/* blx_node_stop() would block this thread, so no other member could take over. */
static void stop_leader(struct demo *demo)
{
	blx_error error = BLX_ERROR_INIT;

	demo->gone = 0;
	for (int i = 0; i < demo->count; i++) {
		blx_node_state state = BLX_NODE_STATE_INIT;

		if (blx_node_state_get(demo->nodes[i], &state) == 0 && state.is_leader) {
			demo->gone = i;
		}
	}
	if (blx_node_stop_async(demo->nodes[demo->gone], 0, on_leader_stopped, demo, &error) != 0) {
		report(demo, "stop", &error);
		stop_all(demo);
	}
}

static void on_read(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	struct demo *demo = data;

	if (code != 0) {
		retry_or_fail(demo, read_message, error);
		return;
	}
	printf("read: %.*s\n", (int)blx_value_len(value), (const char *)blx_value_data(value));
	if (demo->gone < 0) {
		stop_leader(demo);
	} else {
		stop_all(demo);
	}
}

static void read_message(struct demo *demo)
{
	blx_client *client = blx_node_client(demo->nodes[(demo->writer + 1) % demo->count]);
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;

	opts.consistency = BLX_READ_LINEARIZABLE;
	opts.timeout_ms = PATIENCE_S * 1000;
	if (blx_get_async(client, "/message", &opts, on_read, demo, NULL, &error) != 0) {
		report(demo, "get", &error);
		stop_all(demo);
	}
}

static void on_written(int code, const blx_error *error, uint64_t revision, void *data)
{
	if (code != 0) {
		retry_or_fail(data, write_message, error);
	} else {
		read_message(data);
	}
}

static void write_message(struct demo *demo)
{
	const char *text = demo->gone < 0 ? "all members run" : "the others go on";
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;

	opts.timeout_ms = PATIENCE_S * 1000;
	if (blx_put_async(blx_node_client(demo->nodes[demo->writer]), "/message", text,
		    strlen(text), &opts, on_written, demo, NULL, &error) != 0) {
		report(demo, "put", &error);
		stop_all(demo);
	}
}

/* ---- before and after the loop ---------------------------------------------------- */

static void must(int code, const blx_error *error)
{
	if (code != 0) {
		fprintf(stderr, "start: %s: %s\n", blx_strerror(code), error->message);
		exit(1);
	}
}

/* Founds a member, unless an earlier run did, and starts it. */
static blx_node *start_member(const blx_init_opts *init)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_node *node = NULL;
	int rv = blx_cluster_init(init, &error);

	must(rv == BLX_EINUSE ? 0 : rv, &error);
	opts.data_dir = init->data_dir;
	opts.election_timeout_ms = 300;
	/* With BLX_NODE_HOST_LOOP instead, threads of the library would wait for the disk. */
	opts.flags = BLX_NODE_NO_THREADS;
	must(blx_node_create(&opts, &node, &error), &error);
	must(blx_node_start(node, &error), &error);
	return node;
}

void demo_start(struct demo *demo, int argc, char **argv)
{
	static const char *const names[DEMO_MEMBERS_MAX] = {
		"n1", "n2", "n3", "n4", "n5", "n6", "n7"};
	char dirs[DEMO_MEMBERS_MAX][PATH_SIZE];
	char pins[DEMO_MEMBERS_MAX][BLX_PIN_SIZE];
	blx_member members[DEMO_MEMBERS_MAX];
	blx_init_opts init = BLX_INIT_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;

	*demo = (struct demo){.count = argc - 2, .gone = -1, .until = time(NULL) + PATIENCE_S};
	if (demo->count < 3 || demo->count > DEMO_MEMBERS_MAX || strlen(argv[1]) > PATH_SIZE - 4) {
		fprintf(stderr, "usage: %s DIR ADDRESS ADDRESS ADDRESS...\n", argv[0]);
		exit(2);
	}
	for (int i = 0; i < demo->count; i++) {
		(void)snprintf(dirs[i], PATH_SIZE, "%s/%s", argv[1], names[i]);
		must(blx_node_key(dirs[i], pins[i], &error), &error);
		members[i] = (blx_member){names[i], argv[2 + i], pins[i]};
	}
	init.members = members;
	init.members_count = (size_t)demo->count;
	for (int i = 0; i < demo->count; i++) {
		init.data_dir = dirs[i];
		init.name = names[i];
		demo->nodes[i] = start_member(&init);
	}
	write_message(demo);
}

int demo_finish(struct demo *demo)
{
	for (int i = 0; i < demo->count; i++) {
		blx_node_free(demo->nodes[i]);
	}
	return demo->failed;
}
