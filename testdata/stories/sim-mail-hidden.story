# Mail waits for two paused seats, of which one has lanes. MAIL's leader then skips one mail of each, and the node
# that had counted them is killed. The next holder raises mail_gone, and runs all mail in order once it is back.
seed 1
ttl 15s
nodes a
seats s1 s2
mail 1s
for 3m
at 1s concurrency seat=s2 times=4
at 20s pause seat=s1 for=40s
at 20s pause seat=s2 for=40s
at 21s burst seat=s1 times=6
at 21s burst seat=s2 times=6
at 30s hide seat=s1 times=3 for=80s
at 30s hide seat=s2 times=3 for=80s
at 31s crash node=a for=5s
at 32s join node=b
