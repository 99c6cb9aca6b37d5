/* SPDX-License-Identifier: Apache-2.0 */
#include "facts.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NIX_STORE "/nix/store"
#define UTF8_BOM  "\xef\xbb\xbf"

void facts_doubt(struct facts *facts, const char *format, ...)
{
	va_list args;

	if (facts->unknown[0] != 0) {
		return;
	}
	va_start(args, format);
	(void)vsnprintf(facts->unknown, sizeof facts->unknown, format, args);
	va_end(args);
	for (char *at = facts->unknown; *at != 0; at++) {
		if (*at < ' ' || *at > '~') {
			*at = '?';
		}
	}
}

/* microvm.nix usually shares the store without readOnly. NixOS mounts it read-only. */
static bool is_in_nix_store(const char *path)
{
	size_t len = strlen(NIX_STORE);

	return strncmp(path, NIX_STORE, len) == 0 && (path[len] == 0 || path[len] == '/') &&
	       strstr(path, "/..") == NULL;
}

/* A path must fit into a record, which is JSON. */
static bool is_valid_path(const char *path)
{
	json_t *string = json_string(path);
	bool is_utf8 = string != NULL;

	json_decref(string);
	return is_utf8 && path[0] != 0 && strlen(path) < FACTS_PATH_SIZE;
}

struct volume *facts_add_volume(
	struct facts *facts, const char *path, const char *format, bool is_read_only)
{
	struct volume *volume = facts->volumes;
	size_t len = strlen(path);

	if (!is_valid_path(path)) {
		facts_doubt(facts, "a volume or share has the invalid path \"%.60s\"", path);
		return NULL;
	}
	while (len > 1 && path[len - 1] == '/') {
		len--;
	}
	is_read_only = is_read_only || (format == NULL && is_in_nix_store(path));
	for (; volume < facts->volumes + facts->volumes_count; volume++) {
		if (strlen(volume->path) == len && strncmp(volume->path, path, len) == 0) {
			volume->is_read_only = volume->is_read_only && is_read_only;
			return volume;
		}
	}
	if (facts->volumes_count == FACTS_VOLUMES_MAX) {
		facts_doubt(facts, "it has more than %d volumes and shares", FACTS_VOLUMES_MAX);
		return NULL;
	}
	facts->volumes_count++;
	*volume = (struct volume){.is_share = format == NULL, .is_read_only = is_read_only};
	memcpy(volume->path, path, len);
	(void)sscanf(format != NULL ? format : "", "%7[a-z0-9]", volume->format);
	return volume;
}

void facts_add_interface(struct facts *facts, const char *mac)
{
	if (facts->interfaces_count < FACTS_INTERFACES_MAX) {
		(void)sscanf(mac, "%17[0-9a-fA-F:]", facts->macs[facts->interfaces_count++]);
	}
}

static bool is_size(json_int_t vcpu, json_int_t memory_mib)
{
	return vcpu > 0 && vcpu <= INT16_MAX && memory_mib > 0 && memory_mib <= INT32_MAX;
}

/* ---- the file of facts ------------------------------------------------------------ */

static bool decode_volume(struct facts *facts, json_t *item, json_error_t *error)
{
	const char *image;
	const char *format = "raw";
	int is_read_only = 0;
	int is_auto_created = 0;
	struct volume *volume;

	if (json_unpack_ex(item, error, 0, "{s:s,s?s,s?b,s?b}", "image", &image, "format", &format,
		    "read_only", &is_read_only, "auto_create", &is_auto_created) != 0) {
		return false;
	}
	volume = facts_add_volume(facts, image, format, is_read_only);
	if (volume != NULL) {
		volume->is_auto_created = is_auto_created;
	}
	return true;
}

static bool decode_share(struct facts *facts, json_t *item, json_error_t *error)
{
	const char *source;
	int is_read_only = 0;

	if (json_unpack_ex(item, error, 0, "{s:s,s?b}", "source", &source, "read_only",
		    &is_read_only) != 0) {
		return false;
	}
	(void)facts_add_volume(facts, source, NULL, is_read_only);
	return true;
}

static bool decode_interface(struct facts *facts, json_t *item, json_error_t *error)
{
	const char *mac = "";

	if (json_unpack_ex(item, error, 0, "{s?s}", "mac", &mac) != 0) {
		return false;
	}
	facts_add_interface(facts, mac);
	return true;
}

/* A list that is left out is not an empty one. */
static bool decode_list(struct facts *facts, const json_t *root, const char *key,
	bool (*decode)(struct facts *facts, json_t *item, json_error_t *error))
{
	const json_t *list = json_object_get(root, key);
	json_error_t error;

	if (!json_is_array(list)) {
		facts_doubt(facts, "facts.json: \"%s\" must be a list", key);
		return false;
	}
	for (size_t i = 0; i < json_array_size(list); i++) {
		if (!decode(facts, json_array_get(list, i), &error)) {
			facts_doubt(facts, "facts.json: %s[%zu]: %.60s", key, i, error.text);
			return false;
		}
	}
	return true;
}

static bool decode_abilities(struct facts *facts, json_t *root)
{
	int has[4] = {0};
	json_error_t error;

	if (json_unpack_ex(root, &error, 0, "{s?{s?b,s?b,s?b,s?b}}", "abilities", "console",
		    &has[0], "balloon", &has[1], "live", &has[2], "addresses", &has[3]) != 0) {
		facts_doubt(facts, "facts.json: abilities: %.60s", error.text);
		return false;
	}
	facts->has_console = has[0];
	facts->has_balloon = has[1];
	facts->can_receive = has[2];
	facts->takes_addresses = has[3];
	return true;
}

static bool decode_root(struct facts *facts, json_t *root)
{
	const char *hypervisor = json_string_value(json_object_get(root, "hypervisor"));
	const json_t *complete = json_object_get(root, "complete");

	if (json_integer_value(json_object_get(root, "version")) != 1) {
		facts_doubt(facts, "facts.json: \"version\" must be 1");
		return false;
	}
	facts->vcpu = json_integer_value(json_object_get(root, "vcpu"));
	facts->memory_mib = json_integer_value(json_object_get(root, "memory_mib"));
	if (!is_size(facts->vcpu, facts->memory_mib)) {
		facts_doubt(
			facts, "facts.json: \"vcpu\" and \"memory_mib\" must be positive integers");
		return false;
	}
	if (hypervisor == NULL || sscanf(hypervisor, "%31[a-z0-9-]", facts->hypervisor) != 1 ||
		strcmp(hypervisor, facts->hypervisor) != 0) {
		facts_doubt(facts, "facts.json: \"hypervisor\" must be a name such as \"qemu\"");
		return false;
	}
	if (!decode_list(facts, root, "volumes", decode_volume) ||
		!decode_list(facts, root, "shares", decode_share) ||
		!decode_list(facts, root, "interfaces", decode_interface) ||
		!decode_abilities(facts, root)) {
		return false;
	}
	if (complete != NULL && !json_is_boolean(complete)) {
		facts_doubt(facts, "facts.json: \"complete\" must be true or false");
	} else if (json_is_false(complete)) {
		facts_doubt(facts, "its configuration gives the hypervisor arguments of its own");
	}
	return true;
}

void facts_decode(struct facts *facts, const char *text)
{
	size_t skip = strncmp(text, UTF8_BOM, strlen(UTF8_BOM)) == 0 ? strlen(UTF8_BOM) : 0;
	json_error_t error;
	json_t *root = json_loads(text + skip, JSON_REJECT_DUPLICATES, &error);
	struct facts decoded = *facts;

	if (root == NULL) {
		facts_doubt(facts, "facts.json: line %d: %.80s", error.line, error.text);
	} else if (decode_root(&decoded, root)) {
		*facts = decoded;
		facts->is_declared = true;
	} else {
		facts_doubt(facts, "%s", decoded.unknown);
	}
	json_decref(root);
}

/* ---- Firecracker ------------------------------------------------------------------ */

static bool decode_drive(struct facts *facts, json_t *drive)
{
	const char *path = json_string_value(json_object_get(drive, "path_on_host"));

	return path != NULL &&
	       facts_add_volume(facts, path, "raw",
		       json_is_true(json_object_get(drive, "is_read_only"))) != NULL;
}

void facts_read_firecracker(struct facts *facts, const char *text)
{
	json_t *root = text != NULL ? json_loads(text, JSON_REJECT_DUPLICATES, NULL) : NULL;
	const json_t *drives = json_object_get(root, "drives");
	const json_t *networks = json_object_get(root, "network-interfaces");
	json_int_t vcpu = 0;
	json_int_t memory = 0;

	if (!json_is_array(drives)) {
		facts_doubt(facts, "it has no readable --config-file with a list of drives");
	}
	if (json_array_size(json_object_get(root, "pmem")) > 0) {
		facts_doubt(facts, "it has persistent memory");
	}
	for (size_t i = 0; i < json_array_size(drives); i++) {
		if (!decode_drive(facts, json_array_get(drives, i))) {
			facts_doubt(facts, "a drive of its --config-file has no path_on_host");
		}
	}
	for (size_t i = 0; i < json_array_size(networks); i++) {
		const char *mac = json_string_value(
			json_object_get(json_array_get(networks, i), "guest_mac"));

		facts_add_interface(facts, mac != NULL ? mac : "");
	}
	if (json_unpack(root, "{s:{s:I,s:I}}", "machine-config", "vcpu_count", &vcpu,
		    "mem_size_mib", &memory) == 0 &&
		is_size(vcpu, memory)) {
		facts->vcpu = vcpu;
		facts->memory_mib = memory;
	}
	json_decref(root);
}
