/* SPDX-License-Identifier: Apache-2.0 */
/* The member's metrics: the answer to BLX__OP_METRICS. */
#include "cluster/group/stats.h"
#include "cluster/member/impl.h"
#include "cluster/net/echoes.h"
#include "cluster/net/trips.h"
#include "cluster/serve/forward.h"
#include "cluster/shard/status.h"
#include "core/base/log_event.h"
#include "core/base/time.h"
#include "core/os/small_file.h"
#include "core/os/stalls.h"

#include <blixard/library.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct blx__moment moment_of(const struct blx__node *node)
{
	return (struct blx__moment){.at_ns = blx__mono_ns(node->env),
		.syncs = *blx__wal_syncs(blx__group_info(node->group)->wal),
		.leader_changes = blx__group_counters(node->group)->leaders_seen,
		.limited = node->tally.busy + blx__server_limited(node->server),
		.free_bytes = blx__group_disk_stats(node->group).free_bytes};
}

static void log_surge(const struct blx__node *node, const struct blx__surge *surge)
{
	const char *own = node->identity.name;
	struct blx__subject suspect = surge->suspect;
	char who[BLX__SUBJECT_TEXT_SIZE];
	char origin[BLX__SUBJECT_ORIGIN_SIZE];

	(void)snprintf(suspect.member, sizeof suspect.member, "%s", own);
	blx__log_event(BLX__LOGGED(SURGE, own),
		"%s: gets %" PRIu64 " requests a second instead of %" PRIu64 ", %s %s at %s", own,
		surge->rate, surge->usual, surge->has_suspect ? "most from" : "some from",
		blx__subject_text(&suspect, who), blx__subject_origin(&suspect, origin));
}

void blx__node_metrics_tick(struct blx__node *node)
{
	struct blx__moment now = moment_of(node);

	blx__recent_note(&node->recent, &now);
	if (blx__surge_tick(&node->tally.surge, now.at_ns)) {
		log_surge(node, &node->tally.surge);
	}
}

/* Reading this file waits for no disk. */
static void add_memory(const struct blx__env *env, struct blx__metrics *out)
{
	static const char field[] = "\nVmRSS:";
	char text[4096];

	blx__metric_begin(
		out, BLX__GAUGE, "resident_memory_bytes", "Memory of the member's process.");
	if (blx__small_file_read(env->files, "/proc/self/status", BLX__OPEN_READ, text, sizeof text,
		    NULL) == 0 &&
		strstr(text, field) != NULL) {
		blx__metric_value(
			out, NULL, strtoll(strstr(text, field) + strlen(field), NULL, 10) * 1024);
	}
}

static void add_left(const struct blx__node *node, int64_t expires_s, struct blx__metrics *out)
{
	const int64_t far_s = INT32_MAX; /* years such as 9999 do not fit into nanoseconds */
	int64_t left_s = expires_s - blx__wall_ms(node->env) / 1000;

	if (node->env->net->has_ca && expires_s != INT64_MAX) {
		left_s = left_s < 0 ? 0 : left_s < far_s ? left_s : far_s;
		blx__metric_value(out, NULL, left_s * (int64_t)BLX__NS_PER_S);
	}
}

static void add_keys(const struct blx__node *node, struct blx__metrics *out)
{
	const struct blx__net *net = node->env->net;

	blx__metric_gauge(out, "insecure_transport", node->opts.insecure_transport,
		"1 if this member allows connections without encryption.");
	blx__metric_begin(out, BLX__GAUGE, "certificate_left_seconds",
		"Time until the certificate of this member expires; 0: it has. Only with a CA.");
	add_left(node, net->expires_s, out);
	blx__metric_begin(out, BLX__GAUGE, "ca_left_seconds",
		"Time until the first certificate in ca.pem expires; 0: it has.");
	add_left(node, net->ca_expires_s, out);
	blx__metric_begin(out, BLX__GAUGE, "crl_left_seconds",
		"Time until the first revocation list in crl.pem expires; 0: it has.");
	add_left(node, net->crl_expires_s, out);
}

static void add_time(const struct blx__node *node, struct blx__metrics *out)
{
	int64_t wall_ms = blx__wall_ms(node->env);

	wall_ms = wall_ms < BLX__TIME_MAX_MS ? wall_ms : BLX__TIME_MAX_MS;
	blx__metric_begin(out, BLX__GAUGE, "cluster_time_offset_seconds",
		"How far the cluster's time is ahead of the wall clock of this member.");
	blx__metric_value(
		out, NULL, (blx__group_time_ms(node->group) - wall_ms) * (int64_t)BLX__NS_PER_MS);
}

static void add_served(const struct blx__node *node, struct blx__metrics *out)
{
	blx__metric_gauge(
		out, "watches", node->system.watches.count, "Watches that wait at this member.");
	blx__metric_counter(out, "watch_events_total", node->system.watches.events_told,
		"Events sent to watches.");
	blx__metric_counter(out, "watches_compacted_total", node->system.watches.compacted_told,
		"Watches that ended because they fell behind the history.");
	blx__metric_counter(out, "lease_renewals_total", node->keeper.kept,
		"Renewals of leases that this member confirmed as the leader.");
	blx__metric_counter(out, "leases_expired_total", node->keeper.ended,
		"Leases that this member revoked as the leader, for lack of a renewal.");
}

/* With the option "listen", the two addresses may differ on purpose, as behind a NAT. */
static bool listens_at_former_address(struct blx__node *node)
{
	const struct blx__member *own =
		blx__members_find(blx__group_members(node->group), node->identity.id);
	const char *address = own != NULL ? blx__readdress_of(&node->readdress, own) : "";

	return node->listen == NULL && address[0] != '\0' &&
	       strcmp(address, node->identity.address) != 0 &&
	       strcmp(address, blx__server_address(node->server)) != 0;
}

static void add_all(struct blx__node *node, struct blx__metrics *out)
{
	struct blx__moment now = moment_of(node);
	struct blx__link_view view = blx__links_view(node->group);
	char modules[64] = "";

	blx__modules_foreach (module, node) {
		size_t len = strlen(modules);

		if (module->ops->name[0] != '\0') {
			(void)snprintf(modules + len, sizeof modules - len, "%s%s",
				len > 0 ? "," : "", module->ops->name);
		}
	}
	blx__metric_begin(out, BLX__GAUGE, "member_info",
		"Always 1. Has the labels member, cluster, version and modules.");
	blx__metric_value(out,
		BLX__LABELS("member", node->identity.name, "cluster", node->identity.cluster,
			"version", BLX_VERSION_STRING, "modules", modules),
		1);
	blx__metric_gauge(out, "listens_at_former_address", listens_at_former_address(node),
		"1 if the cluster has another address for this member, and it lacks the option "
		"listen.");
	blx__shards_metrics(&node->shards, out);
	blx__regions_metrics(&node->regions, out);
	blx__group_metrics(node->group, out);
	blx__metric_gauge(out, "log_last_sync_seconds",
		blx__wal_last_sync_ns(blx__group_info(node->group)->wal),
		"Time of the last write to the log that has ended.");
	blx__integrity_metrics(&node->integrity, out);
	blx__echoes_metrics(node->peers, out);
	add_time(node, out);
	blx__trips_metrics(node->peers, out);
	blx__link_faults_metrics(&node->links.faults, &view, out);
	blx__related_metrics(&node->related, out);
	add_keys(node, out);
	blx__server_metrics(node->server, out);
	blx__tally_metrics(&node->tally, out);
	blx__metric_gauge(out, "surge_requests", node->tally.surge.rate,
		"Requests in a second, while they are ten times as many as usual; otherwise 0.");
	add_served(node, out);
	blx__backup_stats_metrics(&node->backups, now.at_ns, out);
	blx__modules_foreach (module, node) {
		if (module->ops->metrics != NULL) {
			module->ops->metrics(module, out);
		}
	}
	if (node->env->stalls != NULL) {
		blx__stalls_metrics(node->env->stalls, out);
	}
	add_memory(node->env, out);
	blx__recent_metrics(&node->recent, &now, out);
	blx__timeouts_metrics(&node->timeouts, out);
}

/* Returns false if the request is for this member. Otherwise it is forwarded or refused. */
static bool pass_on(struct blx__node *node, struct blx__request *request)
{
	char name[BLX__NAME_LEN_MAX + 1] = "";

	if (request->body_len == 0) {
		return false;
	}
	if (request->body_len < sizeof name) {
		memcpy(name, request->body, request->body_len);
	}
	if (!blx__name_valid(name)) {
		blx__request_fail(request, BLX_EINVAL, "that is not the name of a member");
		return true;
	}
	return blx__forward_to(node->group, request, name);
}

void blx__node_answer_metrics(struct blx__node *node, struct blx__request *request)
{
	struct blx__metrics out = {0};

	if (pass_on(node, request)) {
		return;
	}
	add_all(node, &out);
	blx__request_finish_buf(request, 0, &out.text);
	blx__echoes_ask(node->peers);
}
