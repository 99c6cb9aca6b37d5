/* SPDX-License-Identifier: Apache-2.0 */
/* Members with BLX_NODE_NO_WAIT and without threads. All share one loop, so a step that blocked it
 * would keep the other side from answering. */
#include "cases.h"
#include "host.h"

#include "support/port.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { A, B, HEIR, COUNT };

static struct host host = {.count = COUNT};
static uint16_t ports[2];
static char addresses[2][32];
static char token[1024];
static int waits;

static void on_log(int level, const char *component, const char *message, void *data)
{
	waits += strstr(message, "waits to start") != NULL;
}

/* HEIR takes the place of B. */
static void start(int i)
{
	host.opts = (blx_node_opts){.size = sizeof host.opts,
		.flags = BLX_NODE_NO_THREADS | BLX_NODE_NO_WAIT | (i == A ? BLX_NODE_BOOTSTRAP : 0),
		.name = i == A ? "a" : "b",
		.address = addresses[i != A],
		.token = i == A ? NULL : token};
	host_start(&host, i);
	CHECK(blx_node_client(host.nodes[i]) == NULL);
}

static void await_ready(int i)
{
	while (!host_state(&host, i).is_ready) {
		CHECK(blx_node_failure(host.nodes[i], &host_error) == 0);
		host_turn(&host);
	}
}

static void start_and_see_it_wait(int i)
{
	int before = waits;

	start(i);
	while (waits == before) {
		host_turn(&host);
	}
	CHECK(blx_node_client(host.nodes[i]) == NULL && !host_state(&host, i).is_failed);
}

static void on_token(int code, const blx_error *error, const char *made, void *data)
{
	CHECK(code == 0);
	(void)snprintf(token, sizeof token, "%s", made);
}

static bool listens(int i)
{
	struct sockaddr_in to = {.sin_family = AF_INET,
		.sin_port = htons(ports[i]),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	bool is_connected = connect(fd, (struct sockaddr *)&to, sizeof to) == 0;

	(void)close(fd);
	return is_connected;
}

/* A bootstrap first listens for an earlier cluster. The loop must turn meanwhile. */
static void a_stop_ends_the_bootstrap(void)
{
	start(A);
	while (!listens(A)) {
		host_turn(&host);
	}
	CHECK(blx_node_client(host.nodes[A]) == NULL);
	host_stop(&host, A);
	CHECK(access(host.dirs[A], F_OK) != 0);
}

static void a_join_waits_for_its_cluster(void)
{
	blx_token_opts opts = {.size = sizeof opts, .name = "b", .timeout_ms = HOST_LONG_MS};

	CHECK(blx_token_create_async(blx_node_client(host.nodes[A]), &opts, on_token, NULL, NULL,
		      &host_error) == 0);
	while (token[0] == '\0') {
		host_turn(&host);
	}
	host_stop(&host, A);
	start_and_see_it_wait(B);
	start(A);
	await_ready(B);
}

static void an_heir_waits_for_the_directory(void)
{
	start_and_see_it_wait(HEIR);
	host_stop(&host, HEIR);
	start_and_see_it_wait(HEIR);
	host_put(&host, B, "/before");
	host_stop(&host, B);
	await_ready(HEIR);
	host_put(&host, HEIR, "/after");
}

void case_opening(const char *dir)
{
	blx_log_set(BLX_LOG_INFO, on_log, NULL);
	for (int i = 0; i < COUNT; i++) {
		(void)snprintf(host.dirs[i], sizeof host.dirs[i], "%s/%s", dir, i == A ? "a" : "b");
	}
	for (int i = 0; i < 2; i++) {
		ports[i] = (uint16_t)free_port();
		(void)snprintf(addresses[i], sizeof addresses[i], "127.0.0.1:%u", ports[i]);
	}
	a_stop_ends_the_bootstrap();
	start(A);
	await_ready(A);
	a_join_waits_for_its_cluster();
	an_heir_waits_for_the_directory();
	host_stop_all(&host);
}
