/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The line that a member prints for other hosts:
 *
 *	echo ADDRESS KEY TOKEN | blixard setup --join
 *
 * echo is built into every shell, so no process has the secret words as arguments. The token comes
 * last, because its checksum notices a line that was cut off.
 */
#include "setup.h"

#define INPUT_MAX  16384
#define TTL_MS     3600000
#define PIECES_MAX 64
#define BLANKS     " \t\n'"

/* A terminal or a mail may have wrapped the key, whose length is fixed. */
static const char *key_read(struct ctx *ctx, const char *word, char **state)
{
	const char *rest = key_is_valid(word) ? "" : strtok_r(NULL, BLANKS, state);
	const char *key = ctx_format(ctx, "%s%s", word, rest != NULL ? rest : "");

	REFUSE_IF(ctx, !key_is_valid(key),
		"the key in the line is damaged; copy the whole line again");
	return key;
}

void invitation_read(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	struct invitation *invitation = &setup->invitation;
	const char *address = NULL;
	char *state = NULL;
	char *text;

	if (isatty(STDIN_FILENO)) {
		hint(ctx, "paste the line of \"blixard setup\", and press Enter and Ctrl-D");
	}
	text = ctx_format(ctx, "%s", input_text(ctx, "-", INPUT_MAX).bytes);
	/* The input may be the whole line, or all that setup has printed. */
	for (const char *word = strtok_r(text, BLANKS, &state); word != NULL;
		word = strtok_r(NULL, BLANKS, &state)) {
		if (setup_begins(word, "blxkey-")) {
			invitation->key = key_read(ctx, word, &state);
		} else if (setup_begins(word, "blxtoken-") ||
			   (invitation->key != NULL && setup_begins("blxtoken-", word))) {
			invitation->token = word;
			invitation->rest = state;
			break;
		} else {
			address = strchr(word, ':') != NULL ? word : NULL;
		}
	}
	invitation->address = address;
	REFUSE_IF(ctx, invitation->token == NULL,
		"--join: standard input has no token; run \"blixard setup\" on a member, and paste "
		"the whole line that it prints");
}

/* A join checks its token first. It then refuses the root directory, and has changed nothing. */
static int token_check(struct setup *setup, const char *token, blx_error *error)
{
	blx_join_opts opts = {sizeof opts, "/", token,
		ctx_format(setup->ctx, "%s=%s", setup->name, setup->address)};
	int rv = blx_cluster_join(&opts, error);

	return rv == BLX_EINUSE ? 0 : rv;
}

void invitation_complete(struct setup *setup)
{
	struct invitation *invitation = &setup->invitation;
	int rv = token_check(setup, invitation->token, setup->ctx->error);
	char *rest = invitation->rest;

	/* The token may be wrapped, and only its checksum tells where it ends. */
	for (unsigned pieces = 1; rv != 0 && pieces < PIECES_MAX; pieces++) {
		const char *word = rest != NULL ? strtok_r(NULL, BLANKS, &rest) : NULL;

		if (word == NULL) {
			break;
		}
		invitation->token = ctx_format(setup->ctx, "%s%s", invitation->token, word);
		rv = token_check(setup, invitation->token, NULL) == 0 ? 0 : rv;
	}
	must(setup->ctx, rv);
}

const char *invitation_create(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	const char *key = key_find(setup);
	const char *quote = setup->address[0] == '[' ? "'" : "";
	blx_token_opts opts = {
		sizeof opts, ctx_format(ctx, "@%.62s", setup->name), BLX_TOKEN_VOTER, TTL_MS};
	char *token = NULL;
	int rv = TRY(
		ctx, blx_delete, ctx_format(ctx, "/:tokens/%s", opts.name), WRITE_OPTS(ctx), NULL);

	must(ctx, rv == BLX_ENOENT || rv == BLX_ENOVALUE ? 0 : rv);
	opts.timeout_ms = ctx_left_ms(ctx);
	CALL(ctx, blx_token_create, &opts, &token);
	if (key == NULL) {
		setup_note(setup,
			"This host lacks the key for secrets, so its line does too. For a "
			"host that runs services, take the line of one that does.");
	}
	return ctx_format(ctx, "echo %s%s%s %s%s%s | %sblixard setup --join%s%s", quote,
		setup->address, quote, key != NULL ? key : "", key != NULL ? " " : "",
		KEEP(ctx, token), getenv("SUDO_USER") != NULL ? "sudo " : "",
		config_trusts_cluster(setup) ? " --trust-cluster" : "", list_offer(setup));
}
