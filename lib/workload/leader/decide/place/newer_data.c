/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/newer_data.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/service/leftovers.h"
#include "workload/leader/decide/recovery.h"

#include <stdio.h>
#include <string.h>

#define WITHOUT_DATA "start it without: blixard svc start %.63s --node NODE"

/* ---- the reports of the hosts ----------------------------------------------------- */

/* A node's report, decoded once in a pass. */
struct blx__scene_stamps {
	struct blx__scene_stamps *next; /* owned; in the order of the nodes */
	const char *node;               /* borrowed */
	struct blx__leftovers leftovers;
	bool is_of_source[BLX__LEFTOVER_STAMPS_MAX]; /* the cluster that was recovered wrote it */
};

void blx__scene_reports_finish(struct blx__scene_reports *reports)
{
	while (reports->stamps != NULL) {
		struct blx__scene_stamps *first = reports->stamps;

		reports->stamps = first->next;
		blx__free(first);
	}
	*reports = (struct blx__scene_reports){.is_known = false};
}

/* False: out of memory. */
static bool add_stamps(
	const struct blx__scene *scene, const char *node, const struct blx__leftovers *leftovers)
{
	struct blx__scene_stamps *stamps = blx__calloc(1, sizeof *stamps);
	struct blx__scene_stamps **end = &scene->notes->reports.stamps;
	char source[BLX__CLUSTER_ID_TEXT];

	if (stamps == NULL || blx__recovery_source(scene->tree, source) != 0) {
		blx__free(stamps);
		return false;
	}
	stamps->node = node;
	stamps->leftovers = *leftovers;
	for (size_t i = 0; i < leftovers->stamps_count; i++) {
		stamps->is_of_source[i] = strcmp(leftovers->stamps[i].cluster, source) == 0;
	}
	while (*end != NULL) {
		end = &(*end)->next;
	}
	*end = stamps;
	return true;
}

/* Reads the reports when a pass first asks for them. */
static const struct blx__scene_reports *reports_of(const struct blx__scene *scene)
{
	struct blx__scene_reports *found = &scene->notes->reports;

	for (size_t i = 0; !found->is_known && i < scene->nodes_count; i++) {
		const struct blx__scene_node *node = scene->nodes[i];
		struct blx__leftovers leftovers;
		bool is_unheard = blx__recovery_read_report(scene, node, &leftovers)
					  ? leftovers.stamps_count > 0 &&
						    !add_stamps(scene, node->name, &leftovers)
					  : blx__recovery_expects_report(scene, node);

		if (is_unheard && found->unheard == NULL) {
			found->unheard = node;
		}
	}
	found->is_known = true;
	return found;
}

/* ---- a service -------------------------------------------------------------------- */

static bool is_from_source(const struct blx__scene *scene, const char *name)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	const struct blx__item *item = NULL;
	struct blx__key key;

	if (blx__key_child(of->what, of->dir, name, &key, NULL) == 0) {
		item = blx__tree_get(scene->tree, key.bytes, key.len);
	}
	return item != NULL && item->create_revision < scene->recovery.revision;
}

bool blx__data_may_be_newer(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_reports *reports;

	if ((uint64_t)service->epoch >= scene->recovery.revision || service->vm ||
		service->is_job || blx__scene_has_deployment(service) ||
		!is_from_source(scene, service->name)) {
		return false;
	}
	reports = reports_of(scene);
	return reports->unheard != NULL || reports->stamps != NULL || service->has_data;
}

struct finding {
	const char *node; /* borrowed; NULL: none */
	const char *path; /* borrowed */
	int64_t epoch;
};

/* Only a stamp of the source proves that its data is the newer one. Another cluster may be a trial,
 * an ancestor of the source or an earlier recovery of it, and the host cannot tell which. */
struct findings {
	struct finding of_source;
	struct finding of_other;
	const char *overflow; /* borrowed; a node that has left out stamps, or NULL */
};

static void search_node(
	const struct blx__hand *hand, const struct blx__scene_stamps *of, struct findings *found)
{
	for (size_t i = 0; i < of->leftovers.stamps_count; i++) {
		const struct blx__kept_stamp *stamp = &of->leftovers.stamps[i];
		struct finding *finding =
			of->is_of_source[i] ? &found->of_source : &found->of_other;

		if (strcmp(stamp->service, hand->name) == 0 &&
			blx__kept_stamp_is_newer(stamp, hand->service) &&
			(finding->node == NULL || stamp->epoch >= finding->epoch)) {
			*finding = (struct finding){of->node, stamp->path, stamp->epoch};
		}
	}
	if (found->overflow == NULL && of->leftovers.has_more) {
		found->overflow = of->node;
	}
}

static void explain_proof(
	const struct blx__hand *hand, const struct finding *finding, struct blx__why *ret_why)
{
	if (hand->service->data.none) {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"%.32s has run it with data in %.56s; declare that, or " WITHOUT_DATA,
			finding->node, finding->path, hand->name);
	} else if (hand->service->data.path[0] == '\0') {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"since the backup, %.32s has run it with data in %.64s; declare that, or "
			"none: blixard svc set %.63s --data PATH",
			finding->node, finding->path, hand->name);
	} else {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"since the backup, %.24s has run it on other data; to go on with that: "
			"blixard svc data %.63s --accept %.63s",
			finding->node, hand->name, finding->node);
	}
}

/* Recommends no node and no directory. */
static void explain_doubt(
	const struct blx__hand *hand, const struct findings *found, struct blx__why *ret_why)
{
	bool has_data = hand->service->data.path[0] != '\0';
	char facts[128];

	if (found->of_other.node == NULL) {
		(void)snprintf(facts, sizeof facts,
			"since the backup, %.32s may have run it on other data", found->overflow);
	} else if (found->of_source.node == NULL) {
		(void)snprintf(facts, sizeof facts,
			"%.32s has run it in a cluster that may be unrelated",
			found->of_other.node);
	} else {
		(void)snprintf(facts, sizeof facts,
			"%.24s has run it since the backup, and %.24s in a cluster that may be "
			"unrelated",
			found->of_source.node, found->of_other.node);
	}
	if (hand->service->data.none) {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"%.104s; declare its data, or " WITHOUT_DATA, facts, hand->name);
		return;
	}
	(void)snprintf(ret_why->text, sizeof ret_why->text, "%s; %s %.63s %s", facts,
		has_data ? "choose the right data: blixard svc data"
			 : "declare its data, or none: blixard svc set",
		hand->name, has_data ? "--accept NODE" : "--data PATH");
}

/* A recovery gives each such directory a stamp, so this one was declared later. The service may
 * have had it before, on a host that is lost, and a first start would take any files. */
static bool is_declared_late(const struct blx__hand *hand, struct blx__why *ret_why)
{
	const struct blx__service *service = hand->service;
	enum blx__data_kind kind = blx__data_kind(&service->data);

	if (kind == BLX__DATA_NONE || kind == BLX__DATA_SHARED || service->epoch == 0 ||
		service->data_stamp.id != 0 || service->data_nodes_count > 0) {
		return false;
	}
	ret_why->reason = BLX_REASON_NO_DATA;
	(void)snprintf(ret_why->text, sizeof ret_why->text,
		"it has run before the recovery, and its data has no stamp; make sure that a host "
		"has that data, and only then: blixard svc data %.63s --accept NODE",
		hand->name);
	return true;
}

bool blx__data_is_newer(struct blx__hand *hand, struct blx__why *ret_why)
{
	const struct blx__scene_reports *reports = reports_of(hand->scene);
	const struct blx__scene_node *unheard = reports->unheard;
	struct findings found = {.overflow = NULL};

	if (blx__data_is_chosen(hand->service)) {
		return false;
	}
	if (unheard != NULL) {
		ret_why->reason = BLX_REASON_GATE_PENDING;
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"the first start after the recovery waits for %.63s to report its data; if "
			"that host is off: blixard failover %.63s",
			unheard->name, unheard->name);
		return true;
	}
	for (const struct blx__scene_stamps *of = reports->stamps; of != NULL; of = of->next) {
		search_node(hand, of, &found);
	}
	if (found.of_source.node == NULL && found.of_other.node == NULL && found.overflow == NULL) {
		return is_declared_late(hand, ret_why);
	}
	ret_why->reason = BLX_REASON_NO_DATA;
	if (found.of_source.node != NULL &&
		(found.of_other.node == NULL || found.of_other.epoch < found.of_source.epoch)) {
		explain_proof(hand, &found.of_source, ret_why);
	} else {
		explain_doubt(hand, &found, ret_why);
	}
	return true;
}
