# A failure stays in the history until a run succeeds, so that the doctor and the metrics keep it.
given host a
when an operator defines the job sum with command ["/bin/sum"] calendar *:*:0/10 history 1 overlap replace
then the runs of sum are Running within 12 s
then sum was started 1 times within 1 s
when the process of sum exits with 3
then the runs of sum are Failed/3 within 3 s
then the runs of sum are Failed/3 Running within 12 s
then the runs of sum are Failed/3 Replaced Running within 12 s
then sum was started 4 times within 12 s
then the runs of sum are Failed/3 Replaced Running within 1 s
when the process of sum exits with 0
then the runs of sum are Succeeded within 3 s
