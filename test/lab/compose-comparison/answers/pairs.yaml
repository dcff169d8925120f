start:
  pack1:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_quota_us: "90000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: b1
    is process 1: no
    is seen by extra.test with: another address
    is seen by its host name with: null
    is seen by peer with: its own address
    is seen by printer.lan.test with: another address
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /: ro
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw memory
    mount /etc/hostname: ro
    mount /etc/hosts: ro
    mount /etc/resolv.conf: ro
    mount /run/secrets/token: ro
    namespace ipc: board
    namespace pid: board
    namespace uts: board
    oom_score_adj: "77"
    processors: the first
    reaches extra.test: lan
    reaches its host name: nobody
    reaches peer: peer
    reaches printer.lan.test: lan
    resolver options attempts:1: yes
    resolver options ndots:0: null
    resolver options ndots:2: yes
    resolver search lan.test: yes
    standard input: /dev/pts/
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  pack10:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_period_us: "50000"
    cgroup cpu.cfs_quota_us: "40000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    engine socket: yes
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    file /tmp/hook: 1234:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: b1
    is process 1: no
    is seen by LAN.254 with: null
    is seen by its host name with: null
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw noexec memory size=16384k
    mount /run/secrets/token: ro
    namespace pid: board
    namespace uts: board
    oom_score_adj: "77"
    packet size: null
    processors: the first
    reaches LAN.254: nobody
    reaches its host name: nobody
    reaches peer: nobody
    resolver options ndots:0: null
    standard input: /dev/pts/
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    text /tmp/hook: ;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable DOCKER_CONFIG: /run/secrets/docker
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  pack11:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_quota_us: "90000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: b1
    is process 1: no
    is seen by LAN.254 with: its own address
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /: ro
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw noexec memory size=16384k
    mount /etc/hostname: ro
    mount /etc/hosts: ro
    mount /etc/resolv.conf: ro
    mount /run/secrets/token: ro
    namespace net: board
    namespace pid: board
    namespace uts: board
    oom_score_adj: "77"
    processors: the first
    reaches its host name: board
    reaches peer: nobody
    resolver options ndots:0: null
    standard input: /dev/pts/
    sysctl ip_unprivileged_port_start: "1024"
    sysctl ping_group_range: 1 0
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable HOSTNAME: b1
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  pack2:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_period_us: "50000"
    cgroup cpu.cfs_quota_us: "40000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    domain name: home.test
    engine socket: yes
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    file /tmp/hook: 1234:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: kitchen
    is process 1: no
    is seen by extra.test with: another address
    is seen by peer with: its own address
    is seen by printer.lan.test with: another address
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw noexec memory size=16384k
    mount /run/secrets/token: ro
    namespace pid: board
    oom_score_adj: "77"
    processors: the first
    reaches extra.test: lan
    reaches peer: peer
    reaches printer.lan.test: lan
    resolver options attempts:1: yes
    resolver options ndots:0: null
    resolver options ndots:2: yes
    resolver search lan.test: yes
    standard input: /dev/pts/
    sysctl msgmax: "7777"
    sysctl somaxconn: "777"
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    text /tmp/hook: ;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable DOCKER_CONFIG: /run/secrets/docker
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable HOSTNAME: kitchen
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  pack3:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_quota_us: "90000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: b1
    is process 1: no
    is seen by LAN.254 with: its own address
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /: ro
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw memory
    mount /etc/hostname: ro
    mount /etc/hosts: ro
    mount /etc/resolv.conf: ro
    mount /run/secrets/token: ro
    namespace ipc: board
    namespace net: board
    namespace pid: board
    namespace uts: board
    oom_score_adj: "77"
    processors: the first
    reaches its host name: board
    reaches peer: nobody
    resolver options ndots:0: null
    standard input: /dev/pts/
    sysctl ip_unprivileged_port_start: "1024"
    sysctl ping_group_range: 1 0
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable HOSTNAME: b1
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  pack4:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_quota_us: "90000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: b1
    is process 1: no
    is seen by LAN.254 with: null
    is seen by its host name with: null
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /: ro
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw memory
    mount /etc/hostname: ro
    mount /etc/hosts: ro
    mount /etc/resolv.conf: ro
    mount /run/secrets/token: ro
    namespace ipc: board
    namespace pid: board
    namespace uts: board
    oom_score_adj: "77"
    packet size: null
    processors: the first
    reaches LAN.254: nobody
    reaches its host name: nobody
    reaches peer: nobody
    resolver options ndots:0: null
    standard input: /dev/pts/
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  pack5:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_quota_us: "90000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: b1
    is process 1: no
    is seen by LAN.254 with: its own address
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /: ro
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw memory
    mount /etc/hostname: ro
    mount /etc/hosts: ro
    mount /etc/resolv.conf: ro
    mount /run/secrets/token: ro
    namespace ipc: board
    namespace net: board
    namespace pid: board
    namespace uts: board
    oom_score_adj: "77"
    processors: the first
    reaches its host name: board
    reaches peer: nobody
    resolver options ndots:0: null
    standard input: /dev/pts/
    sysctl ip_unprivileged_port_start: "1024"
    sysctl ping_group_range: 1 0
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable HOSTNAME: b1
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  pack6:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_quota_us: "90000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: b1
    is process 1: no
    is seen by extra.test with: another address
    is seen by its host name with: null
    is seen by peer with: its own address
    is seen by printer.lan.test with: another address
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /: ro
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw noexec memory size=16384k
    mount /etc/hostname: ro
    mount /etc/hosts: ro
    mount /etc/resolv.conf: ro
    mount /run/secrets/token: ro
    namespace pid: board
    namespace uts: board
    oom_score_adj: "77"
    processors: the first
    reaches extra.test: lan
    reaches its host name: nobody
    reaches peer: peer
    reaches printer.lan.test: lan
    resolver options attempts:1: yes
    resolver options ndots:0: null
    resolver options ndots:2: yes
    resolver search lan.test: yes
    standard input: /dev/pts/
    sysctl msgmax: "7777"
    sysctl somaxconn: "777"
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  pack7:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_period_us: "50000"
    cgroup cpu.cfs_quota_us: "40000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: b1
    is process 1: no
    is seen by LAN.254 with: its own address
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /: ro
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw memory
    mount /etc/hostname: ro
    mount /etc/hosts: ro
    mount /etc/resolv.conf: ro
    mount /run/secrets/token: ro
    namespace ipc: board
    namespace net: board
    namespace pid: board
    namespace uts: board
    oom_score_adj: "77"
    processors: the first
    reaches its host name: board
    reaches peer: nobody
    resolver options ndots:0: null
    standard input: /dev/pts/
    sysctl ip_unprivileged_port_start: "1024"
    sysctl ping_group_range: 1 0
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable HOSTNAME: b1
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  pack8:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_quota_us: "90000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    domain name: home.test
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: kitchen
    is process 1: no
    is seen by extra.test with: another address
    is seen by peer with: its own address
    is seen by printer.lan.test with: another address
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /: ro
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw memory
    mount /etc/hostname: ro
    mount /etc/hosts: ro
    mount /etc/resolv.conf: ro
    mount /run/secrets/token: ro
    namespace ipc: board
    namespace pid: board
    oom_score_adj: "77"
    processors: the first
    reaches extra.test: lan
    reaches peer: peer
    reaches printer.lan.test: lan
    resolver options attempts:1: yes
    resolver options ndots:0: null
    resolver options ndots:2: yes
    resolver search lan.test: yes
    standard input: /dev/pts/
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable HOSTNAME: kitchen
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  pack9:
    CapBnd: a08415fb
    CapEff: "00000000"
    NoNewPrivs: "1"
    Seccomp: "0"
    arguments: "[first][one][two words][$HOME][$(three)]"
    cgroup blkio.throttle.read_bps_device: 7:0 1048576
    cgroup cpu.cfs_quota_us: "90000"
    cgroup cpu.shares: "512"
    cgroup memory.limit_in_bytes: "67108864"
    cgroup memory.memsw.limit_in_bytes: "100663296"
    cgroup memory.oom_control: oom_kill_disable 1
    cgroup memory.swappiness: "7"
    cgroup pids.max: "200"
    engine socket: yes
    file /conf: 0:0 drwxr-xr-x
    file /conf-file: 0:0 -rw-r--r--
    file /conf/settings: 0:0 -rw-r--r--
    file /data-memory: 0:0 drwxrwxrwt
    file /data-options: 999:999 drwxrwx---
    file /data-peer: 0:0 drwxr-xr-x
    file /data/seed: null
    file /run/secrets: 0:0 drwxr-xr-x
    file /run/secrets/token: 0:0 -rw-r--r--
    file /tmp/hook: 1234:0 -rw-r--r--
    groups: 0 29 1600 4321
    host name: b1
    is process 1: no
    is seen by LAN.254 with: its own address
    limit open files: 1024 2048
    limit processes: 9000 9000
    mount /conf: ro
    mount /conf-file: ro
    mount /data: rw
    mount /data-memory: rw noexec memory
    mount /data-options: rw memory size=2048k
    mount /data-peer: rw
    mount /dev/shm: rw memory
    mount /run/secrets/token: ro
    namespace ipc: board
    namespace net: board
    namespace pid: board
    namespace uts: board
    oom_score_adj: "77"
    processors: the first
    reaches its host name: board
    reaches peer: nobody
    resolver options ndots:0: null
    standard input: /dev/pts/
    sysctl ip_unprivileged_port_start: "1024"
    sysctl ping_group_range: 1 0
    text /conf-file: text;
    text /conf/settings: text;
    text /data/seed: null
    text /run/secrets/token: text;
    text /tmp/hook: ;
    user: 1234:0
    variable DB_PASSWORD: a$b $(PLAIN)
    variable DOCKER_CONFIG: /run/secrets/docker
    variable EMPTY: ""
    variable FROM_FILE: two words
    variable FROM_IMAGE: null
    variable HOME: /tmp
    variable HOSTNAME: b1
    variable PLAIN: "1"
    variable TERM: xterm
    variable with.dot: two~lines
    working folder: /not/in/the/image
  peer:
    file /data-peer: 0:0 drwxr-xr-x
    is seen by peer with: its own address
    mount /data-peer: rw
    reaches peer: itself
