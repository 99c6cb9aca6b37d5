/* SPDX-License-Identifier: Apache-2.0 */
#include "service.h"

#include "env_file.h"
#include "namespaces.h"

#include "core/base/launcher.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <grp.h>
#include <limits.h>
#include <linux/magic.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <systemd/sd-bus.h>
#include <unistd.h>

#define SD_DEST    "org.freedesktop.systemd1"
#define SD_PATH    "/org/freedesktop/systemd1"
#define SD_UNIT    SD_DEST ".Unit"
#define SD_SERVICE SD_DEST ".Service"

#define CGROUP_DIR "/sys/fs/cgroup"
#define GROUPS_MAX 1024

/* The reads of properties. After a failure they give empty values. */
struct query {
	sd_bus *bus;
	char *path;
	int errnum;  /* of the first failure */
	json_t *own; /* has the strings that were read */
};

static void query_note(struct query *query, int rv)
{
	query->errnum = query->errnum == 0 && rv < 0 ? -rv : query->errnum;
}

static json_t *query_keep(struct query *query, json_t *value)
{
	if (json_array_append_new(query->own, value) != 0) {
		query_note(query, -ENOMEM);
		return NULL;
	}
	return value;
}

static const char *query_string(struct query *query, const char *interface, const char *name)
{
	char *text = NULL;
	const char *kept;

	query_note(query, sd_bus_get_property_string(
				  query->bus, SD_DEST, query->path, interface, name, NULL, &text));
	kept = json_string_value(query_keep(query, json_string_nocheck(text != NULL ? text : "")));
	free(text);
	return kept != NULL ? kept : "";
}

static void query_number(struct query *query, const char *name, char type, void *ret_number)
{
	query_note(query, sd_bus_get_property_trivial(query->bus, SD_DEST, query->path, SD_SERVICE,
				  name, NULL, type, ret_number));
}

/* Returns an array of strings. */
static const json_t *query_list_at(
	struct query *query, const char *path, const char *interface, const char *name)
{
	json_t *list = query_keep(query, json_array());
	char **texts = NULL;

	query_note(query,
		sd_bus_get_property_strv(query->bus, SD_DEST, path, interface, name, NULL, &texts));
	for (size_t i = 0; texts != NULL && texts[i] != NULL; i++) {
		query_note(query, json_array_append_new(list, json_string_nocheck(texts[i])) == 0
					  ? 0
					  : -ENOMEM);
		free(texts[i]);
	}
	free((void *)texts);
	return list;
}

static const json_t *query_list(struct query *query, const char *name)
{
	return query_list_at(query, query->path, SD_SERVICE, name);
}

/* For a property that came with a later systemd than the oldest that works. */
static const json_t *query_list_if_known(struct query *query, const char *name)
{
	int errnum = query->errnum;
	const json_t *list = query_list(query, name);

	query->errnum = query->errnum == ENOENT ? errnum : query->errnum;
	return list;
}

static const char *item_at(const json_t *list, size_t i)
{
	return json_string_value(json_array_get(list, i));
}

static int query_check(struct request *request, const struct query *query)
{
	return query->errnum == 0
		       ? 0
		       : request_fail(request, query->errnum == ENOMEM ? BLX_ENOMEM : BLX_EFAILED,
				 "read the unit from systemd: %s", strerror(query->errnum));
}

/* Returns the content, for free(). NULL: it cannot be read, or is empty. */
static char *read_text(int dir_fd, const char *path)
{
	int fd = openat(dir_fd, path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
	char *text = NULL;
	size_t size = 0;

	if (file == NULL || getdelim(&text, &size, '\0', file) <= 0) {
		free(text);
		text = NULL;
	}
	if (file != NULL) {
		(void)fclose(file);
	} else if (fd >= 0) {
		(void)close(fd);
	}
	return text;
}

/* ---- the main process ----------------------------------------------------------- */

/* The id may belong to another process by now. */
static bool is_in_cgroup(const struct service *service, const char *cgroup)
{
	char *text = read_text(service->proc_fd, "cgroup");
	const char *line =
		text != NULL && strncmp(text, "0::", 3) != 0 ? strstr(text, "\n0::") : text;
	const char *own = line != NULL ? strstr(line, "::") + 2 : "";
	size_t len = strlen(cgroup);
	bool is =
		len > 1 && strncmp(own, cgroup, len) == 0 && (own[len] == '\n' || own[len] == '/');

	free(text);
	return is;
}

static int open_main(
	struct request *request, pid_t pid, const char *cgroup, struct service *service)
{
	char path[PATH_MAX];
	struct statfs fs;

	if (statfs(CGROUP_DIR, &fs) != 0 || fs.f_type != CGROUP2_SUPER_MAGIC) {
		return request_fail(request, BLX_ENOSYS, "the host does not use cgroup v2");
	}
	service->pid_fd = (int)syscall(SYS_pidfd_open, pid, 0);
	if (service->pid_fd < 0 && errno == ENOSYS) {
		return request_fail(request, BLX_ENOSYS, "the host's Linux is older than 5.3");
	}
	(void)snprintf(path, sizeof path, "/proc/%ld", (long)pid);
	service->proc_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	(void)snprintf(path, sizeof path, CGROUP_DIR "%s", cgroup);
	service->cgroup_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (service->pid_fd < 0 || service->proc_fd < 0 || service->cgroup_fd < 0 ||
		!is_in_cgroup(service, cgroup)) {
		return request_fail(
			request, BLX_ECONFLICT, "its main process has ended, or has left its unit");
	}
	if (namespace_open_users(service->proc_fd, &service->users_fd)) {
		return 0;
	}
	return errno == EPERM ? request_fail(request, BLX_EFAILED,
					"its main process has made a user namespace of its own, "
					"which no command may enter")
			      : request_fail(request, BLX_EFAILED, "open its user namespace: %s",
					strerror(errno));
}

/* The list was asked about this name, so it must not be an alias. */
static int find_main(
	struct request *request, struct query *query, const char *unit, struct service *service)
{
	const char *suffix = strrchr(unit, '.');
	const char *state;
	const char *cgroup;
	uint32_t pid = 0;

	if (suffix == NULL || strcmp(suffix, ".service") != 0) {
		return request_fail(request, BLX_EINVAL, "%.100s has no main process", unit);
	}
	if (strcmp(query_string(query, SD_UNIT, "Id"), unit) != 0 && query->errnum == 0) {
		return request_fail(
			request, BLX_EINVAL, "%.100s is an alias of another unit", unit);
	}
	state = query_string(query, SD_UNIT, "ActiveState");
	query_number(query, "MainPID", 'u', &pid);
	cgroup = query_string(query, SD_SERVICE, "ControlGroup");
	if (query->errnum != 0) {
		return query_check(request, query);
	}
	if (pid == 0 || strcmp(state, "deactivating") == 0) {
		return request_fail(request, BLX_ECONFLICT, "%.100s is %.20s%s", unit, state,
			strncmp(state, "activ", strlen("activ")) == 0 ? ", but has no main process"
								      : "");
	}
	return open_main(request, (pid_t)pid, cgroup, service);
}

/* ---- the user ------------------------------------------------------------------- */

static void set_variable(
	struct query *query, struct service *service, const char *name, const char *value)
{
	query_note(query, json_object_set_new_nocheck(
				  service->variables, name, json_string_nocheck(value)) == 0
				  ? 0
				  : -ENOMEM);
}

static void find_groups(struct query *query, const struct passwd *account, struct service *service)
{
	const json_t *more = query_list(query, "SupplementaryGroups");
	int count = GROUPS_MAX;

	service->groups = calloc(GROUPS_MAX + json_array_size(more), sizeof *service->groups);
	if (service->groups == NULL) {
		query_note(query, -ENOMEM);
		return;
	}
	if (account != NULL && account->pw_uid != 0 &&
		getgrouplist(account->pw_name, service->gid, service->groups, &count) >= 0) {
		service->groups_count = (size_t)count;
	}
	for (size_t i = 0; i < json_array_size(more); i++) {
		const char *name = item_at(more, i);
		const struct group *group = getgrnam(name);

		if (group != NULL || name[strspn(name, "0123456789")] == '\0') {
			service->groups[service->groups_count++] =
				group != NULL ? group->gr_gid : (gid_t)strtoul(name, NULL, 10);
		}
	}
}

/* systemd has resolved User= and Group= when it started the process. */
static int find_user(struct request *request, struct query *query, struct service *service)
{
	const char *name = query_string(query, SD_SERVICE, "User");
	const char *directory = query_string(query, SD_SERVICE, "WorkingDirectory");
	const struct passwd *account;
	uint32_t uid = UINT32_MAX;
	uint32_t gid = UINT32_MAX;
	char number[16];

	query_number(query, "UID", 'u', &uid);
	query_number(query, "GID", 'u', &gid);
	if (query->errnum == 0 && name[0] != '\0' && uid == UINT32_MAX) {
		return request_fail(request, BLX_ECONFLICT,
			"its process has not started as %.32s; restart it", name);
	}
	service->uid = uid != UINT32_MAX ? uid : 0;
	account = getpwuid(service->uid);
	service->gid = gid != UINT32_MAX ? gid : account != NULL ? account->pw_gid : service->uid;
	(void)snprintf(number, sizeof number, "%lu", (unsigned long)service->uid);
	service->user = strdup(service->uid == 0 ? "root"
			       : account != NULL ? account->pw_name
						 : number);
	directory += directory[0] == '!'; /* it may be missing */
	directory = strcmp(directory, "~") == 0 && account != NULL ? account->pw_dir : directory;
	service->directory = strdup(directory[0] == '/' ? directory : "/");
	query_note(query, service->user != NULL && service->directory != NULL ? 0 : -ENOMEM);
	if (account != NULL) {
		set_variable(query, service, "USER", account->pw_name);
		set_variable(query, service, "LOGNAME", account->pw_name);
		set_variable(query, service, "HOME", account->pw_dir);
		set_variable(query, service, "SHELL", account->pw_shell);
	}
	find_groups(query, account, service);
	return 0;
}

/* ---- the variables -------------------------------------------------------------- */

static void add_assignments(struct query *query, const json_t *list, struct service *service)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *item = item_at(list, i);
		size_t len = strcspn(item, "=");
		char *name = strndup(item, len);

		if (name == NULL) {
			query_note(query, -ENOMEM);
		} else if (item[len] == '=') {
			set_variable(query, service, name, item + len + 1);
		}
		free(name);
	}
}

static void add_directories(struct query *query, const char *unit, struct service *service)
{
	static const char *const kinds[][3] = {{"RuntimeDirectory", "RUNTIME_DIRECTORY", "/run"},
		{"StateDirectory", "STATE_DIRECTORY", "/var/lib"},
		{"CacheDirectory", "CACHE_DIRECTORY", "/var/cache"},
		{"LogsDirectory", "LOGS_DIRECTORY", "/var/log"},
		{"ConfigurationDirectory", "CONFIGURATION_DIRECTORY", "/etc"}};
	char text[PATH_MAX];

	for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
		const json_t *names = query_list(query, kinds[k][0]);

		text[0] = '\0';
		for (size_t i = 0; i < json_array_size(names); i++) {
			(void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s/%s",
				i > 0 ? ":" : "", kinds[k][2], item_at(names, i));
		}
		if (text[0] != '\0') {
			set_variable(query, service, kinds[k][1], text);
		}
	}
	(void)snprintf(text, sizeof text, "root/run/credentials/%s", unit);
	if (faccessat(service->proc_fd, text, F_OK, 0) == 0) {
		set_variable(query, service, "CREDENTIALS_DIRECTORY", text + strlen("root"));
	}
}

static void add_file(struct query *query, const char *pattern, struct service *service)
{
	glob_t found = {.gl_pathc = 0};
	size_t count = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;

	for (size_t i = 0; i < count; i++) {
		char *text = read_text(AT_FDCWD, found.gl_pathv[i]);

		if (text != NULL && !env_file_parse(text, service->variables)) {
			query_note(query, -ENOMEM);
		}
		free(text);
	}
	globfree(&found);
}

static void add_files(struct query *query, struct service *service)
{
	sd_bus_message *m = NULL;
	const char *pattern;
	int rv = sd_bus_get_property(query->bus, SD_DEST, query->path, SD_SERVICE,
		"EnvironmentFiles", NULL, &m, "a(sb)");

	rv = rv < 0 ? rv : sd_bus_message_enter_container(m, 'a', "(sb)");
	while (rv >= 0 && (rv = sd_bus_message_read(m, "(sb)", &pattern, NULL)) > 0) {
		add_file(query, pattern, service);
	}
	query_note(query, rv);
	(void)sd_bus_message_unref(m);
}

static void add_search_path(struct query *query, struct service *service)
{
	const json_t *dirs = query_list_if_known(query, "ExecSearchPath");
	char text[PATH_MAX] = "";

	for (size_t i = 0; i < json_array_size(dirs); i++) {
		(void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s",
			i > 0 ? ":" : "", item_at(dirs, i));
	}
	if (text[0] != '\0') {
		set_variable(query, service, "PATH", text);
	}
}

/* An item NAME=VALUE removes the variable only if it has that value. */
static void unset_variables(struct query *query, struct service *service)
{
	const json_t *unset = query_list(query, "UnsetEnvironment");

	for (size_t i = 0; i < json_array_size(unset); i++) {
		const char *item = item_at(unset, i);
		size_t len = strcspn(item, "=");
		char *name = strndup(item, len);
		const char *value =
			name != NULL ? json_string_value(json_object_get(service->variables, name))
				     : NULL;

		query_note(query, name != NULL ? 0 : -ENOMEM);
		if (value != NULL && (item[len] == '\0' || strcmp(value, item + len + 1) == 0)) {
			(void)json_object_del(service->variables, name);
		}
		free(name);
	}
}

/* As the launcher does for the main process. */
static void restore_names(struct query *query, struct service *service)
{
	json_t *given = query_keep(query, json_copy(service->variables));
	size_t prefix = strlen(BLX__LAUNCHER_PREFIX);
	const char *name;
	json_t *value;

	json_object_foreach(given, name, value)
	{
		if (strncmp(name, BLX__LAUNCHER_PREFIX, prefix) == 0) {
			(void)json_object_del(service->variables, name);
			set_variable(query, service, name + prefix, json_string_value(value));
		}
	}
}

/* In the order of systemd.exec(5). The variables of the user are set already. */
static void find_variables(struct query *query, const char *unit, struct service *service)
{
	add_directories(query, unit, service);
	add_search_path(query, service);
	add_assignments(query, query_list(query, "Environment"), service);
	add_files(query, service);
	unset_variables(query, service);
	restore_names(query, service);
}

/* ---- the limits ----------------------------------------------------------------- */

static rlim_t query_limit(struct query *query, const char *name, const char *suffix)
{
	uint64_t limit = UINT64_MAX;
	char property[32];

	(void)snprintf(property, sizeof property, "Limit%s%s", name, suffix);
	query_number(query, property, 't', &limit);
	return limit < (uint64_t)RLIM_INFINITY ? (rlim_t)limit : RLIM_INFINITY;
}

/* For what a unit does not set, systemd reports its own value, which the unit has inherited. */
static void find_limits(struct query *query, struct service *service)
{
	static const char *const names[RLIM_NLIMITS] = {[RLIMIT_CPU] = "CPU",
		[RLIMIT_FSIZE] = "FSIZE",
		[RLIMIT_DATA] = "DATA",
		[RLIMIT_STACK] = "STACK",
		[RLIMIT_CORE] = "CORE",
		[RLIMIT_RSS] = "RSS",
		[RLIMIT_NOFILE] = "NOFILE",
		[RLIMIT_AS] = "AS",
		[RLIMIT_NPROC] = "NPROC",
		[RLIMIT_MEMLOCK] = "MEMLOCK",
		[RLIMIT_LOCKS] = "LOCKS",
		[RLIMIT_SIGPENDING] = "SIGPENDING",
		[RLIMIT_MSGQUEUE] = "MSGQUEUE",
		[RLIMIT_NICE] = "NICE",
		[RLIMIT_RTPRIO] = "RTPRIO",
		[RLIMIT_RTTIME] = "RTTIME"};

	for (unsigned i = 0; i < RLIM_NLIMITS; i++) {
		if (names[i] != NULL) {
			service->limits[i].rlim_cur = query_limit(query, names[i], "Soft");
			service->limits[i].rlim_max = query_limit(query, names[i], "");
			service->limits_known |= 1U << i;
		}
	}
	query_number(query, "OOMScoreAdjust", 'i', &service->oom_score_adjust);
	query_number(query, "Nice", 'i', &service->nice);
}

/* ---- all of it ------------------------------------------------------------------ */

static int find_setup(
	struct request *request, struct query *query, const char *unit, struct service *service)
{
	int rv;

	add_assignments(
		query, query_list_at(query, SD_PATH, SD_DEST ".Manager", "Environment"), service);
	rv = find_user(request, query, service);
	if (rv != 0) {
		return rv;
	}
	find_variables(query, unit, service);
	query_number(query, "UMask", 'u', &service->umask);
	query_number(query, "CapabilityBoundingSet", 't', &service->capabilities);
	query_number(query, "AmbientCapabilities", 't', &service->ambient_capabilities);
	find_limits(query, service);
	service->has_noexec_paths = json_array_size(query_list_if_known(query, "NoExecPaths")) > 0;
	service->has_own_root = query_string(query, SD_SERVICE, "RootDirectory")[0] != '\0' ||
				query_string(query, SD_SERVICE, "RootImage")[0] != '\0';
	return query_check(request, query);
}

int service_find(struct request *request, const char *unit, struct service *ret_service)
{
	struct query query = {.own = json_array()};
	int rv;

	*ret_service = (struct service){.pid_fd = -1,
		.proc_fd = -1,
		.users_fd = -1,
		.cgroup_fd = -1,
		.variables = json_object()};
	query_note(&query, sd_bus_open_system(&query.bus));
	query_note(&query, sd_bus_path_encode(SD_PATH "/unit", unit, &query.path));
	rv = query_check(request, &query);
	rv = rv != 0 ? rv : find_main(request, &query, unit, ret_service);
	rv = rv != 0 ? rv : find_setup(request, &query, unit, ret_service);
	(void)sd_bus_close_unref(query.bus);
	free(query.path);
	json_decref(query.own);
	return rv;
}

void service_finish(struct service *service)
{
	const int fds[] = {
		service->pid_fd, service->proc_fd, service->users_fd, service->cgroup_fd};

	for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++) {
		if (fds[i] >= 0) {
			(void)close(fds[i]);
		}
	}
	free(service->user);
	free(service->directory);
	free(service->groups);
	json_decref(service->variables);
}
