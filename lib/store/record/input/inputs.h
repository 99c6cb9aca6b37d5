/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inputs of a service: what its unit gets before each start. The fields "env" and "enforce"
 * have their values in the record. "secrets" and "files" name sources, which are keys below
 * /:secrets and /:files. Every host has those in its replica, also with shards. Pure.
 */
#ifndef BLX_RECORD_INPUTS_H
#define BLX_RECORD_INPUTS_H

#include "store/kv/path.h"
#include "store/kv/tree.h"
#include "store/record/table/dict.h"
#include "store/record/table/structs.h"

#define BLX__FILES_DIR   ":files"

#define BLX__ENV_MAX     128
#define BLX__SOURCES_MAX 32 /* of each kind */

extern const struct blx__dict_rule blx__rule_env;
extern const struct blx__dict_rule blx__rule_secrets;
extern const struct blx__dict_rule blx__rule_files;

/* The numbers go to blixard-agentd. */
enum blx__input_kind { BLX__INPUT_ENV = 1, BLX__INPUT_SECRET = 2, BLX__INPUT_FILE = 3 };

/* Returns the amount of "cpu" or "memory" if the service enforces it, else 0. */
int64_t blx__service_limit(const struct blx__service *service, const char *resource);

static inline bool blx__service_has_sources(const struct blx__service *service)
{
	return service->secrets[0] != '\0' || service->files[0] != '\0';
}

bool blx__service_has_inputs(const struct blx__service *service);

/* Returns whether "secret_env" has the name of that secret. */
bool blx__secret_is_variable(const struct blx__service *service, const char *name);

/* Continues a CRC-32C over the inputs in the record. Without inputs it returns crc. */
uint32_t blx__inputs_crc(uint32_t crc, const struct blx__service *service);

/* Checks the fields against each other. BLX_EINVAL. */
int blx__inputs_check(const char *name, const struct blx__service *service, blx_error *error);

/* Returns whether the key is among those of secrets and files. */
bool blx__source_key_is(const uint8_t *key, size_t key_len);

/* ---- sources ---- */

/* source is a value of "secrets" or of "files". False: it is not valid. */
bool blx__source_key(enum blx__input_kind kind, const char *source, struct blx__key *ret_key);

/* Writes the path of a valid source. */
void blx__source_path(
	enum blx__input_kind kind, const char *source, char ret_path[BLX__PATH_TEXT_SIZE]);

/* NULL: the tree lacks it. */
const struct blx__item *blx__source_item(
	const struct blx__tree *tree, enum blx__input_kind kind, const char *source);

/* Calls cb for the key of each source that a definition names, until cb returns other than 0.
 * Returns that. */
typedef int blx__source_cb(enum blx__input_kind kind, const struct blx__key *key, void *data);
int blx__sources_each(const json_t *definition, blx__source_cb *cb, void *data);
/* Likewise for the secret that its program is downloaded with. The unit does not get that. */
int blx__token_each(const json_t *definition, blx__source_cb *cb, void *data);

#endif
