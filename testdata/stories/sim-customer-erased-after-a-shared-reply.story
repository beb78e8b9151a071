# A person's reply answers two customers, and is addressed to the guest, who wrote last. It waits for the channel, and
# the guest is erased. The other customer still has to get an answer.
seed 5
ttl 15s
nodes a b
seats s1
mail 1h
for 45s
at 5s take seat=s1 in=T1 for=30s
at 6s write seat=s1 in=T1 times=1
at 7s write seat=s1 in=T1 how=guest times=1
at 7s outage seat=s1 in=T1 for=10s
at 8s reply seat=s1 in=T1
at 10s erase seat=s1 in=T1
