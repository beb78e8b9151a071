# Node a is upgraded, refuses to start beside b, is rolled back and upgraded again. Node b sleeps while a raises the
# feature level, and c starts just before that. Both stay on the old build, and a must get every seat after a restart.
seed 1
ttl 15s
nodes a b
seats s1 s2 s3
mail 2s
for 2m31s
at 0s build node=a how=old
at 0s build node=b how=old
at 0s build node=c how=old
at 10s build node=a how=new
at 10s leave node=a for=1s
at 20s build node=a how=old
at 30s build node=a how=new
at 30s leave node=a for=1s
at 45s stop node=b for=30s
at 1m2s join node=c how=late
at 1m10s upgrade
at 1m20s leave node=a for=1s
at 2m30s holds node=a seat=s1
at 2m30s holds node=a seat=s2
at 2m30s holds node=a seat=s3
