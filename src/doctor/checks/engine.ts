/** Checks whether the engine is suitable. `requirements.ts` checks that one exists. */
import { type EngineName, engines } from "#lib/engines.ts";
import type { EngineFacts, HostFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";
import { classifyVersion, engineVersions } from "../programs.ts";
import { untestedVersionNote } from "./programs.ts";

const configuration = "/etc/docker/daemon.json";
const rootless = "its containers have a separate network, to which bramble cannot connect pods";

export function checkEngine({ engine, kernel, requirements }: HostFacts): readonly Finding[] {
  if (engine === undefined) return [];
  if (requirements.engineName === "podman")
    return [...checkVersion(engine, "podman"), ...checkPodman(engine, requirements.programs.dockerd)];
  return [
    ...checkVersion(engine, "docker"),
    ...checkRootless(engine),
    ...checkStorageDriver(engine),
    ...checkMemoryLimits(engine, kernel.cgroupMemory),
    ...checkSwarmAndLiveRestore(engine),
  ];
}

function checkVersion({ version }: EngineFacts, name: EngineName): readonly Finding[] {
  if (/^24\.0\.[0-2]\b/.test(version)) return [wrongExitCodeFinding(version)];
  const { title, debianPackage } = engines[name];
  const range = engineVersions[name];
  const place = classifyVersion(version, range);
  if (place === "tried") return [];
  if (place === "newer")
    return [{ check: "engine-version", ...untestedVersionNote(title, version, range.newestTried) }];
  return [
    {
      check: "engine-version",
      severity: "error",
      what: `the ${title} engine is ${version}`,
      why: `bramble needs an engine of version ${range.oldest} or newer`,
      fix: `apt-get install ${debianPackage} from a current release of the distribution`,
    },
  ];
}

function checkPodman({ securityOptions, storageDriver }: EngineFacts, hasDocker: boolean): readonly Finding[] {
  const findings: Finding[] = [];
  if (isRootless(securityOptions)) {
    const fix = "unset DOCKER_HOST, then bramble engine podman";
    findings.push({ check: "engine-kind", severity: "error", what: "Podman runs without root", why: rootless, fix });
  }
  if (storageDriver === "vfs")
    findings.push(
      vfsDriverFinding(
        'bramble drain this board, podman system reset, and set driver = "overlay" in /etc/containers/storage.conf',
      ),
    );
  if (hasDocker)
    findings.push({
      check: "second-engine",
      severity: "note",
      what: "Docker is installed, although this board uses Podman",
      why: "it starts with the board, and takes about 110 MB of memory",
      fix: "apt-get remove docker.io containerd, if nothing else needs it",
    });
  return findings;
}

function isRootless(securityOptions: readonly string[]): boolean {
  return securityOptions.some((option) => option.startsWith("name=rootless"));
}

function vfsDriverFinding(fix: string): Finding {
  const why = "every container copies its whole image: starts are slow, the disk fills up, and an SD card wears out";
  return { check: "storage-driver", severity: "warning", what: "the engine's storage driver is vfs", why, fix };
}

/** Docker 24.0.0 to 24.0.2 report exit code 0 after a power cut: https://github.com/moby/moby/issues/45788 */
function wrongExitCodeFinding(version: string): Finding {
  return {
    check: "engine-version",
    severity: "warning",
    what: `the Docker engine is ${version}, which reports containers as successful after a power cut`,
    why: "an interrupted Job counts as complete, and pods with restartPolicy OnFailure are not started again",
    fix: "upgrade the engine to 24.0.3 or newer",
  };
}

function checkRootless({ securityOptions, dataRoot }: EngineFacts): readonly Finding[] {
  const check = "engine-kind";
  const fix = "apt-get install docker.io, and set DOCKER_HOST to its socket";
  if (isRootless(securityOptions))
    return [{ check, severity: "error", what: "the Docker engine runs without root", why: rootless, fix }];
  if (securityOptions.some((option) => option.startsWith("name=userns"))) {
    const why = "inside pods, files from the agent belong to no user, and volumes cannot be written";
    const remap = `remove userns-remap from ${configuration}, then systemctl restart docker`;
    return [{ check, severity: "warning", what: "the Docker engine maps users (userns-remap)", why, fix: remap }];
  }
  if (dataRoot.startsWith("/var/snap/")) {
    const why = "a snap has its own view of the file system: volumes in the data directory cannot be mounted into pods";
    return [{ check, severity: "error", what: "the Docker engine is a snap", why, fix: `snap remove docker; ${fix}` }];
  }
  return [];
}

function checkStorageDriver({ storageDriver }: EngineFacts): readonly Finding[] {
  const check = "storage-driver";
  const fix = `set "storage-driver": "overlay2" in ${configuration}, then systemctl restart docker; images are pulled again`;
  if (storageDriver === "vfs") return [vfsDriverFinding(fix)];
  if (storageDriver === "devicemapper" || storageDriver === "aufs") {
    const why = "newer engines no longer support it, and lose all images";
    return [{ check, severity: "warning", what: `the engine's storage driver is ${storageDriver}`, why, fix }];
  }
  return [];
}

function checkMemoryLimits({ limitsMemory }: EngineFacts, cgroupMemory: boolean): readonly Finding[] {
  // If the kernel lacks the memory cgroup, the kernel check reports that instead.
  if (limitsMemory || !cgroupMemory) return [];
  return [
    {
      check: "engine-limits",
      severity: "warning",
      what: "the engine does not limit memory, although the kernel supports it",
      why: "the engine checks the kernel only when it starts: until then, memory limits of pods are ignored",
      fix: "systemctl restart docker",
    },
  ];
}

function checkSwarmAndLiveRestore({ liveRestore, inSwarm }: EngineFacts): readonly Finding[] {
  if (inSwarm) {
    const why = "bramble does not account for the memory and ports that Swarm's services use";
    const fix = "docker swarm leave --force, when its services are no longer needed";
    return [{ check: "swarm", severity: "note", what: "the engine is part of a Swarm", why, fix }];
  }
  if (liveRestore) return [];
  return [
    {
      check: "live-restore",
      severity: "note",
      what: "the engine stops all containers when it restarts",
      why: "an upgrade of Docker restarts every pod of the board",
      fix: `set "live-restore": true in ${configuration}, then systemctl reload docker`,
    },
  ];
}
