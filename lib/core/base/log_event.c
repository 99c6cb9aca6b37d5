/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/log_event.h"

#include "core/base/assert.h"
#include "core/base/redact.h"

#include <blixard/error.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define COMMON_FIELDS 9

/* Users filter by names and ids, so these never change. "systemd-id128 new" makes an id. */
static const struct kind {
	const char *name;
	int level;
	const char *component;
	const char *id;
} kinds[BLX__LOGGED_KINDS] = {
	[BLX__LOGGED_START] = {"start", BLX__LOG_INFO, "node", "41d5486ab6c541c4a1cef8e60e475d58"},
	[BLX__LOGGED_FAILURE] = {"failure", BLX__LOG_ERROR, "node",
		"95ebf76863854d39a18db5a49ce164ce"},
	[BLX__LOGGED_REMOVED] = {"removed", BLX__LOG_WARN, "node",
		"73e3d88475894c8c8f0ea70c76dc4b29"},
	[BLX__LOGGED_VOTE] = {"vote", BLX__LOG_INFO, "node", "08cab1ee86b2444ab3789f907082ce97"},
	[BLX__LOGGED_LEADER] = {"leader", BLX__LOG_INFO, "node",
		"519c671e772d482e9fb7d77183ec1d1c"},
	[BLX__LOGGED_NO_LEADER] = {"no-leader", BLX__LOG_WARN, "node",
		"d268d6fe6a664a5f9489813d9200e9e9"},
	[BLX__LOGGED_CONNECTED] = {"connected", BLX__LOG_INFO, "node",
		"7ed08a81f9164c0ab351d89878deac12"},
	[BLX__LOGGED_DISCONNECTED] = {"disconnected", BLX__LOG_INFO, "node",
		"73cef8f298374e8e95e1164a3ae59da6"},
	[BLX__LOGGED_DISK_FULL] = {"disk-full", BLX__LOG_WARN, "node",
		"6c807787e5664a268cf62f9fc3ce0ab0"},
	[BLX__LOGGED_DIVERGED] = {"diverged", BLX__LOG_ERROR, "node",
		"b817770187954fb1ae75f54716f2beb2"},
	[BLX__LOGGED_ROLLBACK] = {"disk-went-back", BLX__LOG_ERROR, "node",
		"37c230ae6818403e89a140c9600749d7"},
	[BLX__LOGGED_SPLIT_BRAIN] = {"split-brain", BLX__LOG_ERROR, "node",
		"5d0c9b7e2f6a4c1d8e34a7b9c05f1e62"},
	[BLX__LOGGED_NODE] = {"node", BLX__LOG_INFO, "cluster", "775aea3fde414754b6895fda578beb3f"},
	[BLX__LOGGED_SERVICE] = {"service", BLX__LOG_INFO, "cluster",
		"811502f90c7648e59708cc40dc0d4561"},
	[BLX__LOGGED_UNIT_JOB] = {"unit-job", BLX__LOG_INFO, "agent",
		"3f31f8f11d544dada82085f95dec6420"},
	[BLX__LOGGED_UNIT_ERROR] = {"unit-error", BLX__LOG_WARN, "agent",
		"d2f8f745a25846cd89ef2224035c8468"},
	[BLX__LOGGED_REQUEST] = {"request", BLX__LOG_INFO, "cluster",
		"1276962d46344b7ba1a9bb88f85e375b"},
	[BLX__LOGGED_REFUSAL] = {"refusal", BLX__LOG_INFO, "cluster",
		"ee6f4045e31148cda7dff181b0ee5734"},
	[BLX__LOGGED_SURGE] = {"surge", BLX__LOG_INFO, "node", "b37ffe94e9934fb887de499e04b3a70e"},
	[BLX__LOGGED_TRACE] = {"trace", BLX__LOG_INFO, "write", "105c8dd9a8584cb7837ed59b9f1257c2"},
	[BLX__LOGGED_STEP] = {"step", BLX__LOG_DEBUG, "write", "171ea05906334797b5633449e4897d2f"},
	[BLX__LOGGED_ABORT] = {"abort", BLX__LOG_ERROR, "library",
		"0a9669b385644efebadc7e89f0575b79"},
};

struct fields {
	struct blx__log_field list[COMMON_FIELDS + BLX__LOG_MORE_MAX];
	size_t count;
};

static void add(struct fields *fields, const char *name, const char *value)
{
	if (value != NULL && value[0] != '\0') {
		fields->list[fields->count++] = (struct blx__log_field){name, value};
	}
}

/* The other kinds concern the whole member, or its host. */
static bool is_of_group(enum blx__log_kind kind)
{
	return kind == BLX__LOGGED_REMOVED || kind == BLX__LOGGED_VOTE ||
	       kind == BLX__LOGGED_LEADER || kind == BLX__LOGGED_NO_LEADER ||
	       kind == BLX__LOGGED_DIVERGED || kind == BLX__LOGGED_ROLLBACK ||
	       kind == BLX__LOGGED_TRACE || kind == BLX__LOGGED_STEP;
}

static void send_event(const struct blx__log_event *event, const char *message)
{
	const struct kind *kind = &kinds[event->kind];
	struct fields fields = {.count = 0};
	char term[24];
	char group[12];
	size_t i;

	(void)snprintf(term, sizeof term, "%" PRIu64, event->term);
	(void)snprintf(group, sizeof group, "%" PRIu32, event->group);
	add(&fields, "MESSAGE_ID", kind->id);
	add(&fields, "BLX_EVENT", kind->name);
	add(&fields, "BLX_MEMBER", event->member);
	add(&fields, "BLX_GROUP", is_of_group(event->kind) ? group : NULL);
	add(&fields, "BLX_PEER", event->peer);
	add(&fields, "BLX_SERVICE", event->service);
	add(&fields, "BLX_REQUEST", event->request);
	add(&fields, "BLX_TERM", event->term != 0 ? term : NULL);
	add(&fields, "BLX_CODE", event->code != 0 ? blx_err_name(event->code) : NULL);
	for (i = 0; i < event->more_count; i++) {
		fields.list[fields.count++] = event->more[i];
	}
	blx__log_fields(kind->level, kind->component, message, fields.list, fields.count);
}

void blx__log_event(const struct blx__log_event *event, const char *format, ...)
{
	char message[512];
	va_list args;

	PRE(event->kind < BLX__LOGGED_KINDS);
	PRE(event->more_count <= BLX__LOG_MORE_MAX);

	if (blx__log_wanted(kinds[event->kind].level)) {
		va_start(args, format);
		(void)vsnprintf(message, sizeof message, format, args);
		va_end(args);
		blx__redact_tokens(message);
		send_event(event, message);
	}
}
