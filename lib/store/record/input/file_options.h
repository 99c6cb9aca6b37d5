/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The secrets and files that a credential cannot serve. A credential is readable only by the user
 * that systemd starts the unit as, and never changes. So a secret or file with an entry in
 * "file_options" (base/file_form.h) goes to a directory of the host instead, which the unit finds
 * in the variable BLIXARD_FILES. With "reload", all of them do. Pure.
 */
#ifndef BLX_RECORD_FILE_OPTIONS_H
#define BLX_RECORD_FILE_OPTIONS_H

#include "core/base/file_form.h"
#include "store/record/table/dict.h"
#include "store/record/table/structs.h"

#define BLX__FILES_VARIABLE "BLIXARD_FILES"

extern const struct blx__dict_rule blx__rule_file_options;
extern const struct blx__text_rule blx__rule_reload_signal;

enum blx__reload_signal { BLX__SIGNAL_HUP, BLX__SIGNAL_USR1, BLX__SIGNAL_USR2 };

/* Takes a name with or without "SIG". -1: it is none of these. */
int blx__reload_signal_of(const char *name);

/* Returns "reload" of a delivery (input/delivery.h). */
const char *blx__service_reload(const struct blx__service *service);

/* Returns whether some secret or file goes to the directory. */
static inline bool blx__service_has_files_dir(const struct blx__service *service)
{
	return service->file_options[0] != '\0' || service->reload;
}

bool blx__service_has_templates(const struct blx__service *service);

/* Returns the options of a secret or file, which may be empty. NULL: it is a credential. */
const char *blx__file_options_of(const struct blx__service *service, const char *name);

/* Continues the CRC-32C of blx__inputs_crc(). Without such a directory it returns crc. */
uint32_t blx__file_options_crc(uint32_t crc, const struct blx__service *service);

/* Checks the fields against the secrets and files. BLX_EINVAL. */
int blx__file_options_check(const char *name, const struct blx__service *service, blx_error *error);

#endif
