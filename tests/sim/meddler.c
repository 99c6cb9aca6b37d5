/* SPDX-License-Identifier: Apache-2.0 */
#include "meddler.h"

#include "cluster.h"
#include "handles.h"
#include "store/kv/slots.h"
#include "store/machine/machine.h"
#include "store/record/table/fields.h"
#include "store/record/rule/rule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void line(struct blx__txn *txn, uint8_t kind, const char *dir, const char *name)
{
	char key[128];
	size_t len = (size_t)snprintf(key, sizeof key, "%s", dir);
	struct blx__txn_line op = {.kind = kind, .key = (const uint8_t *)key};

	if (name[0] != '\0') {
		key[len++] = '\0'; /* the separator of keys */
		len += (size_t)snprintf(key + len, sizeof key - len, "%s", name);
	}
	op.key_len = len;
	(void)blx__txn_add(txn, &op);
}

bool sim_delete(const char *dir, const char *name, struct sim_call *call)
{
	line(&call->txn, BLX__TXN_DELETE, dir, name);
	return true;
}

/* By the call, or by a put that says nothing of the stop timeout. */
static bool adopt(struct blx__rng *rng, const struct sim_meddling *what,
	struct blx__service *service, struct sim_call *call)
{
	sim_service_set_unit(service, what->service);
	if (blx__rng_below(rng, 3) != 0) {
		service->stop_timeout = 100;
		(void)snprintf(call->node, sizeof call->node, "%s", what->node);
		return sim_call_with_record(
			call, SIM_SERVICE_ADOPT, what->service, BLX_RECORD_SERVICE, service);
	}
	(void)snprintf(service->node, BLX_NAME_SIZE, "%s", what->node);
	(void)snprintf(service->owner, BLX_NAME_SIZE, "%s", what->node);
	(void)snprintf(service->seen_node, BLX_NAME_SIZE, "%s", what->node);
	service->wanted = BLX_SERVICE_RUNNING;
	sim_record_put(&call->txn, BLX_RECORD_SERVICE, what->service, service, 0);
	return true;
}

static void forge_field(
	struct blx__rng *rng, const struct sim_meddling *what, struct blx__service *service)
{
	const char *node = what->node;

	switch (blx__rng_below(rng, 9)) {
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
	case 7:
		service->shared = what->may_share && !service->shared;
		break;
	default:
		if (!blx__service_is_at_rest(service)) { /* or it may have that one */
			(void)snprintf(service->unit, sizeof service->unit, "u%u.service",
				(unsigned)blx__rng_below(rng, SIM_SERVICES));
		}
		break;
	}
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

bool sim_latest_migration(const struct sim_member *member, char ret_id[BLX_NAME_SIZE])
{
	static const char prefix[] = ":migrations\0" SIM_ID_PREFIX;
	const size_t at = sizeof ":migrations";
	struct blx__image *image = sim_catalog_pin(member);
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(
		&cursor, blx__image_tree(image), (const uint8_t *)prefix, sizeof prefix - 1);

	ret_id[0] = '\0';
	for (; blx__item_begins(item, prefix, sizeof prefix - 1);
		item = blx__cursor_next(&cursor)) {
		(void)snprintf(ret_id, BLX_NAME_SIZE, "%.*s", (int)(item->key_len - at),
			(const char *)blx__item_key(item) + at);
	}
	blx__image_unref(image);
	return ret_id[0] != '\0';
}

bool sim_put_migration(struct blx__rng *rng, const struct sim_meddling *what, const char *from,
	struct sim_call *call)
{
	struct blx__migration *migration = calloc(1, sizeof *migration);
	char id[BLX_ID_SIZE];

	(void)snprintf(migration->service, BLX_NAME_SIZE, "%s", what->service);
	(void)snprintf(migration->from, BLX_NAME_SIZE, "%s", from);
	(void)snprintf(migration->to, BLX_NAME_SIZE, "%s", what->node);
	migration->timeout = (int64_t)sim_spread(rng, 300, 6000);
	migration->started_at = migration->state_at =
		sim_member_time_ms((struct sim_member *)(uintptr_t)what->member) * 1000000;
	sim_handles_make_id(what->member->cluster->handles, id);
	blx__migration_id_mark(id, what->service);
	sim_record_put(&call->txn, BLX_RECORD_MIGRATION, id, migration, 0);
	free(migration);
	return true;
}

static bool forge_migration(
	struct blx__rng *rng, const struct sim_member *member, struct sim_call *call)
{
	struct blx__migration *migration;
	char id[BLX_NAME_SIZE];
	uint64_t revision;

	if (!sim_latest_migration(member, id)) {
		return false;
	}
	if (blx__rng_below(rng, 2) == 0) {
		return sim_delete(":migrations", id, call);
	}
	migration = calloc(1, sizeof *migration);
	revision = sim_record_read(member, BLX_RECORD_MIGRATION, id, migration);
	migration->state = (int)blx__rng_below(rng, 5);
	sim_record_put(&call->txn, BLX_RECORD_MIGRATION, id, migration, revision);
	free(migration);
	return true;
}

/* Of a node: without its record, or with another lease or member there, nobody would know until
 * when its host may run what it has. */
static void forge_node(struct blx__rng *rng, const struct sim_meddling *what, struct blx__txn *txn)
{
	struct blx__host *info = calloc(1, sizeof *info);
	uint64_t revision = sim_record_read(what->member, BLX_RECORD_HOST, what->node, info);

	switch (blx__rng_below(rng, 6)) {
	case 0:
		line(txn, BLX__TXN_DELETE_TREE, ":nodes", "");
		break;
	case 1:
	case 2:
		line(txn, BLX__TXN_DELETE, ":nodes", what->node);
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

/* revision 0: there is no such service. */
static bool meddle(struct blx__rng *rng, const struct sim_meddling *what,
	struct blx__service *service, uint64_t revision, struct sim_call *call)
{
	switch (blx__rng_below(rng, 14)) {
	case 0:
	case 1:
	case 2:
		return revision != 0 && service->owner[0] == '\0' &&
		       sim_call_on(call, SIM_SERVICE_REMOVE, what->service);
	case 3:
		return revision == 0 && adopt(rng, what, service, call);
	case 4:
		return service->owner[0] != '\0' &&
		       sim_call_at(call, SIM_SERVICE_REASSIGN, what->service, service->owner);
	case 5:
		return sim_delete(":services", what->service, call);
	case 6:
		line(&call->txn, BLX__TXN_DELETE_TREE, ":services", "");
		return true;
	case 7:
		forge_placement(rng, what->service, &call->txn);
		return true;
	case 8:
		return forge_migration(rng, what->member, call);
	case 9:
	case 10:
	case 11:
		forge_node(rng, what, &call->txn);
		return true;
	default: /* a plain put, with one field that is as somebody would like it */
		forge_field(rng, what, service);
		sim_record_put(&call->txn, BLX_RECORD_SERVICE, what->service, service, revision);
		return revision != 0;
	}
}

bool sim_meddle(struct blx__rng *rng, const struct sim_meddling *what, struct sim_call *call)
{
	struct blx__service *service = calloc(1, sizeof *service);
	uint64_t revision =
		sim_record_read(what->member, BLX_RECORD_SERVICE, what->service, service);
	bool is_due = meddle(rng, what, service, revision, call);

	free(service);
	return is_due;
}
