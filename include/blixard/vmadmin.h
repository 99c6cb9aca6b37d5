/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Work on microVMs that combines their records with what their hosts say. All functions are safe
 * from any thread, and call their callbacks on that thread. They are in libblixard-ops. Their
 * messages name the verbs and options of "blixard vm".
 */
#ifndef BLIXARD_VMADMIN_H
#define BLIXARD_VMADMIN_H

#include <blixard/channel.h>
#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/placement.h>
#include <blixard/record.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_vm_import_opts {
	size_t size;
	uint32_t timeout_ms; /* each node that is asked for its disks adds up to 5 s */
	int accept_disks;    /* 1: use the disks that the VM's home, or else node, has now */
	const char *node;    /* that has the runner; NULL: the client's member */
	/* A JSON object with fields of blx_vm_define(), which override the runner's; NULL: none.
	 * The paths in "scratch" are added to the stored ones. */
	const char *fields;
	const char *copies; /* a number or "each-node": define a deployment instead; NULL: do not */
	void (*on_notice)(const char *text, void *data); /* gets warnings for people; may be NULL */
	void *data;
} blx_vm_import_opts;

#define BLX_VM_IMPORT_OPTS_INIT                                                                    \
	{                                                                                          \
		sizeof(blx_vm_import_opts), 0, 0, NULL, NULL, NULL, NULL, NULL                     \
	}
BLX_API void blx_vm_import_opts_init(blx_vm_import_opts *opts);

/*
 * Defines a VM by its runner on a node: hash, size and disks. The rest of a stored definition
 * stays. A disk that nothing declares becomes local. Until the VM's first start, the call asks all
 * nodes where a guest of this name ran last, and records the disks of that node. opts and ret_diff
 * may be NULL. *ret_diff is as for blx_vm_replace(); free it with blx_free().
 *
 * BLX_ENOENT: the node has no such runner. BLX_EINVAL also: the runner ignores an address of
 * fields. BLX_ECONFLICT: as for blx_vm_define(), or accept_disks for a VM that is not stopped.
 * The definition may be written although the call fails; the call is idempotent.
 */
BLX_API int blx_vm_import(blx_client *client, const char *name, const blx_vm_import_opts *opts,
	char **ret_diff, blx_error *error);

/* Defines a VM like blx_vm_import(), but asks no host. A field that opts lacks gets its default,
 * except that local disks keep their home. opts and ret_diff may be NULL. BLX_EINVAL also: node or
 * accept_disks is set. BLX_ECONFLICT. */
BLX_API int blx_vm_declare(blx_client *client, const char *name, const blx_vm_import_opts *opts,
	char **ret_diff, blx_error *error);

/* Describes a VM by its record vm and the runner on its node: docs/schema/vm-status.json. Addresses
 * that do not reach the guest are left out. If the node does not answer, the call succeeds, and
 * "runner_error" has the cause. Free *ret_json with blx_free(). */
BLX_API int blx_vm_describe(blx_client *client, const char *name, const blx_record *vm,
	uint32_t timeout_ms, char **ret_json, blx_error *error);

/* Does the same as blx_free(). */
BLX_DEPRECATED("use blx_free()") BLX_API void blx_vm_json_free(char *json);

typedef struct blx_vm_site {
	size_t size;
	char node[BLX_NAME_SIZE]; /* empty: none */
	char why[512];            /* for people, like hint; either may be empty */
	char hint[512];
} blx_vm_site;

#define BLX_VM_SITE_INIT                                                                           \
	{                                                                                          \
		sizeof(blx_vm_site), {0}, {0},                                                     \
		{                                                                                  \
			0                                                                          \
		}                                                                                  \
	}
BLX_API void blx_vm_site_init(blx_vm_site *site);

/* Finds the node to which a VM's state ties it. The hint says how to free the VM. Set
 * ret_site->size first. */
BLX_API int blx_vm_find_tie(const blx_record *vm, blx_vm_site *ret_site, blx_error *error);

/*
 * Finds the node that would take a VM which blx_place_what_if() has moved to node. That is node if
 * its host could boot the VM, and otherwise the best one of model that could. Then why has the
 * refusal of node. A host that does not answer within timeout_ms refuses nothing, and the hint
 * names it. Set ret_site->size first. BLX_ENOENT: no such VM.
 */
BLX_API int blx_vm_find_target(blx_client *client, const char *name, const blx_place_model *model,
	const char *node, uint32_t timeout_ms, blx_vm_site *ret_site, blx_error *error);

#define BLX_VM_UPGRADE_PARALLEL_MAX 64

typedef struct blx_vm_upgrade_opts {
	size_t size;
	uint32_t timeout_ms;      /* for each request */
	uint32_t wait_ms;         /* for each restart or rollout; 0: 10 or 30 minutes */
	uint32_t parallel;        /* VMs that restart at a time; 0: 1 */
	int no_restart;           /* 1: change only the definitions, and no deployment */
	int dry_run;              /* 1: change nothing */
	const char *const *names; /* of VMs and deployments; without any: all */
	size_t names_count;
	/* Called before a VM or deployment gets the runner with that hash. May be NULL. */
	void (*on_step)(const char *name, const char *hash, int restarts, void *data);
	void (*on_notice)(const char *text, void *data); /* gets warnings for people; may be NULL */
	void *data;
} blx_vm_upgrade_opts;

#define BLX_VM_UPGRADE_OPTS_INIT                                                                   \
	{                                                                                          \
		sizeof(blx_vm_upgrade_opts), 0, 0, 0, 0, 0, NULL, 0, NULL, NULL, NULL              \
	}
BLX_API void blx_vm_upgrade_opts_init(blx_vm_upgrade_opts *opts);

/*
 * Gives each VM the runner that its node has now, and restarts the guests that run on an older one.
 * A deployment gets a rollout. The call ends at the first failure, and a second call continues from
 * there. With parallel above 1, it starts threads that use the client. opts may be NULL.
 *
 * BLX_ENOENT: a name is unknown. BLX_ECONFLICT: a host would refuse the disks of the new runner.
 * BLX_EFAILED, BLX_ETIMEOUT: of a restart.
 */
BLX_API int blx_vm_upgrade(blx_client *client, const blx_vm_upgrade_opts *opts, blx_error *error);

typedef struct blx_vm_console_opts {
	size_t size;
	int input_fd;        /* what is read from it goes to the guest; 0 is standard input */
	int escape;          /* a byte of the input that ends the call, and is not sent; 0: none */
	uint32_t timeout_ms; /* how long the node may be unreachable */
	/* Gets the output of the guest. A result other than 0 ends the call. */
	int (*on_output)(const void *bytes, size_t len, void *data);
	void *data;
} blx_vm_console_opts;

#define BLX_VM_CONSOLE_OPTS_INIT                                                                   \
	{                                                                                          \
		sizeof(blx_vm_console_opts), 0, 0, 0, NULL, NULL                                   \
	}
BLX_API void blx_vm_console_opts_init(blx_vm_console_opts *opts);

/*
 * Relays a channel of blx_vm_console_open() in both directions, for example to a terminal or a
 * socket. A second thread sends the input. The call changes no terminal mode, and closes nothing.
 *
 * It returns 0 after the escape byte, when the descriptor stop_fd is readable (-1: none), or when
 * the input has ended and the guest has been silent for a second. It also returns 0 when the VM has
 * closed the console, and only then *ret_closed is 1. ret_closed may be NULL. The errors are those
 * of channel.h.
 */
BLX_API int blx_vm_console_relay(blx_channel *channel, const blx_vm_console_opts *opts, int stop_fd,
	int *ret_closed, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
