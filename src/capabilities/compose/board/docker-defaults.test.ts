import { expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { convertToPod } from "#test/support/capabilities/compose/contract/converted.ts";

it("gives a Compose service only the variables for the API that it sets itself", async () => {
  const bench = await agentBench({ images: ["plain"] });
  try {
    const { board } = bench;
    board.voter.put(nodeObject);
    await board.startAgent();
    board.voter.connect();
    const { metadata, spec, secrets } = convertToPod(
      "services: {app: {image: plain, pids_limit: 9, environment: [KUBERNETES_PORT=1]}}",
    );
    board.voter.put(...secrets, podObject("service", spec, metadata));
    board.voter.put(podObject("other", spec));
    const findSpec = (pod: string) =>
      bench
        .running()
        .map(({ id }) => bench.engine.specOf(id))
        .find(({ labels }) => labels[label.pod] === pod && labels[label.container] === "app");
    await bench.advanceUntil("both run", () => findSpec("service") !== undefined && findSpec("other") !== undefined);
    expect(findSpec("service")?.env.filter((entry) => entry.startsWith("KUBERNETES"))).toEqual(["KUBERNETES_PORT=1"]);
    expect(findSpec("service")?.resources.pidsMax).toBe(9);
    expect(findSpec("other")?.env).toContain("KUBERNETES_SERVICE_PORT=443");
  } finally {
    await bench.board.remove();
  }
});
