/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/config.h"

#include <blixard/blixard.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define VARIABLE_SIZE 64
#define ORIGIN_SIZE   240
#define FILE_SIZE_MAX (1U << 20)

enum setting_kind {
	SETTING_TEXT,
	SETTING_SOCKET,  /* text; "none" means no socket */
	SETTING_COMMAND, /* text for sh, which has its own quotes and comments */
	SETTING_NUMBER,
	SETTING_MS,
	SETTING_BYTES,
	SETTING_DURATION,
	SETTING_YESNO,
	SETTING_LEVEL
};

struct setting {
	const char *name;
	enum setting_kind kind;
	size_t offset; /* in struct config */
	uint64_t min;
	uint64_t max;
};

#define AT(field) offsetof(struct config, field)

static const struct setting settings[] = {
	{"data-dir", SETTING_TEXT, AT(data_dir), 0, 0},
	{"socket", SETTING_SOCKET, AT(socket), 0, 0},
	{"watermark", SETTING_TEXT, AT(watermark), 0, 0},
	{"listen", SETTING_TEXT, AT(listen), 0, 0},
	{"zone", SETTING_TEXT, AT(zone), 0, 0},
	{"election-timeout-ms", SETTING_MS, AT(election_timeout_ms), 20, 60000},
	{"heartbeat-ms", SETTING_MS, AT(heartbeat_ms), 1, 60000},
	{"log-bytes", SETTING_BYTES, AT(log_bytes), 1, UINT64_MAX},
	{"snapshot-bytes", SETTING_BYTES, AT(snapshot_bytes), 1, UINT64_MAX},
	{"snapshot-entries", SETTING_NUMBER, AT(snapshot_entries), 1, UINT64_MAX},
	{"segment-bytes", SETTING_BYTES, AT(segment_bytes), 1, UINT64_MAX},
	{"backup-dir", SETTING_TEXT, AT(backup_dir), 0, 0},
	{"backup-every", SETTING_DURATION, AT(backup_every_ms), 1, UINT64_C(30) * 24 * 3600 * 1000},
	{"backup-keep", SETTING_NUMBER, AT(backup_keep), 1, 100000},
	{"backup-command", SETTING_COMMAND, AT(backup_command), 0, 0},
	{"tls-dir", SETTING_TEXT, AT(tls_dir), 0, 0},
	{"insecure-transport", SETTING_YESNO, AT(insecure_transport), 0, 0},
	{"lease-reads", SETTING_YESNO, AT(lease_reads), 0, 0},
	{"exit-when-removed", SETTING_YESNO, AT(exit_when_removed), 0, 0},
	{"services", SETTING_YESNO, AT(services), 0, 0},
	{"run-dir", SETTING_TEXT, AT(run_dir), 0, 0},
	{"unit-dir", SETTING_TEXT, AT(unit_dir), 0, 0},
	{"allow-units", SETTING_TEXT, AT(allow_units), 0, 0},
	{"manager", SETTING_TEXT, AT(manager), 0, 0},
	{"bus", SETTING_TEXT, AT(bus), 0, 0},
	{"guard", SETTING_TEXT, AT(guard), 0, 0},
	{"agentd", SETTING_TEXT, AT(agentd), 0, 0},
	{"vm-socket", SETTING_TEXT, AT(vm_socket), 0, 0},
	{"logs-socket", SETTING_TEXT, AT(logs_socket), 0, 0},
	{"migration-ports", SETTING_TEXT, AT(migration_ports), 0, 0},
	{"http", SETTING_TEXT, AT(http), 0, 0},
	{"http-tokens", SETTING_TEXT, AT(http_tokens), 0, 0},
	{"http-key", SETTING_TEXT, AT(http_key), 0, 0},
	{"dns", SETTING_TEXT, AT(dns), 0, 0},
	{"log-level", SETTING_LEVEL, AT(log_level), 0, 0},
};

#define SETTINGS (sizeof settings / sizeof settings[0])

_Static_assert(SETTINGS <= CONFIG_KEYS_MAX, "struct config has a line for each key");

/* Names the source of a value in messages: "FILE:LINE: key", "BLIXARD_KEY" or "--key". */
struct origin {
	char text[ORIGIN_SIZE];
	char *fault;
};

static int bad(const struct origin *origin, const char *cause)
{
	(void)snprintf(origin->fault, CONFIG_FAULT_SIZE, "%s: %s", origin->text, cause);
	return -1;
}

/* ---- one value -------------------------------------------------------------------- */

static int set_text(char **field, const char *value, const struct origin *origin)
{
	char *copy = strdup(value);

	if (copy == NULL) {
		return bad(origin, "out of memory");
	}
	free(*field);
	*field = copy;
	return 0;
}

static int set_socket(char **field, const char *value, const struct origin *origin)
{
	if (value[0] == '\0' || strcmp(value, "none") == 0) {
		free(*field);
		*field = NULL;
		return 0;
	}
	return set_text(field, value, origin);
}

static int set_quantity(struct config *config, const struct setting *setting, const char *value,
	const struct origin *origin)
{
	static const int kinds[] = {[SETTING_NUMBER] = BLX_QUANTITY_COUNT,
		[SETTING_MS] = BLX_QUANTITY_MS,
		[SETTING_BYTES] = BLX_QUANTITY_BYTES,
		[SETTING_DURATION] = BLX_QUANTITY_DURATION};
	void *field = (char *)config + setting->offset;
	size_t used = strlen(config->warnings);
	char warning[BLX_ERROR_MESSAGE_SIZE];
	blx_error error = BLX_ERROR_INIT;
	uint64_t number;

	if (blx_parse_quantity(value, kinds[setting->kind], setting->min, setting->max, &number,
		    warning, &error) != 0) {
		return bad(origin, error.message);
	}
	/* A name that ends in -ms says the unit, and its usual values are small. */
	if (warning[0] != '\0' && setting->kind != SETTING_MS) {
		(void)snprintf(config->warnings + used, sizeof config->warnings - used, "%s%s: %s",
			used > 0 ? "; " : "", origin->text, warning);
	}
	if (setting->kind == SETTING_DURATION) {
		*(uint32_t *)field = (uint32_t)number;
	} else {
		*(uint64_t *)field = number;
	}
	return 0;
}

static int set_yesno(bool *field, const char *value, const struct origin *origin)
{
	blx_error error = BLX_ERROR_INIT;
	int is_on;

	if (blx_parse_bool(value, &is_on, &error) != 0) {
		return bad(origin, error.message);
	}
	*field = is_on != 0;
	return 0;
}

static int set_level(int *field, const char *value, const struct origin *origin)
{
	static const char *const levels[] = {"error", "warn", "info", "debug", NULL};
	static const char *const of_syslog[] = {"err", "warning", NULL};
	blx_error error = BLX_ERROR_INIT;
	size_t level;

	if (blx_parse_name(value, levels, &level, &error) != 0 &&
		blx_parse_name(value, of_syslog, &level, NULL) != 0) {
		return bad(origin, error.message);
	}
	*field = (int)level;
	return 0;
}

static int set(struct config *config, const struct setting *setting, const char *value,
	const struct origin *origin)
{
	void *field = (char *)config + setting->offset;

	config->lines[setting - settings] = 0;
	switch (setting->kind) {
	case SETTING_TEXT:
	case SETTING_COMMAND:
		return value[0] != '\0' ? set_text(field, value, origin)
					: bad(origin, "must not be empty");
	case SETTING_SOCKET:
		return set_socket(field, value, origin);
	case SETTING_YESNO:
		return set_yesno(field, value, origin);
	case SETTING_LEVEL:
		return set_level(field, value, origin);
	default:
		return set_quantity(config, setting, value, origin);
	}
}

/* ---- the file ---------------------------------------------------------------------- */

/* Returns a copy of all that follows the "=", without the blanks around it. */
static char *literal_of(const char *line)
{
	const char *begin = strchr(line, '=') + 1;
	size_t len;

	begin += strspn(begin, " \t");
	for (len = strlen(begin); len > 0 && isspace((unsigned char)begin[len - 1]); len--) {
	}
	return strndup(begin, len);
}

/* Returns whether the quotes or the "#" of a value belong to a file's name: the file exists, or a
 * directory with the "#" does. A socket proves nothing, because the member has made it. */
static bool names_file(char *literal)
{
	const char *hash = strstr(literal, " #");
	char *slash = strrchr(literal, '/');
	struct stat info;
	bool exists;

	if (stat(literal, &info) == 0 && !S_ISSOCK(info.st_mode)) {
		return true;
	}
	if (hash == NULL || slash == NULL || slash < hash) {
		return false;
	}
	*slash = '\0';
	exists = stat(literal, &info) == 0;
	*slash = '/';
	return exists;
}

/* sh gets a command as it stands, unless quotes around all of it would make it one program that
 * does not exist. value is NULL if the reader has refused it. */
static bool is_literal_command(const char *literal, const char *value)
{
	struct stat info;

	return value == NULL || strncmp(literal, value, strlen(value)) == 0 ||
	       strchr(value, ' ') == NULL || value[0] == '$' || stat(value, &info) == 0;
}

static int take_value(struct config *config, const struct setting *setting, blx_reader *reader,
	const char *line, const struct origin *origin)
{
	blx_error error = BLX_ERROR_INIT;
	const char *value = NULL;
	char *literal = literal_of(line);
	int rv = blx_reader_word(reader, BLX_TEXT_VALUE, &value, NULL, &error);

	if (literal == NULL) {
		return bad(origin, "out of memory");
	}
	if (setting->kind == SETTING_COMMAND
			? is_literal_command(literal, value)
			: setting->kind < SETTING_COMMAND && names_file(literal)) {
		rv = set(config, setting, literal, origin);
	} else if (rv == 0) {
		rv = set(config, setting, value != NULL ? value : "", origin);
	} else {
		(void)snprintf(origin->fault, CONFIG_FAULT_SIZE, "%s", error.message);
	}
	free(literal);
	return rv;
}

/* Finds the key of the line. *ret_setting is NULL if the line has only a comment. */
static int take_key(const struct config *config, blx_reader *reader,
	const struct setting **ret_setting, blx_error *error)
{
	const char *names[SETTINGS + 1] = {NULL};
	const char *key;
	size_t i;
	int rv = blx_reader_word(reader, BLX_TEXT_KEY, &key, NULL, error);

	*ret_setting = NULL;
	if (rv != 0 || key == NULL) {
		return rv;
	}
	for (i = 0; i < SETTINGS; i++) {
		names[i] = settings[i].name;
	}
	if (blx_parse_name(key, names, &i, NULL) != 0) {
		return blx_reader_fail(reader, 0, "unknown key", key, names, error);
	}
	if (config->lines[i] != 0) {
		return blx_reader_fail(reader, 0, "duplicate key", key, NULL, error);
	}
	*ret_setting = &settings[i];
	return 0;
}

static int apply_file(struct config *config, const char *path, char *fault)
{
	struct origin origin = {.fault = fault};
	blx_error error = BLX_ERROR_INIT;
	blx_reader *reader = NULL;
	const char *line;
	size_t number;
	int rv = blx_reader_load(path, FILE_SIZE_MAX, &reader, &error);

	(void)snprintf(config->path, sizeof config->path, "%s", path);
	while (rv == 0 && (rv = blx_reader_line(reader, &line, &number, &error)) == 0 &&
		line != NULL) {
		const struct setting *setting;

		rv = take_key(config, reader, &setting, &error);
		if (setting != NULL) {
			(void)snprintf(origin.text, sizeof origin.text, "%s:%zu: %s", config->path,
				number, setting->name);
			rv = take_value(config, setting, reader, line, &origin);
			config->lines[setting - settings] = (uint32_t)number;
		}
	}
	if (error.code != 0) {
		(void)snprintf(fault, CONFIG_FAULT_SIZE, "%s", error.message);
	}
	blx_reader_free(reader);
	return rv == 0 ? 0 : -1;
}

/* Returns the length of part if it stands in cause as a word, and 0 otherwise. */
static size_t mention_len(const char *cause, const char *part)
{
	size_t len = strlen(part);

	for (const char *at = cause; len > 0 && (at = strstr(at, part)) != NULL; at++) {
		if ((at == cause || strchr(" \"", at[-1]) != NULL) &&
			strchr(" \":;,/", at[len]) != NULL) {
			return len;
		}
	}
	return 0;
}

/* A cause names a setting by its value, its key, or its field in the library's options. */
static size_t blame_of(
	const struct config *config, const struct setting *setting, const char *cause)
{
	const void *at = (const char *)config + setting->offset;
	const char *value = setting->kind <= SETTING_COMMAND ? *(char *const *)at : NULL;
	char field[VARIABLE_SIZE];
	size_t by_value;

	if ((setting->kind == SETTING_MS || setting->kind == SETTING_BYTES) &&
		*(const uint64_t *)at != 0) {
		(void)snprintf(field, sizeof field, "%" PRIu64, *(const uint64_t *)at);
		value = field;
	}
	by_value = value != NULL ? mention_len(cause, value) : 0;
	(void)snprintf(field, sizeof field, "%s", setting->name);
	for (char *dash = field; (dash = strchr(dash, '-')) != NULL;) {
		*dash = '_';
	}
	return by_value > 0 ? 1 + by_value
			    : mention_len(cause, setting->name) + mention_len(cause, field) > 0;
}

const char *blx__daemon_config_blame(
	const struct config *config, const char *cause, char ret_text[CONFIG_FAULT_SIZE])
{
	size_t most = 0;

	ret_text[0] = '\0';
	for (size_t i = 0; i < SETTINGS; i++) {
		size_t blame = blame_of(config, &settings[i], cause);

		/* A value from elsewhere that fits better clears the file. */
		if (blame > most && (blame > 1 || config->lines[i] != 0)) {
			most = blame;
			(void)snprintf(ret_text, config->lines[i] != 0 ? CONFIG_FAULT_SIZE : 1,
				"%s:%u: %s: ", config->path, (unsigned)config->lines[i],
				settings[i].name);
		}
	}
	return ret_text;
}

/* ---- the environment and the options --------------------------------------------------
 */

/* Returns the variable of a setting: BLIXARD_DATA_DIR for "data-dir". An empty variable counts
 * as not set. */
static const char *variable(const char *name, char text[VARIABLE_SIZE])
{
	const char *value;
	size_t i;

	(void)snprintf(text, VARIABLE_SIZE, "BLIXARD_%s", name);
	for (i = 0; text[i] != '\0'; i++) {
		text[i] = text[i] == '-' ? '_' : (char)toupper((unsigned char)text[i]);
	}
	value = getenv(text);
	return value != NULL && value[0] != '\0' ? value : NULL;
}

static int apply_environment(struct config *config, char *fault)
{
	struct origin origin = {.fault = fault};
	int rv = 0;
	size_t i;

	for (i = 0; rv == 0 && i < SETTINGS; i++) {
		const char *value = variable(settings[i].name, origin.text);

		if (value != NULL) {
			rv = set(config, &settings[i], value, &origin);
		}
	}
	return rv;
}

/* Returns the last value of the key; NULL: none. */
static const char *last_value(const char *const *pairs, const char *key)
{
	const char *value = NULL;

	for (; pairs != NULL && pairs[0] != NULL; pairs += 2) {
		value = strcmp(pairs[0], key) == 0 ? pairs[1] : value;
	}
	return value;
}

static int apply_settings(struct config *config, const char *const *pairs, char *fault)
{
	struct origin origin = {.fault = fault};
	int rv = 0;

	for (const char *const *pair = pairs; pair != NULL && pair[0] != NULL; pair += 2) {
		size_t i = 0;

		while (i < SETTINGS && strcmp(settings[i].name, pair[0]) != 0) {
			i++;
		}
		(void)snprintf(origin.text, sizeof origin.text, "--%.64s", pair[0]);
		if (i == SETTINGS || pair[1] == NULL) {
			return bad(&origin, i == SETTINGS ? "unknown key" : "has no value");
		}
	}
	for (size_t i = 0; rv == 0 && i < SETTINGS; i++) {
		const char *value = last_value(pairs, settings[i].name);

		(void)snprintf(origin.text, sizeof origin.text, "--%s", settings[i].name);
		rv = value != NULL ? set(config, &settings[i], value, &origin) : 0;
	}
	return rv;
}

static int apply_all(struct config *config, const blx_daemon_opts *opts, char *fault)
{
	bool has_environment = (opts->flags & BLX_DAEMON_NO_ENVIRONMENT) == 0;
	struct origin origin = {.text = "default", .fault = fault};
	const char *path = opts->config_file;
	char name[VARIABLE_SIZE];

	if (set_text(&config->data_dir, BLX_DAEMON_DATA_DIR, &origin) != 0 ||
		set_text(&config->socket, BLX_DAEMON_SOCKET, &origin) != 0 ||
		(opts->guard_command != NULL &&
			set_text(&config->guard, opts->guard_command, &origin) != 0)) {
		return -1;
	}
	if (path == NULL && has_environment) {
		path = variable("config", name);
	}
	if (path != NULL && apply_file(config, path, fault) != 0) {
		return -1;
	}
	if (has_environment && apply_environment(config, fault) != 0) {
		return -1;
	}
	return apply_settings(config, opts->settings, fault);
}

int blx__daemon_config_load(
	const blx_daemon_opts *opts, struct config *ret_config, char fault[CONFIG_FAULT_SIZE])
{
	struct config config = {.log_level = BLX_LOG_INFO};

	if (apply_all(&config, opts, fault) != 0) {
		blx__daemon_config_finish(&config);
		return -1;
	}
	*ret_config = config;
	return 0;
}

uint64_t blx__daemon_config_log_bytes(const struct config *config)
{
	if (config->log_bytes != 0) {
		return config->log_bytes;
	}
	/* A member writes a snapshot when its log has used half of the limit. */
	return config->snapshot_bytes <= UINT64_MAX / 2 ? 2 * config->snapshot_bytes : UINT64_MAX;
}

void blx__daemon_config_finish(struct config *config)
{
	size_t i;

	for (i = 0; i < SETTINGS; i++) {
		if (settings[i].kind <= SETTING_COMMAND) {
			free(*(char **)((char *)config + settings[i].offset));
		}
	}
	*config = (struct config){0};
}
