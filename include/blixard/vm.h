/* SPDX-License-Identifier: Apache-2.0 */
/*
 * MicroVMs of the cluster: define them, start and stop them, and move them between nodes. A VM is
 * the unit microvm@<name>.service with the runner in /var/lib/microvms/<name>, as microvm.nix lays
 * them out. Its record is at /:vms/<name> (record.h).
 *
 * The leader runs each VM as an exclusive service of the same name. So a VM never runs twice, it
 * fails over, and it leaves a node that is drained. The functions of service.h that only ask or
 * move also take the name of a VM. docs/operate/microvms.md describes what the hosts need.
 *
 * These functions write the wanted state to the store. The cluster carries it out, also if the
 * caller ends meanwhile. All functions are safe from any thread.
 */
#ifndef BLIXARD_VM_H
#define BLIXARD_VM_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/record.h>
#include <blixard/service.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Defines a VM, or replaces its definition. These fields are taken from vm: config_hash, cpu,
 * memory, priority, group, constraints, stop_timeout, failures_max, without_quorum, ports, check,
 * after, networks, vsock_cid, cid_pool, disks, scratch, allow_late_writes and home. A value from a
 * pool stays as long as its field names that pool. A new VM is Stopped. A running guest is not
 * disturbed.
 *
 * A name has 1 to 63 letters, digits, "_", "." and "-", and begins with none of the last two.
 * BLX_EINVAL. BLX_ECONFLICT: networks, disks or home would change, or cpu or memory would grow,
 * while the VM is not stopped; a service has the name; or another VM has one of the addresses.
 */
BLX_API int blx_vm_define(blx_client *client, const char *name, const blx_record *vm,
	uint32_t timeout_ms, blx_error *error);

/* Defines a VM as blx_vm_define() does, and tells what that has changed, as blx_service_replace()
 * does. ret_diff may be NULL. Free *ret_diff with blx_free(). Use blx_vm_define() unless you need
 * the difference. */
BLX_API int blx_vm_replace(blx_client *client, const char *name, const blx_record *vm,
	uint32_t timeout_ms, char **ret_diff, blx_error *error);

/* Removes the record of a VM, and returns its addresses to their pools. Deletes no file on any
 * host. BLX_ECONFLICT: the VM runs, or is not known to have stopped. BLX_ENOENT. */
BLX_API int blx_vm_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/* Called whenever the record has changed since the call last read it. vm is borrowed until the
 * callback returns. */
typedef void (*blx_vm_progress_cb)(const char *name, const blx_record *vm, void *data);

typedef struct blx_vm_opts {
	size_t size;
	/* With wait: for the whole wait. Set it: the default of 5 s is less than a guest takes. */
	uint32_t timeout_ms;
	int wait;         /* 1: wait until the state is reached or the attempt fails */
	const char *node; /* start: run it on this node; NULL: on any node */
	const blx_record
		*definition; /* start: define the VM in the same write; NULL: it is defined */
	const char *by;      /* start: who asks, for people; NULL: this host and process */
	blx_vm_progress_cb on_progress; /* called on the calling thread; NULL: none */
	void *data;
	/* start: 1: until the VM is stopped, hosts boot their runner whatever its config_hash,
	 * and the start does not wait for nodes to gate the unit (blx_service_opts). A start that
	 * waits for that can be forced afterwards. */
	int force;
} blx_vm_opts;

#define BLX_VM_OPTS_INIT                                                                           \
	{                                                                                          \
		sizeof(blx_vm_opts), 0, 0, NULL, NULL, NULL, NULL, NULL, 0                         \
	}
BLX_API void blx_vm_opts_init(blx_vm_opts *opts);

/*
 * Starts a VM: takes its addresses from their pools, chooses a node, reserves room there, and
 * starts the unit. The VM is Running when systemd reports the unit as active; with Type=notify,
 * when the guest is ready; with a check, when it also passes that. If any step fails, the cluster
 * returns the room and the new addresses, and the VM is Failed. opts may be NULL.
 *
 * BLX_ERESERVED "Resource reservation failed": the VM is started already, and the message says by
 * whom; of simultaneous callers, all but one get this. BLX_ECONFLICT: it has not stopped yet.
 * BLX_ENOENT: no such VM or node.
 *
 * With wait: BLX_ENOPLACE "No suitable nodes available". BLX_EFAILED "Failed to start VM: " and the
 * cause. BLX_ECONFLICT: it was stopped meanwhile. BLX_ETIMEOUT: the start continues.
 */
BLX_API int blx_vm_start(
	blx_client *client, const char *name, const blx_vm_opts *opts, blx_error *error);

/* Asks the guest to shut down, and kills it after its stop_timeout. The VM keeps its addresses.
 * opts may be NULL. BLX_ENOENT. With wait: BLX_ECONFLICT: it was started again. BLX_ETIMEOUT. */
BLX_API int blx_vm_stop(
	blx_client *client, const char *name, const blx_vm_opts *opts, blx_error *error);

/* Shuts the guest down likewise, and boots the current runner on the same node. BLX_ECONFLICT: the
 * VM is stopped. With wait: as for blx_vm_start(), but a VM that fails is tried again. */
BLX_API int blx_vm_restart(
	blx_client *client, const char *name, const blx_vm_opts *opts, blx_error *error);

typedef struct blx_vm_migrate_opts {
	size_t size;
	int mode; /* enum blx_migration_mode */
	/* 1: also copy the disks that are not shared, while the guest runs. The target then is the
	 * VM's home. The images at the source stay, and are outdated. Implies BLX_MIGRATION_LIVE.
	 */
	int copy_disks;
	int replace_disks;  /* 1: that copy may overwrite images that the target has */
	uint64_t bandwidth; /* limit for the copy, in bytes a second; 0: none */
	/* How long the hypervisor may pause the guest to copy the rest; 0: 300. The change of the
	 * owner adds to that. */
	uint32_t downtime_ms;
	uint32_t copy_timeout_ms; /* after which the migration is rolled back; 0: ten minutes */
} blx_vm_migrate_opts;

#define BLX_VM_MIGRATE_OPTS_INIT                                                                   \
	{                                                                                          \
		sizeof(blx_vm_migrate_opts), 0, 0, 0, 0, 0, 0                                      \
	}
BLX_API void blx_vm_migrate_opts_init(blx_vm_migrate_opts *opts);

/* Migrates a VM, and returns like blx_service_migrate(). how, opts and ret_id may be NULL.
 * BLX_ECONFLICT also if the VM has disks that are not shared, unless copy_disks is set.
 *
 * name may also be a service with local data, even a stopped one. copy_disks then copies that data,
 * and replace_disks lets the copy delete other files in the target's directory. A copy_timeout_ms
 * of 0 allows a day, and ten minutes for the last pass. */
BLX_API int blx_vm_migrate(blx_client *client, const char *name, const char *to,
	const blx_vm_migrate_opts *how, const blx_service_opts *opts, char ret_id[BLX_ID_SIZE],
	blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
