/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libblixard makes the program that links it a member of a small cluster. The members
 * agree, by Raft, on a tree of paths and values.
 *
 * This header includes all the others. These rules hold in all of them, unless a comment says
 * otherwise:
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
