/* SPDX-License-Identifier: Apache-2.0 */
/* All fuzz targets. Each file begins with what its input is. */
#ifndef BLX_TESTS_FUZZ_TARGETS_H
#define BLX_TESTS_FUZZ_TARGETS_H

#include "fuzz.h"

extern const struct fuzz_target fuzz_agentd;     /* messages of blixard-agentd */
extern const struct fuzz_target fuzz_allow;      /* a host's list of allowed units */
extern const struct fuzz_target fuzz_applyfile;  /* files of "apply" */
extern const struct fuzz_target fuzz_calendar;   /* of jobs, and the rules of time zones */
extern const struct fuzz_target fuzz_checkpoint; /* the record of the leader's waits */
extern const struct fuzz_target fuzz_clifile;    /* input of "kv import", "apply" and "shell" */
extern const struct fuzz_target fuzz_command;    /* entries of the log, applied to a machine */
extern const struct fuzz_target fuzz_conn;       /* frames on a connection */
extern const struct fuzz_target fuzz_handover;   /* what a former leader tells the voters */
extern const struct fuzz_target fuzz_hello;      /* hello and welcome */
extern const struct fuzz_target fuzz_json;       /* fields of JSON texts */
extern const struct fuzz_target fuzz_keys;       /* files with keys */
extern const struct fuzz_target fuzz_ledger;     /* commands, records and messages of shards */
extern const struct fuzz_target fuzz_manifest;   /* of a snapshot */
extern const struct fuzz_target fuzz_package;    /* paths and links in the archive of a program */
extern const struct fuzz_target fuzz_path;       /* paths, patterns, names and addresses */
extern const struct fuzz_target fuzz_record;     /* records below "/:" */
extern const struct fuzz_target fuzz_region;     /* what a follower cluster asks and gets */
extern const struct fuzz_target fuzz_related;    /* the exchange between related clusters */
extern const struct fuzz_target fuzz_reports;    /* of members, on their disks and links */
extern const struct fuzz_target fuzz_request;    /* requests and answers */
extern const struct fuzz_target fuzz_rights;     /* decisions by access rules */
extern const struct fuzz_target fuzz_rule;       /* changes of records by clients */
extern const struct fuzz_target fuzz_runner;     /* the files of a microVM's runner */
extern const struct fuzz_target fuzz_setting;    /* settings, and the file of "node run" */
extern const struct fuzz_target fuzz_shard;      /* beats, and pieces of moves and cuts */
extern const struct fuzz_target fuzz_snapshot;   /* images as SQLite files */
extern const struct fuzz_target fuzz_sql;        /* statements */
extern const struct fuzz_target fuzz_stamp;      /* the stamp in a data directory */
extern const struct fuzz_target fuzz_template;   /* of "svc render" */
extern const struct fuzz_target fuzz_text;       /* the reader of text */
extern const struct fuzz_target fuzz_token;      /* what joiners have and send */
extern const struct fuzz_target fuzz_txnfile;    /* files of "kv txn" */
extern const struct fuzz_target fuzz_value;      /* durations, sizes, lists and selectors */
extern const struct fuzz_target fuzz_wal;        /* recovery of the log */
extern const struct fuzz_target fuzz_watermark;  /* the file that reveals an old directory */
extern const struct fuzz_target fuzz_wire;       /* messages of raft */

#endif
