/* SPDX-License-Identifier: Apache-2.0 */
/* Clients of the same keys get their shares, wherever the hash puts the keys. */
#include "rig.h"

#include <stdio.h>
#include <string.h>

#define MEMBERS           3
#define GROUPS_MAX        5
#define KEYS_MAX          6
#define WRITERS_MAX       16
#define SHORT_ELECTION_MS 20

/* A load lasts until each client has succeeded this often. A long one measures more exactly. */
#define SHARE      8
#define LONG_SHARE 40

enum kind { UPDATE, OVERWRITE, AUDIT, READ };

struct wish {
	unsigned keys; /* bits */
	enum kind kind;
};

/* The clients take the wishes in turn. */
struct load {
	unsigned clients;
	bool is_long;
	unsigned wishes_count;
	struct wish wishes[WRITERS_MAX];
	uint32_t groups[KEYS_MAX]; /* of each key, in the order of the keys */
};

struct client {
	blx_client *handle;
	blx_txn *txn; /* owned; NULL: it reads */
	const char *paths[KEYS_MAX];
	size_t count;
	unsigned successes;
};

static blx_client *handles[MEMBERS];
static char paths[KEYS_MAX][GROUPS_MAX + 1][RIG_PATH_SIZE];
static unsigned in_flight;
static bool is_stopping;
static uint64_t random_state;

static void begin(uint32_t groups, uint32_t election_ms)
{
	blx_testcluster_opts opts = {.size = sizeof opts,
		.flags = BLX_TESTCLUSTER_VIRTUAL_TIME,
		.election_timeout_ms = election_ms,
		.seed = rig_first_seed()};

	random_state = opts.seed + groups;
	OK(blx_testcluster_create(&opts, &cluster, &error));
	for (uint32_t i = 0; i < MEMBERS; i++) {
		handles[i] = rig_open(i + 1);
	}
	rig_shard(handles[0], groups, 16);
	for (unsigned key = 0; key < KEYS_MAX; key++) {
		for (uint32_t group = 1; group <= groups; group++) {
			rig_path_in(handles[0], group,
				(char[]){'/', 'a', '/', (char)('a' + key), '\0'},
				paths[key][group]);
			OK(rig_put(handles[0], paths[key][group], "0"));
		}
	}
	rig_sleep(10 * election_ms); /* the leaders are balanced */
}

/* Knuth's MMIX generator. */
static unsigned random_below(unsigned limit)
{
	random_state = random_state * 6364136223846793005U + 1442695040888963407U;
	return (unsigned)(random_state >> 33) % limit;
}

/* ---- a load ---- */

static void ask(struct client *client);

static void take_answer(struct client *client, int code, const blx_error *why)
{
	cr_assert_eq(code, 0, "%s", why->message);
	in_flight--;
	client->successes++;
	if (!is_stopping) {
		ask(client);
	}
}

static void on_commit(int code, const blx_error *why, blx_txn_result *result, void *data)
{
	blx_txn_result_free(result);
	take_answer(data, code, why);
}

static void on_read(int code, const blx_error *why, blx_list *list, void *data)
{
	blx_list_free(list);
	take_answer(data, code, why);
}

static void ask(struct client *client)
{
	blx_read_opts opts = {.size = sizeof opts, .consistency = BLX_READ_LINEARIZABLE};

	in_flight++;
	if (client->txn != NULL) {
		OK(blx_txn_commit_async(
			client->handle, client->txn, NULL, on_commit, client, NULL, &error));
	} else {
		OK(blx_get_many_async(client->handle, client->paths, client->count, &opts, on_read,
			client, NULL, &error));
	}
}

static void client_init(struct client *client, const struct load *load, unsigned number)
{
	struct wish wish = load->wishes[number % load->wishes_count];

	*client = (struct client){.handle = handles[(number + number / MEMBERS) % MEMBERS]};
	for (unsigned key = 0; key < KEYS_MAX; key++) {
		if ((wish.keys >> key & 1) != 0) {
			client->paths[client->count++] = paths[key][load->groups[key]];
		}
	}
	if (wish.kind == READ) {
		return;
	}
	OK(blx_txn_create(&client->txn));
	for (size_t i = 0; i < client->count; i++) {
		if (wish.kind != OVERWRITE) {
			OK(blx_txn_get(client->txn, client->paths[i]));
		}
		if (wish.kind != AUDIT) {
			OK(blx_txn_put(client->txn, client->paths[i], "x", 1));
		}
	}
}

/* Successes in a second. */
struct rates {
	double all;
	double least; /* of one client */
};

static struct rates run(const struct load *load)
{
	struct client clients[WRITERS_MAX];
	uint64_t began_ms = rig_now_ms();
	unsigned share = load->is_long ? LONG_SHARE : SHARE;
	unsigned least = 0;
	unsigned all = 0;
	double seconds;

	is_stopping = false;
	for (unsigned i = 0; i < load->clients; i++) {
		client_init(&clients[i], load, i);
		ask(&clients[i]);
	}
	while (least < share) {
		rig_sleep(1); /* the clients run, in steps as fine as the measurement */
		least = share;
		all = 0;
		for (unsigned i = 0; i < load->clients; i++) {
			least = clients[i].successes < least ? clients[i].successes : least;
			all += clients[i].successes;
		}
	}
	seconds = (double)(rig_now_ms() - began_ms) / 1000;
	for (is_stopping = true; in_flight > 0;) {
		rig_sleep(1); /* the last answers arrive */
	}
	for (unsigned i = 0; i < load->clients; i++) {
		blx_txn_free(clients[i].txn);
	}
	return (struct rates){.all = all / seconds, .least = least / seconds};
}

/* One contended lock, which passes on in two rounds of raft: the best for keys that conflict
 * outside the home. */
static struct rates run_one_lock(unsigned clients)
{
	return run(&(struct load){.clients = clients,
		.is_long = clients < WRITERS_MAX,
		.wishes_count = 1,
		.wishes = {{3, UPDATE}},
		.groups = {2, 1}});
}

/* The slowest client may have the widest set of keys, and then waits behind faster ones. */
static void assert_share(const struct load *load, struct rates best)
{
	struct rates rates = run(load);
	const struct wish *wishes = load->wishes;
	const uint32_t *groups = load->groups;
	char text[160];

	(void)snprintf(text, sizeof text,
		"keys %#x %#x %#x %#x in the groups %u%u%u%u%u%u: %.2f of the rate, and %.2f for "
		"the slowest client",
		wishes[0].keys, wishes[1].keys, wishes[2].keys, wishes[3].keys, groups[0],
		groups[1], groups[2], groups[3], groups[4], groups[5], rates.all / best.all,
		rates.least / best.least);
	cr_log_info("%s", text);
	cr_assert(rates.all >= best.all / 2 && rates.least >= best.least / 3, "%s", text);
}

/* ---- placements ---- */

static bool spans_groups(const struct load *load, unsigned keys)
{
	uint32_t first = load->groups[__builtin_ctz(keys)];

	for (unsigned key = 0; key < KEYS_MAX; key++) {
		if ((keys >> key & 1) != 0 && load->groups[key] != first) {
			return true;
		}
	}
	return false;
}

/* Writes to one group would be most of the successes, so each set has keys in several. */
static struct load random_load(uint32_t groups, unsigned keys)
{
	struct load load = {.clients = 8, .wishes_count = 2 + random_below(3)};

	do {
		for (unsigned key = 0; key < keys; key++) {
			load.groups[key] = 1 + random_below(groups);
		}
	} while (!spans_groups(&load, (1U << keys) - 1));
	for (unsigned i = 0; i < load.wishes_count; i++) {
		do {
			load.wishes[i].keys = 1 + random_below((1U << keys) - 1);
		} while (!spans_groups(&load, load.wishes[i].keys));
	}
	return load;
}

TestSuite(contention, .fini = rig_end);

Test(contention, transactions_with_crossing_homes_get_half_the_rate_of_the_best_placement)
{
	static const uint32_t placements[][3] = {{1, 1, 2}, {2, 2, 1}, {1, 2, 1}, {2, 1, 2}};

	begin(2, RIG_ELECTION_MS);
	for (unsigned clients = 4; clients <= WRITERS_MAX; clients *= 4) {
		struct load load = {.clients = clients,
			.wishes_count = 2,
			.wishes = {{7, UPDATE}, {6, UPDATE}}};
		struct rates best = run_one_lock(clients);

		for (size_t i = 0; i < sizeof placements / sizeof placements[0]; i++) {
			memcpy(load.groups, placements[i], sizeof placements[i]);
			assert_share(&load, best);
		}
	}
}

Test(contention, random_sets_of_keys_over_random_placements_get_half_the_rate_of_one_lock)
{
	struct rates best;

	begin(GROUPS_MAX, RIG_ELECTION_MS);
	best = run_one_lock(8);
	for (uint32_t groups = 2; groups <= GROUPS_MAX; groups++) {
		for (unsigned keys = 2; keys <= KEYS_MAX; keys++) {
			struct load load = random_load(groups, keys);

			assert_share(&load, best);
		}
	}
	assert_share(&(struct load){.clients = 8,
			     .is_long = true,
			     .wishes_count = 2,
			     .wishes = {{0x3f, UPDATE}, {0x3e, UPDATE}},
			     .groups = {5, 1, 2, 3, 4, 5}},
		best);
}

Test(contention, writers_of_one_group_batches_and_readers_get_their_shares_too)
{
	static const struct wish others[][2] = {{{2, UPDATE}, {4, OVERWRITE}},
		{{7, OVERWRITE}, {6, OVERWRITE}}, {{7, AUDIT}, {6, AUDIT}}, {{7, READ}, {2, READ}}};
	struct rates best;

	begin(2, RIG_ELECTION_MS);
	best = run_one_lock(8);
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
		assert_share(
			&(struct load){.clients = 8,
				.wishes_count = 4,
				.wishes = {{7, UPDATE}, {6, UPDATE}, others[i][0], others[i][1]},
				.groups = {1, 2, 1}},
			best);
	}
}

/* Client 2 uses the learner. A new transaction waits in group 2 for longer than its intent in group
 * 1 lasts, and then finds that lock taken. Only a retry that keeps its age is fast enough. */
Test(contention, a_client_of_a_learner_gets_its_share_behind_a_long_queue)
{
	struct load load = {
		.clients = WRITERS_MAX, .wishes_count = WRITERS_MAX, .groups = {3, 1, 2}};

	begin(3, SHORT_ELECTION_MS);
	OK(blx_member_demote(handles[0], "n3", 0, &error));
	rig_sleep(20 * SHORT_ELECTION_MS); /* its replicas have moved */
	for (unsigned i = 0; i < WRITERS_MAX; i++) {
		load.wishes[i] = (struct wish){i < 2 ? 3 : i == 2 ? 6 : 5, UPDATE};
	}
	assert_share(&load, run_one_lock(WRITERS_MAX));
}
