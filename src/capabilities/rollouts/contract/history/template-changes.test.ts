import { expect, it } from "vitest";
import { listTemplateChanges } from "./template-changes.ts";

const buildTemplate = (annotations: Record<string, string>) => ({
  metadata: { annotations },
  spec: { containers: [{ name: "main", image: "web:1" }] },
});
const keys = "configmap/web: mode.txt";

it("names the changed file of a Compose service, and not the annotation that follows it", () => {
  const before = buildTemplate({ "bramble.io/content": "1" });
  expect(listTemplateChanges(before, buildTemplate({ "bramble.io/content": "2" }), keys)).toEqual([`values ${keys}`]);
});

it("names the changed keys although the earlier revision is unknown", () => {
  expect(listTemplateChanges(undefined, buildTemplate({}), keys)).toEqual(["image web:1", `values ${keys}`]);
});

it("describes the return to the revision before a restart", () => {
  const restarted = buildTemplate({ "kubectl.kubernetes.io/restartedAt": "2026-11-02T09:14:07Z" });
  expect(listTemplateChanges(restarted, buildTemplate({}), undefined)).toEqual(["restart undone"]);
});

it("names an updated image, and not the annotation that records the update", () => {
  const updated = {
    ...buildTemplate({ "bramble.io/taken-updates": "[]" }),
    spec: { containers: [{ name: "main", image: "web:2" }] },
  };
  expect(listTemplateChanges(buildTemplate({}), updated, undefined)).toEqual(["image web:1 -> web:2"]);
});

it("names another volume of a Compose service once, by the file's key", () => {
  const withVolume = (name: string) => ({
    metadata: { annotations: { "bramble.io/per-board-claims": name, "bramble.io/fill-from-image": name } },
    spec: {
      containers: [{ name: "main", image: "web:1", volumeMounts: [{ name, mountPath: "/data" }] }],
      volumes: [{ name, persistentVolumeClaim: { claimName: name } }],
    },
  });
  expect(listTemplateChanges(withVolume("data"), withVolume("dta"), undefined, "compose")).toEqual(["volumes changed"]);
});
