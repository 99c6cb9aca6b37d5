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
	const char *kind;          /* one of its things, in a plan */
	const char *directory;     /* where the store has them */
	int record;                /* enum blx_record_kind; -1: plain values */
	const char *const *fields; /* that define a record; ends with NULL */
};

#define SECTIONS 3
extern const struct section sections[SECTIONS];

/*
 * Reads and checks the file. *ret_desired has the same form, and the caller owns it. A setting is a
 * text or null. A record has the fields of the file, written as the library writes them.
 *
 * Returns 0, or BLX_EINVAL or BLX_ENOMEM and a fault that names the line or the thing.
 */
int desired_parse(
	const char *text, size_t len, json_t **ret_desired, char fault[DESIRED_FAULT_SIZE]);

/* Sets *ret_whole to the record with every field of its kind. Returns a code and a fault. */
int desired_whole(
	int kind, const json_t *record, json_t **ret_whole, char fault[DESIRED_FAULT_SIZE]);

/* Removes the empty fields from the items of a list, such as "networks". Leaves other values. */
void desired_drop_empty(json_t *list);

/* Writes a fault, and returns the code. */
__attribute__((format(printf, 3, 4))) int desired_refuse(
	char fault[DESIRED_FAULT_SIZE], int code, const char *format, ...);

#endif
