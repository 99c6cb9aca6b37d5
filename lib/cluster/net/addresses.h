/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file <data>/addresses: new addresses of members that an operator has given while the member
 * was stopped, a line "NAME HOST:PORT" for each. member/readdress.h uses them. All calls block.
 */
#ifndef BLX_NET_ADDRESSES_H
#define BLX_NET_ADDRESSES_H

#include "cluster/raft/members.h"
#include "core/base/error.h"
#include "core/os/files.h"

#define BLX__ADDRESSES_FILE "addresses"

/* Appends a name and an address to the list. BLX_EINVAL: one of them is not valid, or is in the
 * list already. */
int blx__addresses_add(
	struct blx__members *list, const char *name, const char *address, blx_error *error);

/* Replaces the file durably. BLX_ETOOBIG. */
int blx__addresses_write(const struct blx__files *files, const char *dir,
	const struct blx__members *list, blx_error *error);

/* Free *ret_list with blx__free(); NULL: there is no such file. BLX_ECORRUPT. */
int blx__addresses_read(const struct blx__files *files, const char *dir,
	struct blx__members **ret_list, blx_error *error);

#endif
