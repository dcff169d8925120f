/** Fills a fleet of the boards b1 and b2 with what `test/fixtures/format-3` holds. */
import { join } from "node:path";
import { runCommand } from "#platform/host/run-command.ts";
import type { Lab } from "./lab.ts";
import { boardPaths } from "./lab-names.ts";
import { waitUntil } from "./wait-until.ts";

const fixture = join(import.meta.dirname, "../fixtures/format-3");

/**
 * Loads an image, writes into a claim with a copy and into a Compose project's volume, and makes a backup on b2. `program` is
 * the `bramble` command of the fleet's release.
 */
export async function stockFleet(lab: Lab, program: string): Promise<void> {
  const { name } = lab.record;
  const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
  const bramble = (line: string) => runCommand([program, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
  const until = (what: string, check: () => Promise<unknown>) =>
    waitUntil(what, 120_000, () => check().then(Boolean, () => false), 1_000);
  const write = (namespace: string, workload: string, path: string) =>
    lab.kubectl(["exec", "-n", namespace, workload, "--", "sh", "-c", `echo kept since 0.6.0 > ${path}`]);

  await kubectl(`apply -f ${fixture}/manifests.yaml`);
  await kubectl("rollout status -n shop statefulset notes --timeout=120s");
  // The sandbox's image is the smallest one that runs.
  const archive = join(boardPaths(name, "b1").directory, "idle.tar");
  await lab.docker("b1", "save", "bramble/pause:1", "--output", archive);
  await bramble(`image load ${archive} --name idle:1`);
  await bramble(`apply -f ${fixture}/compose.yaml`);
  const lamp = { apiVersion: "example.org/v1", kind: "Lamp", metadata: { name: "kitchen" }, spec: { watts: 7 } };
  await until("the Lamp is created", () => kubectl("apply -n shop -f -", lamp));
  for (const workload of [
    "shop deployment/idle",
    "shop deployment/web",
    "shop daemonset/hello",
    "home deployment/diary",
  ])
    await kubectl(`rollout status -n ${workload} --timeout=120s`);

  await write("shop", "statefulset/notes", "/notes/note");
  await write("home", "deployment/diary", "/pages/page");
  const volume = await kubectl("get pvc -n shop notes -o jsonpath={.spec.volumeName}");
  const copied = `${boardPaths(name, "b2").bramble}/volumes/.copy-${volume}/files/note`;
  await until("the copy has the note", () => lab.on("b2")(["cat", copied]));

  const repository = join(boardPaths(name, "b2").directory, "backups");
  await kubectl("apply -f -", {
    apiVersion: "bramble.io/v1",
    kind: "BackupSchedule",
    metadata: { name: "nightly" },
    spec: { repository, board: "b2", allowSystemDisk: true, secretName: "backups" },
  });
  await until("there is a backup", () => kubectl("get backupschedule nightly -o jsonpath={.status.lastBackupTime}"));
}
