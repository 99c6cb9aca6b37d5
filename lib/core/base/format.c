/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/format.h"

#include "core/base/assert.h"

/* Bit n: the version adds item n. These numbers are stored on disk: never reuse one. Item 1
 * of a command is taken, too. It is always optional, and so needs no version. */
static const uint64_t items[BLX__FORMAT][BLX__FORMAT_PLACES] = {
	{0}, /* version 1 */
	/* version 2: subjects (machine/access/subjects.h, request/protocol.h,
	   machine/session/caller.h) */
	{[BLX__FORMAT_ENTRY] = 1 << 1, [BLX__FORMAT_CALL] = 1 << 1, [BLX__FORMAT_SESSION] = 1 << 1},
	{0}, /* version 3: a kind of command, and no items */
	{0}, /* version 4: records, fields of records and an operation, and no items */
	{0}, /* version 5: fields of records and rules for them, and no items */
	/* version 6: fields of records and rules for them, and a longer ledger (snapshot/meta.c) */
	{[BLX__FORMAT_SNAPSHOT] = 1 << 2}, {0}, /* version 7: kinds of frames, and no items */
};

uint32_t blx__format(void)
{
	return BLX__FORMAT;
}

uint64_t blx__format_items(enum blx__format_place place, uint32_t version)
{
	uint64_t known = 0;
	uint32_t i;

	PRE(place < BLX__FORMAT_PLACES);

#pragma GCC unroll 16
	for (i = 0; i < BLX__FORMAT; i++) {
		known |= i < version ? items[i][place] : 0;
	}
	return known;
}

bool blx__format_has(enum blx__format_place place, uint32_t version, unsigned item)
{
	PRE(item < 64);

	return (blx__format_items(place, version) >> item & 1) != 0;
}
