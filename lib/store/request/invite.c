/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/invite.h"

#include "core/base/assert.h"
#include "core/base/base64.h"
#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/redact.h"

#include <blixard/text.h>
#include <string.h>

#define PREFIX     BLX__TOKEN_PREFIX
#define PREFIX_LEN (sizeof PREFIX - 1)
#define FORMAT     1

/* Bytes of the longest invitation, and of its checksum. */
#define LEN_MAX ((BLX__INVITE_TEXT_SIZE - PREFIX_LEN - 1) * 3 / 4)
#define CRC_LEN 4

_Static_assert(3 + BLX__JOIN_CLUSTER_LEN + 2 + BLX__JOIN_NAME_SIZE + BLX__SEED_LEN +
			       BLX__INVITE_HOSTS_MAX * (2 + BLX__JOIN_ADDRESS_SIZE + 1 +
							       BLX__PINS_MAX * BLX__PIN_LEN) +
			       CRC_LEN <=
		       LEN_MAX,
	"every invitation fits into its text");

void blx__pins_put(struct blx__buf *buf, const struct blx__pins *pins)
{
	PRE(pins->count <= BLX__PINS_MAX);
	blx__put_u8(buf, (uint8_t)pins->count);
	for (unsigned i = 0; i < pins->count; i++) {
		blx__buf_append(buf, pins->list[i].bytes, BLX__PIN_LEN);
	}
}

bool blx__pins_get(struct blx__reader *reader, struct blx__pins *ret_pins)
{
	unsigned count = blx__get_u8(reader);

	if (count > BLX__PINS_MAX) {
		return false;
	}
	for (ret_pins->count = 0; ret_pins->count < count; ret_pins->count++) {
		const uint8_t *pin = blx__get_raw(reader, BLX__PIN_LEN);

		if (pin == NULL) {
			return false;
		}
		memcpy(ret_pins->list[ret_pins->count].bytes, pin, BLX__PIN_LEN);
	}
	return true;
}

void blx__host_put(struct blx__buf *buf, const struct blx__host_at *host)
{
	blx__put_text(buf, host->address);
	blx__pins_put(buf, &host->pins);
}

static void invite_put(struct blx__buf *buf, const struct blx__invite *invite)
{
	unsigned i;

	blx__put_u8(buf, FORMAT);
	blx__buf_append(buf, invite->cluster_id, BLX__JOIN_CLUSTER_LEN);
	blx__put_text(buf, invite->name);
	blx__put_u8(buf, invite->role);
	blx__buf_append(buf, invite->seed, BLX__SEED_LEN);
	blx__put_u8(buf, (uint8_t)invite->hosts_count);
	for (i = 0; i < invite->hosts_count; i++) {
		blx__host_put(buf, &invite->hosts[i]);
	}
	if (blx__buf_ok(buf)) {
		blx__put_u32(buf, blx__crc32c(0, buf->data, buf->len));
	}
}

int blx__invite_text(const struct blx__invite *invite, char ret_text[BLX__INVITE_TEXT_SIZE])
{
	struct blx__buf buf;
	int rv = BLX_ENOMEM;

	PRE(invite->hosts_count > 0 && invite->hosts_count <= BLX__INVITE_HOSTS_MAX);

	blx__buf_init(&buf);
	invite_put(&buf, invite);
	if (blx__buf_ok(&buf)) {
		INVARIANT(buf.len <= LEN_MAX);
		memcpy(ret_text, PREFIX, PREFIX_LEN);
		blx__base64_put(buf.data, buf.len, ret_text + PREFIX_LEN);
		blx__wipe(buf.data, buf.len);
		rv = 0;
	}
	blx__buf_finish(&buf);
	return rv;
}

bool blx__host_get(struct blx__reader *reader, struct blx__host_at *ret_host)
{
	struct blx__host_at host = {.pins = {.count = 0}};

	blx__get_text_into(reader, host.address, sizeof host.address);
	if (!blx__pins_get(reader, &host.pins)) {
		return false;
	}
	*ret_host = host;
	return blx__reader_ok(reader);
}

/* The bytes are those that invite_put() wrote: their checksum was right. */
static int invite_get(struct blx__reader *reader, struct blx__invite *invite)
{
	const uint8_t *bytes;

	if (blx__get_u8(reader) != FORMAT) {
		return BLX_EVERSION;
	}
	bytes = blx__get_raw(reader, BLX__JOIN_CLUSTER_LEN);
	if (bytes != NULL) {
		memcpy(invite->cluster_id, bytes, BLX__JOIN_CLUSTER_LEN);
	}
	blx__get_text_into(reader, invite->name, sizeof invite->name);
	invite->role = blx__get_u8(reader);
	bytes = blx__get_raw(reader, BLX__SEED_LEN);
	if (bytes != NULL) {
		memcpy(invite->seed, bytes, BLX__SEED_LEN);
	}
	invite->hosts_count = blx__get_u8(reader);
	if (invite->hosts_count == 0 || invite->hosts_count > BLX__INVITE_HOSTS_MAX) {
		return BLX_EINVAL;
	}
	for (unsigned i = 0; i < invite->hosts_count; i++) {
		if (!blx__host_get(reader, &invite->hosts[i])) {
			return BLX_EINVAL;
		}
	}
	return blx__reader_done(reader) ? 0 : BLX_EINVAL;
}

/* Returns the length of the bytes, with the checksum. 0: the text is not an invitation, or is
 * incomplete. */
static size_t bytes_of(const char *text, size_t len, uint8_t ret_bytes[LEN_MAX])
{
	size_t bytes_len = (len - PREFIX_LEN) * 3 / 4;
	struct blx__reader crc;

	if (bytes_len <= CRC_LEN || bytes_len > LEN_MAX ||
		BLX__BASE64_LEN(bytes_len) != len - PREFIX_LEN ||
		!blx__base64_get(text + PREFIX_LEN, bytes_len, ret_bytes)) {
		return 0;
	}
	crc = blx__reader_of(ret_bytes + bytes_len - CRC_LEN, CRC_LEN);
	return blx__get_u32(&crc) == blx__crc32c(0, ret_bytes, bytes_len - CRC_LEN) ? bytes_len : 0;
}

/* Joins the words of a pasted text, because mail and terminals wrap long lines. The checksum
 * notices a word that does not belong to the token. Input that is too long is cut. */
static int words_join(const char *pasted, char ret_text[BLX__INVITE_TEXT_SIZE + 1])
{
	blx_reader *reader = NULL;
	const char *word = NULL;
	const char *line = "";
	size_t len = 0;
	int rv = blx_reader_create(pasted, strlen(pasted), NULL, &reader, NULL);

	while (rv == 0 && line != NULL) {
		if (word == NULL) {
			rv = blx_reader_line(reader, &line, NULL, NULL);
		}
		for (; word != NULL && *word != '\0' && len < BLX__INVITE_TEXT_SIZE; word++) {
			ret_text[len++] = *word;
		}
		if (rv == 0 && line != NULL) {
			rv = blx_reader_word(reader, BLX_TEXT_WORD, &word, NULL, NULL);
		}
	}
	ret_text[len] = '\0';
	blx_reader_free(reader);
	return rv;
}

bool blx__invite_is_meant(const char *text)
{
	char joined[BLX__INVITE_TEXT_SIZE + 1];
	bool is_meant = words_join(text, joined) == 0 ? strncmp(joined, PREFIX, PREFIX_LEN) == 0
						      : strstr(text, PREFIX) != NULL;

	blx__wipe(joined, sizeof joined);
	return is_meant;
}

static int parse_joined(const char *text, struct blx__invite *ret_invite)
{
	struct blx__invite invite = {.role = 0};
	size_t len = strlen(text);
	uint8_t bytes[LEN_MAX];
	struct blx__reader reader;
	int rv;

	if (len <= PREFIX_LEN || strncmp(text, PREFIX, PREFIX_LEN) != 0) {
		return BLX_EINVAL;
	}
	len = bytes_of(text, len, bytes);
	if (len == 0) {
		return BLX_EINVAL;
	}
	reader = blx__reader_of(bytes, len - CRC_LEN);
	rv = invite_get(&reader, &invite);
	if (rv == 0) {
		*ret_invite = invite;
	}
	blx__wipe(bytes, sizeof bytes);
	blx__wipe(&invite, sizeof invite);
	return rv;
}

int blx__invite_parse(const char *text, struct blx__invite *ret_invite)
{
	char joined[BLX__INVITE_TEXT_SIZE + 1];
	int rv = words_join(text, joined);

	rv = rv != 0 ? rv : parse_joined(joined, ret_invite);
	blx__wipe(joined, sizeof joined);
	return rv;
}
