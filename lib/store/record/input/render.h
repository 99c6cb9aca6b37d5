/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fills the templates among the inputs of a start (input/delivery.h, base/template.h).
 *
 * {{value NAME}} reaches only the other secrets and files of the same delivery, and the client
 * that defined the service had the rights to those. A member cannot decrypt a secret, so it leaves
 * the secret's name between two NULs, and the driver of the units inserts the value. Pure.
 */
#ifndef BLX_RECORD_RENDER_H
#define BLX_RECORD_RENDER_H

#include "core/base/template.h"
#include "store/record/input/delivery.h"

struct blx__render_opts {
	const struct blx__service *service; /* for its ports, its limits and its signal */
	/* As in a template. NULL: no range has endpoints. */
	int (*resolve)(void *data, const char *name, const char *port_name,
		struct blx__template_range *range, blx_error *error);
	void *data;
};

/* Appends the delivery with its templates filled. BLX_EINVAL, with the template and the line;
 * BLX_ETOOBIG; BLX_ENOMEM; or a code of resolve. */
int blx__delivery_render(const void *delivery, size_t len, const struct blx__render_opts *opts,
	struct blx__buf *to, blx_error *error);

/* Like blx__delivery_check(), and also finds the mistakes in templates. */
int blx__render_check(
	const struct blx__service *service, const struct blx__tree *tree, blx_error *error);

#endif
