# Runs with arguments queue in their order. Each process gets those of its run, as they are.
given host a
when an operator defines the job sum with command ["/bin/sum","--","${BLIXARD_ARGS}","end"]
when an operator runs the job sum with one ${BLIXARD_ARGS}
when an operator runs the job sum with two
when an operator runs the job sum
then sum has the arguments --,one,${BLIXARD_ARGS},end on a within 3 s
then the runs of sum are Running Queued Queued within 1 s
when the process of sum exits with 0
then sum has the arguments --,two,end on a within 5 s
when the process of sum exits with 0
then sum has the arguments --,end on a within 5 s

# A client that only writes the job's record cannot pass arguments to another command.
when an operator defines the job plain with command ["/bin/plain"] retries 2
when an operator runs the job plain with --force
then the runs of plain are Failed within 2 s
then the last run of plain says takes no arguments
then plain runs nowhere for 5 s
then plain was started 0 times
