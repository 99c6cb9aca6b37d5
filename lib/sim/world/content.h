/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bytes of one page of a virtual disk. A batch of the log or a page of a small snapshot is
 * nearly all zeros, so the sectors of zeros at both ends take no memory. A content never changes.
 */
#ifndef BLX_SIM_CONTENT_H
#define BLX_SIM_CONTENT_H

#include <stddef.h>
#include <stdint.h>

struct sim_content;

/* Returns a copy of SIM_PAGE bytes. NULL stands for zeros. */
struct sim_content *sim_content_create(const uint8_t *bytes);
void sim_content_destroy(struct sim_content *content);

void sim_content_read(const struct sim_content *content, uint8_t *to, size_t len, size_t offset);

#endif
