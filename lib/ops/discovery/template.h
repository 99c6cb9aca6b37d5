/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Templates of files. Everything but these tags is copied:
 *
 *	{{range NAME [PORT]}} ... [{{else}} ...] {{end}}	once for each endpoint
 *	{{endpoint}} {{address}} {{port}} {{port_name}} {{service}} {{instance}} {{node}}
 *	{{"TEXT"}}						for text such as {{
 *
 * A line that has nothing but a range, else or end tag is left out.
 */
#ifndef BLX_OPS_DISCOVERY_TEMPLATE_H
#define BLX_OPS_DISCOVERY_TEMPLATE_H

#include <blixard/discovery.h>
#include <blixard/text.h>
#include <stdio.h>

struct template
{
	const blx_reader *reader; /* for messages */
	const char *text;
	/* The caller frees the list. port_name may be NULL. BLX_ENOENT: the name or the port is
	 * unknown, so the range has no endpoints. */
	int (*resolve)(void *data, const char *name, const char *port_name,
		blx_endpoints **ret_endpoints, blx_error *error);
	/* Gets the line and the cause of each such range. Also told if the text has no range. */
	void (*warn)(void *data, const char *text);
	void *data;
};

/* Checks all of the text, also the parts that no endpoint needs. BLX_EINVAL, or a code of resolve.
 */
int blx__template_fill(const struct template *template, FILE *to, blx_error *error);

#endif
