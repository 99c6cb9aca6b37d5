# The leader retires a copy on an evicted host without that host. The host still stops the process,
# even while it watches the same unit for another copy.
given host a
when an operator deploys app with copies 1
then the copies of app are a:app.service within 3 s
given host b
when an operator deploys app with copies 2
then the copies of app are a:app.service b:app.service within 3 s
when an operator asks whether app.1 can run on b
when host b is cut off
when an operator gives b up
when 3 s pass
when host b is back
then the copies of app are a:app.service within 5 s
