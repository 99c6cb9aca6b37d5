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

static void ensure_data_dir(struct setup *setup)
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
		ensure_data_dir(setup);
		become_member(setup);
		rv = blx_cluster_init(&opts, setup->ctx->error);
		become_root(setup);
		must(setup->ctx, rv);
	}
}

static int try_join(struct setup *setup, uint32_t timeout_ms)
{
	blx_join_opts opts = {sizeof opts, setup->data_dir, setup->invitation.token,
		ctx_format(setup->ctx, "%s=%s", setup->name, setup->address), timeout_ms};
	int rv;

	become_member(setup);
	rv = blx_cluster_join(&opts, setup->ctx->error);
	become_root(setup);
	return rv;
}

static const char *join_remedy(int code)
{
	switch (code) {
	case BLX_EEXIST:
		return "paste the line again with --name NAME or --address IP; to replace a lost "
		       "host, first run \"blixard cluster remove NAME\" on a member";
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
	ensure_data_dir(setup);
	ctx_restart(ctx);
	rv = try_join(setup, ctx_left_ms(ctx));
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
		"%s was removed from its cluster; run \"blixard setup --undo\" before it joins "
		"again",
		setup->name);
}

/* With the same cluster, name and address, a join changes nothing. */
static void check_same_cluster(struct setup *setup)
{
	int rv = try_join(setup, CHECK_MS);

	if (rv == BLX_EINUSE) {
		SETUP_FAIL(setup, rv,
			"this host is the member %s of another cluster, as after \"blixard setup\" "
			"without --join; to leave that one, run \"blixard setup --undo\", and then "
			"paste the line again",
			setup->name);
	}
	if (rv == BLX_EREMOVED) {
		refuse_removed(setup);
	}
	must(setup->ctx, rv);
	setup_note(
		setup, "This host was in that cluster already. The line is for the other hosts.");
}

void member_ensure(struct setup *setup)
{
	if (setup->invitation.token != NULL) {
		(setup->had_member ? check_same_cluster : join)(setup);
	} else if (!setup->had_member) {
		bootstrap(setup);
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
	bool answers = member_connect(setup);
	pid_t former;

	if (!unit_is_enabled(SETUP_UNIT) && setup_change(setup, "enable " SETUP_UNIT)) {
		SETUP_RUN(setup, "systemctl", "enable", "--quiet", SETUP_UNIT);
	}
	if ((answers && !is_outdated) ||
		!setup_change(setup, "%s " SETUP_UNIT, answers ? "restart" : "start")) {
		return;
	}
	blx_client_free(setup->ctx->client);
	setup->ctx->client = NULL;
	SETUP_RUN(setup, "systemctl", "daemon-reload");
	former = unit_main_pid(setup, SETUP_UNIT);
	SETUP_RUN(setup, "systemctl", "restart", "--no-block", SETUP_UNIT);
	await_exit(setup, former);
	(void)unlink(OUTDATED_FILE);
}

bool member_connect(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;

	return ctx->client != NULL || blx_client_open(ctx_format(ctx, "unix:%s", ctx->socket), NULL,
					      &ctx->client, ctx->error) == 0;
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
	if (!setup->had_member && setup->invitation.token == NULL &&
		status_integer(status, "cluster_version") < CLUSTER_VERSION) {
		return "the new cluster has no version yet; see \"journalctl -u blixard\"";
	}
	if (setup->runs_services && !is_stored(setup, "/:nodes")) {
		return "the member has not become a node; see \"journalctl -u blixard\"";
	}
	return NULL;
}

const json_t *member_wait(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	const char *obstacle;

	ctx_restart(ctx);
	while ((obstacle = find_obstacle(setup)) != NULL) {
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
