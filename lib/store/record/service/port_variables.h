/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a program learns its ports. A service with an "auto" port has a variable for each of its
 * ports, such as BLIXARD_PORT_HTTP. Its definition can refer to one as ${BLIXARD_PORT_HTTP}. Other
 * services have neither. Pure.
 */
#ifndef BLX_RECORD_PORT_VARIABLES_H
#define BLX_RECORD_PORT_VARIABLES_H

#include "core/base/error.h"
#include "store/record/table/structs.h"

#include <stdbool.h>

#define BLX__PORT_VARIABLE_PREFIX "BLIXARD_PORT_"
#define BLX__PORT_VARIABLE_SIZE   (sizeof BLX__PORT_VARIABLE_PREFIX + BLX__PORT_NAME_SIZE)

void blx__port_variable(const char *port, char ret_variable[BLX__PORT_VARIABLE_SIZE]);

/* Returns whether a host could have made this variable. It then needs no line in a host's list. */
bool blx__variable_is_port(const char *variable, const char *value);

/* Copies a string, and replaces its references. The result is never longer, and "to" may be the
 * string or precede it. Returns the address behind the NUL of the result. */
char *blx__ports_expand(const struct blx__service *service, const char *string, char *to);

/* Likewise in place, for the arguments of a command line (table/words.h). The program stays as it
 * is, because the hosts' lists name it. */
void blx__ports_expand_command(const struct blx__service *service, char *words, size_t count);

/* Refuses "auto" for a service whose program could not use it. BLX_EINVAL. */
int blx__auto_ports_check(const char *name, const struct blx__service *service, blx_error *error);

#endif
