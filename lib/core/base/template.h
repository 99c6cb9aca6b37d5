/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Templates of files, for "svc render" and for the files of a service. Everything but these tags is
 * copied:
 *
 *	{{range NAME [PORT]}} ... [{{else}} ...] {{end}}	once for each endpoint
 *	{{endpoint}} {{address}} {{port}} {{port_name}} {{service}} {{instance}} {{node}}
 *	{{"TEXT"}}						for text such as {{ or }}
 *
 * The files of a service also have {{value NAME}} and {{port NAME}}.
 *
 * A line that has nothing but a range, else or end tag is left out. Allocates nothing. Pure.
 */
#ifndef BLX_BASE_TEMPLATE_H
#define BLX_BASE_TEMPLATE_H

#include <blixard/text.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* As in blixard/discovery.h. */
struct blx__template_endpoint {
	const char *service;
	const char *instance;
	const char *node;
	const char *address;
	const char *port_name;
	uint32_t port;
};

#define BLX__NO_SUCH_VALUE "the service's \"files\" and \"secrets\" have no"
#define BLX__NO_SUCH_PORT  "the service has no port"

/* Of resolve: the range is valid, and the error says why it is probably not what was meant. */
#define BLX__TEMPLATE_SLIP 1

/* A range that is being filled. */
struct blx__template_range;

typedef void blx__template_write(void *data, const char *text, size_t len);

struct blx__template {
	const blx_reader *reader; /* for messages */
	const char *text;
	blx__template_write *write;
	/* Calls blx__template_repeat() for each endpoint. port_name may be NULL. BLX_ENOENT: the
	 * name or the port is unknown, so the range has no endpoints. NULL: no range has any. */
	int (*resolve)(void *data, const char *name, const char *port_name,
		struct blx__template_range *range, blx_error *error);
	/* Gets the line and the cause of each such range. May be NULL. */
	void (*warn)(void *data, const char *text);
	/* Likewise for each slip, which probably gives another file than its author has meant. A
	 * right file can look the same. NULL: warn gets these too. */
	void (*advise)(void *data, const char *text);
	/* These check the name in such a tag, and write what it stands for. They return NULL, or
	 * the words that precede the name in a refusal. Both NULL: there are no such tags. */
	const char *(*insert_value)(void *data, const char *name, bool writes);
	const char *(*insert_port)(void *data, const char *name, bool writes);
	/* Returns whether that value is known to end with a line end. May be NULL. */
	bool (*value_ends_line)(void *data, const char *name);
	/* Compares the own port of that name with that of a service. 0: they have one number. 1:
	 * they may differ. -1: the service is not known to have such a port. May be NULL. */
	int (*compare_ports)(void *data, const char *service, const char *port_name);
	void *data;
};

/* Checks all of the text, also the parts that no endpoint needs. BLX_EINVAL, or a code of resolve.
 */
int blx__template_fill(const struct blx__template *template, blx_error *error);

void blx__template_repeat(
	struct blx__template_range *range, const struct blx__template_endpoint *endpoint);

/* Returns whether the range has {{port_name}}, and so tells the ports of an instance apart. */
bool blx__template_range_names_ports(const struct blx__template_range *range);

/* Returns whether the range has only tags, so that nothing separates two endpoints. */
bool blx__template_range_is_glued(const struct blx__template_range *range);

/* Returns the number after "{{address}}:" in the range; 0: there is none. */
unsigned long blx__template_range_fixed_port(const struct blx__template_range *range);

#endif
