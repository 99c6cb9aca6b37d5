/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The secrets that a unit gets as variables. Every user can read Environment= of a unit, so they
 * are in a file beside its credentials, and the unit has only that path as an EnvironmentFile=.
 */
#ifndef BLX_SYS_SECRET_ENV_H
#define BLX_SYS_SECRET_ENV_H

#include "store/record/input/delivery.h"

/* In the unit's directory of inputs. No credential has such a name. The names in the second file
 * have BLX__LAUNCHER_PREFIX. */
#define BLX__SECRET_ENV_FILE          ".secret-env"
#define BLX__SECRET_ENV_LAUNCHED_FILE ".secret-env-launched"

/* As LimitCORE=. systemd-coredump would put the variables into the journal, even with a limit of 0.
 * With a limit of 1, Linux starts no such program (do_coredump() in fs/coredump.c). */
#define BLX__SECRET_ENV_CORE_LIMIT 1

/* Zeroed: empty. */
struct blx__secret_env {
	struct blx__buf plain;    /* the content of the first file */
	struct blx__buf launched; /* and of the second */
};

/* Decrypts these secrets. BLX_EINVAL: no variable can have one of the values. No message has a
 * value. Call blx__secret_env_finish() also after a failure. */
int blx__secret_env_init(
	struct blx__secret_env *env, const struct blx__delivery *delivery, blx_error *error);

/* Writes both files, unless it is empty. Returns 0 or a negative errno. */
int blx__secret_env_write(const struct blx__secret_env *env, int dir_fd);

/* Overwrites the values in memory. */
void blx__secret_env_finish(struct blx__secret_env *env);

/* Appends a line of an EnvironmentFile=. */
void blx__env_file_append(struct blx__buf *text, const char *name, const char *value);

#endif
