import { createSocket } from "node:dgram";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { resolversPart } from "./resolvers-part.ts";

const silent = ["ResolverSilent"];
const hourMs = 3_600_000;

/** A resolver that is down sends an unreadable answer, so that no test waits for a timeout. */
async function startBoard() {
  const resolver = { isUp: false, queries: 0 };
  const socket = createSocket("udp4", (query, { port, address }) => {
    resolver.queries += 1;
    socket.send(resolver.isUp ? query : "?", port, address);
  });
  await once(socket.bind(0, "127.0.0.1"), "listening");
  onTestFinished(() => void socket.close());
  const clock = new VirtualClock();
  let isWaiting = false;
  const names = { forwarders: [`127.0.0.1@${socket.address().port}`], isWaiting: () => isWaiting };
  const known = { own: "", forPods: "", interfaces: [] };
  const part = resolversPart({ clock, known, names, onChange: () => {}, root: "/nowhere/" });
  async function faultsAfter(delayMs: number, { podAsks = false } = {}) {
    clock.advance(delayMs);
    isWaiting = podAsks;
    return (await part.reconcile(undefined, new AbortController().signal))?.faults?.map(({ reason }) => reason);
  }
  return { resolver, faultsAfter };
}

it("reports a single unanswered lookup for a minute, and sends nothing before or after", async () => {
  const { resolver, faultsAfter } = await startBoard();
  expect(await faultsAfter(0)).toEqual([]);
  expect(await faultsAfter(4_000, { podAsks: true })).toEqual(silent);
  expect(await faultsAfter(61_000)).toEqual([]);
  expect(resolver.queries).toBe(1);
});

it("keeps a fault that has come back until the resolver answers, and probes less often", async () => {
  const { resolver, faultsAfter } = await startBoard();
  await faultsAfter(0, { podAsks: true });
  expect(await faultsAfter(hourMs, { podAsks: true })).toEqual(silent);
  expect(await faultsAfter(hourMs)).toEqual(silent);
  expect(await faultsAfter(4_000)).toEqual(silent);
  expect(resolver.queries).toBe(3);
  resolver.isUp = true;
  expect(await faultsAfter(30_000)).toEqual([]);
  resolver.isUp = false;
  expect(await faultsAfter(hourMs, { podAsks: true })).toEqual(silent);
  expect(await faultsAfter(61_000)).toEqual([]);
});

it.each([
  [1, 2],
  [100, 24],
])("after lookups %i h apart, ends that fault %i h later", async (apartHours, laterHours) => {
  const { faultsAfter } = await startBoard();
  await faultsAfter(0, { podAsks: true });
  await faultsAfter(apartHours * hourMs, { podAsks: true });
  expect(await faultsAfter(laterHours * hourMs - 1)).toEqual(silent);
  expect(await faultsAfter(1)).toEqual([]);
});
