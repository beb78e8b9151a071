# A person pauses one seat that is held, and five that were just released.
# The log answers slowly, so a pause comes before an attach or in the middle of one (H3).
seed 5
ttl 15s
nodes a b
seats s1 s2 s3 s4 s5 s6
mail 400ms
for 70s
at 5s slow node=a times=45 for=700ms
at 5s slow node=b times=45 for=700ms
at 6s release seat=s1
at 6s release seat=s2
at 6s release seat=s3
at 6s release seat=s4
at 6s release seat=s5
at 9s pause seat=s6 for=40s
at 9s pause seat=s1 for=55s
at 19s pause seat=s2 for=45s
at 23s pause seat=s3 for=45s
at 27s pause seat=s4 for=40s
at 31s pause seat=s5 for=35s
