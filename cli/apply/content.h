/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_CLI_CONTENT_H
#define BLX_CLI_CONTENT_H

#include <jansson.h>

/* Prints the "fields" of the change of a file: the lines that differ, or the sizes. */
void content_print(const json_t *fields);

#endif
