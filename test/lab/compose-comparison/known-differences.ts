/** The differences from Docker Compose that remain. Each has a row in the table of docs/compose-keys.md. */

export interface KnownDifference {
  /** The first cell of the row. */
  readonly row: string;
  /** Matches `FACT: DOCKER'S VALUE → BRAMBLE'S VALUE`. */
  readonly difference: RegExp;
  /** Only services with one of these keys may differ. */
  readonly keys?: readonly string[];
  /** Matches `PROJECT/SERVICE at STAGE`. */
  readonly place?: RegExp;
  /** Text that `bramble apply` must have printed. The row says whether there is a warning. */
  readonly warning?: string;
}

export const knownDifferences: readonly KnownDifference[] = [
  {
    row: "Host name without `hostname`",
    difference: /^(host name|variable HOSTNAME): the container's id → the pod's name$/,
  },
  {
    row: "`/etc/resolv.conf`",
    difference: /^resolver (options ndots:0: yes|options ndots:5: none|search .*\.local: none)/,
  },
  { row: "`/etc/resolv.conf`", difference: /^name server is 127\.0\.0\.11: yes → no$/ },
  {
    row: "127.0.0.11 with `dns`",
    difference: /^reaches printer\.lan\.test by 127\.0\.0\.11: lan → nobody$/,
    keys: ["dns"],
  },
  { row: "The address of `eth0`", difference: /^prefix of eth0: \d+ → 32$/ },
  { row: "Largest packet (MTU)", difference: /^packet size: \d+ → 1420$/ },
  { row: "Share of a busy CPU", difference: /^cgroup cpu\.(shares|weight): (1024|100) →/ },
  { row: "When the board has no memory left", difference: /^oom_score_adj: 0 → (99\d|1000)$/ },
  {
    row: "Swap with `mem_limit` alone",
    difference: /^cgroup memory\.(memsw\.limit_in_bytes: 134217728|swap\.max: 67108864) →/,
  },
  {
    row: "`cpu_period`",
    difference:
      /^cgroup cpu\.(cfs_period_us: 50000 → 100000|cfs_quota_us: 40000 → 80000|max: 40000 50000 → 80000 100000)$/,
    keys: ["cpu_period"],
  },
  {
    row: "`blkio_config`, `mem_swappiness`, `oom_kill_disable`",
    difference: /^cgroup (blkio|io)\./,
    keys: ["blkio_config"],
    warning: "blkio_config has no effect",
  },
  {
    row: "`blkio_config`, `mem_swappiness`, `oom_kill_disable`",
    difference: /^cgroup memory\.swappiness/,
    keys: ["mem_swappiness"],
    warning: "mem_swappiness has no effect",
  },
  {
    row: "`blkio_config`, `mem_swappiness`, `oom_kill_disable`",
    difference: /^cgroup memory\.oom_control/,
    keys: ["oom_kill_disable"],
    warning: "oom_kill_disable has no effect",
  },
  {
    row: "A Job's files outside mounts and `VOLUME`s",
    difference: /^(file|text) \/(tmp|data)\/left: .* → none$/,
    place: /^starts\/(never|on-failure) /,
  },
  {
    row: "A change of a dependency with `restart: true`, or of a link",
    difference: /^(file|text) \/(tmp|data)\/left: .* → none$/,
    place: /^(starts|networks)\/app at (second apply|reboot)/,
  },
  { row: "A new, empty volume or folder", difference: /^file \/data[\w-]*: 0:0 drwxr-xr-x → 0:0 drwxrwxrwx$/ },
  {
    row: "A new, empty volume or folder",
    difference: /^(file|text) \/data(-fresh)?\/left: none →/,
    place: /^files\/empty /,
  },
  {
    row: "A folder sent from a laptop",
    difference: /^(file .*\/\.bramble-copied|symbolic links): none →/,
    place: /^sent-files\//,
  },
  {
    row: "`configs` and `secrets` without `file`",
    difference: /^mount \/(conf-(inline|variable)|run\/secrets\/renamed): none → ro$/,
  },
  { row: "`volumes_from` with `:ro`", difference: /^mount \/data-peer: rw → ro$/, keys: ["volumes_from"] },
  {
    row: "`devices` without the permission `w`",
    difference: /^writes \/dev\/own: none → yes$/,
    warning: "can also be written",
  },
  { row: "`devices` that only root may open", difference: /^reads \/dev\/own: none → yes$/, keys: ["user"] },
  {
    row: "`use_api_socket`",
    difference: /^(engine socket|variable DOCKER_CONFIG): /,
    keys: ["use_api_socket"],
    warning: "use_api_socket has no effect",
  },
  {
    row: "`pid` and `ipc` with `service:`",
    difference: /^(namespace (pid|ipc)|is process 1): /,
    place: /^keys\/(namespaces-of-)?peer /,
    warning: "has no effect between pods",
  },
  { row: "`network_mode: service:`", difference: /^namespace ipc: itself → client\+vpn$/ },
  {
    row: "`network_mode: none`",
    difference: /^(packet size: none → 1420|reaches its host name: nobody → itself)$/,
    keys: ["network_mode"],
  },
  { row: "`network_mode: host`", difference: /^reaches peer: nobody → peer$/, keys: ["network_mode"] },
  {
    row: "`external_links`",
    difference: /^reaches old-name: broker → nobody$/,
    keys: ["external_links"],
    warning: "external_links has no effect",
  },
  { row: "`domainname`", difference: /^domain name: home\.test → \(none\)$/ },
  {
    row: "`uts: host`",
    difference: /^(reaches its host name: nobody → board|variable HOSTNAME: the container's id → b1)$/,
    keys: ["uts"],
  },
  {
    row: "`mac_address`, `ipv6_address`, `link_local_ips`",
    difference: /^fixed addresses: 02:00:5e/,
    warning: "mac_address has no effect",
  },
  {
    row: "A macvlan network",
    difference: /^(fixed addresses|is seen by LAN\.254 with): /,
    place: /^ports\/on-lan /,
    warning: "gets no broadcasts",
  },
  {
    row: "A second `ports` entry for one port, at `127.0.0.1`",
    difference: /^reaches 127\.0\.0\.1:8082: web → nobody$/,
    warning: "is not published at 127.0.0.1",
  },
  { row: "`ports`, applied from a laptop", difference: /^reaches 127\.0\.0\.1:8091: app → nobody$/ },
  {
    row: "`pre_start`",
    difference: /^(file|text) \/data-journal\/pre-start: .* → none$/,
    warning: "pre_start has no effect",
  },
  {
    row: "A service without `restart` fails",
    difference: /^state: none → started$/,
    place: /^starts\/no-policy at crash$/,
  },
  {
    row: "A service without `restart` fails",
    difference: /^state: started → still runs$/,
    place: /^starts\/no-policy at second apply$/,
  },
  { row: "A reboot", difference: /^state: none → started$/, place: /^starts\/(never|no-policy) at reboot$/ },
  { row: "A reboot", difference: /^text \/data-journal\/never: run;run; → run;run;run;$/, place: /at reboot$/ },
  { row: "A second apply", difference: /^text \/data-journal\/seed: run;run; → run;$/ },
  { row: "A second apply", difference: /^(file|text) \/data-journal\/pre-stop: none → (0:0 \S+|0 \/www yes;)$/ },
  // The first TERM is that of the VPN's client, at the crash.
  { row: "A second apply", difference: /^text \/data-journal\/signals: TERM;QUIT; → TERM;QUIT;TERM;$/ },
  {
    row: "The service in `network_mode: service:` crashes",
    difference: /^(state: still runs → started|packet size: none → 1420|reaches LAN\.254: nobody → lan)$/,
    place: /^starts\/client at (crash|second apply)$/,
  },
  {
    row: "The service in `network_mode: service:` crashes",
    difference: /^(namespace net|reaches its host name): (itself|nobody) → client\+vpn$/,
    place: /^starts\/(client|vpn) at (crash|second apply)$/,
  },
  {
    row: "The service in `network_mode: service:` crashes",
    difference: /^(file|text) \/data-journal\/signals: (none → (0:0 \S+|TERM;)|TERM;QUIT; → TERM;TERM;QUIT;)$/,
    place: /^starts\/reader /,
  },
  {
    row: "A board with Podman",
    difference:
      /^(variable container: none → podman|mount \/run\/\.containerenv: none → r[wo]|mount \/dev\/shm: .*65536k → rw noexec memory size=64000k)$/,
  },
  { row: "A board with Podman", difference: /^mount \/dev\/shm: rw memory → rw noexec memory$/, keys: ["ipc"] },
  { row: "172.17.0.1 on a board with Podman", difference: /^the board answers at 172\.17\.0\.1: yes → no$/ },
  { row: "`user` on a board with Podman", difference: /^CapEff: 00000000 → 00801000$/, keys: ["cap_add"] },
  { row: "`user` on a board with Podman", difference: /^mount \/etc\/(passwd|group): none → ro$/, keys: ["user"] },
];
