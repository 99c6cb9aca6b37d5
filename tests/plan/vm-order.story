# A VM boots when its dependencies are ready, and is one itself.
given host a
given the VM app is to run after ["db"]
given front is to run after ["app"]
then the VM app has waits for db, which does not exist within 3 s
then the VM app is Starting for 20 s
then the guest of app has booted 0 times
then front runs nowhere
given db is to run
then the VM app is Running within 3 s
then front runs on a within 3 s
