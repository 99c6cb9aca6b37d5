/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libblixard makes the program that links it a member of a small cluster. The members
 * agree, by Raft, on a tree of paths and values.
 *
 * Most programs need only these twenty calls. The page of each names the calls that go with it.
 * docs/embed/guide.md has a whole daemon, and docs/embed/calls.md the everyday calls on one page.
 *
 * To be a member, or to reach one:
 *
 *	blx_node_create()      bootstrap, join, or open the directory
 *	blx_node_start()       connect to the cluster
 *	blx_node_ready_wait()  wait until the member can take work
 *	blx_node_client()      get the handle for the calls below
 *	blx_token_create()     admit a further member
 *	blx_node_leave()       leave the cluster for good
 *	blx_node_free()        stop the member, and free it
 *	blx_client_open()      get a handle without being a member
 *	blx_log_set()          receive the library's log
 *
 * To use the store:
 *
 *	blx_get()              read a value
 *	blx_list_children()    read a directory
 *	blx_put()              write a value
 *	blx_delete()           remove a value or a tree
 *	blx_txn_commit()       write several values, if guards hold
 *	blx_watch_open()       follow the changes below a path
 *	blx_lock_acquire()     be the only one that does something
 *
 * To have the cluster place and move the program's own workloads:
 *
 *	blx_node_add_driver()  say how this member starts and stops them
 *	blx_workload_define()  define a workload
 *	blx_service_start()    have it run on some member
 *	blx_workload_report()  say that it runs, or has ended
 *
 * This header declares all calls of libblixard. blixard-ops.h, sim.h and testcluster.h declare
 * those of the other libraries. These rules hold in all headers, unless a comment says otherwise:
 *
 * - A function with a blx_error or a ret_ parameter returns 0 or a negative code (error.h). So does
 *   one that adds to a transaction.
 * - Handles and const pointers are borrowed until the function or the callback returns. The library
 *   passes a callback's data on, and never reads it.
 * - A size_t called len or count, or ending so, is the length of the const pointer before it.
 * - Parameters that begin with ret_ are outputs. The caller owns a pointer that it gets there,
 *   unless it is const. blx_NOUN_free() frees a blx_NOUN, and blx_free() frees texts and bytes.
 * - A pointer that a function returns is borrowed from its first parameter.
 * - Functions are safe from any thread, unless the comment of a handle says "one thread". Nothing
 *   may use a handle during or after the call that frees it.
 */
#ifndef BLIXARD_BLIXARD_H
#define BLIXARD_BLIXARD_H

#include <blixard/backup.h>
#include <blixard/blixard-client.h>
#include <blixard/node.h>
#include <blixard/serve.h>
#include <blixard/unit.h>
#include <blixard/workload.h>

#ifndef BLX_NO_DEPRECATED
#include <blixard/deprecated/names.h>
#endif

#endif
