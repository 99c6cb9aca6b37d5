/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/run_user.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/user_id.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FIRST_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"
#define NAME_CHARS  FIRST_CHARS "0123456789-"

#define PREFIX      "blx-"

/* The bytes of a name that fit between the prefix and a checksum. */
#define STEM_MAX (BLX__RUN_USER_SIZE - sizeof PREFIX - strlen("-01234567"))

static bool user_ok(const char *name)
{
	size_t len = strspn(name, NAME_CHARS);

	return strspn(name, FIRST_CHARS) > 0 && name[len] == '\0' && len < BLX__RUN_USER_SIZE;
}

const struct blx__text_rule blx__rule_user = {user_ok,
	"the name of a user: up to 31 letters, digits, \"_\" and \"-\", beginning with a letter or "
	"\"_\""};

uint32_t blx__user_id(const char *name)
{
	return BLX__USER_ID_FIRST + blx__crc32c(0, name, strlen(name)) % BLX__USER_ID_COUNT;
}

void blx__user_of_program(const char *name, char ret_user[BLX__RUN_USER_SIZE])
{
	size_t len = strspn(name, NAME_CHARS);

	if (name[len] == '\0' && sizeof PREFIX + len <= BLX__RUN_USER_SIZE) {
		memcpy(stpcpy(ret_user, PREFIX), name, len + 1);
	} else {
		(void)snprintf(ret_user, BLX__RUN_USER_SIZE, PREFIX "%.*s-%08" PRIx32,
			(int)(len < STEM_MAX ? len : STEM_MAX), name,
			blx__crc32c(0, name, strlen(name)));
	}
	POST(user_ok(ret_user));
}

static bool can_have_user(const struct blx__service *service)
{
	return service->command_count > 0 &&
	       (service->manager[0] == '\0' || strcmp(service->manager, "system") == 0);
}

void blx__service_run_user(
	const char *name, const struct blx__service *service, char ret_user[BLX__RUN_USER_SIZE])
{
	memset(ret_user, 0, BLX__RUN_USER_SIZE);
	if (!can_have_user(service)) {
		return;
	}
	if (service->user[0] != '\0') {
		memcpy(ret_user, service->user, strlen(service->user));
	} else if (service->program.sha256[0] != '\0') {
		blx__user_of_program(
			service->copy_of[0] != '\0' ? service->copy_of : name, ret_user);
	}
}

const char *blx__service_user_fault(const struct blx__service *service)
{
	if (service->user[0] == '\0' || can_have_user(service)) {
		return NULL;
	}
	return service->manager[0] == '\0' || strcmp(service->manager, "system") == 0
		       ? "\"user\" needs a command; for an installed unit, set User= in its file"
		       : "\"user\" needs the system's service manager";
}
