/** Reads the requirements of `bramble run` from the machine, without changing it. */
import { connect } from "node:net";
import { delimiter, join } from "node:path";
import { type ProgramName, programNames, type RequirementFacts } from "#doctor/facts.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { engines, podmanSettingsPath } from "#lib/engines.ts";
import { detectEngine } from "../../docker/engine-socket.ts";
import { directoryRoot } from "./directory-root.ts";
import { moduleState } from "./kernel-facts.ts";

const engineTimeoutMs = 10_000;

export interface ProcessContext {
  readonly env: NodeJS.ProcessEnv;
  readonly platform: string;
  readonly uid: number;
}

export const thisProcess: ProcessContext = {
  env: process.env,
  platform: process.platform,
  uid: process.getuid?.() ?? -1,
};

export async function gatherRequirementFacts(
  root: HostRoot = directoryRoot("/"),
  { env, platform, uid }: ProcessContext = thisProcess,
): Promise<RequirementFacts> {
  const path = env["PATH"] ?? "";
  const chosen = (await root.exists(podmanSettingsPath)) ? "podman" : "docker";
  const dockerHost = env["DOCKER_HOST"] || `unix://${engines[chosen].socket}`;
  const found = await Promise.all(programNames.map((name) => isProgramInstalled(root, name, path)));
  const programs = Object.fromEntries(programNames.map((name, index) => [name, found[index] ?? false]));
  return {
    platform,
    uid,
    programs: programs as Record<ProgramName, boolean>,
    kernelWireguard: (await moduleState(root, "wireguard")) !== "absent",
    ...(await probeEngine(root, dockerHost)),
  };
}

export async function isProgramInstalled(root: HostRoot, name: string, path: string): Promise<boolean> {
  // Search the same directories as `runCommand`: a service's PATH may lack the sbin directories.
  const directories = [...path.split(delimiter), "/usr/sbin", "/sbin", "/usr/bin", "/bin"].filter(
    (part) => part !== "",
  );
  const found = await Promise.all(directories.map((directory) => root.isExecutable(join(directory, name))));
  return found.includes(true);
}

async function probeEngine(
  root: HostRoot,
  dockerHost: string,
): Promise<Pick<RequirementFacts, "engine" | "engineName" | "engineSocket">> {
  if (!dockerHost.startsWith("unix://"))
    return { engine: "unsupported", engineName: "docker", engineSocket: dockerHost };
  const engineSocket = dockerHost.slice("unix://".length);
  const socket = root.socket(engineSocket);
  return { engine: await pingEngine(socket), engineName: detectEngine(socket), engineSocket };
}

function pingEngine(socketPath: string): Promise<RequirementFacts["engine"]> {
  return new Promise((resolve) => {
    const socket = connect(socketPath);
    const settle = (engine: RequirementFacts["engine"]) => {
      socket.destroy();
      resolve(engine);
    };
    socket.setTimeout(engineTimeoutMs, () => settle("silent"));
    socket.once("connect", () => socket.write("GET /_ping HTTP/1.0\r\nHost: docker\r\n\r\n"));
    socket.once("data", (chunk) => settle(chunk.toString("latin1").startsWith("HTTP/") ? "answers" : "silent"));
    socket.once("end", () => settle("silent"));
    socket.once("error", (error) => settle("code" in error && error.code === "ENOENT" ? "absent" : "refused"));
  });
}
