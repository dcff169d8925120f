start:
  plain:
    CapBnd: a80425fb
    CapEff: a80425fb
    NoNewPrivs: "0"
    Seccomp: "2"
    arguments: "[from the image]"
    at its start: ""
    cgroup cpu.cfs_period_us: "100000"
    cgroup cpu.cfs_quota_us: "-1"
    cgroup cpu.shares: "1024"
    cgroup memory.limit_in_bytes: "9223372036854771712"
    cgroup memory.memsw.limit_in_bytes: "9223372036854771712"
    cgroup memory.oom_control: oom_kill_disable 0
    cgroup memory.soft_limit_in_bytes: "9223372036854771712"
    cgroup pids.max: max
    cgroup version: "1"
    domain name: (none)
    file /data: 999:999 drwxr-x---
    file /data/seed: 999:999 -rw-r-----
    file /tmp: 0:0 drwxrwxrwt
    fixed addresses: ""
    groups: "0"
    host name: the container's id
    is process 1: yes
    is seen by LAN.254 with: another address
    is seen by its host name with: its own address
    limit open files: high
    limit processes: high
    limit realtime priority: 0 0
    mount /: rw
    mount /dev/shm: rw noexec memory size=65536k
    mount /etc/hostname: rw
    mount /etc/hosts: rw
    mount /etc/resolv.conf: rw
    mount /proc/sys: ro
    mount /sys: ro
    namespace ipc: itself
    namespace net: itself
    namespace pid: itself
    namespace uts: itself
    oom_score_adj: "0"
    packet size: "1500"
    processors: all
    reaches LAN.254: lan
    reaches its host name: itself
    resolver options ndots:0: yes
    standard input: /dev/null
    state: started
    sysctl ip_unprivileged_port_start: "0"
    sysctl msgmax: "8192"
    sysctl ping_group_range: 0 2147483647
    sysctl somaxconn: "4096"
    text /data/seed: seed;
    umask: "0022"
    user: 0:0
    variable FROM_IMAGE: yes
    variable HOME: /root
    variable HOSTNAME: the container's id
    variable PATH: /bin
    working folder: /
