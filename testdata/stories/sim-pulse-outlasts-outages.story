# Nodes stall for a second, and the log is away for up to 20 s, under running turns. Those wait, and no tenure ends.
seed 3
ttl 45s
nodes a b c
seats s1 s2 s3
mail 2s
for 70s
at 0s failover seat=s1 how=quick
at 0s failover seat=s2 how=quick
at 0s failover seat=s3 how=quick
at 19s turns seat=s1 how=steady times=1 for=40s
at 19s burst seat=s1 times=1
at 20s calm for=50s
at 21s stop seat=s1 for=1s
at 24s cut seat=s2 for=1s
at 27s blackout for=1s
at 30s blackout for=2.5s
at 38s blackout for=20s
