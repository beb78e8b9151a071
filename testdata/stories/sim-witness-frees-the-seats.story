# A killed node's seat moves as soon as its witness has spoken, although renewals of the dead
# process land after that. A word that comes after the restart frees nothing of the next process.
seed 5
ttl 15s
nodes a b
seats s1 s2 s3 s4
mail 700ms
for 2m
at 1s place seat=s1 to=a for=28s
at 25s late node=a stream=FLEET times=4 for=6s
at 30s crash node=a for=10s
at 30.02s reveal node=a
at 31.5s holds node=b seat=s1
at 31.5s holds node=b seat=s2
at 31.5s holds node=b seat=s3
at 31.5s holds node=b seat=s4
at 50s place seat=s1 to=a for=65s
at 70s crash node=a how=in-place for=1ms
at 70.001s reveal node=a
at 72s holds node=a seat=s1
at 80s reveal node=a
at 82s holds node=a seat=s1
