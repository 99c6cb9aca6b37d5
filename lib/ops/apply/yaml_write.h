/* SPDX-License-Identifier: Apache-2.0 */
/* Writes YAML. */
#ifndef BLX_APPLY_YAML_WRITE_H
#define BLX_APPLY_YAML_WRITE_H

#include <blixard/error.h>
#include <jansson.h>

/* Writes objects, arrays, strings, integers, booleans and null. Free *ret_text with free().
 * BLX_ENOSYS: the build lacks libyaml. BLX_ENOMEM. */
int blx__yaml_write(json_t *root, char **ret_text, blx_error *error);

#endif
