/* SPDX-License-Identifier: Apache-2.0 */
/* The bytes: u8 kind, u8 flags, varint uid, name, member, varint pid, address. */
#include "core/base/subject.h"

#include "core/base/assert.h"
#include "core/base/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* These numbers are stored on disk: never reuse one. */
enum flag { IS_ADMIN = 1, NEEDS_RULES = 2, LACKS_SVC = 4, LACKS_VM = 8 };

struct blx__subject blx__subject_of_member(const char *name)
{
	struct blx__subject subject = {.kind = BLX__SUBJECT_MEMBER};

	PRE(strlen(name) < sizeof subject.name);

	(void)snprintf(subject.name, sizeof subject.name, "%s", name);
	return subject;
}

void blx__subject_put(struct blx__buf *buf, const struct blx__subject *subject)
{
	PRE(subject->kind <= BLX__SUBJECT_CLIENT);

	blx__put_u8(buf, subject->kind);
	blx__put_u8(buf,
		(subject->is_admin ? IS_ADMIN : 0) | (subject->needs_rules ? NEEDS_RULES : 0) |
			(subject->lacks_svc ? LACKS_SVC : 0) | (subject->lacks_vm ? LACKS_VM : 0));
	blx__put_varint(buf, subject->uid);
	blx__put_text(buf, subject->name);
	blx__put_text(buf, subject->member);
	blx__put_varint(buf, subject->pid);
	blx__put_text(buf, subject->address);
}

/* Most strings of a subject are empty. */
static inline void text_get(struct blx__reader *reader, char *ret_text, size_t size)
{
	size_t len;
	const uint8_t *text = blx__get_bytes(reader, size - 1, &len);

	PRE(size > 0);

	if (text == NULL || (len > 0 && memchr(text, '\0', len) != NULL)) {
		reader->failed = true;
		return;
	}
	INVARIANT(len < size); /* what is behind it stays zero */
	if (len > 0) {
		memcpy(ret_text, text, len);
	}
}

static uint32_t u32_get(struct blx__reader *reader)
{
	uint64_t number = blx__get_varint(reader);

	if (number > UINT32_MAX) {
		reader->failed = true;
	}
	return (uint32_t)number;
}

struct blx__subject blx__subject_get(struct blx__reader *reader)
{
	struct blx__subject subject = {.kind = blx__get_u8(reader)};
	uint8_t flags = blx__get_flags(reader, IS_ADMIN | NEEDS_RULES | LACKS_SVC | LACKS_VM);

	subject.is_admin = (flags & IS_ADMIN) != 0;
	subject.needs_rules = (flags & NEEDS_RULES) != 0;
	subject.lacks_svc = (flags & LACKS_SVC) != 0;
	subject.lacks_vm = (flags & LACKS_VM) != 0;
	subject.uid = u32_get(reader);
	text_get(reader, subject.name, sizeof subject.name);
	text_get(reader, subject.member, sizeof subject.member);
	subject.pid = u32_get(reader);
	text_get(reader, subject.address, sizeof subject.address);
	if (subject.kind > BLX__SUBJECT_CLIENT) {
		reader->failed = true;
	}
	return blx__reader_ok(reader) ? subject : (struct blx__subject){0};
}

static void decimal_write(char *to, uint32_t number)
{
	for (uint32_t rest = number; rest >= 10; rest /= 10) {
		to++;
	}
	to[1] = '\0';
	do {
		*to-- = (char)('0' + number % 10);
		number /= 10;
	} while (number > 0);
}

/* Without snprintf(), because each member needs this for each subject of an entry. */
const char *blx__subject_text(
	const struct blx__subject *subject, char ret_text[BLX__SUBJECT_TEXT_SIZE])
{
	size_t len = strnlen(subject->name, sizeof subject->name - 1);

	switch (subject->kind) {
	case BLX__SUBJECT_MEMBER:
		*(char *)mempcpy(stpcpy(ret_text, "member:"), subject->name, len) = '\0';
		break;
	case BLX__SUBJECT_USER:
		decimal_write(stpcpy(ret_text, "uid:"), subject->uid);
		break;
	case BLX__SUBJECT_CLIENT:
		*(char *)mempcpy(stpcpy(ret_text, "client:"), subject->name, len) = '\0';
		break;
	default:
		(void)stpcpy(ret_text, subject->kind == BLX__SUBJECT_SYSTEM ? "system" : "unknown");
		break;
	}
	return ret_text;
}

static bool uid_parse(const char *text, uint32_t *ret_uid)
{
	char *end;
	unsigned long long uid = strtoull(text, &end, 10);

	*ret_uid = (uint32_t)uid;
	return text[0] >= '0' && text[0] <= '9' && *end == '\0' && uid < UINT32_MAX;
}

bool blx__subject_parse(const char *text, struct blx__subject *ret_subject)
{
	struct blx__subject subject = {.kind = BLX__SUBJECT_SYSTEM};
	const char *name = strchr(text, ':');

	if (strcmp(text, "system") == 0) {
		*ret_subject = subject;
		return true;
	}
	if (name == NULL || name[1] == '\0' || strlen(name + 1) >= sizeof subject.name) {
		return false;
	}
	name++;
	if (strncmp(text, "uid:", 4) == 0) {
		subject.kind = BLX__SUBJECT_USER;
		if (!uid_parse(name, &subject.uid)) {
			return false;
		}
		subject.is_admin = subject.uid == 0;
	} else if (strncmp(text, "client:", 7) == 0 || strncmp(text, "member:", 7) == 0) {
		subject.kind = text[0] == 'c' ? BLX__SUBJECT_CLIENT : BLX__SUBJECT_MEMBER;
		(void)snprintf(subject.name, sizeof subject.name, "%s", name);
	} else {
		return false;
	}
	*ret_subject = subject;
	return true;
}

const char *blx__subject_origin(
	const struct blx__subject *subject, char ret_text[BLX__SUBJECT_ORIGIN_SIZE])
{
	if (subject->pid != 0) {
		(void)snprintf(ret_text, BLX__SUBJECT_ORIGIN_SIZE, "%s pid %u", subject->member,
			(unsigned)subject->pid);
	} else {
		(void)snprintf(ret_text, BLX__SUBJECT_ORIGIN_SIZE, "%s%s%s", subject->member,
			subject->address[0] != '\0' ? " " : "", subject->address);
	}
	return ret_text;
}

bool blx__subject_equal(const struct blx__subject *a, const struct blx__subject *b)
{
	if (a->kind != b->kind) {
		return false;
	}
	return a->kind == BLX__SUBJECT_USER ? a->uid == b->uid : strcmp(a->name, b->name) == 0;
}

uint64_t blx__subject_number(const struct blx__subject *subject)
{
	char text[BLX__SUBJECT_TEXT_SIZE];

	if (subject->kind == BLX__SUBJECT_UNKNOWN) {
		return 0;
	}
	(void)blx__subject_text(subject, text);
	return blx__table_hash(text, strlen(text)) | 1;
}

/* Most strings of a subject are empty. */
static bool is_same(const char *a, const char *b)
{
	return a[0] == b[0] && (a[0] == '\0' || strcmp(a, b) == 0);
}

__attribute__((noinline)) static bool have_same_fields(
	const struct blx__subject *a, const struct blx__subject *b)
{
	return a->kind == b->kind && a->is_admin == b->is_admin &&
	       a->needs_rules == b->needs_rules && a->lacks_svc == b->lacks_svc &&
	       a->lacks_vm == b->lacks_vm && a->uid == b->uid && a->pid == b->pid &&
	       is_same(a->name, b->name) && is_same(a->member, b->member) &&
	       is_same(a->address, b->address);
}

/* Most callers compare a subject with its copy. Other bytes may still be the same subject, because
 * of padding and of what follows the end of a string. */
bool blx__subject_identical(const struct blx__subject *a, const struct blx__subject *b)
{
	/* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison): a difference decides nothing */
	return memcmp(a, b, sizeof *a) == 0 || have_same_fields(a, b);
}
