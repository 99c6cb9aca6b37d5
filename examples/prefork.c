/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A worker of a prefork server, with one thread. Each worker is a client of the member's socket,
 * and one of them also runs the member. A reload starts new workers, and then ends the old ones.
 *
 *   prefork SOCKET [DIR ADDRESS]
 *
 * Each line of the standard input is a request: a path to write. The end of the input ends the
 * worker, as the master's signal would.
 */
#include <blixard/blixard.h>

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static blx_error error = BLX_ERROR_INIT;
static int pending;

static void check(int code)
{
	if (code != 0) {
		fprintf(stderr, "prefork: %s\n", error.message);
		exit(1);
	}
}

/* Returns at once, also while the worker of the last generation still has the directory. */
static blx_node *start_member(const char *socket, const char *dir, const char *address)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_node *node = NULL;
	char watermark[512];

	(void)snprintf(watermark, sizeof watermark, "%s.watermark", dir);
	opts.flags = BLX_NODE_NO_THREADS | BLX_NODE_NO_WAIT | BLX_NODE_BOOTSTRAP;
	opts.data_dir = dir;
	opts.watermark_path = watermark;
	opts.socket_path = socket;
	opts.name = "n1";
	opts.address = address;
	check(blx_node_create(&opts, &node, &error));
	check(blx_node_start(node, &error));
	return node;
}

/* Returns at once, also while no member listens. */
static blx_client *open_client(const char *socket)
{
	blx_client_opts opts = BLX_CLIENT_OPTS_INIT;
	blx_client *client = NULL;
	char address[512];

	(void)snprintf(address, sizeof address, "unix:%s", socket);
	opts.flags = BLX_CLIENT_HOST_LOOP;
	check(blx_client_open(address, &opts, &client, &error));
	return client;
}

static void on_written(int code, const blx_error *why, uint64_t revision, void *data)
{
	printf("%s %llu\n", code == 0 ? "stored" : why->message, (unsigned long long)revision);
	pending--;
}

/* Returns 0 at the end of the input. A request waits for a member until its timeout. */
static int take_request(blx_client *client)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[256];

	if (fgets(path, sizeof path, stdin) == NULL) {
		return 0;
	}
	path[strcspn(path, "\n")] = '\0';
	opts.timeout_ms = 30000;
	check(blx_put_async(client, path, "1", 1, &opts, on_written, NULL, NULL, &error));
	pending++;
	return 1;
}

static int sooner(int a_ms, int b_ms)
{
	return a_ms < 0 || (b_ms >= 0 && b_ms < a_ms) ? b_ms : a_ms;
}

static void serve(blx_client *client, blx_node *node)
{
	struct pollfd fds[] = {{.fd = 0, .events = POLLIN},
		{.fd = blx_client_fd(client), .events = POLLIN},
		{.fd = blx_node_fd(node), .events = POLLIN}};

	while (fds[0].fd >= 0 || pending > 0 || node != NULL) {
		(void)poll(
			fds, 3, sooner(blx_client_timeout_ms(client), blx_node_timeout_ms(node)));
		if (fds[0].revents != 0 && !take_request(client)) {
			/* Stop the member first: the new one answers the pending requests. */
			(void)blx_node_stop_begin(node, 0, NULL);
			fds[0].fd = -1;
		}
		(void)blx_client_process(client);
		if (node != NULL && blx_node_process(node) == BLX_NODE_ENDED) {
			blx_node_free(node); /* releases the directory */
			node = NULL;
			fds[2].fd = -1;
		} else if (node != NULL) {
			check(blx_node_failure(node, &error));
		}
	}
}

int main(int argc, char **argv)
{
	blx_client *client;

	if (argc != 2 && argc != 4) {
		fprintf(stderr, "usage: prefork SOCKET [DIR ADDRESS]\n");
		return 2;
	}
	(void)setvbuf(stdin, NULL, _IONBF, 0); /* poll() does not see a buffer */
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	client = open_client(argv[1]);
	serve(client, argc == 4 ? start_member(argv[1], argv[2], argv[3]) : NULL);
	blx_client_free(client);
	return 0;
}
