/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member without a scheduler, for drbd.sh. Whenever FILE appears, it stores that as the record of
 * the service db, also with fields that only members may write, and removes the file.
 *
 * usage: drbd-member DIR SOCKET FILE
 */
#include "client/api/txn.h"
#include "client/handle/client.h"
#include "store/machine/command.h"

#include <blixard/blixard.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static blx_error error = BLX_ERROR_INIT;

static void check(int rv, const char *what)
{
	if (rv != 0) {
		(void)fprintf(stderr, "%s: %s\n", what, error.message);
		exit(1);
	}
}

static void record_store(blx_client *client, const char *json)
{
	static const char path[] = "/:services/db";
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = key,
		.value = (const uint8_t *)json,
		.value_len = strlen(json)};
	struct blx__buf body = {0};
	struct blx__ask ask = {.op = BLX__OP_WRITE, .timeout_ms = 60000, .encoded = &body};
	struct blx__answer answer;
	struct blx__txn txn;

	blx__txn_init(&txn);
	check(blx__path_parse(path, strlen(path), key, &put.key_len, NULL, &error), path);
	check(blx__txn_add(&txn, &put), path);
	blx__command_of_own(&txn, &body);
	check(blx__client_call(client, &ask, &answer, &error), json);
	blx__answer_finish(&answer);
	blx__txn_finish(&txn);
}

static void file_store(blx_client *client, const char *path)
{
	FILE *file = fopen(path, "re");
	char json[1024];

	if (file != NULL) {
		check(fgets(json, sizeof json, file) == NULL, path);
		(void)fclose(file);
		record_store(client, json);
		check(unlink(path), path);
	}
}

int main(int argc, char **argv)
{
	blx_node_opts opts = {.size = sizeof opts};
	blx_node *node = NULL;
	sigset_t stop;

	check(argc != 4, "usage: drbd-member DIR SOCKET FILE");
	opts.data_dir = argv[1];
	opts.socket_path = argv[2];
	(void)sigemptyset(&stop);
	(void)sigaddset(&stop, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, &stop, NULL);
	check(blx_node_create_store_only(&opts, &node, &error), argv[1]);
	check(blx_node_start(node, &error), argv[1]);
	while (sigtimedwait(&stop, NULL, &(struct timespec){.tv_nsec = 20000000}) != SIGTERM) {
		file_store(blx_node_client(node), argv[3]);
	}
	blx_node_free(node);
	return 0;
}
