/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The form in which a service gets one secret or file: a value of its field "file_options", such as
 * "template,owner=www-data:adm,mode=0440". Members, blixard-agentd and "apply" read it alike. Pure.
 */
#ifndef BLX_BASE_FILE_FORM_H
#define BLX_BASE_FILE_FORM_H

#include <stdbool.h>

#define BLX__OWNER_NAME_SIZE 33
#define BLX__FILE_FORM_SIZE  96 /* holds any string of blx__file_form_format() */

/* Zeroed: the string says nothing. */
struct blx__file_form {
	bool is_template;
	char user[BLX__OWNER_NAME_SIZE];  /* a name or a number; empty: the unit's user */
	char group[BLX__OWNER_NAME_SIZE]; /* likewise; empty: the group of that user */
	unsigned mode;                    /* 0: 0400 */
};

/* These return NULL, or a constant that says what is wrong. An empty string is a valid form. */
const char *blx__file_form_parse(const char *text, struct blx__file_form *ret_form);
const char *blx__file_form_set_owner(struct blx__file_form *form, const char *owner);
const char *blx__file_form_set_mode(struct blx__file_form *form, const char *mode);

void blx__file_form_format(const struct blx__file_form *form, char ret_text[BLX__FILE_FORM_SIZE]);

static inline unsigned blx__file_form_mode(const struct blx__file_form *form)
{
	return form->mode != 0 ? form->mode : 0400;
}

/* Returns why a template must not have that value, as base/template.h takes it; NULL: it may. */
const char *blx__file_form_refuses(
	const struct blx__file_form *template, const struct blx__file_form *value, bool is_secret);

#endif
