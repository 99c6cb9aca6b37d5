/* SPDX-License-Identifier: Apache-2.0 */
/* What a client learns about the secrets and files of a deployment (deployment/binding.h). */
#ifndef BLX_API_DEPLOYMENT_INPUTS_H
#define BLX_API_DEPLOYMENT_INPUTS_H

#include "store/record/deployment/binding.h"

#include <blixard/client.h>

/* Returns the path of the first source whose note has the flag, borrowed; NULL: there is none. */
const char *blx__deployment_input_with(const struct blx__deployment *record, const char *flag);

/* Adds outdated_inputs, missing_inputs and unkept_inputs to a status, and takes that. NULL: status
 * is NULL, or out of memory. */
json_t *blx__deployment_add_inputs(const struct blx__deployment *record, json_t *status);

/* Returns the paths of the sources that the version has changed. NULL: out of memory. */
json_t *blx__version_changed_inputs(const struct blx__version *version);

/* Writes why the version has failed, with the sources that it has changed. Empty: it has not. */
#define BLX__FAILURE_SIZE (BLX__DETAIL_MAX + 128)
void blx__version_failure(const struct blx__version *version, char ret_text[BLX__FAILURE_SIZE]);

/* Returns BLX__AWAIT_PENDING, with the reason in error, while a put of a secret or a file has yet
 * to get its version. A source that the client may not read counts once the leader has seen it. */
int blx__deployment_check_puts(const struct blx__deployment *record, const char *name,
	blx_client *client, uint64_t until_ns, blx_error *error);

#endif
