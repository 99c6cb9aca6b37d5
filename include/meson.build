# SPDX-License-Identifier: Apache-2.0
public_headers = files(
  'blixard/acl.h',
  'blixard/backup.h',
  'blixard/blixard-client.h',
  'blixard/blixard.h',
  'blixard/cache.h',
  'blixard/call.h',
  'blixard/channel.h',
  'blixard/client.h',
  'blixard/definition.h',
  'blixard/deployment.h',
  'blixard/job.h',
  'blixard/error.h',
  'blixard/lease.h',
  'blixard/library.h',
  'blixard/node.h',
  'blixard/parse.h',
  'blixard/placement.h',
  'blixard/record.h',
  'blixard/region.h',
  'blixard/secret.h',
  'blixard/serve.h',
  'blixard/service.h',
  'blixard/setting.h',
  'blixard/shard.h',
  'blixard/sql.h',
  'blixard/stay.h',
  'blixard/store.h',
  'blixard/text.h',
  'blixard/trigger.h',
  'blixard/txn.h',
  'blixard/unit.h',
  'blixard/view.h',
  'blixard/vm.h',
  'blixard/vmadmin.h',
  'blixard/watch.h',
  'blixard/workload.h',
)
ops_headers = files(
  'blixard/discovery.h',
  'blixard/runner.h',
  'blixard/txnfile.h',
  'blixard/transfer.h',
  'blixard/apply.h',
  'blixard/blackbox.h',
  'blixard/blixard-ops.h',
  'blixard/dashboard.h',
  'blixard/daemon.h',
  'blixard/history.h',
  'blixard/admin.h',
  'blixard/bench.h',
  'blixard/logs.h',
  'blixard/command.h',
  'blixard/doctor.h',
  'blixard/http.h',
)
sim_headers = files('blixard/sim.h', 'blixard/testcluster.h')
if is_alone and with_sim
  install_headers(sim_headers, subdir: 'blixard')
endif
if is_alone
  install_headers(public_headers, ops_headers, subdir: 'blixard')
  install_headers('blixard/deprecated/names.h', subdir: 'blixard/deprecated')
endif
