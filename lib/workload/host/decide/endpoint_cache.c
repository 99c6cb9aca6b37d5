/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/endpoint_cache.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/host_text.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/base/table.h"
#include "core/base/time.h"
#include "store/kv/mark.h"
#include "store/kv/path.h"
#include "store/kv/slots.h"
#include "store/record/service/ports.h"
#include "store/record/service/verdict.h"
#include "store/record/table/fields.h"

#define SERVICES_DIR ":services"
#define NODES_DIR    ":nodes"

/* The address of a member is in no record, so no change of the tree tells of a new one. */
#define ADDRESSES_NS (5 * BLX__NS_PER_S)

/* What an instance gives out. Unused bytes are zero, because all bytes are hashed. */
struct published {
	char name[BLX_NAME_SIZE];
	char service[BLX_NAME_SIZE]; /* its deployment, or its own name */
	char node[BLX_NAME_SIZE];
	char address[ENDPOINT_HOST_SIZE];
	struct blx__port ports[BLX__PORTS_MAX]; /* that are reachable; without any, one of zeros */
	uint16_t ports_count;
	uint16_t verdict; /* enum blx_verdict */
};

struct instance {
	struct published published;
	uint64_t revision; /* of its record, like the next two; 0: not read */
	struct blx__service_facts facts;
	char own_address[BLX__IP_TEXT_SIZE];
	uint64_t node_revision; /* of its node's record, like the next two; 0: it has none */
	struct blx__node_facts node_facts;
	char label[BLX_NAME_SIZE];
};

struct instances {
	struct instance *items; /* owned; by name */
	size_t count;
	size_t cap;
};

struct blx__endpoint_list {
	struct blx__table_link by_name;
	struct blx__list link;
	size_t users;
	char name[BLX_NAME_SIZE];
	struct instances instances;
	uint64_t digest; /* 0: never read */
	uint64_t due_ns; /* of the next read */
};

struct blx__endpoint_cache {
	struct blx__table by_name;
	struct blx__list lists; /* owned */
	struct blx__mark services;
	struct blx__mark nodes;
	uint64_t version; /* of the source that the marks are of */
	bool has_marks;
	bool has_new_nodes;
};

/* ---- one instance --------------------------------------------------------------- */

/* Returns the length of DEPLOYMENT in the name of a copy, and otherwise 0. */
static size_t deployment_len(const char *name)
{
	const char *dot = strrchr(name, '.');

	return dot != NULL && dot[1 + strspn(dot + 1, "0123456789")] == '\0' ? (size_t)(dot - name)
									     : 0;
}

static void take_service(struct instance *instance, const struct blx__service *service)
{
	struct published *to = &instance->published;
	size_t len = deployment_len(to->name);
	bool is_copy = len > 0 && len == strlen(service->copy_of) &&
		       strncmp(to->name, service->copy_of, len) == 0;
	const char *own = service->vm ? service->guest_address : service->address;
	unsigned unreachable = blx__service_unreachable(service);

	memcpy(to->service, to->name, is_copy ? len : strlen(to->name));
	memcpy(to->node, service->owner, strlen(service->owner));
	memcpy(instance->own_address, own, strcspn(own, "/"));
	instance->facts = blx__service_facts_of(service);
	to->ports_count = service->ports_count == 0;
	for (size_t i = 0; i < service->ports_count; i++) {
		const char *name = service->ports[i].name;
		struct blx__port *port = &to->ports[to->ports_count];

		if ((unreachable >> i & 1) == 0 && blx__service_port(service, name) != 0) {
			memcpy(port->name, name, strlen(name));
			port->number = blx__service_port(service, name);
			to->ports_count++;
		}
	}
}

/* An invalid record has no endpoint. False: out of memory. */
static bool read_service(struct instance *instance, const struct blx__item *item)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	int rv = service == NULL ? BLX_ENOMEM
				 : blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
					   blx__item_value(item), item->value_len, service, NULL);

	if (rv == 0) {
		take_service(instance, service);
		blx__free(service->extra);
	}
	instance->revision = item->mod_revision;
	return rv != BLX_ENOMEM;
}

/* False: out of memory. */
static bool read_node(struct instance *instance, const struct blx__item *item)
{
	BLX__CLEANUP_FREE struct blx__host *node = item != NULL ? blx__malloc(sizeof *node) : NULL;
	int rv = item == NULL ? BLX_ENOENT : BLX_ENOMEM;

	if (node != NULL) {
		rv = blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
			item->value_len, node, NULL);
	}
	instance->node_revision = item != NULL ? item->mod_revision : 0;
	instance->node_facts = (struct blx__node_facts){.condition = BLX__NODE_MISSING};
	instance->label[0] = '\0';
	if (node == NULL || rv != 0) {
		return rv != BLX_ENOMEM;
	}
	instance->node_facts = blx__node_facts_of(node);
	for (size_t i = 0; i < node->labels_count; i++) {
		if (strcmp(node->labels[i].key, BLX__ADDRESS_LABEL) == 0) {
			memcpy(instance->label, node->labels[i].value, sizeof instance->label);
		}
	}
	blx__free(node->extra);
	return true;
}

static void find_address(struct instance *instance, const struct blx__endpoint_source *source)
{
	char *address = instance->published.address;
	const char *own =
		instance->own_address[0] != '\0' ? instance->own_address : instance->label;
	const char *member = NULL;

	memset(address, 0, sizeof instance->published.address);
	if (own[0] != '\0') {
		memcpy(address, own, strlen(own) + 1);
	} else if (instance->node_revision != 0 && source->address_of != NULL) {
		member = source->address_of(instance->published.node, source->data);
	}
	if (member != NULL) {
		(void)blx__host_split(member, address);
	}
	if (!blx__is_host(address)) {
		address[0] = '\0';
	}
}

/* False: out of memory. */
static bool judge(struct instance *instance, const struct blx__endpoint_source *source)
{
	const struct blx__item *node =
		blx__tree_child(source->tree, NODES_DIR, instance->published.node);

	if ((node != NULL ? node->mod_revision : 0) != instance->node_revision &&
		!read_node(instance, node)) {
		return false;
	}
	find_address(instance, source);
	instance->published.verdict = (uint16_t)blx__verdict_of(
		blx__verdict_decide(instance->facts, instance->node_facts, 0));
	return true;
}

static bool gives_out(const struct published *instance, int verdict)
{
	return instance->verdict == verdict && instance->address[0] != '\0';
}

/* ---- one list ------------------------------------------------------------------- */

struct reading {
	const struct blx__endpoint_source *source;
	const struct instances *before;
	size_t passed; /* of these */
	struct instances after;
	uint64_t digest;
};

static bool name_of(const struct blx__item *item, char ret_name[BLX__PATH_TEXT_SIZE])
{
	const uint8_t *key = blx__item_key(item) + sizeof SERVICES_DIR;
	size_t len = item->key_len - sizeof SERVICES_DIR;

	return memchr(key, BLX__KEY_SEPARATOR, len) == NULL &&
	       blx__path_format_name(key, len, ret_name) < BLX_NAME_SIZE;
}

/* deployment: only its copies count; NULL: any service does. False: out of memory. */
static bool read_instance(struct reading *reading, const struct blx__item *item, const char *name,
	const char *deployment)
{
	const struct instances *before = reading->before;
	struct instances *after = &reading->after;
	struct instance *instance;
	struct published *published;
	int order = 1;

	if (!BLX__ARRAY_RESERVE(after->items, after->count, after->cap, before->count + 1)) {
		return false;
	}
	while (reading->passed < before->count &&
		(order = strcmp(before->items[reading->passed].published.name, name)) < 0) {
		reading->passed++;
	}
	instance = &after->items[after->count];
	published = &instance->published;
	if (order == 0 && before->items[reading->passed].revision == item->mod_revision) {
		*instance = before->items[reading->passed];
	} else {
		memset(instance, 0, sizeof *instance);
		memcpy(published->name, name, strlen(name));
		if (!read_service(instance, item)) {
			return false;
		}
	}
	if (deployment != NULL && strcmp(published->service, deployment) != 0) {
		return true;
	}
	if (!judge(instance, reading->source)) {
		return false;
	}
	after->count++;
	if (gives_out(published, BLX_VERDICT_READY) ||
		gives_out(published, BLX_VERDICT_UNCONFIRMED)) {
		reading->digest += blx__shard_hash(published, sizeof *published);
	}
	return true;
}

/* The names of copies begin with "DEPLOYMENT.", so they are neighbours. False: out of memory. */
static bool read_instances(struct reading *reading, const char *name)
{
	const struct blx__tree *tree = reading->source->tree;
	const struct blx__item *item = blx__tree_child(tree, SERVICES_DIR, name);
	char copy[BLX__PATH_TEXT_SIZE];
	struct blx__cursor cursor;
	struct blx__key key;
	bool ok = true;

	if (item != NULL) {
		return read_instance(reading, item, name, NULL);
	}
	if (blx__key_child("a service", SERVICES_DIR, name, &key, NULL) != 0) {
		return true;
	}
	key.bytes[key.len++] = '.';
	for (item = blx__cursor_seek(&cursor, tree, key.bytes, key.len);
		ok && blx__item_begins(item, key.bytes, key.len);
		item = blx__cursor_next(&cursor)) {
		ok = !name_of(item, copy) || deployment_len(copy) != strlen(name) ||
		     read_instance(reading, item, copy, name);
	}
	return ok;
}

/* Without memory the list stays as it is, and is due. */
static void list_read(struct blx__endpoint_list *list, const struct blx__endpoint_source *source)
{
	struct reading reading = {.source = source, .before = &list->instances};

	if (!read_instances(&reading, list->name)) {
		blx__free(reading.after.items);
		return;
	}
	blx__free(list->instances.items);
	list->instances = reading.after;
	list->digest = reading.digest | 1;
	list->due_ns = source->now_ns + ADDRESSES_NS;
}

/* Returns the number of endpoints. */
static size_t fill_with(const struct blx__endpoint_list *list, int verdict, const char *port_name,
	struct blx__template_range *range)
{
	size_t count = 0;

	for (size_t i = 0; i < list->instances.count; i++) {
		const struct published *one = &list->instances.items[i].published;

		for (size_t k = 0; gives_out(one, verdict) && k < one->ports_count; k++) {
			const struct blx__port *port = &one->ports[k];

			if (port_name == NULL || strcmp(port_name, port->name) == 0) {
				blx__template_repeat(range,
					&(struct blx__template_endpoint){one->service, one->name,
						one->node, one->address, port->name, port->number});
				count++;
			}
		}
	}
	return count;
}

/* A node may only have lost its member, so unconfirmed instances are better than none. */
void blx__endpoint_list_fill(const struct blx__endpoint_list *list, const char *port_name,
	struct blx__template_range *range)
{
	PRE(list->digest != 0);

	if (fill_with(list, BLX_VERDICT_READY, port_name, range) == 0) {
		(void)fill_with(list, BLX_VERDICT_UNCONFIRMED, port_name, range);
	}
}

/* ---- the cache ------------------------------------------------------------------ */

static struct blx__endpoint_list *find(const struct blx__endpoint_cache *cache, const char *name)
{
	struct blx__table_link *at =
		blx__table_find(&cache->by_name, blx__table_hash(name, strlen(name)));

	for (; at != NULL; at = blx__table_find_next(at)) {
		struct blx__endpoint_list *list =
			blx__container_of(at, struct blx__endpoint_list, by_name);

		if (strcmp(list->name, name) == 0) {
			return list;
		}
	}
	return NULL;
}

static void touch(const struct blx__endpoint_cache *cache, const char *name)
{
	struct blx__endpoint_list *list = find(cache, name);

	if (list != NULL) {
		list->due_ns = 0;
	}
}

static int on_service(const struct blx__item *item, bool is_removed, void *data)
{
	char name[BLX__PATH_TEXT_SIZE];

	(void)is_removed;
	if (name_of(item, name)) {
		touch(data, name);
		name[deployment_len(name)] = '\0';
		touch(data, name);
	}
	return 0;
}

static int on_node(const struct blx__item *item, bool is_removed, void *data)
{
	(void)item;
	(void)is_removed;
	((struct blx__endpoint_cache *)data)->has_new_nodes = true;
	return 0;
}

/* An empty mark reports no removal, so all lists are due then. */
static void follow(struct blx__endpoint_cache *cache, const struct blx__endpoint_source *source)
{
	bool is_first = !cache->has_marks;
	struct blx__list *at;

	cache->version = source->version;
	cache->has_new_nodes = false;
	cache->has_marks =
		blx__mark_move(&cache->services, source->tree, SERVICES_DIR, on_service, cache) ==
			0 &&
		blx__mark_move(&cache->nodes, source->tree, NODES_DIR, on_node, cache) == 0;
	if (is_first || !cache->has_marks || cache->has_new_nodes) {
		blx__list_foreach (at, &cache->lists) {
			blx__container_of(at, struct blx__endpoint_list, link)->due_ns = 0;
		}
	}
}

uint64_t blx__endpoint_list_update(struct blx__endpoint_cache *cache,
	struct blx__endpoint_list *list, const struct blx__endpoint_source *source)
{
	if (!cache->has_marks || cache->version != source->version) {
		follow(cache, source);
	}
	if (source->now_ns >= list->due_ns &&
		(source->is_current == NULL || source->is_current(source->data))) {
		list_read(list, source);
	}
	return list->digest;
}

static void free_if_empty(struct blx__endpoint_cache **cache)
{
	if (blx__list_empty(&(*cache)->lists)) {
		blx__table_finish(&(*cache)->by_name);
		blx__mark_finish(&(*cache)->services);
		blx__mark_finish(&(*cache)->nodes);
		blx__free(*cache);
		*cache = NULL;
	}
}

struct blx__endpoint_list *blx__endpoint_list_get(
	struct blx__endpoint_cache **cache, const char *name)
{
	struct blx__endpoint_list *list;

	PRE(strlen(name) < BLX_NAME_SIZE);

	if (*cache == NULL) {
		*cache = blx__calloc(1, sizeof **cache);
		if (*cache == NULL) {
			return NULL;
		}
		blx__list_init(&(*cache)->lists);
	}
	list = find(*cache, name);
	if (list == NULL) {
		list = blx__calloc(1, sizeof *list);
		if (list == NULL || blx__table_add(&(*cache)->by_name, &list->by_name,
					    blx__table_hash(name, strlen(name))) != 0) {
			blx__free(list);
			free_if_empty(cache);
			return NULL;
		}
		memcpy(list->name, name, strlen(name));
		blx__list_init(&list->link);
		blx__list_push_back(&(*cache)->lists, &list->link);
	}
	list->users++;
	return list;
}

void blx__endpoint_list_put(struct blx__endpoint_cache **cache, struct blx__endpoint_list *list)
{
	PRE(list->users > 0);

	if (--list->users == 0) {
		blx__table_remove(&(*cache)->by_name, &list->by_name);
		blx__list_remove(&list->link);
		blx__free(list->instances.items);
		blx__free(list);
		free_if_empty(cache);
	}
}
