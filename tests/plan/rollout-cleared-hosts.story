# While a failed job holds a version back, hosts that boot or join get copies of the old one.
given host a
when an operator defines the job schema with command ["/migrate1"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
given host b
when an operator deploys app with copies "each-node" program /v1 after ["schema"] deadline 600000
then version 1 of app is Complete within 10 s
when the record of schema says command ["/migrate2"]
when an operator runs the job schema
when an operator deploys app with program /v2
when 3 s pass
when the process of schema exits with 3
given host c
then the copies of app are a:/v1 b:/v1 c:/v1 within 10 s
when host b shuts down
then the copies of app are a:/v1 c:/v1 within 20 s
when another member leads
when host b boots
then the copies of app are a:/v1 b:/v1 c:/v1 within 60 s
then the copies of app are a:/v1 b:/v1 c:/v1 for 10 s
when an operator runs the job schema
when 3 s pass
when the process of schema exits with 0
then the copies of app are a:/v2 b:/v2 c:/v2 within 30 s
