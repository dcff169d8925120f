import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { FlowCutter } from "./flow-cutter.ts";
import type { Flow } from "./ports.ts";

it("a flow that cannot be cut does not keep those behind it alive", async () => {
  const flow = (protocol: string): Flow => ({
    protocol,
    client: "10.42.2.2",
    target: "10.42.1.2",
    server: "10.42.1.2",
    clientPort: undefined,
    targetPort: undefined,
    serverPort: undefined,
  });
  const ended: string[] = [];
  const cut = async ({ protocol }: Flow) => {
    if (protocol === "50") throw new Error("conntrack ended with 2");
    ended.push(protocol);
  };
  const failures: unknown[] = [];
  const cutter = new FlowCutter({ list: async () => [flow("50"), flow("tcp")], cut }, new VirtualClock(), (failure) =>
    failures.push(failure),
  );
  cutter.cut(() => ({ pods: [{ address: "10.42.1.2", ingress: [], egress: undefined }], held: new Map() }));
  await cutter.stop();
  expect(ended).toEqual(["tcp"]);
  expect(failures).toEqual(["conntrack ended with 2"]);
});
