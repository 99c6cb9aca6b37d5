/* SPDX-License-Identifier: Apache-2.0 */
/* The files of EnvironmentFile=, as systemd.exec(5) describes them. Pure. */
#ifndef BLX_HELPER_ENV_FILE_H
#define BLX_HELPER_ENV_FILE_H

#include <jansson.h>
#include <stdbool.h>

/* Sets each variable of the text in the object, and overwrites the text. False: out of memory. */
bool env_file_parse(char *text, json_t *variables);

#endif
