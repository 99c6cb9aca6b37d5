/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a definition asks for its command beside a user: a writable directory, supplementary groups,
 * and the right to bind ports below 1024. The host's list must allow each. Pure.
 */
#ifndef BLX_RECORD_PRIVILEGES_H
#define BLX_RECORD_PRIVILEGES_H

#include "core/base/codec.h"
#include "store/record/table/names.h"
#include "store/record/table/structs.h"

/* Where systemd puts a StateDirectory=. */
#define BLX__STATE_DIR "/var/lib"

/* As the host's list names the field "privileged_ports". */
#define BLX__PORTS_CAPABILITY "CAP_NET_BIND_SERVICE"

/* One name, and no path: the owner of a parent directory could replace it by a link, and systemd
 * would give the link's target to the service's user. */
extern const struct blx__text_rule blx__rule_state_directory;
extern const struct blx__text_rule blx__rule_unix_group;

/* Zeroed: none. */
struct blx__privileges {
	char state_directory[BLX_NAME_SIZE];
	size_t groups_count;
	char groups[BLX__UNIX_GROUPS_MAX][BLX__UNIX_GROUP_SIZE];
	bool privileged_ports;
};

/* of points to that struct or to a service, which has the same members. */
#define BLX__HAS_PRIVILEGES(of)                                                                    \
	((of)->state_directory[0] != '\0' || (of)->groups_count > 0 || (of)->privileged_ports)

void blx__privileges_of(const struct blx__service *service, struct blx__privileges *ret_privileges);

/* Like that, but leaves out each name that is not valid, as a record may have. Unused bytes are
 * zero, so equal results are equal as memory. */
void blx__privileges_valid_of(
	const struct blx__service *service, struct blx__privileges *ret_privileges);

bool blx__privileges_equal(const struct blx__privileges *a, const struct blx__privileges *b);

void blx__privileges_encode(struct blx__buf *buf, const struct blx__privileges *privileges);
/* Fails the reader if a name is not valid. */
void blx__privileges_decode(struct blx__reader *reader, struct blx__privileges *ret_privileges);

/* Continues the CRC-32C of blx__inputs_crc(). Without privileges it returns crc. */
uint32_t blx__privileges_crc(uint32_t crc, const struct blx__service *service);

/* Checks the fields of a definition. BLX_EINVAL. */
int blx__privileges_check(const char *name, const struct blx__service *service, blx_error *error);

#endif
