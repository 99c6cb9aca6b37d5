/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/file_form.h"

#include "core/base/ascii.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"

/* No file can be run, raise privileges, or be written by others than its owner. */
#define MODE_BITS 0644U

/* Some programs take greater ids for negative, and chown(2) gives the last one another meaning. */
#define ID_MAX 0x7fffffffUL

static bool name_take(const char *text, size_t len, char ret_name[BLX__OWNER_NAME_SIZE])
{
	if (len == 0 || len >= BLX__OWNER_NAME_SIZE || blx__ascii_span(text, "_-.") != len ||
		text[0] == '-' || text[0] == '.' ||
		(strspn(text, DIGITS) == len && strtoul(text, NULL, 10) > ID_MAX)) {
		return false;
	}
	memcpy(ret_name, text, len);
	ret_name[len] = '\0';
	return true;
}

const char *blx__file_form_set_owner(struct blx__file_form *form, const char *owner)
{
	size_t len = strcspn(owner, ":");
	const char *group = owner[len] == ':' ? owner + len + 1 : NULL;

	return name_take(owner, len, form->user) &&
			       (group == NULL || name_take(group, strlen(group), form->group))
		       ? NULL
		       : "the owner must be USER or USER:GROUP, each a name or a number";
}

const char *blx__file_form_set_mode(struct blx__file_form *form, const char *mode)
{
	size_t len = strspn(mode, "01234567");
	unsigned long bits = strtoul(mode, NULL, 8);

	if (mode[len] != '\0' || len < 3 || len > 4) {
		return "the mode must be octal, such as 0440";
	}
	if ((bits & ~(unsigned long)MODE_BITS) != 0 || (bits & 0400) == 0) {
		return "the mode must be from 0400 to 0644: the owner reads, nobody else writes, "
		       "and nobody executes";
	}
	form->mode = (unsigned)bits;
	return NULL;
}

static const char *option_take(struct blx__file_form *form, const char *option)
{
	if (strcmp(option, "template") == 0 && !form->is_template) {
		form->is_template = true;
		return NULL;
	}
	if (strncmp(option, "owner=", strlen("owner=")) == 0 && form->user[0] == '\0') {
		return blx__file_form_set_owner(form, option + strlen("owner="));
	}
	if (strncmp(option, "mode=", strlen("mode=")) == 0 && form->mode == 0) {
		return blx__file_form_set_mode(form, option + strlen("mode="));
	}
	return "the options are template, owner=USER[:GROUP] and mode=OCTAL, each at most once";
}

const char *blx__file_form_parse(const char *text, struct blx__file_form *ret_form)
{
	struct blx__file_form form = {.mode = 0};
	const char *fault = NULL;

	for (bool has_more = text[0] != '\0'; fault == NULL && has_more;) {
		char option[BLX__FILE_FORM_SIZE];
		size_t len = strcspn(text, ",");

		(void)snprintf(option, sizeof option, "%.*s", (int)len, text);
		fault = option_take(&form, option);
		has_more = text[len] == ',';
		text += len + has_more;
	}
	*ret_form = form;
	return fault;
}

void blx__file_form_format(const struct blx__file_form *form, char ret_text[BLX__FILE_FORM_SIZE])
{
	char text[BLX__FILE_FORM_SIZE + 1] = "";
	char mode[sizeof ",mode=0644"] = "";

	if (form->mode != 0) {
		(void)snprintf(mode, sizeof mode, ",mode=%04o", form->mode & MODE_BITS);
	}
	(void)snprintf(text, sizeof text, "%s%s%.32s%s%.32s%s",
		form->is_template ? ",template" : "", form->user[0] != '\0' ? ",owner=" : "",
		form->user, form->group[0] != '\0' ? ":" : "", form->group, mode);
	memcpy(ret_text, text + 1, BLX__FILE_FORM_SIZE);
}

/* The author of a template must not be able to show a secret to every user of the host. */
const char *blx__file_form_refuses(
	const struct blx__file_form *template, const struct blx__file_form *value, bool is_secret)
{
	if (value->is_template) {
		return "a template cannot take another template, such as";
	}
	return is_secret && (template->mode & 0004) != 0 ? "the mode of this file lets everybody "
							   "read it, so it cannot take the secret"
							 : NULL;
}
