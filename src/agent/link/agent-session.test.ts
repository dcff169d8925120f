import { describe, expect, it } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { podObject, TestSliceStore } from "#test/support/agent/test-board.ts";
import { TestVoter } from "#test/support/agent/test-voter.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { AgentSession } from "./agent-session.ts";
import { passingMsMax } from "./passing-item.ts";
import { SliceHolder } from "./slice-holder.ts";

function startSession(store = new TestSliceStore()) {
  const voter = new TestVoter();
  const clock = new VirtualClock();
  const slice = new SliceHolder(store);
  let changes = 0;
  const session = new AgentSession({
    link: voter,
    slice,
    version: "v1",
    clock,
    random: seededRandom(7),
    log: silentLogger,
    fleetHeld: () => ({ digest: "", revisions: {} }),
    onSlice: () => {
      changes += 1;
    },
  });
  return { voter, clock, slice, session, store, changes: () => changes };
}

const status = (name: string, phase: string) =>
  ({ type: "podStatus", namespace: "default", name, uid: `uid-${name}`, status: { phase } }) as const;

describe("AgentSession", () => {
  it("takes the whole slice once, then changes, and is only told that nothing changed when it comes back", async () => {
    const { voter, slice, store } = startSession();
    voter.put(podObject("a"));
    voter.connect();
    await eventually("the slice came", () => slice.objects.has("Pod default/a"));
    voter.put(podObject("b"));
    voter.remove("Pod default/a");
    await eventually("the changes came", () => [...slice.objects.keys()].join() === "Pod default/b");
    voter.disconnect();
    voter.connect();
    await eventually("the voter answered", () => voter.sent.length === 4);
    expect(voter.sent).toEqual(["whole", "change", "change", "current"]);
    expect(store.writes).toBe(3);
  });

  it("asks again from the start when a message is missing", async () => {
    const { voter, slice, clock } = startSession();
    voter.put(podObject("a"));
    voter.connect();
    await eventually("the slice came", () => slice.known);
    voter.skipOne();
    voter.put(podObject("b"));
    await eventually("the whole came again", () => {
      clock.advance(1);
      return voter.sent.filter((type) => type === "whole").length === 2;
    });
    await eventually("both are there", () => slice.objects.size === 2);
  });

  it("repeats what was not acknowledged after a reconnection, in its newest words and numbered anew", async () => {
    const { voter, session, slice } = startSession();
    voter.acknowledges = false;
    voter.connect();
    await eventually("the session stands", () => slice.known);
    session.report(status("a", "Pending"));
    await eventually("it is sent", () => voter.items.length === 1);
    session.report(status("a", "Running"));
    session.report(status("b", "Running"));
    voter.disconnect();
    voter.acknowledges = true;
    voter.items.length = 0;
    voter.connect();
    await eventually("all is acknowledged", () => session.unsentCount === 0);
    expect(voter.items).toEqual([status("a", "Running"), status("b", "Running")]);
    expect(voter.sequences).toEqual([0, 0]);
  });

  it("begins anew where an answer stays away", async () => {
    const { voter, session, slice, clock } = startSession();
    voter.connect();
    await eventually("the session stands", () => slice.known);
    voter.acknowledges = false;
    session.report(status("a", "Running"));
    await eventually("it is sent", () => voter.items.length === 1);
    voter.acknowledges = true;
    await eventually("all is acknowledged", () => {
      clock.advance(1_000);
      return session.unsentCount === 0;
    });
    expect(voter.items).toHaveLength(2);
    expect(clock.pending).toBe(0);
  });

  it("says much in several reports, each small enough for any broker", async () => {
    const { voter, session, slice } = startSession();
    for (let n = 0; n < 10; n += 1) session.report(status(`p${n}`, "x".repeat(60_000)));
    voter.connect();
    await eventually("all is said", () => slice.known && session.unsentCount === 0);
    expect(voter.sequences).toEqual([0, 1, 2, 3, 4]);
    expect(voter.items).toHaveLength(10);
  });

  it("drops the status of a pod that is gone, and the oldest events of too many", async () => {
    const { voter, session, slice } = startSession();
    session.report(status("a", "Running"));
    session.report({ type: "podGone", namespace: "default", name: "a", uid: "uid-a" });
    for (let n = 0; n < 600; n += 1) session.report({ type: "event", event: { metadata: { name: `e${n}` } } });
    voter.connect();
    await eventually("all is said", () => slice.known && session.unsentCount === 0);
    expect(voter.items.map(({ type }) => type)).not.toContain("podStatus");
    expect(voter.items).toHaveLength(501);
    expect(voter.items.at(-1)).toEqual({ type: "event", event: { metadata: { name: "e599" } } });
  });
});

describe("passing items", () => {
  const event = (reason: string, type = "Normal") =>
    ({ type: "event", event: { type, reason, metadata: { name: reason } } }) as const;
  const waiting = (why: object) => {
    const container = { name: "main", image: "a", imageID: "", ready: false, restartCount: 0, state: { waiting: why } };
    return { ...status("a", "Pending"), status: { phase: "Pending", containerStatuses: [container] } };
  };
  const creating = waiting({ reason: "ContainerCreating" });
  const deliver = () => new Promise(setImmediate);

  async function connect() {
    const started = startSession();
    started.voter.connect();
    await eventually("the session stands", () => started.slice.known);
    await deliver();
    return started;
  }

  it("travel with the next report, or are replaced by it", async () => {
    const { voter, session, clock } = await connect();
    session.report(creating);
    session.report(event("Pulled"));
    session.report(status("a", "Running"));
    await eventually("all is said", () => session.unsentCount === 0);
    expect([voter.sequences, voter.items]).toEqual([[0], [event("Pulled"), status("a", "Running")]]);
    expect(clock.pending).toBe(0);
  });

  it("wait for a limited time, which later ones do not extend", async () => {
    const { voter, session, clock } = await connect();
    session.report(creating);
    clock.advance(passingMsMax - 1);
    session.report(event("Pulling"));
    await deliver();
    expect(voter.items).toEqual([]);
    clock.advance(1);
    await eventually("both are sent", () => voter.items.length === 2);
  });

  it("do not hold back an item that waits for an acknowledgement", async () => {
    const { voter, session } = await connect();
    session.report(status("a", "Running"));
    session.report(status("b", "Running"));
    session.report(event("Started"));
    await eventually("all three are sent", () => voter.items.length === 3);
  });

  it("are sent when the agent stops", async () => {
    const { voter, session } = await connect();
    session.report(event("Killing"));
    session.end();
    await eventually("it is sent", () => voter.items.length === 1);
  });

  it.each([
    ["a warning", event("Failed", "Warning")],
    ["the record of a connection to the board", event("RemoteAccess")],
    ["a failed pull", waiting({ reason: "ErrImagePull" })],
    ["a start that is held back", waiting({ reason: "ContainerCreating", message: "a volume is missing" })],
    ["a static pod's first status", { ...creating, mirror: {} }],
  ])("do not include %s", async (_, item) => {
    const { voter, session } = await connect();
    session.report(item);
    await eventually("it is sent", () => voter.items.length === 1);
  });
});
