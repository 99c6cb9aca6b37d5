/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Three members in one process. The program writes through one member and reads
 * through another. It then stops the leader and does the same again.
 *
 *	cluster DIR
 *
 * DIR must exist. The members create DIR/n1, DIR/n2 and DIR/n3.
 */
#include <blixard/blixard.h>

#include <stdio.h>
#include <string.h>

#define COUNT     3
#define PATH_SIZE 1024

static char pins[COUNT][BLX_PIN_SIZE];
static const blx_member members[COUNT] = {
	{"n1", "127.0.0.1:7411", pins[0]},
	{"n2", "127.0.0.1:7412", pins[1]},
	{"n3", "127.0.0.1:7413", pins[2]},
};

static int fail(const char *what, const char *name, const blx_error *error)
{
	fprintf(stderr, "cluster: %s %s: %s: %s\n", what, name, blx_strerror(error->code),
		error->message);
	return -1;
}

/* Each member has a key, and all of them know each other's pins. */
static int make_keys(const char *dir)
{
	blx_error error = BLX_ERROR_INIT;
	char path[PATH_SIZE];
	int i;

	for (i = 0; i < COUNT; i++) {
		if (snprintf(path, sizeof path, "%s/%s", dir, members[i].name) >= PATH_SIZE) {
			fprintf(stderr, "cluster: %s: too long\n", dir);
			return -1;
		}
		if (blx_node_key(path, pins[i], &error) != 0) {
			return fail("make a key for", members[i].name, &error);
		}
	}
	return 0;
}

/* Founds a member, unless an earlier run did, and starts it. */
static int start_member(const char *dir, const char *name, blx_node **ret_node)
{
	blx_init_opts init = BLX_INIT_OPTS_INIT;
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	char path[PATH_SIZE];
	int rv;

	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	init.data_dir = path;
	init.name = name;
	init.members = members;
	init.members_count = COUNT;
	rv = blx_cluster_init(&init, &error);
	if (rv != 0 && rv != BLX_EINUSE) {
		return fail("found", name, &error);
	}
	opts.data_dir = path;
	opts.election_timeout_ms = 500;
	if (blx_node_create(&opts, ret_node, &error) != 0) {
		return fail("open", name, &error);
	}
	return blx_node_start(*ret_node, &error) == 0 ? 0 : fail("start", name, &error);
}

/* Writes through one member and reads through another. */
static int pass(blx_node *from, blx_node *to, const char *text)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_value *value = NULL;

	/* Without this wait, a write fails as soon as an election takes unusually long. */
	if (blx_ready_wait(blx_node_client(from), 20000, &error) != 0) {
		return fail("wait for", "a leader", &error);
	}
	opts.timeout_ms = 20000;
	if (blx_put(blx_node_client(from), "/message", text, strlen(text), &opts, NULL, &error) !=
		0) {
		return fail("put", "/message", &error);
	}
	if (blx_get_consistent(blx_node_client(to), "/message", NULL, &value, NULL, &error) != 0) {
		return fail("get", "/message", &error);
	}
	printf("%.*s\n", (int)blx_value_len(value), (const char *)blx_value_data(value));
	blx_value_free(value);
	return 0;
}

static int leader_of(blx_node **nodes)
{
	int i;

	for (i = 0; i < COUNT; i++) {
		blx_node_state state = {.size = sizeof state};

		if (blx_node_state_get(nodes[i], &state) == 0 && state.is_leader) {
			return i;
		}
	}
	return 0;
}

static int tell(blx_node **nodes)
{
	blx_error error = BLX_ERROR_INIT;
	int leader;

	if (pass(nodes[0], nodes[1], "written through n1, read through n2") != 0) {
		return -1;
	}
	leader = leader_of(nodes);
	if (blx_node_stop(nodes[leader], 2000, &error) != 0) {
		return fail("stop", members[leader].name, &error);
	}
	printf("%s, which was the leader, is gone\n", members[leader].name);
	return pass(nodes[(leader + 1) % COUNT], nodes[(leader + 2) % COUNT],
		"and the other two go on");
}

int main(int argc, char **argv)
{
	blx_node *nodes[COUNT] = {NULL};
	int rv;
	int i;

	if (argc != 2) {
		fprintf(stderr, "usage: cluster DIR\n");
		return 2;
	}
	rv = make_keys(argv[1]);
	for (i = 0; rv == 0 && i < COUNT; i++) {
		rv = start_member(argv[1], members[i].name, &nodes[i]);
	}
	if (rv == 0) {
		rv = tell(nodes);
	}
	for (i = 0; i < COUNT; i++) {
		blx_node_free(nodes[i]);
	}
	return rv == 0 ? 0 : 1;
}
