/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libblixard-ops has the tools of an operator as calls, so that a daemon can offer what the command
 * offers. This header declares everything that the library has. The rules of blixard.h hold here.
 *
 * The library is built on the public calls of libblixard, and its shared form needs libblixard. Do
 * not give it a handle of the shared libblixard-client.
 *
 * The strings that it returns come from the allocator of blx_allocator_set(), and blx_free() frees
 * them. All its other memory comes from malloc().
 */
#ifndef BLIXARD_BLIXARD_OPS_H
#define BLIXARD_BLIXARD_OPS_H

#include <blixard/admin.h>
#include <blixard/apply.h>
#include <blixard/bench.h>
#include <blixard/blackbox.h>
#include <blixard/blixard.h>
#include <blixard/command.h>
#include <blixard/daemon.h>
#include <blixard/dashboard.h>
#include <blixard/discovery.h>
#include <blixard/doctor.h>
#include <blixard/history.h>
#include <blixard/http.h>
#include <blixard/logs.h>
#include <blixard/runner.h>
#include <blixard/transfer.h>
#include <blixard/txnfile.h>
#include <blixard/vmadmin.h>

#endif
