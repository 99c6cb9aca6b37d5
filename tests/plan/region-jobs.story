# A planned promotion loses nothing, so a missed time is made up for. The clock begins at 00:16:40.
given host a
when an operator defines the job sum with command ["/bin/sum"] calendar *:17,19
when 3 s pass
when the cluster is demoted
when 20 s pass
when cluster west takes over
given host a
when the old primary reports that it is halted
then the runs of sum are Running within 5 s
when 2 s pass
when the process of sum exits with 0
then the runs of sum are Succeeded within 3 s

# The old primary may have started a queued run, and a due time, before a forced one.
when 3 s pass
when the cluster is demoted
when 120 s pass
when cluster east takes over by force
given host a
then the runs of sum are Succeeded Lost within 3 s
then the last run of sum says due times since 00:19:00Z were left out
when an operator runs the job sum
when cluster north takes over by force
given host a
then the runs of sum are Succeeded Lost Lost within 3 s
then sum runs nowhere for 100 s
