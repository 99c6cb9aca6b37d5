/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds out whether a service runs with the secrets and files that the store has now. Its record
 * says so too, but only after its host has noticed the change.
 */
#ifndef BLX_APPLY_SOURCES_H
#define BLX_APPLY_SOURCES_H

#include <blixard/client.h>
#include <jansson.h>
#include <stdbool.h>

struct sources {
	blx_client *client; /* borrowed; NULL: there is no cluster, and nothing has changed */
	uint32_t timeout_ms;
	json_t *secrets; /* owned; the records that were read, by name; NULL: none yet */
};

/* Finds what inputs_digest of the service would be after a start. 0: a source is missing, or the
 * client may not read it. */
int blx__sources_digest_read(struct sources *sources, const json_t *service, int64_t *ret_digest);

/* Sets *ret_have to false if a source is missing, or the client may not read it. */
int blx__sources_have_changed(struct sources *sources, const json_t *service, bool *ret_have);

void blx__sources_finish(struct sources *sources);

#endif
