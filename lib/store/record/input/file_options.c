/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/input/file_options.h"

#include "core/base/crc32c.h"

static const char *find(const char *dict, const char *name)
{
	BLX__DICT_FOREACH (at, dict) {
		if (strcmp(at, name) == 0) {
			return blx__dict_value(at);
		}
	}
	return NULL;
}

static bool name_ok(const char *name)
{
	return name[0] != '\0';
}

static bool options_ok(const char *options)
{
	struct blx__file_form form;

	return options[0] != '\0' && blx__file_form_parse(options, &form) == NULL;
}

const struct blx__dict_rule blx__rule_file_options = {{name_ok, "that of a secret or file"},
	{options_ok, "like template,owner=USER[:GROUP],mode=0440, with a mode from 0400 to 0644 "
		     "that lets "
		     "nobody execute, and only the owner write"}};

static bool is_template(const char *options)
{
	struct blx__file_form form;

	return blx__file_form_parse(options, &form) == NULL && form.is_template;
}

bool blx__service_has_templates(const struct blx__service *service)
{
	BLX__DICT_FOREACH (name, service->file_options) {
		if (is_template(blx__dict_value(name))) {
			return true;
		}
	}
	return false;
}

const char *blx__file_options_of(const struct blx__service *service, const char *name)
{
	return find(service->file_options, name);
}

uint32_t blx__file_options_crc(uint32_t crc, const struct blx__service *service)
{
	return blx__service_has_files_dir(service)
		       ? blx__crc32c(crc, service->file_options,
				 blx__dict_len(service->file_options) + 1)
		       : crc;
}

int blx__file_options_check(const char *name, const struct blx__service *service, blx_error *error)
{
	BLX__DICT_FOREACH (file, service->file_options) {
		if (find(service->files, file) == NULL && find(service->secrets, file) == NULL) {
			return blx__error_set(error, BLX_EINVAL,
				"service %.64s: file_options: it has no secret or file %.64s", name,
				file);
		}
		if (is_template(blx__dict_value(file)) && find(service->secrets, file) != NULL) {
			return blx__error_set(error, BLX_EINVAL,
				"service %.64s: the secret %.64s cannot be a template; write "
				"{{value %.64s}} in a file",
				name, file, file);
		}
	}
	return 0;
}
