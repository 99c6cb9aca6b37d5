/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/dns_answer.h"

#include "ops/discovery/dns_names.h"

#include <blixard/blixard.h>
#include <ldns/ldns.h>
#include <string.h>

#define ZONE      "service.blixard."
#define NAME_SIZE 256
#define UDP_PLAIN 512
#define UDP_MAX   1232 /* fits the least MTU of IPv6 */
#define TCP_MAX   65535

/* The least size of an address record. */
#define RECORD_MIN 16

/* The upper bits of the code BADVERS, which are in the OPT record. */
#define EDNS_BADVERS 1

struct reply {
	const struct dns_source *source;
	const ldns_rr *question;
	size_t turn;
	size_t size_max;
	ldns_pkt *packet;
	json_t *seen;    /* the records in it, because copies may share an address */
	bool has_failed; /* out of memory, or a host name cannot be resolved */
};

/* ---- records -------------------------------------------------------------------- */

/* Returns whether the reply lacks the record that these stand for, and notes it. */
static bool is_new(
	struct reply *reply, const char *name, ldns_rr_type type, const void *bytes, size_t len)
{
	char key[NAME_SIZE + 64];
	int at = snprintf(key, sizeof key, "%.*s %d ", NAME_SIZE, name, (int)type);
	size_t count = json_object_size(reply->seen);

	for (size_t i = 0; i < len; i++) {
		at += snprintf(
			key + at, sizeof key - (size_t)at, "%02x", ((const uint8_t *)bytes)[i]);
	}
	reply->has_failed |= json_object_set_new_nocheck(reply->seen, key, json_null()) != 0;
	return json_object_size(reply->seen) > count;
}

/* Takes the fields, of which any may be NULL. */
static void record_add(struct reply *reply, ldns_pkt_section section, const ldns_rdf *owner,
	ldns_rr_type type, ldns_rdf **fields, size_t count)
{
	ldns_rr *record = ldns_rr_new();
	ldns_rdf *name = record != NULL && owner != NULL ? ldns_rdf_clone(owner) : NULL;
	bool ok = name != NULL;

	if (ok) {
		ldns_rr_set_owner(record, name);
		ldns_rr_set_type(record, type);
		ldns_rr_set_ttl(record, 0);
	}
	for (size_t i = 0; i < count; i++) {
		ok = ok && fields[i] != NULL && ldns_rr_push_rdf(record, fields[i]);
		if (!ok) {
			ldns_rdf_deep_free(fields[i]);
		}
	}
	if (!ok || !ldns_pkt_push_rr(reply->packet, section, record)) {
		ldns_rr_free(record);
		reply->has_failed = true;
	}
}

static ldns_rdf *int32_of(uint32_t number)
{
	return ldns_native2rdf_int32(LDNS_RDF_TYPE_INT32, number);
}

static ldns_rdf *int16_of(uint32_t number)
{
	return ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, (uint16_t)number);
}

/* Its last field is the time for which a negative answer may be cached. */
static void soa_add(struct reply *reply, ldns_pkt_section section)
{
	ldns_rdf *zone = ldns_dname_new_frm_str(ZONE);
	ldns_rdf *fields[] = {ldns_dname_new_frm_str(ZONE),
		ldns_dname_new_frm_str("nobody.invalid."), int32_of(1), int32_of(3600),
		int32_of(600), int32_of(86400), int32_of(0)};

	record_add(
		reply, section, zone, LDNS_RR_TYPE_SOA, fields, sizeof fields / sizeof(ldns_rdf *));
	ldns_rdf_deep_free(zone);
}

/* Each member serves the zone itself, so the zone is its own server, as in RFC 6303, section 3. */
static void ns_add(struct reply *reply)
{
	ldns_rdf *server = ldns_dname_new_frm_str(ZONE);

	record_add(reply, LDNS_SECTION_ANSWER, ldns_rr_owner(reply->question), LDNS_RR_TYPE_NS,
		&server, 1);
}

/* Returns false if the host's name cannot be resolved now. */
static bool address_add(struct reply *reply, ldns_pkt_section section, const ldns_rdf *owner,
	ldns_rr_type type, const blx_endpoint *one)
{
	const char *name = section == LDNS_SECTION_ANSWER ? "" : one->instance;
	bool is_v4 = type == LDNS_RR_TYPE_A;
	uint8_t ip[16];
	int rv = reply->source->host(
		reply->source->data, one->address, is_v4 ? AF_INET : AF_INET6, ip);

	if (rv == 0 && is_new(reply, name, type, ip, is_v4 ? 4 : 16)) {
		ldns_rdf *field = is_v4 ? ldns_rdf_new_frm_data(LDNS_RDF_TYPE_A, 4, ip)
					: ldns_rdf_new_frm_data(LDNS_RDF_TYPE_AAAA, 16, ip);

		record_add(reply, section, owner, type, &field, 1);
	}
	return rv == 0 || rv == BLX_ENOENT;
}

static void srv_add(struct reply *reply, const blx_endpoint *one)
{
	char name[NAME_SIZE];
	ldns_rdf *target;

	if (!is_new(reply, one->instance, LDNS_RR_TYPE_SRV, &one->port, sizeof one->port)) {
		return;
	}
	(void)snprintf(name, sizeof name, "%s." ZONE, one->instance);
	target = ldns_dname_new_frm_str(name);
	record_add(reply, LDNS_SECTION_ANSWER, ldns_rr_owner(reply->question), LDNS_RR_TYPE_SRV,
		(ldns_rdf *[]){int16_of(1), int16_of(1), int16_of(one->port),
			ldns_dname_new_frm_str(name)},
		4);
	(void)address_add(reply, LDNS_SECTION_ADDITIONAL, target, LDNS_RR_TYPE_A, one);
	(void)address_add(reply, LDNS_SECTION_ADDITIONAL, target, LDNS_RR_TYPE_AAAA, one);
	ldns_rdf_deep_free(target);
}

/* port_name NULL: all ports, and the name has addresses. */
static void endpoints_add(struct reply *reply, const blx_endpoints *all, const char *port_name)
{
	const ldns_rdf *owner = ldns_rr_owner(reply->question);
	ldns_rr_type type = ldns_rr_get_type(reply->question);
	size_t count = blx_endpoints_count(all);
	bool is_resolved = true;

	if (type == LDNS_RR_TYPE_ANY) { /* one set is enough: RFC 8482 */
		type = port_name != NULL ? LDNS_RR_TYPE_SRV : LDNS_RR_TYPE_A;
	}
	for (size_t i = 0;
		i < count && ldns_pkt_ancount(reply->packet) <= reply->size_max / RECORD_MIN; i++) {
		blx_endpoint one = blx__endpoint_at(all, (reply->turn + i) % count);

		if (type == LDNS_RR_TYPE_SRV && one.port != 0 &&
			(port_name == NULL || strcmp(port_name, one.port_name) == 0)) {
			srv_add(reply, &one);
		} else if (port_name == NULL &&
			   (type == LDNS_RR_TYPE_A || type == LDNS_RR_TYPE_AAAA)) {
			is_resolved &= address_add(reply, LDNS_SECTION_ANSWER, owner, type, &one);
		}
	}
	reply->has_failed |= !is_resolved && ldns_pkt_ancount(reply->packet) == 0;
}

/* ---- names ---------------------------------------------------------------------- */

/* Writes the name in lower case, with a dot after each label. A byte that no name of ours has
 * becomes "?". */
static void name_read(const ldns_rdf *owner, char ret_name[NAME_SIZE])
{
	const uint8_t *wire = ldns_rdf_data(owner);
	size_t size = ldns_rdf_size(owner);
	size_t dot = size > 0 ? wire[0] + 1U : 0;
	size_t len = 0;

	for (size_t at = 1; at < size && len < NAME_SIZE - 1; at++) {
		int byte = wire[at] >= 'A' && wire[at] <= 'Z' ? wire[at] - 'A' + 'a' : wire[at];

		if (at == dot) {
			dot += wire[at] + 1U;
			ret_name[len++] = '.';
		} else {
			ret_name[len++] =
				(char)(byte != 0 && byte != '.' && strchr(DNS_NAME_CHARS, byte)
						? byte
						: '?');
		}
	}
	ret_name[len] = '\0';
}

/* The record with the name in lower case comes before those with capitals. Sets *ret_endpoints to
 * NULL if the name only has others below it. */
static int name_find(
	const struct dns_source *source, const char *name, const blx_endpoints **ret_endpoints)
{
	const char *spelling = NULL;
	int rv;

	if (strlen(name) >= BLX_NAME_SIZE || strchr(name, '?') != NULL) {
		return BLX_ENOENT;
	}
	rv = source->endpoints(source->data, name, ret_endpoints);
	if (rv != BLX_ENOENT) {
		return rv;
	}
	*ret_endpoints = NULL;
	rv = source->spelling(source->data, name, &spelling);
	return rv == 0 && spelling != NULL
		       ? source->endpoints(source->data, spelling, ret_endpoints)
		       : rv;
}

/* text is relative to the zone. A name that only has others below it must exist: RFC 8020. */
/* Adds the extended error "Stale Answer" (RFC 8914), if the query has EDNS. */
static void stale_mark(struct reply *reply)
{
	static const uint8_t option[] = {0, 15, 0, 2, 0, 3}; /* its code, its length, the error */

	if (ldns_pkt_edns(reply->packet)) {
		ldns_pkt_set_edns_data(reply->packet,
			ldns_rdf_new_frm_data(LDNS_RDF_TYPE_UNKNOWN, sizeof option, option));
	}
}

static ldns_pkt_rcode name_answer(struct reply *reply, char *text)
{
	char *dot = strchr(text, '.');
	const char *name = text;
	const char *port_name = NULL;
	const blx_endpoints *all = NULL;
	int rv;

	if (text[0] == '_' && dot != NULL && blx__dns_name_after_protocol(dot + 1) != NULL) {
		*dot = '\0';
		port_name = text + 1;
		name = blx__dns_name_after_protocol(dot + 1);
	} else if (blx__dns_name_after_protocol(text) != NULL) {
		port_name = "";
		name = blx__dns_name_after_protocol(text);
	}
	rv = name_find(reply->source, name, &all);
	if (rv == 0 && all != NULL) {
		endpoints_add(reply, all, port_name);
		if (all->is_outdated) {
			stale_mark(reply);
		}
	} else if (rv == 0 && port_name != NULL) {
		rv = BLX_ENOENT; /* only a service has ports */
	}
	if (rv == 0 || (rv == BLX_ENOENT && name[strspn(name, "0123456789")] == '\0')) {
		return LDNS_RCODE_NOERROR; /* a number is above the names of copies */
	}
	return rv == BLX_ENOENT || rv == BLX_EINVAL ? LDNS_RCODE_NXDOMAIN : LDNS_RCODE_SERVFAIL;
}

/* name is of name_read(). */
static bool is_in_zone(const char *name)
{
	size_t len = strlen(name) > strlen(ZONE) ? strlen(name) - strlen(ZONE) : 0;

	return strcmp(name + len, ZONE) == 0 && (len == 0 || name[len - 1] == '.');
}

static ldns_pkt_rcode question_answer(struct reply *reply)
{
	ldns_rr_type type = ldns_rr_get_type(reply->question);
	ldns_pkt_rcode code = LDNS_RCODE_NOERROR;
	char name[NAME_SIZE];
	size_t len;

	name_read(ldns_rr_owner(reply->question), name);
	if (ldns_rr_get_class(reply->question) != LDNS_RR_CLASS_IN || type == LDNS_RR_TYPE_AXFR ||
		type == LDNS_RR_TYPE_IXFR || !is_in_zone(name)) {
		return LDNS_RCODE_REFUSED;
	}
	len = strlen(name) - strlen(ZONE);
	if (len > 0) {
		name[len - 1] = '\0';
		code = name_answer(reply, name);
	} else if (type == LDNS_RR_TYPE_SOA || type == LDNS_RR_TYPE_ANY) {
		soa_add(reply, LDNS_SECTION_ANSWER);
	} else if (type == LDNS_RR_TYPE_NS) {
		ns_add(reply);
	}
	if (reply->has_failed || code == LDNS_RCODE_SERVFAIL) {
		return LDNS_RCODE_SERVFAIL;
	}
	if (ldns_pkt_ancount(reply->packet) == 0) {
		soa_add(reply, LDNS_SECTION_AUTHORITY);
	}
	ldns_pkt_set_aa(reply->packet, true);
	return code;
}

/* ---- messages ------------------------------------------------------------------- */

static ldns_pkt_rcode query_answer(struct reply *reply, const ldns_pkt *query, bool is_tcp)
{
	size_t offered = ldns_pkt_edns_udp_size(query);
	ldns_rr *question;

	if (ldns_pkt_edns(query)) {
		ldns_pkt_set_edns_udp_size(reply->packet, UDP_MAX);
		ldns_pkt_set_edns_do(reply->packet, ldns_pkt_edns_do(query)); /* RFC 3225, 3 */
	}
	if (!is_tcp && offered > UDP_PLAIN) {
		reply->size_max = offered < UDP_MAX ? offered : UDP_MAX;
	}
	if (ldns_pkt_get_opcode(query) != LDNS_PACKET_QUERY) {
		return LDNS_RCODE_NOTIMPL;
	}
	if (ldns_rr_list_rr_count(ldns_pkt_question(query)) != 1) {
		return LDNS_RCODE_FORMERR;
	}
	reply->question = ldns_rr_list_rr(ldns_pkt_question(query), 0);
	question = ldns_rr_clone(reply->question);
	if (question == NULL || !ldns_pkt_push_rr(reply->packet, LDNS_SECTION_QUESTION, question)) {
		ldns_rr_free(question);
		return LDNS_RCODE_SERVFAIL;
	}
	if (ldns_pkt_edns_version(query) != 0) {
		ldns_pkt_set_edns_extended_rcode(reply->packet, EDNS_BADVERS);
		return LDNS_RCODE_NOERROR;
	}
	return question_answer(reply);
}

static void section_cut(struct reply *reply, ldns_pkt_section section, size_t count)
{
	ldns_rr_list *records = section == LDNS_SECTION_ANSWER ? ldns_pkt_answer(reply->packet)
							       : ldns_pkt_additional(reply->packet);

	while (ldns_rr_list_rr_count(records) > count) {
		ldns_rr_free(ldns_rr_list_pop_rr(records));
	}
	ldns_pkt_set_section_count(reply->packet, section, (uint16_t)count);
}

/* Drops the additional records and then answers, until the message fits. */
static uint8_t *reply_encode(struct reply *reply, bool is_tcp, size_t *ret_len)
{
	for (;;) {
		size_t count = ldns_pkt_ancount(reply->packet);
		uint8_t *wire = NULL;

		if (ldns_pkt2wire(&wire, reply->packet, ret_len) != LDNS_STATUS_OK) {
			return NULL;
		}
		if (*ret_len <= reply->size_max || count == 0) {
			return wire;
		}
		free(wire);
		if (ldns_pkt_arcount(reply->packet) > 0) {
			section_cut(reply, LDNS_SECTION_ADDITIONAL, 0);
		} else {
			section_cut(reply, LDNS_SECTION_ANSWER, count * reply->size_max / *ret_len);
			ldns_pkt_set_tc(reply->packet, !is_tcp);
		}
	}
}

bool blx__dns_is_foreign(const uint8_t *query, size_t len)
{
	size_t at = LDNS_HEADER_SIZE;
	char name[NAME_SIZE];
	ldns_rdf *owner;

	if (len < LDNS_HEADER_SIZE || LDNS_QR_WIRE(query) || LDNS_QDCOUNT(query) != 1 ||
		ldns_wire2dname(&owner, query, len, &at) != LDNS_STATUS_OK) {
		return false;
	}
	name_read(owner, name);
	ldns_rdf_deep_free(owner);
	return !is_in_zone(name);
}

uint8_t *blx__dns_answer(const struct dns_source *source, const uint8_t *query, size_t len,
	bool is_tcp, size_t turn, size_t *ret_len)
{
	struct reply reply = {
		.source = source, .turn = turn, .size_max = is_tcp ? TCP_MAX : UDP_PLAIN};
	ldns_pkt *parsed = NULL;
	uint8_t *wire;

	/* An answer to an answer could start an endless exchange. */
	if (len < LDNS_HEADER_SIZE || LDNS_QR_WIRE(query) ||
		(reply.packet = ldns_pkt_new()) == NULL) {
		return NULL;
	}
	reply.seen = json_object();
	ldns_pkt_set_id(reply.packet, LDNS_ID_WIRE(query));
	ldns_pkt_set_qr(reply.packet, true);
	ldns_pkt_set_opcode(reply.packet, LDNS_OPCODE_WIRE(query));
	ldns_pkt_set_rd(reply.packet, LDNS_RD_WIRE(query));
	ldns_pkt_set_cd(reply.packet, LDNS_CD_WIRE(query)); /* RFC 4035, 3.1.6 */
	ldns_pkt_set_rcode(reply.packet, ldns_wire2pkt(&parsed, query, len) == LDNS_STATUS_OK
						 ? query_answer(&reply, parsed, is_tcp)
						 : LDNS_RCODE_FORMERR);
	wire = reply_encode(&reply, is_tcp, ret_len);
	json_decref(reply.seen);
	ldns_pkt_free(parsed);
	ldns_pkt_free(reply.packet);
	return wire;
}
