/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member that stores records which only members may write, such as those of running services. It
 * has no scheduler, so nothing changes them. Like a host, it answers the doctor.
 *
 *	site DIR SOCKET      reads lines "PATH VALUE", and ends with its input. It answers an empty
 *	                     line, once all values are stored, with its CPU time in seconds
 *	site -- COMMAND...   runs the command, and prints its CPU time in seconds and its peak
 *memory in KiB. A child of Python would report at least Python's memory
 *
 * doctor.py uses it.
 */
#include "client/api/txn.h"
#include "client/handle/client.h"
#include "core/base/mem.h"
#include "store/machine/command.h"
#include "store/record/service/definition.h"
#include "store/record/table/value.h"
#include "support/port.h"

#include <blixard/blixard.h>
#include <blixard/doctor.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define BATCH 100

static blx_error error = BLX_ERROR_INIT;

static void check(int rv, const char *what)
{
	if (rv != 0) {
		(void)fprintf(stderr, "%s: %s\n", what, error.message);
		exit(1);
	}
}

static blx_node *start(const char *dir, const char *socket, blx_doctor_agent **ret_agent)
{
	char address[32];
	blx_member member = {.name = "n0", .address = address};
	blx_init_opts init = {
		.size = sizeof init, .data_dir = dir, .members = &member, .members_count = 1};
	blx_node_opts opts = {.size = sizeof opts, .data_dir = dir, .socket_path = socket};
	blx_node *node = NULL;

	(void)snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
	check(blx_cluster_init(&init, &error), dir);
	check(blx_node_create_store_only(&opts, &node, &error), dir);
	check(blx_doctor_agent_create(node, NULL, ret_agent, &error), dir);
	check(blx_node_start(node, &error), dir);
	check(blx_put(blx_node_client(node), "/ready", "1", 1, NULL, NULL, &error), "/ready");
	return node;
}

/* Returns the record in the encoder's form. An owner has started the present command. */
static char *encode_service(const char *json)
{
	static struct blx__service service;
	char *encoded = NULL;

	check(blx__record_parse(BLX_RECORD_SERVICE, json, strlen(json), &service, &error), json);
	if (service.owner[0] != '\0' && service.started_with == 0) {
		service.started_with = blx__service_command_digest(&service);
	}
	check(blx__record_dump(BLX_RECORD_SERVICE, &service, &encoded, &error), json);
	blx__record_clear(BLX_RECORD_SERVICE, &service);
	return encoded;
}

static void add_put(struct blx__txn *txn, const char *path, const char *value)
{
	char *encoded =
		blx_record_kind_at(path, NULL) == BLX_RECORD_SERVICE ? encode_service(value) : NULL;
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = key,
		.value = (const uint8_t *)(encoded != NULL ? encoded : value),
		.value_len = strlen(encoded != NULL ? encoded : value)};

	check(blx__path_parse(path, strlen(path), key, &put.key_len, NULL, &error), path);
	check(blx__txn_add(txn, &put), path);
	blx__free(encoded);
}

static void commit(blx_client *client, struct blx__txn *txn)
{
	struct blx__buf body = {0};
	struct blx__ask ask = {.op = BLX__OP_WRITE, .timeout_ms = 60000, .encoded = &body};
	struct blx__answer answer;

	blx__command_of_own(txn, &body);
	check(blx__client_call(client, &ask, &answer, &error), "write");
	blx__answer_finish(&answer);
	blx__txn_finish(txn);
	blx__txn_init(txn);
}

static void store_lines(blx_client *client)
{
	static char line[16384];
	struct blx__txn txn;
	unsigned count = 0;

	blx__txn_init(&txn);
	while (fgets(line, sizeof line, stdin) != NULL) {
		char *value = line;
		const char *path = strsep(&value, " ");

		if (value != NULL) {
			add_put(&txn, path, strsep(&value, "\n"));
			count++;
		}
		if (count == BATCH || (count > 0 && path[0] == '\n')) {
			commit(client, &txn);
			count = 0;
		}
		if (path[0] == '\n') {
			(void)printf("%f\n", (double)clock() / CLOCKS_PER_SEC);
			(void)fflush(stdout);
		}
	}
	blx__txn_finish(&txn);
}

static int measure(char **command)
{
	struct rusage usage;
	int status = 0;
	pid_t child = fork();

	if (child == 0) {
		(void)execv(command[0], command);
		_exit(127);
	}
	check(child < 0 || wait4(child, &status, 0, &usage) != child, command[0]);
	(void)printf("%f %ld\n",
		(double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
			(double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6,
		usage.ru_maxrss);
	return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

int main(int argc, char **argv)
{
	blx_doctor_agent *agent = NULL;
	blx_node *node;

	if (argc > 2 && strcmp(argv[1], "--") == 0) {
		return measure(argv + 2);
	}
	check(argc != 3, "usage: site DIR SOCKET");
	node = start(argv[1], argv[2], &agent);
	store_lines(blx_node_client(node));
	blx_node_free(node);
	blx_doctor_agent_free(agent);
	return 0;
}
