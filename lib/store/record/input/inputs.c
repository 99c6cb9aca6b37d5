/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/input/inputs.h"

#include "core/base/ascii.h"
#include "core/base/crc32c.h"
#include "store/record/input/file_options.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/ports.h"
#include "store/record/service/privileges.h"
#include "store/record/input/secret.h"

#include <stdio.h>

#define DIGITS           "0123456789"

#define VARIABLE_LEN_MAX 127

/* ---- names and values ----------------------------------------------------------- */

static bool variable_ok(const char *name)
{
	static const char *const reserved[] = {"BLIXARD_EPOCH", "BLIXARD_INCOMING", "BLIXARD_NODE",
		"BLIXARD_SERVICE", "CREDENTIALS_DIRECTORY"};
	size_t len = blx__ascii_span(name, "_");

	for (size_t i = 0; i < sizeof reserved / sizeof reserved[0]; i++) {
		if (strcmp(name, reserved[i]) == 0) {
			return false;
		}
	}
	return len > 0 && len <= VARIABLE_LEN_MAX && name[len] == '\0' &&
	       strchr(DIGITS, name[0]) == NULL;
}

static bool value_ok(const char *value)
{
	for (; *value != '\0'; value++) {
		if (((unsigned char)*value < ' ' && *value != '\t' && *value != '\n') ||
			*value == 0x7f) {
			return false;
		}
	}
	return true;
}

/* The name becomes that of a file, and a word in a unit file. */
static bool credential_ok(const char *name)
{
	size_t len = blx__ascii_span(name, "_-.");

	return len > 0 && len < BLX_NAME_SIZE && name[len] == '\0' && name[0] != '.';
}

static bool path_ok(const char *path)
{
	struct blx__key key;

	return blx__source_key(BLX__INPUT_FILE, path, &key);
}

#define CREDENTIAL_MUST_BE "up to 63 letters, digits and \"_-.\", and not begin with a dot"

const struct blx__dict_rule blx__rule_env = {
	{variable_ok, "letters, digits and \"_\", not begin with a digit, and not be a variable "
		      "that the cluster sets"},
	{value_ok, "a string without control characters other than tab and newline"}};
const struct blx__dict_rule blx__rule_secrets = {
	{credential_ok, CREDENTIAL_MUST_BE}, {blx__secret_name_ok, BLX__SECRET_NAME_MUST_BE}};
const struct blx__dict_rule blx__rule_files = {{credential_ok, CREDENTIAL_MUST_BE},
	{path_ok, "a path below /" BLX__FILES_DIR ", such as /" BLX__FILES_DIR "/app/config"}};

/* ---- the record ----------------------------------------------------------------- */

int64_t blx__service_limit(const struct blx__service *service, const char *resource)
{
	for (size_t i = 0; i < service->enforce_count; i++) {
		if (strcmp(service->enforce[i], resource) == 0) {
			return strcmp(resource, "cpu") == 0 ? service->cpu : service->memory;
		}
	}
	return 0;
}

bool blx__service_has_inputs(const struct blx__service *service)
{
	return service->env[0] != '\0' || blx__service_has_sources(service) ||
	       service->enforce_count > 0 || blx__service_auto_ports(service) > 0 ||
	       BLX__HAS_PRIVILEGES(service);
}

bool blx__secret_is_variable(const struct blx__service *service, const char *name)
{
	for (size_t i = 0; i < service->secret_env_count; i++) {
		if (strcmp(service->secret_env[i], name) == 0) {
			return true;
		}
	}
	return false;
}

uint32_t blx__inputs_crc(uint32_t crc, const struct blx__service *service)
{
	int64_t limits[2];

	if (!blx__service_has_inputs(service)) {
		return crc;
	}
	limits[0] = blx__service_limit(service, "cpu");
	limits[1] = blx__service_limit(service, "memory");
	crc = blx__crc32c(crc, service->env, blx__dict_len(service->env) + 1);
	crc = blx__crc32c(crc, service->secrets, blx__dict_len(service->secrets) + 1);
	crc = blx__crc32c(crc, service->files, blx__dict_len(service->files) + 1);
	if (blx__service_auto_ports(service) > 0) {
		crc = blx__crc32c(
			crc, service->ports, service->ports_count * sizeof service->ports[0]);
	}
	for (size_t i = 0; i < service->secret_env_count; i++) {
		crc = blx__crc32c(crc, service->secret_env[i], strlen(service->secret_env[i]) + 1);
	}
	crc = blx__privileges_crc(crc, service);
	return blx__file_options_crc(blx__crc32c(crc, limits, sizeof limits), service);
}

static int check_enforce(const char *name, const struct blx__service *service, blx_error *error)
{
	for (size_t i = 0; i < service->enforce_count; i++) {
		const char *resource = service->enforce[i];

		if (strcmp(resource, "cpu") != 0 && strcmp(resource, "memory") != 0) {
			return blx__error_set(error, BLX_EINVAL,
				"service %.64s: enforce: \"%s\" must be cpu or memory", name,
				resource);
		}
		if (blx__service_limit(service, resource) == 0) {
			return blx__error_set(error, BLX_EINVAL,
				"service %.64s: it enforces %s, but reserves none; set %s", name,
				resource, resource);
		}
	}
	return 0;
}

static bool dict_has(const char *dict, const char *name)
{
	BLX__DICT_FOREACH (at, dict) {
		if (strcmp(at, name) == 0) {
			return true;
		}
	}
	return false;
}

static int check_secret_env(const char *name, const struct blx__service *service, blx_error *error)
{
	for (size_t i = 0; i < service->secret_env_count; i++) {
		const char *variable = service->secret_env[i];

		if (!variable_ok(variable)) {
			return blx__error_set(error, BLX_EINVAL,
				"service %.64s: secret_env: \"%s\" must be %s", name, variable,
				blx__rule_env.name.must_be);
		}
		if (!dict_has(service->secrets, variable)) {
			return blx__error_set(error, BLX_EINVAL,
				"service %.64s: secret_env: it has no secret under the name %s; "
				"add "
				"\"secrets: {%s: SECRET}\"",
				name, variable, variable);
		}
		if (dict_has(service->env, variable)) {
			return blx__error_set(error, BLX_EINVAL,
				"service %.64s: env and secret_env both set %s; remove one", name,
				variable);
		}
	}
	return 0;
}

int blx__inputs_check(const char *name, const struct blx__service *service, blx_error *error)
{
	if (blx__file_options_check(name, service, error) != 0 ||
		blx__privileges_check(name, service, error) != 0 ||
		check_secret_env(name, service, error) != 0) {
		return BLX_EINVAL;
	}
	if (!blx__service_has_inputs(service)) {
		return 0;
	}
	if (blx__manager_driver(service->manager) != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"workload %.64s: env, secrets, files and enforce need a systemd unit",
			name);
	}
	if (blx__manager_uid(service->manager) >= 0 &&
		(service->command_count == 0 || blx__service_has_sources(service))) {
		return blx__error_set(error, BLX_EINVAL,
			"service %.64s: another user's manager takes env and enforce only for a "
			"command, and no secrets or files",
			name);
	}
	BLX__DICT_FOREACH (secret, service->secrets) {
		BLX__DICT_FOREACH (file, service->files) {
			if (strcmp(secret, file) == 0) {
				return blx__error_set(error, BLX_EINVAL,
					"service %.64s: a secret and a file have the name %s; "
					"rename one",
					name, file);
			}
		}
	}
	return check_enforce(name, service, error);
}

bool blx__source_key_is(const uint8_t *key, size_t key_len)
{
	return blx__secret_key_is(key, key_len) ||
	       blx__key_is_within(key, key_len, BLX__FILES_DIR, strlen(BLX__FILES_DIR));
}

/* ---- sources -------------------------------------------------------------------- */

bool blx__source_key(enum blx__input_kind kind, const char *source, struct blx__key *ret_key)
{
	char path[sizeof "/" BLX__SECRETS_DIR "/" + BLX__SECRET_NAME_SIZE];
	bool is_dir = false;

	if (kind == BLX__INPUT_SECRET) {
		if (!blx__secret_name_ok(source)) {
			return false;
		}
		(void)snprintf(path, sizeof path, "/" BLX__SECRETS_DIR "/%.127s", source);
		source = path;
	} else if (strncmp(source, "/" BLX__FILES_DIR "/", sizeof BLX__FILES_DIR + 1) != 0) {
		return false;
	}
	return blx__path_parse(
		       source, strlen(source), ret_key->bytes, &ret_key->len, &is_dir, NULL) == 0 &&
	       !is_dir;
}

void blx__source_path(
	enum blx__input_kind kind, const char *source, char ret_path[BLX__PATH_TEXT_SIZE])
{
	(void)snprintf(ret_path, BLX__PATH_TEXT_SIZE, "%s%s",
		kind == BLX__INPUT_SECRET ? "/" BLX__SECRETS_DIR "/" : "", source);
}

const struct blx__item *blx__source_item(
	const struct blx__tree *tree, enum blx__input_kind kind, const char *source)
{
	struct blx__key key;

	return blx__source_key(kind, source, &key) ? blx__tree_get(tree, key.bytes, key.len) : NULL;
}

static int each_of(json_t *dict, enum blx__input_kind kind, blx__source_cb *cb, void *data)
{
	struct blx__key key;
	const char *name;
	json_t *source;
	int rv = 0;

	json_object_foreach(dict, name, source)
	{
		if (rv == 0 && json_is_string(source) &&
			blx__source_key(kind, json_string_value(source), &key)) {
			rv = cb(kind, &key, data);
		}
	}
	return rv;
}

int blx__token_each(const json_t *definition, blx__source_cb *cb, void *data)
{
	const char *name = json_string_value(
		json_object_get(json_object_get(definition, "program"), "secret"));
	struct blx__key key;

	return name != NULL && blx__source_key(BLX__INPUT_SECRET, name, &key)
		       ? cb(BLX__INPUT_SECRET, &key, data)
		       : 0;
}

int blx__sources_each(const json_t *definition, blx__source_cb *cb, void *data)
{
	int rv = each_of(json_object_get(definition, "secrets"), BLX__INPUT_SECRET, cb, data);

	return rv != 0 ? rv
		       : each_of(json_object_get(definition, "files"), BLX__INPUT_FILE, cb, data);
}
