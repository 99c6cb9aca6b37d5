/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the member that "blixard cluster init" has put into DIR, and serves its /metrics and the
 * doctor's findings (/api/status) to the holders of a token. See blixard/http.h. */
#include <blixard/blixard-ops.h>

#include <stdio.h>
#include <unistd.h>

int main(int argc, char **argv)
{
	if (argc != 4) {
		(void)fputs("usage: observed DIR HTTP_ADDRESS TOKENS_FILE\n", stderr);
		return 2;
	}
	blx_node_opts member = {.size = sizeof member, .data_dir = argv[1]};
	blx_http_opts server = {.size = sizeof server, .address = argv[2], .tokens_file = argv[3]};
	blx_error error = BLX_ERROR_INIT;
	blx_node *node = NULL;
	blx_http *http = NULL;

	if (blx_node_create(&member, &node, &error) != 0 || blx_node_start(node, &error) != 0 ||
		blx_http_start(blx_node_client(node), &server, &http, &error) != 0) {
		(void)fprintf(stderr, "observed: %s\n", error.message);
		return 1;
	}
	return pause(); /* the daemon's own work goes here */
}
