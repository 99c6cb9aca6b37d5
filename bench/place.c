/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Placement: one request with five constraints among many nodes with ten
 * reservations each, and ten thousand one after the other on a thousand nodes.
 * Then the same request after each change of a store, with an update of the model.
 *
 *	place DIR
 */
#include "clock.h"
#include "support/port.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <string.h>

#define USES    10
#define ROUNDS  500
#define PLACED  10000
#define PLACES  1000

#define STORED  10000 /* nodes in the store */
#define CHANGES 2000
#define BATCH   100

static const char constraints[] = "[{\"kind\":\"label-in\",\"key\":\"disk\",\"values\":[\"ssd\"]},"
				  "{\"kind\":\"capability\",\"values\":[\"kvm\"]},"
				  "{\"kind\":\"apart-from\",\"values\":[\"v0-1\",\"v8-3\"]},"
				  "{\"kind\":\"max-per-node\",\"key\":\"web\",\"limit\":3},"
				  "{\"kind\":\"spread\",\"key\":\"zone\",\"limit\":5000}]";

static size_t node_json(unsigned i, char ret_json[256])
{
	return (size_t)snprintf(ret_json, 256,
		"{\"cpu\":64000,\"memory\":262144,\"zone\":\"z%u\",\"capabilities\":[\"kvm\"],"
		"\"labels\":{\"disk\":\"%s\",\"rack\":\"r%u\"},\"lease\":86400000}",
		i % 5, i % 2 == 0 ? "ssd" : "hdd", i % 40);
}

static void add_node(blx_place_model *model, const char *name, unsigned i)
{
	blx_record *host;
	char json[256];
	size_t len = node_json(i, json);

	if (blx_record_create(BLX_RECORD_HOST, json, len, &host, NULL) != 0 ||
		blx_place_model_add_node(model, name, host, NULL) != 0) {
		exit(1);
	}
	blx_record_free(host);
}

static blx_place_model *model_of(unsigned nodes, unsigned uses)
{
	blx_place_model *model;
	char name[32];
	unsigned i;
	unsigned k;

	if (blx_place_model_create(&model) != 0) {
		exit(1);
	}
	for (i = 0; i < nodes; i++) {
		(void)snprintf(name, sizeof name, "n%05u", i);
		add_node(model, name, i);
		for (k = 0; k < uses; k++) {
			char own[32];
			blx_place_use use = {.size = sizeof use,
				.name = own,
				.group = k == 0 ? "web" : "other",
				.cpu = 100 + (i * 31 + k * 17) % 900,
				.memory = 1024};

			(void)snprintf(own, sizeof own, "v%u-%u", i, k);
			(void)blx_place_model_add_use(model, name, &use, NULL);
		}
	}
	return model;
}

static void bench_one(unsigned nodes)
{
	static uint32_t us[ROUNDS];
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	blx_place_model *model = model_of(nodes, USES);
	unsigned i;

	request.name = "new";
	request.group = "web";
	request.cpu = 500;
	request.memory = 512;
	request.constraints = constraints;
	for (i = 0; i < ROUNDS; i++) {
		uint64_t began = bench_ns();
		blx_place_plan *plan;

		if (blx_place(model, &request, &plan, NULL) != 0) {
			exit(1);
		}
		us[i] = (uint32_t)((bench_ns() - began) / 1000);
		blx_place_plan_free(plan);
	}
	printf("{\"what\":\"place\",\"nodes\":%u,\"constraints\":5,\"uses_a_node\":%d,"
	       "\"p50_us\":%u,"
	       "\"p99_us\":%u}\n",
		nodes, USES, bench_permille(us, ROUNDS, 500), bench_permille(us, ROUNDS, 990));
	blx_place_model_free(model);
}

/* Each placed one is in the way of the next. */
static void bench_many(void)
{
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	blx_place_model *model = model_of(PLACES, 0);
	uint64_t began = bench_ns();
	char name[32];
	unsigned i;

	request.cpu = 500;
	request.memory = 1024;
	for (i = 0; i < PLACED; i++) {
		blx_place_use use = {.size = sizeof use, .name = name, .cpu = 500, .memory = 1024};
		blx_place_plan *plan;

		(void)snprintf(name, sizeof name, "p%u", i);
		if (blx_place(model, &request, &plan, NULL) != 0 ||
			blx_place_model_add_use(model, blx_place_plan_node(plan), &use, NULL) !=
				0) {
			exit(1);
		}
		blx_place_plan_free(plan);
	}
	printf("{\"what\":\"place many\",\"nodes\":%d,\"placed\":%d,\"ms\":%.0f}\n", PLACES, PLACED,
		(double)(bench_ns() - began) / 1e6);
	blx_place_model_free(model);
}

/* ---- with a store -------------------------------------------------------------------- */

static blx_error error = BLX_ERROR_INIT;

static void check(int code)
{
	if (code != 0) {
		fprintf(stderr, "bench: %s: %s\n", blx_strerror(code), error.message);
		exit(1);
	}
}

static blx_node *start(const char *dir)
{
	char address[32];
	blx_member member = {"a", address};
	blx_init_opts init = BLX_INIT_OPTS_INIT;
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_node *node;

	(void)snprintf(address, sizeof address, "127.0.0.1:%u", free_port());
	init.data_dir = opts.data_dir = dir;
	init.name = "a";
	init.members = &member;
	init.members_count = 1;
	check(blx_cluster_init(&init, &error));
	check(blx_node_create(&opts, &node, &error));
	check(blx_node_start(node, &error));
	return node;
}

/* An even number is a node, and an odd one a reservation. shift changes the records. */
static void put_records(blx_client *client, unsigned first, unsigned count, unsigned shift)
{
	char path[64];
	char json[256];
	blx_txn *txn;
	unsigned i;

	check(blx_txn_create(&txn));
	for (i = first; i < first + count; i++) {
		(void)snprintf(path, sizeof path,
			i % 2 == 0 ? "/:nodes/n%05u" : "/:reservations/v%u-1", i / 2);
		if (i % 2 == 0) {
			(void)node_json(i / 2 + shift, json);
		} else {
			(void)snprintf(json, sizeof json,
				"{\"state\":\"Bound\",\"node\":\"n%05u\",\"group\":\"web\","
				"\"cpu\":%u,\"memory\":1024}",
				(i / 2 + shift) % STORED, 100 + i % 900);
		}
		check(blx_txn_put(txn, path, json, strlen(json)));
	}
	check(blx_txn_commit(client, txn, NULL, NULL, &error));
	blx_txn_free(txn);
}

static void fill(blx_client *client)
{
	unsigned i;

	/* The nodes have no members, and must not fail during the run. */
	check(blx_put(client, "/:config/health.failed_after", "3600s", 5, NULL, NULL, &error));
	check(blx_put(client, "/:config/health.degraded_after", "3000s", 5, NULL, NULL, &error));
	for (i = 0; i < 2 * STORED; i += BATCH) {
		put_records(client, i, BATCH, 0);
	}
}

/* The time of the write itself does not count. */
static void bench_store(const char *dir)
{
	static uint32_t update_us[CHANGES];
	static uint32_t us[CHANGES];
	blx_place_request request = {.size = sizeof request,
		.name = "new",
		.group = "web",
		.cpu = 500,
		.memory = 512,
		.constraints = constraints};
	blx_node *node = start(dir);
	blx_client *client = blx_node_client(node);
	blx_place_model *model;
	blx_place_plan *plan;
	uint64_t began;
	unsigned i;

	fill(client);
	began = bench_ns();
	check(blx_place_model_read(client, NULL, &model, &error));
	printf("{\"what\":\"place after a change\",\"nodes\":%d,\"read_ms\":%.1f,", STORED,
		(double)(bench_ns() - began) / 1e6);
	for (i = 0; i < CHANGES; i++) {
		put_records(client, i * 7919 % (2 * STORED), 1, i + 1);
		began = bench_ns();
		check(blx_place_model_update(client, NULL, model, &error));
		update_us[i] = (uint32_t)((bench_ns() - began) / 1000);
		check(blx_place(model, &request, &plan, &error));
		us[i] = (uint32_t)((bench_ns() - began) / 1000);
		blx_place_plan_free(plan);
	}
	printf("\"update_p50_us\":%u,\"update_p99_us\":%u,\"p50_us\":%u,\"p99_us\":%u}\n",
		bench_permille(update_us, CHANGES, 500), bench_permille(update_us, CHANGES, 990),
		bench_permille(us, CHANGES, 500), bench_permille(us, CHANGES, 990));
	blx_place_model_free(model);
	blx_node_free(node);
}

int main(int argc, char **argv)
{
	if (argc != 2) {
		fprintf(stderr, "usage: place DIR\n");
		return 2;
	}
	bench_one(100);
	bench_one(1000);
	bench_one(10000);
	bench_many();
	bench_store(argv[1]);
	return 0;
}
