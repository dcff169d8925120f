start:
  blkio-config:
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    is seen by peer with: its own address
    reaches peer: peer
  cap-add:
    CapBnd: a88435fb
    CapEff: a88435fb
    is seen by peer with: its own address
    reaches peer: peer
  cap-drop:
    CapBnd: a00405fb
    CapEff: a00405fb
    is seen by peer with: its own address
    reaches peer: peer
  command:
    arguments: "[one][two words][$HOME][$(three)]"
    is seen by peer with: its own address
    reaches peer: peer
  configs:
    file /conf-file: 0:0 -rw-r--r--
    is seen by peer with: its own address
    mount /conf-file: ro
    reaches peer: peer
    text /conf-file: text;
  cpu-quota:
    cgroup cpu.cfs_period_us: "50000"
    cgroup cpu.cfs_quota_us: "40000"
    is seen by peer with: its own address
    reaches peer: peer
  cpu-shares:
    cgroup cpu.shares: "512"
    is seen by peer with: its own address
    reaches peer: peer
  cpus:
    cgroup cpu.cfs_quota_us: "90000"
    is seen by peer with: its own address
    reaches peer: peer
  cpuset:
    is seen by peer with: its own address
    processors: the first
    reaches peer: peer
  deploy:
    cgroup cpu.cfs_quota_us: "90000"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "134217728"
    cgroup pids.max: "200"
    is seen by peer with: its own address
    reaches peer: peer
  device-cgroup-rules:
    is seen by peer with: its own address
    reaches peer: peer
    reads /dev/fuse: yes
    writes /dev/fuse: yes
  devices:
    is seen by peer with: its own address
    reaches peer: peer
    reads /dev/own: yes
  dns:
    is seen by peer with: its own address
    is seen by printer.lan.test with: another address
    reaches peer: peer
    reaches printer.lan.test: lan
  dns-opt:
    is seen by peer with: its own address
    reaches peer: peer
    resolver options attempts:1: yes
    resolver options ndots:0: null
    resolver options ndots:2: yes
  dns-search:
    is seen by peer with: its own address
    reaches peer: peer
    resolver search lan.test: yes
  domainname:
    domain name: home.test
    is seen by peer with: its own address
    reaches peer: peer
  entrypoint:
    arguments: "[first]"
    is seen by peer with: its own address
    reaches peer: peer
  env-file:
    is seen by peer with: its own address
    reaches peer: peer
    variable FROM_FILE: two words
  environment:
    is seen by peer with: its own address
    reaches peer: peer
    variable DB_PASSWORD: a$b $(PLAIN)
    variable EMPTY: ""
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable PLAIN: "1"
    variable with.dot: two~lines
  extra-hosts:
    is seen by extra.test with: another address
    is seen by peer with: its own address
    reaches extra.test: lan
    reaches peer: peer
  group-add:
    groups: 0 29 1600 4321
    is seen by peer with: its own address
    reaches peer: peer
  healthcheck:
    is seen by peer with: its own address
    reaches peer: peer
  host-network:
    host name: b1
    is seen by LAN.254 with: its own address
    namespace net: board
    reaches its host name: board
    reaches peer: nobody
    resolver options ndots:0: null
    sysctl ip_unprivileged_port_start: "1024"
    sysctl ping_group_range: 1 0
    variable HOSTNAME: b1
  hostname:
    host name: kitchen
    is seen by peer with: its own address
    reaches peer: peer
    variable HOSTNAME: kitchen
  init:
    is process 1: no
    is seen by peer with: its own address
    reaches peer: peer
  ipc:
    is seen by peer with: its own address
    mount /dev/shm: rw memory
    namespace ipc: board
    reaches peer: peer
  links:
    is seen by peer with: its own address
    reaches peer: peer
  mac-address:
    fixed addresses: 02:00:5e:00:00:77
    is seen by peer with: its own address
    reaches peer: peer
  mem-limit:
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "134217728"
    is seen by peer with: its own address
    reaches peer: peer
  mem-reservation:
    is seen by peer with: its own address
    reaches peer: peer
  memswap-limit:
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.swappiness: "7"
    is seen by peer with: its own address
    reaches peer: peer
  namespaces-of-peer:
    is process 1: no
    is seen by peer with: its own address
    namespace ipc: namespaces-of-peer+peer
    namespace pid: namespaces-of-peer+peer
    reaches peer: peer
  networks:
    is seen by peer with: its own address
    reaches peer: peer
  no-network:
    is seen by LAN.254 with: null
    is seen by its host name with: null
    packet size: null
    reaches LAN.254: nobody
    reaches its host name: nobody
    reaches peer: nobody
    resolver options ndots:0: null
  oom:
    cgroup memory.oom_control: oom_kill_disable 1
    is seen by peer with: its own address
    oom_score_adj: "77"
    reaches peer: peer
  peer:
    file /data-peer: 0:0 drwxr-xr-x
    is seen by peer with: its own address
    mount /data-peer: rw
    namespace ipc: namespaces-of-peer+peer
    namespace pid: namespaces-of-peer+peer
    reaches peer: itself
  pid:
    is process 1: no
    is seen by peer with: its own address
    namespace pid: board
    reaches peer: peer
  pids-limit:
    cgroup pids.max: "200"
    is seen by peer with: its own address
    reaches peer: peer
  ports:
    is seen by peer with: its own address
    reaches peer: peer
  post-start:
    file /tmp/hook: 0:0 -rw-r--r--
    is seen by peer with: its own address
    reaches peer: peer
    text /tmp/hook: yes;
  privileged:
    CapBnd: all
    CapEff: all
    Seccomp: "0"
    is seen by peer with: its own address
    mount /proc/sys: null
    mount /sys: rw
    reaches peer: peer
    reads /dev/fuse: yes
    writes /dev/fuse: yes
  read-only:
    is seen by peer with: its own address
    mount /: ro
    mount /etc/hostname: ro
    mount /etc/hosts: ro
    mount /etc/resolv.conf: ro
    reaches peer: peer
  restart:
    is seen by peer with: its own address
    reaches peer: peer
  secrets:
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    is seen by peer with: its own address
    mount /run/secrets/token: ro
    reaches peer: peer
    text /run/secrets/token: text;
  security-opt:
    NoNewPrivs: "1"
    Seccomp: "0"
    is seen by peer with: its own address
    reaches peer: peer
  shm-size:
    is seen by peer with: its own address
    mount /dev/shm: rw noexec memory size=16384k
    reaches peer: peer
  stdin-open:
    is seen by peer with: its own address
    reaches peer: peer
    standard input: pipe
  sysctls:
    is seen by peer with: its own address
    reaches peer: peer
    sysctl msgmax: "7777"
    sysctl somaxconn: "777"
  tmpfs:
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    is seen by peer with: its own address
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    reaches peer: peer
  tty:
    is seen by peer with: its own address
    reaches peer: peer
    standard input: /dev/pts/
    variable TERM: xterm
  ulimits:
    is seen by peer with: its own address
    limit open files: 1024 2048
    limit processes: 9000 9000
    reaches peer: peer
  unobserved:
    is seen by peer with: its own address
    reaches peer: peer
  use-api-socket:
    engine socket: yes
    is seen by peer with: its own address
    reaches peer: peer
    variable DOCKER_CONFIG: /run/secrets/docker
  user:
    CapEff: "00000000"
    file /data/seed: null
    is seen by peer with: its own address
    reaches peer: peer
    text /data/seed: null
    user: 1234:0
    variable HOME: /
  user-name:
    CapEff: "00000000"
    groups: 999 1500
    is seen by peer with: its own address
    reaches peer: peer
    user: 999:999
    variable HOME: /data
  uts:
    host name: b1
    is seen by its host name with: null
    is seen by peer with: its own address
    namespace uts: board
    reaches its host name: nobody
    reaches peer: peer
  volumes:
    file /conf: 0:0 drwxr-xr-x
    file /conf/settings: 0:0 -rw-r--r--
    is seen by peer with: its own address
    mount /conf: ro
    mount /data: rw
    reaches peer: peer
    text /conf/settings: text;
  volumes-from:
    file /data-peer: 0:0 drwxr-xr-x
    is seen by peer with: its own address
    mount /data-peer: rw
    reaches peer: peer
  working-dir:
    is seen by peer with: its own address
    reaches peer: peer
    working folder: /not/in/the/image
