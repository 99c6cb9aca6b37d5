/* SPDX-License-Identifier: Apache-2.0 */
/* setup: the order of its steps, and its report. */
#include "setup.h"

#define STEP_MS       60000 /* for each wait */
#define VOTERS_WANTED 3

static void check_options(const struct ctx *ctx)
{
	static const struct opt_name *const not_with_undo[] = {OPT_JOIN, OPT_NAME, OPT_ADDRESS,
		OPT_TRUST_CLUSTER, OPT_COPY_LIST, OPT_VOTER_ONLY, OPT_RESTORE};
	bool restores = opt_flag(&ctx->args, OPT_RESTORE);

	for (size_t i = 0; i < COUNT(not_with_undo); i++) {
		arg_exclude(ctx, OPT_UNDO, not_with_undo[i]);
	}
	REFUSE_IF(ctx, opt_flag(&ctx->args, OPT_FORCE) && !opt_flag(&ctx->args, OPT_UNDO),
		"--force needs --undo");
	arg_exclude(ctx, OPT_RESTORE, OPT_JOIN);
	arg_exclude(ctx, OPT_RESTORE, OPT_VOTER_ONLY);
	REFUSE_IF(ctx, opt_flag(&ctx->args, OPT_KEY) && !restores, "--key needs --restore");
	REFUSE_IF(ctx, opt_flag(&ctx->args, OPT_ACCEPT_LOSS) && !restores,
		"--accept-loss needs --restore");
	REFUSE_IF(ctx,
		opt_flag(&ctx->args, OPT_REPLACE) && !restores && !opt_flag(&ctx->args, OPT_JOIN),
		"--replace needs --restore or --join");
}

/* The data directory keeps the first address, also after "node set-address". */
static void take_current_address(struct setup *setup, const json_t *status)
{
	FOREACH_ITEM (member, json_object_get(status, "members")) {
		const char *address = status_text(member, "address");

		if (status_is(member, "name", setup->name) && address[0] != '\0' &&
			address_is_plain(address)) {
			setup->address = address;
		}
	}
}

/* Refuses what can be known before the first change. */
static void plan(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;

	if (access(SETUP_UNDO_DIR, F_OK) == 0) {
		SETUP_FAIL(setup, BLX_EINUSE,
			"\"blixard setup --undo\" was interrupted; repeat that command first");
	}
	/* A restore without --replace is refused later, so that its dry run checks the source. */
	setup->restores = opt_flag(&ctx->args, OPT_RESTORE);
	setup->replaces = (setup->restores ? !restore_is_resumed(setup)
					   : opt_flag(&ctx->args, OPT_REPLACE)) &&
			  replace_is_needed(setup);
	if (setup->had_member && !setup->replaces &&
		(setup->name[0] == '\0' || setup->address[0] == '\0')) {
		SETUP_FAIL(setup, BLX_ECORRUPT, "%s/member.json has no valid name and address",
			setup->data_dir);
	}
	if (ctx->client != NULL && !setup->had_member) {
		SETUP_FAIL(setup, BLX_EINUSE,
			"a member runs here, but not in %s; name its data-dir in " SETUP_CONF,
			setup->data_dir);
	}
	if (opt_flag(&ctx->args, OPT_JOIN)) {
		invitation_read(setup);
	}
	REFUSE_IF(ctx,
		opt_flag(&ctx->args, OPT_VOTER_ONLY) && !setup->had_member &&
			setup->invitation.token == NULL,
		"--voter-only is for a host that joins; begin on a host that runs services, and "
		"add "
		"the option to the line that it prints");
	list_check_option(setup);
	config_choose_services(setup);
	if (ctx->client != NULL) {
		take_current_address(setup, status_try(ctx));
	}
	address_choose(setup);
	if (setup->invitation.token != NULL) {
		invitation_complete(setup);
	}
}

static void advise(struct setup *setup, const json_t *status)
{
	unsigned voters = 0;

	FOREACH_ITEM (member, json_object_get(status, "members")) {
		voters += status_is(member, "role", "voter");
	}
	setup_note(setup, "%s is a %s at %s. The cluster has %u voter%s%s.", setup->name,
		status_text(status, "role"), setup->address, voters, voters == 1 ? "" : "s",
		voters < VOTERS_WANTED ? "; it takes three to survive the loss of a host" : "");
	if (!status_has(json_object_get(status, "times"), "failover.time")) {
		setup_note(setup,
			"On a LAN, run \"blixard config set failover.time 3s\", or put that "
			"setting into your site file. A failover takes 30 s without it.");
	}
}

/* Returns the line for other hosts, or NULL. The member comes first, so that a failed join leaves
 * the host as it was. */
static const char *set_up(struct setup *setup)
{
	plan(setup);
	host_ensure_user(setup);
	member_ensure(setup);
	key_install(setup);
	config_ensure(setup);
	dns_ensure(setup);
	member_start(setup);
	if (!setup->is_dry) {
		const json_t *status = member_wait(setup);

		take_current_address(setup, status);
		advise(setup, status);
	}
	ctx_restart(setup->ctx);
	key_ensure(setup);
	list_copy(setup);
	if (setup->is_dry) {
		return NULL;
	}
	restore_advise(setup);
	return setup->invitation.token != NULL ? NULL : invitation_create(setup);
}

static void print_report(const struct ctx *ctx, const json_t *report)
{
	if (status_count(report, "changes") == 0) {
		printf("nothing to change\n");
	}
	printf("%s", status_count(report, "notes") > 0 ? "\n" : "");
	FOREACH_ITEM (note, json_object_get(report, "notes")) {
		out_printf("%s\n", json_string_value(note));
	}
	if (status_has(report, "line")) {
		printf("\nTo add hosts, paste this line on each within an hour, and keep it "
		       "secret.\n"
		       "Append --voter-only on a host that is to run no services.\n%s\n%s\n",
			opt_flag(&ctx->args, OPT_RESTORE) ? "Append --replace on a host that has a "
							    "member of the old cluster.\n"
							  : "",
			status_text(report, "line"));
	}
}

VERB(setup, VERB_TIMEOUT | VERB_LONG)
{
	struct setup host = {.ctx = ctx,
		.is_dry = opt_flag(&ctx->args, OPT_DRY_RUN),
		.changes = KEEP(ctx, json_array()),
		.notes = KEEP(ctx, json_array())};
	const char *line = NULL;
	int code;

	check_options(ctx);
	ctx_default_timeout(ctx, STEP_MS);
	host_check(&host);
	config_read(&host);
	if (replace_resume(&host)) {
		member_find(&host);
		member_check_unit(&host);
		if (opt_flag(&ctx->args, OPT_UNDO)) {
			setup_undo(&host);
		} else {
			line = set_up(&host);
		}
	}
	code = out_show(ctx,
		json_pack("{s:b, s:O, s:O, s:s?, s:s*}", "dry_run", host.is_dry, "changes",
			host.changes, "notes", host.notes, "line", line, "plan", host.plan),
		print_report);
	/* Until the operator has seen the line, a repeated command completes this restore. */
	if (fflush(stdout) == 0) {
		replace_end(&host);
	}
	return code;
}
