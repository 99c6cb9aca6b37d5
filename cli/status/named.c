/* SPDX-License-Identifier: Apache-2.0 */
/* start, stop, restart and "status NAME", which run the verb of the name's noun. */
#include "cli.h"
#include "command.h"

int named_forward(struct ctx *ctx)
{
	const struct kind *kind = kind_of_argument(ctx);
	const struct verb *verb = kind_verb(kind, ctx->verb->noun);
	const char *name = ctx->args.words[0];

	/* Only a job lacks one of these verbs: restart. */
	REFUSE_IF(ctx, verb == NULL,
		"a %s cannot be restarted; \"blixard stop %s\" ends its run, and \"blixard start "
		"%s\" runs it again",
		kind->title, name, name);
	return command_forward(ctx, verb, kind->title);
}

VERB_BY(start, named_forward, VERB_MEMBER);
VERB_BY(stop, named_forward, VERB_MEMBER);
VERB_BY(restart, named_forward, VERB_MEMBER);
