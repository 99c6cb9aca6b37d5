/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Channels reach the host of any member from a client at any member, over the cluster's own
 * connections: the journal of a service, and the console, the runner and the disks of a VM. The
 * member of that host passes the bytes to and from blixard-helper. Channels need no quorum.
 *
 * A channel belongs to the user or client that opened it. It ends if that subject loses the right
 * to it, if the member stops, or if it is not read or written for a minute. It survives a lost
 * connection, and then neither loses nor repeats a byte.
 *
 * All calls here block; use blx_async() to cancel them. One thread may read a channel while
 * another one writes it. A timeout of 0 is BLX_TIMEOUT_DEFAULT_MS. Errors of all calls:
 *
 *   BLX_ECONNECT    the node does not answer
 *   BLX_ENOTMEMBER  there is no such node
 *   BLX_ENOSYS      the node has no helper for this
 *   BLX_EPERM       the subject lacks the right that the call names
 *   BLX_EBUSY       the node has too many channels
 *   BLX_ESESSION    the channel has ended; open another one
 */
#ifndef BLIXARD_CHANNEL_H
#define BLIXARD_CHANNEL_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_channel blx_channel;

/* Waits for bytes, and copies up to size of them. *ret_len is 0 at the end of the stream.
 * BLX_ETIMEOUT: no byte came. After BLX_ETIMEOUT and BLX_ECONNECT the call may be repeated. */
BLX_API int blx_channel_read(blx_channel *channel, void *buffer, size_t size, uint32_t timeout_ms,
	size_t *ret_len, blx_error *error);

/* Writes all bytes. BLX_ECONNECT also means that the other end has not taken them in time. Some
 * may have arrived: repeat the call with the same bytes, which then arrive once, or write no more.
 * BLX_EINVAL: the channel can only be read. */
BLX_API int blx_channel_write(
	blx_channel *channel, const void *bytes, size_t len, uint32_t timeout_ms, blx_error *error);

/* Returns the node of the channel. Borrowed from it. */
BLX_API const char *blx_channel_node(const blx_channel *channel);

/* Closes the channel, and waits up to a second for its node. Call it before the client is freed.
 * NULL is allowed. */
BLX_API void blx_channel_free(blx_channel *channel);

/* ---- logs ---- */

enum blx_logs_flags {
	BLX_LOGS_FOLLOW = 1, /* the stream goes on with new entries */
	BLX_LOGS_JSON = 2    /* a JSON object for each entry, instead of a line for people */
};

typedef struct blx_logs_opts {
	size_t size;
	const char *node;    /* NULL: the node where it runs, or ran last */
	uint32_t lines;      /* begin with this many of the latest entries; may be 0 */
	uint32_t age_ms;     /* if not 0: begin instead with all entries of at most this age */
	uint32_t flags;      /* enum blx_logs_flags */
	uint32_t timeout_ms; /* for opening */
} blx_logs_opts;

#define BLX_LOGS_OPTS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_logs_opts), NULL, 0, 0, 0, 0                                            \
	}
BLX_API void blx_logs_opts_init(blx_logs_opts *opts);

/* Opens the journal of a service's unit on one node, as journalctl prints it. Needs the right
 * "svc" at /:services/NAME, and without a node also "read". BLX_ENOENT: there is no such service,
 * or it is on no node. BLX_EPERM also: the host's list does not allow the unit. To follow a
 * service across failures and moves, use blx_logs_read().
 *
 * With opts->node, name may also be a copy that has been removed, or a deployment. The journal of a
 * deployment has all copies that have run on the node so far, and needs "svc" at all services. For
 * both, a member of release 0.3 answers BLX_ENOENT. */
BLX_API int blx_service_logs_open(blx_client *client, const char *name, const blx_logs_opts *opts,
	blx_channel **ret_channel, blx_error *error);

/* Opens the journal of a VM, like blx_service_logs_open(). Needs the right "vm" at /:vms/NAME. */
BLX_API int blx_vm_logs_open(blx_client *client, const char *name, const blx_logs_opts *opts,
	blx_channel **ret_channel, blx_error *error);

/* ---- commands ---- */

enum blx_exec_flags {
	/* The command gets a terminal of the size of input_fd or output_fd, and $TERM. All its
	 * output goes to output_fd. The caller sets the mode of its own terminal. */
	BLX_EXEC_TERMINAL = 1
};

/* The call borrows the descriptors. With -1 the input is empty, or the output is dropped. */
typedef struct blx_exec_opts {
	size_t size;
	uint32_t flags;      /* enum blx_exec_flags */
	uint32_t timeout_ms; /* for the start of the command, which may then run for any time */
	int input_fd;
	int output_fd;
	int error_fd;
	/* Each byte from it is the number of a signal for the command: SIGHUP, SIGINT, SIGQUIT,
	 * SIGTERM, SIGUSR1 or SIGUSR2. SIGWINCH passes on the size of the terminal. SIGKILL ends
	 * the call with BLX_ECANCELED. -1: none. */
	int signal_fd;
} blx_exec_opts;

#define BLX_EXEC_OPTS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_exec_opts), 0, 0, -1, -1, -1, -1                                        \
	}
BLX_API void blx_exec_opts_init(blx_exec_opts *opts);

/*
 * Runs a command as a further process of a running service, with its user, variables, files and
 * working directory, and waits for its end. The name of a deployment stands for one of its ready
 * copies. argv ends with NULL. *ret_status is the exit status, or 128 plus the signal that ended
 * the command; 126 or 127 if the program cannot be executed or found.
 *
 * The command and all its children are killed when it ends, when the service stops, when this call
 * returns, and when the node has not heard from this call for 15 s.
 *
 * Needs the rights "read" and "svc" at /:services/NAME, and "svc" at the service's secrets. The
 * node logs the subject and the command. BLX_EPERM also: the host's list has no line "exec" for the
 * unit and its user. BLX_ENOENT: there is no such service. BLX_ECONFLICT: it does not run, or has
 * stopped while the command ran. BLX_EIO: input_fd cannot be read, or output_fd or error_fd cannot
 * be written.
 */
BLX_API int blx_service_exec(blx_client *client, const char *name, const char *const *argv,
	const blx_exec_opts *opts, int *ret_status, blx_error *error);

/* ---- data ---- */

/* Returns what a node has in the directory of a service's data, as a JSON object: the stamp, the
 * size and the last change. blixard-helper(8) lists its fields. Needs the right "svc" at
 * /:services/NAME. Free *ret_json with blx_free(). BLX_ENOENT: there is no such service.
 * BLX_ECONFLICT: it declares no directory. BLX_EPERM also: the host's list does not allow it. */
BLX_API int blx_service_inspect_data(blx_client *client, const char *name, const char *node,
	uint32_t timeout_ms, char **ret_json, blx_error *error);

/* ---- VMs ---- */

/* Opens the serial console of a VM on the node where it runs. Needs the rights "read" and "vm" at
 * /:vms/NAME. The node logs who opened it. A VM has one console: an older channel to it then fails
 * with BLX_EINUSE. BLX_ENOENT: there is no such VM, or it is on no node. */
BLX_API int blx_vm_console_open(blx_client *client, const char *name, uint32_t timeout_ms,
	blx_channel **ret_channel, blx_error *error);

/* Returns what the runner of a VM says on a node, as a JSON object; blixard-helper(8) lists its
 * fields. The VM needs no record. node NULL: the node where it runs. Needs the right "read" at
 * /:vms/NAME. Free *ret_json with blx_free(). BLX_ENOENT: the node has no such runner. */
BLX_API int blx_vm_inspect(blx_client *client, const char *name, const char *node,
	uint32_t timeout_ms, char **ret_json, blx_error *error);

/* Sets the balloon of a running VM, so that the guest has this much memory. The size must not
 * exceed the memory in its record. Needs the rights "read" and "vm" at /:vms/NAME. BLX_ENOSYS: the
 * runner has no balloon. */
BLX_API int blx_vm_balloon(blx_client *client, const char *name, uint32_t size_mib,
	uint32_t timeout_ms, blx_error *error);

enum blx_copy_disks_flags {
	BLX_COPY_DISKS_REPLACE = 1 /* a complete copy replaces an image that the node has */
};

/* Reports that done of the size bytes of a disk are the same on both nodes. sent counts the bytes
 * that had to be copied. done equals size once for each disk, when the copy has its name. */
typedef void (*blx_copy_disks_cb)(
	const char *path, uint64_t done, uint64_t size, uint64_t sent, void *data);

typedef struct blx_copy_disks_opts {
	size_t size;
	uint32_t flags;             /* enum blx_copy_disks_flags */
	uint32_t timeout_ms;        /* for each step, such as the checksums of 64 MiB; 0: 60000 */
	blx_copy_disks_cb progress; /* called on the calling thread; may be NULL */
	void *data;
} blx_copy_disks_opts;

#define BLX_COPY_DISKS_OPTS_INIT                                                                   \
	{                                                                                          \
		sizeof(blx_copy_disks_opts), 0, 0, NULL, NULL                                      \
	}
BLX_API void blx_copy_disks_opts_init(blx_copy_disks_opts *opts);

/*
 * Copies the local disks of a stopped VM from its home to the node, and then makes that node its
 * home. Does nothing if it is the home. Needs a quorum at the start and the end, and the rights
 * "read" and "vm" at /:vms/NAME. The bytes pass through this process.
 *
 * Each copy is checked by SHA-256, keeps holes, and gets the name of the image when it is complete
 * and synced. The images at the old home stay. After a failure, call again: only the blocks that
 * differ are copied. error->outcome is about the change of the home.
 *
 * BLX_EEXIST: the node has a different image; see BLX_COPY_DISKS_REPLACE. BLX_ECONFLICT: the VM is
 * not stopped, was started meanwhile, or has no local disk or no home. BLX_ECORRUPT: the checksums
 * of a copied block differ.
 */
BLX_API int blx_vm_copy_disks(blx_client *client, const char *name, const char *node,
	const blx_copy_disks_opts *opts, blx_error *error);

/* ---- programs ---- */

/*
 * Computes the SHA-256 and the size of the package that is made of a path, by which a definition
 * names its program. An archive is its own package: a file whose name ends in .tar, .tar.gz, .tgz,
 * .tar.xz, .txz, .tar.bz2, .tbz2, .tar.zst or .zip. A directory, or another file, is packed so
 * that only names, contents, links and the owner's right to execute count. A single file becomes
 * executable. *ret_sha256 has 64 hex digits; free it with blx_free().
 *
 * BLX_ENOENT: there is no such path. BLX_EINVAL: the directory has a device, a socket, a pipe or a
 * link that leaves it. BLX_ETOOBIG: it exceeds a limit of programs.
 */
BLX_API int blx_program_digest(
	const char *path, char **ret_sha256, uint64_t *ret_size, blx_error *error);

/* Reports that the node has done of the size bytes of the package. */
typedef void (*blx_upload_cb)(uint64_t done, uint64_t size, void *data);

typedef struct blx_upload_opts {
	size_t size;
	const char *sha256;     /* as blx_program_digest() gave it; NULL: the call computes it */
	uint32_t timeout_ms;    /* for each step; 0: 60000 */
	blx_upload_cb progress; /* called on the calling thread; may be NULL */
	void *data;
} blx_upload_opts;

#define BLX_UPLOAD_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_upload_opts), NULL, 0, NULL, NULL                                       \
	}
BLX_API void blx_upload_opts_init(blx_upload_opts *opts);

/*
 * Sends the package of a path to one node, and waits until the node has verified and unpacked it.
 * Other nodes fetch it from there once a definition names it. Until then the node keeps it for an
 * hour. Sends nothing that the node has already, so call it again after a failure.
 * node NULL: the member that the client asks.
 *
 * name is the service, deployment or job that will run the program, and need not exist yet. The
 * call needs the right "svc" at /:services/NAME, /:deployments/NAME or /:jobs/NAME.
 *
 * Errors of blx_program_digest(). BLX_EPERM also: the host's list allows no delivered programs.
 * BLX_ECORRUPT: the package has another checksum. BLX_EINVAL also: the node refuses the archive.
 * BLX_ENOSPC: the node lacks disk space.
 */
BLX_API int blx_program_upload(blx_client *client, const char *name, const char *node,
	const char *path, const blx_upload_opts *opts, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
