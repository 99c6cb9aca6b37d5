/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of one member's scheduled backups. All calls block. STEM is
 * backup-<8 digits of the cluster's id>-<member>-, and files with other names are left alone. So a
 * new, empty cluster never replaces the backups of its predecessor.
 *
 *	STEM<number, 8 digits>-<time, as 20261227T045858Z>.db   complete and verified
 *	STEMnew                                                 not verified yet
 *	STEMunshipped                                           exists until the newest is shipped
 *
 * The number orders the backups, because the clock may have been wrong.
 */
#ifndef BLX_EMBED_BACKUP_DIR_H
#define BLX_EMBED_BACKUP_DIR_H

#include "cluster/net/identity.h"

#include <limits.h>

#define BLX__BACKUP_NAME_SIZE 128

struct blx__backup_dir {
	const struct blx__files *files;              /* borrowed */
	char path[PATH_MAX - BLX__BACKUP_NAME_SIZE]; /* absolute */
	char stem[BLX__BACKUP_NAME_SIZE - 32];
};

struct blx__backup_file {
	uint32_t number; /* 0: there is none */
	int64_t time_s;  /* by the wall clock */
	char name[BLX__BACKUP_NAME_SIZE];
};

/* Creates the directory if it is absent. */
int blx__backup_dir_init(struct blx__backup_dir *dir, const char *path,
	const struct blx__identity *identity, blx_error *error);

int blx__backup_dir_newest(
	const struct blx__backup_dir *dir, struct blx__backup_file *ret_file, blx_error *error);

void blx__backup_dir_path(const struct blx__backup_dir *dir, const struct blx__backup_file *file,
	char ret_path[PATH_MAX]);

/* Returns the path for the next backup until it is verified, and removes what is there. Creates the
 * directory again if it was removed. */
int blx__backup_dir_begin(
	const struct blx__backup_dir *dir, char ret_path[PATH_MAX], blx_error *error);

/* Makes that file the newest backup, durably. */
int blx__backup_dir_publish(const struct blx__backup_dir *dir, int64_t time_s,
	struct blx__backup_file *ret_file, blx_error *error);

/* Removes all backups but the newest ones, and the one with the number `spared`; 0: none. */
int blx__backup_dir_prune(
	const struct blx__backup_dir *dir, uint32_t keep, uint32_t spared, blx_error *error);

bool blx__backup_dir_is_unshipped(const struct blx__backup_dir *dir);
int blx__backup_dir_set_unshipped(const struct blx__backup_dir *dir, bool is, blx_error *error);

#endif
