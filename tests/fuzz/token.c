/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a joiner has and sends: u8 which, then the text of a token, the bytes in it without their
 * checksum, a request to join, the answer to it, or the members that a client learns, as bytes or
 * as JSON. What can be read must be the same after it is written and read again.
 */
#include "targets.h"

#include "client/handle/hosts.h"
#include "core/base/base64.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "store/request/invite.h"
#include "store/request/join.h"

#include <string.h>

#define PREFIX "blxtoken-"

enum { TEXT, BYTES, REQUEST, ANSWER, HOSTS, STATUS, KINDS };

static void check_text(const char *text)
{
	static struct blx__invite invite;
	static struct blx__invite again;
	char written[BLX__INVITE_TEXT_SIZE];
	char written_again[BLX__INVITE_TEXT_SIZE];

	if (blx__invite_parse(text, &invite) == 0 && blx__invite_text(&invite, written) == 0) {
		FUZZ_HOLDS(blx__invite_parse(written, &again) == 0);
		FUZZ_HOLDS(blx__invite_text(&again, written_again) == 0 &&
			   strcmp(written, written_again) == 0);
	}
}

static void run_text(const uint8_t *data, size_t len)
{
	char text[BLX__INVITE_TEXT_SIZE + 16];

	if (len < sizeof text) {
		memcpy(text, data, len);
		text[len] = '\0';
		check_text(text);
	}
}

static void run_bytes(const uint8_t *data, size_t len)
{
	char text[BLX__INVITE_TEXT_SIZE + 16] = PREFIX;
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__buf_append(&buf, data, len);
	blx__put_u32(&buf, blx__crc32c(0, data, len));
	if (blx__buf_ok(&buf) && sizeof PREFIX + BLX__BASE64_LEN(buf.len) <= sizeof text) {
		blx__base64_put(buf.data, buf.len, text + sizeof PREFIX - 1);
		check_text(text);
	}
	blx__buf_finish(&buf);
}

static bool buf_equal(const struct blx__buf *a, const struct blx__buf *b)
{
	return a->len == b->len && memcmp(a->data, b->data, a->len) == 0;
}

static void run_request(const uint8_t *data, size_t len)
{
	struct blx__join join;
	struct blx__buf buf;
	struct blx__buf again;

	if (blx__join_get(data, len, &join) != 0) {
		return;
	}
	blx__buf_init(&buf);
	blx__buf_init(&again);
	blx__join_put(&buf, &join);
	FUZZ_HOLDS(blx__join_get(buf.data, buf.len, &join) == 0);
	blx__join_put(&again, &join);
	FUZZ_HOLDS(buf_equal(&buf, &again));
	blx__buf_finish(&buf);
	blx__buf_finish(&again);
}

static void run_answer(const uint8_t *data, size_t len)
{
	struct blx__joined joined;
	struct blx__buf buf;
	struct blx__buf again;

	if (blx__joined_get(data, len, &joined) != 0) {
		return;
	}
	blx__buf_init(&buf);
	blx__buf_init(&again);
	blx__joined_put(&buf, &joined);
	FUZZ_HOLDS(blx__joined_get(buf.data, buf.len, &joined) == 0);
	blx__joined_put(&again, &joined);
	FUZZ_HOLDS(buf_equal(&buf, &again));
	blx__buf_finish(&buf);
	blx__buf_finish(&again);
}

static void check_hosts(const struct blx__hosts *hosts)
{
	static struct blx__hosts again;
	json_t *list = blx__hosts_write(hosts);

	blx__hosts_read(list, &again);
	FUZZ_HOLDS(blx__hosts_equal(hosts, &again));
	json_decref(list);
}

static void run_hosts(const uint8_t *data, size_t len)
{
	static struct blx__hosts hosts;
	struct blx__reader reader = blx__reader_of(data, len);

	if (blx__hosts_get(&reader, &hosts)) {
		check_hosts(&hosts);
	}
}

static void run_status(const uint8_t *data, size_t len)
{
	static struct blx__hosts hosts;
	json_t *list = json_loadb((const char *)data, len, 0, NULL);

	blx__hosts_read(list, &hosts);
	check_hosts(&hosts);
	json_decref(list);
}

static void run(const uint8_t *data, size_t len)
{
	if (len == 0) {
		return;
	}
	switch (data[0] % KINDS) {
	case TEXT:
		run_text(data + 1, len - 1);
		break;
	case BYTES:
		run_bytes(data + 1, len - 1);
		break;
	case REQUEST:
		run_request(data + 1, len - 1);
		break;
	case ANSWER:
		run_answer(data + 1, len - 1);
		break;
	case HOSTS:
		run_hosts(data + 1, len - 1);
		break;
	default:
		run_status(data + 1, len - 1);
		break;
	}
}

/* ---- seeds ---- */

static void seed_of(const char *name, uint8_t kind, const void *data, size_t len)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__put_u8(&buf, kind);
	blx__buf_append(&buf, data, len);
	fuzz_seed_buf(name, &buf);
}

static void seed_invite(void)
{
	static const struct blx__invite invite = {.cluster_id = "0123456789abcde",
		.name = "n4",
		.role = 1,
		.seed = "seed",
		.hosts_count = 2,
		.hosts = {{.address = "10.0.0.1:7400", .pins = {.count = 1}},
			{.address = "[fd00::1]:7400"}}};
	char text[BLX__INVITE_TEXT_SIZE];
	uint8_t bytes[BLX__INVITE_TEXT_SIZE];
	size_t len;

	if (blx__invite_text(&invite, text) != 0) {
		return;
	}
	seed_of("text", TEXT, text, strlen(text));
	len = (strlen(text) - strlen(PREFIX)) * 3 / 4;
	if (blx__base64_get(text + strlen(PREFIX), len, bytes)) {
		seed_of("bytes", BYTES, bytes, len - sizeof(uint32_t));
	}
}

static void seed_hosts(void)
{
	static const char status[] =
		"[{\"address\": \"10.0.0.1:7400\", \"pins\": "
		"[\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"]}, {\"address\": \"n2:7400\"}]";
	static const struct blx__host_at host = {.address = "[fd00::1]:7400", .pins = {.count = 2}};
	struct blx__buf buf;

	seed_of("status", STATUS, status, strlen(status));
	blx__buf_init(&buf);
	blx__put_u8(&buf, HOSTS);
	blx__put_u32(&buf, 1);
	blx__host_put(&buf, &host);
	fuzz_seed_buf("hosts", &buf);
}

static void seed(void)
{
	struct blx__join join = {.name = "n4", .address = "10.0.0.4:7400", .is_made = true};
	struct blx__joined joined = {.id = 4,
		.cluster_id = "0123456789abcde",
		.cluster = "demo",
		.has_secret = true,
		.rest = (const uint8_t *)"rest",
		.rest_len = 4};
	struct blx__buf buf;

	seed_invite();
	seed_hosts();
	blx__buf_init(&buf);
	blx__put_u8(&buf, REQUEST);
	blx__join_put(&buf, &join);
	fuzz_seed_buf("request", &buf);
	blx__put_u8(&buf, ANSWER);
	blx__joined_put(&buf, &joined);
	fuzz_seed_buf("answer", &buf);
}

const struct fuzz_target fuzz_token = {.name = "token", .run = run, .seed = seed, .len_max = 2048};
