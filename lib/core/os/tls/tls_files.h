/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files that a TLS net is made from, in one directory: key.pem (a private key, its
 * certificate, and those that lead to the CA), and if there is a CA, ca.pem and perhaps crl.pem.
 */
#ifndef BLX_SYS_TLS_FILES_H
#define BLX_SYS_TLS_FILES_H

#include "core/base/error.h"
#include "core/os/env.h"
#include "core/os/files.h"
#include "core/os/tls/crypto.h"
#include "core/os/tls/tls.h"

#include <openssl/types.h>
#include <stdbool.h>
#include <stdint.h>

/* Interval at which a watch reads the files. */
#define BLX__TLS_WATCH_MS 5000

/* The texts, owned. Zeroed: none. */
struct blx__tls_files {
	char *key;
	char *ca;  /* NULL: no such file */
	char *crl; /* likewise */
};

/* Blocks. Any thread. BLX_ENOENT: there is no key.pem. */
int blx__tls_files_read(const struct blx__files *files, const char *dir,
	struct blx__tls_files *ret_files, blx_error *error);
void blx__tls_files_finish(struct blx__tls_files *files);

/* Digests of the files, to detect changes. They do not contain the private key. */
struct blx__tls_marks {
	uint8_t of[3][BLX__MAC_LEN]; /* of each file; zeroed: there is none */
};

/* Reloads the files when they change, so that new streams use the new ones. If a file is damaged,
 * the net keeps using the previous files. Loop thread. */
struct blx__tls_watch {
	struct blx__tls *tls; /* borrowed; NULL: nothing is watched */
	struct blx__env *env;
	const char *dir;            /* borrowed */
	bool has_looked;            /* the files have been read once */
	struct blx__tls_marks used; /* or refused */
	struct blx__tls_marks next; /* read by the work */
	bool next_has_ca;
	SSL_CTX *context; /* made by the work from the files; NULL: damaged or unchanged */
	blx_error why;    /* if damaged */
	bool changed;
	bool busy;   /* the work runs */
	bool is_due; /* read the files at the next tick */
	uint64_t looked_ms;
	struct blx__work work;
};

/* The first tick loads the files again, because they may have changed since the net was created. */
void blx__tls_watch_init(
	struct blx__tls_watch *watch, struct blx__env *env, struct blx__tls *tls, const char *dir);

/* Reads the files if BLX__TLS_WATCH_MS have passed. A net without a key loads one only after
 * blx__tls_watch_due(). */
void blx__tls_watch_tick(struct blx__tls_watch *watch);

/* Call when the files have changed. The next tick reads them. */
void blx__tls_watch_due(struct blx__tls_watch *watch);

/* Returns whether no work is under way. */
bool blx__tls_watch_idle(const struct blx__tls_watch *watch);

#endif
