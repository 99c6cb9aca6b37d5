# A new key seals a secret again. Endpoints still reach a unit that has started before that.
given host a
given host b
given host c
when an operator deploys app with copies 1 program /v1 ports {"http":80}
when a client puts the template /:files/conf as one {{range app}}{{instance}} {{end}}
when a client puts version 1 of the secret db as firstkey
given web runs on b
when a client sets files of web to {"conf":"/:files/conf"}
when a client sets file_options of web to {"conf":"template"}
when a client sets secrets of web to {"pw":"db"}
when a client sets reload of web to true
when a client sets restart of web to 1
then web has on b the files one app.1 within 3 s
when a client puts version 1 of the secret db as secondkey
when the hosts lose the key that has sealed firstkey
when an operator deploys app with copies 2
then web has on b the files one app.1 app.2 within 2 s

# Also while the store has a file that the unit has refused.
when a client puts the template /:files/conf as refused
then the reload of web says it refuses the files within 1 s
when a client puts version 1 of the secret db as thirdkey
when the hosts lose the key that has sealed secondkey
when an operator deploys app with copies 1
then web has on b the files one app.1 within 2 s

# If they cannot reach it, the refusal does not hide that.
when the hosts lose the key that has sealed thirdkey
when an operator deploys app with copies 2
then the reload of web says not kept current: the key of a secret is gone within 2 s
