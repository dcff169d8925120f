/** Reports a demo's board as hot or full, as a real board does from its measurements. */
import { hardwareFaults } from "#lib/parts/hardware-faults.ts";
import { type BoardPart, definePart, startLoop } from "#platform/board/board-part.ts";
import { simulateGauge } from "../board/simulated-machine.ts";
import type { Peculiarity } from "../contract/plan-boards.ts";

export function simulatedHardwarePart(peculiarity: Peculiarity | undefined): BoardPart {
  return definePart({
    name: "hardware",
    start(context) {
      const gauge = simulateGauge(context.clock, context.random, () => 0, peculiarity);
      return startLoop(
        {
          name: "hardware",
          failure: {
            reason: "DiskFailed",
            message: "the simulated disk cannot be measured",
            remedy: "start the demo again",
            condition: "Degraded",
          },
          reconcile: async () => ({ faults: hardwareFaults(await gauge.read(), () => false) }),
        },
        context,
      );
    },
  });
}
