/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Descriptors that a child of fork() does not inherit: the child closes them before fork() returns.
 * Otherwise a child that outlives its parent would keep the data directory locked, the addresses in
 * use, and the connections open. Any thread; all keep errno.
 * Each copy of core/base in a process has a set of its own.
 *
 * A child of a bare clone() runs no handler and keeps its copies. So does a child of fork() until
 * it first runs. The parent must therefore still unlock a file, and shut a socket down.
 */
#ifndef BLX_BASE_UNSHARED_FD_H
#define BLX_BASE_UNSHARED_FD_H

/* Returns how many forks have begun in this process since its first unshared descriptor. */
unsigned blx__unshared_forks(void);

/* Adds and returns the result of create(argument), which may be -1. No fork comes in between, so
 * create must not block, take a lock or allocate. */
int blx__unshared_create(int (*create)(int argument), int argument);

/* Removes and closes a descriptor whose close() does not block. No fork comes in between. */
void blx__unshared_close(int fd);

/* For calls that may block, which must not delay a fork. A child has a copy if
 * blx__unshared_forks() has changed between the creation of the descriptor and its addition.
 * Adding -1 does nothing. Remove a descriptor before it is closed. */
void blx__unshared_add(int fd);
void blx__unshared_remove(int fd);

#endif
