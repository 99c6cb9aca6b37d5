# SPDX-License-Identifier: Apache-2.0
# nginx on each host, three copies of an application, Redis, and a nightly job. README.md is the guide.
files:
  app/conf: {path: app.conf}          # beside this file
  web/app: {path: nginx.tmpl}
services:
  db:
    wanted: running
    unit: redis-server.service        # Debian's own unit
    memory: 512MiB
    data: {path: /var/lib/redis, shared: true}
    address: 10.0.0.50/24             # moves with the service
    secrets: {password.conf: db/conf}
    ports: {redis: 6379}
    check: {tcp: redis, every: 2s}
  app:
    command: [/opt/app/v1/serve]
    copies: 3
    after: [db]
    env: {DB_HOST: db.service.blixard}
    secrets: {db-password: app/db}
    files: {app.conf: /:files/app/conf}
    ports: {http: 8080}
    check: {http: /healthz, port: http, every: 1s, grace: 5s}
    failures_max: 3                   # then a copy is tried on another host
    update: {parallel: 1, healthy_for: 10s, revert: true}
  web:
    unit: nginx.service               # Debian's own unit
    copies: each-node
    files: {upstream.conf: {template: /:files/web/app}}
    reload: true                      # follows the ready copies of app
    ports: {www: 80}
    check: {tcp: www, every: 2s}
jobs:
  backup:
    command: [/opt/app/backup]
    calendar: "*-*-* 03:00"
    timeout: 1h
    env: {DB_HOST: db.service.blixard}
    secrets: {db-password: app/db}
