/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/newer_data.h"

#include "store/kv/path.h"
#include "store/record/service/leftovers.h"
#include "workload/leader/decide/scene/recovery.h"

#include <stdio.h>
#include <string.h>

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

bool blx__data_may_be_newer(struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_recovery *recovery;

	if ((uint64_t)service->epoch >= scene->recovery.revision || service->vm ||
		service->is_job || blx__scene_has_deployment(service) ||
		!is_from_source(scene, service->name)) {
		return false;
	}
	recovery = blx__scene_recovery(scene);
	return recovery->unheard != NULL || recovery->has_stamps;
}

struct finding {
	const char *node; /* borrowed; NULL: no host has newer data */
	struct blx__kept_stamp stamp;
};

static void search_node(struct blx__hand *hand, const char *node, struct finding *finding)
{
	/* Stands for those that a host has left out. */
	struct blx__kept_stamp any = {
		.path = "a directory", .id = -1, .epoch = hand->service->epoch};
	struct blx__leftovers leftovers;

	blx__hand_note(hand, blx__leftovers_read(hand->scene->tree, node, &leftovers));
	if ((uint64_t)leftovers.recovery != hand->scene->recovery.revision) {
		return;
	}
	for (size_t i = 0; i < leftovers.stamps_count; i++) {
		const struct blx__kept_stamp *stamp = &leftovers.stamps[i];

		if (strcmp(stamp->service, hand->name) == 0 &&
			blx__kept_stamp_is_newer(stamp, hand->service) &&
			(finding->node == NULL || stamp->epoch >= finding->stamp.epoch)) {
			*finding = (struct finding){node, *stamp};
		}
	}
	if (finding->node == NULL && leftovers.has_more &&
		blx__kept_stamp_is_newer(&any, hand->service)) {
		*finding = (struct finding){node, any};
	}
}

static void explain_finding(
	const struct blx__hand *hand, const struct finding *finding, struct blx__why *ret_why)
{
	const char *verb = finding->stamp.id < 0 ? "may have run" : "has run";

	ret_why->reason = BLX_REASON_NO_DATA;
	if (hand->service->data.path[0] == '\0') {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"since the backup, %.32s %s it with data in %.64s; declare that, or none: "
			"blixard svc set %.63s --data PATH",
			finding->node, verb, finding->stamp.path, hand->name);
	} else {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"since the backup, %.24s %s it on other data; to go on with that: blixard "
			"svc data %.63s --accept %.63s",
			finding->node, verb, hand->name, finding->node);
	}
}

bool blx__data_is_newer(struct blx__hand *hand, struct blx__why *ret_why)
{
	const struct blx__scene *scene = hand->scene;
	const struct blx__scene_node *unheard = scene->recovery.unheard;
	struct finding finding = {.node = NULL};

	if (hand->service->data.none || hand->service->data_accepted[0] != '\0') {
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
	for (size_t i = 0; i < scene->nodes_count; i++) {
		search_node(hand, scene->nodes[i]->name, &finding);
	}
	if (finding.node == NULL && hand->code == 0) {
		return false;
	}
	*ret_why = (struct blx__why){.reason = BLX_REASON_NONE};
	if (finding.node != NULL) {
		explain_finding(hand, &finding, ret_why);
	}
	return true;
}
