/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Templates of files, for "svc render" and for the files of a service. Everything but these tags is
 * copied:
 *
 *	{{range NAME [PORT]}} ... [{{else}} ...] {{end}}	once for each endpoint
 *	{{endpoint}} {{address}} {{port}} {{port_name}} {{service}} {{instance}} {{node}}
 *	{{"TEXT"}}						for text such as {{
 *
 * A line that has nothing but a range, else or end tag is left out. Allocates nothing. Pure.
 */
#ifndef BLX_BASE_TEMPLATE_H
#define BLX_BASE_TEMPLATE_H

#include <blixard/text.h>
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
	/* Gets the line and the cause of each such range. Also told if the text has no range. May
	 * be NULL. */
	void (*warn)(void *data, const char *text);
	void *data;
};

/* Writes the text of a template, with a line feed after each line. */
int blx__template_read(
	blx_reader *reader, blx__template_write *write, void *data, blx_error *error);

/* Checks all of the text, also the parts that no endpoint needs. BLX_EINVAL, or a code of resolve.
 */
int blx__template_fill(const struct blx__template *template, blx_error *error);

void blx__template_repeat(
	struct blx__template_range *range, const struct blx__template_endpoint *endpoint);

#endif
