import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { findRespondingVoter } from "./answering-voter.ts";

/** Voters that answer after so many milliseconds, refuse at once, say nothing, or have a new CA. */
async function chosen(voters: Readonly<Record<string, number | "refuses" | "silent" | "rekeyed">>) {
  const clock = new VirtualClock(0);
  const asked: string[] = [];
  const ask = (server: string, signal: AbortSignal) => {
    asked.push(`${clock.monotonicMs()} ${server}`);
    return new Promise<void>((resolve, reject) => {
      const manner = voters[server];
      if (manner === "refuses") reject(new Error("ECONNREFUSED"));
      if (manner === "rekeyed") reject(Object.assign(new Error("self-signed"), { code: "SELF_SIGNED_CERT_IN_CHAIN" }));
      if (typeof manner === "number") clock.after(manner, resolve);
      signal.addEventListener("abort", () => reject(signal.reason));
    });
  };
  const [first = "", ...others] = Object.keys(voters);
  const answer = findRespondingVoter([first, ...others], ask, clock).catch((error: Error) => error.message);
  for (let step = 0; step < 110; step += 1) {
    await new Promise(setImmediate);
    clock.advance(100);
  }
  return { answer: await answer, asked };
}

it("asks the first voter, and no other while that one answers soon", async () => {
  expect(await chosen({ b1: 1_500, b2: 0 })).toEqual({ answer: "b1", asked: ["0 b1"] });
});

it("asks the others as soon as the first one refuses, and after two seconds of silence", async () => {
  expect(await chosen({ b1: "refuses", b2: 50 })).toEqual({ answer: "b2", asked: ["0 b1", "0 b2"] });
  expect(await chosen({ b1: "silent", b2: "silent", b3: 50 })).toMatchObject({
    answer: "b3",
    asked: ["0 b1", "2000 b2", "2000 b3"],
  });
});

it("gives up after ten seconds, and names all that were asked", async () => {
  const { answer } = await chosen({ b1: "silent", b2: "silent" });
  expect(answer).toBe("no voter answers at b1, b2 (no answer within 10 s): check that one runs and is reachable");
});

it("names a voter with an unknown CA, even if the first voter is gone", async () => {
  const { answer } = await chosen({ b1: "silent", b2: "rekeyed" });
  expect(answer).toMatch(/^b2 has a certificate of an unknown CA.*rekeyed/);
});
