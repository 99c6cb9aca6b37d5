/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells that the data of a service clashes (service/data_define.h) with that of no other, without a
 * walk over them. It never forgets a claim, so "maybe" can be wrong, and "no" cannot. Pure.
 */
#ifndef BLX_RECORD_DATA_INDEX_H
#define BLX_RECORD_DATA_INDEX_H

#include <stdbool.h>
#include <stddef.h>

struct blx__data_index;
struct blx__service;

/* NULL: out of memory. */
struct blx__data_index *blx__data_index_create(void);
void blx__data_index_destroy(struct blx__data_index *index); /* NULL is allowed */

/* Returns the number of entries. A service has a few, more with each node that it names. */
size_t blx__data_index_count(const struct blx__data_index *index);

/* Notes the directory and the DRBD resource of the service. Returns false if no other service that
 * was noted clashes with it. After a lack of memory, each answer is true. */
bool blx__data_index_claim(
	struct blx__data_index *index, const char *name, const struct blx__service *service);

#endif
