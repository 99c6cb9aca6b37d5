/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_user.h"

#include "core/base/crc32c.h"
#include "core/base/format.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/run_user.h"
#include "store/record/table/words.h"

#include <stdio.h>
#include <string.h>

/* A user's service manager that does not answer for this long is not running on this host. */
#define NO_MANAGER_NS BLX__NS_PER_S

bool blx__agent_lacks_manager(const struct blx__agent_entry *entry)
{
	const struct blx__agent *agent = entry->agent;

	return strncmp(entry->manager, "user", strlen("user")) == 0 && entry->known &&
	       entry->status.active == BLX_UNIT_LOST &&
	       strcmp(entry->status.sub, BLX__SUB_HANGS) != 0 &&
	       agent->ops->mono_ns(agent->data) - entry->silent_ns >= NO_MANAGER_NS;
}

/* ---- the request ---------------------------------------------------------------- */

static bool is_delivered(const struct blx__service *service)
{
	return service->program.sha256[0] != '\0' && service->command_count > 0;
}

bool blx__agent_user_differs(
	const struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__privileges privileges;
	char user[BLX__RUN_USER_SIZE];

	blx__service_run_user(entry->service, service, user);
	blx__privileges_valid_of(service, &privileges);
	return strcmp(user, entry->user.wanted) != 0 ||
	       !blx__privileges_equal(&privileges, &entry->watch.privileges) ||
	       is_delivered(service) != entry->watch.is_delivered;
}

void blx__agent_user_watch(struct blx__agent_entry *entry, const struct blx__service *service)
{
	(void)snprintf(entry->program, sizeof entry->program, "%.*s", BLX__PROGRAM_LEN_MAX,
		service->command);
	entry->watch.program = entry->program[0] != '\0' ? entry->program : NULL;
	blx__service_run_user(entry->service, service, entry->user.wanted);
	entry->watch.user = entry->user.wanted[0] != '\0' ? entry->user.wanted : NULL;
	entry->watch.is_delivered = is_delivered(service);
	blx__privileges_valid_of(service, &entry->watch.privileges);
}

/* ---- the report ----------------------------------------------------------------- */

/* Returns 0 for no user. */
static uint32_t checksum_of(const char *user, int64_t uid)
{
	return user[0] != '\0' ? blx__crc32c((uint32_t)uid, user, strlen(user)) | 1 : 0;
}

/* A unit's file may name its user by any bytes, and a record takes only UTF-8. */
static void user_of_unit(const struct blx__agent_entry *entry, char ret_user[BLX__RUN_USER_SIZE])
{
	const char *user = entry->watch.run_user;

	memset(ret_user, 0, BLX__RUN_USER_SIZE);
	for (size_t i = 0; i < BLX__RUN_USER_SIZE - 1 && user[i] != '\0'; i++) {
		ret_user[i] = (char)(user[i] >= ' ' && user[i] <= '~' ? user[i] : '?');
	}
}

void blx__agent_user_take(struct blx__agent_entry *entry, const struct blx__service *service)
{
	entry->user.recorded = checksum_of(service->seen_user, service->seen_uid);
}

static bool is_wrong(const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	char user[BLX__RUN_USER_SIZE];

	if (!entry->wish.owned || !entry->known || entry->status.active != BLX_UNIT_ACTIVE ||
		entry->status.main_pid == 0) {
		return false;
	}
	user_of_unit(entry, user);
	return checksum_of(user, entry->watch.run_uid) != entry->user.recorded &&
	       blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_USERS;
}

/* The user of a unit that has just started goes with the report that it runs. */
bool blx__agent_user_is_unreported(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	return entry->wish.seen == BLX_SERVICE_RUNNING && is_wrong(entry, tree);
}

void blx__agent_user_report(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	struct blx__service *service)
{
	if (is_wrong(entry, tree)) {
		user_of_unit(entry, service->seen_user);
		service->seen_uid = entry->watch.run_uid;
	}
}
