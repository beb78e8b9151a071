# In T1 a taking interrupts the agent's reply, and the person writes nothing. In T2 the channel refuses her reply.
# Both customers have to get the agent's answer. In T3 that answer must not overtake her replies.
seed 5
ttl 15s
nodes a b
seats s1
mail 1h
for 45s
at 2s outage seat=s1 in=T1 for=20s
at 2s write seat=s1 in=T1 times=1
at 5s take seat=s1 in=T2 for=10s
at 6s write seat=s1 in=T2 times=1
at 6s outage seat=s1 in=T2 how=refuse times=1
at 8s reply seat=s1 in=T2
at 12s take seat=s1 in=T1 for=25s
at 20s outage seat=s1 in=T3 for=10s
at 21s reply seat=s1 in=T3 for=8s
at 22s reply seat=s1 in=T3
at 23s reply seat=s1 in=T3
at 24s write seat=s1 in=T3 times=1
