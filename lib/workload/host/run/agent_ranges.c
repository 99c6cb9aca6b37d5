/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_ranges.h"

#include "core/base/array.h"
#include "core/base/mem.h"
#include "store/record/input/render.h"
#include "workload/host/decide/endpoint_cache.h"

struct filling {
	struct blx__agent_ranges *ranges;
	struct blx__agent *agent;
	struct blx__endpoint_source source;
};

static struct blx__endpoint_source source_of(
	const struct blx__agent *agent, const struct blx__tree *tree)
{
	return (struct blx__endpoint_source){.tree = tree,
		.version = agent->revision + agent->shards.changes + agent->shards.shifts,
		.now_ns = agent->ops->mono_ns(agent->data),
		.is_current = agent->ops->is_current,
		.address_of = agent->ops->address_of,
		.data = agent->data};
}

/* NULL: out of memory. */
static struct blx__endpoint_list *use(struct filling *filling, const char *name)
{
	struct blx__agent_ranges *ranges = filling->ranges;
	struct blx__endpoint_cache **cache = &filling->agent->endpoints;
	struct blx__endpoint_list *list = blx__endpoint_list_get(cache, name);
	size_t i = 0;

	if (list == NULL) {
		return NULL;
	}
	while (i < ranges->count && ranges->items[i].list != list) {
		i++;
	}
	if (i < ranges->count) {
		blx__endpoint_list_put(cache, list);
	} else if (BLX__ARRAY_RESERVE(ranges->items, ranges->count, ranges->cap, 2)) {
		ranges->count++;
	} else {
		blx__endpoint_list_put(cache, list);
		return NULL;
	}
	ranges->items[i] = (struct blx__agent_range){.list = list, .is_used = true};
	return list;
}

static int resolve(void *data, const char *name, const char *port_name,
	struct blx__template_range *range, blx_error *error)
{
	struct filling *filling = data;
	struct blx__endpoint_list *list = use(filling, name);

	if (list == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "fill a template: out of memory");
	}
	if (blx__endpoint_list_update(filling->agent->endpoints, list, &filling->source) == 0) {
		return blx__error_set(error, BLX_EBUSY,
			"the endpoints of %s are not known, because the replica is outdated", name);
	}
	blx__endpoint_list_fill(list, port_name, range);
	return 0;
}

int blx__agent_ranges_fill(struct blx__agent_ranges *ranges, struct blx__agent *agent,
	const struct blx__tree *tree, const struct blx__service *service,
	const struct blx__buf *delivery, struct blx__buf *to, blx_error *error)
{
	struct filling filling = {ranges, agent, source_of(agent, tree)};
	struct blx__render_opts opts = {.service = service, .resolve = resolve, .data = &filling};

	for (size_t i = 0; i < ranges->count; i++) {
		ranges->items[i].is_used = false;
	}
	return blx__delivery_render(delivery->data, delivery->len, &opts, to, error);
}

void blx__agent_ranges_trim(struct blx__agent_ranges *ranges, struct blx__agent *agent)
{
	size_t kept = 0;

	for (size_t i = 0; i < ranges->count; i++) {
		if (ranges->items[i].is_used) {
			ranges->items[kept++] = ranges->items[i];
		} else {
			blx__endpoint_list_put(&agent->endpoints, ranges->items[i].list);
		}
	}
	ranges->count = kept;
}

void blx__agent_ranges_finish(struct blx__agent_ranges *ranges, struct blx__agent *agent)
{
	for (size_t i = 0; i < ranges->count; i++) {
		blx__endpoint_list_put(&agent->endpoints, ranges->items[i].list);
	}
	blx__free(ranges->items);
	*ranges = (struct blx__agent_ranges){.count = 0};
}

uint64_t blx__agent_ranges_digest(const struct blx__agent_ranges *ranges, struct blx__agent *agent,
	const struct blx__tree *tree)
{
	struct blx__endpoint_source source = source_of(agent, tree);
	uint64_t digest = 0;

	for (size_t i = 0; i < ranges->count; i++) {
		digest =
			digest * UINT64_C(0x9e3779b97f4a7c15) +
			blx__endpoint_list_update(agent->endpoints, ranges->items[i].list, &source);
	}
	return digest;
}
