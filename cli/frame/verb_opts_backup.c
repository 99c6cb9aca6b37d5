/* SPDX-License-Identifier: Apache-2.0 */
/* The options of the verbs for backups. */
#include "verb_opts.h"

const struct opt opts_save[] = {
	{"stale", 0, NULL, "need no quorum: save what this member has, however old it is"},
	{0},
};
