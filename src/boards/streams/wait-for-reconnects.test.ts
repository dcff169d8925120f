import { expect, it } from "vitest";
import type { StreamHandler } from "#agent/streams/stream-acceptor.ts";
import { StreamFleet } from "#test/support/boards/stream-fleet.ts";
import { waitForReconnects } from "./wait-for-reconnects.ts";

const accept: StreamHandler = async (stream) => stream.accept();

function startLeader() {
  const fleet = new StreamFleet(["v1"]);
  const reconnecting = new Set<string>();
  const term = new AbortController();
  const streams = waitForReconnects(fleet.voter("v1"), fleet.clock, (node) => reconnecting.has(node));
  const open = () => streams.open("b2", { type: "backup" }, term.signal).then(() => "opened", String);
  return { fleet, reconnecting, term, open };
}

it("a leader that has just started waits for a board to reconnect", async () => {
  const { fleet, open } = startLeader();
  const outcome = open();
  await fleet.pass(13_000);
  fleet.board("b2", "v1", accept);
  await fleet.pass(1_000);
  expect(await fleet.settled(outcome)).toBe("opened");
});

it("a board that stays away is reported after the wait, and from then on at once", async () => {
  const { fleet, open } = startLeader();
  const outcome = open();
  await fleet.pass(21_000);
  expect(await fleet.settled(outcome)).toContain("board b2 is not connected");
  expect(await fleet.settled(open())).toContain("board b2 is not connected");
});

it("a leader waits later in its term for a board that moves to another voter", async () => {
  const { fleet, reconnecting, open } = startLeader();
  await fleet.pass(21_000);
  reconnecting.add("b2");
  const outcome = open();
  await fleet.pass(2_000);
  fleet.board("b2", "v1", accept);
  await fleet.pass(1_000);
  expect(await fleet.settled(outcome)).toBe("opened");
});

it("the wait ends with the term", async () => {
  const { fleet, term, open } = startLeader();
  const outcome = open();
  await fleet.pass(1_000);
  term.abort(new Error("no longer leading"));
  expect(await fleet.settled(outcome)).toContain("no longer leading");
});
