/* SPDX-License-Identifier: Apache-2.0 */
/* What the files behind apply/slips.h share. */
#ifndef BLX_APPLY_SLIPS_IMPL_H
#define BLX_APPLY_SLIPS_IMPL_H

#include "ops/apply/slips.h"

/* The search in one entry. All is borrowed. */
struct search {
	struct syntax *syntax;
	const struct section *section;
	const json_t *shape;
	const char *name;
	bool has_auto_port;       /* so its host replaces ${BLIXARD_PORT_NAME} */
	bool has_files_dir;       /* and ${BLIXARD_FILES} */
	bool has_state_directory; /* and ${STATE_DIRECTORY} */
	const struct node *ports; /* may be NULL without such a port */
	const struct node *env;   /* may be NULL */
};

__attribute__((format(printf, 3, 4))) void blx__slip_warn(
	const struct search *search, const struct node *node, const char *format, ...);

/* slips_fields.c. prefix names the mapping, and shape has its rows. A field may lack its row. */
void blx__slips_of_fields(const struct search *search, const char *prefix, const json_t *shape,
	const struct node *map);

/* slips_words.c. word is a scalar. is_free: it is any text, and no name or path. */
void blx__slips_of_word(
	const struct search *search, const char *field, const struct node *word, bool is_free);
/* command is a list or a scalar, and env a mapping. */
void blx__slips_of_command(
	const struct search *search, const char *field, const struct node *command);
void blx__slips_of_env(const struct search *search, const struct node *env);

/* What reads a word of a definition. */
enum word_use {
	WORD_OTHER,    /* a host replaces nothing in it */
	WORD_REPLACED, /* an argument, or the value of a variable */
	WORD_SCRIPT    /* likewise, and its program may replace variables too */
};

/* slips_variables.c. Returns whether it has warned. */
bool blx__slips_of_variables(
	const struct search *search, const char *field, const struct node *word, enum word_use use);

/* slips_data.c. data is a scalar or a mapping. */
bool blx__data_has_slip(const struct node *data, char ret_text[BLX_ERROR_MESSAGE_SIZE]);

#endif
