/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Answers lists in pages, which are made from a pinned image. All pages of a list have the
 * same revision. The first page pins the image, and the client passes its cursor to get the
 * next pages.
 */
#ifndef BLX_SERVE_LIST_H
#define BLX_SERVE_LIST_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/base/fresh.h"
#include "core/base/list.h"
#include "store/machine/access/rights.h"
#include "store/machine/machine.h"
#include "store/request/list.h"
#include "store/request/request.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Limits of a page. Small enough that making a page does not block the loop for long. */
#define BLX__LIST_PAGE_BYTES   (256 * 1024)
#define BLX__LIST_PAGE_ENTRIES 2048

/* Maximum number of images pinned for clients, and how long an image stays pinned after the
 * last page. */
#define BLX__LIST_CURSORS_MAX 64
#define BLX__LIST_CURSOR_MS   10000

/* Maximum number of these images for one subject. Administrators have no such limit, and always get
 * a place. */
#define BLX__LIST_CURSORS_OF_ONE 8

/* A cursor that was used within this time is not evicted for another client. */
#define BLX__LIST_CURSOR_STEAL_MS 1000

/* Maximum number of entries that a page leaves out because the reader may not see them. Checking
 * more would block the loop. */
#define BLX__LIST_HIDDEN_MAX 16384

/* The limits of a page, and its result. */
struct blx__list_page {
	size_t bytes_max;             /* 0: unlimited */
	uint32_t entries_max;         /* 0: unlimited */
	const struct blx__pass *pass; /* of the reader; NULL: everything */
	unsigned group;               /* of the image */
	uint64_t revision;            /* to report */
	uint32_t count;
	bool more; /* more entries follow after this page */
};

/* Appends the entries of a page to buf. An entry needs the right to list it, and with its value the
 * right to read it. BLX_EPERM: a named key may not be read, or too many entries are left out.
 * BLX__EMOVED: the spec is not for a part, and the group does not hold all that it asks for. */
int blx__list_fill(const struct blx__image *image, const struct blx__list_spec *spec,
	struct blx__list_page *page, struct blx__buf *buf);

/* The pinned images of a member. Loop thread only. */
struct blx__lists {
	struct blx__group *group; /* borrowed */
	struct {
		uint64_t id;      /* 0: free */
		uint64_t subject; /* blx__subject_number() of the reader */
		struct blx__image *image;
		uint64_t used_ns;
	} cursors[BLX__LIST_CURSORS_MAX];
};

void blx__lists_init(struct blx__lists *lists, struct blx__group *group);
void blx__lists_finish(struct blx__lists *lists);
void blx__lists_tick(struct blx__lists *lists);

/* Ends a list request with the message for this code. */
void blx__list_refuse(struct blx__request *request, int code);

/* Answers a list request. */
void blx__lists_answer(struct blx__lists *lists, struct blx__request *request);

#endif
