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

static const char *const signals[] = {
	[BLX__SIGNAL_HUP] = "HUP", [BLX__SIGNAL_USR1] = "USR1", [BLX__SIGNAL_USR2] = "USR2"};

int blx__reload_signal_of(const char *name)
{
	name += strncmp(name, "SIG", strlen("SIG")) == 0 ? strlen("SIG") : 0;
	for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
		if (strcmp(name, signals[i]) == 0) {
			return (int)i;
		}
	}
	return -1;
}

static bool signal_ok(const char *name)
{
	return name[0] == '\0' || blx__reload_signal_of(name) >= 0;
}

const struct blx__text_rule blx__rule_reload_signal = {signal_ok, "HUP, USR1 or USR2"};

const char *blx__service_reload(const struct blx__service *service)
{
	int signal = blx__reload_signal_of(service->reload_signal);

	if (!service->reload) {
		return NULL;
	}
	if (signal >= 0) {
		return signals[signal];
	}
	return service->command_count > 0 ? signals[BLX__SIGNAL_HUP] : "";
}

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
	const char *options = find(service->file_options, name);

	return options == NULL && service->reload ? "" : options;
}

/* The signal and the test are no part of a start, so they change without a restart. */
uint32_t blx__file_options_crc(uint32_t crc, const struct blx__service *service)
{
	if (!blx__service_has_files_dir(service)) {
		return crc;
	}
	crc = blx__crc32c(crc, service->file_options, blx__dict_len(service->file_options) + 1);
	return blx__crc32c(crc, "reload", service->reload ? sizeof "reload" : 0);
}

static const char *reload_fault(const struct blx__service *service)
{
	if (!service->reload) {
		return service->reload_signal[0] != '\0' || service->reload_test_count > 0
			       ? "reload_signal and reload_test need \"reload: true\""
			       : NULL;
	}
	if (service->secrets[0] == '\0' && service->files[0] == '\0') {
		return "reload: it has no secret or file to reload";
	}
	return service->reload_test_count > 0 && service->reload_test[0] != '/' &&
			       service->program.sha256[0] == '\0'
		       ? "reload_test: without a delivered program, it needs an absolute path"
		       : NULL;
}

int blx__file_options_check(const char *name, const struct blx__service *service, blx_error *error)
{
	if (reload_fault(service) != NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "service %.64s: %s", name, reload_fault(service));
	}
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
