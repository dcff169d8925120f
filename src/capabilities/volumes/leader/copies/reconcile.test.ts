/** The planner as a real voter runs it. */

import { expect, it, onTestFinished } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition } from "#api/meta/condition.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { boardLabel, localVolumeFinalizer } from "#api/volume-names.ts";
import { informerSource } from "#boards/slice/informer-source.ts";
import { planSlice } from "#boards/slice/plan.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import {
  type CopyPlan,
  copyPlanAnnotation,
  createInitialPlan,
  explainUnusableVolume,
} from "../../contract/copy-plan.ts";
import { copiedCondition } from "../../contract/copy-settings.ts";
import { copyReportsAnnotation } from "../../contract/volume-names.ts";
import { copySlices } from "./copy-slices.ts";

const impossible = (change: Partial<CopyPlan>) => JSON.stringify({ ...createInitialPlan("b1"), ...change });

it.each([
  ['{"source": "b1", "epoch": 3, "stage": "later"}', "is damaged or from a later release"],
  [impossible({ stage: "lastPass" }), "a last pass without a move"],
  [impossible({ stage: "lastPass", moveTo: "b2", takeover: {} }), "a last pass during a takeover"],
  [impossible({ stage: "choosing", moveTo: "b2" }), "a move during a promotion"],
  [impossible({ takeover: {}, standby: { board: "b2", pod: "uid" } }), "a standby during a takeover"],
])(
  "a plan that cannot be read stays, is reported on the claim, and still reaches the board with the copy (%#)",
  async (plan, cause) => {
    const fleet = await SmallFleet.start(["b1", "b2", "b3"]);
    const ending = new AbortController();
    onTestFinished(() => {
      ending.abort(new Error("the test is over"));
      return fleet.stop();
    });
    const { client, test } = fleet;
    const informers = new SharedInformers(client, fleet.environment);
    const context = {
      ...fleet.environment,
      client,
      informers,
      links: fleet.socket,
      touch() {},
      touchAll() {},
      addHeldPod() {},
    };
    const source = informerSource(informers, () => [], [copySlices(context)], context.touchAll);
    const slices = {
      volumesOn: (board: string) =>
        [...planSlice(board, source).own.values()].filter(({ kind }) => kind === "PersistentVolume"),
    };
    void informers.run(ending.signal);
    await fleet.until("the boards are there", async () => (await client.list(nodeResource)).items.length === 3);
    const reports = { [copyReportsAnnotation]: '[["pv", {"isKept": true, "copy": {"epoch": 3}}]]' };
    await client.mergePatch(nodeResource, { name: "b2" }, { metadata: { annotations: reports } });
    const annotations = { [copyPlanAnnotation]: plan };
    const data = { namespace: "default", name: "data" };
    const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "local-copied" };
    await test.send("POST", "/api/v1/persistentvolumes", {
      metadata: { name: "pv", labels: { [boardLabel]: "b1" }, annotations, finalizers: [localVolumeFinalizer] },
      spec: {
        ...storage,
        capacity: { storage: "1Mi" },
        local: { path: "/pv" },
        claimRef: data,
        nodeAffinity: nodeAffinityForBoard("b1"),
      },
    });
    await test.send("POST", "/api/v1/namespaces/default/persistentvolumeclaims", {
      metadata: { name: "data", annotations: { "bramble.io/copies": "1" } },
      spec: { ...storage, volumeName: "pv", resources: { requests: { storage: "1Mi" } } },
    });
    const condition = async () =>
      findCondition((await client.get(persistentVolumeClaimResource, data)).status.conditions, copiedCondition);
    await fleet.until("the claim has a condition", async () => (await condition()) !== undefined);

    expect(await condition()).toMatchObject({
      status: "False",
      reason: "Unreadable",
      message: expect.stringContaining(cause),
    });
    const volume = await client.get(persistentVolumeResource, { name: "pv" });
    expect(volume.metadata.annotations).toMatchObject(annotations);
    expect(explainUnusableVolume(volume, "b1")).toContain("from a later release");
    expect(["b1", "b2", "b3"].map((board) => slices.volumesOn(board).length)).toEqual([1, 1, 0]);
  },
);
