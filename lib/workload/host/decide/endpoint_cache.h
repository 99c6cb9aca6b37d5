/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The endpoints that the templates on a host range over, by the rules of discovery
 * (docs/operate/network.md). All services of the host share one list for each name. A list is read
 * again only after one of its records or a node has changed, and then decodes only the changed
 * records. Pure.
 */
#ifndef BLX_HOST_DECIDE_ENDPOINT_CACHE_H
#define BLX_HOST_DECIDE_ENDPOINT_CACHE_H

#include "core/base/template.h"
#include "store/kv/tree.h"

struct blx__endpoint_cache;
struct blx__endpoint_list;

/* The records that lists are read from. */
struct blx__endpoint_source {
	const struct blx__tree *tree;
	uint64_t version; /* differs from the last one if services or nodes may have changed */
	uint64_t now_ns;
	/* As in struct blx__agent_ops. Both may be NULL. */
	bool (*is_current)(void *data);
	const char *(*address_of)(const char *node, void *data);
	void *data;
};

/* Returns the list of a service or deployment, with one more user. *cache is NULL while it has no
 * list. NULL: out of memory. */
struct blx__endpoint_list *blx__endpoint_list_get(
	struct blx__endpoint_cache **cache, const char *name);
void blx__endpoint_list_put(struct blx__endpoint_cache **cache, struct blx__endpoint_list *list);

/* Brings the list up to date. While the source is not current, the list stays as it is. Returns a
 * digest of its endpoints; 0: it has never been read. */
uint64_t blx__endpoint_list_update(struct blx__endpoint_cache *cache,
	struct blx__endpoint_list *list, const struct blx__endpoint_source *source);

/* Repeats the range for each endpoint. port_name NULL: of any port. */
void blx__endpoint_list_fill(const struct blx__endpoint_list *list, const char *port_name,
	struct blx__template_range *range);

#endif
