/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Texts that name things: u8 length of the first text, the first text, the second text. They are
 * taken as a path and a pattern, and the first one also as a name, an address and a field of a
 * record. The matcher of patterns is compared with a recursive one that follows the definition.
 */
#include "targets.h"

#include "cluster/net/identity.h"
#include "cluster/raft/names.h"
#include "cluster/snapshot/db.h"
#include "cluster/sql/query_impl.h"
#include "cluster/wal/segment.h"
#include "core/os/address.h"
#include "store/kv/path.h"
#include "store/kv/pattern.h"
#include "store/record/table/names.h"

#include <string.h>
#include <strings.h>

/* ---- the definition of a match ---- */

/* The time of the recursive matcher is exponential. Beyond this its result does not count. */
#define STEPS_MAX 20000

static unsigned steps;

/* A key or a pattern as its components are taken off from the front. */
struct rest {
	const uint8_t *at;
	const uint8_t *end;
	bool has; /* at least one component, which may be empty */
};

static struct rest rest_of(const uint8_t *key, size_t len)
{
	return (struct rest){key, key + len, len > 0};
}

/* Takes off the first component. */
static struct rest take(struct rest *rest)
{
	const uint8_t *end = rest->at;
	struct rest first;

	while (end < rest->end && *end != BLX__KEY_SEPARATOR) {
		end++;
	}
	first = (struct rest){rest->at, end, true};
	rest->has = end < rest->end;
	rest->at = rest->has ? end + 1 : end;
	return first;
}

static bool is_wild(const struct rest *rest, uint8_t kind)
{
	return rest->end - rest->at >= 2 && rest->at[0] == 1 && rest->at[1] == kind;
}

/* Within a component. A byte 1 begins an escape of two bytes. */
static bool component_matches(struct rest pattern, struct rest key)
{
	if (++steps > STEPS_MAX) {
		return false;
	}
	if (pattern.at == pattern.end) {
		return key.at == key.end;
	}
	if (is_wild(&pattern, BLX__KEY_ANY_BYTES)) {
		pattern.at += 2;
		while (!component_matches(pattern, key)) {
			if (key.at == key.end) {
				return false;
			}
			key.at += *key.at == 1 ? 2 : 1;
		}
		return true;
	}
	if (key.at == key.end || *pattern.at != *key.at) {
		return false;
	}
	pattern.at++;
	key.at++;
	return component_matches(pattern, key);
}

static bool matches(struct rest pattern, struct rest key)
{
	struct rest component;

	if (++steps > STEPS_MAX) {
		return false;
	}
	if (!pattern.has) {
		return !key.has;
	}
	component = take(&pattern);
	if (is_wild(&component, BLX__KEY_ANY_DEPTH)) {
		while (!matches(pattern, key)) {
			if (!key.has) {
				return false;
			}
			(void)take(&key);
		}
		return true;
	}
	return key.has && component_matches(component, take(&key)) && matches(pattern, key);
}

/* ---- the run ---- */

/* A scan of SQL for the path must not skip its key. */
static void check_prefix(const char *text, size_t text_len, const uint8_t *key, size_t len)
{
	uint8_t prefix[BLX__KEY_LEN_MAX];
	bool none;
	size_t prefix_len = blx__query_prefix(text, text_len, prefix, &none);

	FUZZ_HOLDS(!none && prefix_len <= len && memcmp(prefix, key, prefix_len) == 0);
}

/* The path of a valid key leads back to it. */
static void check_key(const uint8_t *key, size_t len)
{
	char text[BLX__PATH_TEXT_SIZE];
	struct blx__key again;
	size_t text_len = blx__path_format(key, len, text);

	FUZZ_HOLDS(blx__path_parse(text, text_len, again.bytes, &again.len, NULL, NULL) == 0);
	FUZZ_HOLDS(blx__key_compare(key, len, again.bytes, again.len) == 0);
	check_prefix(text, text_len, key, len);
	if (len == 0) {
		return; /* the root has no name */
	}
	text_len = blx__path_format_name(key, len, text);
	FUZZ_HOLDS(blx__path_parse_name(text, text_len, again.bytes, &again.len, NULL) == 0);
	FUZZ_HOLDS(blx__key_compare(key, len, again.bytes, again.len) == 0);
}

/* Each match is in the directory of the pattern. */
static void check_dir(const struct blx__pattern *pattern, const struct blx__key *match)
{
	size_t len;
	bool has_star = blx__pattern_dir(pattern, &len);

	FUZZ_HOLDS(has_star ? len <= match->len : len == match->len);
	FUZZ_HOLDS(memcmp(pattern->key, match->bytes, len) == 0);
	FUZZ_HOLDS(len == 0 || len == match->len || match->bytes[len] == BLX__KEY_SEPARATOR);
}

static void run_pattern(const char *text, size_t len, const struct blx__key *key)
{
	static struct blx__pattern pattern;
	blx_error error = BLX_ERROR_INIT;
	bool is_match;
	bool expected;

	if (blx__pattern_parse(text, len, &pattern, &error) != 0) {
		FUZZ_HOLDS(error.message[0] != '\0');
		return;
	}
	is_match = blx__pattern_matches(&pattern, key->bytes, key->len);
	steps = 0;
	expected = matches(rest_of(pattern.key, pattern.key_len), rest_of(key->bytes, key->len));
	FUZZ_HOLDS(steps > STEPS_MAX || is_match == expected);
	/* Only the separator before a "**" may be missing. */
	FUZZ_HOLDS(!is_match || key->len + 1 >= pattern.fixed_len);
	FUZZ_HOLDS(!is_match || pattern.fixed_len == 0 ||
		   memcmp(key->bytes, pattern.key, pattern.fixed_len - 1) == 0);
	if (is_match) {
		check_dir(&pattern, key);
	}
}

/* A server's text, and what is valid in it. */
static void run_names(const char *text)
{
	struct blx__server_name server;
	struct blx__server_name again;
	struct blx__address address;
	char copy[BLX__SERVER_TEXT_SIZE];
	uint8_t cluster_id[BLX__CLUSTER_ID_LEN];
	char cluster_text[BLX__CLUSTER_ID_TEXT];
	struct blx__key key;
	bool is_address;

	(void)blx__name_valid(text);
	if (blx__key_child("a name", ":services", text, &key, NULL) == 0) {
		FUZZ_HOLDS(blx__key_valid(key.bytes, key.len));
	}
	(void)blx__address_is_loopback(text);
	is_address = blx__address_parse(text, &address, NULL) == 0;
	FUZZ_HOLDS(is_address || !blx__address_valid(text));
	if (blx__server_parse(text, &server) == 0) {
		FUZZ_HOLDS(blx__name_valid(server.name) && blx__address_valid(server.address));
		FUZZ_HOLDS(blx__server_text(&server, copy, sizeof copy) == 0);
		FUZZ_HOLDS(blx__server_parse(copy, &again) == 0);
		FUZZ_HOLDS(blx__pins_equal(&server.pins, &again.pins));
	}
	if (blx__cluster_id_parse(text, cluster_id)) {
		blx__cluster_id_text(cluster_id, cluster_text);
		FUZZ_HOLDS(strcasecmp(text, cluster_text) == 0);
	}
}

/* Hosts make names of files and interfaces from these fields, so only an address has a slash. */
static void run_fields(const char *text)
{
	bool is_unit = blx__unit_name_check(text, NULL) == 0;
	bool is_name = is_unit || blx__rule_manager.ok(text) || blx__rule_interface.ok(text) ||
		       blx__rule_mac.ok(text);

	FUZZ_HOLDS(is_unit == blx__rule_unit.ok(text));
	FUZZ_HOLDS(!is_name || strpbrk(text, "/ %\n") == NULL);
	FUZZ_HOLDS(!blx__rule_address.ok(text) || strpbrk(text, " %\n") == NULL);
}

/* A segment has only one name. */
static void run_segment(const char *text)
{
	char name[BLX__WAL_NAME_SIZE];
	uint64_t seq;

	if (blx__wal_segment_parse(text, &seq)) {
		blx__wal_segment_name(seq, name);
		FUZZ_HOLDS(strcmp(text, name) == 0);
	}
}

/* A valid text is valid again after a cut at any place. Empties the text. */
static void run_cuts(char *text)
{
	size_t len = strlen(text);
	bool is_valid = blx__db_is_text(text, len);

	while (len > 0) {
		size_t cut = len - 1;

		text[cut] = '\0';
		blx__text_cut_whole(text);
		len = strlen(text);
		FUZZ_HOLDS(cut - len < 4 && (!is_valid || blx__db_is_text(text, len)));
	}
}

static void run(const uint8_t *data, size_t len)
{
	const char *text = (const char *)data + 1;
	struct blx__key key;
	blx_error error = BLX_ERROR_INIT;
	char name[256];
	size_t text_len;

	if (len == 0) {
		return;
	}
	text_len = data[0] < len - 1 ? data[0] : len - 1;
	if (blx__path_parse(text, text_len, key.bytes, &key.len, NULL, &error) == 0) {
		FUZZ_HOLDS(blx__key_valid(key.bytes, key.len));
		check_key(key.bytes, key.len);
		run_pattern(text + text_len, len - 1 - text_len, &key);
	} else {
		FUZZ_HOLDS(error.message[0] != '\0');
	}
	if (blx__key_valid(data + 1, len - 1)) {
		check_key(data + 1, len - 1);
	}
	memcpy(name, text, text_len);
	name[text_len] = '\0';
	run_names(name);
	run_fields(name);
	run_segment(name);
	run_cuts(name);
}

/* ---- seeds ---- */

static void seed_one(const char *name, const char *first, const char *second)
{
	struct blx__buf buf;
	size_t len = strlen(first);
	uint8_t head = (uint8_t)len;

	blx__buf_init(&buf);
	blx__buf_append(&buf, &head, 1);
	blx__buf_append(&buf, first, len);
	blx__buf_append(&buf, second, strlen(second));
	fuzz_seed_buf(name, &buf);
	blx__buf_finish(&buf);
}

static void seed(void)
{
	seed_one("address-ip", "127.0.0.1:7001", "");
	seed_one("address-ip6", "[::1]:7001", "");
	seed_one("address-name", "localhost:7001", "");
	seed_one("address-unix", "unix:/run/blixard/blixard.sock", "");
	seed_one("any", "/a/b/c", "/**");
	seed_one("cluster-id", "0123456789abcdef0123456789abcdef", "");
	seed_one("depth", "/a/b/c/d", "/**/b/**/d");
	seed_one("escapes", "/%01%00/%2F%2Ehidden", "/%01*/%2F*");
	seed_one("name", "/services/web-1", "/*/web-*");
	seed_one("field-address", "10.0.0.5/24", "");
	seed_one("field-address6", "fd00::5/64", "");
	seed_one("field-mac", "02:00:5e:10:00:01", "");
	seed_one("field-manager", "user:1000", "");
	seed_one("field-unit", "web@1.service", "");
	seed_one("segment", "wal-18446744073709551615.seg", "");
	seed_one("utf8", "/\xc3\xa9\xe2\x82\xac\xf0\x9d\x84\x9e/a.b", "/*/a.b");
	seed_one("server", "n1@127.0.0.1:7001", "");
	seed_one("server-with-pins",
		"n1@127.0.0.1:7001#AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA,"
		"AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
		"");
	seed_one("long", "/x0123456789abcdefghij0123456789abcdefghik%01/y",
		"/*0123456789abcdefghik*/y");
	seed_one("stars", "/abcabc/x", "/a*b*c*/*");
	seed_one("system", "/:config/quota.bytes", "/:config/*");
}

const struct fuzz_target fuzz_path = {.name = "path", .run = run, .seed = seed, .len_max = 1200};
