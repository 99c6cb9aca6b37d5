/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Puts a new member in place of what the data directory has, and deletes nothing of that. The
 * directory may be a mount point, so files are copied and not renamed. Its member.json goes first
 * and comes last, so it never has half of a member, and a later run can tell how far this one got:
 *
 *	OLD_DIR   member.json   state
 *	absent    any           the directory is untouched, or the replacement is complete
 *	exists    the former    the former member is intact, and may have run since: drop the copy
 *	exists    none          committed: empty the directory, and copy the new member there
 *	exists    the new one   only OLD_DIR has yet to get its final name
 */
#include "setup.h"

#include <assert.h>
#include <dirent.h>
#include <sys/stat.h>

#define OLD_DIR      SETUP_WORK_DIR "/old"
#define OLD_DRAFT    SETUP_WORK_DIR "/old.part"
#define IDENTITY     "member.json"
#define NEW_IDENTITY SETUP_NEW_DIR "/" IDENTITY
#define QUORUM_MS    2000

static bool exists(const char *path)
{
	return access(path, F_OK) == 0;
}

static const char *in_data_dir(struct setup *setup, const char *name)
{
	return ctx_format(setup->ctx, "%s/%s", setup->data_dir, name);
}

/* A member that has failed to start in an empty directory leaves its lock file. */
static bool has_content(struct setup *setup, const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *entry;
	bool has = false;

	setup_must(setup, dir != NULL || errno == ENOENT, "read", path);
	if (dir == NULL) {
		return false;
	}
	while (!has && (entry = readdir(dir)) != NULL) {
		has = strchr(entry->d_name, ' ') != NULL ||
		      !is_among(entry->d_name, ". .. lost+found LOCK");
	}
	(void)closedir(dir);
	return has;
}

bool replace_is_needed(struct setup *setup)
{
	return has_content(setup, setup->data_dir);
}

/* ---- the quorum of the former cluster --------------------------------------------- */

static bool reaches_majority(struct setup *setup)
{
	blx_read_opts opts = {
		sizeof opts, .timeout_ms = QUORUM_MS, .consistency = BLX_READ_LINEARIZABLE};
	int rv = setup->ctx->client != NULL ? ctx_probe(setup->ctx, "/:config/version", &opts)
					    : BLX_ECONNECT;

	return rv == 0 || rv == BLX_ENOENT;
}

const char *replace_obstacle(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	char *text = NULL;
	int rv = blx_cluster_probe(setup->data_dir, 0, &text, ctx->error);
	const json_t *found = rv == 0 ? KEEP(ctx, status_take(text)) : NULL;
	size_t running = status_count(found, "running");

	must_locally(ctx, rv == BLX_ENOENT || rv == BLX_ECORRUPT ? 0 : rv);
	if (running <= status_count(found, "voters") / 2 && !reaches_majority(setup)) {
		return NULL;
	}
	return ctx_format(ctx,
		"this host's member is not replaced while its cluster has a quorum%s. To give that "
		"cluster up, run \"systemctl disable --now blixard\" on all of its hosts. To take "
		"only "
		"this host out of it, run \"blixard setup --undo\"",
		running > 0 ? ctx_format(ctx, " (running: %s)",
				      ctx_fill(ctx, json_object_get(found, "running"), "{:list}"))
			    : "");
}

/* ---- the steps -------------------------------------------------------------------- */

static void move(struct setup *setup, const char *from, const char *to)
{
	SETUP_RUN(setup, "sync", "-f", from);
	setup_must(setup, rename(from, to) == 0, "create", to);
	SETUP_RUN(setup, "sync", "-f", to);
}

static void copy_former(struct setup *setup)
{
	const char *copy = OLD_DRAFT "/data";

	SETUP_RUN(setup, "rm", "-rf", OLD_DRAFT);
	setup_must(setup, mkdir(OLD_DRAFT, 0700) == 0, "create", OLD_DRAFT);
	SETUP_RUN(setup, "cp", "-a", in_data_dir(setup, "."), copy);
	move(setup, OLD_DRAFT, OLD_DIR);
}

/* No member runs, and the directory is emptied first, so root follows no link of a member. */
static void install_new(struct setup *setup)
{
	const char *dir = in_data_dir(setup, ".");
	const char *identity = in_data_dir(setup, IDENTITY);
	const char *draft = in_data_dir(setup, IDENTITY ".new");
	const char *new_dir = SETUP_NEW_DIR;
	const char *new_identity = NEW_IDENTITY;

	assert(exists(OLD_DIR));

	setup_must(setup, unlink(identity) == 0 || errno == ENOENT, "remove", identity);
	SETUP_RUN(setup, "sync", "-f", dir);
	SETUP_RUN(setup, "find", dir, "-xdev", "-mindepth", "1", "-delete");
	SETUP_RUN(setup, "find", new_dir, "-mindepth", "1", "-maxdepth", "1", "!", "-name",
		IDENTITY, "-exec", "cp", "-a", "-t", dir, "{}", "+");
	SETUP_RUN(setup, "cp", "-a", new_identity, draft);
	SETUP_RUN(setup, "chown", "-R", "-h", "blixard:", dir);
	move(setup, draft, identity);
}

static void keep_former(struct setup *setup)
{
	const char *kept = undo_kept_dir(setup);

	if (has_content(setup, OLD_DIR "/data")) {
		move(setup, OLD_DIR, kept);
		setup_note(setup,
			"%s/data has the former member. Never start it; delete it when you need "
			"none of its writes.",
			kept);
	} else {
		move(setup, OLD_DIR, OLD_DRAFT);
	}
}

void replace_begin(struct setup *setup)
{
	setup_must(setup, mkdir(SETUP_WORK_DIR, 0700) == 0 || errno == EEXIST, "create",
		SETUP_WORK_DIR);
}

/* The unit is disabled, so that a reboot in between starts no member. */
void replace_commit(struct setup *setup)
{
	member_disconnect(setup);
	/* A repeated run could not tell any more that the former member ran no services. */
	if (setup->replaces && !setup->runs_services && config_get(setup, "services") == NULL) {
		config_add(setup, "services", "no");
	}
	if (setup->replaces) {
		unit_disable(setup, SETUP_UNIT);
		(void)setup_change(setup, "move the content of %s to %s/data", setup->data_dir,
			undo_kept_dir(setup));
	}
	if (setup->is_dry) {
		return;
	}
	assert(exists(NEW_IDENTITY) && !exists(OLD_DIR));

	member_ensure_dir(setup);
	copy_former(setup);
	install_new(setup);
	keep_former(setup);
}

bool replace_resume(struct setup *setup)
{
	const char *identity = in_data_dir(setup, IDENTITY);

	if (!exists(OLD_DIR)) {
		return true;
	}
	if (exists(identity) && !SETUP_TRY("cmp", identity, NEW_IDENTITY)) {
		if (!setup->is_dry) {
			SETUP_RUN(setup, "rm", "-rf", OLD_DRAFT);
			move(setup, OLD_DIR, OLD_DRAFT);
		}
		return true;
	}
	if (!setup_change(setup, "complete the new member in %s", setup->data_dir)) {
		return false;
	}
	if (!exists(identity)) {
		SETUP_RUN(setup, "systemctl", "stop", SETUP_UNIT);
		install_new(setup);
	}
	keep_former(setup);
	return true;
}

void replace_end(struct setup *setup)
{
	if (!setup->is_dry && exists(SETUP_WORK_DIR)) {
		assert(!exists(OLD_DIR));
		SETUP_RUN(setup, "rm", "-rf", SETUP_WORK_DIR);
	}
}
