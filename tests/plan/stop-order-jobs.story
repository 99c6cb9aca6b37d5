# A drain waits for the run of a job, and so do the services that the job is "after".
given host a
given db runs on a
when an operator deploys agent with copies each-node program /agent
when an operator defines the job dump with command ["/bin/dump"] after ["db","agent"]
when an operator runs the job dump
then dump runs on a within 5 s
given host b
then the copies of agent are a:/agent b:/agent within 3 s
when 4 s pass
when an operator drains a
then db runs on a for 10 s
then the copies of agent are a:/agent b:/agent
when the process of dump exits with 0
then db runs on b within 3 s
then the copies of agent are b:/agent within 3 s
when an operator undrains a

# A run that has not begun keeps nothing back, because it may never begin.
when an operator defines the job late with command ["/bin/late"] after ["db","absent"] constraints [{"kind":"node","values":["b"]}]
when an operator runs the job late
then late says waits for absent within 3 s
when an operator drains b
then db runs on a within 5 s
