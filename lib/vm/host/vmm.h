/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hypervisors of this host, as a table. In production blixard-helper does the work, as the user
 * of the VMs (host/vmm_socket.h). The simulator has a fake. systemd starts and ends the
 * processes (units/unit.h); this table does what systemd cannot. Every call may be repeated after
 * any crash. Loop thread only.
 */
#ifndef BLX_HOST_VMM_H
#define BLX_HOST_VMM_H

#include "core/base/error.h"
#include "store/record/vm/vm_fit.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__vmm;

/* The agent's driver for VMs, which uses this table. */
extern const struct blx__driver blx__driver_vm;

enum blx__vmm_verb {
	/* Reads the files of the runner. BLX_ENOENT: this host has none. */
	BLX__VMM_INSPECT,
	/* Gives the runner the addresses of the VM. Before a copy of disks, makes their images. */
	BLX__VMM_PREPARE,
	/* Lets the guest run on the host that owns it: cancels what it sends, or continues a copy
	 * that it has received under this epoch. Ends a process that waits for or has another copy.
	 */
	BLX__VMM_WAKE,
	/* Asks the guest to shut down, and waits for the end of its process. Ends a process whose
	 * guest is paused at once. BLX_ETIMEOUT: it still runs. */
	BLX__VMM_SHUTDOWN,
	/* Makes a process that was started as incoming listen for the copy of this epoch. */
	BLX__VMM_RECEIVE,
	/* Waits until that copy is complete. Its guest stays paused. */
	BLX__VMM_AWAIT,
	/* Sends the copy of this epoch. After success the guest is paused until a wake.
	 * BLX_EUNAVAILABLE: the port of the target cannot be reached. */
	BLX__VMM_SEND,
	/* Tells which process runs, and why its guest is paused. With the field paused, waits until
	 * the cause is another one, and retries a disk request that has failed. */
	BLX__VMM_STATUS,
	/* Tells what this host has for VMs; it concerns no VM. With the field stamp, waits until
	 * that has changed, or the time is over. */
	BLX__VMM_HOST
};

/* How a runner runs its guest on this host. Zeroed: not known. */
struct blx__vmm_engine {
	int kvm;        /* enum blx__guest_kvm, but not Lost: with /dev/kvm usable */
	int hypervisor; /* that the runner takes from PATH, as in struct blx__vm */
	bool lacks_kvm;
	bool lacks_hypervisor;
	bool passes_cpu; /* with KVM, the guest sees the processor of the host */
};

/* Of a disk, as seen from the directory of another VM. */
#define BLX__VMM_PATH_SIZE (BLX__DETAIL_MAX + BLX_NAME_SIZE + 4)

struct blx__vmm_result {
	/* of inspect */
	char hash[BLX__HASH_SIZE];     /* of the runner that would start */
	char booted[BLX__HASH_SIZE];   /* of the runner that runs; empty: none */
	char missing[BLX__DETAIL_MAX]; /* the first disk that does not exist; empty: none */
	char refusal[BLX__DETAIL_MAX]; /* why the guest would not find its state; empty: it would */
	char cold[BLX__DETAIL_MAX];    /* why the VM cannot move live; empty: it can */
	char obstacle[BLX__DETAIL_MAX]; /* of a preflight: why a start would fail; empty: none */
	char key[BLX__COPY_KEY_SIZE];
	char sizes[BLX__DETAIL_MAX];
	size_t drives_count;
	char drives[BLX__DISKS_MAX][BLX__DETAIL_MAX]; /* writable, and with an absolute path */
	size_t interfaces;                            /* for networks */
	size_t taken; /* the number, from 1, of the call's other disk that is a drive; 0: none */
	bool takes_addresses;      /* the runner gives them the values of the record */
	bool shutdown;             /* the guest can be asked to shut down */
	char tie[BLX__DETAIL_MAX]; /* these three as in struct blx__vm_storage */
	size_t ids_count;
	char ids[BLX__VOLUME_IDS_MAX][BLX_NAME_SIZE];
	bool is_pending;               /* the runner has yet to create a volume */
	struct blx__vmm_engine engine; /* also of status, for the guest that runs */
	/* of host */
	char stamp[BLX_NAME_SIZE]; /* changes with the rest, which is missing if it has not */
	struct blx__host_engines engines;
	/* of wake */
	bool resumed;
	bool discarded;   /* the process was ended: start the unit again */
	bool unconfirmed; /* the hypervisor cannot be asked whether it runs */
	/* of receive */
	char address[BLX__DETAIL_MAX];
	/* of await and status. Empty: none runs, or the hypervisor cannot tell. */
	char process[BLX__PROCESS_SIZE];
	char paused[BLX__DETAIL_MAX]; /* of status; empty: it is not, or by a migration */
	bool is_down; /* of status: paused says that the guest has halted or rebooted by itself */
	/* of send, in bytes. They change while it is under way. */
	int64_t copied;
	int64_t total;
};

/* The caller owns the memory, and all that it points to, until done() or cancel(). */
struct blx__vmm_call {
	enum blx__vmm_verb verb;
	const char *name;
	const struct blx__vm *vm;               /* NULL for wake and shutdown */
	const struct blx__migration *migration; /* NULL, unless the call is part of a live one */
	const char *paused; /* for status: the cause that is known; NULL: none is */
	const char *stamp;  /* for host: that of the last result; NULL: none */
	uint32_t pid;       /* for status: the process whose vCPUs are to be watched; 0: none */
	const char *node;   /* this host; needed with vm */
	bool is_survey;    /* the guest runs: inspect only its storage, and accept no other disks */
	bool is_preflight; /* for inspect: also check what a start needs of this host */
	size_t others_count; /* for inspect: disks of other VMs, to compare with the drives */
	char (*others)[BLX__VMM_PATH_SIZE];
	uint64_t epoch;
	uint32_t timeout_ms;
	struct blx__vmm_result result;
	/* BLX_ECONNECT: the helper does not answer. After that and BLX_ETIMEOUT the work may have
	 * been done. */
	void (*done)(struct blx__vmm_call *call, const blx_error *error);
	void *data;
	void *impl; /* private to the table */
};

struct blx__vmm_ops {
	/* After an error done() is not called. It is never called inside this function. */
	int (*call)(struct blx__vmm *vmm, struct blx__vmm_call *call, blx_error *error);
	/* Ends a call without done(). What the hypervisor has begun continues. A wake that was
	 * canceled has no effect after a later call for the same VM has had one. */
	void (*cancel)(struct blx__vmm *vmm, struct blx__vmm_call *call);
};

struct blx__vmm {
	const struct blx__vmm_ops *ops;
};

#endif
