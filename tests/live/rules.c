/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The access rules change all the time, while a user who keeps the right to write and watch does
 * so through three members. No write may fail, and the user's watches must report what a watch of
 * root reports.
 */
#include "load.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define MEMBERS   3
#define WRITERS   16
#define USER      1234
#define CHANGE_MS 5000
#define RULE(uid)                                                                                  \
	"{\"subject\":\"uid:" uid                                                                  \
	"\",\"pattern\":\"/load/**\",\"rights\":[\"read\",\"list\",\"write\",\"watch\"]}"

struct watcher {
	blx_watch *watch;
	_Atomic uint64_t last; /* revision of the last event */
	_Atomic uint64_t mark; /* of all revisions in their order */
	_Atomic int ended;     /* the code with which the watch has ended; 0: it has not */
};

static void on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	struct watcher *watcher = data;

	if (code != 0) {
		fprintf(stderr, "a watch has ended: %s\n", error->message);
		atomic_store(&watcher->ended, code);
		return;
	}
	atomic_store(&watcher->mark, atomic_load(&watcher->mark) * 31 + event->revision);
	atomic_store(&watcher->last, event->revision);
}

static void set(struct live *live, blx_client *root, const char *path, const char *text)
{
	blx_error error = BLX_ERROR_INIT;
	int rv = text != NULL ? blx_put(root, path, text, strlen(text), NULL, NULL, &error)
			      : blx_delete(root, path, NULL, NULL, &error);

	if (rv != 0) {
		live_fail(live, "%s: %s", path, error.message);
	}
}

/* In a process of its own, which stays root. The user always has one of two rules. */
static int change_rules(struct live *live)
{
	blx_client *root = live_open(live, 0, 10000);
	uint64_t until = live_now_ms() + CHANGE_MS;
	unsigned changes = 0;

	while (live_now_ms() < until) {
		set(live, root, "/:acl/second", RULE("1234"));
		set(live, root, "/:acl/first", NULL);
		set(live, root, "/:acl/other", RULE("4321"));
		set(live, root, "/:acl/first", RULE("1234"));
		set(live, root, "/:acl/second", NULL);
		set(live, root, "/:acl/other", NULL);
		changes += 6;
	}
	blx_client_free(root);
	printf("%u changes of the rules\n", changes);
	return changes > 0 ? 0 : 1;
}

static void cluster_begin(struct live *live)
{
	unsigned i;

	live_found(live, MEMBERS, NULL);
	for (i = 0; i < MEMBERS; i++) {
		live_start(live, i);
	}
	if (live_leader(live, 20000) < 0) {
		live_fail(live, "no leader within 20 s");
	}
	(void)chmod(live->dir, 0755); /* the user must reach the sockets */
	for (i = 0; i < MEMBERS; i++) {
		blx_client_free(live_open(live, i, 20000)); /* a leader needs only two of them */
		(void)chmod(live->members[i].socket, 0666);
	}
}

/* The watches are compared when all have seen a last write. */
static void watches_check(struct live *live, blx_client *root, struct watcher *watchers)
{
	uint64_t until = live_now_ms() + 20000;
	blx_error error = BLX_ERROR_INIT;
	uint64_t last;
	unsigned i;

	if (blx_put(root, "/load/last", "", 0, NULL, &last, &error) != 0) {
		live_fail(live, "the last write: %s", error.message);
	}
	for (i = 0; i <= MEMBERS; i++) {
		while (live_now_ms() < until && watchers[i].last != last) {
			live_sleep_ms(20);
		}
		if (watchers[i].last != last || watchers[i].mark != watchers[0].mark ||
			watchers[i].ended != 0) {
			live_fail(live,
				"a watch of the user is at %" PRIu64 ", that of root at %" PRIu64,
				watchers[i].last, watchers[0].last);
		}
	}
}

int main(void)
{
	static struct live live = {.election_timeout_ms = 3000};
	static struct load load = {.timeout_ms = 20000};
	static struct watcher watchers[MEMBERS + 1]; /* the first one is of root */
	blx_client *clients[MEMBERS + 1];
	int status;
	pid_t changer;
	unsigned i;

	if (geteuid() != 0) {
		printf("skipped: only root can become another user\n");
		return 77;
	}
	cluster_begin(&live);
	clients[0] = live_open(&live, 0, 10000);
	live_wait_version(&live, clients[0]);
	set(&live, clients[0], "/:acl/first", RULE("1234"));
	set(&live, clients[0], "/:config/acl.enabled", "1");
	if (!live_equal(&live, 20000)) {
		live_fail(&live, "the replicas do not become equal");
	}
	watchers[0].watch = load_watch(&live, clients[0], on_event, &watchers[0]);
	(void)fflush(stdout);
	changer = fork();
	if (changer == 0) {
		exit(change_rules(&live));
	}

	if (seteuid(USER) != 0) {
		live_fail(&live, "become another user");
	}
	for (i = 1; i <= MEMBERS; i++) {
		clients[i] = live_open(&live, i - 1, 10000);
		watchers[i].watch = load_watch(&live, clients[i], on_event, &watchers[i]);
	}
	load_start(&load, &live, WRITERS);
	(void)waitpid(changer, &status, 0);
	load_stop(&load);
	(void)seteuid(0);

	printf("%" PRIu64 " writes acknowledged, %" PRIu64 " unknown, %" PRIu64 " refused\n",
		load.acked, load.unknown, load.refused);
	if (status != 0 || load.acked == 0 || load.unknown != 0 || load.refused != 0) {
		live_fail(&live, "a write has failed");
	}
	if (!live_equal(&live, 20000)) {
		live_fail(&live, "the replicas do not become equal");
	}
	watches_check(&live, clients[0], watchers);
	for (i = 0; i <= MEMBERS; i++) {
		blx_watch_free(watchers[i].watch);
		blx_client_free(clients[i]);
	}
	for (i = 0; i < MEMBERS; i++) {
		live_stop(&live, i);
	}
	live_finish(&live);
	return 0;
}
