/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A test with a cluster in memory: a value survives the loss of the leader's power. It needs no
 * directory and no port, and takes milliseconds. Link it with libblixard-sim.
 */
#include <blixard/blixard.h>
#include <blixard/testcluster.h>

#include <stdio.h>

static int test(blx_testcluster *cluster, blx_error *error)
{
	blx_client *client = NULL;
	blx_value *value = NULL;
	uint32_t first = 0;
	uint32_t second = 0;

	if (blx_testcluster_client(cluster, BLX_TESTCLUSTER_ALL, NULL, &client, error) != 0 ||
		blx_put(client, "/greeting", "hello", 5, NULL, NULL, error) != 0 ||
		blx_testcluster_leader(cluster, 0, &first, error) != 0 ||
		blx_testcluster_power_off(cluster, first, error) != 0 ||
		blx_testcluster_leader(cluster, 0, &second, error) != 0 ||
		blx_testcluster_client(cluster, second, NULL, &client, error) != 0 ||
		blx_get_consistent(client, "/greeting", NULL, &value, NULL, error) != 0) {
		return error->code;
	}
	printf("n%u lost power, and n%u says %.*s\n", (unsigned)first, (unsigned)second,
		(int)blx_value_len(value), (const char *)blx_value_data(value));
	blx_value_free(value);
	return 0;
}

int main(void)
{
	blx_testcluster_opts opts = BLX_TESTCLUSTER_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_testcluster *cluster = NULL;
	int rv;

	opts.flags = BLX_TESTCLUSTER_VIRTUAL_TIME;
	rv = blx_testcluster_create(&opts, &cluster, &error);
	if (rv == 0) {
		rv = test(cluster, &error);
		blx_testcluster_free(cluster); /* and its handles */
	}
	if (rv != 0) {
		fprintf(stderr, "testcluster: %s\n", error.message);
	}
	return rv != 0;
}
