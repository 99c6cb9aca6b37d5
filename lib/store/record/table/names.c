/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/names.h"

#include "core/base/ascii.h"
#include "core/base/hex.h"
#include "core/base/pin.h"

#include <arpa/inet.h>
#include <blixard/unit.h>
#include <stdint.h>
#include <string.h>

/* ---- units and their managers --------------------------------------------------- */

bool blx__unit_name_ok(const char *unit)
{
	static const char *const suffixes[] = {".service", ".socket", ".target", ".timer", ".path",
		".mount", ".automount", ".slice", ".scope", ".swap", ".device"};
	const char *dot = unit != NULL ? strrchr(unit, '.') : NULL;
	size_t i;

	if (dot == NULL || dot == unit || strlen(unit) >= BLX_UNIT_NAME_SIZE ||
		unit[blx__ascii_span(unit, ":-_.\\@")] != '\0') {
		return false;
	}
	for (i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++) {
		if (strcmp(dot, suffixes[i]) == 0) {
			return true;
		}
	}
	return false;
}

int blx__unit_name_check(const char *unit, blx_error *error)
{
	return blx__unit_name_ok(unit)
		       ? 0
		       : blx__error_set(error, BLX_EINVAL,
				 "\"%.80s\" is not a valid unit name (example: web.service)",
				 unit != NULL ? unit : "");
}

/* UINT32_MAX is not a valid UID. */
static bool parse_uid(const char *text, long *ret_uid)
{
	size_t len = strspn(text, "0123456789");
	uint64_t uid = 0;
	size_t i;

	if (len == 0 || len > 10 || text[len] != '\0' || (text[0] == '0' && len > 1)) {
		return false;
	}
	for (i = 0; i < len; i++) {
		uid = uid * 10 + (uint64_t)(text[i] - '0');
	}
	*ret_uid = (long)uid;
	return uid < UINT32_MAX;
}

long blx__manager_uid(const char *manager)
{
	long uid;

	return strncmp(manager, "user:", 5) == 0 && parse_uid(manager + 5, &uid) ? uid : -1;
}

bool blx__manager_name_ok(const char *manager)
{
	return strcmp(manager, "system") == 0 || strcmp(manager, "user") == 0 ||
	       blx__manager_uid(manager) >= 0;
}

/* ---- networks ------------------------------------------------------------------- */

/* Accepts a decimal number up to max, without sign or leading zeros, and nothing after it. */
static bool prefix_ok(const char *text, unsigned max)
{
	size_t len = strspn(text, "0123456789");
	unsigned value = 0;
	size_t i;

	if (len == 0 || len > 3 || text[len] != '\0' || (text[0] == '0' && len > 1)) {
		return false;
	}
	for (i = 0; i < len; i++) {
		value = value * 10 + (unsigned)(text[i] - '0');
	}
	return value <= max;
}

/* Excludes unspecified, multicast and broadcast addresses. */
static bool is_one_host(const uint8_t ip[16], bool is_v4)
{
	static const uint8_t none[16];

	return is_v4 ? ip[12] != 0 && (ip[12] & 0xf0) != 0xe0 && ip[12] != 255
		     : memcmp(ip, none, 16) != 0 && ip[0] != 0xff;
}

bool blx__ip_parse(const char *text, uint8_t ret[16])
{
	static const uint8_t mapped[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
	char address[INET6_ADDRSTRLEN];
	char again[INET6_ADDRSTRLEN];
	uint8_t ip[16];
	size_t len = strcspn(text, "/");
	bool is_v4 = memchr(text, ':', len) == NULL;

	if (len >= sizeof address) {
		return false;
	}
	memcpy(address, text, len);
	address[len] = '\0';
	memcpy(ip, mapped, sizeof mapped);
	if (inet_pton(is_v4 ? AF_INET : AF_INET6, address, is_v4 ? ip + 12 : ip) != 1 ||
		inet_ntop(is_v4 ? AF_INET : AF_INET6, is_v4 ? ip + 12 : ip, again, sizeof again) ==
			NULL ||
		strcmp(again, address) != 0 || !is_one_host(ip, is_v4)) {
		return false;
	}
	if (ret != NULL) {
		memcpy(ret, ip, sizeof ip);
	}
	return text[len] == '\0' || prefix_ok(text + len + 1, is_v4 ? 32 : 128);
}

static bool address_ok(const char *text)
{
	return blx__ip_parse(text, NULL);
}

bool blx__mac_parse(const char *text, uint8_t ret[6])
{
	uint8_t mac[6];
	uint8_t all = 0;
	size_t i;

	for (i = 0; i < sizeof mac; i++) {
		const char *at = text + 3 * i;

		if (!blx__hex_decode(at, &mac[i], 1) || at[2] != (i < 5 ? ':' : '\0')) {
			return false;
		}
		all |= mac[i];
	}
	if (ret != NULL) {
		memcpy(ret, mac, sizeof mac);
	}
	return all != 0 && (mac[0] & 1) == 0; /* not a multicast address */
}

static bool mac_ok(const char *text)
{
	return blx__mac_parse(text, NULL);
}

/* Accepts what the kernel accepts. */
static bool interface_ok(const char *text)
{
	size_t len = strlen(text);
	size_t i;

	for (i = 0; i < len; i++) {
		if (text[i] <= ' ' || text[i] >= 0x7f || text[i] == '/' || text[i] == ':' ||
			text[i] == '%') {
			return false;
		}
	}
	return len > 0 && len < 16 && strcmp(text, ".") != 0 && strcmp(text, "..") != 0;
}

static bool pin_ok(const char *text)
{
	struct blx__pin pin;

	return strlen(text) == BLX__PIN_TEXT_LEN && blx__pin_parse(text, &pin);
}

/* ---- texts for people ----------------------------------------------------------- */

void blx__text_cut_whole(char *text)
{
	size_t len = strlen(text);
	size_t first = len;

	while (first > 0 && ((uint8_t)text[first - 1] & 0xc0) == 0x80) {
		first--;
	}
	if (first > 0 && (uint8_t)text[--first] >= 0xc0) {
		uint8_t lead = (uint8_t)text[first];
		size_t whole = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;

		memset(text + first, 0, len - first < whole ? len - first : 0);
	}
}

/* ---- the rules ------------------------------------------------------------------ */

const struct blx__text_rule blx__rule_unit = {
	blx__unit_name_ok, "a valid unit name (example: web.service)"};
const struct blx__text_rule blx__rule_manager = {blx__manager_name_ok,
	"a service manager: \"system\", \"user\" or \"user:UID\", with the UID in plain decimal"};
const struct blx__text_rule blx__rule_address = {address_ok,
	"an IPv4 or IPv6 address of a host in its usual form, like 10.0.0.5/24 or fd00::5/64"};
const struct blx__text_rule blx__rule_mac = {
	mac_ok, "a MAC address of one interface in lower case, like 02:00:5e:10:00:01"};
const struct blx__text_rule blx__rule_interface = {
	interface_ok, "an interface name: 1 to 15 bytes without \"/\", \":\", \"%\" and spaces"};
const struct blx__text_rule blx__rule_pin = {
	pin_ok, "a key or the pin of one, as blixard wrote it"};
