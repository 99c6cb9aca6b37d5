# SPDX-License-Identifier: Apache-2.0
# In the order of the help.
command_pages = files('node.md', 'bench.md', 'check.md', 'status.md', 'doctor.md', 'top.md',
  'ls.md', 'start.md', 'stop.md', 'restart.md',
  'metrics.md', 'health.md', 'kv.md', 'shard.md', 'region.md', 'config.md', 'apply.md', 'release.md', 'dump.md',
  'acl.md', 'lease.md', 'lock.md', 'elect.md', 'view.md', 'svc.md', 'deploy.md', 'job.md',
  'place.md', 'reservation.md', 'vm.md', 'secret.md', 'pool.md', 'vm-runner.md', 'migrate.md',
  'failover.md', 'guard.md', 'gate.md', 'drbd.md', 'sql.md', 'watch.md', 'trigger.md', 'events.md', 'why.md', 'logs.md', 'exec.md',
  'setup.md', 'cluster.md', 'token.md', 'client.md', 'debug.md', 'snapshot.md', 'recover.md', 'version.md',
  'shell.md', 'completion.md')
command_reader = files('../tools/commands.py')
command_sources = [command_pages, command_reader, files('README.md', 'meson.build'),
  files('../tools/cli_source.py', '../schema/apply-file.json', '../../lib/ops/daemon/config.c')]
