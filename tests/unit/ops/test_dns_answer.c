/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/dns_answer.h"

#include "support/test.h"

#include <arpa/inet.h>
#include <ldns/ldns.h>
#include <string.h>

static blx_endpoints lent;

/* "N-copies" has N instances with two ports. The first has an IPv6 address. */
static int find_endpoints(void *data, const char *name, const blx_endpoints **ret_endpoints)
{
	char *rest;
	long count = strtol(name, &rest, 10);
	char instance[80];
	char address[32];

	json_decref(lent.rows);
	lent.rows = json_array();
	for (long i = 0; strcmp(rest, "-copies") == 0 && i < 2 * count; i++) {
		(void)snprintf(instance, sizeof instance, "%s.%ld", name, i / 2);
		(void)snprintf(address, sizeof address, "10.0.%ld.%ld", i / 512, i / 2 % 256);
		json_array_append_new(
			lent.rows, json_pack("{s:s, s:s, s:s, s:i}", "instance", instance,
					   "address", i < 2 ? "fd00::1" : address, "port_name",
					   i % 2 ? "http" : "admin", "port", i % 2 ? 80 : 81));
	}
	*ret_endpoints = &lent;
	return strcmp(rest, "-copies") == 0  ? 0
	       : strcmp(name, "broken") == 0 ? BLX_ETIMEOUT
					     : BLX_ENOENT;
}

/* "big" is the service "3-copies", and "prod" is a parent. */
static int find_spelling(void *data, const char *name, const char **ret_spelling)
{
	*ret_spelling = strcmp(name, "big") == 0 ? "3-copies" : NULL;
	return *ret_spelling != NULL || strcmp(name, "prod") == 0 ? 0
	       : strcmp(name, "unlisted") == 0                    ? BLX_ETIMEOUT
								  : BLX_ENOENT;
}

static int find_host(void *data, const char *host, int family, uint8_t ret_ip[16])
{
	return inet_pton(family, host, ret_ip) == 1 ? 0 : BLX_ENOENT;
}

static const struct dns_source source = {
	.endpoints = find_endpoints, .spelling = find_spelling, .host = find_host};
static ldns_pkt *answer;
static size_t answer_len;

static void finish(void)
{
	ldns_pkt_free(answer);
	json_decref(lent.rows);
}

TestSuite(dns, .fini = finish);

/* Returns the code of the answer; -1: there is none. */
static int send_bytes(const uint8_t *query, size_t len, bool is_tcp)
{
	uint8_t *wire = blx__dns_answer(&source, query, len, is_tcp, 0, &answer_len);

	ldns_pkt_free(answer);
	answer = NULL;
	if (wire == NULL) {
		return -1;
	}
	cr_assert_eq(ldns_wire2pkt(&answer, wire, answer_len), LDNS_STATUS_OK);
	free(wire);
	return (int)ldns_pkt_get_rcode(answer);
}

static uint8_t *query_of(const char *name, ldns_rr_type type, uint16_t udp_size, size_t *ret_len)
{
	ldns_pkt *query =
		ldns_pkt_query_new(ldns_dname_new_frm_str(name), type, LDNS_RR_CLASS_IN, 0);
	uint8_t *wire;

	ldns_pkt_set_edns_udp_size(query, udp_size);
	cr_assert_eq(ldns_pkt2wire(&wire, query, ret_len), LDNS_STATUS_OK);
	ldns_pkt_free(query);
	return wire;
}

static int ask_by(const char *name, ldns_rr_type type, uint16_t udp_size, bool is_tcp)
{
	size_t len;
	uint8_t *wire = query_of(name, type, udp_size, &len);
	int code = send_bytes(wire, len, is_tcp);

	free(wire);
	return code;
}

static void expect(const char *name, ldns_rr_type type, int code, int count)
{
	cr_assert_eq(ask_by(name, type, 0, false), code, "%s", name);
	cr_assert_eq(ldns_pkt_ancount(answer), count, "%s", name);
}

Test(dns, a_name_has_each_address_and_each_port_once)
{
	expect("3-copies.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, 2);
	expect("3-COPIES.Service.Blixard", LDNS_RR_TYPE_AAAA, LDNS_RCODE_NOERROR, 1);
	expect("3-copies.service.blixard", LDNS_RR_TYPE_SRV, LDNS_RCODE_NOERROR, 6);
	cr_assert_eq(ldns_pkt_arcount(answer), 3);
	expect("_http._tcp.3-copies.service.blixard", LDNS_RR_TYPE_SRV, LDNS_RCODE_NOERROR, 3);
	cr_assert(ldns_pkt_aa(answer));
}

Test(dns, only_unknown_names_do_not_exist)
{
	expect("0-copies.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, 0);
	cr_assert_eq(ldns_pkt_nscount(answer), 1);
	expect("3-copies.service.blixard", LDNS_RR_TYPE_MX, LDNS_RCODE_NOERROR, 0);
	expect("_tcp.3-copies.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, 0);
	expect("2.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, 0);
	expect("service.blixard", LDNS_RR_TYPE_SOA, LDNS_RCODE_NOERROR, 1);
	expect("other.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_NXDOMAIN, 0);
	expect("3-copies\\000.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_NXDOMAIN, 0);
	expect("broken.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_SERVFAIL, 0);
}

Test(dns, a_name_without_a_record_may_be_another_spelling_or_a_parent)
{
	expect("bIg.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, 2);
	expect("_HTTP._tcp.big.service.blixard", LDNS_RR_TYPE_SRV, LDNS_RCODE_NOERROR, 3);
	expect("prod.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, 0);
	cr_assert_eq(ldns_pkt_nscount(answer), 1);
	expect("_tcp.prod.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_NXDOMAIN, 0);
	expect("unlisted.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_SERVFAIL, 0);
}

Test(dns, only_the_zone_has_a_name_server)
{
	expect("service.blixard", LDNS_RR_TYPE_NS, LDNS_RCODE_NOERROR, 1);
	cr_assert_eq(
		ldns_rr_get_type(ldns_rr_list_rr(ldns_pkt_answer(answer), 0)), LDNS_RR_TYPE_NS);
	expect("service.blixard", LDNS_RR_TYPE_ANY, LDNS_RCODE_NOERROR, 1);
	expect("3-copies.service.blixard", LDNS_RR_TYPE_NS, LDNS_RCODE_NOERROR, 0);
}

Test(dns, an_answer_has_the_do_and_cd_bits_of_its_query)
{
	size_t len;
	uint8_t *wire = query_of("3-copies.service.blixard", LDNS_RR_TYPE_A, 1232, &len);

	for (int bits = 0; bits < 4; bits++) {
		wire[3] = bits & 1 ? LDNS_CD_MASK : 0;
		wire[len - 4] = bits & 2 ? 0x80 : 0; /* the flags of the OPT record */
		cr_assert_eq(send_bytes(wire, len, false), LDNS_RCODE_NOERROR);
		cr_assert_eq(ldns_pkt_cd(answer) + 2 * ldns_pkt_edns_do(answer), bits);
		cr_assert(!ldns_pkt_ad(answer));
	}
	free(wire);
}

Test(dns, other_zones_and_transfers_are_refused)
{
	expect(".", LDNS_RR_TYPE_NS, LDNS_RCODE_REFUSED, 0);
	expect("myservice.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_REFUSED, 0);
	expect("3-copies\\.service.blixard", LDNS_RR_TYPE_A, LDNS_RCODE_REFUSED, 0);
	expect("service.blixard", LDNS_RR_TYPE_AXFR, LDNS_RCODE_REFUSED, 0);
}

Test(dns, a_long_answer_is_cut_to_what_the_client_takes)
{
	static const char name[] = "200-copies.service.blixard";

	cr_assert_eq(ask_by(name, LDNS_RR_TYPE_A, 0, false), LDNS_RCODE_NOERROR);
	cr_assert(ldns_pkt_tc(answer) && answer_len <= 512 && answer_len > 450);
	cr_assert_eq(ask_by(name, LDNS_RR_TYPE_SRV, 4096, false), LDNS_RCODE_NOERROR);
	cr_assert(ldns_pkt_tc(answer) && answer_len <= 1232 && answer_len > 1000);
	cr_assert_eq(ask_by(name, LDNS_RR_TYPE_A, 0, true), LDNS_RCODE_NOERROR);
	cr_assert(!ldns_pkt_tc(answer) && ldns_pkt_ancount(answer) == 199);
}

Test(dns, a_damaged_query_gets_a_valid_answer_or_none)
{
	size_t len;
	uint8_t *wire =
		query_of("_http._tcp.3-copies.service.blixard", LDNS_RR_TYPE_SRV, 1232, &len);

	for (size_t cut = 0; cut < len - 11; cut++) {
		cr_assert_eq(send_bytes(wire, cut, false), cut < 12 ? -1 : LDNS_RCODE_FORMERR,
			"%zu", cut);
	}
	for (size_t bit = 0; bit < 8 * len; bit++) {
		wire[bit / 8] ^= (uint8_t)(1U << bit % 8);
		cr_assert_eq(
			send_bytes(wire, len, false) == -1, LDNS_QR_WIRE(wire) != 0, "%zu", bit);
		wire[bit / 8] ^= (uint8_t)(1U << bit % 8);
	}
	free(wire);
}
