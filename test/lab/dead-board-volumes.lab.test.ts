/** One board of three dies, and one command lets its applications go on: from copies, from a backup, or empty. */
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { type Lab, upLab } from "./lab.ts";
import { boardPaths } from "./lab-names.ts";
import { addLabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleWorkload } from "./sample-manifests.ts";
import { eventually } from "./wait-until.ts";

const name = "test-dead-board";
let lab: Lab;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, say: () => {} });
});
afterAll(() => removeLab(name));

/** A service of a project, with a claim of its own name. */
function buildService(project: string, service: string, storageClassName: string): object[] {
  const labels = { "bramble.io/compose-project": `home.${project}` };
  const metadata = { name: service, labels, annotations: { "bramble.io/copy-interval": "10s" } };
  const spec = { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } };
  const workload = sampleWorkload("Deployment", service, {
    container: { volumeMounts: [{ name: "data", mountPath: "/data" }] },
    pod: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: service } }] },
  });
  return [
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec },
    { ...workload, metadata: { name: service, labels } },
  ];
}

it("one command recovers every application that has copies or a backup, and names the others", async () => {
  const user = await addLabUser(lab, "home");
  const inPod = async (app: string, script: string) => {
    const [pod] = await user.readyPods(1, `app=${app}`);
    return user.kubectl(`exec ${pod?.metadata.name} -- sh -c`, script);
  };
  const saved = ["web", "db", "pages", "index"];
  await user.kubectl("cordon b1 b2");
  await user.create(
    ...buildService("shop", "web", "local-copied"),
    ...buildService("shop", "db", "local-copied"),
    // One copy of two is no complete set.
    ...buildService("wiki", "pages", "local-copied"),
    ...buildService("wiki", "index", "local"),
    { ...sampleWorkload("Deployment", "clock"), kind: "StatefulSet" },
  );
  await user.readyPods(5);
  for (const app of saved) await inPod(app, "echo saved >/data/note");
  await user.kubectl("create secret generic backups -n kube-system --from-literal=password=horse");
  const repository = join(boardPaths(name, "b1").directory, "backups");
  const spec = { repository, board: "b1", allowSystemDisk: true, secretName: "backups", suspend: true };
  await user.create({ apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec });
  await user.bramble("backup now");
  await user.create(...buildService("diary", "diary", "local"));
  await user.readyPods(6);
  for (const app of saved) await inPod(app, "echo copied >/data/note");
  // The first copies begin now, so they have the later notes.
  await user.kubectl("uncordon b1 b2");
  for (const claim of ["web", "db", "pages"])
    await user.kubectl(`wait pvc/${claim} --for=condition=bramble.io/Copied --timeout=180s`);

  await lab.kill("b3");
  await eventually(async () => {
    const status = await user.bramble("status").catch(messageOf);
    expect(status).toContain("bramble volume promote --board b3");
  });
  await expect(user.bramble("volume promote --board b3")).rejects.toThrow("confirm with --yes");
  const said = await user.bramble("volume promote --board b3 --yes");
  expect(said).toMatch(/home\/shop \(db, web\): from the copies on b.*Lost: the changes of/);
  expect(said).toMatch(/home\/wiki \(index, pages\): on b., from the backup .*Lost: the changes of/);
  expect(said).toMatch(
    /left as they are:\n {2}home\/diary \(diary\): there is no complete copy of diary; no backup has/,
  );
  expect(said).toContain("bramble boards add USER@HOST --replaces b3");
  const notes: string[] = [];
  for (const app of saved) notes.push((await inPod(app, "cat /data/note")).trim());
  expect(notes).toEqual(["copied", "copied", "saved", "saved"]);
  await eventually(async () => expect((await user.readyPods(1, "app=clock"))[0]?.spec.nodeName).not.toBe("b3"));

  expect(await user.bramble("volume promote --board b3 --yes --start-empty")).not.toMatch(/shop|wiki/);
  await eventually(async () => expect((await user.readyPods(1, "app=diary"))[0]?.spec.nodeName).not.toBe("b3"));
  expect(await inPod("diary", "ls /data")).toBe("");
}, 900_000);
