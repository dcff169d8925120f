/** Updates of the global services of a Project, with a real API, real rollouts and the real registry client. */
import { expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { ProjectFleet, shop } from "#test/support/capabilities/rollouts/leader/projects/project-fleet.ts";
import { UpdateFleet } from "#test/support/capabilities/updates/leader/update-fleet.ts";
import { imageUpdateResource } from "../contract/image-update.ts";

it("each is a revision of its own, which waits for the Project's pause, and is undone with the Project", async () => {
  await using fleet = await UpdateFleet.start();
  const { client } = fleet;
  const project = new ProjectFleet(fleet.rollouts);
  const annotate = (annotations: object) => client.mergePatch(projectResource, shop, { metadata: { annotations } });
  const readStates = async () => {
    const { items } = await client.list(imageUpdateResource);
    return items.flatMap(({ status }) => status.containers?.[0]?.newer?.map((each) => each.message) ?? []);
  };
  const readImages = async () =>
    (await client.list(daemonSetResource)).items.map(({ spec }) => spec.template.spec.containers[0]?.image);
  for (const tag of ["1.0.0", "2.0.0"]) await fleet.push(tag);
  const good = `${fleet.nameImage("2.0.1")}@${await fleet.push("2.0.1")}`;
  await project.apply({ db: fleet.nameImage("2.0.0"), web: fleet.nameImage("1.0.0") });
  await annotate({ "bramble.io/rollout-paused": "true" });
  fleet.broken.add(await fleet.push("1.0.1"));
  const annotations = { "bramble.io/updates": "patch" };
  await client.mergePatch(namespaceResource, { name: "default" }, { metadata: { annotations } });
  await fleet.lookNow();
  await fleet.waitUntil(async () => (await readStates()).some((message) => message?.includes("paused")));
  expect((await project.project()).metadata.annotations).toHaveProperty(["bramble.io/auto-rollback"], "true");
  await client.mergePatch(imageUpdateResource, { ...shop, name: "daemonset.db" }, { spec: { lookRequest: 1 } });

  await annotate({ "bramble.io/rollout-paused": null });
  await fleet.waitUntil(async () => {
    await fleet.rollouts.small.pass(2_000);
    return (await readStates()).includes("it was undone, and is not tried again") && (await readImages())[0] === good;
  });
  await project.runs(`db=${good} web=${fleet.nameImage("1.0.0")}`);
  expect(await project.revisions()).toHaveLength(3);
  expect(await fleet.rollouts.events("RollingBack")).toHaveLength(1);
}, 240_000);
