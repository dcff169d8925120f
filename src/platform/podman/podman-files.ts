/** The configuration files of the Podman service for a board's pods. See `docs/decisions/podman.md`. */
import { dirname, join } from "node:path";
import { engines, podmanSettingsPath } from "#lib/engines.ts";
import { onDemandScript } from "./on-demand-script.ts";

/** Marks a container whose standard input stays open when a client disconnects. */
export const keepsInputAnnotation = "bramble.io/keeps-input";

/** Podman's containers.conf. `[engine]` comes last, so that lines can be appended to that section. */
export const podmanSettings = `# The settings of Podman for Bramble's pods, instead of /etc/containers/containers.conf: see containers.conf(5).
# After a change: systemctl restart ${engines.podman.service}. The pods run on.

[containers]
# Those that a pod has on every other engine.
default_capabilities = [
  "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW", "SETFCAP",
  "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
]
pids_limit = 0

[engine]
# A file in memory, where the journal is on the disk. Bramble reads it, so keep this line, and do not move the file.
events_logger = "file"
# Each command that Podman runs in a container leaves a process for so many seconds.
exit_command_delay = 30
`;

/** A wrapper script for conmon, Podman's container monitor. Podman starts it instead of conmon. */
export const conmonScript = `#!/bin/sh
# Starts conmon for Bramble's Podman.
previous='' has_input=''
for argument; do
  # conmon marks a container that ran out of memory in its working directory. Podman 4 looks for that in the bundle.
  [ "$previous" != -b ] || cd "$argument" || exit
  previous=$argument
  case $argument in
    -i) has_input=yes ;;
    -e) exec conmon "$@" ;;
    --exit-command) break ;;
  esac
done
# conmon would close the container's standard input when the first client leaves.
if [ -n "$has_input" ] && grep -qsF '"${keepsInputAnnotation}"' config.json; then set -- --leave-stdin-open "$@"; fi
exec conmon "$@"
`;

/** The service ends after this time without a client. Each start writes to the disk, so it stays for checks that come every minute. */
export const idleSeconds = 65;

/** The link to Podman's event log, which lies beside the socket of a service that runs on demand. */
export function eventLogLink(socketPath: string): string {
  return join(dirname(socketPath), "podman-events");
}

/** Makes Podman's Go runtime collect garbage once the heap has grown by 50%, from a heap of 2 MB on. */
export const podmanEnvironment = "GOGC=50";

/** Turns off Podman's error log: callers get each error anyway, and inspecting an ended container would log one. */
export const podmanFlags = "--log-level=fatal";

const { service, socket } = engines.podman;
const conmonPath = "/etc/bramble/podman-conmon";
const onDemandPath = "/etc/bramble/podman-on-demand";
export const podmanScratch = `/var/cache/${service}`;

const socketUnit = `[Unit]
Description=Podman's socket for Bramble

[Socket]
ListenStream=${socket}
SocketMode=0600
RemoveOnStop=yes
`;

const serviceUnit = `[Unit]
Description=Podman, which runs Bramble's containers
Requires=${service}.socket
After=${service}.socket
StartLimitIntervalSec=0

[Service]
Type=exec
Environment=CONTAINERS_CONF=${podmanSettingsPath} ${podmanEnvironment}
# Images are copied there while they are loaded, and a power cut leaves them.
Environment=TMPDIR=${podmanScratch}
CacheDirectory=${service}
ExecStartPre=find ${podmanScratch} -mindepth 1 -delete
ExecStartPre=ln -sfn /run/libpod/events/events.log ${eventLogLink(socket)}
ExecStart=perl ${onDemandPath} podman ${podmanFlags} --conmon=${conmonPath} system service --time=${idleSeconds}
Restart=always
RestartSec=1s
# The containers' conmons are in this unit, and run on.
KillMode=process
Delegate=yes
TasksMax=infinity
OOMScoreAdjust=-500
OOMPolicy=continue
`;

/**
 * With AppArmor 4, crun stacks its own profile on that of a container that may gain no privileges. Podman's profile then takes
 * the container's own processes for strangers. It cannot be changed, but includes this file when Podman loads it after a boot.
 */
const stackedProfileRules = `# Lets the processes of a container without new privileges signal and see each other. Written by Bramble.
signal peer=@{profile_name}//&crun,
ptrace (read) peer=@{profile_name}//&crun,
`;

interface PodmanFile {
  readonly path: string;
  readonly text: string;
  readonly mode?: number;
}

/** All files except the settings, which belong to the board's owner once they are written. */
export const podmanFiles: readonly PodmanFile[] = [
  { path: conmonPath, text: conmonScript, mode: 0o755 },
  { path: onDemandPath, text: onDemandScript },
  { path: `/etc/systemd/system/${service}.socket`, text: socketUnit },
  { path: `/etc/systemd/system/${service}.service`, text: serviceUnit },
  {
    path: "/etc/systemd/system/bramble.service.d/20-podman.conf",
    text: `[Unit]\nWants=${service}.service\nAfter=${service}.service\n`,
  },
  {
    path: "/etc/containers/containers.conf.d/50-bramble.conf",
    text: `# So that Bramble notices when the podman command stops or removes a container.\n[engine]\nevents_logger = "file"\n`,
  },
  { path: "/etc/apparmor.d/abstractions/base.d/bramble-podman", text: stackedProfileRules },
];
