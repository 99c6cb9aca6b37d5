/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_links.h"

#include "ops/base/json.h"

#include <stdio.h>

/* What IP and ICMP add to the data of a ping. */
#define PING_IPV4_BYTES 28
#define PING_IPV6_BYTES 48

#define HOST_SIZE       256

const json_t *blx__link_fault_of(const json_t *status, const char *from, const char *to)
{
	const json_t *faults = json_object_get(status, "link_faults");

	for (size_t i = 0; i < json_array_size(faults); i++) {
		const json_t *fault = json_array_get(faults, i);

		if (blx__field_is(fault, "from", from) && blx__field_is(fault, "to", to)) {
			return fault;
		}
	}
	return NULL;
}

bool blx__link_drops_large(const json_t *status, const char *a, const char *b)
{
	return blx__field_is(blx__link_fault_of(status, a, b), "fault", "mtu") ||
	       blx__field_is(blx__link_fault_of(status, b, a), "fault", "mtu");
}

/* Returns the member's address without its port and its brackets. */
static const char *host_of(const json_t *status, const char *name, char ret_host[HOST_SIZE])
{
	const json_t *members = json_object_get(status, "members");

	for (size_t i = 0; i < json_array_size(members); i++) {
		const char *address = blx__field_string(json_array_get(members, i), "address");
		const char *port = strrchr(address, ':');
		int bracket = address[0] == '[';

		if (blx__field_is(json_array_get(members, i), "name", name) && port != NULL) {
			(void)snprintf(ret_host, HOST_SIZE, "%.*s",
				(int)(port - address) - 2 * bracket, address + bracket);
			return ret_host;
		}
	}
	return name;
}

static void add_loss(struct exam *exam, const json_t *fault, const json_t *back)
{
	char more[64] = "";

	if (back != NULL) {
		(void)snprintf(more, sizeof more, ", and about %.0f %% in the other direction",
			blx__field_number(back, "loss_percent"));
	}
	blx__exam_add(exam, WARNING, LINK_LOSS,
		"the link from %s to %s loses about %.0f %% of its packets%s",
		blx__field_string(fault, "from"), blx__field_string(fault, "to"),
		blx__field_number(fault, "loss_percent"), more);
}

static void add_black_hole(struct exam *exam, const json_t *fault, const json_t *back)
{
	const char *from = blx__field_string(fault, "from");
	const char *to = blx__field_string(fault, "to");
	const char *other = strcmp(to, exam->own) == 0 ? from : to;
	bool is_ipv6 = blx__field_number(fault, "ip_version") == 6;
	bool is_unseen = strcmp(to, exam->own) == 0 || strcmp(from, exam->own) == 0;
	double bytes = blx__field_number(fault, "packet_bytes");
	char size[24];

	(void)snprintf(
		size, sizeof size, "%.0f", bytes - (is_ipv6 ? PING_IPV6_BYTES : PING_IPV4_BYTES));
	exam->about.size = size;
	exam->about.family = is_ipv6 ? "6" : "4";
	blx__exam_add(exam, WARNING, LINK_MTU,
		"the link from %s to %s drops packets of %.0f bytes%s, and carries small ones: "
		"each large message blocks it%s%s",
		from, to, bytes, back != NULL ? " in both directions" : "",
		is_unseen ? ", so the doctor has not read the metrics of " : "",
		is_unseen ? other : "");
}

/* The two directions of a link make one finding if they have the same fault. */
void blx__findings_check_link_faults(struct exam *exam)
{
	const json_t *faults = json_object_get(exam->status, "link_faults");
	char host[HOST_SIZE];

	for (size_t i = 0; i < json_array_size(faults); i++) {
		const json_t *fault = json_array_get(faults, i);
		const char *kind = blx__field_string(fault, "fault");
		const char *sender = blx__field_string(fault, "from");
		const char *receiver = blx__field_string(fault, "to");
		const json_t *back = blx__link_fault_of(exam->status, receiver, sender);
		bool is_loss = strcmp(kind, "loss") == 0;

		back = blx__field_is(back, "fault", kind) ? back : NULL;
		if ((is_loss || strcmp(kind, "mtu") == 0) &&
			(back == NULL || strcmp(sender, receiver) < 0)) {
			exam->about.node = sender;
			exam->about.host = host_of(exam->status, receiver, host);
			(is_loss ? add_loss : add_black_hole)(exam, fault, back);
		}
	}
}
