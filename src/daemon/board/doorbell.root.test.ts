/** A voter and its doorbell, with a real tunnel. Its only peer stands behind NAT, and never answers. */
import { afterEach, expect, it, vi } from "vitest";
import { placeReport } from "#api/board-place.ts";
import { endpointAnnotation, publicKeyAnnotation } from "#api/mesh-annotations.ts";
import type { MeshNode } from "#network/render/mesh.ts";
import { startNetwork } from "#platform/host/network/start-network.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { createDoorbell } from "#platform/wireguard/doorbell.ts";
import { startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { bareBoardContext } from "#test/support/platform/host/bare-board-context.ts";

const ending: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const end of ending.splice(0).toReversed()) await end();
}, 60_000);

const eventually = (check: () => Promise<unknown>) => vi.waitFor(check, { timeout: 30_000, interval: 50 });

function node(index: number, publicKey: string): MeshNode {
  const annotations = {
    [publicKeyAnnotation]: publicKey,
    [endpointAnnotation]: `10.99.${index}.2:51820`,
    ...placeReport.entry({ lan: `10.99.${index}.0/24` }),
  };
  return { metadata: { name: `b${index}`, annotations }, spec: { podCIDR: `10.42.${index}.0/24` } };
}

/** `onCheck` runs during each check of the tunnel. */
async function startVoter(onCheck: () => Promise<void> = async () => {}) {
  const board = await startBareBoard();
  ending.push(() => board.stop());
  const network = await startNetwork({
    node: "b1",
    podCidrFleet: "10.42.0.0/16",
    serviceCidr: "10.43.0.0/16",
    dataDir: board.directory,
    listenPort: 51820,
    keptPorts: [],
    ...bareBoardContext(board, systemClock),
    run: board.run,
    ownNet: board.ownNet,
    quietPaths: {
      isMetered: false,
      isReturning: false,
      doorbell: createDoorbell(),
      readLan: () => onCheck().then(() => ({ lan: "10.99.1.0/24" })),
      listTalkers: async () => [],
      sendNote: () => {},
    },
  });
  ending.push(() => network.tearDown());
  network.setConnected(true);
  network.update([node(1, network.publicKey), node(2, `${"B".repeat(42)}A=`)], [{ node: "b1" }]);
  const readEndpoints = () => board.run(["wg", "show", "bramble-wg", "endpoints"]);
  await eventually(async () => expect(await readEndpoints()).toContain("127.66.0.4:"));
  return { board, network, readEndpoints };
}

it("a stopped board leaves no endpoint at its doorbell", { timeout: 120_000 }, async () => {
  const { network, readEndpoints } = await startVoter();
  await network.stop();
  expect(await readEndpoints()).toContain("10.99.2.2:51820");
});

it("rules are written although notes arrive without pause", { timeout: 120_000 }, async () => {
  let onCheck = async () => {};
  const { board, network } = await startVoter(() => onCheck());
  const hasRoute: boolean[] = [];
  onCheck = async () => {
    if (hasRoute.length >= 8) return;
    hasRoute.push((await board.run(["nft", "list", "ruleset"])).includes("10.99.1.77"));
    network.routeApiTo({ service: { address: "10.43.0.1", port: 443 }, voter: { address: "10.99.1.77", port: 6443 } });
    network.hear("b2", "hangUp");
  };
  network.hear("b2", "hangUp");
  await eventually(async () => expect(hasRoute).toHaveLength(8));
  expect(hasRoute.at(-1)).toBe(true);
});
