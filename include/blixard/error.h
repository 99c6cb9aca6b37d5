/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Error codes, outcomes and the error object of libblixard.
 *
 * Every function that can fail returns 0 or one of the negative codes below. A function
 * that takes a blx_error clears it first. After success the object is as BLX_ERROR_INIT
 * made it; after a failure it describes that failure. The caller may pass NULL instead. The
 * codes, their names and their texts are part of the API and do not change.
 *
 * A function that fails leaves the pointers in its ret_ arguments as they were, or sets them
 * to NULL. Initialise them with NULL; then they can be freed in any case. blx_place() and
 * blx_service_can_run() return a result with BLX_ENOPLACE too.
 *
 * Options may be NULL, which means the defaults, unless a field is required. Structs that begin
 * with a size are checked. A call fails with BLX_EINVAL if the size is not one that an INIT macro
 * of some version sets, if it is larger than the library knows, or if unknown flags are set. This
 * includes blx_error itself.
 *
 * A blx_error is plain memory owned by the caller. It needs no release and uses no
 * thread-local state. All functions here are safe from any thread.
 */
#ifndef BLIXARD_ERROR_H
#define BLIXARD_ERROR_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__GNUC__)
#define BLX_API __attribute__((visibility("default")))
#else
#define BLX_API
#endif

/* Stands before the declaration of a function that the next soversion will not have. The text
 * names what to use instead. The compiler warns only if the program defines BLX_WARN_DEPRECATED. */
#if defined(__GNUC__) && defined(BLX_WARN_DEPRECATED)
#define BLX_DEPRECATED(text) __attribute__((deprecated(text)))
#else
#define BLX_DEPRECATED(text)
#endif

/* A function blx_NOUN_init() does not know the size of its caller's struct. If the struct has grown
 * since a release, the function therefore fills only the fields of that release, and sets size to
 * their end. A macro of the same name fills all fields. Bindings set size themselves. */
#define BLX_GROWN_INIT(type, init, pointer)                                                        \
	do {                                                                                       \
		type *blx_to_ = (pointer);                                                         \
		const type blx_from_ = init;                                                       \
		if (blx_to_ != NULL) {                                                             \
			*blx_to_ = blx_from_;                                                      \
		}                                                                                  \
	} while (0)

/* Result codes. BLX_OK is 0; all others are negative. */
enum blx_code {
	BLX_OK = 0,
	BLX_EINVAL = -1,        /* an argument is invalid, or the call is not allowed here (in a
				 * callback, for example) */
	BLX_ENOMEM = -2,        /* out of memory; nothing was changed */
	BLX_ENOENT = -3,        /* there is no such path, node, lease or service */
	BLX_ENOVALUE = -4,      /* the path has children but no value */
	BLX_EEXIST = -5,        /* there is already a value, member, unit or file of that name */
	BLX_ECONFLICT = -6,     /* a guard did not hold, or the current state does not allow this */
	BLX_ENOQUORUM = -7,     /* no majority of the voters can be reached */
	BLX_ETIMEOUT = -8,      /* the timeout expired */
	BLX_ENOTLEADER = -9,    /* this member is not the leader, and only the leader can do this */
	BLX_EBUSY = -10,        /* too many operations in progress; try again */
	BLX_ECANCELED = -11,    /* the handle was closed, or the call was canceled */
	BLX_EIO = -12,          /* a disk operation failed */
	BLX_ENOSPC = -13,       /* the disk is full */
	BLX_ECORRUPT = -14,     /* stored or received bytes are damaged */
	BLX_ETOOBIG = -15,      /* larger than a documented limit */
	BLX_EPERM = -16,        /* not allowed */
	BLX_EPROTO = -17,       /* the peer does not speak this protocol */
	BLX_ECLUSTER = -18,     /* the peer or the directory belongs to another cluster */
	BLX_EINUSE = -19,       /* another process uses the directory or address */
	BLX_ENOSYS = -20,       /* the peer does not support this request */
	BLX_EFORK = -21,        /* the handle was created before a fork() */
	BLX_ESESSION = -22,     /* the cluster no longer knows the session */
	BLX_ENOTMEMBER = -23,   /* no member has that name */
	BLX_EUNAVAILABLE = -24, /* this member does not run: it was not started, was stopped, or
				 * stopped after a failure */
	BLX_ECONNECT = -25,     /* no connection to the member */
	BLX_EVERSION = -26,     /* written by a version that this one cannot read */
	BLX_ECHANGING = -27,    /* another membership change is in progress */
	BLX_ECOMPACTED = -28,   /* changes that a watch needs were discarded */
	BLX_EQUOTA = -29,       /* the store has reached its quota; delete data or raise
				 * /:config/quota.bytes or quota.keys */
	BLX_ENOPLACE = -30,     /* no node fits */
	BLX_ERESERVED = -31,    /* a reservation of that name exists */
	BLX_EFAILED = -32,      /* a unit failed */
	BLX_EMASKED = -33,      /* a unit is masked */
	BLX_EDEPENDENCY = -34,  /* a unit that this one needs failed */
	BLX_ESKIPPED = -35,     /* a condition of a unit does not hold */
	BLX_EMIGRATION = -36,   /* a migration failed; its record says why */
	BLX_EREMOVED = -37,     /* this member was removed from the cluster */
	BLX_EREADONLY = -38     /* this cluster is a follower, or was demoted (region.h) */
};

/* Whether a write that failed can have been applied. */
enum blx_outcome {
	BLX_OUTCOME_NONE = 0,        /* not a write, or it succeeded */
	BLX_OUTCOME_NOT_APPLIED = 1, /* not applied, and never will be */
	BLX_OUTCOME_UNKNOWN = 2      /* may have been applied, or may still be applied */
};

#define BLX_ERROR_MESSAGE_SIZE 256

/* The size of the id of a write, such as "5f0c1d9a3be27741-12", including the NUL. The log and the
 * audit show this id, and so does the message of a write whose outcome is unknown. */
#define BLX_REQUEST_SIZE 40

/* Describes a failure. Initialise it with BLX_ERROR_INIT or blx_error_init(). */
typedef struct blx_error {
	size_t size;                          /* sizeof(blx_error) in the caller's build */
	int code;                             /* enum blx_code */
	int outcome;                          /* enum blx_outcome */
	uint64_t revision;                    /* on a conflict: the current revision */
	char message[BLX_ERROR_MESSAGE_SIZE]; /* one line, for people */
} blx_error;

#define BLX_ERROR_INIT                                                                             \
	{                                                                                          \
		sizeof(blx_error), 0, 0, 0,                                                        \
		{                                                                                  \
			0                                                                          \
		}                                                                                  \
	}

/* Does the same as BLX_ERROR_INIT, for language bindings. */
BLX_API void blx_error_init(blx_error *error);

/* Returns the fixed text of a code, for example "no quorum". Never NULL. */
BLX_API const char *blx_strerror(int code);

/* Returns the name of a code, for example "BLX_ENOQUORUM". Never NULL. */
BLX_API const char *blx_err_name(int code);

/*
 * Returns 1 if the same call may succeed later although nobody changes it or the data, and 0
 * otherwise. These codes are temporary: BLX_ENOQUORUM, BLX_ETIMEOUT, BLX_ENOTLEADER, BLX_EBUSY,
 * BLX_ESESSION, BLX_EUNAVAILABLE, BLX_ECONNECT and BLX_ECHANGING. A later release may add new ones.
 *
 * Pause before a retry, and limit their number. A write with BLX_OUTCOME_UNKNOWN may have been
 * applied, so repeat it only if it is idempotent or has a guard. After BLX_EUNAVAILABLE from a
 * member in this process, only the program itself can start a member again.
 */
BLX_API int blx_err_is_temporary(int code);

#ifdef __cplusplus
}
#endif

#endif
