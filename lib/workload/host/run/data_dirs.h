/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The data directories of this host, as a table. In production blixard-helper does the work
 * (data_socket.h). Tests have fakes. Every call is idempotent, also after a crash. Loop thread
 * only.
 */
#ifndef BLX_HOST_DATA_DIRS_H
#define BLX_HOST_DATA_DIRS_H

#include "core/base/error.h"
#include "store/record/service/data_dir.h"

struct blx__data_dirs;

enum blx__data_verb {
	BLX__DATA_SURVEY, /* judges the directory, and writes nothing */
	BLX__DATA_STAMP,  /* and writes the next stamp if it passes */
	BLX__DATA_CLOSE,  /* likewise, after it has synced the file system */
	/* The rest is for a migration that copies the data. A refusal is an error. */
	BLX__DATA_CAN_SEND, /* these two check the directory, and return the host's key */
	BLX__DATA_CAN_RECEIVE,
	BLX__DATA_SEND,   /* in Stopping it verifies the copy, and flags the directory as sent */
	BLX__DATA_RECEIVE /* tells its address, and ends after that last pass */
};

struct blx__data_result {
	int refusal;                  /* enum blx__data_refusal */
	char why[BLX__DETAIL_MAX];    /* its cause and remedy */
	int content;                  /* enum blx__data_content */
	bool is_noauto;               /* its mount is down, and only a start brings it up */
	struct blx__data_stamp stamp; /* that was written; id 0: none */
	/* Of a copy. All but the key change while the call is in flight. */
	char key[BLX__COPY_KEY_SIZE];
	char address[BLX__DETAIL_MAX];
	int64_t copied; /* bytes */
	int64_t total;
};

/* The caller owns the memory, and all that it points to, until done() or cancel(). */
struct blx__data_call {
	enum blx__data_verb verb;
	struct blx__data_claim claim;
	const char *unit; /* both for the host's list */
	const char *drbd;
	const char *user; /* these four are for a copy, else NULL. Runs the unit; may be empty */
	const char *migration_id;
	const struct blx__migration *migration;
	void (*progress)(struct blx__data_call *call); /* the result has changed */
	uint32_t timeout_ms;
	struct blx__data_result result;
	/* A refusal is no error. BLX_ECONNECT: the helper does not answer. After that and
	 * BLX_ETIMEOUT the work may have been done. */
	void (*done)(struct blx__data_call *call, const blx_error *error);
	void *data;
	void *impl; /* private to the table */
};

struct blx__data_dirs_ops {
	/* After an error done() is not called. It is never called inside this function. */
	int (*call)(struct blx__data_dirs *dirs, struct blx__data_call *call, blx_error *error);
	/* Ends a call without done(). It has no effect after a later call for the same path has had
	 * one. */
	void (*cancel)(struct blx__data_dirs *dirs, struct blx__data_call *call);
	/* Calls cb for each stamp that this host has kept. After an error, call it again later. */
	int (*each_kept)(struct blx__data_dirs *dirs,
		void (*cb)(const struct blx__kept_stamp *stamp, void *data), void *data);
};

struct blx__data_dirs {
	const struct blx__data_dirs_ops *ops;
};

#endif
