/* SPDX-License-Identifier: Apache-2.0 */
/* Returns the meaning of a libraft status. libraft's own raft_strerror() returns "unknown
 * error" for some, including a full disk. */
#ifndef BLX_RAFT_TEXT_H
#define BLX_RAFT_TEXT_H

const char *blx__raft_text(int status);

#endif
