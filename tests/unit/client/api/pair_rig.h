/* SPDX-License-Identifier: Apache-2.0 */
/* Two clusters of one member each, and a client with credentials for either or both. */
#ifndef TESTS_UNIT_API_PAIR_RIG_H
#define TESTS_UNIT_API_PAIR_RIG_H

#include "one.h"
#include "store/request/pair.h"
#include "support/test.h"

#define OK(one, call) cr_assert_eq(call, 0, "%s", (one)->error.message)

extern struct one a;
extern struct one b;
extern char files[2][192]; /* for the credentials */
extern blx_client *guest;

void pair_begin(void);
void pair_end(void);
void start(struct one *one);
char *token_of(struct one *one, const char *name, int role);
int try_follow(struct one *one, const char *source);
bool has_status(struct one *one, const char *text);
bool has_value(struct one *one, const char *path);
void catch_up(struct one *one, struct one *source, const char *path);
void pair_b_with_a(void);
struct blx__pair pair_of(struct one *one);
/* Returns the prefix and the id of the cluster, until the next call. */
const char *with_id(const char *prefix, struct one *one);
void enroll(struct one *one, const char *file);
int open_guest(const char *file, const char *other);
int put(const char *path);
void promote(struct one *one, uint32_t flags);

#endif
