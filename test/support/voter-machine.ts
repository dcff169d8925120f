/** The real program as a voter-only machine on a loopback address of its own. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import { tokenSecret } from "#api/board-token.ts";
import type { ApiReply, ApiRequest } from "#api/exchange.ts";
import { successBody } from "#client/reply.ts";
import { initFleet } from "#daemon/commands/init.ts";
import { joinFleet } from "#daemon/commands/join.ts";
import { newTokenCredential } from "#lib/join-token.ts";
import { kubeconfigUser } from "#platform/host/clients/administrator.ts";
import { HttpsTransport, type HttpsTransportOptions } from "#platform/host/clients/https-transport.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { systemRandom } from "#platform/host/system-clock.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import { fleetVotersSchema, votersPath } from "#protocol/operations-exchange.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { freePorts } from "./free-ports.ts";

const program = [
  "--import",
  join(import.meta.dirname, "own-loopback.ts"),
  join(import.meta.dirname, "../../src/daemon/main.ts"),
];
/** A start from the sources is slow on a busy machine. */
export const machineMsMax = 180_000;

type Credential = Omit<HttpsTransportOptions, "server">;

export class VoterMachine {
  readonly directory: FleetDirectory;
  readonly address: string;
  /** The output of all starts. */
  log = "";
  readonly #server: string;
  readonly #administrator: () => Credential;
  #process: ChildProcess | undefined;

  constructor(dataDir: string, address: string, apiPort: number, administrator: () => Credential) {
    this.directory = new FleetDirectory(dataDir);
    this.address = address;
    this.#server = `${address}:${apiPort}`;
    this.#administrator = administrator;
  }

  get isRunning(): boolean {
    return this.#process?.exitCode === null && this.#process.signalCode === null;
  }

  /** Resolves when its API answers, or its process has ended. */
  async start(): Promise<void> {
    const child = this.#spawn(["run"]);
    for (const output of [child.stdout, child.stderr]) {
      output.on("data", (chunk) => {
        this.log += chunk;
      });
    }
    this.#process = child;
    const answers = async () => (await this.request({ method: "GET", path: "/livez" })).status === 200;
    await waitUntil(
      `${this.address} answers`,
      machineMsMax,
      async () => !this.isRunning || (await answers().catch(() => false)),
    );
  }

  async kill(): Promise<void> {
    if (this.#process === undefined || !this.isRunning) return;
    this.#process.kill("SIGKILL");
    await once(this.#process, "exit");
  }

  /** Runs a command on this machine, without a terminal. */
  async bramble(line: string): Promise<{ code: unknown; out: string; err: string }> {
    const child = this.#spawn(line.split(" "));
    const [out, err, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "exit")]);
    return { code, out, err };
  }

  /** Sends a request with the kubeconfig that the fleet was founded with, or with another credential. */
  async request(request: ApiRequest, credential = this.#administrator()): Promise<ApiReply> {
    const transport = new HttpsTransport({ ...credential, server: this.#server });
    try {
      return await transport.request(request);
    } finally {
      transport.close();
    }
  }

  /** Waits until this machine has a leader, and the fleet exactly these voters. */
  async waitForVoters(nodes: readonly string[]): Promise<void> {
    await waitUntil(`${this.address} has the voters ${nodes}`, machineMsMax, async () => {
      const reply = await this.request({ method: "GET", path: votersPath }).catch(() => undefined);
      const voters = fleetVotersSchema.safeParse(reply?.body).data?.voters ?? [];
      return voters.map(({ node, role }) => (role === "voter" ? node : "")).join() === nodes.join();
    });
  }

  #spawn(words: readonly string[]) {
    const env = { ...process.env, BRAMBLE_DATA_DIR: this.directory.path, BRAMBLE_TEST_ADDRESS: this.address };
    return spawn(process.execPath, [...program, ...words], { env, stdio: ["ignore", "pipe", "pipe"] });
  }
}

type Machines = readonly [VoterMachine, VoterMachine, VoterMachine, ...VoterMachine[]];

export function startThreeMachines(): Promise<Machines> {
  return startMachines(3);
}

/** Starts the fleet `home` with the voters b1, b2, b3 and so on, which end with the test. */
export async function startMachines(count: 3 | 4): Promise<Machines> {
  const [api = 0, mqtt = 0, telemetry = 0] = await freePorts(3, "0.0.0.0");
  const ports = { api, mqtt, telemetry, wireguard: 51820 };
  const root = await mkdtemp(join(tmpdir(), "bramble-machines-"));
  const machine = (number: number) =>
    new VoterMachine(join(root, `b${number}`), `127.0.0.1${number}`, api, () => administrator);
  const machines: Machines = [machine(1), machine(2), machine(3), ...(count === 4 ? [machine(4)] : [])];
  onTestFinished(async ({ task }) => {
    await Promise.all(machines.map((each) => each.kill()));
    if (task.result?.state === "fail") for (const { address, log } of machines) console.log(address, log);
    await rm(root, { recursive: true });
  });

  const [first, ...others] = machines;
  const { directory, address } = first;
  await initFleet({ dataDir: directory.path, fleet: "home", podCidr: "10.42.0.0/16", name: "b1", address, ports });
  const { certificatePem, caPem } = await directory.readPki();
  await directory.replace({ ...(await directory.readIdentity()), voterOnly: true }, certificatePem);
  const administrator: Credential = await kubeconfigUser({ dataDir: directory.path });
  await first.start();

  const credential = newTokenCredential(systemRandom);
  const body = tokenSecret(credential, { expiresMs: Date.now() + 3_600_000, voter: true, description: "" });
  const account = { method: "GET", path: "/api/v1/namespaces/kube-system/serviceaccounts/default" } as const;
  await waitUntil("the fleet is founded", machineMsMax, async () => (await first.request(account)).status === 200);
  successBody(await first.request({ method: "POST", path: "/api/v1/namespaces/kube-system/secrets", body }));
  const joining = { server: `${address}:${api}`, token: { ...credential, caSha256: certificateSha256(caPem) }, ports };
  for (const [place, other] of others.entries()) {
    const own = { dataDir: other.directory.path, name: `b${place + 2}`, address: other.address };
    await joinFleet({ ...joining, ...own, voter: true, voterOnly: true });
  }
  await Promise.all(others.map((other) => other.start()));
  await first.waitForVoters(machines.map((_, place) => `b${place + 1}`));
  return machines;
}
