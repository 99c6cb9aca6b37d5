/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The arguments of a job's run become a part of its command, and may be a script or the name of a
 * task. So a client that sets them needs the rights that a change of the command would take. Pure.
 */
#ifndef BLX_MACHINE_ACCESS_RUNS_H
#define BLX_MACHINE_ACCESS_RUNS_H

#include "store/machine/access/access.h"

/* Checks a put below /:jobs against the tree before its transaction. Passes a value that is no job.
 * BLX_EPERM, BLX_ENOMEM. */
int blx__access_check_runs(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__tree *tree, const struct blx__txn_line *put, blx_error *error);

#endif
