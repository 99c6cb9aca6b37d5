/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Judges the directory of a service's data by the stamp in it and the stamp in the record.
 * blixard-helper collects the facts, and writes the next stamp. docs/design/data.md has the
 * reasons. Pure.
 */
#ifndef BLX_RECORD_DATA_DIR_H
#define BLX_RECORD_DATA_DIR_H

#include "core/base/cluster_id.h"
#include "store/record/service/data.h"

#include <stddef.h>
#include <stdint.h>

/* Of "blixard-helper data". */
#define BLX__DATA_SOCKET     "/run/blixard-data.socket"

#define BLX__STAMP_FILE      ".blixard-data"
#define BLX__STAMP_FILE_SIZE 1024

/* Records refuse greater numbers. */
#define BLX__STAMP_NUMBER_MAX ((INT64_C(1) << 53) - 1)

enum blx__stamp_state {
	BLX__STAMP_ABSENT = 0,
	BLX__STAMP_CURRENT,
	BLX__STAMP_SENT,    /* it is whole, but another host has a whole copy too */
	BLX__STAMP_PARTIAL, /* a copy into this directory has not been completed */
	BLX__STAMP_DAMAGED  /* the file is there, but is no stamp */
};

/* The content of BLX__STAMP_FILE. */
struct blx__stamp_file {
	int state; /* enum blx__stamp_state; the rest is zero if it is absent or damaged */
	int64_t id;
	int64_t serial;
	char service[BLX_NAME_SIZE];
	char node[BLX_NAME_SIZE];
	char cluster[BLX__CLUSTER_ID_TEXT]; /* empty: unknown */
	char identity[BLX_NAME_SIZE];       /* of the directory that it was written to; likewise */
};

/* A host's own copy of the last stamp that it has written for a service (service/leftovers.h). */
struct blx__kept_stamp {
	char service[BLX_NAME_SIZE];
	char cluster[BLX__CLUSTER_ID_TEXT];
	char path[BLX__DETAIL_MAX];
	int64_t id;
	int64_t epoch; /* the service's fencing token at that time */
};

/* What a host finds at the path. */
struct blx__data_dir {
	bool exists;
	bool is_empty;     /* but for the stamp and lost+found; also if it does not exist */
	bool is_on_root;   /* the root file system has it, or would have it */
	bool is_unmounted; /* the host's configuration has a mount for it, which is down */
	bool is_noauto;    /* and the host does not bring that mount up by itself */
	uint64_t inode;    /* 0: the file system has no stable numbers */
	uint64_t born_ns;  /* 0: the file system does not tell */
	struct blx__stamp_file file;
};

/* What the record says that the directory must be. The strings are borrowed. */
struct blx__data_claim {
	const char *service;
	const char *node;    /* this host */
	const char *cluster; /* its id as text; NULL or empty: unknown */
	const char *path;
	enum blx__data_kind kind;
	struct blx__data_stamp stamp;
	int64_t epoch;    /* the service's fencing token */
	bool is_accepted; /* the operator has accepted this node's directory */
	bool has_run;     /* the unit runs on the directory, or has just ended */
};

/* Why a service must not start on a directory. The numbers go over the wire. */
enum blx__data_refusal {
	BLX__DATA_PASSES = 0,
	BLX__DATA_MISSING = 1,
	BLX__DATA_UNMOUNTED = 2,
	BLX__DATA_EMPTY = 3,
	BLX__DATA_UNSTAMPED = 4,
	BLX__DATA_DAMAGED = 5,
	BLX__DATA_FOREIGN = 6,  /* the stamp is of other data */
	BLX__DATA_NAMESAKE = 7, /* a copy of the directory, with its stamp */
	BLX__DATA_OLD = 8,
	BLX__DATA_SENT = 9,
	BLX__DATA_PARTIAL = 10,
	/* The judge does not return the rest. */
	BLX__DATA_NOT_LISTED = 11, /* the record does not allow this node */
	BLX__DATA_UNCHECKED = 12   /* the directory cannot be read or stamped */
};

/* What a host reports before the first start. */
enum blx__data_content {
	BLX__CONTENT_UNKNOWN = 0, /* no report */
	BLX__CONTENT_EMPTY,       /* or missing */
	BLX__CONTENT_UNSTAMPED,
	BLX__CONTENT_STAMPED,
	BLX__CONTENT_SENT,  /* or partial */
	BLX__CONTENT_HIDDEN /* it may have data: a mount is down, or the helper cannot tell */
};

enum blx__data_refusal blx__data_judge(
	const struct blx__data_claim *claim, const struct blx__data_dir *dir);

enum blx__data_content blx__data_content(const struct blx__data_dir *dir);

/* Makes the next stamp for a directory that has passed. fresh_id is random, and used for a first
 * or an accepted stamp. ret_file is absent for an empty directory, which must stay empty. */
void blx__data_next_stamp(const struct blx__data_claim *claim, const struct blx__data_dir *dir,
	uint64_t fresh_id, struct blx__data_stamp *ret_stamp, struct blx__stamp_file *ret_file);

/* Returns the stamp file that flags a directory of the claim's data as sent or partial. */
struct blx__stamp_file blx__data_flag(const struct blx__data_claim *claim,
	const struct blx__data_dir *dir, enum blx__stamp_state state, int64_t serial);

/* Writes the identity of the directory into a stamp file that is meant for it. */
void blx__stamp_file_bind(struct blx__stamp_file *file, const struct blx__data_dir *dir);

/* Returns whether the directory was empty when its owner took it, and so has no stamp file yet. */
bool blx__data_stamp_is_blank(const struct blx__data_stamp *stamp);

/* Returns a blank stamp for data that was never stamped, and whose host is gone. The next start is
 * no first one then. */
struct blx__data_stamp blx__data_stamp_of_lost(const char *node);

/* Marks the stamp as moved: on that node, and only there, a directory passes although it is flagged
 * as sent. The node's next stamp ends that. Until then, only the stamp file has an identity. */
void blx__data_stamp_move(struct blx__data_stamp *stamp, const char *node);
bool blx__data_stamp_is_moved(const struct blx__data_stamp *stamp);

bool blx__data_stamp_is_same(const struct blx__data_stamp *a, const struct blx__data_stamp *b);

/* Returns the rest of a sentence that begins with a node, such as "has an empty data directory". */
const char *blx__data_refusal_text(enum blx__data_refusal refusal);

/* Writes the cause and the remedy of a refusal by the judge. */
void blx__data_explain(const struct blx__data_claim *claim, const struct blx__data_dir *dir,
	enum blx__data_refusal refusal, char ret_why[BLX__DETAIL_MAX]);

/* Returns the length; 0: out of memory. The state must be current, sent or partial. */
size_t blx__stamp_file_encode(
	const struct blx__stamp_file *file, char ret_text[BLX__STAMP_FILE_SIZE]);

/* Anything but a stamp gives the state damaged. BLX_ENOMEM. */
int blx__stamp_file_decode(const void *text, size_t len, struct blx__stamp_file *ret_file);

#endif
