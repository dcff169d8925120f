/** A new fleet's only voter in this process, with its real ports on loopback, and the command as its client. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { refreshAdminKubeconfig } from "#daemon/board/renew-certificate.ts";
import { initFleet } from "#daemon/commands/init.ts";
import { restoreFleet } from "#daemon/commands/restore.ts";
import { openStoredAuthority } from "#daemon/voter/fleet-key.ts";
import { startVoter } from "#daemon/voter/start-voter.ts";
import { assert } from "#lib/assert.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import { silentLogger } from "#lib/logger.ts";
import type { Board } from "#platform/board/board.ts";
import { BoardCredentials } from "#platform/board/board-credentials.ts";
import { connectAsAdministrator } from "#platform/host/clients/administrator.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";
import { freePorts } from "./free-ports.ts";

const address = "127.0.0.1";

export type RunningVoter = Awaited<ReturnType<typeof runVoter>>;

/** With `snapshot`, the fleet is restored from that file. */
export async function runVoter({ snapshot }: { readonly snapshot?: string } = {}) {
  const root = await mkdtemp(join(tmpdir(), "bramble-voter-"));
  const board = await foundFleet(join(root, "b1"), snapshot);
  // Schedules run only by a clock that is trusted.
  board.time.trustMachineClock("timeServer");
  const { identity, directory, credentials } = board;
  assert(identity.voterId !== undefined, "the founder of a fleet is a voter");
  const voter = await startVoter(board, identity.voterId, (error) => {
    throw error;
  });
  const rootCa = { method: "GET", path: "/api/v1/namespaces/kube-system/configmaps/kube-root-ca.crt" } as const;
  await waitUntil("the voter leads", 60_000, async () => (await voter.client.transport.request(rootCa)).status === 200);
  const { caPem } = credentials.current;
  const authority = () => openStoredAuthority(voter.store, caPem, systemClock);
  const membership = {
    identity,
    openAuthority: authority,
    members: voter.store.members,
    certificates: voter.certificates,
  };
  return {
    ...voter,
    authority,
    place: { fleet: "home", server: `https://${address}:${identity.ports.api}`, caPem },
    /** One round of the board's upkeep of `admin.kubeconfig`. */
    keepAdministrator: ({ isDue = false } = {}) =>
      refreshAdminKubeconfig({ board, membership, voters: () => [] }, () => isDue),
    /** Runs the command as root on the voter, unless the line names a kubeconfig. */
    bramble: (line: string) =>
      brambleCommand(`${line} --data-dir ${directory.path}`, {
        actions: { connect: connectAsAdministrator },
        nowMs: Date.now(),
        meanwhile: (delayMs) => setTimeout(delayMs),
      }),
    /** Resolves with the path of the file. */
    async save(name: string, text: string): Promise<string> {
      await writeFile(join(root, name), text);
      return join(root, name);
    },
    connect: (kubeconfig: string) => connectAsAdministrator({ dataDir: directory.path, kubeconfig }),
    directory,
    async stop() {
      await voter.stop();
      await rm(root, { recursive: true });
    },
  };
}

async function foundFleet(dataDir: string, snapshot: string | undefined): Promise<Board> {
  // Telemetry listens on every address, and other tests use further addresses of the loopback.
  const [api = 0, mqtt = 0, telemetry = 0] = await freePorts(3, "0.0.0.0");
  const ports = { api, mqtt, telemetry, wireguard: 51820 };
  const place = { dataDir, ports, name: "b1", address };
  if (snapshot === undefined) await initFleet({ ...place, fleet: "home", podCidr: "10.42.0.0/16" });
  else await restoreFleet({ ...place, path: snapshot }, () => {});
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
