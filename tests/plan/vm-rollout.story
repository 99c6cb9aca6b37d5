# The copies of a VM get a new runner one at a time.
given host a
given host b
given host c
when an operator deploys app with vm true copies 3 stop_timeout 2000 config_hash h1 check {"command":["/probe"],"every":500,"ready_only":true}
then version 1 of app is Complete within 8 s

# A runner that the hosts lack costs one copy, for a moment.
when an operator deploys app with config_hash h2
then version 2 of app is Failed within 8 s
then version 3 of app is Complete within 10 s
then the guest of microvm@app has booted 4 times

given microvm@app has a new runner on a
given microvm@app has a new runner on b
given microvm@app has a new runner on c
when an operator deploys app with config_hash h2
then version 4 of app is Complete within 30 s
then the guest of microvm@app has booted 7 times
then app has 3 records

# A drain keeps the minimum.
when an operator drains a
then the copies of microvm@app are b:microvm@app.service c:microvm@app.service within 10 s
when an operator drains b
then app waits for Minimum within 5 s
