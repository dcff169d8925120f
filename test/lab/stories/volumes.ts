/**
 * Two pods share a new claim on one board. The claim moves with its data, and the trash gives it back after its deletion.
 * Its files are mended without a pod.
 */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { volumeReportOf } from "#capabilities/volumes/contract/volume-report.ts";
import type { Lab } from "../lab.ts";
import { addLabUser } from "../lab-user.ts";
import { sampleWorkload } from "../sample-manifests.ts";
import { eventually } from "../wait-until.ts";

const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "data" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
};

/** The pods prefer different boards, so only their claim keeps them together. */
function buildNotes(replicas: number): object {
  const podAffinityTerm = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app: "notes" } } };
  return sampleWorkload("Deployment", "notes", {
    replicas,
    container: {
      command: ["sh", "-c", "trap exit TERM; sleep 86400 & wait"],
      volumeMounts: [{ name: "data", mountPath: "/data" }],
    },
    pod: {
      affinity: {
        podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] },
      },
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
    },
  });
}

export async function volumesStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "volumes");
  /** Returns all notes, with the new one. */
  const addNote = (pod: Pod | undefined, note: string) =>
    user.kubectl(`exec ${pod?.metadata.name} -- sh -c`, `echo ${note} >>/data/notes; cat /data/notes`);
  await user.create(claim, buildNotes(2));
  const [first, second] = await user.readyPods(2);
  expect(second?.spec.nodeName).toBe(first?.spec.nodeName);
  expect(await addNote(first, "first")).toBe("first\n");
  expect(await addNote(second, "second")).toBe("first\nsecond\n");

  const target = first?.spec.nodeName === "b1" ? "b2" : "b1";
  await user.bramble(`volume move data -n ${user.namespace} --to ${target}`);
  const moved = await user.readyPods(2);
  expect(moved.map(({ spec }) => spec.nodeName)).toEqual([target, target]);
  expect(await addNote(moved[0], "moved")).toBe("first\nsecond\nmoved\n");

  // The move has left older data in the first board's trash, which must not be the one to come back.
  await user.kubectl("delete deployment/notes pvc/data --timeout=120s");
  await eventually(async () => {
    const report = volumeReportOf(await user.client.get(nodeResource, { name: target }));
    expect(report?.trash.map(({ origin }) => origin?.namespace)).toContain(user.namespace);
  });
  expect(await user.bramble(`volume trash restore data -n ${user.namespace}`)).toContain(`has its data, on ${target}`);

  const files = (line: string) => user.bramble(`volume files ${line} -n ${user.namespace}`);
  await files("get data notes");
  expect(await readFile(join(user.folder, "notes"), "utf8")).toBe("first\nsecond\nmoved\n");
  await writeFile(join(user.folder, "notes"), "mended\n");
  await files("put data notes");
  await user.create(buildNotes(1));
  const [restored] = await user.readyPods(1);
  expect(await addNote(restored, "running")).toBe("mended\nrunning\n");
  await files("restore notes notes");
  expect(await addNote(restored, "restored")).toBe("first\nsecond\nmoved\nrestored\n");
  await files("remove data notes");
  expect(await addNote(restored, "anew")).toBe("anew\n");
  expect(await files("get data notes -")).toBe("anew\n");
  await user.leave();
}
