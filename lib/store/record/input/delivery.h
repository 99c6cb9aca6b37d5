/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inputs of one start (input/inputs.h) with the contents of their sources, as bytes. The agent
 * encodes them, and the driver of the units decodes them, maybe in blixard-agentd. Secrets are
 * still encrypted. The decoder trusts nothing. Pure.
 */
#ifndef BLX_RECORD_DELIVERY_H
#define BLX_RECORD_DELIVERY_H

#include "core/base/codec.h"
#include "store/record/input/inputs.h"
#include "store/record/service/privileges.h"

/* Of all secrets and files of a service. systemd takes 1 MiB of credentials for a unit. */
#define BLX__DELIVERY_SOURCES_BYTES_MAX ((size_t)512 * 1024)
#define BLX__DELIVERY_LEN_MAX           (BLX__DELIVERY_SOURCES_BYTES_MAX + (size_t)16 * 1024)

/* All pointers are borrowed from the bytes. */
struct blx__input {
	enum blx__input_kind kind;
	const char *name;
	const char *text;    /* the value of a variable, or the source of a secret or a file */
	const uint8_t *data; /* the source's value in the store */
	size_t len;
	const char *options; /* input/file_options.h; NULL: it is a variable or a credential */
	bool is_variable;    /* of a secret: the unit also gets it as the variable of that name */
};

struct blx__delivery {
	/* Why the unit cannot start; empty: it can. A unit that runs with its inputs continues. */
	const char *problem;
	bool is_restart_pending; /* so a unit that runs without inputs continues too */
	uint64_t cpu;            /* limits in the units of the record; 0: none */
	uint64_t memory;
	bool has_files;      /* some input has options */
	bool has_secret_env; /* some input is_variable */
	struct blx__privileges privileges;
	/* The name of the signal that follows a change of these. Empty: ExecReload=. NULL: none. */
	const char *reload;
	struct blx__reader inputs; /* for blx__delivery_next() */
};

/* Returns 0, or BLX_ENOENT or BLX_ETOOBIG if a source is missing or too large. BLX_EINVAL: a
 * group has no valid name. */
int blx__delivery_check(
	const struct blx__service *service, const struct blx__tree *tree, blx_error *error);

void blx__delivery_encode(
	struct blx__buf *buf, const struct blx__service *service, const struct blx__tree *tree);

/* Checks all inputs. BLX_EPROTO. */
int blx__delivery_decode(const void *data, size_t len, struct blx__delivery *ret_delivery);

/* Takes the next input from a copy of delivery->inputs. False: there is none. */
bool blx__delivery_next(struct blx__reader *inputs, struct blx__input *ret_input);

#endif
