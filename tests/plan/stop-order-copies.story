# A drain withdraws the copy of a deployment only after all that is "after" it on that host.
given host a
given host b
when an operator deploys agent with copies each-node program /agent
then version 1 of agent is Complete within 5 s
when an operator deploys api with copies 1 program /api after ["agent"]
then version 1 of api is Complete within 5 s
then the copies of api are a:/api

# A deployment is after one with a copy on each node. Its replacement starts slowly.
given the calls for api.2 wait on b
when an operator drains a
then the copies of agent are a:/agent b:/agent for 8 s
given the calls for api.1 wait on a
when api.2 is repaired on b
then api.1 is withdrawn within 5 s
then the copies of agent are a:/agent b:/agent for 4 s
when api.1 is repaired on a
then the copies of api are b:/api within 2 s
then the copies of agent are b:/agent within 2 s
when an operator undrains a
then the copies of agent are a:/agent b:/agent within 5 s

# A single service is after a deployment with counted copies.
when an operator deploys cache with copies 1 program /cache
then version 1 of cache is Complete within 5 s
then the copies of cache are a:/cache
given web runs on a after ["cache"]
given the calls for web wait on a
when an operator drains a
then the copies of cache are a:/cache b:/cache within 2 s
then the copies of cache are a:/cache b:/cache for 8 s
when web is repaired on a
then web runs on b within 3 s
then the copies of cache are b:/cache within 3 s
when an operator undrains a
then the copies of agent are a:/agent b:/agent within 5 s

# A dependent that cannot leave keeps no copy back.
given pinned runs on a after ["agent"] constraints [{"kind":"node","values":["a"]}]
when 4 s pass
when an operator drains a
then the copies of agent are b:/agent within 3 s
then pinned runs on a
