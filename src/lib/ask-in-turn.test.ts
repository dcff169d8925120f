import { expect, it } from "vitest";
import { eventually } from "#test/support/lib/eventually.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { askInTurn } from "./ask-in-turn.ts";

/** Each server is named after its behaviour. */
function start(...servers: readonly string[]) {
  const clock = new VirtualClock();
  const asked = new Map<string, AbortSignal>();
  const ask = async (server: string, signal: AbortSignal) => {
    asked.set(server, signal);
    if (server === "silent") await new Promise(() => {});
    if (server === "refuses") throw new Error("removed from the fleet");
    return server === "off" ? undefined : server;
  };
  async function* list() {
    yield* servers;
  }
  return { clock, asked, answer: askInTurn(list(), ask, { clock, askNextAfterMs: 2_000 }) };
}

it("passes over a server without an answer at once, and asks none after the first answer", async () => {
  const { answer, asked } = start("off", "answers", "spare");
  expect([await answer, [...asked.keys()]]).toEqual(["answers", ["off", "answers"]]);
  expect(await start("off").answer).toBeUndefined();
  await expect(start("refuses", "answers").answer).rejects.toThrow("removed from the fleet");
});

it("asks the next server while one is silent, and ends that question", async () => {
  const { clock, answer, asked } = start("silent", "answers");
  await eventually("the first is asked", () => asked.size > 0);
  clock.advance(2_000);
  expect([await answer, asked.get("silent")?.aborted]).toEqual(["answers", true]);
});
