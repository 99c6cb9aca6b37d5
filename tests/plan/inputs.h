/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_TESTS_PLAN_INPUTS_H
#define BLX_TESTS_PLAN_INPUTS_H

#include <stdbool.h>

void inputs_put_secret(char **args);          /* version, name, sealed text */
void inputs_put_bytes(char **args);           /* count, path */
void inputs_set_cluster_version(char **args); /* version */
void inputs_roll_back(char **args);           /* deployment, version */
void inputs_fill_template(char **args);       /* deployment, bytes */

/* A host, whose replica of the system group is the one that lags. */
void inputs_lag(char **args);
void inputs_catch_up(char **args);

/* A deployment, and the first 8 bytes of each content that it keeps, sorted; or "nothing". */
bool inputs_are_kept(char **args);

void inputs_put_template(char **args); /* path, words */
void inputs_outdate(char **args);      /* host, like the next */
void inputs_confirm(char **args);

/* A service or deployment and a host, and then the words of its files there, or three counts. */
bool inputs_files_are(char **args);
bool inputs_counts_are(char **args);
/* Two deployments. Each "HOST:80" in the files of the first names a host that runs the second. */
bool inputs_endpoints_run(char **args);
/* A service, and words of its reload_error. */
bool inputs_reload_says(char **args);
bool inputs_reload_is_sound(char **args);

#endif
