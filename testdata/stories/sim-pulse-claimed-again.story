# The holder of a quick seat is cut off during a turn, and its pulse is revoked. It comes back with a new pulse and
# takes the seat again. The old revocation does not free that tenure, however much the other node wants the seat.
seed 4
ttl 30s
nodes a b
seats s1
mail 2s
for 45s
at 0s failover seat=s1 how=quick
at 0s place seat=s1 to=a for=30s
at 9s turns seat=s1 how=steady times=1 for=10s
at 9s burst seat=s1 times=1
at 13s cut node=a for=4s
at 24s turns seat=s1 how=steady times=1 for=20s
at 24s burst seat=s1 times=1
at 29s holds node=a seat=s1 how=quick
at 34s cut node=a for=8s
at 36.5s holds node=b seat=s1 how=quick
