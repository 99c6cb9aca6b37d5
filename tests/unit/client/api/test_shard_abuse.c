/* SPDX-License-Identifier: Apache-2.0 */
/* What a learner, or a client with few rights, can do to shards. */
#include "one.h"

#include "cluster/embed/node.h"
#include "cluster/raft/wire.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/replica.h"
#include "store/kv/path.h"
#include "support/port.h"
#include "support/test.h"
#include "support/txns.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

static struct one one;
static struct one learner;
static char paths[3][ONE_PATH_SIZE]; /* in the group of that number */

/* What a member does on its loop for the test. */
static struct {
	struct one *sender;
	struct blx__post post;
	sem_t done;
	unsigned group;
	struct blx__ledger_command command;
	int code;
} deed;

static void begin(void)
{
	one_init(&one, false);
	deed.sender = &one;
}

static void begin_with_learner(void)
{
	blx_token_opts token = {.size = sizeof token, .name = "b", .role = BLX_TOKEN_LEARNER};
	blx_join_opts join = BLX_JOIN_OPTS_INIT;
	char address[32];
	char *text;

	begin();
	learner = (struct one){.election_timeout_ms = 1000}; /* so that it waits for late beats */
	blx_error_init(&learner.error);
	(void)snprintf(learner.data_dir, sizeof learner.data_dir, "%s", dirs_path(&one.dirs, "b"));
	(void)snprintf(learner.socket_path, sizeof learner.socket_path, "%s",
		dirs_path(&one.dirs, "b.sock"));
	(void)snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
	token.timeout_ms = ONE_LONG_MS;
	cr_assert_eq(blx_token_create(one.client, &token, &text, NULL), 0);
	join.data_dir = learner.data_dir;
	join.token = text;
	join.address = address;
	join.timeout_ms = ONE_LONG_MS;
	cr_assert_eq(blx_cluster_join(&join, &one.error), 0, "%s", one.error.message);
	blx_free(text);
	one_start(&learner);
	deed.sender = &learner;
	learner.client = blx_node_client(learner.node);
	one_wait_for_version(&learner);
}

static void end(void)
{
	one_stop(&learner);
	one_finish(&one);
}

static void shard(void)
{
	one_shard(&one, "/s", "1,2");
	(void)one_path_in(&one, "/s", 1, 0, paths[1]);
	(void)one_path_in(&one, "/s", 2, 0, paths[2]);
}

/* Puts the value into both groups. */
static int commit_both(blx_client *client, const char *value, uint32_t timeout_ms)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&txn);
	unsigned i;

	for (i = 1; rv == 0 && i <= 2; i++) {
		rv = blx_txn_put(txn, paths[i], value, strlen(value));
	}
	opts.timeout_ms = timeout_ms;
	rv = rv != 0 ? rv : blx_txn_commit(client, txn, &opts, NULL, NULL);
	blx_txn_free(txn);
	return rv;
}

/* ---- commands that the protocol would not send ---- */

static struct blx__group *sender_group(void)
{
	return blx__node_shards(deed.sender->node->node)->system;
}

/* Runs cb on the sender's loop, and waits until the deed is done. */
static void do_deed(void (*cb)(struct blx__post *post))
{
	cr_assert_eq(sem_init(&deed.done, 0, 0), 0);
	blx__post_init(&deed.post, cb, NULL);
	blx__env_post(blx__group_env(sender_group()), &deed.post);
	while (sem_wait(&deed.done) != 0) {
	}
	cr_assert_eq(sem_destroy(&deed.done), 0);
}

static void on_answer(const struct blx__response *response, void *data, uint64_t tag)
{
	(void)data;
	(void)tag;
	deed.code = response->code;
	(void)sem_post(&deed.done);
}

static void send_command(struct blx__post *post)
{
	struct blx__command write = {.session = 7,
		.session_born_ms = (uint64_t)blx__group_time_ms(sender_group()),
		.seq = 1};
	struct blx__errand_opts opts = {.owner = sender_group(),
		.group = deed.group,
		.timeout_ms = ONE_LONG_MS,
		.write = &write,
		.cb = on_answer};

	(void)post;
	if (!blx__errand_command(&opts, &deed.command)) {
		on_answer(&(struct blx__response){.code = BLX_ENOMEM}, NULL, 0);
	}
}

/* Returns the code of the answer. */
static int sends(unsigned group, struct blx__ledger_command command)
{
	deed.group = group;
	deed.command = command;
	do {
		do_deed(send_command);
	} while (deed.code == BLX_ENOQUORUM); /* a beat was late */
	return deed.code;
}

/* Says that it leads group 9, which is full. The call after it shows that the beat has arrived. */
static void send_beat(struct blx__post *post)
{
	struct blx__group *group = sender_group();
	struct blx__group_report report = {.term = 1000, .keys = 1000000};
	uint8_t open[BLX__GROUPS_MAX / 8] = {0};
	struct blx__buf beat = {0};

	blx__put_varint(&beat, 0);
	blx__put_varint(&beat, 0);
	blx__buf_append(&beat, open, sizeof open);
	blx__put_u8(&beat, 9);
	blx__group_report_put(&beat, &report);
	(void)blx__peers_send(blx__group_info(group)->peers, blx__group_info(group)->leader,
		BLX__KIND_BEAT, beat.data, beat.len);
	blx__buf_finish(&beat);
	deed.group = BLX__SYSTEM_GROUP;
	deed.command = (struct blx__ledger_command){.verb = BLX__VERB_NOTHING};
	send_command(post);
}

Test(shard_abuse, a_learner_takes_no_step_of_a_transaction, .init = begin_with_learner, .fini = end)
{
	struct blx__attempt attempt = {.id = 5, .deadline_ms = UINT32_MAX, .home = 1};
	uint8_t entry[BLX__FINISH_LEN] = {0};
	struct blx__ledger_command part = {.attempt = attempt, .digest = 1, .version = 1000};
	struct blx__buf bytes = {0};
	struct blx__txn txn;

	shard();
	blx__txn_init(&txn);
	blx__txn_encode(&txn, &bytes);
	part.txn = (struct blx__span){bytes.data, bytes.len};

	part.verb = BLX__VERB_PREPARE;
	cr_assert_eq(sends(2, part), BLX__ELOCKED);
	part.verb = BLX__VERB_DECIDE;
	cr_assert_eq(sends(1, part), BLX__ELOCKED);
	part.verb = BLX__VERB_ASK;
	cr_assert_eq(sends(1, part), BLX_EPERM);
	part.verb = BLX__VERB_FINISH;
	part.bytes = (struct blx__span){entry, sizeof entry};
	cr_assert_eq(sends(2, part), BLX_EPERM);

	blx__buf_finish(&bytes);
	blx__txn_finish(&txn);
}

static struct blx__subject forged;

static void send_own_put(struct blx__post *post)
{
	struct blx__errand_opts opts = {.owner = sender_group(),
		.group = deed.group,
		.timeout_ms = ONE_LONG_MS,
		.subject = &forged,
		.cb = on_answer};
	struct blx__buf body = {0};
	struct blx__txn txn;

	(void)post;
	blx__txn_init(&txn);
	txn_add(&txn, BLX__TXN_PUT, paths[deed.group], "eu");
	blx__command_of_own(&txn, &body);
	blx__txn_finish(&txn);
	if (!blx__errand_start(&opts, BLX__OP_WRITE, &body)) {
		on_answer(&(struct blx__response){.code = BLX_ENOMEM}, NULL, 0);
	}
}

Test(shard_abuse, a_learner_writes_as_its_agent_whichever_subject_it_names,
	.init = begin_with_learner, .fini = end)
{
	shard();
	strcpy(paths[0], "/anything");

	for (deed.group = 0; deed.group < 2; deed.group++) {
		for (forged = (struct blx__subject){.is_admin = true};
			forged.kind <= BLX__SUBJECT_CLIENT; forged.kind++) {
			do {
				do_deed(send_own_put);
			} while (deed.code == BLX_ENOQUORUM); /* a beat was late */
			cr_assert_eq(deed.code, BLX_EPERM, "%u, %u: %d", deed.group, forged.kind,
				deed.code);
		}
	}
}

static void look_at_catalog(struct blx__post *post)
{
	struct blx__catalog *catalog = blx__group_info(sender_group())->catalog;
	struct blx__key key;

	(void)post;
	(void)blx__path_parse(paths[1], strlen(paths[1]), key.bytes, &key.len, NULL, NULL);
	deed.code = blx__catalog_is_whole(catalog) && blx__catalog_get(catalog, &key) != NULL;
	(void)sem_post(&deed.done);
}

Test(shard_abuse, a_learner_follows_the_groups_of_services_and_gains_no_trust,
	.init = begin_with_learner, .fini = end)
{
	const struct timespec step = {.tv_nsec = 2000000};
	struct blx__ledger_command ask = {
		.verb = BLX__VERB_ASK, .attempt = {.id = 5, .deadline_ms = UINT32_MAX, .home = 1}};
	unsigned left = ONE_LONG_MS / 2;

	one_shard(&one, "/:services", "1,2");
	(void)one_put(
		&one, one_path_in(&one, "/:services", 1, 0, paths[1]), "{\"state\":\"Stopped\"}");

	for (do_deed(look_at_catalog); deed.code == 0; do_deed(look_at_catalog)) {
		cr_assert(--left > 0, "the catalog of the learner lacks the service");
		(void)nanosleep(&step, NULL); /* no watch reports the catalog */
	}
	cr_assert_eq(sends(1, ask), BLX_EPERM);
}

/* A member names no subject until it has applied the entry that raised the cluster's version. */
Test(shard_abuse, a_member_that_names_no_subject_writes_in_its_own_name, .init = begin_with_learner,
	.fini = end)
{
	strcpy(paths[0], "/:zones/b");

	do {
		do_deed(send_own_put);
	} while (deed.code == BLX_ENOQUORUM); /* a beat was late */
	cr_assert_eq(deed.code, 0);
	one_wait_for(&one, "/:zones/b", "eu");
}

Test(shard_abuse, a_learner_delegates_its_transactions, .init = begin_with_learner, .fini = end)
{
	char value[16];
	unsigned i = 0;

	shard();
	one_shard_begin(&one, "/s", "2,3");
	do {
		(void)snprintf(value, sizeof value, "<%u>", i++);
		cr_assert_eq(commit_both(learner.client, value, ONE_LONG_MS), 0);
	} while (!one_shard_is_done(&one, "/s"));

	cr_assert_eq(commit_both(learner.client, "last", ONE_LONG_MS), 0);
	for (i = 1; i <= 2; i++) {
		blx_read_opts opts = BLX_READ_OPTS_INIT;
		blx_value *got;

		opts.timeout_ms = ONE_LONG_MS;
		opts.consistency = BLX_READ_LINEARIZABLE;
		cr_assert_eq(blx_get(learner.client, paths[i], &opts, &got, NULL, NULL), 0);
		cr_assert_eq(blx_value_len(got), 4);
		cr_assert_arr_eq(blx_value_data(got), "last", 4);
		blx_value_free(got);
	}
}

Test(shard_abuse, no_gate_closes_before_the_first_map, .init = begin_with_learner, .fini = end)
{
	struct blx__ledger_command close = {.verb = BLX__VERB_CLOSE, .id = 1};

	cr_assert_eq(sends(BLX__SYSTEM_GROUP, close), BLX__ELOCKED);
	shard();
	cr_assert_eq(sends(BLX__SYSTEM_GROUP, close), 0); /* as for its cuts */
}

Test(shard_abuse, the_reports_of_a_learner_do_not_count, .init = begin_with_learner, .fini = end)
{
	shard();

	do_deed(send_beat);
	cr_assert_eq(deed.code, 0);

	cr_assert_eq(blx_node_stop(one.node, 0, NULL), 0);
	cr_assert_eq(blx__node_shards(one.node->node)->reports[9].keys, 0);
}

/* Says that it leads groups 0 and 1. The call after it shows that this has arrived. */
static void send_heartbeats(struct blx__post *post)
{
	struct blx__group *group = sender_group();
	struct raft_message message = {
		.type = RAFT_IO_APPEND_ENTRIES, .append_entries = {.term = 1000}};
	struct blx__frame frame = {.kind = BLX__KIND_RAFT};
	struct blx__buf bytes = {0};

	(void)blx__wire_put(&bytes, &message, 0, 0);
	frame.payload = bytes.data;
	frame.len = bytes.len;
	for (frame.id = 0; frame.id <= 1; frame.id++) {
		(void)blx__peers_send_frame(
			blx__group_info(group)->peers, blx__group_info(group)->leader, &frame);
	}
	blx__buf_finish(&bytes);
	deed.group = BLX__SYSTEM_GROUP;
	deed.command = (struct blx__ledger_command){.verb = BLX__VERB_NOTHING};
	send_command(post);
}

static void read_terms(struct blx__post *post)
{
	struct blx__shards *shards = blx__node_shards(one.node->node);

	(void)post;
	deed.code = (int)(blx__group_term(shards->system) +
			  blx__group_term(shards->replicas[1]->group));
	(void)sem_post(&deed.done);
}

Test(shard_abuse, a_learner_leads_no_group, .init = begin_with_learner, .fini = end)
{
	shard();

	do_deed(send_heartbeats);
	cr_assert_eq(deed.code, 0);

	deed.sender = &one;
	do_deed(read_terms);
	cr_assert(deed.code < 1000);
}

/* ---- readers ---- */

static atomic_bool is_over;
static atomic_uint reads;

static void abort_part(uint64_t id)
{
	uint8_t entry[BLX__FINISH_LEN] = {0};

	blx__store_u64(entry, id);
	(void)sends(2, (struct blx__ledger_command){
			       .verb = BLX__VERB_FINISH, .bytes = {entry, sizeof entry}});
}

/* Each reader takes the lock before the one before it ends, as many clients do by chance. */
static void *read_in_relays(void *data)
{
	const struct blx__buf *txn = data;
	struct blx__ledger_command part = {.verb = BLX__VERB_PREPARE,
		.attempt = {.id = 1, .home = 1},
		.digest = 1,
		.version = 1000,
		.txn = {txn->data, txn->len}};

	while (!atomic_load(&is_over)) {
		part.attempt.id++;
		atomic_fetch_add(&reads, sends(2, part) == 0);
		abort_part(part.attempt.id - 1);
	}
	return NULL;
}

static void wait_for_reads(void)
{
	unsigned goal = atomic_load(&reads) + 2;

	while (atomic_load(&reads) < goal) {
		(void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
	}
}

Test(shard_abuse, readers_do_not_starve_writers, .init = begin, .fini = end)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__txn_line get = {.kind = BLX__TXN_GET, .key = key};
	struct blx__buf bytes = {0};
	struct blx__txn txn;
	pthread_t reader;

	shard();
	cr_assert_eq(blx__path_parse(paths[2], strlen(paths[2]), key, &get.key_len, NULL, NULL), 0);
	blx__txn_init(&txn);
	cr_assert_eq(blx__txn_add(&txn, &get), 0);
	blx__txn_encode(&txn, &bytes);
	cr_assert_eq(pthread_create(&reader, NULL, read_in_relays, &bytes), 0);

	opts.timeout_ms = ONE_LONG_MS;
	wait_for_reads();
	cr_assert_eq(blx_put(one.client, paths[2], "1", 1, &opts, NULL, NULL), 0);
	wait_for_reads();
	cr_assert_eq(commit_both(one.client, "2", opts.timeout_ms), 0);
	wait_for_reads();

	atomic_store(&is_over, true);
	cr_assert_eq(pthread_join(reader, NULL), 0);
	blx__buf_finish(&bytes);
	blx__txn_finish(&txn);
}
