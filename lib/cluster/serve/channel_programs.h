/* SPDX-License-Identifier: Apache-2.0 */
/* The channels that carry a program. Unlike the other kinds, they need no record. */
#ifndef BLX_SERVE_CHANNEL_PROGRAMS_H
#define BLX_SERVE_CHANNEL_PROGRAMS_H

#include "store/machine/access/rights.h"
#include "store/request/channel.h"

/* Checks the right of the subject that has this pass. BLX_EPERM, BLX_EINVAL. */
int blx__channel_program_permit(const struct blx__pass *pass, const struct blx__channel_spec *spec,
	const struct blx__subject *subject, blx_error *error);

/* Appends the request for the helper, with its newline. BLX_ENOMEM. */
int blx__channel_program_compose(
	const struct blx__channel_spec *spec, struct blx__buf *line, blx_error *error);

#endif
