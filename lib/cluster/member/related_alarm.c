/* SPDX-License-Identifier: Apache-2.0 */
/* Judges the members of related clusters, and reports them in the log and in the metrics. */
#include "cluster/member/impl.h"
#include "cluster/member/related.h"
#include "core/base/crc32c.h"
#include "core/base/log_event.h"

#include <stdio.h>
#include <string.h>

/* The names in one message of the log. */
#define NAMES_SIZE 160

/* The active states come last. */
enum state { UNKNOWN, IDLE, RUNNING, MAJORITY, QUORUM };

static const struct {
	const char *label;
	const char *phrase;
} states[] = {[UNKNOWN] = {"unknown", "cannot say whether it has a quorum, or what it runs"},
	[IDLE] = {"idle", "has no quorum, and runs no exclusive service"},
	[RUNNING] = {"running", "has no quorum, but runs exclusive services"},
	[MAJORITY] = {"majority", "cannot say what it runs, but a majority of its voters answers"},
	[QUORUM] = {"quorum", "has a quorum"}};

static struct blx__related_member *member_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__related_member, link);
}

static bool has_majority(struct blx__related *related, const struct blx__related_member *member)
{
	unsigned count = 0;
	struct blx__list *link;

	blx__list_foreach (link, &related->members) {
		count += member_of(link)->voters > 0 &&
			 memcmp(member_of(link)->report.cluster_id, member->report.cluster_id,
				 BLX__CLUSTER_ID_LEN) == 0;
	}
	return member->voters > 0 && 2 * count > member->voters;
}

static enum state state_of_report(const struct blx__meet_report *report)
{
	return report->has_leader ? QUORUM : report->services.len > 0 ? RUNNING : IDLE;
}

static enum state state_of(struct blx__related *related, const struct blx__related_member *member)
{
	if (member->has_reported) {
		return state_of_report(&member->report);
	}
	return has_majority(related, member) ? MAJORITY : UNKNOWN;
}

static bool is_split(const struct blx__meet_report *own, enum state other)
{
	return state_of_report(own) >= RUNNING && other >= RUNNING;
}

/* ---- the log --------------------------------------------------------------------- */

/* Writes the services that run on both hosts, as the end of a message. */
static void name_twice(const struct blx__meet_report *own, const struct blx__meet_report *other,
	char ret_names[NAMES_SIZE])
{
	size_t len = 0;

	ret_names[0] = '\0';
	blx__meet_list_foreach (name, &other->services) {
		if (len < NAMES_SIZE && blx__meet_list_has(&own->services, name)) {
			len += (size_t)snprintf(ret_names + len, NAMES_SIZE - len, "%s%s",
				len > 0 ? ", " : "; these run on both hosts: ", name);
		}
	}
}

static void member_log(struct blx__related *related, const struct blx__meet_report *own,
	struct blx__related_member *member)
{
	const struct blx__meet_report *other = &member->report;
	enum state state = state_of(related, member);
	char cluster[BLX__CLUSTER_ID_TEXT];
	char twice[NAMES_SIZE];
	uint32_t digest;

	name_twice(own, other, twice);
	digest = blx__crc32c(1 + 2 * state + is_split(own, state), twice, strlen(twice));
	if (digest == member->logged) {
		return;
	}
	member->logged = digest;
	blx__cluster_id_text(other->cluster_id, cluster);
	if (is_split(own, state)) {
		blx__log_event(BLX__LOGGED(SPLIT_BRAIN, own->name, .peer = other->name),
			"%s: split brain: %s at %s, of the related cluster %s, %s%s; stop all "
			"members of one of the two clusters",
			own->name, other->name, other->address, cluster, states[state].phrase,
			twice);
	} else {
		blx__log(BLX__LOG_WARN, "node",
			"%s: %s at %s, of the related cluster %s, %s; see \"blixard doctor\"",
			own->name, other->name, other->address, cluster, states[state].phrase);
	}
}

void blx__related_log(struct blx__related *related)
{
	struct blx__meet_report own;
	struct blx__list *link;

	if (related->members_count == 0) {
		return;
	}
	blx__related_own_report(related, &own);
	blx__list_foreach (link, &related->members) {
		member_log(related, &own, member_of(link));
	}
}

/* ---- the metrics ----------------------------------------------------------------- */

static void add_members(struct blx__related *related, struct blx__metrics *out)
{
	char cluster[BLX__CLUSTER_ID_TEXT];
	struct blx__list *link;

	blx__metric_begin(out, BLX__GAUGE, "related_member_info",
		"Always 1, for each member of a related cluster that answers. Has the labels "
		"cluster_id, peer, address and state: quorum, running, idle, majority or unknown.");
	blx__list_foreach (link, &related->members) {
		const struct blx__meet_report *other = &member_of(link)->report;

		blx__cluster_id_text(other->cluster_id, cluster);
		blx__metric_value(out,
			BLX__LABELS("cluster_id", cluster, "peer", other->name, "address",
				other->address, "state",
				states[state_of(related, member_of(link))].label),
			1);
	}
}

static void add_services(
	struct blx__related *related, const struct blx__meet_report *own, struct blx__metrics *out)
{
	char cluster[BLX__CLUSTER_ID_TEXT];
	struct blx__list *link;

	blx__metric_begin(out, BLX__GAUGE, "related_service_runs_twice",
		"For each exclusive service that a member of a related cluster runs: 1 if it runs "
		"on this host too. Has the labels cluster_id, peer and name.");
	blx__list_foreach (link, &related->members) {
		const struct blx__meet_report *other = &member_of(link)->report;

		blx__cluster_id_text(other->cluster_id, cluster);
		blx__meet_list_foreach (name, &other->services) {
			blx__metric_value(out,
				BLX__LABELS(
					"cluster_id", cluster, "peer", other->name, "name", name),
				blx__meet_list_has(&own->services, name));
		}
	}
}

void blx__related_metrics(struct blx__related *related, struct blx__metrics *out)
{
	struct blx__meet_report own = {.has_leader = false};
	bool is_any_split = false;
	struct blx__list *link;

	if (related->members_count > 0) {
		blx__related_own_report(related, &own);
	}
	blx__list_foreach (link, &related->members) {
		is_any_split = is_any_split || is_split(&own, state_of(related, member_of(link)));
	}
	blx__metric_gauge(out, "split_brain", is_any_split,
		"1 if both this member and one of a related cluster have a quorum or run exclusive "
		"services.");
	add_members(related, out);
	add_services(related, &own, out);
}
