/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Passes a host's list of allowed units on to a host that joins. The join line names the list by
 * its node and a digest, as NODE:DIGEST, and the lines come through the cluster. So the cluster
 * cannot choose them.
 */
#include "setup.h"

#include <openssl/evp.h>

#define DIGEST_DIGITS 32
#define RETRY_US      200000

/* Returns NULL if a rule is no string. */
static const char *rules_digest(struct setup *setup, const json_t *rules)
{
	const char *text = ctx_dump(setup->ctx, rules);
	char *digits = ctx_alloc(setup->ctx, DIGEST_DIGITS + 1);
	unsigned char sum[EVP_MAX_MD_SIZE];

	FOREACH_ITEM (rule, rules) {
		if (!json_is_string(rule)) {
			return NULL;
		}
	}
	must_have_memory(setup->ctx,
		EVP_Digest(text, strlen(text), sum, NULL, EVP_sha256(), NULL) == 1,
		"hash the list");
	for (size_t i = 0; i < DIGEST_DIGITS / 2; i++) {
		(void)snprintf(digits + 2 * i, 3, "%02x", sum[i]);
	}
	return digits;
}

/* Returns the rules of this host's file; none if it is missing or not valid. */
static json_t *own_rules(struct setup *setup)
{
	char *text = NULL;

	(void)blx_allow_list_check(LIST_INSTALLED, NULL, &text, NULL);
	return json_object_get(KEEP(setup->ctx, status_take(text)), "rules");
}

const char *list_offer(struct setup *setup)
{
	const json_t *rules = own_rules(setup);

	FOREACH_ITEM (rule, rules) {
		/* After a restore on a new host, the other hosts are new too, and have no list. */
		if ((setup->restores && !opt_flag(&setup->ctx->args, OPT_REPLACE) &&
			    !setup_is(json_string_value(rule), "trust cluster")) ||
			setup_begins(json_string_value(rule), "program ") ||
			(json_is_string(rule) &&
				strstr(json_string_value(rule), " user=") != NULL) ||
			setup_begins(json_string_value(rule), "exec ")) {
			const char *digest = rules_digest(setup, rules);

			return digest != NULL ? ctx_format(setup->ctx, " --copy-list %s:%s",
							setup->name, digest)
					      : "";
		}
	}
	return "";
}

void list_check_option(struct setup *setup)
{
	const char *option = opt_text(&setup->ctx->args, OPT_COPY_LIST);
	const char *colon = option != NULL ? strrchr(option, ':') : NULL;

	REFUSE_IF(setup->ctx,
		option != NULL && (colon == NULL || colon == option ||
					  strspn(colon + 1, "0123456789abcdef") != DIGEST_DIGITS ||
					  colon[1 + DIGEST_DIGITS] != '\0'),
		"--copy-list: must be NODE:DIGEST, as \"blixard setup\" prints it; copy the whole "
		"line again");
}

/* The member has just started, and may lack its link to that node. */
static const json_t *rules_of_node(struct ctx *ctx, const char *node)
{
	char *text = NULL;
	int rv = TRY(ctx, blx_allow_list_ask, node, NULL, ctx_left_ms(ctx), &text);

	while (blx_err_is_temporary(rv) && ctx_left_ms(ctx) > 2 * RETRY_US / 1000) {
		(void)usleep(RETRY_US);
		rv = TRY(ctx, blx_allow_list_ask, node, NULL, ctx_left_ms(ctx), &text);
	}
	must(ctx, rv);
	return json_object_get(KEEP(ctx, status_take(text)), "rules");
}

static bool lacks_trust(struct setup *setup)
{
	return opt_flag(&setup->ctx->args, OPT_TRUST_CLUSTER) && !config_trusts_cluster(setup);
}

static json_t *rules_lacking(struct setup *setup, const json_t *rules)
{
	json_t *lacking = KEEP(setup->ctx, json_array());
	json_t *own = KEEP(setup->ctx, json_object());

	FOREACH_ITEM (rule, own_rules(setup)) {
		if (json_is_string(rule)) {
			ctx_set(setup->ctx, own, json_string_value(rule), json_true());
		}
	}
	FOREACH_ITEM (rule, rules) {
		/* That line has its own option, which the operator may have left out. */
		if (json_object_get(own, json_string_value(rule)) == NULL &&
			!setup_is(json_string_value(rule), "trust cluster")) {
			ctx_append_new(setup->ctx, lacking, json_incref(rule));
		}
	}
	if (lacks_trust(setup)) {
		ctx_append_new(setup->ctx, lacking, json_string("trust cluster"));
	}
	return lacking;
}

void list_copy(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	const char *option = opt_text(&ctx->args, OPT_COPY_LIST);
	const char *digest;
	const json_t *rules;
	const char *node;

	if (option == NULL || !setup->runs_services) {
		return;
	}
	digest = strrchr(option, ':') + 1;
	node = ctx_format(ctx, "%.*s", (int)(digest - 1 - option), option);
	if (setup->is_dry) {
		(void)setup_change(setup, "add to " LIST_INSTALLED " what %s allows%s", node,
			lacks_trust(setup) ? ", and: trust cluster" : "");
		return;
	}
	rules = rules_of_node(ctx, node);
	if (!setup_is(rules_digest(setup, rules), digest)) {
		SETUP_FAIL(setup, BLX_ECONFLICT,
			"this host has joined, but the list of allowed units of %s has changed "
			"since "
			"the line was printed; run \"blixard setup\" there, and paste the new line",
			node);
	}
	file_add_lines(setup, LIST_INSTALLED, rules_lacking(setup, rules));
}
