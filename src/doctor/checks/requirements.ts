/** The requirements of `bramble run`, which checks exactly these before it starts. It only warns of a stopped engine. */
import { type EngineName, engines } from "#lib/engines.ts";
import type { RequirementFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";
import { debianPackageOf } from "../programs.ts";

/** Returns the unmet requirements, in the order in which to fix them. */
export function checkRequirements(facts: RequirementFacts): readonly Finding[] {
  const { platform, uid } = facts;
  // The other facts are meaningless without Linux or root.
  if (platform !== "linux") {
    const what = `bramble runs boards only on Linux, this is ${platform}`;
    const why = "pods are containers of a Linux kernel; the other commands work anywhere";
    return [{ check: "linux", severity: "error", what, why, fix: "use a Linux board" }];
  }
  if (uid !== 0) {
    const what = "bramble needs root for networks and mounts";
    const why =
      "it creates interfaces, routes, rules and mounts for pods; without root, most checks cannot read the board";
    return [{ check: "root", severity: "error", what, why, fix: "run it with sudo, or as a service" }];
  }
  return [...checkPrograms(facts), ...checkWireguard(facts), ...checkEngineAnswers(facts)];
}

function checkPrograms({ programs }: RequirementFacts): readonly Finding[] {
  const missing = (["ip", "wg", "nft", "nsenter"] as const).filter((name) => !programs[name]);
  if (missing.length === 0) return [];
  return [
    {
      check: "programs",
      severity: "error",
      what: `${missing.join(", ")} ${missing.length === 1 ? "is" : "are"} missing`,
      why: "bramble creates the pod network with them",
      fix: `apt-get install ${missing.map(debianPackageOf).join(" ")}`,
    },
  ];
}

function checkWireguard({ kernelWireguard, programs }: RequirementFacts): readonly Finding[] {
  if (kernelWireguard || programs["wireguard-go"]) return [];
  return [
    {
      check: "wireguard",
      severity: "error",
      what: "this kernel has no WireGuard, and wireguard-go is missing",
      why: "pods of different boards reach each other through WireGuard only",
      fix: "apt-get install wireguard-go",
    },
  ];
}

function checkEngineAnswers({ engine, engineName, engineSocket, programs }: RequirementFacts): readonly Finding[] {
  const { title, program, service } = engines[engineName];
  const why = `pods are containers of the board's ${title} engine`;
  const finding = (what: string, fix: string): readonly Finding[] => [
    { check: "engine", severity: "error", what, why, fix },
  ];
  switch (engine) {
    case "answers":
      return [];
    case "absent":
      return programs[program]
        ? finding(`the ${title} engine is not running: ${engineSocket} does not exist`, startFixes[engineName])
        : finding(`there is no ${title} engine at ${engineSocket}`, engineInstallAdvice(engineName, programs.podman));
    case "refused":
      return finding(
        `the ${title} engine at ${engineSocket} refuses connections`,
        `start the ${title} engine with systemctl start ${service}`,
      );
    case "silent":
      return finding(
        `the ${title} engine at ${engineSocket} does not answer`,
        `see journalctl -u ${service}, then restart it with systemctl restart ${service}`,
      );
    case "unsupported":
      return finding(
        `DOCKER_HOST is ${engineSocket}, which is not a local socket`,
        "use DOCKER_HOST=unix:///path/to/docker.sock",
      );
  }
}

const startFixes = { docker: "systemctl enable --now docker", podman: "bramble engine podman" };

function engineInstallAdvice(engine: EngineName, hasPodman: boolean): string {
  if (engine === "podman") return "apt-get install podman crun, then bramble engine podman";
  return `apt-get install docker.io, or ${hasPodman ? "use Podman: bramble engine podman" : "set DOCKER_HOST to the socket of one"}`;
}
