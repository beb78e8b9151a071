# A quick role becomes patient, and then the seat's node dies during outside calls. The conversations of the next tenure
# wait for those calls all the same, also when a job resumes in one of them.
seed 110
ttl 15s
nodes a
seats s1 s2
mail 1s
for 40s
at 1s failover seat=s2 for=6s
at 1s concurrency seat=s2 times=4
at 2s crash node=a how=in-place for=500ms
at 10s burst seat=s2 times=12
at 11s burst seat=s2 times=12
at 11s failover seat=s2
at 13s crash node=a how=in-place for=500ms
