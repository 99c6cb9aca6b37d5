/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A cluster of one member: founds it, writes a value, reads it and stops.
 *
 *	hello DIR
 *
 * DIR must be empty or absent at the first run. A second run with the same DIR
 * finds the value of the first. If DIR is lost, DIR.watermark prevents a second cluster.
 */
#include <blixard/blixard.h>

#include <stdio.h>

#define ADDRESS "127.0.0.1:7400"

static int fail(const char *what, const blx_error *error)
{
	fprintf(stderr, "hello: %s: %s: %s\n", what, blx_strerror(error->code), error->message);
	return 1;
}

static int greet(blx_client *client)
{
	static const char text[] = "hello, world";
	blx_error error = BLX_ERROR_INIT;
	blx_value *value = NULL;
	uint64_t revision = 0;

	if (blx_put(client, "/greeting", text, sizeof text - 1, NULL, &revision, &error) != 0) {
		return fail("put /greeting", &error);
	}
	if (blx_get_consistent(client, "/greeting", NULL, &value, NULL, &error) != 0) {
		return fail("get /greeting", &error);
	}
	printf("%.*s\n", (int)blx_value_len(value), (const char *)blx_value_data(value));
	printf("written at revision %llu, for the %llu. time\n", (unsigned long long)revision,
		(unsigned long long)blx_value_version(value));
	blx_value_free(value);
	return 0;
}

static int run(blx_node *node)
{
	blx_error error = BLX_ERROR_INIT;
	int rv;

	if (blx_node_start(node, &error) != 0) {
		return fail("start", &error);
	}
	rv = greet(blx_node_client(node));
	if (blx_node_stop(node, 1000, &error) != 0) {
		return fail("stop", &error);
	}
	return rv;
}

int main(int argc, char **argv)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_node *node = NULL;
	char watermark[4096];
	int rv;

	if (argc != 2) {
		fprintf(stderr, "usage: hello DIR\n");
		return 2;
	}
	(void)snprintf(watermark, sizeof watermark, "%s.watermark", argv[1]);
	opts.data_dir = argv[1];
	opts.watermark_path = watermark;
	opts.name = "n1";
	opts.address = ADDRESS;
	opts.flags = BLX_NODE_BOOTSTRAP;
	if (blx_node_create(&opts, &node, &error) != 0) {
		return fail("open the member", &error);
	}
	rv = run(node);
	blx_node_free(node);
	return rv;
}
