# Seats make calls while the archive's store is down and loses answers. One archiver
# freezes at the store until another has taken over, and one dies there.
seed 2
ttl 15s
nodes a b c
seats s1 s2
mail 2s
for 90s
at 0s archive
at 0s concurrency seat=s1 times=2
at 0s failover seat=s2 for=9s
at 10s archive how=down for=10s
at 21s archive how=lose for=6s
at 30s archive how=stop for=25s
at 60s archive how=crash for=5s
