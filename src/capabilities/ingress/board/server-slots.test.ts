import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { ProxyPool, ProxyServer } from "./proxy-plan.ts";
import { assignSlots, slotCommands } from "./server-slots.ts";

const pool = (...addresses: readonly string[]) =>
  ({ name: "web", servers: addresses.map((address): ProxyServer => ({ address, port: 80 })) }) as unknown as ProxyPool;

it("a server keeps its place, and a new one takes a free one", () => {
  const first = assignSlots(new Map(), [pool("10.42.1.2", "10.42.1.3")]);
  const second = assignSlots(first, [pool("10.42.1.3", "10.42.1.4")]);
  expect(slotCommands(first, second)).toEqual([
    "set server web/s1 state maint",
    "set server web/s1 addr 10.42.1.4 port 80",
    "set server web/s1 state ready",
  ]);
  expect(slotCommands(second, second)).toEqual([]);
});

it("every server has one place, whatever came before", async () => {
  const servers = fc.uniqueArray(fc.integer({ min: 1, max: 40 }).map((number) => `10.42.1.${number}`));
  await fc.assert(
    fc.property(fc.array(servers, { minLength: 1, maxLength: 5 }), (states) => {
      let slots = assignSlots(new Map(), []);
      for (const state of states) {
        slots = assignSlots(slots, [pool(...state)]);
        const held = (slots.get("web") ?? []).flatMap((server) => server?.address ?? []);
        expect(held.toSorted()).toEqual(state.toSorted());
      }
    }),
  );
});
