# One board first, then a quarter of the fleet, then the rest; a version that fails is undone.
# See docs/guides/safe-rollouts.md.
apiVersion: bramble.io/v1
kind: RolloutPolicy
metadata:
  name: sensors
spec:
  stages:
    - name: first
      count: 1
      waitSeconds: 120
    - name: some
      count: 25%
      waitSeconds: 300
    - name: rest
      maxFailures: 5%
  # To update only at night, in each board's own time zone:
  # hours:
  #   switch: ["01:00-05:00"]
