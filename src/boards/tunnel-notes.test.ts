import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { passTunnelNotes } from "./tunnel-notes.ts";

/** The boards `a` and `b` are connected to this voter, and `far` to another one. */
function startVoter() {
  const clock = new VirtualClock();
  const sent: string[] = [];
  const record = (to: string, payload: Uint8Array) => sent.push(`${to} ${new TextDecoder().decode(payload)}`);
  const pass = passTunnelNotes({
    links: { connected: new Set(["a", "b"]), send: (board, _, payload) => record(board, payload) },
    voters: { send: (payload) => record("voters", payload), onMessage: () => {} },
    isBoard: (name) => ["a", "b", "far"].includes(name),
    clock,
  });
  return { clock, sent, pass };
}

it("a note reaches the boards of this voter and of others, and names of no board go nowhere", () => {
  const { sent, pass } = startVoter();
  pass({ note: "call", from: "a", to: ["b", "far", "nobody"] });
  expect(sent).toEqual(['b {"note":"call","from":"a"}', 'voters {"note":"call","from":"a","to":["far"]}']);
});

it("a board that repeats a note floods nobody, and delays no other note", () => {
  const { clock, sent, pass } = startVoter();
  for (let count = 0; count < 1_000; count += 1) pass({ note: "hangUp", from: "a", to: ["b", "far"] });
  expect(sent).toHaveLength(2);
  pass({ note: "call", from: "a", to: ["b"] });
  pass({ note: "hangUp", from: "b", to: ["far"] });
  expect(sent).toHaveLength(4);
  clock.advance(2_000);
  pass({ note: "hangUp", from: "a", to: ["b"] });
  expect(sent).toHaveLength(5);
});
