/* SPDX-License-Identifier: Apache-2.0 */
/* The configuration of a daemon. Settings override the environment, which overrides the file of
 * "key = value" lines. Every value is checked as it is read, so that the fault names the line,
 * the variable or the option. */
#ifndef BLX_OPS_DAEMON_CONFIG_H
#define BLX_OPS_DAEMON_CONFIG_H

#include <blixard/daemon.h>
#include <stdbool.h>
#include <stdint.h>

#define CONFIG_FAULT_SIZE 512
#define CONFIG_KEYS_MAX   48

struct config {
	char *data_dir;  /* the text fields are owned; NULL: not set */
	char *socket;    /* NULL: no socket */
	char *watermark; /* NULL: beside the socket; "none": no watermark */
	char *listen;
	char *zone;
	char *http;
	char *http_tokens;
	char *http_key;
	char *dns;
	uint64_t election_timeout_ms; /* 0 in a number selects the library's default */
	uint64_t heartbeat_ms;
	uint64_t log_bytes;
	uint64_t snapshot_bytes;
	uint64_t snapshot_entries;
	uint64_t segment_bytes;
	char *backup_dir;
	char *backup_command;
	uint32_t backup_every_ms;
	uint64_t backup_keep;
	bool insecure_transport;
	bool lease_reads;
	bool exit_when_removed;
	bool services;
	char *tls_dir; /* from here on, NULL selects the library's default */
	char *run_dir;
	char *unit_dir;
	char *allow_units;
	char *manager;
	char *bus;
	char *guard;
	char *vm_socket;
	char *logs_socket;
	char *migration_ports;
	char *agentd;  /* "none": do not use it */
	int log_level; /* enum blx_log_level */

	char warnings[CONFIG_FAULT_SIZE]; /* about values that are valid but implausible */
	char path[192];                   /* of the file, for messages */
	uint32_t lines[CONFIG_KEYS_MAX];  /* of the keys whose values come from the file */
};

/* Returns 0, or -1 with a fault. After -1 there is nothing to finish. */
int blx__daemon_config_load(
	const blx_daemon_opts *opts, struct config *ret_config, char fault[CONFIG_FAULT_SIZE]);
/* For a value that fails later: returns "FILE:LINE: key: " if the cause mentions a value or key of
 * the file, and the empty string otherwise. It is for wording only. */
const char *blx__daemon_config_blame(
	const struct config *config, const char *cause, char ret_text[CONFIG_FAULT_SIZE]);
/* Returns the limit of the log: log-bytes, else twice snapshot-bytes. */
uint64_t blx__daemon_config_log_bytes(const struct config *config);
void blx__daemon_config_finish(struct config *config);

#endif
