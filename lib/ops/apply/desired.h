/* SPDX-License-Identifier: Apache-2.0 */
/* The file of "apply": the services, VMs and settings as they are to be. Pure. */
#ifndef BLX_DESIRED_H
#define BLX_DESIRED_H

#include <jansson.h>
#include <stddef.h>

#define DESIRED_FAULT_SIZE 256

/* A part of the file. */
struct section {
	const char *name;
	const char *kind;      /* one of its things, in a plan */
	const char *directory; /* where the store has them */
	int record;            /* enum blx_record_kind; -1: plain values */
};

#define SECTIONS 3
extern const struct section blx__apply_sections[SECTIONS];

/*
 * Reads and checks the file. *ret_desired has the same form, and the caller owns it. A setting is a
 * text or null. Of a record only the names of the fields are checked.
 *
 * Returns 0, or BLX_EINVAL or BLX_ENOMEM and a fault that names the line or the thing.
 */
int blx__desired_parse(
	const char *text, size_t len, json_t **ret_desired, char fault[DESIRED_FAULT_SIZE]);

/* Writes a fault, and returns the code. */
__attribute__((format(printf, 3, 4))) int blx__desired_refuse(
	char fault[DESIRED_FAULT_SIZE], int code, const char *format, ...);

#endif
