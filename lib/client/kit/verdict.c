/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/verdict.h"

#include "client/kit/change.h"
#include "client/kit/group_age.h"
#include "client/kit/load.h"
#include "client/kit/status.h"
#include "core/base/mem.h"
#include "core/os/cancel.h"
#include "store/request/currency.h"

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
	const char *name;
	int rv = blx__cancel_keep(blx_staleness_get(
		reader->client, NULL, half_ms < CHECK_MS ? half_ms : CHECK_MS, &staleness, NULL));

	reader->is_checked = true;
	if (blx__cancel_keep(blx__status_load(
		    reader->client, blx__left_ms(reader->until_ns), &status, NULL)) != 0) {
		reader->flags = BLX_VERDICT_OUTDATED;
		return;
	}
	staleness.is_stale = rv == 0 ? staleness.is_stale
				     : blx__currency_is_outdated(blx__currency_decode(status));
	reader->flags = staleness.is_stale ? BLX_VERDICT_OUTDATED : 0;
	name = json_string_value(json_object_get(status, "name"));
	(void)snprintf(reader->lapsed, sizeof reader->lapsed, "%s",
		staleness.host_lease_expired && name != NULL ? name : "");
	reader->group_limit_ms = blx__group_age_limit_ms(status);
	json_decref(status);
}

/* Sets *ret_node to the record, unless the node is known to be sound. The caller frees it. */
static struct blx__node_facts read_node(
	struct blx__verdict_reader *reader, const char *name, struct blx__host **ret_node)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = blx__left_ms(reader->until_ns)};
	const json_t *known = json_object_get(reader->sound, name);
	BLX__CLEANUP_FREE struct blx__host *node = NULL;
	struct blx__node_facts facts = {.condition = BLX__NODE_SOUND,
		.member = json_integer_value(json_array_get(known, 0)),
		.lease_epoch = json_integer_value(json_array_get(known, 1))};
	blx_read_info info = BLX_READ_INFO_INIT;
	int rv;

	if (known != NULL) {
		return facts;
	}
	node = blx__calloc(1, sizeof *node);
	rv = node == NULL ? BLX_ENOMEM
			  : blx__cancel_keep(blx__record_load_with_info(reader->client,
				    BLX_RECORD_HOST, name, &opts, node, NULL, &info, NULL));
	/* A refusal does not tell the age of the replica. */
	if ((rv == BLX_EPERM || info.age_ms > BLX__AGE_SUSPECT_MS) && !reader->is_checked) {
		blx__verdict_reader_check_replica(reader);
	}
	if (rv != 0) {
		return (struct blx__node_facts){
			.condition = rv == BLX_EPERM                          ? BLX__NODE_IGNORED
				     : rv == BLX_ENOENT || rv == BLX_ENOVALUE ? BLX__NODE_MISSING
									      : BLX__NODE_UNREAD};
	}
	blx__free(node->extra);
	facts = blx__node_facts_of(node);
	if (facts.condition == BLX__NODE_SOUND) {
		reader->sound = reader->sound != NULL ? reader->sound : json_object();
		(void)json_object_set_new_nocheck(reader->sound, name,
			json_pack(
				"[I, I]", (json_int_t)facts.member, (json_int_t)facts.lease_epoch));
	}
	*ret_node = node;
	node = NULL;
	return facts;
}

static int decide(struct blx__verdict_reader *reader, struct blx__service_facts facts,
	struct blx__verdict_words words, uint32_t flags, char ret_cause[BLX_CAUSE_SIZE])
{
	bool needs_node = facts.is_wanted && facts.has_host;
	BLX__CLEANUP_FREE struct blx__host *node = NULL;
	struct blx__node_facts node_facts =
		needs_node ? read_node(reader, words.host, &node) : blx__node_facts_of(NULL);
	bool has_lapsed = needs_node && strcmp(words.host, reader->lapsed) == 0;
	enum blx__verdict_cause cause = blx__verdict_decide(facts, node_facts,
		flags | reader->flags | (has_lapsed ? BLX_VERDICT_LEASE_EXPIRED : 0));

	words.node = node;
	blx__verdict_explain(cause, facts, node_facts, &words, ret_cause);
	reader->is_starting =
		blx__verdict_for(cause, facts, BLX_VERDICT_ALLOW_START) != blx__verdict_of(cause);
	return blx__verdict_of(cause);
}

int blx__verdict_read(struct blx__verdict_reader *reader, const struct blx__service *service,
	char ret_cause[BLX_CAUSE_SIZE])
{
	return decide(reader, blx__service_facts_of(service),
		(struct blx__verdict_words){blx__service_host(service), service->detail}, 0,
		ret_cause);
}

int blx__verdict_read_named(struct blx__verdict_reader *reader, const char *name,
	const struct blx__service *service, char ret_cause[BLX_CAUSE_SIZE])
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = blx__left_ms(reader->until_ns)};
	int rv = blx__group_age_check(reader->client, &opts, name, reader->group_limit_ms);

	return decide(reader, blx__service_facts_of(service),
		(struct blx__verdict_words){blx__service_host(service), service->detail},
		blx__cancel_keep(rv) != 0 ? BLX_VERDICT_OUTDATED : 0, ret_cause);
}

int blx__verdict_read_vm(struct blx__verdict_reader *reader, const struct blx__vm *vm,
	char ret_cause[BLX_CAUSE_SIZE])
{
	return decide(reader, blx__vm_facts_of(vm),
		(struct blx__verdict_words){vm->host_node, vm->detail}, 0, ret_cause);
}

void blx__verdict_reader_finish(struct blx__verdict_reader *reader)
{
	json_decref(reader->sound);
	reader->sound = NULL;
}
