/** A voter that cannot start leaves nothing open, and one that has stopped can start again in the same process. */
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { FleetClock } from "../../lib/fleet-clock.ts";
import { silentLogger } from "../../lib/logger.ts";
import type { Board } from "../../platform/board/board.ts";
import { BoardCredentials } from "../../platform/board/board-credentials.ts";
import { HttpsTransport } from "../../platform/host/clients/https-transport.ts";
import { FleetDirectory } from "../../platform/host/fleet-directory.ts";
import { systemClock, systemRandom } from "../../platform/host/system-clock.ts";
import { initFleet } from "../commands/init.ts";
import { startVoter } from "./start-voter.ts";

const address = "127.0.0.1";

async function listeningServer(): Promise<Server> {
  const server = createServer().listen(0, "0.0.0.0");
  await once(server, "listening");
  return server;
}

const portOf = (server: Server) => (server.address() as AddressInfo).port;
const closed = (server: Server) => new Promise((resolve) => server.close(resolve));

async function newVoter(ports: { api: number; mqtt: number; telemetry: number }): Promise<Board> {
  const dataDir = await mkdtemp(join(tmpdir(), "bramble-start-voter-"));
  onTestFinished(() => rm(dataDir, { recursive: true }));
  const options = { dataDir, fleet: "home", podCidr: "10.42.0.0/16", name: "b1", address };
  await initFleet({ ...options, ports: { ...ports, wireguard: 51820 } });
  const directory = new FleetDirectory(dataDir);
  return {
    identity: await directory.readIdentity(),
    credentials: new BoardCredentials(await directory.readPki()),
    directory,
    environment: { clock: systemClock, random: systemRandom, log: silentLogger },
    time: new FleetClock(systemClock, 0),
    history: { historyRevisions: 1_000, historyAgeMs: 60_000 },
    telemetry: { telemetryIntervalMs: 0, metered: false, homeAssistant: false, serverNames: [] },
    ingressPorts: { http: 0, https: 0 },
    staticPods: {},
  };
}

it("starts once its last port is free, and again after it has stopped", async () => {
  const servers = await Promise.all([listeningServer(), listeningServer(), listeningServer()]);
  const [api, mqtt, taken] = servers;
  const board = await newVoter({ api: portOf(api), mqtt: portOf(mqtt), telemetry: portOf(taken) });
  await Promise.all([closed(api), closed(mqtt)]);
  const { voterId } = board.identity;
  if (voterId === undefined) throw new Error("the founder of a fleet is a voter");
  const fail = (error: unknown) => {
    throw error;
  };

  await expect(startVoter(board, voterId, fail)).rejects.toThrow(`port ${board.identity.ports.telemetry}`);
  await closed(taken);

  const transport = new HttpsTransport({
    server: `${address}:${board.identity.ports.api}`,
    ...board.credentials.current,
  });
  for (let start = 0; start < 2; start += 1) {
    const voter = await startVoter(board, voterId, fail);
    expect((await transport.request({ method: "GET", path: "/livez" })).status).toBe(200);
    await voter.stop();
  }
  transport.close();
});
