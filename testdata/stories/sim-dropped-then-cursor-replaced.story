# Dropped mail runs no turn, even after a foreign message has replaced the cursor.
seed 1
ttl 15s
nodes a
seats s1
mail 1s
for 15s
at 500ms pause seat=s1 for=12s
at 6s drop times=2
at 8s crash node=a for=2s
at 9s foreign seat=s1 stream=CURSOR times=1
