/* SPDX-License-Identifier: Apache-2.0 */
#include "migration/api/drain_cause.h"

#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/mem.h"
#include "core/os/cancel.h"
#include "placement/place.h"
#include "store/record/deployment/vip.h"
#include "store/record/service/data_move.h"
#include "store/record/service/movable.h"

#include <blixard/placement.h>
#include <stdio.h>
#include <string.h>

struct cause {
	blx_client *client; /* borrowed, like the next three */
	const char *node;
	const char *name;
	char *text;
	uint64_t until_ns;
	struct blx__service service;
	struct blx__migration migration;
};

static blx_read_opts read_opts(const struct cause *cause)
{
	return (blx_read_opts){sizeof(blx_read_opts), .timeout_ms = blx__left_ms(cause->until_ns)};
}

static void explain_migration(struct cause *cause)
{
	struct blx__migration *migration = &cause->migration;
	const char *detail = cause->service.detail;
	blx_read_opts opts = read_opts(cause);

	if (blx__cancel_keep(blx__record_load(cause->client, BLX_RECORD_MIGRATION,
		    cause->service.migration, &opts, migration, NULL, NULL)) == 0) {
		(void)snprintf(cause->text, BLX_ERROR_MESSAGE_SIZE,
			"%.63s: its migration to %s is %s%s%.90s", cause->name, migration->to,
			blx__record_name(BLX_RECORD_MIGRATION, "state", migration->state),
			detail[0] != '\0' ? ": " : "", detail);
		blx__record_clear(BLX_RECORD_MIGRATION, migration);
	}
}

/* Names the other node with the fewest reasons against it, unless one fits. */
static void explain_plan(struct cause *cause, const blx_place_plan *plan)
{
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;
	char reason[BLX_PLACE_REASON_SIZE] = "";
	const char *nearest = NULL;
	size_t fewest = SIZE_MAX;

	for (size_t i = 0; blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (strcmp(verdict.node, cause->node) != 0 && verdict.reasons < fewest) {
			fewest = verdict.reasons;
			nearest = verdict.node;
			(void)blx_place_plan_reason(plan, i, 0, reason);
		}
	}
	if (nearest == NULL) {
		(void)snprintf(cause->text, BLX_ERROR_MESSAGE_SIZE, "%.63s: there is no other node",
			cause->name);
	} else if (fewest > 0) {
		(void)snprintf(cause->text, BLX_ERROR_MESSAGE_SIZE,
			"%.63s fits on no other node (%.63s %.100s)", cause->name, nearest, reason);
	}
}

/* The leader does not record that it has found no target, so this plans as the leader does. */
static void explain_placement(struct cause *cause, bool copies_data)
{
	struct blx__place_request request = blx__place_request_of(cause->name, &cause->service);
	blx_read_opts opts = read_opts(cause);
	blx_place_model *model = NULL;
	blx_place_plan *plan = NULL;

	if (copies_data) {
		request.data.cause = BLX__TIE_NONE;
	}
	if (blx__cancel_keep(blx_place_model_read(cause->client, &opts, &model, NULL)) == 0) {
		(void)blx__place(model, &request, &plan, NULL);
	}
	if (plan != NULL) {
		explain_plan(cause, plan);
	}
	blx_place_plan_free(plan);
	blx_place_model_free(model);
}

/* Prefers the words of the host that has refused a copy, or failed in it. They end with the remedy,
 * for which the message has no space behind the leader's words. */
static const char *error_of(const struct blx__migration *ended)
{
	if (ended->error_reason == BLX_REASON_COPY_FAILED && ended->copy_error[0] != '\0') {
		return ended->copy_error;
	}
	return ended->copy_disks && ended->answer_reason == BLX_REASON_REFUSED ? ended->answer
									       : ended->error;
}

/* The ids of migrations begin with their time, so the service's last entry is its latest. */
static void explain_history(struct cause *cause)
{
	struct blx__migration *ended = &cause->migration;
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list *list = NULL;
	bool is_found = false;

	opts.timeout_ms = blx__left_ms(cause->until_ns);
	if (blx__cancel_keep(blx_list_children(cause->client, "/:migrated", &opts, &list, NULL)) !=
		0) {
		return;
	}
	for (size_t i = blx_list_count(list); !is_found && i-- > 0;) {
		if (blx_list_at(list, i, &entry) != 0 || !entry.has_value ||
			blx__record_parse(BLX_RECORD_MIGRATED, entry.value, entry.value_len, ended,
				NULL) != 0) {
			continue;
		}
		is_found = strcmp(ended->service, cause->name) == 0;
		if (is_found && ended->error_reason != BLX_REASON_NONE) {
			(void)snprintf(cause->text, BLX_ERROR_MESSAGE_SIZE,
				"%.63s: its last migration, to %.32s: %.133s", cause->name,
				ended->to, error_of(ended));
		}
		blx__record_clear(BLX_RECORD_MIGRATED, ended);
	}
	blx_list_free(list);
}

static void explain_local_data(struct cause *cause)
{
	BLX__CLEANUP_FREE struct blx__host *host = blx__calloc(1, sizeof *host);
	blx_read_opts opts = read_opts(cause);
	char why[BLX__DETAIL_MAX];

	if (host == NULL || blx__cancel_keep(blx__record_load(cause->client, BLX_RECORD_HOST,
				    cause->node, &opts, host, NULL, NULL)) != 0) {
		return;
	}
	if (!blx__data_may_move(cause->name, &cause->service, cause->node, why)) {
		(void)snprintf(cause->text, BLX_ERROR_MESSAGE_SIZE, "%s", why);
	} else if (!host->copy_data) {
		(void)snprintf(cause->text, BLX_ERROR_MESSAGE_SIZE,
			"%.63s has local data: take it along with \"blixard node drain %.63s "
			"--copy-data\"",
			cause->name, cause->node);
	} else {
		explain_placement(cause, true);
		if (cause->text[0] == '\0') {
			explain_history(cause);
		}
	}
	blx__record_clear(BLX_RECORD_HOST, host);
}

static void explain(struct cause *cause)
{
	const struct blx__service *service = &cause->service;
	unsigned obstacles = blx__service_obstacles(service);

	if ((obstacles & BLX__OBSTACLE_MIGRATION) != 0) {
		explain_migration(cause);
	} else if ((obstacles & BLX__OBSTACLE_JOB) != 0) {
		(void)snprintf(cause->text, BLX_ERROR_MESSAGE_SIZE,
			"%.63s: the run of a job stays until it ends", cause->name);
	} else if (blx__service_is_vip(service)) {
		(void)snprintf(cause->text, BLX_ERROR_MESSAGE_SIZE,
			"the address of %.63s waits for a ready copy on another node",
			service->copy_of);
	} else if ((obstacles & BLX__OBSTACLE_COPY) != 0) {
		(void)snprintf(cause->text, BLX_ERROR_MESSAGE_SIZE,
			"%.63s waits for its replacement: see \"blixard deploy status %s\"",
			cause->name, service->copy_of);
	} else if (blx__data_kind(&service->data) == BLX__DATA_LOCAL &&
		   strcmp(service->owner, cause->node) == 0) {
		explain_local_data(cause);
	} else if (obstacles == 0) {
		explain_placement(cause, false);
		if (cause->text[0] == '\0') {
			explain_history(cause);
		}
	}
	if (cause->text[0] == '\0' && service->detail[0] != '\0') {
		(void)snprintf(cause->text, BLX_ERROR_MESSAGE_SIZE, "%.63s: %.180s", cause->name,
			service->detail);
	}
}

void blx__drain_cause(blx_client *client, const char *node, const char *name, uint64_t until_ns,
	char ret_text[BLX_ERROR_MESSAGE_SIZE])
{
	BLX__CLEANUP_FREE struct cause *cause = blx__calloc(1, sizeof *cause);
	blx_read_opts opts;

	ret_text[0] = '\0';
	if (cause == NULL) {
		return;
	}
	cause->client = client;
	cause->node = node;
	cause->name = name;
	cause->text = ret_text;
	cause->until_ns = until_ns;
	opts = read_opts(cause);
	if (blx__cancel_keep(blx__record_load(
		    client, BLX_RECORD_SERVICE, name, &opts, &cause->service, NULL, NULL)) == 0) {
		explain(cause);
		blx__record_clear(BLX_RECORD_SERVICE, &cause->service);
	}
}
