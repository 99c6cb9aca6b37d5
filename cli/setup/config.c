/* SPDX-License-Identifier: Apache-2.0 */
/* The member's configuration, the list of allowed units, and the web page. A key that the operator
 * has set is never changed. */
#include "setup.h"

#include <ctype.h>
#include <openssl/rand.h>
#include <strings.h>
#include <sys/socket.h>

#define PAGE_ADDRESS "127.0.0.1:7480"
#define PAGE_TOKENS  "/etc/blixard.tokens"

static void take_line(struct setup *setup, blx_reader *reader)
{
	struct ctx *ctx = setup->ctx;
	const char *word = NULL;
	char *key;

	must(ctx, blx_reader_word(reader, BLX_TEXT_KEY, &word, NULL, ctx->error));
	if (word == NULL) {
		return;
	}
	key = ctx_format(ctx, "%s", word);
	for (char *at = key; *at != '\0'; at++) {
		*at = (char)(*at == '_' ? '-' : tolower((unsigned char)*at));
	}
	/* The quotes of backup-command are for sh, and setup does not need its value. */
	if (blx_reader_word(reader, BLX_TEXT_VALUE, &word, NULL, NULL) == 0 && word != NULL) {
		ctx_set(ctx, setup->conf, key, KEEP(ctx, out_json_text(word)));
	}
}

void config_read(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	blx_daemon_opts opts = {sizeof opts, SETUP_CONF, .flags = BLX_DAEMON_NO_ENVIRONMENT};
	const char *text = file_read(setup, SETUP_CONF);
	blx_daemon *daemon = NULL;
	blx_reader *reader = NULL;
	const char *line = NULL;

	setup->conf = KEEP(ctx, json_object());
	if (text != NULL) {
		must(ctx, blx_daemon_create(&opts, &daemon, ctx->error));
		blx_daemon_free(daemon);
		must(ctx, blx_reader_create(text, strlen(text), SETUP_CONF, &reader, ctx->error));
		(void)KEEP(ctx, reader);
		while (blx_reader_line(reader, &line, NULL, NULL) == 0 && line != NULL) {
			take_line(setup, reader);
		}
	}
	setup->data_dir = config_get(setup, "data-dir");
	setup->data_dir = setup->data_dir != NULL ? setup->data_dir : BLX_DAEMON_DATA_DIR;
	/* The environment may name the member of another host. */
	ctx->socket = config_get(setup, "socket");
	ctx->socket = ctx->socket != NULL ? ctx->socket : BLX_DAEMON_SOCKET;
	ctx->credentials = NULL;
	if (ctx->socket[0] != '/' || setup->data_dir[0] != '/') {
		SETUP_FAIL(setup, BLX_EIO,
			SETUP_CONF ": setup needs socket and data-dir to be absolute paths");
	}
}

const char *config_get(const struct setup *setup, const char *key)
{
	return json_string_value(json_object_get(setup->conf, key));
}

void config_add(struct setup *setup, const char *key, const char *value)
{
	member_outdate(setup);
	file_add_line(setup, SETUP_CONF, ctx_format(setup->ctx, "%s = %s", key, value), 0);
	ctx_set(setup->ctx, setup->conf, key, KEEP(setup->ctx, json_string(value)));
}

/* ---- services ------------------------------------------------------------------- */

static bool is_yes(const char *value)
{
	return strcasecmp(value, "yes") == 0 || strcasecmp(value, "true") == 0 ||
	       strcasecmp(value, "on") == 0 || setup_is(value, "1");
}

/* A member that was set up by hand without services stays so, unless it is asked. So does the
 * member that replaces it. */
static bool stays_voter(struct setup *setup)
{
	const struct opt_args *args = &setup->ctx->args;

	if (!setup->had_member || opt_flag(args, OPT_TRUST_CLUSTER)) {
		return false;
	}
	if (setup->replaces) {
		return !opt_flag(args, OPT_COPY_LIST);
	}
	return unit_is_enabled(SETUP_UNIT) && access(LIST_INSTALLED, F_OK) != 0 &&
	       setup->invitation.token == NULL && !setup->restores;
}

void config_choose_services(struct setup *setup)
{
	const struct opt_args *args = &setup->ctx->args;
	const char *services = config_get(setup, "services");
	bool only_votes = opt_flag(args, OPT_VOTER_ONLY);

	if (services != NULL) {
		setup->runs_services = is_yes(services);
	} else {
		setup->runs_services = !only_votes && !stays_voter(setup);
	}
	REFUSE_IF(setup->ctx, only_votes && setup->runs_services,
		"--voter-only: " SETUP_CONF " has \"services = %s\"; drain this node if it is one, "
		"and remove that line",
		services);
}

bool config_trusts_cluster(struct setup *setup)
{
	return file_has(setup, LIST_INSTALLED, "trust", "cluster");
}

static void ensure_list(struct setup *setup)
{
	const char *kept = list_kept_instead(setup->ctx);
	const char *in_force = kept != NULL ? LIST_KEPT : LIST_INSTALLED;
	bool is_trusted = file_has(setup, in_force, "trust", "cluster");

	if (kept != NULL && setup_change(setup, "restore " LIST_INSTALLED " from " LIST_KEPT)) {
		file_write(setup, LIST_INSTALLED, kept, 0);
	}
	/* With --copy-list, the trust comes in one write with the lines that restrict it. */
	if (!is_trusted && opt_flag(&setup->ctx->args, OPT_TRUST_CLUSTER) &&
		!opt_flag(&setup->ctx->args, OPT_COPY_LIST)) {
		file_add_line(setup, LIST_INSTALLED, "trust cluster", 0);
	} else if (json_array_size(file_words(setup, in_force, NULL)) == 0) {
		if (access(in_force, F_OK) != 0) {
			file_add_line(setup, LIST_INSTALLED, "# What the cluster may run here.", 0);
		}
		if (!opt_flag(&setup->ctx->args, OPT_COPY_LIST)) {
			setup_note(setup, "This host allows no unit yet. Run \"blixard node allow "
					  "SITE-FILE\" "
					  "here, or repeat setup with --trust-cluster.");
		}
	}
}

/* ---- the page ------------------------------------------------------------------- */

static void add_page_token(struct setup *setup)
{
	uint64_t random[2];

	if (RAND_bytes((unsigned char *)random, sizeof random) != 1) {
		SETUP_FAIL(setup, BLX_EIO, "OpenSSL has no random bytes for the page's token");
	}
	file_add_line(setup, PAGE_TOKENS,
		ctx_format(
			setup->ctx, "%016" PRIx64 "%016" PRIx64 " operate", random[0], random[1]),
		FILE_FOR_MEMBER);
}

static void ensure_page(struct setup *setup)
{
	const char *tokens = config_get(setup, "http-tokens");

	if (config_get(setup, "http") == NULL) {
		if (blx_http_start(NULL, NULL, NULL, setup->ctx->error) == BLX_ENOSYS) {
			setup_note(setup, "The web page is off (%s).", setup->ctx->error->message);
			return;
		}
		if (address_is_taken(setup, PAGE_ADDRESS, SOCK_STREAM)) {
			setup_note(setup,
				"Another program has " PAGE_ADDRESS ", so the web page is "
				"off. Set http in " SETUP_CONF ", and repeat setup.");
			return;
		}
		config_add(setup, "http", PAGE_ADDRESS);
	}
	if ((tokens == NULL || setup_is(tokens, PAGE_TOKENS)) && access(PAGE_TOKENS, F_OK) != 0) {
		add_page_token(setup);
	}
	if (tokens == NULL) {
		config_add(setup, "http-tokens", PAGE_TOKENS);
	}
	if (setup_is(config_get(setup, "http"), PAGE_ADDRESS)) {
		setup_note(setup,
			"The web page is at http://" PAGE_ADDRESS "/ (from elsewhere: ssh -L "
			"7480:" PAGE_ADDRESS " HOST). Its token is in %s.",
			config_get(setup, "http-tokens"));
	}
}

void config_ensure(struct setup *setup)
{
	if (setup->runs_services) {
		ensure_list(setup);
	} else {
		setup_note(setup,
			"This host runs no services. To change that, set \"services = yes\" "
			"in " SETUP_CONF ", restart " SETUP_UNIT ", and paste a line of setup.");
	}
	if (config_get(setup, "services") == NULL) {
		config_add(setup, "services", setup->runs_services ? "yes" : "no");
	}
	ensure_page(setup);
}

void config_undo(struct setup *setup)
{
	/* Without a list, blixard-agentd would keep trusting by its copy of the last one. */
	if (file_has_added_lines(setup, LIST_KEPT) && setup_change(setup, "remove " LIST_KEPT)) {
		setup_must(setup, unlink(LIST_KEPT) == 0, "remove", LIST_KEPT);
	}
	file_remove_lines(setup, LIST_INSTALLED);
	file_remove_lines(setup, PAGE_TOKENS);
	file_remove_lines(setup, SETUP_CONF);
}
