/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/checksum_text.h"

#include "core/base/base64.h"
#include "core/base/c_locale.h"
#include "core/base/hex.h"

#define DIGITS    (BLX__DIGEST_SIZE - 1)
#define BYTES     (DIGITS / 2)
#define LABEL     "sha256"
#define LABEL_LEN (sizeof LABEL - 1)

/* Drops "sha256:" of registries, "sha256-" of Nix, and "SHA256 (FILE) =" of BSD and OpenSSL. */
static struct blx__span without_label(struct blx__span text)
{
	const char *close = memrchr(text.at, ')', text.len);

	if (close != NULL && text.len > 3 && blx__ascii_equal_nocase(text.at, "sha", 3)) {
		text = blx__span_after(text, (size_t)(close + 1 - text.at));
	} else if (text.len > LABEL_LEN && blx__ascii_equal_nocase(text.at, LABEL, LABEL_LEN)) {
		text = blx__span_after(text, LABEL_LEN);
	} else {
		return text;
	}
	return text.len > 0 && strchr(":=-", text.at[0]) != NULL ? blx__span_after(text, 1) : text;
}

/* Nix and npm write it with padding. */
static bool take_base64(struct blx__span text, char ret_digest[BLX__DIGEST_SIZE])
{
	char letters[BLX__BASE64_LEN(BYTES) + 1] = "";
	uint8_t bytes[BYTES];

	if (text.len != sizeof letters || text.at[text.len - 1] != '=') {
		return false;
	}
	for (size_t i = 0; i + 1 < text.len; i++) {
		letters[i] = (char)(text.at[i] == '+' ? '-' : text.at[i] == '/' ? '_' : text.at[i]);
	}
	if (!blx__base64_get(letters, sizeof bytes, bytes)) {
		return false;
	}
	blx__hex_encode(bytes, sizeof bytes, ret_digest);
	return true;
}

/* Returns the number of digits, or 0 if a word has other characters. certutil puts blanks between
 * the bytes, and sha256sum the name of the file behind them. */
static size_t take_digits(struct blx__span text, char ret_digest[BLX__DIGEST_SIZE])
{
	size_t count = 0;
	size_t len;

	do {
		len = blx__span_find(text, " ");
		for (size_t i = 0; i < len; i++, count++) {
			if (blx__hex_digit_any_case(text.at[i]) < 0) {
				return 0;
			}
			ret_digest[count < DIGITS ? count : DIGITS] = blx__ascii_lower(text.at[i]);
		}
		text = blx__span_after(text, len);
	} while (len == 2 && count != DIGITS && text.len > 0);
	ret_digest[DIGITS] = '\0';
	return count;
}

int blx__checksum_parse(struct blx__span text, char ret_digest[BLX__DIGEST_SIZE], blx_error *error)
{
	struct blx__span bare = without_label(text);
	size_t count = take_digits(bare, ret_digest);

	if (memchr(bare.at, '\n', bare.len) != NULL) {
		return blx__typed_refuse(
			error, text, "has several lines; give the checksum of one file");
	}
	if (count == DIGITS || take_base64(bare, ret_digest)) {
		return 0;
	}
	if (count == 0) {
		return blx__typed_refuse(
			error, text, "must be 64 hex digits, as sha256sum prints them");
	}
	return blx__typed_refuse(error, text,
		"has %zu hex digits%s, but a SHA-256 has 64; run sha256sum on the file", count,
		count == 32    ? ", like an MD5"
		: count == 40  ? ", like a SHA-1"
		: count == 128 ? ", like a SHA-512"
			       : "");
}
