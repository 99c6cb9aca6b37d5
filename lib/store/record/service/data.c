/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/data.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <string.h>

/* ---- the nodes that may have a service ------------------------------------------ */

/* Returns NULL unless a constraint leaves the service one node. */
static const char *pinned_node(const struct blx__service *service)
{
	for (size_t i = 0; i < service->constraints_count; i++) {
		const struct blx__constraint *constraint = &service->constraints[i];

		if (constraint->kind == BLX__CONSTRAINT_ON_NODE && constraint->values_count == 1) {
			return constraint->values[0];
		}
	}
	return NULL;
}

/* Returns the node that gets to write the first stamp; empty: the hosts' reports decide. */
static const char *first_node(const struct blx__service *service)
{
	const char *pinned = pinned_node(service);

	if (service->owner[0] != '\0') {
		return service->owner;
	}
	if (service->prefer[0] != '\0') {
		return service->prefer;
	}
	return pinned != NULL ? pinned : service->seen_node;
}

static struct blx__data_tie tie_to(int cause, const char *node)
{
	struct blx__data_tie tie = {.cause = cause, .count = 1};

	(void)snprintf(tie.nodes[0], sizeof tie.nodes[0], "%s", node);
	return tie;
}

struct blx__data_tie blx__data_tie_of(const struct blx__service *service)
{
	enum blx__data_kind kind = blx__data_kind(&service->data);
	struct blx__data_tie tie = {.cause = BLX__TIE_NONE};

	if (kind != BLX__DATA_NONE && service->data_accepted[0] != '\0') {
		return tie_to(BLX__TIE_ACCEPTED, service->data_accepted);
	}
	if (kind == BLX__DATA_NONE || kind == BLX__DATA_SHARED) {
		return tie;
	}
	if (service->data_stamp.id == 0 && service->data_nodes_count == 0) {
		const char *first = first_node(service);

		return first[0] != '\0' ? tie_to(BLX__TIE_FIRST, first) : tie;
	}
	tie.count = service->data_nodes_count;
	tie.cause = kind == BLX__DATA_LOCAL && tie.count > 0 ? BLX__TIE_LOCAL : BLX__TIE_CURRENT;
	memcpy(tie.nodes, service->data_nodes, sizeof tie.nodes);
	return tie;
}

bool blx__data_tie_allows(const struct blx__data_tie *tie, const char *node)
{
	for (size_t i = 0; i < tie->count; i++) {
		if (strcmp(tie->nodes[i], node) == 0) {
			return true;
		}
	}
	return tie->cause == BLX__TIE_NONE;
}

void blx__data_tie_explain(const struct blx__data_tie *tie, char *ret_text, size_t size)
{
	static const char *const texts[] = {
		[BLX__TIE_LOCAL] = "does not have the data, which is on ",
		[BLX__TIE_CURRENT] = "has no current copy of the data, which is on ",
		[BLX__TIE_ACCEPTED] = "does not have the accepted copy of the data, which is on ",
		[BLX__TIE_FIRST] = "does not have the data, which is expected on "};
	size_t at;

	PRE(tie->cause != BLX__TIE_NONE);

	at = (size_t)snprintf(
		ret_text, size, "%s%s", texts[tie->cause], tie->count == 0 ? "no node" : "");
	for (size_t i = 0; i < tie->count && at < size; i++) {
		at += (size_t)snprintf(
			ret_text + at, size - at, "%s%s", i > 0 ? ", " : "", tie->nodes[i]);
	}
}

bool blx__data_allows(
	const struct blx__service *service, const char *node, char ret_why[BLX__DETAIL_MAX])
{
	struct blx__data_tie tie = blx__data_tie_of(service);
	bool allows = blx__data_tie_allows(&tie, node);

	if (!allows && ret_why != NULL) {
		blx__data_tie_explain(&tie, ret_why, BLX__DETAIL_MAX);
	}
	return allows;
}

/* ---- the current copies --------------------------------------------------------- */

static size_t find_node(const struct blx__service *service, const char *node)
{
	size_t i = 0;

	while (i < service->data_nodes_count && strcmp(service->data_nodes[i], node) != 0) {
		i++;
	}
	return i;
}

bool blx__data_is_current(const struct blx__service *service, const char *node)
{
	return find_node(service, node) < service->data_nodes_count;
}

bool blx__data_add_node(struct blx__service *service, const char *node)
{
	size_t i = find_node(service, node);

	PRE(strlen(node) < BLX_NAME_SIZE);

	if (i == service->data_nodes_count && i < BLX__DATA_NODES_MAX) {
		memset(service->data_nodes[i], 0, sizeof service->data_nodes[i]);
		memcpy(service->data_nodes[i], node, strlen(node));
		service->data_nodes_count++;
	}
	return i < BLX__DATA_NODES_MAX;
}

void blx__data_remove_node(struct blx__service *service, const char *node)
{
	size_t i = find_node(service, node);

	if (i < service->data_nodes_count) {
		size_t last = --service->data_nodes_count;

		memmove(service->data_nodes + i, service->data_nodes + i + 1,
			(last - i) * sizeof service->data_nodes[0]);
		memset(service->data_nodes[last], 0, sizeof service->data_nodes[0]);
	}
}

void blx__data_set_only_node(struct blx__service *service, const char *node)
{
	struct blx__data_tie tie = tie_to(BLX__TIE_LOCAL, node); /* node may be in the list */

	memcpy(service->data_nodes, tie.nodes, sizeof service->data_nodes);
	service->data_nodes_count = 1;
}

bool blx__data_is_same(const struct blx__data *a, const struct blx__data *b)
{
	return blx__data_kind(a) == blx__data_kind(b) && strcmp(a->path, b->path) == 0 &&
	       strcmp(a->drbd, b->drbd) == 0;
}
