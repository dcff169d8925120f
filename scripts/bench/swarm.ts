/** Docker Swarm on the engines of a lab: the peer that boards with the same hardware could run instead. */
import type { Lab } from "#test/lab/lab.ts";

/** The first board manages, the others work. */
export async function formSwarm(lab: Lab): Promise<void> {
  const [manager, ...workers] = lab.record.boards;
  if (manager === undefined) throw new Error("a Swarm has a manager");
  await lab.docker(manager.name, "swarm", "init", "--advertise-addr", manager.address);
  const token = (await lab.docker(manager.name, "swarm", "join-token", "-q", "worker")).trim();
  for (const { name, address } of workers) {
    await lab.docker(name, "swarm", "join", "--token", token, "--advertise-addr", address, `${manager.address}:2377`);
  }
}

/** What a pod has by itself: an address that all boards reach. Lab kernels lack the balancer that Services would need. */
const flatNetwork = "flat";

export async function createFlatNetwork(lab: Lab): Promise<void> {
  await lab.docker(managerOf(lab), "network", "create", "--driver", "overlay", flatNetwork);
}

interface SwarmService {
  readonly name: string;
  readonly replicas: number;
  readonly image: string;
  /** Without a network, no task has an address. */
  readonly hasNetwork: boolean;
}

/** Returns at once; `runningTasks` says how far it is. Nothing asks a registry, which the boards do not reach. */
export async function createService(lab: Lab, { name, replicas, image, hasNetwork }: SwarmService): Promise<void> {
  const network = hasNetwork ? ["--network", flatNetwork, "--endpoint-mode", "dnsrr"] : [];
  const size = ["--replicas", String(replicas), "--stop-grace-period", "0s"];
  const options = ["--detach", "--quiet", "--no-resolve-image", "--name", name, ...size];
  await lab.docker(managerOf(lab), "service", "create", ...options, ...network, image);
}

/** How many of the service's tasks run on boards other than `lost`. */
export async function runningTasks(lab: Lab, name: string, lost?: string): Promise<number> {
  const columns = ["--filter", "desired-state=running", "--format", "{{.Node}} {{.CurrentState}}"];
  const lines = (await lab.docker(managerOf(lab), "service", "ps", name, ...columns)).split("\n");
  return lines.filter((line) => {
    const [board, state] = line.split(" ");
    return state === "Running" && board !== lost;
  }).length;
}

export async function removeService(lab: Lab, name: string): Promise<void> {
  await lab.docker(managerOf(lab), "service", "rm", name);
}

function managerOf(lab: Lab): string {
  return lab.record.boards[0]?.name ?? "";
}
