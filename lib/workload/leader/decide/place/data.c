/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/data.h"

#include "core/base/texts.h"
#include "core/base/time.h"
#include "placement/place.h"
#include "store/record/service/data_define.h"
#include "store/record/service/explanation.h"
#include "store/record/table/names.h"
#include "workload/leader/decide/place/newer_data.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Healthy hosts report within this time. No record explains a shorter wait. */
#define QUIET_NS  ((int64_t)(3 * BLX__NS_PER_S))

#define ACCEPT    "blixard svc data %.63s --accept NODE"

#define NAMED_MAX 4

/* Long names cut the cause, because the remedy must work when it is pasted. */
__attribute__((format(printf, 3, 4))) static void explain(
	struct blx__why *why, const char *cause, const char *remedy_format, ...)
{
	char remedy[sizeof why->text - 64];
	va_list args;

	va_start(args, remedy_format);
	(void)vsnprintf(remedy, sizeof remedy, remedy_format, args);
	va_end(args);
	(void)snprintf(why->text, sizeof why->text - strlen(remedy), "%s", cause);
	blx__text_cut_whole(why->text);
	memcpy(why->text + strlen(why->text), remedy, strlen(remedy) + 1);
}

/* ---- the first start ------------------------------------------------------------- */

/* The names are borrowed from the model. */
struct names {
	const char *first[NAMED_MAX];
	size_t count;
};

/* The nodes by what their hosts have reported. */
struct reports {
	struct names stamped;
	struct names sent; /* a move has flagged their copies */
	struct names unstamped;
	struct names hidden;   /* they cannot tell */
	struct names lost;     /* they have not reported, and will not */
	struct names pending;  /* they have not reported yet */
	const char *rejoining; /* one that has files, and whose host waits for the node's record */
};

static bool is_excluded(const struct blx__service *service, const char *node)
{
	for (size_t i = 0; i < service->constraints_count; i++) {
		const struct blx__constraint *constraint = &service->constraints[i];
		bool is_named = false;

		for (size_t k = 0; k < constraint->values_count; k++) {
			is_named = is_named || strcmp(constraint->values[k], node) == 0;
		}
		if (constraint->kind ==
			(is_named ? BLX__CONSTRAINT_NOT_ON_NODE : BLX__CONSTRAINT_ON_NODE)) {
			return true;
		}
	}
	return false;
}

/* A host without the unit has not run the service, so it need not be able to look. A host whose
 * list forbids the service may have run the unit by itself, and only lack the line "data". */
static bool lacks_unit(const struct blx__unit_row *row)
{
	return row->fault == BLX__UNIT_FAULT_NOT_INSTALLED || row->fault == BLX__UNIT_FAULT_MASKED;
}

/* A host that has joined under the name of a removed one must wait for its node's record. */
static bool is_rejoining(
	const struct blx__scene *scene, const struct blx__plan_node *node, const char *name)
{
	return node->gone ? scene->has_member != NULL && scene->has_member(name, scene->data)
			  : blx__scene_awaits_member(scene, name);
}

/* A node that is down counts, because it may be the one with the data. So does a host that waits
 * for its node's record. The report is its own, because that of a removed member ends when the
 * record becomes gone (loop/reconcile.c). */
static struct reports collect_reports(
	const blx_place_model *model, const struct blx__hand *hand, int64_t token)
{
	struct reports reports = {.stamped.count = 0};

	for (size_t i = 0; i < model->nodes_count; i++) {
		const struct blx__plan_node *node = &model->nodes[i];
		const char *name = blx__word_text(&model->words, node->name);
		struct blx__unit_row row = blx__model_unit_row(model, node, hand->name);
		int content = row.data_token == token ? row.data : BLX__CONTENT_UNKNOWN;
		bool lacks_host = node->unmanned || node->gone;
		/* A report counts even if a client has cleared the lease in the node's record. */
		bool has_reported = content != BLX__CONTENT_UNKNOWN && !node->gone;
		struct names *slot = NULL;

		if (node->drivers_only || is_excluded(hand->service, name) ||
			(lacks_host && !has_reported && !is_rejoining(hand->scene, node, name))) {
			continue;
		}
		if (content == BLX__CONTENT_UNSTAMPED || content == BLX__CONTENT_STAMPED) {
			reports.rejoining = lacks_host ? name : reports.rejoining;
			slot = content == BLX__CONTENT_STAMPED ? &reports.stamped
							       : &reports.unstamped;
		} else if (content == BLX__CONTENT_SENT) {
			slot = &reports.sent;
		} else if (content == BLX__CONTENT_HIDDEN && !lacks_unit(&row)) {
			slot = &reports.hidden;
		} else if (content == BLX__CONTENT_UNKNOWN && !lacks_unit(&row)) {
			slot = blx__plan_is_lost(node) && !lacks_host ? &reports.lost
								      : &reports.pending;
		}
		if (slot != NULL && slot->count++ < NAMED_MAX) {
			slot->first[slot->count - 1] = name;
		}
	}
	return reports;
}

/* Appends a clause such as "a stamp on n1, n2". */
static void append_names(char *text, size_t size, const char *what, const struct names *names)
{
	for (size_t i = 0; i < names->count && i < NAMED_MAX; i++) {
		size_t len = strlen(text);

		(void)snprintf(text + len, size - len, "%s%s%s",
			i > 0     ? ", "
			: len > 0 ? "; "
				  : "",
			i > 0 ? "" : what, names->first[i]);
	}
	if (names->count > NAMED_MAX) {
		size_t len = strlen(text);

		(void)snprintf(text + len, size - len, " and %zu more", names->count - NAMED_MAX);
	}
}

/* The copies that a service has used come first, so that no long list hides them. */
static void explain_copies(
	const struct reports *reports, const struct blx__hand *hand, struct blx__why *ret_why)
{
	char copies[BLX__DETAIL_MAX] = "";
	char cause[2 * BLX__DETAIL_MAX];

	append_names(copies, sizeof copies, "stamped data on ", &reports->stamped);
	append_names(copies, sizeof copies, "a copy from a move on ", &reports->sent);
	append_names(copies, sizeof copies, "files without a stamp on ", &reports->unstamped);
	append_names(copies, sizeof copies, "no answer from ", &reports->lost);
	append_names(copies, sizeof copies, "unknown on ", &reports->hidden);
	(void)snprintf(cause, sizeof cause, "%.56s has %s", hand->service->data.path, copies);
	explain(ret_why, cause, "; compare by \"blixard svc data %.63s\", then add --accept NODE",
		hand->name);
}

/* Returns false if nothing holds up the start. A copy from a move is the current one too, until the
 * next start. */
static bool explain_reports(
	const struct reports *reports, const struct blx__hand *hand, struct blx__why *ret_why)
{
	const char *path = hand->service->data.path;
	char cause[BLX__DETAIL_MAX];

	ret_why->reason = BLX_REASON_NO_DATA;
	if (reports->pending.count > 0) { /* a choice must have all copies before it */
		ret_why->reason = BLX_REASON_GATE_PENDING;
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"the first start waits for %.63s to report what it has in %.120s",
			reports->pending.first[0], path);
	} else if (reports->stamped.count + reports->unstamped.count > 1 ||
		   reports->sent.count > 0) {
		explain_copies(reports, hand, ret_why);
	} else if (reports->lost.count > 0) {
		(void)snprintf(cause, sizeof cause,
			"%.63s does not answer, and may have data in %.56s", reports->lost.first[0],
			path);
		explain(ret_why, cause, "; wait for that host. Only if it has none: " ACCEPT,
			hand->name);
	} else if (reports->hidden.count > 0) {
		(void)snprintf(cause, sizeof cause,
			"%.32s cannot look into %.40s: a mount is down, or its allow list lacks a "
			"data line",
			reports->hidden.first[0], path);
		explain(ret_why, cause, "; mend that, or name the right copy: " ACCEPT, hand->name);
	} else if (reports->rejoining != NULL) { /* it has the only copy */
		ret_why->reason = BLX_REASON_GATE_PENDING;
		(void)snprintf(cause, sizeof cause,
			"the first start waits for %.32s, which has the files in %.56s, until "
			"nothing can run on the former host of that name",
			reports->rejoining, path);
		explain(ret_why, cause, "; if that lasts, run \"blixard doctor\"");
	} else {
		return false;
	}
	return true;
}

static bool is_quiet(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return blx__scene_waited_ns(scene, BLX__WAIT_DATA_REPORTS, service) < QUIET_NS;
}

static bool explain_wait(struct blx__hand *hand, const struct blx__scene_service *service,
	const struct blx__why *why)
{
	return (why->reason == BLX_REASON_NO_DATA || !is_quiet(hand->scene, service)) &&
	       blx__service_explain(hand->service, why->reason, why->text);
}

static bool has_no_newer_data(const struct blx__scene *scene,
	const struct blx__scene_service *service, struct blx__moves *moves)
{
	struct blx__hand hand;
	struct blx__why why;
	bool waits;

	if (!blx__hand_begin(&hand, scene, service->name)) {
		return false;
	}
	waits = blx__data_is_newer(&hand, &why);
	if (waits && explain_wait(&hand, service, &why) && moves != NULL) {
		blx__hand_end(&hand, moves, NULL);
	} else {
		blx__hand_drop(&hand);
	}
	return !waits;
}

static bool has_first_copy(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	const blx_place_model *model = service->data_token != 0 ? blx__scene_model(scene) : NULL;
	struct reports reports;
	struct blx__hand hand;
	struct blx__why why;
	const char *only; /* the node that has files, unless the start waits */
	bool is_changed;
	bool waits;

	if (model == NULL || !blx__hand_begin(&hand, scene, service->name)) {
		return service->data_token == 0;
	}
	reports = collect_reports(model, &hand, service->data_token);
	waits = explain_reports(&reports, &hand, &why);
	only = reports.stamped.count > 0 ? reports.stamped.first[0] : reports.unstamped.first[0];
	if (waits) {
		is_changed = explain_wait(&hand, service, &why);
	} else {
		is_changed = only != NULL;
	}
	if (is_changed && !waits) { /* as if the operator had started it there */
		(void)snprintf(hand.service->prefer, sizeof hand.service->prefer, "%s", only);
		blx__explanations_clear(hand.service);
	}
	if (is_changed && moves != NULL) {
		blx__hand_end(&hand, moves, NULL);
	} else {
		blx__hand_drop(&hand);
	}
	return !waits && only == NULL;
}

bool blx__data_is_located(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	return (!blx__data_may_be_newer(scene, service) ||
		       has_no_newer_data(scene, service, moves)) &&
	       has_first_copy(scene, service, moves);
}

/* ---- a service that waits for its data ------------------------------------------- */

/* Returns false if the node could start the service on its data, were it not for something else,
 * such as its capacity. */
static bool explain_node(
	const blx_place_plan *plan, const char *name, char ret_text[BLX_PLACE_REASON_SIZE])
{
	const struct blx__plan_node *node = blx__model_node(plan->model, name);

	if (node == NULL) {
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE, "is no node of this cluster");
	} else if ((blx__plan_reasons(plan, node) >> BLX__REASON_STATUS & 1) != 0) {
		blx__plan_reason_text(plan, node, BLX__REASON_STATUS, ret_text);
	} else if (blx__plan_unit_fault(plan, node) == BLX__UNIT_FAULT_NO_DATA) {
		blx__plan_reason_text(plan, node, BLX__REASON_UNIT, ret_text);
	} else {
		return false;
	}
	return true;
}

/* The advice for a lost node would make an operator give up good data. */
static bool is_only_drained(const struct blx__plan_node *node)
{
	return node != NULL && node->draining && node->health == BLX_HEALTH_HEALTHY &&
	       !node->lost && !node->evicted && !node->shutting_down && !node->lacks_lease &&
	       !node->maintenance;
}

/* Only an operator knows whether a host that has failed will return. A host that is shutting down,
 * has just rejoined, or still answers is no reason to give up its data. */
static bool may_be_lost(const struct blx__plan_node *node)
{
	return node == NULL || node->gone || node->evicted ||
	       (!node->shutting_down && !node->maintenance &&
		       (node->status == BLX_HOST_FAILED || node->health == BLX_HEALTH_FAILED));
}

/* state is the rest of a sentence about the first node of the tie. */
static void explain_absence(const struct blx__hand *hand, const struct blx__plan_node *node,
	const struct blx__data_tie *tie, const char *state, struct blx__why *why)
{
	const char *name = tie->nodes[0];
	bool has_rejoined = node != NULL && node->gone && is_rejoining(hand->scene, node, name);
	/* Only a node that the operator has named passes to the new member (namesakes.c). */
	bool is_replaced = has_rejoined && (tie->cause != BLX__TIE_FIRST ||
						   strcmp(hand->service->seen_node, name) == 0);
	char cause[BLX__DETAIL_MAX];

	if (is_only_drained(node)) {
		(void)snprintf(why->text, sizeof why->text,
			"its data is on %.63s, which is Draining; to start it there: blixard node "
			"undrain %.63s",
			name, name);
		return;
	}
	if (has_rejoined) {
		state = is_replaced ? "a new member has replaced"
				    : "has joined, and waits for its node";
	}
	(void)snprintf(cause, sizeof cause, "its data is on %.63s%s, which %.100s", name,
		tie->count > 1 ? " (and others)" : "", state);
	if (is_replaced) {
		explain(why, cause,
			"; when that member is Active, choose a copy: see \"blixard svc data "
			"%.63s\"",
			hand->name);
	} else if (!has_rejoined && may_be_lost(node)) {
		explain(why, cause, "; wait for that host. Only if it is lost for good: " ACCEPT,
			hand->name);
	} else {
		explain(why, cause, "; it starts by itself when %.63s is ready", name);
	}
}

/* Only a name in the definition ties the service to that node, so nothing suggests data there. A
 * node in "prefer" has existed, and the leader may have found the data there. */
static bool is_tied_by_unknown_name(const blx_place_plan *plan, const struct blx__service *service)
{
	const struct blx__data_tie *tie = &plan->request.data;

	return tie->cause == BLX__TIE_FIRST && service->prefer[0] == '\0' &&
	       strcmp(service->seen_node, tie->nodes[0]) != 0 &&
	       blx__model_node(plan->model, tie->nodes[0]) == NULL;
}

static void explain_tie(
	const blx_place_plan *plan, const struct blx__hand *hand, struct blx__why *why)
{
	const struct blx__data_tie *tie = &plan->request.data;
	bool needs_acceptance = blx__data_kind(&hand->service->data) == BLX__DATA_LOCAL;
	char text[BLX_PLACE_REASON_SIZE];

	if (is_tied_by_unknown_name(plan, hand->service)) {
		(void)snprintf(why->text, sizeof why->text,
			BLX__TEXT_NO_SUITABLE_NODES
			": it must run on %.63s, which is no node of this cluster; correct that "
			"name, or let the host join",
			tie->nodes[0]);
		return;
	}
	for (size_t i = tie->count; i-- > 0;) {
		if (!explain_node(plan, tie->nodes[i], text)) {
			return;
		}
	}
	why->reason = BLX_REASON_NO_DATA;
	if (tie->count == 0 && blx__data_lacks_node(hand->service)) {
		/* Only the hosts know whether a directory has the stamp. */
		(void)snprintf(why->text, sizeof why->text,
			"no node has a current copy of its data; if its directory has survived: "
			"blixard svc data %.63s --current NODE; otherwise restore the data first, "
			"and use --accept NODE",
			hand->name);
		return;
	}
	if (tie->count == 0) {
		(void)snprintf(why->text, sizeof why->text,
			"no node has a current copy of its data; name one that has all writes: "
			"blixard svc data %.63s %s NODE",
			hand->name, needs_acceptance ? "--accept" : "--current");
		return;
	}
	explain_absence(hand, blx__model_node(plan->model, tie->nodes[0]), tie, text, why);
}

void blx__data_explain_wait(const struct blx__hand *hand, struct blx__why *why)
{
	struct blx__place_request request = blx__place_request_of(hand->name, hand->service);
	const blx_place_model *model = blx__scene_model(hand->scene);
	blx_place_plan *plan = NULL;

	if (why->reason != BLX_REASON_NO_PLACE || request.data.cause == BLX__TIE_NONE ||
		model == NULL) {
		return;
	}
	(void)blx__place(model, &request, &plan, NULL);
	if (plan != NULL) {
		explain_tie(plan, hand, why);
	}
	blx_place_plan_free(plan);
}
