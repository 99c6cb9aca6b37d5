/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_privileges.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "systemd/units/account.h"
#include "systemd/units/unit_inputs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* No credential has such a name. */
#define NOTE_FILE ".privileges"
#define NOTE_SIZE 1024

/* ---- before a start ------------------------------------------------------------- */

/* The databases of users and groups may be on the network, and so may the directory. */
struct blx__privileges_lookup {
	struct blx__work work;
	struct blx__unit_bus *bus; /* borrowed, like the next; only done() may use them */
	struct blx__doing *doing;  /* NULL: it has ended */
	void (*next)(struct blx__doing *doing);
	char user[BLX__USER_NAME_SIZE];
	struct blx__privileges privileges;
	char why[BLX__ACCOUNT_WHY_SIZE];
};

static void lookup_run(struct blx__work *work)
{
	struct blx__privileges_lookup *lookup = work->data;

	blx__account_explain_privileges(lookup->user, &lookup->privileges, NULL, lookup->why);
}

static void lookup_done(struct blx__work *work)
{
	struct blx__privileges_lookup *lookup = work->data;
	struct blx__doing *doing = lookup->doing;
	struct blx__unit_bus *bus = lookup->bus;

	if (doing != NULL) {
		doing->privileges_lookup = NULL;
		if (lookup->why[0] != '\0') {
			blx__doing_fail(doing, BLX_EDEPENDENCY, "the user %s %s",
				lookup->user[0] != '\0' ? lookup->user : "root", lookup->why);
		} else {
			lookup->next(doing);
		}
	}
	blx__free(lookup);
	blx__unit_bus_left(bus);
}

static void lookup_begin(struct blx__doing *doing, void (*next)(struct blx__doing *doing))
{
	struct blx__unit_bus *bus = doing->manager->owner;
	struct blx__privileges_lookup *lookup = blx__malloc(sizeof *lookup);

	PRE(doing->privileges_lookup == NULL);

	if (lookup == NULL) {
		blx__doing_fail(doing, BLX_ENOMEM, "out of memory");
		return;
	}
	*lookup = (struct blx__privileges_lookup){
		.work = {.run = lookup_run, .done = lookup_done, .data = lookup},
		.bus = bus,
		.doing = doing,
		.next = next,
		.privileges = doing->delivery.privileges};
	memcpy(lookup->user, doing->user, sizeof lookup->user);
	blx__list_init(&lookup->work.link);
	doing->privileges_lookup = lookup;
	bus->leaving++;
	blx__env_submit(bus->env, BLX__QUEUE_HOST, &lookup->work);
}

static bool is_of_system(const struct blx__unit_manager *manager)
{
	const char *name = manager->name[0] != '\0' ? manager->name : manager->owner->manager;

	return name == NULL || strcmp(name, "system") == 0;
}

void blx__doing_check_privileges(struct blx__doing *doing, void (*next)(struct blx__doing *doing))
{
	const struct blx__privileges *privileges = &doing->delivery.privileges;
	const struct blx__unit_call *call = doing->call;
	blx_error error = BLX_ERROR_INIT;

	if (!BLX__HAS_PRIVILEGES(privileges)) {
		next(doing);
	} else if (call->setup->argv == NULL || !is_of_system(doing->manager)) {
		blx__doing_fail(doing, BLX_EINVAL,
			"state_directory, groups and privileged_ports need a command, and the "
			"system's service manager");
	} else if (blx__unit_privileges_allowed(
			   doing->manager->owner, call->unit, privileges, &error) != 0) {
		blx__doing_fail(doing, error.code, "%s", error.message);
	} else {
		lookup_begin(doing, next);
	}
}

void blx__doing_drop_privileges(struct blx__doing *doing)
{
	if (doing->privileges_lookup != NULL) {
		doing->privileges_lookup->doing = NULL;
		doing->privileges_lookup = NULL;
	}
}

/* ---- the note ------------------------------------------------------------------- */

/* Returns a negative errno on failure. */
static int open_inputs(const struct blx__doing *doing)
{
	char dir[BLX__INPUTS_PATH_SIZE];
	int fd;

	blx__unit_inputs_dir(doing->manager, doing->call->unit, dir);
	fd = blx__fd_open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC, 0);
	return fd >= 0 ? fd : -errno;
}

int blx__doing_note_privileges(const struct blx__doing *doing, blx_error *error)
{
	const struct blx__delivery *delivery = &doing->delivery;
	struct blx__buf note;
	int fd;
	int rv;

	if (doing->user[0] == '\0' ||
		(!delivery->has_secret_env && !BLX__HAS_PRIVILEGES(&delivery->privileges))) {
		return 0;
	}
	blx__buf_init(&note);
	blx__put_bytes(&note, doing->user, strlen(doing->user));
	blx__put_u8(&note, delivery->has_secret_env);
	blx__privileges_encode(&note, &delivery->privileges);
	INVARIANT(note.len <= NOTE_SIZE);
	fd = blx__buf_ok(&note) ? open_inputs(doing) : -ENOMEM;
	rv = fd >= 0 ? blx__file_put_at(fd, NOTE_FILE, (const char *)note.data, note.len) : fd;
	if (fd >= 0) {
		(void)close(fd);
	}
	blx__buf_finish(&note);
	return rv == 0 ? 0
		       : blx__error_set(error, blx__code_of_errno(-rv), "note its privileges: %s",
				 strerror(-rv));
}

/* Returns the length, or a negative errno. 0: the unit has no note. */
static ssize_t note_read(const struct blx__doing *doing, uint8_t ret_note[NOTE_SIZE])
{
	char dir[BLX__INPUTS_PATH_SIZE];
	char path[sizeof dir + sizeof "/" NOTE_FILE];
	ssize_t len;
	int fd;

	blx__unit_inputs_dir(doing->manager, doing->call->unit, dir);
	(void)snprintf(path, sizeof path, "%s/" NOTE_FILE, dir);
	fd = blx__fd_open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC, 0);
	if (fd < 0) {
		return errno == ENOENT ? 0 : -errno;
	}
	len = read(fd, ret_note, NOTE_SIZE);
	len = len >= 0 ? len : -errno;
	(void)close(fd);
	return len;
}

static int note_take(struct blx__doing *doing, const uint8_t *note, size_t len, blx_error *error)
{
	struct blx__reader reader = blx__reader_of(note, len);
	struct blx__privileges privileges;
	size_t user_len = 0;
	const uint8_t *user = blx__get_bytes(&reader, sizeof doing->user, &user_len);
	bool has_secret_env = blx__get_flags(&reader, 1) != 0;

	blx__privileges_decode(&reader, &privileges);
	if (!blx__reader_done(&reader)) {
		return blx__error_set(
			error, BLX_EIO, "the note of its privileges is damaged; restart it");
	}
	if (user_len != strlen(doing->user) || memcmp(user, doing->user, user_len) != 0) {
		return 0;
	}
	doing->check.privileges = privileges;
	doing->check.secret_env_of = has_secret_env ? doing->call->unit : NULL;
	return blx__unit_privileges_allowed(
		doing->manager->owner, doing->call->unit, &privileges, error);
}

bool blx__doing_inherit_privileges(struct blx__doing *doing)
{
	int verb = doing->call->verb;
	blx_error error = BLX_ERROR_INIT;
	uint8_t note[NOTE_SIZE] = {0};
	ssize_t len;

	if ((verb != BLX__UNIT_CHECK && verb != BLX__UNIT_UPDATE) || doing->user[0] == '\0') {
		return true;
	}
	len = note_read(doing, note);
	if (len < 0) {
		blx__doing_fail(doing, blx__code_of_errno((int)-len),
			"read the note of its privileges: %s", strerror((int)-len));
		return false;
	}
	if (len > 0 && note_take(doing, note, (size_t)len, &error) != 0) {
		blx__doing_fail(doing, error.code, "%s", error.message);
		return false;
	}
	return true;
}
