import { expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { plainSpec } from "#test/support/agent/stream-bench.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { removeContainers } from "./reset.ts";

it.each([
  [true, ["db"]],
  [false, []],
])(
  "with keepsData %s, a reset asks these containers to end before it removes them: %j",
  async (keepsData, expected) => {
    const asked: string[] = [];
    const endsWith = ({ name }: { readonly name: string }) => {
      asked.push(name);
      return 0;
    };
    const runtime = new SimulatedRuntime({ clock: new VirtualClock(), images: [plainSpec.image], endsWith });
    await runtime.start(await runtime.create({ ...plainSpec, name: "db", labels: { [label.uid]: "uid-db" } }));
    await removeContainers(runtime, keepsData);
    expect([asked, runtime.containers]).toEqual([expected, []]);
  },
);
