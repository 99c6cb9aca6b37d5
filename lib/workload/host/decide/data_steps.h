/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides what a host does about the data of a service: before a start, after a stop, and with the
 * stamp that it has written. docs/design/data.md has the protocol. Pure.
 */
#ifndef BLX_PLAN_DATA_STEPS_H
#define BLX_PLAN_DATA_STEPS_H

#include "core/base/error.h"
#include "store/record/service/data_dir.h"
#include "store/record/service/host_id.h"

/* The code with which a start ends that the host refuses for its data. */
#define BLX__DATA_REFUSED BLX_ENOPLACE

/* The parts of a service's record that these decisions depend on. */
struct blx__data_wish {
	struct blx__data data;
	struct blx__data_stamp stamp;
	uint64_t created; /* the create revision of the record */
	int64_t epoch;
	int64_t lease_epoch;
	int64_t restart;
	int64_t token;         /* blx__data_token() */
	bool is_wanted;        /* to run, on whichever node */
	bool is_owner;         /* this host is */
	bool is_unstopped;     /* this host had the service last, and has not reported its end */
	bool lacks_cause;      /* it has failed on this host, and the record no longer says why */
	bool runs_unexplained; /* the record says that it runs here, and has no reason */
	bool is_allowed;       /* the record lets this host have the service */
	bool is_accepted;      /* this host's directory is */
	bool is_own_stamp;
	bool may_be_hidden; /* a part may have to come up before the directory can be seen */
};

void blx__data_wish_of(const struct blx__service *service, uint64_t created,
	struct blx__host_id host, struct blx__data_wish *ret_wish);

/* Returns whether a verdict on the directory under one wish is also that under the other. */
bool blx__data_wish_asks_same(const struct blx__data_wish *a, const struct blx__data_wish *b);

/* Returns whether a refusal no longer counts, because an operator has changed something.
 * Or because the owner's record lacks it, and only a start reports it. */
bool blx__data_wish_lifts_refusal(
	const struct blx__data_wish *before, const struct blx__data_wish *after);

/* What comes before the start of the unit. */
enum blx__data_start {
	BLX__DATA_START_REFUSE, /* the record does not allow this host */
	BLX__DATA_START_BIND,   /* nothing: the unit runs on this data, and goes on */
	BLX__DATA_START_VERIFY, /* a check that needs no quorum; the stamp follows later */
	BLX__DATA_START_STAMP   /* a check, the next stamp, and its commit */
};

/* goes_on: the unit is up, and the start does not restart it.
 * A host starts without a lease only what stays (decide/stay_host.h). */
enum blx__data_start blx__data_plan_start(
	const struct blx__data_wish *wish, bool goes_on, bool has_lease);

/* Returns whether the host may write a stamp after the unit has stopped. lease_epoch is that of the
 * host's valid lease. */
bool blx__data_may_close(const struct blx__data_wish *wish, bool was_up, int64_t lease_epoch);

/* Returns whether a refusal that was found without the parts also holds with them. */
bool blx__data_refusal_is_final(const struct blx__data_wish *wish, int refusal, bool is_noauto);

/* A stamp that is in the directory, and maybe not in the record yet. */
struct blx__data_written {
	struct blx__data_wish under;
	struct blx__data_stamp stamp; /* id 0: none */
	bool is_for_start;
};

enum blx__data_fate {
	BLX__STAMP_IS_DUE, /* write it into the record */
	BLX__STAMP_IS_RECORDED,
	BLX__STAMP_IS_VOID /* the record has changed, so the check counts for nothing */
};

enum blx__data_fate blx__data_fate_of(
	const struct blx__data_written *written, const struct blx__data_wish *wish);

/* Writes a stamp that is due into the record. */
void blx__data_record(const struct blx__data_written *written, struct blx__service *service);

#endif
