/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Allocates licence seats in a cluster. The whole daemon, with its member, is one thread and one
 * loop. A watch feeds its cache of seats, and an elected member writes an audit record. Clients of
 * 127.0.0.1:PORT send one line at a time, such as "ACQUIRE alice 2000"; see request().
 */
#include <blixard/blixard.h>

#include <arpa/inet.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define SEATS     8
#define WORD_SIZE 128
#define FDS       512

/* Both arrays are indexed by the descriptor. A client that waits for a reply is not polled. */
static struct pollfd polled[FDS];
static struct conn {
	int seat;
	uint64_t lease;
	char first[WORD_SIZE]; /* the arguments of its request */
	char second[WORD_SIZE];
} conns[FDS];

static const char *name;
static blx_node *node;
static blx_client *client;
static blx_lock *auditor;
static char seats[SEATS][WORD_SIZE]; /* the user of each; empty: it is free */
static bool is_synced;

static void on_seat_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	if (code != 0) {
		printf("watch ended: %s\n", error->message);
	} else if (event->kind == BLX_EVENT_COMPACTED) { /* the present values follow again */
		memset(seats, 0, sizeof seats);
		is_synced = false;
	} else if (event->kind == BLX_EVENT_SYNCED) {
		printf("synced %" PRIu64 "\n", event->revision);
		is_synced = true;
	} else {
		char *user = seats[strtoul(event->path + strlen("/seats/"), NULL, 10) % SEATS];

		snprintf(user, WORD_SIZE, "%.*s", (int)event->value_len,
			event->value != NULL ? (const char *)event->value : "");
		if (is_synced) {
			printf("ev %" PRIu64 " %s %s\n", event->revision, event->path, user);
		}
	}
}

static void on_election(int code, const blx_error *error, void *data)
{
	printf("election: %s\n", code == 0 ? "won" : error->message);
}

static void on_audited(int code, const blx_error *error, blx_txn_result *result, void *fence)
{
	if (code == 0) {
		printf("audit %" PRIu64 " %" PRIuPTR "\n", blx_txn_result_revision(result),
			(uintptr_t)fence);
	}
	blx_txn_result_free(result);
}

/* The guard refuses the write of an auditor that does not know of its successor yet. */
static void audit(void)
{
	void *fence = (void *)(uintptr_t)blx_lock_fence(auditor);
	blx_txn *txn;

	if (blx_lock_left_ms(auditor) > 0 && blx_txn_create(&txn) == 0) {
		blx_txn_if_held(txn, auditor);
		blx_txn_put(txn, "/audit", name, strlen(name));
		blx_txn_commit_async(client, txn, NULL, on_audited, fence, NULL, NULL);
		blx_txn_free(txn);
	}
}

/* Sends the error if it has a code, and otherwise "OK" and the rest. */
__attribute__((format(printf, 3, 4))) static void reply(
	struct conn *conn, const blx_error *error, const char *format, ...)
{
	int fd = (int)(conn - conns);
	char rest[2048];
	va_list args;

	va_start(args, format);
	vsnprintf(rest, sizeof rest, format, args);
	va_end(args);
	if (error->code == 0) {
		dprintf(fd, "OK %s\n", rest);
	} else {
		dprintf(fd, "ERR %s %d %s\n", blx_err_name(error->code), error->outcome,
			error->message);
	}
	polled[fd].fd = fd;
}

static void on_number(int code, const blx_error *error, uint64_t number, void *conn)
{
	reply(conn, error, "%" PRIu64, number);
}

static void on_value(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *conn)
{
	reply(conn, error, "%" PRIu64 " %.*s", blx_value_revision(value), (int)blx_value_len(value),
		code == 0 ? (const char *)blx_value_data(value) : "");
}

static void on_token(int code, const blx_error *error, const char *token, void *conn)
{
	reply(conn, error, "%s", code == 0 ? token : "");
}

static void on_done(int code, const blx_error *error, void *conn)
{
	reply(conn, error, "done");
}

static void ignore(int code, const blx_error *error, uint64_t lease, void *data)
{
}

static void on_seated(int code, const blx_error *error, blx_txn_result *result, void *data)
{
	struct conn *conn = data;

	if (code != 0) {
		blx_lease_revoke_async(client, conn->lease, 0, ignore, NULL, NULL, NULL);
	}
	reply(conn, error, "%d %" PRIu64 " %" PRIu64, conn->seat, conn->lease,
		blx_txn_result_revision(result));
	blx_txn_result_free(result);
}

/* A seat and its user are two values that end with one lease. */
static void on_granted(int code, const blx_error *grant_error, uint64_t lease, void *data)
{
	struct conn *conn = data;
	blx_error error = *grant_error;
	char user[2 * WORD_SIZE];
	char seat[32];
	blx_txn *txn = NULL;

	conn->lease = lease;
	snprintf(seat, sizeof seat, "/seats/%d", conn->seat);
	snprintf(user, sizeof user, "/users/%s", conn->first);
	blx_txn_create(&txn);
	blx_txn_if_absent(txn, seat);
	blx_txn_if_absent(txn, user);
	blx_txn_put_leased(txn, seat, conn->first, strlen(conn->first), lease);
	blx_txn_put_leased(txn, user, seat, strlen(seat), lease);
	if (code != 0 ||
		blx_txn_commit_async(client, txn, NULL, on_seated, conn, NULL, &error) != 0) {
		on_done(error.code, &error, conn);
	}
	blx_txn_free(txn);
}

/* The cache only proposes a seat. The transaction decides. */
static void acquire(struct conn *conn, blx_error *error)
{
	for (int i = 0; i < SEATS; i++) {
		conn->seat = (int)(conn - conns + i) % SEATS;
		if (seats[conn->seat][0] == '\0') {
			blx_lease_grant_async(client, (uint32_t)strtoul(conn->second, NULL, 10),
				conn->first, 0, on_granted, conn, NULL, error);
			return;
		}
	}
	*error = (blx_error){
		sizeof *error, BLX_EBUSY, BLX_OUTCOME_NOT_APPLIED, 0, "no seat is free"};
}

#define IS(word) (strcmp(verb, word) == 0)

/* Each call either sets the error, or calls back later. */
static void request(struct conn *conn, const char *line)
{
	blx_read_opts read_opts = {.size = sizeof read_opts};
	blx_token_opts token = {.size = sizeof token, .name = conn->first};
	blx_node_state state = BLX_NODE_STATE_INIT;
	blx_error error = BLX_ERROR_INIT;
	const char *first = conn->first;
	const char *value = conn->second;
	char verb[16] = "";
	char third[32] = "";

	sscanf(line, "%15s %127s %127s %31s", verb, conn->first, conn->second, third);
	polled[conn - conns].fd = -1;
	if (IS("ACQUIRE")) {
		acquire(conn, &error);
	} else if (IS("RENEW") || IS("RELEASE")) {
		(IS("RENEW") ? blx_lease_renew_async : blx_lease_revoke_async)(
			client, strtoull(first, NULL, 10), 0, on_number, conn, NULL, &error);
	} else if (IS("PUT") || IS("NEW")) {
		(IS("PUT") ? blx_put_async : blx_put_if_absent_async)(
			client, first, value, strlen(value), NULL, on_number, conn, NULL, &error);
	} else if (IS("CAS")) {
		blx_cas_revision_async(client, first, strtoull(third, NULL, 10), value,
			strlen(value), NULL, on_number, conn, NULL, &error);
	} else if (IS("GET") || IS("GETC")) {
		read_opts.consistency = IS("GET") ? BLX_READ_LOCAL : BLX_READ_LINEARIZABLE;
		blx_get_async(client, first, &read_opts, on_value, conn, NULL, &error);
	} else if (IS("TOKEN")) {
		blx_token_create_async(client, &token, on_token, conn, NULL, &error);
	} else if (IS("REMOVE")) {
		blx_member_change_async(
			client, BLX_MEMBER_REMOVE, first, NULL, 0, on_done, conn, NULL, &error);
	} else if (IS("SEATS")) {
		char users[SEATS * WORD_SIZE + 1];

		for (int i = 0, len = 0; i < SEATS; i++) {
			len += sprintf(users + len, " %s", seats[i][0] != '\0' ? seats[i] : "-");
		}
		reply(conn, &error, "%d%s", is_synced, users);
	} else {
		blx_node_state_get(node, &state);
		reply(conn, &error, "%d %d %" PRIu64 " %d %" PRIu64, state.is_ready,
			state.is_leader, state.revision, blx_lock_left_ms(auditor) > 0,
			blx_node_loop_busy_max_ns(node) / 1000000);
	}
	if (error.code != 0) {
		on_done(error.code, &error, conn);
	}
}

static void accept_client(int listener)
{
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

	if (fd >= FDS) {
		close(fd);
	} else if (fd >= 0) {
		polled[fd].fd = fd;
	}
}

/* The next auditor need not wait for this one's lease to expire. */
static void stop(void)
{
	blx_lock_free(auditor);
	auditor = NULL;
	blx_node_stop_begin(node, 0, NULL);
}

static void serve(int listener, int signals)
{
	int timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);

	for (int fd = 0; fd < FDS; fd++) {
		bool is_own =
			fd == listener || fd == signals || fd == timer || fd == blx_node_fd(node);

		polled[fd] = (struct pollfd){is_own ? fd : -1, POLLIN, 0};
	}
	timerfd_settime(timer, 0, &(struct itimerspec){{0, 100000000}, {0, 1}}, NULL);
	while (blx_node_process(node) == 0) {
		poll(polled, FDS, blx_node_timeout_ms(node));
		for (int fd = 0; fd < FDS; fd++) {
			char line[512];
			ssize_t len;

			if (polled[fd].revents == 0 || fd == blx_node_fd(node)) {
				continue;
			}
			if (fd == listener) {
				accept_client(listener);
			} else if ((len = read(fd, line, sizeof line - 1)) <= 0) {
				close(fd);
				polled[fd].fd = -1;
			} else if (fd == signals) {
				stop();
			} else if (fd == timer) {
				audit();
			} else {
				line[len] = '\0';
				request(&conns[fd], line);
			}
		}
		if (blx_node_failure(node, NULL) != 0) {
			stop();
		}
	}
}

static void on_log(int level, const char *component, const char *message, void *data)
{
	printf("log %d %s: %s\n", level, component, message);
}

/* The cache and the election wait for a leader by themselves, and resume after each fault. */
static int start(char **argv, blx_watch **ret_watch, blx_error *error)
{
	blx_watch_opts watch = {.size = sizeof watch,
		.flags = BLX_WATCH_INITIAL | BLX_WATCH_NO_WAIT | BLX_WATCH_RESUME,
		.on_event = on_seat_event};
	blx_lease_opts lease = {.size = sizeof lease,
		.ttl_ms = 2000,
		.flags = BLX_LEASE_RESUME,
		.on_change = on_election};
	char watermark[4096];
	blx_node_opts opts = {.size = sizeof opts,
		.data_dir = argv[1],
		.watermark_path = watermark,
		.name = name,
		.address = argv[3],
		.token = argv[5],
		.join_timeout_ms = 30000,
		.flags = BLX_NODE_NO_THREADS | (argv[5] == NULL ? BLX_NODE_BOOTSTRAP : 0)};

	snprintf(watermark, sizeof watermark, "%s.watermark", argv[1]);
	if (blx_node_create(&opts, &node, error) != 0 || blx_node_start(node, error) != 0) {
		return error->code;
	}
	client = blx_node_client(node);
	return blx_watch_open(client, "/seats/*", &watch, ret_watch, error) != 0
		       ? error->code
		       : blx_elect(client, "auditor", name, strlen(name), &lease, &auditor, error);
}

int main(int argc, char **argv)
{
	struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {0}};
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	blx_error error = BLX_ERROR_INIT;
	blx_watch *watch = NULL;
	sigset_t term;

	if (argc < 5) {
		fputs("usage: example-seatd DIR NAME RAFT_ADDRESS PORT [TOKEN]\n", stderr);
		return 2;
	}
	name = argv[2];
	address.sin_port = htons((uint16_t)strtoul(argv[4], NULL, 10));
	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
	if (bind(listener, (void *)&address, sizeof address) != 0 || listen(listener, 64) != 0) {
		perror("listen");
		return 1;
	}
	setlinebuf(stdout);
	signal(SIGPIPE, SIG_IGN);
	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	sigprocmask(SIG_BLOCK, &term, NULL);
	blx_log_set(BLX_LOG_INFO, on_log, NULL);
	if (start(argv, &watch, &error) == 0) {
		serve(listener, signalfd(-1, &term, SFD_CLOEXEC));
		if (blx_node_failure(node, &error) == 0) {
			blx_node_stop(node, 0, &error);
		}
	}
	printf("stopped %d %s\n", error.code, error.message);
	blx_watch_free(watch);
	blx_node_free(node);
	return error.code != 0;
}
