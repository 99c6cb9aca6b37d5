/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The runners of microVMs on this host; see docs/operate/microvms.md. These functions need no
 * cluster, and are in libblixard-ops. Their messages name the options of "vm create".
 *
 * dir is the directory of all machines; NULL: /var/lib/microvms. If it is missing, it is made with
 * the mode 0755 less the umask. Root runs the scripts of a runner, so BLX_EPERM also means that
 * another user could replace them.
 */
#ifndef BLIXARD_RUNNER_H
#define BLIXARD_RUNNER_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_runner_opts {
	size_t size;
	const char *dir;
	const char *kernel; /* a file with a Linux kernel for x86-64; required */
	const char *initrd; /* required */
	const char *append; /* more words for the kernel's command line; NULL: none */
	uint32_t memory;    /* MiB, from 32 to 4194304; 0: 512 */
	uint32_t cpu;       /* thousandths of a CPU, up to 255000; 0: 1000 */
	int notify;         /* 1: the guest reports when it is ready */
	/* At most 8 raw disks: absolute, or relative to the machine's directory. */
	const char *const *images;
	size_t images_count;
	/* At most 8 interfaces: "user", "tap" or "tap:BRIDGE". */
	const char *const *networks;
	size_t networks_count;
} blx_runner_opts;

#define BLX_RUNNER_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_runner_opts), NULL, NULL, NULL, NULL, 0, 0, 0, NULL, 0, NULL, 0         \
	}
BLX_API void blx_runner_opts_init(blx_runner_opts *opts);

typedef struct blx_runner {
	size_t size;
	int can_shut_down; /* 0: a stop cuts the power */
	int is_foreign;  /* 1: another user owns dir, so only the units of microvm.nix start the VM
			  */
	char name[256];  /* of the machine; empty: unknown */
	char hash[128];  /* for the config_hash of a VM */
	char home[4096]; /* the machine's directory; empty: the runner is not installed */
} blx_runner;

#define BLX_RUNNER_INIT                                                                            \
	{                                                                                          \
		sizeof(blx_runner), 0, 0, {0}, {0},                                                \
		{                                                                                  \
			0                                                                          \
		}                                                                                  \
	}
BLX_API void blx_runner_init(blx_runner *runner);

/* Makes a runner for QEMU, and links the machine's "current" to it. The same options give the same
 * hash on every host. Set ret_runner->size first. BLX_ENOENT, BLX_EPERM, BLX_EEXIST, BLX_EIO. */
BLX_API int blx_runner_create(
	const char *name, const blx_runner_opts *opts, blx_runner *ret_runner, blx_error *error);

/* Checks that the directory at path is a runner, such as microvm.nix builds. BLX_EINVAL: it is not.
 * Set ret_runner->size first. BLX_ENOENT, BLX_EPERM, BLX_EIO. */
BLX_API int blx_runner_check(const char *path, blx_runner *ret_runner, blx_error *error);

/* Checks the runner at path likewise, and links "current" of the machine with this name to it. dir
 * may be NULL. For root, it also protects a runner in the Nix store from the garbage collector.
 * BLX_ENOENT, BLX_EPERM, BLX_EIO. */
BLX_API int blx_runner_import(const char *name, const char *path, const char *dir,
	blx_runner *ret_runner, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
