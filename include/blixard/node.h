/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member of a cluster, inside this process.
 *
 * A member's identity is its name, its id, its address and the cluster's id. It is stored
 * in the data directory, which is created once: by blx_node_create() if the options say how, or
 * before it by blx_cluster_init() or blx_cluster_join(). blx_node_create() opens the directory and
 * recovers the member's state. blx_node_start() connects the member to its cluster, and
 * blx_node_ready_wait() waits until it can take work. blx_node_stop() stops it, and
 * blx_node_leave() removes it from the cluster for good.
 *
 * A member runs on its own thread by default. With BLX_NODE_HOST_LOOP it runs in the host's
 * loop: poll blx_node_fd() for reading for at most blx_node_timeout_ms(), then call
 * blx_node_process(). With BLX_NODE_NO_THREADS that loop also does its disk work. With
 * BLX_NODE_NO_WAIT the member also joins, and waits for its directory, while that loop runs.
 *
 * A member does not run before blx_node_start(), after a failed start, or after it was
 * stopped. During that time its calls fail at once with BLX_EUNAVAILABLE; only local reads
 * still answer, from the data it has. Calls that are pending while it stops end with
 * BLX_ECANCELED.
 *
 * After a fork() the member runs in the parent only. In the child, all calls on the member
 * and its handle fail with BLX_EFORK. blx_node_free() in the child touches no file,
 * socket or thread of the parent, and frees nothing. The child holds neither the data
 * directory nor the member's sockets, so it may outlive the parent.
 *
 * Relative paths in blx_node_opts are resolved by blx_node_create(), so the host may call chdir()
 * afterwards. It may close its standard descriptors, and call exit() while members run. It may call
 * chroot() and drop root before or after the creation: see docs/embed/confinement.md.
 * blx_node_create() fails with BLX_EINVAL if SQLite is in single-thread mode, unless the member has
 * BLX_NODE_NO_THREADS. docs/embed/library.md has all that a member needs from its process.
 *
 * A failed disk stops the member, never the host. Its calls then fail with BLX_EUNAVAILABLE, and
 * blx_node_failure() returns the cause. blx_node_process() returns 0 until the host stops it too.
 * The same happens, with BLX_EPERM, if the process drops root and so loses access to data_dir.
 * Only a bug of the library ends the host: see blx_log_set().
 *
 * All functions are safe from any thread, except at the same time as blx_node_free().
 * blx_node_process(), blx_node_fd() and blx_node_timeout_ms() are for one thread.
 */
#ifndef BLIXARD_NODE_H
#define BLIXARD_NODE_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_node blx_node;

/* A founding member of a cluster. */
typedef struct blx_member {
	const char *name;    /* 1 to 63 of a-z A-Z 0-9 - _ . */
	const char *address; /* "HOST:PORT" at which the other members reach it */
	const char *pin;     /* of its key, by blx_node_key(); NULL: see blx_cluster_init() */
} blx_member;

/*
 * Returns the pin of the key by which a member proves who it is. Makes the directory and the
 * key if they do not exist. The key stays in the directory.
 */
BLX_API int blx_node_key(const char *data_dir, char ret_pin[BLX_PIN_SIZE], blx_error *error);

/*
 * Gives a stopped member the new addresses of all members, for example after their hosts have moved
 * to another network. Call it with the same list on each host, then start the members. They stay
 * the same cluster, and its leader stores the addresses. The list has members_count entries, whose
 * pins are ignored. BLX_EINUSE: the member runs. BLX_EPERM: the member belongs to another user.
 */
BLX_API int blx_cluster_set_addresses(
	const char *data_dir, const blx_member *members, size_t members_count, blx_error *error);

typedef struct blx_bundle_opts {
	size_t size;
	const char *dir;           /* for the files; created if absent */
	const char *cluster;       /* default "blixard" */
	const blx_member *members; /* the first voters, without pins */
	size_t members_count;
	uint32_t flags; /* 0 or BLX_NODE_INSECURE_TRANSPORT: members without keys */
} blx_bundle_opts;

#define BLX_BUNDLE_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_bundle_opts), NULL, NULL, NULL, 0, 0                                    \
	}
BLX_API void blx_bundle_opts_init(blx_bundle_opts *opts);

/* Prepares a cluster: makes the keys of all founding members and a secret that all of them know,
 * and writes a file NAME.bundle for each. Copy each file to its host, and pass it to
 * blx_cluster_init() as opts.from. Keep the files secret. BLX_EEXIST: one of the files exists. */
BLX_API int blx_cluster_bundle(const blx_bundle_opts *opts, blx_error *error);

typedef struct blx_init_opts {
	size_t size;
	const char *data_dir; /* created if absent; must be empty but for the key */
	const char *name;     /* the name of this member, one of members; NULL: the only one */
	/* The name of the cluster; default "blixard". Several members that are founded with the
	 * same name and list belong to one cluster. A sole member always begins another cluster. */
	const char *cluster;
	const blx_member *members; /* the first voters; the same list on every member */
	size_t members_count;
	/* A file of blx_cluster_bundle(). It has the name, the cluster and the members, and is
	 * removed when the directory is complete. */
	const char *from;
	/* 0; BLX_NODE_INSECURE_TRANSPORT: a sole member without a key; or BLX_INIT_NO_SECRET */
	uint32_t flags;
} blx_init_opts;

/* For blx_cluster_init(): the members have neither keys nor a secret, as in release 0.0. Anyone
 * who can connect to a member can then read and change everything. Such members log a warning, and
 * need BLX_NODE_INSECURE_TRANSPORT beyond loopback. */
#define BLX_INIT_NO_SECRET 256

#define BLX_INIT_OPTS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_init_opts), NULL, NULL, NULL, NULL, 0, NULL, 0                          \
	}
BLX_API void blx_init_opts_init(blx_init_opts *opts);

/*
 * Founds a cluster: creates the data directory of this member. Call it once on every
 * founding member, then start them. It is for installers. A daemon gives blx_node_create()
 * BLX_NODE_BOOTSTRAP or a bundle instead.
 *
 * Members encrypt their connections and know each other by their keys. A sole founder gets its key
 * here. Such a cluster grows by blx_cluster_join() and blx_member_promote(). Several founders need
 * either a list with the pin of each, or a bundle each. Founders that do not encrypt need bundles,
 * because a bundle contains the secret by which they know each other.
 *
 * BLX_EINUSE: the directory already holds a member. BLX_EINVAL: a name or an address is
 * malformed, name is not one of members, there are more than 64, a pin is missing, or a pin is not
 * that of the key in data_dir. BLX_EVERSION: the program was built with release 0.0.
 */
BLX_API int blx_cluster_init(const blx_init_opts *opts, blx_error *error);

typedef struct blx_join_opts {
	size_t size;
	const char *data_dir; /* created if absent; must be empty but for the key */
	const char *token;    /* by blx_token_create(); it has the name of the new member */
	const char *address;  /* "HOST:PORT" at which the other members reach it */
	uint32_t timeout_ms;  /* default BLX_TIMEOUT_DEFAULT_MS */
} blx_join_opts;

#define BLX_JOIN_OPTS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_join_opts), NULL, NULL, NULL, 0                                         \
	}
BLX_API void blx_join_opts_init(blx_join_opts *opts);

/*
 * Joins a running cluster as a learner, and creates the data directory. Start the member
 * afterwards. If the token is for a voter, the cluster then promotes it. The call is for
 * installers. A daemon gives blx_node_create() the token instead. A reusable token has no name for
 * the member, so give the address as "NAME=HOST:PORT".
 *
 * After a failure or a crash, call it again with the same directory, within ten minutes. If it
 * does not succeed in that time, the cluster removes the new member again. BLX_EPERM: the token is
 * not valid. BLX_EREMOVED: the directory has a member that was removed. BLX_EINUSE: it has another
 * member, or one of another cluster.
 */
BLX_API int blx_cluster_join(const blx_join_opts *opts, blx_error *error);

enum blx_node_flags {
	BLX_NODE_HOST_LOOP = 1, /* no thread: the host calls blx_node_process() */
	/* Allow connections that are not encrypted, also beyond loopback. The status shows it. */
	BLX_NODE_INSECURE_TRANSPORT = 2,
	/*
	 * Let the leader answer consistent reads alone while it has a read lease. Set this
	 * flag on all members. The lease is valid for 9/16 of the election timeout after a
	 * majority of the voters, all with this flag, confirmed it. It relies on monotonic
	 * clocks that run within 10 % of true time. Do not use it on hosts that can stand
	 * still without their clock noticing, such as a guest that is suspended. Stopping
	 * and continuing the process is safe.
	 */
	BLX_NODE_LEASE_READS = 4,
	/* Run services on this member's host. The member creates the record /:nodes/<member
	 * name>, keeps it up to date with the host's resources (record.h), and the leader
	 * monitors its health. */
	BLX_NODE_SERVICES = 8,
	/*
	 * Start no thread at all. Implies BLX_NODE_HOST_LOOP. blx_node_process() then writes the
	 * log, and waits for the disk. It does snapshots and SQL in slices of about 2 ms. Addresses
	 * of other members must be numeric. BLX_NODE_SERVICES, blx_async(), and on_lost and
	 * stop_fd of blx_lease_opts need threads, and fail with BLX_EINVAL.
	 */
	BLX_NODE_NO_THREADS = 16,
	/*
	 * If the data directory has no member, bootstrap a new cluster whose only member this is.
	 * Set it for one member; the others join by a token. It needs name and address. Also set
	 * watermark_path.
	 *
	 * A member that has lost its directory must not bootstrap a second cluster. So the
	 * bootstrap is refused if the file of watermark_path exists, or a socket at socket_path. It
	 * also listens at the address for 2.5 s first, and is refused if a member or client of an
	 * earlier cluster connects. The directory remembers a socket or a caller. If nothing shows
	 * the earlier cluster, the member begins another one, which has another id.
	 */
	BLX_NODE_BOOTSTRAP = 32,
	/*
	 * Let blx_node_create() and blx_node_start() return at once. The started member opens in
	 * the background: it waits while another process holds the directory, makes the first
	 * start, and repeats a join that fails with a temporary error. The log says what it waits
	 * for. Only the loading of the data blocks its loop. A stop ends the wait.
	 *
	 * Until the member has opened, blx_node_client() returns NULL. on_change is first called
	 * when it has opened, just before it listens: add drivers and begin your requests there.
	 * If it cannot open or listen, on_change is called, and blx_node_failure() has the cause.
	 */
	BLX_NODE_NO_WAIT = 64,
	/* Write snapshots and scheduled backups at a lower priority, so they delay writes less.
	 * This calls setpriority(), for which a hardened unit may kill the process. */
	BLX_NODE_LOW_PRIORITY_SNAPSHOTS = 128
};

typedef struct blx_node_opts {
	size_t size;
	const char *data_dir;
	/* A unix socket for clients; NULL: none. Accepts root and the user that the member
	 * runs as. */
	const char *socket_path;
	/* "HOST:PORT" to listen at, if it differs from the address that the others use;
	 * NULL: that address. */
	const char *listen;
	uint32_t flags;               /* enum blx_node_flags */
	uint32_t election_timeout_ms; /* default 1000; 20 to 60000 */
	uint32_t heartbeat_ms;        /* default: a tenth of the election timeout */
	/* Maximum disk space for the log, or twice the size of the state if that is more.
	 * The member writes a snapshot when the log has used half of it. Under heavy writing
	 * it may take twice as much, and five times while a member catches up, if space allows.
	 * Default: 64 MiB, but at most a quarter of the disk, however large the state is. */
	uint64_t log_bytes;
	uint64_t snapshot_entries; /* log entries that trigger a snapshot; default 100000 */
	/* Size of one log file. Default: an eighth of the log's disk space, from 256 KiB to
	 * 8 MiB. */
	uint64_t segment_bytes;
	uint32_t writes_max; /* of the handle of blx_node_client(); default BLX_WRITES_DEFAULT */
	/* Called when the role, the leader or the failure state has changed. Runs on the
	 * loop thread. May be NULL. */
	void (*on_change)(blx_node *node, void *data);
	void *data;

	/* The following fields apply with BLX_NODE_SERVICES; see unit.h. */
	const char *run_dir;  /* files of the guard and the gate, on a tmpfs; NULL:
			       * BLX_RUN_DIR */
	const char *unit_dir; /* for drop-ins; NULL: the service manager's default */
	/*
	 * The host's list of allowed units and commands, in the format of
	 * blx_units_opts.allow_file. The host touches no other unit and runs no other
	 * command, whatever the cluster wants. The file and all directories above it must
	 * belong to root or to this user, and must not be writable by others. While the file
	 * has a mistake, the last good list stays in force; data_dir has a copy of it. NULL:
	 * allow everything except the host's own units.
	 */
	const char *allow_file;
	const char *manager;     /* "system" or "user"; NULL: "system" */
	const char *bus_address; /* of the manager's bus; NULL: the default address */
	/* Path of the blixard command, which acts as the guard and the gate. NULL: this
	 * host runs shared services only. */
	const char *guard_command;

	/*
	 * The directory of key.pem, by which this member encrypts: a private key and its
	 * certificate. If there is also a ca.pem, members know each other by the names in
	 * certificates that this CA has signed, except those that a crl.pem revokes. The
	 * member notices changes of these files. NULL: data_dir.
	 */
	const char *tls_dir;
	/*
	 * With BLX_NODE_SERVICES: the socket of blixard-agentd, which starts and stops the units
	 * for a member that is not root. It then has the host's list, so the fields from run_dir to
	 * bus_address must be NULL. NULL: BLX_AGENTD_SOCKET, if this process is not root, the
	 * socket exists, and these fields are NULL. "": none; this process asks the service manager
	 * itself.
	 */
	const char *agentd_socket;
	/* The sockets of blixard-helper for VMs and for logs; see channel.h. NULL: BLX_VM_SOCKET
	 * and BLX_LOGS_SOCKET with BLX_NODE_SERVICES, otherwise none. */
	const char *vm_socket;
	const char *logs_socket;
	/* Where this member runs: "ZONE" or "REGION/ZONE", up to 63 letters, digits and "-_./".
	 * The member keeps it at /:zones/<name>, and in the record of its node. NULL: the zone
	 * that the cluster has for it stays. */
	const char *zone;
	/* A small file outside of data_dir, in which the member notes how far its log goes. The
	 * member logs an error and sets a metric if it is started with an older copy of data_dir.
	 * The file also keeps a member that has lost data_dir from a bootstrap and from a bundle.
	 * A member that cannot write it logs a warning. NULL: none; only other members can then
	 * reveal these mistakes. */
	const char *watermark_path;
	/* With BLX_NODE_SERVICES: the TCP ports at which this host receives live migrations of VMs,
	 * as "FIRST-LAST". A migration takes one, or two if it copies disks. NULL:
	 * BLX_MIGRATION_PORTS. */
	const char *migration_ports;

	/*
	 * The following fields let blx_node_create() make the data directory if it has no member:
	 * by token, by bundle, or by BLX_NODE_BOOTSTRAP. Give at most one of the three. Later
	 * starts take the same options, and only check that the directory is of that member and
	 * that cluster, or of a cluster that was recovered from it.
	 */
	const char *name; /* of this member; NULL: that of the token, the bundle or the directory */
	/* "HOST:PORT" at which the other members reach this one. Only for a token and for a
	 * bootstrap. At a later start, another address is ignored with a warning. */
	const char *address;
	/* By blx_token_create(): join that cluster, as blx_cluster_join() does. */
	const char *token;
	/* A file of blx_cluster_bundle(): become one of the initial members. The file is then
	 * removed. */
	const char *bundle;
	uint32_t join_timeout_ms; /* for the join by token; default BLX_TIMEOUT_DEFAULT_MS */
} blx_node_opts;

#define BLX_AGENTD_SOCKET   "/run/blixard-agentd/socket"
#define BLX_VM_SOCKET       "/run/blixard-vm.socket"
#define BLX_LOGS_SOCKET     "/run/blixard-logs.socket"
#define BLX_MIGRATION_PORTS "7410-7469"

#define BLX_NODE_OPTS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_node_opts), NULL, NULL, NULL, 0, 0, 0, 0, 0, 0, 0, NULL, NULL, NULL,    \
			NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,    \
			NULL, NULL, NULL, NULL, 0                                                  \
	}
BLX_API void blx_node_opts_init(blx_node_opts *opts);
#define blx_node_opts_init(opts) BLX_GROWN_INIT(blx_node_opts, BLX_NODE_OPTS_INIT, opts)

/*
 * Opens the data directory: locks it and recovers the snapshot and the log. Blocks until
 * recovery is complete, unless the flags have BLX_NODE_NO_WAIT. opts is borrowed until return.
 *
 * BLX_EINUSE: another process uses the directory. BLX_ECORRUPT: the directory is damaged;
 * the message gives the remedy. BLX_ENOENT: the directory holds no member.
 *
 * With a token, a bundle or BLX_NODE_BOOTSTRAP, the first start makes the directory, and may fail
 * as blx_cluster_join() and blx_cluster_init() do. After a failure or a crash, repeat the call with
 * the same options. A join that fails never becomes a bootstrap. BLX_ECLUSTER: the directory is of
 * another member or cluster than the options name, or a bootstrap or a bundle has met a sign of an
 * earlier member.
 *
 * Use this call with libblixard, where the member has all modules. With libblixard-store it has
 * none, whatever else the program links. So a program that links modules uses
 * blx_node_create_store_only(), blx_node_create_with_migration() or blx_node_create_with_services()
 * (docs/embed/linking.md). BLX_ENOSYS: the flags have BLX_NODE_SERVICES, and the member has no
 * service module.
 */
BLX_API int blx_node_create(const blx_node_opts *opts, blx_node **ret_node, blx_error *error);

/* As blx_node_create(), without any module. The member votes and serves the store. It has no
 * scheduler, so it hands leadership over if the cluster has nodes or services. */
BLX_API int blx_node_create_store_only(
	const blx_node_opts *opts, blx_node **ret_node, blx_error *error);

/* As blx_node_create(), with the module of libblixard-migration. When the member leads, it places
 * workloads, migrates them and fails them over. */
BLX_API int blx_node_create_with_migration(
	const blx_node_opts *opts, blx_node **ret_node, blx_error *error);

/* As blx_node_create(), with the modules of libblixard-migration and libblixard-service. With
 * BLX_NODE_SERVICES the member also runs services and VMs on its host. */
BLX_API int blx_node_create_with_services(
	const blx_node_opts *opts, blx_node **ret_node, blx_error *error);

/* Starts listening and connects to the cluster. BLX_EINUSE: the address is in use.
 * BLX_EPERM: the address is not a loopback address, the member has no key to encrypt with, and
 * BLX_NODE_INSECURE_TRANSPORT is not set. */
BLX_API int blx_node_start(blx_node *node, blx_error *error);

/*
 * Waits until this member can take work: it has a leader and keeps up with it, and it votes if it
 * has joined as a voter. With a driver or BLX_NODE_SERVICES, its node is also registered and has a
 * host lease. In a rolling restart, wait for this before the next member stops. timeout_ms 0:
 * BLX_TIMEOUT_DEFAULT_MS.
 *
 * BLX_ETIMEOUT: the message says what is missing. BLX_EUNAVAILABLE: the member does not run, or
 * stops. BLX_EREMOVED. BLX_EINVAL on the loop's thread: read blx_node_state.is_ready there.
 */
BLX_API int blx_node_ready_wait(blx_node *node, uint32_t timeout_ms, blx_error *error);

/*
 * Call before a stop of a member with BLX_NODE_SERVICES, until the result is not BLX_EBUSY. Never
 * blocks. In the host's loop, keep calling blx_node_process() in between.
 *
 * If the host shuts down, the result is BLX_EBUSY until its services have stopped and the cluster
 * knows that. They then start elsewhere at once, and not after a failover. This ends after 3 s
 * without a leader, or when each service has had twice its stop timeout plus 10 s since its turn to
 * stop. Shared or DRBD data gets 5 min more to be released. If the host does not shut down, the
 * result is 0 as soon as systemd has said so, and the services keep running. The unit of your
 * daemon needs "After=dbus.service dbus.socket", or the handover may give way to a failover.
 *
 * A member with a driver that has BLX_DRIVER_HANDS_OVER always hands over, and takes no work until
 * its next start. Its stop does that by itself, so call this only to use the member afterwards.
 * Runs that the cluster has not taken by then, or cannot take for lack of a leader, get stop and
 * one stop timeout. If the majority depends on this member, it also waits for the workloads of
 * other members: those hand over too, or stop their runs after 3 s until a majority is back. So all
 * can save when all members stop, unless they are two voters that stop more than 3 s apart.
 */
BLX_API int blx_node_hand_over(blx_node *node, blx_error *error);

/*
 * Stops the member gracefully. A leader first hands over leadership. The member then
 * refuses new calls, ends the pending ones and closes the log. This takes at most
 * timeout_ms (0: 5000), of which the handover may take half. In the host's loop, this call
 * runs the loop until the member has stopped. Must not be called from a callback, nor from a
 * function of blx_async() for this member.
 *
 * Use this call if the member has its own thread, and blx_node_stop_begin() in the host's loop or
 * in a callback. blx_node_free() alone is enough if the result does not matter.
 *
 * With a driver that has BLX_DRIVER_HANDS_OVER, the member first hands its workloads over, and
 * serves all calls meanwhile. That has the limits of blx_node_hand_over(); timeout_ms begins then.
 * BLX_ENOQUORUM: the member has stopped, but its runs had no leader, and so could not save.
 *
 * BLX_ETIMEOUT: something did not end in time, such as a write to a disk that does not
 * respond, or a function of blx_async(); the message and the log name it. For everyone else the
 * member is stopped. Its memory stays allocated and its directory stays locked until this process
 * ends.
 */
BLX_API int blx_node_stop(blx_node *node, uint32_t timeout_ms, blx_error *error);

/* Starts to stop the member and returns at once. May be called from callbacks. In the
 * host's loop, keep calling blx_node_process() until it returns BLX_NODE_ENDED.
 * blx_node_stop() waits for the end and returns the result. blx_node_free() waits too. After
 * BLX_NODE_ENDED, both return at once. */
BLX_API int blx_node_stop_begin(blx_node *node, uint32_t timeout_ms, blx_error *error);

/*
 * Stops the member like blx_node_stop(), but returns at once. timeout_ms 0: 5000. May be called
 * from any thread and from callbacks. Use blx_node_stop_begin() unless you need the callback.
 *
 * cb fires once on the loop thread, as the last callback of this member. It gets the result of
 * that call. data must stay valid until then. cb must not free the member. In the host's loop,
 * the blx_node_process() that called cb returns BLX_NODE_ENDED. After cb, blx_node_free() waits
 * for nothing; it only frees memory and closes descriptors.
 *
 * After an error, cb never fires. BLX_EINVAL: cb is NULL, or the member is stopping or stopped.
 * BLX_EUNAVAILABLE: the member was not started; just free it. BLX_EFORK.
 */
BLX_API int blx_node_stop_async(
	blx_node *node, uint32_t timeout_ms, blx_async_cb cb, void *data, blx_error *error);

enum blx_leave_step {
	BLX_LEAVE_DRAIN = 0,    /* the member's services move to other nodes */
	BLX_LEAVE_TRANSFER = 1, /* another member becomes the leader */
	BLX_LEAVE_REMOVE = 2
};

typedef struct blx_leave_opts {
	size_t size;
	uint32_t drain_ms;   /* time for its services to move; default 60000 */
	uint32_t timeout_ms; /* for the steps before the drain, and again for those after it */
	int force;           /* 1: leave without a drain, and even if the majority is lost */
	/* Called on the calling thread when an enum blx_leave_step begins. name is that of the
	 * member. May be NULL. */
	void (*on_step)(int step, const char *name, void *data);
	void *data;
} blx_leave_opts;

#define BLX_LEAVE_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_leave_opts), 0, 0, 0, NULL, NULL                                        \
	}

/*
 * Removes this member from its cluster for good: drains its node, transfers its leadership, and
 * calls blx_member_remove(). Stop and free the member afterwards; its data directory is of no
 * further use. opts may be NULL. The call blocks, so run it by blx_async() from the host's loop.
 * Repeat it after a failure.
 *
 * BLX_ENOQUORUM: too few of the other voters are connected. BLX_EINVAL: it is the only voter.
 * BLX_ETIMEOUT in the drain: the member stays, and the drain continues until blx_host_undrain().
 */
BLX_API int blx_node_leave(blx_node *node, const blx_leave_opts *opts, blx_error *error);

/* Frees a member, and stops it first if it still runs. NULL is allowed. In this member's callbacks
 * and functions of blx_async() it only logs an error. In those of another handle it frees. */
BLX_API void blx_node_free(blx_node *node);

/* Returns the client handle of this member; borrowed from the node. NULL if node is NULL, or has
 * BLX_NODE_NO_WAIT and has not opened. */
BLX_API blx_client *blx_node_client(blx_node *node);

/* The current state of a member. Text fields are NUL-terminated. */
typedef struct blx_node_state {
	size_t size;
	char name[BLX_NAME_SIZE];
	char leader[BLX_NAME_SIZE]; /* empty: no known leader */
	uint64_t id;
	uint64_t term;
	uint64_t applied_index;
	uint64_t commit_index;
	uint64_t revision;
	int is_leader;
	/* 1: the member has applied everything that its leader had committed when they
	 * first made contact, and the version of a new cluster. It is ready to serve. */
	int is_caught_up;
	int is_failed;
	int is_removed; /* removed from the cluster and idle; see blx_member_remove() */
	/* The sum of the revisions of this member's other groups. It changes with each write to
	 * their shards; revision does not. */
	uint64_t shard_revisions;
	int is_ready; /* 1: it can take work; see blx_node_ready_wait() */
} blx_node_state;

#define BLX_NODE_STATE_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_node_state), {0}, {0}, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0                  \
	}
BLX_API void blx_node_state_init(blx_node_state *state);
#define blx_node_state_init(state) BLX_GROWN_INIT(blx_node_state, BLX_NODE_STATE_INIT, state)

/* Returns the member's state. Set ret_state->size first. BLX_EFORK: this is a forked child. */
BLX_API int blx_node_state_get(blx_node *node, blx_node_state *ret_state);

/* Returns why the member stopped by itself, or BLX_OK if it did not. */
BLX_API int blx_node_failure(blx_node *node, blx_error *error);

/* Returns the longest time, in ns, that the loop was busy without a pause since the last
 * call of this function. */
BLX_API uint64_t blx_node_loop_busy_max_ns(blx_node *node);

/*
 * Runs a member in the host's loop. The thread that started the member counts as the loop's
 * thread until another thread calls blx_node_process().
 *
 * blx_node_process() returns 0, or BLX_NODE_ENDED once the member has ended. It returns
 * BLX_EINVAL if there is no member, if the member has its own thread, or in a callback.
 */
#define BLX_NODE_ENDED 1
BLX_API int blx_node_fd(blx_node *node); /* Returns the descriptor to poll; negative: none. */
BLX_API int blx_node_timeout_ms(blx_node *node); /* Returns the timeout for poll(); -1: none. */
BLX_API int blx_node_process(blx_node *node);

/* Snapshot files. These functions need no running member. Both block. */

/* Verifies a snapshot file completely: format, every row, hash. BLX_ECORRUPT: the message
 * describes the damage. */
BLX_API int blx_snapshot_verify(const char *path, blx_error *error);

/* Returns the metadata of a snapshot file as JSON; free it with blx_free(). */
BLX_API int blx_snapshot_inspect(const char *path, char **ret_json, blx_error *error);

/* Offline recovery: creates the data directory of the first member of a NEW cluster, from a
 * snapshot file or from the data directory of an old member. The new cluster has a new id
 * and refuses members of the old one. */
typedef struct blx_recover_opts {
	size_t size;
	const char *from;          /* a snapshot file, or the data directory of a stopped member */
	const char *data_dir;      /* of the new member; must be empty or absent */
	const char *name;          /* the name of this member, one of members */
	const char *cluster;       /* name of the new cluster; default "blixard" */
	const blx_member *members; /* voters of the new cluster */
	size_t members_count;
	int confirmed;  /* 0: only describe the plan */
	uint32_t flags; /* as for blx_cluster_init(); likewise the pins of members. Also
			 * BLX_RECOVER_SKIP_DAMAGE, and BLX_RECOVER_JSON of backup.h */
	/* Further sources: the directories of other stopped members. Each group is taken from
	 * the directory with its newest log. Beside directories, one snapshot file may be
	 * given. It supplies only the slots of shards that no directory has. */
	const char *const *more;
	uint32_t more_count; /* at most BLX_RECOVER_MORE_MAX */
	int accept_loss;     /* recover even if the plan lists missing data */
} blx_recover_opts;

#define BLX_RECOVER_MORE_MAX 255

/* A flag: if a log has lost entries that no other source has, apply the later ones all the same.
 * The result is a state that the old cluster never had. Without it, the group ends at the damage.
 */
#define BLX_RECOVER_SKIP_DAMAGE 256

#define BLX_RECOVER_OPTS_INIT                                                                      \
	{                                                                                          \
		sizeof(blx_recover_opts), NULL, NULL, NULL, NULL, NULL, 0, 0, 0, NULL, 0, 0        \
	}
BLX_API void blx_recover_opts_init(blx_recover_opts *opts);

/* Recovers, or only plans to. *ret_plan describes, for people, what was done or would be
 * done; free it with blx_free(). BLX_ENOENT: from has no data. BLX_EINUSE: data_dir is not
 * empty. BLX_ECLUSTER: the sources are of different clusters. BLX_ECONFLICT: it is confirmed, but
 * data is missing and accept_loss is 0. */
BLX_API int blx_cluster_recover(const blx_recover_opts *opts, char **ret_plan, blx_error *error);

enum blx_rebuild_flags {
	BLX_REBUILD_FORCE = 1 /* empty all replicas, also if none has diverged */
};

/*
 * Empties the replica of a member that has stopped with BLX_ECORRUPT because the replica differs
 * from the others. At its next start, the member fetches the data from them. It keeps its name, its
 * keys and its role. A group that has no other voter stays as it is. flags: enum blx_rebuild_flags.
 *
 * BLX_EINUSE: it runs. BLX_ENOENT: no member. BLX_EPERM: another user's member. BLX_EVERSION: a
 * cluster version below 4. BLX_ECONFLICT: no replica has diverged, there is no other voter, or the
 * only other one may lack the last change of members.
 */
BLX_API int blx_node_rebuild(const char *data_dir, uint32_t flags, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
