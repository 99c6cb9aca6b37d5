/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/job/args.h"
#include "store/record/service/state_variable.h"

#include "store/record/input/file_options.h"
#include "store/record/service/unit_strings.h"
#include "store/record/table/dict.h"
#include "store/record/table/words.h"

#include <stdio.h>
#include <string.h>

/* Of an ended run in JSON, without the contents of its strings. */
#define RUN_BYTES  344

#define FILES_WORD "${" BLX__FILES_VARIABLE "}"

/* Returns the offset of the word; 0: no argument of the command is that word. */
static size_t find_word(const char *words, size_t count)
{
	const char *word = words;

	for (size_t i = 1; i < count; i++) {
		word = blx__words_next(word);
		if (strcmp(word, BLX__ARGS_WORD) == 0) {
			return (size_t)(word - words);
		}
	}
	return 0;
}

bool blx__command_takes_args(const struct blx__service *service)
{
	return find_word(service->command, service->command_count) != 0;
}

/* A definition with a variable of that name means the variable. */
int blx__command_check_args(const char *name, const struct blx__service *service, blx_error *error)
{
	size_t at = find_word(service->command, service->command_count);
	const char *word = service->command;

	BLX__DICT_FOREACH (variable, service->env) {
		if (strcmp(variable, "BLIXARD_ARGS") == 0) {
			return 0;
		}
	}
	for (size_t i = 0; i < service->command_count; i++, word = blx__words_next(word)) {
		if (strstr(word, BLX__ARGS_WORD) != NULL &&
			(at == 0 || word != service->command + at)) {
			return blx__error_set(error, BLX_EINVAL,
				"job %.64s: command: " BLX__ARGS_WORD
				" must be a whole argument, and "
				"occur once; for a script, write [/bin/sh, -c, 'SCRIPT \"$@\"', "
				"sh, \"" BLX__ARGS_WORD "\"]",
				name);
		}
	}
	return 0;
}

int blx__run_set_args(struct blx__run *run, const char *const *args, blx_error *error)
{
	char what[48];

	for (size_t i = 0; args != NULL && args[i] != NULL; i++) {
		(void)snprintf(what, sizeof what, "argument %zu of the run", i + 1);
		if (blx__unit_string_check(what, args[i], error) != 0) {
			return BLX_EINVAL;
		}
	}
	if (args != NULL && !blx__words_pack(args, run->args, sizeof run->args, BLX__WORDS_MAX,
				    &run->args_count)) {
		return blx__error_set(error, BLX_ETOOBIG,
			"the arguments of a run may have %d bytes, with one more for each; pass "
			"the name of a file or of a stored value instead",
			BLX__RUN_ARGS_SIZE);
	}
	return 0;
}

static bool args_fit(const struct blx__run *run, const char *words, size_t count)
{
	return count - 1 + run->args_count <= BLX__WORDS_MAX &&
	       blx__words_len(words, count) - sizeof BLX__ARGS_WORD +
			       blx__words_len(run->args, run->args_count) <=
		       BLX__COMMAND_SIZE;
}

const char *blx__run_args_fault(const struct blx__run *run, const struct blx__service *service)
{
	if (run->args_count == 0) {
		return NULL;
	}
	if (memmem(run->args, sizeof run->args, FILES_WORD, strlen(FILES_WORD)) != NULL) {
		return "an argument has " FILES_WORD
		       ", which the host would replace; put that into the job's command";
	}
	if (service->state_directory[0] != '\0' &&
		memmem(run->args, sizeof run->args, BLX__STATE_WORD, strlen(BLX__STATE_WORD)) !=
			NULL) {
		return "an argument has " BLX__STATE_WORD
		       ", which the host would replace; put that into the job's command";
	}
	if (!blx__command_takes_args(service)) {
		return "the job takes no arguments; put the word " BLX__ARGS_WORD
		       " into its command";
	}
	return args_fit(run, service->command, service->command_count)
		       ? NULL
		       : "the command is too long with these arguments; shorten them";
}

bool blx__run_insert_args(const struct blx__run *run, char words[BLX__COMMAND_SIZE], size_t *count)
{
	size_t at = find_word(words, *count);
	size_t rest = at + sizeof BLX__ARGS_WORD;
	size_t len = blx__words_len(run->args, run->args_count);

	if (at == 0) {
		return true;
	}
	if (!args_fit(run, words, *count)) {
		return false;
	}
	memmove(words + at + len, words + rest, blx__words_len(words, *count) - rest);
	memcpy(words + at, run->args, len);
	*count = *count - 1 + run->args_count;
	return true;
}

/* ---- the size of the record ----------------------------------------------------- */

static size_t escaped_bytes(const char *string)
{
	size_t bytes = 0;

	for (const unsigned char *at = (const unsigned char *)string; *at != '\0'; at++) {
		bytes += *at < ' ' ? strlen("\\u0000") : *at == '"' || *at == '\\' ? 2 : 1;
	}
	return bytes;
}

static size_t args_bytes(const struct blx__run *run)
{
	const char *word = run->args;
	size_t bytes = 0;

	for (size_t i = 0; i < run->args_count; i++, word = blx__words_next(word)) {
		bytes += escaped_bytes(word) + strlen("\"\",");
	}
	return bytes;
}

size_t blx__run_bytes(const struct blx__run *run)
{
	return RUN_BYTES + escaped_bytes(run->node) + escaped_bytes(run->detail) + args_bytes(run);
}

bool blx__job_args_fit(const struct blx__job *job, const struct blx__run *further)
{
	size_t bytes = further != NULL ? args_bytes(further) : 0;

	for (size_t i = 0; i < job->runs_count; i++) {
		bytes += blx__run_has_ended(&job->runs[i]) ? 0 : args_bytes(&job->runs[i]);
	}
	return bytes <= BLX__JOB_ARGS_BYTES_MAX;
}
