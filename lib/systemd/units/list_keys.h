/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the keys for secrets from the text of a host's rules (BLX__RULES_KEYS_LINE). Pure. */
#ifndef BLX_SYS_LIST_KEYS_H
#define BLX_SYS_LIST_KEYS_H

#include "systemd/units/unit.h"

#include <string.h>

/* False also if the host does not tell its keys. */
static inline bool blx__list_lacks_key(const char *rules, const char *key)
{
	size_t len = strlen(rules);
	const char *line = len > 0 ? memrchr(rules, '\n', len - 1) : NULL;

	line = line != NULL ? line + 1 : rules;
	return strncmp(line, BLX__RULES_KEYS_LINE, strlen(BLX__RULES_KEYS_LINE)) == 0 &&
	       strstr(line, key) == NULL;
}

#endif
