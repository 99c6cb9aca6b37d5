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

#define INPUT_MAX 16384
#define TTL_MS    3600000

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
	for (const char *word = strtok_r(text, " \t\n'", &state);
		word != NULL && invitation->token == NULL;
		word = strtok_r(NULL, " \t\n'", &state)) {
		if (setup_begins(word, "blxkey-")) {
			REFUSE_IF(ctx, !key_is_valid(word),
				"the key in the line is damaged; copy the whole line again");
			invitation->key = word;
		} else if (setup_begins(word, "blxtoken-")) {
			invitation->token = word;
		} else {
			address = strchr(word, ':') != NULL ? word : NULL;
		}
	}
	invitation->address = address;
	REFUSE_IF(ctx, invitation->token == NULL,
		"--join: standard input has no token; run \"blixard setup\" on a member, and paste "
		"the whole line that it prints");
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
	return ctx_format(ctx, "echo %s%s%s %s%s%s | %sblixard setup --join%s", quote,
		setup->address, quote, key != NULL ? key : "", key != NULL ? " " : "",
		KEEP(ctx, token), getenv("SUDO_USER") != NULL ? "sudo " : "",
		config_trusts_cluster(setup) ? " --trust-cluster" : "");
}
