/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rules for texts in records that become the name of a file, a bus or an interface on a
 * host. The tables of records refer to these rules. Code that takes such names from
 * elsewhere uses them, too. Pure.
 */
#ifndef BLX_RECORD_NAMES_H
#define BLX_RECORD_NAMES_H

#include "core/base/error.h"

#include <stdbool.h>
#include <stdint.h>

/* A rule for a text field. An empty text is always valid and means "not set". */
struct blx__text_rule {
	bool (*ok)(const char *text);
	const char *must_be;
};

extern const struct blx__text_rule blx__rule_unit;
extern const struct blx__text_rule blx__rule_manager;
extern const struct blx__text_rule blx__rule_address;
extern const struct blx__text_rule blx__rule_mac;
extern const struct blx__text_rule blx__rule_interface;
extern const struct blx__text_rule blx__rule_pin;

/* Returns whether this is a valid name of a systemd unit, such as web.service: letters,
 * digits and ":-_.\@", and a known suffix. It has no slash, space, control byte or '%'. */
bool blx__unit_name_ok(const char *unit);
int blx__unit_name_check(const char *unit, blx_error *error);

/* Returns whether this is "system", "user", or "user:UID". The UID is decimal, without sign,
 * spaces or leading zeros, so that each manager has only one name. An empty name is not
 * valid here. */
bool blx__manager_name_ok(const char *manager);

/* Returns the UID of "user:UID"; -1 for other managers. */
long blx__manager_uid(const char *manager);

/* Parses an IPv4 or IPv6 address of a single host, with or without "/PREFIX". It must be
 * written as inet_ntop() does, so that each address has only one text. ret gets it as IPv6,
 * with IPv4 mapped; ret may be NULL. */
bool blx__ip_parse(const char *text, uint8_t ret[16]);

/* Parses a MAC address of a single interface, like "02:00:5e:10:00:01", in lower case. ret
 * may be NULL. */
bool blx__mac_parse(const char *text, uint8_t ret[6]);

/* Removes a last character that a cut has left incomplete. JSON has no such texts, so the record
 * could not be written. */
void blx__text_cut_whole(char *text);

#endif
