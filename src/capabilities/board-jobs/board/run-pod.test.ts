import { expect, it } from "vitest";
import { podStatusSchema } from "#api/kinds/pod-status.ts";
import { makePod } from "#test/support/client/objects.ts";
import { readRunEnd } from "./run-pod.ts";

it.each([
  ["StartError", 'the container run could not start: "vlave": executable file not found'],
  ["Error", "the container run ended with exit code 128"],
])("explains the end %s without the container's own output", (reason, expected) => {
  const terminated = { exitCode: 128, reason, message: '"vlave": executable file not found' };
  const container = { name: "run", image: "valve", imageID: "", ready: false, restartCount: 0, state: { terminated } };
  const status = podStatusSchema.parse({ phase: "Failed", containerStatuses: [container] });
  expect(readRunEnd(makePod("water-1"), status, false)).toEqual({
    outcome: "Failed",
    exitCode: 128,
    message: expected,
  });
});
