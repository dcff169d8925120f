/** A namespace is deleted and made again while the board with its data is away. The board returns a month later. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { volumeReportOf } from "#capabilities/volumes/contract/volume-report.ts";
import { containersOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { addLabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleWorkload } from "./sample-manifests.ts";
import { eventually } from "./wait-until.ts";

const name = "test-removal";
let lab: Lab;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, say: () => {} });
});
afterAll(() => removeLab(name));

const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "data" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
};

function notesOn(board: string): object {
  return sampleWorkload("Deployment", "notes", {
    board,
    container: {
      command: ["sh", "-c", "trap exit TERM; sleep 86400 & wait"],
      volumeMounts: [{ name: "data", mountPath: "/data" }],
    },
    pod: {
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
    },
  });
}

it("the namespace goes at once, and the returning board ends its pod and moves the data to its trash", async () => {
  const user = await addLabUser(lab, "shop");
  const addNote = (pod: string | undefined, note: string) =>
    user.kubectl(`exec ${pod} -- sh -c`, `echo ${note} >>/data/notes; sync; cat /data/notes`);
  await user.create(claim, notesOn("b2"));
  const [old] = await user.readyPods(1);
  await addNote(old?.metadata.name, "old");

  await lab.unplug("b2");
  await lab.kubectl(["delete", "namespace", "shop", "--timeout=90s"]);
  expect(await containersOn(lab, "b2")).not.toEqual([]);
  await lab.kubectl(["create", "namespace", "shop"]);
  await user.create(claim, notesOn("b1"));
  const [fresh] = await user.readyPods(1);
  expect(await addNote(fresh?.metadata.name, "new")).toBe("new\n");

  await lab.clock("b2", "+30d");
  await lab.kill("b2");
  await lab.start("b2");
  await lab.plug("b2");
  await eventually(async () => {
    expect(await containersOn(lab, "b2", "--all")).toEqual([]);
    const report = volumeReportOf(await user.client.get(nodeResource, { name: "b2" }));
    expect(report?.trash.map(({ origin }) => origin?.namespace)).toEqual(["shop"]);
  });
  expect(await addNote(fresh?.metadata.name, "still")).toBe("new\nstill\n");
});
