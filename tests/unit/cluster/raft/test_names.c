/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/raft/names.h"

#include <blixard/error.h>
#include <stdio.h>
#include <string.h>

Test(names, names_are_short_and_plain)
{
	char name[BLX__NAME_LEN_MAX + 2];

	memset(name, 'a', sizeof name);
	name[BLX__NAME_LEN_MAX + 1] = '\0';
	cr_assert_not(blx__name_valid(name));
	name[BLX__NAME_LEN_MAX] = '\0';
	cr_assert(blx__name_valid(name));
	cr_assert(blx__name_valid("node-1.rack_2"));
	cr_assert_not(blx__name_valid(""));
	cr_assert_not(blx__name_valid(NULL));
	cr_assert_not(blx__name_valid(".."));
	cr_assert_not(blx__name_valid("-x"));
	cr_assert_not(blx__name_valid("a/b"));
	cr_assert_not(blx__name_valid("a b"));
	cr_assert_not(blx__name_valid("a@b"));
	cr_assert_not(blx__name_valid("\xc3\xa9"));
}

Test(names, addresses_have_a_host_and_a_port)
{
	char address[BLX__ADDRESS_LEN_MAX + 8];

	cr_assert(blx__address_valid("h:1"));
	cr_assert(blx__address_valid("[::1]:65535"));
	cr_assert(blx__address_valid("[fe80::1%eth0]:7400"));
	cr_assert(blx__address_valid("127.0.0.1:7400"));
	cr_assert_not(blx__address_valid("::1:7400"));
	cr_assert_not(blx__address_valid("fe80::1:7400"));
	cr_assert_not(blx__address_valid("[::1]7400"));
	cr_assert_not(blx__address_valid("[fe80::1%]:7400"));
	cr_assert_not(blx__address_valid("[::1:7400"));
	cr_assert_not(blx__address_valid("[h]:7400"));
	cr_assert_not(blx__address_valid("[]:7400"));
	cr_assert_not(blx__address_valid("a:b:7400"));
	cr_assert_not(blx__address_valid("h\xc3\xa4:7400"));
	cr_assert_not(blx__address_valid("h:0"));
	cr_assert_not(blx__address_valid("h:65536"));
	cr_assert_not(blx__address_valid("h:99999999999999999999"));
	cr_assert_not(blx__address_valid("h:+1"));
	cr_assert_not(blx__address_valid("h:1x"));
	cr_assert_not(blx__address_valid("h:"));
	cr_assert_not(blx__address_valid(":1"));
	cr_assert_not(blx__address_valid("h"));
	cr_assert_not(blx__address_valid(""));
	cr_assert_not(blx__address_valid(NULL));
	cr_assert_not(blx__address_valid("a@h:1"));
	cr_assert_not(blx__address_valid("a h:1"));
	memset(address, 'a', sizeof address);
	(void)snprintf(address + BLX__ADDRESS_LEN_MAX - 2, 4, ":1");
	cr_assert(blx__address_valid(address));
	(void)snprintf(address + BLX__ADDRESS_LEN_MAX - 2, 8, ":12");
	cr_assert_not(blx__address_valid(address));
}

Test(names, loopback_is_told_from_what_looks_like_it)
{
	cr_assert(blx__address_is_loopback("127.0.0.1:1"));
	cr_assert(blx__address_is_loopback("[::1]:1"));
	cr_assert(blx__address_is_loopback("localhost:1"));
	cr_assert_not(blx__address_is_loopback("128.0.0.1:1"));
	cr_assert_not(blx__address_is_loopback("localhost.example.org:1"));
	cr_assert_not(blx__address_is_loopback("127.0.0.1.example.org:1"));
	cr_assert_not(blx__address_is_loopback("127.example.org:1"));
}

#define PIN "__________________________________________8"

static void text_is_kept(const char *text)
{
	struct blx__server_name server;
	char back[BLX__SERVER_TEXT_SIZE];

	cr_assert_eq(blx__server_parse(text, &server), 0, "%s", text);
	cr_assert_eq(blx__server_text(&server, back, sizeof back), 0);
	cr_assert_str_eq(back, text);
}

Test(names, a_server_has_a_name_an_address_and_pins)
{
	struct blx__server_name server = blx__server_name_of("n1", "h:1");
	char text[BLX__SERVER_TEXT_SIZE];

	cr_assert_eq(blx__server_text(&server, text, sizeof text), 0);
	cr_assert_str_eq(text, "n1@h:1");
	cr_assert_eq(blx__server_text(&server, text, 6), BLX_ETOOBIG);
	text_is_kept("n1@h:1");
	text_is_kept("n1@[::1]:1#" PIN);
	text_is_kept("n1@h:1#" PIN "," PIN);
	cr_assert_eq(blx__server_parse("n1@h:1#" PIN, &server), 0);
	cr_assert_str_eq(server.name, "n1");
	cr_assert_str_eq(server.address, "h:1");
	cr_assert_eq(server.pins.count, 1);
}

Test(names, malformed_servers_are_refused)
{
	static const char *const bad[] = {"h:1", "@h:1", "n1@h", "n 1@h:1", "a@b@h:1", "n1#@h:1",
		"n1@h:1#", "n1@h:1#abc", "n1@h:1#" PIN ",", "n1@h:1#" PIN "#" PIN,
		"n1@h:1#" PIN "," PIN "," PIN};
	struct blx__server_name server;
	size_t i;

	for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		cr_assert_eq(blx__server_parse(bad[i], &server), BLX_EINVAL, "%s", bad[i]);
	}
}
