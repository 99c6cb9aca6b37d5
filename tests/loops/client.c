/* SPDX-License-Identifier: Apache-2.0 */
/* A client in the host's loop: before its member exists, through restarts, and without a thread. */
#include "cases.h"
#include "host.h"

#include <stdio.h>
#include <string.h>

#define PENDING 1

static struct host host;
static int puts_seen;
static int leads = PENDING;

static int await(const int *code)
{
	while (*code == PENDING) {
		host_turn(&host);
	}
	return *code;
}

static void on_written(int code, const blx_error *error, uint64_t revision, void *data)
{
	CHECK(blx_client_process(host.client) == BLX_EINVAL);
	host_error = *error;
	*(int *)data = code;
}

static void put_begin(uint32_t timeout_ms, int *ret_code)
{
	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = timeout_ms};

	*ret_code = PENDING;
	CHECK(blx_put_async(host.client, "/app/key", "1", 1, &opts, on_written, ret_code, NULL,
		      &host_error) == 0);
}

static void on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	puts_seen += code == 0 && event->kind == BLX_EVENT_PUT;
}

static void on_election(int code, const blx_error *error, void *data)
{
	leads = code;
}

static void calls_fail_with_the_reason_while_no_member_listens(void)
{
	int code;

	CHECK(blx_put(host.client, "/app/key", "1", 1, NULL, NULL, &host_error) == BLX_EINVAL);
	put_begin(100, &code);
	CHECK(await(&code) == BLX_ECONNECT);
	CHECK(host_error.outcome == BLX_OUTCOME_NOT_APPLIED);
	CHECK(strstr(host_error.message, "/socket") != NULL);
}

/* The member starts only after the call has begun. */
static void a_put_waits_for_the_member(void)
{
	int seen = puts_seen;
	int early;
	int code;

	put_begin(HOST_LONG_MS, &code);
	put_begin(50, &early);
	CHECK(await(&early) == BLX_ECONNECT && code == PENDING);
	host_start(&host, 0);
	CHECK(await(&code) == 0);
	while (puts_seen == seen) {
		host_turn(&host);
	}
	CHECK(puts_seen == seen + 1);
}

void case_client(const char *dir)
{
	blx_client_opts opts = {.size = sizeof opts, .flags = BLX_CLIENT_HOST_LOOP};
	blx_watch_opts watching = {.size = sizeof watching,
		.flags = BLX_WATCH_INITIAL | BLX_WATCH_NO_WAIT | BLX_WATCH_RESUME,
		.on_event = on_event};
	blx_lease_opts candidacy = {
		.size = sizeof candidacy, .flags = BLX_LEASE_RESUME, .on_change = on_election};
	blx_watch *watch = NULL;
	blx_lock *lock = NULL;
	char address[300];
	int code;
	int fd;

	(void)snprintf(address, sizeof address, "unix:%s/socket", dir);
	host_found(&host, dir, 1, "127.0.0.1");
	host.opts.socket_path = address + strlen("unix:");
	CHECK(blx_client_open(address, &opts, &host.client, &host_error) == 0);
	fd = blx_client_fd(host.client);
	CHECK(blx_watch_open(host.client, "/app/*", &watching, &watch, &host_error) == 0);
	CHECK(blx_elect(host.client, "chair", "me", 2, &candidacy, &lock, &host_error) == 0);
	calls_fail_with_the_reason_while_no_member_listens();
	for (int i = 0; i < 3; i++) {
		a_put_waits_for_the_member();
		CHECK(await(&leads) == 0);
		host_stop(&host, 0);
		/* Or the next put could go into the old connection, with an unknown outcome. */
		CHECK(blx_client_process(host.client) == 0);
	}
	CHECK(fd >= 0 && blx_client_fd(host.client) == fd);
	blx_watch_free(watch);
	blx_lock_free(lock);
	put_begin(HOST_LONG_MS, &code);
	blx_client_free(host.client);
	CHECK(code == BLX_ECANCELED);
}
