/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Is a service serving, and if not, why? Everything that shows or awaits the state of a service
 * takes the answer from here. docs/operate/services.md has the rules. Pure.
 *
 * A service's record holds only what its host reported last. That report makes a service ready
 * only with evidence that it still holds:
 *
 *	the host sees the unit       the record does not say that its service manager is silent
 *	the host is the owner        the node's record exists, and has the owner's member
 *	the run is the present one   the node was not fenced since it got the service
 *	the host is alive            the node is Healthy, so it is heard and renews its lease
 *	it has nothing to correct    these renewals attest its reports (service/attestation.h)
 *	the records are recent       no replica that they are from is outdated (request/currency.h)
 */
#ifndef BLX_RECORD_VERDICT_H
#define BLX_RECORD_VERDICT_H

#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

/* Each cause belongs to one enum blx_verdict. */
enum blx__verdict_cause {
	BLX__BECAUSE_READY,
	/* By the record of the service. */
	BLX__BECAUSE_UNMANAGED,
	BLX__BECAUSE_STOPPED,
	BLX__BECAUSE_STOPPING,
	BLX__BECAUSE_WITHDRAWN,
	BLX__BECAUSE_MIGRATING,
	BLX__BECAUSE_LEAVING,
	BLX__BECAUSE_UNPLACED,
	/* In the next four, the owner has the next step. */
	BLX__BECAUSE_FETCHING,
	BLX__BECAUSE_STARTING,
	BLX__BECAUSE_RESTARTING,
	BLX__BECAUSE_UNCHECKED,
	BLX__BECAUSE_BLOCKED,
	BLX__BECAUSE_FAILED,
	BLX__BECAUSE_NOT_READY,
	BLX__BECAUSE_AWAITS_HOST,
	/* By the record of its node, or by the replica. */
	BLX__BECAUSE_NODE_DOUBTED, /* the last report was Ready */
	BLX__BECAUSE_NODE_UNFIT,   /* it was not */
	BLX__BECAUSE_LEASE_EXPIRED,
	BLX__BECAUSE_OUTDATED,
	BLX__VERDICT_CAUSES
};

/* What the verdict needs of a service or a VM. It is small, so that lists can keep it. */
struct blx__service_facts {
	uint8_t cause;   /* enum blx__verdict_cause, by its own record */
	bool has_detail; /* the record's detail is about that cause, and not about an earlier one */
	bool is_starting; /* that cause is part of a start that is within its time */
	bool is_wanted;
	bool has_host;       /* a node has it, or has yet to report its stop */
	bool needs_lease;    /* its host stops it when the host lease expires */
	int64_t member;      /* of that node (host_id.h); 0: the name decides */
	int64_t lease_epoch; /* of that node when it got the service; INT64_MAX: not known */
};

/* From BLX__NODE_SOUND on, each is worse than the one before it. */
enum blx__node_condition {
	BLX__NODE_UNREAD,  /* its record could not be read */
	BLX__NODE_MISSING, /* it has no record */
	BLX__NODE_IGNORED, /* the caller asks about the service's record alone */
	BLX__NODE_SOUND,
	BLX__NODE_UNCONFIRMED, /* no attestation covers its reports, so a service may have ended */
	BLX__NODE_SHUTS_DOWN,
	BLX__NODE_UNHEALTHY, /* its host lease may still hold */
	BLX__NODE_LEASE_EXPIRED
};

/* What the verdict needs of a node. Zeroed: no service is ready there. */
struct blx__node_facts {
	enum blx__node_condition condition;
	int64_t member;
	int64_t lease_epoch;
};

struct blx__service_facts blx__service_facts_of(const struct blx__service *service);
struct blx__service_facts blx__vm_facts_of(const struct blx__vm *vm);
/* node NULL: it is ignored. */
enum blx__node_condition blx__node_condition_of(const struct blx__host *node);
struct blx__node_facts blx__node_facts_of(const struct blx__host *node);

/* Returns them with regard to BLX_VERDICT_NO_NODE. */
struct blx__node_facts blx__node_facts_for(struct blx__node_facts node, uint32_t flags);

/* Returns the name of the node whose record the verdict needs. Empty: none. */
const char *blx__service_host(const struct blx__service *service);

/* The decision. flags: enum blx_verdict_flags. */
enum blx__verdict_cause blx__verdict_decide(
	struct blx__service_facts service, struct blx__node_facts node, uint32_t flags);

/* Returns the enum blx_verdict of that decision, with regard to BLX_VERDICT_ALLOW_START. */
int blx__verdict_for(
	enum blx__verdict_cause cause, struct blx__service_facts service, uint32_t flags);

/* Returns the enum blx_verdict of a cause, and its name, such as "Ready". */
int blx__verdict_of(enum blx__verdict_cause cause);
const char *blx__verdict_name(int verdict);

/* The particulars of a cause. All are borrowed. */
struct blx__verdict_words {
	const char *host;             /* blx__service_host() */
	const char *detail;           /* of the service or VM */
	const struct blx__host *node; /* NULL: not known */
};

/* Returns whether the words for that decision need more of the node than its facts. */
bool blx__verdict_quotes_node(enum blx__verdict_cause cause, struct blx__node_facts node);

/* Words a cause for people. The string is empty only for BLX__BECAUSE_READY. */
void blx__verdict_explain(enum blx__verdict_cause cause, struct blx__service_facts service,
	struct blx__node_facts node, const struct blx__verdict_words *words,
	char ret_cause[BLX_CAUSE_SIZE]);

/* All steps at once. Returns the enum blx_verdict. node is the record of blx__service_host();
 * NULL: it is ignored. ret_cause may be NULL. */
int blx__service_verdict(const struct blx__service *service, const struct blx__host *node,
	uint32_t flags, char ret_cause[BLX_CAUSE_SIZE]);

#endif
