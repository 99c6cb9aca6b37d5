/* SPDX-License-Identifier: Apache-2.0 */
#include "meddler.h"

#include "cluster.h"
#include "store/record/table/fields.h"
#include "store/record/rule/rule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef unsigned long long ull;

static void line(
	struct blx__txn *txn, uint8_t kind, const char *dir, const char *name, uint64_t revision)
{
	char key[128];
	size_t len = (size_t)snprintf(key, sizeof key, "%s", dir);
	struct blx__txn_line op = {.kind = kind, .key = (const uint8_t *)key, .revision = revision};

	if (name[0] != '\0') {
		key[len++] = '\0'; /* the separator of keys */
		len += (size_t)snprintf(key + len, sizeof key - len, "%s", name);
	}
	op.key_len = len;
	(void)blx__txn_add(txn, &op);
}

/* As blx_service_remove() has it. */
static bool remove_one(const struct sim_member *member, const char *name, struct blx__txn *txn)
{
	struct blx__service *service = calloc(1, sizeof *service);
	uint64_t revision = sim_record_read(member, BLX_RECORD_SERVICE, name, service);
	bool rests = revision != 0 && blx__service_is_at_rest(service);

	if (rests) {
		line(txn, BLX__TXN_IF_REVISION, ":services", name, revision);
		line(txn, BLX__TXN_DELETE, ":services", name, 0);
		line(txn, BLX__TXN_DELETE, ":placement", name, 0);
	}
	free(service);
	return rests;
}

/* As blx_service_adopt() has it. */
static bool adopt(struct blx__rng *rng, const struct sim_member *member, const char *name,
	const char *node, struct blx__txn *txn)
{
	struct blx__service *service = calloc(1, sizeof *service);
	bool is_new = sim_record_read(member, BLX_RECORD_SERVICE, name, service) == 0;

	if (is_new) {
		sim_service_set_unit(service, name);
		(void)snprintf(service->node, BLX_NAME_SIZE, "%s", node);
		(void)snprintf(service->owner, BLX_NAME_SIZE, "%s", node);
		(void)snprintf(service->seen_node, BLX_NAME_SIZE, "%s", node);
		service->wanted = BLX_SERVICE_RUNNING;
		if (blx__rng_below(rng, 2) == 0) { /* or by a put that says nothing of it */
			service->stop_timeout = service->stop_agreed = 100;
		}
		sim_record_put(txn, BLX_RECORD_SERVICE, name, service, 0);
	}
	free(service);
	return is_new;
}

/* As blx_service_reassign() has it, but that any node will do. */
static bool reassign(const struct sim_member *member, const char *name, struct blx__txn *txn)
{
	struct blx__service *service = calloc(1, sizeof *service);
	uint64_t revision = sim_record_read(member, BLX_RECORD_SERVICE, name, service);
	bool may = revision != 0 && service->owner[0] != '\0' && service->migration[0] == '\0';
	int unit = sim_unit_number(name); /* -1: a VM */

	if (may && unit >= 0 && revision > member->cluster->copies.reassigned[unit]) {
		member->cluster->copies.reassigned[unit] = revision;
	}
	if (may) {
		service->owner[0] = '\0';
		service->seen = BLX_SERVICE_UNKNOWN;
		sim_record_put(txn, BLX_RECORD_SERVICE, name, service, revision);
	}
	free(service);
	return may;
}

static void forge_field(struct blx__rng *rng, const char *node, struct blx__service *service)
{
	switch (blx__rng_below(rng, 8)) {
	case 0:
		service->state = (int)blx__rng_below(rng, 7);
		break;
	case 1:
		(void)snprintf(service->node, BLX_NAME_SIZE, "%s", node);
		break;
	case 2:
		*(service->lease_epoch != 0 ? &service->lease_epoch : &service->epoch) =
			(int64_t)blx__rng_below(rng, 1000);
		break;
	case 3:
		(void)snprintf(service->owner, BLX_NAME_SIZE, "%s", node);
		break;
	case 4:
		service->seen = BLX_SERVICE_STOPPED;
		break;
	case 5:
		(void)snprintf(service->seen_node, BLX_NAME_SIZE, "%s", node);
		break;
	case 6:
		service->stop_agreed = 1;
		break;
	default:
		if (!blx__service_is_at_rest(service)) { /* or it may have that one */
			(void)snprintf(service->unit, sizeof service->unit, "u%u.service",
				(unsigned)blx__rng_below(rng, SIM_SERVICES));
		}
		break;
	}
}

/* A plain put, with one field that is as somebody would like it. */
static bool forge(struct blx__rng *rng, const struct sim_member *member, const char *name,
	const char *node, struct blx__txn *txn)
{
	struct blx__service *service = calloc(1, sizeof *service);
	uint64_t revision = sim_record_read(member, BLX_RECORD_SERVICE, name, service);

	if (revision != 0) {
		forge_field(rng, node, service);
		sim_record_put(txn, BLX_RECORD_SERVICE, name, service, revision);
	}
	free(service);
	return revision != 0;
}

static void forge_placement(struct blx__rng *rng, const char *name, struct blx__txn *txn)
{
	char key[32] = ":placement";
	struct blx__txn_line op = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)key,
		.key_len = 11 + strlen(name),
		.value = (const uint8_t *)"A",
		.value_len = 1};

	memcpy(key + 11, name, strlen(name));
	op.kind = blx__rng_below(rng, 2) == 0 ? BLX__TXN_PUT : BLX__TXN_DELETE;
	(void)blx__txn_add(txn, &op);
}

static void forge_migration(
	struct blx__rng *rng, const struct sim_meddling *what, struct blx__txn *txn)
{
	struct blx__migration *migration = calloc(1, sizeof *migration);
	uint64_t revision =
		sim_record_read(what->member, BLX_RECORD_MIGRATION, what->id, migration);

	if (revision != 0 && blx__rng_below(rng, 2) == 0) {
		migration->state = (int)blx__rng_below(rng, 5);
		sim_record_put(txn, BLX_RECORD_MIGRATION, what->id, migration, revision);
	} else {
		line(txn, BLX__TXN_DELETE, ":migrations", what->id, 0);
	}
	free(migration);
}

/* Of a node: without its record, or with another lease or member there, nobody would know until
 * when its host may run what it has. */
static void forge_node(struct blx__rng *rng, const struct sim_meddling *what, struct blx__txn *txn)
{
	struct blx__host *info = calloc(1, sizeof *info);
	uint64_t revision = sim_record_read(what->member, BLX_RECORD_HOST, what->node, info);

	switch (blx__rng_below(rng, 6)) {
	case 0:
		line(txn, BLX__TXN_DELETE_TREE, ":nodes", "", 0);
		break;
	case 1:
	case 2:
		line(txn, BLX__TXN_DELETE, ":nodes", what->node, 0);
		break;
	case 3:
		memset(info, 0, sizeof *info); /* a put that names no lease */
		sim_record_put(txn, BLX_RECORD_HOST, what->node, info, revision);
		break;
	case 4:
		info->member = (int64_t)blx__rng_below(rng, 8);
		sim_record_put(txn, BLX_RECORD_HOST, what->node, info, revision);
		break;
	default:
		info->lease = (int64_t)blx__rng_below(rng, 1500);
		sim_record_put(txn, BLX_RECORD_HOST, what->node, info, revision);
		break;
	}
	free(info);
}

bool sim_meddle(struct blx__rng *rng, const struct sim_meddling *what, struct blx__txn *txn)
{
	switch (blx__rng_below(rng, 14)) {
	case 0:
	case 1:
	case 2:
		return remove_one(what->member, what->service, txn);
	case 3:
		return adopt(rng, what->member, what->service, what->node, txn);
	case 4:
		return reassign(what->member, what->service, txn);
	case 5:
		line(txn, BLX__TXN_DELETE, ":services", what->service, 0);
		return true;
	case 6:
		line(txn, BLX__TXN_DELETE_TREE, ":services", "", 0);
		return true;
	case 7:
		forge_placement(rng, what->service, txn);
		return true;
	case 8:
		forge_migration(rng, what, txn);
		return true;
	case 9:
	case 10:
	case 11:
		forge_node(rng, what, txn);
		return true;
	default:
		return forge(rng, what->member, what->service, what->node, txn);
	}
}
