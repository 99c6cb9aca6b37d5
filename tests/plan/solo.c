/* SPDX-License-Identifier: Apache-2.0 */
#include "solo.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/time.h"
#include "workload/leader/decide/deciders.h"
#include "support/quoted.h"
#include "unit/store/watch/feed.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define VALUE_SIZE 32768

struct solo solo;

static struct feed feed;

static void write_value(const char *dir, const char *name, const char *value)
{
	char path[2 * BLX_NAME_SIZE];
	int rv;

	(void)snprintf(path, sizeof path, "/:%s/%s", dir, name);
	feed_line(&feed, value[0] != '\0' ? BLX__TXN_PUT : BLX__TXN_DELETE, path,
		value[0] != '\0' ? value : NULL);
	rv = feed_commit(&feed);
	POST(rv == 0);
}

void solo_put(const char *dir, const char *name, const char *format, ...)
{
	char value[VALUE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(value, sizeof value, format, args);
	va_end(args);
	swap_quotes(value, '\'', '"');
	write_value(dir, name, value);
}

void solo_patch(const char *dir, const char *name, const char *fields)
{
	struct blx__image *image = blx__machine_pin(feed.machine);
	char text[VALUE_SIZE];
	size_t len = (size_t)snprintf(text, sizeof text, ":%s%c%s", dir, BLX__KEY_SEPARATOR, name);
	const struct blx__item *item = blx__tree_get(blx__image_tree(image), (uint8_t *)text, len);
	json_t *record = item != NULL ? json_loadb((const char *)blx__item_value(item),
						item->value_len, 0, NULL)
				      : json_object();
	int rv;

	blx__image_unref(image);
	(void)snprintf(text, sizeof text, "{%s}", fields);
	swap_quotes(text, '\'', '"');
	rv = json_object_update_new(record, json_loads(text, 0, NULL));
	len = json_dumpb(record, text, sizeof text, JSON_COMPACT);
	POST(rv == 0 && len < sizeof text);
	text[len] = '\0';
	json_decref(record);
	write_value(dir, name, text);
}

void solo_put_node(unsigned node)
{
	char name[BLX_NAME_SIZE];

	(void)snprintf(name, sizeof name, "n%u", node);
	solo_put("nodes", name,
		"{'status':'Active','health':'Healthy','cpu':100000,'memory':100000,"
		"'lease':5000,'member':%u}",
		node + 1);
	solo.silent_ns[node] = 0;
}

void solo_put_running(const char *name, unsigned node)
{
	solo_put("services", name,
		"{'state':'Running','wanted':'Running','seen':'Running','cpu':10,'memory':10,"
		"'epoch':1,'node':'n%u','owner':'n%u','seen_node':'n%u'}",
		node, node, node);
	solo_put("placement", name, "{'node':'n%u','epoch':1}", node);
}

void solo_put_stopped(const char *name)
{
	solo_put("services", name,
		"{'state':'Stopped','wanted':'Stopped','node':'','cpu':10,'memory':10}");
	write_value("placement", name, "");
}

static int64_t kept_ago(const char *node, void *data)
{
	return solo.silent_ns[node[0] != '\0' ? strtoul(node + 1, NULL, 10) : 0];
}

void solo_pass(void)
{
	struct blx__image *image = blx__machine_pin(feed.machine);
	int rv;

	solo.waits.now_ns += BLX__NS_PER_S;
	rv = blx__scene_look(&solo.scene, blx__image_tree(image), blx__image_meta(image)->revision,
		solo.waits.now_ns, kept_ago, NULL);
	POST(rv == 0);
	blx__plan_all(&solo.scene, &solo.moves);
	blx__image_unref(image);
}

size_t solo_end_pass(bool applies)
{
	size_t count = solo.moves.count;

	for (size_t i = 0; applies && i < count; i++) {
		(void)feed_apply(&feed, &solo.moves.list[i].txn);
	}
	blx__moves_finish(&solo.moves);
	return count;
}

void solo_init(unsigned nodes)
{
	feed_init(&feed, 1 << 20);
	blx__scene_init(&solo.scene, &solo.waits);
	solo_put("config", "version", "%u", (unsigned)blx__format());
	for (unsigned i = 0; i < nodes; i++) {
		solo_put_node(i);
	}
}

void solo_finish(void)
{
	blx__scene_finish(&solo.scene);
	blx__waits_finish(&solo.waits);
	feed_finish(&feed);
}
