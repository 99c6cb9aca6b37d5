/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/verdict.h"

#include "client/kit/change.h"
#include "client/kit/load.h"
#include "client/kit/status.h"
#include "core/base/mem.h"
#include "core/os/cancel.h"

#include <blixard/service.h>
#include <stdio.h>
#include <string.h>

/* A replica that lags never confirms, so the check takes this long there. */
#define CHECK_MS 500

void blx__verdict_reader_check_replica(struct blx__verdict_reader *reader)
{
	blx_staleness staleness = BLX_STALENESS_INIT;
	uint32_t half_ms = blx__left_ms(reader->until_ns) / 2 + 1;
	json_t *status = NULL;

	(void)blx__cancel_keep(blx_staleness_get(
		reader->client, NULL, half_ms < CHECK_MS ? half_ms : CHECK_MS, &staleness, NULL));
	reader->flags = staleness.is_stale ? BLX_VERDICT_OUTDATED : 0;
	if (staleness.host_lease_expired &&
		blx__cancel_keep(blx__status_load(
			reader->client, blx__left_ms(reader->until_ns), &status, NULL)) == 0) {
		const char *name = json_string_value(json_object_get(status, "name"));

		(void)snprintf(
			reader->lapsed, sizeof reader->lapsed, "%s", name != NULL ? name : "");
		json_decref(status);
	}
}

/* Returns the record of a node that is not sound, which the caller frees. Otherwise NULL. */
static struct blx__host *load_unsound(struct blx__verdict_reader *reader, const char *name)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = blx__left_ms(reader->until_ns)};
	struct blx__host *node =
		json_object_get(reader->sound, name) == NULL ? blx__calloc(1, sizeof *node) : NULL;

	if (node == NULL) {
		return NULL;
	}
	if (blx__cancel_keep(blx__record_load(
		    reader->client, BLX_RECORD_HOST, name, &opts, node, NULL, NULL)) == 0) {
		blx__free(node->extra);
		if (blx__node_condition_of(node) != BLX__NODE_SOUND) {
			return node;
		}
	}
	blx__free(node);
	reader->sound = reader->sound != NULL ? reader->sound : json_object();
	(void)json_object_set_new_nocheck(reader->sound, name, json_null());
	return NULL;
}

static int decide(struct blx__verdict_reader *reader, struct blx__service_facts facts,
	struct blx__verdict_words words, char ret_cause[BLX_CAUSE_SIZE])
{
	bool needs_node = facts.is_wanted && facts.has_host;
	BLX__CLEANUP_FREE struct blx__host *node =
		needs_node ? load_unsound(reader, words.host) : NULL;
	bool has_lapsed = needs_node && strcmp(words.host, reader->lapsed) == 0;
	enum blx__verdict_cause cause = blx__verdict_decide(facts, blx__node_condition_of(node),
		reader->flags | (has_lapsed ? BLX_VERDICT_LEASE_EXPIRED : 0));

	words.node = node;
	blx__verdict_explain(cause, facts, &words, ret_cause);
	return blx__verdict_of(cause);
}

int blx__verdict_read(struct blx__verdict_reader *reader, const struct blx__service *service,
	char ret_cause[BLX_CAUSE_SIZE])
{
	return decide(reader, blx__service_facts_of(service),
		(struct blx__verdict_words){blx__service_host(service), service->detail},
		ret_cause);
}

int blx__verdict_read_vm(struct blx__verdict_reader *reader, const struct blx__vm *vm,
	char ret_cause[BLX_CAUSE_SIZE])
{
	return decide(reader, blx__vm_facts_of(vm),
		(struct blx__verdict_words){vm->host_node, vm->detail}, ret_cause);
}

void blx__verdict_reader_finish(struct blx__verdict_reader *reader)
{
	json_decref(reader->sound);
	reader->sound = NULL;
}
