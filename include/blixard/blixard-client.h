/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libblixard-client lets a program use a cluster without being a member of it: it connects to
 * a member on the same machine with blx_client_open(). This header declares everything that
 * the library has.
 *
 * A program that runs a member includes blixard.h and links libblixard, which has all of this
 * too. Link one of the two libraries, not both.
 */
#ifndef BLIXARD_BLIXARD_CLIENT_H
#define BLIXARD_BLIXARD_CLIENT_H

#include <blixard/acl.h>
#include <blixard/cache.h>
#include <blixard/call.h>
#include <blixard/channel.h>
#include <blixard/client.h>
#include <blixard/definition.h>
#include <blixard/deployment.h>
#include <blixard/error.h>
#include <blixard/job.h>
#include <blixard/lease.h>
#include <blixard/library.h>
#include <blixard/parse.h>
#include <blixard/placement.h>
#include <blixard/record.h>
#include <blixard/region.h>
#include <blixard/secret.h>
#include <blixard/service.h>
#include <blixard/setting.h>
#include <blixard/shard.h>
#include <blixard/sql.h>
#include <blixard/stay.h>
#include <blixard/store.h>
#include <blixard/text.h>
#include <blixard/trigger.h>
#include <blixard/txn.h>
#include <blixard/view.h>
#include <blixard/vm.h>
#include <blixard/watch.h>

#endif
