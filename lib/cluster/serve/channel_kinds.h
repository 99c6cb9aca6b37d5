/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kinds of channels: the right that each needs, and the request that it sends to
 * blixard-helper. The member composes that request from the records of its replica. A client
 * therefore chooses neither a verb nor a unit or a path. Loop thread only.
 */
#ifndef BLX_SERVE_CHANNEL_KINDS_H
#define BLX_SERVE_CHANNEL_KINDS_H

#include "core/base/subject.h"
#include "store/record/cluster/acl.h"
#include "store/request/channel.h"

#include <stdbool.h>

struct blx__group;

struct blx__channel_row {
	const char *what; /* for messages: "open the console of" */
	const char *verb; /* of the helper */
	enum blx__right right;
	bool is_of_logs; /* uses the socket for logs, not the one for VMs */
	bool is_logged;  /* the log names the subject that opens it */
	/* The client may write. A VM has one such channel of each kind at a member, so that the
	 * channel of a dead client does not block the next client. */
	bool is_two_way;
	bool is_shared;     /* but of this kind, a service may have several */
	uint32_t idle_ms;   /* after which it ends; 0: BLX__CHANNELS_IDLE_MS */
	bool needs_rest;    /* ends as soon as its request could no longer be composed */
	const char *socket; /* of its helper; NULL: one that the options of the member name */
};

/* Returns NULL for a kind that this version does not know. */
const struct blx__channel_row *blx__channel_row(uint8_t kind);

/* Checks whether the subject may have the channel now: BLX_EPERM. The kind must be known. */
int blx__channel_permit(struct blx__group *group, const struct blx__channel_spec *spec,
	const struct blx__subject *subject, blx_error *error);

/* Appends the request for the helper, with its newline. BLX_ENOENT: the record does not exist.
 * BLX_ECONFLICT: its state does not allow the channel. BLX_EINVAL, BLX_ENOMEM. */
int blx__channel_compose(struct blx__group *group, const struct blx__channel_spec *spec,
	struct blx__buf *line, blx_error *error);

/* Adds who has opened the channel to a composed request, for a helper that logs it. BLX_ENOMEM. */
int blx__channel_sign(struct blx__buf *line, const char *subject, const char *origin);

#endif
