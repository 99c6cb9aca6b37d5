/* SPDX-License-Identifier: Apache-2.0 */
#include "core/rpc/hello.h"

#include "core/base/assert.h"
#include "core/base/ext.h"
#include "core/base/time.h"

#include <string.h>

/* "BLXP". Detects a peer that speaks another protocol and connects by mistake. */
#define MAGIC UINT32_C(0x50584c42)

void blx__hello_put(struct blx__buf *buf, const struct blx__hello *hello)
{
	static const struct blx__ext none;

	blx__put_u32(buf, MAGIC);
	blx__put_u16(buf, hello->major);
	blx__put_u16(buf, hello->minor);
	blx__put_u8(buf, hello->role);
	blx__buf_append(buf, hello->cluster_id, sizeof hello->cluster_id);
	blx__put_u64(buf, hello->id);
	blx__put_u64(buf, hello->instance);
	blx__put_u64(buf, hello->incarnation);
	blx__put_u64(buf, (uint64_t)hello->time_ms);
	blx__put_text(buf, hello->name);
	if (hello->is_v1) {
		return;
	}
	blx__put_u32(buf, hello->format);
	blx__put_u64(buf, hello->features);
	blx__ext_put(buf, BLX__FORMAT_HELLO, &none);
}

/* Accepts one word of printable ASCII, or an empty name, because names go to logs and
 * messages. */
static bool is_plain(const uint8_t *name, size_t len)
{
	size_t i;

	for (i = 0; i < len; i++) {
		if (name[i] <= ' ' || name[i] > '~') {
			return false;
		}
	}
	return true;
}

static int hello_read(struct blx__reader *reader, struct blx__hello *ret_hello)
{
	struct blx__hello hello = {0};
	const uint8_t *cluster_id;
	struct blx__ext ext;
	const uint8_t *name;
	size_t name_len;
	int rv = 0;

	if (blx__get_u32(reader) != MAGIC) {
		return BLX_EPROTO;
	}
	hello.major = blx__get_u16(reader);
	hello.minor = blx__get_u16(reader);
	if (blx__reader_ok(reader) && hello.major != BLX__HELLO_MAJOR) {
		return BLX_EVERSION;
	}
	hello.role = blx__get_u8(reader);
	cluster_id = blx__get_raw(reader, sizeof hello.cluster_id);
	hello.id = blx__get_u64(reader);
	hello.instance = blx__get_u64(reader);
	hello.incarnation = blx__get_u64(reader);
	hello.time_ms = (int64_t)blx__get_u64(reader);
	name = blx__get_bytes(reader, BLX__HELLO_NAME_SIZE - 1, &name_len);
	hello.is_v1 = blx__reader_done(reader);
	if (!hello.is_v1) {
		hello.format = blx__get_u32(reader);
		hello.features = blx__get_u64(reader);
		rv = blx__ext_get(reader, BLX__FORMAT_HELLO, &ext);
	}
	if (rv != 0) {
		return rv;
	}
	if (hello.time_ms < 0 || hello.time_ms > BLX__TIME_MAX_MS ||
		hello.role < BLX__ROLE_MEMBER || hello.role > BLX__ROLE_HOST ||
		!is_plain(name, name_len) || (hello.role == BLX__ROLE_MEMBER && hello.id == 0)) {
		return BLX_EPROTO;
	}
	memcpy(hello.cluster_id, cluster_id, sizeof hello.cluster_id);
	memcpy(hello.name, name, name_len);
	*ret_hello = hello;
	return 0;
}

int blx__hello_get(const void *data, size_t len, struct blx__hello *ret_hello)
{
	struct blx__reader reader = blx__reader_of(data, len);

	/* Fields that a later minor version adds at the end are not read. */
	return hello_read(&reader, ret_hello);
}

void blx__welcome_put(struct blx__buf *buf, const struct blx__welcome *welcome)
{
	PRE(welcome->code <= 0);

	blx__put_u32(buf, (uint32_t)-welcome->code);
	blx__put_text(buf, welcome->text);
	blx__hello_put(buf, &welcome->hello);
}

/* Copies the peer's text as a single line. */
static void text_copy(char *to, const uint8_t *text, size_t len)
{
	size_t i;

	for (i = 0; i < len; i++) {
		to[i] = text[i] >= ' ' && text[i] != 0x7f ? (char)text[i] : ' ';
	}
	to[len] = '\0';
}

int blx__welcome_get(const void *data, size_t len, struct blx__welcome *ret_welcome)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__welcome welcome = {0};
	uint32_t code = blx__get_u32(&reader);
	size_t text_len;
	const uint8_t *text = blx__get_bytes(&reader, sizeof welcome.text - 1, &text_len);
	int rv;

	if (!blx__reader_ok(&reader) || code > 1000) {
		return BLX_EPROTO;
	}
	welcome.code = -(int)code;
	text_copy(welcome.text, text, text_len);
	rv = hello_read(&reader, &welcome.hello);
	if (rv != 0 && welcome.code == 0) {
		return rv; /* a refusal is valid whatever follows it */
	}
	*ret_welcome = welcome;
	return 0;
}
