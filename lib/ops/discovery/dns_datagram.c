/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/dns_datagram.h"

#include <string.h>

bool blx__dns_datagram_receive(int fd, struct dns_datagram *ret_datagram)
{
	struct dns_envelope *envelope = &ret_datagram->envelope;
	struct iovec bytes = {.iov_base = ret_datagram->query, .iov_len = DNS_QUERY_MAX};
	struct msghdr message = {.msg_name = &envelope->peer,
		.msg_namelen = sizeof envelope->peer,
		.msg_iov = &bytes,
		.msg_iovlen = 1,
		.msg_control = envelope->control,
		.msg_controllen = sizeof envelope->control};
	ssize_t len;

	memset(envelope, 0, sizeof *envelope);
	len = recvmsg(fd, &message, 0);
	if (len < 0) {
		return false;
	}
	envelope->peer_len = message.msg_namelen;
	envelope->control_len = message.msg_controllen;
	ret_datagram->len = (size_t)len;
	return true;
}

void blx__dns_datagram_answer(
	int fd, struct dns_envelope *envelope, const uint8_t *answer, size_t len)
{
	struct iovec bytes = {.iov_base = (void *)(uintptr_t)answer, .iov_len = len};
	struct msghdr message = {.msg_name = &envelope->peer,
		.msg_namelen = envelope->peer_len,
		.msg_iov = &bytes,
		.msg_iovlen = 1,
		.msg_control = envelope->control,
		.msg_controllen = envelope->control_len};

	(void)sendmsg(fd, &message, 0);
}

/* The socket asks for one kind of control message only. */
union dns_address blx__dns_datagram_target(const struct dns_envelope *envelope)
{
	const uint8_t *info = envelope->control + CMSG_LEN(0);
	union dns_address target;

	memset(&target, 0, sizeof target);
	target.any.sa_family = envelope->peer.any.sa_family;
	if (target.any.sa_family == AF_INET) {
		memcpy(&target.v4.sin_addr, info + offsetof(struct in_pktinfo, ipi_addr),
			sizeof target.v4.sin_addr);
	} else {
		memcpy(&target.v6.sin6_addr, info + offsetof(struct in6_pktinfo, ipi6_addr),
			sizeof target.v6.sin6_addr);
	}
	return target;
}
