# What this board is to be told before it starts for the first time. Save it as bramble.yaml on this partition.
# Where something is wrong, the board writes bramble-error.txt beside it. Once it has joined, it takes the token and the
# Wi-Fi password out of the file.

fleet:
  # A voter of the fleet, and what `bramble token create` printed there. The token is good for 24 hours.
  address: 192.168.1.11
  token: BR1...
  # Take part in the fleet's decisions: one, three or five of its boards do.
  #voter: true

# The first board founds the fleet, with `newFleet: {name: home}` in place of `fleet`.
# `bramble card prepare --found home` writes that, and lets your laptop sign in.

# Its name in the fleet. Without one it makes one up (bramble-3f21ab), so that one card's file serves many boards.
#hostName: kitchen-1

# What the board is called when workloads are placed.
#labels:
#  zone: kitchen

# The country decides which channels may be used.
#wifi:
#  country: DE
#  network: Home
#  password: "correct horse battery staple"

# For a cable to a network that gives out no addresses.
#network:
#  address: 192.168.1.21/24
#  gateway: 192.168.1.1
#  dns: [192.168.1.1]

# For a site that reaches the fleet only through a proxy.
#httpProxy: http://user:password@proxy.example:3128

# Who may log in as root: lines of .pub files. Nobody, without.
#sshKeys:
#  - ssh-ed25519 AAAA... jane@laptop
