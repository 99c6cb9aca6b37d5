/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/config.h"

#include "support/test.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A file of settings that goes with the test. */
static char path[256];

static void write_file(const char *text, size_t len)
{
	const char *tmp = getenv("TMPDIR");
	FILE *file;
	int fd;

	(void)snprintf(path, sizeof path, "%s/blx-config-XXXXXX", tmp != NULL ? tmp : "/tmp");
	fd = mkstemp(path);
	cr_assert(fd >= 0);
	file = fdopen(fd, "w");
	cr_assert_not_null(file);
	cr_assert_eq(fwrite(text, 1, len, file), len);
	cr_assert_eq(fclose(file), 0);
}

static void clean(void)
{
	static const char *const names[] = {"CONFIG", "DATA_DIR", "SOCKET", "LISTEN",
		"ELECTION_TIMEOUT_MS", "HEARTBEAT_MS", "SNAPSHOT_BYTES", "SNAPSHOT_ENTRIES",
		"SEGMENT_BYTES", "INSECURE_TRANSPORT", "LOG_LEVEL"};
	size_t i;

	for (i = 0; i < sizeof names / sizeof names[0]; i++) {
		char name[64];

		(void)snprintf(name, sizeof name, "BLIXARD_%s", names[i]);
		(void)unsetenv(name);
	}
	if (path[0] != '\0') {
		(void)unlink(path);
	}
	path[0] = '\0';
}

/* Loads the file, and one setting. Both may be NULL. */
static int load(
	const char *file, const char *key, const char *value, struct config *config, char *fault)
{
	const char *settings[] = {key, value, NULL};
	blx_daemon_opts opts = {.size = sizeof opts, .config_file = file, .settings = settings};

	return blx__daemon_config_load(&opts, config, fault);
}

static int load_text(const char *text, struct config *config, char *fault)
{
	write_file(text, strlen(text));
	return load(path, NULL, NULL, config, fault);
}

Test(config, nothing_given_is_the_documented_defaults, .init = clean, .fini = clean)
{
	char fault[CONFIG_FAULT_SIZE];
	struct config config;

	cr_assert_eq(load(NULL, NULL, NULL, &config, fault), 0);

	cr_assert_str_eq(config.data_dir, "/var/lib/blixard");
	cr_assert_str_eq(config.socket, "/run/blixard/blixard.sock");
	cr_assert_null(config.listen);
	cr_assert_eq(config.election_timeout_ms, 0);
	cr_assert_not(config.insecure_transport);
	cr_assert_not(config.lease_reads);
	cr_assert_not(config.exit_when_removed);
	cr_assert_not(config.services);
	cr_assert_eq(config.log_level, BLX_LOG_INFO);
	blx__daemon_config_finish(&config);
}

Test(config, every_key_of_a_file_is_taken, .init = clean, .fini = clean)
{
	char fault[CONFIG_FAULT_SIZE];
	struct config config;

	cr_assert_eq(load_text("# a member\n\n  data-dir = /d/with space  \r\nsocket=none\n"
			       "listen = [::]:7400\nelection-timeout-ms = 200\nheartbeat-ms = "
			       "20\n"
			       "log-bytes = 1\nsnapshot-entries = 2\nsegment-bytes = 3\n"
			       "insecure-transport = yes\nlease-reads = yes\n"
			       "exit-when-removed = yes\nservices = yes\n"
			       "backup-every = 30m\nbackup-command = cp \"$1\" /b\n"
			       "log-level = debug",
			     &config, fault),
		0, "%s", fault);

	cr_assert_str_eq(config.data_dir, "/d/with space");
	cr_assert_null(config.socket);
	cr_assert_str_eq(config.listen, "[::]:7400");
	cr_assert_eq(config.election_timeout_ms, 200);
	cr_assert_eq(config.heartbeat_ms, 20);
	cr_assert_eq(config.log_bytes, 1);
	cr_assert_eq(config.snapshot_entries, 2);
	cr_assert_eq(config.segment_bytes, 3);
	cr_assert_eq(config.backup_every_ms, 1800000);
	cr_assert_str_eq(config.backup_command, "cp \"$1\" /b");
	cr_assert(config.insecure_transport);
	cr_assert(config.lease_reads);
	cr_assert(config.exit_when_removed);
	cr_assert(config.services);
	cr_assert_eq(config.log_level, BLX_LOG_DEBUG);
	blx__daemon_config_finish(&config);
}

Test(config, an_option_counts_before_the_environment_and_that_before_the_file, .init = clean,
	.fini = clean)
{
	static const char text[] = "data-dir = /file\nlisten = file:1\nheartbeat-ms = 30\n";
	char fault[CONFIG_FAULT_SIZE];
	struct config config;

	write_file(text, sizeof text - 1);
	cr_assert_eq(setenv("BLIXARD_DATA_DIR", "/environment", 1), 0);
	cr_assert_eq(setenv("BLIXARD_LISTEN", "environment:1", 1), 0);

	cr_assert_eq(load(path, "data-dir", "/option", &config, fault), 0, "%s", fault);

	cr_assert_str_eq(config.data_dir, "/option");
	cr_assert_str_eq(config.listen, "environment:1");
	cr_assert_eq(config.heartbeat_ms, 30);
	blx__daemon_config_finish(&config);
}

Test(config, the_file_may_be_named_by_the_environment_and_an_empty_variable_counts_as_none,
	.init = clean, .fini = clean)
{
	char fault[CONFIG_FAULT_SIZE];
	struct config config;

	write_file("listen = file:1\n", 16);
	cr_assert_eq(setenv("BLIXARD_CONFIG", path, 1), 0);
	cr_assert_eq(setenv("BLIXARD_LISTEN", "", 1), 0);

	cr_assert_eq(load(NULL, NULL, NULL, &config, fault), 0, "%s", fault);

	cr_assert_str_eq(config.listen, "file:1");
	blx__daemon_config_finish(&config);
}

Test(config, a_fault_names_the_file_and_the_line, .init = clean, .fini = clean)
{
	static const struct {
		const char *text;
		const char *fault;
	} cases[] = {
		{"\nlisten\n", ":2: expected \"key = value\", not \"listen\""},
		{"colour = red\n", ":1: unknown key \"colour\""},
		{"config = other\n", ":1: unknown key \"config\""},
		{" = x\n", ":1: unknown key \"\""},
		{"listen = a:1\n\nlisten = b:1\n", ":3: duplicate key \"listen\""},
		{"zome = a\n", ":1: unknown key \"zome\"; did you mean zone?"},
		{"log-level = info\nLog_Level = warn\n", ":2: duplicate key"},
		{"data-dir =\n", ":1: data-dir: must not be empty"},
		{"zone = # none\n", ":1: zone: must not be empty"},
		{"zone = \"a\n", ":1: the closing \" is missing"},
		{"election-timeout-ms = 19\n", "from 20ms to 1m"},
		{"election-timeout-ms = 60001\n", "from 20ms to 1m"},
		{"heartbeat-ms = 10MiB\n", ":1: heartbeat-ms: \"10MiB\""},
		{"backup-every = 30\n", ":1: backup-every: \"30\""},
		{"segment-bytes = 0\n", ":1: segment-bytes: \"0\""},
		{"insecure-transport = maybe\n", ":1: insecure-transport: \"maybe\""},
		{"log-level = loud\n", ":1: log-level: \"loud\""},
	};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char fault[CONFIG_FAULT_SIZE] = "";
		struct config config;

		cr_assert_eq(load_text(cases[i].text, &config, fault), -1, "%s", cases[i].text);
		cr_assert_not_null(strstr(fault, cases[i].fault), "%s: %s", cases[i].text, fault);
		cr_assert_not_null(strstr(fault, path), "%s", fault);
		clean();
	}
}

Test(config, snapshot_bytes_is_half_of_the_log_unless_that_is_set, .init = clean, .fini = clean)
{
	static const char text[] = "snapshot-bytes = 1000\n";
	static const struct {
		const char *key;
		const char *value;
		uint64_t log_bytes;
	} cases[] = {{NULL, NULL, 2000}, {"log-bytes", "500", 500},
		{"snapshot-bytes", "9223372036854775808", UINT64_MAX}};
	char fault[CONFIG_FAULT_SIZE] = "";
	struct config config;
	size_t i;

	write_file(text, sizeof text - 1);
	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(
			load(path, cases[i].key, cases[i].value, &config, fault), 0, "%s", fault);
		cr_assert_eq(blx__daemon_config_log_bytes(&config), cases[i].log_bytes);
		blx__daemon_config_finish(&config);
	}
}

Test(config, a_nul_byte_in_a_file_hides_nothing, .init = clean, .fini = clean)
{
	static const char text[] = "listen = a:1\0 hidden\n";
	char fault[CONFIG_FAULT_SIZE] = "";
	struct config config;

	write_file(text, sizeof text - 1);

	cr_assert_eq(load(path, NULL, NULL, &config, fault), -1);
	cr_assert_not_null(strstr(fault, ":1: a NUL byte"), "%s", fault);
}

Test(config, a_fault_names_the_variable_or_the_option, .init = clean, .fini = clean)
{
	char fault[CONFIG_FAULT_SIZE] = "";
	struct config config;

	cr_assert_eq(load(NULL, "log-level", "loud", &config, fault), -1);
	cr_assert_not_null(strstr(fault, "--log-level: \"loud\""), "%s", fault);

	cr_assert_eq(setenv("BLIXARD_HEARTBEAT_MS", "x", 1), 0);
	cr_assert_eq(load(NULL, NULL, NULL, &config, fault), -1);
	cr_assert_not_null(strstr(fault, "BLIXARD_HEARTBEAT_MS: \"x\""), "%s", fault);
}

Test(config, a_file_that_is_not_there_or_cannot_be_read_is_a_fault, .init = clean, .fini = clean)
{
	char fault[CONFIG_FAULT_SIZE] = "";
	struct config config;

	cr_assert_eq(load("/nonexistent/blixard.conf", NULL, NULL, &config, fault), -1);
	cr_assert_not_null(
		strstr(fault, "read /nonexistent/blixard.conf: No such file"), "%s", fault);
	cr_assert_eq(load("/", NULL, NULL, &config, fault), -1);
	cr_assert_not_null(strstr(fault, "/ is a directory"), "%s", fault);
}

Test(config, marks_comments_quotes_units_and_any_case_are_taken, .init = clean, .fini = clean)
{
	char fault[CONFIG_FAULT_SIZE];
	struct config config;

	cr_assert_eq(
		load_text("\xef\xbb\xbf# old line ends\rsocket = app.sock   # for the app\r"
			  "zone = \"eu/a\" # rack 4\rrun-dir = /run/a#1\rlog_level = 'WARNING'\r"
			  "Services = True\rlease-reads = on\rlog-bytes = 64M\r"
			  "segment-bytes = 8\relection-timeout-ms = 1.5s\rbackup-every = 7d",
			&config, fault),
		0, "%s", fault);

	cr_assert_str_eq(config.socket, "app.sock");
	cr_assert_str_eq(config.zone, "eu/a");
	cr_assert_str_eq(config.run_dir, "/run/a#1");
	cr_assert_eq(config.log_level, BLX_LOG_WARN);
	cr_assert(config.services && config.lease_reads);
	cr_assert_eq(config.log_bytes, 64 << 20);
	cr_assert_eq(config.election_timeout_ms, 1500);
	cr_assert_eq(config.backup_every_ms, 7 * 86400000);
	cr_assert_not_null(strstr(config.warnings, ":9: segment-bytes: 8 "), "%s", config.warnings);
	blx__daemon_config_finish(&config);
}

Test(config, milliseconds_under_such_a_name_get_no_warning, .init = clean, .fini = clean)
{
	char fault[CONFIG_FAULT_SIZE];
	struct config config;

	cr_assert_eq(load_text("election-timeout-ms = 300\nheartbeat-ms = 50\n", &config, fault), 0,
		"%s", fault);

	cr_assert_eq(config.election_timeout_ms, 300);
	cr_assert_str_eq(config.warnings, "");
	blx__daemon_config_finish(&config);
}

Test(config, a_command_keeps_its_quotes_and_comments_for_sh, .init = clean, .fini = clean)
{
	static const char *const cases[][2] = {{"\"/my tool\" \"$1\"", NULL},
		{"echo 'a # b' \"\\$1\" # c", NULL}, {"\"$HOME/my tool\"", NULL},
		{"'cp \"$1\" /b' # c", "cp \"$1\" /b"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char fault[CONFIG_FAULT_SIZE];
		struct config config;
		char text[128];

		(void)snprintf(text, sizeof text, "backup-command = %s \n", cases[i][0]);
		cr_assert_eq(load_text(text, &config, fault), 0, "%s", fault);
		cr_assert_str_eq(config.backup_command, cases[i][cases[i][1] != NULL]);
		blx__daemon_config_finish(&config);
		clean();
	}
}

Test(config, a_directory_with_a_hash_in_its_name_stays_whole, .init = clean, .fini = clean)
{
	char dir[] = "/tmp/blx-config #XXXXXX";
	char fault[CONFIG_FAULT_SIZE];
	struct config config;
	char text[128];
	int rv;

	cr_assert_not_null(mkdtemp(dir));
	(void)snprintf(text, sizeof text, "data-dir = %s\nsocket = %s/s\n", dir, dir);
	rv = load_text(text, &config, fault);
	(void)rmdir(dir);

	cr_assert_eq(rv, 0, "%s", fault);
	cr_assert_str_eq(config.data_dir, dir);
	cr_assert_str_eq(config.socket + strlen(dir), "/s");
	blx__daemon_config_finish(&config);
}

Test(config, a_later_failure_gets_the_line_of_its_value, .init = clean, .fini = clean)
{
	static const char *const cases[][2] = {{"a zone must be ZONE", ":1: zone: "},
		{"open /d/tls/key.pem: missing", ":3: tls-dir: "},
		{"open /d/wal", ":2: data-dir: "},
		{"heartbeat_ms is too long", ":4: heartbeat-ms: "}, {"listen at /s: in use", ""},
		{"open /data", ""}};
	static const char text[] = "zone = x y\ndata-dir = /d\ntls-dir = /d/tls\n"
				   "heartbeat-ms = 900\nsocket = /f\nlisten = a:1\n";
	char fault[CONFIG_FAULT_SIZE];
	struct config config;

	write_file(text, sizeof text - 1);
	cr_assert_eq(load(path, "socket", "/s", &config, fault), 0, "%s", fault);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		const char *origin = blx__daemon_config_blame(&config, cases[i][0], fault);

		cr_assert_str_eq(origin + (origin[0] != '\0' ? strlen(path) : 0), cases[i][1]);
	}
	blx__daemon_config_finish(&config);
}

Test(config, settings_are_checked_and_the_environment_can_be_ignored, .init = clean, .fini = clean)
{
	const char *settings[] = {"log-level", "loud", "log-level", "warn", NULL};
	blx_daemon_opts opts = {
		.size = sizeof opts, .settings = settings, .flags = BLX_DAEMON_NO_ENVIRONMENT};
	char fault[CONFIG_FAULT_SIZE] = "";
	struct config config;

	cr_assert_eq(load(NULL, "colour", "red", &config, fault), -1);
	cr_assert_str_eq(fault, "--colour: unknown key");
	cr_assert_eq(load(NULL, "zone", NULL, &config, fault), -1);
	cr_assert_str_eq(fault, "--zone: has no value");

	cr_assert_eq(setenv("BLIXARD_CONFIG", "/nonexistent", 1), 0);
	cr_assert_eq(setenv("BLIXARD_LISTEN", "a:1", 1), 0);
	cr_assert_eq(blx__daemon_config_load(&opts, &config, fault), 0, "%s", fault);
	cr_assert_null(config.listen);
	cr_assert_eq(config.log_level, BLX_LOG_WARN);
	blx__daemon_config_finish(&config);
}
