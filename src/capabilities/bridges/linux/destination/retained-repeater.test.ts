import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { toRoutedMessage } from "../broker/routed-message.ts";
import { RetainedRepeater } from "./retained-repeater.ts";

it.each([
  { place: "backlog", end: 2, parked: 0 },
  { place: "parked messages", end: 1, parked: 1 },
])("after a restart, repeats no retained message that was still in the $place", async ({ end, parked }) => {
  const clock = new VirtualClock();
  const retain = (topic: string) =>
    toRoutedMessage({ topic, payload: Buffer.from("on"), qos: 1, retain: true }, "pod", 0);
  const waiting = retain("door");
  const retained = [retain("lamp"), waiting];
  const backlog = { end, state: { cursor: 1 } };
  const repeated: string[] = [];
  const repeater = new RetainedRepeater({
    listRetained: () => retained,
    settings: () => ({ send: [{ topic: "#", prefix: "" }], receive: [] }),
    backlog,
    parked: { length: parked },
    hasSpaceFor: () => true,
    append: async ({ topic }) => void repeated.push(topic),
    clock,
  });
  onTestFinished(() => repeater.stop());

  repeater.noteNewSession();
  repeater.noteSent(waiting);
  backlog.state.cursor = end;
  clock.advance(60_000);
  await setImmediate();
  expect(repeated).toEqual(["lamp"]);
});
