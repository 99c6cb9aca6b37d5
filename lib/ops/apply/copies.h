/* SPDX-License-Identifier: Apache-2.0 */
/* A service or VM of a file that has "copies" is a deployment (blixard/deployment.h). */
#ifndef BLX_APPLY_COPIES_H
#define BLX_APPLY_COPIES_H

#include "ops/apply/desired.h"
#include "ops/apply/syntax.h"

/* Returns whether the definition has a field that only a deployment has. */
bool blx__copies_are_in(const struct node *definition);

/* Returns whether a stored service or VM is a copy, which no file defines or prunes. value may be
 * NULL.
 */
bool blx__copies_is_copy(const json_t *value);

/* Returns the definition in the stored record of a deployment, for free(). NULL: the record is not
 * valid, or out of memory. */
char *blx__copies_definition(const json_t *value);

/* Returns the section in which a file has that deployment. definition may be NULL. */
size_t blx__copies_section(const char *definition);

#endif
