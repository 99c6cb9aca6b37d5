/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transfers between accounts, for bank.sh:
 *
 *	live-bank ACCOUNTS ADDRESS ...
 *
 * One teller works at each address until SIGTERM. A transfer also counts up the teller's own key,
 *and has no guard on it. So that key is no other's conflict, and its version says how many
 *transfers were applied. Prints for each teller its number, and how many were acknowledged and
 *unknown.
 */
#include <blixard/blixard-client.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TELLERS_MAX 16
#define TEXT_SIZE   32

struct teller {
	pthread_t thread;
	const char *address;
	unsigned number;
	unsigned seed;
	unsigned long done;
	unsigned long unknown;
};

struct account {
	char path[TEXT_SIZE];
	char balance[TEXT_SIZE];
};

static atomic_bool stop;
static unsigned accounts;

static void on_signal(int number)
{
	(void)number;
	atomic_store(&stop, true);
}

/* A local read may be old. The guard of the transfer then fails. */
static int read_account(blx_client *client, unsigned number, struct account *ret_account)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value;
	int rv;

	opts.timeout_ms = 2000;
	(void)snprintf(ret_account->path, TEXT_SIZE, "/bank/a%u", number);
	rv = blx_get(client, ret_account->path, &opts, &value, NULL, NULL);
	if (rv == BLX_ENOENT) {
		fprintf(stderr, "FAILED: %s does not exist\n", ret_account->path);
		exit(1);
	}
	if (rv == 0) {
		(void)snprintf(ret_account->balance, TEXT_SIZE, "%.*s", (int)blx_value_len(value),
			(const char *)blx_value_data(value));
		blx_value_free(value);
	}
	return rv;
}

static int add_change(blx_txn *txn, const struct account *account, long amount)
{
	char text[TEXT_SIZE];
	int len = snprintf(text, sizeof text, "%ld", strtol(account->balance, NULL, 10) + amount);

	return blx_txn_put(txn, account->path, text, (size_t)len);
}

static int compose(blx_txn *txn, struct teller *teller, const struct account pair[2])
{
	long amount = 1 + rand_r(&teller->seed) % 50;
	char own[TEXT_SIZE];

	(void)snprintf(own, sizeof own, "/bank/t%u", teller->number);
	return blx_txn_if_value(txn, pair[0].path, pair[0].balance, strlen(pair[0].balance)) ||
	       blx_txn_if_value(txn, pair[1].path, pair[1].balance, strlen(pair[1].balance)) ||
	       add_change(txn, &pair[0], -amount) || add_change(txn, &pair[1], amount) ||
	       blx_txn_put(txn, own, "0", 1);
}

static int transfer(blx_client *client, struct teller *teller)
{
	unsigned from = (unsigned)rand_r(&teller->seed) % accounts;
	unsigned to = (from + 1 + (unsigned)rand_r(&teller->seed) % (accounts - 1)) % accounts;
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	struct account pair[2];
	blx_txn *txn;
	int rv;

	if (read_account(client, from, &pair[0]) != 0 || read_account(client, to, &pair[1]) != 0) {
		return -1;
	}
	if (blx_txn_create(&txn) != 0 || compose(txn, teller, pair) != 0) {
		abort(); /* only without memory */
	}
	opts.timeout_ms = 5000;
	rv = blx_txn_commit(client, txn, &opts, NULL, &error);
	blx_txn_free(txn);
	teller->done += rv == 0;
	teller->unknown += rv != 0 && error.outcome != BLX_OUTCOME_NOT_APPLIED;
	return rv;
}

static void *work(void *data)
{
	struct teller *teller = data;
	blx_client *client = NULL;

	while (!atomic_load(&stop)) {
		int rv = client != NULL ? transfer(client, teller)
					: blx_client_open(teller->address, NULL, &client, NULL);

		/* The members need most of the processors, above all after a fault. */
		(void)usleep(rv == 0 ? 2000 : 20000);
	}
	blx_client_free(client);
	return NULL;
}

int main(int argc, char **argv)
{
	struct teller tellers[TELLERS_MAX];
	unsigned count = argc > 2 ? (unsigned)argc - 2 : 0;
	unsigned i;

	accounts = count > 0 ? (unsigned)strtoul(argv[1], NULL, 10) : 0;
	if (accounts < 2 || count > TELLERS_MAX) {
		fprintf(stderr, "usage: live-bank ACCOUNTS ADDRESS ...\n");
		return 2;
	}
	(void)signal(SIGTERM, on_signal);
	for (i = 0; i < count; i++) {
		tellers[i] = (struct teller){.address = argv[i + 2], .number = i, .seed = i + 1};
		if (pthread_create(&tellers[i].thread, NULL, work, &tellers[i]) != 0) {
			return 1;
		}
	}
	for (i = 0; i < count; i++) {
		(void)pthread_join(tellers[i].thread, NULL);
		printf("%u %lu %lu\n", i, tellers[i].done, tellers[i].unknown);
	}
	return 0;
}
