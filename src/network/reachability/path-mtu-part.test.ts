import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { pathMtuPart } from "./path-mtu-part.ts";

async function pathTo(carries: (bytes: number) => boolean) {
  const clock = new VirtualClock();
  const peer = { node: "b2", sentBytes: 0, mtu: 1_420 };
  const probes: number[] = [];
  const told: number[] = [];
  const part = pathMtuPart({
    clock,
    everyMs: 10_000,
    peers: () => [peer],
    async carries(_, bytes) {
      probes.push(bytes);
      peer.sentBytes += bytes + 32;
      return carries(bytes);
    },
    async limit(_, mtu = 1_420) {
      peer.mtu = mtu;
      return mtu;
    },
    onLimited: (_, mtu) => told.push(mtu),
  });
  const round = async (sentBytes: number, afterMs = 10_000) => {
    peer.sentBytes += sentBytes;
    clock.advance(afterMs);
    await part.reconcile(undefined, new AbortController().signal);
  };
  await round(0);
  return { peer, probes, told, round };
}

it("an idle path gets no probe, and a busy one that works gets one a round", async () => {
  const { probes, round } = await pathTo(() => true);
  for (let rounds = 0; rounds < 100; rounds += 1) await round(180);
  expect(probes).toEqual([]);
  await round(100_000);
  await round(0);
  expect(probes).toEqual([1_420]);
});

it("a small MTU is found and used, told once, and given up when the path is repaired", async () => {
  let bytesMax = 1_340;
  const { peer, told, round } = await pathTo((bytes) => bytes <= bytesMax);
  await round(100_000);
  expect(peer.mtu).toBe(1_328);
  await round(100_000, 3_600_000);
  expect([peer.mtu, told]).toEqual([1_328, [1_328]]);
  bytesMax = 1_500;
  await round(100_000, 3_600_000);
  expect(peer.mtu).toBe(1_420);
});

it("a board that was away for a moment, or drops all probes, keeps its MTU", async () => {
  let asked = 0;
  const away = await pathTo(() => {
    asked += 1;
    return asked > 3;
  });
  const mute = await pathTo(() => false);
  for (const { round } of [away, mute]) await round(100_000);
  expect([away.peer.mtu, mute.peer.mtu]).toEqual([1_420, 1_420]);
});

it("a path that has dropped all probes for an hour is tried every ten minutes", async () => {
  const { probes, round } = await pathTo(() => false);
  for (let rounds = 0; rounds < 360; rounds += 1) await round(100_000);
  probes.length = 0;
  for (let rounds = 0; rounds < 360; rounds += 1) await round(100_000);
  expect(probes.filter((bytes) => bytes === 1_420)).toHaveLength(6 * 3);
});

it("a small MTU is found within 30 s after a firewall has dropped all probes for two minutes", async () => {
  let bytesMax = 0;
  const { peer, round } = await pathTo((bytes) => bytes <= bytesMax);
  for (let rounds = 0; rounds < 12; rounds += 1) await round(100_000);
  bytesMax = 1_340;
  for (let rounds = 0; rounds < 3; rounds += 1) await round(100_000);
  expect(peer.mtu).toBe(1_328);
});
