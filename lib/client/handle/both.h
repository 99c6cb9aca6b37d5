/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A handle with the credentials of two clusters, of which one follows the other. It uses the
 * primary of the highest epoch that it has seen.
 *
 * A thread asks both clusters for their roles, through handles of its own. It stores the epoch of a
 * primary in its credentials, so that a later process does not go back either. remote.h says what a
 * move means for requests.
 */
#ifndef BLX_CLIENT_BOTH_H
#define BLX_CLIENT_BOTH_H

#include <blixard/client.h>

/* As blx__client_remote_open(), for opts->credentials and opts->other_credentials. */
int blx__both_open(const blx_client_opts *opts, blx_client **ret_client, blx_error *error);

#endif
