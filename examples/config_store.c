/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A replicated configuration store. Each copy of this program is a member of one cluster. It keeps
 * the settings below /settings in memory, and reloads them when any copy changes one.
 *
 *	config_store DIR
 *
 * DIR is the member's data directory, made by "blixard cluster init". The program reads commands
 * from its standard input until that ends, or until SIGTERM:
 *
 *	get NAME                  prints the value and its revision
 *	set NAME REVISION VALUE   writes the value if it still has that revision; 0: it is new
 *
 * If two operators change a setting at once, both name one revision, so the second is refused.
 */
#include <blixard/node.h>
#include <blixard/store.h>
#include <blixard/watch.h>

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#define ROOT      "/settings"
#define LINE_SIZE 1024

struct config {
	blx_client *client;
	blx_list *settings; /* owned; all settings at one revision */
	blx_watch *watch;   /* owned; reports the changes after that revision */
};

/* A daemon would reconfigure itself here. The list never shows half of a transaction. */
static void apply_settings(const blx_list *settings)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;

	printf("loaded:");
	for (size_t i = 0; blx_list_at(settings, i, &entry) == 0; i++) {
		printf(" %s=%.*s", entry.name, (int)entry.value_len, (const char *)entry.value);
	}
	printf("\n");
}

/* Reads the member's own replica, and watches from the next revision, so no change is missed. */
static int reload(struct config *config, blx_error *error)
{
	blx_list_opts list_opts = BLX_LIST_OPTS_INIT;
	blx_watch_opts watch_opts = BLX_WATCH_OPTS_INIT;
	int rv;

	blx_watch_free(config->watch);
	blx_list_free(config->settings);
	*config = (struct config){.client = config->client};

	list_opts.flags = BLX_LIST_TREE;
	rv = blx_list_children(config->client, ROOT, &list_opts, &config->settings, error);
	if (rv != 0) {
		return rv;
	}
	apply_settings(config->settings);
	watch_opts.from_revision = blx_list_revision(config->settings) + 1;
	return blx_watch_open(config->client, ROOT "/**", &watch_opts, &config->watch, error);
}

/* One reload covers all changes so far. It is also the answer to BLX_EVENT_COMPACTED. */
static int reload_if_changed(struct config *config, blx_error *error)
{
	blx_event event = BLX_EVENT_INIT;
	int rv = blx_watch_next(config->watch, 0, &event, error);

	if (rv == BLX_ETIMEOUT) {
		return 0;
	}
	return rv == 0 ? reload(config, error) : rv;
}

static void get_setting(blx_client *client, const char *path)
{
	blx_error error = BLX_ERROR_INIT;
	blx_value *value = NULL;

	/* A consistent read asks a majority, so it never returns an outdated revision. */
	if (blx_get_consistent(client, path, NULL, &value, NULL, &error) != 0) {
		printf("cannot get %s: %s\n", path, blx_strerror(error.code));
		return;
	}
	printf("%s is %.*s at revision %" PRIu64 "\n", path, (int)blx_value_len(value),
		(const char *)blx_value_data(value), blx_value_revision(value));
	blx_value_free(value);
}

static void set_setting(blx_client *client, const char *path, uint64_t expected, const char *value)
{
	blx_error error = BLX_ERROR_INIT;
	uint64_t revision = 0;

	if (blx_cas_revision(
		    client, path, expected, value, strlen(value), NULL, &revision, &error) == 0) {
		printf("%s is %s at revision %" PRIu64 "\n", path, value, revision);
	} else if (error.code == BLX_ECONFLICT || error.code == BLX_EEXIST) {
		printf("refused: %s is at revision %" PRIu64 "\n", path, error.revision);
	} else if (error.outcome == BLX_OUTCOME_UNKNOWN) {
		/* Repeating the command is safe: the revision can match only once. */
		printf("%s may or may not be set: %s\n", path, error.message);
	} else {
		printf("cannot set %s: %s\n", path, error.message);
	}
}

static void run_command(blx_client *client, char *line)
{
	const char *verb = strtok(line, " \n");
	const char *name = strtok(NULL, " \n");
	const char *revision = strtok(NULL, " \n");
	const char *value = strtok(NULL, "\n");
	char path[sizeof ROOT + LINE_SIZE];

	(void)snprintf(path, sizeof path, ROOT "/%s", name != NULL ? name : "");
	if (name != NULL && strcmp(verb, "get") == 0) {
		get_setting(client, path);
	} else if (value != NULL && strcmp(verb, "set") == 0 &&
		   revision[strspn(revision, "0123456789")] == '\0') {
		set_setting(client, path, strtoull(revision, NULL, 10), value);
	} else {
		printf("usage: get NAME | set NAME REVISION VALUE\n");
	}
}

/* Returns a descriptor that SIGTERM makes readable. The signal then no longer ends the process. */
static int take_sigterm(void)
{
	sigset_t signals;

	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, &signals, NULL);
	return signalfd(-1, &signals, SFD_CLOEXEC);
}

static int serve(blx_client *client, blx_error *error)
{
	struct config config = {.client = client};
	char line[LINE_SIZE];
	int stop_fd = take_sigterm();
	int rv = reload(&config, error);

	while (rv == 0) {
		struct pollfd fds[] = {{STDIN_FILENO, POLLIN, 0},
			{blx_watch_fd(config.watch), POLLIN, 0}, {stop_fd, POLLIN, 0}};

		if (poll(fds, 3, -1) > 0 && fds[2].revents != 0) {
			break;
		}
		if (fds[0].revents != 0) {
			if (fgets(line, sizeof line, stdin) == NULL) {
				break;
			}
			run_command(client, line);
		}
		rv = reload_if_changed(&config, error);
	}
	blx_watch_free(config.watch);
	blx_list_free(config.settings);
	(void)close(stop_fd);
	return rv;
}

int main(int argc, char **argv)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_node *node = NULL;
	int rv;

	if (argc != 2) {
		fprintf(stderr, "usage: config_store DIR\n");
		return 2;
	}
	(void)setvbuf(stdin, NULL, _IONBF, 0); /* poll() cannot see lines in a buffer */
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	opts.data_dir = argv[1];
	rv = blx_node_create(&opts, &node, &error);
	rv = rv != 0 ? rv : blx_node_start(node, &error);
	/* Until the member has heard a leader, its replica may be old or empty. */
	rv = rv != 0 ? rv : blx_ready_wait(blx_node_client(node), BLX_FOREVER, &error);
	rv = rv != 0 ? rv : serve(blx_node_client(node), &error);
	/* A leader hands over first, so the others need no election timeout. */
	rv = rv != 0 ? rv : blx_node_stop(node, 2000, &error);
	if (rv != 0) {
		fprintf(stderr, "config_store: %s: %s\n", blx_strerror(rv), error.message);
	}
	blx_node_free(node);
	return rv != 0;
}
