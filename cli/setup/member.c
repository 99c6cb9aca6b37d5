/* SPDX-License-Identifier: Apache-2.0 */
/* Creates the member, starts it, and waits for it. */
#include "setup.h"

#include <grp.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>

/* Exists while the running member has an older configuration than its files. */
#define OUTDATED_FILE "/run/blixard-setup.restart"

/* For a call that only checks the token against the data directory, and needs no answer. */
#define CHECK_MS 2000
#define POLL_MS  50
/* Of the tokens and the secrets that setup needs. */
#define CLUSTER_VERSION 5

/* The member owns that file, and its words go into commands that root pastes, also on other hosts.
 */
void member_find(struct setup *setup)
{
	const char *path = ctx_format(setup->ctx, "%s/member.json", setup->data_dir);
	const json_t *identity = KEEP(setup->ctx, json_load_file(path, 0, NULL));
	const char *name = status_text(identity, "name");
	const char *address = status_text(identity, "address");

	setup->had_member = access(path, F_OK) == 0;
	setup->name = name_is_plain(name) ? name : "";
	setup->address = address_is_plain(address) ? address : "";
}

void member_check_unit(struct setup *setup)
{
	/* Without a quorum, the unit may still be starting. */
	if (member_connect(setup) && unit_main_pid(setup, SETUP_UNIT) == 0) {
		SETUP_FAIL(setup, BLX_EINUSE,
			"a member answers at %s, but " SETUP_UNIT " does not run it; stop it first",
			setup->ctx->socket);
	}
}

/* ---- the data directory --------------------------------------------------------- */

/* The files must belong to the member, and root must not follow links in the member's directory.
 * The real user stays root, so the member cannot read the memory of this process. */
static void become_member(struct setup *setup)
{
	setup_must(setup,
		setgroups(0, NULL) == 0 && setegid(setup->gid) == 0 && seteuid(setup->uid) == 0,
		"act as", "the user blixard");
}

static void become_root(struct setup *setup)
{
	setup_must(setup, seteuid(0) == 0 && setegid(0) == 0, "act as", "root");
}

void member_ensure_dir(struct setup *setup)
{
	if (access(setup->data_dir, F_OK) != 0) {
		setup_must(setup,
			mkdir(setup->data_dir, 0700) == 0 &&
				lchown(setup->data_dir, setup->uid, setup->gid) == 0,
			"create", setup->data_dir);
	}
}

static void bootstrap(struct setup *setup)
{
	blx_member self = {.name = setup->name, .address = setup->address};
	blx_init_opts opts = {sizeof opts, .data_dir = setup->data_dir, .name = setup->name,
		.cluster = "blixard", .members = &self, .members_count = 1};
	int rv;

	/* The member is created first, so the lines of setup show that one has existed. */
	if (file_has_added_lines(setup, SETUP_CONF)) {
		SETUP_FAIL(setup, BLX_EIO,
			"this host was set up, but %s has no member. Mount that directory; or run "
			"\"blixard cluster remove %s\" and \"blixard setup\" on another member, "
			"and "
			"paste its line here; or run \"blixard setup --undo\" before a new cluster",
			setup->data_dir, setup->name);
	}
	if (setup_change(setup, "bootstrap a new cluster, as %s at %s, in %s", setup->name,
		    setup->address, setup->data_dir)) {
		member_ensure_dir(setup);
		become_member(setup);
		rv = blx_cluster_init(&opts, setup->ctx->error);
		become_root(setup);
		must(setup->ctx, rv);
	}
}

static int try_join(struct setup *setup, const char *dir, uint32_t timeout_ms)
{
	blx_join_opts opts = {sizeof opts, dir, setup->invitation.token,
		ctx_format(setup->ctx, "%s=%s", setup->name, setup->address), timeout_ms};
	int rv;

	if (setup_is(dir, SETUP_NEW_DIR)) {
		return blx_cluster_join(&opts, setup->ctx->error);
	}
	become_member(setup);
	rv = blx_cluster_join(&opts, setup->ctx->error);
	become_root(setup);
	return rv;
}

/* The former member stays as it is until the cluster has accepted the new one. The cluster knows an
 * interrupted join by the key in the directory, so only that of another join is removed. */
static int try_join_beside(struct setup *setup)
{
	int rv;

	replace_begin(setup);
	rv = try_join(setup, SETUP_NEW_DIR, ctx_left_ms(setup->ctx));
	if (rv == BLX_EINUSE || rv == BLX_EREMOVED) {
		SETUP_RUN(setup, "rm", "-rf", SETUP_NEW_DIR);
		rv = try_join(setup, SETUP_NEW_DIR, ctx_left_ms(setup->ctx));
	}
	return rv;
}

static const char *join_remedy(int code)
{
	switch (code) {
	case BLX_EEXIST:
		return "paste the line again with --name NAME or --address IP; to replace a lost "
		       "host, first run \"blixard cluster remove NAME\" on a member";
	case BLX_EINUSE:
		return "paste the line again with --replace, which keeps what the directory has";
	case BLX_ECONNECT:
	case BLX_ETIMEOUT:
		return "check that the member runs, and that no firewall blocks its TCP port; all "
		       "hosts must reach each other there. Then paste the line again";
	default:
		return "paste the line again when that is corrected";
	}
}

static void join(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	int rv;

	if (!setup_change(setup, "join the cluster, as %s at %s, in %s", setup->name,
		    setup->address, setup->data_dir)) {
		return;
	}
	member_ensure_dir(setup);
	ctx_restart(ctx);
	rv = setup->replaces ? try_join_beside(setup)
			     : try_join(setup, setup->data_dir, ctx_left_ms(ctx));
	if (rv == BLX_EPERM) {
		SETUP_FAIL(setup, rv,
			"the line has expired, or a newer one has replaced it; run \"blixard "
			"setup\" on a member, and paste the line that it prints (%s)",
			ctx->error->message);
	}
	if (rv != 0) {
		int code = fail(ctx, ctx->error);

		hint(ctx, "%s", join_remedy(rv));
		quit(ctx, code);
	}
}

static void refuse_removed(struct setup *setup)
{
	SETUP_FAIL(setup, BLX_EREMOVED,
		"%s was removed from its cluster; to join again, paste a line of \"blixard setup\" "
		"with --replace, or run \"blixard setup --undo\" first",
		setup->name);
}

static void replace_by_join(struct setup *setup, bool is_removed)
{
	const char *obstacle = is_removed ? NULL : replace_obstacle(setup);

	if (obstacle != NULL) {
		SETUP_FAIL(setup, BLX_EINUSE, "%s", obstacle);
	}
	join(setup);
	replace_commit(setup);
}

/* With the same cluster, name and address, a join changes nothing. */
static void join_again(struct setup *setup)
{
	int rv = try_join(setup, setup->data_dir, CHECK_MS);

	if (rv != 0 && setup->replaces) {
		replace_by_join(setup, rv == BLX_EREMOVED);
		return;
	}
	if (rv == BLX_EINUSE) {
		SETUP_FAIL(setup, rv,
			"this host is the member %s of another cluster. If the line is of a "
			"restore of that cluster, paste it again with --replace. Otherwise, as "
			"after "
			"\"blixard setup\" without --join, run \"blixard setup --undo\" first",
			setup->name);
	}
	if (rv == BLX_EREMOVED) {
		refuse_removed(setup);
	}
	must(setup->ctx, rv);
	setup->replaces = false;
	config_choose_services(setup);
	setup_note(
		setup, "This host was in that cluster already. The line is for the other hosts.");
}

void member_ensure(struct setup *setup)
{
	if (opt_flag(&setup->ctx->args, OPT_RESTORE)) {
		restore_ensure(setup);
	} else if (setup->invitation.token == NULL) {
		if (!setup->had_member) {
			bootstrap(setup);
		}
	} else if (setup->had_member) {
		join_again(setup);
	} else if (setup->replaces) {
		replace_by_join(setup, false);
	} else {
		join(setup);
	}
}

/* ---- the unit ------------------------------------------------------------------- */

void member_outdate(struct setup *setup)
{
	FILE *file = setup->is_dry ? NULL : fopen(OUTDATED_FILE, "we");

	setup->is_outdated = true;
	setup_must(setup, setup->is_dry || (file != NULL && fclose(file) == 0), "create",
		OUTDATED_FILE);
}

/* Until then, the former member would answer in place of the new one. */
static void await_exit(struct setup *setup, pid_t former)
{
	ctx_restart(setup->ctx);
	while (former > 0 && kill(former, 0) == 0) {
		if (ctx_left_ms(setup->ctx) <= POLL_MS) {
			SETUP_FAIL(setup, BLX_ETIMEOUT,
				"the member has not stopped for its restart; see \"systemctl "
				"status " SETUP_UNIT "\". Then repeat this command");
		}
		(void)poll(NULL, 0, POLL_MS);
	}
}

/* A start ends only when the member has caught up, which a firewall may prevent. Only for the job
 * "restart" does the old member take a lease that lets its services outlast the gap. */
void member_start(struct setup *setup)
{
	bool is_outdated = setup->is_outdated || access(OUTDATED_FILE, F_OK) == 0;
	bool answers = !setup->replaces && member_connect(setup);
	pid_t former;

	if ((setup->replaces || !unit_is_enabled(SETUP_UNIT)) &&
		setup_change(setup, "enable " SETUP_UNIT)) {
		SETUP_RUN(setup, "systemctl", "enable", "--quiet", SETUP_UNIT);
	}
	if ((answers && !is_outdated) ||
		!setup_change(setup, "%s " SETUP_UNIT, answers ? "restart" : "start")) {
		return;
	}
	member_disconnect(setup);
	SETUP_RUN(setup, "systemctl", "daemon-reload");
	former = unit_main_pid(setup, SETUP_UNIT);
	unit_restart(setup, SETUP_UNIT);
	await_exit(setup, former);
	(void)unlink(OUTDATED_FILE);
}

bool member_connect(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;

	return ctx->client != NULL || blx_client_open(ctx_format(ctx, "unix:%s", ctx->socket), NULL,
					      &ctx->client, ctx->error) == 0;
}

void member_disconnect(struct setup *setup)
{
	blx_client_free(setup->ctx->client);
	setup->ctx->client = NULL;
}

/* ---- waiting -------------------------------------------------------------------- */

static bool is_stored(struct setup *setup, const char *dir)
{
	struct ctx *ctx = setup->ctx;

	return ctx_probe(ctx, ctx_format(ctx, "%s/%s", dir, setup->name),
		       READ_AS(ctx, BLX_READ_LOCAL)) == 0;
}

/* Returns what the member is waited for. NULL: nothing. */
static const char *find_obstacle(struct setup *setup)
{
	const json_t *status = member_connect(setup) ? status_try(setup->ctx) : NULL;

	if (status == NULL) {
		member_disconnect(setup); /* or the next call would wait for the member */
		return "the member does not answer; see \"journalctl -u blixard\"";
	}
	if (status_is(status, "state", "removed")) {
		refuse_removed(setup);
	}
	/* The token of a member is removed when it has its role. */
	if (!status_flag(status, "caught_up") || !status_has_text(status, "leader") ||
		is_stored(setup, "/:tokens")) {
		return "the member is not in touch with a leader; a majority of the hosts must "
		       "run, "
		       "and no firewall may block the members' TCP port in either direction";
	}
	if (((!setup->had_member && setup->invitation.token == NULL) || setup->restores) &&
		status_integer(status, "cluster_version") < CLUSTER_VERSION) {
		return "the new cluster has no version yet; see \"journalctl -u blixard\"";
	}
	if (setup->runs_services && !is_stored(setup, "/:nodes")) {
		return "the member has not become a node; see \"journalctl -u blixard\"";
	}
	return NULL;
}

static void check_start(struct setup *setup)
{
	const char *cause = unit_failure(setup, SETUP_UNIT);

	if (cause != NULL) {
		SETUP_FAIL(setup, BLX_EIO,
			"the member cannot start: %s. Correct that, and repeat this command; "
			"\"journalctl -u blixard\" has more",
			cause);
	}
}

const json_t *member_wait(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	int64_t checked_ms = ctx_now_ms();
	const char *obstacle;

	ctx_restart(ctx);
	while ((obstacle = find_obstacle(setup)) != NULL) {
		if (ctx_now_ms() - checked_ms >= CHECK_MS / 4) {
			check_start(setup);
			checked_ms = ctx_now_ms();
		}
		if (ctx_left_ms(ctx) <= CHECK_MS / 4) {
			SETUP_FAIL(setup, BLX_ETIMEOUT,
				"%s is set up at %s, but %s. Then repeat this command", setup->name,
				setup->address, obstacle);
		}
		(void)poll(NULL, 0, POLL_MS);
	}
	ctx_restart(ctx);
	CALL(ctx, blx_ready_wait, ctx_left_ms(ctx));
	return status_get(ctx);
}
