/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_command.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/program_dir.h"
#include "store/record/input/delivery.h"
#include "store/record/service/unit_strings.h"
#include "systemd/units/allow_rules.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* What a reload changes or refuses in an argument, and in a path, besides control characters. */
#define UNSAFE_IN_WORD "$;"
#define UNSAFE_IN_PATH UNSAFE_IN_WORD "'\"\\*?[ "

#define LAUNCHER_WORDS 3

/* ---- as they are ---------------------------------------------------------------- */

/* Adds a word literally. systemd would replace "$NAME" by a variable. */
static int add_word(sd_bus_message *m, const char *word)
{
	struct blx__buf text;
	int rv = -ENOMEM;

	blx__buf_init(&text);
	for (; *word != '\0'; word++) {
		blx__buf_append(&text, "$$", *word == '$' ? 2 : 0);
		blx__buf_append(&text, word, *word == '$' ? 0 : 1);
	}
	blx__buf_append(&text, "", 1);
	if (blx__buf_ok(&text)) {
		rv = sd_bus_message_append(m, "s", (const char *)text.data);
	}
	blx__buf_finish(&text);
	return rv;
}

static int add_words(sd_bus_message *m, const char *const *argv)
{
	int rv = sd_bus_message_append(m, "s", argv[0]);
	size_t i;

	rv = rv < 0 ? rv : sd_bus_message_open_container(m, 'a', "s");
	for (i = 0; rv >= 0 && argv[i] != NULL; i++) {
		rv = add_word(m, argv[i]);
	}
	return rv < 0 ? rv : sd_bus_message_close_container(m);
}

int blx__unit_exec_append(sd_bus_message *m, const char *name, const char *const *argv)
{
	int rv = sd_bus_message_open_container(m, 'r', "sv");
	size_t i;

	rv = rv < 0 ? rv : sd_bus_message_append(m, "s", name);
	rv = rv < 0 ? rv : sd_bus_message_open_container(m, 'v', "a(sasb)");
	rv = rv < 0 ? rv : sd_bus_message_open_container(m, 'a', "(sasb)");
	rv = rv < 0 ? rv : sd_bus_message_open_container(m, 'r', "sasb");
	rv = rv < 0 ? rv : add_words(m, argv);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "b", 0);
	for (i = 0; rv >= 0 && i < 4; i++) {
		rv = sd_bus_message_close_container(m);
	}
	return rv;
}

/* ---- by the launcher ------------------------------------------------------------ */

static bool is_unsafe(char c, const char *unsafe)
{
	return (unsigned char)c < ' ' || c == 0x7f || strchr(unsafe, c) != NULL;
}

static bool survives_reload(const char *const *argv)
{
	for (size_t i = 0; argv[i] != NULL; i++) {
		for (const char *at = argv[i]; *at != '\0'; at++) {
			if (is_unsafe(*at, i == 0 ? UNSAFE_IN_PATH : UNSAFE_IN_WORD)) {
				return false;
			}
		}
	}
	return true;
}

/* Returns the end of what it has written, behind the NUL. */
static char *word_encode(const char *word, char *to)
{
	static const char digits[] = "0123456789abcdef";

	for (; *word != '\0'; word++) {
		if (is_unsafe(*word, UNSAFE_IN_WORD "^")) {
			*to++ = '^';
			*to++ = digits[(unsigned char)*word >> 4];
			*to++ = digits[*word & 0xf];
		} else {
			*to++ = *word;
		}
	}
	*to++ = '\0';
	return to;
}

/* Returns the launcher's command line in one block; NULL: out of memory. */
static const char **launcher_words(const char *launcher, const char *const *argv)
{
	size_t count = 0;
	size_t bytes = 0;
	const char **words;
	char *to;

	for (; argv[count] != NULL; count++) {
		bytes += 3 * strlen(argv[count]) + 1;
	}
	words = (const char **)blx__calloc(1, (LAUNCHER_WORDS + count + 1) * sizeof *words + bytes);
	if (words == NULL) {
		return NULL;
	}
	words[0] = launcher;
	words[1] = "guard";
	words[2] = "--exec";
	to = (char *)(words + LAUNCHER_WORDS + count + 1);
	for (size_t i = 0; i < count; i++) {
		words[LAUNCHER_WORDS + i] = to;
		to = word_encode(argv[i], to);
	}
	return words;
}

/* The journal would have the launcher's name. systemd does not quote this property. */
static int add_identifier(sd_bus_message *m, const char *program)
{
	const char *name = strrchr(program, '/') != NULL ? strrchr(program, '/') + 1 : program;
	char text[BLX_UNIT_NAME_SIZE];
	size_t i;

	for (i = 0; name[i] != '\0' && i < sizeof text - 1; i++) {
		text[i] = name[i];
		if (is_unsafe(name[i], "\\")) {
			text[i] = '_';
		}
	}
	text[i] = '\0';
	return sd_bus_message_append(m, "(sv)", "SyslogIdentifier", "s", text);
}

static int add_command(
	sd_bus_message *m, const char *launcher, const char *const *argv, unsigned flags)
{
	const char **words;
	int rv;

	/* A host that runs only shared services needs no blixard command. */
	if ((flags & BLX__COMMAND_LAUNCHED) == 0 &&
		(survives_reload(argv) || launcher == NULL || access(launcher, X_OK) != 0)) {
		return blx__unit_exec_append(m, "ExecStart", argv);
	}
	words = launcher_words(launcher, argv);
	rv = words != NULL ? blx__unit_exec_append(m, "ExecStart", words) : -ENOMEM;
	if (rv >= 0 && (flags & BLX__COMMAND_OF_SERVICE) != 0) {
		words[2] = BLX__LAUNCHER_FIND;
		words[LAUNCHER_WORDS + 1] = NULL;
		rv = blx__unit_exec_append(m, "ExecStartPre", words);
		rv = rv < 0 ? rv : add_identifier(m, argv[0]);
	}
	blx__free((void *)words);
	return rv;
}

/* ---- of a delivered program ----------------------------------------------------- */

/* Its user cannot gain privileges by a setuid program of the host, such as sudo. */
static int add_delivered(sd_bus_message *m, const char *launcher,
	const struct blx__unit_setup *setup, unsigned flags)
{
	const char *program = setup->argv[0];
	const char *argv[BLX__WORDS_MAX + 1] = {NULL};
	BLX__CLEANUP_FREE char *path = NULL;
	char dir[BLX__PROGRAM_DIR_SIZE];
	int rv;

	(void)snprintf(dir, sizeof dir, BLX__PROGRAM_DIR_FORMAT, setup->program_sha256);
	argv[0] = program;
	for (size_t i = 1; i < BLX__WORDS_MAX && setup->argv[i] != NULL; i++) {
		argv[i] = setup->argv[i];
	}
	if (program[0] != '/') {
		path = blx__strjoin(dir, "/", program + (strncmp(program, "./", 2) == 0 ? 2 : 0));
		argv[0] = path;
	}
	rv = argv[0] != NULL ? add_command(m, launcher, argv, flags) : -ENOMEM;
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "WorkingDirectory", "s", dir);
	return rv < 0 || strcmp(setup->user, "root") == 0
		       ? rv
		       : sd_bus_message_append(m, "(sv)", "NoNewPrivileges", "b", 1);
}

bool blx__unit_hides_variables(const struct blx__unit_setup *setup, const char *user)
{
	struct blx__delivery delivery = {.problem = ""};
	struct blx__input input;

	if (!setup->exclusive || user[0] == '\0' || strcmp(user, "root") == 0 ||
		setup->inputs == NULL ||
		blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) != 0) {
		return false;
	}
	while (blx__delivery_next(&delivery.inputs, &input)) {
		if ((input.kind == BLX__INPUT_ENV || input.is_variable) &&
			(setup->user != NULL || blx__variable_loads_code(input.name))) {
			return true;
		}
	}
	return false;
}

int blx__unit_command_append(sd_bus_message *m, const char *launcher,
	const struct blx__unit_setup *setup, unsigned flags)
{
	PRE(setup->program_sha256 == NULL || setup->user != NULL); /* or it would run as root */

	return setup->program_sha256 != NULL ? add_delivered(m, launcher, setup, flags)
					     : add_command(m, launcher, setup->argv, flags);
}

static int delivered_check(const struct blx__unit_setup *setup, blx_error *error)
{
	const char *program = setup->argv[0];

	if (!blx__digest_is_valid(setup->program_sha256)) {
		return blx__error_set(error, BLX_EINVAL, "the digest of its program is not valid");
	}
	for (const char *at = program; program[0] != '/' && *at != '\0'; at += strspn(at, "/")) {
		size_t len = strcspn(at, "/");

		if (len == 2 && strncmp(at, "..", len) == 0) {
			return blx__error_set(error, BLX_EINVAL,
				"command: %.80s leaves the directory of its program", program);
		}
		at += len;
	}
	return 0;
}

/* ---- what systemd refuses ------------------------------------------------------- */

static int strings_check(const char *kind, const char *const *strings, blx_error *error)
{
	char what[48];
	int rv = 0;

	for (size_t i = 0; rv == 0 && strings != NULL && strings[i] != NULL; i++) {
		(void)snprintf(what, sizeof what, "%s %zu", kind, i + 1);
		rv = blx__unit_string_check(what, strings[i], error);
	}
	return rv;
}

int blx__unit_setup_check_strings(const struct blx__unit_setup *setup, blx_error *error)
{
	struct blx__delivery delivery = {.problem = ""};
	struct blx__input input;
	char what[80];
	int rv = strings_check("command: word", setup->argv, error);

	rv = rv != 0 ? rv : strings_check("env: variable", setup->env, error);
	if (rv == 0 && setup->program_sha256 != NULL && setup->argv != NULL) {
		rv = delivered_check(setup, error);
	}
	if (setup->inputs == NULL ||
		blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) != 0) {
		return rv;
	}
	while (rv == 0 && blx__delivery_next(&delivery.inputs, &input)) {
		(void)snprintf(what, sizeof what, "env: %.64s", input.name);
		rv = input.kind == BLX__INPUT_ENV ? blx__unit_string_check(what, input.text, error)
						  : 0;
	}
	return rv;
}
