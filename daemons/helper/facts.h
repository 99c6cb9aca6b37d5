/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a runner gives its guest: size, volumes, shares, interfaces and abilities. The facts come
 * from FACTS_FILE, or else from the hypervisor's command line. Nothing here opens a file.
 */
#ifndef BLX_HELPER_FACTS_H
#define BLX_HELPER_FACTS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FACTS_FILE           "share/blixard/facts.json"
#define FACTS_VOLUMES_MAX    32
#define FACTS_INTERFACES_MAX 16
#define FACTS_PATH_SIZE      256

/* A disk image, a block device, or the directory of a share. */
struct volume {
	char path[FACTS_PATH_SIZE]; /* absolute, or relative to the VM's directory */
	char format[8];             /* "raw", "qcow2" and so on; "": a share, or QEMU probes it */
	bool is_share;
	bool is_read_only;
	bool is_auto_created; /* the runner creates it if it is missing */
};

struct facts {
	bool is_declared;    /* by FACTS_FILE */
	char hypervisor[32]; /* "": unknown */
	int64_t vcpu;        /* 0: unknown, also for the memory */
	int64_t memory_mib;
	struct volume volumes[FACTS_VOLUMES_MAX];
	size_t volumes_count;
	char macs[FACTS_INTERFACES_MAX][18]; /* of each interface; "": unknown */
	size_t interfaces_count;
	size_t virtiofs_count; /* devices on the command line, which does not name their sources */
	bool has_console;
	bool has_balloon;
	bool can_receive;     /* a live migration */
	bool takes_addresses; /* the guest gets the IP addresses and MACs of the VM's record */
	/* Why the guest may have state that the volumes do not list. "": the list is complete. */
	char unknown[120];
};

/* Adds what the text of FACTS_FILE says. An invalid text only sets unknown. */
void facts_decode(struct facts *facts, const char *text);

/* Adds what the arguments of facts->hypervisor say. words begins with the program. */
void facts_read_command(struct facts *facts, const json_t *words);

/* Adds what the text of Firecracker's --config-file says. text may be NULL. */
void facts_read_firecracker(struct facts *facts, const char *text);

/* Sets unknown, unless it is set. */
__attribute__((format(printf, 2, 3))) void facts_doubt(
	struct facts *facts, const char *format, ...);

/* A path that is added twice is writable if either use is. format NULL: it is a share. Returns NULL
 * and sets unknown if the volume cannot be listed. */
struct volume *facts_add_volume(
	struct facts *facts, const char *path, const char *format, bool is_read_only);

void facts_add_interface(struct facts *facts, const char *mac);

#endif
