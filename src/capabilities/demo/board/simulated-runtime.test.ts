import {
  conformanceImage,
  endsWithThree,
  missingProgram,
  runtimeConformance,
} from "#test/support/agent/runtime-conformance.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { SimulatedRuntime } from "./simulated-runtime.ts";

runtimeConformance(
  "the simulated engine",
  () =>
    new SimulatedRuntime({
      clock: new VirtualClock(),
      images: [conformanceImage],
      endsAtOnce: ({ command }) => (command?.join() === endsWithThree.join() ? 3 : undefined),
      hasProgram: ({ command }) => command?.join() !== missingProgram.join(),
    }),
);
