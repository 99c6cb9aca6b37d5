# If all hosts are on probation, nothing moves and nothing stays down.
given host a
given web runs on a
given host b
given db runs on b
when 15 s pass
when host a is cut off
when host b is cut off
when 7 s pass
when host a is back
when host b is back
when 10 s pass
when host a is cut off
when host b is cut off
when 7 s pass
when host a is back
when 10 s pass
when host b is back
then db runs on b within 3 s
then the node record of a has "probation":"Recovering"
then the node record of b has "probation":"Recovering" within 2 s
when an operator deploys app with copies 2 program /v1 ports {"http":80}
then the copies of app are a:/v1 b:/v1 within 5 s

# Nor does anything move to the host whose probation ends first.
then web runs on a for 270 s
then the node record of a lacks "probation" within 25 s
then the node record of b has "probation":"Recovering"
then db runs on b for 20 s
then the node record of b lacks "probation"
