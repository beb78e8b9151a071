# A node that is cut off, or stands still, looks like a dead one. Whatever its peers are told
# about it, it keeps its seat until the lease lapses.
seed 5
ttl 15s
nodes a b
seats s1 s2 s3 s4
mail 700ms
for 90s
at 1s place seat=s1 to=a for=80s
at 30s cut node=a for=10s
at 39.5s reveal node=a how=guess
at 39.9s holds node=a seat=s1
at 60s stop node=a for=10s
at 69.5s reveal node=a how=guess
