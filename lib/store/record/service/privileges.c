/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/privileges.h"

#include "core/base/ascii.h"
#include "core/base/crc32c.h"

#include <string.h>

static bool name_ok(const char *name, size_t size)
{
	size_t len = blx__ascii_span(name, "_-.");

	return len > 0 && len < size && name[len] == '\0' && name[0] != '.' && name[0] != '-';
}

/* systemd keeps the directories of dynamic users in "private". */
static bool state_directory_ok(const char *name)
{
	return name_ok(name, BLX_NAME_SIZE) && strcmp(name, "private") != 0 &&
	       strcmp(name, "blixard") != 0 && strncmp(name, "blixard-", strlen("blixard-")) != 0;
}

/* A number would mean another group on each host. */
static bool unix_group_ok(const char *name)
{
	return name_ok(name, BLX__UNIX_GROUP_SIZE) && strchr("0123456789", name[0]) == NULL;
}

const struct blx__text_rule blx__rule_state_directory = {state_directory_ok,
	"one name without a slash, such as shop for " BLX__STATE_DIR
	"/shop, but not private, blixard or blixard-*"};
const struct blx__text_rule blx__rule_unix_group = {
	unix_group_ok, "the name of a group, such as ssl-cert, and not its number"};

void blx__privileges_of(const struct blx__service *service, struct blx__privileges *ret_privileges)
{
	*ret_privileges = (struct blx__privileges){.groups_count = service->groups_count,
		.privileged_ports = service->privileged_ports != 0};
	memcpy(ret_privileges->state_directory, service->state_directory,
		sizeof service->state_directory);
	memcpy(ret_privileges->groups, service->groups, sizeof service->groups);
}

void blx__privileges_valid_of(
	const struct blx__service *service, struct blx__privileges *ret_privileges)
{
	memset(ret_privileges, 0, sizeof *ret_privileges);
	ret_privileges->privileged_ports = service->privileged_ports != 0;
	if (state_directory_ok(service->state_directory)) {
		memcpy(ret_privileges->state_directory, service->state_directory,
			strlen(service->state_directory));
	}
	for (size_t i = 0; i < service->groups_count; i++) {
		if (unix_group_ok(service->groups[i])) {
			memcpy(ret_privileges->groups[ret_privileges->groups_count++],
				service->groups[i], strlen(service->groups[i]));
		}
	}
}

bool blx__privileges_equal(const struct blx__privileges *a, const struct blx__privileges *b)
{
	return a->privileged_ports == b->privileged_ports && a->groups_count == b->groups_count &&
	       strcmp(a->state_directory, b->state_directory) == 0 &&
	       memcmp(a->groups, b->groups, a->groups_count * sizeof a->groups[0]) == 0;
}

void blx__privileges_encode(struct blx__buf *buf, const struct blx__privileges *privileges)
{
	blx__put_bytes(buf, privileges->state_directory, strlen(privileges->state_directory));
	blx__put_u8(buf, privileges->privileged_ports);
	blx__put_u8(buf, (uint8_t)privileges->groups_count);
	for (size_t i = 0; i < privileges->groups_count; i++) {
		blx__put_bytes(buf, privileges->groups[i], strlen(privileges->groups[i]));
	}
}

/* to is zeroed. */
static void decode_name(struct blx__reader *reader, char *to, size_t size)
{
	size_t len = 0;
	const uint8_t *name = blx__get_bytes(reader, size - 1, &len);

	if (name != NULL && len > 0) {
		memcpy(to, name, len);
		reader->failed |= strlen(to) != len;
	}
}

void blx__privileges_decode(struct blx__reader *reader, struct blx__privileges *ret_privileges)
{
	struct blx__privileges own = {.groups_count = 0};
	size_t count;

	decode_name(reader, own.state_directory, sizeof own.state_directory);
	reader->failed |=
		own.state_directory[0] != '\0' && !state_directory_ok(own.state_directory);
	own.privileged_ports = blx__get_flags(reader, 1) != 0;
	count = blx__get_u8(reader);
	reader->failed |= count > BLX__UNIX_GROUPS_MAX;
	for (; blx__reader_ok(reader) && own.groups_count < count; own.groups_count++) {
		decode_name(reader, own.groups[own.groups_count], sizeof own.groups[0]);
		reader->failed |= !unix_group_ok(own.groups[own.groups_count]);
	}
	*ret_privileges = own;
}

uint32_t blx__privileges_crc(uint32_t crc, const struct blx__service *service)
{
	if (!BLX__HAS_PRIVILEGES(service)) {
		return crc;
	}
	crc = blx__crc32c(crc, service->privileged_ports ? "1" : "0", 1);
	crc = blx__crc32c(crc, service->state_directory, strlen(service->state_directory) + 1);
	for (size_t i = 0; i < service->groups_count; i++) {
		crc = blx__crc32c(crc, service->groups[i], strlen(service->groups[i]) + 1);
	}
	return crc;
}

/* Returns the first of the fields that the service has, and systemd's setting for it. */
static const char *first_field(const struct blx__service *service, const char **ret_setting)
{
	if (service->state_directory[0] != '\0') {
		*ret_setting = "StateDirectory=";
		return "state_directory";
	}
	*ret_setting = service->groups_count > 0 ? "SupplementaryGroups=" : "AmbientCapabilities=";
	return service->groups_count > 0 ? "groups" : "privileged_ports";
}

int blx__privileges_check(const char *name, const struct blx__service *service, blx_error *error)
{
	const char *setting;
	const char *field = first_field(service, &setting);

	if (!BLX__HAS_PRIVILEGES(service)) {
		return 0;
	}
	if (service->manager[0] != '\0' && strcmp(service->manager, "system") != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"service %.64s: \"%s\" needs the system's service manager", name, field);
	}
	if (service->command_count == 0) {
		return blx__error_set(error, BLX_EINVAL,
			"service %.64s: \"%s\" needs a command; for an installed unit, set %s in "
			"its file",
			name, field, setting);
	}
	for (size_t i = 0; i < service->groups_count; i++) {
		if (!unix_group_ok(service->groups[i])) {
			return blx__error_set(error, BLX_EINVAL,
				"service %.64s: groups: \"%s\" must be %s", name,
				service->groups[i], blx__rule_unix_group.must_be);
		}
	}
	return 0;
}
