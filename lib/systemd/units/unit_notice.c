/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices changes of files by inotify, so that an idle host polls nothing: of the host's list and
 * its keys, of the directories of units, and of the drop-ins of gates. It stays out of other users'
 * directories, where a lookup could block. Changes there are seen when that manager reloads.
 */
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/uv_impl.h"
#include "store/record/table/names.h"
#include "systemd/units/input_secret.h"
#include "systemd/units/unit_dirs.h"

#include <blixard/secret.h>
#include <errno.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#define EVENTS (IN_CREATE | IN_DELETE | IN_MOVE | IN_CLOSE_WRITE | IN_ATTRIB)

/* An editor replaces a file in several steps, and no state between them may count. */
#define SETTLE_MS 500

/* Interval of polls, while inotify is not available. */
#define POLL_MS 5000

struct blx__unit_notice {
	struct blx__unit_bus *bus;
	int fd; /* -1: not available */
	uv_poll_t poll;
	struct blx__timer timer;
	bool is_due;         /* the timer runs for a change */
	sd_bus_slot *slot;   /* asks for the directories of units */
	char **unit_path;    /* owned; those directories; NULL: not known */
	uint64_t generation; /* of the list, as the watches were last checked against it */
	blx_error fault;     /* likewise */
	char *rules;         /* owned; likewise, as lines; NULL: out of memory */
	uint64_t rules_generation;
};

static int follow(const struct blx__unit_notice *notice, const char *path)
{
	return notice->fd >= 0 ? inotify_add_watch(notice->fd, path, EVENTS) : -1;
}

/* ---- the host's list ------------------------------------------------------------ */

/* The file is followed too, because it may be a link into another directory. */
static void follow_list(const struct blx__unit_notice *notice, const char *file)
{
	const char *slash = strrchr(file, '/');
	char dir[BLX__UNIT_DIR_SIZE];

	(void)snprintf(dir, sizeof dir, "%.*s.", slash != NULL ? (int)(slash - file) + 1 : 0, file);
	(void)follow(notice, dir);
	(void)follow(notice, file);
}

static void note_fault(struct blx__unit_notice *notice, const blx_error *fault)
{
	if (fault->code != 0 && notice->fault.code == 0) {
		blx__log(BLX__LOG_ERROR, "units", "%s", fault->message);
	} else if (fault->code == 0 && notice->fault.code != 0) {
		blx__log(BLX__LOG_INFO, "units", "%s is in force again", notice->bus->allow->path);
	}
	notice->fault = *fault;
}

/* NULL: out of memory. */
static char *rules_with_keys(const struct blx__allow_list *list)
{
	BLX__CLEANUP_FREE char *rules = blx__allow_list_format(list);
	struct blx__buf buf;
	size_t len;
	char *text;

	if (rules == NULL) {
		return NULL;
	}
	blx__buf_init(&buf);
	blx__buf_append(&buf, rules, strlen(rules));
	blx__unit_keys_format(&buf);
	blx__buf_append(&buf, "", 1);
	text = blx__buf_ok(&buf) ? (char *)blx__buf_take(&buf, &len) : NULL;
	blx__buf_finish(&buf);
	return text;
}

static void note_rules(struct blx__unit_notice *notice)
{
	char *rules = rules_with_keys(notice->bus->allow);

	notice->rules_generation +=
		rules != NULL && (notice->rules == NULL || strcmp(rules, notice->rules) != 0);
	blx__free(notice->rules);
	notice->rules = rules;
}

/* No event tells that a file has settled, or that a directory further up was repaired. */
static void check_list(struct blx__unit_notice *notice)
{
	const struct blx__allow_list *list = notice->bus->allow;
	struct blx__list *at;

	if (list == NULL) {
		return;
	}
	follow_list(notice, list->path);
	follow_list(notice, BLX_SECRET_KEY_FILE);
	(void)blx__unit_allow_read(notice->bus, NULL);
	note_fault(notice, &list->fault);
	if (list->choice != BLX__LIST_FILE) {
		(void)blx__timer_start_ms(notice->bus->env, &notice->timer,
			list->choice == BLX__LIST_BOTH ? SETTLE_MS / 2 : POLL_MS);
	}
	note_rules(notice);
	if (notice->bus->list_cb != NULL) {
		notice->bus->list_cb(notice->bus->list_data);
	}
	if (notice->generation == list->generation) {
		return;
	}
	notice->generation = list->generation;
	blx__list_foreach (at, &notice->bus->managers) {
		blx__unit_watches_check(blx__container_of(at, struct blx__unit_manager, link));
	}
}

const char *blx__unit_notice_list_fault(const struct blx__unit_notice *notice)
{
	return notice->fault.code != 0 ? notice->fault.message : "";
}

int blx__unit_notice_list_rules(
	const struct blx__unit_notice *notice, struct blx__list_rules *ret_rules)
{
	if (notice->rules == NULL) {
		return BLX_EBUSY;
	}
	*ret_rules = (struct blx__list_rules){notice->rules, notice->rules_generation};
	return 0;
}

/* A file that is renamed to the list is complete, so nothing needs to settle. */
static bool is_list_replaced(const struct blx__unit_bus *bus, const struct inotify_event *event)
{
	const char *slash;

	if (bus->allow == NULL || (event->mask & IN_MOVED_TO) == 0 || event->len == 0) {
		return false;
	}
	slash = strrchr(bus->allow->path, '/');
	return strcmp(event->name, slash != NULL ? slash + 1 : bus->allow->path) == 0;
}

/* ---- units ---------------------------------------------------------------------- */

/* Returns whether name is the first len bytes of unit, then type, and perhaps ".d". */
static bool is_named(const char *name, const char *unit, size_t len, const char *type)
{
	const char *rest;

	if (strncmp(name, unit, len) != 0 || strncmp(name + len, type, strlen(type)) != 0) {
		return false;
	}
	rest = name + len + strlen(type);
	return rest[0] == '\0' || strcmp(rest, ".d") == 0;
}

bool blx__unit_has_file(const char *unit, const char *name)
{
	const char *at = strchr(unit, '@');
	const char *type = strrchr(unit, '.');

	return is_named(name, unit, strlen(unit), "") ||
	       (at != NULL && type != NULL && is_named(name, unit, (size_t)(at - unit) + 1, type));
}

static int on_unit_path(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__unit_notice *notice = data;
	char **dirs = NULL;
	size_t i;

	(void)error;
	notice->slot = sd_bus_slot_unref(notice->slot);
	if (sd_bus_message_is_method_error(m, NULL) ||
		sd_bus_message_enter_container(m, 'v', "as") < 0 ||
		sd_bus_message_read_strv(m, &dirs) < 0) {
		return 0;
	}
	blx__bus_texts_free(notice->unit_path);
	notice->unit_path = dirs;
	for (i = 0; dirs != NULL && dirs[i] != NULL; i++) {
		/* systemd itself fills these, and sends signals about that. */
		if (strstr(dirs[i], "/systemd/transient") == NULL &&
			strstr(dirs[i], "/systemd/generator") == NULL) {
			(void)follow(notice, dirs[i]);
		}
	}
	return 0;
}

static bool is_followed(const struct blx__unit_manager *manager)
{
	const struct blx__unit_bus *bus = manager->owner;

	return bus->notice != NULL && manager->name[0] == '\0' &&
	       (bus->manager == NULL || blx__manager_uid(bus->manager) < 0);
}

/* Looks for the first len bytes of unit, followed by type. */
static bool is_in(const char *dir, const char *unit, size_t len, const char *type)
{
	char path[BLX__UNIT_DIR_SIZE + BLX_UNIT_NAME_SIZE];
	struct stat at;

	(void)snprintf(path, sizeof path, "%s/%.*s%s", dir, (int)len, unit, type);
	return lstat(path, &at) == 0 || errno != ENOENT;
}

bool blx__unit_may_be_installed(const struct blx__unit_manager *manager, const char *unit)
{
	char **dirs = is_followed(manager) ? manager->owner->notice->unit_path : NULL;
	const char *at = strchr(unit, '@');
	bool is_found = dirs == NULL;

	for (; !is_found && *dirs != NULL; dirs++) {
		is_found = strstr(*dirs, "/systemd/transient") == NULL &&
			   (is_in(*dirs, unit, strlen(unit), "") ||
				   (at != NULL && is_in(*dirs, unit, (size_t)(at - unit) + 1,
							  ".service")));
	}
	return is_found;
}

void blx__unit_notice_manager(struct blx__unit_manager *manager)
{
	struct blx__unit_notice *notice = manager->owner->notice;
	sd_bus *bus = blx__bus_get(manager->bus);

	if (is_followed(manager) && bus != NULL) {
		notice->slot = sd_bus_slot_unref(notice->slot);
		(void)sd_bus_call_method_async(bus, &notice->slot, BLX__SD_DEST, BLX__SD_PATH,
			"org.freedesktop.DBus.Properties", "Get", on_unit_path, notice, "ss",
			BLX__SD_MANAGER, "UnitPath");
	}
}

int blx__unit_notice_drop_ins(struct blx__unit_manager *manager, const char *unit)
{
	char path[BLX__UNIT_DIR_SIZE + BLX_UNIT_NAME_SIZE + 4];
	struct blx__unit_dirs dirs;

	if (!is_followed(manager)) {
		return -1;
	}
	blx__unit_dirs_find(manager->owner, manager->name, &dirs);
	(void)snprintf(path, sizeof path, "%s/%s.d", dirs.drop_ins, unit);
	return follow(manager->owner->notice, path);
}

/* ---- events --------------------------------------------------------------------- */

static void on_poll(uv_poll_t *poll, int status, int events)
{
	struct blx__unit_notice *notice = poll->data;
	struct blx__unit_manager *manager = blx__unit_manager_find(notice->bus, "");
	alignas(struct inotify_event) char buf[4096];
	ssize_t len = read(notice->fd, buf, sizeof buf);
	bool is_replaced = false;
	ssize_t at = 0;

	(void)status;
	(void)events;
	while (at < len) {
		const struct inotify_event *event = (const void *)(buf + at);

		if ((event->mask & IN_Q_OVERFLOW) != 0 || event->len > 0) {
			blx__unit_watches_touch(
				manager, event->wd, event->len > 0 ? event->name : NULL);
		}
		is_replaced = is_replaced || is_list_replaced(notice->bus, event);
		at += (ssize_t)(sizeof *event + event->len);
	}
	if (!notice->is_due || is_replaced) {
		notice->is_due = true;
		(void)blx__timer_start_ms(
			notice->bus->env, &notice->timer, is_replaced ? 0 : SETTLE_MS);
	}
}

/* Returns false, with errno, if inotify is not available. */
static bool begin(struct blx__unit_notice *notice)
{
	BLX__RESERVE_STDIO;
	int fd = blx__fd_raise(inotify_init1(IN_NONBLOCK | IN_CLOEXEC));

	if (fd >= 0 && uv_poll_init(&blx__uv_of(notice->bus->env)->loop, &notice->poll, fd) != 0) {
		(void)close(fd);
		fd = -1;
	}
	if (fd < 0) {
		(void)blx__timer_start_ms(notice->bus->env, &notice->timer, POLL_MS);
		return false;
	}
	notice->fd = fd;
	notice->poll.data = notice;
	(void)uv_poll_start(&notice->poll, UV_READABLE, on_poll);
	return true;
}

static void on_timer(struct blx__timer *timer)
{
	struct blx__unit_notice *notice = timer->data;
	struct blx__unit_manager *manager = blx__unit_manager_find(notice->bus, "");

	notice->is_due = false;
	if (notice->fd < 0 && begin(notice)) {
		blx__unit_notice_manager(manager);
		blx__unit_watches_touch(manager, -1, NULL);
	}
	check_list(notice);
}

struct blx__unit_notice *blx__unit_notice_open(struct blx__unit_bus *bus)
{
	struct blx__unit_notice *notice = blx__calloc(1, sizeof *notice);

	if (notice == NULL) {
		return NULL;
	}
	notice->bus = bus;
	notice->fd = -1;
	blx__timer_init(&notice->timer, on_timer, notice);
	if (!begin(notice)) {
		blx__log(BLX__LOG_WARN, "unit",
			"follow changes of unit files: %s; they are seen only at a reload, until "
			"fs.inotify.max_user_instances allows it",
			strerror(errno));
	}
	check_list(notice);
	return notice;
}

static void on_closed(uv_handle_t *handle)
{
	struct blx__unit_notice *notice = handle->data;
	struct blx__unit_bus *bus = notice->bus;

	(void)close(notice->fd);
	blx__free(notice);
	blx__unit_bus_left(bus);
}

void blx__unit_notice_close(struct blx__unit_notice *notice)
{
	if (notice == NULL) {
		return;
	}
	notice->slot = sd_bus_slot_unref(notice->slot);
	blx__bus_texts_free(notice->unit_path);
	blx__free(notice->rules);
	blx__timer_stop(notice->bus->env, &notice->timer);
	if (notice->fd < 0) {
		blx__free(notice);
		return;
	}
	notice->bus->leaving++;
	uv_close((uv_handle_t *)&notice->poll, on_closed);
}
