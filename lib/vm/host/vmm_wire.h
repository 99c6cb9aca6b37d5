/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The calls of host/vmm.h as blixard-helper reads and answers them: one line of JSON for the
 * request, any number for the progress, and one for the answer. blixard-helper(8) has the fields.
 * The helper runs as the user of the VMs, so the member checks all that it answers. Pure.
 */
#ifndef BLX_HOST_VMM_WIRE_H
#define BLX_HOST_VMM_WIRE_H

#include "core/base/buf.h"
#include "vm/host/vmm.h"

/* The TCP ports at which a host receives copies. */
struct blx__vmm_ports {
	uint16_t first;
	uint16_t last;
};

/* Reads "FIRST-LAST". BLX_EINVAL. */
int blx__vmm_ports_parse(const char *text, struct blx__vmm_ports *ret_ports, blx_error *error);

const char *blx__vmm_verb_name(enum blx__vmm_verb verb);

/* Appends the line of the request. address is that of this member, "HOST:PORT"; a copy arrives at
 * its host, at one of the ports. BLX_ENOMEM. */
int blx__vmm_put_call(struct blx__buf *buf, const struct blx__vmm_call *call, const char *address,
	struct blx__vmm_ports ports);

/* Reads a line into the result. Returns true if it is the last one, and then sets *error unless the
 * call has succeeded. A line that is not valid is the last one, with BLX_EPROTO. */
bool blx__vmm_get_line(
	const void *line, size_t len, struct blx__vmm_result *result, blx_error *error);

#endif
