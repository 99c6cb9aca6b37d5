/* SPDX-License-Identifier: Apache-2.0 */
/* What a host knows of one program that it wants or has, and what the files of its store share. */
#ifndef BLX_PROGRAMS_ITEM_H
#define BLX_PROGRAMS_ITEM_H

#include "systemd/member/programs/store.h"

#include <jansson.h>

/* Strings, each with its NUL. */
struct blx__strings {
	struct blx__buf buf;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): string is the name that the loop declares */
#define blx__strings_foreach(string, strings)                                                      \
	for (const char *string = blx__strings_next(strings, NULL); (string) != NULL;              \
		(string) = blx__strings_next(strings, string))
/* NOLINTEND(bugprone-macro-parentheses) */

/* Returns the string behind previous, or the first one. NULL: none. */
const char *blx__strings_next(const struct blx__strings *strings, const char *previous);
bool blx__strings_has(const struct blx__strings *strings, const char *string);
bool blx__strings_has_all(const struct blx__strings *strings, const struct blx__strings *wanted);
/* Adds it unless it is there, or empty. The buffer remembers a failure. */
void blx__strings_add(struct blx__strings *strings, const char *string);

/* The wants of one digest, merged. */
struct blx__program_wish {
	bool is_wanted;
	bool is_fetched;
	uint64_t size;
	struct blx__strings urls; /* each as the fields of a request to download, in JSON */
	struct blx__strings nodes;
	struct blx__strings names; /* that the URLs give to a package that is no tar archive */
	bool unpacks;              /* a definition needs the entries of a zip archive */
};

struct blx__program_item {
	struct blx__list link;
	char digest[BLX__DIGEST_SIZE];
	struct blx__program_wish wish;
	struct blx__program_wish next_wish; /* inside want() */

	/* The disk. */
	bool has_bytes; /* there may be something to remove */
	bool is_whole;
	bool is_nameless;          /* it is a tar archive, which has no form but its entries */
	bool is_packed;            /* it may be a zip archive without its entries */
	struct blx__strings names; /* that it has */
	uint64_t seen;             /* number of the last scan that cannot know better */
	uint64_t remove_due_ms;

	/* The transfer. */
	bool is_fetching;
	bool is_receiving;      /* the attempt has got bytes that may be the program */
	bool is_download_wrong; /* a URL has given bytes that are not, since the cause was empty */
	uint64_t done;
	uint64_t size;
	uint64_t retry_ms;                   /* earliest time of the next attempt */
	uint32_t pause_ms;                   /* after the next failure; 0: none so far */
	char cause[BLX__PROGRAM_CAUSE_SIZE]; /* empty: it has not failed */
};

#define blx__program_item_of(at) blx__container_of(at, struct blx__program_item, link)

/* NULL: none. */
struct blx__program_item *blx__program_find(
	struct blx__host_programs *programs, const char *digest);

/* Finds the item, or adds one that is not wanted. NULL: out of memory. */
struct blx__program_item *blx__program_add(struct blx__host_programs *programs, const char *digest);
void blx__program_drop(struct blx__program_item *item);
void blx__program_wish_finish(struct blx__program_wish *wish);

bool blx__program_is_present(const struct blx__program_item *item);

/* Schedules the next step, which calls changed(). */
void blx__program_changed(struct blx__host_programs *programs);

static inline uint64_t blx__program_now_ms(const struct blx__host_programs *programs)
{
	return blx__mono_ms(programs->socket.env);
}

/* Sends the request for the helper, and takes it; NULL gives BLX_ENOMEM. As blx__helper_ask(). */
int blx__program_ask(struct blx__host_programs *programs, const struct blx__helper_request *request,
	json_t *body, struct blx__helper_talk **ret_talk, blx_error *error);

#endif
