/* SPDX-License-Identifier: Apache-2.0 */
/* A line "NAME=TEXT". Each parser of blixard/parse.h reads the text, with the name as that of a
 * field and of a setting. What a parser gives must read as itself. */
#include "targets.h"

#include "store/record/cluster/settings.h"

#include <blixard/parse.h>
#include <blixard/record.h>
#include <stdio.h>
#include <string.h>

#define LEN_MAX 512

static void run_quantity(const char *text, int kind)
{
	char warning[BLX_ERROR_MESSAGE_SIZE];
	char again[BLX_QUANTITY_SIZE];
	blx_error error = BLX_ERROR_INIT;
	uint64_t value = 0;
	uint64_t back = 0;

	if (blx_parse_quantity(text, kind, 0, UINT64_MAX, &value, warning, &error) != 0) {
		FUZZ_ALWAYS(error.message[0] == '"' && warning[0] == '\0');
		return;
	}
	FUZZ_ALWAYS((value == 0) == (strpbrk(text, "123456789") == NULL));
	FUZZ_ALWAYS(blx_format_quantity(value, kind, again) == 0);
	FUZZ_ALWAYS(blx_parse_quantity(again, kind, 0, UINT64_MAX, &back, warning, NULL) == 0);
	FUZZ_ALWAYS(back == value && warning[0] == '\0');
}

static void run_lists(const char *text)
{
	char *list = NULL;
	char *again = NULL;
	char *selector = NULL;

	if (blx_parse_list(text, &list, NULL) == 0) {
		FUZZ_HOLDS(blx_parse_list(list, &again, NULL) == 0 && strcmp(list, again) == 0);
	}
	if (blx_parse_selector(text, &selector, NULL) == 0) {
		FUZZ_HOLDS(selector[0] == '[');
	}
	blx__free(list);
	blx__free(again);
	blx__free(selector);
}

static void run_setting(const char *name, const char *text)
{
	uint8_t key[sizeof ":config" + LEN_MAX] = ":config";
	struct blx__txn_line put = {.kind = BLX__TXN_PUT, .key = key};
	char *value = NULL;
	char *again = NULL;

	if (blx_parse_setting(name, text, &value, NULL, NULL) != 0) {
		return;
	}
	put.key_len = sizeof ":config" + strlen(name);
	memcpy(key + sizeof ":config", name, put.key_len - sizeof ":config");
	put.value = (const uint8_t *)value;
	put.value_len = strlen(value);
	FUZZ_HOLDS(
		blx__setting_put_check(&put, NULL) == 0 && blx__setting_v3_check(&put, NULL) == 0);
	FUZZ_HOLDS(blx_parse_setting(name, value, &again, NULL, NULL) == 0 &&
		   strcmp(value, again) == 0);
	blx__free(value);
	blx__free(again);
}

static void run(const uint8_t *data, size_t len)
{
	static const int kinds[] = {BLX_RECORD_SERVICE, BLX_RECORD_HOST, BLX_RECORD_VM};
	char name[LEN_MAX + 1];
	char *text;

	(void)snprintf(name, sizeof name, "%.*s", (int)(len < LEN_MAX ? len : LEN_MAX),
		len > 0 ? (const char *)data : "");
	text = name + strcspn(name, "=");
	if (*text != '\0') {
		*text++ = '\0';
	}
	for (int kind = BLX_QUANTITY_COUNT; kind <= BLX_QUANTITY_RATE; kind++) {
		run_quantity(text, kind);
	}
	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		blx_error error = BLX_ERROR_INIT;
		char *json = NULL;
		int rv = blx_parse_field(kinds[i], name, text, &json, NULL, &error);

		FUZZ_ALWAYS(rv == 0 ? json != NULL : json == NULL && error.message[0] != '\0');
		blx__free(json);
	}
	run_lists(text);
	run_setting(name, text);
}

static void seed(void)
{
	static const char *const lines[][2] = {
		{"duration", "health.failed_after=1h 30min 1.5s 1500us"},
		{"bare", "host.lease=500"}, {"size", "quota.bytes=1.1GiB"},
		{"small", "memory=1.5M"}, {"rate", "snapshot.install_rate=10MiB/s"},
		{"cpus", "cpu=0.5"}, {"signed", "priority=-5"}, {"boolean", "acl.enabled=On"},
		{"flag", "shared=maybe"}, {"state", "state=runing"},
		{"zones", "leader.prefer=[eu/a, 'us']"}, {"json", "taints=[\"a\",\"b c\"]"},
		{"labels", "labels=a=1,2, b = c=d,e="}, {"mac", "networks.mac=02-00-5E-10-00-01"},
		{"command", "command=[\"sleep\"]"}, {"typo", "memry=1,5"},
		{"selector", "group=a=b,c, d!=e, f in (g, h), i notin (j), k, !l, m==n"}};

	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
		fuzz_seed(lines[i][0], lines[i][1], strlen(lines[i][1]));
	}
}

const struct fuzz_target fuzz_value = {
	.name = "value", .run = run, .seed = seed, .len_max = LEN_MAX};
