import { expect, it, onTestFinished } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

const spec = (image: string) => ({ restartPolicy: "Never", containers: [{ name: "main", image }] });

it("a fetcher learns the repositories of a metered board's pods and jobs, and no others", async () => {
  const fleet = await SmallFleet.start(["b1", "b2"]);
  onTestFinished(() => fleet.stop());
  await fleet.pass(500);
  for (const name of fleet.boards.keys()) {
    const metadata = {
      labels: { "bramble.io/site": name },
      annotations: { "bramble.io/metered": `${name === "b2"}` },
    };
    await fleet.client.mergePatch(nodeResource, { name }, { metadata });
  }
  const create = async (path: string, name: string, spec: object) => {
    const { status, body } = await fleet.test.send("POST", path, { metadata: { name }, spec });
    expect(status, body.message).toBe(201);
  };
  const readFetcher = async () => {
    await fleet.pass(2_000);
    return fleet.boards.get("b1")?.slice.get("ImageFetchers /fleet")?.["spec"];
  };
  expect(await readFetcher()).toBeUndefined();

  await create("/api/v1/namespaces/default/pods", "office", { ...spec("farm/office:1"), nodeName: "b1" });
  await create("/api/v1/namespaces/default/pods", "pump", { ...spec("farm/pump:1"), nodeName: "b2" });
  expect(await readFetcher()).toMatchObject({ repositories: ["docker.io/farm/pump"] });

  const job = { nodeSelector: { matchLabels: { "bramble.io/site": "b2" } }, template: { spec: spec("farm/valve:1") } };
  await create("/apis/bramble.io/v1/namespaces/default/boardjobs", "water", { ...job, schedule: "0 6 * * *" });
  expect(await readFetcher()).toMatchObject({ repositories: ["docker.io/farm/pump", "docker.io/farm/valve"] });
});
