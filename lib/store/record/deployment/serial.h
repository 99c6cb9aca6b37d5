/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fields of a template that only make it differ from earlier ones. A new "restart" replaces the
 * copies. A new "reloaded" gives them other secrets and files, and leaves their copy_base as it is.
 * Pure.
 */
#ifndef BLX_RECORD_SERIAL_H
#define BLX_RECORD_SERIAL_H

#include "store/record/deployment/deployment.h"

#include <string.h>

#define BLX__TEMPLATE_RELOADED "reloaded"

static inline bool blx__template_field_is_serial(const char *field)
{
	return strcmp(field, BLX__TEMPLATE_RESTART) == 0 ||
	       strcmp(field, BLX__TEMPLATE_RELOADED) == 0;
}

static inline void blx__template_drop_serials(json_t *template)
{
	(void)json_object_del(template, BLX__TEMPLATE_RESTART);
	(void)json_object_del(template, BLX__TEMPLATE_RELOADED);
}

/* Returns the field that sets a template with other contents apart. */
static inline const char *blx__template_serial_of_contents(const struct blx__service *template)
{
	return template->reload ? BLX__TEMPLATE_RELOADED : BLX__TEMPLATE_RESTART;
}

#endif
