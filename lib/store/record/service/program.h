/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The delivered program of a service: files that hosts keep by the SHA-256 of their package,
 * outside the store. The command runs in their directory. Each host says in its report which
 * programs it has (unit_report.h), and the leader gives a service only to a host that has its
 * program. Pure.
 */
#ifndef BLX_RECORD_PROGRAM_H
#define BLX_RECORD_PROGRAM_H

#include "core/base/error.h"
#include "core/base/format.h"
#include "store/record/table/names.h"
#include "store/record/table/structs.h"

extern const struct blx__text_rule blx__rule_sha256;
extern const struct blx__text_rule blx__rule_program_url;
extern const struct blx__text_rule blx__rule_program_secret;

/* A host's list knows the secret of a download as this credential. */
#define BLX__PROGRAM_CREDENTIAL "program-token"

/* Stands for the content of that secret in the URL. Without it, a header has the token. */
#define BLX__PROGRAM_TOKEN_WORD "${BLIXARD_TOKEN}"

/* Finds that word behind the URL's host. NULL: it is not there. */
const char *blx__program_token_place(const char *url);

static inline bool blx__service_has_program(const struct blx__service *service)
{
	return service->program.sha256[0] != '\0';
}

/* A member of an earlier version ignores a program with a secret, like any invalid object. */
static inline void blx__program_hide_later(struct blx__service *service, uint32_t version)
{
	if (version < BLX__FORMAT_PROGRAM_TOKENS && service->program.secret[0] != '\0') {
		service->program = (struct blx__program){.sha256 = ""};
	}
}

/* Returns whether the owner reports that it can run neither the program nor an earlier one. */
static inline bool blx__service_lacks_program(const struct blx__service *service)
{
	return service->owner[0] != '\0' && service->awaits_program &&
	       service->started_program[0] == '\0';
}

/* Returns whether the first word of a command or a check can name a program of the service: by an
 * absolute path, or by a path in the directory of its delivered program. */
bool blx__program_may_run(const struct blx__service *service, const char *word);

/* Checks the program of a definition, and the first word of its command. BLX_EINVAL. */
int blx__program_check(const char *name, const struct blx__service *service, blx_error *error);

struct blx__program_row;

/* Returns the row for a program, by its SHA-256 or its id, among the sorted rows of a report. A
 * full report may have had no space for it, so its host is then given the benefit of the doubt. */
const struct blx__program_row *blx__program_rows_find(
	const struct blx__program_row *rows, size_t count, const char *sha256);

#endif
