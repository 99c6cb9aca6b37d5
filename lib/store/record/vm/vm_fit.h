/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a node can run a VM, and whether it can continue the VM's running guest. Placement
 * applies these rules to what the records say. A host applies them to what its helper has just
 * found. What has not been reported never counts against a node. Pure.
 */
#ifndef BLX_RECORD_VM_FIT_H
#define BLX_RECORD_VM_FIT_H

#include "store/record/table/structs.h"

#include <stdbool.h>

/* As microvm.nix names them. The first one is "none", and NULL ends the list. */
extern const char *const blx__hypervisor_names[];

/* Returns the index of the name with which the string begins, as in "qemu 7.2.22"; 0: none. */
int blx__hypervisor_of(const char *text);

/* The fields of a node that its helper reports, as in struct blx__host. */
struct blx__host_engines {
	int kvm;
	size_t hypervisors_count;
	char hypervisors[BLX__HYPERVISORS_MAX][BLX_NAME_SIZE];
	char processor[BLX_NAME_SIZE];
};

/* Zeroed: it is no VM. */
struct blx__vm_needs {
	bool is_vm;
	int kvm;        /* enum blx__guest_kvm */
	int hypervisor; /* as in struct blx__vm */
};

/* Zeroed: the node has reported nothing. */
struct blx__vm_support {
	uint8_t kvm;         /* enum blx__node_kvm */
	uint8_t hypervisors; /* a bit for each index in blx__hypervisor_names */
};

enum blx__vm_fit {
	BLX__VM_FITS,
	BLX__VM_MAY_LACK_KVM, /* a last resort: the guest would be emulated, or may not start */
	BLX__VM_LOSES_KVM,    /* likewise, and it has KVM now, so no planned move goes there */
	BLX__VM_LACKS_KVM,    /* from here on, the node cannot run the VM */
	BLX__VM_LACKS_HYPERVISOR
};

struct blx__vm_needs blx__vm_needs_of(const struct blx__service *service);
struct blx__vm_support blx__vm_support_of(const struct blx__host *host);

enum blx__vm_fit blx__vm_fit(struct blx__vm_needs needs, struct blx__vm_support support);

static inline bool blx__vm_fit_bars(enum blx__vm_fit fit)
{
	return fit >= BLX__VM_LACKS_KVM;
}

/* Returns the rest of a sentence that begins with a node. The fit must not be BLX__VM_FITS. */
const char *blx__vm_fit_text(enum blx__vm_fit fit);

/* Sets the fields of the service by which it is placed. */
void blx__vm_derive_needs(const struct blx__vm *vm, struct blx__service *service);

/* A live migration, as its target sees it. */
struct blx__vm_transfer {
	int from_kvm;    /* enum blx__guest_kvm, of the running guest */
	int to_kvm;      /* that it would have on the target */
	int hypervisor;  /* as in struct blx__vm */
	bool passes_cpu; /* with KVM, the guest sees the processor of its host */
	/* An operator insists on a live migration, so only what must fail counts. */
	bool is_forced;
	const struct blx__host *from; /* borrowed, like the next; NULL: not known */
	const struct blx__host *to;
};

/* Returns whether the guest has to boot again on the target, and then why. */
bool blx__vm_must_boot(const struct blx__vm_transfer *transfer, char ret_why[BLX__DETAIL_MAX]);

#endif
