/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/on_node.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/table/fields.h"

#include <string.h>

bool blx__node_is_of_another(const struct blx__host *node, uint64_t member)
{
	return node->member != 0 && (uint64_t)node->member != member;
}

bool blx__service_has_left(const struct blx__service *service, const char *node)
{
	size_t i;

	for (i = 0; i < service->left_count; i++) {
		if (strcmp(service->left[i], node) == 0) {
			return true;
		}
	}
	return false;
}

bool blx__service_is_at_rest(const struct blx__service *service)
{
	return blx__service_has_ended(service) && service->left_count == 0;
}

bool blx__service_has_ended(const struct blx__service *service)
{
	return service->owner[0] == '\0' && service->migration[0] == '\0' &&
	       (service->seen_node[0] == '\0' || service->seen == BLX_SERVICE_STOPPED ||
		       service->seen == BLX_SERVICE_FAILED);
}

/* JSON can write a name differently only with a backslash. */
bool blx__record_may_name(const struct blx__item *item, const char *node)
{
	const uint8_t *value = blx__item_value(item);

	return memmem(value, item->value_len, node, strlen(node)) != NULL ||
	       memchr(value, '\\', item->value_len) != NULL;
}

static bool may_run(const struct blx__service *service, const char *node)
{
	bool ended = service->seen == BLX_SERVICE_STOPPED || service->seen == BLX_SERVICE_FAILED;

	return !service->shared && (strcmp(service->owner, node) == 0 ||
					   (strcmp(service->seen_node, node) == 0 && !ended));
}

int blx__node_may_run(const struct blx__tree *tree, const char *node, bool *ret_may)
{
	static const char dir[] = ":services";
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	struct blx__cursor cursor;
	struct blx__item *item =
		blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir - 1);
	int rv = service != NULL ? 0 : BLX_ENOMEM;
	bool may = false;

	for (; rv != BLX_ENOMEM && !may && blx__item_begins(item, dir, sizeof dir - 1);
		item = blx__cursor_next(&cursor)) {
		if (!blx__record_may_name(item, node)) {
			continue;
		}
		rv = blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
			item->value_len, service, NULL);
		if (rv == 0) {
			may = may_run(service, node);
			blx__free(service->extra);
		}
	}
	if (rv == BLX_ENOMEM) {
		return rv;
	}
	*ret_may = may;
	return 0; /* nobody acts on a record that is not valid */
}

int blx__node_may_claim(const struct blx__tree *tree, const char *node,
	const struct blx__host *record, uint64_t member, bool *ret_may)
{
	bool may_run;
	int rv;

	PRE(member != 0);

	if (record->member != 0) {
		*ret_may = !blx__node_is_of_another(record, member);
		return 0;
	}
	rv = blx__node_may_run(tree, node, &may_run);
	if (rv == 0) {
		*ret_may = !may_run;
	}
	return rv;
}
